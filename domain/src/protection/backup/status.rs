//! How well a VM is backed up.

use std::sync::Arc;

use jiff::tz::TimeZone;

use super::{Backup, CopyState, EXEMPT_LABEL, TestResult, ensure_can_back_up};
use crate::{
    State,
    backup_policy::BackupPolicy,
    id::VmId,
    name::Name,
    project::canary_name,
    rejected::Reason,
    time::{DAY_MS, DAY_S, HOUR_MS, local_s},
    variants::variants,
    vm::Vm,
};

/// The number of days in [`State::backup_days`]. Failed backups are kept for as long.
pub(crate) const DAYS_SHOWN: u8 = 14;
/// The age up to which a backup of a VM without a policy is recent.
const MANUAL_MAX_AGE_MS: u64 = 7 * DAY_MS;

/// The summary of a VM's backups, most urgent first.
#[derive(
    Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, strum::IntoStaticStr, strum::VariantArray,
)]
#[strum(serialize_all = "snake_case")]
pub enum Coverage {
    /// It has no recent backup.
    Missing,
    /// It has a recent backup, but its last conclusive boot test failed.
    FailedTest,
    /// It or its policy is new, and it waits for its first backup.
    Pending,
    /// It has a recent backup.
    Recent,
    /// It needs no backup.
    Exempt,
}

variants!(Coverage: as_str, ALL);

/// How well a VM is backed up.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct BackupStatus {
    /// The summary.
    pub state: Coverage,
    /// The reason, with the remedy if there is one. Empty for [`Coverage::Recent`].
    pub message: String,
    /// Its policy with a store.
    pub policy: Option<Name>,
    /// The VM's newest complete backup.
    pub newest: Option<Arc<Backup>>,
    /// The start of its last boot test that passed, Unix milliseconds.
    pub tested_wall_ms: Option<u64>,
}

/// The best result among a VM's backups of one day.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, strum::IntoStaticStr)]
#[strum(serialize_all = "snake_case")]
pub enum DayMark {
    /// It has no finished backup.
    None,
    /// A backup failed, is damaged, or failed its boot test.
    Failed,
    /// A backup is complete.
    BackedUp,
    /// A backup has passed a boot test.
    Tested,
}

variants!(DayMark: as_str);

impl State {
    /// Returns how well a VM is backed up.
    #[must_use]
    pub fn backup_status(&self, vm: &Vm) -> BackupStatus {
        let (policy, newest) = (self.backup_policy_of(vm), self.own_newest_backup(vm));
        let (state, message) = match exemption(self, vm) {
            Some(reason) => (Coverage::Exempt, reason),
            None => coverage(self, vm, policy.map(Arc::as_ref), newest.map(Arc::as_ref)),
        };
        let passed = self.boot_tests_of(vm.id).find(|(_, it)| it.result == TestResult::Passed);
        BackupStatus {
            state,
            message,
            policy: policy.map(|policy| policy.name.clone()),
            newest: newest.cloned(),
            tested_wall_ms: passed.map(|(_, test)| test.begun_wall_ms),
        }
    }

    fn own_newest_backup(&self, vm: &Vm) -> Option<&Arc<Backup>> {
        self.newest_backup(vm.id).filter(|row| !self.is_left_behind(row, vm))
    }

    /// Returns a mark for each of the last 14 days in `zone`, oldest first.
    #[must_use]
    pub fn backup_days(&self, vm: &Vm, zone: &TimeZone) -> Vec<DayMark> {
        let day_of = |wall_ms| local_s(zone, wall_ms).div_euclid(DAY_S);
        let first_day = day_of(self.last_wall_ms) + 1 - i64::from(DAYS_SHOWN);
        let since = self.last_wall_ms.saturating_sub(u64::from(DAYS_SHOWN + 1) * DAY_MS);
        let mut days = vec![DayMark::None; DAYS_SHOWN.into()];
        for row in self.backups_since(vm.id, since) {
            let position = usize::try_from(day_of(row.manifest.taken_wall_ms) - first_day);
            if let Some(day) = position.ok().and_then(|position| days.get_mut(position)) {
                *day = mark(row).max(*day);
            }
        }
        days
    }

    /// Whether a VM's newest backup is older than its policy allows. `None` if it has no policy.
    pub(crate) fn is_backup_overdue(&self, vm: &Vm) -> Option<bool> {
        let policy = self.backup_policy_of(vm).filter(|_| !vm.keeps_no_data(self))?;
        Some(is_overdue(self, vm, policy, self.own_newest_backup(vm).map(Arc::as_ref)))
    }

    /// Describes the VM's last conclusive boot test, if it failed.
    pub(crate) fn failed_boot_test(&self, vm: VmId) -> Option<String> {
        let (row, test) = self.boot_tests_of(vm).find(|(_, test)| test.result.is_conclusive())?;
        let TestResult::Failed(reason) = &test.result else { return None };
        Some(format!("backup {} failed its boot test: {reason}", row.id()))
    }
}

fn mark(row: &Backup) -> DayMark {
    match row.test.as_ref().map(|test| &test.result) {
        _ if row.failure.is_some() || row.is_damaged() => DayMark::Failed,
        _ if !row.is_complete() => DayMark::None,
        Some(TestResult::Passed) => DayMark::Tested,
        Some(TestResult::Failed(_)) => DayMark::Failed,
        Some(TestResult::Running(..) | TestResult::Inconclusive(_)) | None => DayMark::BackedUp,
    }
}

