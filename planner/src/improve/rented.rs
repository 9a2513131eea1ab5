//! Chooses machine types, regions and providers for rented VMs, and brings them back to own hosts.

use std::{cmp::Reverse, collections::BTreeMap};

use domain::{
    advice::{Proposal, Shape},
    cost::{HOURS_PER_MONTH, format_cents},
};

use super::{
    Plan, is_acceptable,
    limits::Limits,
    offers::{Catalogue, Machine, Rented},
    sizes, threshold,
};
use crate::{
    place::moves::Moves,
    solve::assign::{Choice, Problem, solve},
};

/// The time for which a VM that is recreated is expected to keep its old machine too.
const OVERLAP_MINUTES: u64 = 10;

pub(super) fn propose(moves: &mut Moves, steps: u64, plan: &mut Plan) {
    let (state, machines) = (moves.state, moves.machines());
    let mut catalogue = Catalogue::of(state);
    let vms: Vec<_> =
        state.vms.values().filter_map(|vm| catalogue.rented(moves, vm, false)).collect();
    let can_return: Vec<_> =
        vms.iter().map(|vm| own_host(moves, vm, &machines).is_some()).collect();

    // The first solution takes all own hosts as one, so its bound holds for every way to pack them.
    let mut limits = Limits::new(moves);
    let mut items: Vec<_> = vms.iter().map(|vm| choices(vm, &mut limits)).collect();
    for (index, vm) in vms.iter().enumerate().filter(|(index, _)| can_return[*index]) {
        items[index].push(choice(vm, None, limits.of_own_hosts(vm)));
    }
    let gains: Vec<_> = items.iter().map(|choices| best_saving(choices)).collect();
    let mut solution = solve(Problem { items, limits: limits.left }, steps);
    add_bounds(&vms, &gains, solution.bound, plan);

    let mut returning: Vec<_> = (0..vms.len()).filter(|index| can_return[*index]).collect();
    let is_chosen = |index: usize| solution.chosen[index] > vms[index].options.len();
    // The others fill gaps, unless they would leave a commitment unused.
    returning.retain(|it| is_chosen(*it) || vms[*it].present.commitment.is_none());
    returning.sort_by_key(|it| Reverse((is_chosen(*it), vms[*it].present.cost())));
    let returned: BTreeMap<_, _> = returning
        .iter()
        .filter_map(|it| Some((*it, bring_back(moves, &vms[*it], &machines)?)))
        .collect();
    if !returning.is_empty() {
        let mut limits = Limits::new(moves);
        let items = vms.iter().enumerate().map(|(index, vm)| match returned.contains_key(&index) {
            true => vec![choice(vm, None, limits.of_leaving(vm))],
            false => choices(vm, &mut limits),
        });
        solution = solve(Problem { items: items.collect(), limits: limits.left }, steps);
    }
    plan.proposals.extend(returned.into_values());
    for (vm, chosen) in vms.iter().zip(solution.chosen).filter(|(_, chosen)| *chosen > 0) {
        let (host, machine) = &vm.options[chosen - 1];
        if let Some(mover) = vm.mover.as_ref().filter(|_| is_move(vm, Some(machine))) {
            moves.add(mover, *host);
        }
        plan.proposals.push(proposal(moves, vm, *host, Some(machine)));
    }
}

/// The monthly cost of a machine. `None` stands for an own host, which is on anyway.
fn monthly(machine: Option<&Machine>) -> u64 {
    machine.map_or(0, Machine::cost).saturating_mul(HOURS_PER_MONTH)
}

pub(super) fn saving(vm: &Rented, machine: Option<&Machine>) -> u64 {
    monthly(Some(&vm.present)) - monthly(machine)
}

fn is_move(vm: &Rented, machine: Option<&Machine>) -> bool {
    machine.is_none_or(|it| it.zone != vm.present.zone)
}

fn one_time_cost(vm: &Rented, machine: Option<&Machine>) -> u64 {
    if is_move(vm, machine) { vm.present.cost().saturating_mul(OVERLAP_MINUTES) / 60 } else { 0 }
}

/// Staying, and then each of the VM's options.
fn choices<'a>(vm: &Rented<'a>, limits: &mut Limits<'_, 'a>) -> Vec<Choice> {
    let stay = Choice { cost: monthly(Some(&vm.present)), ..Choice::default() };
    let options =
        vm.options.iter().map(|(host, it)| choice(vm, Some(it), limits.of_machine(vm, *host, it)));
    [stay].into_iter().chain(options).collect()
}

