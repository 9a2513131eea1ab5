//! Advances migrations according to the state of their two instances, and performs the switch: the single entry that
//! makes the target the VM's active instance.
//!
//! Invariants:
//! - The target resumes only after the switch is in the log.
//! - The switch requires evidence that the source has ended.
//! - A paused source resumes only after the target has been abandoned permanently.
//!
//! So whatever partitions the hosts, one of them has the VM's guest, and the log says which.
//!
//! This code runs after the command's handler (see [`follow`](crate::follow)), because it writes the rows of the VM,
//! its instances and its operation together. `instance/pair.rs` records the hosts' reports about the instances.

mod undo;
mod way_back;

pub(crate) use undo::{abandon, copy_failed, host_ended, miss_deadline, unwind};
pub(crate) use way_back::outcome;

use crate::{
    Draft,
    id::{HostId, VmId},
    instance::{Ended, Instance, Life, Phase, Role, incoming},
    limit,
    operation::{self, Kind, Migration, Operation, Progress, Status, Step, StepName, Terms},
    setting::Key,
    vm::{self, Desired, Vm},
};

/// The message for a migration that is cancelled because the VM's state has changed since the request.
const CHANGED: &str = "the guest has ended, or is about to";

/// Begins a queued migration that has got its target and a worker.
pub(crate) fn prepare(draft: &mut Draft, id: VmId) {
    let state = draft.state();
    let Some((waits, migration)) = state.migration_of(id) else { return };
    let Some(vm) = state.vms.get(&id) else { return };
    let next = Operation {
        status: Status::Running,
        message: String::new(),
        migration: Some(Box::new(Migration { step: Step::Prepare, ..migration.clone() })),
        deadline_ms: deadline_ms(draft, vm, &migration.terms),
        ..Operation::clone(waits)
    };
    draft.put(next.at(StepName::Prepare, draft.wall_ms()));
}

/// Records why a queued migration has no target.
pub(crate) fn no_target(draft: &mut Draft, vm: VmId, why: &str) {
    let Some((operation, _)) = draft.state().migration_of(vm) else { return };
    let message = limit::clip(why);
    if operation.status == Status::Queued && operation.message != message {
        let operation = Operation { message, ..Operation::clone(operation) };
        draft.put(operation);
    }
}

/// Records the copy's progress, and whether the guest's agent responded before the guest left.
pub(crate) fn copied(draft: &mut Draft, vm: VmId, progress: Option<Progress>, agent: bool) {
    change(draft, vm, |migration| {
        migration.progress = progress.or(migration.progress);
        migration.agent |= agent;
    });
}

/// Handles the result of validating the guest on the target.
pub(crate) fn shown(draft: &mut Draft, vm: VmId, life: Life) {
    match life {
        Life::Seen => {
            tell(draft, vm, "");
            advance(draft, vm, Step::Retire);
        }
        Life::Missed => way_back::turn_back(draft, vm),
    }
}

