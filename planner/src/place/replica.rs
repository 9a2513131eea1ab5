//! Chooses the host for a VM's replica.

use domain::{
    State,
    host::{Capacity, Host, Schedule},
    id::{Digest, HostId},
    label::LabelKey,
    vm::Vm,
};

/// The host label of failure domains, for VMs whose placement rules name no other.
const RACK: &str = "rack";

/// Returns the host that should receive the next update of a VM's replica, if any can.
///
/// Another host needs a full copy. So a replica stays unless its host is closed for VMs or full, has been unreachable
/// for longer than the policy allows, or has [`flaws`] that another host lacks. After a failover the old host is
/// preferred, whose orphaned disks have most of the data.
#[must_use]
pub fn replica_host(state: &State, vm: &Vm) -> Option<HostId> {
    let row = state.replicas.get(&vm.id)?;
    let is_open = |host: &&Host| host.is_schedulable() && row.full_host != Some(host.id);
    let can_receive = |host: &&Host| state.can_receive_replica(vm, host);
    let checkpoints = row.complete.iter().chain(&row.update);
    let present = checkpoints.filter_map(|it| state.hosts.get(&it.copy.host)).map(|host| &**host);
    let usable = present.clone().filter(can_receive).filter(is_open);
    let kept = usable.map(|host| (flaws(state, vm, host), host.id)).min_by_key(|(flaws, _)| *flaws);
    if let Some(((false, false), host)) = kept {
        return Some(host);
    }
    let awaits_return = row.complete.as_ref().is_some_and(|it| {
        let is_lost = state.hosts.get(&it.copy.host).is_some_and(|host| !host.is_reachable());
        is_lost && !it.is_unchanged && !state.is_replica_too_old(vm)
    });
    if kept.is_none() && (awaits_return || state.awaits_old_host(vm)) {
        return None;
    }
    let volumes = state.replicated_volumes(vm.id).map(|volume| u64::from(volume.size_mib));
    let needed = Capacity {
        disk_mib: vm.required_capacity().disk_mib + volumes.sum::<u64>(),
        ..Capacity::default()
    };
    let hosts = state.hosts.values().map(|host| &**host).filter(is_open).filter(can_receive);
    let hosts = hosts.filter(|host| !host.lacks_free_space(needed.disk_mib));
    let hosts = hosts.filter(|host| !row.awaits_orphans_on(state, host.id));
    let best = hosts.min_by_key(|host| {
        // The hash spreads the replicas that nodes begin at the same time.
        let hash = Digest::of(&[vm.name.as_str().as_bytes(), host.name.as_str().as_bytes()]);
        let is_full = !needed.fits(host.allocatable(), state.allocated_on(host.id));
        let is_new = row.old_host != Some(host.id);
        (flaws(state, vm, host), is_full, is_new, state.replica_count_on(host.id), hash)
    });
    let best = best.map(|host| (flaws(state, vm, host), host.id));
    let chosen = kept.into_iter().chain(best).min_by_key(|(flaws, _)| *flaws);

    // A replica that can start once its host is opened again beats one that cannot start.
    let is_cordoned =
        |host: &&Host| host.schedule == Schedule::Cordoned && row.full_host != Some(host.id);
    let mut cordoned = present.clone().filter(can_receive).filter(is_cordoned);
    if chosen.is_some_and(|((is_blocked, _), _)| is_blocked)
        && let Some(host) = cordoned.find(|host| state.replica_blockage(vm, host).is_none())
    {
        return Some(host.id);
    }
    chosen.map(|(_, host)| host).or_else(|| Some(present.clone().find(can_receive)?.id))
}

/// Whether the VM could not start on the host, and whether the host is in the VM's own failure domain.
fn flaws(state: &State, vm: &Vm, host: &Host) -> (bool, bool) {
    let label = vm.spec.placement.domain.as_ref().map_or(RACK, LabelKey::as_str);
    let own = state.host_of(vm).and_then(|own| own.label(label));
    (state.replica_blockage(vm, host).is_some(), own.is_some() && own == host.label(label))
}
