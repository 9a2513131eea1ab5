//! Deleted volumes whose files are kept for a day, so that they can be undeleted.
//!
//! The row stays, marked as deleting, but its current copy is not listed for removal until it is purged. Expiry and
//! space are handled together with those of [deleted VMs](crate::deleted_vm).

use std::{collections::BTreeMap, sync::Arc};

use newtype_uuid::GenericUuid;
use serde::{Deserialize, Serialize};

use super::{Volume, decide::ensure_fits, deletion::put_or_delete};
use crate::{
    Draft, Revision, State,
    deleted_vm::{KeptFiles, Stage},
    disk::{Copies, DiskOwner, DiskPlace},
    id::{HostId, VolumeId},
    limit,
    name::Name,
    pool, project,
    rejected::{Reason, Rejected},
    table::{Resource, shift},
};

/// The state of a deleted volume whose files were kept.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields, rename = "VolumeRetention")]
pub struct Retention {
    /// Whether it can be undeleted.
    pub stage: Stage,
    /// The place of its files. Their space counts as free there until the row is deleted.
    pub place: DiskPlace,
    /// The entry that deleted it.
    pub deleted: Revision,
    /// Wall time of that entry, Unix milliseconds.
    pub deleted_wall_ms: u64,
    /// As [`DeletedVm::until_ms`](crate::deleted_vm::DeletedVm::until_ms).
    pub until_ms: u64,
}

impl Volume {
    /// Whether it was deleted, and its files are still kept.
    #[must_use]
    pub fn can_be_undeleted(&self) -> bool {
        self.stage().is_some_and(|stage| stage != Stage::Purged)
    }

    /// The stage of its files, if they were kept at its deletion.
    #[must_use]
    pub fn stage(&self) -> Option<Stage> {
        self.retention.map(|retention| retention.stage)
    }

    /// Whether hosts have yet to remove any of its files.
    pub(super) fn has_files(&self) -> bool {
        self.place.is_some() || !self.copies.unused.is_empty()
    }

    fn kept_files(&self) -> Option<KeptFiles> {
        let retention = self.retention?;
        Some(KeptFiles {
            owner: DiskOwner::Volume(self.id),
            stage: retention.stage,
            deleted: retention.deleted,
            until_ms: retention.until_ms,
            has_removals: self.has_files(),
            sizes: BTreeMap::from([(retention.place, self.size_mib.into())]),
        })
    }
}

pub(super) fn reindex(state: &mut State, old: Option<&Volume>, new: Option<&Volume>) {
    let indexes = &mut state.indexes;
    let entry = |row: &Volume| {
        let deleted = row.retention?.deleted;
        Some((row.project.clone(), row.name.clone(), deleted, row.id))
    };
    shift(&mut indexes.deleted_volumes, old.and_then(entry), new.and_then(entry));
    indexes
        .deleted_vms
        .update_files(old.and_then(Volume::kept_files), new.and_then(Volume::kept_files));
}

impl State {
    /// The volumes of a project that can be undeleted: by name, then the oldest deletion first. This includes those
    /// of a deleted project with that name.
    pub fn deleted_volumes_in(&self, project: &Name) -> impl Iterator<Item = &Arc<Volume>> {
        self.volumes_with_retention(project).filter(|row| row.can_be_undeleted())
    }

    /// Like [`State::deleted_volumes_in`], but with the purged ones.
    pub(super) fn volumes_with_retention(
        &self,
        project: &Name,
    ) -> impl Iterator<Item = &Arc<Volume>> {
        let first = VolumeId::from_untyped_uuid(uuid::Uuid::nil());
        let from = (project.clone(), Name::first(), Revision::ZERO, first);
        let found = self.indexes.deleted_volumes.range(from..);
        let found = found.take_while(move |(owner, ..)| owner == project);
        found.filter_map(|(.., id)| self.volumes.get(id))
    }
}

/// Returns the retention for a volume that is deleted now. `None`: its files are removed at once.
pub(super) fn begin(draft: &mut Draft, volume: &Volume) -> Option<Retention> {
    let state = draft.state();
    let place = volume.place?;

    // A backup has the data of a read-only volume. During a pivot, only the files record which copy is current.
    if volume.read_only
        || volume.copies.moving.is_some()
        || state.indexes.deleted_volumes.len() >= limit::DELETED_VOLUMES_MAX
    {
        return None;
    }

    enforce_project_limit(draft, &volume.project);
    Some(Retention {
        stage: Stage::Retained,
        place,
        deleted: draft.revision(),
        deleted_wall_ms: draft.wall_ms(),
        until_ms: draft.state().now_ms + limit::DELETED_VM_RETENTION_MS,
    })
}

