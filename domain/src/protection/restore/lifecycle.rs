//! Finishes a restore, or undoes it. The status of its operation says which:
//!
//! - unfinished: the host works on it
//! - stuck: the VM stays as it is until a user retries or abandons the operation
//! - rolled back: the restore is undone, unless it is [on hold](Restore::on_hold)

use std::sync::Arc;

use super::{Mode, Restore, is_writable};
use crate::{
    Draft, Fence, State, backup, backup_store,
    disk::{self, Layer, Rollback},
    host::{Capability, Capacity, Host},
    id::{OperationId, VmId},
    instance::Phase,
    limit,
    operation::{self, Operation, Status},
    reconcile::Effect,
    rejected::{Reason, Rejected},
    snapshot::{self, Snapshot},
    vm::{self, Desired, Vm},
    volume::{self, Attachment, Volume},
};

/// The volumes that the VM gets when its restore is done.
fn pending_volumes(state: &State, vm: VmId) -> Vec<Arc<Volume>> {
    let is_pending = |row: &&Arc<Volume>| row.attached.is_some_and(Attachment::awaits_restore);
    state.volumes_of(vm).filter(is_pending).cloned().collect()
}

/// Returns why a VM cannot be restored or received on a host, as a phrase for a placement summary.
pub(crate) fn host_refusal(state: &State, vm: &Vm, host: &Host) -> Option<String> {
    if !vm.is_receiving_disks() {
        return None;
    }
    if !host.supports(Capability::Backup) {
        return Some("unable to restore backups".to_owned());
    }
    let mut needed = vm.required_capacity();
    for volume in pending_volumes(state, vm.id).iter().filter(|volume| volume.place.is_none()) {
        match &volume.pool {
            Some(pool) if !host.pools().contains_key(pool) => {
                return Some(format!("without pool {pool}"));
            }
            Some(_) => {}
            None => needed.disk_mib += u64::from(volume.size_mib),
        }
    }
    let disk = Capacity { disk_mib: needed.disk_mib, ..Capacity::default() };
    let used = Capacity { disk_mib: state.allocated_on(host.id).disk_mib, ..Capacity::default() };
    let is_short =
        state.instance_of(vm.id).is_none() && disk.shortage(host.allocatable(), used).is_some();
    is_short.then(|| "without enough disk for the VM's volumes".to_owned())
}

/// Records that the host has written all disks.
pub(super) fn done(
    draft: &mut Draft,
    id: VmId,
    operation: OperationId,
    fence: Fence,
) -> Result<(), Rejected> {
    let (state, vm) = (draft.state(), vm::find_vm(draft, id, None)?);
    let restore = vm.restore.as_deref().filter(|restore| restore.operation == operation);
    let instance = state.instance_of(id).filter(|instance| instance.fence == fence);
    let is_current = restore.zip(instance).is_some_and(|(restore, instance)| {
        state.is_restoring(restore) && is_writable(state, &vm, instance, restore)
    });
    if !is_current {
        return Err(Rejected::new(Reason::Fenced, "the restore has ended, or must be repeated"));
    }
    finish(draft, &vm);
    draft.add_effect(Effect::ExtendDeadline(operation));
    Ok(())
}

/// Gives the restored disks to the guest.
fn finish(draft: &mut Draft, vm: &Vm) {
    for row in pending_volumes(draft.state(), vm.id) {
        let attached = row.attached.map(|it| Attachment { change: vm.changes + 1, ..it });
        draft.put(Volume { attached, created: true, ..Volume::clone(&row) });
    }
    draft.put(Vm { restore: None, ..vm.clone() });
    // The new fence also refuses a late request to write the disks.
    draft.add_effect(Effect::Reconfigure(vm.id, None));
}

/// Ends the operation of a restore that has failed. A new VM keeps what was written, for a retry. Any other VM gets back
/// to work at once.
pub(crate) fn failed(draft: &mut Draft, operation: &Operation, message: String) {
    let vm = operation.vm().and_then(|vm| draft.state().vms.get(&vm));
    let restore = vm.and_then(|vm| vm.restore.as_deref());
    let is_undone = restore.is_some_and(|restore| restore.mode != Mode::NewVm);
    let status = if is_undone { Status::RolledBack } else { Status::Stuck };
    operation::end(draft, operation.id, status, message);
}

/// Holds all restores after the cluster's state was restored or recovered. A restore may have finished in the lost
/// part of the log, and repeating it would overwrite what the guest has written since. Also ends uploads and
/// the jobs of stores.
pub(crate) fn hold_all(draft: &mut Draft) {
    backup::fail_uploads(draft);
    backup_store::cancel_jobs(draft);
    let vms: Vec<_> = draft.state().restores().map(|(vm, it)| (vm.clone(), it.operation)).collect();
    for (vm, operation) in vms {
        set_on_hold(draft, &vm, true);
        if draft.state().operations.get(&operation).is_some_and(|it| !it.status.is_final()) {
            let message = "the cluster was restored, so this restore may have finished since; retry it to overwrite \
                           the disks again, or abandon it to keep them as they are";
            operation::end(draft, operation, Status::Stuck, message.to_owned());
        }
    }
}

