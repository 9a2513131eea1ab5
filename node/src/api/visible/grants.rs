//! Grants. Their holders see the selected VMs, what belongs to those, and the names of projects.

use domain::{
    event::{Change, RowKey},
    grant::Grant,
    id::VmId,
    table::Row,
};

use super::CallerView;

/// How many events a watch looks back for the labels of a deleted VM.
const LOOKBACK_EVENTS: usize = 10_000;

impl CallerView {
    pub(super) fn grant(&self) -> Option<&Grant> {
        self.caller.rights.grant.as_deref()
    }

    /// Whether the caller has no grant, or one that shows this row.
    pub(super) fn is_granted(&self, key: &RowKey) -> bool {
        let (Some(grant), state) = (self.grant(), self.state()) else { return true };
        if let RowKey::Operation(id) = key
            && state.operations.get(id).is_some_and(|row| row.author == self.caller.principal)
        {
            return true;
        }
        matches!(key, RowKey::Project(_))
            || state.vm_of_row(key).is_some_and(|vm| state.grant_selects(grant, vm))
    }

    /// Like [`CallerView::is_granted`], for a change. The VM's present labels decide.
    pub(super) fn is_change_granted(&self, change: &Change) -> bool {
        let Some(grant) = self.grant() else { return true };
        if let Change::Instance(Row::Put(instance)) = change {
            return self.state().grant_selects(grant, instance.vm);
        }
        !matches!(change, Change::Project(_)) && self.is_granted(&change.key())
    }

    /// Whether a change is the deletion of a VM that the caller's grant has selected.
    pub(super) fn is_granted_deletion(&self, change: &Change) -> bool {
        let (Some(grant), Change::Vm(Row::Delete(id))) = (self.grant(), change) else {
            return false;
        };
        self.was_selected(grant, *id)
    }

    fn was_selected(&self, grant: &Grant, id: VmId) -> bool {
        let events = self.state().events.iter().rev().take(LOOKBACK_EVENTS);
        let last = events.flat_map(|event| &event.changes).find_map(|change| {
            let Change::Vm(Row::Put(vm)) = change else { return None };
            (vm.id == id).then(|| grant.selects(&vm.spec.labels))
        });
        last.unwrap_or(false)
    }
}
