//! The deleted VMs and volumes that a change purges: at once, when its deletions end, or at the next tick.

use std::collections::BTreeSet;

use domain::{State, disk::DiskOwner, event::Change, table::Row};

use super::{Run, key};
use crate::api::visible::{
    CallerView,
    effect::{Consequence, Effect, about},
};

const NO_SPACE: &str = "its host or pool needs the space";

impl CallerView {
    /// Returns the purges as losses. Corrects the warnings in `found` that promise an undelete in vain. `named` is the
    /// id of the object that the call names.
    pub(super) fn purges(
        &self,
        before: &State,
        changes: &[Change],
        named: &str,
        found: &mut [Consequence],
        run: Run,
    ) -> Vec<Consequence> {
        let mut later = self.clone();
        let mut changed: BTreeSet<_> = changes.iter().filter_map(kept_owner).collect();

        // A VM counts against the limits of deleted VMs only once its host has released it.
        let deletes_vm =
            |change: &Change| matches!(change, Change::Vm(Row::Put(vm)) if vm.deleting);
        if run == Run::Dry && changes.iter().any(deletes_vm) {
            later.finish_operations(before.revision());
            let events = later.state().events.after(before.revision()).into_iter().flatten();
            changed.extend(events.flat_map(|event| &event.changes).filter_map(kept_owner));
        }

        let after = later.state();
        let purged = changed.into_iter().filter(|owner| is_purged(after, *owner, named));
        let mut losses: Vec<_> =
            purged.filter_map(|owner| self.purge_loss(before, owner)).collect();

        // The forecast reads every place that has deleted disks, which is too slow for each real change.
        if run == Run::Real && !changes.iter().any(is_in_pool) {
            return losses;
        }

        let due = BTreeSet::from_iter(before.purges_for_space());
        for owner in after.purges_for_space().into_iter().filter(|owner| !due.contains(owner)) {
            if let Some(loss) = self.purge_loss(before, owner) {
                losses
                    .push(Consequence { message: format!("{}: {NO_SPACE}", loss.message), ..loss });
            } else {
                withdraw_promise(before, owner, found);
            }
        }
        losses
    }

    /// Returns the loss of a purge, if the caller could undelete the VM or volume before.
    fn purge_loss(&self, before: &State, owner: DiskOwner) -> Option<Consequence> {
        match owner {
            DiskOwner::Vm(id) => {
                let old = &**before.deleted_vms.get(&id).filter(|row| row.can_be_undeleted())?;
                let message = format!("deleted VM {} can no longer be undeleted", old.vm.name);
                self.sees_row(old).then(|| about(old, Effect::Purged, message))
            }
            DiskOwner::Volume(id) => {
                let old = &**before.volumes.get(&id).filter(|row| row.can_be_undeleted())?;
                let message = format!("deleted volume {} can no longer be undeleted", old.name);
                self.sees_row(old).then(|| about(old, Effect::Purged, message))
            }
        }
    }
}

fn kept_owner(change: &Change) -> Option<DiskOwner> {
    if let Change::DeletedVm(row) = change {
        Some(DiskOwner::Vm(key(row)))
    } else if let Change::Volume(row) = change {
        Some(DiskOwner::Volume(key(row)))
    } else {
        None
    }
}

fn is_in_pool(change: &Change) -> bool {
    matches!(change, Change::Vm(Row::Put(vm)) if vm.spec.pool.is_some() || vm.copies.moving.is_some())
        || matches!(change, Change::Volume(Row::Put(row)) if row.pool.is_some() || row.copies.moving.is_some())
}

/// Whether a VM or volume is gone for good. The object that the call names does not count: its user has asked for that.
fn is_purged(state: &State, owner: DiskOwner, named: &str) -> bool {
    match owner {
        DiskOwner::Vm(id) => {
            state.deleted_vms.get(&id).is_none_or(|row| !row.can_be_undeleted())
                && id.to_string() != named
        }
        DiskOwner::Volume(id) => {
            state.volumes.get(&id).is_none_or(|row| row.deleting && !row.can_be_undeleted())
                && id.to_string() != named
        }
    }
}

/// Replaces the warning that a deletion keeps the disks of a VM or volume.
fn withdraw_promise(before: &State, owner: DiskOwner, warnings: &mut [Consequence]) {
    let purge = match owner {
        DiskOwner::Vm(id) => before.vms.get(&id).map(|vm| {
            about(
                &**vm,
                Effect::Purge,
                format!("VM {} loses its disks for good: {NO_SPACE}", vm.name),
            )
        }),
        DiskOwner::Volume(id) => before.volumes.get(&id).map(|row| {
            let message = format!("volume {} loses its data for good: {NO_SPACE}", row.name);
            about(&**row, Effect::Purge, message)
        }),
    };
    let Some(purge) = purge else { return };

    let promise = warnings.iter_mut().find(|warning| {
        warning.effect == Effect::Disks && warning.kind == purge.kind && warning.name == purge.name
    });
    if let Some(promise) = promise {
        *promise = purge;
    }
}
