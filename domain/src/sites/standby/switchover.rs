//! A switchover: a planned failover that loses nothing.
//!
//! One entry makes all VMs passive. Their guests shut down, and a last round sends their disks. Until all have arrived,
//! the switchover can be rolled back. Then the plan hands the VMs over, and the standby site starts them.

use std::sync::Arc;

use serde::{Deserialize, Serialize};

use super::{Outbound, Standby, find, replication::begin_round};
use crate::{
    Draft, Feature, State,
    id::VmId,
    limit,
    name::Name,
    rejected::{Reason, Rejected},
    remote::{self, Content},
    setting::Key,
    snapshot,
    vm::{Desired, Vm},
};

/// A switchover at its source.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case", deny_unknown_fields)]
pub enum Switchover {
    /// The guests shut down and their disks are sent. It is rolled back at this lease time, milliseconds.
    Sending(u64),
    /// The standby site has all disks, and is told to start the VMs.
    Committed,
}

/// A VM's part in a switchover.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Handover {
    /// Whether its guest must start again.
    pub was_running: bool,
    /// Whether its latest round began after the guest had ended.
    pub is_final: bool,
}

impl Vm {
    /// Its part in a switchover.
    #[must_use]
    pub fn handover(&self) -> Option<Handover> {
        self.replication()?.handover
    }
}

impl Standby {
    /// The unfinished switchover away from this cluster.
    #[must_use]
    pub fn switchover(&self) -> Option<Switchover> {
        self.outbound.as_ref()?.switchover
    }

    pub(super) fn ensure_no_switchover(&self, state: &State) -> Result<(), Rejected> {
        let Some(_) = self.switchover() else { return Ok(()) };
        let message = state.standby_wait(self).map_or_else(
            || format!("project {} is switching over; wait for that", self.project),
            |wait| wait.to_string(),
        );
        Err(Rejected::new(Reason::VmBusy, message))
    }

    pub(super) fn with_outbound(&self, edit: impl FnOnce(&mut Outbound)) -> Standby {
        let mut row = self.clone();
        row.outbound.as_mut().map(edit);
        row
    }
}

pub(super) fn handed_over(state: &State, project: &Name) -> Vec<Arc<Vm>> {
    state.vms_in(project).filter(|vm| vm.handover().is_some()).cloned().collect()
}

pub(super) fn begin(draft: &mut Draft, project: &Name) -> Result<(), Rejected> {
    let (state, row) = (draft.state(), find(draft.state(), project)?);
    row.ensure_no_switchover(state)?;
    row.ensure_no_run(state)?;
    let refusal = |reason: String| {
        Rejected::new(Reason::VmState, format!("project {project} cannot switch over: {reason}"))
    };
    let vms: Vec<_> =
        state.vms_in(project).filter(|vm| state.belongs_in_standby(vm)).cloned().collect();
    let outbound = row.outbound.as_ref().filter(|_| !vms.is_empty()).ok_or_else(|| {
        refusal("this cluster sends no copies; switch over in the one that runs the VMs".to_owned())
    })?;
    remote::check_standby_site(draft, project, &outbound.to)?;
    let mut statuses = state.outbound_copies(&row).into_iter();
    if let Some((reason, vm)) = statuses.find_map(|copy| Some((copy.fault()?, copy.name))) {
        return Err(refusal(format!("VM {vm}: {reason}")));
    }
    if let Some((reason, vm)) = vms.iter().find_map(|vm| Some((state.round_obstacle(vm)?, vm))) {
        let is_background = state.is_taking_automatic_snapshot(vm);
        return Err(Rejected { is_background, ..refusal(format!("VM {}: {reason}", vm.name)) });
    }
    if let Some(problem) = &outbound.problem {
        return Err(refusal(problem.clone()));
    }
    let (peer, now_ms) = (state.peer_name(&outbound.to), state.now_ms);
    let grace_ms = vms.iter().map(|vm| state.stop_grace_ms(&vm.spec));
    let grace_ms = grace_ms.fold(state.setting(Key::StopGraceMs), u64::max);
    let until_ms = now_ms + grace_ms + state.setting(Key::OperationDeadlineMs);
    for vm in vms {
        snapshot::check_limits(draft, &vm)?;
        let was_running = matches!(vm.desired, Desired::Running | Desired::Paused);
        let vm = remote::make_passive(draft, &vm, peer.clone(), Content::Own);
        let vm =
            vm.with_replication(|it| it.handover = Some(Handover { was_running, is_final: false }));
        draft.put(Vm { desired: Desired::Stopped, desired_since_ms: now_ms, ..vm });
    }
    let switchover = Some(Switchover::Sending(until_ms));
    draft.put(row.with_outbound(|it| (it.switchover, it.rolled_back) = (switchover, None)));
    Ok(())
}

