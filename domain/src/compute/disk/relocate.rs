//! Moves of disks between pools and hosts. The guest keeps running. [`Copies`] describes the steps.

use std::sync::Arc;

use super::{Copies, CopyLocation, CopyReport, DiskMove, DiskOwner, DiskPlace, OwnsDisks};
use crate::{
    Draft, State,
    conflicts::Act,
    host::Capability,
    id::{HostId, OperationId},
    name::Name,
    operation::{self, Kind, Operation, Status, Subject},
    pool,
    reconcile::Effect,
    rejected::{Reason, Rejected},
    vm::{self, Vm},
    volume::Volume,
};

/// The host that moves disks which a VM uses, and the location of their new copy.
pub(crate) fn move_destination(
    state: &State,
    vm: &Vm,
    pool: Option<Name>,
    copy: u64,
) -> Result<(HostId, CopyLocation), Rejected> {
    state.ensure_allowed(vm, Act::MoveDisks)?;
    let refuse = |reason: &str| {
        let message = format!("the disks of VM {} cannot be moved: {reason}", vm.name);
        Rejected::new(Reason::VmState, message)
    };
    let instance = state.instance_of(vm.id).ok_or_else(|| refuse("it has no host yet"))?;
    let host = state.hosts.get(&instance.host).filter(|host| host.is_reachable());
    let host = host.ok_or_else(|| refuse("its host is unreachable; try again when it is back"))?;
    host.require(Capability::Disks)?;
    if instance.is_freshly_adopted() {
        return Err(refuse("it was not started since it was adopted; start or reboot it first"));
    }
    if !instance.phase.has_disks() {
        return Err(refuse("they are still being prepared; try again later"));
    }
    let is_detaching =
        |row: &&Arc<Volume>| row.attached.is_some_and(|it| it.detach_change.is_some());
    if let Some(volume) = state.volumes_of(vm.id).find(is_detaching) {
        return Err(refuse(&format!(
            "the guest has not released volume {}; unmount it in the guest, or stop the VM",
            volume.name
        )));
    }
    if let Some(reason) = instance.failure.as_ref().filter(|_| instance.changes < vm.changes) {
        // The copy would be blocked behind that change.
        return Err(refuse(&format!("an earlier disk change keeps failing: {reason}")));
    }
    if vm.spec.restarts_from_replica()
        && state.volumes_of(vm.id).any(|it| state.can_replicate_volume(it))
    {
        return Err(refuse(
            "the VM restarts from its replica, which needs its disks and volumes on its host; set its failover to \
             stay while you move all of them",
        ));
    }
    let place = match &pool {
        None if vm.spec.failover.is_enabled() => {
            return Err(refuse(
                "the VM fails over to other hosts, which needs its disks in a pool; set its failover to stay \
                 first",
            ));
        }
        None => DiskPlace::Host(host.id),
        Some(pool) => DiskPlace::Pool(*host.pools().get(pool).ok_or_else(|| {
            let message = format!(
                "VM {} is on host {}, which does not have pool {pool}; migrate the VM to a host that has it first",
                vm.name, host.name
            );
            Rejected::new(Reason::HostUnfit, message)
        })?),
    };
    vm::ensure_disks_allowed(state, vm, place)?;
    Ok((host.id, CopyLocation { place, pool, copy }))
}

/// Begins a move if the destination has enough space. `fits_host` checks that for a host, with the row's new copies,
/// and `open` creates the operation.
pub(crate) fn begin_move(
    draft: &mut Draft,
    row: &impl OwnsDisks,
    moving: DiskMove,
    fits_host: impl FnOnce(&State, Copies) -> Result<(), Rejected>,
    open: impl FnOnce(&Draft) -> Result<Operation, Rejected>,
) -> Result<(), Rejected> {
    let copies = row.copies().with_move(moving.clone());
    match moving.to.files(row.owner()).pool {
        Some((name, id)) => {
            pool::ensure_pool_capacity(draft.state(), &name, Some(id), row.size_mib())?
        }
        None => fits_host(draft.state(), copies.clone())?,
    }
    let state = draft.state();
    if let Some(host) =
        state.hosts.get(&moving.host).filter(|_| moving.encrypts || row.key().is_some())
    {
        host.require(Capability::Encryption)?;
        // The host's allocation counts these disks only once.
        let is_beside = row.current_location(state).is_some_and(|it| it.place == moving.to.place);
        if is_beside && moving.to.pool.is_none() && state.lacks_free_space(host, row.size_mib()) {
            let message =
                format!("host {} lacks the space for a second copy of the disks", host.name);
            return Err(Rejected::new(Reason::HostUnfit, message));
        }
    }
    let opened = open(draft)?;
    row.put_copies(draft, copies);
    reallocate(draft, row.owner());
    draft.add_effect(Effect::BeginOperation(Box::new(opened)));
    draft.reply_operation(moving.operation);
    Ok(())
}

