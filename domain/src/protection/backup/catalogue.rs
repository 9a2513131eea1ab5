//! Keeps the rows of finished backups equal to what the stores hold, and decides which backups may be deleted.

use std::{collections::BTreeMap, sync::Arc};

use super::{Backup, CopyState, Manifest, Owner};
use crate::{
    Draft, Feature, Revision, State, backup_store,
    id::BackupId,
    limit,
    name::Name,
    rejected::{Reason, Rejected},
    table::Resource,
};

pub(super) fn find(state: &State, id: BackupId) -> Result<Arc<Backup>, Rejected> {
    state.backups.get(&id).cloned().ok_or_else(|| Rejected::not_found(Backup::KIND, id))
}

/// Returns a backup and the store to restore it from. A damaged copy is used only if the caller names its store.
pub(crate) fn find_complete(
    state: &State,
    id: BackupId,
    store: Option<Name>,
) -> Result<(Arc<Backup>, Name), Rejected> {
    let row = find(state, id)?;
    let exists = |store: &&Name| backup_store::find(state, store).is_ok();
    let chosen = match &store {
        Some(store) => Some(store).filter(|store| {
            matches!(row.copies.get(*store), Some(CopyState::Complete | CopyState::Damaged))
        }),
        None => row.stores(CopyState::Complete).find(exists),
    };
    if let Some(store) = chosen.filter(exists).cloned() {
        return Ok((row, store));
    }
    let problem = match (&row.failure, store) {
        (Some(reason), _) => format!("has failed: {reason}"),
        (None, Some(store)) => format!("is not in store {store}"),
        (None, None) if row.upload.is_some() => "is not finished".to_owned(),
        (None, None) => "is damaged, missing or being deleted".to_owned(),
    };
    let message = format!("backup {id} {problem}; `novacron backup list` shows the others");
    Err(Rejected::new(Reason::BackupState, message))
}

/// Writes a backup's row with these copies, or deletes the row if no store has the backup.
fn put_copies(draft: &mut Draft, row: &Backup, copies: BTreeMap<Name, CopyState>) {
    if copies.values().all(|copy| *copy == CopyState::Copying) {
        super::boot_test::discard_vm(draft, row);
        draft.delete::<Backup>(row.id());
    } else if copies != row.copies {
        draft.put(Backup { copies, ..row.clone() });
    }
}

fn set_copy(draft: &mut Draft, row: &Backup, store: &Name, state: Option<CopyState>) {
    let mut copies = row.copies.clone();
    match state {
        Some(state) => copies.insert(store.clone(), state),
        None => copies.remove(store),
    };
    put_copies(draft, row, copies);
}

pub(super) fn protect(draft: &mut Draft, id: BackupId, protected: bool) -> Result<(), Rejected> {
    let row = find(draft.state(), id)?;
    if protected && row.upload.is_none() {
        find_complete(draft.state(), id, None)?;
    }
    draft.reply_object(Backup::KIND, id);
    if row.protected != protected {
        draft.put(Backup { protected, ..Backup::clone(&row) });
    }
    Ok(())
}

/// Refuses while a user or a job needs the backup.
fn ensure_unused(state: &State, row: &Backup) -> Result<(), Rejected> {
    let id = row.id();
    let refusal =
        |problem: &str| Rejected::new(Reason::BackupState, format!("backup {id} {problem}"));

    if let Some(upload) = &row.upload {
        let problem = format!("is not finished; cancel operation {} instead", upload.operation);
        return Err(refusal(&problem));
    }
    if row.protected && row.failure.is_none() {
        return Err(refusal("is protected; run `novacron backup unprotect` first"));
    }

    let restores = || state.restores().filter(|(_, restore)| restore.backup == id);
    if restores().next().is_some() {
        let is_background =
            restores().all(|(_, restore)| state.runs_in_background(restore.operation));
        return Err(Rejected { is_background, ..refusal("is being restored; try again later") });
    }
    Ok(())
}

pub(super) fn delete(draft: &mut Draft, id: BackupId) -> Result<(), Rejected> {
    let state = draft.state();
    let row = find(state, id)?;
    ensure_unused(state, &row)?;
    let mut refusals = row.copies.keys().map(|store| state.ensure_store_deletes(store));
    if let Some(Err(first)) = refusals.next()
        && refusals.all(|refusal| refusal.is_err())
    {
        return Err(first);
    }
    draft.reply_object(Backup::KIND, id);
    let copies = copies_after_deletion(draft.state(), &row);
    put_copies(draft, &row, copies);
    Ok(())
}

