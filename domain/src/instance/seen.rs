//! Applies the effects of a report to the VM and its operation.

use super::Ended;
use crate::{
    Draft,
    id::VmId,
    operation::{self, Step},
    vm,
};

/// The facts from a report that concern the VM and its operation.
#[derive(Clone, Debug)]
pub(crate) struct Seen {
    pub(super) vm: VmId,
    /// Whether its guest has started.
    pub(super) started: bool,
    /// How its guest has ended, if it has.
    pub(super) ended: Option<Ended>,
    /// Whether its guest was halted by a failure.
    pub(super) halted: bool,
    /// Whether its guest showed no sign of life before the timeout.
    pub(super) silent: bool,
    /// A transient failure.
    pub(super) failure: Option<String>,
}

/// Updates the VM and its operation.
pub(crate) fn seen(draft: &mut Draft, seen: Seen) {
    vm::instance_ended(draft, seen.vm, seen.started, seen.ended);
    if seen.halted {
        vm::halted(draft, seen.vm);
    }
    operation::settle(draft, seen.vm);
    // Do not count the failure if the unresponsive guest has made the migration move on, to migrate back.
    let goes_back = seen.silent && !validates(draft, seen.vm);
    if let Some(why) = seen.failure.filter(|_| !goes_back) {
        operation::failed(draft, seen.vm, &why);
    }
}

/// Whether the VM's migration is still validating the guest.
fn validates(draft: &Draft, vm: VmId) -> bool {
    let migration = draft.state().migration_of(vm);
    migration.is_some_and(|(_, migration)| migration.step == Step::Validate)
}
