//! Retrying, resuming and abandoning stuck operations.

use std::sync::Arc;

use newtype_uuid::GenericUuid;
use uuid::Uuid;

use super::{Kind, Migration, Operation, Status, StepName, migration, queue, step};
use crate::{
    Draft, Feature,
    id::{HostId, OperationId, VmId},
    project,
    reconcile::Effect,
    rejected::{Reason, Rejected},
    table::Resource,
    vm,
};

/// Retries from the first step: a failed instance is created again.
pub(super) fn retry(draft: &mut Draft, id: OperationId) -> Result<(), Rejected> {
    let operation = stuck_operation(draft, id)?;
    if let Some(vm) = operation.vm() {
        draft.add_effect(Effect::RetryInstance(vm));
    }
    resume(draft, id)
}

/// Resumes at the current step, with a new deadline and all its retries.
pub(super) fn resume(draft: &mut Draft, id: OperationId) -> Result<(), Rejected> {
    let operation = stuck_operation(draft, id)?;
    let state = draft.state();
    let now_ms = state.now_ms;
    let deadline_ms = now_ms + state.setting(operation.kind.definition().deadline_key);
    if operation.is_parent() {
        let message = format!(
            "operation {id} consists of other operations; retry those, or request it again"
        );
        return Err(Rejected::new(Reason::NotStuck, message));
    }
    queue::ensure_capacity(draft, operation.class, operation.project(), None)?;
    if let Some(project) = operation.project() {
        project::check_operation_quota(state, operation.kind, project)?;
    }
    let ready = operation.host().is_some_and(|host| is_reachable(draft, host));
    let (status, ready, migration) = match operation.migration.as_deref().cloned() {
        None => (Status::Queued, ready, None),
        // Past the switch, it continues without queuing.
        Some(migration) if migration.step.is_past_switch() => {
            (Status::Running, ready, Some(Box::new(migration)))
        }
        // A migration back to the source starts over.
        Some(migration) => {
            let migration =
                Migration { step: migration::Step::Reserve, progress: None, ..migration };
            (Status::Queued, true, Some(Box::new(migration)))
        }
    };
    let resumed = Operation {
        status,
        migration,
        ready,
        deadline_ms,
        accepted_ms: now_ms,
        ended_wall_ms: 0,
        failures: 0,
        message: String::new(),
        parent: None,
        ..operation.clone()
    };
    let resumed = step::with_current_step(draft.state(), resumed, draft.wall_ms());
    draft.put(resumed);
    draft.reply_operation(id);
    draft.add_effect(Effect::ResumeOperation(id));
    Ok(())
}

/// Restores the previous desired state. No operation tracks that change.
pub(super) fn abandon(draft: &mut Draft, id: OperationId) -> Result<(), Rejected> {
    let operation = stuck_operation(draft, id)?;
    if operation.kind == Kind::Delete {
        let message = format!(
            "operation {id} may already have deleted disks, so it cannot be abandoned; retry it"
        );
        return Err(Rejected::new(Reason::NotCancellable, message));
    }
    draft.reply_operation(id);
    if is_goal_reached(draft, &operation) {
        mark_done(draft, operation);
        return Ok(());
    }
    let row = operation.vm().and_then(|vm| draft.state().vms.get(&vm));
    if operation.kind == Kind::Create
        && let Some(row) = row.filter(|row| row.restarts.started_ms > 0)
    {
        let message = format!("VM {} has run since; if you do not need it, delete it", row.name);
        return Err(Rejected::new(Reason::NotCancellable, message));
    }
    let replaces_disks = matches!(operation.kind, Kind::Rollback | Kind::Rebuild);
    if replaces_disks && row.is_some_and(|row| row.rollback.is_some()) {
        let message = format!(
            "operation {id} may already have rolled back some of the VM's disks, so it cannot be abandoned; retry it"
        );
        return Err(Rejected::new(Reason::NotCancellable, message));
    }
    vm::ensure_undoable(draft.state(), &operation)?;
    let message = format!("abandoned; {}", operation.message);
    draft.put(Operation { status: Status::RolledBack, message, ..operation.clone() });
    draft.add_effect(Effect::RestoreDesired(Arc::new(operation)));
    Ok(())
}

