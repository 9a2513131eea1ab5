//! Runs: a project's VMs start in the order of `failover_after`, and are checked. Rehearsals and failovers share this
//! code, so the report of one predicts the other.

use std::sync::Arc;

use serde::{Deserialize, Serialize};

use super::{Rules, Standby, find, isolation};
use crate::{
    Draft, State,
    health_check::HealthCheck,
    id::VmId,
    instance::Phase,
    limit,
    name::Name,
    rejected::Rejected,
    variants::variants,
    vm::{self, Desired, Vm},
};

/// A rehearsal, failover or switchover at the standby site, and its report.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Run {
    /// It counts the standby's runs from 1.
    pub number: u32,
    /// The reason for the run.
    pub kind: RunKind,
    /// The TTL of the site lease, which passes before an automatic failover, seconds. Rehearsals count it too.
    pub detection_s: u32,
    /// Its beginning: lease time, milliseconds.
    pub begun_ms: u64,
    /// The same in Unix milliseconds.
    pub begun_wall_ms: u64,
    /// The objectives and checks at that time.
    pub rules: Arc<Rules>,
    /// Its VMs, by name.
    pub vms: Vec<RunVm>,
    /// The time until each VM was up or had failed, milliseconds. `None` until then.
    pub took_ms: Option<u64>,
    /// Whether a user or another run has ended it early.
    pub is_cancelled: bool,
    /// The call of the user's program.
    pub notification: Notification,
}

/// The reason for a run.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
#[derive(strum::IntoStaticStr)]
#[strum(serialize_all = "snake_case")]
pub enum RunKind {
    /// A test in private networks.
    Rehearsal,
    /// A user has confirmed that the source is off, or its site lease has expired.
    Failover,
    /// The source has handed its VMs over.
    Switchover,
}

variants!(RunKind: as_str);

/// A VM in a run.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct RunVm {
    /// The VM's id.
    pub id: VmId,
    /// The VM's name.
    pub name: Name,
    /// The age of its data at the run's beginning, seconds. `None`: it has no copy.
    pub age_s: Option<u64>,
    /// Its progress or result.
    pub progress: VmProgress,
}

/// The progress of a VM in a run. Times are milliseconds since the run began.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case", deny_unknown_fields)]
pub enum VmProgress {
    /// It waits for the VMs that go first.
    Waiting,
    /// Its turn came at this time, and its host is preparing the disks.
    Preparing(u64),
    /// Its turn came at this time, and its guest was told to start. The text is the last failure of its check.
    Booting(u64, String),
    /// Its turn came at the first time, and it was up at the second.
    Up(u64, u64),
    /// It is not started, because it was stopped at the source.
    Stopped,
    /// It did not come up, for this reason.
    Failed(String),
}

/// The call of the program that follows a failover or switchover.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case", deny_unknown_fields)]
pub enum Notification {
    /// The run is a rehearsal, or no program is configured.
    None,
    /// The leader calls it once the run has ended.
    Pending,
    /// It has succeeded.
    Done,
    /// It has failed, for this reason.
    Failed(String),
}

impl VmProgress {
    const fn is_active(&self) -> bool {
        matches!(self, VmProgress::Preparing(_) | VmProgress::Booting(..))
    }

    const fn is_pending(&self) -> bool {
        self.is_active() || matches!(self, VmProgress::Waiting)
    }
}

impl Run {
    pub(super) fn cancel(&mut self, now_ms: u64) {
        (self.took_ms, self.is_cancelled) = (Some(now_ms.saturating_sub(self.begun_ms)), true);
        for vm in self.vms.iter_mut().filter(|vm| vm.progress.is_pending()) {
            vm.progress = VmProgress::Failed("the run was cancelled".to_owned());
        }
    }

