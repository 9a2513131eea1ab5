//! Backups: the disks of a VM at one moment, in a [store](crate::backup_store). The rows are a catalogue. The store has
//! everything that a restore needs, so a scan of the store recreates them.
//!
//! ```text
//!  snapshot taken ─► the VM's host uploads it ─► complete ─► copied to a second store ─► expired or deleted
//!                              └─► failed: the row stays for a while, with the reason
//! ```
//!
//! The snapshot of the newest backup is kept. The layers above it hold all later changes, so the next backup reads only
//! those.

mod boot_test;
mod catalogue;
mod command;
mod manifest;
mod status;
mod upload;

pub use boot_test::{BootTest, TestOptions, TestResult};
pub(crate) use boot_test::{begin_test, check_tests, refuse_test};
pub(crate) use catalogue::{drop_store, find_complete};
pub use command::BackupCommand;
pub use manifest::{ImageManifest, Manifest, Owner, VolumeManifest};
pub(crate) use status::DAYS_SHOWN;
pub use status::{BackupStatus, Coverage, DayMark};
pub use upload::{Upload, UploadTask, ensure_can_back_up};
pub(crate) use upload::{ensure_not_uploaded, fail_uploads, operation_ended, reconcile};

use std::{collections::BTreeMap, sync::Arc};

use serde::{Deserialize, Serialize};

use crate::{
    Revision, State,
    disk::Layer,
    id::{BackupId, VmId},
    limit,
    name::Name,
    reconcile::{Recheck, RecheckQueue},
    rejected::Rejected,
    state::is_zero,
    table::{Resource, identify, shift},
    variants::variants,
};

/// The label that exempts a VM from backup policies, and from warnings about missing backups. Its value is the reason.
pub const EXEMPT_LABEL: &str = "no-backup";

/// The state of a backup in one store.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
#[derive(strum::IntoStaticStr, strum::VariantArray)]
#[strum(serialize_all = "snake_case")]
pub enum CopyState {
    /// The VM's host is writing it.
    Uploading,
    /// The leader is to copy it from a store where it is complete.
    Copying,
    /// It can be restored.
    Complete,
    /// A check of the store found that some of its data is unreadable.
    Damaged,
    /// The leader is to remove it from the store.
    Deleting,
    /// The store has lost it, although the cluster did not delete it.
    Missing,
}

variants!(CopyState: as_str, ALL);

/// A backup of a VM.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Backup {
    /// Its description, which is also in the store.
    pub manifest: Arc<Manifest>,
    /// Its state in each store. Empty only if it has failed.
    pub copies: BTreeMap<Name, CopyState>,
    /// Set until the first copy is complete or has failed.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub upload: Option<Upload>,
    /// The reason, if it has failed.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub failure: Option<String>,
    /// The bytes by which its first store grew.
    #[serde(default, skip_serializing_if = "is_zero")]
    pub added_bytes: u64,
    /// The bytes that its upload read from the disks. 0 if a scan found it.
    #[serde(default, skip_serializing_if = "is_zero")]
    pub read_bytes: u64,
    /// Whether a user has protected it from its policy and from deletion.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub protected: bool,
    /// The latest boot test. `None` until the first begins.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub test: Option<BootTest>,
    /// Whether another cluster or an earlier project made it. It belongs to no project until an admin assigns it.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub is_foreign: bool,
    /// The entry that changed it last.
    pub revision: Revision,
}

impl Backup {
    /// The backup's id, which is the same in every store and cluster.
    #[must_use]
    pub fn id(&self) -> BackupId {
        self.manifest.id
    }

    /// The stores in which it has this state.
    pub fn stores(&self, state: CopyState) -> impl Iterator<Item = &Name> {
        self.copies.iter().filter(move |(_, it)| **it == state).map(|(store, _)| store)
    }

    /// Whether any store has it intact.
    #[must_use]
    pub fn is_complete(&self) -> bool {
        self.stores(CopyState::Complete).next().is_some()
    }

    /// Whether a store has it damaged, and none has it intact.
    #[must_use]
    pub fn is_damaged(&self) -> bool {
        !self.is_complete() && self.stores(CopyState::Damaged).next().is_some()
    }
}

