//! The facts that jobs find out about a store, and that later jobs and users need.

use std::collections::BTreeSet;

use serde::{Deserialize, Serialize};

use super::{BackupStore, Job, LockPeriod, ObjectLock, Overwritten, StoreUsage, decide::update};
use crate::{
    Draft, Revision,
    backup::CopyState,
    id::{BackupId, Digest},
    limit,
    name::Name,
    rejected::{Reason, Rejected},
};

/// The number of its newest backups that a cluster keeps in each store, and of the days whose last one it keeps.
pub const CLUSTER_BACKUPS_KEPT: usize = 14;
/// The most backups of clusters that a store's row lists. An append-only store has more.
pub const CLUSTER_BACKUPS_LISTED: usize = 64;

/// The facts about one store.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Records {
    /// The epoch of its last complete scan. 0: none.
    pub scanned_epoch: u16,
    /// When its size was measured, Unix milliseconds. 0: unknown.
    pub measured_wall_ms: u64,
    /// Whether a write has failed for lack of space, and none was gained since.
    pub is_full: bool,
    /// The paths of the files that the last check has found damaged. New backups avoid them.
    pub damaged_files: BTreeSet<String>,
    /// Its newest backups of clusters, oldest first.
    pub cluster_backups: Vec<ClusterBackup>,
    /// The overwritten file that the last scan has found.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub overwritten: Option<Overwritten>,
    /// A digest of what a recovery learns only from the cluster's backup, when the last one began: which VMs and groups
    /// exist, which VMs come from their images, and which guests are on far hosts. `None`: there were none.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub inventory: Option<Digest>,
}

/// A backup of a cluster in a store.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct ClusterBackup {
    /// The id of the operation that wrote it.
    pub id: BackupId,
    /// The moment that it preserves, Unix milliseconds.
    pub taken_wall_ms: u64,
    /// Whether another cluster made it.
    pub is_foreign: bool,
    /// Complete, damaged, deleting or missing.
    pub state: CopyState,
    /// The revision of the state in it. Zero if that is unknown. Since protocol 8.
    #[serde(default, skip_serializing_if = "crate::state::is_zero")]
    pub revision: Revision,
}

/// A fact that a job has found.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case", deny_unknown_fields)]
pub enum Report {
    /// The space after an upload or a copy.
    Space {
        /// See [`StoreUsage::used_bytes`]. `None`: unchanged.
        used_bytes: Option<u64>,
        /// See [`StoreUsage::free_bytes`].
        free_bytes: Option<u64>,
        /// See [`Records::is_full`].
        is_full: bool,
    },
    /// See [`Records::damaged_files`]. At most a batch is kept.
    DamagedFiles(BTreeSet<String>),
    /// The store's newest backups of clusters.
    ClusterBackups(Vec<ClusterBackup>),
    /// The backups of clusters that a check has found damaged.
    DamagedClusterBackups(BTreeSet<BackupId>),
    /// The backups of clusters that were removed from the store.
    RemovedClusterBackups(BTreeSet<BackupId>),
    /// See [`Records::overwritten`].
    Overwritten(Option<Overwritten>),
    /// The period that a scan has read from the bucket.
    LockPeriod(LockPeriod),
    /// All locks were renewed.
    Renewed {
        /// See [`ObjectLock::period`].
        period: LockPeriod,
        /// See [`ObjectLock::until_wall_ms`].
        until_wall_ms: u64,
    },
}

impl BackupStore {
    /// The ids of its backups of clusters that have this state.
    pub fn cluster_backups_in(&self, state: CopyState) -> impl Iterator<Item = BackupId> {
        self.records.cluster_backups.iter().filter(move |it| it.state == state).map(|it| it.id)
    }

    /// Records the size that a scan or a prune has measured.
    pub(super) fn measure(&mut self, usage: StoreUsage, wall_ms: u64) {
        let has_gained = |old: StoreUsage| {
            usage.used_bytes < old.used_bytes || usage.free_bytes > old.free_bytes
        };
        self.records.is_full &= !self.usage.is_some_and(has_gained);
        self.records.measured_wall_ms = wall_ms;
    }
}

