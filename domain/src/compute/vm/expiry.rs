//! Expiry: a VM with an end is deleted when that time has come.
//!
//! A recovery or restore puts every end on hold, because it may have been extended after the state was saved. Such a
//! VM stays until a user deletes it or gives it another end.

use std::sync::Arc;

use super::{Vm, deletion};
use crate::{
    Draft, Feature, State,
    id::{OperationId, VmId},
    reconcile::Effect,
    rejected::Rejected,
};

impl Vm {
    /// When it will be deleted, Unix milliseconds. `None` if it has no end, or its end is on hold.
    #[must_use]
    pub fn expires_wall_ms(&self) -> Option<u64> {
        self.spec.until_wall_ms.filter(|_| !self.expiry_on_hold)
    }
}

impl State {
    /// The VMs whose end has come and that can be deleted now, the earliest end first.
    pub fn expired_vms(&self) -> impl Iterator<Item = &Arc<Vm>> {
        let due = self.indexes.vms_by_expiry.iter().take_while(|(at, _)| *at <= self.last_wall_ms);
        let vms = due.filter_map(|(_, id)| self.vms.get(id));
        vms.filter(|vm| deletion::ensure_deletable(self, vm).is_ok() && self.may_expire(vm))
    }

    /// Whether a VM's end may delete it. The active VM may have got a later end than its passive copy knows. A rented
    /// machine always ends, because budgets count on that.
    fn may_expire(&self, vm: &Vm) -> bool {
        let is_copy = vm.is_passive() && self.has(Feature::SpareProofs);
        vm.spec.rent.is_some() || !is_copy && self.spare(vm.id).is_some()
    }
}

/// Requests the deletion of each VM as an effect, so that each sees the operations of those before it.
pub(super) fn expire_all(draft: &mut Draft, vms: Vec<(VmId, OperationId)>) -> Result<(), Rejected> {
    Rejected::check_batch("VMs", vms.len())?;
    vms.into_iter().for_each(|(vm, operation)| draft.add_effect(Effect::Expire(vm, operation)));
    Ok(())
}

/// Deletes a VM, unless its end was changed after the leader read it.
pub(crate) fn expire(draft: &mut Draft, id: VmId, operation: OperationId) {
    let state = draft.state();
    let end =
        state.vms.get(&id).filter(|vm| state.may_expire(vm)).and_then(|vm| vm.expires_wall_ms());
    if end.is_some_and(|end| end <= state.last_wall_ms) {
        // The leader proposes a refused deletion again.
        let _ = deletion::delete(draft, id, None, operation, false);
    }
}

/// Puts the ends of all VMs on hold.
pub(crate) fn hold_expiries(draft: &mut Draft) {
    for (_, id) in draft.state().indexes.vms_by_expiry.clone() {
        if let Some(vm) = draft.state().vms.get(&id) {
            draft.put(Vm { expiry_on_hold: true, ..Vm::clone(vm) });
        }
    }
}
