//! The steps of a remote migration at its source. All but [`begin`] run outside a handler, so their effects apply at
//! once.

use std::sync::Arc;

use super::{
    Content, Destination, Outgoing, SourceReport, Step, Term, check_destination, live,
    passive::{make_passive, release_checkpoints},
};
use crate::{
    Draft, Feature, State,
    conflicts::Act,
    disk::Layer,
    host::Capability,
    id::{OperationId, VmId},
    instance::{EndReason, Phase},
    limit,
    operation::{self, Kind, Operation, Status, StepName},
    reconcile::Effect,
    rejected::{Reason, Rejected},
    snapshot::{self, Purpose},
    standby::EXEMPT_LABEL,
    vm::{self, Desired, Vm},
    volume::Volume,
};

/// The guest is stopped after a round of at most this length. The last round then has about as much to send.
const SHORT_ROUND_MS: u64 = 10_000;
/// The most rounds while the guest runs. A guest that writes faster than the link carries never has a short one.
const ROUNDS_MAX: u32 = 4;

pub(super) fn begin(
    draft: &mut Draft,
    id: VmId,
    to: Destination,
    target_term: Term,
    operation: OperationId,
) -> Result<(), Rejected> {
    let vm = vm::find_vm(draft, id, None)?;
    check_destination(draft, &vm.project, &to)?;
    if vm.outgoing().is_some_and(|it| it.step == Step::Cancel && it.to.provider == to.provider) {
        let message = "the other cluster has yet to discard the last attempt; try again later";
        return Err(Rejected::new(Reason::VmBusy, message));
    }
    check_vm(draft.state(), &vm)?;
    if let Some(reason) = to.live.and_then(|_| live::obstacle(draft.state(), &vm)) {
        let message = format!("VM {} cannot migrate live: {reason}; omit --live", vm.name);
        return Err(Rejected::new(Reason::VmState, message));
    }
    snapshot::check_limits(draft, &vm)?;
    let opened = operation::open(draft, operation, Kind::RemoteMigrate, &vm)?;
    let outgoing = Outgoing {
        operation,
        to,
        step: if vm.desired == Desired::Running { Step::Copy } else { Step::Final },
        since_ms: 0,
        checkpoint: Layer::FIRST,
        rounds: 0,
        has_stopped_guest: false,
    };
    let vm = vm.with_remote(|remote| {
        remote.term = remote.term.max(target_term).next();
        remote.replication.iter_mut().for_each(|it| it.sending = None);
    });
    begin_round(draft, &vm, outgoing);
    draft.add_effect(Effect::BeginOperation(Box::new(opened)));
    draft.reply_operation(operation);
    draft.reply_object("vm", id);
    Ok(())
}

fn check_vm(state: &State, vm: &Vm) -> Result<(), Rejected> {
    state.ensure_allowed(vm, Act::RemoteMigrate)?;
    snapshot::ensure_can_take(state, vm, false)?;
    let instance = state.instance_of(vm.id).filter(|instance| {
        vm::can_migrate(instance.phase, vm.desired) && state.is_reachable(instance)
    });
    let instance = instance.filter(|_| vm.desired != Desired::Paused);
    let snapshots = state.shared_snapshots(vm);
    // The target attaches a volume for the first snapshot that covers it, and never detaches it.
    let gap = state.volumes_of(vm.id).find_map(|volume| {
        let mut later = snapshots.iter().skip_while(|row| !row.covers(volume.id));
        Some((&later.find(|row| !row.covers(volume.id))?.name, &volume.name))
    });
    let is_unfit = |row: &&Arc<Volume>| {
        row.read_only || row.attached.is_some_and(|it| it.detach_change.is_some())
    };
    let reason = if instance.is_none() {
        format!("it is {}, and must be running or stopped", state.phase(vm).as_str())
    } else if state.needs_site_lease(vm) {
        format!("its standby site could start it; give it the label {EXEMPT_LABEL} first")
    } else if let Some(reason) = unfit_reason(state, vm) {
        reason
    } else if let Some(volume) = state.volumes_of(vm.id).find(is_unfit) {
        format!("volume {} is read-only or being detached; detach it first", volume.name)
    } else if let Some((snapshot, volume)) = gap {
        format!(
            "snapshot {snapshot} lacks volume {volume}, which an older one has; delete one of them"
        )
    } else if !has_space_for_checkpoints(state, vm, 2) {
        "it has too many snapshots; delete two of them".to_owned()
    } else {
        return Ok(());
    };
    let message = format!("VM {} cannot migrate to another cluster: {reason}", vm.name);
    Err(Rejected::new(Reason::VmState, message))
}

