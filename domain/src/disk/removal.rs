//! Removal of disk files. A row lists its unused copies until a host reports that they are removed.

use std::collections::BTreeSet;

use super::{Files, Home, Place, Whose};
use crate::{Draft, Fence, follow::Consequence, host, id::HostId, rejected::Rejected, volume};

/// Records a host's report of removed files. Fails if the host's lease was granted again in the meantime.
pub(crate) fn files_removed(
    draft: &mut Draft,
    host: HostId,
    fence: Fence,
    files: Vec<Files>,
) -> Result<(), Rejected> {
    host::driven(draft, host, fence)?;
    for Files { of, copy, pool } in files {
        let place = pool.map_or(Place::Host(host), |(_, pool)| Place::Pool(pool));
        draft.then(Consequence::CopyRemoved(of, copy, Some(place)));
    }
    Ok(())
}

/// Drops the copies of one row for which `is_removed` returns true.
pub(crate) fn copy_removed(draft: &mut Draft, of: Whose, is_removed: impl Fn(&Home) -> bool) {
    let Some(row) = draft.state().disk_owner(of) else { return };
    let copies = row.copies().after_removal(&is_removed);
    match of {
        Whose::Volume(id) if row.is_deleting() => {
            let has_current = row.deleted_copy().is_some_and(|home| !is_removed(&home));
            volume::continue_deletion(draft, id, copies, has_current);
        }
        _ if copies != *row.copies() => row.put_copies(draft, copies),
        Whose::Volume(_) | Whose::Vm(_) => {}
    }
}

/// Drops the copies on a host that was removed. Files that were moving to it stay where they were.
pub(crate) fn host_gone(draft: &mut Draft, host: HostId) {
    let (work, place) = (&draft.state().indexes.file_work, Place::Host(host));
    let removals = work.removals_in(place, None).map(|(of, _)| of);
    let owners: BTreeSet<Whose> = work.moves().chain(removals).collect();
    owners.into_iter().for_each(|of| copy_removed(draft, of, |home| home.place == place));
}
