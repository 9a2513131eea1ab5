//! The jobs of a store that have an operation: scans, checks, prunes and backups of the cluster.

use std::collections::{BTreeMap, BTreeSet};

use backup_job::{Entry, Kind, Output, Save, Task};
use domain::{
    State,
    backup::{BackupCommand, CopyState, Manifest},
    backup_store::{Job, PendingJob, StoreCommand, StoreUsage},
    cluster::Cluster,
    codec,
    envelope::Command,
    id::{BackupId, OperationId},
    limit,
    name::Name,
};
use raft_store::Store;

use super::{
    JobContext,
    attempts::{Setback, Tracker},
    image_files, unexpected_output,
};
use crate::backup_program::{blocking, permanent, transient};

/// The number of its own backups that a cluster keeps in each store.
const CLUSTER_BACKUPS_KEPT: usize = 14;
/// The path of the cluster's state in a cluster backup.
const CLUSTER_FILE: &str = "cluster.backup";
/// The most bytes of manifests in one command.
const BATCH_BYTES_MAX: usize = limit::COMMAND_BYTES_MAX / 2;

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
    let attempt = Attempt { context, state, store, tracker };
    let (message, usage) = match job.job {
        Job::Scan => attempt.scan().await?,
        Job::Check => attempt.check(job.read_percent).await?,
        Job::Prune => attempt.prune().await?,
        Job::ClusterBackup => attempt.back_up_cluster(job.operation).await?,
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

    async fn scan(&self) -> Result<Summary, Setback> {
        let (entries, usage) = self.list().await?;
        let listed = ids(entries.iter().map(|entry| &entry.backup));
        let written = [CopyState::Complete, CopyState::Damaged, CopyState::Deleting];
        let absent: Vec<_> = self.catalogued(&written).difference(&listed).copied().collect();
        for backups in absent.chunks(limit::BATCH_MAX) {
            let (store, seen) = (self.store.clone(), self.state.revision());
            self.report(BackupCommand::Absent { store, seen, backups: backups.to_vec() }).await?;
        }
        let total = entries.iter().filter(|entry| entry.kind == Kind::Vm).count();
        let known = self.catalogued(&CopyState::ALL);
        let (batches, unreadable) = blocking(move || Ok(new_backups(&entries, &known))).await?;
        let found: usize = batches.iter().map(Vec::len).sum();
        for backups in batches {
            self.report(BackupCommand::Found { store: self.store.clone(), backups }).await?;
        }
        let counts = [(found, "new"), (absent.len(), "missing"), (unreadable, "unreadable")];
        let counts = counts.iter().filter(|(count, _)| *count > 0);
        let details: String = counts.map(|(count, what)| format!(", {what}: {count}")).collect();
        Ok((format!("backups of VMs: {total}{details}"), Some(usage)))
    }

    async fn check(&self, read_percent: u8) -> Result<Summary, Setback> {
        let Output::Checked { damaged, problems } = self.run(Task::Check { read_percent }).await?
        else {
            return Err(unexpected_output().into());
        };
        let damaged_ids = ids(&damaged);
        self.report_checked(&damaged_ids, true).await?;
        let unnamed = &self.catalogued(&[CopyState::Damaged]) - &damaged_ids;
        if read_percent == 100 && !unnamed.is_empty() {
            // The check does not name a backup that the store has lost altogether.
            let (entries, _) = self.list().await?;
            let repaired = &unnamed & &ids(entries.iter().map(|entry| &entry.backup));
            self.report_checked(&repaired, false).await?;
        }
        if damaged.is_empty() && problems.is_empty() {
            return Ok((format!("no damage found; {read_percent} % of the data was read"), None));
        }
        let (count, problems) = (damaged.len(), problems.join("; "));
        Err(Setback::Failed(permanent(format!(
            "the store is damaged; backups that cannot be restored: {count}; {problems}"
        ))))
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
        let (entries, before) = self.list().await?;
        let mut expired = cluster_backups(entries, self.cluster()?);
        expired.truncate(expired.len().saturating_sub(CLUSTER_BACKUPS_KEPT));
        if !expired.is_empty() {
            self.run(Task::Forget(expired)).await?;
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
        let parent = cluster_backups(self.list().await?.0, cluster).pop();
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
            backup: operation.to_string(),
            kind: Kind::Cluster,
            name: name_in_store(cluster),
            taken_wall_ms,
            manifest: manifest.to_string(),
            parent,
            disks: BTreeMap::new(),
            files,
        })))
        .await?;
        if missing.is_empty() {
            return Ok((format!("the cluster was backed up at revision {revision}"), None));
        }
        let message =
            format!("the cluster was backed up without some images: {}", missing.join("; "));
        Err(permanent(message).into())
    }
}

