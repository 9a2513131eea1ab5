//! Runs a job's task.

mod browse;
mod check;
mod copy;
mod prune;
mod renew;
mod restore;
mod restore_file;
mod save;

use std::collections::{HashMap, HashSet};

use backup_job::{Entry, FailureKind, Job, MESSAGE_BYTES_MAX, Observation, Output, Task};
use rustic_core::{FileType, Id, repofile::BlobType};

use crate::{
    failure::{Result, catch_damage, damaged, permanent, transient},
    node,
    parallel::{self, REQUEST_THREADS},
    priority,
    repository::{
        self, Repository,
        index::Index,
        lock::Mode,
        snapshot::{Backup, Backups},
        tree::{self, MANIFEST},
    },
    storage::Storage,
};

pub fn run(job: Job) -> Result<Output> {
    let Job {
        store,
        task,
        work_directory,
        bandwidth_mib_s,
        cache_directory,
        disk_keys,
        observe: _,
    } = job;
    let open = |access| Repository::open(access, &work_directory, bandwidth_mib_s);
    let open_cached =
        |access| open(access).map(|repository| repository.with_cache(&cache_directory));
    let storage = || Storage::new(&store, &work_directory, bandwidth_mib_s);

    match &task {
        Task::Open { create: true } => {
            opened(&Repository::open_or_create(&store, &work_directory)?)
        }
        Task::Open { create: false } => opened(&open(&store)?),
        Task::Save(save) => {
            priority::lower();
            write(&open_cached(&store)?, |repository| {
                save::run(repository, save, &disk_keys, &work_directory)
            })
        }
        Task::Restore { backup, disks, files } => read(&open(&store)?, |it| {
            restore::run(it, backup, disks, files, &disk_keys, &work_directory)
        }),
        Task::List => list(&open(&store)?),
        Task::Forget(backups) => forget(&open(&store)?, backups),
        Task::Prune => prune::run(&open(&store)?),
        Task::Check { read_percent } => {
            let findings = check::run(&open(&store)?, *read_percent)?;
            node::observe(Observation::DamagedFiles(findings.damaged_files));
            Ok(Output::Checked { damaged: findings.damaged_backups, problems: findings.problems })
        }
        Task::Copy { backup, from } => write(&open_cached(&store)?, |repository| {
            copy::run(repository, backup, || open_cached(from))
        }),
        Task::CheckLock => storage()?.check_lock().map(Output::Lock),
        Task::RenewLocks => match open(&store) {
            Ok(repository) => read(&repository, renew::run),
            Err(failure) => {
                // The backups need their locks most after an attack. The first failure has the remedy.
                let _ = storage()?.renew_intact_locks();
                Err(failure)
            }
        },
        Task::Browse { backup, disks, directory } => {
            // The threads that serve the disks end only with the process.
            let repository: &'static Repository = Box::leak(Box::new(open_cached(&store)?));
            read(repository, |_| browse::run(repository, backup, disks, directory))
        }
        Task::FindOverwritten => storage()?.find_overwritten(),
    }
}

/// Runs a task that adds a backup, and reports the space that is left.
fn write(
    repository: &Repository,
    task: impl FnOnce(&Repository) -> Result<Output>,
) -> Result<Output> {
    let result = repository.locked(Mode::Shared, || task(repository));
    let is_full = result.is_err() && repository.storage.was_full();
    if result.is_ok() || is_full {
        let used_bytes = *repository.packed_bytes.lock();
        let free_bytes = repository.storage.free_bytes();
        node::observe(Observation::Space { used_bytes, free_bytes, is_full });
    }
    result
}

/// Runs a task that only reads. A read-only or full store cannot take a lock file, so none is written.
fn read(
    repository: &Repository,
    task: impl FnOnce(&Repository) -> Result<Output>,
) -> Result<Output> {
    let index_files = repository.list(FileType::Index)?;
    let result = task(repository);
    if result.as_ref().is_err_and(|failure| failure.kind == FailureKind::Damaged) {
        require_unpruned(repository, &index_files)?;
    }
    result
}

