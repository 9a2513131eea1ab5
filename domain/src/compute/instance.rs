//! Instances. An instance is a VM's guest and disks on one host.
//!
//! ```text
//!              prepared            started                 ended
//!  Reserved ─────────────▶ Ready ─────────▶ Running ─────────────────▶ Stopped
//!     ▲  │                                   │  ▲                      │  │
//!     │  │ creation failed            paused │  │ resumed       started│  │
//!     │  ▼                                   ▼  │                      │  │
//!     │ Failed ◀── a permanent failure ──── Paused ◀───────────────────┘  │
//!     │                                                                   │
//!     └────────── missing, although not released ◀────────────────────────┘
//!
//!  released: the row is deleted.
//! ```
//!
//! Only a driver's observation changes an instance's phase. Transitional states such as "stopping" are derived from the
//! phase and the VM's desired state, and are not stored. An instance on a lost host is *unknown*: its row keeps the
//! last observed phase, and [`State::is_state_known`] says whether that can be relied on.
//!
//! A live migration creates a second instance. It is `Incoming` until one entry, the switch, makes it `Active` and the
//! source `Retiring`. `migration` has the rules.
//!
//! ```text
//!  target   Reserved ──▶ Ready ──▶ Arrived ──┐ switch: becomes Active and Paused, is resumed
//!  source   Running ───────────▶ Yielded ────┘ switch: becomes Retiring, is released
//! ```
//!
//! A stopped VM migrates the same way, using a helper guest that never runs. The source stays `Stopped` until it
//! has yielded. After the switch the target stays `Arrived` until the helper guest is killed.

mod address;
mod command;
mod decide;
mod duplicate_guest;
mod next_action;
mod pair;
mod placement;
mod removal;
mod rented;
mod report;
mod report_effects;
mod stray;
mod unprepared;
mod waiting;

pub use address::AddressReport;
pub use command::InstanceCommand;
pub use next_action::Action;
pub(crate) use pair::{incoming_instance, retire, source_has_left};
pub use placement::PlacementProposal;
pub(crate) use placement::{
    adopt, allocate, create_admitted, create_instance, is_allowed_on, placement_refusal,
    retry_failed, set_boot_device,
};
pub(crate) use removal::{RemovalProof, remove};
pub(crate) use rented::{ensure_machine_exists, ensure_stoppable, next_rental};
pub use report::{EndReason, Failure, Liveness, ObservedState, Report};
pub(crate) use report_effects::{ReportSummary, reported};
pub use stray::{StrayAction, StrayReport};
pub(crate) use unprepared::withdraw_unprepared;
pub(crate) use waiting::end_obsolete_wait;
pub use waiting::{Awaited, Waiting};

use std::{net::IpAddr, sync::Arc};

use serde::{Deserialize, Serialize};

use crate::{
    Fence, Revision, State,
    disk::Layer,
    host::{Capacity, Host},
    id::{HostId, InstanceId, VmId},
    network::Tunnel,
    prefix::Prefix,
    project,
    reconcile::{Recheck, RecheckQueue},
    rental::{MachineRecord, Rental},
    table::{Resource, identify, shift},
    variants::variants,
    vm::{Platform, Vm, VmSpec},
};

/// The last observed state of an instance.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
#[derive(strum::VariantArray)]
pub enum Phase {
    /// Capacity is allocated, and the host has yet to create the instance.
    Reserved,
    /// Created, but never started.
    Ready,
    /// The guest is running.
    Running,
    /// The guest is paused in memory.
    Paused,
    /// The guest has ended; the disks exist.
    Stopped,
    /// It cannot be created or started without a change.
    Failed,
    /// A migrated guest has arrived completely and is paused. It may resume only after the switch.
    Arrived,
    /// The guest has left. It has not run here since its copy was complete, and cannot do so again.
    Yielded,
}

variants!(Phase: ALL);

impl Phase {
    /// Whether it has disks but no guest.
    #[must_use]
    pub const fn is_powered_off(self) -> bool {
        matches!(self, Phase::Ready | Phase::Stopped)
    }

