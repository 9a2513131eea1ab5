//! Finds the VMs whose policies want a backup, a snapshot or a boot test.

use std::{collections::BTreeMap, sync::Arc};

use jiff::tz::TimeZone;

use super::{BackupPolicy, calendar::Period};
use crate::{
    State,
    backup::{Backup, TestResult},
    disk::Layer,
    name::Name,
    snapshot::{Purpose, Snapshot},
    time::HOUR_MS,
    vm::{Desired, Vm},
};

/// The longest delay before the next boot test, if the last one did not pass.
const RETEST_MS_MAX: u64 = 6 * HOUR_MS;

/// A VM that has no backup or snapshot of its policy in the policy's period.
pub(super) struct Due<'a> {
    pub(super) vm: &'a Vm,
    pub(super) policy: &'a BackupPolicy,
    pub(super) period: Period,
}

/// A backup or snapshot that a policy has begun.
struct Attempt {
    wall_ms: u64,
    layer: Layer,
    has_failed: bool,
}

/// Returns the VMs that may get a backup or a snapshot now, those with the oldest first. For each policy,
/// `attended` has the start of the last window that did not pass while the cluster was down.
pub(super) fn due_vms<'a>(state: &'a State, attended: &mut BTreeMap<Name, u64>) -> Vec<Due<'a>> {
    attended.retain(|name, _| state.backup_policies.contains_key(name));
    let mut periods = BTreeMap::new();
    for policy in state.backup_policies.values().filter(|policy| !policy.rules.paused) {
        // A backup at the wrong hour is better than none.
        let zone = policy.rules.zone().unwrap_or(TimeZone::UTC);
        let period = policy.rules.period(&zone, state.last_wall_ms);
        if period.closed_wall_ms.is_none() {
            attended.insert(policy.name.clone(), period.opened_wall_ms);
        }
        periods.insert(&policy.name, period);
    }
    let mut due = Vec::new();
    for vm in state.policy_candidates() {
        for policy in state.backup_policy_of(vm).into_iter().chain(state.snapshot_policy_of(vm)) {
            let Some(period) = periods.get(&policy.name).copied() else { continue };
            let is_attended = attended.get(&policy.name) == Some(&period.opened_wall_ms);
            if period.closed_wall_ms.is_some() && is_attended {
                continue;
            }
            let since = period
                .closed_wall_ms
                .map_or(period.start_wall_ms, |_| period.start_wall_ms.min(period.opened_wall_ms));
            let attempts = attempts_since(state, vm, policy, since);
            // An earlier leader may have worked in the window.
            let window = period.opened_wall_ms..period.closed_wall_ms.unwrap_or(0);
            if attempts.iter().any(|it| window.contains(&it.wall_ms)) {
                attended.insert(policy.name.clone(), period.opened_wall_ms);
            }
            if !is_done(state, period, &attempts) {
                due.push(Due { vm, policy, period });
            }
        }
    }
    due.retain(|Due { vm, policy, period }| {
        let was_missed = attended.get(&policy.name) != Some(&period.opened_wall_ms)
            && policy.changed_wall_ms.max(vm.created_wall_ms) <= period.opened_wall_ms;
        (period.closed_wall_ms.is_none() || was_missed) && !is_unchanged(state, vm, policy)
    });
    due.sort_by_cached_key(|due| match due.policy.rules.store {
        Some(_) => state.newest_backup(due.vm.id).map(|row| row.manifest.taken_wall_ms),
        None => snapshots(state, due.vm, due.policy).map(|row| row.created_wall_ms).max(),
    });
    due
}

fn snapshots<'a>(
    state: &'a State,
    vm: &Vm,
    policy: &'a BackupPolicy,
) -> impl Iterator<Item = &'a Arc<Snapshot>> {
    state.snapshots_of(vm.id).filter(
        move |row| matches!(&row.purpose, Some(Purpose::Policy(name)) if *name == policy.name),
    )
}