pub(super) fn record(draft: &mut Draft, store: &Name, report: Report) -> Result<(), Rejected> {
    let wall_ms = draft.wall_ms();
    update(
        draft,
        store,
        |BackupStore { usage, records, object_lock, as_of_wall_ms, job, .. }| match report {
            Report::Space { used_bytes, free_bytes, is_full } => {
                let used_bytes = used_bytes.or(usage.map(|it| it.used_bytes)).unwrap_or(0);
                *usage = Some(StoreUsage { used_bytes, free_bytes });
                (records.is_full, records.measured_wall_ms) = (is_full, wall_ms);
            }
            Report::DamagedFiles(files) => {
                records.damaged_files = files.into_iter().take(limit::BATCH_MAX).collect();
            }
            Report::ClusterBackups(listed) => {
                records.cluster_backups = merged(&records.cluster_backups, &listed);
            }
            Report::DamagedClusterBackups(damaged) => {
                let is_stored = |it: &&mut ClusterBackup| {
                    matches!(it.state, CopyState::Complete | CopyState::Damaged)
                };
                for it in records.cluster_backups.iter_mut().filter(is_stored) {
                    it.state = if damaged.contains(&it.id) {
                        CopyState::Damaged
                    } else {
                        CopyState::Complete
                    };
                }
            }
            Report::RemovedClusterBackups(removed) => {
                records.cluster_backups.retain(|it| !removed.contains(&it.id));
            }
            Report::Overwritten(file) => {
                records.overwritten =
                    file.filter(|_| object_lock.is_some() || as_of_wall_ms.is_some());
            }
            Report::LockPeriod(period) => {
                if let Some(lock) = object_lock {
                    lock.set_period(period);
                }
            }
            Report::Renewed { period, until_wall_ms } => {
                // A change of the store may have cancelled the renewal.
                if job.is_some_and(|pending| pending.job == Job::Renew) {
                    *object_lock = Some(ObjectLock {
                        period,
                        until_wall_ms: Some(until_wall_ms),
                        renewed_wall_ms: wall_ms,
                    });
                }
            }
        },
    )
}

/// A backup that the store no longer lists is missing, unless it was deleted, has expired or is another cluster's.
fn merged(known: &[ClusterBackup], listed: &[ClusterBackup]) -> Vec<ClusterBackup> {
    let with_mark = |new: &ClusterBackup| {
        *known.iter().find(|old| old.id == new.id && old.state != CopyState::Missing).unwrap_or(new)
    };
    let is_missing = |old: &&ClusterBackup| {
        let newer =
            listed.iter().filter(|it| !it.is_foreign && it.taken_wall_ms > old.taken_wall_ms);
        listed.iter().all(|it| it.id != old.id)
            && old.state != CopyState::Deleting
            && !old.is_foreign
            && newer.count() < CLUSTER_BACKUPS_KEPT
    };
    let missing = known
        .iter()
        .filter(is_missing)
        .map(|it| ClusterBackup { state: CopyState::Missing, ..*it });
    let mut all: Vec<_> = listed.iter().map(with_mark).chain(missing).collect();
    all.sort_by_key(|it| (it.taken_wall_ms, it.id));
    all.split_off(all.len().saturating_sub(CLUSTER_BACKUPS_LISTED))
}

pub(super) fn delete_cluster_backup(
    draft: &mut Draft,
    store: &Name,
    id: BackupId,
) -> Result<(), Rejected> {
    draft.state().ensure_store_deletes(store)?;
    if super::find(draft.state(), store)?.records.cluster_backups.iter().all(|it| it.id != id) {
        let message = format!("store {store} has no backup {id} of a cluster");
        return Err(Rejected::new(Reason::NotFound, message));
    }
    update(draft, store, |row| {
        let backups = row.records.cluster_backups.iter_mut();
        backups.filter(|it| it.id == id).for_each(|it| it.state = CopyState::Deleting);
    })
}

/// Forgets the backups of the cluster that the store has lost.
pub(crate) fn forget_missing(draft: &mut Draft, store: &Name) -> Result<(), Rejected> {
    update(draft, store, |row| {
        row.records.cluster_backups.retain(|it| it.state != CopyState::Missing)
    })
}
