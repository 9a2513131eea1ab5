//! Handlers of volume commands.

use std::sync::Arc;

use super::{Attachment, Volume, VolumeCommand, deletion::delete, relocate, retention};
use crate::{
    Draft, Feature, Revision, State,
    conflicts::Act,
    disk::{self, DiskPlace, Layer},
    host::{Capability, Host},
    id::{OperationId, VmId, VolumeId},
    limit,
    name::Name,
    operation::{self, Kind},
    pool,
    project::{self, Offers},
    reconcile::Effect,
    rejected::{Reason, Rejected, Violation},
    released,
    vm::{self, Vm},
};

pub(super) fn decide(draft: &mut Draft, command: VolumeCommand) -> Result<(), Rejected> {
    match command {
        VolumeCommand::Create {
            volume,
            project,
            name,
            size_mib,
            pool,
            delete_with_vm,
            encrypt,
        } => {
            let new = Volume::new(draft, volume, project, name, size_mib);
            create(draft, Volume { pool, encrypt, delete_with_vm, ..new })
        }
        VolumeCommand::Update { volume, size_mib, delete_with_vm, etag } => {
            update(draft, volume, size_mib, delete_with_vm, etag)
        }
        VolumeCommand::Delete { volume, etag } => delete(draft, volume, etag, false),
        VolumeCommand::SoftDelete { volume, etag } => delete(draft, volume, etag, true),
        VolumeCommand::Undelete { volume, name } => retention::undelete(draft, volume, name),
        VolumeCommand::Purge { volume } => retention::purge_now(draft, volume),
        VolumeCommand::Rename { volume, name } => rename(draft, volume, name),
        VolumeCommand::Attach { volume, vm, operation } => attach(draft, volume, vm, operation),
        VolumeCommand::Detach { volume, operation } => detach(draft, volume, operation),
        VolumeCommand::Move { volume, pool, encrypt, operation } => {
            relocate::begin(draft, volume, pool, encrypt, operation)
        }
        VolumeCommand::Copied { owner, copy, copied } => {
            draft.add_effect(Effect::DisksCopied(owner, copy, copied));
            Ok(())
        }
        VolumeCommand::Removed(copies) => {
            released::protocol5::disks::copies_removed(draft, copies);
            Ok(())
        }
        VolumeCommand::RemovalFailed { vm, message } => {
            if draft.state().vms.get(&vm).is_some_and(|vm| vm.deleting) {
                draft.add_effect(Effect::StepFailed(vm, message));
            }
            Ok(())
        }
        VolumeCommand::FilesRemoved { host, fence, files } => {
            disk::files_removed(draft, host, fence, files)
        }
    }
}

pub(crate) fn create(draft: &mut Draft, volume: Volume) -> Result<(), Rejected> {
    let offers = project::offers_for_caller(draft, &volume.project)?;
    let state = draft.state();
    let mut violations = Vec::new();
    if !(1..=limit::DISK_MIB_MAX).contains(&volume.size_mib) {
        let message = format!("is {}; it must be 1 to {}", volume.size_mib, limit::DISK_MIB_MAX);
        violations.push(Violation::new("size_mib", message));
    }
    if let Some(pool) = &volume.pool {
        let problem = pool_problem(state, offers, &volume.project, pool);
        violations.extend(problem.map(|message| Violation::new("pool", message)));
    }
    Rejected::check_violations(violations)?;
    state.check_encryption(&volume.project, "encrypt", volume.encrypt)?;
    if state.volume_named(&volume.project, &volume.name).is_some() {
        return Err(Rejected::name_taken_in(&volume.project, "volume", &volume.name));
    }
    project::check_row_limit::<Volume>(
        draft,
        Some(&volume.project),
        "volumes",
        limit::VOLUMES_MAX,
    )?;
    project::check_volume_quota(state, &volume)?;
    if let Some(pool) = &volume.pool {
        pool::ensure_pool_capacity(state, pool, None, volume.size_mib.into())?;
    }
    draft.reply_object("volume", volume.id);
    draft.put(volume);
    Ok(())
}

