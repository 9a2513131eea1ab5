//! Applies changed prices to the machines that are already rented.

use std::sync::Arc;

use crate::{
    Draft, Feature, State,
    host::Host,
    id::ProviderId,
    instance::Instance,
    reconcile::Recheck,
    rental::{Rental, Spend},
};

/// A price that changes by more than this factor is taken for a typing error. It must not reach bills, which cannot be
/// corrected.
const FACTOR_MAX: u64 = 100;
/// Prices below this are the placeholders of clouds without prices, millionths per hour. An admin's first real price
/// replaces them, if it is at most `FIRST_PRICE_DOLLARS_MAX` an hour.
const NOMINAL_MICROS: u64 = 1_000;
const FIRST_PRICE_DOLLARS_MAX: u64 = 100;

/// Updates the rentals and charges in one region of a provider, or in all. This may exceed limits and budgets; nothing
/// more is rented then.
pub(crate) fn reprice(draft: &mut Draft, provider: ProviderId, region: Option<&str>) {
    if !draft.state().has(Feature::Costs) {
        return;
    }
    let is_in_region = |host: &&Arc<Host>| {
        host.zone().is_some_and(|zone| region.is_none_or(|region| region == zone.region))
    };
    let zones: Vec<_> = draft.state().zones_of(provider).filter(is_in_region).cloned().collect();
    for zone in zones {
        for instance in draft.state().instances_on(zone.id).cloned().collect::<Vec<_>>() {
            let Some(old) = &instance.rental else { continue };
            let new = repriced(draft.state(), &zone, &instance, old);
            if new != **old {
                draft.put(Instance { rental: Some(Arc::new(new)), ..Instance::clone(&instance) });
            }
            draft.recheck(Recheck::Charges(instance.vm));
        }
    }
}

/// Returns the rental at today's prices. A machine type that no longer has a price keeps its last one.
fn repriced(state: &State, host: &Host, instance: &Instance, old: &Rental) -> Rental {
    let price = |machine_type: &str, old_price| {
        price_of_existing(state, host, machine_type, old.spot.is_some(), old_price)
    };
    let spend_until_start = old.spend_until_start.map(|spend| match &instance.machine {
        Some(record) => {
            let price_micros_per_hour = price(&record.machine_type, spend.price_micros_per_hour);
            Spend { price_micros_per_hour, ..spend }
        }
        None => spend,
    });
    let price_micros_per_hour = price(&old.machine_type, old.price_micros_per_hour);
    Rental { price_micros_per_hour, spend_until_start, ..old.clone() }
}

/// Today's hourly price of a machine that has cost `old_price` so far.
pub(crate) fn price_of_existing(
    state: &State,
    host: &Host,
    machine_type: &str,
    is_spot: bool,
    old_price: u64,
) -> u64 {
    let new_price = current_price(state, host, machine_type, is_spot);
    new_price.filter(|new| is_plausible(state, old_price, *new)).unwrap_or(old_price)
}

/// The price that applies to an existing machine. `None`: it keeps the one that it has.
fn current_price(state: &State, host: &Host, machine_type: &str, is_spot: bool) -> Option<u64> {
    let zone = host.zone()?;
    let prices = &state.providers.get(&zone.provider)?.prices;
    if state.tariff_of(zone).keeps_price {
        // An admin's price is the only way to correct what such a machine costs.
        return prices.overrides.get(&zone.region)?.get(machine_type).copied();
    }
    let (on_demand, offer) = state.matching_offer(host, machine_type)?;
    let price = if is_spot { prices.spot_price(offer, &state.currency()) } else { on_demand };
    (price > 0).then_some(price)
}

fn is_plausible(state: &State, old: u64, new: u64) -> bool {
    if old < NOMINAL_MICROS {
        return new <= state.currency().convert_dollars(FIRST_PRICE_DOLLARS_MAX * 1_000_000);
    }
    (old / FACTOR_MAX..=old.saturating_mul(FACTOR_MAX)).contains(&new)
}
