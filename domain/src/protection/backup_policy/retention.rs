//! Finds the backups and snapshots that their policies no longer keep.

use std::{
    collections::{BTreeMap, BTreeSet},
    sync::Arc,
};

use jiff::tz::TimeZone;

use super::{BackupPolicy, Retention, Rules};
use crate::{
    State,
    backup::{Backup, CopyState, DAYS_SHOWN, TestResult},
    id::{BackupId, VmId},
    name::Name,
    snapshot::{Purpose, Snapshot, SnapshotKey},
    time::{DAY_MS, DAY_S, FIRST_MONDAY_S, HOUR_S, local_s, timestamp},
};

/// How many backups of a VM stay only because their second copy is pending, and for how long.
const PENDING_COPIES_MAX: usize = 24;
const PENDING_COPY_MS_MAX: u64 = 7 * DAY_MS;

impl Retention {
    /// The default for backups.
    pub const BACKUPS: Retention =
        Retention { last: 0, hours: 0, days: 7, weeks: 4, months: 6, years: 0 };
    /// The default for snapshots.
    pub const SNAPSHOTS: Retention =
        Retention { last: 7, hours: 0, days: 0, weeks: 0, months: 0, years: 0 };

    /// Returns a function that says whether to keep an item, given its time in Unix milliseconds. Call it for each
    /// item, newest first.
    fn keeper(self, zone: &TimeZone) -> impl FnMut(u64) -> bool {
        let Retention { last, hours, days, weeks, months, years } = self;
        let mut rules = [last, hours, days, weeks, months, years].map(|left| (left, None));
        let mut position = 0;
        move |wall_ms| {
            let (local, date) = (local_s(zone, wall_ms), zone.to_datetime(timestamp(wall_ms)));
            position += 1;
            let buckets = [
                position,
                local.div_euclid(HOUR_S),
                local.div_euclid(DAY_S),
                (local - FIRST_MONDAY_S).div_euclid(7 * DAY_S),
                i64::from(date.year()) * 12 + i64::from(date.month()),
                i64::from(date.year()),
            ];
            let mut is_kept = false;
            for ((left, previous), bucket) in rules.iter_mut().zip(buckets) {
                if *left > 0 && *previous != Some(bucket) {
                    (*left, *previous, is_kept) = (*left - 1, Some(bucket), true);
                }
            }
            is_kept
        }
    }
}

/// Each policy with its zone, by name. A policy that is paused, or whose zone is unknown, is left out, and so deletes nothing.
type Policies<'a> = BTreeMap<&'a Name, (&'a BackupPolicy, TimeZone)>;

fn policies(state: &State, is_wanted: fn(&Rules) -> bool) -> Policies<'_> {
    let wanted =
        state.backup_policies.values().filter(|it| is_wanted(&it.rules) && !it.rules.paused);
    wanted.filter_map(|it| Some((&it.name, (&**it, it.rules.zone()?)))).collect()
}

impl State {
    /// The backups to expire. Those dated in the future stay, and displace no others.
    #[must_use]
    pub fn expired_backups(&self) -> Vec<BackupId> {
        let policies = policies(self, |rules| rules.store.is_some());
        let rows = self.backups_by_vm().filter(|row| !self.is_future(row.manifest.taken_wall_ms));
        let rows: Vec<&Backup> = rows.map(|row| &**row).collect();
        let mut expired = Vec::new();
        for of_vm in rows.chunk_by(|a, b| a.manifest.vm == b.manifest.vm) {
            expired.extend(old_failures(self, &policies, of_vm));
            let names: BTreeSet<_> = of_vm.iter().flat_map(|row| &row.manifest.policy).collect();
            for (policy, zone) in names.iter().filter_map(|it| policies.get(it)) {
                let is_its = |row: &&Backup| {
                    row.manifest.policy.as_ref() == Some(&policy.name)
                        && row.manifest.layer > policy.since
                        && (row.is_complete() || row.is_damaged())
                };
                let rows: Vec<_> = of_vm.iter().rev().copied().filter(is_its).collect();
                match rows.first().is_some_and(|row| self.has_outlived_its_vm(row)) {
                    true => expired.extend(rows),
                    false => expired.extend(surplus(self, policy, zone, &rows)),
                }
            }
        }
        expired.into_iter().filter(|row| self.can_expire(row)).map(Backup::id).collect()
    }

