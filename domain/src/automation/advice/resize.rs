//! Gives a VM another size or machine type with a reboot. The type is stored in its rental, so its spec pins none.

use std::sync::Arc;

use super::{
    AdviceChange, AdviceStatus, AdviceStep, Shape, hosts,
    refusal::require,
    run::{CHANGED_BY_USER, Progress, Runner},
};
use crate::{
    Draft, State,
    admission::{self, Admitted},
    conflicts::Act,
    host::{Host, MachineRefusal, migration_refusal},
    id::{HostId, VmId},
    instance::{Instance, Phase, placement_refusal},
    operation::Status,
    project,
    reconcile::Effect,
    rental::{Rental, RentalPolicy},
    vm::{self, Desired, Vm, VmCommand, VmSpec},
};

/// Operations after which an undo tries no further host or machine type.
const ATTEMPTS_MAX: usize = 3;

pub(super) fn with_size(vm: &Vm, size: &Shape) -> Vm {
    let spec = VmSpec { vcpus: size.vcpus, memory_mib: size.memory_mib, ..VmSpec::clone(&vm.spec) };
    Vm { spec: Arc::new(spec), generation: vm.generation + 1, ..vm.clone() }
}

/// Returns the VM in another size, if admission and the project's quota allow that.
pub(super) fn resized(state: &State, vm: &Vm, size: &Shape) -> Result<Vm, String> {
    let new = with_size(vm, size);
    admission::admit(state, &vm.project, None, &new.spec, Admitted::Vm(vm))
        .map_err(|it| it.message)?;
    project::check_vm_quota(state, &new).map_err(|it| it.message)?;
    Ok(new)
}

/// Chooses a machine of this type, or with `None` the cheapest, within the VM's rules and all limits.
pub(super) fn rental_of_type(
    state: &State,
    vm: &Vm,
    host: &Host,
    wanted: Option<&String>,
) -> Result<Rental, String> {
    let rent = vm.spec.rent.clone().ok_or("the VM may not rent")?;
    if let Some(wanted) = wanted.filter(|wanted| rent.machine_type.as_ref() != Some(*wanted)) {
        require(rent.machine_type.is_none(), "the VM asks for another machine type")?;
        let is_shared = state.matching_offer(host, wanted).is_some_and(|(_, it)| it.shared_cpu);
        require(rent.allow_shared_cpu || !is_shared, "the VM does not allow shared CPUs")?;
    }
    let machine_type = wanted.cloned().or_else(|| rent.machine_type.clone());
    let spec =
        VmSpec { rent: Some(RentalPolicy { machine_type, ..rent }), ..VmSpec::clone(&vm.spec) };
    let pinned = Vm { spec: Arc::new(spec), ..vm.clone() };
    state.rental(&pinned, host).map_err(|reason| format!("the zone is {reason}"))
}

/// Checks that the VM can have this size and type where it is. Returns its new rental, if it is rented.
pub(super) fn check(state: &State, vm: &Vm, to: &Shape) -> Result<Option<Rental>, String> {
    let new = resized(state, vm, to)?;
    let (instance, host) =
        state.instance_of(vm.id).zip(state.host_of(vm)).ok_or("the VM has no host")?;
    if host.zone().is_none() {
        return require(fits_on_its_host(state, &new), "the VM's host is too full").map(|()| None);
    }
    let old = instance.rental.as_ref().filter(|old| old.spot.is_none());
    let old = old.ok_or("the VM has no machine that can be resized")?;
    let rental = rental_of_type(state, &new, host, to.machine_type.as_ref())?;
    Ok(Some(Rental { since: old.since, image: old.image.clone(), ..rental }.replacing(old)))
}

fn fits_on_its_host(state: &State, vm: &Vm) -> bool {
    let own = state.host_of(vm).filter(|host| host.zone().is_none());
    own.is_none_or(|host| {
        host.vcpu_refusal(vm.spec.vcpus).is_none() && vm::ensure_fits(state, vm).is_ok()
    })
}