/// Costs are those of a month, so a change must also earn its one-time cost back in a month.
fn choice(vm: &Rented, machine: Option<&Machine>, uses: Vec<(usize, u64)>) -> Choice {
    let threshold = threshold(monthly(Some(&vm.present))) + one_time_cost(vm, machine);
    Choice { cost: monthly(machine), threshold, uses }
}

fn best_saving(choices: &[Choice]) -> u64 {
    choices.iter().map(|choice| choices[0].cost - choice.cost).max().unwrap_or(0)
}

/// A project's bound assumes that each of its VMs gets its best choice, so it reveals nothing about other projects.
fn add_bounds(vms: &[Rented], best_savings: &[u64], cost_min: u64, plan: &mut Plan) {
    let present: u64 = vms.iter().map(|vm| monthly(Some(&vm.present))).sum();
    plan.bounds.total_micros_per_month +=
        present.saturating_sub(cost_min).min(best_savings.iter().sum());
    for (rented, saving) in vms.iter().zip(best_savings).filter(|(_, saving)| **saving > 0) {
        *plan.bounds.projects.entry(rented.vm.project.clone()).or_default() += saving;
    }
}

/// The fullest own host that can take the VM, so that emptier ones can still sleep.
pub(super) fn own_host<'a>(
    moves: &Moves<'a>,
    vm: &Rented<'a>,
    machines: &[usize],
) -> Option<usize> {
    // There it would only get the size in its spec.
    let fits_spec = vm.needed.0 <= vm.from.vcpus && vm.needed.1 <= vm.from.memory_mib;
    let mover = vm.mover.as_ref().filter(|_| fits_spec && vm.present.cost() > 0)?;
    let (mut best, mut least) = (None, u64::MAX);
    for &host in machines {
        if moves.headroom[host].memory_mib < least && moves.allows(mover, host) {
            (best, least) = (Some(host), moves.headroom[host].memory_mib);
        }
    }
    best.filter(|host| !moves.state.is_dismissed(&vm.change(vm.shape(moves, *host, None))))
}

fn bring_back<'a>(moves: &mut Moves<'a>, vm: &Rented<'a>, machines: &[usize]) -> Option<Proposal> {
    let (host, mover) = (own_host(moves, vm, machines)?, vm.mover.as_ref()?);
    let is_allowed = moves.keeps_reserve([(mover, None, host)].into_iter(), |_| true)
        && is_acceptable(moves.state, &vm.change(vm.shape(moves, host, None)));
    is_allowed.then(|| {
        moves.add(mover, host);
        proposal(moves, vm, host, None)
    })
}

pub(super) fn proposal(
    moves: &Moves,
    vm: &Rented,
    host: usize,
    machine: Option<&Machine>,
) -> Proposal {
    let name = |it: &Machine| match moves.state.providers.get(&it.zone.provider) {
        Some(provider) if is_move(vm, Some(it)) => {
            format!("{}/{} {}", provider.name, it.zone.region, it.machine_type)
        }
        Some(_) | None => it.machine_type.to_owned(),
    };
    let mut dearer =
        vm.options.iter().map(|(_, it)| it).filter(|it| monthly(Some(it)) >= monthly(machine));
    let runner_up = dearer.find(|it| Some(name(it)) != machine.map(name));
    let runner_up = runner_up
        .map(|it| format!("{} would save {}/month", name(it), format_cents(saving(vm, Some(it)))));
    let to = vm.shape(moves, host, machine);
    Proposal {
        reason: reason(moves, vm, &to, machine),
        change: vm.change(to),
        saves_micros_per_month: saving(vm, machine),
        cost_micros: one_time_cost(vm, machine),
        runner_up: runner_up.unwrap_or_default(),
    }
}

fn reason(moves: &Moves, vm: &Rented, to: &Shape, machine: Option<&Machine>) -> String {
    let size = sizes::reason(moves.state, vm.vm, to);
    let place = match machine {
        None => "an own host has enough free capacity",
        Some(it) if it.is_paid => "a commitment pays for it",
        Some(_) if is_move(vm, machine) => {
            "the cheapest region that its rules and the limits allow"
        }
        Some(_) => return size.unwrap_or_else(|| "the cheapest machine type that fits".to_owned()),
    };
    size.map_or_else(|| place.to_owned(), |size| format!("{place}; {size}"))
}
