//! Handlers of VM commands.

mod clone;
mod rename;

use std::sync::Arc;

use super::{
    Desired, Restarts, Vm, VmCommand, VmSpec, adopt, awaits_failover, batch, delete, evacuate,
    expiry, mac, rebuild, relocate, update::update,
};
use crate::{
    Draft, Feature, Revision, State, admission,
    disk::Copies,
    host::Capability,
    id::{OperationId, VmId},
    instance::{Phase as InstancePhase, ensure_machine_exists, ensure_stoppable},
    limit,
    name::Name,
    network::{self, Previous},
    operation::{self, Kind},
    pool::ensure_pool_capacity_for_vm,
    project,
    reconcile::Effect,
    rejected::{Reason, Rejected, Violation},
    remote, vm_group,
};

/// Dispatches a command to its handler.
pub(crate) fn decide(draft: &mut Draft, command: VmCommand) -> Result<(), Rejected> {
    match command {
        VmCommand::Create { vm, project, name, spec, start, operation } => {
            create(draft, vm, project, name, spec, start, operation)
        }
        VmCommand::Clone { vm, snapshot, project, name, spec, start, operation } => {
            clone::begin(draft, vm, snapshot, project, name, spec, start, operation)
        }
        VmCommand::Adopt(adoption) => adopt::adopt(draft, *adoption),
        VmCommand::Update { vm, patch, etag } => update(draft, vm, *patch, etag),
        VmCommand::Start { vm, operation } => {
            set_power_state(draft, vm, operation, Kind::Start, Desired::Running)
        }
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
        VmCommand::MoveDisks { vm, pool, operation } => relocate::begin(draft, vm, pool, operation),
        VmCommand::Batch { operation, project, action, vms } => {
            batch::begin(draft, operation, project, action, vms)
        }
        VmCommand::Rename { vm, name } => rename::rename(draft, vm, name),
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

pub(crate) fn create(
    draft: &mut Draft,
    id: VmId,
    project: Name,
    name: Name,
    spec: Arc<VmSpec>,
    start: bool,
    operation: OperationId,
) -> Result<(), Rejected> {
    create_from(draft, id, (project, name), spec, start, (operation, Kind::Create), None)
}

/// Creates a VM. A clone of `source` uses its image, even if another image has that name by now.
pub(crate) fn create_from(
    draft: &mut Draft,
    id: VmId,
    (project, name): (Name, Name),
    spec: Arc<VmSpec>,
    start: bool,
    (operation, kind): (OperationId, Kind),
    source: Option<&Vm>,
) -> Result<(), Rejected> {
    let state = draft.state();
    let offers = project::offers_for_caller(draft, &project)?;
    if state.vm_named(&project, &name).is_some() {
        return Err(Rejected::name_taken_in(&project, "VM", &name));
    }
    // An adopted guest brings its id along.
    if state.deleted_vms.contains_key(&id) && source.is_none_or(|source| source.id != id) {
        let message =
            format!("a deleted VM has the id {id}; undelete it, or purge it and try again");
        return Err(Rejected::new(Reason::NameTaken, message));
    }
    project::check_row_limit::<Vm>(
        draft,
        state.has(Feature::ProjectShares).then_some(&project),
        "VMs",
        limit::VMS_MAX,
    )?;
    if !start && spec.rent.as_ref().is_some_and(|rent| rent.spot) {
        let message =
            "is set, and a spot machine cannot be stopped; start the VM when you create it";
        return Rejected::check_violations(vec![Violation::new("spec.rent.spot", message)]);
    }
    let undeleted = source.filter(|source| source.id == id);
    // Only the source's image counts as already admitted. Everything else in the spec is checked.
    let image_only_spec = || Arc::new(VmSpec::new(spec.image.clone(), 0, 0));
    let source = source.map(|source| Vm { spec: image_only_spec(), ..source.clone() });
    let image = admission::admit(state, &project, offers, &spec, source.as_ref())?;
    let seeded = state.has(Feature::StoredMacs);
    let macs = match undeleted {
        Some(old) => mac::allocate_again(state, old, &spec.nics),
        None if seeded => mac::allocate(state, id, None, &spec.nics),
        None => Vec::new(),
    };
    let image_with_disk = state.images.get(&image).filter(|_| spec.uses_image_disk_size());
    let image_disk_mib = image_with_disk.map_or(0, |image| image.disk_mib);
    let (now, wall) = (state.now_ms, draft.wall_ms());
    let desired = if start { Desired::Running } else { Desired::Stopped };
    let mut vm = Vm {
        id,
        project,
        name,
        spec,
        generation: 1,
        image,
        image_disk_mib,
        desired,
        desired_since_ms: now,
        reboots: 0,
        reset: false,
        deleting: false,
        retention: None,
        undeleted_on: None,
        restarts: Restarts::default(),
        operation: None,
        migration_failed_ms: 0,
        stopping_since_ms: 0,
        home: None,
        restart_if_shut_down_until_ms: 0,
        pool: None,
        disks_created: false,
        copies: Copies::default(),
        macs,
        addresses: Vec::new(),
        seeded,
        changes: 0,
        rollback: None,
        restore: None,
        origin: None,
        cloned: false,
        adopted: false,
        restored: false,
        expiry_on_hold: false,
        first_name: None,
        rebuilt_from: None,
        pending_rebuild: None,
        group: None,
        schedule: None,
        remote: None,
        placement_failure: None,
        created_wall_ms: wall,
        revision: Revision::ZERO,
    };
    project::check_vm_quota(state, &vm)?;
    ensure_pool_capacity_for_vm(state, &vm)?;
    network::assign(draft, &mut vm, undeleted.map_or(Previous::None, Previous::Row))?;
    let opened = operation::open(draft, operation, kind, &vm)?;
    draft.put(Vm { operation: Some(operation), ..vm });
    draft.add_effect(Effect::BeginOperation(Box::new(opened)));
    draft.reply_operation(operation);
    draft.reply_object("vm", id);
    Ok(())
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

/// Refuses a VM that is busy, or is a passive copy.
pub(crate) fn ensure_idle(vm: &Vm) -> Result<(), Rejected> {
    remote::ensure_active(vm)?;
    ensure_no_operation(vm)
}

/// Refuses while the VM has an unfinished operation, or a restore that is stuck.
pub(crate) fn ensure_no_operation(vm: &Vm) -> Result<(), Rejected> {
    if let Some(restore) = vm.restore.as_ref().filter(|_| vm.operation.is_none()) {
        let (name, operation) = (&vm.name, restore.operation);
        let message =
            format!("VM {name} is not restored yet; retry or abandon operation {operation}");
        return Err(Rejected::new(Reason::VmBusy, message));
    }
    let Some(operation) = vm.operation else { return Ok(()) };
    let message =
        format!("VM {} is busy with operation {operation}; wait for it or cancel it", vm.name);
    Err(Rejected::new(Reason::VmBusy, message))
}

/// Refuses while a rollback is not finished. It can outlast its operation.
pub(crate) fn ensure_no_rollback(vm: &Vm) -> Result<(), Rejected> {
    if vm.rollback.is_none() {
        return Ok(());
    }
    let message = format!(
        "VM {} is not back at its snapshot yet; retry that operation, or wait for it",
        vm.name
    );
    Err(Rejected::new(Reason::VmBusy, message))
}

/// Refuses while the VM's disks are being moved. A move can outlast its operation: after `vm stop --force` has ended
/// the operation, the host finishes the move if it may have pivoted to the copy already.
pub(crate) fn ensure_no_disk_move(state: &State, vm: &Vm) -> Result<(), Rejected> {
    let volume_moves = || state.volumes_of(vm.id).any(|volume| volume.copies.moving.is_some());
    if vm.copies.moving.is_none() && !volume_moves() {
        return Ok(());
    }
    let message = format!("the disks of VM {} are still being moved; try again later", vm.name);
    Err(Rejected::new(Reason::VmBusy, message))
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
    if kind != Kind::Kill {
        ensure_idle(&vm)?;
    }
    if kind == Kind::Pause
        && let Some(host) = draft.state().host_of(&vm)
    {
        host.require(Capability::Pause)?;
        vm_group::ensure_not_replaceable(draft.state(), &vm)?;
    }
    if matches!(kind, Kind::Stop | Kind::Kill) {
        ensure_stoppable(draft.state(), &vm)?;
    }
    if kind == Kind::Start {
        ensure_machine_exists(draft.state(), &vm)?;
        draft.add_effect(Effect::RetryInstance(id));
    }
    set_desired_state(draft, vm, operation, kind, |vm| vm.desired = desired)
}

fn reboot(
    draft: &mut Draft,
    id: VmId,
    force: bool,
    operation: OperationId,
) -> Result<(), Rejected> {
    let mut vm = find_vm(draft, id, None)?;
    if !force {
        ensure_idle(&vm)?;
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
    draft.put(vm);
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
