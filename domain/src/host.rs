//! A host: a machine that runs VMs, or a zone in which machines are rented, driven by one node at a time.
//!
//! ```text
//!            grant                lease lapsed
//!  (absent) ───────▶ Ready ──────────────────────▶ Lost, or Unattended: see `silence`
//!                      ▲                             │
//!                      └───────── new grant ─────────┘
//! ```
//!
//! Beside that, a person may cordon a host, so that no instances come, or drain it, so that VMs leave. It is drained
//! when nothing is left on it. Of a lost host `fencing` says whether its guests are known to have ended.

mod capability;
mod capacity;
mod command;
mod decide;
mod encoded;
mod fencing;
mod lease;
mod machine;
mod reserve;
mod schedule;
mod silence;
mod space;
mod untold;
mod zone;

pub use capability::{Capability, missing_migration};
pub use capacity::Capacity;
pub use command::{Grant, HostCommand};
pub use fencing::{Evidence, Fencing};
pub(crate) use fencing::{driven, guests_ended};
pub(crate) use lease::expire;
pub use lease::{Absence, Lease, is_extended};
pub use machine::Machine;
pub use reserve::{Reserve, Share};
pub use schedule::Schedule;
pub(crate) use schedule::{scheduled, settle_drains};
pub use silence::Status;
pub use space::{Room, Space};
pub(crate) use untold::tell;
pub use zone::{Closed, Shortage, Zone};
pub(crate) use zone::{Refusal, add_zones, close, remove_zones, reopen};

use std::{collections::BTreeSet, sync::Arc};

use serde::{Deserialize, Serialize};

use crate::{
    Draft, Fence, Revision, State, disk,
    follow::{Recheck, RecheckQueue},
    id::{HostId, NodeId, OperationId, VmId},
    instance,
    label::Labels,
    name::Name,
    operation,
    table::{Resource, rename},
};

/// What a host is.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Kind {
    /// A machine of our own.
    Machine(Machine),
    /// A zone of a provider.
    Rented(Zone),
}

/// A host.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(from = "encoded::Encoded", into = "encoded::Encoded")]
pub struct Host {
    /// Its identity.
    pub id: HostId,
    /// Its name, unique in the cluster.
    pub name: Name,
    /// The node that drives it.
    pub node: NodeId,
    /// The driver's kind: `libvirt` or `simulator`.
    pub driver: Name,
    /// What its driver cannot do.
    pub lacks: BTreeSet<Capability>,
    /// Whether a node drives it.
    pub status: Status,
    /// The fence of the lease.
    pub fence: Fence,
    /// Whether instances may come, and are to leave.
    pub schedule: Schedule,
    /// Labels that people gave it, for the rules of VMs.
    pub labels: Labels,
    /// The operation that empties it, while one does.
    pub drain: Option<OperationId>,
    /// Lease time at which it was taken up, milliseconds.
    pub granted_ms: u64,
    /// What it is.
    pub kind: Kind,
    /// The entry that changed it last.
    pub revision: Revision,
}

impl Host {
    /// How large it is for VMs. A zone has no size: what is rented there is limited by what it costs, see `rental`.
    #[must_use]
    pub fn size(&self) -> Option<Capacity> {
        match &self.kind {
            Kind::Machine(machine) => Some(machine.capacity.minus(machine.reserved)),
            Kind::Rented(_) => None,
        }
    }

    /// What VMs may take in all, to compare with what they need.
    #[must_use]
    pub fn allocatable(&self) -> Capacity {
        self.size().unwrap_or(Capacity::UNLIMITED)
    }
}

impl Resource for Host {
    type Key = HostId;
    const KIND: &'static str = "host";

    fn key(&self) -> HostId {
        self.id
    }
    fn name(&self) -> &str {
        self.name.as_str()
    }
    fn project(&self) -> Option<&Name> {
        None
    }
    fn text_bytes(&self) -> usize {
        0
    }

    fn rechecks(old: Option<&Host>, new: Option<&Host>, queue: &mut RecheckQueue) {
        let Some(host) = new.or(old) else { return };
        let lease = |host: &Host| (host.status, host.fence);
        if old.map(lease) != new.map(lease) {
            queue.insert(Recheck::HostReachability(host.id));
        }
        let pools = |host: &Host| (host.fence, host.pools().clone());
        if old.map(pools) != new.map(pools) {
            queue.insert(Recheck::Pools);
        }
        if new.is_some_and(|new| new.ended() > old.and_then(Host::ended)) {
            queue.insert(Recheck::Ended(host.id));
        }
    }

    fn reindex(state: &mut State, old: Option<&Host>, new: Option<&Host>) {
        let name = |host: &Host| (host.name.clone(), host.id);
        rename(&mut state.indexes.host_names, old.map(name), new.map(name));
    }
}

impl State {
    /// The host called `name`.
    #[must_use]
    pub fn host_named(&self, name: &Name) -> Option<&std::sync::Arc<Host>> {
        self.hosts.get(self.indexes.host_names.get(name)?)
    }

    /// All hosts in the order of their names.
    pub fn hosts_by_name(&self) -> impl Iterator<Item = &std::sync::Arc<Host>> {
        self.indexes.host_names.values().filter_map(|id| self.hosts.get(id))
    }

    /// What instances take of `host`.
    #[must_use]
    pub fn used_on(&self, host: HostId) -> Capacity {
        self.indexes.used.of(&host)
    }
}

/// Takes the lease of a host away at once.
pub(crate) fn lose(draft: &mut Draft, id: HostId) {
    draft.revoke_lease(id);
    draft.recheck(Recheck::HostReachability(id));
    if let Some(host) = draft.state().hosts.get(&id) {
        let was_known = host.knows_its_guests();
        let host = Host { status: host.kind.silent(), ..Host::clone(host) };
        let is_known = host.knows_its_guests();
        draft.put(host);
        if was_known && !is_known {
            untold::note(draft, id);
        }
    }
}

/// Nobody drives the hosts of a node that was removed: no VM may be placed on them from here on. The leases of zones
/// lapse by themselves: until then the node may still change something at the cloud, and no other one may.
pub(crate) fn node_gone(draft: &mut Draft, node: NodeId) {
    let is_its = |host: &&Arc<Host>| host.node == node && host.zone().is_none();
    let hosts: Vec<_> = draft.state().hosts.values().filter(is_its).map(|host| host.id).collect();
    hosts.into_iter().for_each(|host| lose(draft, host));
}

/// What a host's coming and going means for what is to be done on it.
pub(crate) fn heard(draft: &mut Draft, id: HostId) {
    let state = draft.state();
    let ready = state.hosts.get(&id).is_some_and(|host| host.is_reachable());
    let busy = |vm: &VmId| state.vms.get(vm).is_some_and(|vm| vm.operation.is_some());
    let vms: Vec<_> = state.instances_on(id).map(|instance| instance.vm).filter(busy).collect();
    operation::heard(draft, id, ready);
    if !ready {
        disk::host_lost(draft, id);
        instance::withdraw_unprepared(draft, id);
    }
    for vm in vms {
        draft.recheck(Recheck::Place(vm));
        draft.recheck(Recheck::Vm(vm));
    }
}

/// Marks a machine whose instances need more than its capacity.
pub(crate) fn mark_overbooked(draft: &mut Draft, id: HostId) {
    let Some(host) = draft.state().hosts.get(&id) else { return };
    draft.put(host.with(|machine| machine.shrank = true));
}
