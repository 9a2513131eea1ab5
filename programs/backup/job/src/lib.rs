//! The messages between a node and `novacron-backup`, the program that reads and writes backup stores.
//!
//! The node starts the program for one [`Job`], and writes the job to its standard input as a line of JSON, so no secret
//! is in an argument or in the environment. The program writes one [`Message`] per line, and the last one is its result.
//!
//! After the job the node sends an empty line every [`HEARTBEAT_INTERVAL`]. The program ends at once if its input closes
//! or stays silent for [`HEARTBEAT_TIMEOUT`], so it never outlives the node's right to run the job. Every job may be
//! killed at any moment and repeated.

pub mod disk_key;
pub mod files;
mod location;
pub mod nbd;

pub use location::Location;

use std::{
    collections::{BTreeMap, BTreeSet},
    ops::Range,
    path::{Path, PathBuf},
    time::Duration,
};

use serde::{Deserialize, Serialize};

/// The program's file name. It is installed beside `novacron`.
pub const PROGRAM: &str = "novacron-backup";
/// The interval at which the node confirms that the job is still wanted.
pub const HEARTBEAT_INTERVAL: Duration = Duration::from_secs(2);
/// The time without a heartbeat after which the program ends.
pub const HEARTBEAT_TIMEOUT: Duration = Duration::from_secs(20);
/// The longest [`Message`] that a node reads, bytes. A list of backups contains all their manifests.
pub const MESSAGE_BYTES_MAX: usize = 256 << 20;

/// One task in one store.
#[derive(Clone, Debug, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Job {
    /// The store to work on.
    pub store: StoreAccess,
    /// The work.
    pub task: Task,
    /// A directory for temporary files, such as sockets. Only the node's user can read it.
    pub work_directory: PathBuf,
    /// The limit for traffic with the store, MiB per second. 0: none.
    pub bandwidth_mib_s: u32,
    /// Keeps the stores' index and snapshot files between jobs.
    pub cache_directory: PathBuf,
    /// Always true. Nodes of 0.2.0 send it, and their program sends [`Message::Observed`] only if it is set.
    pub observe: bool,
    /// The keys of the task's encrypted disks.
    #[serde(default, skip_serializing_if = "disk_key::Keys::is_empty")]
    pub disk_keys: disk_key::Keys,
}

/// Everything that is needed to open a store.
#[derive(Clone, Debug, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct StoreAccess {
    /// The address, which [`Location`] parses.
    pub url: String,
    /// The password and credentials.
    pub secret: StoreSecret,
    /// The id in the repository's configuration, once it is known. Another repository at the address is refused.
    pub repository: Option<String>,
    /// Whether the program must never delete or overwrite a file.
    pub append_only: bool,
    /// See [`Observation::DamagedFiles`]. Backups write their data again, checks read them, and prunes remove them.
    pub damaged_files: BTreeSet<String>,
    /// S3: read the versions of the files that were current at this time, and change none. Unix milliseconds.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub as_of_wall_ms: Option<u64>,
}

/// The part of a store's configuration that the cluster keeps encrypted, as JSON. Unused fields are empty.
#[derive(Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct StoreSecret {
    /// The repository's password.
    pub password: String,
    /// S3: the id of the access key. Credentials are never taken from the environment or a metadata service.
    pub access_key_id: String,
    /// S3: the secret of the access key.
    pub secret_access_key: String,
    /// S3: the region. Empty for `us-east-1`.
    pub region: String,
    /// S3: certificates to trust besides those of the machine, PEM.
    pub ca_pem: String,
    /// SFTP: the private key, in OpenSSH's format and without a passphrase.
    pub ssh_key: String,
    /// SFTP: the server's public keys, as lines of `known_hosts` or of a `.pub` file. Any other key is refused.
    pub ssh_host_keys: String,
}

impl std::fmt::Debug for StoreSecret {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str("StoreSecret")
    }
}

