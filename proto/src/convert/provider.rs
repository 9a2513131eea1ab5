//! Providers, and what they offer.

use std::{collections::BTreeSet, sync::Arc};

use domain::{
    State,
    cost::{Extra, Payer, StoppedBilling},
    host::{Capability, Host},
    id::ProviderId,
    provider::{Currency, Provider},
    region::{self, Region},
    rejected::Rejected,
};

use super::{cost, format_time, invalid};
use crate::v1;

/// A provider as the API shows it, with what is rented there.
#[must_use]
pub fn provider(state: &State, provider: &Provider) -> v1::Provider {
    let zones = state.zones_of(provider.id).filter_map(|host| host.zone());
    let (status, message) = status_and_remedy(state, provider);
    let spend = state.provider_spend(provider.id);
    v1::Provider {
        id: provider.id.to_string(),
        name: provider.name.to_string(),
        kind: provider.kind.to_string(),
        endpoint: provider.endpoint.clone(),
        account: provider.account.clone(),
        status: status.to_owned(),
        message,
        vcpus_max: provider.limit.vcpus,
        price_max_micros_per_hour: provider.limit.price_micros_per_hour,
        vcpus: spend.vcpus,
        price_micros_per_hour: spend.price_micros_per_hour,
        cost_micros_per_hour: state.provider_micros_per_hour(provider.id),
        machines: u32::try_from(machine_count(state, provider)).unwrap_or(u32::MAX),
        foreign: zones.map(|zone| zone.foreign).sum(),
        zones: state.zones_of(provider.id).filter_map(|host| zone(state, provider, host)).collect(),
        images: images(state, provider),
        etag: provider.revision.as_u64(),
        trusts_hosts: provider.trusts_hosts,
        price_percent: provider.prices.percent,
        prices: prices(provider),
        credentials_at: format_time(provider.credentials_wall_ms),
        currency: state.currency().code.clone(),
        budget: Some(cost::budget(state, &Payer::Provider(provider.name.clone()))),
        tariffs: tariffs(state, provider),
        options: provider.options.clone().into_iter().collect(),
        regions: regions(state, provider.id).into_iter().collect(),
    }
}

/// The regions in which a provider has zones.
#[must_use]
pub fn regions(state: &State, provider: ProviderId) -> BTreeSet<String> {
    let zones = state.zones_of(provider).filter_map(|host| host.zone());
    zones.map(|zone| zone.region.clone()).collect()
}

/// The tariffs of a provider's regions.
fn tariffs(state: &State, provider: &Provider) -> Vec<v1::Tariff> {
    let currency = state.currency();
    let tariff = |region: &Arc<Region>| {
        let price = |extra| provider.prices.extra_price(extra, &region.tariff, &currency);
        let stopped = match region.tariff.stopped {
            StoppedBilling::Billed => "billed",
            StoppedBilling::Free => "free",
            StoppedBilling::FreeAfterStop => "free_after_stop",
        };
        v1::Tariff {
            region: region.name.clone(),
            disk_micros_per_gib_month: price(Extra::Disk),
            address_micros_per_hour: price(Extra::Address),
            egress_micros_per_gib: price(Extra::Egress),
            stopped: stopped.to_owned(),
            keeps_price: region.tariff.keeps_price,
            corrected: provider.prices.extras.keys().map(|it| it.as_str().to_owned()).collect(),
            doubt: region.doubt.clone().unwrap_or_default(),
        }
    };
    state.regions.values().filter(|region| region.provider == provider.id).map(tariff).collect()
}

/// Reads the name of something that has a price besides the machine.
///
/// # Errors
/// If it is unknown; reported for the field `extra`.
pub fn read_extra(text: &str) -> Result<Extra, Rejected> {
    let found = Extra::ALL.into_iter().find(|extra| extra.as_str() == text);
    found.ok_or_else(|| invalid("extra", "use disk, address or egress"))
}

/// How many machines are rented from a provider.
#[must_use]
pub fn machine_count(state: &State, provider: &Provider) -> usize {
    let instances = state.zones_of(provider.id).flat_map(|host| state.instances_on(host.id));
    instances.filter(|instance| instance.rental.is_some()).count()
}

