//! Reads the machine types and prices of the regions whose zones this node drives, once a day.
//!
//! The cost limits of VMs are checked against these prices, so a large change is accepted only after an admin confirms
//! it.

use std::{collections::BTreeMap, sync::Arc, time::Duration};

use domain::{
    Feature, Revision, State,
    envelope::Command,
    host::Host,
    id::ProviderId,
    limit,
    provider::ProviderCommand,
    region::{Offer, Region},
    rental::format_per_hour,
};
use raft_store::Store;
use tokio::time::Instant;

use crate::{
    context::{LocalHost, NodeContext},
    host::{host_guard, with_timeout},
    periodic::PeriodicTask,
    task_set::TaskSet,
};

/// Interval between readings of a region. `RETRY_DELAY` is the delay after a failure.
const INTERVAL: Duration = Duration::from_millis(INTERVAL_MS);
const INTERVAL_MS: u64 = 24 * 3_600_000;
const RETRY_DELAY: Duration = Duration::from_secs(60);
/// Delay after a reading in which the spot prices disappeared. Drivers leave them out if they cannot read them.
const SPOT_RETRY_DELAY: Duration = Duration::from_secs(600);

/// A region of a provider.
type RegionKey = (ProviderId, String);

/// The result of a region's last reading.
struct Reading {
    /// When the next one is due.
    next_at: Instant,
    /// If the reading was held back as suspicious: the revision of the provider's last update. Another update confirms
    /// it.
    held_back_at: Option<Revision>,
}

#[derive(Default)]
pub(super) struct Offers {
    readings: BTreeMap<RegionKey, Reading>,
    /// Readings in progress.
    tasks: TaskSet<RegionKey, Reading>,
}

impl PeriodicTask for Offers {
    const NAME: &str = "offers";
    const EVERY: Duration = Duration::from_secs(10);

    async fn run(&mut self, context: &NodeContext) {
        let (store, state) = (&context.store, context.store.view().state.clone());
        // Query each region through one of its zones.
        let mut regions: BTreeMap<RegionKey, Arc<LocalHost>> = BTreeMap::new();
        for local in context.zones.all() {
            let host = host_guard::host_if_leased(store, &state, &local);
            if let Some(zone) = host.and_then(Host::zone) {
                regions.entry((zone.provider, zone.region.clone())).or_insert(local);
            }
        }
        self.readings.extend(self.tasks.finished().await);
        self.readings.retain(|key, _| regions.contains_key(key));
        for (key, local) in regions {
            let is_confirmed = match self.readings.get(&key) {
                Some(last) if was_updated(&state, key.0, last.held_back_at) => true,
                Some(last) if Instant::now() < last.next_at => continue,
                Some(_) | None => false,
            };
            let (store, state, region) = (store.clone(), state.clone(), key.clone());
            let reading = async move { read(&store, &state, &region, &local, is_confirmed).await };
            self.tasks.spawn(key, reading);
        }
    }
}

/// Whether an admin has updated the provider since a reading was held back.
fn was_updated(state: &State, provider: ProviderId, held_back_at: Option<Revision>) -> bool {
    let row = state.providers.get(&provider);
    row.zip(held_back_at).is_some_and(|(row, held_back_at)| row.updated != held_back_at)
}