/// Returns why the VM's host cannot send its disks.
pub(crate) fn unfit_reason(state: &State, vm: &Vm) -> Option<String> {
    if state.instance_of(vm.id)?.is_freshly_adopted() {
        return Some("it was not started since it was adopted; start or reboot it".to_owned());
    }
    let is_able = state.host_of(vm)?.supports(Capability::Replicas);
    (!is_able).then(|| "the driver of its host cannot send disks".to_owned())
}

fn has_space_for_checkpoints(state: &State, vm: &Vm, count: usize) -> bool {
    state.snapshots_of(vm.id).count() + count <= limit::SNAPSHOTS_PER_VM_MAX
}

/// Begins a round, and stores the VM with it.
fn begin_round(draft: &mut Draft, vm: &Vm, outgoing: Outgoing) {
    let (checkpoint, rounds) = (Layer::for_revision(draft.revision()), outgoing.rounds + 1);
    store(draft, vm, Outgoing { checkpoint, rounds, ..outgoing });
    take_checkpoint(draft, vm, "migration");
}

/// Takes a snapshot for another cluster, whose name begins with `prefix`.
pub(crate) fn take_checkpoint(draft: &mut Draft, vm: &Vm, prefix: &str) {
    let name = snapshot::dated_name(draft, vm.id, prefix);
    snapshot::put_for_next_change(draft, vm, name, false, Some(Purpose::Checkpoint));
}

/// Stores the VM at the beginning of a step.
fn store(draft: &mut Draft, vm: &Vm, outgoing: Outgoing) {
    let outgoing = Outgoing { since_ms: draft.state().now_ms, ..outgoing };
    draft.put(vm.with_remote(|remote| remote.outgoing = Some(outgoing)));
}

pub(crate) fn unfinished(draft: &Draft, id: OperationId) -> Option<Operation> {
    let row = draft.state().operations.get(&id).filter(|it| !it.status.is_final());
    row.map(|row| Operation::clone(row))
}

pub(crate) fn show_step(draft: &mut Draft, id: OperationId, step: StepName) {
    if let Some(row) = unfinished(draft, id) {
        let row = Operation { message: String::new(), ..row }.at_step(step, draft.wall_ms());
        draft.put(row);
    }
}

pub(crate) fn end_operation(draft: &mut Draft, id: OperationId, status: Status, message: &str) {
    let message = limit::truncate(message);
    match draft.state().operations.get(&id).cloned() {
        Some(row) if !row.status.is_final() => operation::end(draft, id, status, message),
        Some(row) if row.status == Status::Stuck => {
            draft.put(Operation { status, message, ..Operation::clone(&row) });
        }
        Some(_) | None => {}
    }
}

/// Ends the operation of a migration whose passive copy a user has activated.
pub(super) fn abandon(draft: &mut Draft, operation: OperationId) {
    let message = "the VM was activated in this cluster again";
    draft.step(|draft| end_operation(draft, operation, Status::RolledBack, message));
}

