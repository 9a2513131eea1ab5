//! The deletion of a volume. Its row stays until hosts have removed all its files.

use super::{
    Volume,
    decide::{ensure_not_memory, find_volume_even_if_moving, in_use_error},
    relocate, retention,
};
use crate::{
    Draft, Feature, Revision,
    disk::{Copies, DiskOwner},
    id::{VmId, VolumeId},
    name::Name,
    rejected::Rejected,
    table::Resource,
};

/// Deletes a volume, unless a VM has it or a move of it can still be cancelled. `retain` is whether to keep its files.
pub(super) fn delete(
    draft: &mut Draft,
    id: VolumeId,
    etag: Option<Revision>,
    retain: bool,
) -> Result<(), Rejected> {
    let volume = find_volume_even_if_moving(draft.state(), id, etag)?;
    if let Some(attached) = volume.attached {
        return Err(in_use_error(draft.state(), &volume, attached.vm));
    }
    ensure_not_memory(draft.state(), &volume)?;
    draft.state().ensure_user_known(&volume)?;
    relocate::end_move_for_deletion(draft, &volume)?;

    let retention = if retain { retention::begin(draft, &volume) } else { None };
    mark_deleting(draft, &Volume { retention, ..Volume::clone(&volume) });
    draft.reply_object("volume", id);
    Ok(())
}

/// Frees the volumes of a deleted VM, or deletes them if they were to be deleted with it.
pub(crate) fn vm_deleted(draft: &mut Draft, vm: VmId) {
    let volumes: Vec<_> = draft.state().volumes_of(vm).cloned().collect();
    for row in volumes {
        // A user who detaches a volume wants to keep it.
        let is_detaching = row.attached.is_some_and(|attached| attached.detach_change.is_some());
        let is_kept = is_detaching && draft.state().has(Feature::KeptDetachingVolumes);
        if draft.state().is_deleted_with_vm(&row) && !is_kept {
            mark_deleting(draft, &row);
        } else {
            draft.put(Volume { attached: None, ..Volume::clone(&row) });
        }
    }
}

/// Marks a volume for removal by a host. A volume without files is deleted at once.
pub(crate) fn mark_deleting(draft: &mut Draft, volume: &Volume) {
    match volume.place {
        None => draft.delete::<Volume>(volume.id),
        Some(_) => {
            let volume = volume.without_second_copy();
            let copies = volume.copies.without_move();
            draft.put(Volume { deleting: true, attached: None, copies, ..volume });
        }
    }
}

/// Records which files of a deleted volume still exist. The row is deleted with the last of them.
pub(crate) fn continue_deletion(
    draft: &mut Draft,
    id: VolumeId,
    copies: Copies,
    has_current: bool,
) {
    let Some(old) = draft.state().volumes.get(&id).cloned() else { return };
    let new = Volume { place: old.place.filter(|_| has_current), copies, ..Volume::clone(&old) };
    put_or_delete(draft, new);
}

/// Stores a deleted volume, or deletes its row if it has no files and nothing to wait for.
pub(super) fn put_or_delete(draft: &mut Draft, volume: Volume) {
    let state = draft.state();
    let is_waiting = volume.retention.is_some_and(|retention| retention.until_ms > state.now_ms);

    if !volume.has_files() && !is_waiting {
        draft.delete::<Volume>(volume.id);
    } else if state.volumes.get(&volume.id).is_none_or(|old| **old != volume) {
        draft.put(volume);
    }
}

/// Takes the deleted volumes out of a deleted project, without purging them.
pub(crate) fn forget_project(draft: &mut Draft, project: &Name) {
    if !draft.state().has(Feature::OrphanedVolumes) {
        return;
    }

    for row in draft.state().volumes_with_retention(project).cloned().collect::<Vec<_>>() {
        if !row.project_deleted {
            draft.put(Volume { project_deleted: true, ..Volume::clone(&row) });
        }
    }

    for owner in draft.state().indexes.file_work.removals().collect::<Vec<_>>() {
        if let DiskOwner::Volume(id) = owner
            && let Some(row) = draft.state().volumes.get(&id).cloned()
            && row.project() == Some(project)
        {
            draft.put(Volume { project_deleted: true, ..Volume::clone(&row) });
        }
    }
}

/// Removes the row of a lost volume and leaves its files, since a restored volume takes its id in the same entry.
pub(crate) fn vacate(draft: &mut Draft, id: VolumeId) {
    draft.delete::<Volume>(id);
}