/// Reads a region's offers, and proposes them if they have changed.
async fn read(
    store: &Store,
    state: &State,
    (provider, region): &RegionKey,
    local: &LocalHost,
    is_confirmed: bool,
) -> Reading {
    let retry_after = |after| Reading { next_at: Instant::now() + after, held_back_at: None };
    let Some(row) = state.providers.get(provider) else { return retry_after(RETRY_DELAY) };
    let Some(market) = local.driver.market() else { return retry_after(INTERVAL) };
    let old = state.regions.get(&(*provider, region.clone()));
    let (mut offers, priced_wall_ms) = match with_timeout(market.offers()).await {
        Ok(read) => read,
        Err(error) => {
            tracing::warn!(provider = %row.name, region, %error, "cannot read the region's machine types; retrying");
            // The first reason is kept: a provider words it differently each time.
            if state.has(Feature::OfferFailures) && old.is_none_or(|old| old.failure.is_none()) {
                let (provider, region, reason) = (*provider, region.clone(), error.message);
                let command = ProviderCommand::OffersFailed { provider, region, reason };
                if let Err(error) = store.propose_as_node(Command::Provider(command)).await {
                    tracing::debug!(provider = %row.name, %error, "cannot record the failure to read machine types");
                }
            }
            return retry_after(RETRY_DELAY);
        }
    };
    if !state.has(Feature::OfferDisks) {
        offers.iter_mut().for_each(|offer| offer.disk_mib = 0);
    }
    // The cheapest are kept if there are more than a region may have.
    offers.sort_unstable_by_key(|offer| (offer.price_micros_per_hour == 0, offer.clone()));
    offers.truncate(limit::OFFERS_MAX);
    offers.sort_unstable();
    // Unchanged prices with a newer date are recorded once a day at most, even if the zone moves to another node.
    let is_same = |old: &Arc<Region>| {
        old.offers == offers
            && priced_wall_ms < old.priced_wall_ms + INTERVAL_MS
            && old.failure.is_none()
    };
    if old.is_some_and(is_same) {
        return retry_after(INTERVAL);
    }
    if !is_confirmed
        && let Some(reason) = old.and_then(|old| suspicious_change(&old.offers, &offers))
    {
        tracing::warn!(provider = %row.name, region, why = reason, "the region's machine types or prices have changed a lot; keeping the old ones. If the change is right, accept it with `novacron provider update {}`", row.name);
        return Reading { held_back_at: Some(row.updated), ..retry_after(INTERVAL) };
    }
    let has_spot = offers.iter().any(|offer| offer.spot_price_micros_per_hour > 0);
    let lost_spot = !has_spot && old.is_some_and(|old| old.has_spot());
    let (provider, region) = (*provider, region.clone());
    let command = ProviderCommand::Offers { provider, region, offers, priced_wall_ms };
    match store.propose_as_node(Command::Provider(command)).await {
        Ok(_) => retry_after(if lost_spot { SPOT_RETRY_DELAY } else { INTERVAL }),
        Err(error) => {
            tracing::debug!(provider = %row.name, %error, "cannot record the machine types");
            retry_after(RETRY_DELAY)
        }
    }
}

/// Returns why new offers need confirmation, if they do: a fifth of the priced machine types has disappeared, or a
/// price has more than doubled or halved.
fn suspicious_change(old: &[Offer], new: &[Offer]) -> Option<String> {
    let prices = |offers: &[Offer]| -> BTreeMap<String, u64> {
        let priced = offers.iter().filter(|offer| offer.price_micros_per_hour > 0);
        priced.map(|offer| (offer.machine_type.clone(), offer.price_micros_per_hour)).collect()
    };
    let (old, new) = (prices(old), prices(new));
    let gone = old.keys().filter(|machine| !new.contains_key(*machine)).count();
    if gone > 0 && 5 * gone >= old.len() {
        return Some(format!("{gone} of {} machine types are gone or have no price", old.len()));
    }
    old.iter().find_map(|(machine, before)| {
        let now = new.get(machine)?;
        let is_far = *now > before.saturating_mul(2) || *before > now.saturating_mul(2);
        is_far.then(|| {
            format!(
                "{machine} costs {} instead of {}",
                format_per_hour(*now),
                format_per_hour(*before)
            )
        })
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Returns numbered machine types with these prices.
    fn offers(prices: &[u64]) -> Vec<Offer> {
        let offer = |(number, price): (usize, &u64)| Offer {
            price_micros_per_hour: *price,
            machine_type: format!("m{number}"),
            vcpus: 1,
            memory_mib: 1_024,
            shared_cpu: false,
            arm: false,
            spot_price_micros_per_hour: 0,
            disk_mib: 0,
        };
        prices.iter().enumerate().map(offer).collect()
    }

    #[test]
    fn only_small_changes_are_accepted_without_confirmation() {
        let check = |old: &[u64], new: &[u64], held_back_at: Option<&str>| {
            let found = suspicious_change(&offers(old), &offers(new));
            assert_eq!(found.as_deref(), held_back_at, "{old:?} to {new:?}");
        };
        check(&[], &[5], None);
        check(&[10, 10], &[20, 5], None);
        check(&[10, 10], &[10, 10, 99], None);
        check(&[1_000_000, 10], &[2_000_001, 10], Some("m0 costs 2.000001/h instead of 1.00/h"));
        check(&[500_000], &[200_000], Some("m0 costs 0.20/h instead of 0.50/h"));
        check(&[10; 6], &[10; 5], None);
        check(&[10; 5], &[10; 4], Some("1 of 5 machine types are gone or have no price"));
        check(
            &[10; 5],
            &[10, 10, 10, 10, 0],
            Some("1 of 5 machine types are gone or have no price"),
        );
        // A type without a price could not be rented before either.
        check(&[0, 10], &[10, 10], None);
        check(&[0, 0, 0], &[], None);
        check(&[10, 20], &[], Some("2 of 2 machine types are gone or have no price"));
    }
}