/// Advances a migration as far as the state of its instances allows.
pub(crate) fn settle(draft: &mut Draft, id: VmId) {
    let state = draft.state();
    let Some(vm) = state.vms.get(&id).cloned() else { return };
    let Some((operation, migration)) = state.migration_of(id) else { return };
    let (operation, step) = (Operation::clone(operation), migration.step);
    let home = migration.way_back;
    let Some(active) = state.instance_of(id).cloned() else { return };
    let spare = state.spare_of(id).cloned();
    let unwinding = operation.status == Status::Unwinding;
    match step {
        // Migrating back had failed, and a user has since moved the VM back by hand.
        Step::Reserve if home == Some(active.host) => {
            operation::end(draft, operation.id, Status::Done, String::new());
        }
        Step::Reserve => {
            if !vm::can_migrate(active.phase, vm.desired) {
                let why = CHANGED.to_owned();
                operation::end(draft, operation.id, Status::RolledBack, why);
            }
        }
        Step::Prepare | Step::Copy if unwinding => settle_unwinding(draft, &operation, &active),
        Step::Prepare => match spare.as_deref() {
            _ if !vm::can_migrate(active.phase, vm.desired) => undo::turn_round(draft, id, CHANGED),
            Some(Instance { phase: Phase::Ready, landing: Some(_), .. }) => {
                let fence = draft.revision();
                draft.put(Instance { fence, failure: None, ..Instance::clone(&active) });
                advance(draft, id, Step::Copy);
            }
            Some(Instance { failure: Some(why), .. }) => undo::turn_round(draft, id, why),
            Some(target) if is_lost(draft, target.host) => {
                undo::turn_round(draft, id, "the target was lost")
            }
            Some(_) => {}
            None => undo::turn_round(draft, id, "the target is gone"),
        },
        Step::Copy => match (&active.failure, active.phase) {
            (_, Phase::Yielded) => settle_yielded(draft, &active),
            (Some(why), _) => undo::turn_round(draft, id, why),
            (None, _) => {
                if let Some(target) = spare.filter(|target| target.phase == Phase::Failed) {
                    let why = target.failure.clone();
                    let why = why.unwrap_or_else(|| "somebody started the target".to_owned());
                    undo::turn_round(draft, id, &why);
                }
            }
        },
        Step::Validate if active.phase == Phase::Failed => {
            let why = active.failure.clone().unwrap_or_default();
            operation::end(draft, operation.id, Status::Stuck, why);
        }
        // A guest that should no longer be running cannot be validated.
        Step::Validate if vm.desired != Desired::Running => {
            advance(draft, id, Step::Retire);
            settle(draft, id);
        }
        Step::Validate => {}
        // The helper guest that carried a stopped VM's disks has yet to be killed.
        Step::Retire if active.phase == Phase::Arrived => {}
        Step::Retire => {
            if let Some(message) = cleared(draft, spare.as_deref(), &operation.message) {
                match home.filter(|home| *home != active.host) {
                    Some(home) => way_back::go_back(draft, &operation, home),
                    None => operation::end(draft, operation.id, Status::Done, message),
                }
            }
        }
    }
}

/// Returns the operation's final message, or `None` while the other instance still has to be removed. An instance on a
/// lost host is not waited for: it is removed when the host returns.
fn cleared(draft: &Draft, spare: Option<&Instance>, message: &str) -> Option<String> {
    let Some(spare) = spare else { return Some(message.to_owned()) };
    if !is_lost(draft, spare.host) {
        return None;
    }
    let host = draft.state().hosts.get(&spare.host).map(|host| host.name.to_string());
    let host = host.unwrap_or_default();
    let left = format!("what is left on host {host} is removed when it is back");
    Some(if message.is_empty() { left } else { format!("{message}; {left}") })
}

/// Handles a source whose guest has left: the guest is now on the target, or nowhere.
fn settle_yielded(draft: &mut Draft, source: &Instance) {
    let Some(target) = incoming(draft, source.vm) else {
        return undo::crashed(draft, source, Ended::Crashed);
    };
    match target.phase {
        Phase::Arrived if !is_lost(draft, target.host) => switch(draft, source, &target),
        Phase::Failed => undo::crashed(draft, source, Ended::Crashed),
        // The target has not been observed since the source ended, or its host is lost.
        Phase::Arrived
        | Phase::Reserved
        | Phase::Ready
        | Phase::Running
        | Phase::Paused
        | Phase::Stopped
        | Phase::Yielded => {}
    }
}

fn settle_unwinding(draft: &mut Draft, operation: &Operation, active: &Instance) {
    match (incoming(draft, active.vm), active.phase) {
        // It is too late to roll back, and completing the migration loses nothing.
        (Some(_), Phase::Yielded) => settle_yielded(draft, active),
        // Wait until the source reports that it has aborted, with no send in flight.
        (Some(_), _) => {}
        (None, _) => {
            let spare = draft.state().spare_of(active.vm).cloned();
            if let Some(message) = cleared(draft, spare.as_deref(), &operation.message) {
                operation::end(draft, operation.id, Status::RolledBack, message);
            }
        }
    }
}

