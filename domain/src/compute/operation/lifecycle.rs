//! Advances and ends operations. An operation advances in the same log entry as the report that satisfies it, so it
//! cannot disagree with the instances.

use std::sync::Arc;

use newtype_uuid::GenericUuid;

use super::{Kind, Operation, Status, job, kind, parent, step, stuck};
use crate::{
    Draft, Feature, State, disk, hooks,
    id::{OperationId, VmId},
    instance::{EndReason, Instance, Phase as InstancePhase},
    limit, migration,
    reconcile::Effect,
    released,
    setting::Key,
    vm::{self, Vm},
};

/// Ends the VM's operation if it has reached its goal or finished rolling back. Otherwise updates its step and message.
pub(crate) fn reconcile(draft: &mut Draft, id: VmId) {
    vm::continue_rebuild(draft, id);
    let state = draft.state();
    let Some(vm) = state.vms.get(&id).cloned() else { return };
    let Some(operation) = unfinished_operation(state, &vm).cloned() else {
        return stuck::finish_late_create(draft, id);
    };
    if operation.kind == Kind::Migrate {
        return migration::reconcile(draft, id);
    }
    if operation.kind == Kind::Move {
        return reconcile_move(draft, &operation, id);
    }
    if operation.kind == Kind::RemoteMigrate {
        return;
    }
    let Some(instance) = state.instance_of(id).cloned() else {
        // A VM without an instance is not running.
        match (operation.status, operation.kind) {
            (Status::RollingBack, Kind::Create) | (_, Kind::Delete) => {}
            (Status::RollingBack, _) => {
                end(draft, operation.id, Status::RolledBack, "cancelled".to_owned());
            }
            (_, Kind::Stop | Kind::Kill) => {
                end(draft, operation.id, Status::Done, String::new());
            }
            _ => {}
        }
        return;
    };
    // A failed instance can still release volumes.
    let is_detach = operation.kind == Kind::Detach && state.has(Feature::DetachFromFailed);
    if operation.status == Status::RollingBack {
        if kind::matches_desired(vm.desired, instance.phase) && !vm.may_be_starting(&instance) {
            end(draft, operation.id, Status::RolledBack, "cancelled".to_owned());
        }
    } else if (operation.kind.definition().is_goal_reached)(&operation, &vm, &instance) {
        let was_off =
            operation.accepted_revision == draft.revision() && state.has(Feature::PlainWords);
        let message = match (operation.kind, instance.ended) {
            (Kind::Stop | Kind::Kill, _) if vm.wake.is_some() => {
                "it stays suspended; see --discard-memory"
            }
            (Kind::Stop, _) if was_off => "",
            (Kind::Stop, Some(EndReason::Shutdown)) => {
                released::wording(state.protocol_version, "clean shutdown")
            }
            (Kind::Stop, Some(EndReason::Killed)) => "the guest did not answer; its power was cut",
            (Kind::Stop, Some(EndReason::Crashed)) => "the guest crashed while shutting down",
            (Kind::Failover, _) => &operation.message,
            _ => "",
        };
        let message = message.to_owned();
        end(draft, operation.id, Status::Done, message);
    } else if is_done_by_host_loss(state, &operation, &vm, &instance) {
        end(draft, operation.id, Status::Done, "the guest has ended with its host".to_owned());
    } else if instance.phase == InstancePhase::Failed && !vm.deleting && !is_detach {
        let message = instance.failure.clone().unwrap_or_default();
        end(draft, operation.id, Status::Stuck, message);
    } else {
        let message = instance.failure.as_ref().unwrap_or(&operation.message);
        let step = step::unrecorded_step(&operation, || Some(instance.phase));
        if step.is_some() || *message != operation.message {
            let next = Operation { message: message.clone(), ..Operation::clone(&operation) };
            let wall_ms = draft.wall_ms();
            draft.put(step.into_iter().fold(next, |next, step| next.at_step(step, wall_ms)));
        }
    }
}