/// The site's host with the most free memory to which the VM can migrate, and on which it fits.
fn larger_host(state: &State, vm: &Vm) -> Option<HostId> {
    let from = state.host_of(vm)?;
    let free = |host: &Host| host.allocatable().minus(state.allocated_on(host.id));
    let hosts = state.hosts.values().filter(|host| {
        host.id != from.id
            && state.is_at_site(host)
            && vm.required_capacity().fits(host.allocatable(), state.allocated_on(host.id))
            && migration_refusal(from, host).is_none()
            && vm::hardware_refusal(&vm.spec, Some(from), host).is_none()
            && placement_refusal(state, vm, host).is_none()
    });
    hosts.max_by_key(|host| free(host).memory_mib).map(|host| host.id)
}

pub(super) fn begin(runner: &mut Runner, vm: &Vm, to: &Shape) -> Result<Progress, String> {
    if runner.ended_operation().is_none() {
        return Ok(Progress::Continues);
    }
    let state = runner.draft.state();
    require(state.ensure_allowed(vm, Act::Power).is_ok(), "the VM is busy")?;
    let new = resized(state, vm, to)?;
    if !fits_on_its_host(state, &new) {
        let may_move =
            runner.row.operations.len() < ATTEMPTS_MAX && vm::ensure_migratable(state, vm).is_ok();
        let host = may_move.then(|| larger_host(state, &new)).flatten();
        let host = host.ok_or("no host has the capacity for this size")?;
        hosts::migrate(runner, vm.id, host)
            .map_err(|_| "the VM cannot migrate to a larger host")?;
        return Ok(Progress::Continues);
    }
    let rental = match check(state, vm, to) {
        Err(_) if runner.run.is_urgent => {
            check(state, vm, &Shape { machine_type: None, ..to.clone() })
        }
        checked => checked,
    }?;
    let is_running = vm.desired == Desired::Running
        && state.instance_of(vm.id).is_some_and(|instance| instance.phase == Phase::Running);
    if is_running {
        runner.open(|operation| VmCommand::Reboot { vm: vm.id, force: false, operation })?;
    }
    set_size(runner.draft, vm.id, to, rental);
    (runner.run.step, runner.run.generation) = (AdviceStep::Restart, new.generation);
    Ok(if is_running { Progress::Continues } else { Progress::Done })
}

/// Sets the size and the rental for the VM's next start. With `None` the rental stays.
pub(super) fn set_size(draft: &mut Draft, id: VmId, size: &Shape, rental: Option<Rental>) {
    let Some(vm) = draft.state().vms.get(&id).map(|vm| with_size(vm, size)) else { return };
    let required = vm.required_capacity();
    draft.put(vm);
    let Some(old) = draft.state().instance_of(id).cloned() else { return };
    let rental = rental.map(Arc::new).or_else(|| old.rental.clone());
    draft.put(Instance {
        allocated: required.max_each(old.allocated),
        rental,
        ..Instance::clone(&old)
    });
}

/// Records that the running guest has the VM's spec, so that no update appears to be pending.
fn mark_current(draft: &mut Draft, id: VmId) {
    let state = draft.state();
    let Some((vm, old)) = state.vms.get(&id).zip(state.instance_of(id)) else { return };
    let new = Instance {
        spec: vm.spec.clone(),
        generation: vm.generation,
        allocated: vm.required_capacity(),
        rental: old.rental.clone().map(Rental::after_start),
        failure: None,
        ..Instance::clone(old)
    };
    draft.put(new);
}

