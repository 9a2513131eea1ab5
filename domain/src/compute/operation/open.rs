//! Opens operations: checks the limits, and supersedes the VM's current operation.

use std::sync::Arc;

use super::{
    Class, Kind, Operation, Status, Subject,
    lifecycle::{end, has_moved},
    queue, step, stuck,
};
use crate::{
    Draft, Feature, Revision, disk,
    hooks::is_handed_over,
    id::{OperationId, VmId},
    limit, migration, project,
    rejected::{Reason, Rejected},
    vm::Vm,
};

/// Builds the operation `id` on a VM; see [`open_for_subject`]. `vm` is the row before the change.
pub(crate) fn open(
    draft: &Draft,
    id: OperationId,
    kind: Kind,
    vm: &Vm,
) -> Result<Operation, Rejected> {
    let subject = Subject::Vm { id: vm.id, project: vm.project.clone(), name: vm.name.clone() };
    open_for_subject(draft, id, kind, kind.definition().class, subject, Some(vm))
}

/// Builds the operation `id` that sends notifications about alerts.
pub(crate) fn open_notification(
    draft: &Draft,
    id: OperationId,
    alerts: Subject,
) -> Result<Operation, Rejected> {
    let kind = Kind::Notify;
    let opened = open_for_subject(draft, id, kind, kind.definition().class, alerts, None)?;
    Ok(Operation { ready: true, ..opened })
}

/// Builds the operation `id`, but does not store it. Checks limits, queue and quota, not counting the VM's current
/// operation, which this one will supersede.
pub(super) fn open_for_subject(
    draft: &Draft,
    id: OperationId,
    kind: Kind,
    class: Class,
    subject: Subject,
    vm: Option<&Vm>,
) -> Result<Operation, Rejected> {
    let state = draft.state();
    let superseded = vm.and_then(|vm| vm.operation).and_then(|id| state.operations.get(&id));
    draft.ensure_below_limit(
        "unfinished operations",
        state.indexes.operations_open.len() - usize::from(superseded.is_some()),
        limit::OPERATIONS_OPEN_MAX,
    )?;
    let definition = kind.definition();
    let is_parent = definition.is_parent || subject == Subject::Cluster;
    if !definition.is_urgent && !is_parent {
        queue::ensure_capacity(draft, class, subject.project(), superseded.map(Arc::as_ref))?;
    }
    if let Subject::Vm { project, .. } = &subject
        && superseded.is_none()
    {
        project::check_operation_quota(state, kind, project)?;
    }
    let existing = vm.filter(|_| kind != Kind::Create);
    let operation = Operation {
        id,
        kind,
        subject,
        class,
        trace: draft.trace(),
        parent: None,
        status: Status::Queued,
        previous_desired: existing.map(|vm| vm.desired),
        reboots: existing.map_or(0, |vm| vm.reboots + 1),
        changes: existing.filter(|_| changes_disks(kind)).map_or(0, |vm| vm.changes + 1),
        author: draft.principal().clone(),
        message: String::new(),
        created_wall_ms: draft.wall_ms(),
        ended_wall_ms: 0,
        deadline_ms: state.now_ms + state.setting(definition.deadline_key),
        accepted_ms: state.now_ms,
        // A migration can be requested only for a VM that already has an instance.
        ready: kind == Kind::Migrate,
        rented: false,
        failures: 0,
        steps: Vec::new(),
        accepted_revision: draft.revision(),
        priority: definition.priority,
        migration: None,
        progress: None,
        revision: Revision::ZERO,
    };
    Ok(step::with_current_step(state, operation, draft.wall_ms()))
}

const fn changes_disks(kind: Kind) -> bool {
    matches!(kind, Kind::Snapshot | Kind::Rollback | Kind::Rebuild | Kind::Attach | Kind::Detach)
}

/// Stores an operation, superseding the current one of its VM.
pub(crate) fn accept(draft: &mut Draft, operation: Operation) {
    let id = operation.id;
    let vm = operation.vm();
    if let Some(vm) = vm {
        supersede(draft, vm, id);
    }
    add(draft, operation);
    if let Some(vm) = vm {
        mark_busy(draft, vm, id);
    }
}

/// Marks the operation's VM as busy with it.
pub(crate) fn occupy_vm(draft: &mut Draft, id: OperationId) {
    let vm = draft.state().operations.get(&id).and_then(|operation| operation.vm());
    if let Some(vm) = vm {
        mark_busy(draft, vm, id);
    }
}

fn mark_busy(draft: &mut Draft, vm: VmId, id: OperationId) {
    // A new VM already refers to its operation.
    let vm = draft.state().vms.get(&vm).filter(|vm| vm.operation != Some(id));
    if let Some(vm) = vm {
        let vm = Vm { operation: Some(id), ..Vm::clone(vm) };
        draft.put(vm);
    }
}

/// Stores an operation, and prunes old ones.
pub(crate) fn add(draft: &mut Draft, operation: Operation) {
    prune(draft);
    draft.put(operation);
}

/// Deletes the oldest ended operations beyond the limit, a few at a time, since each entry adds few. A stuck operation
/// that can still be retried is rewritten instead, which makes it the newest.
fn prune(draft: &mut Draft) {
    for _ in 0..4 {
        let ended = &draft.state().indexes.operations_ended;
        if ended.len() <= limit::OPERATIONS_KEPT_MAX {
            return;
        }
        let Some((_, oldest)) = ended.get_min().copied() else { return };
        match stuck::resumable_operation(draft, oldest)
            .filter(|_| draft.state().has(Feature::StuckOperationsStay))
        {
            Some(stuck) => draft.put(stuck),
            None => draft.delete::<Operation>(oldest),
        }
    }
}

/// Ends the VM's operation because `successor` supersedes it.
fn supersede(draft: &mut Draft, vm: VmId, successor: OperationId) {
    let state = draft.state();
    let before = state.vms.get(&vm).and_then(|vm| vm.operation);
    if let Some(operation) = before.filter(|operation| *operation != successor) {
        let has_taken_effect = state.operations.get(&operation).is_some_and(|row| {
            has_moved(state, row) || is_handed_over(state, row) || disk::is_irreversible(state, row)
        });
        migration::abandon(draft, vm);
        let status = if has_taken_effect { Status::Done } else { Status::RolledBack };
        end(draft, operation, status, format!("overtaken by operation {successor}"));
    }
}

/// Refuses while the VM has an unfinished operation.
pub(crate) fn ensure_none(vm: &Vm) -> Result<(), Rejected> {
    let Some(operation) = vm.operation else { return Ok(()) };
    let message =
        format!("VM {} is busy with operation {operation}; wait for it or cancel it", vm.name);
    Err(Rejected::new(Reason::VmBusy, message))
}