/// The point of no return: from this entry on, the target is the VM's active instance.
fn switch(draft: &mut Draft, source: &Instance, target: &Instance) {
    let Some(vm) = draft.state().vms.get(&source.vm).cloned() else { return };
    let fence = draft.revision();
    let phase = match vm.desired {
        Desired::Running | Desired::Paused => Phase::Paused,
        Desired::Stopped | Desired::Killed => Phase::Arrived,
    };
    draft.put(Instance { role: Role::Retiring, fence, failure: None, ..Instance::clone(source) });
    draft.put(Instance {
        role: Role::Active,
        fence,
        phase,
        landing: None,
        failure: None,
        spec: source.spec.clone(),
        generation: source.generation,
        reboots: source.reboots,
        ..Instance::clone(target)
    });
    if let Some((operation, migration)) = draft.state().migration_of(source.vm) {
        let is_back = migration.way_back == Some(target.host);
        let (before, deadline_ms) = (migration.home, operation.deadline_ms);
        let parent = operation.parent.and_then(|parent| draft.state().operations.get(&parent));
        let drained = parent.is_some_and(|parent| parent.kind == Kind::Drain);
        // A VM that is drained from one host after another keeps the first as its home.
        let home = drained.then(|| vm.home.unwrap_or(source.host));
        let home = if is_back { before } else { home.filter(|home| *home != target.host) };
        let operation = operation.clone();
        draft.put(Vm { home, ..Vm::clone(&vm) });
        // Discard a rollback that came too late.
        let (status, message) = (Status::Running, String::new());
        // Extend the deadline, so that a slow copy does not shorten the time for validation.
        let state = draft.state();
        let deadline_ms = deadline_ms.max(state.now_ms + state.setting(Key::OperationDeadlineMs));
        draft.put(Operation { status, message, deadline_ms, ..Operation::clone(&operation) });
        if !is_back {
            change(draft, source.vm, |migration| migration.home = vm.home);
        }
    }
    let next = if vm.desired == Desired::Running { Step::Validate } else { Step::Retire };
    advance(draft, source.vm, next);
}

fn is_lost(draft: &Draft, host: HostId) -> bool {
    draft.state().hosts.get(&host).is_none_or(|host| !host.knows_its_guests())
}

/// Sets the message of a migration's operation.
fn tell(draft: &mut Draft, vm: VmId, message: &str) {
    let Some((operation, _)) = draft.state().migration_of(vm) else { return };
    if operation.message != message {
        let operation = Operation::clone(operation);
        draft.put(Operation { message: message.to_owned(), ..operation });
    }
}

fn advance(draft: &mut Draft, vm: VmId, step: Step) {
    let wall_ms = draft.wall_ms();
    let Some((operation, migration)) = draft.state().migration_of(vm) else { return };
    debug_assert!(step > migration.step, "{:?} -> {step:?}", migration.step);
    let migration = Some(Box::new(Migration { step, ..migration.clone() }));
    let operation = Operation { migration, ..Operation::clone(operation) };
    draft.put(operation.at(step.into(), wall_ms));
}

fn change(draft: &mut Draft, vm: VmId, how: impl FnOnce(&mut Migration)) {
    let Some((operation, migration)) = draft.state().migration_of(vm) else { return };
    let (mut migration, operation) = (migration.clone(), Operation::clone(operation));
    how(&mut migration);
    draft.put(Operation { migration: Some(Box::new(migration)), ..operation });
}

/// The deadline of a migration that begins now: lease time, milliseconds.
fn deadline_ms(draft: &Draft, vm: &Vm, terms: &Terms) -> u64 {
    let state = draft.state();
    let booked = vm.needs();
    let gib = (booked.memory_mib + booked.disk_mib).div_ceil(1_024);
    let per_gib_ms = terms.deadline_ms_per_gib;
    let per_gib_ms = per_gib_ms.unwrap_or_else(|| state.setting(Key::MigrationDeadlineMsPerGib));
    let least_ms = terms.deadline_ms.unwrap_or_else(|| state.setting(Key::MigrationDeadlineMs));
    state.now_ms + least_ms + gib * per_gib_ms
}
