//! Begins, advances and ends changes. A step follows in the entry that completes the one before; ticks retry the steps
//! that had to wait.

use std::sync::Arc;

use newtype_uuid::{GenericUuid, TypedUuid, TypedUuidKind};

use super::{
    Advice, AdviceChange, AdviceId, AdviceRun, AdviceStatus, AdviceStep, AdviceSubject, HostGoal,
    hosts, replace, resize, saving_rates,
};
use crate::{
    Draft, State,
    id::{Digest, OperationId, VmId},
    limit,
    operation::{Operation, Status},
    reconcile::{Recheck, reconcile},
    rejected::{Reason, Rejected},
    resource::ResourceCommand,
    vm::{Desired, Vm, VmCommand},
};

pub(super) const CHANGED_BY_USER: &str = "a user changed the VM meanwhile";

/// The result of a step. A step that cannot begin returns an error instead, changes nothing, and is retried.
pub(super) enum Progress {
    Continues,
    Done,
    Failed(String),
}

/// The working copy of running advice.
pub(super) struct Runner<'a> {
    pub(super) draft: &'a mut Draft,
    pub(super) row: Advice,
    pub(super) run: AdviceRun,
}

impl Runner<'_> {
    /// Derives the id of the next operation or instance. It keeps the seed's time and version.
    pub(super) fn next_id<K: TypedUuidKind>(&self) -> TypedUuid<K> {
        let mut bytes = self.run.seed.into_untyped_uuid().into_bytes();
        let [advice, count] = [self.row.id, self.row.operations.len() as u64].map(u64::to_be_bytes);
        let digest = Digest::of(&[&bytes, &advice, &count, K::tag().as_str().as_bytes()]);
        bytes[9..].copy_from_slice(&digest.as_bytes()[..7]);
        TypedUuid::from_untyped_uuid(uuid::Uuid::from_bytes(bytes))
    }

    /// Opens an operation with the handler that a user's command has.
    pub(super) fn open(
        &mut self,
        command: impl FnOnce(OperationId) -> VmCommand,
    ) -> Result<(), String> {
        let id = self.next_id();
        self.draft.run_nested(|draft| command(id).decide(draft)).map_err(|it| it.message)?;
        self.row.operations.push(id);
        Ok(())
    }

    pub(super) fn last_operation(&self) -> Option<&Arc<Operation>> {
        self.draft.state().operations.get(self.row.operations.last()?)
    }

    /// The status and message of the latest operation, once it has ended.
    pub(super) fn ended_operation(&self) -> Option<(Status, String)> {
        match self.last_operation() {
            Some(it) => it.status.is_final().then(|| (it.status, it.message.clone())),
            None => Some((Status::RolledBack, String::new())),
        }
    }

    /// Starts a VM that the change has stopped. A full queue must not keep it off, so it then starts without an
    /// operation.
    pub(super) fn start_again(&mut self, vm: VmId, reason: &str) -> Progress {
        if self.open(|operation| VmCommand::Start { vm, operation }).is_err()
            && let Some(row) = self.draft.state().vms.get(&vm).filter(|it| it.operation.is_none())
        {
            let row = Vm { desired: Desired::Running, ..Vm::clone(row) };
            self.draft.put(row);
        }
        (self.run.step, self.row.message) = (AdviceStep::RollBack, limit::truncate(reason));
        Progress::Continues
    }

    fn take_step(&mut self, change: &AdviceChange) -> Result<Progress, String> {
        let is_undo = self.row.status == AdviceStatus::Undoing;
        let (vm, from, to) = match change {
            AdviceChange::Host { host, goal, moves } if is_undo => {
                return hosts::undo(self, *host, *goal, moves);
            }
            AdviceChange::Host { host, goal, moves } => {
                return hosts::apply(self, *host, *goal, moves);
            }
            AdviceChange::Vm { vm, from, to } if is_undo => (vm, to, from),
            AdviceChange::Vm { vm, from, to } => (vm, from, to),
            AdviceChange::Migrate { .. } => return Err("only a user can begin it".to_owned()),
        };
        let Some(vm) = self.draft.state().vms.get(vm).filter(|vm| !vm.deleting).cloned() else {
            return Ok(Progress::Failed("the VM was deleted".to_owned()));
        };
        Ok(match self.run.step {
            AdviceStep::Begin if vm.generation != self.run.generation => {
                Progress::Failed(CHANGED_BY_USER.to_owned())
            }
            AdviceStep::Begin if from.host == to.host || self.run.is_urgent => {
                resize::begin(self, &vm, to)?
            }
            AdviceStep::Begin => replace::begin(self, &vm, to)?,
            AdviceStep::Restart => resize::await_restart(self, &vm, from, to),
            AdviceStep::Stop => replace::await_stop(self, &vm, to),
            AdviceStep::Replace(old) => replace::await_start(self, &vm, old, from, to),
            AdviceStep::RollBack | AdviceStep::Migrate | AdviceStep::Wake => {
                match self.ended_operation() {
                    Some(_) => Progress::Failed(self.row.message.clone()),
                    None => Progress::Continues,
                }
            }
        })
    }
}

