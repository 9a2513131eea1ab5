//! Search for a text anywhere in names, addresses, labels and descriptions. No index helps, so every row is read.

use domain::{
    host::Host,
    image::Image,
    label::Labels,
    limit::truncate_to,
    project::Project,
    snapshot::Snapshot,
    table::{Resource, RowId},
    vm::Vm,
    volume::Volume,
};
use proto::{convert, v1::SearchHit};

use super::{CallerView, Hits};

/// The field that has the text, and its value.
type Match = (&'static str, String);

fn in_values(
    field: &'static str,
    mut values: impl Iterator<Item = String>,
    text: &str,
) -> Option<Match> {
    const VALUE_BYTES_MAX: usize = 200;
    let value = values.find(|value| value.to_lowercase().contains(text))?;
    Some((field, truncate_to(value.trim(), VALUE_BYTES_MAX)))
}

fn in_labels(labels: &Labels, text: &str) -> Option<Match> {
    in_values("label", labels.iter().map(|(key, value)| format!("{key}={value}")), text)
}

fn in_description(description: &str, text: &str) -> Option<Match> {
    in_values("description", description.lines().map(str::to_owned), text)
}

fn hit<R: Resource>(row: &R, object: String, state: &str, (field, value): Match) -> SearchHit {
    SearchHit {
        kind: R::KIND.to_owned(),
        object,
        name: row.name().to_owned(),
        state: state.to_owned(),
        field: field.to_owned(),
        value,
        ..Default::default()
    }
}

impl CallerView {
    /// Adds objects that have the lower-case `text` anywhere to those `found` by its prefix, up to `max_hits` of each
    /// kind.
    pub(in crate::api) fn search_anywhere(
        &self,
        text: &str,
        max_hits: usize,
        mut found: Vec<SearchHit>,
    ) -> Vec<SearchHit> {
        let mut more = Hits { prefix: text, is_anywhere: true, max_hits, found: Vec::new() };
        self.search_names(&mut more);
        self.search_fields(&mut more);
        more.found.retain(|hit| {
            self.grant().is_none() || [Vm::KIND, Snapshot::KIND].contains(&&*hit.kind)
        });
        for hit in more.found {
            let same_kind = || found.iter().filter(|it| it.kind == hit.kind);
            if same_kind().count() < max_hits && same_kind().all(|it| it.object != hit.object) {
                found.push(hit);
            }
        }
        found
    }

    fn all_vms(&self) -> impl Iterator<Item = &Vm> {
        self.projects().flat_map(|project| self.vms_from(&project.name, None))
    }

    fn search_names(&self, hits: &mut Hits<'_>) {
        let text = hits.prefix;
        let vms = self.all_vms().filter(|vm| vm.name.as_str().contains(text));
        let vms = vms.map(|vm| (Some(&vm.project), vm.name.as_str(), vm.id, self.phase(vm)));
        hits.add(Vm::KIND, vms);
        let volumes = self.projects().flat_map(|project| self.volumes_from(&project.name, None));
        let volumes = volumes.filter(|it| it.name.as_str().contains(text));
        hits.add(Volume::KIND, volumes.map(|it| (Some(&it.project), it.name.as_str(), it.id, "")));
        let images = self.images();
        hits.add(Image::KIND, images.map(|it| (it.project.as_ref(), it.name.as_str(), it.id, "")));
        hits.add(Project::KIND, self.projects().map(|it| (None, it.name.as_str(), &it.name, "")));
        let snapshots =
            self.state().snapshots.values().filter(|it| it.name.as_str().contains(text));
        let snapshots = snapshots.filter_map(|row| {
            let vm = self.vm_by_id(row.vm)?;
            Some(SearchHit {
                kind: Snapshot::KIND.to_owned(),
                object: format!("{}/{}", vm.id, row.name),
                project: vm.project.to_string(),
                name: row.name.to_string(),
                vm: vm.name.to_string(),
                ..Default::default()
            })
        });
        hits.found.extend(snapshots.take(hits.max_hits));
        hits.add_named(self.vm_groups(None));
        self.search_networks(hits);
        if self.caller_project().is_none() {
            self.search_cluster(hits);
        }
    }

    fn search_fields(&self, hits: &mut Hits<'_>) {
        let (text, max_hits) = (hits.prefix, hits.max_hits);
        let vm_hit = |vm: &Vm, found: Match| SearchHit {
            project: vm.project.to_string(),
            ..hit(vm, vm.id.to_string(), self.phase(vm), found)
        };
        // 10.0.0.1 must not be crowded out by 10.0.0.10 to 10.0.0.199.
        let exact =
            self.all_vms().filter(|vm| self.addresses_of(vm).any(|address| address == text));
        hits.found.extend(exact.map(|vm| vm_hit(vm, ("address", text.to_owned()))).take(max_hits));
        let vms = self.all_vms().filter_map(|vm| {
            let macs = || vm.nic_macs().into_iter().map(|mac| mac.to_string());
            let found = in_values("address", self.addresses_of(vm), text)
                .or_else(|| in_values("mac", macs(), text))
                .or_else(|| in_labels(&vm.spec.labels, text))
                .or_else(|| in_description(&vm.spec.description, text))?;
            Some(vm_hit(vm, found))
        });
        hits.found.extend(vms.take(max_hits));
        let addresses = self.addresses(None).filter_map(|row| {
            let found = in_values("address", [row.ip.to_string()].into_iter(), text)?;
            Some(SearchHit {
                project: row.project.to_string(),
                ..hit(row, row.key().text(), "", found)
            })
        });
        hits.found.extend(addresses.take(max_hits));
        let projects = self.projects().filter_map(|row| {
            Some(hit(row, row.name.to_string(), "", in_description(&row.description, text)?))
        });
        hits.found.extend(projects.take(max_hits));
        let Ok(state) = self.full_state() else { return };
        let hosts = state.hosts_by_name().filter_map(|row| {
            let found =
                in_labels(&row.labels, text).or_else(|| in_description(&row.description, text))?;
            Some(hit::<Host>(row, row.id.to_string(), row.status.as_str(), found))
        });
        hits.found.extend(hosts.take(max_hits));
    }

    /// A VM's own addresses, and its external one.
    fn addresses_of(&self, vm: &Vm) -> impl Iterator<Item = String> + use<> {
        let external = self.state().external_address_of(vm.id).map(|it| it.ip.to_string());
        convert::vm::addresses(self.state(), vm).into_iter().chain(external)
    }
}