    /// Whether its disks exist and are not being created or handed over.
    #[must_use]
    pub const fn has_disks(self) -> bool {
        match self {
            Phase::Ready | Phase::Running | Phase::Paused | Phase::Stopped => true,
            Phase::Reserved | Phase::Failed | Phase::Arrived | Phase::Yielded => false,
        }
    }

    /// Returns the phase after a driver saw `observed`. Any phase may follow any other, because a user with a shell on
    /// the host can stop, start or remove an instance.
    #[must_use]
    pub const fn next(self, observed: ObservedState) -> Phase {
        match (self, observed) {
            (
                Phase::Failed,
                ObservedState::Absent | ObservedState::Ready | ObservedState::Stopped(_),
            ) => Phase::Failed,
            // A guest that migrated away leaves only its disks.
            (_, ObservedState::Absent | ObservedState::Stopped(EndReason::Migrated)) => {
                Phase::Reserved
            }
            // A driver cannot always distinguish an instance that never ran from one that ended long ago.
            (Phase::Stopped, ObservedState::Ready) | (_, ObservedState::Stopped(_)) => {
                Phase::Stopped
            }
            (_, ObservedState::Ready | ObservedState::Incoming) => Phase::Ready,
            (
                Phase::Reserved | Phase::Ready | Phase::Arrived | Phase::Failed,
                ObservedState::Arrived,
            ) => Phase::Arrived,
            // The switch has happened, but the guest has not been resumed yet.
            (_, ObservedState::Arrived) => Phase::Paused,
            (_, ObservedState::Running) => Phase::Running,
            (_, ObservedState::Paused) => Phase::Paused,
        }
    }
}

/// An instance's role in its VM. A VM has at most one active instance and at most one other.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Role {
    /// The VM's instance.
    #[default]
    Active,
    /// It receives the guest of a migration.
    Incoming,
    /// The instance is no longer needed and awaits release.
    Retiring,
}

/// The destination of a migration, as described by the target's driver.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct MigrationEndpoint {
    /// The address that the sending driver connects to.
    pub address: String,
    /// The instance's definition on the target, in a format specific to the driver.
    pub definition: String,
}

/// A VM's guest and disks on one host.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Instance {
    /// The instance's unique id. Hypervisors use the VM's id instead, since a host has at most one instance of a VM.
    pub id: InstanceId,
    /// The VM that it belongs to.
    pub vm: VmId,
    /// The host it is on.
    pub host: HostId,
    /// Active, or the other instance of a migration or failover.
    #[serde(default)]
    pub role: Role,
    /// The revision of the entry that placed it here or last renewed its fence. Drivers refuse calls with a lower one.
    pub fence: Fence,
    /// The instance's last observed state.
    pub phase: Phase,
    /// The spec that it was created from, or last started with.
    pub spec: Arc<VmSpec>,
    /// The generation of `spec`. 0 if it was adopted and has not been started since.
    pub generation: u32,
    /// The capacity allocated on its host: enough for `spec`, and for the spec of the VM's next start.
    #[serde(rename = "booked")]
    pub allocated: Capacity,
    /// The number of reboots so far.
    #[serde(default)]
    pub reboots: u32,
    /// The number of starts under this fence. It reveals a guest that started and ended between two reports.
    #[serde(default)]
    pub starts: u32,
    /// The number of finished changes to its disks and NICs.
    #[serde(default, skip_serializing_if = "crate::state::is_zero")]
    pub changes: u32,
    /// The newest layer of its disks that began with the guest's file systems frozen, or with its memory saved.
    #[serde(default, skip_serializing_if = "crate::state::is_zero")]
    pub frozen: Layer,
    /// How its guest last ended.
    #[serde(default)]
    pub ended: Option<EndReason>,
    /// The latest failure, until it is cleared.
    #[serde(default)]
    pub failure: Option<String>,
    /// Whether the guard (the host's self-fencing process) kills the guest when the lease expires, whichever spec the
    /// guest was last started with.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub guarded: bool,
    /// Whether the row is from before a recovery or restore, and its guest has not been seen running since. If so, the
    /// VM may have changed or moved in the lost part of the log.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub inherited: bool,
    /// Whether its disks are kept as orphaned disks when it is removed, because its VM failed over without them.
    #[serde(rename = "keeps", default, skip_serializing_if = "std::ops::Not::not")]
    pub keep_disks: bool,
    /// The address and definition for the source, while this instance is incoming and ready.
    #[serde(rename = "landing", default, skip_serializing_if = "Option::is_none")]
    pub endpoint: Option<MigrationEndpoint>,
    /// The known IP addresses of the running or paused guest.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub addresses: Vec<IpAddr>,
    /// Its rented machine, if its host is a provider's zone: the current one, or the one for its next start. `None` in
    /// a zone only once it is certain that no machine exists.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub rental: Option<Arc<Rental>>,
    /// The rental of a machine that was reported missing. It is restored if the machine reappears.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub lost_rental: Option<Arc<Rental>>,
    /// The rented machine, once a driver has seen it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub machine: Option<Arc<MachineRecord>>,
    /// The other hosts on which its guest has run since it was started, latest first. They have the NAT state of its
    /// older connections. Only for a VM on a network that spans hosts.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub came_from: Vec<HostId>,
    /// The allowed addresses that its guest has announced, each with the entry that recorded it.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub claims: Vec<(Revision, Prefix)>,
    /// The machine type and the CPU features of its guest's last start, unless they are the defaults.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub platform: Option<Arc<Platform>>,
    /// Whether its next start boots from the CD in the first drive.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub boots_from_cdrom: bool,
    /// Set while its next action waits for an image, for disks or for a lock.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub wait: Option<Arc<Waiting>>,
    /// The reason why its host cannot apply the guest's rate limits.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub rate_limit_failure: Option<String>,
    /// The NIC of its rented machine, if that is on a network.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub tunnel: Option<Tunnel>,
    /// The entry that changed it last.
    pub revision: Revision,
}