    /// Whether a backup's VM is gone for good, and the VM's newest backup is older than [`Rules::keep_deleted_s`]. The VM
    /// of another cluster's backup may still exist there.
    pub(crate) fn has_outlived_its_vm(&self, Backup { manifest, .. }: &Backup) -> bool {
        let policy = manifest.policy.as_ref().and_then(|name| self.backup_policies.get(name));
        let keep_ms =
            policy.map_or(0, |policy| u64::from(policy.keep_deleted_s_in_force(self)) * 1_000);
        let own = self.cluster.as_ref().map(|cluster| cluster.id);
        let is_recent =
            |row: &Arc<Backup>| row.manifest.taken_wall_ms + keep_ms > self.last_wall_ms;
        keep_ms > 0
            && !self.vms.contains_key(&manifest.vm)
            && !self.deleted_vms.contains_key(&manifest.vm)
            && manifest.owner.is_none_or(|owner| Some(owner.cluster) == own)
            && !self.newest_backup(manifest.vm).is_some_and(is_recent)
    }

    /// The scheduled snapshots to expire.
    #[must_use]
    pub fn expired_snapshots(&self) -> Vec<SnapshotKey> {
        let policies = policies(self, |rules| rules.store.is_none() && !rules.replica);
        if policies.is_empty() {
            return Vec::new();
        }
        let mut groups: BTreeMap<(VmId, &Name), Vec<&Snapshot>> = BTreeMap::new();
        for row in self.snapshots.values().filter(|row| row.taken && row.until_ms == 0) {
            if let Some(Purpose::Policy(policy)) = &row.purpose {
                groups.entry((row.vm, policy)).or_default().push(row);
            }
        }
        let mut expired = Vec::new();
        for ((_, policy), mut rows) in groups {
            let Some((policy, zone)) = policies.get(policy) else { continue };
            rows.retain(|row| row.layer > policy.since);
            // Layers give the true order, whatever the clock did.
            rows.sort_unstable_by_key(|row| std::cmp::Reverse(row.layer));
            let mut keeps = policy.keep_in_force(self).keeper(zone);
            rows.retain(|row| !keeps(row.created_wall_ms));
            expired.extend(rows.iter().map(|row| (row.vm, row.name.clone())));
        }
        expired
    }
}

/// Returns the failed backups that are too old to be shown, or are not the last of their day. `rows` are oldest first.
fn old_failures<'a>(state: &State, policies: &Policies, rows: &[&'a Backup]) -> Vec<&'a Backup> {
    let mut days = BTreeSet::new();
    let is_old = |row: &&Backup| {
        let (taken, policy) = (row.manifest.taken_wall_ms, row.manifest.policy.as_ref());
        let day = match policy.and_then(|policy| policies.get(policy)) {
            Some((_, zone)) => local_s(zone, taken),
            None => local_s(&TimeZone::UTC, taken),
        };
        state.last_wall_ms.saturating_sub(taken) > u64::from(DAYS_SHOWN) * DAY_MS
            || !days.insert(day.div_euclid(DAY_S))
    };
    rows.iter().rev().copied().filter(|row| row.failure.is_some()).filter(is_old).collect()
}

/// Returns the backups that a policy does not keep. `rows` are one VM's complete and damaged ones, newest first.
fn surplus<'a>(
    state: &State,
    policy: &BackupPolicy,
    zone: &TimeZone,
    rows: &[&'a Backup],
) -> Vec<&'a Backup> {
    // Later backups may share the damaged data without being marked yet, so they must not displace intact ones.
    if rows.iter().any(|row| row.is_damaged()) {
        return Vec::new();
    }
    let is_copying = |row: &&&Backup| {
        row.stores(CopyState::Copying).next().is_some()
            && state.last_wall_ms.saturating_sub(row.manifest.taken_wall_ms) < PENDING_COPY_MS_MAX
    };
    let copying = rows.iter().filter(is_copying).take(PENDING_COPIES_MAX).map(|row| row.id());
    let needed: BTreeSet<_> = copying.chain(needed_for_tests(&policy.rules, rows)).collect();
    let mut keeps = policy.keep_in_force(state).keeper(zone);
    let is_surplus =
        |row: &&Backup| !keeps(row.manifest.taken_wall_ms) && !needed.contains(&row.id());
    rows.iter().copied().filter(is_surplus).collect()
}

/// Returns the backups that stay because of their boot tests. `rows` are newest first.
fn needed_for_tests(rules: &Rules, rows: &[&Backup]) -> Vec<BackupId> {
    let tested = || rows.iter().filter_map(|row| Some((row.id(), &row.test.as_ref()?.result)));
    let passed = tested().find(|(_, result)| **result == TestResult::Passed);
    let concluded = tested().find(|(_, result)| result.is_conclusive());
    let needed = match concluded {
        // The rows are the only record of tests. Without them the next test would be due at once, an alert would
        // resolve, and a test that fails would leave no backup that is known to boot.
        _ if rules.test_every_s > 0 => [passed, concluded, tested().next()],
        Some((_, TestResult::Failed(_))) => [passed, None, None],
        Some(_) | None => [None; 3],
    };
    needed.into_iter().flatten().map(|(id, _)| id).collect()
}