/// Why a volume of `project` cannot use a pool.
pub(crate) fn pool_problem(
    state: &State,
    offers: Option<&Offers>,
    project: &Name,
    pool: &Name,
) -> Option<String> {
    let pool_exists = || state.hosts.values().any(|host| host.pools().contains_key(pool));
    match offers {
        Some(offers) if !offers.pools.contains(pool) => Some(format!(
            "pool {pool} is not offered to project {project}; ask an admin of the cluster"
        )),
        None if !pool_exists() => {
            Some(format!("no host has pool {pool}; see `novacron pool list`"))
        }
        Some(_) | None => None,
    }
}

fn update(
    draft: &mut Draft,
    id: VolumeId,
    size_mib: Option<u32>,
    delete_with_vm: Option<bool>,
    etag: Option<Revision>,
) -> Result<(), Rejected> {
    let old = find_volume(draft.state(), id, etag)?;
    ensure_not_memory(draft.state(), &old)?;
    let size_mib = size_mib.unwrap_or(old.size_mib);
    if !(old.size_mib..=limit::DISK_MIB_MAX).contains(&size_mib) {
        let message = format!(
            "is {size_mib}; it must be {} to {}: a volume never shrinks",
            old.size_mib,
            limit::DISK_MIB_MAX
        );
        return Rejected::check_violations(vec![Violation::new("size_mib", message)]);
    }
    if size_mib != old.size_mib {
        ensure_writable(&old)?;
    }
    let delete_with_vm = delete_with_vm.unwrap_or(old.delete_with_vm);
    let new = Volume { size_mib, delete_with_vm, ..Volume::clone(&old) };
    draft.reply_object("volume", id);
    if new == *old {
        return Ok(());
    }
    let state = draft.state();
    project::check_volume_quota(state, &new)?;
    if let Some(pool) = &new.pool
        && size_mib > old.size_mib
    {
        let id = new.pool_with_id().map(|(_, id)| id);
        pool::ensure_pool_capacity(state, pool, id, (size_mib - old.size_mib).into())?;
    }
    if let Some(DiskPlace::Host(host)) = new.place
        && let Some(host) = state.hosts.get(&host)
    {
        ensure_fits(state, host, &old, &new)?;
    }
    let grows = old.attached.filter(|_| size_mib > old.size_mib);
    if let Some(attached) = grows {
        state.ensure_allowed(&vm::find_vm(draft, attached.vm, None)?, Act::ChangeVolume)?;
        draft.add_effect(Effect::Reconfigure(attached.vm, None));
    }
    draft.put(new);
    Ok(())
}

fn rename(draft: &mut Draft, id: VolumeId, name: Name) -> Result<(), Rejected> {
    // The operation of a move stores the volume's name.
    let old = find_volume(draft.state(), id, None)?;
    draft.reply_object("volume", id);
    if old.name == name {
        return Ok(());
    }

    let state = draft.state();
    if let Some(attached) = old.attached {
        state.ensure_allowed(&vm::find_vm(draft, attached.vm, None)?, Act::Update)?;
    }
    if state.volume_named(&old.project, &name).is_some() {
        return Err(Rejected::name_taken_in(&old.project, "volume", &name));
    }

    draft.put(Volume { name, ..Volume::clone(&old) });
    Ok(())
}

/// Refuses to resize or move a volume that holds a disk of a backup.
pub(super) fn ensure_writable(volume: &Volume) -> Result<(), Rejected> {
    if !volume.read_only {
        return Ok(());
    }
    let message =
        format!("volume {} is a read-only disk of a backup; leave it as it is", volume.name);
    Err(Rejected::new(Reason::FieldImmutable, message))
}

/// Refuses to change a volume that holds a guest's memory.
pub(super) fn ensure_not_memory(state: &State, volume: &Volume) -> Result<(), Rejected> {
    let Some((vm, snapshot)) = state.snapshot_with_memory_in(volume) else { return Ok(()) };
    let message = format!(
        "volume {} holds the memory of snapshot {} of VM {}, and is deleted with that snapshot",
        volume.name, snapshot.name, vm.name
    );
    Err(Rejected::new(Reason::VolumeInUse, message))
}

