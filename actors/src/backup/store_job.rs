//! The jobs of a store that have an operation: scans, checks, prunes, renewals of locks and backups of the cluster.

use std::collections::{BTreeMap, BTreeSet};

use backup_job::{Entry, FailureKind, Kind, Output, Save, Task};
use domain::{
    State,
    backup::{BackupCommand, CopyState},
    backup_store::{Job, LockPeriod, Overwritten, PendingJob, Report, StoreCommand, StoreUsage},
    cluster::Cluster,
    envelope::Command,
    id::{BackupId, OperationId},
    limit,
    name::Name,
};
use raft_store::Store;

use super::{
    JobContext,
    attempts::{Setback, Tracker},
    catalogue::{
        cluster_backups, expired_cluster_backups, ids, name_in_store, new_backups,
        own_cluster_backups,
    },
    image_files, unexpected_output,
};
use crate::backup_program::{blocking, permanent, transient};

/// The path of the cluster's state in a cluster backup.
const CLUSTER_FILE: &str = "cluster.backup";

/// A summary for users, and the store's size if the job has measured it.
type Summary = (String, Option<StoreUsage>);

/// One attempt of a job.
struct Attempt<'a> {
    context: &'a JobContext,
    /// The state from before the store was read.
    state: &'a State,
    store: &'a Name,
    tracker: &'a Tracker,
}

/// Makes one attempt, and returns its report.
pub(super) async fn attempt(
    context: &JobContext,
    store: &Name,
    job: PendingJob,
    tracker: &Tracker,
) -> Result<Command, Setback> {
    let view = context.newest().await?;
    let state = &view.state;
    if state.backup_stores.get(store).and_then(|row| state.runnable_job(row)) != Some(job) {
        return Err(Setback::Obsolete);
    }
    // A restored cluster gets its secrets when an admin unlocks them, however late that is.
    if let Err(failure) = super::access(&*context.secrets, state, store)
        && failure.kind == FailureKind::Transient
    {
        return Err(Setback::Busy(failure.message));
    }
    let attempt = Attempt { context, state, store, tracker };
    let (message, usage) = match job.job {
        Job::Scan => attempt.scan().await?,
        Job::Check => attempt.check(job.read_percent).await?,
        Job::Prune => attempt.prune().await?,
        Job::ClusterBackup => attempt.back_up_cluster(job.operation).await?,
        Job::Renew => attempt.renew().await?,
    };
    let (store, operation) = (store.clone(), job.operation);
    Ok(Command::BackupStore(StoreCommand::JobDone { store, operation, message, usage }))
}

