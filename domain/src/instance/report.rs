//! What hosts saw of their instances.

use std::sync::Arc;

use serde::{Deserialize, Serialize};

use super::{Instance, Landing, Phase, Proof, Seen, pair, rented};
use crate::{
    Draft, Feature, Fence, State,
    disk::{self, Layer},
    follow::Consequence,
    host::Shortage,
    id::{InstanceId, NodeId, OperationId},
    limit,
    operation::Progress,
    rental::{MachineRecord, Rental},
};

/// How a guest ended.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Ended {
    /// It shut itself down, asked or unasked.
    Shutdown,
    /// Its power was cut.
    Killed,
    /// It crashed, or its hypervisor process died.
    Crashed,
    /// It was sent to another host, and has not executed here since the copy of it was whole. A
    /// process that is gone is no evidence of that: a guest may have gone on after the copy.
    Migrated,
}

/// What a driver saw of an instance.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Observed {
    /// Certainly nothing: neither a definition nor a process.
    Absent,
    /// Defined; no process.
    Ready,
    /// The guest executes.
    Running,
    /// The guest stands still in memory.
    Paused,
    /// Defined; the process ended this way.
    Stopped(Ended),
    /// A guest is coming here; not all of it has come.
    Incoming,
    /// A guest has come here and stands still.
    Arrived,
}

/// What was seen of a guest that is to show that it works.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Life {
    /// It works.
    Seen,
    /// It has shown nothing for as long as it was given.
    Missed,
}

/// A driver's failure that only a change can mend.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Failure {
    /// Whether trying again is useless.
    pub permanent: bool,
    /// What the driver said.
    pub message: String,
    /// Whether a provider would not make the machine: it is out of this type, or the account may have no more.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub refused: bool,
}

/// What a driver saw of one instance.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Report {
    /// The instance.
    pub instance: InstanceId,
    /// The fence under which it was seen.
    pub fence: Fence,
    /// What was seen.
    #[serde(rename = "body")]
    pub observed: Observed,
    /// The generation of the spec it was last started with, when this node started it.
    #[serde(default)]
    pub generation: Option<u32>,
    /// Reboots it has had under this fence.
    #[serde(default)]
    pub reboots: u32,
    /// Starts it has had under this fence.
    #[serde(default)]
    pub starts: u32,
    /// Changes of its disks and cards that are done.
    #[serde(default, skip_serializing_if = "crate::state::is_zero")]
    pub changes: u32,
    /// The newest layer of its disks that began with the guest's file systems frozen.
    #[serde(default, skip_serializing_if = "crate::state::is_zero")]
    pub frozen: Layer,
    /// Where a guest can be sent, when the instance was made to receive one.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub landing: Option<Landing>,
    /// How far its copying is.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub progress: Option<Progress>,
    /// Whether it was seen after an abort under this fence: nothing is being sent, and no call that
    /// would send is on its way any more.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub still: bool,
    /// Whether the guest's agent answered before it left.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub agent: bool,
    /// Whether the guest was seen to work, after that was looked for.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub life: Option<Life>,
    /// Whether the instance was released. Before protocol 6, a deleted VM's disks in a pool were removed with it.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub cleared: bool,
    /// What went wrong with the last action, if it did.
    #[serde(default)]
    pub failure: Option<Failure>,
    /// The provider has taken the machine back: if the VM may start elsewhere, it does so by this operation.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub taken_back: Option<OperationId>,
    /// The rented machine that the driver observed. Since protocol 6.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub machine: Option<Arc<MachineRecord>>,
    /// The cause of the provider's refusal, if it is not the machine type. Since protocol 6.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub shortage: Option<Shortage>,
}

impl Report {
    /// That this was seen, and nothing else is known.
    #[must_use]
    pub fn seen(instance: InstanceId, fence: Fence, observed: Observed) -> Report {
        Report {
            instance,
            fence,
            observed,
            generation: None,
            reboots: 0,
            starts: 0,
            changes: 0,
            frozen: Layer::FIRST,
            landing: None,
            progress: None,
            still: false,
            agent: false,
            life: None,
            cleared: false,
            failure: None,
            taken_back: None,
            machine: None,
            shortage: None,
        }
    }
}

/// Whether what a node says of an instance counts. What was seen on a host before its guests ended is of no use after
/// it.
pub(super) fn drives(draft: &Draft, node: NodeId, instance: &Instance) -> bool {
    let host = draft.state().hosts.get(&instance.host);
    host.is_some_and(|host| host.node == node && host.ended().is_none())
}

/// Whether a report shows that a failed instance has no guest while a volume is being detached from it.
fn is_detach_of_failed(state: &State, instance: &Instance, report: &Report) -> bool {
    state.has(Feature::DetachFromFailed)
        && instance.phase == Phase::Failed
        && instance.phase.next(report.observed) == Phase::Failed
        && report.failure.is_some()
        && state.is_detaching(instance.vm)
}