/// Fails if a prune has run since the index had these files. To a reader, moved data looks like damage.
fn require_unpruned(repository: &Repository, index_files: &HashMap<Id, u64>) -> Result<()> {
    repository.require_unlocked(Mode::Shared)?;
    let present = repository.list(FileType::Index)?;
    if index_files.keys().all(|id| present.contains_key(id)) {
        return Ok(());
    }
    Err(transient("the store was pruned while it was read; try again"))
}

fn opened(repository: &Repository) -> Result<Output> {
    let is_empty = repository.list(FileType::Snapshot)?.is_empty();
    Ok(Output::Opened { repository: repository.id.clone(), is_empty })
}

fn list(repository: &Repository) -> Result<Output> {
    let mut all = Backups::load(repository)?.all;
    all.dedup_by(|left, right| left.entry.backup == right.entry.backup);
    let needs_index = all.iter().any(|backup| backup.entry.manifest.is_empty());
    let backups = if needs_index {
        let index = Index::load(repository)?;
        // The check reports a backup whose manifest is lost. It must not hide the others.
        let entry =
            |it: &Backup| Ok(catch_damage(complete_entry(&index, it))?.unwrap_or(it.entry.clone()));
        parallel::map(REQUEST_THREADS, &all, entry)?
    } else {
        all.into_iter().map(|backup| backup.entry).collect()
    };
    check_list_size(&backups, MESSAGE_BYTES_MAX)?;
    let (used_bytes, free_bytes) = (repository.used_bytes()?, repository.storage.free_bytes());
    Ok(Output::Listed { backups, used_bytes, free_bytes })
}

fn check_list_size(backups: &[Entry], bytes_max: usize) -> Result<()> {
    let bytes = |entry: &Entry| serde_json::to_vec(entry).map_or(0, |json| json.len() + 1);
    if backups.iter().map(bytes).sum::<usize>() <= bytes_max {
        return Ok(());
    }
    let (count, mib) = (backups.len(), bytes_max >> 20);
    Err(permanent(format!(
        "the list of the store's {count} backups is larger than {mib} MiB; delete old backups, and back up some \
         VMs to a second store"
    )))
}

/// Reads the manifest from the backup's file if the snapshot lacks it, as after `restic tag` or `restic copy`.
fn complete_entry(index: &Index, backup: &Backup) -> Result<Entry> {
    let mut entry = backup.entry.clone();
    if entry.manifest.is_empty() {
        let file = tree::find(index, backup.tree, MANIFEST)?
            .ok_or_else(|| damaged(format!("backup {} has no {MANIFEST}", entry.backup)))?;
        let parts = file.content().iter().map(|id| index.read((BlobType::Data, *id)));
        entry.manifest =
            String::from_utf8_lossy(&parts.collect::<Result<Vec<_>>>()?.concat()).into();
    }
    Ok(entry)
}

fn forget(repository: &Repository, backups: &[String]) -> Result<Output> {
    repository.storage.require_deletable()?;
    let unwanted: HashSet<&String> = backups.iter().collect();
    let mut all = Backups::load(repository)?.all;
    all.retain(|backup| unwanted.contains(&backup.entry.backup));
    parallel::map(REQUEST_THREADS, &all, |backup| {
        repository.storage.remove(&repository::path(FileType::Snapshot, &backup.file))
    })?;
    Ok(Output::Done)
}

#[cfg(test)]
mod tests {
    use backup_job::Kind;

    use super::*;

    #[test]
    fn list_is_measured_as_json_and_refused_with_the_remedy() {
        let entry = Entry {
            backup: "1".into(),
            kind: Kind::Vm,
            name: "default/web".into(),
            taken_wall_ms: 0,
            // JSON doubles it.
            manifest: "\"".repeat(300_000),
            added_bytes: 0,
        };
        let backups = [entry.clone(), entry];
        assert_eq!(check_list_size(&backups[..1], 1 << 20), Ok(()));
        let failure = check_list_size(&backups, 1 << 20).unwrap_err();
        assert_eq!(failure.kind, FailureKind::Permanent);
        assert!(failure.message.contains("second store"), "{failure:?}");
    }
}