fn exemption(state: &State, vm: &Vm) -> Option<String> {
    let reason = match vm.backup_exemption(state) {
        Some("") => return Some(format!("it has the label {EXEMPT_LABEL}")),
        Some(reason) => reason,
        None if vm.deleting => "it is being deleted",
        None if vm.project == canary_name() => "it is a canary",
        None if vm.keeps_no_data(state) && unprotected_volume(state, vm).is_none() => {
            "it is recreated from its image when its host is lost, so it keeps no data"
        }
        None => return None,
    };
    Some(reason.to_owned())
}

/// A volume whose VM takes no backups, because its own disks come from its image.
fn unprotected_volume<'a>(state: &'a State, vm: &Vm) -> Option<&'a Name> {
    let mut volumes = state.volumes_of(vm.id).filter(|_| vm.keeps_no_data(state));
    volumes.find(|volume| !volume.read_only).map(|volume| &volume.name)
}

/// Without a backup, the age counts from when the VM or its policy was created. A date in the future counts as an age
/// too, so that it cannot hide a missing backup.
fn is_overdue(state: &State, vm: &Vm, policy: &BackupPolicy, newest: Option<&Backup>) -> bool {
    let first_due = vm.created_wall_ms.max(policy.changed_wall_ms);
    let since = newest.map_or(first_due, |row| row.manifest.taken_wall_ms);
    state.last_wall_ms.abs_diff(since) > u64::from(policy.rules.max_age_s) * 1_000
}

fn coverage(
    state: &State,
    vm: &Vm,
    policy: Option<&BackupPolicy>,
    newest: Option<&Backup>,
) -> (Coverage, String) {
    if let Some(volume) = unprotected_volume(state, vm) {
        let message = format!(
            "its volume {volume} gets no backup while its failover is rebuild; set that to stay or restart"
        );
        return (Coverage::Missing, message);
    }

    let age_ms = newest.map(|row| state.last_wall_ms.abs_diff(row.manifest.taken_wall_ms));
    let is_in_time = match policy {
        Some(policy) => !is_overdue(state, vm, policy, newest),
        None => age_ms.is_some_and(|age_ms| age_ms <= MANUAL_MAX_AGE_MS),
    };
    if is_in_time && newest.is_some() {
        let failed = state.failed_boot_test(vm.id);
        return failed.map_or((Coverage::Recent, String::new()), |it| (Coverage::FailedTest, it));
    }
    let obstacle = obstacle(state, vm, policy);
    let is_uploading = state.upload_of(vm.id).is_some();
    if is_in_time && obstacle.is_none() {
        let step = if is_uploading { "is running" } else { "has not begun yet" };
        return (Coverage::Pending, format!("its first backup {step}"));
    }
    let fact = match age_ms {
        Some(age_ms) => format!("its newest backup is {} old", duration_text(age_ms)),
        None => "it has no backup".to_owned(),
    };
    let message = match obstacle {
        Some(obstacle) => format!("{fact}: {obstacle}"),
        None if is_uploading => format!("{fact}; the next is running"),
        None => format!("{fact}; make one with `novacron backup create {}`", vm.name),
    };
    (Coverage::Missing, message)
}

/// Describes what keeps a VM from getting a backup, unless that ends by itself soon.
fn obstacle(state: &State, vm: &Vm, policy: Option<&BackupPolicy>) -> Option<String> {
    if state.host_of(vm).is_some_and(|host| host.zone().is_some()) {
        return Some(format!(
            "the disks of rented machines cannot be read; use a backup tool in the guest, and set the label {EXEMPT_LABEL}"
        ));
    }
    let last = state.backups_of(vm.id).rfind(|row| row.upload.is_none());
    let last_problem = || match &last?.failure {
        Some(reason) => Some(format!("the last attempt failed: {reason}")),
        None if !last?.is_complete() && last?.stores(CopyState::Missing).next().is_some() => {
            Some("the last one is missing from its store".to_owned())
        }
        None => last?.is_damaged().then(|| "the last one is damaged; make another".to_owned()),
    };
    let Some(store) = policy.and_then(|policy| policy.rules.store.as_ref()) else {
        return last_problem().or_else(|| {
            Some(format!(
                "no backup policy applies to it; set one with `novacron backup-policy set`, or set the label {EXEMPT_LABEL}"
            ))
        });
    };
    if let Some(BackupPolicy { name, .. }) = policy.filter(|policy| policy.rules.paused) {
        return Some(format!("its policy is paused; run `novacron backup-policy resume {name}`"));
    }
    let is_busy = vm.operation.is_some();
    let refusal = ensure_can_back_up(state, vm, store).err().filter(|refusal| {
        refusal.reason != Reason::VmBusy && !(refusal.reason == Reason::VmState && is_busy)
    });
    refusal.map(|refusal| refusal.message).or_else(last_problem)
}

fn duration_text(ms: u64) -> String {
    match ms / HOUR_MS {
        0..2 => format!("{} min", ms / 60_000),
        hours @ 2..48 => format!("{hours} hours"),
        hours => format!("{} days", hours / 24),
    }
}
