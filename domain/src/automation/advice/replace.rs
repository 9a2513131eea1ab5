//! Recreates a VM in another region or on an own host. The old machine is stopped before the new one is rented, and
//! kept until that runs. So the guest never runs twice, and a failed move loses no disk.
//!
//! ```text
//!  old   Running ─► Stopped ─► Retiring, kept ─┬─► released
//!  new                         Reserved ───────┤   Running
//!                                              └─► refused or failed: released, then the old one starts again
//! ```

use std::sync::Arc;

use super::{
    AdviceStep, AdviceSubject, Shape,
    refusal::require,
    resize,
    run::{CHANGED_BY_USER, Progress, Runner},
};
use crate::{
    Draft, State,
    host::Host,
    id::{InstanceId, VmId},
    instance::{self, Instance, Phase, PlacementProposal, RemovalProof, Role},
    operation::Status,
    reconcile::Effect,
    rental::Rental,
    vm::{self, DiskOrigin, Vm, VmCommand},
};

/// Refuses unless the VM's image and user data are all that it needs.
pub(super) fn check_disposable(state: &State, vm: &Vm) -> Result<(), String> {
    require(vm.keeps_no_data(state), "the VM's failover is not rebuild")?;
    require(!vm.spec.deletion_protection, "the VM has deletion protection")?;
    require(vm.spec.host.is_none(), "the VM is pinned to its host")?;
    let has_data = vm.disk_origin() != DiskOrigin::Image
        || vm.rebuilt_from.is_some()
        || vm.spec.pool.is_some()
        || state.volumes_of(vm.id).next().is_some()
        || state.snapshots_of(vm.id).next().is_some();
    require(!has_data, "the VM has data that its image lacks")
}

/// Checks that the VM can be recreated with this shape. Returns its rental, if the target is a zone.
pub(super) fn check(state: &State, vm: &Vm, to: &Shape) -> Result<Option<Rental>, String> {
    check_disposable(state, vm)?;
    let (old, source) =
        state.instance_of(vm.id).zip(state.host_of(vm)).ok_or("the VM has no host")?;
    require(!old.inherited, "the cluster was recovered")?;
    let target = state.hosts.get(&to.host).ok_or("the target was removed")?;
    // Drivers find a VM's machine anywhere in its region, and two providers can be the same account.
    let region = |host: &Host| {
        let zone = host.zone()?;
        Some((state.providers.get(&zone.provider)?.kind.clone(), zone.region.clone()))
    };
    require(region(source) != region(target), "the VM is in that region already")?;
    let new = resize::resized(state, vm, to)?;
    require(
        instance::placement_refusal(state, &new, target).is_none(),
        "the target cannot take the VM",
    )?;
    // Under another id the old machine still counts against limits and budgets, as it does until its release.
    let second = Vm { id: VmId::nil(), ..new };
    let rent = |_| resize::rental_of_type(state, &second, target, to.machine_type.as_ref());
    target.zone().map(rent).transpose()
}

pub(super) fn begin(runner: &mut Runner, vm: &Vm, to: &Shape) -> Result<Progress, String> {
    runner.draft.state().check_steady(vm)?;
    check(runner.draft.state(), vm, to)?;
    runner.open(|operation| VmCommand::Stop { vm: vm.id, force: false, operation })?;
    runner.run.step = AdviceStep::Stop;
    Ok(Progress::Continues)
}

pub(super) fn await_stop(runner: &mut Runner, vm: &Vm, to: &Shape) -> Progress {
    let reason = match runner.ended_operation() {
        None => return Progress::Continues,
        Some((Status::RolledBack, _)) => return Progress::Failed(CHANGED_BY_USER.to_owned()),
        Some((Status::Done, _)) => match switch(runner, vm, to) {
            Ok(()) => return Progress::Continues,
            Err(reason) => reason,
        },
        Some((_, message)) => format!("the VM did not stop: {message}"),
    };
    runner.start_again(vm.id, &reason)
}