/// Whether an operation only waits for the end of a guest that has ended with its host. It would otherwise keep the VM
/// from being started elsewhere.
fn is_done_by_host_loss(
    state: &State,
    operation: &Operation,
    vm: &Vm,
    instance: &Instance,
) -> bool {
    let is_suspend = operation.kind == Kind::Snapshot
        && vm.wake.is_some()
        && instance.changes >= operation.changes;

    (is_suspend || matches!(operation.kind, Kind::Stop | Kind::Kill))
        && state.has(Feature::StopsOnLostHosts)
        && vm::has_ended(state, instance)
        && state.secondary_of(vm.id).is_none()
        && !state.may_run_elsewhere(instance)
}

/// Ends a move once the host has applied the disks' new location. Rolls it back if the instance has failed, unless it
/// is irreversible.
fn reconcile_move(draft: &mut Draft, operation: &Operation, vm: VmId) {
    let state = draft.state();
    let Some(instance) = state.instance_of(vm) else { return };
    if operation.changes > 0 && instance.changes >= operation.changes {
        end(draft, operation.id, Status::Done, String::new());
    } else if instance.phase == InstancePhase::Failed && !disk::is_irreversible(state, operation) {
        let message = instance.failure.clone().unwrap_or_default();
        end(draft, operation.id, Status::RolledBack, message);
    }
}

/// Counts a transient failure against the retries of the VM's operation.
pub(crate) fn record_failure(draft: &mut Draft, vm: VmId, reason: &str) {
    let Some(operation) = current_operation(draft, vm) else { return };
    // Before its switch, a migration handles failures itself.
    let is_before_switch = operation.migration.is_some() && !is_past_switch(&operation);
    // A disk copy reports its own failures.
    let is_copying = operation.kind == Kind::Move && operation.changes == 0;
    if operation.status == Status::Queued || is_before_switch || is_copying {
        return;
    }
    let failures = operation.failures + 1;
    let id = operation.id;
    let mut failed = Operation { failures, ..Operation::clone(&operation) };

    // An instance shows its own failures, but the removal of files from a pool comes after its release.
    let is_removing = operation.kind == Kind::Delete && draft.state().instance_of(vm).is_none();
    if is_removing && draft.state().has(Feature::PoolProblems) {
        failed.message = format!("its disks cannot be deleted yet: {}", limit::truncate(reason));
    }
    draft.put(failed);

    let max = draft.state().setting(Key::OperationRetries);
    if u64::from(failures) > max {
        let message = format!("gave up after {failures} failures: {}", limit::truncate(reason));
        end(draft, id, Status::Stuck, message);
    }
}

/// Gives the VM's operation its full time again, because the work that it waits for has made progress.
pub(crate) fn restart_deadline(draft: &mut Draft, vm: VmId) {
    let Some(operation) = current_operation(draft, vm) else { return };
    let state = draft.state();
    let deadline_ms = migration::deadline_before_copy(draft, vm)
        .unwrap_or_else(|| state.now_ms + state.setting(Key::OperationDeadlineMs));

    if operation.status != Status::Queued && deadline_ms > operation.deadline_ms {
        draft.put(Operation { deadline_ms, ..Operation::clone(&operation) });
    }
}