pub(super) fn ensure_capacity(state: &State) -> Result<(), Rejected> {
    let count = state.indexes.advice.running_count();
    if count < limit::ADVICE_RUNNING_MAX {
        return Ok(());
    }
    let message = format!("{count} changes are in progress, which is the limit; try again later");
    Err(Rejected::new(Reason::QueueFull, message))
}

/// Like [`ensure_capacity`], for a change that a user requests. It also refuses beyond the project's share.
pub(super) fn ensure_share(draft: &Draft, row: &Advice) -> Result<(), Rejected> {
    ensure_capacity(draft.state())?;
    let Some(project) = &row.project else { return Ok(()) };
    let own = draft.state().running_advice().filter(|it| it.project == row.project).count();
    crate::project::check_count(
        draft,
        project,
        "changes in progress",
        own,
        limit::ADVICE_RUNNING_MAX,
    )
}

/// Begins a change that the caller has checked, and takes its first step. The next check then sees the result.
pub(super) fn apply(draft: &mut Draft, row: Advice, seed: OperationId) {
    let row = Advice { started_wall_ms: draft.wall_ms(), ..row };
    saving_rates::open_for_vm(draft, &row);
    let row = row.with_status(AdviceStatus::Applying, draft.wall_ms());
    begin(draft, row, seed, false);
    reconcile(draft);
}

pub(super) fn undo(draft: &mut Draft, row: Advice, seed: OperationId, is_urgent: bool) {
    let project = row.project.as_ref().and_then(|name| draft.state().projects.get(name));
    let counts_as_undone = project.is_some_and(|it| it.advice.mode == super::AdviceMode::Apply);
    let row =
        Advice { counts_as_undone, ..row.with_status(AdviceStatus::Undoing, draft.wall_ms()) };
    begin(draft, row, seed, is_urgent);
}

fn begin(draft: &mut Draft, row: Advice, seed: OperationId, is_urgent: bool) {
    let (state, change) = (draft.state(), &row.proposal.change);
    let generation = match change.subject() {
        AdviceSubject::Vm(id) => state.vms.get(&id).map_or(0, |vm| vm.generation),
        AdviceSubject::Host(_) => 0,
    };
    let is_slow = is_urgent || change.goal() == Some(HostGoal::Sleep);
    let deadline_ms =
        state.now_ms + if is_slow { limit::ADVICE_LONG_WAIT_MS } else { limit::ADVICE_WAIT_MS };
    let run = AdviceRun { seed, step: AdviceStep::Begin, generation, is_urgent, deadline_ms };
    draft.recheck(Recheck::Advice(row.id));
    draft.put(Advice { run: Some(run), operations: Vec::new(), ..row });
}

/// Takes the next step of running advice, if it is due.
pub(crate) fn advance(draft: &mut Draft, id: AdviceId) {
    /// Separates the reason of an undo from that of a wait.
    const WAITING: &str = "waiting: ";
    let Some(old) = draft.state().advice.get(&id).cloned() else { return };
    let Some(run) = old.run else { return };
    let message = old.message.split(WAITING).next().unwrap_or_default().trim_end_matches("; ");
    let row = Advice { message: message.to_owned(), ..Advice::clone(&old) };
    let mut runner = Runner { draft, row, run };
    let progress = runner.take_step(&old.proposal.change);
    let Runner { draft, mut row, run } = runner;
    row.run = Some(run);
    match progress {
        Ok(Progress::Continues) => {}
        Err(reason) if draft.state().now_ms < run.deadline_ms => {
            let separator = if message.is_empty() { "" } else { "; " };
            row.message = limit::truncate(&format!("{message}{separator}{WAITING}{reason}"));
        }
        Ok(Progress::Done) => return end(draft, row, None),
        Ok(Progress::Failed(reason)) | Err(reason) => return end(draft, row, Some(reason)),
    }
    if row.run != old.run {
        draft.recheck(Recheck::Advice(id));
    }
    if row != *old {
        draft.put(row);
    }
}

fn end(draft: &mut Draft, row: Advice, failure: Option<String>) {
    if failure.is_none() {
        saving_rates::record_change(draft, &row);
    } else {
        hosts::cancel_queued(draft, &row);
    }
    let (status, message) = match (row.status == AdviceStatus::Undoing, failure) {
        (false, None) => (AdviceStatus::Applied, String::new()),
        (false, Some(reason)) => (AdviceStatus::Failed, reason),
        (true, None) => (AdviceStatus::Undone, row.message.clone()),
        (true, Some(reason)) => (AdviceStatus::Applied, format!("it was not undone: {reason}")),
    };
    draft.recheck(Recheck::Saving(row.proposal.change.subject()));
    let message = limit::truncate(&message);
    draft.put(Advice { run: None, message, ..row.with_status(status, draft.wall_ms()) });
}
