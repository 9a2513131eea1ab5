//! Backup stores: restic repositories in a directory, in S3 or on an SFTP server.
//!
//! Hosts write backups and read them. The leader does everything else, one [`Job`] at a time for each store.

mod command;
mod decide;
mod health;
mod records;
mod versions;

pub use command::{NewStore, StoreCommand, StoreUsage};
pub(crate) use decide::{cancel_jobs, continue_deletions, hold, operation_ended, reseal};
pub(crate) use records::forget_missing;
pub use records::{CLUSTER_BACKUPS_KEPT, CLUSTER_BACKUPS_LISTED, ClusterBackup, Records, Report};
pub use versions::{AsOf, LockChange, LockPeriod, ObjectLock, Overwritten};

use std::{collections::BTreeMap, sync::Arc};

use serde::{Deserialize, Serialize};

use crate::{
    Feature, Revision, State,
    backup::{CopyState, Upload},
    id::OperationId,
    label::Labels,
    name::Name,
    rejected::{Reason, Rejected},
    sealed::Sealed,
    state::is_zero,
    table::{Resource, identify},
    variants::variants,
};

/// Work that the leader does in a store.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
#[derive(strum::IntoStaticStr, strum::VariantArray)]
#[strum(serialize_all = "snake_case")]
pub enum Job {
    /// Updates the catalogue of backups from the store.
    Scan,
    /// Checks the store's structure, and reads data back.
    Check,
    /// Frees the space of deleted backups. Uploads that are requested meanwhile wait.
    Prune,
    /// Writes the cluster's state and its images to the store.
    ClusterBackup,
    /// Extends the Object Lock of its files.
    Renew,
}

variants!(Job: as_str, ALL);

/// A job that has not ended.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct PendingJob {
    /// The work.
    pub job: Job,
    /// For a check: the part of the data to read, 0 to 100.
    pub read_percent: u8,
    /// The operation that tracks it.
    pub operation: OperationId,
}

/// The end of a job.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct JobResult {
    /// When it ended, Unix milliseconds.
    pub wall_ms: u64,
    /// The reason, if it failed or found damage.
    pub failure: Option<String>,
}

/// A store for backups.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct BackupStore {
    /// Unique in the cluster.
    pub name: Name,
    /// Its address, as restic writes it.
    pub url: String,
    /// The id in the repository's configuration. An unmounted directory or another repository lacks it.
    pub repository: String,
    /// The password and the credentials as JSON, sealed for [`BackupStore::secret_owner`].
    pub secret: Sealed,
    /// Whether the cluster only adds to it. An admin deletes old backups with restic, from another machine.
    pub append_only: bool,
    /// Its country and agreements, as on hosts, for the rules of VMs.
    pub labels: Labels,
    /// Whether it gets a backup of the cluster every day, and after backups of VMs.
    pub cluster_backups: bool,
    /// The epoch in which an admin confirmed that this cluster may delete backups in it. 0: never.
    pub confirmed_epoch: u16,
    /// The job that the leader is to run.
    pub job: Option<PendingJob>,
    /// The last result of each job.
    pub results: BTreeMap<Job, JobResult>,
    /// Why copying or removing backups fails, while it does.
    pub failure: Option<String>,
    /// Its size when it was last measured.
    pub usage: Option<StoreUsage>,
    /// The most uploads that run at once. 0: no limit.
    #[serde(default, skip_serializing_if = "is_zero")]
    pub max_uploads: u32,
    /// The facts that its jobs have found.
    #[serde(default, skip_serializing_if = "is_zero")]
    pub records: Records,
    /// The locks of its bucket, if the cluster renews them.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub object_lock: Option<ObjectLock>,
    /// Makes it read-only, with the files that its bucket had at this time, Unix milliseconds.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub as_of_wall_ms: Option<u64>,
    /// Whether its backups are being taken out of the catalogue. The repository stays as it is.
    pub deleting: bool,
    /// Wall time of creation, Unix milliseconds.
    pub created_wall_ms: u64,
    /// The entry that changed it last.
    pub revision: Revision,
}

impl BackupStore {
    /// The text to which the secret of the store `name` is bound.
    #[must_use]
    pub fn secret_owner(name: &Name) -> String {
        format!("store {name}")
    }
}

