//! Boot tests. A backup is restored into a temporary VM without a network. The test passes if the guest's agent
//! responds, or if its serial console shows a given text. Then the VM is deleted.

use std::sync::Arc;

use serde::{Deserialize, Serialize};

use super::{Backup, FIRST_ID, LAST_ID, catalogue};
use crate::{
    Draft, State,
    id::{BackupId, VmId},
    limit,
    operation::Status,
    reconcile::Effect,
    rejected::{Reason, Rejected, Violation},
    vm::Desired,
};

/// The conditions of a boot test.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct TestOptions {
    /// The text on the serial console that proves a boot, for guests without an agent. Firmware and boot loaders write
    /// there too, so not any output will do.
    pub console_text: String,
    /// The time from the guest's start in which it must respond, seconds.
    pub timeout_s: u32,
}

impl Default for TestOptions {
    fn default() -> TestOptions {
        TestOptions { console_text: "login:".to_owned(), timeout_s: 600 }
    }
}

impl TestOptions {
    /// Returns the invalid fields. Their names begin with `prefix`.
    pub(crate) fn violations(&self, prefix: &str) -> impl Iterator<Item = Violation> {
        let text_bytes = self.console_text.len();
        let text = (!(1..=limit::LABEL_VALUE_BYTES_MAX).contains(&text_bytes)).then(|| {
            let max = limit::LABEL_VALUE_BYTES_MAX;
            let message = format!("has {text_bytes} bytes; it must have 1 to {max}");
            Violation::new(format!("{prefix}console_text"), message)
        });
        let field = format!("{prefix}timeout_seconds");
        let timeout = Violation::check_range(&field, self.timeout_s, 1..=limit::BOOT_TEST_S_MAX);
        text.into_iter().chain(timeout)
    }
}

/// The latest boot test of a backup.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct BootTest {
    /// When it began, Unix milliseconds.
    pub begun_wall_ms: u64,
    /// The result, or [`TestResult::Running`].
    pub result: TestResult,
}

/// The result of a boot test.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum TestResult {
    /// This VM is being restored, or its guest is booting.
    Running(VmId, TestOptions),
    /// The guest responded.
    Passed,
    /// The backup could not be restored, or its guest did not respond.
    Failed(String),
    /// The test says nothing about the backup, for example because no host had the capacity for it.
    Inconclusive(String),
}

impl TestResult {
    /// Whether it says anything about the backup.
    pub(crate) const fn is_conclusive(&self) -> bool {
        matches!(self, TestResult::Passed | TestResult::Failed(_))
    }
}

impl Backup {
    /// The VM of its running boot test, with the test's conditions.
    #[must_use]
    pub fn test_vm(&self) -> Option<(VmId, &TestOptions)> {
        match &self.test.as_ref()?.result {
            TestResult::Running(vm, options) => Some((*vm, options)),
            TestResult::Passed | TestResult::Failed(_) | TestResult::Inconclusive(_) => None,
        }
    }
}

impl State {
    /// The backups whose boot test is running.
    pub fn backups_under_test(&self) -> impl Iterator<Item = &Arc<Backup>> {
        self.indexes.backup_tests.iter().filter_map(|id| self.backups.get(id))
    }

    /// The VM's backups that have a boot test, newest first. Those dated in the future would hide all later tests.
    pub(crate) fn boot_tests_of(&self, vm: VmId) -> impl Iterator<Item = (&Backup, &BootTest)> {
        let all = self.indexes.tested_backups.range((vm, 0, FIRST_ID)..=(vm, u64::MAX, LAST_ID));
        let past = all.rev().filter(|(_, taken, _)| !self.is_future(*taken));
        let rows = past.filter_map(|(.., id)| self.backups.get(id));
        rows.filter_map(|row| Some((&**row, row.test.as_ref()?)))
    }
}

/// Records why a test that was due could not begin, since no user sees the refusal. Keeps any other result.
pub(crate) fn refuse_test(
    draft: &mut Draft,
    id: BackupId,
    refusal: Rejected,
) -> Result<(), Rejected> {
    let is_replaceable = |test: &BootTest| matches!(test.result, TestResult::Inconclusive(_));
    let row = catalogue::find(draft.state(), id)?;
    if !row.is_complete() || !row.test.as_ref().is_none_or(is_replaceable) {
        return Err(refusal);
    }
    let reason = limit::truncate(&format!("its VM was refused: {}", refusal.message));
    let test =
        BootTest { begun_wall_ms: draft.wall_ms(), result: TestResult::Inconclusive(reason) };
    draft.put(Backup { test: Some(test), ..Backup::clone(&row) });
    Ok(())
}

