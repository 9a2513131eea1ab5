//! Moving volumes to other pools, and back to hosts. A move can encrypt them.

use std::sync::Arc;

use super::{
    Volume,
    decide::{ensure_fits, ensure_not_memory, ensure_writable, find_volume, pool_problem},
};
use crate::{
    Draft, State,
    conflicts::Act,
    disk::{self, CopyLocation, CopyReport, DiskMove, DiskPlace},
    host::{Capability, Host},
    id::{HostId, OperationId, VolumeId},
    name::Name,
    operation, pool, project,
    reconcile::Effect,
    rejected::{Reason, Rejected, Violation},
    vm,
};

/// Starts moving a volume. Its VM's host copies the files; without a VM, any host that sees both locations does.
pub(super) fn begin(
    draft: &mut Draft,
    id: VolumeId,
    pool: Option<Name>,
    encrypt: bool,
    operation: OperationId,
) -> Result<(), Rejected> {
    let old = find_volume(draft.state(), id, None)?;
    ensure_writable(&old)?;
    let state = draft.state();
    state.ensure_user_known(&old)?;
    if state.is_memory_in_use(&old) {
        ensure_not_memory(state, &old)?;
    }

    let offers = project::offers_for_caller(draft, &old.project)?;
    let encrypts = encrypt && !old.encrypt;
    let problem = match &pool {
        _ if pool == old.pool => (!encrypts).then(|| already_there_message(&old)),
        Some(pool) => pool_problem(state, offers, &old.project, pool),
        None => None,
    };
    refuse_pool(problem)?;
    if encrypts {
        state.check_encryption(&old.project, "encrypt", true)?;
    }
    let new = Volume { encrypt: encrypt || old.encrypt, ..Volume::clone(&old) };
    let Some(location) = old.location() else { return set_pool(draft, &new, pool) };
    let vm = old.attached.map(|attached| vm::find_vm(draft, attached.vm, None)).transpose()?;
    if let Some(vm) = vm.as_ref().filter(|_| encrypts) {
        state.ensure_allowed(vm, Act::Encrypt)?;
    }
    let copy = draft.revision().as_u64();
    let (host, to) = match &vm {
        Some(vm) => disk::move_destination(state, vm, pool, copy)?,
        None => choose_destination(state, &new, pool, copy)?,
    };
    if !encrypts && location.place == to.place {
        refuse_pool(Some(format!("{}: that pool has two names", already_there_message(&old))))?;
    }
    let fits = |state: &State, copies| {
        let new = Volume { copies, ..Volume::clone(&old) };
        state.hosts.get(&host).map_or(Ok(()), |host| ensure_fits(state, host, &old, &new))
    };
    let open = |draft: &Draft| match &vm {
        Some(vm) => operation::open_vm_disk_move(draft, operation, vm),
        None => operation::open_volume_move(draft, operation, &old),
    };
    disk::begin_move(
        draft,
        &*old,
        DiskMove { operation, host, to, may_pivot: false, encrypts },
        fits,
        open,
    )?;
    draft.reply_object("volume", id);
    Ok(())
}

/// The refusal of a command for a volume that is being moved.
pub(super) fn moving_error(state: &State, volume: &Volume, moving: &DiskMove) -> Rejected {
    let host = state.hosts.get(&moving.host);
    let message = match host.filter(|host| moving.may_pivot && !host.is_reachable()) {
        Some(host) => format!(
            "volume {} was being moved when host {host} was lost; it can be used again once the host is back, or removed \
             with `novacron host remove {host}`",
            volume.name,
            host = host.name
        ),
        None => format!(
            "volume {} is being moved by operation {}; wait for it or cancel it",
            volume.name, moving.operation
        ),
    };
    Rejected::new(Reason::VolumeInUse, message)
}

/// Ends an irreversible move, so that the volume can be deleted with all its copies. Refuses if the move can still be
/// cancelled: the user must do that first.
pub(super) fn end_move_for_deletion(draft: &mut Draft, volume: &Volume) -> Result<(), Rejected> {
    let Some(moving) = &volume.copies.moving else { return Ok(()) };
    if !moving.may_pivot {
        return Err(moving_error(draft.state(), volume, moving));
    }
    draft.add_effect(Effect::VolumeCopied(moving.operation, CopyReport::Complete));
    Ok(())
}

fn already_there_message(volume: &Volume) -> String {
    match &volume.pool {
        Some(pool) => format!("volume {} is in pool {pool} already", volume.name),
        None => format!("volume {} is not in a pool", volume.name),
    }
}

fn refuse_pool(problem: Option<String>) -> Result<(), Rejected> {
    Rejected::check_violations(
        problem.map(|problem| Violation::new("pool", problem)).into_iter().collect(),
    )
}

/// Changes the pool of a volume that has no files yet. Nothing is copied.
fn set_pool(draft: &mut Draft, old: &Volume, pool: Option<Name>) -> Result<(), Rejected> {
    if let Some(pool) = pool.as_ref().filter(|_| pool != old.pool) {
        pool::ensure_pool_capacity(draft.state(), pool, None, old.size_mib.into())?;
    }
    draft.put(Volume { pool, ..old.clone() });
    draft.reply_object("volume", old.id);
    Ok(())
}

/// Chooses the copying host and the destination for a volume that is not attached.
fn choose_destination(
    state: &State,
    old: &Volume,
    pool: Option<Name>,
    copy: u64,
) -> Result<(HostId, CopyLocation), Rejected> {
    let Some(pool) = pool else {
        let message = format!(
            "volume {} is not attached, so it has no host to move to; attach it first",
            old.name
        );
        return Err(Rejected::new(Reason::VmState, message));
    };
    let capable = |host: &&Arc<Host>| {
        host.is_reachable() && host.supports(Capability::Disks) && old.host_refusal(host).is_none()
    };
    let mut hosts = state.hosts.values().filter(capable);
    let found = hosts.find_map(|host| Some((host.id, *host.pools().get(&pool)?)));
    let (host, id) = found.ok_or_else(|| {
        let message = format!(
            "no reachable host has both pool {pool} and the files of volume {}; see `novacron pool list`",
            old.name
        );
        Rejected::new(Reason::HostUnfit, message)
    })?;
    Ok((host, CopyLocation { place: DiskPlace::Pool(id), pool: Some(pool), copy }))
}
