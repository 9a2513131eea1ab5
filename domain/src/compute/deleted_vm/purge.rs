//! Purging: hosts remove a deleted VM's files like all other unused copies.

use std::sync::Arc;

use super::{DeletedVm, Stage};
use crate::{
    Draft, Feature,
    disk::{CopyLocation, DiskOwner, DiskPlace},
    id::{HostId, ImageId},
    limit,
    name::Name,
    table::Resource,
    volume,
};

/// Lists all files for removal. The row stays at least until the lease time `until_ms`.
pub(super) fn purge(draft: &mut Draft, row: &DeletedVm, until_ms: u64) {
    let (vm, copy) = (&row.vm, row.vm.copies.current);
    let on_host = CopyLocation { place: DiskPlace::Host(row.host), pool: None, copy };
    let in_pool = vm.pool.map(DiskPlace::Pool);
    let in_pool = in_pool.map(|place| CopyLocation { place, pool: vm.spec.pool.clone(), copy });
    let own = in_pool.into_iter().chain([on_host]).map(|copy| (DiskOwner::Vm(vm.id), copy));
    let volumes = row.volumes.iter();
    let volumes = volumes.filter_map(|it| Some((DiskOwner::Volume(it.id), it.location()?)));
    draft.put(DeletedVm {
        stage: Stage::Purged,
        snapshots: Vec::new(),
        attachments: Vec::new(),
        removals: row.removals.iter().cloned().chain(own).chain(volumes).collect(),
        until_ms,
        ..row.clone()
    });
}

/// Purges a row that can no longer be undeleted. If it is on hold, its files may be in use and are left where they are.
fn abandon(draft: &mut Draft, row: &DeletedVm) {
    match row.stage {
        Stage::Retained => purge(draft, row, 0),
        Stage::OnHold => draft.delete::<DeletedVm>(row.key()),
        Stage::Purged => {}
    }
}

/// Drops the removals for which `is_removed` returns true. A purged row is deleted with the last one.
fn drop_removals(
    draft: &mut Draft,
    row: &DeletedVm,
    is_removed: impl Fn(DiskOwner, &CopyLocation) -> bool,
) {
    let mut removals = row.removals.clone();
    removals.retain(|(owner, location)| !is_removed(*owner, location));
    if row.stage == Stage::Purged && removals.is_empty() && row.until_ms <= draft.state().now_ms {
        draft.delete::<DeletedVm>(row.key());
    } else if removals != row.removals {
        draft.put(DeletedVm { removals, ..row.clone() });
    }
}

/// Records that copies were removed, if a deleted VM owns them.
pub(crate) fn copy_removed(
    draft: &mut Draft,
    owner: DiskOwner,
    is_removed: impl Fn(&CopyLocation) -> bool,
) {
    let state = draft.state();
    let id = match owner {
        DiskOwner::Vm(id) => Some(id),
        DiskOwner::Volume(id) => state.indexes.deleted_vms.by_volume.get(&id).copied(),
    };
    if let Some(row) = id.and_then(|id| state.deleted_vms.get(&id)).cloned() {
        drop_removals(draft, &row, |other, location| other == owner && is_removed(location));
    }
}

/// Purges the VMs and volumes whose day is over, a bounded number per call.
pub(crate) fn expire(draft: &mut Draft) {
    let state = draft.state();
    let due = state.indexes.deleted_vms.by_expiry.iter().take_while(|(at, _)| *at <= state.now_ms);
    let due: Vec<_> = due.take(limit::BATCH_MAX).map(|(_, owner)| *owner).collect();

    for owner in due {
        match owner {
            DiskOwner::Volume(id) => volume::purge(draft, id, 0),
            DiskOwner::Vm(id) => {
                let Some(row) = draft.state().deleted_vms.get(&id).cloned() else { continue };
                match row.stage {
                    Stage::Purged => draft.delete::<DeletedVm>(id),
                    Stage::Retained | Stage::OnHold => purge(draft, &row, 0),
                }
            }
        }
    }
}

/// Reads all rows, of which there are about [`limit::DELETED_VMS_MAX`] at most.
fn rows_where(draft: &Draft, predicate: impl Fn(&DeletedVm) -> bool) -> Vec<Arc<DeletedVm>> {
    draft.state().deleted_vms.values().filter(|row| predicate(row)).cloned().collect()
}

/// Takes the deleted VMs out of a deleted project. Before protocol 8 it also purges them.
pub(crate) fn project_deleted(draft: &mut Draft, project: &Name) {
    for row in rows_where(draft, |row| row.project() == Some(project)) {
        let row = DeletedVm { project_deleted: true, ..DeletedVm::clone(&row) };
        if row.stage == Stage::Purged || draft.state().has(Feature::LastingUndelete) {
            draft.put(row);
        } else {
            abandon(draft, &row);
        }
    }
}

/// Purges the deleted VMs whose disks are based on a deleted image.
pub(crate) fn image_deleted(draft: &mut Draft, image: ImageId) {
    let rows = rows_where(draft, |row| {
        row.vm.image == image || row.vm.rollback.is_some_and(|it| it.image == Some(image))
    });
    rows.iter().for_each(|row| abandon(draft, row));
}

/// Purges the deleted VMs of a removed host. The caller then drops the removals there.
pub(crate) fn host_removed(draft: &mut Draft, host: HostId) {
    rows_where(draft, |row| row.host == host).iter().for_each(|row| abandon(draft, row));
}

/// Puts the retained rows on hold, after a recovery or restore. Unused copies of their volumes are no longer removed:
/// a volume may have migrated to one of them.
pub(crate) fn hold_all(draft: &mut Draft) {
    for row in rows_where(draft, |row| row.stage == Stage::Retained) {
        draft.put(DeletedVm {
            stage: Stage::OnHold,
            removals: Vec::new(),
            ..DeletedVm::clone(&row)
        });
    }
}
