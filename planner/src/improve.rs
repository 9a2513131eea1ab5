//! Advice: better machine types, regions and sizes for VMs, room for large ones, and hosts that can sleep.
//!
//! Every proposal can be applied now, alone or with any of the others. No proposal relies on capacity that another frees;
//! the next plan can use that.

mod limits;
mod migrations;
mod offers;
mod rented;
mod room;
mod sizes;
mod sleep;

use std::cmp::Reverse;

use domain::{
    State,
    advice::{AdviceChange, AdviceSubject, Bounds, Proposal},
    host::{Capacity, Host},
    vm::Vm,
};

use crate::{
    place::moves::{Moves, Preferences},
    rebalance::{RELIEVED_PERCENT, headroom},
};

/// The usual limit for each optimiser: about a second.
pub const STEPS: u64 = 100_000_000;

/// A change must save this share of a VM's price, so that small changes of prices move nothing.
const SAVING_PERCENT_MIN: u64 = 3;

/// The result of [`improve`].
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Plan {
    /// At most one for each VM and host; the largest saving first.
    pub proposals: Vec<Proposal>,
    /// The most that could be saved with the VMs and hosts that may change now.
    pub bounds: Bounds,
}

/// Plans changes. The same state and `steps` always give the same plan.
#[must_use]
pub fn improve(state: &State, steps: u64) -> Plan {
    let mut plan = Plan::default();
    let mut moves = Moves::new(state, Preferences::Keep, |_| Capacity::UNLIMITED);
    // A VM that waits comes before any saving, and may fill hosts as far as placement does.
    room::propose(&mut moves, &mut plan);
    for host in moves.machines() {
        moves.headroom[host] = expected_headroom(&moves, host);
    }
    rented::propose(&mut moves, steps, &mut plan);
    migrations::propose(&mut moves, &mut plan);
    sleep::propose(&moves, steps, &mut plan);
    sizes::propose(state, &mut plan);
    plan.proposals.sort_by_key(|it| (Reverse(it.saves_micros_per_month), it.change.subject()));
    plan
}

/// The saving that a change to a VM of this cost must exceed.
#[must_use]
pub const fn threshold(cost: u64) -> u64 {
    cost.saturating_mul(SAVING_PERCENT_MIN) / 100
}

/// The load that a host can take without becoming busy, even if all its VMs peak together.
fn expected_headroom(moves: &Moves, index: usize) -> Capacity {
    let (state, host) = (moves.state, moves.host(index));
    let vms = state.instances_on(host.id).filter_map(|it| Some((state.vms.get(&it.vm)?, it)));
    let loads = vms.map(|(vm, instance)| expected_load(state, vm, instance.allocated, host));
    let arrivals = moves.allocated(index).minus(state.allocated_on(host.id));
    let used = loads.fold(Capacity::default(), Capacity::plus);
    headroom(host, Capacity { disk_mib: 0, ..used }, RELIEVED_PERCENT).minus(arrivals)
}

/// A VM's peak usage. Without measurements, it is the share of its present host's CPUs that it was given.
fn expected_load(state: &State, vm: &Vm, allocation: Capacity, host: &Host) -> Capacity {
    let overcommit_percent = host.machine().and_then(|it| it.cpu_overcommit_percent).unwrap_or(100);
    let given = allocation.cpu_millicores * 100 / overcommit_percent.max(100);
    let peak = state.needs_of(vm.id).map_or(given, |needs| needs.cpu_millicores);
    Capacity { cpu_millicores: peak.min(allocation.cpu_millicores), ..allocation }
}

fn may_migrate(state: &State, vm: &Vm) -> bool {
    vm.group.is_none()
        && !state.is_exempt_from_advice(vm)
        && !state.is_resting(AdviceSubject::Vm(vm.id))
}

/// Whether the state machine accepts a change, and no user has declined it.
fn is_acceptable(state: &State, change: &AdviceChange) -> bool {
    !state.is_dismissed(change) && state.advice_refusal(change).is_none()
}

/// Builds a proposal that has no one-time cost and no runner-up.
const fn proposal(change: AdviceChange, saves_micros_per_month: u64, reason: String) -> Proposal {
    Proposal { change, saves_micros_per_month, cost_micros: 0, reason, runner_up: String::new() }
}
