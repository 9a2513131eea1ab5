//! The rules that ended with protocol 4.

use super::Feature;
use crate::{Draft, id::VmId, reconcile::Recheck};

/// Drops the VM's pending recheck under protocol 4. There a migration takes one step for each report, and neither an
/// update nor a missed deadline ends an operation.
pub(crate) fn cancel_recheck(draft: &mut Draft, vm: VmId) {
    if !draft.state().has(Feature::EagerRechecks) {
        draft.cancel_recheck(Recheck::Vm(vm));
    }
}
