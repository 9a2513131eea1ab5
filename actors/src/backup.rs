//! The jobs of backups. The state says which jobs to run, and any job can be cancelled at any moment and repeated.
//!
//! | module | subject |
//! |---|---|
//! | `host_jobs` | the actor that starts and cancels the jobs of this node's hosts: `upload`, `restore`, `boot_test` |
//! | `store_worker` | the leader's work in one store: copies, removals and `store_job` |
//! | `catalogue` | turns a store's list of backups into reports |
//! | `file_sessions` | the jobs that serve the files in a backup, which users' requests start |
//! | `attempts` | retries, progress and the report of a job that has an operation |

mod attempts;
mod boot_test;
mod catalogue;
mod file_sessions;
mod host_jobs;
mod restore;
mod store_job;
mod store_worker;
mod upload;

pub use catalogue::backup_revision;
pub use file_sessions::{FileReplies, FileSessions};

pub(crate) use host_jobs::HostJobs;
pub(crate) use store_worker::{StoreWorker, has_work};

use std::{collections::BTreeMap, path::PathBuf, sync::Arc, time::Duration};

use backon::{BackoffBuilder, ExponentialBuilder};
use backup_job::{
    Failure, Observation, Output, PROGRAM, StoreAccess, Task,
    disk_key::{self, Keys},
};
use domain::{
    State,
    backup_store::{BackupStore, Report, StoreCommand},
    disk::DiskId,
    envelope::Command,
    id::{Digest, HostId},
    limit,
    name::Name,
    rejected::Rejected,
};
use raft_store::{Consistency, ProposeError, Store, View};

use crate::{
    backup_program::{BackupProgram, Secrets, permanent, transient},
    context::NodeContext,
    files::ImageFiles,
    metrics,
};
use attempts::{Setback, Tracker};

/// The directory of a backup that holds the files of the guest's firmware.
const FIRMWARE_DIRECTORY: &str = "firmware/";

/// The part of a node's context that jobs need.
#[derive(Clone)]
pub(crate) struct JobContext {
    store: Store,
    program: Arc<BackupProgram>,
    secrets: Arc<dyn Secrets>,
    images: Arc<ImageFiles>,
}

impl JobContext {
    pub(crate) fn of(node: &NodeContext) -> JobContext {
        JobContext {
            store: node.store.clone(),
            program: node.backup_program.clone(),
            secrets: node.secrets.clone(),
            images: node.images.clone(),
        }
    }

    /// Returns the newest view. Every attempt begins with it, since this node's own may list a job that has long ended.
    async fn newest(&self) -> Result<Arc<View>, Setback> {
        let view = self.store.read(Consistency::Linearizable).await;
        view.map_err(|error| Setback::Busy(error.to_string()))
    }

    /// The keys of the encrypted disks that a task opens.
    fn disk_keys(&self, state: &State, task: &Task) -> Result<Keys, Failure> {
        let key = |name: &str| {
            let id = name
                .parse()
                .map_err(|_| permanent(format!("the driver names the unknown key {name}")))?;
            let key = self.secrets.disk_key(state, id).map_err(transient)?;
            Ok((name.to_owned(), key.into_text()))
        };
        task.disks().filter_map(disk_key::id_in).map(key).collect::<Result<_, _>>().map(Keys)
    }

    /// Runs the backup program in a store.
    async fn run(
        &self,
        state: &State,
        store: &Name,
        task: Task,
        bandwidth_mib_s: u32,
        tracker: &Tracker,
    ) -> Result<Output, Failure> {
        let access = access(&*self.secrets, state, store)?;
        let keys = self.disk_keys(state, &task)?;
        let on_progress = |done_bytes, total_bytes| tracker.advance(done_bytes, total_bytes);
        let mut observed = None;
        let output = self
            .program
            .run_observed(access, (task, keys), bandwidth_mib_s, on_progress, &mut observed)
            .await;
        let report = observed.map(|observation| match observation {
            Observation::Space { used_bytes, free_bytes, is_full } => {
                Report::Space { used_bytes, free_bytes, is_full }
            }
            Observation::DamagedFiles(files) => {
                Report::DamagedFiles(files.into_iter().take(limit::BATCH_MAX).collect())
            }
        });
        if let Some(report) = report {
            self.record(store, report).await;
        }
        let output = output?;
        if let Output::Saved { read_bytes, added_bytes } = output {
            metrics::BACKUP_BYTES.of(["read"]).increment(read_bytes);
            metrics::BACKUP_BYTES.of(["added"]).increment(added_bytes);
        }
        Ok(output)
    }