pub(super) fn record(draft: &mut Draft, id: VmId, operation: OperationId, report: SourceReport) {
    let Some(vm) = draft.state().vms.get(&id).cloned() else { return };
    let Some(outgoing) = vm.outgoing().filter(|it| it.operation == operation).cloned() else {
        return;
    };
    let step = outgoing.step;
    match report {
        SourceReport::Progress(progress, message) => {
            if let Some(row) = unfinished(draft, operation) {
                let (progress, message) = (progress.or(row.progress), limit::truncate(&message));
                draft.put(Operation { progress, message, ..row });
            }
        }
        SourceReport::Copied(layer) if layer == outgoing.checkpoint && step == Step::Copy => {
            end_round(draft, &vm, outgoing);
        }
        SourceReport::Copied(layer) if layer == outgoing.checkpoint && step == Step::Final => {
            switch(draft, &vm, outgoing);
        }
        SourceReport::Activated if step == Step::Activate => {
            let until_ms = draft.wall_ms() + u64::from(outgoing.to.keep_s) * 1_000;
            store(draft, &vm, Outgoing { step: Step::Keep(Some(until_ms)), ..outgoing });
            end_operation(draft, operation, Status::Done, &left_behind(draft.state(), id));
        }
        SourceReport::Failed(reason) if step == Step::Activate => {
            store(draft, &vm, Outgoing { step: Step::Keep(None), ..outgoing });
            let message = format!("{reason}; repair the VM there, or see `novacron vm activate`");
            end_operation(draft, operation, Status::Stuck, &message);
        }
        SourceReport::Failed(reason) | SourceReport::StreamFailed(reason)
            if step.is_before_switch() =>
        {
            end_operation(draft, operation, Status::RolledBack, &reason);
        }
        SourceReport::Expired if draft.state().is_copy_expired(&vm) => {
            draft.state().spare(id).into_iter().for_each(|it| vm::discard(draft, it));
        }
        SourceReport::Finished if matches!(step, Step::Keep(_) | Step::Cancel) => {
            draft.put(vm.with_remote(|remote| remote.outgoing = None));
        }
        SourceReport::Copied(_)
        | SourceReport::Activated
        | SourceReport::Failed(_)
        | SourceReport::StreamFailed(_)
        | SourceReport::Expired
        | SourceReport::Finished => {}
    }
}

/// Names the snapshots that keep the passive copy from expiring; can be empty.
fn left_behind(state: &State, vm: VmId) -> String {
    let names: Vec<_> = state.diverged_snapshots(vm).map(|it| it.name.as_str()).collect();
    if names.is_empty() || !state.has(Feature::SpareProofs) {
        return String::new();
    }
    format!("the passive copy stays until you delete its snapshots {}", names.join(", "))
}

impl State {
    /// Whether the time to keep a passive copy is over, and nothing needs the copy.
    #[must_use]
    pub fn is_copy_expired(&self, vm: &Vm) -> bool {
        let step = vm.outgoing().map(|it| it.step);
        matches!(step, Some(Step::Keep(Some(until_ms))) if until_ms <= self.last_wall_ms)
            && !vm.deleting
            && vm.incoming().is_none()
            && self.pending_clone_of(vm.id, None).is_none()
            && self.spare(vm.id).is_some()
    }
}

/// Begins another round or the stream, or stops the guest.
fn end_round(draft: &mut Draft, vm: &Vm, outgoing: Outgoing) {
    let (state, now_ms) = (draft.state(), draft.state().now_ms);
    let is_running = vm.desired == Desired::Running;
    let is_long = now_ms - outgoing.since_ms > SHORT_ROUND_MS;
    if is_running
        && is_long
        && outgoing.rounds < ROUNDS_MAX
        && has_space_for_checkpoints(state, vm, 2)
    {
        return begin_round(draft, vm, outgoing);
    }
    if outgoing.to.live.is_some()
        && state.instance_of(vm.id).is_some_and(|it| it.phase == Phase::Running)
    {
        return store(draft, vm, Outgoing { step: Step::Stream, ..outgoing });
    }
    if outgoing.to.live.is_some() {
        return end_operation(
            draft,
            outgoing.operation,
            Status::RolledBack,
            "the guest is not running",
        );
    }
    show_step(draft, outgoing.operation, StepName::ShutDown);
    let vm = Vm { desired: Desired::Stopped, desired_since_ms: now_ms, ..vm.clone() };
    store(draft, &vm, Outgoing { step: Step::Stop, has_stopped_guest: is_running, ..outgoing });
}

