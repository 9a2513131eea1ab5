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
//! This code runs after the command's handler (see `reconcile.rs`), because it writes the rows of the VM,
//! its instances and its operation together. `instance/pair.rs` records the hosts' reports about the instances.

mod migrate_back;
mod rollback;

pub(crate) use migrate_back::final_outcome;
pub(crate) use rollback::{
    abandon, copy_failed, handle_missed_deadline, host_ended, mark_rolling_back,
};

use self::rollback::start_rollback;
use crate::{
    Draft, Feature, deleted_vm,
    disk::DiskPlace,
    host::Capability,
    id::{HostId, VmId},
    instance::{EndReason, Instance, Liveness, Phase, Role, incoming_instance},
    limit,
    operation::{
        self, Kind, Migration, MigrationOptions, Operation, Progress, Status, Step, StepName,
    },
    setting::Key,
    vm::{self, Desired, Vm},
    volume,
};

/// The message for a migration that is cancelled because the VM's state has changed since the request.
const STATE_CHANGED: &str = "the guest has ended, or is about to";

/// Begins a queued migration that has got its target and a worker.
pub(crate) fn prepare(draft: &mut Draft, id: VmId) {
    let state = draft.state();
    let Some((operation, migration)) = state.migration_of(id) else { return };
    let Some(vm) = state.vms.get(&id) else { return };
    let Some((source, target)) = state.instance_of(id).zip(state.secondary_of(id)) else { return };
    let disk_mib = state.migration_capacity(source).disk_mib;
    let volumes_mib = disk_mib - source.allocated.disk_mib;
    let (source, target) = (source.host, target.host);
    let next = Operation {
        status: Status::Running,
        message: String::new(),
        migration: Some(Box::new(Migration { step: Step::Prepare, ..migration.clone() })),
        deadline_ms: deadline_ms(draft, vm, volumes_mib, &migration.options),
        ..Operation::clone(operation)
    };
    draft.put(next.at_step(StepName::Prepare, draft.wall_ms()));
    volume::reserve_target(draft, id, source, target);
    deleted_vm::make_room(draft, DiskPlace::Host(target), disk_mib);
}

/// Records why a queued migration has no target.
pub(crate) fn record_no_target(draft: &mut Draft, vm: VmId, reason: &str) {
    let Some((operation, _)) = draft.state().migration_of(vm) else { return };
    let message = limit::truncate(reason);
    if operation.status == Status::Queued && operation.message != message {
        let operation = Operation { message, ..Operation::clone(operation) };
        draft.put(operation);
    }
}

/// Records the copy's progress, and whether the guest's agent responded before the guest left.
pub(crate) fn record_progress(
    draft: &mut Draft,
    vm: VmId,
    progress: Option<Progress>,
    agent: bool,
) {
    update_migration(draft, vm, |migration| {
        migration.progress = progress.or(migration.progress);
        migration.agent_responded |= agent;
    });
}

/// Handles the result of validating the guest on the target.
pub(crate) fn guest_validated(draft: &mut Draft, vm: VmId, liveness: Liveness) {
    match liveness {
        Liveness::Alive => {
            set_message(draft, vm, "");
            advance_to_step(draft, vm, Step::Retire);
        }
        Liveness::TimedOut => migrate_back::handle_unresponsive(draft, vm),
    }
}