/// The work of a job. Backups are identified by the id that the cluster gave them, which is the same in every store.
#[derive(Clone, Debug, Serialize, Deserialize)]
#[serde(rename_all = "snake_case", deny_unknown_fields)]
pub enum Task {
    /// Checks the address and the password. Returns [`Output::Opened`].
    Open {
        /// Whether to create a repository if the address is an empty or missing directory or prefix.
        create: bool,
    },
    /// Writes a backup, unless the store has it already. Returns [`Output::Saved`].
    Save(Box<Save>),
    /// Makes disks and files equal to those in a backup, and syncs them. Returns [`Output::Done`].
    Restore {
        /// The backup.
        backup: String,
        /// Existing disks as in [`SourceDisk::file`], by their name in the backup. Only data that differs is written. A
        /// disk that is larger than its backup is zero beyond it.
        disks: BTreeMap<String, PathBuf>,
        /// Plain files to create or replace, by their path in the backup. A path that ends in `/` stands for all files
        /// below it, if there are any, and its target is a directory. A damaged file fails the job, but the other files
        /// are still written.
        files: BTreeMap<String, PathBuf>,
    },
    /// Lists the backups. Snapshots that NovaCron did not write are ignored. Returns [`Output::Listed`].
    List,
    /// Removes these backups from the store's list, if they exist. Returns [`Output::Done`].
    Forget(Vec<String>),
    /// Frees the space that no backup uses, under restic's exclusive lock. Returns [`Output::Done`].
    Prune,
    /// Checks the store's structure, and reads back a random part of its data. Returns [`Output::Checked`].
    Check {
        /// The part to read, 0 to 100.
        read_percent: u8,
    },
    /// Copies a backup from another store into the job's, unless it is there already. Returns [`Output::Done`].
    Copy {
        /// The backup.
        backup: String,
        /// The store that has it.
        from: Box<StoreAccess>,
    },
    /// Checks that the bucket's Object Lock can protect a repository, which need not exist yet. Returns [`Output::Lock`].
    CheckLock,
    /// Locks the repository's files for the bucket's default retention. Returns [`Output::Lock`].
    RenewLocks,
    /// Looks for a file whose content was replaced. Returns [`Output::Overwritten`], or [`Output::Done`] without one.
    FindOverwritten,
    /// Serves the files on a backup's disks, as [`files`] describes. Returns [`Output::Done`] once it is idle.
    Browse {
        /// The backup.
        backup: String,
        /// The names of its disks, in the guest's order.
        disks: Vec<String>,
        /// The directory that gets the socket.
        directory: PathBuf,
    },
}

impl Task {
    /// The disks that it opens.
    pub fn disks(&self) -> impl Iterator<Item = &Path> {
        let saved = if let Task::Save(save) = self { Some(&save.disks) } else { None };
        let restored = if let Task::Restore { disks, .. } = self { Some(disks) } else { None };
        let saved = saved.into_iter().flat_map(BTreeMap::values).map(|disk| &disk.file);
        saved.chain(restored.into_iter().flat_map(BTreeMap::values)).map(PathBuf::as_path)
    }
}

/// The subject of a backup.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Kind {
    /// A VM: its disks, image and firmware state.
    Vm,
    /// A cluster's state and its images.
    Cluster,
}

/// A backup to write.
#[derive(Clone, Debug, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Save {
    /// The backup's id.
    pub backup: String,
    /// Whether the backup is of a VM or of the cluster.
    pub kind: Kind,
    /// The name that `restic snapshots` shows as the host, such as `default/web`.
    pub name: String,
    /// The moment that it preserves, Unix milliseconds.
    pub taken_wall_ms: u64,
    /// The description that [`Task::List`] returns, JSON. The program does not interpret it.
    pub manifest: String,
    /// An earlier backup of the same subject, from which unchanged data is taken without reading it. If the store lacks
    /// it, everything is read.
    pub parent: Option<String>,
    /// The disks, by name.
    pub disks: BTreeMap<String, SourceDisk>,
    /// Plain files, by their path in the backup. The content of a file below `images/` follows from its name, so it is
    /// not read if the parent has it.
    pub files: BTreeMap<String, PathBuf>,
}