/// The name of a cluster's backups. It has the id, since two clusters can have the same name.
fn name_in_store(cluster: &Cluster) -> String {
    format!("cluster-{}", cluster.id)
}

/// The ids of a cluster's own backups, oldest first.
fn cluster_backups(entries: Vec<Entry>, cluster: &Cluster) -> Vec<String> {
    let name = name_in_store(cluster);
    let own = entries.into_iter().filter(|it| it.kind == Kind::Cluster && it.name == name);
    own.map(|entry| entry.backup).collect()
}

fn ids<'a>(texts: impl IntoIterator<Item = &'a String>) -> BTreeSet<BackupId> {
    texts.into_iter().filter_map(|text| text.parse().ok()).collect()
}

/// Returns the VMs' backups that are not `known`, in batches that each fit into a command, and the number of those whose
/// manifest is unusable.
fn new_backups(
    entries: &[Entry],
    known: &BTreeSet<BackupId>,
) -> (Vec<Vec<(Manifest, u64)>>, usize) {
    let (mut new, mut unreadable) = (Vec::new(), 0);
    for entry in entries.iter().filter(|entry| entry.kind == Kind::Vm) {
        let id = entry.backup.parse::<BackupId>().ok();
        if id.is_some_and(|id| known.contains(&id)) {
            continue;
        }
        let manifest = serde_json::from_str::<Manifest>(&entry.manifest).ok();
        let manifest = manifest.filter(|manifest| Some(manifest.id) == id);
        let sized = manifest.map(|manifest| (codec::encode(&manifest).len(), manifest));
        match sized.filter(|(bytes, _)| *bytes <= BATCH_BYTES_MAX) {
            Some((bytes, manifest)) => new.push((bytes, (manifest, entry.added_bytes))),
            None => unreadable += 1,
        }
    }
    (batches(new), unreadable)
}

/// Groups items, each given with its size in bytes, within the limits of a command.
fn batches<T>(items: Vec<(usize, T)>) -> Vec<Vec<T>> {
    let (mut batches, mut batch_bytes) = (Vec::<Vec<T>>::new(), 0);
    for (bytes, item) in items {
        batch_bytes += bytes;
        match batches.last_mut() {
            Some(batch) if batch.len() < limit::BATCH_MAX && batch_bytes <= BATCH_BYTES_MAX => {
                batch.push(item);
            }
            Some(_) | None => {
                batches.push(vec![item]);
                batch_bytes = bytes;
            }
        }
    }
    batches
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn batches_stay_within_the_limits_of_a_command() {
        for (count, bytes, lengths) in [
            (0, 1, vec![]),
            (limit::BATCH_MAX + 1, 1, vec![limit::BATCH_MAX, 1]),
            (5, BATCH_BYTES_MAX / 2, vec![2, 2, 1]),
            (2, BATCH_BYTES_MAX, vec![1, 1]),
        ] {
            let found: Vec<_> = batches(vec![(bytes, ()); count]).iter().map(Vec::len).collect();
            assert_eq!(found, lengths, "{count} items of {bytes} bytes");
        }
    }
}
