//! Turns a store's list of backups into reports.

use std::collections::BTreeSet;

use backup_job::{Entry, Kind};
use domain::{
    Revision,
    backup::{CopyState, Manifest},
    backup_store::{CLUSTER_BACKUPS_KEPT, CLUSTER_BACKUPS_LISTED, ClusterBackup},
    cluster::Cluster,
    codec,
    id::BackupId,
    limit,
};

const DAY_MS: u64 = 86_400_000;
/// The most bytes of manifests in one command.
const BATCH_BYTES_MAX: usize = limit::COMMAND_BYTES_MAX / 2;

/// The name of a cluster's backups. It has the id, since two clusters can have the same name.
pub(super) fn name_in_store(cluster: &Cluster) -> String {
    format!("cluster-{}", cluster.id)
}

/// The ids of a cluster's own backups, oldest first.
pub(super) fn own_cluster_backups(entries: &[Entry], cluster: &Cluster) -> Vec<String> {
    let name = name_in_store(cluster);
    let own = entries.iter().filter(|it| it.kind == Kind::Cluster && it.name == name);
    own.map(|entry| entry.backup.clone()).collect()
}

/// The ids of a cluster's own backups that a prune removes.
pub(super) fn expired_cluster_backups(entries: &[Entry], cluster: &Cluster) -> Vec<String> {
    let name = name_in_store(cluster);
    let own = entries.iter().filter(|it| it.kind == Kind::Cluster && it.name == name);
    let own: Vec<_> = own.collect();

    let times: Vec<_> = own.iter().map(|entry| entry.taken_wall_ms).collect();
    expired(&times).into_iter().map(|position| own[position].backup.clone()).collect()
}

/// The positions of the ascending times that are neither among the newest, nor the last of one of the newest days.
fn expired(times: &[u64]) -> Vec<usize> {
    let mut days = BTreeSet::new();
    let mut expired = Vec::new();

    for (newer, (position, time)) in times.iter().enumerate().rev().enumerate() {
        let is_last_of_day = days.len() < CLUSTER_BACKUPS_KEPT && days.insert(time / DAY_MS);
        if newer >= CLUSTER_BACKUPS_KEPT && !is_last_of_day {
            expired.push(position);
        }
    }
    expired
}

/// The revision of the state in a cluster's backup. Zero if its manifest lacks that.
#[must_use]
pub fn backup_revision(entry: &Entry) -> Revision {
    let manifest: serde_json::Value = serde_json::from_str(&entry.manifest).unwrap_or_default();
    Revision::from_u64(manifest["revision"].as_u64().unwrap_or_default())
}

/// The newest backups of all clusters.
pub(super) fn cluster_backups(entries: &[Entry], cluster: &Cluster) -> Vec<ClusterBackup> {
    let backup = |entry: &Entry| {
        let (id, is_foreign) = (entry.backup.parse().ok()?, entry.name != name_in_store(cluster));
        Some(ClusterBackup {
            id,
            taken_wall_ms: entry.taken_wall_ms,
            is_foreign,
            state: CopyState::Complete,
            revision: backup_revision(entry),
        })
    };
    let newest = entries.iter().rev().filter(|it| it.kind == Kind::Cluster);
    newest.filter_map(backup).take(CLUSTER_BACKUPS_LISTED).collect()
}

pub(super) fn ids<'a>(texts: impl IntoIterator<Item = &'a String>) -> BTreeSet<BackupId> {
    texts.into_iter().filter_map(|text| text.parse().ok()).collect()
}

/// Returns the VMs' backups that are not `known`, in batches that each fit into a command, and the number of those whose
/// manifest is unusable.
pub(super) fn new_backups(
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
    fn frequent_backups_of_the_cluster_do_not_displace_older_days() {
        // The number of days, the backups on each, and how many stay.
        for (days, daily, kept) in
            [(0, 1, 0), (14, 1, 14), (20, 1, 14), (1, 24, 14), (3, 24, 16), (20, 24, 27)]
        {
            let times: Vec<_> = (0..days * daily).map(|at| at * DAY_MS / daily).collect();
            let expired = expired(&times);

            assert_eq!(times.len() - expired.len(), kept, "{days} days with {daily}");
            assert!(expired.iter().all(|position| position + CLUSTER_BACKUPS_KEPT < times.len()));
        }
    }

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