fn attempts_since(state: &State, vm: &Vm, policy: &BackupPolicy, wall_ms: u64) -> Vec<Attempt> {
    if policy.rules.store.is_none() {
        let rows = snapshots(state, vm, policy).filter(|row| row.created_wall_ms >= wall_ms);
        let attempt = |row: &Arc<Snapshot>| Attempt {
            wall_ms: row.created_wall_ms,
            layer: row.layer,
            has_failed: false,
        };
        return rows.map(attempt).collect();
    }
    let rows = state.backups_since(vm.id, wall_ms).filter(|row| !state.is_left_behind(row, vm));
    let rows = rows.filter(|row| row.manifest.policy.as_ref() == Some(&policy.name));
    let attempt = |row: &Arc<Backup>| Attempt {
        wall_ms: row.manifest.taken_wall_ms,
        layer: row.manifest.layer,
        has_failed: row.upload.is_none() && !row.is_complete(),
    };
    rows.map(attempt).collect()
}

/// Whether the period has its backup or snapshot. An attempt that is dated in the future shows that the clock went back.
/// Only those made since then count.
fn is_done(state: &State, period: Period, attempts: &[Attempt]) -> bool {
    let future = attempts.iter().filter(|it| state.is_future(it.wall_ms));
    let clock_went_back = future.map(|it| it.layer).filter(|it| state.has_begun(*it)).max();
    attempts.iter().any(|it| {
        !it.has_failed
            && it.wall_ms >= period.start_wall_ms
            && !state.is_future(it.wall_ms)
            && Some(it.layer) > clock_went_back
    })
}

/// Whether a scheduled snapshot would equal the last one, because the VM has been stopped since before that.
fn is_unchanged(state: &State, vm: &Vm, policy: &BackupPolicy) -> bool {
    let is_stopped = matches!(vm.desired, Desired::Stopped | Desired::Killed)
        && state.instance_of(vm.id).is_some_and(|instance| instance.phase.is_powered_off());
    if policy.rules.store.is_some() || !is_stopped {
        return false;
    }
    // Lease time stops without a leader. A stop that is dated too late costs one more snapshot.
    let stopped_for_ms = state.now_ms.saturating_sub(vm.desired_since_ms);
    let stopped_wall_ms = state.last_wall_ms.saturating_sub(stopped_for_ms);
    let mut times = snapshots(state, vm, policy).map(|row| row.created_wall_ms);
    times.any(|time| time > stopped_wall_ms && !state.is_future(time))
}

/// Returns the backups whose boot test is due, with their policies. VMs that were tested longest ago come first.
pub(super) fn due_tests(state: &State) -> Vec<(&Backup, &BackupPolicy)> {
    let mut due = Vec::new();
    for vm in state.policy_candidates() {
        let policy = state.backup_policy_of(vm).filter(|it| !it.rules.paused);
        let Some(policy) = policy.filter(|it| it.rules.test_every_s > 0) else { continue };
        let every_ms = u64::from(policy.rules.test_every_s) * 1_000;
        let last = state.boot_tests_of(vm.id).map(|(_, test)| test).next();
        let is_due = last.is_none_or(|test| {
            let age_ms = state.last_wall_ms.abs_diff(test.begun_wall_ms);
            match test.result {
                TestResult::Running(..) => false,
                TestResult::Passed => age_ms >= every_ms,
                TestResult::Failed(_) | TestResult::Inconclusive(_) => {
                    age_ms >= every_ms.min(RETEST_MS_MAX)
                }
            }
        });
        // Another test of the same backup could replace its result with an inconclusive one.
        let is_untested = |row: &&Arc<Backup>| {
            row.test.as_ref().is_none_or(|it| matches!(it.result, TestResult::Inconclusive(_)))
        };
        if is_due && let Some(row) = state.newest_backup(vm.id).filter(is_untested) {
            due.push((last.map(|test| test.begun_wall_ms), &**row, &**policy));
        }
    }
    due.sort_by_key(|(tested, ..)| *tested);
    due.into_iter().map(|(_, row, policy)| (row, policy)).collect()
}
