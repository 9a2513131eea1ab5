//! Handlers of VM commands.

mod clone;
mod create;
mod import;
mod move_project;
mod rename;

pub(crate) use clone::ensure_not_cloned;
pub(crate) use create::{NewVm, Origin, Predecessor};
pub use import::Import;

use super::{
    Desired, Vm, VmCommand, adopt, awaits_failover, batch, delete, evacuate, expiry, hardware,
    rebuild, relocate, update::update,
};
use crate::{
    Draft, Feature, Revision,
    conflicts::Act,
    id::{OperationId, VmId},
    instance::{Phase as InstancePhase, ensure_machine_exists, ensure_stoppable},
    limit,
    operation::{self, Kind},
    reconcile::Effect,
    rejected::{Reason, Rejected},
    shutdown, snapshot,
};

/// Dispatches a command to its handler.
pub(crate) fn decide(draft: &mut Draft, command: VmCommand) -> Result<(), Rejected> {
    match command {
        VmCommand::Create { vm, project, name, spec, start, operation } => {
            shutdown::ensure_may_create(draft, &spec, start)?;
            draft.state().check_disk_maximum(&project, "spec", spec.disk_limits, None)?;
            let origin = Origin::of_spec(draft, &project, &spec);
            NewVm { id: vm, project, name, spec, start, operation, origin }.create(draft).map(drop)
        }
        VmCommand::Clone { vm, snapshot, project, name, spec, start, operation } => {
            shutdown::ensure_may_create(draft, &spec, start)?;
            clone::begin(draft, vm, snapshot, project, name, spec, start, operation)
        }
        VmCommand::Adopt(adoption) => adopt::adopt(draft, *adoption),
        VmCommand::Import(import) => import::import(draft, *import),
        VmCommand::Update { vm, patch, etag } => update(draft, vm, *patch, etag),
        VmCommand::Start { vm, operation } => start(draft, vm, operation, false),
        VmCommand::Rescue { vm, operation } => start(draft, vm, operation, true),
        VmCommand::Stop { vm, force: false, operation } => {
            set_power_state(draft, vm, operation, Kind::Stop, Desired::Stopped)
        }
        VmCommand::Stop { vm, force: true, operation } => {
            set_power_state(draft, vm, operation, Kind::Kill, Desired::Killed)
        }
        VmCommand::Pause { vm, operation } => {
            set_power_state(draft, vm, operation, Kind::Pause, Desired::Paused)
        }
        VmCommand::Resume { vm, operation } => {
            set_power_state(draft, vm, operation, Kind::Resume, Desired::Running)
        }
        VmCommand::Reboot { vm, force, operation } => reboot(draft, vm, force, operation),
        VmCommand::Delete { vm, etag, operation, now } => delete(draft, vm, etag, operation, now),
        VmCommand::Migrate { vm, to, overrides, priority, operation } => {
            evacuate::migrate(draft, vm, to, overrides, priority, operation)
        }
        VmCommand::MoveDisks { vm, pool, encrypt, operation } => {
            relocate::begin(draft, vm, pool, encrypt, operation)
        }
        VmCommand::Batch { operation, project, action, vms } => {
            batch::begin(draft, operation, project, action, vms)
        }
        VmCommand::Rename { vm, name } => rename::rename(draft, vm, name),
        VmCommand::Move { vm, project, name, network } => {
            move_project::move_to(draft, vm, project, name, network.as_ref())
        }
        VmCommand::Rebuild { vm, image, user_data, etag, operation } => {
            rebuild::begin(draft, vm, image, user_data, etag, operation)
        }
        VmCommand::Expire(vms) => expiry::expire_all(draft, vms),
        VmCommand::Unplaceable(reasons) => {
            if reasons.len() > limit::BATCH_MAX {
                return Err(Rejected::new(Reason::TooLarge, "too many rows in one command"));
            }
            for (vm, reason) in reasons {
                set_placement_failure(draft, vm, reason);
            }
            Ok(())
        }
    }
}

/// The VM, unless it is being deleted or has changed since `etag`.
pub(crate) fn find_vm(draft: &Draft, id: VmId, etag: Option<Revision>) -> Result<Vm, Rejected> {
    let vm = draft.state().vms.get(&id).ok_or_else(|| Rejected::not_found("VM", id))?;
    Rejected::check_etag("VM", &vm.name, vm.revision, etag)?;
    if vm.deleting {
        return Err(Rejected::new(Reason::VmDeleting, format!("VM {} is being deleted", vm.name)));
    }
    Ok(Vm::clone(vm))
}

