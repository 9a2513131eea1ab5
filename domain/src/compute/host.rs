//! Hosts. A host is a machine that runs VMs, or a provider's zone in which machines are rented. One node at a time
//! drives it.
//!
//! ```text
//!            grant                lease expired
//!  (absent) ───────▶ Ready ──────────────────────▶ Lost or Unattended: see `Status`
//!                      ▲                             │
//!                      └───────── new grant ─────────┘
//! ```
//!
//! Independently of that, an admin can cordon a host, so that it gets no new instances, or drain it, so that its VMs
//! leave. It is drained when no instance is left. For a lost host, `fencing` decides whether its guests are known to
//! have ended. An empty host can sleep: see `power`.

mod capability;
mod capacity;
mod command;
mod decide;
mod encoded;
mod fencing;
mod lease;
mod lost_site;
mod machine;
mod overcommit;
mod pending_events;
mod pool_labels;
mod power;
mod reachability;
mod reserve;
mod schedule;
mod space;
mod zone;

pub use capability::{Capability, migration_refusal};
pub use capacity::Capacity;
pub use command::{Grant, HostCommand};
pub use decide::decide;
pub use fencing::{Evidence, Fencing};
pub(crate) use fencing::{guests_ended, host_of_caller};
pub(crate) use lease::expire;
pub use lease::{Absence, Lease, is_extended};
pub use machine::Machine;
pub(crate) use overcommit::apply_cpu_overcommit;
pub(crate) use pending_events::emit_pending_events;
pub(crate) use pool_labels::PoolLabels;
pub use power::{Power, PowerCommand, PowerPhase, Wakeability};
pub(crate) use power::{PowerIndex, begin_sleep, expire_power_changes, wake};
pub use reachability::Status;
pub use reserve::{FailoverReserve, ReserveShare};
pub use schedule::Schedule;
pub(crate) use schedule::{finish_drains, schedule_changed};
pub use space::{DiskUsage, FileSystemUsage};
pub use zone::{Backoff, Shortage, Zone};
pub(crate) use zone::{MachineRefusal, add_zones, back_off, clear_backoffs, remove_zones};

use std::{collections::BTreeSet, sync::Arc};

use serde::{Deserialize, Serialize};

use crate::{
    Draft, Feature, Fence, Revision, State, disk,
    id::{HostId, NodeId, OperationId, VmId},
    instance,
    label::{LabelKey, Labels},
    name::Name,
    operation,
    reconcile::{Recheck, RecheckQueue},
    rejected::{Reason, Rejected},
    table::{Resource, identify, replace_name},
};

/// The label that holds the code of a host's country.
pub const COUNTRY_LABEL: &str = "country";

/// The kind of a host, with the fields that only this kind has.
#[derive(Clone, Debug, PartialEq, Eq)]
#[allow(clippy::large_enum_variant, reason = "most hosts are machines, and rows are shared")]
pub enum Kind {
    /// One of the cluster's own machines.
    Machine(Machine),
    /// A zone of a provider.
    Zone(Zone),
}

/// A machine or a provider's zone on which VMs can be placed.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(from = "encoded::Encoded", into = "encoded::Encoded")]
pub struct Host {
    /// The host's unique id.
    pub id: HostId,
    /// Its name, unique in the cluster.
    pub name: Name,
    /// The node that drives it.
    pub node: NodeId,
    /// The driver's kind, such as `libvirt` or `simulator`. For a zone, the provider's kind.
    pub driver: Name,
    /// The capabilities that its driver lacks, apart from those that are opt-in. See [`Host::supports`].
    pub lacks: BTreeSet<Capability>,
    /// The opt-in capabilities that its driver has.
    pub opt_ins: BTreeSet<Capability>,
    /// Whether a node drives it.
    pub status: Status,
    /// The fencing token of its latest lease.
    pub fence: Fence,
    /// Open, cordoned or draining.
    pub schedule: Schedule,
    /// Labels for the placement rules of VMs.
    pub labels: Labels,
    /// The drain operation, while one is in progress.
    pub drain: Option<OperationId>,
    /// When the lease was granted: lease time (the cluster's clock), milliseconds.
    pub granted_ms: u64,
    /// Notes for admins.
    pub description: String,
    /// Machine or zone.
    pub kind: Kind,
    /// The entry that changed it last.
    pub revision: Revision,
}

impl Host {
    /// Whether it is an own host that only pretends to run guests.
    #[must_use]
    pub fn is_simulated(&self) -> bool {
        self.zone().is_none() && self.driver.as_str() == "simulator"
    }

    /// The value of its label `key`.
    #[must_use]
    pub fn label(&self, key: &str) -> Option<&str> {
        self.labels.get(&LabelKey::new(key).ok()?).map(String::as_str)
    }

    /// The capacity available to VMs. `None` for a zone, which is limited by cost instead: see `rental`.
    #[must_use]
    pub fn machine_allocatable(&self) -> Option<Capacity> {
        match &self.kind {
            Kind::Machine(machine) => Some(machine.allocatable()),
            Kind::Zone(_) => None,
        }
    }

    /// Like [`Host::machine_allocatable`], but unlimited for a zone.
    #[must_use]
    pub fn allocatable(&self) -> Capacity {
        self.machine_allocatable().unwrap_or(Capacity::UNLIMITED)
    }
}

impl Resource for Host {
    identify! { "host", |row| key: HostId = row.id, name: row.name.as_str(), project: None }