impl Attempt<'_> {
    async fn run(&self, task: Task) -> Result<Output, Setback> {
        Ok(self.context.run(self.state, self.store, task, 0, self.tracker).await?)
    }

    async fn report(&self, command: BackupCommand) -> Result<(), Setback> {
        Ok(self.context.report(Command::Backup(command)).await?)
    }

    async fn record(&self, report: Report) {
        self.context.record(self.store, report).await;
    }

    async fn list(&self) -> Result<(Vec<Entry>, StoreUsage), Setback> {
        let Output::Listed { backups, used_bytes, free_bytes } = self.run(Task::List).await? else {
            return Err(unexpected_output().into());
        };
        Ok((backups, StoreUsage { used_bytes, free_bytes }))
    }

    /// The backups of the catalogue that have one of these states in the store.
    fn catalogued(&self, states: &[CopyState]) -> BTreeSet<BackupId> {
        let rows = states.iter().flat_map(|copy| self.state.backups_at(self.store, *copy));
        rows.map(|row| row.id()).collect()
    }

    /// Makes the catalogue match the store's list, and returns a summary.
    async fn compare(&self, entries: &[Entry]) -> Result<String, Setback> {
        let listed = ids(entries.iter().map(|entry| &entry.backup));
        let written = [CopyState::Complete, CopyState::Damaged, CopyState::Deleting];
        let absent: Vec<_> = self.catalogued(&written).difference(&listed).copied().collect();
        for backups in absent.chunks(limit::BATCH_MAX) {
            let (store, seen) = (self.store.clone(), self.state.revision());
            self.report(BackupCommand::Absent { store, seen, backups: backups.to_vec() }).await?;
        }
        let kept = self.catalogued(&[CopyState::Complete, CopyState::Damaged, CopyState::Missing]);
        let missing = kept.difference(&listed).count();
        let total = entries.iter().filter(|entry| entry.kind == Kind::Vm).count();
        let known = &self.catalogued(&CopyState::ALL) - &self.catalogued(&[CopyState::Missing]);
        let all = entries.to_vec();
        let (batches, unreadable) = blocking(move || Ok(new_backups(&all, &known))).await?;
        let found: usize = batches.iter().map(Vec::len).sum();
        for backups in batches {
            self.report(BackupCommand::Found { store: self.store.clone(), backups }).await?;
        }
        self.record(Report::ClusterBackups(cluster_backups(entries, self.cluster()?))).await;
        let counts = [(found, "new"), (missing, "missing"), (unreadable, "unreadable")];
        let counts = counts.iter().filter(|(count, _)| *count > 0);
        let details: String = counts.map(|(count, what)| format!(", {what}: {count}")).collect();
        Ok(format!("backups of VMs: {total}{details}"))
    }

    async fn scan(&self) -> Result<Summary, Setback> {
        self.find_overwritten().await?;
        let (entries, usage) = self.list().await?;
        let summary = self.compare(&entries).await?;

        // New files get their first lock from the bucket, whose settings can change.
        let row = self.state.backup_stores.get(self.store).ok_or(Setback::Obsolete)?;
        if row.object_lock.is_some() && row.as_of_wall_ms.is_none() {
            let (period, _) = self.run_for_lock(Task::CheckLock).await?;
            self.record(Report::LockPeriod(period)).await;
        }
        Ok((summary, Some(usage)))
    }

    /// Records whether a file was overwritten, if the store is known to keep versions.
    async fn find_overwritten(&self) -> Result<(), Setback> {
        let row = self.state.backup_stores.get(self.store).ok_or(Setback::Obsolete)?;
        if row.object_lock.is_none() && row.as_of_wall_ms.is_none() {
            return Ok(());
        }

        let output = self.run(Task::FindOverwritten).await?;
        let file = if let Output::Overwritten { path, intact_wall_ms } = output {
            Some(Overwritten { path, intact_wall_ms })
        } else {
            None
        };
        self.record(Report::Overwritten(file)).await;
        Ok(())
    }

    /// Returns the bucket's period, and its end in Unix milliseconds.
    async fn run_for_lock(&self, task: Task) -> Result<(LockPeriod, u64), Setback> {
        let Output::Lock(lock) = self.run(task).await? else {
            return Err(unexpected_output().into());
        };
        Ok((LockPeriod { days: lock.days, is_governance: lock.is_governance }, lock.until_wall_ms))
    }

    async fn renew(&self) -> Result<Summary, Setback> {
        let (period, until_wall_ms) = self.run_for_lock(Task::RenewLocks).await?;
        self.record(Report::Renewed { period, until_wall_ms }).await;
        Ok((format!("all files are locked for {} days", period.days), None))
    }

    async fn check(&self, read_percent: u8) -> Result<Summary, Setback> {
        self.find_overwritten().await?;
        let (entries, usage) = self.list().await?;
        self.compare(&entries).await?;
        let Output::Checked { damaged, problems } = self.run(Task::Check { read_percent }).await?
        else {
            return Err(unexpected_output().into());
        };
        let damaged_ids = ids(&damaged);
        self.report_checked(&damaged_ids, true).await?;
        let of_clusters =
            cluster_backups(&entries, self.cluster()?).into_iter().map(|backup| backup.id);
        let of_clusters = of_clusters.filter(|id| damaged_ids.contains(id)).collect();
        self.record(Report::DamagedClusterBackups(of_clusters)).await;
        if read_percent == 100 {
            let repaired = &self.catalogued(&[CopyState::Damaged]) - &damaged_ids;
            self.report_checked(&repaired, false).await?;
        }
        let (count, problems) = (damaged.len(), problems.join("; "));
        if count > 0 {
            let message = format!(
                "the store is damaged; backups that cannot be restored: {count}; {problems}"
            );
            return Err(permanent(message).into());
        }
        let view = self.context.newest().await?;
        let loss = view.state.backup_stores.get(self.store).and_then(|row| view.state.loss_of(row));
        let damage = format!(
            "the store has damaged files, which `novacron store prune` removes: {problems}"
        );
        match loss.or((!problems.is_empty()).then_some(damage)) {
            Some(problem) => Err(permanent(problem).into()),
            None => {
                Ok((format!("no damage found; {read_percent} % of the data was read"), Some(usage)))
            }
        }
    }

    async fn report_checked(&self, ids: &BTreeSet<BackupId>, damaged: bool) -> Result<(), Setback> {
        let ids: Vec<_> = ids.iter().copied().collect();
        for backups in ids.chunks(limit::BATCH_MAX) {
            let (store, backups) = (self.store.clone(), backups.to_vec());
            self.report(BackupCommand::Checked { store, backups, damaged }).await?;
        }
        Ok(())
    }

    async fn prune(&self) -> Result<Summary, Setback> {
        self.find_overwritten().await?;
        let (entries, before) = self.list().await?;
        self.compare(&entries).await?;
        self.context.newest().await?.state.ensure_store_prunes(self.store)?;
        let expired = expired_cluster_backups(&entries, self.cluster()?);
        if !expired.is_empty() {
            let removed = Report::RemovedClusterBackups(ids(&expired));
            self.run(Task::Forget(expired)).await?;
            self.record(removed).await;
        }
        self.run(Task::Prune).await?;
        let (_, after) = self.list().await?;
        let freed_mib = before.used_bytes.saturating_sub(after.used_bytes) >> 20;
        Ok((format!("{freed_mib} MiB freed"), Some(after)))
    }

    fn cluster(&self) -> Result<&Cluster, Setback> {
        self.state.cluster.as_ref().ok_or(Setback::Obsolete)
    }

    /// Writes the backup with the operation's id, so that a repeated job adds no second one.
    async fn back_up_cluster(&self, operation: OperationId) -> Result<Summary, Setback> {
        let (context, cluster) = (self.context, self.cluster()?);
        let parent = own_cluster_backups(&self.list().await?.0, cluster).pop();
        // A state of protocol 6 is restored with the job that saved it, whose id is in the store.
        let accepted = self.state.operations.get(&operation).map(|it| it.accepted_revision.epoch());
        let is_new = accepted == Some(self.state.epoch);
        let backup = if is_new { operation.to_string() } else { uuid::Uuid::now_v7().to_string() };
        let (mut files, mut missing) = (BTreeMap::new(), Vec::new());
        // An image that no node holds is being restored from a backup, which has its files.
        for image in self.state.images.values().filter(|image| !image.holders.is_empty()) {
            match context.images.fetch_all(&context.store, image).await {
                Ok(()) => files.extend(image_files(&context.images, &image.files)?),
                Err(error) => missing.push(error.message),
            }
        }
        let (view, directory) =
            (context.newest().await?, context.program.temporary_directory().await?);
        let (revision, taken_wall_ms) = (view.revision(), view.state.last_wall_ms);
        let (file, _directory) = blocking(move || match Store::back_up(&view, directory.path()) {
            Ok(file) => Ok((file, directory)),
            Err(error) => Err(transient(format!("cannot write the cluster's state: {error}"))),
        })
        .await?;
        files.insert(CLUSTER_FILE.to_owned(), file);
        let manifest = serde_json::json!({ "cluster": cluster, "revision": revision.as_u64() });
        self.run(Task::Save(Box::new(Save {
            backup,
            kind: Kind::Cluster,
            name: name_in_store(cluster),
            taken_wall_ms,
            manifest: manifest.to_string(),
            parent,
            disks: BTreeMap::new(),
            files,
        })))
        .await?;
        let (entries, usage) = self.list().await?;
        self.record(Report::ClusterBackups(cluster_backups(&entries, cluster))).await;
        if missing.is_empty() {
            return Ok((format!("the cluster was backed up at revision {revision}"), Some(usage)));
        }
        let message =
            format!("the cluster was backed up without some images: {}", missing.join("; "));
        Err(permanent(message).into())
    }
}
