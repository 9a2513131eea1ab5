//! The deletion of a VM. Its row stays until no instance and none of its disk files are left.
//!
//! ```text
//!  ensure_deletable ─► deleting ─► instances released ─► files in pools removed ─► row deleted, with its snapshots
//! ```
//!
//! With a retention, the current copy of the disks is not removed, and a [`deleted_vm::DeletedVm`] takes it over.

use std::sync::Arc;

use super::{
    Vm,
    decide::{find_vm, set_desired_state},
};
use crate::{
    Draft, Feature, Revision, State,
    conflicts::Act,
    deleted_vm,
    disk::{CopyLocation, DiskPlace, OwnsDisks},
    hooks,
    host::Evidence,
    id::{OperationId, VmId},
    instance::{self, Instance, RemovalProof},
    operation::{self, Kind, Status},
    rejected::{Reason, Rejected},
    released,
};

/// Deletes a VM by a new operation. With `now`, it cannot be undeleted.
pub(crate) fn delete(
    draft: &mut Draft,
    id: VmId,
    etag: Option<Revision>,
    operation: OperationId,
    now: bool,
) -> Result<(), Rejected> {
    let vm = find_vm(draft, id, etag)?;
    ensure_deletable(draft.state(), &vm)?;
    if !now {
        hooks::retaining(draft, id);
    }

    // An undelete would make a passive copy a second active VM.
    let vm = find_vm(draft, id, None)?;
    let is_retained = !now && !vm.is_passive();
    let retention = deleted_vm::retention_for(draft.state(), &vm).filter(|_| is_retained);
    set_desired_state(draft, Vm { retention, ..vm }, operation, Kind::Delete, mark_deleting)
}

/// Refuses if the VM is protected, is being cloned, or is on its way to another cluster.
pub(super) fn ensure_deletable(state: &State, vm: &Vm) -> Result<(), Rejected> {
    state.ensure_allowed(vm, Act::Delete)?;
    if vm.spec.deletion_protection && !vm.is_passive() {
        let message = format!(
            "VM {} is protected; update it with `--deletion-protection false` first",
            vm.name
        );
        return Err(Rejected::new(Reason::DeletionProtected, message));
    }
    if vm.spec.deletion_protection && hooks::is_last_copy(state, vm) {
        let message = format!(
            "VM {0} is protected, and is the last copy of its guest; run `novacron vm activate {0}`, and update it with \
             `--deletion-protection false` first",
            vm.name
        );
        return Err(Rejected::new(Reason::DeletionProtected, message));
    }
    if let Some(clone) = state.pending_clone_of(vm.id, None) {
        let message =
            format!("VM {} is still being cloned from VM {}; try again later", clone.name, vm.name);
        return Err(Rejected::new(Reason::VmBusy, message));
    }
    Ok(())
}

/// Marks a VM for deletion, which cannot be undone. The handler of the command has called [`ensure_deletable`].
pub(super) fn mark_deleting(vm: &mut Vm) {
    vm.deleting = true;
}

/// The proof that a VM has nothing that only a user may delete.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Spare(VmId);

impl State {
    /// Whether a VM has writes that another cluster never got, or is being cloned.
    pub(crate) fn is_irreplaceable(&self, vm: VmId) -> bool {
        self.diverged_snapshots(vm).next().is_some() || self.pending_clone_of(vm, None).is_some()
    }

    /// Proves that the cluster may delete a VM by itself. The caller knows that its disks are temporary, or that its
    /// successor has them.
    pub(crate) fn spare(&self, vm: VmId) -> Option<Spare> {
        (!self.has(Feature::SpareProofs) || !self.is_irreplaceable(vm)).then_some(Spare(vm))
    }
}

/// Deletes a VM without an operation. It cannot be undeleted.
pub(crate) fn discard(draft: &mut Draft, Spare(id): Spare) {
    let Some(vm) = draft.state().vms.get(&id).filter(|vm| !vm.deleting) else { return };
    let (mut vm, operation) = (Vm::clone(vm), vm.operation);
    mark_deleting(&mut vm);
    draft.put(vm);
    if let Some(operation) = operation {
        operation::end(draft, operation, Status::RolledBack, "the VM was deleted".to_owned());
    }
}

/// Takes the next step in the deletion of a VM.
pub(crate) fn continue_deletion(draft: &mut Draft, id: VmId) {
    deleted_vm::check_retention(draft, id);
    forget_powered_off(draft, id);
    let state = draft.state();
    let is_released = state.instance_of(id).is_none() && state.secondary_of(id).is_none();
    let Some(vm) = state.vms.get(&id).filter(|_| is_released).cloned() else { return };
    if vm.pool.is_some() && !state.has(Feature::UnifiedRemoval) {
        return released::protocol5::disks::place_cleanup_instance(draft, id, None);
    }
    if (vm.pool.is_some() && vm.retention.is_none()) || vm.copies.has_pending_work() {
        return remove_files(draft, &vm);
    }
    draft.delete::<Vm>(id);
    hooks::vm_deleted(draft, &vm);
}

/// Removes the row of a lost VM without its hooks, since a restored VM takes its id in the same entry.
pub(crate) fn vacate(draft: &mut Draft, id: VmId) {
    draft.delete::<Vm>(id);
}

/// Deletes the rows of instances on machines that are known to be powered off, because no node can release them.
fn forget_powered_off(draft: &mut Draft, id: VmId) {
    let state = draft.state();
    let is_off = |instance: &&Arc<Instance>| {
        state
            .hosts
            .get(&instance.host)
            .is_some_and(|host| host.fencing_evidence() > Some(Evidence::Guard))
    };
    let instances = [state.instance_of(id), state.secondary_of(id)].into_iter().flatten();
    for instance in instances.filter(is_off).map(|it| it.id).collect::<Vec<_>>() {
        instance::remove(draft, instance, RemovalProof::HostLost);
    }
}

/// Lists all copies in pools for removal, except a retained one. Those on a host were removed with the instance there.
fn remove_files(draft: &mut Draft, vm: &Vm) {
    let state = draft.state();
    let mut copies = vm.copies.without_move();
    // Disks that no host has reported hold no data, so the deletion does not wait for a pool that no host has.
    let has_pool = |location: &CopyLocation| {
        state.hosts.values().any(|host| location.is_accessible_from(host))
    };
    let current = vm.current_location(state).filter(|_| vm.retention.is_none());
    copies.unused.extend(current.filter(|location| vm.disks_created || has_pool(location)));
    let copies = copies.after_removal(|location| matches!(location.place, DiskPlace::Host(_)));
    let pool = vm.pool.filter(|_| vm.retention.is_some());
    if pool != vm.pool || copies != vm.copies {
        draft.put(Vm { pool, copies, ..vm.clone() });
    }
}
