//! External addresses: addresses of the existing network that lead to a VM, wherever it runs.

use std::{
    collections::BTreeSet,
    net::{IpAddr, Ipv4Addr},
    sync::Arc,
};

use serde::{Deserialize, Serialize};

use super::{AddressPool, ProjectKey, find, rows_of_project};
use crate::{
    Draft, Revision, State,
    id::VmId,
    limit,
    name::Name,
    project,
    rejected::{Reason, Rejected, Violation},
    resource::{Facts, ResourceCommand},
    scope::CommandScope,
    table::{Resource, RowId, identify},
    vm::Vm,
};

/// An external address. It belongs to its project until it is deleted, and outlives its VM.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Address {
    /// The project that owns it.
    pub project: Name,
    /// Unique in the project.
    pub name: Name,
    /// The [`AddressPool`] that it is from.
    pub pool: Name,
    /// Unique in the cluster.
    pub ip: Ipv4Addr,
    /// The VM that it leads to. A VM has at most one, because it also sends from it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub vm: Option<VmId>,
    /// The entry that changed it last.
    pub revision: Revision,
}

impl Resource for Address {
    identify! {
        "address", |row| key: ProjectKey = (row.project.clone(), row.name.clone()),
        name: row.name.as_str(), project: Some(&row.project)
    }

    fn text_bytes(&self) -> usize {
        0
    }
    fn rows_in<'a>(state: &'a State, project: &'a Name) -> impl Iterator<Item = &'a Arc<Address>> {
        state.addresses_in(project)
    }
    fn deletion_refusal(&self, project: &Name, _: usize) -> String {
        format!(
            "project {project} has external addresses, such as {}; delete them first",
            self.name
        )
    }
    fn reindex(state: &mut State, old: Option<&Address>, new: Option<&Address>) {
        state.indexes.networks.update_address(old, new);
    }
}

impl State {
    /// The external addresses of a project, by name.
    pub fn addresses_in<'a>(&'a self, project: &'a Name) -> impl Iterator<Item = &'a Arc<Address>> {
        rows_of_project(&self.addresses, project)
    }

    /// The external address that leads to a VM.
    #[must_use]
    pub fn external_address_of(&self, vm: VmId) -> Option<&Arc<Address>> {
        self.addresses.get(self.indexes.networks.external_by_vm.get(&vm)?)
    }
}

/// A command about an external address. `etag`, if given, must be the address's revision.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub enum AddressCommand {
    /// Takes an address from a pool.
    Create {
        /// The project, and a name that is unused in it.
        address: ProjectKey,
        /// The pool.
        pool: Name,
        /// The wanted address. `None`: the lowest free one.
        ip: Option<Ipv4Addr>,
        /// The VM that it leads to, if any.
        vm: Option<VmId>,
    },
    /// Leads it to another VM, or to none.
    Update {
        /// The address.
        address: ProjectKey,
        /// A VM of the same project.
        vm: Option<VmId>,
        /// The revision that the change is based on.
        etag: Option<Revision>,
    },
    /// Returns it to its pool.
    Delete {
        /// The address.
        address: ProjectKey,
        /// The revision that the decision is based on.
        etag: Option<Revision>,
    },
}

impl ResourceCommand for AddressCommand {
    fn facts(&self) -> Facts {
        match self {
            AddressCommand::Create { .. } => Facts::OPERATOR.grows(),
            AddressCommand::Update { .. } | AddressCommand::Delete { .. } => Facts::OPERATOR,
        }
    }

    fn scope(&self, state: &State) -> CommandScope {
        match self {
            AddressCommand::Create { address, .. } => CommandScope::project(&address.0),
            AddressCommand::Update { address, .. } | AddressCommand::Delete { address, .. } => {
                let project = state.addresses.get(address).map(|row| &row.project);
                CommandScope::object(Address::KIND, &address.1, project)
            }
        }
    }

    fn decide(self, draft: &mut Draft) -> Result<(), Rejected> {
        let addresses = &draft.state().addresses;
        match self {
            AddressCommand::Create { address: key, pool, ip, vm } => {
                let ip = take(draft, &key, &pool, ip)?;
                let ((project, name), revision) = (key, Revision::ZERO);
                put(draft, Address { project, name, pool, ip, vm, revision })
            }
            AddressCommand::Update { address, vm, etag } => {
                let old = find(addresses, &address, |row: &Address| row.revision, etag)?;
                put(draft, Address { vm, ..old })
            }
            AddressCommand::Delete { address, etag } => {
                find(addresses, &address, |row: &Address| row.revision, etag)?;
                draft.reply_object(Address::KIND, address.text());
                draft.delete::<Address>(address);
                Ok(())
            }
        }
    }
}