/// Ends the VM's operation because its guest ended and will not be restarted.
pub(crate) fn guest_ended(draft: &mut Draft, vm: VmId, ended: EndReason) {
    let Some(operation) = current_operation(draft, vm) else { return };
    let cause = match ended {
        EndReason::Shutdown => "the guest shut itself down",
        EndReason::Killed => "the guest's power was cut",
        EndReason::Crashed | EndReason::Migrated | EndReason::HandedOver => "the guest crashed",
    };
    match operation.kind {
        Kind::Create
        | Kind::Start
        | Kind::Reboot
        | Kind::Pause
        | Kind::Resume
        | Kind::Failover
        | Kind::RestoreBackup => {
            end(
                draft,
                operation.id,
                Status::Stuck,
                format!("{cause}; its run policy lets it rest"),
            );
        }
        // A migration checks its instances itself, and disks can change without a guest.
        Kind::Stop
        | Kind::Snapshot
        | Kind::Rollback
        | Kind::Rebuild
        | Kind::Attach
        | Kind::Detach
        | Kind::Kill
        | Kind::Delete
        | Kind::Migrate
        | Kind::Drain
        | Kind::Probe
        | Kind::Notify
        | Kind::Batch
        | Kind::Move
        | Kind::Backup
        | Kind::StoreJob
        | Kind::RemoteMigrate
        | Kind::Maintain
        | Kind::RotateCa
        | Kind::ShutDown
        | Kind::Restore => {}
    }
}

/// Ends the operations of a deleted VM. A delete is done, and a cancelled create is rolled back. Stuck operations end
/// too, since they can no longer be retried.
pub(crate) fn vm_deleted(draft: &mut Draft, vm: VmId, operation: Option<OperationId>) {
    let from = (Some(vm), OperationId::from_untyped_uuid(uuid::Uuid::nil()));
    let stuck = draft
        .state()
        .indexes
        .operations_stuck
        .range(from..)
        .take_while(|(owner, _)| *owner == Some(vm));
    let stuck: Vec<OperationId> = stuck.map(|(_, id)| *id).collect();
    for id in stuck {
        let Some(operation) = draft.state().operations.get(&id).cloned() else { continue };
        let is_delete = operation.kind == Kind::Delete;
        let status = if is_delete { Status::Done } else { Status::RolledBack };
        let message = limit::truncate(&format!("the VM is gone; {}", operation.message));
        draft.put(Operation { status, message, ..Operation::clone(&operation) });
    }
    let Some(operation) = operation.and_then(|id| draft.state().operations.get(&id)) else {
        return;
    };
    let id = operation.id;
    let (status, message) = match operation.status {
        Status::RollingBack => (Status::RolledBack, "cancelled"),
        Status::Queued | Status::Running | Status::Done | Status::RolledBack | Status::Stuck => {
            (Status::Done, "")
        }
    };
    end(draft, id, status, message.to_owned());
}

/// Ends operations whose deadline has passed; a bounded number each time.
pub(crate) fn expire(draft: &mut Draft) {
    for _ in 0..limit::BATCH_MAX {
        let state = draft.state();
        let Some((deadline_ms, id)) = state.indexes.operations_open.get_min().copied() else {
            return;
        };
        if deadline_ms > state.now_ms {
            return;
        }
        let Some(operation) = state.operations.get(&id).cloned() else { return };
        if operation.kind == Kind::Migrate && !is_past_switch(&operation) {
            migration::handle_missed_deadline(draft, Operation::clone(&operation));
            continue;
        }
        // Extend the deadline of an operation that waits for a worker or for its children, which have their own
        // deadlines.
        let has_children =
            state.unfinished_children(id).next().is_some() && operation.kind != Kind::Drain;
        // A disk copy has no time limit; only failures end it.
        let is_copying = operation.kind == Kind::Move || hooks::is_attended(state, &operation);
        if operation.is_waiting() || has_children || is_copying {
            job::extend_deadline(draft, id);
            continue;
        }
        let reason = match operation.message.as_str() {
            // A failover's message says why it began, not why it is late.
            message if message.is_empty() || operation.kind == Kind::Failover => {
                let vm = operation.vm().and_then(|vm| state.vms.get(&vm));
                vm.and_then(|vm| state.effective_placement_failure(vm)).map(str::to_owned)
            }
            message => Some(message.to_owned()),
        };
        let awaited = operation.vm().and_then(|vm| state.awaited(vm));
        let reason = awaited.map(ToString::to_string).or(reason);
        let reason = reason.unwrap_or_else(|| match operation.host() {
            Some(host) if operation.kind == Kind::Drain => {
                let what = released::wording(state.protocol_version, "instances");
                format!("{what} left on the host: {}", state.instances_on(host).count())
            }
            Some(_) | None => "its host did not get it done".to_owned(),
        });
        if matches!(operation.kind, Kind::Backup | Kind::RestoreBackup) {
            job::job_failed(draft, id, &format!("the deadline passed: {reason}"));
            continue;
        }
        // A new operation will send the notifications that this one did not.
        let is_notification = operation.kind == Kind::Notify;
        let status = if is_notification { Status::RolledBack } else { Status::Stuck };
        end(draft, id, status, format!("the deadline passed: {reason}"));
    }
}

