//! Hosts' reports about the observed state of their instances.

use std::sync::Arc;

use serde::{Deserialize, Serialize};

use super::{
    Awaited, Instance, MigrationEndpoint, Phase, RemovalProof, ReportSummary, pair, rented, waiting,
};
use crate::{
    Draft, Feature, Fence, State,
    disk::Layer,
    host::Shortage,
    id::{InstanceId, NodeId, OperationId},
    limit,
    operation::Progress,
    patch::Patch,
    reconcile::Effect,
    released,
    rental::{MachineRecord, Rental},
};

/// How a guest ended.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum EndReason {
    /// It shut itself down, on request or on its own.
    Shutdown,
    /// The guest was powered off without a shutdown.
    Killed,
    /// It crashed, or its hypervisor process died.
    Crashed,
    /// It was sent to another host, and has not executed here since its copy was complete. A missing process does not
    /// prove this: the guest may have resumed after the copy.
    Migrated,
    /// Another cluster has its complete state, and it was ended here before it could resume.
    HandedOver,
}

/// The state of an instance, as a driver observed it.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum ObservedState {
    /// It certainly has neither a definition nor a process.
    Absent,
    /// Defined; no process.
    Ready,
    /// The guest is running.
    Running,
    /// The guest is paused in memory.
    Paused,
    /// Defined; the process ended this way.
    Stopped(EndReason),
    /// A migrating guest is arriving, and is not complete yet.
    Incoming,
    /// A migrating guest has arrived completely, and is paused.
    Arrived,
}

/// The result of checking that a guest works.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Liveness {
    /// It works.
    #[serde(rename = "seen")]
    Alive,
    /// It showed no sign of life before the timeout.
    #[serde(rename = "missed")]
    TimedOut,
}

/// A failure of a driver call.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Failure {
    /// Whether retrying is useless without a change.
    pub permanent: bool,
    /// The driver's error message.
    pub message: String,
    /// Whether a provider refused to create the machine: it has none of this type, or the account's quota is used up.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub refused: bool,
}

/// A driver's observation of one instance.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Report {
    /// The instance.
    pub instance: InstanceId,
    /// The instance's fence at the time of the observation.
    pub fence: Fence,
    /// The observed state.
    #[serde(rename = "body")]
    pub observed: ObservedState,
    /// The generation of the spec that it was last started with, if this node started it.
    #[serde(default)]
    pub generation: Option<u32>,
    /// The number of reboots under this fence.
    #[serde(default)]
    pub reboots: u32,
    /// The number of starts under this fence.
    #[serde(default)]
    pub starts: u32,
    /// The number of finished changes to its disks and NICs.
    #[serde(default, skip_serializing_if = "crate::state::is_zero")]
    pub changes: u32,
    /// The newest layer of its disks that began with the guest's file systems frozen, or with its memory saved.
    #[serde(default, skip_serializing_if = "crate::state::is_zero")]
    pub frozen: Layer,
    /// The address and definition for the source, if the instance was prepared to receive a guest.
    #[serde(rename = "landing", default, skip_serializing_if = "Option::is_none")]
    pub endpoint: Option<MigrationEndpoint>,
    /// The progress of its migration's copy.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub progress: Option<Progress>,
    /// Whether the observation was made after an abort under this fence. If so, nothing is being sent, and no call that
    /// would send is still in flight.
    #[serde(rename = "still", default, skip_serializing_if = "std::ops::Not::not")]
    pub send_aborted: bool,
    /// Whether the guest's agent responded before the guest left.
    #[serde(rename = "agent", default, skip_serializing_if = "std::ops::Not::not")]
    pub agent_responded: bool,
    /// The result of checking that the guest works, if that was checked.
    #[serde(rename = "life", default, skip_serializing_if = "Option::is_none")]
    pub liveness: Option<Liveness>,
    /// Whether the instance was released. Before protocol 6, a deleted VM's disks in a pool were removed with it.
    #[serde(rename = "cleared", default, skip_serializing_if = "std::ops::Not::not")]
    pub released: bool,
    /// The failure of the last action, if it failed.
    #[serde(default)]
    pub failure: Option<Failure>,
    /// Set if the machine was preempted. If the VM may be recreated elsewhere, this is the id for that operation.
    #[serde(rename = "taken_back", default, skip_serializing_if = "Option::is_none")]
    pub preempted: Option<OperationId>,
    /// The rented machine that the driver observed.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub machine: Option<Arc<MachineRecord>>,
    /// The cause of the provider's refusal, if it is not the machine type.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub shortage: Option<Shortage>,
    /// Whether nothing was observed, and the report only carries a provider's reason for a retry.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub unobserved: bool,
    /// Set if the action waits. The report then has no observation.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub awaited: Option<Arc<Awaited>>,
    /// A change of [`Instance::rate_limit_failure`]. The report then has no observation.
    #[serde(default, skip_serializing_if = "Patch::is_keep")]
    pub rate_limit_failure: Patch<String>,
}