    /// Checks that this node can open a store.
    pub(crate) async fn open(&self, state: &State, store: &Name) -> Result<(), String> {
        const TIMEOUT: Duration = Duration::from_secs(30);

        let tracker = Tracker::default();
        let opening = self.run(state, store, Task::Open { create: false }, 0, &tracker);
        match tokio::time::timeout(TIMEOUT, opening).await {
            Ok(opened) => opened.map(drop).map_err(|failure| failure.message),
            Err(_) => Err(format!("it did not respond within {TIMEOUT:?}")),
        }
    }

    /// Adds a fact to a store's row.
    async fn record(&self, store: &Name, report: Report) {
        let command = Command::BackupStore(StoreCommand::Record { store: store.clone(), report });
        if let Err(error) = self.report(command).await {
            tracing::debug!(%store, %error, "a report about a backup store was refused");
        }
    }

    /// Proposes a report until the cluster accepts or refuses it. Reports are idempotent. The retries end when the job
    /// is cancelled, which happens soon on a node without a quorum.
    async fn report(&self, command: Command) -> Result<(), Rejected> {
        const MAX_DELAY: Duration = Duration::from_secs(2);
        let delays = ExponentialBuilder::new().with_min_delay(Duration::from_millis(100));
        let mut delays = delays.with_max_delay(MAX_DELAY).without_max_times().with_jitter().build();
        loop {
            match self.store.propose_as_node(command.clone()).await {
                Ok(_) => return Ok(()),
                Err(ProposeError::Rejected(rejected)) => return Err(rejected),
                Err(error @ (ProposeError::Unavailable(_) | ProposeError::Unknown(_))) => {
                    tracing::debug!(%error, "cannot report the result of a backup job; retrying");
                }
            }
            tokio::time::sleep(delays.next().unwrap_or(MAX_DELAY)).await;
        }
    }
}

fn access(secrets: &dyn Secrets, state: &State, name: &Name) -> Result<StoreAccess, Failure> {
    let row = state.backup_stores.get(name);
    let row = row.ok_or_else(|| permanent(format!("store {name} was deleted")))?;
    let secret = secrets.open(state, &row.secret, &BackupStore::secret_owner(name));
    let secret = secret.map_err(|reason| {
        transient(format!("cannot decrypt the password of store {name}: {reason}"))
    })?;
    // The parser's message could quote the secret.
    let secret = serde_json::from_slice(&secret).map_err(|_| {
        permanent(format!("the password of store {name} is unreadable; set it again"))
    })?;

    Ok(StoreAccess {
        url: row.url.clone(),
        secret,
        repository: Some(row.repository.clone()),
        append_only: row.append_only,
        damaged_files: row.records.damaged_files.clone(),
        as_of_wall_ms: row.as_of_wall_ms,
    })
}

/// The path of an image's file in a backup.
fn image_path(file: Digest) -> String {
    format!("images/{file}")
}

/// Returns the file of each wanted disk, by the disk's name in the backup. `wanted` pairs a disk of the VM with a disk of
/// the backup.
fn disk_files<F>(
    state: &State,
    host: HostId,
    wanted: impl IntoIterator<Item = (DiskId, DiskId)>,
    mut files: BTreeMap<DiskId, F>,
) -> Result<BTreeMap<String, F>, Failure> {
    // The disks of simulated hosts have no files. On any other host a missing file would silently lose a disk.
    if files.is_empty()
        && state.hosts.get(&host).is_some_and(|it| it.driver.as_str() == "simulator")
    {
        return Ok(BTreeMap::new());
    }
    let file_of = |(disk, in_backup): (DiskId, DiskId)| match files.remove(&disk) {
        Some(file) => Ok((in_backup.to_string(), file)),
        None => Err(permanent(format!("the host's driver has no file for disk {disk}"))),
    };
    wanted.into_iter().map(file_of).collect()
}

/// Returns this node's copies of image files, by their path in a backup. Fails if one is missing.
fn image_files(
    images: &ImageFiles,
    files: &[domain::image::File],
) -> Result<BTreeMap<String, PathBuf>, Failure> {
    let file_of = |file: &domain::image::File| match images.path(file.sha256) {
        Some(path) => Ok((image_path(file.sha256), path)),
        None => Err(transient(format!("this node lacks the image file {}", file.sha256))),
    };
    files.iter().map(file_of).collect()
}

fn unexpected_output() -> Failure {
    permanent(format!(
        "{PROGRAM} returned the result of another task; install it and novacron from the same release"
    ))
}