/// Makes the VM passive. From this entry on, only the target may start the guest.
fn switch(draft: &mut Draft, vm: &Vm, outgoing: Outgoing) {
    let (state, operation) = (draft.state(), outgoing.operation);
    let Some(provider) = state.providers.get(&outgoing.to.provider).cloned() else { return };
    if !has_guest_ended(state, vm) {
        return;
    }
    let vm = make_passive(draft, vm, provider.name.clone(), Content::Own);
    let vm = vm.with_remote(|remote| remote.replication = None);
    store(draft, &vm, Outgoing { step: Step::Activate, ..outgoing });
    show_step(draft, operation, StepName::Start);
    operation::extend_deadline(draft, operation);
}

pub(crate) fn has_guest_ended(state: &State, vm: &Vm) -> bool {
    state.instance_of(vm.id).is_some_and(|instance| {
        instance.phase.is_powered_off() && !state.may_run_elsewhere(instance)
    }) && !state.may_write_elsewhere(vm.id)
}

pub(super) fn reconcile(draft: &mut Draft, id: VmId) {
    let state = draft.state();
    let Some(vm) = state.vms.get(&id).cloned() else { return };
    let Some(outgoing) = vm.outgoing().filter(|it| it.step.is_before_switch()).cloned() else {
        return;
    };
    let (operation, instance) = (outgoing.operation, state.instance_of(id).cloned());
    if unfinished(draft, operation).is_none() || vm.deleting {
        return roll_back(draft, &vm, outgoing);
    }
    let is_handed_over =
        instance.as_ref().is_some_and(|it| it.ended == Some(EndReason::HandedOver));
    if let Some(failed) = instance.filter(|it| it.phase == Phase::Failed) {
        let reason = failed.failure.as_deref().unwrap_or_default();
        return end_operation(draft, operation, Status::RolledBack, reason);
    }
    match (outgoing.step, has_guest_ended(state, &vm)) {
        (Step::Stop, true) => {
            begin_round(draft, &vm, Outgoing { step: Step::Final, ..outgoing });
            show_step(draft, operation, StepName::Copy);
        }
        (Step::Stream, true) if is_handed_over => {
            let vm = Vm {
                desired: Desired::Stopped,
                restarts: vm.restarts.reset_backoff(),
                ..Vm::clone(&vm)
            };
            switch(draft, &vm, Outgoing { has_stopped_guest: true, ..outgoing });
        }
        (Step::Stream, true) => {
            end_operation(
                draft,
                operation,
                Status::RolledBack,
                "the guest has ended during the migration",
            );
        }
        // A start was still on its way to the host, so the checkpoint lacks the guest's last writes.
        (Step::Final, false) => {
            let reason = "the guest has started again during the migration";
            end_operation(draft, operation, Status::RolledBack, reason);
        }
        _ => {}
    }
}

/// Gives the VM back to its guest, after its operation has ended before the switch.
fn roll_back(draft: &mut Draft, vm: &Vm, outgoing: Outgoing) {
    let (state, operation) = (draft.state(), outgoing.operation);
    let mut vm = vm.clone();
    if outgoing.has_stopped_guest && vm.desired == Desired::Stopped {
        (vm.desired, vm.desired_since_ms) = (Desired::Running, state.now_ms);
        // A request to shut down cannot be recalled.
        let late_ms = limit::DRIVER_CALL_MS_MAX + state.stop_grace_ms(&vm.spec);
        vm.restart_if_shut_down_until_ms = state.now_ms + late_ms;
    }
    let row = state.operations.get(&operation).cloned();
    let first =
        row.as_ref().map_or(outgoing.checkpoint, |it| Layer::for_revision(it.accepted_revision));
    store(draft, &vm, Outgoing { step: Step::Cancel, ..outgoing });
    release_checkpoints(draft, vm.id, |layer| layer >= first);
    // Nothing is left that a user could retry.
    if let Some(row) = row {
        end_operation(draft, operation, Status::RolledBack, &row.message);
    }
}