/// Records that `vm` is being created to test the backup.
pub(crate) fn begin_test(
    draft: &mut Draft,
    row: &Backup,
    vm: VmId,
    options: TestOptions,
) -> Result<(), Rejected> {
    Rejected::check_violations(options.violations("").collect())?;
    if row.test_vm().is_some() {
        let message = format!("backup {} is being tested already; wait for the result", row.id());
        return Err(Rejected::new(Reason::BackupState, message));
    }
    let max = limit::BOOT_TESTS_MAX;
    if draft.state().indexes.backup_tests.len() >= max {
        let message = format!("{max} boot tests are running, which is the limit; try again later");
        return Err(Rejected::new(Reason::LimitReached, message));
    }
    let project = &row.manifest.project;
    let own = draft.state().backups_under_test().filter(|it| it.manifest.project == *project);
    crate::project::check_count(draft, project, "boot tests", own.count(), max)?;
    let result = TestResult::Running(vm, options);
    draft.put(Backup {
        test: Some(BootTest { begun_wall_ms: draft.wall_ms(), result }),
        ..row.clone()
    });
    Ok(())
}

pub(super) fn passed(draft: &mut Draft, id: BackupId, vm: VmId) -> Result<(), Rejected> {
    let row = catalogue::find(draft.state(), id)?;
    if row.test_vm().is_some_and(|(tested, _)| tested == vm) {
        finish(draft, &row, TestResult::Passed);
    }
    Ok(())
}

/// Ends the tests that can no longer pass.
pub(crate) fn check_tests(draft: &mut Draft) {
    for row in draft.state().backups_under_test().cloned().collect::<Vec<_>>() {
        let test = row.test_vm();
        if let Some(result) = test.and_then(|(vm, it)| bad_result(draft.state(), vm, it)) {
            finish(draft, &row, result);
        }
    }
}

/// Returns the result of a test that can no longer pass.
fn bad_result(state: &State, vm: VmId, options: &TestOptions) -> Option<TestResult> {
    let inconclusive = |reason: &str| Some(TestResult::Inconclusive(reason.to_owned()));
    let Some(vm) = state.vms.get(&vm).filter(|vm| !vm.deleting) else {
        return inconclusive("its VM was deleted");
    };
    let instance = state.instance_of(vm.id);
    if instance.is_some_and(|instance| !state.is_reachable(instance)) {
        return inconclusive("the host of its VM became unreachable");
    }
    if let Some(restore) = &vm.restore {
        let operation = state.operations.get(&restore.operation)?;
        let reason = (operation.status == Status::Stuck).then(|| operation.message.clone())?;
        // A restore that failed on a working host counts against the backup, even if only the store was unreachable.
        let has_run = instance.is_some_and(|it| it.phase.has_disks());
        return if has_run { Some(TestResult::Failed(reason)) } else { inconclusive(&reason) };
    }
    if instance.is_none() {
        return inconclusive("the host of its VM was removed");
    }
    if vm.restarts.started_ms == 0 {
        let failure = instance.and_then(|instance| instance.failure.as_deref());
        let reason = format!("its VM did not start: {}", failure.unwrap_or("it was stopped"));
        return inconclusive(&reason).filter(|_| vm.operation.is_none());
    }
    let TestOptions { console_text, timeout_s } = options;
    let reason = if vm.desired != Desired::Running {
        "the guest ended before it responded".to_owned()
    } else if state.now_ms > vm.restarts.started_ms + u64::from(*timeout_s) * 1_000 {
        format!(
            "within {timeout_s} s the guest's agent did not respond, and its serial console did not show {console_text:?}"
        )
    } else {
        return None;
    };
    Some(TestResult::Failed(reason))
}

fn finish(draft: &mut Draft, row: &Backup, result: TestResult) {
    let test = row.test.clone().map(|test| BootTest { result, ..test });
    draft.put(Backup { test, ..row.clone() });
    discard_vm(draft, row);
}

/// Deletes the VM of the backup's running test.
pub(super) fn discard_vm(draft: &mut Draft, row: &Backup) {
    if let Some(spare) = row.test_vm().and_then(|(vm, _)| draft.state().spare(vm)) {
        draft.add_effect(Effect::DiscardVm(spare));
    }
}