/// Marks a create as done that got stuck without a host, once its VM is ready after all. Placement continues without the
/// operation, so there is nothing left for a user to decide.
pub(super) fn finish_late_create(draft: &mut Draft, vm: VmId) {
    /// Ids are in order of time, so the create is the first unless clocks differed. The limit bounds the scan.
    const OLDEST: usize = 4;
    let state = draft.state();
    if state.indexes.operations_stuck.is_empty() || !state.has(Feature::LateCreates) {
        return;
    }
    let [first, last] = [Uuid::nil(), Uuid::max()].map(OperationId::from_untyped_uuid);
    let stuck = state.indexes.operations_stuck.range((Some(vm), first)..=(Some(vm), last));
    let late =
        stuck.take(OLDEST).filter_map(|(_, id)| state.operations.get(id)).find(|operation| {
            operation.kind == Kind::Create
                && operation.steps.iter().all(|(step, _)| *step == StepName::Place)
                && is_goal_reached(draft, operation)
        });
    if let Some(operation) = late.map(|operation| Operation::clone(operation)) {
        mark_done(draft, operation);
    }
}

fn mark_done(draft: &mut Draft, operation: Operation) {
    let message = format!("it came about later; {}", operation.message);
    draft.put(Operation { status: Status::Done, message, ..operation });
}

/// Whether the goal has been reached since: the host keeps trying while the operation is stuck.
fn is_goal_reached(draft: &Draft, operation: &Operation) -> bool {
    let state = draft.state();
    let Some(vm) = operation.vm() else { return false };
    let (Some(row), Some(instance)) = (state.vms.get(&vm), state.instance_of(vm)) else {
        return false;
    };
    (operation.kind.definition().is_goal_reached)(operation, row, instance)
}

fn is_reachable(draft: &Draft, host: HostId) -> bool {
    draft.state().hosts.get(&host).is_some_and(|host| host.is_reachable())
}

/// Returns the operation if it must stay for a retry. From protocol 6 on that is only the newest stuck operation of
/// each VM, which limits their number.
pub(super) fn resumable_operation(draft: &Draft, id: OperationId) -> Option<Operation> {
    let state = draft.state();
    let is_newest = |operation: &Operation| {
        let Some(vm) = operation.vm() else { return false };
        let [first, last] = [Uuid::nil(), Uuid::max()].map(OperationId::from_untyped_uuid);
        let others =
            state.indexes.operations_stuck.range((Some(vm), first)..=(Some(vm), last)).rev();
        let mut others = others.filter_map(|(_, other)| state.operations.get(other));
        others.all(|other| other.accepted_revision <= operation.accepted_revision)
    };
    let operation = stuck_operation(draft, id).ok();
    if operation.as_ref().is_some_and(|operation| operation.kind.is_cluster_wide()) {
        return operation;
    }
    let operation = operation.filter(|operation| !operation.is_parent());
    operation.filter(|operation| !state.has(Feature::OneStuckOperation) || is_newest(operation))
}

/// Returns the operation if it is stuck and its VM has had no other request since.
fn stuck_operation(draft: &Draft, id: OperationId) -> Result<Operation, Rejected> {
    let state = draft.state();
    let operation =
        state.operations.get(&id).ok_or_else(|| Rejected::not_found("operation", id))?;
    let refuse = |reason: String| Err(Rejected::new(Reason::NotStuck, reason));
    if operation.status != Status::Stuck {
        let status = operation.status.as_str();
        return refuse(format!(
            "operation {id} is {status}; only stuck operations can be retried, resumed or abandoned"
        ));
    }
    if operation.kind == Kind::RemoteMigrate {
        return refuse(format!(
            "operation {id} has handed its VM over; repair the VM there, or see `novacron vm activate`"
        ));
    }
    if let Some(vm) = operation.vm() {
        let Some(row) = state.vms.get(&vm) else {
            return refuse(format!("the VM of operation {id} no longer exists"));
        };
        if let Some(other) = row.operation {
            return refuse(format!("VM {} is busy with operation {other}", row.name));
        }
        if row.deleting && operation.kind != Kind::Delete {
            return refuse(format!("VM {} is being deleted", row.name));
        }
        // A stuck restore blocks its VM, so it must stay possible to retry or abandon it after a kill.
        let is_restore = row.restore.as_ref().is_some_and(|restore| restore.operation == id);
        if row.desired_since_ms > operation.accepted_ms && !is_restore {
            let name = &row.name;
            return refuse(format!(
                "VM {name} was given another operation since, or its guest ended by itself; request the change again"
            ));
        }
    }
    Ok(Operation::clone(operation))
}
