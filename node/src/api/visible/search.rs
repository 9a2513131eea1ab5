//! Prefix search by name or id. VMs, volumes, locks and operations can be very many, so only index ranges are read. All
//! other resources have 10,000 rows at most.

mod anywhere;

use std::sync::Arc;

use domain::{
    backup_policy::BackupPolicy,
    backup_store::BackupStore,
    credential::Credential,
    host::Host,
    id::{OperationId, VmId, VolumeId},
    image::Image,
    lock::Lock,
    migration_policy::MigrationPolicy,
    name::Name,
    node::Node,
    operation::Operation,
    principal::Role,
    project::Project,
    provider::Provider,
    setting::DEFINITIONS,
    table::{Resource, RowId},
    vm::Vm,
    volume::Volume,
};
use newtype_uuid::{TypedUuid, TypedUuidKind};
use proto::v1::SearchHit;

use super::CallerView;

/// The prefix and the hits so far.
struct Hits<'q> {
    prefix: &'q str,
    /// Whether the prefix may also be elsewhere in a name.
    is_anywhere: bool,
    /// Most hits for each kind.
    max_hits: usize,
    found: Vec<SearchHit>,
}

impl Hits<'_> {
    /// Adds the rows whose name or id has the prefix. A row is its project, name, id and state.
    fn add<'a, I: ToString>(
        &mut self,
        kind: &str,
        rows: impl Iterator<Item = (Option<&'a Name>, &'a str, I, &'static str)>,
    ) {
        let hits = rows.filter_map(|(project, name, id, state)| {
            let object = id.to_string();
            let is_match = name.starts_with(self.prefix)
                || object.starts_with(self.prefix)
                || (self.is_anywhere && name.contains(self.prefix));
            is_match.then(|| SearchHit {
                kind: kind.to_owned(),
                object,
                project: project.map(ToString::to_string).unwrap_or_default(),
                name: name.to_owned(),
                state: state.to_owned(),
                ..Default::default()
            })
        });
        self.found.extend(hits.take(self.max_hits));
    }

    /// Adds the rows whose name has the prefix. Their ids begin with their project, which must not match.
    fn add_named<'a, R: Resource + 'a>(&mut self, rows: impl Iterator<Item = &'a R>) {
        let (prefix, is_anywhere) = (self.prefix, self.is_anywhere);
        let rows = rows.filter(|row| {
            row.name().starts_with(prefix) || (is_anywhere && row.name().contains(prefix))
        });
        self.add(R::KIND, rows.map(|row| (row.project(), row.name(), row.key().text(), "")));
    }
}

/// Returns the smallest id with this prefix; `None` if no id can have it.
fn first_id<K: TypedUuidKind>(prefix: &str) -> Option<TypedUuid<K>> {
    let digits = prefix.replace('-', "");
    let is_id = digits.len() <= 32 && digits.bytes().all(|byte| byte.is_ascii_hexdigit());
    is_id.then(|| format!("{digits:0<32}").parse().ok()).flatten()
}

impl CallerView {
    /// Returns up to `max_hits` objects of each kind whose name or id has this lower-case prefix.
    pub(in crate::api) fn search(&self, prefix: &str, max_hits: usize) -> Vec<SearchHit> {
        let mut hits = Hits { prefix, is_anywhere: false, max_hits, found: Vec::new() };
        let state = self.state();
        let first = Name::new(prefix).ok();
        let phase = |vm: &Vm| state.phase(vm).as_str();

        let by_name = self.projects().flat_map(|project| {
            let rows = first.clone().map(|first| self.vms_from(&project.name, Some(first)));
            rows.into_iter().flatten().take_while(move |vm| vm.name.as_str().starts_with(prefix))
        });
        let by_id = first_id(prefix).into_iter().flat_map(|first: VmId| state.vms.range(first..));
        let by_id = by_id.map(|(_, vm)| &**vm);
        let by_id = by_id.take_while(|vm| vm.id.to_string().starts_with(prefix));
        // Skip VMs that were already found by name.
        let is_new = |vm: &&Vm| !vm.name.as_str().starts_with(prefix) && self.sees_row(*vm);
        let vms = by_name.chain(by_id.filter(is_new));
        hits.add(Vm::KIND, vms.map(|vm| (Some(&vm.project), vm.name.as_str(), vm.id, phase(vm))));
        if self.grant().is_none() {
            self.search_others(&mut hits);
        }
        hits.found
    }

