//! restic's snapshots. Each backup is one, and its tags have the backup's id and kind.

use backup_job::{Entry, Failure, Kind, PROGRAM};
use rustic_core::{
    FileType, Id,
    jiff::{Timestamp, tz::TimeZone},
    repofile::{SnapshotFile, SnapshotSummary},
};

use super::{Repository, packer::Packer};
use crate::failure::{Result, damaged, permanent};

const BACKUP_TAG: &str = "novacron-backup=";
const KIND_TAGS: [(Kind, &str); 2] =
    [(Kind::Vm, "novacron-kind=vm"), (Kind::Cluster, "novacron-kind=cluster")];

pub struct Backup {
    /// The snapshot's file.
    pub file: Id,
    pub tree: Id,
    /// The manifest comes from rustic's field `description`. It is empty if restic has rewritten the snapshot.
    pub entry: Entry,
}

pub struct Backups {
    /// Oldest first. A job that was repeated while it still ran may have written a backup twice.
    pub all: Vec<Backup>,
    /// The paths of the damaged snapshot files.
    pub damaged_files: Vec<String>,
}

impl Backups {
    pub fn load(repository: &Repository) -> Result<Backups> {
        let loaded = repository.load(FileType::Snapshot)?;
        let mut all: Vec<_> = loaded.files.into_iter().filter_map(backup).collect();
        all.sort_by_cached_key(|it| (it.entry.taken_wall_ms, it.entry.backup.clone(), it.file));
        Ok(Backups { all, damaged_files: loaded.damaged })
    }

    pub fn find(&self, backup: &str) -> Option<&Backup> {
        self.all.iter().find(|it| it.entry.backup == backup)
    }
}

pub fn not_found(repository: &Repository, backup: &str) -> Failure {
    damaged(format!("store {} does not have backup {backup}", repository.storage.location))
}

fn backup((file, snapshot): (Id, SnapshotFile)) -> Option<Backup> {
    let entry = Entry {
        backup: snapshot.tags.iter().find_map(|tag| tag.strip_prefix(BACKUP_TAG))?.into(),
        kind: KIND_TAGS.iter().find(|(_, tag)| snapshot.tags.contains(tag))?.0,
        name: snapshot.hostname,
        taken_wall_ms: snapshot.time.timestamp().as_millisecond().try_into().unwrap_or_default(),
        manifest: snapshot.description.unwrap_or_default(),
        added_bytes: snapshot.summary.map_or(0, |summary| summary.data_added_packed),
    };
    Some(Backup { file, tree: *snapshot.tree, entry })
}

/// Finishes the packer, and only then writes the snapshot. Returns the added bytes, which replace those of `entry`.
pub fn commit(packer: Packer, tree: Id, entry: &Entry) -> Result<u64> {
    let time = (i64::try_from(entry.taken_wall_ms).ok())
        .and_then(|ms| Timestamp::from_millisecond(ms).ok())
        .ok_or_else(|| permanent("the backup's time is out of range"))?;
    let repository = packer.index.repository;
    let added_bytes = packer.finish()?;
    let mut summary = SnapshotSummary::default();
    summary.data_added_packed = added_bytes;
    let mut snapshot = SnapshotFile {
        time: time.to_zoned(TimeZone::UTC),
        program_version: format!("{PROGRAM} {}", env!("CARGO_PKG_VERSION")),
        tree: tree.into(),
        hostname: entry.name.clone(),
        description: Some(entry.manifest.clone()),
        summary: Some(summary),
        ..SnapshotFile::default()
    };
    snapshot.paths.add("/".into());
    snapshot.tags.add(format!("{BACKUP_TAG}{}", entry.backup));
    for (_, tag) in KIND_TAGS.iter().filter(|(kind, _)| *kind == entry.kind) {
        snapshot.tags.add((*tag).into());
    }
    repository.write_json(FileType::Snapshot, &snapshot)?;
    Ok(added_bytes)
}
