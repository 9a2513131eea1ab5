//! Removal of disk files. A row lists its unused copies until a host reports that they are removed.

use std::collections::BTreeSet;

use super::{CopyLocation, DiskFiles, DiskOwner, DiskPlace};
use crate::{
    Draft, Fence, deleted_vm, host, id::HostId, reconcile::Effect, rejected::Rejected, volume,
};

/// Records a host's report of removed files. Fails if the host's lease was granted again in the meantime.
pub(crate) fn files_removed(
    draft: &mut Draft,
    host: HostId,
    fence: Fence,
    files: Vec<DiskFiles>,
) -> Result<(), Rejected> {
    host::host_of_caller(draft, host, fence)?;
    for DiskFiles { owner, copy, pool } in files {
        let place = pool.map_or(DiskPlace::Host(host), |(_, pool)| DiskPlace::Pool(pool));
        draft.add_effect(Effect::CopyRemoved(owner, copy, Some(place)));
    }
    Ok(())
}

/// Drops the copies of one row for which `is_removed` returns true.
pub(crate) fn copy_removed(
    draft: &mut Draft,
    owner: DiskOwner,
    is_removed: impl Fn(&CopyLocation) -> bool,
) {
    let Some(row) = draft.state().disk_owner(owner) else {
        return deleted_vm::copy_removed(draft, owner, is_removed);
    };
    let copies = row.copies().after_removal(&is_removed);
    match owner {
        DiskOwner::Volume(id) if row.is_deleting() => {
            let has_current = row.deleted_copy().is_some_and(|location| !is_removed(&location));
            volume::continue_deletion(draft, id, copies, has_current);
        }
        _ if copies != *row.copies() => row.put_copies(draft, copies),
        DiskOwner::Volume(_) | DiskOwner::Vm(_) => {}
    }
}

/// Drops the copies on a host that was removed. Files that were moving to it stay where they were.
pub(crate) fn host_removed(draft: &mut Draft, host: HostId) {
    deleted_vm::host_removed(draft, host);
    volume::host_removed(draft, host);
    let (work, place) = (&draft.state().indexes.file_work, DiskPlace::Host(host));
    let removals = work.removals_in(place, None).map(|(owner, _)| owner);
    let owners: BTreeSet<DiskOwner> = work.moves().chain(removals).collect();
    owners
        .into_iter()
        .for_each(|owner| copy_removed(draft, owner, |location| location.place == place));
}