    /// The VMs whose guests are to be checked, each with its check and that check's last failure.
    pub fn due_checks(&self) -> impl Iterator<Item = (VmId, &HealthCheck, &str)> {
        self.vms.iter().filter_map(|vm| {
            let VmProgress::Booting(_, problem) = &vm.progress else { return None };
            Some((vm.id, self.rules.check_of(&vm.name)?, problem.as_str()))
        })
    }

    /// Gives each waiting VM its turn if none of those that go first is pending.
    fn take_turns(&mut self, state: &State, at_ms: u64) {
        let pending = self.vms.iter().filter(|it| it.progress.is_pending());
        let pending: Vec<Name> = pending.map(|it| it.name.clone()).collect();
        let is_next = |it: &RunVm| {
            let mut first =
                state.vms.get(&it.id).into_iter().flat_map(|vm| &vm.spec.failover_after);
            it.progress == VmProgress::Waiting && !first.any(|name| pending.contains(name))
        };
        let is_cycle = !self.vms.iter().any(|it| it.progress.is_active() || is_next(it));
        for vm in &mut self.vms {
            if is_next(vm) || is_cycle && vm.progress == VmProgress::Waiting {
                vm.progress = VmProgress::Preparing(at_ms);
            }
        }
    }
}

impl Standby {
    /// The run that has not ended.
    #[must_use]
    pub fn current_run(&self) -> Option<&Arc<Run>> {
        self.runs.last().filter(|run| run.took_ms.is_none())
    }

    fn with_last_run(mut self, run: Run) -> Standby {
        self.runs.pop();
        self.runs.push(Arc::new(run));
        self
    }
}

/// Takes the next steps of a project's run. It runs outside a handler, so a requested rollback is already counted.
pub(super) fn advance(draft: &mut Draft, project: &Name) {
    let Some(row) = draft.state().standbys.get(project).cloned() else { return };
    let Some(old) = row.current_run() else { return };
    let (mut run, at_ms) = (Run::clone(old), draft.state().now_ms.saturating_sub(old.begun_ms));
    loop {
        let before = run.vms.clone();
        run.take_turns(draft.state(), at_ms);
        for vm in run.vms.iter_mut().filter(|vm| vm.progress.is_active()) {
            vm.progress = next_progress(draft, old, vm, at_ms);
        }
        if run.vms == before {
            break;
        }
    }
    if !run.vms.iter().any(|vm| vm.progress.is_pending()) {
        run.took_ms = Some(at_ms);
        isolation::end_all(draft, project);
    }
    if run != **old {
        draft.put(Standby::clone(&row).with_last_run(run));
    }
}

