//! The own hosts, regions, providers and projects of a run. Amounts are millionths of a dollar.

use client::v1;
use domain::cost::StoppedBilling;

use super::clock::{DAY_MS, FEBRUARY_MS};

/// The agreement and the location that VMs name in their rules.
pub(super) const AGREEMENT: &str = "hipaa";
pub(super) const LOCATION: &str = "office";
/// The label of all zones, for VMs that must be rented but may be at any provider.
pub(super) const RENTED_LABEL: (&str, &str) = ("rented", "yes");
pub(super) const DOLLAR: u64 = 1_000_000;
pub(super) const MICROS_PER_KWH: u64 = 300_000;

/// An own host, or a provider's region.
pub(super) struct Site {
    /// The host's name, or the provider's.
    pub(super) name: &'static str,
    /// Unique among all sites.
    pub(super) region: &'static str,
    pub(super) country: &'static str,
    /// The first moment at which [`AGREEMENT`] no longer covers it.
    pub(super) agreement_end_ms: Option<i64>,
    /// The round trip to [`LOCATION`].
    pub(super) round_trip_ms: u32,
}

const ENDS_WITH_JANUARY: Option<i64> = Some(FEBRUARY_MS);
const ENDS_LATER: Option<i64> = Some(FEBRUARY_MS + 300 * DAY_MS);

const fn site(
    (name, region): (&'static str, &'static str),
    country: &'static str,
    agreement_end_ms: Option<i64>,
    round_trip_ms: u32,
) -> Site {
    Site { name, region, country, agreement_end_ms, round_trip_ms }
}

/// The regions. The cluster knows their countries from their names.
pub(super) static REGIONS: [Site; 4] = [
    site(("alpha", "eu-central-1"), "DE", ENDS_WITH_JANUARY, 2),
    site(("alpha", "us-east-1"), "US", ENDS_LATER, 90),
    site(("beta", "switzerlandnorth"), "CH", None, 8),
    site(("gamma", "europe-north1"), "FI", ENDS_LATER, 30),
];

/// An own host and its price.
pub(super) struct OwnHost {
    pub(super) site: Site,
    pub(super) purchase: u64,
    pub(super) years: u32,
    /// When these years end.
    pub(super) written_off_ms: i64,
    pub(super) watts: u32,
    pub(super) monthly: u64,
}

pub(super) static OWN_HOSTS: [OwnHost; 3] = [
    OwnHost {
        site: site(("h1", "berlin"), "DE", ENDS_WITH_JANUARY, 5),
        purchase: 14_000 * DOLLAR,
        years: 5,
        written_off_ms: FEBRUARY_MS + 900 * DAY_MS,
        watts: 350,
        monthly: 50 * DOLLAR,
    },
    // It is written off during every run.
    OwnHost {
        site: site(("h2", "dublin"), "IE", None, 25),
        purchase: 6_000 * DOLLAR,
        years: 3,
        written_off_ms: FEBRUARY_MS + DAY_MS / 3,
        watts: 220,
        monthly: 0,
    },
    // A leased host.
    OwnHost {
        site: site(("h3", "boston"), "US", ENDS_LATER, 95),
        purchase: 0,
        years: 5,
        written_off_ms: FEBRUARY_MS + 900 * DAY_MS,
        watts: 0,
        monthly: 199 * DOLLAR,
    },
];

/// A provider and its rules for billing.
pub(super) struct Provider {
    pub(super) name: &'static str,
    pub(super) budget: Option<u64>,
    /// Its prices, in percent of the simulated cloud's defaults.
    pub(super) price_percent: u64,
    /// The rule that it publishes, and what its bills do.
    pub(super) stopped: StoppedBilling,
    pub(super) bills_stopped: bool,
    /// Whether a machine keeps its price until it is resized.
    pub(super) keeps_price: bool,
}

pub(super) static PROVIDERS: [Provider; 3] = [
    Provider {
        name: "alpha",
        budget: None,
        price_percent: 100,
        stopped: StoppedBilling::Free,
        bills_stopped: false,
        keeps_price: false,
    },
    Provider {
        name: "beta",
        budget: Some(60 * DOLLAR),
        price_percent: 120,
        stopped: StoppedBilling::FreeAfterStop,
        bills_stopped: false,
        keeps_price: false,
    },
    Provider {
        name: "gamma",
        budget: None,
        price_percent: 80,
        stopped: StoppedBilling::Billed,
        bills_stopped: true,
        keeps_price: true,
    },
];

impl Provider {
    pub(super) fn regions(&self) -> impl Iterator<Item = &'static Site> {
        REGIONS.iter().filter(|site| site.name == self.name)
    }
}

/// A project with random VMs.
pub(super) struct Project {
    pub(super) name: &'static str,
    pub(super) budget: u64,
    /// Empty for none.
    pub(super) cost_label: &'static str,
}

pub(super) static PROJECTS: [Project; 3] = [
    Project { name: "shop", budget: 100 * DOLLAR, cost_label: "team" },
    Project { name: "research", budget: 55 * DOLLAR, cost_label: "stage" },
    Project { name: "blog", budget: 25 * DOLLAR, cost_label: "" },
];

/// The project of the scripted VMs. It has no budget, so that they get their machines with every seed.
pub(super) const SCRIPTED_PROJECT: &str = "default";

/// Returns the site of an own host or a zone.
pub(super) fn site_of(host: &str) -> Option<&'static Site> {
    let has_zone = |site: &&Site| host.starts_with(&format!("{}-{}", site.name, site.region));
    let mut own = OWN_HOSTS.iter().map(|own| &own.site);
    own.find(|site| site.name == host).or_else(|| REGIONS.iter().find(has_zone))
}

impl Site {
    /// Returns the first rule that forbids placing a VM here at `time_ms`.
    pub(super) fn broken_rule(&self, rules: &v1::PlacementRules, time_ms: i64) -> Option<String> {
        let is_in_eu = ["DE", "FI", "IE"].contains(&self.country);
        let is_here = |name: &String| name == self.country || (name == "eu" && is_in_eu);
        let is_attested = self.agreement_end_ms.is_some_and(|end_ms| time_ms < end_ms);
        let round_trip_ms = self.round_trip_ms;
        if !rules.countries.is_empty() && !rules.countries.iter().any(is_here) {
            Some(format!("{} is not in {:?}", self.country, rules.countries))
        } else if !rules.attested.is_empty() && !is_attested {
            Some(format!("there is no valid agreement {AGREEMENT}"))
        } else {
            let limit = rules.latency_ms.get(LOCATION).filter(|limit| **limit < round_trip_ms)?;
            Some(format!("the round trip of {round_trip_ms} ms is above {limit} ms"))
        }
    }
}
