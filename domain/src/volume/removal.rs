//! Removal of disk files: a deleted volume keeps its row until hosts have reported that all its copies are removed.

use std::collections::BTreeSet;

use super::{Files, Home, Place, Volume, Whose};
use crate::{
    Draft, Feature, Fence,
    follow::Consequence,
    host,
    id::{HostId, VolumeId},
    name::Name,
    rejected::Rejected,
    table::Resource,
    vm,
};

/// Marks a volume for removal by a host. A volume without files is deleted at once.
pub(super) fn remove(draft: &mut Draft, volume: &Volume) {
    match volume.place {
        None => draft.delete::<Volume>(volume.id),
        Some(_) => {
            let copies = volume.copies.without_move();
            draft.put(Volume { deleting: true, attached: None, copies, ..Volume::clone(volume) });
        }
    }
}

/// Takes a host's report of removed files, unless the host was granted again since.
pub(super) fn files_removed(
    draft: &mut Draft,
    host: HostId,
    fence: Fence,
    files: Vec<Files>,
) -> Result<(), Rejected> {
    host::driven(draft, host, fence)?;
    for Files { of, copy, pool } in files {
        let place = pool.map_or(Place::Host(host), |(_, pool)| Place::Pool(pool));
        copy_removed(draft, of, copy, Some(place));
    }
    Ok(())
}

/// Records that a copy was removed. Reports of protocol 5 do not name the place.
pub(super) fn copy_removed(draft: &mut Draft, of: Whose, copy: u64, place: Option<Place>) {
    match of {
        Whose::Volume(volume) => removed(draft, volume, |home| home.is(copy, place)),
        Whose::Vm(vm) => draft.then(Consequence::CopyRemoved(vm, copy, place)),
    }
}

/// Forgets removed copies of a volume. A deleted volume loses its row with the last one.
fn removed(draft: &mut Draft, id: VolumeId, is_gone: impl Fn(&Home) -> bool) {
    let Some(old) = draft.state().volumes.get(&id).cloned() else { return };
    let mut new = Volume { copies: old.copies.after_removal(&is_gone), ..Volume::clone(&old) };
    if old.deleting && old.home().is_none_or(|home| is_gone(&home)) {
        new.place = None;
        if new.copies.left.is_empty() {
            return draft.delete::<Volume>(id);
        }
    }
    if new != *old {
        draft.put(new);
    }
}

/// Forgets the copies on a host that was removed. Files that were moving to it stay where they were.
pub(crate) fn host_gone(draft: &mut Draft, host: HostId) {
    let (work, place) = (&draft.state().indexes.file_work, Place::Host(host));
    let removals = work.removals_in(place, None).map(|(of, _)| of);
    let owners: BTreeSet<Whose> = work.moves().chain(removals).collect();
    for of in owners {
        match of {
            Whose::Volume(id) => removed(draft, id, |home| home.place == place),
            Whose::Vm(id) => vm::copy_removed(draft, id, |home| home.place == place),
        }
    }
}

/// Takes the volumes that still wait for removal out of a deleted project.
pub(crate) fn forget_project(draft: &mut Draft, project: &Name) {
    if !draft.state().has(Feature::OrphanedVolumes) {
        return;
    }
    for of in draft.state().indexes.file_work.removals().collect::<Vec<_>>() {
        if let Whose::Volume(id) = of
            && let Some(row) = draft.state().volumes.get(&id).cloned()
            && row.project() == Some(project)
        {
            draft.put(Volume { project_deleted: true, ..Volume::clone(&row) });
        }
    }
}
