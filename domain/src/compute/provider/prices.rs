//! Overrides of a provider's list prices. They are stored apart from the offers, so that refreshing the offers keeps
//! them.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

use super::{Currency, Extra, Tariff};
use crate::region::Offer;

/// Overrides of a provider's list prices. Always get a machine's price from [`Prices::on_demand_price`].
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Prices {
    /// The surcharge on each list price, percent; a discount is negative.
    pub percent: i32,
    /// The prices of single machine types by region, millionths of the currency per hour. No percentage is added to
    /// them.
    #[serde(rename = "set", default, skip_serializing_if = "BTreeMap::is_empty")]
    pub overrides: BTreeMap<String, BTreeMap<String, u64>>,
    /// The prices of disks, addresses and egress in all regions, millionths of the currency. No percentage is added to
    /// them.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub extras: BTreeMap<Extra, u64>,
}

impl Prices {
    /// The price of a machine type in a region, millionths of the cluster's currency per hour; 0 when that is not
    /// known.
    #[must_use]
    pub fn on_demand_price(&self, region: &str, offer: &Offer, currency: &Currency) -> u64 {
        let overrides = self
            .overrides
            .get(region)
            .and_then(|by_machine_type| by_machine_type.get(&offer.machine_type));
        overrides.copied().unwrap_or_else(|| self.adjust(offer.price_micros_per_hour, currency))
    }

    /// The price of a spot machine of this type. Prices set by hand apply only to on-demand machines.
    #[must_use]
    pub fn spot_price(&self, offer: &Offer, currency: &Currency) -> u64 {
        self.adjust(offer.spot_price_micros_per_hour, currency)
    }

    /// The price of a spot or an on-demand machine of this type; 0 if it is unknown.
    #[must_use]
    pub fn price(&self, region: &str, offer: &Offer, currency: &Currency, spot: bool) -> u64 {
        match spot {
            true => self.spot_price(offer, currency),
            false => self.on_demand_price(region, offer, currency),
        }
    }

    /// The price of a unit of `extra` in the region with this tariff, millionths of the cluster's currency.
    #[must_use]
    pub fn extra_price(&self, extra: Extra, tariff: &Tariff, currency: &Currency) -> u64 {
        let list_price = || self.adjust(tariff.list_price(extra), currency);
        self.extras.get(&extra).copied().unwrap_or_else(list_price)
    }

    fn adjust(&self, list_price: u64, currency: &Currency) -> u64 {
        // Round up, because 0 means an unknown price.
        currency.convert_dollars(list_price).saturating_mul(self.factor_percent()).div_ceil(100)
    }

    /// The list price that corresponds to the adjusted `price`.
    pub(crate) fn list_price(&self, price: u64, currency: &Currency) -> u64 {
        let dollars = u128::from(price) * 100_000_000;
        let rate = u128::from(currency.dollar_micros) * u128::from(self.factor_percent());
        dollars.checked_div(rate).and_then(|it| it.try_into().ok()).unwrap_or(u64::MAX)
    }

    fn factor_percent(&self) -> u64 {
        u64::try_from(100 + i64::from(self.percent)).unwrap_or_default()
    }

    /// Whether there are no overrides.
    pub(super) fn is_empty(&self) -> bool {
        *self == Prices::default()
    }
}
