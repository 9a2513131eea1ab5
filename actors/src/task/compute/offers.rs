//! Reads the machine types and prices of the regions whose zones this node drives, once a day, and when an admin
//! updates the provider.
//!
//! The cost limits of VMs are checked against these prices, so a large change is accepted only after an admin confirms
//! it.

use std::{collections::BTreeMap, sync::Arc, time::Duration};

use domain::{
    Revision, State,
    cost::{Extra, Tariff},
    envelope::Command,
    host::Host,
    id::ProviderId,
    limit,
    provider::{Provider, ProviderCommand},
    region::{Offer, Region},
    rental::{format_micros, format_per_hour},
};
use drivers::{DriverError, PriceReading};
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

/// A reading that was held back as suspicious.
#[derive(Clone, Debug, PartialEq, Eq)]
struct Doubt {
    reason: String,
    /// An update of the provider after this entry confirms the reading.
    since: Revision,
}

impl Doubt {
    /// The doubt that is recorded for a region, possibly by another node.
    fn recorded(region: &Region) -> Option<Doubt> {
        Some(Doubt { reason: region.doubt.clone()?, since: region.revision })
    }

    /// Returns the doubt about a reading that is suspicious for `reason`, or `None` if an admin has confirmed it. A
    /// confirmation holds only for the reason that the admin was shown.
    fn about(reason: String, old: Option<&Doubt>, basis: &Basis) -> Option<Doubt> {
        match old.filter(|old| old.reason == reason) {
            Some(old) if basis.updated > old.since => None,
            Some(old) => Some(old.clone()),
            None => Some(Doubt { reason, since: basis.updated }),
        }
    }
}

/// The parts of the state whose change makes a reading due.
#[derive(Clone, Copy, Debug)]
struct Basis {
    /// The provider's last update by an admin.
    updated: Revision,
    /// The cluster's clock.
    wall_ms: u64,
}

impl Basis {
    fn of(state: &State, provider: &Provider) -> Basis {
        Basis { updated: provider.updated, wall_ms: state.last_wall_ms }
    }

    fn is_outdated_by(&self, now: &Basis) -> bool {
        let has_aged = self.wall_ms.abs_diff(now.wall_ms) >= INTERVAL_MS;
        has_aged || self.updated != now.updated
    }
}

/// The result of a region's last reading.
struct Reading {
    /// When the next one is due at the latest.
    next_at: Instant,
    basis: Basis,
    /// Kept here too, because a recorded failure changes the region's revision.
    doubt: Option<Doubt>,
}

#[derive(Default)]
pub(crate) struct Offers {
    readings: BTreeMap<RegionKey, Reading>,
    /// Readings in progress.
    tasks: TaskSet<RegionKey, Reading>,
}

impl PeriodicTask for Offers {
    const NAME: &str = "offers";
    const EVERY: Duration = Duration::from_secs(1);
    const OWN_THREAD: bool = false;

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
            let Some(provider) = state.providers.get(&key.0).cloned() else { continue };
            let (basis, last) = (Basis::of(&state, &provider), self.readings.get(&key));
            let is_current = |last: &Reading| {
                Instant::now() < last.next_at && !last.basis.is_outdated_by(&basis)
            };
            if last.is_some_and(is_current) {
                continue;
            }
            let doubt = match last {
                Some(last) => last.doubt.clone(),
                None => state.regions.get(&key).and_then(|region| Doubt::recorded(region)),
            };
            let (store, state, region) = (store.clone(), state.clone(), key.1.clone());
            self.tasks.spawn(key, async move {
                let mut reader = Reader { store: &store, state: &state, provider, region, doubt };
                let delay = reader.read(&local).await;
                Reading { next_at: Instant::now() + delay, basis, doubt: reader.doubt }
            });
        }
    }
}

/// A reading in progress.
struct Reader<'a> {
    store: &'a Store,
    state: &'a State,
    provider: Arc<Provider>,
    region: String,
    doubt: Option<Doubt>,
}

