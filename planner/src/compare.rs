//! Compares the price of a VM on the cluster's own hosts and in every region of every provider.
//!
//! It answers what a VM would cost, not whether it could start now: load, limits and budgets are ignored.

use std::collections::{BTreeMap, BTreeSet};

use domain::{
    State,
    cost::{Extra, HOURS_PER_MONTH},
    host::{COUNTRY_LABEL, Capacity, Host, Zone},
    name::Name,
    provider::Provider,
    region::Offer,
    vm::{PlacementRules, VmSpec, demand_refusal},
};

/// The VM to price.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Query {
    /// At least this many virtual CPUs.
    pub vcpus: u32,
    /// At least this much memory, MiB.
    pub memory_mib: u32,
    /// Size of the root disk, MiB. 0: the usual size at each provider.
    pub disk_mib: u32,
    /// Only its rules for countries, agreements and round trips apply.
    pub rules: PlacementRules,
    /// Whether machine types with shared CPUs count.
    pub allow_shared_cpu: bool,
    /// Whether to use the prices of spot machines.
    pub spot: bool,
    /// Traffic to the internet in a month, GiB.
    pub egress_gib: u32,
}

/// The price of a VM in one place. Prices are millionths of the cluster's currency per hour.
#[derive(Clone, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub struct Quote {
    /// The provider's name; empty for own hosts.
    pub provider: String,
    /// The provider's region, or the label `region` of own hosts.
    pub region: String,
    /// The names of the own hosts that have this price, region and country.
    pub hosts: Vec<String>,
    /// The label `country`; empty if it is not set.
    pub country: String,
    /// The cheapest machine type that is large enough; empty for own hosts.
    pub machine: String,
    /// The CPUs of that type, or those of the query on own hosts.
    pub vcpus: u32,
    /// The memory of that type, or that of the query on own hosts, MiB.
    pub memory_mib: u32,
    /// The machine, or the share of an own host.
    pub machine_micros_per_hour: u64,
    /// The root disk.
    pub disk_micros_per_hour: u64,
    /// The public address.
    pub address_micros_per_hour: u64,
    /// The month's traffic, spread over its hours.
    pub egress_micros_per_hour: u64,
    /// The sum of these four.
    pub micros_per_hour: u64,
}

/// The result of [`compare`].
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Comparison {
    /// The cheapest first. A region whose zones are in several countries has a quote for each.
    pub quotes: Vec<Quote>,
    /// The own hosts and regions without a quote, by name: `hetzner/eu-central: without known prices`.
    pub omitted: Vec<String>,
}

/// Prices a VM everywhere.
#[must_use]
pub fn compare(state: &State, query: &Query) -> Comparison {
    let sized = VmSpec::new(Name::default_project(), query.vcpus, query.memory_mib);
    let spec = VmSpec { root_disk_mib: query.disk_mib, ..sized };
    let mut hosts_by_quote: BTreeMap<Quote, Vec<String>> = BTreeMap::new();
    let (mut quoted, mut refusals) = (BTreeSet::new(), BTreeMap::new());
    for host in state.hosts_by_name() {
        let zone = host.zone().and_then(|zone| Some((state.providers.get(&zone.provider)?, zone)));
        let place = match zone {
            Some((provider, zone)) => format!("{}/{}", provider.name, zone.region),
            None => host.name.to_string(),
        };
        let quote = match (demand_refusal(state, &query.rules, host), zone) {
            (Some(refusal), _) => Err(refusal),
            (None, Some((provider, zone))) => quote_zone(state, query, &spec, provider, zone),
            (None, None) => quote_own_host(state, &spec, host),
        };
        match quote {
            Ok(quote) => {
                let country = host.label(COUNTRY_LABEL).unwrap_or_default().to_ascii_uppercase();
                let hosts = hosts_by_quote.entry(Quote { country, ..quote }).or_default();
                hosts.extend(zone.is_none().then(|| place.clone()));
                quoted.insert(place);
            }
            Err(refusal) => drop(refusals.entry(place).or_insert(refusal)),
        }
    }
    let quotes = hosts_by_quote.into_iter().map(|(quote, hosts)| Quote { hosts, ..quote });
    let mut quotes: Vec<_> = quotes.collect();
    quotes.sort_by_key(|quote| quote.micros_per_hour);
    let omitted = refusals.into_iter().filter(|(place, _)| !quoted.contains(place));
    let omitted = omitted.map(|(place, refusal)| format!("{place}: {refusal}")).collect();
    Comparison { quotes, omitted }
}

fn quote_own_host(state: &State, spec: &VmSpec, host: &Host) -> Result<Quote, String> {
    let needed = Capacity::for_spec(spec);
    if let Some(shortage) = needed.shortage(host.allocatable(), Capacity::default()) {
        return Err(format!("without enough {shortage}"));
    }
    if let Some(refusal) = host.vcpu_refusal(spec.vcpus) {
        return Err(refusal);
    }
    let price = state.host_share(host, needed);
    let price = price.ok_or("without a price (see `novacron price host`)")?;
    Ok(Quote {
        region: host.label("region").unwrap_or_default().to_owned(),
        vcpus: spec.vcpus,
        memory_mib: spec.memory_mib,
        machine_micros_per_hour: price,
        micros_per_hour: price,
        ..Quote::default()
    })
}

fn quote_zone(
    state: &State,
    query: &Query,
    spec: &VmSpec,
    provider: &Provider,
    zone: &Zone,
) -> Result<Quote, String> {
    let (prices, currency) = (&provider.prices, state.currency());
    let price = |offer: &Offer| prices.price(&zone.region, offer, &currency, query.spot);
    let region = state.regions.get(&(zone.provider, zone.region.clone()));
    let offers = region.into_iter().flat_map(|region| &region.offers);
    let offers = offers.map(|offer| (price(offer), offer)).filter(|(price, _)| *price > 0);
    let mut offers = offers.peekable();
    if offers.peek().is_none() {
        return Err(format!("without known {}prices", if query.spot { "spot " } else { "" }));
    }
    let cheapest = offers
        .filter(|(_, offer)| offer.fits(query.vcpus, query.memory_mib, query.allow_shared_cpu))
        .min();
    let (machine, offer) = cheapest.ok_or("without a machine type of this size")?;
    let tariff = state.tariff_of(zone);
    let extras = tariff.extra_prices(prices, &currency, spec, 0);
    let egress_per_gib = prices.extra_price(Extra::Egress, &tariff, &currency);
    let egress = egress_per_gib.saturating_mul(query.egress_gib.into()).div_ceil(HOURS_PER_MONTH);
    Ok(Quote {
        provider: provider.name.to_string(),
        region: zone.region.clone(),
        machine: offer.machine_type.clone(),
        vcpus: offer.vcpus,
        memory_mib: offer.memory_mib,
        machine_micros_per_hour: machine,
        disk_micros_per_hour: extras.disk_micros_per_hour,
        address_micros_per_hour: extras.address_micros_per_hour,
        egress_micros_per_hour: egress,
        micros_per_hour: machine.saturating_add(extras.total()).saturating_add(egress),
        ..Quote::default()
    })
}
