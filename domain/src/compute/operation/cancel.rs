//! Cancels operations. Each kind has a point after which it cannot be undone.

use super::{
    Kind, Operation, Status,
    lifecycle::{end, is_past_switch},
    parent,
};
use crate::{
    Draft, disk,
    hooks::is_handed_over,
    id::{OperationId, VmId},
    instance::Phase as InstancePhase,
    reconcile::Effect,
    rejected::{Reason, Rejected},
    vm,
};

fn cancel_migration(draft: &mut Draft, operation: &Operation, vm: VmId) -> Result<(), Rejected> {
    let has_left = draft.state().instance_of(vm).map(|instance| instance.phase)
        == Some(InstancePhase::Yielded);
    if has_left || is_past_switch(operation) {
        let message = format!(
            "operation {} can no longer be cancelled: the guest has left its old host",
            operation.id
        );
        return Err(Rejected::new(Reason::NotCancellable, message));
    }
    draft.reply_operation(operation.id);
    if operation.status == Status::Queued {
        end(draft, operation.id, Status::RolledBack, "cancelled".to_owned());
    } else {
        draft.add_effect(Effect::RollBackMigration(vm, "cancelled".to_owned()));
    }
    Ok(())
}

pub(super) fn cancel(draft: &mut Draft, id: OperationId) -> Result<(), Rejected> {
    let state = draft.state();
    let operation =
        state.operations.get(&id).ok_or_else(|| Rejected::not_found("operation", id))?.clone();
    let refuse = |reason: &str| {
        let message = format!("operation {id} {reason}");
        Err(Rejected::new(Reason::NotCancellable, message))
    };
    match operation.status {
        Status::RollingBack => {
            draft.reply_operation(id);
            return Ok(());
        }
        Status::Done | Status::RolledBack | Status::Stuck => return refuse("has ended"),
        Status::Queued | Status::Running => {}
    }
    if operation.kind == Kind::Drain {
        return refuse("ends when you uncordon its host: `novacron host uncordon`");
    }
    if matches!(operation.kind, Kind::Probe | Kind::Restore | Kind::Batch) {
        parent::cancel(draft, id);
        draft.reply_operation(id);
        return Ok(());
    }
    if is_handed_over(state, &operation) {
        return refuse("can no longer be cancelled: the VM belongs to the other cluster");
    }
    if operation.kind == Kind::Move {
        if disk::is_irreversible(state, &operation) {
            return refuse("can no longer be cancelled: the new copy of the disks may be in use");
        }
        end(draft, id, Status::RolledBack, "cancelled".to_owned());
        draft.reply_operation(id);
        return Ok(());
    }
    let is_restoring = state.restores().any(|(_, restore)| restore.operation == id);
    let is_job = matches!(operation.kind, Kind::Backup | Kind::StoreJob | Kind::RemoteMigrate);
    if is_restoring || is_job || state.is_pending_rebuild(&operation) {
        end(draft, id, Status::RolledBack, "cancelled".to_owned());
        draft.reply_operation(id);
        return Ok(());
    }
    let Some(vm) = operation.vm() else { return refuse("cannot be undone") };
    if operation.kind == Kind::Migrate {
        return cancel_migration(draft, &operation, vm);
    }
    if !operation.kind.definition().is_undoable {
        return refuse("cannot be undone");
    }
    vm::ensure_undoable(state, &operation)?;
    draft.reply_operation(id);
    draft.put(Operation { status: Status::RollingBack, ..Operation::clone(&operation) });
    draft.add_effect(Effect::RestoreDesired(operation));
    Ok(())
}