impl Resource for Backup {
    identify! {
        "backup", |row| key: BackupId = row.id(),
        name: row.manifest.name.as_str(), project: (!row.is_foreign).then_some(&row.manifest.project)
    }

    // A scan can find backups of a project that does not exist yet.
    fn text_bytes(&self) -> usize {
        self.manifest.spec.text_bytes() + self.failure.as_ref().map_or(0, String::len)
    }
    fn rows_in<'a>(state: &'a State, project: &'a Name) -> impl Iterator<Item = &'a Arc<Backup>> {
        state.backups_in(project).filter(|row| !row.is_foreign)
    }

    fn rechecks(old: Option<&Backup>, new: Option<&Backup>, queue: &mut RecheckQueue) {
        // The VM may still have its snapshot.
        let lost = old.filter(|old| old.is_complete() && !new.is_some_and(Backup::is_complete));
        queue.extend(lost.map(|row| Recheck::Vm(row.manifest.vm)));
    }

    fn reindex(state: &mut State, old: Option<&Backup>, new: Option<&Backup>) {
        let indexes = &mut state.indexes;
        let by_vm = |row: &Backup| (row.manifest.vm, row.manifest.taken_wall_ms, row.id());
        shift(&mut indexes.backups_by_vm, old.map(by_vm), new.map(by_vm));
        let tested = |row: &Backup| row.test.as_ref().map(|_| by_vm(row));
        shift(&mut indexes.tested_backups, old.and_then(tested), new.and_then(tested));
        let by_name = |row: &Backup| {
            let Manifest { project, name, taken_wall_ms, id, .. } = &*row.manifest;
            (project.clone(), name.clone(), *taken_wall_ms, *id)
        };
        shift(&mut indexes.backups_by_name, old.map(by_name), new.map(by_name));
        let upload = |row: &Backup| row.upload.as_ref().map(|_| (row.manifest.vm, row.id()));
        shift(&mut indexes.backup_uploads, old.and_then(upload), new.and_then(upload));
        let test = |row: &Backup| row.test_vm().map(|_| row.id());
        shift(&mut indexes.backup_tests, old.and_then(test), new.and_then(test));
        let copies = |row: &Backup| {
            row.copies.iter().map(|(store, it)| (store.clone(), *it, row.id())).collect::<Vec<_>>()
        };
        let [before, after] = [old, new].map(|row| row.map(copies).unwrap_or_default());
        if before != after {
            let counts = &mut indexes.backups_by_vm_and_store;
            let stores = |row: &Backup| {
                row.copies.keys().map(|it| ((row.manifest.vm, it.clone()), 1)).collect::<Vec<_>>()
            };
            old.into_iter().flat_map(stores).for_each(|it| counts.shift(Some(it), None));
            new.into_iter().flat_map(stores).for_each(|it| counts.shift(None, Some(it)));
            before.iter().for_each(|copy| _ = indexes.backup_copies.remove(copy));
            indexes.backup_copies.extend(after);
        }
    }
}

const FIRST_ID: BackupId = BackupId::nil();
const LAST_ID: BackupId = BackupId::max();

impl State {
    /// The backups of a VM, oldest first. Works for deleted VMs too.
    pub fn backups_of(&self, vm: VmId) -> impl DoubleEndedIterator<Item = &Arc<Backup>> {
        self.backups_since(vm, 0)
    }

    /// The backups of a VM that were taken at `wall_ms` or later, oldest first.
    pub(crate) fn backups_since(
        &self,
        vm: VmId,
        wall_ms: u64,
    ) -> impl DoubleEndedIterator<Item = &Arc<Backup>> {
        let all = (vm, wall_ms, FIRST_ID)..=(vm, u64::MAX, LAST_ID);
        self.indexes.backups_by_vm.range(all).filter_map(|(_, _, id)| self.backups.get(id))
    }

    /// The stores that have backups of a VM, in any state.
    pub(crate) fn stores_with_backups(&self, vm: VmId) -> impl Iterator<Item = &Name> {
        let found = self.indexes.backups_by_vm_and_store.range((vm, Name::first())..);
        found.take_while(move |((id, _), _)| *id == vm).map(|((_, store), _)| store)
    }

    /// All backups, by VM and then oldest first.
    pub fn backups_by_vm(&self) -> impl Iterator<Item = &Arc<Backup>> {
        self.indexes.backups_by_vm.iter().filter_map(|(_, _, id)| self.backups.get(id))
    }