    fn text_bytes(&self) -> usize {
        let bridges = self.bridges().into_iter().flatten().map(|name| name.as_str().len());
        let features = self.cpus().features.iter().map(String::len);
        self.description.len() + bridges.chain(features).sum::<usize>()
    }

    fn rechecks(old: Option<&Host>, new: Option<&Host>, queue: &mut RecheckQueue) {
        let Some(host) = new.or(old) else { return };
        let lease = |host: &Host| (host.status, host.fence);
        if old.map(lease) != new.map(lease) {
            queue.insert(Recheck::HostReachability(host.id));
        }
        let fitness =
            |host: &Host| (host.status, host.schedule, host.supports(Capability::Networks));
        if old.map(fitness) != new.map(fitness) {
            queue.insert(Recheck::Gates);
        }
        let pools = |host: &Host| (host.fence, host.pools().clone());
        if old.map(pools) != new.map(pools) {
            queue.insert(Recheck::Pools);
        }
        if new.is_some_and(|new| new.fencing_evidence() > old.and_then(Host::fencing_evidence)) {
            queue.insert(Recheck::GuestsEnded(host.id));
        }
    }

    fn reindex(state: &mut State, old: Option<&Host>, new: Option<&Host>) {
        let name = |host: &Host| (host.name.clone(), host.id);
        replace_name(&mut state.indexes.host_names, old.map(name), new.map(name));
        state.indexes.pool_labels.update(old, new);
        state.indexes.power.update(old, new);
    }
}

impl State {
    /// The host called `name`.
    #[must_use]
    pub fn host_named(&self, name: &Name) -> Option<&std::sync::Arc<Host>> {
        self.hosts.get(self.indexes.host_names.get(name)?)
    }

    /// Checks that no host other than `id` has this name.
    ///
    /// # Errors
    /// [`Reason::NameTaken`], with the remedies.
    pub fn ensure_host_name_free(&self, id: HostId, name: &Name) -> Result<(), Rejected> {
        let Some(other) =
            self.host_named(name).filter(|other| other.id != id && !self.gives_up_name(other))
        else {
            return Ok(());
        };
        let node = self.nodes.get(&other.node).map_or("a removed node", |node| node.name.as_str());
        let remedy = if self.nodes.contains_key(&other.node) {
            format!("remove it first: novacron host remove {name}")
        } else {
            format!("confirm that first: novacron host confirm-dead {name}")
        };
        let message = format!(
            "a host named {name} exists already, driven by {node}; choose another name in [[host]], or, when that \
             machine is gone for good, {remedy}"
        );
        Err(Rejected::new(Reason::NameTaken, message))
    }

    /// Whether a new host may take this one's name: it is confirmed dead, and its node has left the cluster.
    fn gives_up_name(&self, host: &Host) -> bool {
        self.has(Feature::VanishedHosts)
            && host.fencing_evidence() == Some(Evidence::Person)
            && !self.nodes.contains_key(&host.node)
    }

    /// All hosts in the order of their names.
    pub fn hosts_by_name(&self) -> impl Iterator<Item = &std::sync::Arc<Host>> {
        self.indexes.host_names.values().filter_map(|id| self.hosts.get(id))
    }

    /// The capacity that is allocated on `host`.
    #[must_use]
    pub fn allocated_on(&self, host: HostId) -> Capacity {
        self.indexes.allocated_by_host.of(&host)
    }
}

/// Revokes a host's lease immediately, and marks the host as unreachable.
pub(crate) fn mark_unreachable(draft: &mut Draft, id: HostId) {
    draft.revoke_lease(id);
    draft.recheck(Recheck::HostReachability(id));
    if let Some(host) = draft.state().hosts.get(&id) {
        let was_known = host.is_guest_state_known();
        let power = host.power().after_sleep(draft.state().now_ms);
        let host = host.with_machine(|machine| machine.power = power);
        let host = Host { status: host.kind.unreachable_status(), ..host };
        let is_known = host.is_guest_state_known();
        draft.put(host);
        if was_known && !is_known {
            pending_events::queue(draft, id);
        }
    }
}

/// Revokes the leases of a removed node's machines, so that no more VMs are placed on them. Leases of zones are left to
/// expire: until then the node may still call the provider, so no other node may.
pub(crate) fn node_removed(draft: &mut Draft, node: NodeId) {
    let on_node = |host: &&Arc<Host>| host.node == node && host.zone().is_none();
    let hosts: Vec<_> = draft.state().hosts.values().filter(on_node).map(|host| host.id).collect();
    hosts.into_iter().for_each(|host| mark_unreachable(draft, host));
}

/// Updates the operations, disk moves and instances on a host after its reachability or lease has changed.
pub(crate) fn reachability_changed(draft: &mut Draft, id: HostId) {
    let state = draft.state();
    let ready = state.hosts.get(&id).is_some_and(|host| host.is_reachable());
    let busy = |vm: &VmId| state.vms.get(vm).is_some_and(|vm| vm.operation.is_some());
    let vms: Vec<_> = state.instances_on(id).map(|instance| instance.vm).filter(busy).collect();
    operation::reachability_changed(draft, id, ready);
    if !ready {
        disk::host_lost(draft, id);
        instance::withdraw_unprepared(draft, id);
    }
    for vm in vms {
        draft.recheck(Recheck::Readiness(vm));
        draft.recheck(Recheck::Vm(vm));
    }
}

/// Marks a machine whose instances need more than its capacity.
pub(crate) fn mark_overcommitted(draft: &mut Draft, id: HostId) {
    let Some(host) = draft.state().hosts.get(&id) else { return };
    draft.put(host.with_machine(|machine| machine.overcommitted = true));
}
