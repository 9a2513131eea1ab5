//! Makes room for a VM that fits on no host, by migrating others away from one.

use domain::{
    advice::{AdviceChange, AdviceSubject, HostGoal},
    host::Capacity,
};

use super::{Plan, is_acceptable, may_migrate, proposal};
use crate::place::moves::{Mover, Moves};

/// The hosts that are searched for one VM, and in one plan.
const HOSTS_PER_VM_MAX: usize = 8;
const SEARCHES_MAX: usize = 256;
/// The most waiting VMs that one plan looks at, oldest first.
const WAITING_VMS_MAX: usize = 1_000;

/// The migrations after which a VM fits on `host`.
struct Room<'a> {
    host: usize,
    candidates: Vec<Mover<'a>>,
    /// Indexes of candidates, each with its target.
    leaving: Vec<(usize, usize)>,
    copied_mib: u64,
    change: AdviceChange,
}

pub(super) fn propose(moves: &mut Moves, plan: &mut Plan) {
    let (state, machines, mut searches_left) = (moves.state, moves.machines(), SEARCHES_MAX);
    for vm in state.unplaced().take(WAITING_VMS_MAX) {
        let Some(large) = moves.placing(vm, Capacity::default()) else { continue };
        if let Some(host) = machines.iter().find(|host| moves.allows(&large, **host)) {
            // Placement is about to use this capacity.
            moves.add(&large, *host);
            continue;
        }
        if vm.placement_failure.is_none() || searches_left == 0 {
            continue;
        }
        let mut hosts = machines.clone();
        hosts.retain(|host| {
            !moves.has_arrivals(*host)
                && moves.allows_if_empty(&large, *host)
                && !state.is_resting(AdviceSubject::Host(moves.host(*host).id))
        });
        hosts.sort_by_cached_key(|host| {
            let (missing, size) = (missing(moves, &large, *host), large.allocation());
            (missing.cpu_millicores * size.memory_mib).max(missing.memory_mib * size.cpu_millicores)
        });
        hosts.truncate(HOSTS_PER_VM_MAX.min(searches_left));
        searches_left -= hosts.len();
        let rooms = hosts.into_iter().filter_map(|host| find_room(moves, &large, host));
        let Some(room) = rooms.min_by_key(|it| (it.leaving.len(), it.copied_mib)) else { continue };
        if is_acceptable(state, &room.change) {
            room.leaving.iter().for_each(|(index, to)| moves.add(&room.candidates[*index], *to));
            moves.add(&large, room.host);
            let reason = format!("VM {}/{} fits on no host", vm.project, vm.name);
            plan.proposals.push(proposal(room.change, 0, reason));
        }
    }
}

fn missing(moves: &Moves, large: &Mover, host: usize) -> Capacity {
    moves.booked(host).plus(large.allocation()).minus(moves.host(host).allocatable())
}

fn find_room<'a>(moves: &mut Moves<'a>, large: &Mover<'a>, host: usize) -> Option<Room<'a>> {
    let (state, id) = (moves.state, moves.host(host).id);
    let vms = state.instances_on(id).filter_map(|instance| state.vms.get(&instance.vm));
    let vms = vms.filter(|vm| may_migrate(state, vm));
    let candidates: Vec<_> =
        vms.filter_map(|vm| moves.migrating(vm, Capacity::default())).collect();
    let eviction = moves.evict(&candidates, Mover::allocation, missing(moves, large, host))?;
    let leaving =
        || eviction.moves.iter().map(|(index, to)| (&candidates[*index], Some(host), *to));
    if !moves.keeps_reserve(leaving().chain([(large, None, host)]), |_| true) {
        return None;
    }
    let ids = leaving().map(|(mover, _, to)| (mover.vm().id, moves.host(to).id)).collect();
    let change = AdviceChange::Host { host: id, goal: HostGoal::MakeRoom, moves: ids };
    Some(Room {
        host,
        candidates,
        leaving: eviction.moves,
        copied_mib: eviction.copied_mib,
        change,
    })
}