impl Reader<'_> {
    /// Reads the region's prices, and proposes them if they have changed. Returns the delay until the next reading.
    async fn read(&mut self, local: &LocalHost) -> Duration {
        let Some(market) = local.driver.market() else { return INTERVAL };
        let (state, provider, region) = (self.state, self.provider.id, self.region.clone());
        let old = state.regions.get(&(provider, region.clone()));
        let PriceReading { offers, tariff, priced_wall_ms } =
            match with_timeout(market.offers()).await {
                Ok(reading) => recordable(reading),
                Err(error) => return self.report_failure(old, error).await,
            };
        // Unchanged prices with a newer date are recorded once a day at most, even if the zone moves to another node.
        let is_same = |old: &Arc<Region>| {
            (old.offers == offers && old.tariff == tariff)
                && priced_wall_ms < old.priced_wall_ms + INTERVAL_MS
                && (old.failure.is_none() && old.doubt.is_none())
        };
        if old.is_some_and(is_same) {
            self.doubt = None;
            return INTERVAL;
        }
        let reason = old.and_then(|old| {
            suspicious_change(&old.offers, &offers)
                .or_else(|| suspicious_tariff(&old.tariff, &tariff))
        });
        let basis = Basis::of(state, &self.provider);
        if let Some(doubt) = reason.and_then(|it| Doubt::about(it, self.doubt.as_ref(), &basis)) {
            return self.hold_back(old, doubt).await;
        }
        let has_spot = offers.iter().any(|offer| offer.spot_price_micros_per_hour > 0);
        let lost_spot = !has_spot && old.is_some_and(|old| old.has_spot());
        let command = ProviderCommand::Offers { provider, region, offers, priced_wall_ms, tariff };
        if !self.propose(command).await {
            return RETRY_DELAY;
        }
        self.doubt = None;
        if lost_spot { SPOT_RETRY_DELAY } else { INTERVAL }
    }

    async fn report_failure(&self, old: Option<&Arc<Region>>, error: DriverError) -> Duration {
        let (provider, region) = (self.provider.id, self.region.clone());
        tracing::warn!(provider = %self.provider.name, region, %error, "cannot read the region's machine types; retrying");
        // The first reason is kept: a provider words it differently each time.
        if old.is_none_or(|old| old.failure.is_none()) {
            let reason = error.message;
            self.propose(ProviderCommand::OffersFailed { provider, region, reason }).await;
        }
        RETRY_DELAY
    }

    async fn hold_back(&mut self, old: Option<&Arc<Region>>, doubt: Doubt) -> Duration {
        let (provider, region, reason) =
            (self.provider.id, self.region.clone(), doubt.reason.clone());
        let name = &self.provider.name;
        tracing::warn!(provider = %name, region, why = reason, "the region's machine types or prices have changed a lot; keeping the old ones. If the change is right, accept it with `novacron provider update {name}`");
        self.doubt = Some(doubt);
        // Recording it again would cancel a confirmation that is made meanwhile.
        let is_recorded =
            old.is_some_and(|old| old.doubt.as_ref() == Some(&reason) && old.failure.is_none());
        if is_recorded {
            return INTERVAL;
        }
        let command = ProviderCommand::OffersDoubted { provider, region, reason };
        if self.propose(command).await { INTERVAL } else { RETRY_DELAY }
    }

    /// Returns whether the command was accepted.
    async fn propose(&self, command: ProviderCommand) -> bool {
        let result = self.store.propose_as_node(Command::Provider(command)).await;
        if let Err(error) = &result {
            tracing::debug!(provider = %self.provider.name, %error, "cannot record the reading of machine types");
        }
        result.is_ok()
    }
}

/// Sorts a reading, and reduces it to what the state can hold.
fn recordable(mut reading: PriceReading) -> PriceReading {
    let offers = &mut reading.offers;
    // The cheapest are kept if there are more than a region may have.
    offers.sort_unstable_by_key(|offer| (offer.price_micros_per_hour == 0, offer.clone()));
    offers.truncate(limit::OFFERS_MAX);
    offers.sort_unstable();
    reading
}

/// Whether a price has more than doubled or halved.
const fn is_far(before: u64, now: u64) -> bool {
    now > before.saturating_mul(2) || before > now.saturating_mul(2)
}

/// Returns why a new tariff needs confirmation, if it does. A price that was 0 may become anything.
fn suspicious_tariff(old: &Tariff, new: &Tariff) -> Option<String> {
    Extra::ALL.into_iter().find_map(|extra| {
        let (before, now) = (old.list_price(extra), new.list_price(extra));
        let item = match extra {
            Extra::Disk => "a GiB of disk for a month",
            Extra::Address => "an address for an hour",
            Extra::Egress => "a GiB of egress",
        };
        (before > 0 && is_far(before, now)).then(|| {
            format!("{item} costs {} instead of {}", format_micros(now), format_micros(before))
        })
    })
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
        is_far(*before, *now).then(|| {
            format!(
                "{machine} costs {} instead of {}",
                format_per_hour(*now),
                format_per_hour(*before)
            )
        })
    })
}

#[cfg(test)]
mod tests;