    /// Searches everything but VMs.
    fn search_others(&self, hits: &mut Hits<'_>) {
        let (state, prefix) = (self.state(), hits.prefix);
        let first = Name::new(prefix).ok();
        let by_name = self.projects().flat_map(|project| {
            let rows = first.clone().map(|first| state.volumes_from(&project.name, first));
            let rows = rows.into_iter().flatten();
            rows.take_while(move |row| row.name.as_str().starts_with(prefix))
        });
        let by_id = first_id(prefix).into_iter();
        let by_id = by_id.flat_map(|first: VolumeId| state.volumes.range(first..));
        let by_id = by_id.map(|(_, row)| row).filter(|row| row.retention.is_none());
        let by_id = by_id.take_while(|row| row.id.to_string().starts_with(prefix));
        let is_new =
            |row: &&Arc<Volume>| !row.name.as_str().starts_with(prefix) && self.sees_row(&***row);
        let volumes = by_name.chain(by_id.filter(is_new));
        hits.add(Volume::KIND, volumes.map(|it| (Some(&it.project), it.name.as_str(), it.id, "")));

        let images = self.images();
        hits.add(Image::KIND, images.map(|it| (it.project.as_ref(), it.name.as_str(), it.id, "")));
        let projects = self.projects();
        hits.add(Project::KIND, projects.map(|it| (None, it.name.as_str(), &it.name, "")));

        let locks = self.projects().flat_map(|project| {
            let from = first.clone().map(|first| (project.name.clone(), first));
            let rows = from.map(|from| state.locks.range(from..)).into_iter().flatten();
            rows.take_while(move |((lock_project, name), _)| {
                *lock_project == project.name && name.as_str().starts_with(prefix)
            })
        });
        let locks =
            locks.map(|(_, lock)| (Some(&lock.project), lock.name.as_str(), &lock.name, ""));
        hits.add(Lock::KIND, locks);

        let operations = first_id(prefix).into_iter();
        let operations = operations.flat_map(|first: OperationId| state.operations.range(first..));
        let operations = operations.map(|(_, row)| &**row);
        let operations = operations.take_while(|row| row.id.to_string().starts_with(prefix));
        let operations = operations.filter(|row| self.sees_operation(row));
        hits.add(
            Operation::KIND,
            operations.map(|row| (row.project(), "", row.id, row.status.as_str())),
        );
        if self.role() == Role::Admin {
            let rows = self.credentials().filter(|row| !row.revoked);
            let rows = rows.map(|row| (row.scope.project(), row.name.as_str(), row.id, ""));
            hits.add(Credential::KIND, rows);
        }
        hits.add_named(self.vm_groups(None));
        self.search_networks(hits);
        if self.caller_project().is_none() {
            self.search_cluster(hits);
        }
    }

    fn search_networks(&self, hits: &mut Hits<'_>) {
        hits.add_named(self.networks(None));
        hits.add_named(self.firewalls(None));
        hits.add_named(self.addresses(None));
        hits.add_named(self.address_pools());
    }

    /// Searches the resources that need a cluster role.
    fn search_cluster(&self, hits: &mut Hits<'_>) {
        let state = self.state();
        let hosts = state.hosts_by_name();
        hits.add(Host::KIND, hosts.map(|it| (None, it.name.as_str(), it.id, it.status.as_str())));
        let nodes = state.nodes.values();
        hits.add(Node::KIND, nodes.map(|it| (None, it.name.as_str(), it.id, "")));
        let providers = state.providers_by_name();
        hits.add(Provider::KIND, providers.map(|it| (None, it.name.as_str(), it.id, "")));
        let policies = state.migration_policies.values();
        hits.add(
            MigrationPolicy::KIND,
            policies.map(|it| (it.project.as_ref(), it.name.as_str(), &it.name, "")),
        );
        let stores = state.backup_stores.values().filter(|it| !it.deleting);
        hits.add(BackupStore::KIND, stores.map(|it| (None, it.name.as_str(), &it.name, "")));
        let policies = state.backup_policies.values();
        hits.add(
            BackupPolicy::KIND,
            policies.map(|it| (it.project.as_ref(), it.name.as_str(), &it.name, "")),
        );
        let rules = state.alert_rules.values();
        hits.add(
            domain::alert::Rule::KIND,
            rules.map(|it| (it.project.as_ref(), it.name.as_str(), &it.name, "")),
        );
        hits.add(
            domain::setting::Setting::KIND,
            DEFINITIONS.iter().map(|it| (None, it.name, it.name, "")),
        );
    }
}
