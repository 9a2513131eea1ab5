//! Takes VMs off a lost host that never reported their instances, so that they are placed again.
//!
//! This needs no evidence that a guest has ended. A node starts a guest only when the log has its instance as prepared.
//! If the row has not changed since the placement, no node has seen that, and once the row is deleted none will. The
//! host may still create the disks; it keeps them as orphaned disks when it returns.

use super::{Instance, Phase, RemovalProof, Role};
use crate::{Draft, Feature, State, id::HostId, operation::Kind};

/// Deletes the instances on a lost machine that have never run and can be created elsewhere.
pub(crate) fn withdraw_unprepared(draft: &mut Draft, host: HostId) {
    let state = draft.state();
    // Skip providers' zones: there the first call to the provider already starts the machine.
    if !state.has(Feature::WithdrawUnprepared)
        || state.hosts.get(&host).is_none_or(|host| host.machine().is_none())
    {
        return;
    }
    let instances = state.instances_on(host);
    let unprepared = instances.filter(|it| never_ran(state, it) && is_movable(state, it));
    for id in unprepared.map(|instance| instance.id).collect::<Vec<_>>() {
        super::remove(draft, id, RemovalProof::HostLost);
    }
}

fn never_ran(state: &State, instance: &Instance) -> bool {
    // Migrations renew an instance's fence, so the revision proves something only while the VM is being created.
    let operation = state.vms.get(&instance.vm).and_then(|vm| state.operations.get(&vm.operation?));
    operation.is_some_and(|operation| operation.kind == Kind::Create)
        && instance.role == Role::Active
        && instance.phase == Phase::Reserved
        && instance.is_as_placed()
        // After a recovery or restore, the reports may be in the lost part of the log.
        && !instance.inherited
        && !instance.is_freshly_adopted()
}

/// Whether the VM's disks come from its image alone, and another host may take it.
fn is_movable(state: &State, instance: &Instance) -> bool {
    state.vms.get(&instance.vm).is_some_and(|vm| {
        // In a pool, the lost host could write to the same files as the next one.
        vm.spec.pool.is_none()
            && vm.spec.host.is_none()
            && vm.origin.is_none()
            && vm.changes == 0
            && !vm.disks_created
            && !vm.deleting
            && state.secondary_of(vm.id).is_none()
    })
}
