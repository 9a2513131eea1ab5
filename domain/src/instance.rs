//! An instance: what exists of a VM on one host.
//!
//! ```text
//!              prepared            started                 ended
//!  Reserved ─────────────▶ Ready ─────────▶ Running ─────────────────▶ Stopped
//!     ▲  │                                   │  ▲                      │  │
//!     │  │ cannot be made             paused │  │ resumed       started│  │
//!     │  ▼                                   ▼  │                      │  │
//!     │ Failed ◀── a permanent failure ──── Paused ◀───────────────────┘  │
//!     │                                                                   │
//!     └────────── gone though nobody released it ◀────────────────────────┘
//!
//!  released: the row is deleted.
//! ```
//!
//! Only what a driver saw moves an instance from phase to phase; what is under way ("stopping") follows
//! from the phase and the VM's wish and is not stored. An instance whose host lost its lease is
//! *unknown*: its row keeps the last phase seen, and [`State::is_known`] says what it is worth.
//!
//! A live migration makes a second instance. It is `Incoming` until one entry makes it the `Active` one;
//! what is then left of the other is `Retiring`. `migration` has the rules.
//!
//! ```text
//!  target   Reserved ──▶ Ready ──▶ Arrived ──┐ switch: becomes Active and Paused, is resumed
//!  source   Running ───────────▶ Yielded ────┘ switch: becomes Retiring, is released
//! ```
//!
//! A VM that is stopped moves in the same way, by a guest that never executes: its source stays
//! `Stopped` until it has yielded, and its target, once switched to, is `Arrived` until that guest is
//! ended.

mod address;
mod command;
mod decide;
mod next_action;
mod pair;
mod placement;
mod removal;
mod rented;
mod report;
mod seen;
mod stray;
mod twin;
mod unprepared;

pub use address::Reached;
pub use command::InstanceCommand;
pub use next_action::Action;
pub(crate) use pair::{has_yielded, incoming, retire};
pub use placement::Place;
pub(crate) use placement::{adopt, book, refusal, try_again};
pub(crate) use removal::{Proof, remove};
pub(crate) use rented::{expect_machine, may_stop, next_rental};
pub use report::{Ended, Failure, Life, Observed, Report};
pub(crate) use seen::{Seen, seen};
pub use stray::{Found, StrayAction};
pub(crate) use unprepared::withdraw_unprepared;

use std::{net::IpAddr, sync::Arc};

use serde::{Deserialize, Serialize};

use crate::{
    Fence, Revision, State,
    disk::Layer,
    follow::{Recheck, RecheckQueue},
    host::{Capacity, Host},
    id::{HostId, InstanceId, VmId},
    name::Name,
    project,
    rental::{MachineRecord, Rental},
    table::{Resource, shift},
    variants::variants,
    vm::{Vm, VmSpec},
};

/// How far an instance is, as last seen.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
#[derive(strum::VariantArray)]
pub enum Phase {
    /// The host is to make it; capacity is taken.
    Reserved,
    /// Made, never started.
    Ready,
    /// The guest executes.
    Running,
    /// The guest stands still in memory.
    Paused,
    /// The guest ended; the disks are there.
    Stopped,
    /// It cannot be made or started without a change.
    Failed,
    /// A guest has come here, whole and standing still; only the switch lets it go on.
    Arrived,
    /// The guest has left: it has not executed here since the copy of it was whole, and it cannot.
    Yielded,
}

variants!(Phase: ALL);

impl Phase {
    /// Whether there are disks and no guest.
    #[must_use]
    pub const fn is_at_rest(self) -> bool {
        matches!(self, Phase::Ready | Phase::Stopped)
    }

    /// Whether its disks are there, and nobody brings or takes them.
    #[must_use]
    pub const fn has_disks(self) -> bool {
        match self {
            Phase::Ready | Phase::Running | Phase::Paused | Phase::Stopped => true,
            Phase::Reserved | Phase::Failed | Phase::Arrived | Phase::Yielded => false,
        }
    }