impl Report {
    /// Creates a report with only the observed state.
    #[must_use]
    pub fn new(instance: InstanceId, fence: Fence, observed: ObservedState) -> Report {
        Report {
            instance,
            fence,
            observed,
            generation: None,
            reboots: 0,
            starts: 0,
            changes: 0,
            frozen: Layer::FIRST,
            endpoint: None,
            progress: None,
            send_aborted: false,
            agent_responded: false,
            liveness: None,
            released: false,
            failure: None,
            preempted: None,
            machine: None,
            shortage: None,
            unobserved: false,
            awaited: None,
            rate_limit_failure: Patch::Keep,
        }
    }
}

/// Whether a node's reports about an instance are accepted: it must be the host's node. Once the host's guests are
/// known to have ended, earlier observations are stale and are ignored.
pub(super) fn accepts_reports(draft: &Draft, node: NodeId, instance: &Instance) -> bool {
    let host = draft.state().hosts.get(&instance.host);
    host.is_some_and(|host| host.node == node && host.fencing_evidence().is_none())
}

/// Whether a report shows that a failed instance has no guest while a volume is being detached from it.
fn is_detach_of_failed(state: &State, instance: &Instance, report: &Report) -> bool {
    state.has(Feature::DetachFromFailed)
        && instance.phase == Phase::Failed
        && instance.phase.next(report.observed) == Phase::Failed
        && report.failure.is_some()
        && state.is_detaching(instance.vm)
}