/// A disk to back up.
#[derive(Clone, Debug, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct SourceDisk {
    /// The qcow2 file that, with its backing chain, holds the content; or QEMU's notation `json:{…}` for a raw disk or
    /// an encrypted qcow2 one. No guest writes to it.
    pub file: PathBuf,
    /// The lowest file of that chain that was written after the parent backup. `None`, or a file that is not in the
    /// chain: all data is read.
    pub changed_from: Option<PathBuf>,
    /// In place of `changed_from`: every change since the parent backup.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub changed: Option<Vec<Range<u64>>>,
}

/// A line of the program's output.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case", deny_unknown_fields)]
pub enum Message {
    /// Sent at most once a second, and only if the job has moved data since the last message.
    Progress {
        /// The bytes that are done.
        done_bytes: u64,
        /// The bytes of the whole job. 0: unknown.
        total_bytes: u64,
    },
    /// Sent before the result.
    Observed(Observation),
    /// The job succeeded.
    Succeeded(Output),
    /// The job failed.
    Failed(Failure),
}

/// A fact about the store that a job has learned, whatever its result.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case", deny_unknown_fields)]
pub enum Observation {
    /// The space after a backup or a copy.
    Space {
        /// The bytes in the store's packs. `None`: the job ended before it read the index.
        used_bytes: Option<u64>,
        /// The free bytes of its file system. `None`: unknown.
        free_bytes: Option<u64>,
        /// Whether the job failed for lack of space.
        is_full: bool,
    },
    /// The paths of the packs and index files that a check has read and found damaged.
    DamagedFiles(BTreeSet<String>),
}

/// The result of a job that succeeded.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case", deny_unknown_fields)]
pub enum Output {
    /// The job has no further result.
    Done,
    /// The store is accessible.
    Opened {
        /// The repository's id.
        repository: String,
        /// Whether it has no snapshots, neither NovaCron's nor others.
        is_empty: bool,
    },
    /// The backup is complete and durable.
    Saved {
        /// The bytes that were read from disks and files.
        read_bytes: u64,
        /// The bytes by which the store grew.
        added_bytes: u64,
    },
    /// The store's backups and size.
    Listed {
        /// The backups, oldest first.
        backups: Vec<Entry>,
        /// The bytes in the store.
        used_bytes: u64,
        /// The free bytes of its file system. `None`: unknown.
        free_bytes: Option<u64>,
    },
    /// The check ran to its end.
    Checked {
        /// The backups that cannot be restored completely.
        damaged: Vec<String>,
        /// The first problems, for users. Empty if the store is intact.
        problems: Vec<String>,
    },
    /// The bucket's default retention.
    Lock(BucketLock),
    /// The file that was overwritten first.
    Overwritten {
        /// Its path in the repository.
        path: String,
        /// A time shortly before the damage began, by the server's clock, Unix milliseconds.
        intact_wall_ms: u64,
    },
}

/// The lock that a bucket gives to new files.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct BucketLock {
    /// A year has 365.
    pub days: u32,
    /// Whether keys with a special permission can remove it.
    pub is_governance: bool,
    /// The end of a lock that began with the job, by the server's clock, Unix milliseconds.
    pub until_wall_ms: u64,
}

/// A backup in a store.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Entry {
    /// See [`Save::backup`].
    pub backup: String,
    /// See [`Save::kind`].
    pub kind: Kind,
    /// See [`Save::name`].
    pub name: String,
    /// See [`Save::taken_wall_ms`].
    pub taken_wall_ms: u64,
    /// See [`Save::manifest`].
    pub manifest: String,
    /// The bytes by which the store grew when the backup was written.
    pub added_bytes: u64,
}

/// The reason why a job failed.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Failure {
    /// The cause.
    pub kind: FailureKind,
    /// A message for users, with the remedy. It contains no secret.
    pub message: String,
}

/// The cause of a failure.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum FailureKind {
    /// The store or a disk is unavailable. A later attempt may succeed.
    Transient,
    /// The password does not open the repository.
    WrongPassword,
    /// The address has no repository, or another one.
    NoRepository,
    /// The store lacks the backup, or its data is damaged.
    Damaged,
    /// The job cannot succeed as it is, for example because the credentials are refused or the store is full.
    Permanent,
}
