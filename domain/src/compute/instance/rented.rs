//! Special cases for instances on rented machines: a provider may refuse a machine, or terminate it.

use std::sync::Arc;

use super::{
    EndReason, Failure, Instance, ObservedState, Phase, RemovalProof, Report, ReportSummary,
};
use crate::{
    Draft, Feature, State,
    host::MachineRefusal,
    limit,
    reconcile::Effect,
    rejected::{Reason, Rejected},
    rental::{Rental, Spend},
    vm::{Vm, VmSpec},
};

/// Handles a report that the machine is missing. Returns true if the report needs no further handling.
pub(super) fn handle_missing_machine(
    draft: &mut Draft,
    old: &Instance,
    vm: &Vm,
    report: &Report,
) -> bool {
    let (ObservedState::Absent, Some(rental)) = (report.observed, &old.rental) else {
        return false;
    };
    let refusal_effect = |reason: &str| {
        let (machine_type, shortage, reason) =
            (rental.backoff_key(), report.shortage, reason.to_owned());
        Effect::MachineRefused(old.host, MachineRefusal { machine_type, shortage, reason })
    };
    if let Some(failure) = report.failure.as_ref().filter(|failure| failure.refused) {
        // The VM is placed again: with another machine type, in another zone, or later.
        draft.add_effect(refusal_effect(&failure.message));
        super::remove(draft, old.id, RemovalProof::Absent);
        return true;
    }
    match old.phase {
        Phase::Ready | Phase::Running | Phase::Paused | Phase::Stopped => {}
        // No machine has existed.
        Phase::Reserved | Phase::Failed | Phase::Arrived | Phase::Yielded => return false,
    }
    if has_never_run(draft.state(), old, vm) {
        super::remove(draft, old.id, RemovalProof::Absent);
        return true;
    }
    let preempted =
        report.preempted.map(|operation| (operation, preemption_message(draft, rental)));
    // A machine that was terminated on purpose is replaced only if the VM keeps no data. A spot machine also
    // ends when its guest shuts down, perhaps because its work is done, so it is replaced only if it was preempted.
    let can_recreate = rental.spot.is_none() || preempted.is_some();
    if vm.keeps_no_data(draft.state()) && can_recreate {
        super::remove(draft, old.id, RemovalProof::Absent);
        if let Some((operation, reason)) = preempted {
            // The provider has no spare machines of this type for now.
            draft.add_effect(refusal_effect(&reason));
            draft.add_effect(Effect::Recreate(vm.id, operation, reason));
        }
        return true;
    }
    let ended =
        preempted.map_or("its machine was ended at the provider".to_owned(), |(_, reason)| reason);
    let message = match vm.is_adopted_original() {
        true => format!("{ended}, or has lost its tags there; delete the VM"),
        false => format!("{ended}, and its disks with it; `novacron vm start` rents a new one"),
    };
    let failure = Some(limit::truncate(&message));
    let mut new = Instance {
        phase: Phase::Failed,
        failure,
        ended: Some(EndReason::Killed),
        addresses: Vec::new(),
        ..Instance::clone(old)
    };
    mark_machine_missing(draft.state(), &mut new);
    draft.put(new);
    let (ended, failure) = (Some(EndReason::Killed), Some(message));
    draft.add_effect(Effect::InstanceReported(ReportSummary {
        vm: vm.id,
        started: false,
        ended,
        halted: false,
        unresponsive: false,
        failure,
        has_run_unseen: Default::default(),
    }));
    true
}

/// Whether a machine has no data, because its guest never ran. A driver deletes such a machine if the provider finds no
/// capacity for its first start, and an observation can report that before the driver's refusal does.
fn has_never_run(state: &State, instance: &Instance, vm: &Vm) -> bool {
    state.has(Feature::LateRefusals)
        && instance.starts == 0
        && instance.phase.is_powered_off()
        && !vm.disks_created
        && !vm.is_adopted_original()
}

/// Removes the rental of a missing machine, so that it no longer counts against spending limits. The next start chooses
/// a new machine, if that is still allowed.
pub(super) fn mark_machine_missing(state: &State, instance: &mut Instance) {
    let rental = instance.rental.take();
    if state.has(Feature::MachineRecords) {
        instance.lost_rental = rental.or(instance.lost_rental.take());
        instance.machine = None;
    }
}

/// Records the machine that a report names. If the machine was reported missing before, its rental is restored.
pub(super) fn record_machine(state: &State, instance: &mut Instance, vm: &Vm, report: &Report) {
    if !state.has(Feature::MachineRecords) || report.observed == ObservedState::Absent {
        return;
    }
    let record = report.machine.as_ref();
    if instance.rental.is_none() {
        let matches =
            |rental: &Arc<Rental>| record.is_none_or(|record| record.since == rental.since);
        // A row that lost its machine before protocol 6 has kept no rental.
        let host = state.hosts.get(&instance.host);
        let from_record = || state.rental_from_record(vm, host?, record?).map(Arc::new);
        instance.rental = instance.lost_rental.take().filter(matches).or_else(from_record);
        if instance.rental.is_some() && instance.phase == Phase::Failed {
            instance.phase = Phase::Ready.next(report.observed);
        }
    }
    let since = instance.rental.as_ref().map(|rental| rental.since);
    if let Some(record) = record.filter(|record| Some(record.since) == since) {
        instance.machine = Some(record.clone());
    }
}

