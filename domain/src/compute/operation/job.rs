//! Operations that a node runs with the backup program: uploads, restores and the jobs of stores. They need no worker,
//! since each host and store limits its own.

use std::sync::Arc;

use super::{Kind, Operation, Progress, Status, StepName, Subject, lifecycle, open};
use crate::{Draft, id::OperationId, limit, rejected::Rejected, restore};

/// Builds the operation `id` on a backup or a store.
pub(crate) fn open_job(
    draft: &Draft,
    id: OperationId,
    kind: Kind,
    subject: Subject,
) -> Result<Operation, Rejected> {
    let opened = open::open_for_subject(draft, id, kind, kind.definition().class, subject, None)?;
    let opened = opened.at_step(StepName::Copy, draft.wall_ms());
    Ok(Operation { status: Status::Running, ready: true, ..opened })
}

fn unfinished_job(draft: &Draft, id: OperationId) -> Option<Arc<Operation>> {
    let is_job = |kind| matches!(kind, Kind::Backup | Kind::RestoreBackup | Kind::StoreJob);
    let operation = draft.state().operations.get(&id);
    operation.filter(|it| is_job(it.kind) && !it.status.is_final()).cloned()
}

pub(crate) fn job_progress(draft: &mut Draft, id: OperationId, progress: Progress, message: &str) {
    let Some(old) = unfinished_job(draft, id) else { return };
    let (progress, message) = (Some(progress), limit::truncate(message));
    draft.put(Operation { progress, message, ..Operation::clone(&old) });
}

pub(crate) fn job_done(draft: &mut Draft, id: OperationId, message: &str) {
    if unfinished_job(draft, id).is_some() {
        lifecycle::end(draft, id, Status::Done, limit::truncate(message));
    }
}

pub(crate) fn job_failed(draft: &mut Draft, id: OperationId, message: &str) {
    let Some(operation) = unfinished_job(draft, id) else { return };
    let message = limit::truncate(message);
    match operation.kind == Kind::RestoreBackup {
        true => restore::failed(draft, &operation, message),
        // Nothing is left to retry: the next backup or job starts over.
        false => lifecycle::end(draft, id, Status::RolledBack, message),
    }
}

/// Gives an operation its full time again.
pub(crate) fn extend_deadline(draft: &mut Draft, id: OperationId) {
    let state = draft.state();
    let Some(operation) = state.operations.get(&id).cloned() else { return };
    let deadline_ms = state.now_ms + state.setting(operation.kind.definition().deadline_key);
    draft.put(Operation { deadline_ms, ..Operation::clone(&operation) });
}