/// Records one report, unless its fence is outdated or it comes from the wrong node.
pub(super) fn record(draft: &mut Draft, node: NodeId, report: Report) {
    let Some(old) = draft.state().instances.get(&report.instance).cloned() else { return };
    if old.fence != report.fence || !accepts_reports(draft, node, &old) {
        return;
    }
    if !report.rate_limit_failure.is_keep() {
        let failure = report.rate_limit_failure.apply(None);
        let rate_limit_failure = failure.map(|message| limit::truncate(&message));
        draft.put(Instance { rate_limit_failure, ..Instance::clone(&old) });
        return;
    }
    if let Some(awaited) = &report.awaited {
        return waiting::record(draft, &old, awaited);
    }

    let old = waiting::end(draft, old);
    if report.unobserved {
        return rented::record_retry_reason(draft, &old, report.failure.as_ref());
    }
    let Some(vm) = draft.state().vms.get(&old.vm).cloned() else { return };
    if report.observed != ObservedState::Absent && vm.awaits_disks() {
        draft.add_effect(Effect::DisksCreated(vm.id));
    }
    if !vm.deleting && pair::record(draft, &old, &report) {
        return;
    }

    if report.observed == ObservedState::Absent && vm.deleting {
        let failed = report.failure.as_ref();
        let host = draft.state().hosts.get(&old.host);
        // A missing machine does not prove that the resources rented with it are released, or that none is still being
        // created.
        if host.is_some_and(|host| host.zone().is_some()) && !report.released {
            if let Some(failure) = failed {
                rented::record_release_failure(draft, &old, failure);
            }
            return;
        }
        match (vm.pool, failed) {
            // Only a release guarantees that no delayed call recreates files in the pool.
            (Some(_), None) if !report.released => return,
            // A missing guest does not show that its files were retained.
            (None, None) if vm.retention.is_some() && !report.released => return,
            (Some(_), _) if !draft.state().has(Feature::UnifiedRemoval) => {
                return released::protocol5::disks::record_absent(draft, &old, &report);
            }
            (Some(_) | None, _) => {}
        }
        return super::remove(draft, old.id, RemovalProof::Absent);
    }

    if old.is_freshly_adopted() && old.phase == Phase::Reserved {
        draft.add_effect(Effect::Adopted(vm.id, report.observed));
    }
    if old.rental.is_some() && rented::handle_missing_machine(draft, &old, &vm, &report) {
        return;
    }
    if is_detach_of_failed(draft.state(), &old, &report) {
        // The instance keeps its original failure message.
        return draft.add_effect(Effect::GuestAbsent(vm.id));
    }
    crate::orphan::prove_users(draft, &old, &report);

    let mut new = Instance::clone(&old);
    new.phase = old.phase.next(report.observed);
    rented::record_machine(draft.state(), &mut new, &vm, &report);
    new.reboots = new.reboots.max(report.reboots);
    new.starts = new.starts.max(report.starts);
    new.changes = new.changes.max(report.changes);
    new.frozen = new.frozen.max(report.frozen);
    let started_since = report.starts > old.starts;
    new.failure = report.failure.as_ref().map(|failure| limit::truncate(&failure.message));
    if report.failure.as_ref().is_some_and(|failure| failure.permanent) {
        new.phase = Phase::Failed;
        if report.observed == ObservedState::Absent {
            // No machine was created, so none is paid for.
            rented::mark_machine_missing(draft.state(), &mut new);
        }
    }
    match report.observed {
        ObservedState::Stopped(ended) if old.phase != Phase::Stopped || started_since => {
            new.ended = Some(ended);
        }
        ObservedState::Running if report.generation == Some(vm.generation) => {
            new.spec = vm.spec.clone();
            new.generation = vm.generation;
            new.allocated = vm.required_capacity();
            new.guarded = vm.spec.failover.is_enabled();
            new.rental = new.rental.map(Rental::after_start);
        }
        ObservedState::Absent
        | ObservedState::Ready
        | ObservedState::Running
        | ObservedState::Paused
        | ObservedState::Stopped(_)
        | ObservedState::Incoming
        | ObservedState::Arrived => {}
    }
    rented::count_actual_machine(draft.state(), &old, &mut new);
    if let Some(host) = draft.state().hosts.get(&old.host).filter(|_| started_since) {
        // The node chose the same a moment ago. If hosts have changed since, the hypervisor checks each migration too.
        new.platform = draft.state().platform(&vm.project, &new.spec, host).into_stored();
        new.boots_from_cdrom = false;
    }
    // A restarted guest may get different addresses.
    if started_since || !new.phase.is_in_memory() {
        new.addresses.clear();
    }
    if new.phase.is_powered_off() {
        new.came_from.clear();
        new.claims.clear();
    }
    let ended = match (old.phase, new.phase) {
        (Phase::Stopped, Phase::Stopped) if !started_since => None,
        // The guest never ran here.
        (Phase::Arrived, _) => None,
        (_, Phase::Stopped) => new.ended,
        _ => None,
    };
    if old.inherited && new.phase.is_in_memory() {
        draft.add_effect(Effect::GuestFound(vm.id));
    }
    if new.phase == Phase::Running {
        new.inherited = false;
    }
    let started = old.phase != Phase::Running && new.phase == Phase::Running;
    let halted = new.phase == Phase::Paused && new.failure.is_some();
    if new != *old {
        draft.put(new);
    }
    let unresponsive = report.liveness == Some(Liveness::TimedOut);
    let failure = report.failure.filter(|failure| !failure.permanent);
    let failure = failure.map(|failure| failure.message);
    draft.add_effect(Effect::InstanceReported(ReportSummary {
        vm: vm.id,
        started,
        ended,
        has_run_unseen: started_since && ended.is_some(),
        halted,
        unresponsive,
        failure,
    }));
}