/// Counts the type that the machine really has, if that is not the type of its rental. The two differ after an update
/// during a resize.
pub(super) fn count_actual_machine(state: &State, old: &Instance, new: &mut Instance) {
    let (Some(record), Some(rental)) = (&new.machine, &new.rental) else { return };
    let was_resized = old.machine.as_ref().is_some_and(|it| it.machine_type != record.machine_type);
    if !was_resized || record.machine_type == rental.machine_type {
        return;
    }
    let host = state.hosts.get(&new.host);
    if let Some((price, offer)) = host.and_then(|it| state.matching_offer(it, &record.machine_type))
    {
        let spend_until_start = Some(Spend { vcpus: offer.vcpus, price_micros_per_hour: price });
        new.rental = Some(Arc::new(Rental { spend_until_start, ..Rental::clone(rental) }));
    }
}

/// Records why the machine of a VM that is being deleted was not released. The release is retried until it succeeds, so
/// only permanent failures count against the VM's operation.
pub(super) fn record_release_failure(draft: &mut Draft, old: &Instance, error: &Failure) {
    let failure = Some(limit::truncate(&error.message));
    if old.failure != failure {
        draft.put(Instance { failure, ..Instance::clone(old) });
    }
    if error.permanent {
        draft.add_effect(Effect::StepFailed(old.vm, error.message.clone()));
    }
}

/// Records why a request to a provider is being retried. It does not count against the VM's operation, and the next
/// observation replaces it. A failed instance keeps the reason of its failure.
pub(super) fn record_retry_reason(draft: &mut Draft, old: &Instance, error: Option<&Failure>) {
    let failure = error.map(|error| limit::truncate(&error.message));
    if old.phase != Phase::Failed && old.failure != failure {
        draft.put(Instance { failure, ..Instance::clone(old) });
    }
}

/// Refuses to start an adopted VM whose machine is missing, because no image can recreate its disks.
pub(crate) fn ensure_machine_exists(state: &State, vm: &Vm) -> Result<(), Rejected> {
    let instance = state.instance_of(vm.id).filter(|_| vm.is_adopted_original());
    let host = instance.and_then(|instance| state.hosts.get(&instance.host));
    let is_missing = |instance: &&Arc<Instance>| {
        instance.phase == Phase::Failed
            && instance.rental.is_none()
            && host.is_some_and(|host| host.zone().is_some())
    };
    let Some(instance) = instance.filter(is_missing) else { return Ok(()) };
    let reason = instance.failure.as_deref().unwrap_or("it was not there");
    let message =
        format!("VM {} has no machine, and no image has its disks; delete it ({reason})", vm.name);
    Err(Rejected::new(Reason::VmState, message))
}

fn preemption_message(draft: &Draft, rental: &Rental) -> String {
    let provider = draft.state().providers.get(&rental.provider);
    let provider = provider.map(|provider| format!("provider {}", provider.name));
    let provider = provider.unwrap_or_else(|| "the provider".to_owned());
    format!("{provider} took its spot machine back")
}

/// Refuses to stop a VM on a spot machine, because the machine and its disks would be lost.
pub(crate) fn ensure_stoppable(state: &State, vm: &Vm) -> Result<(), Rejected> {
    let has_spot = match state.instance_of(vm.id) {
        Some(instance) => instance.rental.as_ref().is_some_and(|rental| rental.spot.is_some()),
        // It may be about to get a spot machine.
        None => vm.spec.rent.as_ref().is_some_and(|rent| rent.spot),
    };
    if !has_spot {
        return Ok(());
    }
    let message = format!(
        "VM {} has a spot machine, which is lost with its disks when it stops; reboot the VM, or delete it",
        vm.name
    );
    Err(Rejected::new(Reason::HostUnfit, message))
}

/// Returns the machine for an instance's next start, given the updated `vm`. This is the current machine, unless the
/// VM's size or `rent` has changed.
///
/// # Errors
/// If no machine is suitable. The message is a phrase for a placement summary: "3 without known prices".
pub(crate) fn next_rental(
    state: &State,
    vm: &Vm,
    instance: &Instance,
) -> Result<Option<Arc<Rental>>, String> {
    let Some(old) = &instance.rental else { return Ok(None) };
    let Some(host) = state.hosts.get(&instance.host) else { return Ok(Some(old.clone())) };
    let size = |spec: &VmSpec| (spec.vcpus, spec.memory_mib, spec.rent.clone());
    let is_same = size(&vm.spec) == size(&instance.spec);
    // An earlier update may have chosen another machine, which has not been started yet.
    let is_first_update = vm.generation == instance.generation + 1;
    let is_spot = |spec: &VmSpec| spec.rent.as_ref().is_some_and(|rent| rent.spot);
    if !is_same && (old.spot.is_some() || is_spot(&vm.spec)) {
        // Changing the type requires a stop, which a spot machine does not survive.
        return Err("rented, and a spot machine cannot be changed; create a new VM".to_owned());
    }
    let is_nested = |spec: &VmSpec| spec.rent.as_ref().is_some_and(|rent| rent.nested);
    if is_nested(&vm.spec) != is_nested(&instance.spec) {
        return Err(
            "rented, and a machine gets nested virtualization when it is launched; create a new VM"
                .to_owned(),
        );
    }
    match state.rental(vm, host) {
        _ if is_same && is_first_update => Ok(Some(old.clone())),
        Ok(new) => {
            let new = Rental { since: old.since, image: old.image.clone(), ..new };
            Ok(Some(Arc::new(new.replacing(old))))
        }
        Err(_) if is_same => Ok(Some(old.clone())),
        Err(reason) => Err(reason),
    }
}
