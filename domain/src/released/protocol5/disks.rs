//! Disks before protocol 6, and their conversion when it comes into force.
//!
//! Protocols 4 and 5 remove a deleted VM's disks from a pool through an instance that never runs: its host releases it
//! and calls the driver's `discard`.

use std::sync::Arc;

use newtype_uuid::GenericUuid;

use crate::{
    Draft, Feature,
    disk::{DiskOwner, Layer, current_pool_refusal},
    host::{Capacity, Host},
    id::{HostId, InstanceId, VmId},
    instance::{self, Instance, Phase, RemovalProof, Report, Role},
    reconcile::{Effect, Recheck},
    snapshot::Snapshot,
    vm::{Vm, VmSpec},
};

/// Converts the rows when protocol 6 comes into force. Snapshots get their list of volumes, and the disks of deleted
/// VMs are removed like all other files.
pub(crate) fn convert(draft: &mut Draft) {
    let state = draft.state();
    let upgraded = state.snapshots.values().filter_map(|row| {
        let volumes = state.volumes_where(row.vm, |attachment| attachment.since < row.layer);
        (!volumes.is_empty()).then(|| Snapshot { volumes, ..Snapshot::clone(row) })
    });
    upgraded.collect::<Vec<_>>().into_iter().for_each(|row| draft.put(row));
    for vm in draft.state().indexes.deleting_in_pools.clone() {
        instance::remove(draft, cleanup_instance_id(vm), RemovalProof::NeverCreated);
        draft.recheck(Recheck::Vm(vm));
    }
}

/// Handles `VolumeCommand::Removed`, which names neither the host nor the place of the copies.
pub(crate) fn copies_removed(draft: &mut Draft, copies: Vec<(DiskOwner, u64)>) {
    for (owner, copy) in copies {
        draft.add_effect(Effect::CopyRemoved(owner, copy, None));
    }
}

/// Removes the instance of a deleted VM in a pool. Its host has reported a release, which removes the disks too, or a
/// failure.
pub(crate) fn record_absent(draft: &mut Draft, row: &Instance, report: &Report) {
    if report.released {
        draft.add_effect(Effect::DisksRemoved(row.vm));
    } else if let Some(failure) = &report.failure {
        draft.add_effect(Effect::StepFailed(row.vm, failure.message.clone()));
    }
    instance::remove(draft, row.id, RemovalProof::Absent);

    // Its host cannot remove the disks. Let another host try.
    if !report.released && draft.state().secondary_of(row.vm).is_none() {
        place_cleanup_instance(draft, row.vm, Some(row.host));
    }
}

/// Records that a host has removed a deleted VM's disks from their pool.
pub(crate) fn record_disks_removed(draft: &mut Draft, id: VmId) {
    let Some(vm) = draft.state().vms.get(&id).filter(|vm| vm.pool.is_some()) else { return };
    let vm = Vm { pool: None, disks_created: false, ..Vm::clone(vm) };
    draft.put(vm);
}

/// Places the instance that removes a deleted VM's disks on a reachable host with their pool: the next one after
/// `last`, which has failed.
pub(crate) fn place_cleanup_instance(draft: &mut Draft, id: VmId, last: Option<HostId>) {
    let state = draft.state();
    let Some(vm) = state.vms.get(&id).filter(|vm| vm.pool.is_some()) else { return };
    let has_pool =
        |host: &&Arc<Host>| host.is_reachable() && current_pool_refusal(vm, host).is_none();
    let next =
        state.hosts.values().filter(has_pool).min_by_key(|host| (Some(host.id) <= last, host.id));
    let Some(host) = next else { return };
    let fence = draft.revision();
    let instance = Instance {
        id: cleanup_instance_id(id),
        vm: id,
        host: host.id,
        role: Role::Active,
        fence,
        phase: Phase::Reserved,
        // It never runs, and allocates no capacity.
        spec: Arc::new(VmSpec { vcpus: 0, memory_mib: 0, ..VmSpec::clone(&vm.spec) }),
        generation: vm.generation,
        allocated: Capacity::default(),
        reboots: vm.reboots,
        starts: 0,
        changes: 0,
        frozen: Layer::FIRST,
        ended: None,
        failure: None,
        guarded: false,
        inherited: false,
        keep_disks: false,
        endpoint: None,
        addresses: Vec::new(),
        rental: None,
        lost_rental: None,
        machine: None,
        came_from: Vec::new(),
        claims: Vec::new(),
        platform: None,
        boots_from_cdrom: false,
        wait: None,
        rate_limit_failure: None,
        tunnel: None,
        revision: fence,
    };
    draft.put(instance);
}

/// Moves the cleanup instances, which only remove disks, off unreachable hosts, and rechecks the VMs that have none.
pub(crate) fn recheck_cleanups(draft: &mut Draft) {
    if draft.state().has(Feature::UnifiedRemoval) {
        return;
    }
    for vm in draft.state().indexes.deleting_in_pools.clone() {
        let instance =
            draft.state().instance_of(vm).filter(|instance| instance.id == cleanup_instance_id(vm));
        let host = instance.and_then(|instance| draft.state().hosts.get(&instance.host));
        if let (Some(instance), Some(host)) = (instance, host)
            && !host.is_reachable()
        {
            let (instance, host) = (instance.id, host.id);
            instance::remove(draft, instance, RemovalProof::NeverCreated);
            place_cleanup_instance(draft, vm, Some(host));
        }
        draft.recheck(Recheck::Vm(vm));
    }
}

/// The id of the instance that only removes a VM's disks.
fn cleanup_instance_id(vm: VmId) -> InstanceId {
    InstanceId::from_untyped_uuid(vm.into_untyped_uuid())
}