fn set_on_hold(draft: &mut Draft, vm: &Vm, on_hold: bool) {
    let restore = vm.restore.as_deref().map(|it| Box::new(Restore { on_hold, ..it.clone() }));
    draft.put(Vm { restore, ..vm.clone() });
}

/// Advances a VM's restore as far as the state allows.
pub(crate) fn reconcile(draft: &mut Draft, id: VmId) {
    let state = draft.state();
    let Some(vm) = state.vms.get(&id).cloned() else { return };
    let Some(restore) = vm.restore.as_deref() else { return };
    let operation = state.operations.get(&restore.operation).cloned();
    let instance = state.instance_of(id);
    let status = operation.as_ref().map_or(Status::RolledBack, |operation| operation.status);
    // A guest that runs on the disks of a held restore shows that the restore has finished, or has never begun.
    let is_in_use = restore.mode != Mode::Attach
        && instance.is_some_and(|it| it.phase == Phase::Running && !it.inherited);
    let may_have_new_data = restore.on_hold && restore.mode != Mode::Attach && instance.is_some();
    if restore.on_hold && !status.is_final() {
        set_on_hold(draft, &vm, false);
    } else if may_have_new_data && status == Status::RolledBack && !vm.deleting {
        // The disks may also be half written, so the guest waits for a user to start it.
        let _ = place_volumes(draft, &vm);
        finish(draft, &Vm { desired: Desired::Stopped, ..Vm::clone(&vm) });
    } else if vm.deleting || status == Status::RolledBack {
        undo(draft, &vm, restore);
    } else if status == Status::Stuck && is_in_use {
        finish(draft, &vm);
        // A retry would find nothing left to do, and report success for disks that may never have been restored.
        if let Some(stuck) = operation.filter(|_| restore.mode != Mode::NewVm) {
            let message = "the guest is running, so its disks stay as they are; restore again if they are wrong";
            let (status, message) = (Status::RolledBack, message.to_owned());
            draft.put(Operation { status, message, ..Operation::clone(&stuck) });
        }
    } else if let Some(operation) = operation.filter(|_| !status.is_final())
        && instance.is_some_and(|instance| instance.phase.has_disks())
        && let Err(refusal) = place_volumes(draft, &vm)
    {
        failed(draft, &operation, refusal.message);
    }
}

/// Chooses the place of a new VM's volumes, once it is certain on which host the VM stays.
fn place_volumes(draft: &mut Draft, vm: &Vm) -> Result<(), Rejected> {
    let Some(host) = draft.state().host_of(vm).cloned() else { return Ok(()) };
    for row in pending_volumes(draft.state(), vm.id).iter().filter(|row| row.place.is_none()) {
        let placed = volume::placed_for(draft.state(), row, vm, &host)?;
        draft.put(placed);
    }
    Ok(())
}

fn undo(draft: &mut Draft, vm: &Vm, restore: &Restore) {
    pending_volumes(draft.state(), vm.id).iter().for_each(|row| volume::mark_deleting(draft, row));
    draft.put(Vm { restore: None, ..vm.clone() });
    match &restore.mode {
        Mode::NewVm => draft.state().spare(vm.id).into_iter().for_each(|it| vm::discard(draft, it)),
        Mode::Attach => {}
        Mode::InPlace(name) => {
            let Some(kept) = draft.state().snapshots.get(&(vm.id, name.clone())).cloned() else {
                return;
            };
            // The host writes nothing before the snapshot is taken.
            if !kept.taken {
                snapshot::remove(draft, &kept);
                return disk::request_change(draft, vm.id, None);
            }
            let until_ms = draft.state().now_ms + limit::REPLACED_DISKS_RETENTION_MS;
            draft.put(Snapshot { until_ms, ..Snapshot::clone(&kept) });
            let layer = Layer::for_revision(draft.revision());
            let rollback = Rollback { layer, to: kept.layer, image: None };
            disk::request_change(draft, vm.id, Some(rollback));
        }
    }
}

/// Refuses while the VM has a restore whose operation is stuck.
pub(crate) fn ensure_not_stuck(vm: &Vm) -> Result<(), Rejected> {
    let Some(restore) = vm.restore.as_ref().filter(|_| vm.operation.is_none()) else {
        return Ok(());
    };
    let (name, operation) = (&vm.name, restore.operation);
    let message = format!("VM {name} is not restored yet; retry or abandon operation {operation}");
    Err(Rejected::new(Reason::VmBusy, message))
}