/// Marks each copy for removal if its store allows that, and drops copies that were not written yet.
fn copies_after_deletion(state: &State, row: &Backup) -> BTreeMap<Name, CopyState> {
    let written = row.copies.iter().filter(|(_, copy)| **copy != CopyState::Copying);
    let next =
        |store, copy| state.ensure_store_deletes(store).map_or(copy, |()| CopyState::Deleting);
    written.map(|(store, copy)| (store.clone(), next(store, *copy))).collect()
}

pub(super) fn expire(draft: &mut Draft, backups: &[BackupId]) -> Result<(), Rejected> {
    Rejected::check_batch("backups", backups.len())?;
    for id in backups {
        let state = draft.state();
        if let Some(row) = state.backups.get(id).filter(|row| state.can_expire(row)).cloned() {
            let copies = copies_after_deletion(state, &row);
            put_copies(draft, &row, copies);
        }
    }
    Ok(())
}

impl State {
    /// Whether [`BackupCommand::Expire`](super::BackupCommand::Expire) would change this backup. It never touches one
    /// that a user made or protected, one that is in use, or the newest of a VM that may still be wanted.
    #[must_use]
    pub fn can_expire(&self, row: &Backup) -> bool {
        let is_newest =
            || self.newest_backup(row.manifest.vm).is_some_and(|it| it.id() == row.id());
        row.failure.is_some()
            || row.manifest.policy.is_some()
                && copies_after_deletion(self, row) != row.copies
                && row.test_vm().is_none()
                && ensure_unused(self, row).is_ok()
                && (!is_newest() || self.has_outlived_its_vm(row))
    }
}

pub(super) fn copied(draft: &mut Draft, id: BackupId, store: Name) -> Result<(), Rejected> {
    let row = find(draft.state(), id)?;
    if row.copies.get(&store) == Some(&CopyState::Copying) {
        set_copy(draft, &row, &store, Some(CopyState::Complete));
    }
    Ok(())
}

pub(super) fn absent(
    draft: &mut Draft,
    store: &Name,
    seen: Revision,
    backups: &[BackupId],
) -> Result<(), Rejected> {
    Rejected::check_batch("backups", backups.len())?;
    for id in backups {
        let Some(row) = draft.state().backups.get(id).cloned() else { continue };
        let next = match row.copies.get(store).filter(|_| row.revision <= seen) {
            Some(CopyState::Complete | CopyState::Damaged) => {
                draft.state().has(Feature::StoreRecords).then_some(CopyState::Missing)
            }
            Some(CopyState::Deleting) => None,
            Some(CopyState::Uploading | CopyState::Copying | CopyState::Missing) | None => continue,
        };
        set_copy(draft, &row, store, next);
    }
    Ok(())
}

pub(super) fn found(
    draft: &mut Draft,
    store: &Name,
    backups: Vec<(Manifest, u64)>,
) -> Result<(), Rejected> {
    Rejected::check_batch("backups", backups.len())?;
    backup_store::find(draft.state(), store)?;
    let room = limit::BACKUPS_MAX.saturating_sub(backups.len()) + 1;
    draft.ensure_below_limit("backups", draft.state().backups.len(), room)?;
    for (manifest, added_bytes) in backups {
        let is_listed =
            |row: &Backup| row.copies.get(store).is_some_and(|it| *it != CopyState::Missing);
        let known = draft.state().backups.get(&manifest.id).cloned();
        let is_new = known.is_none() && draft.state().has(Feature::StoreRecords);
        let is_of_twin = is_new && is_of_twin(draft.state(), store, &manifest);
        let is_foreign = is_of_twin || is_new && is_foreign(draft.state(), &manifest);
        let cluster = draft.state().cluster.as_ref().map(|it| it.id);
        if is_of_twin
            || is_new && manifest.owner.map_or(is_foreign, |owner| Some(owner.cluster) != cluster)
        {
            backup_store::hold(draft, store);
        }
        match known {
            Some(row) if row.upload.is_some() || is_listed(&row) => {}
            Some(row) if row.failure.is_none() => {
                set_copy(draft, &row, store, Some(CopyState::Complete));
            }
            // A backup that counted as failed was complete if its report was lost or came too late. The store does not
            // record whether a user has protected a backup, so no policy may expire it.
            Some(_) | None => draft.put(Backup {
                manifest: Arc::new(Manifest { policy: None, ..manifest }),
                copies: [(store.clone(), CopyState::Complete)].into(),
                upload: None,
                failure: None,
                added_bytes,
                read_bytes: 0,
                protected: false,
                test: None,
                is_foreign,
                revision: Revision::ZERO,
            }),
        }
    }
    Ok(())
}