    /// The backups of a project, by the name of their VM and then oldest first.
    pub fn backups_in<'a>(&'a self, project: &'a Name) -> impl Iterator<Item = &'a Arc<Backup>> {
        self.backups_from(project, Name::first())
    }

    /// The backups of the VM with this name, and those that deleted VMs made under it, oldest first. Backups follow a VM
    /// that is renamed, so that a restore in place never writes to a VM with another name.
    pub fn backups_named<'a>(
        &'a self,
        project: &'a Name,
        name: &'a Name,
    ) -> impl Iterator<Item = &'a Arc<Backup>> {
        let named = self.backups_from(project, name.clone());
        let named = named.take_while(|row| row.manifest.name == *name);
        let exists = |vm: VmId| self.vms.get(&vm).is_some_and(|vm| vm.project == *project);
        let own = self.vm_named(project, name).into_iter().flat_map(|vm| self.backups_of(vm.id));
        let own = own.filter(|row| row.manifest.project == *project);
        let mut rows: Vec<_> = named.filter(|row| !exists(row.manifest.vm)).chain(own).collect();
        rows.sort_by_key(|row| (row.manifest.taken_wall_ms, row.id()));
        rows.into_iter()
    }

    /// The newest complete backup that a VM's name means: one of the existing VM, else one of the project, else a foreign one.
    ///
    /// # Errors
    /// While a store may have newer backups than a restored cluster knows.
    pub fn newest_backup_named(
        &self,
        project: &Name,
        name: &Name,
    ) -> Result<Option<&Backup>, Rejected> {
        self.backup_stores.values().try_for_each(|store| self.ensure_scanned(store))?;
        let existing = self.vm_named(project, name).map(|vm| vm.id);
        let complete = self.backups_named(project, name).filter(|row| row.is_complete());
        let best = complete.max_by_key(|row| (!row.is_foreign, Some(row.manifest.vm) == existing));
        Ok(best.and_then(|row| self.backups.get(&row.id())).map(Arc::as_ref))
    }

    /// Like [`State::backups_in`], starting at this name of a VM.
    pub fn backups_from<'a>(
        &'a self,
        project: &'a Name,
        first: Name,
    ) -> impl Iterator<Item = &'a Arc<Backup>> {
        let found = self.indexes.backups_by_name.range((project.clone(), first, 0, FIRST_ID)..);
        let found = found.take_while(move |(owner, ..)| owner == project);
        found.filter_map(|(.., id)| self.backups.get(id))
    }

    /// The backups that have this state in a store, by id.
    pub fn backups_at(
        &self,
        store: &Name,
        state: CopyState,
    ) -> impl DoubleEndedIterator<Item = &Arc<Backup>> {
        let all = (store.clone(), state, FIRST_ID)..=(store.clone(), state, LAST_ID);
        self.indexes.backup_copies.range(all).filter_map(|(.., id)| self.backups.get(id))
    }

    /// The newest backup of a VM that can be restored.
    #[must_use]
    pub fn newest_backup(&self, vm: VmId) -> Option<&Arc<Backup>> {
        let complete = || self.backups_of(vm).filter(|row| row.is_complete());
        let newest = complete().next_back()?;
        if !self.is_future(newest.manifest.taken_wall_ms) {
            return Some(newest);
        }
        // The clock went back, so only layers give the order.
        complete().max_by_key(|row| (self.has_begun(row.manifest.layer), row.manifest.layer))
    }

    /// Whether a backup has stayed in a project that its VM has left. The VM's users cannot restore it.
    pub(crate) fn is_left_behind(&self, row: &Backup, vm: &crate::vm::Vm) -> bool {
        row.manifest.project != vm.project && self.has(crate::Feature::ProjectMoves)
    }

    /// Whether a time is later than the differences between the nodes' clocks can explain.
    pub(crate) fn is_future(&self, wall_ms: u64) -> bool {
        wall_ms > self.last_wall_ms.saturating_add(limit::CLOCK_SKEW_MS_MAX)
    }

    /// Whether the log has reached this layer. A scan can find backups with higher ones, from another cluster.
    pub(crate) fn has_begun(&self, layer: Layer) -> bool {
        layer <= Layer::for_revision(self.revision())
    }
}
