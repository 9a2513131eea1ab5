//! Commands for backup stores.

use serde::{Deserialize, Serialize};

use super::{AsOf, Job, LockChange, LockPeriod, PendingJob, Report, decide};
use crate::{
    Draft,
    id::{BackupId, OperationId},
    label::Labels,
    name::Name,
    rejected::Rejected,
    resource::{Facts, ResourceCommand},
    sealed::Sealed,
    state::is_zero,
};

/// A store to add. The proposing node has opened or created its repository.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct NewStore {
    /// See [`BackupStore::name`](super::BackupStore::name).
    pub name: Name,
    /// See [`BackupStore::url`](super::BackupStore::url).
    pub url: String,
    /// See [`BackupStore::repository`](super::BackupStore::repository).
    pub repository: String,
    /// Whether the repository has no snapshots. Otherwise the store begins on hold.
    pub is_empty: bool,
    /// See [`BackupStore::secret`](super::BackupStore::secret).
    pub secret: Sealed,
    /// See [`BackupStore::append_only`](super::BackupStore::append_only).
    pub append_only: bool,
    /// See [`BackupStore::labels`](super::BackupStore::labels).
    pub labels: Labels,
    /// See [`BackupStore::cluster_backups`](super::BackupStore::cluster_backups).
    pub cluster_backups: bool,
    /// The id of the operation that scans it.
    pub operation: OperationId,
    /// See [`BackupStore::max_uploads`](super::BackupStore::max_uploads).
    #[serde(default, skip_serializing_if = "is_zero")]
    pub max_uploads: u32,
    /// The period of its bucket, if the cluster is to renew the locks.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub object_lock: Option<LockPeriod>,
    /// See [`BackupStore::as_of_wall_ms`](super::BackupStore::as_of_wall_ms).
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub as_of_wall_ms: Option<u64>,
}

/// The size of a store.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct StoreUsage {
    /// The bytes in the repository.
    pub used_bytes: u64,
    /// The free bytes of its file system. `None`: unknown.
    pub free_bytes: Option<u64>,
}

/// A command for backup stores.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub enum StoreCommand {
    /// Adds a store, and scans it.
    Create(Box<NewStore>),
    /// Changes a store. Fields that are `None` stay unchanged.
    Update {
        /// The store.
        store: Name,
        /// A new address and secret, with which the proposing node has opened the same repository.
        access: Option<(String, Sealed)>,
        /// See [`BackupStore::append_only`](super::BackupStore::append_only).
        append_only: Option<bool>,
        /// See [`BackupStore::labels`](super::BackupStore::labels).
        labels: Option<Labels>,
        /// See [`BackupStore::cluster_backups`](super::BackupStore::cluster_backups).
        cluster_backups: Option<bool>,
        /// See [`BackupStore::max_uploads`](super::BackupStore::max_uploads).
        #[serde(default, skip_serializing_if = "Option::is_none")]
        max_uploads: Option<u32>,
        /// See [`BackupStore::object_lock`](super::BackupStore::object_lock).
        #[serde(default, skip_serializing_if = "Option::is_none")]
        object_lock: Option<LockChange>,
        /// Another time cancels the store's job, and begins a scan.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        as_of: Option<AsOf>,
    },
    /// Confirms that no other cluster uses the store, so that this one may delete backups in it.
    Confirm {
        /// The store.
        store: Name,
    },
    /// Removes a store from the cluster. Its repository stays as it is.
    Delete {
        /// The store.
        store: Name,
    },
    /// Requests a job.
    Run {
        /// The store.
        store: Name,
        /// The job.
        job: PendingJob,
    },
    /// Requests a job that is due.
    RunDue {
        /// The store.
        store: Name,
        /// The job.
        job: PendingJob,
    },
    /// Reports that a job has succeeded. [`BackupCommand::Failed`](crate::backup::BackupCommand::Failed) reports a failure.
    JobDone {
        /// The store.
        store: Name,
        /// The job's operation.
        operation: OperationId,
        /// A summary for users.
        message: String,
        /// The store's size, if the job has measured it.
        usage: Option<StoreUsage>,
    },
    /// Sets [`BackupStore::failure`](super::BackupStore::failure).
    SetFailure {
        /// The store.
        store: Name,
        /// The reason, or `None` once the work succeeds again.
        failure: Option<String>,
    },
    /// Reports a fact that a job has found.
    Record {
        /// The store.
        store: Name,
        /// The fact.
        report: Report,
    },
    /// Deletes a backup of a cluster.
    DeleteClusterBackup {
        /// The store.
        store: Name,
        /// The backup.
        backup: BackupId,
    },
}

impl ResourceCommand for StoreCommand {
    fn facts(&self) -> Facts {
        match self {
            StoreCommand::Create(_) => Facts::ADMIN.grows(),
            StoreCommand::Update { .. }
            | StoreCommand::DeleteClusterBackup { .. }
            | StoreCommand::Confirm { .. }
            | StoreCommand::Delete { .. }
            | StoreCommand::Run { .. } => Facts::ADMIN,
            StoreCommand::Record { .. }
            | StoreCommand::RunDue { .. }
            | StoreCommand::JobDone { .. }
            | StoreCommand::SetFailure { .. } => Facts::NODE,
        }
    }

    fn decide(self, draft: &mut Draft) -> Result<(), Rejected> {
        decide::decide(draft, self)
    }
}

impl PendingJob {
    /// Creates a job. A check reads no data.
    #[must_use]
    pub const fn new(job: Job, operation: OperationId) -> PendingJob {
        PendingJob { job, read_percent: 0, operation }
    }
}
