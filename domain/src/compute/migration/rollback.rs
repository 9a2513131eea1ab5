//! Migrations that do not complete: what happens to both instances when a migration is rolled back, is superseded, or
//! loses a host.

use super::{reconcile, update_migration};
use crate::{
    Draft, Feature,
    host::Evidence,
    id::{HostId, VmId},
    instance::{EndReason, Instance, Phase, Role, incoming_instance, retire, source_has_left},
    limit,
    operation::{self, Operation, Status, Step},
    released,
    setting::Key,
    vm,
};

/// Handles a guest that ended during the copy. The source is treated like any instance whose guest has ended, and its
/// disks are authoritative. The target is abandoned, because the guest may have run on after the target's copy was
/// taken.
pub(super) fn handle_guest_ended(draft: &mut Draft, source: &Instance, ended: EndReason) {
    if let Some(target) = incoming_instance(draft, source.vm) {
        retire(draft, target);
    }
    draft.put(Instance {
        phase: phase_after_end(source.phase),
        // A recreated instance counts its starts from 0.
        starts: if source.phase == Phase::Yielded { 0 } else { source.starts },
        ended: Some(ended),
        fence: draft.revision(),
        ..source.clone()
    });
    if let Some((operation, _)) = draft.state().migration_of(source.vm) {
        let message = "the guest ended while it was copied".to_owned();
        let operation =
            Operation { status: Status::RollingBack, message, ..Operation::clone(operation) };
        draft.put(operation);
    }
    vm::instance_ended(draft, source.vm, false, Some(ended));
}

/// Calls `handle_guest_ended` for the VM's active instance, after its host has reported that the guest ended.
pub(crate) fn copy_failed(draft: &mut Draft, vm: VmId, ended: EndReason) {
    if let Some(source) = draft.state().instance_of(vm).cloned() {
        handle_guest_ended(draft, &source, ended);
    }
}

/// The phase of an instance whose guest has ended. If the guest was sent away, only the disks are left.
fn phase_after_end(phase: Phase) -> Phase {
    if phase == Phase::Yielded { Phase::Reserved } else { Phase::Stopped }
}

/// Begins to roll back a migration, and advances the rollback at once.
pub(super) fn start_rollback(draft: &mut Draft, id: VmId, reason: &str) {
    if mark_rolling_back(draft, id, reason) {
        reconcile(draft, id);
    }
}

/// Begins to roll back a migration. Returns false if it is not running, is already rolling back, or it is too late.
pub(crate) fn mark_rolling_back(draft: &mut Draft, id: VmId, reason: &str) -> bool {
    let state = draft.state();
    let Some((operation, migration)) = state.migration_of(id) else { return false };
    let Some(active) = state.instance_of(id) else { return false };
    if operation.status != Status::Running
        || migration.step.is_past_switch()
        || active.phase == Phase::Yielded
    {
        return false;
    }
    let (is_copying, active) = (migration.step == Step::Copy, Instance::clone(active));
    let message = limit::truncate(reason);
    // The copy's deadline may be hours away.
    let deadline_ms = match state.has(Feature::VanishedHosts) {
        true => state.now_ms + state.setting(Key::OperationDeadlineMs),
        false => operation.deadline_ms,
    };
    let status = Status::RollingBack;
    draft.put(Operation { status, message, deadline_ms, ..Operation::clone(operation) });
    // The new fence makes the driver refuse any send that is still in flight.
    draft.put(Instance { fence: draft.revision(), failure: None, ..active });
    if !is_copying && let Some(target) = incoming_instance(draft, id) {
        retire(draft, target);
    }
    true
}

/// Abandons a migration's target, and any plan to migrate back, because another operation supersedes it.
pub(crate) fn abandon(draft: &mut Draft, id: VmId) {
    if draft.state().migration_of(id).is_some_and(|(_, migration)| migration.back_to.is_some()) {
        update_migration(draft, id, |migration| migration.back_to = None);
    }
    let Some(target) = incoming_instance(draft, id) else { return };
    retire(draft, target);
    let Some(source) = draft.state().instance_of(id).cloned() else { return };
    let has_left = source.phase == Phase::Yielded;
    let phase = if has_left { phase_after_end(source.phase) } else { source.phase };
    draft.put(Instance { phase, fence: draft.revision(), ..Instance::clone(&source) });
}

/// Updates the migrations of a host whose guests are known to have ended. A source may have resumed after its copy was
/// complete, at any time until its host ended.
pub(crate) fn host_ended(draft: &mut Draft, host: HostId, evidence: Evidence) {
    let instances = draft.state().instances_on(host).filter(|instance| evidence.covers(instance));
    for instance in instances.map(|instance| Instance::clone(instance)).collect::<Vec<_>>() {
        match instance.role {
            Role::Active => source_ended(draft, &instance),
            Role::Incoming if source_has_left(draft, instance.vm) => {
                draft.put(Instance { phase: Phase::Failed, ..instance.clone() });
            }
            // Abort on the source first: a delayed send could reach the target's host after it has returned.
            Role::Incoming => {
                mark_rolling_back(draft, instance.vm, "the target's host was lost");
            }
            Role::Retiring => retire(draft, instance.clone()),
        }
    }
}

/// Handles a migration whose active instance is known to have ended with its host.
fn source_ended(draft: &mut Draft, instance: &Instance) {
    let Some((operation, migration)) = draft.state().migration_of(instance.vm) else { return };
    let (id, step) = (operation.id, migration.step);
    match step {
        Step::Reserve => {
            let reason = "its host was lost".to_owned();
            operation::end(draft, id, Status::RolledBack, reason);
        }
        Step::Prepare => drop(mark_rolling_back(draft, instance.vm, "the source's host was lost")),
        // The guest left before the host was lost.
        Step::Copy if instance.phase == Phase::Yielded => {}
        Step::Copy => handle_guest_ended(draft, instance, EndReason::Crashed),
        Step::Validate => {
            let reason =
                "the guest's new host was lost before the guest was seen to work".to_owned();
            operation::end(draft, id, Status::Stuck, reason);
        }
        Step::Retire => {
            let reason = "the guest's new host was lost".to_owned();
            operation::end(draft, id, Status::Done, reason);
        }
    }
}

/// Rolls back a migration that missed its deadline before the switch. A rollback that misses its deadline continues,
/// because nothing else is safe, but counts as stuck.
pub(crate) fn handle_missed_deadline(draft: &mut Draft, row: Operation) {
    let reason = match (row.status, row.message.as_str()) {
        (Status::Queued, "") => "the deadline passed: no turn came".to_owned(),
        (Status::Queued, reason) => format!("the deadline passed: {reason}"),
        _ => match row.vm().and_then(|vm| draft.state().awaited(vm)) {
            Some(awaited) => format!("the deadline passed: {awaited}"),
            None => "the deadline passed".to_owned(),
        },
    };
    if row.status == Status::Queued {
        return operation::end(draft, row.id, Status::RolledBack, reason);
    }
    let deadline_ms = draft.state().now_ms + draft.state().setting(Key::OperationDeadlineMs);
    let (vm, is_overdue) = (row.vm(), row.status == Status::RollingBack);
    draft.put(Operation { deadline_ms, ..row });
    if let Some(vm) = vm {
        if is_overdue && draft.state().has(Feature::VanishedHosts) {
            update_migration(draft, vm, |migration| migration.is_overdue = true);
        }
        let is_rolling_back = mark_rolling_back(draft, vm, &reason);
        if !is_rolling_back {
            released::protocol4::cancel_recheck(draft, vm);
        }
    }
}