pub(super) fn await_restart(runner: &mut Runner, vm: &Vm, from: &Shape, to: &Shape) -> Progress {
    let state = runner.draft.state();
    let instance = state.instance_of(vm.id).cloned();
    if !to.is_size_of(vm) {
        return Progress::Failed(CHANGED_BY_USER.to_owned());
    }
    let Some((status, message)) = runner.ended_operation() else { return Progress::Continues };
    let Some(instance) = instance else {
        set_size(runner.draft, vm.id, from, None);
        return Progress::Failed("the VM lost its host".to_owned());
    };
    let is_only_update =
        vm.generation == runner.run.generation && instance.generation + 1 == vm.generation;
    // A zone's new driver does not know with which spec its predecessor started the machine, so the type decides.
    let has_type = has_rented_type(&instance);
    if status == Status::Done && has_type != Some(false) {
        if is_only_update && has_type.is_some() {
            mark_current(runner.draft, vm.id);
        }
        return Progress::Done;
    }
    if vm.spec.rent != instance.spec.rent || !fits_on_its_host(state, &with_size(vm, from)) {
        return Progress::Failed(CHANGED_BY_USER.to_owned());
    }
    let has_disks =
        instance.rental.is_some() || state.host_of(vm).is_some_and(|it| it.zone().is_none());
    let rental = old_rental(state, &instance, from);
    set_size(runner.draft, vm.id, from, rental);
    runner.run.generation = vm.generation + 1;
    if status == Status::Done {
        if is_only_update {
            mark_current(runner.draft, vm.id);
        }
        return type_refused(runner, &instance);
    }
    let reason = format!("the restart did not finish, so the VM keeps its size: {message}");
    // A start would replace a missing machine with an empty one. Only a user may decide that.
    if status == Status::Stuck && has_disks {
        return runner.start_again(vm.id, &reason);
    }
    Progress::Failed(reason)
}

/// Whether the machine has the type in its rental. `None` if no machine is recorded.
fn has_rented_type(instance: &Instance) -> Option<bool> {
    Some(instance.machine.as_ref()?.machine_type == instance.rental.as_ref()?.machine_type)
}

/// Ends a change after which the guest runs on its old type. A VM that is short tries the next type instead.
fn type_refused(runner: &mut Runner, instance: &Instance) -> Progress {
    let machine_type = instance.rental.as_ref().map(|it| it.backoff_key()).unwrap_or_default();
    let message = format!("the provider refused {machine_type}, so the VM keeps its machine type");
    let refusal =
        MachineRefusal { machine_type, shortage: None, reason: "a resize was refused".to_owned() };
    runner.draft.add_effect(Effect::MachineRefused(instance.host, refusal));
    if runner.run.is_urgent && runner.row.operations.len() < ATTEMPTS_MAX {
        runner.run.step = AdviceStep::Begin;
        return Progress::Continues;
    }
    Progress::Failed(message)
}

/// The rental from before the change. No limit applies, since its price has counted all along.
fn old_rental(state: &State, instance: &Instance, from: &Shape) -> Option<Rental> {
    let current = Rental { spend_until_start: None, ..instance.current_rental()? };
    if has_rented_type(instance) == Some(false) {
        return Some(current);
    }
    let machine_type = from.machine_type.clone()?;
    let (price, offer) = state.matching_offer(state.hosts.get(&instance.host)?, &machine_type)?;
    let old = Rental {
        machine_type,
        vcpus: offer.vcpus,
        price_micros_per_hour: price,
        ..current.clone()
    };
    Some(old.replacing(&current))
}

impl State {
    /// The VMs that cannot get their size back because no own host has the capacity. Each has the spec that it waits
    /// for.
    pub fn vms_awaiting_size(&self) -> impl Iterator<Item = Vm> {
        self.advice_with(AdviceStatus::Undoing).filter_map(|row| {
            let AdviceChange::Vm { vm, from, .. } = &row.proposal.change else { return None };
            let vm = self.vms.get(vm).filter(|vm| vm::ensure_migratable(self, vm).is_ok())?;
            let waits = row.run?.step == AdviceStep::Begin && row.operations.len() < ATTEMPTS_MAX;
            let new = resized(self, vm, from).ok().filter(|_| waits)?;
            (!fits_on_its_host(self, &new) && larger_host(self, &new).is_none()).then_some(new)
        })
    }
}