/// Advances a migration as far as the state of its instances allows.
pub(crate) fn reconcile(draft: &mut Draft, id: VmId) {
    let state = draft.state();
    let Some(vm) = state.vms.get(&id).cloned() else { return };
    let Some((operation, migration)) = state.migration_of(id) else { return };
    let (operation, step, home) = (Operation::clone(operation), migration.step, migration.back_to);
    let Some(active) = state.instance_of(id).cloned() else { return };
    let secondary = state.secondary_of(id).cloned();
    let rolling_back = operation.status == Status::RollingBack;
    match step {
        // Migrating back had failed, and a user has since moved the VM back by hand.
        Step::Reserve if home == Some(active.host) => {
            operation::end(draft, operation.id, Status::Done, String::new());
        }
        Step::Reserve => {
            if !vm::can_migrate(active.phase, vm.desired) {
                let reason = STATE_CHANGED.to_owned();
                operation::end(draft, operation.id, Status::RolledBack, reason);
            }
        }
        Step::Prepare | Step::Copy if rolling_back => {
            reconcile_rollback(draft, &operation, &active)
        }
        Step::Prepare => match secondary.as_deref() {
            _ if !vm::can_migrate(active.phase, vm.desired) => {
                start_rollback(draft, id, STATE_CHANGED)
            }
            Some(Instance { phase: Phase::Ready, endpoint: Some(_), .. }) => {
                let fence = draft.revision();
                draft.put(Instance { fence, failure: None, ..Instance::clone(&active) });
                advance_to_step(draft, id, Step::Copy);
            }
            Some(Instance { failure: Some(reason), .. }) => start_rollback(draft, id, reason),
            Some(target) if is_host_lost(draft, target.host) => {
                start_rollback(draft, id, "the target was lost")
            }
            Some(_) => {}
            None => start_rollback(draft, id, "the target is gone"),
        },
        Step::Copy => match (&active.failure, active.phase) {
            (_, Phase::Yielded) => reconcile_source_left(draft, &active),
            (Some(reason), _) => start_rollback(draft, id, reason),
            (None, _) => {
                if let Some(reason) = secondary.and_then(|target| target_problem(draft, &target)) {
                    start_rollback(draft, id, &reason);
                }
            }
        },
        Step::Validate if active.phase == Phase::Failed => {
            let reason = active.failure.clone().unwrap_or_default();
            operation::end(draft, operation.id, Status::Stuck, reason);
        }
        // A guest that should no longer be running cannot be validated.
        Step::Validate if vm.desired != Desired::Running => {
            advance_to_step(draft, id, Step::Retire);
            reconcile(draft, id);
        }
        Step::Validate => {}
        // The helper guest that carried a stopped VM's disks has yet to be killed.
        Step::Retire if active.phase == Phase::Arrived || awaits_changes(draft, &vm, &active) => {}
        Step::Retire => {
            if let Some(message) = final_message(draft, secondary.as_deref(), &operation.message) {
                match home.filter(|home| *home != active.host) {
                    Some(home) => migrate_back::enqueue(draft, &operation, home),
                    None => operation::end(draft, operation.id, Status::Done, message),
                }
            }
        }
    }
}

/// Returns why the copy to a target cannot finish. The source does not notice a host that has lost its power.
fn target_problem(draft: &Draft, target: &Instance) -> Option<String> {
    if target.phase == Phase::Failed {
        return Some(target.failure.as_deref().unwrap_or("somebody started the target").to_owned());
    }
    let is_lost = draft.state().has(Feature::VanishedHosts) && is_host_lost(draft, target.host);
    is_lost.then(|| "the target was lost".to_owned())
}

/// Whether the target has yet to take over the layers that came with the guest. Until then the VM cannot migrate again.
fn awaits_changes(draft: &Draft, vm: &Vm, active: &Instance) -> bool {
    let host = draft.state().hosts.get(&active.host);
    active.changes < vm.changes
        && active.failure.is_none()
        && host.is_some_and(|host| host.is_reachable() && host.supports(Capability::MigrateLayers))
}

/// Returns the operation's final message, or `None` while the other instance still has to be removed. An instance on a
/// lost host is not waited for: it is removed when the host returns.
fn final_message(draft: &Draft, secondary: Option<&Instance>, message: &str) -> Option<String> {
    let Some(secondary) = secondary else { return Some(message.to_owned()) };
    if !is_host_lost(draft, secondary.host) {
        return None;
    }
    let host = draft.state().hosts.get(&secondary.host).map(|host| host.name.to_string());
    let host = host.unwrap_or_default();
    let note = format!("what is left on host {host} is removed when it is back");
    Some(if message.is_empty() { note } else { format!("{message}; {note}") })
}