/// Returns the progress of a VM whose turn has come. Starts its guest once the disks are ready.
fn next_progress(draft: &mut Draft, run: &Run, entry: &RunVm, at_ms: u64) -> VmProgress {
    let failed = |reason: &str| VmProgress::Failed(limit::truncate(reason));
    let Ok(vm) = vm::find_vm(draft, entry.id, None) else { return failed("it was deleted") };
    let (state, timeout_s) = (draft.state(), run.rules.timeout_s);
    let instance = state.instance_of(vm.id);
    let is_late = |since_ms: u64| at_ms > since_ms + u64::from(timeout_s) * 1_000;
    let is_leaving_rehearsal = vm.isolation().is_some_and(|it| it.is_ending);
    if instance.is_none_or(|it| !state.is_reachable(it)) {
        return failed("its host is unreachable");
    }
    let failure = instance.filter(|it| it.phase == Phase::Failed && !is_leaving_rehearsal);
    if let Some(failure) = failure.and_then(|it| it.failure.as_deref()) {
        return failed(failure);
    }

    // The time limit counts from the last progress of an image or of the disks.
    let advanced_ms = instance.and_then(|instance| instance.advanced_ms());
    let advanced_ms = advanced_ms.unwrap_or(0).saturating_sub(run.begun_ms);
    match &entry.progress {
        VmProgress::Preparing(since_ms) if advanced_ms > *since_ms => {
            VmProgress::Preparing(advanced_ms)
        }
        VmProgress::Booting(since_ms, problem) if advanced_ms > *since_ms => {
            VmProgress::Booting(advanced_ms, problem.clone())
        }
        // A user may have started it meanwhile.
        VmProgress::Preparing(since_ms) if vm.desired == Desired::Running => {
            VmProgress::Booting(*since_ms, String::new())
        }
        VmProgress::Preparing(since_ms) if vm.may_start() && state.idle_instance(&vm).is_some() => {
            let (desired_since_ms, restarts) = (state.now_ms, vm.restarts.reset_backoff());
            draft.put(Vm { desired: Desired::Running, desired_since_ms, restarts, ..vm });
            VmProgress::Booting(*since_ms, String::new())
        }
        VmProgress::Preparing(since_ms) if is_late(*since_ms) => {
            failed(&format!("its disks were not ready within {timeout_s} s"))
        }
        VmProgress::Booting(..) if vm.desired != Desired::Running => failed("its guest has ended"),
        VmProgress::Booting(since_ms, _)
            if instance.is_some_and(|it| it.phase == Phase::Running)
                && run.rules.check_of(&entry.name).is_none() =>
        {
            VmProgress::Up(*since_ms, at_ms)
        }
        VmProgress::Booting(since_ms, problem) if is_late(*since_ms) => {
            let problem = if problem.is_empty() { "its guest does not run" } else { problem };
            failed(&format!("it was not up within {timeout_s} s: {problem}"))
        }
        VmProgress::Waiting
        | VmProgress::Preparing(_)
        | VmProgress::Booting(..)
        | VmProgress::Up(..)
        | VmProgress::Stopped
        | VmProgress::Failed(_) => entry.progress.clone(),
    }
}

pub(super) fn record_check(
    draft: &mut Draft,
    id: VmId,
    starts: u32,
    problem: Option<String>,
) -> Result<(), Rejected> {
    let (state, project) = (draft.state(), vm::find_vm(draft, id, None)?.project);
    let row = find(state, &project)?;
    let is_current =
        state.instance_of(id).is_some_and(|it| it.starts == starts && it.phase == Phase::Running);
    let Some(mut run) = row.current_run().filter(|_| is_current).map(|it| Run::clone(it)) else {
        return Ok(());
    };
    let at_ms = state.now_ms.saturating_sub(run.begun_ms);
    for vm in run.vms.iter_mut().filter(|vm| vm.id == id) {
        if let VmProgress::Booting(since_ms, _) = vm.progress {
            vm.progress = match &problem {
                None => VmProgress::Up(since_ms, at_ms),
                Some(problem) => VmProgress::Booting(since_ms, limit::truncate(problem)),
            };
        }
    }
    draft.put(row.with_last_run(run));
    draft.step(|draft| advance(draft, &project));
    Ok(())
}

pub(super) fn record_notification(
    draft: &mut Draft,
    project: &Name,
    number: u32,
    result: Option<Result<(), String>>,
) -> Result<(), Rejected> {
    let mut row = find(draft.state(), project)?;
    let Some(run) = row.runs.iter_mut().find(|run| run.number == number) else { return Ok(()) };
    Arc::make_mut(run).notification = match result {
        None => Notification::None,
        Some(Ok(())) => Notification::Done,
        Some(Err(reason)) => Notification::Failed(limit::truncate(&reason)),
    };
    draft.put(row);
    Ok(())
}

/// Ends a rehearsal. Returns whether there was one.
pub(super) fn cancel(draft: &mut Draft, row: Standby) -> bool {
    let Some(run) = row.current_run().filter(|run| run.kind == RunKind::Rehearsal) else {
        return false;
    };
    let mut run = Run::clone(run);
    run.cancel(draft.state().now_ms);
    isolation::end_all(draft, &row.project);
    draft.put(row.with_last_run(run));
    true
}