    /// The phase after a driver saw `observed`. Seeing is believing: every phase may follow every
    /// other, since anybody with a shell on the host can stop, start or remove an instance.
    #[must_use]
    pub const fn next(self, observed: Observed) -> Phase {
        match (self, observed) {
            (Phase::Failed, Observed::Absent | Observed::Ready | Observed::Stopped(_)) => {
                Phase::Failed
            }
            // What is left of a guest that was sent away are disks.
            (_, Observed::Absent | Observed::Stopped(Ended::Migrated)) => Phase::Reserved,
            // A driver cannot always tell an instance that never ran from one that ended long ago.
            (Phase::Stopped, Observed::Ready) | (_, Observed::Stopped(_)) => Phase::Stopped,
            (_, Observed::Ready | Observed::Incoming) => Phase::Ready,
            (
                Phase::Reserved | Phase::Ready | Phase::Arrived | Phase::Failed,
                Observed::Arrived,
            ) => Phase::Arrived,
            // It was switched to, and has not been resumed yet.
            (_, Observed::Arrived) => Phase::Paused,
            (_, Observed::Running) => Phase::Running,
            (_, Observed::Paused) => Phase::Paused,
        }
    }
}

/// What an instance is to its VM, which has one active instance at most, and at most one other.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Role {
    /// The VM's instance.
    #[default]
    Active,
    /// It receives the guest of a migration.
    Incoming,
    /// It is to be released.
    Retiring,
}

/// Where a guest can be sent, as the receiving host's driver says.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Landing {
    /// The address that the sending driver connects to.
    pub address: String,
    /// The instance as it is to be there, in the driver's own words.
    pub definition: String,
}

/// What exists of a VM on one host.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Instance {
    /// Its identity. Hypervisors know it by its VM's, of which a host has one instance at most.
    pub id: InstanceId,
    /// The VM whose instance it is.
    pub vm: VmId,
    /// The host it is on.
    pub host: HostId,
    /// What it is to the VM.
    #[serde(default)]
    pub role: Role,
    /// The revision of the entry that placed it here. Hosts refuse calls with a lower one.
    pub fence: Fence,
    /// How far it is.
    pub phase: Phase,
    /// What it was made from, or started with the last time.
    pub spec: Arc<VmSpec>,
    /// The generation of `spec`; 0 for one that was adopted and not started since.
    pub generation: u32,
    /// What it takes of its host: enough for `spec` and for what the VM will start with next.
    pub booked: Capacity,
    /// Reboots it has had.
    #[serde(default)]
    pub reboots: u32,
    /// Starts it has had under this fence: a guest that starts and ends between two reports is seen
    /// by it.
    #[serde(default)]
    pub starts: u32,
    /// Changes of its disks and cards that are done.
    #[serde(default, skip_serializing_if = "crate::state::is_zero")]
    pub changes: u32,
    /// The newest layer of its disks that began with the guest's file systems frozen.
    #[serde(default, skip_serializing_if = "crate::state::is_zero")]
    pub frozen: Layer,
    /// How it ended the last time.
    #[serde(default)]
    pub ended: Option<Ended>,
    /// The last failure, while it matters.
    #[serde(default)]
    pub failure: Option<String>,
    /// Whether its host's guard ends the guest when the host's lease runs out, whatever of it was
    /// started last.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub guarded: bool,
    /// Whether it is from an epoch before, and was not seen to run since: what has become of its VM
    /// meanwhile is not known.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub inherited: bool,
    /// Whether its disks are set aside, and not removed, when it goes: its VM was started elsewhere without them.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub keeps: bool,
    /// Where it can be sent, while it is incoming and ready.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub landing: Option<Landing>,
    /// The IP addresses of the guest that executes, as far as they are known.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub addresses: Vec<IpAddr>,
    /// The machine that is rented for it, if its host is a zone: the one that it has, or will have from its next start on.
    /// None there once it is certain that there is none.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub rental: Option<Arc<Rental>>,
    /// The rental of a machine that was reported missing. It counts again if the machine turns up. Since protocol 6.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub lost_rental: Option<Arc<Rental>>,
    /// The rented machine, once a driver has seen it. Since protocol 6.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub machine: Option<Arc<MachineRecord>>,
    /// The entry that changed it last.
    pub revision: Revision,
}

impl Instance {
    /// Whether it is still as it was before the cluster knew it: no spec of ours has made it so.
    #[must_use]
    pub const fn is_as_adopted(&self) -> bool {
        self.generation == 0
    }
}

impl Resource for Instance {
    type Key = InstanceId;
    const KIND: &'static str = "instance";
    // Its VM does.
    const KEEPS_PROJECT: bool = false;

    fn key(&self) -> InstanceId {
        self.id
    }
    fn name(&self) -> &str {
        ""
    }
    fn project(&self) -> Option<&Name> {
        None
    }
    fn text_bytes(&self) -> usize {
        self.spec.text_bytes()
    }