impl Instance {
    /// Whether it was adopted and has not been started from a spec since.
    #[must_use]
    pub const fn is_freshly_adopted(&self) -> bool {
        self.generation == 0
    }
}

impl Resource for Instance {
    identify! { "instance", |row| key: InstanceId = row.id, name: "", project: None }

    // Its VM blocks the deletion of the project.
    const BLOCKS_PROJECT_DELETION: bool = false;

    fn text_bytes(&self) -> usize {
        self.spec.text_bytes()
    }

    fn rechecks(old: Option<&Instance>, new: Option<&Instance>, queue: &mut RecheckQueue) {
        queue.extend(new.or(old).map(|instance| Recheck::Vm(instance.vm)));
        let rented = old.into_iter().chain(new).find(|instance| instance.rental.is_some());
        queue.extend(rented.map(|instance| Recheck::Charges(instance.vm)));
        let place = |instance: &Instance| (instance.role, instance.host);
        if let Some(new) = new.filter(|new| old.map(place) != Some(place(new))) {
            queue.insert(Recheck::Readiness(new.vm));
        }
    }

    fn reindex(state: &mut State, old: Option<&Instance>, new: Option<&Instance>) {
        let identity = |instance: &Instance| (instance.role, instance.vm, instance.id);
        let moved = old.map(identity) != new.map(identity);
        let affected_vm = moved
            || old.map(|instance| instance.allocated) != new.map(|instance| instance.allocated);
        let affected_vm = new.or(old).map(|instance| instance.vm).filter(|_| affected_vm);
        let allocated = affected_vm.map(|vm| (vm, project::allocation_before(state, vm, old)));
        if let Some(old) = old.filter(|_| moved) {
            let index = index_for_role(state, old.role);
            if index.get(&old.vm) == Some(&old.id) {
                index.remove(&old.vm);
            }
        }
        let host = |instance: &Instance| (instance.host, instance.id);
        shift(&mut state.indexes.instances_by_host, old.map(host), new.map(host));
        let one = |instance: &Instance| (instance.host, 1);
        state.indexes.instance_counts.shift(old.map(one), new.map(one));
        state.indexes.devices.update_instance(old, new);
        state.indexes.networks.update_instance(old, new);
        crate::vm::NearIndex::update_instance(state, old, new);
        if let Some(new) = new.filter(|_| moved) {
            index_for_role(state, new.role).insert(new.vm, new.id);
        }
        let allocation = |instance: &Instance| (instance.host, instance.allocated);
        state.indexes.allocated_by_host.shift(old.map(allocation), new.map(allocation));
        let spend = |instance: &Instance| {
            let rental = instance.rental.as_ref()?;
            Some(((rental.provider, rental.project.clone()), rental.spend()))
        };
        state.indexes.rental_spend.shift(old.and_then(spend), new.and_then(spend));
        state.indexes.advice.shift_instance(old, new);
        let can_fail_over = |instance: &&Instance| instance.guarded;
        state.indexes.failover_demand.shift(
            old.filter(can_fail_over).map(allocation),
            new.filter(can_fail_over).map(allocation),
        );
        if let Some((vm, before)) = allocated {
            project::allocation_changed(state, vm, before);
        }
        // Only a new or deleted instance, or a change of role, affects whether the VM is unplaced.
        let Some(vm) = new.or(old).filter(|_| moved).map(|instance| instance.vm) else { return };
        let needs_host = state.vms.get(&vm).is_some_and(|vm| !vm.deleting);
        let unplaced = needs_host && !state.indexes.instances_by_vm.contains_key(&vm);
        let was = state.indexes.unplaced.contains(&vm);
        shift(&mut state.indexes.unplaced, was.then_some(vm), unplaced.then_some(vm));
    }
}