/// Whether a new backup is from another run of this cluster: a drill, a successor, or a lost site that has woken up.
fn is_of_twin(state: &State, store: &Name, manifest: &Manifest) -> bool {
    let taken = manifest.layer.revision();
    let is_own =
        manifest.owner.map(|owner| owner.cluster) == state.cluster.as_ref().map(|it| it.id);
    if !state.has(Feature::Recoveries) || !is_own || !state.is_outside_history(taken) {
        return false;
    }

    // An ancestor's backups are just newer than this state, until the store is scanned and the lost site confirmed dead.
    let epoch = taken.epoch();
    let is_of_ancestor = state.forks().any(|fork| fork.epoch() == epoch);
    let is_unscanned =
        state.backup_stores.get(store).is_none_or(|it| it.records.scanned_epoch <= epoch);
    let may_still_run =
        state.may_be_drill() && state.restored_at().map(Revision::epoch) == Some(epoch);
    !(is_of_ancestor && (is_unscanned || may_still_run))
}

impl State {
    /// Whether a backup is foreign because it is from another run of this cluster.
    pub(crate) fn is_backup_of_twin(&self, row: &Backup) -> bool {
        let owner = row.manifest.owner;
        row.is_foreign && owner.is_some() && owner == Owner::of(self, &row.manifest.project)
    }
}

/// A manifest of protocol 6 names no owner. It is the project's if the project has or had the VM.
fn is_foreign(state: &State, manifest: &Manifest) -> bool {
    let (project, id) = (Some(&manifest.project), manifest.vm);
    let is_own = manifest.owner.is_some() && manifest.owner == Owner::of(state, &manifest.project)
        || state.vms.get(&id).is_some_and(|vm| vm.project() == project)
        || state.deleted_vms.get(&id).is_some_and(|row| row.project() == project)
        || state.backups_of(id).any(|row| row.project() == project);
    !is_own
}

/// Gives a batch of a store's foreign backups to the project whose name they have.
pub(super) fn assign(draft: &mut Draft, store: &Name, project: &Name) -> Result<(), Rejected> {
    let state = draft.state();
    backup_store::find(state, store)?;
    state.projects.get(project).ok_or_else(|| Rejected::not_found("project", project))?;
    let rows =
        state.backups_in(project).filter(|row| row.is_foreign && row.copies.contains_key(store));
    for row in rows.take(limit::BATCH_MAX).cloned().collect::<Vec<_>>() {
        draft.put(Backup { is_foreign: false, ..Backup::clone(&row) });
    }
    Ok(())
}

/// Forgets a batch of the backups that a store has lost.
pub(super) fn accept_loss(draft: &mut Draft, store: &Name) -> Result<(), Rejected> {
    // As of an earlier time, intact later backups are missing too.
    if let Some(row) = draft.state().backup_stores.get(store) {
        row.ensure_writable()?;
    }

    backup_store::forget_missing(draft, store)?;
    let rows = draft.state().backups_at(store, CopyState::Missing);
    let rows: Vec<_> = rows.take(limit::BATCH_MAX).cloned().collect();
    rows.iter().for_each(|row| set_copy(draft, row, store, None));
    Ok(())
}

pub(super) fn checked(
    draft: &mut Draft,
    store: &Name,
    backups: &[BackupId],
    damaged: bool,
) -> Result<(), Rejected> {
    Rejected::check_batch("backups", backups.len())?;
    let states = [CopyState::Complete, CopyState::Damaged];
    let (from, to) = (states[usize::from(!damaged)], states[usize::from(damaged)]);
    for id in backups {
        let row = draft.state().backups.get(id).cloned();
        if let Some(row) = row.filter(|row| row.copies.get(store) == Some(&from)) {
            set_copy(draft, &row, store, Some(to));
        }
    }
    Ok(())
}

/// Takes some of a deleted store's backups out of the catalogue. Returns whether none is left.
pub(crate) fn drop_store(draft: &mut Draft, store: &Name) -> bool {
    let state = draft.state();
    let all = CopyState::ALL.into_iter().flat_map(|copy| state.backups_at(store, copy));
    let rows: Vec<_> = all.take(limit::BATCH_MAX).cloned().collect();
    rows.iter().for_each(|row| set_copy(draft, row, store, None));
    rows.len() < limit::BATCH_MAX
}

impl State {
    /// The store from which a backup is read: `wanted`, or any that has it intact.
    ///
    /// # Errors
    /// If that store has no complete copy.
    pub fn store_to_read(&self, backup: BackupId, wanted: Option<Name>) -> Result<Name, Rejected> {
        find_complete(self, backup, wanted).map(|(_, store)| store)
    }
}