/// Makes a new instance on the target the VM's active one. On an error nothing has changed.
fn switch(runner: &mut Runner, vm: &Vm, to: &Shape) -> Result<(), String> {
    let state = runner.draft.state();
    require(vm.generation == runner.run.generation, CHANGED_BY_USER)?;
    let rental = check(state, vm, to)?.map(Arc::new);
    let old = state.instance_of(vm.id).filter(|it| it.phase.is_powered_off());
    let old = old.filter(|_| state.secondary_of(vm.id).is_none()).cloned();
    let (old, host) = old.zip(state.hosts.get(&to.host).cloned()).ok_or("the VM lost its host")?;
    runner.open(|operation| VmCommand::Start { vm: vm.id, operation })?;

    let place = PlacementProposal { vm: vm.id, instance: runner.next_id(), host: to.host };
    let draft = &mut *runner.draft;
    let new = resize::with_size(draft.state().vms.get(&vm.id).map_or(vm, Arc::as_ref), to);
    instance::retire(draft, Instance::clone(&old));
    draft.put(new.clone());
    instance::create_instance(draft, &place, &new, &host, rental);
    (runner.run.step, runner.run.generation) = (AdviceStep::Replace(old.id), new.generation);
    Ok(())
}

pub(super) fn await_start(
    runner: &mut Runner,
    vm: &Vm,
    old: InstanceId,
    from: &Shape,
    to: &Shape,
) -> Progress {
    let state = runner.draft.state();
    let ended = runner.ended_operation();
    let cause = match (check_disposable(state, vm), state.instance_of(vm.id), &ended) {
        (Err(reason), _, _) => reason,
        (_, None, _) => "the provider refused the new machine".to_owned(),
        (_, _, None) => return Progress::Continues,
        (_, _, Some((Status::Done, _))) => return Progress::Done,
        (_, _, Some((_, message))) => format!("the new machine did not start: {message}"),
    };
    let Some(old) = state.instances.get(&old).cloned() else { return Progress::Failed(cause) };
    reinstate(runner.draft, &old);
    let has_users_size = !to.is_size_of(vm);
    if has_users_size && vm::ensure_fits(runner.draft.state(), vm).is_ok() {
        runner.draft.add_effect(Effect::SpecChanged(vm.id));
    } else {
        resize::set_size(runner.draft, vm.id, from, None);
        if vm.spec.rent != old.spec.rent {
            runner.draft.add_effect(Effect::SpecChanged(vm.id));
        }
    }
    let reason = format!("the VM keeps its old machine and disks: {cause}");
    match ended {
        Some((Status::RolledBack, _)) => Progress::Failed(reason),
        Some(_) | None => runner.start_again(vm.id, &reason),
    }
}

/// Makes the old instance the active one again, and abandons the new one.
fn reinstate(draft: &mut Draft, old: &Instance) {
    // The indexes hold only one instance of each role.
    draft.delete::<Instance>(old.id);
    if let Some(new) = draft.state().instance_of(old.vm).cloned() {
        let is_zone = draft.state().hosts.get(&new.host).is_some_and(|host| host.zone().is_some());
        if is_zone && new.rental.is_none() {
            instance::remove(draft, new.id, RemovalProof::NeverCreated);
        } else {
            instance::retire(draft, Instance { phase: Phase::Failed, ..Instance::clone(&new) });
        }
    }
    draft.put(Instance { role: Role::Active, fence: draft.revision(), ..old.clone() });
}

impl State {
    /// Whether the instance must wait for the other one of a move. The old one is not released before the new one
    /// runs, and does not start again while an abandoned new one may run.
    pub(crate) fn awaits_replacement(&self, instance: &Instance) -> bool {
        let Some(secondary) = self.secondary_of(instance.vm) else { return false };
        if secondary.id == instance.id {
            let run =
                self.running_advice_about(AdviceSubject::Vm(instance.vm)).and_then(|it| it.run);
            return run.is_some_and(|run| run.step == AdviceStep::Replace(instance.id));
        }
        (secondary.rental.is_some() || instance.rental.is_some())
            && secondary.phase == Phase::Failed
            && !instance.phase.is_in_memory()
            && self.may_write_elsewhere(instance.vm)
    }
}