/// Notes one report, unless it is a stale owner's.
pub(super) fn note(draft: &mut Draft, node: NodeId, report: Report) {
    let Some(old) = draft.state().instances.get(&report.instance).cloned() else { return };
    if old.fence != report.fence || !drives(draft, node, &old) {
        return;
    }
    let Some(vm) = draft.state().vms.get(&old.vm).cloned() else { return };
    if report.observed != Observed::Absent && vm.pool.is_some() && !vm.disks_made {
        draft.then(Consequence::DisksMade(vm.id));
    }
    if !vm.deleting && pair::note(draft, &old, &report) {
        return;
    }

    if report.observed == Observed::Absent && vm.deleting {
        let failed = report.failure.as_ref();
        let host = draft.state().hosts.get(&old.host);
        // That there is no machine says nothing of what was rented with it, or is still being made.
        if host.is_some_and(|host| host.zone().is_some()) && !report.cleared {
            if let Some(failure) = failed {
                rented::not_released(draft, &old, failure);
            }
            return;
        }
        match (vm.pool, failed) {
            // Only a release rules out that a delayed call creates files in the pool again.
            (Some(_), None) if !report.cleared => return,
            (Some(_), _) if draft.state().has(Feature::UnifiedRemoval) => {}
            (Some(_), _) if report.cleared => draft.then(Consequence::DisksRemoved(vm.id)),
            // Its host has released the instance and cannot remove the disks: another one may.
            (Some(_), Some(failure)) => {
                draft.then(Consequence::Failed(vm.id, failure.message.clone()));
                super::remove(draft, old.id, Proof::Absent);
                if draft.state().spare_of(vm.id).is_none() {
                    disk::protocol5::clear(draft, vm.id, Some(old.host));
                }
                return;
            }
            (Some(_), None) | (None, _) => {}
        }
        return super::remove(draft, old.id, Proof::Absent);
    }

    if old.is_as_adopted() && old.phase == Phase::Reserved {
        draft.then(Consequence::Adopted(vm.id, report.observed));
    }
    if old.rental.is_some() && rented::note(draft, &old, &vm, &report) {
        return;
    }
    if is_detach_of_failed(draft.state(), &old, &report) {
        // The instance keeps the reason for which it failed first.
        return draft.then(Consequence::GuestAbsent(vm.id));
    }
    let mut new = Instance::clone(&old);
    new.phase = old.phase.next(report.observed);
    rented::record_machine(draft.state(), &mut new, &vm, &report);
    new.reboots = new.reboots.max(report.reboots);
    new.starts = new.starts.max(report.starts);
    new.changes = new.changes.max(report.changes);
    new.frozen = new.frozen.max(report.frozen);
    let ran_unseen = report.starts > old.starts;
    new.failure = report.failure.as_ref().map(|failure| limit::clip(&failure.message));
    if report.failure.as_ref().is_some_and(|failure| failure.permanent) {
        new.phase = Phase::Failed;
        if report.observed == Observed::Absent {
            // No machine was made, and none is paid for.
            rented::lose_machine(draft.state(), &mut new);
        }
    }
    match report.observed {
        Observed::Stopped(ended) if old.phase != Phase::Stopped || ran_unseen => {
            new.ended = Some(ended);
        }
        Observed::Running if report.generation == Some(vm.generation) => {
            new.spec = vm.spec.clone();
            new.generation = vm.generation;
            new.booked = vm.needs();
            new.guarded = vm.spec.failover.goes_elsewhere();
            new.rental = new.rental.map(Rental::started);
        }
        Observed::Absent
        | Observed::Ready
        | Observed::Running
        | Observed::Paused
        | Observed::Stopped(_)
        | Observed::Incoming
        | Observed::Arrived => {}
    }
    // Another guest may get others.
    if ran_unseen || !new.phase.executes() {
        new.addresses.clear();
    }
    let ended = match (old.phase, new.phase) {
        (Phase::Stopped, Phase::Stopped) if !ran_unseen => None,
        // It never executed here.
        (Phase::Arrived, _) => None,
        (_, Phase::Stopped) => new.ended,
        _ => None,
    };
    if new.phase == Phase::Running {
        new.inherited = false;
    }
    let started = old.phase != Phase::Running && new.phase == Phase::Running;
    let halted = new.phase == Phase::Paused && new.failure.is_some();
    if new != *old {
        draft.put(new);
    }
    let silent = report.life == Some(Life::Missed);
    let failure = report.failure.filter(|failure| !failure.permanent);
    let failure = failure.map(|failure| failure.message);
    draft.then(Consequence::Seen(Seen { vm: vm.id, started, ended, halted, silent, failure }));
}