fn attach(
    draft: &mut Draft,
    id: VolumeId,
    vm: VmId,
    operation: OperationId,
) -> Result<(), Rejected> {
    let old = find_volume(draft.state(), id, None)?;
    let state = draft.state();
    ensure_not_memory(state, &old)?;
    let vm = state.vms.get(&vm).filter(|vm| vm.project == old.project).map(|vm| vm.id);
    let vm = vm.ok_or_else(|| Rejected::not_found("VM", "with this id in the volume's project"))?;
    if let Some(attached) = old.attached.filter(|attached| attached.vm != vm) {
        return Err(in_use_error(state, &old, attached.vm));
    }
    let vm = vm::find_vm(draft, vm, None)?;
    state.ensure_allowed(&vm, Act::AttachVolume)?;
    let host =
        state.host_of(&vm).cloned().ok_or_else(|| Rejected::not_found("host of VM", &vm.name))?;
    let current = old.attached.filter(|_| state.has(Feature::SnapshotVolumes));
    if current.is_none() && state.volumes_of(vm.id).count() >= limit::VOLUMES_PER_VM_MAX {
        let message = format!(
            "VM {} has {} volumes, which is the limit; detach one first",
            vm.name,
            limit::VOLUMES_PER_VM_MAX
        );
        return Err(Rejected::new(Reason::LimitReached, message));
    }
    let placed = placed_for(state, &old, &vm, &host)?;
    // A volume that is being detached is missing from the snapshots taken meanwhile.
    let since = current.filter(|it| it.detach_change.is_none()).map(|it| it.since);
    let since = since.unwrap_or(Layer::for_revision(draft.revision()));
    let since = if old.read_only { Layer::NEVER } else { since };
    let change = current.map_or(vm.changes + 1, |it| it.change);
    let is_taken = || state.volumes_of(vm.id).any(|other| other.serial() == old.serial());
    let is_renumbered = current
        .map_or_else(|| state.has(Feature::GuestIdentity) && is_taken(), |it| it.is_renumbered);
    let attached =
        Some(Attachment { vm: vm.id, since, change, detach_change: None, is_renumbered });
    let opened = operation::open(draft, operation, Kind::Attach, &vm)?;
    draft.put(Volume { attached, ..placed });
    draft.add_effect(Effect::Reconfigure(vm.id, None));
    draft.add_effect(Effect::BeginOperation(Box::new(opened)));
    draft.reply_operation(operation);
    draft.reply_object("volume", id);
    Ok(())
}

/// Returns the volume with the place that it has, or gets, as a disk of this VM on this host.
pub(crate) fn placed_for(
    state: &State,
    volume: &Volume,
    vm: &Vm,
    host: &Host,
) -> Result<Volume, Rejected> {
    if volume.read_only {
        host.require(Capability::Backup)?;
    }
    if volume.encrypt {
        host.require(Capability::Encryption)?;
    }
    let place = place(state, volume, vm, host)?;
    vm::ensure_disks_allowed(state, vm, place)?;
    let placed = Volume { place: Some(place), ..volume.clone() };
    ensure_fits(state, host, volume, &placed)?;
    Ok(placed)
}

/// Where the volume is stored if it is attached to this VM on this host.
fn place(state: &State, volume: &Volume, vm: &Vm, host: &Host) -> Result<DiskPlace, Rejected> {
    let refuse = |reason: String| {
        let message = format!("VM {} cannot use volume {}: {reason}", vm.name, volume.name);
        Err(Rejected::new(Reason::HostUnfit, message))
    };
    let is_replicated = vm.spec.restarts_from_replica();
    if is_replicated && !state.can_replicate_volume(volume) {
        let volumes = released::wording(state.protocol_version, "volumes in pools");
        return refuse(format!(
            "the VM restarts from its replica, and {volumes} are not replicated; move its disks to a pool"
        ));
    }
    if is_replicated {
        host.require(Capability::ReplicaVolumes)?;
    }
    if let Some(missing) = volume.host_refusal(host) {
        let remedy = match volume.place {
            Some(DiskPlace::Host(_)) => "it is on another host; migrate the VM there first",
            Some(DiskPlace::Pool(_)) | None => "migrate the VM to a host that has its pool first",
        };
        return refuse(format!("its host is {missing}; {remedy}"));
    }
    match &volume.pool {
        Some(pool) => match (volume.place, host.pools().get(pool)) {
            (Some(place), _) => Ok(place),
            (None, Some(id)) => Ok(DiskPlace::Pool(*id)),
            (None, None) => refuse(format!("host {} does not have pool {pool}", host.name)),
        },
        None if vm.spec.failover.is_enabled() && !is_replicated => refuse(format!(
            "the volume stays on host {}, but the VM fails over if that host is lost; create the volume in a pool",
            host.name
        )),
        None => Ok(DiskPlace::Host(host.id)),
    }
}

