//! Built-in on-demand prices. AWS's pricing API needs extra permissions and returns gigabytes.

use crate::price_list::Prices;

const LIST: &str = include_str!("prices.txt");

/// Returns a region's prices; none if the list lacks the region.
pub(super) fn for_region(region: &str) -> Option<Prices> {
    Prices::find(LIST, region)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_region_has_prices_with_their_date() {
        let regions = Prices::regions(LIST);
        assert!(regions.len() > 20, "{regions:?}");
        for region in regions {
            let prices = for_region(region).unwrap();
            let types = prices.micros_per_hour.len();
            // An EC2 filter takes at most 200 values.
            assert!((20..=200).contains(&types), "{region} has {types}");
            assert!(prices.micros_per_hour.values().all(|price| *price > 1_000), "{region}");
        }
        let frankfurt = for_region("eu-central-1").unwrap();
        assert_eq!(frankfurt.date_ms, 1_740_873_600_000, "2025-03-02");
        assert_eq!(frankfurt.micros_per_hour["t3a.nano"], 5_400);
        assert_eq!(for_region("eu-central-9"), None);
        assert_eq!(for_region("#"), None);
    }
}