/// Updates the host capacity allocated to a VM's instance. A volume's allocation is derived from its row.
fn reallocate(draft: &mut Draft, owner: DiskOwner) {
    if let DiskOwner::Vm(vm) = owner {
        draft.add_effect(Effect::SpecChanged(vm));
    }
}

/// Sends the new locations to the host of the VM that uses the disks. The instance gets a new fence, so that delayed
/// driver calls with the old locations are refused.
fn notify_host(draft: &mut Draft, row: &dyn OwnsDisks) {
    if let Some(vm) = row.used_by() {
        draft.add_effect(Effect::Reconfigure(vm, None));
    }
}

/// Records a host's progress with a copy. A report about a cancelled copy is ignored.
pub(crate) fn copy_progress(
    draft: &mut Draft,
    owner: DiskOwner,
    copy: u64,
    copy_progress: CopyReport,
) {
    let Some(row) = draft.state().disk_owner(owner) else { return };
    let Some(moving) = row.copies().move_to(copy).cloned() else { return };
    if copy_progress == CopyReport::Complete {
        row.put_moved(
            draft,
            moving.to,
            row.copies().after_move(row.current_location(draft.state())),
        );
        reallocate(draft, owner);
        notify_host(draft, &*row);
    } else if row.used_by().is_some() {
        let copies = row.copies().with_progress(&copy_progress);
        if copies != *row.copies() {
            row.put_copies(draft, copies);
            notify_host(draft, &*row);
        }
    }
    operation::copy_progress(draft, moving.operation, copy_progress);
}

/// The rows whose disks an operation can be moving.
fn owners_moved_by(state: &State, operation: &Operation) -> Vec<DiskOwner> {
    match operation.subject {
        Subject::Volume { id, .. } => vec![DiskOwner::Volume(id)],
        Subject::Vm { id, .. } => {
            state.volumes_of(id).map(|row| row.owner()).chain([DiskOwner::Vm(id)]).collect()
        }
        Subject::Host { .. }
        | Subject::Cluster
        | Subject::Alerts { .. }
        | Subject::Vms { .. }
        | Subject::Backup { .. }
        | Subject::Store { .. } => Vec::new(),
    }
}

fn move_of(state: &State, owner: DiskOwner) -> Option<DiskMove> {
    state.disk_owner(owner)?.copies().moving.clone()
}

/// Whether an operation is a move whose copy is in use already, or may be.
pub(crate) fn is_irreversible(state: &State, operation: &Operation) -> bool {
    let may_pivot = |owner| {
        move_of(state, owner).is_some_and(|it| it.operation == operation.id && it.may_pivot)
    };
    operation.kind == Kind::Move
        && (operation.changes > 0 || owners_moved_by(state, operation).into_iter().any(may_pivot))
}

/// Cancels the move of an operation that has ended. If the copy may be in use already, its host finishes the move
/// instead.
pub(crate) fn move_ended(draft: &mut Draft, ended: &Operation) {
    for owner in owners_moved_by(draft.state(), ended) {
        if let Some(row) = draft.state().disk_owner(owner)
            && let Some(copies) = row.copies().after_cancel(ended.id)
        {
            row.put_copies(draft, copies);
            notify_host(draft, &*row);
        }
    }
}

/// Makes all moves irreversible when the cluster continues from an earlier state. They may have finished since, and
/// only the files show that.
pub(crate) fn assume_pivoted(draft: &mut Draft) {
    for owner in draft.state().indexes.file_work.moves().collect::<Vec<_>>() {
        if let Some(row) = draft.state().disk_owner(owner)
            && let Some(copies) = row.copies().assume_pivoted()
        {
            row.put_copies(draft, copies);
        }
    }
}

/// Rolls back the moves of a host that has become unreachable.
pub(crate) fn host_lost(draft: &mut Draft, host: HostId) {
    let state = draft.state();
    let moves = state.indexes.file_work.moves().filter_map(|owner| move_of(state, owner));
    let lost = moves.filter(|it| it.host == host && !it.may_pivot).map(|it| it.operation);
    for operation in lost.collect::<Vec<OperationId>>() {
        let reason = "the host that copied the disks was lost; move them again".to_owned();
        operation::end(draft, operation, Status::RolledBack, reason);
    }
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
