//! Operations on the whole cluster. Their features advance them, and handle a user's requests about them.

use super::{Kind, Operation, OperationCommand, Status, StepName, Subject, open};
use crate::{
    Draft, hooks,
    id::OperationId,
    limit,
    principal::Role,
    rejected::{Reason, Rejected},
};

/// A user's request about such an operation.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Steering {
    Cancel,
    Retry,
    Resume,
}

/// Stores a new operation, and names it in the response.
pub(crate) fn begin_cluster_wide(
    draft: &mut Draft,
    id: OperationId,
    kind: Kind,
) -> Result<(), Rejected> {
    let definition = kind.definition();
    let opened = open::open_for_subject(draft, id, kind, definition.class, Subject::Cluster, None)?;
    let opened = opened.at_step(definition.steps[0], draft.wall_ms());
    open::add(draft, Operation { status: Status::Running, ..opened });
    draft.reply_operation(id);
    Ok(())
}

/// Records the step of an operation and what it waits for. A stuck one runs again.
pub(crate) fn report_progress(draft: &mut Draft, id: OperationId, step: StepName, message: &str) {
    let Some(old) = draft.state().operations.get(&id).cloned() else { return };
    let (status, message) = (Status::Running, limit::truncate(message));
    let new = Operation { status, message, ended_wall_ms: 0, ..Operation::clone(&old) };
    let new = new.at_step(step, draft.wall_ms());
    if new != *old {
        draft.put(new);
    }
}

/// Passes a command about such an operation to its feature. `None` for any other command.
pub(super) fn steer(draft: &mut Draft, command: &OperationCommand) -> Option<Result<(), Rejected>> {
    let (id, steering) = match *command {
        OperationCommand::Cancel { operation } | OperationCommand::Abandon { operation } => {
            (operation, Steering::Cancel)
        }
        OperationCommand::Retry { operation } => (operation, Steering::Retry),
        OperationCommand::Resume { operation } => (operation, Steering::Resume),
        OperationCommand::Probe { .. } | OperationCommand::Probed { .. } => return None,
    };
    let operation = draft.state().operations.get(&id).filter(|it| it.kind.is_cluster_wide())?;
    let (kind, status) = (operation.kind, operation.status);
    if draft.state().role_of(draft.principal(), draft.wall_ms()).ok() != Some(Role::Admin) {
        return Some(Err(Rejected::new(Reason::PermissionDenied, "this needs the role admin")));
    }
    if matches!(status, Status::Done | Status::RolledBack) {
        return Some(Err(Rejected::new(
            Reason::NotCancellable,
            format!("operation {id} has ended"),
        )));
    }
    let mut result = Ok(());
    draft.step(|draft| result = hooks::steer(draft, kind, steering));
    draft.reply_operation(id);
    Some(result)
}