fn prices(provider: &Provider) -> Vec<v1::CorrectedPrice> {
    let regions = provider.prices.overrides.iter();
    let all =
        regions.flat_map(|(region, type_prices)| type_prices.iter().map(move |it| (region, it)));
    let prices = all.map(|(region, (machine_type, price))| v1::CorrectedPrice {
        region: region.clone(),
        machine: machine_type.clone(),
        price_micros_per_hour: *price,
    });
    prices.collect()
}

/// A provider's status, and the remedy if it is not `ready`.
#[must_use]
pub fn status_and_remedy(state: &State, provider: &Provider) -> (&'static str, String) {
    let name = &provider.name;
    if provider.is_on_hold(state) {
        let message = format!(
            "the cluster was recovered or restored; make sure that no other cluster uses the account, then run \
             `novacron provider confirm {name}`"
        );
        return ("on_hold", message);
    }
    match &provider.refusal {
        Some(reason) => {
            let remedy = format!("`novacron provider update {name} --credentials FILE`");
            let message = format!(
                "the provider refuses the credentials: {reason}; they are tried again from time to time. Replace them with {remedy}"
            );
            ("refused", message)
        }
        None => ("ready", String::new()),
    }
}

fn zone(state: &State, provider: &Provider, host: &Host) -> Option<v1::Zone> {
    let zone = host.zone()?;
    let region = state.regions.get(&(zone.provider, zone.region.clone()));
    let currency = state.currency();
    let price = |offer| provider.prices.on_demand_price(&zone.region, offer, &currency);
    let priced_types =
        region.map_or(0, |region| region.offers.iter().filter(|it| price(it) > 0).count());
    let spot_types = region.map_or(0, |region| {
        region.offers.iter().filter(|offer| offer.spot_price_micros_per_hour > 0).count()
    });
    let closed =
        zone.backoffs.keys().filter(|machine_type| zone.is_backing_off(machine_type, state.now_ms));
    let no_price_reason =
        || (priced_types == 0).then(|| "no machine type has a known price".to_owned());
    let offers_failure = region.and_then(|region| region.failure.clone().or_else(no_price_reason));
    let lacks = Capability::ALL.into_iter().filter(|it| !host.supports(*it));
    Some(v1::Zone {
        host: host.name.to_string(),
        region: zone.region.clone(),
        zone: zone.zone.clone(),
        status: host.status.as_str().to_owned(),
        machine_types: u32::try_from(priced_types).unwrap_or(u32::MAX),
        priced_at: format_time(region.map_or(0, |region| region.priced_wall_ms)),
        closed: closed.cloned().collect(),
        lacks: lacks.map(|it| it.as_str().to_owned()).collect(),
        spot_types: u32::try_from(spot_types).unwrap_or(u32::MAX),
        refusal: zone.refusal(state.now_ms).unwrap_or_default().to_owned(),
        offers_failure: offers_failure.unwrap_or_default(),
    })
}

/// The images that a provider has names for.
#[must_use]
pub fn images(state: &State, provider: &Provider) -> Vec<v1::MappedImage> {
    let all = provider.images.iter();
    let all = all.flat_map(|(region, images)| images.iter().map(move |image| (region, image)));
    let known = all.filter_map(|(region, (image, remote_name))| {
        Some(v1::MappedImage {
            image: state.images.get(image)?.name.to_string(),
            region: region.clone(),
            called: remote_name.clone(),
            provider: provider.name.to_string(),
        })
    });
    known.collect()
}

/// A machine type of a region of a provider as the API shows it.
#[must_use]
pub fn offer(
    provider: &Provider,
    region: &str,
    offer: &region::Offer,
    currency: &Currency,
) -> v1::Offer {
    v1::Offer {
        region: region.to_owned(),
        machine: offer.machine_type.clone(),
        vcpus: offer.vcpus,
        memory_mib: offer.memory_mib,
        price_micros_per_hour: provider.prices.on_demand_price(region, offer, currency),
        shared: offer.shared_cpu,
        arm: offer.arm,
        spot_price_micros_per_hour: provider.prices.spot_price(offer, currency),
    }
}

/// The cluster's currency as the API shows it.
#[must_use]
pub fn currency(currency: &Currency) -> v1::Currency {
    v1::Currency {
        code: currency.code.clone(),
        dollar_micros: currency.dollar_micros,
        rated_at: format_time(currency.rated_wall_ms),
    }
}
