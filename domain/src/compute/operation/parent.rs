//! Parent operations. They hold no worker, and end with their last child.

use super::{Kind, Operation, Status, StepName, Subject, lifecycle, open};
use crate::{
    Draft,
    host::Host,
    id::{HostId, OperationId, VmId},
    limit,
    name::Name,
    rejected::Rejected,
    vm::{self, Vm},
};

/// Records that a child has ended, and ends the parent if it was the last.
pub(super) fn child_ended(draft: &mut Draft, id: OperationId, status: Status) {
    let Some(parent) = draft.state().operations.get(&id) else { return };
    if parent.status.is_final() {
        return;
    }
    let mut parent = Operation::clone(parent);
    if status != Status::Done {
        parent.failures += 1;
    }
    let kind = parent.kind;
    draft.put(parent);
    // A drain ends when its host is empty.
    if kind != Kind::Drain {
        finish_parent(draft, id);
    }
}

/// Ends a parent if all its children have ended.
pub(crate) fn finish_parent(draft: &mut Draft, id: OperationId) {
    let state = draft.state();
    let Some(parent) = state.operations.get(&id).filter(|parent| !parent.status.is_final()) else {
        return;
    };
    if state.unfinished_children(id).next().is_some() {
        return;
    }
    match (parent.status, parent.failures) {
        (Status::RollingBack, _) => {
            lifecycle::end(draft, id, Status::RolledBack, "cancelled".to_owned());
        }
        (_, 0) => lifecycle::end(draft, id, Status::Done, String::new()),
        (_, n) => {
            let message = format!("{n} of its parts did not get done; see them");
            lifecycle::end(draft, id, Status::Stuck, message);
        }
    }
}

/// Cancels a parent and its children. The parent itself has nothing to undo.
pub(super) fn cancel(draft: &mut Draft, id: OperationId) {
    let children: Vec<_> = draft.state().unfinished_children(id).map(|child| child.id).collect();
    if children.is_empty() {
        return lifecycle::end(draft, id, Status::RolledBack, "cancelled".to_owned());
    }
    if let Some(parent) = draft.state().operations.get(&id) {
        let parent = Operation { status: Status::RollingBack, ..Operation::clone(parent) };
        draft.put(parent);
    }
    for child in children {
        // A child that can no longer be cancelled runs to its end.
        let _ = super::cancel::cancel(draft, child);
    }
}

/// Builds the operation that drains a host.
pub(crate) fn open_drain(
    draft: &Draft,
    host: &Host,
    id: OperationId,
) -> Result<Operation, Rejected> {
    open_for_host(draft, host, id, Kind::Drain, StepName::Empty)
}

/// Builds the operation that migrates guests back to a drained host.
pub(crate) fn open_restore(
    draft: &Draft,
    host: &Host,
    id: OperationId,
) -> Result<Operation, Rejected> {
    open_for_host(draft, host, id, Kind::Restore, StepName::Return)
}

fn open_for_host(
    draft: &Draft,
    host: &Host,
    id: OperationId,
    kind: Kind,
    step: StepName,
) -> Result<Operation, Rejected> {
    let subject = Subject::Host { id: host.id, name: host.name.clone() };
    let opened = open::open_for_subject(draft, id, kind, kind.definition().class, subject, None)?;
    Ok(Operation { status: Status::Running, ..opened.at_step(step, draft.wall_ms()) })
}

/// Builds the operation that applies one action to many VMs.
pub(crate) fn open_batch(
    draft: &Draft,
    id: OperationId,
    project: Option<Name>,
) -> Result<Operation, Rejected> {
    let (kind, subject) = (Kind::Batch, Subject::Vms { project });
    let opened = open::open_for_subject(draft, id, kind, kind.definition().class, subject, None)?;
    Ok(Operation { status: Status::Running, ..opened.at_step(StepName::Each, draft.wall_ms()) })
}

/// Records that a VM refused the action, as an ended child with the reason.
pub(crate) fn record_refused_child(
    draft: &mut Draft,
    parent: &Operation,
    (id, kind): (OperationId, Kind),
    vm: &Vm,
    error: &Rejected,
) {
    let subject = Subject::Vm { id: vm.id, project: vm.project.clone(), name: vm.name.clone() };
    let (status, message) = (Status::RolledBack, limit::truncate(&error.message));
    let (steps, ended_wall_ms) = (Vec::new(), draft.wall_ms());
    let child =
        Operation { id, kind, subject, status, message, steps, ended_wall_ms, ..parent.clone() };
    open::add(draft, child.child_of(parent));
    if let Some(parent) = draft.state().operations.get(&parent.id) {
        let parent = Operation { failures: parent.failures + 1, ..Operation::clone(parent) };
        draft.put(parent);
    }
}

/// Starts a restore: migrates each VM in `moves` whose home is `host` back to it, with the given child operation id.
pub(crate) fn return_drained_vms(
    draft: &mut Draft,
    host: HostId,
    parent: Operation,
    moves: Vec<(VmId, OperationId)>,
) {
    let operation = parent.id;
    open::add(draft, parent);
    for (vm, child) in moves {
        vm::migrate_home(draft, vm, host, child, operation);
    }
    draft.reply_operation(operation);
    if draft.state().unfinished_children(operation).next().is_none() {
        let reason = "no VM is to come back to it".to_owned();
        lifecycle::end(draft, operation, Status::Done, reason);
    }
}

/// Ends a host's drain if no instance is left on it.
pub(crate) fn finish_drain_if_empty(draft: &mut Draft, id: HostId) {
    let state = draft.state();
    let Some(drain) = state.hosts.get(&id).and_then(|host| host.drain) else { return };
    if state.instances_on(id).next().is_none() {
        finish_drain(draft, id, drain, Status::Done, "");
    }
}

/// Ends a host's drain because the host was uncordoned, or is now only cordoned.
pub(crate) fn cancel_drain(draft: &mut Draft, id: HostId) {
    // The last instance may have left since the last recheck.
    finish_drain_if_empty(draft, id);
    let Some(drain) = draft.state().hosts.get(&id).and_then(|host| host.drain) else { return };
    finish_drain(draft, id, drain, Status::RolledBack, "the host is not drained any more");
}

pub(super) fn finish_drain(
    draft: &mut Draft,
    id: HostId,
    drain: OperationId,
    status: Status,
    message: &str,
) {
    if let Some(host) = draft.state().hosts.get(&id) {
        let host = Host { drain: None, ..Host::clone(host) };
        draft.put(host);
    }
    let open = draft.state().operations.get(&drain).is_some_and(|drain| !drain.status.is_final());
    if open {
        lifecycle::end(draft, drain, status, message.to_owned());
    }
}
