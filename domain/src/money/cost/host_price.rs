//! The prices of the cluster's own hosts, as an admin has entered them.

use serde::{Deserialize, Serialize};

use super::{HOUR_MS, HOURS_PER_MONTH};
use crate::{
    Draft, Feature, Revision, State,
    id::HostId,
    limit,
    provider::check_plausible,
    rejected::Violation,
    table::{Resource, identify},
};

const HOURS_PER_YEAR: u64 = 12 * HOURS_PER_MONTH;

/// The price of one of the cluster's own hosts. Amounts are millionths of the cluster's currency.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct HostPrice {
    /// Also its key.
    pub host: HostId,
    /// The purchase price. It is spread evenly over `years`, and costs nothing afterwards.
    pub purchase_micros: u64,
    /// The years over which the purchase is written off. A year has 365 days.
    pub years: u32,
    /// When these years began, Unix milliseconds.
    pub bought_wall_ms: u64,
    /// The host's average power draw.
    pub watts: u32,
    /// Everything else for a month of 730 hours, such as rack space, uplink or a lease.
    pub monthly_micros: u64,
    /// The entry that changed it last.
    pub revision: Revision,
    /// Whether the host has been asleep since it was last billed, and so draws no power.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub is_asleep: bool,
}

/// A change to a [`HostPrice`]. Fields that are `None` stay unchanged.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct HostPricePatch {
    /// See [`HostPrice::purchase_micros`].
    pub purchase_micros: Option<u64>,
    /// See [`HostPrice::years`]. The default is 5.
    pub years: Option<u32>,
    /// See [`HostPrice::bought_wall_ms`]. The default is the time at which the host first gets a price.
    pub bought_wall_ms: Option<u64>,
    /// See [`HostPrice::watts`].
    pub watts: Option<u32>,
    /// See [`HostPrice::monthly_micros`].
    pub monthly_micros: Option<u64>,
}

/// The price of electricity for all own hosts. The table has at most one row.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct PowerPrice {
    /// One kWh with its cooling, millionths of the cluster's currency.
    pub micros_per_kwh: u64,
    /// The entry that changed it last.
    pub revision: Revision,
}

impl HostPrice {
    /// When the purchase is written off, Unix milliseconds.
    #[must_use]
    pub fn written_off_wall_ms(&self) -> u64 {
        self.bought_wall_ms.saturating_add(u64::from(self.years) * HOURS_PER_YEAR * HOUR_MS)
    }

    /// The full hourly price at `wall_ms`: purchase, the monthly amount, and power unless the host sleeps.
    #[must_use]
    pub fn micros_per_hour(&self, micros_per_kwh: u64, wall_ms: u64) -> u64 {
        let hours = u64::from(self.years.max(1)) * HOURS_PER_YEAR;
        let purchase = if wall_ms < self.written_off_wall_ms() { self.purchase_micros } else { 0 };
        let power = if self.is_asleep { 0 } else { self.power_micros_per_hour(micros_per_kwh) };
        purchase / hours + power + self.monthly_micros / HOURS_PER_MONTH
    }

    /// The hourly price of its power: the only part that switching it off would save.
    #[must_use]
    pub fn power_micros_per_hour(&self, micros_per_kwh: u64) -> u64 {
        micros_per_kwh * u64::from(self.watts) / 1000
    }
}

impl HostPricePatch {
    /// Returns the host's price after the change.
    pub(super) fn apply(self, state: &State, host: HostId) -> HostPrice {
        let old = state.host_prices.get(&host);
        let bought = old.map_or(state.last_wall_ms, |old| old.bought_wall_ms);
        HostPrice {
            host,
            purchase_micros: self.purchase_micros.or(old.map(|it| it.purchase_micros)).unwrap_or(0),
            years: self.years.or(old.map(|it| it.years)).unwrap_or(5),
            bought_wall_ms: self.bought_wall_ms.unwrap_or(bought),
            watts: self.watts.or(old.map(|it| it.watts)).unwrap_or(0),
            monthly_micros: self.monthly_micros.or(old.map(|it| it.monthly_micros)).unwrap_or(0),
            revision: Revision::ZERO,
            is_asleep: state.saves_power(host),
        }
    }

    /// Returns the values that are out of range.
    pub(super) fn violations(self, draft: &Draft) -> Vec<Violation> {
        let amount = |field, micros: Option<u64>, max| check_plausible(draft, field, micros?, max);
        let range = |field, value: Option<u32>, range| Violation::check_range(field, value?, range);
        // A client's "today" may begin up to a day before that of UTC.
        let tomorrow = draft.wall_ms().saturating_add(super::DAY_MS);
        let future = self.bought_wall_ms.filter(|bought| *bought > tomorrow);
        let violations = [
            amount("purchase_micros", self.purchase_micros, limit::PURCHASE_DOLLARS_MAX),
            amount("monthly_micros", self.monthly_micros, limit::HOST_MONTHLY_DOLLARS_MAX),
            range("years", self.years, 1..=limit::WRITE_OFF_YEARS_MAX),
            range("watts", self.watts, 0..=limit::HOST_WATTS_MAX),
            future.map(|_| Violation::new("bought_at", "is in the future")),
        ];
        violations.into_iter().flatten().collect()
    }
}

impl Resource for HostPrice {
    identify! { "host price", |row| key: HostId = row.host, name: "", project: None }

    fn text_bytes(&self) -> usize {
        0
    }
}

impl PowerPrice {
    /// The key of the only row.
    pub(super) const KEY: &str = "power";
}

impl Resource for PowerPrice {
    identify! { "power price", |row| key: String = PowerPrice::KEY.to_owned(), name: PowerPrice::KEY, project: None }

    fn text_bytes(&self) -> usize {
        0
    }
}

impl State {
    pub(super) fn saves_power(&self, host: HostId) -> bool {
        self.has(Feature::SleepSavesPower) && self.hosts.get(&host).is_some_and(|it| it.is_asleep())
    }

    /// The price of one kWh, millionths of the cluster's currency; 0 if none was entered.
    #[must_use]
    pub fn power_micros_per_kwh(&self) -> u64 {
        self.power_prices.get(PowerPrice::KEY).map_or(0, |row| row.micros_per_kwh)
    }

    /// The full hourly price of an own host now. `None` if it has no price.
    #[must_use]
    pub fn host_micros_per_hour(&self, host: HostId) -> Option<u64> {
        let price = self.host_prices.get(&host)?;
        Some(price.micros_per_hour(self.power_micros_per_kwh(), self.last_wall_ms))
    }
}