    fn rechecks(old: Option<&Instance>, new: Option<&Instance>, queue: &mut RecheckQueue) {
        queue.extend(new.or(old).map(|instance| Recheck::Vm(instance.vm)));
        let place = |instance: &Instance| (instance.role, instance.host);
        if let Some(new) = new.filter(|new| old.map(place) != Some(place(new))) {
            queue.insert(Recheck::Place(new.vm));
        }
    }

    fn reindex(state: &mut State, old: Option<&Instance>, new: Option<&Instance>) {
        let part = |instance: &Instance| (instance.role, instance.vm, instance.id);
        let moved = old.map(part) != new.map(part);
        let books =
            moved || old.map(|instance| instance.booked) != new.map(|instance| instance.booked);
        let books = new.or(old).map(|instance| instance.vm).filter(|_| books);
        let booked = books.map(|vm| (vm, project::booked_before(state, vm, old)));
        if let Some(old) = old.filter(|_| moved) {
            let index = by_vm(state, old.role);
            if index.get(&old.vm) == Some(&old.id) {
                index.remove(&old.vm);
            }
        }
        let host = |instance: &Instance| (instance.host, instance.id);
        shift(&mut state.indexes.instances_by_host, old.map(host), new.map(host));
        if let Some(new) = new.filter(|_| moved) {
            by_vm(state, new.role).insert(new.vm, new.id);
        }
        let takes = |instance: &Instance| (instance.host, instance.booked);
        state.indexes.used.shift(old.map(takes), new.map(takes));
        let rents = |instance: &Instance| {
            let rental = instance.rental.as_ref()?;
            Some(((rental.provider, rental.project.clone()), rental.spend()))
        };
        state.indexes.rented.shift(old.and_then(rents), new.and_then(rents));
        let moves = |instance: &&Instance| instance.guarded;
        state.indexes.movable.shift(old.filter(moves).map(takes), new.filter(moves).map(takes));
        if let Some((vm, before)) = booked {
            project::booking_changed(state, vm, before);
        }
        // Whether a VM has an instance at all has not changed otherwise.
        let Some(vm) = new.or(old).filter(|_| moved).map(|instance| instance.vm) else { return };
        let wants = state.vms.get(&vm).is_some_and(|vm| !vm.deleting);
        let unplaced = wants && !state.indexes.instances_by_vm.contains_key(&vm);
        let was = state.indexes.unplaced.contains(&vm);
        shift(&mut state.indexes.unplaced, was.then_some(vm), unplaced.then_some(vm));
    }
}

fn by_vm(state: &mut State, role: Role) -> &mut imbl::OrdMap<VmId, InstanceId> {
    match role {
        Role::Active => &mut state.indexes.instances_by_vm,
        Role::Incoming | Role::Retiring => &mut state.indexes.spares_by_vm,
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
    pub fn spare_of(&self, vm: VmId) -> Option<&Arc<Instance>> {
        self.instances.get(self.indexes.spares_by_vm.get(&vm)?)
    }

    /// Every instance that is not its VM's active one.
    pub fn spares(&self) -> impl Iterator<Item = &Arc<Instance>> {
        self.indexes.spares_by_vm.values().filter_map(|id| self.instances.get(id))
    }

    /// The instance of `vm` on `host`; there is one at most.
    #[must_use]
    pub fn instance_on(&self, vm: VmId, host: HostId) -> Option<&Arc<Instance>> {
        let instances = [self.instance_of(vm), self.spare_of(vm)];
        instances.into_iter().flatten().find(|instance| instance.host == host)
    }

    /// The instances on `host`.
    pub fn instances_on(&self, host: HostId) -> impl Iterator<Item = &Arc<Instance>> {
        use newtype_uuid::GenericUuid;
        let from = (host, InstanceId::from_untyped_uuid(uuid::Uuid::nil()));
        let upto = (host, InstanceId::from_untyped_uuid(uuid::Uuid::max()));
        self.indexes
            .instances_by_host
            .range(from..=upto)
            .filter_map(|(_, id)| self.instances.get(id))
    }

    /// Whether what the row says of `instance` can be relied on.
    #[must_use]
    pub fn is_known(&self, instance: &Instance) -> bool {
        self.hosts.get(&instance.host).is_some_and(|host| host.knows_its_guests())
    }

    /// Whether something can be done with `instance` now: a node drives its host.
    #[must_use]
    pub fn is_reachable(&self, instance: &Instance) -> bool {
        self.hosts.get(&instance.host).is_some_and(|host| host.is_reachable())
    }
}
