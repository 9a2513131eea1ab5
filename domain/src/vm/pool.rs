//! Pools: directories that several hosts see, in which disks outlive the host that wrote them.
//!
//! A pool is known by the identity that lies in it and not by its name alone: a host on which it is not
//! mounted does not have it, and one that has another under the same name is no place for its disks.

use std::sync::Arc;

use newtype_uuid::GenericUuid;

use super::{Layer, Vm, VmSpec};
use crate::{
    Draft,
    follow::Recheck,
    host::{Capacity, Host},
    id::{HostId, InstanceId, VmId},
    instance::{Instance, Phase, Role},
};

/// Why a host cannot have the VM's disks, worded to follow a count of hosts.
#[must_use]
pub fn missing_pool(vm: &Vm, host: &Host) -> Option<String> {
    if vm.copies.pivots_to().is_some_and(|home| !home.is_seen_by(host)) {
        return Some("without the place to which its disks were being moved".to_owned());
    }
    lacks_pool(vm, host)
}

fn lacks_pool(vm: &Vm, host: &Host) -> Option<String> {
    let wanted = vm.spec.pool.as_ref()?;
    match (host.pools().get(wanted), vm.pool) {
        (None, _) => Some(format!("without pool {wanted}")),
        (Some(there), Some(made)) if *there != made => {
            Some(format!("where pool {wanted} is a different one"))
        }
        (Some(_), _) => None,
    }
}

/// The VM has a host: nothing holds it up, and its disks will lie in the pool there.
pub(crate) fn placed(draft: &mut Draft, id: VmId) {
    let state = draft.state();
    let Some(vm) = state.vms.get(&id) else { return };
    let there = |name| Some(*state.host_of(vm)?.pools().get(name)?);
    let pool = vm.pool.or_else(|| vm.spec.pool.as_ref().and_then(there));
    if vm.placement_failure.is_some() || pool != vm.pool {
        let vm = Vm { placement_failure: None, pool, ..Vm::clone(vm) };
        draft.put(vm);
    }
}

/// An instance of the VM has been made, and with it the disks.
pub(crate) fn note_made(draft: &mut Draft, id: VmId) {
    let Some(vm) = draft.state().vms.get(&id) else { return };
    if vm.pool.is_some() && !vm.disks_made {
        let vm = Vm { disks_made: true, ..Vm::clone(vm) };
        draft.put(vm);
    }
}

/// A host has removed the disks of a VM that is on its way out.
pub(crate) fn note_cleared(draft: &mut Draft, id: VmId) {
    let Some(vm) = draft.state().vms.get(&id).filter(|vm| vm.pool.is_some()) else { return };
    let vm = Vm { pool: None, disks_made: false, ..Vm::clone(vm) };
    draft.put(vm);
}

/// Has a host remove the disks of a VM that is on its way out and has no instance left, if one that has them is
/// heard of: the next one after `last`, which could not.
pub(crate) fn clear(draft: &mut Draft, id: VmId, last: Option<HostId>) {
    let state = draft.state();
    let Some(vm) = state.vms.get(&id).filter(|vm| vm.pool.is_some()) else { return };
    let has_it =
        |host: &&std::sync::Arc<Host>| host.is_reachable() && lacks_pool(vm, host).is_none();
    let next =
        state.hosts.values().filter(has_it).min_by_key(|host| (Some(host.id) <= last, host.id));
    let Some(host) = next else { return };
    let fence = draft.revision();
    let instance = Instance {
        id: clearing_instance(id),
        vm: id,
        host: host.id,
        role: Role::Active,
        fence,
        phase: Phase::Reserved,
        // It never runs, and takes nothing of its host.
        spec: Arc::new(VmSpec { vcpus: 0, memory_mib: 0, ..VmSpec::clone(&vm.spec) }),
        generation: vm.generation,
        booked: Capacity::default(),
        reboots: vm.reboots,
        starts: 0,
        changes: 0,
        frozen: Layer::FIRST,
        ended: None,
        failure: None,
        guarded: false,
        inherited: false,
        keeps: false,
        landing: None,
        addresses: Vec::new(),
        rental: None,
        lost_rental: None,
        machine: None,
        revision: fence,
    };
    draft.put(instance);
}

/// Hosts have come or gone, or pools have: disks are removed elsewhere that could not be removed.
pub(crate) fn clear_all(draft: &mut Draft) {
    for vm in draft.state().indexes.deleting_in_pools.clone() {
        let instance =
            draft.state().instance_of(vm).filter(|instance| instance.id == clearing_instance(vm));
        let host = instance.and_then(|instance| draft.state().hosts.get(&instance.host));
        // Nothing of it is there but the task.
        if let (Some(instance), Some(host)) = (instance, host)
            && !host.is_reachable()
        {
            let (instance, host) = (instance.id, host.id);
            draft.delete::<Instance>(instance);
            clear(draft, vm, Some(host));
        }
        draft.recheck(Recheck::Vm(vm));
    }
}

/// The id of the instance that only removes a VM's disks. Nobody proposes it; a VM has one at most, and it is its
/// last.
fn clearing_instance(vm: VmId) -> InstanceId {
    InstanceId::from_untyped_uuid(vm.into_untyped_uuid())
}
