//! Built-in on-demand prices. Google's API prices only components, and has no machine-readable list of each type's
//! components.

use domain::cost::{StoppedBilling, Tariff};

use crate::price_list::Prices;

const LIST: &str = include_str!("prices.txt");
const TARIFFS: &str = include_str!("tariffs.txt");

/// Returns a region's prices; none if the list lacks the region.
pub(super) fn for_region(region: &str) -> Option<Prices> {
    Prices::find(LIST, region)
}

/// Returns a region's tariff; none if the list lacks the region.
pub(super) fn tariff(region: &str) -> Option<Tariff> {
    let prices = Prices::find(TARIFFS, region)?.micros_per_hour;
    Some(Tariff {
        disk_micros_per_gib_month: *prices.get("disk")?,
        address_micros_per_hour: *prices.get("address")?,
        egress_micros_per_gib: *prices.get("egress")?,
        image_disk_mib: 10 << 10,
        stopped: StoppedBilling::Free,
        keeps_price: false,
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_region_has_prices_with_their_date() {
        let regions = Prices::regions(LIST);
        assert!(regions.len() > 40, "{regions:?}");
        for region in regions {
            let prices = for_region(region).unwrap();
            assert_eq!(prices.date_ms, 1_785_369_600_000, "2026-07-30");
            assert!(prices.micros_per_hour.len() > 4, "{region}");
            assert!(prices.micros_per_hour.values().all(|price| *price > 1_000), "{region}");
            assert!(tariff(region).is_some(), "{region}");
        }
        assert_eq!(tariff("europe-west3").unwrap().disk_micros_per_gib_month, 120_000);
        assert_eq!(for_region("europe-west3").unwrap().micros_per_hour["e2-standard-2"], 86_336);
        assert!(
            for_region("europe-west3").unwrap().micros_per_hour.contains_key("n2-standard-2"),
            "a type that can nest"
        );
        assert_eq!(for_region("europe-west99"), None);
    }
}
