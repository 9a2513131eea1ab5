//! Proposes to migrate rented VMs that have data on their disks, to a cheaper region or an own host.

use std::collections::BTreeSet;

use domain::{
    advice::{AdviceSubject, Proposal},
    cost::{HOURS_PER_MONTH, StoppedBilling, format_cents},
    remote::Destination,
};

use super::{
    Plan,
    offers::{Catalogue, Rented},
    rented::{own_host, proposal, saving},
    threshold,
};
use crate::place::moves::Moves;

/// A migration must earn its one-time cost back in this time.
const PAYBACK_MONTHS: u64 = 3;

/// Adds advice for the VMs that have none yet.
pub(super) fn propose(moves: &mut Moves, plan: &mut Plan) {
    let (state, machines) = (moves.state, moves.machines());
    let advised: BTreeSet<_> = plan.proposals.iter().map(|it| it.change.subject()).collect();
    let mut catalogue = Catalogue::of(state);
    let vms = state.vms.values().filter(|vm| vm.spec.rent.is_some() && state.may_migrate_disk(vm));
    for vm in vms.filter(|vm| !advised.contains(&AdviceSubject::Vm(vm.id))) {
        let Some(found) =
            catalogue.rented(moves, vm, true).and_then(|it| best(moves, &it, &machines))
        else {
            continue;
        };
        plan.bounds.total_micros_per_month += found.saves_micros_per_month;
        *plan.bounds.projects.entry(vm.project.clone()).or_default() +=
            found.saves_micros_per_month;
        plan.proposals.push(found);
    }
}

fn best<'a>(moves: &mut Moves<'a>, vm: &Rented<'a>, machines: &[usize]) -> Option<Proposal> {
    let (state, present) = (moves.state, &vm.present);
    let own = own_host(moves, vm, machines).map(|host| (host, None));
    let mut targets =
        own.into_iter().chain(vm.options.iter().map(|(host, machine)| (*host, Some(machine))));
    let (host, machine, estimate) = targets.find_map(|(host, machine)| {
        let estimate =
            state.check_disk_migration(vm.vm.id, &vm.from, &vm.shape(moves, host, machine));
        Some((host, machine, estimate.ok()?))
    })?;
    let is_billed = state.tariff_of(present.zone).stopped == StoppedBilling::Billed;
    let kept = if is_billed { present.cost() } else { present.extras };
    let cost_micros = estimate
        .egress_micros
        .saturating_add(kept.saturating_mul((Destination::DEFAULT_KEEP_S / 3_600).into()));
    if saving(vm, machine)
        <= threshold(present.cost().saturating_mul(HOURS_PER_MONTH)) + cost_micros / PAYBACK_MONTHS
    {
        return None;
    }
    moves.add(vm.mover.as_ref()?, host);
    let (found, gib) = (proposal(moves, vm, host, machine), estimate.disk_mib.div_ceil(1_024));
    let reason = format!(
        "{}; egress for its {gib} GiB costs {}",
        found.reason,
        format_cents(estimate.egress_micros)
    );
    Some(Proposal { cost_micros, reason, ..found })
}
