//! Chooses the host for a VM's replica.

use domain::{
    State,
    host::Host,
    id::{Digest, HostId},
    vm::Vm,
};

use super::{Candidate, PlacementRequest, filter};

/// Returns the host that should receive the next update of a VM's replica, if any can.
///
/// Another host needs a full copy. So a replica stays unless its host is closed for VMs or full, or has been
/// unreachable for longer than the policy allows. After a failover the old host is preferred, whose orphaned disks have
/// most of the data.
#[must_use]
pub fn replica_host(state: &State, vm: &Vm) -> Option<HostId> {
    let row = state.replicas.get(&vm.id)?;
    let is_open = |host: &&Host| host.is_schedulable() && row.full_host != Some(host.id);
    let can_receive = |host: &&Host| state.can_receive_replica(vm, host);
    let checkpoints = row.complete.iter().chain(&row.update);
    let present = checkpoints.filter_map(|it| state.hosts.get(&it.copy.host)).map(|host| &**host);
    if let Some(host) = present.clone().filter(can_receive).find(is_open) {
        return Some(host.id);
    }
    let awaits_return = row.complete.as_ref().is_some_and(|it| {
        let is_lost = state.hosts.get(&it.copy.host).is_some_and(|host| !host.is_reachable());
        is_lost && !it.is_unchanged && !state.is_replica_too_old(vm)
    });
    if awaits_return || state.awaits_old_host(vm) {
        return None;
    }
    let mut request =
        PlacementRequest { pinned_host: None, ..PlacementRequest::of(state, vm, &[]) };
    let volumes = state.replicated_volumes(vm.id).map(|volume| u64::from(volume.size_mib));
    request.allocation.disk_mib += volumes.sum::<u64>();
    let hosts = state.hosts.values().map(|host| &**host).filter(is_open).filter(can_receive);
    let hosts = hosts.filter(|host| !host.lacks_free_space(request.allocation.disk_mib));
    let hosts = hosts.filter(|host| !row.awaits_orphans_on(state, host.id));
    let best = hosts.min_by_key(|host| {
        let cannot_run = filter::refusal(&Candidate::of(state, host), &request).is_some();
        // The hash spreads the replicas that nodes begin at the same time.
        let hash = Digest::of(&[vm.name.as_str().as_bytes(), host.name.as_str().as_bytes()]);
        (cannot_run, row.old_host != Some(host.id), state.replicas_on(host.id).count(), hash)
    });
    best.or_else(|| present.clone().find(can_receive)).map(|host| host.id)
}