/// Begins a VM's last round once its guest has ended.
pub(super) fn reconcile(draft: &mut Draft, id: VmId) {
    let state = draft.state();
    let Some(vm) = state.vms.get(&id).cloned() else { return };
    let Some(handover) = vm.handover() else { return };
    let switchover = state.standbys.get(&vm.project).and_then(|row| row.switchover());
    // It turns false again if a start was still on its way to the host.
    let is_final = remote::has_guest_ended(state, &vm);
    if is_final != handover.is_final && matches!(switchover, Some(Switchover::Sending(_))) {
        let vm = vm.with_replication(|it| it.handover = Some(Handover { is_final, ..handover }));
        if is_final { begin_round(draft, &vm) } else { draft.put(vm) }
    }
}

/// Commits a switchover whose disks have all arrived, rolls back one that is late, and ends one that has no VM left.
pub(super) fn advance(draft: &mut Draft, project: &Name) {
    let state = draft.state();
    let Some(row) = state.standbys.get(project).cloned() else { return };
    if row.switchover().is_some()
        && state.has(Feature::Remedies)
        && handed_over(state, project).is_empty()
    {
        let reason = Some("a user has activated its VMs".to_owned());
        return draft.put(row.with_outbound(|it| (it.switchover, it.rolled_back) = (None, reason)));
    }
    let Some(Switchover::Sending(until_ms)) = row.switchover() else { return };
    let is_pending = |vm: &&Arc<Vm>| {
        vm.handover().is_some_and(|it| !it.is_final)
            || vm.replication().is_some_and(|it| it.sending.is_some())
    };
    let vms = handed_over(state, project);
    match vms.iter().find(is_pending) {
        None => draft.put(row.with_outbound(|it| it.switchover = Some(Switchover::Committed))),
        Some(vm) if state.now_ms > until_ms => {
            let problem = vm.replication().and_then(|it| it.problem.as_deref());
            let reason = format!(
                "VM {}: {}",
                vm.name,
                problem.unwrap_or("its disks did not arrive in time")
            );
            roll_back(draft, &row, &reason);
        }
        Some(_) => {}
    }
}

/// Gives the VMs back to their guests. Returns whether a switchover could still be rolled back.
pub(super) fn roll_back(draft: &mut Draft, row: &Standby, reason: &str) -> bool {
    if !matches!(row.switchover(), Some(Switchover::Sending(_))) {
        return false;
    }
    let now_ms = draft.state().now_ms;
    for old in handed_over(draft.state(), &row.project) {
        // A request to shut down cannot be recalled.
        let late_ms = limit::DRIVER_CALL_MS_MAX + draft.state().stop_grace_ms(&old.spec);
        let mut vm = remote::make_active(draft, &old).with_replication(|it| it.handover = None);
        if old.handover().is_some_and(|it| it.was_running) {
            (vm.desired, vm.desired_since_ms) = (Desired::Running, now_ms);
            vm.restart_if_shut_down_until_ms = now_ms + late_ms;
        }
        draft.put(vm);
    }
    let reason = Some(limit::truncate(reason));
    draft.put(row.with_outbound(|it| (it.switchover, it.rolled_back) = (None, reason)));
    true
}