/// Purges a project's oldest deleted volume if it has no room for another.
fn enforce_project_limit(draft: &mut Draft, project: &Name) {
    let state = draft.state();
    if state.deleted_volumes_in(project).count() < limit::DELETED_VOLUMES_PER_PROJECT_MAX {
        return;
    }

    let retained =
        state.deleted_volumes_in(project).filter(|row| row.stage() == Some(Stage::Retained));
    let oldest = retained.min_by_key(|row| row.retention.map(|retention| retention.deleted));
    if let Some(id) = oldest.map(|row| row.id) {
        purge(draft, id, 0);
    }
}

/// Lists the files of a deleted volume for removal. Its row stays at least until the lease time `until_ms`.
pub(crate) fn purge(draft: &mut Draft, id: VolumeId, until_ms: u64) {
    let Some(row) = draft.state().volumes.get(&id).cloned() else { return };
    let Some(old) = row.retention else { return };

    let retention = Some(Retention { stage: Stage::Purged, until_ms, ..old });
    put_or_delete(draft, Volume { retention, ..Volume::clone(&row) });
}

/// Purges a volume at a user's request.
pub(super) fn purge_now(draft: &mut Draft, id: VolumeId) -> Result<(), Rejected> {
    let volume = find_deleted(draft.state(), id)?;
    if volume.stage() == Some(Stage::OnHold) {
        draft.state().ensure_purgeable(&volume.copies)?;
    }

    purge(draft, id, 0);
    draft.reply_object(Volume::KIND, id);
    Ok(())
}

/// Brings a volume back, detached. Its name, quota and space are checked as for a new one.
pub(super) fn undelete(
    draft: &mut Draft,
    id: VolumeId,
    name: Option<Name>,
) -> Result<(), Rejected> {
    let state = draft.state();
    let old = find_deleted(state, id)?;
    state.ensure_project_for_undelete(&old.project)?;

    let name = name.unwrap_or_else(|| old.name.clone());
    if state.volume_named(&old.project, &name).is_some() {
        let message = format!(
            "project {} has another volume {name}; choose a free name with --name",
            old.project
        );
        return Err(Rejected::new(Reason::NameTaken, message));
    }

    let new = Volume {
        name,
        deleting: false,
        retention: None,
        project_deleted: false,
        ..Volume::clone(&old)
    };
    project::check_row_limit::<Volume>(draft, Some(&new.project), "volumes", limit::VOLUMES_MAX)?;
    project::check_volume_quota(state, &new)?;
    if let Some((pool, pool_id)) = new.pool_with_id() {
        pool::ensure_pool_capacity(state, &pool, Some(pool_id), new.size_mib.into())?;
    }
    if let Some(host) = new.place.and_then(DiskPlace::host).and_then(|host| state.hosts.get(&host))
    {
        ensure_fits(state, host, &old, &new)?;
    }

    draft.put(new);
    draft.reply_object(Volume::KIND, id);
    Ok(())
}

fn find_deleted(state: &State, id: VolumeId) -> Result<Arc<Volume>, Rejected> {
    let row = state.volumes.get(&id).filter(|row| row.can_be_undeleted());
    row.cloned().ok_or_else(|| Rejected::not_found("deleted volume", id))
}

/// Reads the volumes that can be undeleted, of which there are [`limit::DELETED_VOLUMES_MAX`] at most.
fn all_deleted(state: &State) -> Vec<Arc<Volume>> {
    let rows = state.indexes.deleted_volumes.iter().filter_map(|(.., id)| state.volumes.get(id));
    rows.filter(|row| row.can_be_undeleted()).cloned().collect()
}

/// Purges the deleted volumes of a removed host. The caller then drops the removals there.
pub(crate) fn host_removed(draft: &mut Draft, host: HostId) {
    for row in all_deleted(draft.state()) {
        if row.place == Some(DiskPlace::Host(host)) {
            purge(draft, row.id, 0);
        }
    }
}

/// Puts the deleted volumes on hold, after a recovery or restore. Their unused copies are no longer removed: a volume
/// may have been undeleted, and have migrated to one of them.
pub(crate) fn hold_all(draft: &mut Draft) {
    for row in all_deleted(draft.state()) {
        let retention = row.retention.map(|old| Retention { stage: Stage::OnHold, ..old });
        let copies = Copies { unused: Vec::new(), ..row.copies.clone() };
        draft.put(Volume { retention, copies, ..Volume::clone(&row) });
    }
}