/// Checks the name and the quota of a new address, and chooses it.
fn take(
    draft: &Draft,
    key: &ProjectKey,
    pool: &Name,
    wanted: Option<Ipv4Addr>,
) -> Result<Ipv4Addr, Rejected> {
    let (state, (project, name)) = (draft.state(), key);
    let is_limited = project::offers_for_caller(draft, project)?.is_some();
    if state.addresses.contains_key(key) {
        return Err(Rejected::name_taken_in(project, Address::KIND, name));
    }
    let max = limit::EXTERNAL_ADDRESSES_MAX;
    project::check_row_limit::<Address>(draft, Some(project), "external addresses", max)?;
    let row = state.address_pools.get(pool);
    if is_limited {
        let Some(quota) = row.and_then(|row| row.quotas.get(project)) else {
            let message = format!(
                "address pool {pool} is not offered to project {project}; ask an admin of the cluster"
            );
            return Err(invalid("pool", message));
        };
        let used = state.addresses_in(project).filter(|it| it.pool == *pool).count();
        if used as u64 >= u64::from(*quota) {
            let message = format!(
                "project {project} may have {quota} addresses of pool {pool}; delete one, or ask an admin of the cluster"
            );
            return Err(Rejected::new(Reason::QuotaExceeded, message));
        }
    }
    let row = row.ok_or_else(|| Rejected::not_found(AddressPool::KIND, pool))?;
    let of_hosts: BTreeSet<IpAddr> =
        state.host_links.values().flat_map(|link| link.report.addresses.iter().copied()).collect();
    let is_free = |ip: &Ipv4Addr| {
        !state.indexes.networks.external.contains_key(ip) && !of_hosts.contains(&IpAddr::V4(*ip))
    };
    match wanted {
        Some(ip) if row.contains(ip) && is_free(&ip) => Ok(ip),
        Some(ip) => Err(invalid(
            "ip",
            format!("{ip} is not a free address from {} to {}; choose another one", row.first, row.last),
        )),
        None => (row.first..=row.last).find(is_free).ok_or_else(|| {
            let message = format!(
                "address pool {pool} has no free address; delete one, or ask an admin of the cluster"
            );
            Rejected::new(Reason::LimitReached, message)
        }),
    }
}

fn invalid(field: &str, message: String) -> Rejected {
    let summary = Rejected::new(Reason::Invalid, format!("{field}: {message}"));
    Rejected { violations: vec![Violation::new(field, message)], ..summary }
}

fn put(draft: &mut Draft, address: Address) -> Result<(), Rejected> {
    let state = draft.state();
    if let Some(id) = address.vm {
        let vm = state.vms.get(&id).filter(|vm| vm.project == address.project && !vm.deleting);
        let vm = vm.ok_or_else(|| Rejected::not_found("VM", id))?;
        if state.outward_nic(vm).is_none() {
            let message = format!(
                "the first NIC of VM {} must be on a network that spans hosts and is not private",
                vm.name
            );
            return Err(invalid("vm", message));
        }
        let hosts = [state.instance_of(id), state.secondary_of(id)].into_iter().flatten();
        let mut hosts = hosts.filter_map(|instance| state.hosts.get(&instance.host));
        if hosts.any(|host| state.far_of(host).is_some()) {
            let message = format!("VM {} is on a far host; migrate it to the site first", vm.name);
            return Err(invalid("vm", message));
        }
        if let Some(other) = state.external_address_of(id).filter(|it| it.name != address.name) {
            let message = format!(
                "VM {} has address {} already; move or delete that first",
                vm.name, other.name
            );
            return Err(invalid("vm", message));
        }
    }
    draft.reply_object(Address::KIND, address.key().text());
    draft.put(address);
    Ok(())
}

/// Detaches the external address of a VM whose row was deleted.
pub(crate) fn vm_deleted(draft: &mut Draft, vm: VmId) {
    if let Some(address) = draft.state().external_address_of(vm) {
        draft.put(Address { vm: None, ..Address::clone(address) });
    }
}

/// Attaches an undeleted VM's external address again, unless it has changed since the entry `deleted` detached it.
pub(crate) fn vm_undeleted(draft: &mut Draft, vm: &Vm, name: &Name, deleted: Revision) {
    let state = draft.state();
    let address = state.addresses.get(&(vm.project.clone(), name.clone()));
    let address = address.filter(|it| it.vm.is_none() && it.revision <= deleted);
    if let Some(address) = address.filter(|_| state.outward_nic(vm).is_some()) {
        draft.put(Address { vm: Some(vm.id), ..Address::clone(address) });
    }
}