/// Whether a migration's guest has moved away from its original host.
pub(super) fn has_moved(state: &State, operation: &Operation) -> bool {
    let back_to = operation.migration.as_ref().and_then(|migration| migration.back_to);
    let instance = operation.vm().and_then(|vm| state.instance_of(vm));
    back_to.map_or(is_past_switch(operation), |home| {
        instance.is_some_and(|instance| instance.host != home)
    })
}

pub(super) fn is_past_switch(operation: &Operation) -> bool {
    operation.migration.as_ref().is_some_and(|migration| migration.step.is_past_switch())
}

/// The unfinished operation of a VM.
pub(super) fn current_operation(draft: &Draft, vm: VmId) -> Option<Arc<Operation>> {
    unfinished_operation(draft.state(), draft.state().vms.get(&vm)?).cloned()
}

fn unfinished_operation<'a>(state: &'a State, vm: &Vm) -> Option<&'a Arc<Operation>> {
    state.operations.get(&vm.operation?).filter(|operation| !operation.status.is_final())
}

/// Ends an operation and frees its VM for the next.
pub(crate) fn end(draft: &mut Draft, id: OperationId, status: Status, message: String) {
    let Some(operation) = draft.state().operations.get(&id).cloned() else { return };
    let outcome = migration::final_outcome(draft.state(), &operation, status, message);
    let (status, message) = vm::rebuild_outcome(draft.state(), &operation, outcome);
    debug_assert!(operation.status.may_become(status), "{:?} -> {status:?}", operation.status);
    let ended_wall_ms = draft.wall_ms();
    let ended = Operation { status, message, ended_wall_ms, ..Operation::clone(&operation) };
    draft.put(ended.clone());
    draft.add_effect(Effect::OperationEnded(Arc::new(ended)));
    if let Some(parent) = operation.parent {
        parent::child_ended(draft, parent, status);
    }
}

/// Releases the VM that an ended operation held.
pub(crate) fn release_vm(draft: &mut Draft, ended: &Operation) {
    if let Some(vm) = ended.vm().and_then(|vm| draft.state().vms.get(&vm))
        && vm.operation == Some(ended.id)
    {
        let mut vm = Vm { operation: None, ..Vm::clone(vm) };
        if ended.kind == Kind::Migrate {
            let is_done = ended.status == Status::Done;
            vm.migration_failed_ms = if is_done { 0 } else { draft.state().now_ms };
        }
        draft.put(vm);
    }
}

/// Records the result of sending a notification to the receivers.
pub(crate) fn record_notification(
    draft: &mut Draft,
    id: OperationId,
    result: Result<String, String>,
) {
    let Some(operation) = draft.state().operations.get(&id).cloned() else { return };
    match result {
        Ok(receivers) => end(draft, id, Status::Done, limit::truncate(&receivers)),
        Err(reason) => {
            let (failures, message) = (operation.failures + 1, limit::truncate(&reason));
            let failed = Operation { failures, message, ..Operation::clone(&operation) };
            let message = failed.message.clone();
            draft.put(failed);
            if u64::from(failures) > draft.state().setting(Key::OperationRetries) {
                // Not stuck: a new operation will send the alerts that are still current.
                end(draft, id, Status::RolledBack, message);
            }
        }
    }
}