fn start(
    draft: &mut Draft,
    id: VmId,
    operation: OperationId,
    from_cdrom: bool,
) -> Result<(), Rejected> {
    shutdown::ensure_may_start(draft, id)?;
    if from_cdrom {
        let vm = find_vm(draft, id, None)?;
        snapshot::ensure_not_suspended(&vm)?;
        hardware::ensure_rescuable(draft.state(), &vm)?;
    }
    if draft.state().instance_of(id).is_some_and(|it| it.boots_from_cdrom != from_cdrom) {
        draft.add_effect(Effect::BootFromCdrom(id, from_cdrom));
    }
    set_power_state(draft, id, operation, Kind::Start, Desired::Running)
}

fn set_power_state(
    draft: &mut Draft,
    id: VmId,
    operation: OperationId,
    kind: Kind,
    desired: Desired,
) -> Result<(), Rejected> {
    let vm = find_vm(draft, id, None)?;
    let instance = draft.state().instance_of(id).map(|instance| instance.phase);
    let is_in_memory = matches!(instance, Some(InstancePhase::Running | InstancePhase::Paused));
    if matches!(kind, Kind::Pause | Kind::Resume) && !is_in_memory {
        let message = format!("VM {} is not running; start it first", vm.name);
        return Err(Rejected::new(Reason::VmState, message));
    }
    let act = if kind == Kind::Pause { Act::Pause } else { Act::Power };
    draft.state().ensure_allowed(&vm, if kind == Kind::Kill { Act::Kill } else { act })?;
    if matches!(kind, Kind::Stop | Kind::Kill) {
        ensure_stoppable(draft.state(), &vm)?;
    }
    if kind == Kind::Start {
        ensure_machine_exists(draft.state(), &vm)?;
        draft.add_effect(Effect::RetryInstance(id));
    }
    set_desired_state(draft, vm, operation, kind, |vm| vm.desired = desired)?;

    if matches!(kind, Kind::Stop | Kind::Kill) {
        crate::hooks::stop_requested(draft, id);
    }
    Ok(())
}

fn reboot(
    draft: &mut Draft,
    id: VmId,
    force: bool,
    operation: OperationId,
) -> Result<(), Rejected> {
    let mut vm = find_vm(draft, id, None)?;
    if !force {
        draft.state().ensure_allowed(&vm, Act::Power)?;
    }
    let instance =
        draft.state().instance_of(id).filter(|instance| instance.phase == InstancePhase::Running);
    let Some(reboots_done) = instance.map(|instance| instance.reboots) else {
        let message = format!("VM {} is not running; start it instead", vm.name);
        return Err(Rejected::new(Reason::VmState, message));
    };
    if force {
        // The reset replaces a reboot that the guest has not acted on.
        vm.reboots = vm.reboots.min(reboots_done);
    }
    if draft.state().has(Feature::Reboots) {
        // After a recovery, the instance may have done more reboots than this state requested.
        vm.reboots = vm.reboots.max(reboots_done);
    }
    set_desired_state(draft, vm, operation, Kind::Reboot, |vm| {
        vm.reboots += 1;
        vm.reset = force;
    })
}

/// Changes a VM's desired state in a new operation.
pub(super) fn set_desired_state(
    draft: &mut Draft,
    mut vm: Vm,
    operation: OperationId,
    kind: Kind,
    change: impl FnOnce(&mut Vm),
) -> Result<(), Rejected> {
    let opened = operation::open(draft, operation, kind, &vm)?;
    let id = vm.id;
    change(&mut vm);
    vm.desired_since_ms = draft.state().now_ms;
    vm.restarts = vm.restarts.reset_backoff();
    super::cancelled_start::put_desired(draft, vm);
    draft.add_effect(Effect::BeginOperation(Box::new(opened)));
    draft.reply_operation(operation);
    draft.reply_object("vm", id);
    Ok(())
}

/// Records why a VM is unplaceable, or why its migration has no target.
fn set_placement_failure(draft: &mut Draft, id: VmId, reason: String) {
    if draft.state().migration_of(id).is_some() {
        return draft.add_effect(Effect::NoTarget(id, reason));
    }
    let state = draft.state();
    let needs_host = |vm: &Vm| state.indexes.unplaced.contains(&id) || awaits_failover(state, vm);
    let Some(vm) = state.vms.get(&id).filter(|vm| needs_host(vm)) else { return };
    let reason = Some(limit::truncate(&reason));
    if vm.placement_failure != reason {
        let vm = Vm { placement_failure: reason, ..Vm::clone(vm) };
        draft.put(vm);
    }
}