/// Refuses a change that does not fit on the volume's host.
pub(super) fn ensure_fits(
    state: &State,
    host: &Host,
    old: &Volume,
    new: &Volume,
) -> Result<(), Rejected> {
    let allocation_of =
        |row: &Volume| row.host_allocation().map(|(_, allocation)| allocation).unwrap_or_default();
    let extra = allocation_of(new).minus(allocation_of(old));
    if extra.disk_mib == 0 {
        return Ok(());
    }
    let lacks_space = (state.has(Feature::FreeSpaceChecks)
        && state.lacks_free_space(host, extra.disk_mib))
    .then_some("disk");
    match extra.shortage(host.allocatable(), state.allocated_on(host.id)).or(lacks_space) {
        Some(shortage) => {
            let message =
                format!("host {} does not have enough free {shortage} for this volume", host.name);
            Err(Rejected::new(Reason::HostUnfit, message))
        }
        None => Ok(()),
    }
}

fn detach(draft: &mut Draft, id: VolumeId, operation: OperationId) -> Result<(), Rejected> {
    let volume = find_volume(draft.state(), id, None)?;
    let Some(attached) = volume.attached else {
        if draft.state().has(crate::Feature::IdempotentDetach) {
            draft.reply_object("volume", id);
            return Ok(());
        }
        let message = format!("volume {} is not attached to a VM", volume.name);
        return Err(Rejected::new(Reason::VmState, message));
    };
    let vm = vm::find_vm(draft, attached.vm, None)?;
    draft.state().ensure_allowed(&vm, Act::ChangeVolume)?;
    let opened = operation::open(draft, operation, Kind::Detach, &vm)?;
    let attached = Some(Attachment { detach_change: Some(vm.changes + 1), ..attached });
    draft.put(Volume { attached, ..Volume::clone(&volume) });
    draft.add_effect(Effect::Reconfigure(vm.id, None));
    draft.add_effect(Effect::BeginOperation(Box::new(opened)));
    draft.reply_operation(operation);
    draft.reply_object("volume", id);
    Ok(())
}

/// The volume, unless it is being deleted or moved, or has changed since `etag`.
pub(super) fn find_volume(
    state: &State,
    id: VolumeId,
    etag: Option<Revision>,
) -> Result<Arc<Volume>, Rejected> {
    let volume = find_volume_even_if_moving(state, id, etag)?;
    match &volume.copies.moving {
        Some(moving) => Err(relocate::moving_error(state, &volume, moving)),
        None => Ok(volume),
    }
}

pub(super) fn find_volume_even_if_moving(
    state: &State,
    id: VolumeId,
    etag: Option<Revision>,
) -> Result<Arc<Volume>, Rejected> {
    let volume = state.volumes.get(&id).filter(|row| !row.deleting);
    let volume = volume.ok_or_else(|| Rejected::not_found("volume", id))?;
    Rejected::check_etag("volume", &volume.name, volume.revision, etag)?;

    // It may have got its files in the lost part of the log.
    if volume.place.is_none() && volume.revision.epoch() < state.epoch {
        state.ensure_all_compared()?;
    }
    Ok(volume.clone())
}

/// The refusal of a command that needs a detached volume.
pub(super) fn in_use_error(state: &State, volume: &Volume, vm: VmId) -> Rejected {
    let vm = state.vms.get(&vm).map_or_else(Name::first, |vm| vm.name.clone());
    let message = format!("volume {} is attached to VM {vm}; detach it first", volume.name);
    Rejected::new(Reason::VolumeInUse, message)
}
