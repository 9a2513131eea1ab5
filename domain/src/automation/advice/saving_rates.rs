//! Keeps the two prices of each saving current. The price after a change is the sum of the VM's charges, and changes in
//! the same entries. So downtime and the overlap of two machines count exactly as they do in bills.

use std::collections::BTreeMap;

use super::{
    Advice, AdviceChange, AdviceStatus, AdviceSubject, Baseline, HostGoal, Saving, SavingEnd,
    change::describe_shapes, saving::saturate,
};
use crate::{
    Draft, Revision, State,
    cost::{self, Source},
    id::{HostId, ProviderId, VmId},
    instance::Instance,
    limit,
    provider::StoppedBilling,
    reconcile::Recheck,
    vm::Vm,
};

fn new_saving(state: &State, advice: &Advice, source: Source, region: String) -> Saving {
    Saving {
        advice: advice.id,
        subject: advice.proposal.change.subject(),
        project: advice.project.clone(),
        name: advice.name.clone(),
        change: advice.proposal.change.describe(state),
        source,
        region,
        baseline: None,
        before_micros_per_hour: 0,
        after_micros_per_hour: 0,
        settled_micros: BTreeMap::new(),
        since_wall_ms: state.last_wall_ms,
        started_wall_ms: state.last_wall_ms,
        end: None,
        revision: Revision::ZERO,
    }
}

/// Opens the saving of a rented VM whose change begins, unless it has one.
pub(super) fn open_for_vm(draft: &mut Draft, advice: &Advice) {
    if let Some(row) = first_saving(draft.state(), advice) {
        draft.recheck(Recheck::Saving(row.subject));
        draft.put(row);
    }
}

fn first_saving(state: &State, advice: &Advice) -> Option<Saving> {
    let AdviceChange::Vm { vm, from, .. } = &advice.proposal.change else { return None };
    let vm = state.vms.get(vm).filter(|vm| state.saving_of(AdviceSubject::Vm(vm.id)).is_none())?;
    let (instance, account) = (state.instance_of(vm.id)?, &state.charge_of(vm.id)?.account);
    let baseline = Some(Baseline {
        from: from.clone(),
        to: from.clone(),
        machine_micros_per_hour: instance.rental.as_ref()?.price_micros_per_hour,
        was_committed: is_committed(state, vm, instance),
    });
    Some(Saving {
        baseline,
        ..new_saving(state, advice, account.source.clone(), account.region.clone())
    })
}

/// Records that advice was applied or undone completely.
pub(super) fn record_change(draft: &mut Draft, advice: &Advice) {
    if let Some(row) = after_change(draft.state(), advice) {
        draft.put(row);
    }
}

fn after_change(state: &State, advice: &Advice) -> Option<Saving> {
    let open = state.saving_of(advice.proposal.change.subject());
    match advice.proposal.change {
        AdviceChange::Vm { vm, ref from, ref to }
        | AdviceChange::Migrate { vm, ref from, ref to } => {
            // A size that a user has chosen meanwhile ends the saving.
            let target = if advice.status == AdviceStatus::Undoing { from } else { to };
            let vm = state.vms.get(&vm).filter(|vm| target.is_size_of(vm))?;
            let mut row = Saving::clone(open?);
            let baseline = row.baseline.as_mut()?;
            baseline.to = state.shape_of(vm)?;
            if baseline.to != baseline.from {
                row.change = describe_shapes(state, &baseline.from, &baseline.to);
            }
            Some(row)
        }
        AdviceChange::Host { host, goal, .. } => {
            let region = state.hosts.get(&host)?.label("region").unwrap_or_default().to_owned();
            (goal == HostGoal::Sleep && advice.status == AdviceStatus::Applying && open.is_none())
                .then(|| new_saving(state, advice, Source::OwnHosts, region))
        }
    }
}

/// Settles a saving whose prices have changed, or that has ended.
pub(crate) fn reconcile_saving(draft: &mut Draft, subject: AdviceSubject) {
    let state = draft.state();
    let Some(old) = state.saving_of(subject) else { return };
    let prices = match (subject, &old.baseline) {
        _ if old.expires_wall_ms() <= state.last_wall_ms => Err(SavingEnd::Expired),
        (AdviceSubject::Vm(vm), Some(baseline)) => vm_prices(state, vm, baseline),
        (AdviceSubject::Vm(_), None) => Err(SavingEnd::Changed),
        (AdviceSubject::Host(host), _) => host_prices(state, host),
    };
    if prices == Ok((old.before_micros_per_hour, old.after_micros_per_hour)) {
        return;
    }
    let mut row = old.settled(state.last_wall_ms);
    match prices {
        Ok(prices) => (row.before_micros_per_hour, row.after_micros_per_hour) = prices,
        Err(end) => row.end = Some(end),
    }
    draft.put(row);
}

fn host_prices(state: &State, id: HostId) -> Result<(u64, u64), SavingEnd> {
    if !state.hosts.get(&id).ok_or(SavingEnd::Deleted)?.is_asleep() {
        return Err(SavingEnd::Woken);
    }
    let price = state.host_prices.get(&id);
    Ok((price.map_or(0, |price| price.power_micros_per_hour(state.power_micros_per_kwh())), 0))
}

