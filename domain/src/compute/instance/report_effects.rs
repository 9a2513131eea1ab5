//! Applies the effects of a report to the VM and its operation.

use super::EndReason;
use crate::{
    Draft,
    id::VmId,
    operation::{self, Step},
    snapshot, vm,
};

/// The facts from a report that concern the VM and its operation.
#[derive(Clone, Debug)]
pub(crate) struct ReportSummary {
    pub(super) vm: VmId,
    /// Whether its guest has started.
    pub(super) started: bool,
    /// How its guest has ended, if it has.
    pub(super) ended: Option<EndReason>,
    /// Whether a guest has started and ended since the last report.
    pub(super) has_run_unseen: bool,
    /// Whether its guest was halted by a failure.
    pub(super) halted: bool,
    /// Whether its guest showed no sign of life before the timeout.
    pub(super) unresponsive: bool,
    /// A transient failure.
    pub(super) failure: Option<String>,
}

/// Updates the VM and its operation.
pub(crate) fn reported(draft: &mut Draft, reported: ReportSummary) {
    vm::confirm_no_start(draft, reported.vm, reported.failure.is_some());
    snapshot::reconcile_memory(draft, reported.vm);
    if reported.has_run_unseen {
        snapshot::guest_has_run(draft, reported.vm);
    }
    vm::instance_ended(draft, reported.vm, reported.started, reported.ended);
    if reported.halted {
        vm::guest_halted(draft, reported.vm);
    }
    operation::reconcile(draft, reported.vm);
    // Do not count the failure if the unresponsive guest has made the migration move on, to migrate back.
    let migrates_back = reported.unresponsive && !is_validating(draft, reported.vm);
    if let Some(reason) = reported.failure.filter(|_| !migrates_back) {
        operation::record_failure(draft, reported.vm, &reason);
    }
}

/// Whether the VM's migration is still validating the guest.
fn is_validating(draft: &Draft, vm: VmId) -> bool {
    let migration = draft.state().migration_of(vm);
    migration.is_some_and(|(_, migration)| migration.step == Step::Validate)
}
