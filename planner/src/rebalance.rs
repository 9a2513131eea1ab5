//! Relieves busy hosts with the fewest, and then the cheapest, live migrations.

use std::collections::{BTreeMap, BTreeSet};

use domain::{
    State,
    advice::{AdviceChange, AdviceStatus, AdviceSubject, HostGoal, Proposal},
    host::{Capacity, Host},
    id::{HostId, VmId},
    instance::Instance,
};

use crate::place::moves::{Mover, Moves, Preferences};

/// A host is short of a resource if it uses more than this share.
pub const BUSY_PERCENT: u64 = 90;
/// Migrations bring a busy host down to this share, and no target above it. The gap keeps VMs from moving back.
pub const RELIEVED_PERCENT: u64 = 80;

/// The time over which loads are averaged.
const MEASURED_MS: u64 = 10 * 60_000;

/// Measured usage, as opposed to allocations. A `disk_mib` of 0 is derived from the host's row.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Loads {
    /// The mean of the last ten minutes. A host without one gets no VMs.
    pub hosts: BTreeMap<HostId, Capacity>,
    /// The mean usage of the VMs on busy hosts. A running VM without one stays.
    pub vms: BTreeMap<VmId, Capacity>,
    /// The hosts that were short of a resource all that time.
    pub busy: BTreeSet<HostId>,
}

/// The migrations for one busy host.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Relief {
    /// The source of all migrations.
    pub host: HostId,
    /// See [`shortage`].
    pub shortage: &'static str,
    /// Each VM with its target. Empty unless they are enough: others would block better ones for an hour.
    pub moves: Vec<(VmId, HostId)>,
    /// Whether the shortage ends with them.
    pub is_enough: bool,
}

impl Relief {
    /// Converts it to advice.
    #[must_use]
    pub fn proposal(&self) -> Proposal {
        let (host, moves) = (self.host, self.moves.clone());
        let resource = if self.shortage == "cpu" { "CPU" } else { self.shortage };
        Proposal {
            change: AdviceChange::Host { host, goal: HostGoal::Relieve, moves },
            saves_micros_per_month: 0,
            cost_micros: 0,
            reason: format!("more than {BUSY_PERCENT} % of its {resource} used for ten minutes"),
            runner_up: String::new(),
        }
    }
}

/// Names the first resource of which a host uses more than [`BUSY_PERCENT`]: `cpu`, `memory` or `disk`.
#[must_use]
pub fn shortage(host: &Host, used: Capacity) -> Option<&'static str> {
    with_disk(host, used).shortage(share(host, BUSY_PERCENT), Capacity::default())
}

/// Plans the relief of each busy host that takes VMs and was not relieved within the hour.
#[must_use]
pub fn rebalance(state: &State, loads: &Loads) -> Vec<Relief> {
    if loads.busy.is_empty() {
        return Vec::new();
    }
    let mut moves = Moves::new(state, Preferences::Rank, |host| {
        let used = loads.hosts.get(&host.id).filter(|used| shortage(host, **used).is_none());
        // Measurements do not show all of the load that has just arrived, or is about to.
        let arrivals = state.instances_on(host.id).filter(|it| {
            let mut advice = state.advice_about(AdviceSubject::Vm(it.vm));
            advice.any(|row| {
                row.status == AdviceStatus::Applied
                    && state.last_wall_ms < row.since_wall_ms + MEASURED_MS
            }) || state.migration_of(it.vm).is_some()
        });
        let unmeasured = arrivals.map(|it| it.allocated).fold(Capacity::default(), Capacity::plus);
        used.map(|used| headroom(host, *used).minus(unmeasured)).unwrap_or_default()
    });
    let machines = moves.machines().into_iter();
    machines.filter_map(|host| relieve(moves.host(host), &mut moves, loads)).collect()
}

fn relieve(host: &Host, moves: &mut Moves, loads: &Loads) -> Option<Relief> {
    let state = moves.state;
    if !loads.busy.contains(&host.id) || state.was_rebalanced(AdviceSubject::Host(host.id)) {
        return None;
    }
    let used = with_disk(host, *loads.hosts.get(&host.id)?);
    let shortage = shortage(host, used)?;
    let is_exempt = |id| state.vms.get(&id).is_some_and(|vm| state.is_exempt_from_advice(vm));
    let rests = |vm| state.was_rebalanced(AdviceSubject::Vm(vm)) || is_exempt(vm);
    let instances = state.instances_on(host.id).filter(|it| !rests(it.vm));
    let candidates: Vec<Mover> = instances
        .filter_map(|it| moves.migrating(state.vms.get(&it.vm)?, vm_load(state, it, loads, used)?))
        .collect();
    let [least, most] = [BUSY_PERCENT, RELIEVED_PERCENT].map(|it| used.minus(share(host, it)));
    let if_short = |least, most| if least > 0 { most } else { 0 };
    let wanted = Capacity {
        cpu_millicores: if_short(least.cpu_millicores, most.cpu_millicores),
        memory_mib: if_short(least.memory_mib, most.memory_mib),
        disk_mib: if_short(least.disk_mib, most.disk_mib),
    };
    let eviction =
        [wanted, least].into_iter().find_map(|it| moves.evict(&candidates, |vm| vm.load, it));
    let mut relief =
        Relief { host: host.id, shortage, moves: Vec::new(), is_enough: eviction.is_some() };
    for (index, target) in eviction.unwrap_or_default().moves {
        moves.add(&candidates[index], target);
        relief.moves.push((candidates[index].vm().id, moves.host(target).id));
    }
    Some(relief)
}

fn vm_load(state: &State, instance: &Instance, loads: &Loads, host: Capacity) -> Option<Capacity> {
    let stopped = instance.phase.is_powered_off().then(Capacity::default);
    let mut load = loads.vms.get(&instance.vm).copied().or(stopped)?;
    if load.disk_mib == 0 {
        // Assume that all disks on the host are equally full.
        let all_mib = state.allocated_on(instance.host).disk_mib.max(1);
        let own_mib = state.migration_capacity(instance).disk_mib;
        load.disk_mib = own_mib.saturating_mul(host.disk_mib.min(all_mib)) / all_mib;
    }
    Some(load)
}

/// The load that brings a host from `used` to [`RELIEVED_PERCENT`].
pub(crate) fn headroom(host: &Host, used: Capacity) -> Capacity {
    share(host, RELIEVED_PERCENT).minus(with_disk(host, used))
}

fn with_disk(host: &Host, used: Capacity) -> Capacity {
    match host.space().and_then(|space| space.disk).filter(|_| used.disk_mib == 0) {
        Some(disk) => Capacity { disk_mib: disk.size_mib.saturating_sub(disk.free_mib), ..used },
        None => used,
    }
}

/// A share of a host's physical resources.
fn share(host: &Host, percent: u64) -> Capacity {
    let Some(machine) = host.machine() else { return Capacity::UNLIMITED };
    let part = |whole: u64| whole.saturating_mul(percent) / 100;
    Capacity {
        cpu_millicores: part(machine.capacity.cpu_millicores),
        memory_mib: part(machine.capacity.memory_mib),
        disk_mib: part(machine.space.disk.map_or(machine.capacity.disk_mib, |it| it.size_mib)),
    }
}