impl Resource for BackupStore {
    identify! { "store", |row| key: Name = row.name.clone(), name: row.name.as_str(), project: None }

    fn text_bytes(&self) -> usize {
        self.url.len() + self.secret.bytes.len()
    }
}

/// The store, unless it is being deleted.
pub(crate) fn find<'a>(state: &'a State, name: &Name) -> Result<&'a Arc<BackupStore>, Rejected> {
    let found = state.backup_stores.get(name).filter(|store| !store.deleting);
    found.ok_or_else(|| Rejected::not_found(BackupStore::KIND, name))
}

impl State {
    /// Whether nothing is deleted in the store until an admin confirms. A hold begins after the cluster was restored or
    /// recovered, for a repository that had backups when it was added, and when a scan finds new backups of another
    /// cluster: that cluster may still use it.
    #[must_use]
    pub fn is_store_on_hold(&self, store: &BackupStore) -> bool {
        store.confirmed_epoch != self.epoch
    }

    /// Checks that the cluster may delete data in a store.
    ///
    /// # Errors
    /// If the store is missing, read-only, append-only or on hold.
    pub fn ensure_store_deletes(&self, name: &Name) -> Result<(), Rejected> {
        let store = find(self, name)?;
        store.ensure_writable()?;

        let message = if store.append_only {
            format!("store {name} is append-only; delete backups there with restic, then scan it")
        } else if self.is_store_on_hold(store) {
            format!(
                "another cluster may still use store {name}; if none does, an admin runs `novacron store confirm {name}`"
            )
        } else {
            return Ok(());
        };
        Err(Rejected::new(Reason::BackupState, message))
    }

    /// Checks that a prune may run. It would remove the data of missing backups, whose files may still return.
    ///
    /// # Errors
    /// If backups are missing or a file was overwritten, or as [`State::ensure_store_deletes`].
    pub fn ensure_store_prunes(&self, name: &Name) -> Result<(), Rejected> {
        self.ensure_store_deletes(name)?;

        let store = find(self, name)?;
        let Some(loss) = store.overwrite_problem().or_else(|| self.loss_of(store)) else {
            return Ok(());
        };
        Err(Rejected::new(Reason::BackupState, format!("store {name} is not pruned while {loss}")))
    }

    /// Whether the cluster was restored or recovered, and has not looked for newer backups in the store since.
    pub(crate) fn needs_scan(&self, store: &BackupStore) -> bool {
        let epochs = [store.records.scanned_epoch, store.confirmed_epoch];
        self.has(Feature::StoreRecords)
            && !store.deleting
            && epochs != [0; 2]
            && !epochs.contains(&self.epoch)
    }

    pub(crate) fn ensure_scanned(&self, store: &BackupStore) -> Result<(), Rejected> {
        if !self.needs_scan(store) {
            return Ok(());
        }
        let message = format!(
            "the cluster was restored, and store {0} may have newer backups. Its scan begins once the secrets are \
             unlocked; `novacron store scan {0}` waits for it",
            store.name
        );
        Err(Rejected::new(Reason::BackupState, message))
    }

    /// Returns the job that the leader is to run in a store now. A prune first waits for the uploads before it.
    #[must_use]
    pub fn runnable_job(&self, store: &BackupStore) -> Option<PendingJob> {
        let mut uploads = self.backups_at(&store.name, CopyState::Uploading);
        let can_prune = self.ensure_store_deletes(&store.name).is_ok()
            && uploads.all(|row| row.upload.as_ref().is_none_or(|it| self.waits_for_prune(it)));
        store.job.filter(|pending| pending.job != Job::Prune || can_prune)
    }

    /// Whether an upload was requested after its store's pending prune. It could otherwise refer to data that the
    /// prune removes.
    pub(crate) fn waits_for_prune(&self, upload: &Upload) -> bool {
        let accepted = |id| self.operations.get(&id).map(|operation| operation.accepted_revision);
        let pending = self.backup_stores.get(&upload.store).and_then(|store| store.job);
        let prune = pending.filter(|pending| pending.job == Job::Prune);
        prune.is_some_and(|prune| accepted(prune.operation) < accepted(upload.operation))
    }
}