/// The hourly prices of a VM without and with advice.
fn vm_prices(state: &State, id: VmId, baseline: &Baseline) -> Result<(u64, u64), SavingEnd> {
    let zone = state.hosts.get(&baseline.from.host).and_then(|host| host.zone());
    let (vm, zone) = state.vms.get(&id).zip(zone).ok_or(SavingEnd::Deleted)?;
    let (active, secondary) = (state.instance_of(id), state.secondary_of(id));
    let is_changing =
        secondary.is_some() || state.running_advice_about(AdviceSubject::Vm(id)).is_some();
    if !is_changing && !state.shape_of(vm).is_some_and(|now| now.matches(&baseline.to)) {
        return Err(if vm.deleting { SavingEnd::Deleted } else { SavingEnd::Changed });
    }
    if !is_changing && baseline.to == baseline.from {
        return Err(SavingEnd::Undone);
    }
    // Without advice the VM would be stopped too, unless the change itself has stopped it.
    let is_free = !is_changing
        && active.is_some_and(|instance| instance.phase.is_powered_off())
        && match state.tariff_of(zone).stopped {
            StoppedBilling::Billed => false,
            StoppedBilling::Free => true,
            StoppedBilling::FreeAfterStop => cost::was_stopped_by_cluster(vm),
        };
    let committed_type = baseline.from.machine_type.as_ref().filter(|_| baseline.was_committed);
    let is_paid = committed_type.is_some_and(|name| state.commitment_for(zone, name).is_some());
    let machine = if is_free || is_paid { 0 } else { baseline.machine_micros_per_hour };
    let after = active.into_iter().chain(secondary).filter_map(|it| charged(state, vm, it));
    Ok((
        machine.saturating_add(state.extra_prices(vm, zone).total()),
        after.fold(0, u64::saturating_add),
    ))
}

/// The price in an instance's charge, without a machine that a commitment pays for.
fn charged(state: &State, vm: &Vm, instance: &Instance) -> Option<u64> {
    let price = state.charges.get(&(vm.id, instance.id))?.micros_per_hour;
    let extras = state.extra_prices(vm, state.hosts.get(&instance.host)?.zone()?).total();
    Some(if is_committed(state, vm, instance) { price.min(extras) } else { price })
}

fn is_committed(state: &State, vm: &Vm, instance: &Instance) -> bool {
    let zone = state.hosts.get(&instance.host).and_then(|host| host.zone());
    zone.zip(instance.current_rental())
        .is_some_and(|(zone, it)| state.is_committed(vm, zone, &it.machine_type, it.vcpus))
}

/// Rechecks all open savings, after a change that can affect any of them.
pub(crate) fn recheck_savings(draft: &mut Draft) {
    for subject in draft.state().indexes.advice.open_savings.clone().keys() {
        draft.recheck(Recheck::Saving(*subject));
    }
}

/// Applies a provider's new prices to the machines that VMs would have without advice.
pub(crate) fn reprice_savings(draft: &mut Draft, provider: ProviderId, region: Option<&str>) {
    for id in draft.state().indexes.advice.open_savings.clone().values() {
        let state = draft.state();
        let row = state.savings.get(id).filter(|row| region.is_none_or(|it| it == row.region));
        let Some(mut row) = row.map(|row| Saving::clone(row)) else { continue };
        let Some(Baseline { from, machine_micros_per_hour: price, .. }) = &mut row.baseline else {
            continue;
        };
        let host = state.hosts.get(&from.host);
        let host = host.filter(|host| host.zone().is_some_and(|zone| zone.provider == provider));
        let Some((host, machine_type)) = host.zip(from.machine_type.as_ref()) else { continue };
        let new_price = cost::price_of_existing(state, host, machine_type, false, *price);
        draft.recheck(Recheck::Saving(row.subject));
        if std::mem::replace(price, new_price) != new_price {
            draft.put(row);
        }
    }
}

/// Ends the savings that are a year old, and deletes old ended ones; a batch at a time.
pub(super) fn expire(draft: &mut Draft) {
    let (state, now) = (draft.state(), draft.state().last_wall_ms);
    let index = &state.indexes.advice;
    let due =
        index.savings_by_expiry.iter().take_while(|(at, _)| *at <= now).take(limit::BATCH_MAX);
    let due: Vec<_> = due.filter_map(|(_, id)| Some(state.savings.get(id)?.subject)).collect();
    let excess = index.ended_savings.len().saturating_sub(limit::SAVINGS_ENDED_MAX);
    let ended = index.ended_savings.iter().enumerate().take(limit::BATCH_MAX);
    let old =
        ended.take_while(|(n, (at, _))| *n < excess || now.saturating_sub(*at) > limit::SAVING_MS);
    let old: Vec<_> = old.map(|(_, (_, id))| *id).collect();
    due.into_iter().for_each(|subject| draft.recheck(Recheck::Saving(subject)));
    old.into_iter().for_each(|id| draft.delete::<Saving>(id));
}

/// Converts all savings to another currency. The arguments are the price of a US dollar in the old and the new one.
pub(crate) fn convert_savings(draft: &mut Draft, old_dollar_micros: u64, new_dollar_micros: u64) {
    let convert = |micros: i128| {
        saturate(micros * i128::from(new_dollar_micros) / i128::from(old_dollar_micros))
    };
    for row in draft.state().savings.clone().values() {
        let mut row = Saving::clone(row);
        row.settled_micros.values_mut().for_each(|micros| *micros = convert((*micros).into()));
        for price in [&mut row.before_micros_per_hour, &mut row.after_micros_per_hour] {
            *price = convert((*price).into()).unsigned_abs();
        }
        draft.put(row);
    }
}