/// Handles a source whose guest has left: the guest is now on the target, or nowhere.
fn reconcile_source_left(draft: &mut Draft, source: &Instance) {
    let Some(target) = incoming_instance(draft, source.vm) else {
        return rollback::handle_guest_ended(draft, source, EndReason::Crashed);
    };
    match target.phase {
        Phase::Arrived if !is_host_lost(draft, target.host) => switch(draft, source, &target),
        Phase::Failed => rollback::handle_guest_ended(draft, source, EndReason::Crashed),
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

fn reconcile_rollback(draft: &mut Draft, operation: &Operation, active: &Instance) {
    match (incoming_instance(draft, active.vm), active.phase) {
        // It is too late to roll back, and completing the migration loses nothing.
        (Some(_), Phase::Yielded) => reconcile_source_left(draft, active),
        // Wait until the source reports that it has aborted, with no send in flight.
        (Some(_), _) => {}
        (None, _) => {
            let secondary = draft.state().secondary_of(active.vm).cloned();
            if let Some(message) = final_message(draft, secondary.as_deref(), &operation.message) {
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
        endpoint: None,
        failure: None,
        spec: source.spec.clone(),
        generation: source.generation,
        reboots: source.reboots,
        claims: source.claims.clone(),
        ..Instance::clone(target)
    });
    volume::switch(draft, source.vm, source.host);
    if let Some((operation, migration)) = draft.state().migration_of(source.vm) {
        let is_back = migration.back_to == Some(target.host);
        let (before, deadline_ms) = (migration.home, operation.deadline_ms);
        let parent = operation.parent.and_then(|parent| draft.state().operations.get(&parent));
        let is_drain = parent.is_some_and(|parent| parent.kind == Kind::Drain);
        // A VM that is drained from one host after another keeps the first as its home.
        let home = is_drain.then(|| vm.home.unwrap_or(source.host));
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
            update_migration(draft, source.vm, |migration| migration.home = vm.home);
        }
    }
    let next = if vm.desired == Desired::Running { Step::Validate } else { Step::Retire };
    advance_to_step(draft, source.vm, next);
}

fn is_host_lost(draft: &Draft, host: HostId) -> bool {
    draft.state().hosts.get(&host).is_none_or(|host| !host.is_guest_state_known())
}

/// Sets the message of a migration's operation.
fn set_message(draft: &mut Draft, vm: VmId, message: &str) {
    let Some((operation, _)) = draft.state().migration_of(vm) else { return };
    if operation.message != message {
        let operation = Operation::clone(operation);
        draft.put(Operation { message: message.to_owned(), ..operation });
    }
}

fn advance_to_step(draft: &mut Draft, vm: VmId, step: Step) {
    let wall_ms = draft.wall_ms();
    let Some((operation, migration)) = draft.state().migration_of(vm) else { return };
    debug_assert!(step > migration.step, "{:?} -> {step:?}", migration.step);
    let migration = Some(Box::new(Migration { step, ..migration.clone() }));
    let operation = Operation { migration, ..Operation::clone(operation) };
    draft.put(operation.at_step(step.into(), wall_ms));
}

fn update_migration(draft: &mut Draft, vm: VmId, change: impl FnOnce(&mut Migration)) {
    let Some((operation, migration)) = draft.state().migration_of(vm) else { return };
    let (mut migration, operation) = (migration.clone(), Operation::clone(operation));
    change(&mut migration);
    draft.put(Operation { migration: Some(Box::new(migration)), ..operation });
}

/// The deadline that leaves the copy all its time. `None` unless the target of the VM's migration is being prepared.
pub(crate) fn deadline_before_copy(draft: &Draft, vm: VmId) -> Option<u64> {
    let state = draft.state();
    let (operation, migration) = state.migration_of(vm)?;
    if operation.status != Status::Running || migration.step != Step::Prepare {
        return None;
    }

    let source = state.instance_of(vm)?;
    let volumes_mib = state.migration_capacity(source).disk_mib - source.allocated.disk_mib;
    Some(deadline_ms(draft, state.vms.get(&vm)?, volumes_mib, &migration.options))
}

/// The deadline of a migration that begins now: lease time (the cluster's clock), milliseconds.
fn deadline_ms(draft: &Draft, vm: &Vm, volumes_mib: u64, options: &MigrationOptions) -> u64 {
    let state = draft.state();
    let allocated = vm.required_capacity();
    let gib = (allocated.memory_mib + allocated.disk_mib + volumes_mib).div_ceil(1_024);
    let per_gib_ms = options.deadline_ms_per_gib;
    let per_gib_ms = per_gib_ms.unwrap_or_else(|| state.setting(Key::MigrationDeadlineMsPerGib));
    let min_ms = options.deadline_ms.unwrap_or_else(|| state.setting(Key::MigrationDeadlineMs));
    state.now_ms + min_ms + gib * per_gib_ms
}