fn index_for_role(state: &mut State, role: Role) -> &mut imbl::OrdMap<VmId, InstanceId> {
    match role {
        Role::Active => &mut state.indexes.instances_by_vm,
        Role::Incoming | Role::Retiring => &mut state.indexes.secondaries_by_vm,
    }
}

impl State {
    /// The active instance of `vm`, if it has one.
    #[must_use]
    pub fn instance_of(&self, vm: VmId) -> Option<&Arc<Instance>> {
        self.instances.get(self.indexes.instances_by_vm.get(&vm)?)
    }

    /// The host of the VM's active instance.
    #[must_use]
    pub fn host_of(&self, vm: &Vm) -> Option<&Arc<Host>> {
        self.hosts.get(&self.instance_of(vm.id)?.host)
    }

    /// The other instance of `vm`, if it has one: incoming or retiring.
    #[must_use]
    pub fn secondary_of(&self, vm: VmId) -> Option<&Arc<Instance>> {
        self.instances.get(self.indexes.secondaries_by_vm.get(&vm)?)
    }

    /// Every instance that is not its VM's active one.
    pub fn secondaries(&self) -> impl Iterator<Item = &Arc<Instance>> {
        self.indexes.secondaries_by_vm.values().filter_map(|id| self.instances.get(id))
    }

    /// The instance of `vm` on `host`; there is one at most.
    #[must_use]
    pub fn instance_on(&self, vm: VmId, host: HostId) -> Option<&Arc<Instance>> {
        let instances = [self.instance_of(vm), self.secondary_of(vm)];
        instances.into_iter().flatten().find(|instance| instance.host == host)
    }

    /// The instances on `host`.
    pub fn instances_on(&self, host: HostId) -> impl Iterator<Item = &Arc<Instance>> {
        let ids = (host, InstanceId::nil())..=(host, InstanceId::max());
        self.indexes.instances_by_host.range(ids).filter_map(|(_, id)| self.instances.get(id))
    }

    /// Counts [`State::instances_on`] without reading them.
    #[must_use]
    pub fn instance_count_on(&self, host: HostId) -> u64 {
        self.indexes.instance_counts.of(&host)
    }

    /// Whether the row's observed state can be relied on: its host is not lost.
    #[must_use]
    pub fn is_state_known(&self, instance: &Instance) -> bool {
        self.hosts.get(&instance.host).is_some_and(|host| host.is_guest_state_known())
    }

    /// Whether actions on `instance` are possible now: a node drives its host.
    #[must_use]
    pub fn is_reachable(&self, instance: &Instance) -> bool {
        self.hosts.get(&instance.host).is_some_and(|host| host.is_reachable())
    }
}
