//! Azure spot machines. Their prices change constantly, so they come from Azure's public list, not the built-in one.

use std::collections::BTreeMap;

use drivers::{DriverError, ErrorKind};
use serde::Deserialize;
use serde_json::{Number, Value};

use super::{response, session::Session};
use crate::price_list::parse_micros;

/// A page has 1,000 prices, and a region one or two pages.
const PAGES_MAX: usize = 20;

#[derive(Deserialize)]
#[serde(rename_all = "PascalCase")]
struct Page {
    items: Vec<Price>,
    next_page_link: Option<String>,
}

#[derive(Deserialize)]
#[serde(rename_all = "camelCase")]
struct Price {
    #[serde(default)]
    arm_sku_name: String,
    #[serde(default)]
    product_name: String,
    unit_of_measure: String,
    /// US dollars.
    retail_price: Number,
}

impl Price {
    /// The machine type and its price, if that is for an hour with Linux.
    fn linux_hourly(self) -> Option<(String, u64)> {
        let is_other = ["Windows", "Cloud Services", "CloudServices"]
            .iter()
            .any(|other| self.product_name.contains(other));
        let is_relevant =
            !self.arm_sku_name.is_empty() && !is_other && self.unit_of_measure == "1 Hour";
        let price = parse_micros(&self.retail_price.to_string()).filter(|_| is_relevant)?;
        Some((self.arm_sku_name, price))
    }
}

/// The prices in a region, millionths of a US dollar an hour, by machine type.
pub(super) async fn prices(
    session: &Session,
    region: &str,
) -> Result<BTreeMap<String, u64>, DriverError> {
    let filter = format!(
        "serviceName eq 'Virtual Machines' and armRegionName eq '{region}' and priceType eq 'Consumption' and \
         contains(skuName,'Spot')"
    );
    let filter = filter.replace(' ', "%20").replace('\'', "%27");
    let (mut path, mut prices) = (format!("/api/retail/prices?$filter={filter}"), BTreeMap::new());
    for _ in 0..PAGES_MAX {
        let page: Page = response::parse(&session.read_prices(&path).await?)?;
        for (machine, price) in page.items.into_iter().filter_map(Price::linux_hourly) {
            let highest: &mut u64 = prices.entry(machine).or_default();
            *highest = price.max(*highest);
        }
        let Some(next) = page.next_page_link.filter(|next| !next.is_empty()) else {
            return Ok(prices);
        };
        path = super::session::path_of(&next)?;
    }
    Err(DriverError::new(ErrorKind::Protocol, "Azure's price list has too many pages"))
}

/// Turns a request into one for a spot machine. On preemption Azure deallocates the machine, so the driver can see that
/// and delete it as an orphan.
pub(super) fn make_spot(properties: &mut Value, max_micros: u64) {
    // Azure takes five decimals.
    let (dollars, rest) = (max_micros / 1_000_000, max_micros % 1_000_000 / 10);
    let price = serde_json::from_str::<Number>(&format!("{dollars}.{rest:05}"));
    properties["priority"] = "Spot".into();
    properties["evictionPolicy"] = "Deallocate".into();
    if let Ok(price) = price {
        properties["billingProfile"]["maxPrice"] = price.into();
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn only_hourly_linux_prices_are_used() {
        let check = |product: &str, unit: &str, price: Value, expected: Option<u64>| {
            let row = json!({
                "armSkuName": "Standard_D2as_v5", "productName": product, "skuName": "D2as v5 Spot",
                "unitOfMeasure": unit, "retailPrice": price, "type": "Consumption",
            });
            let found = serde_json::from_value::<Price>(row).unwrap().linux_hourly();
            let expected = expected.map(|price| ("Standard_D2as_v5".to_owned(), price));
            assert_eq!(found, expected, "{product} {unit}");
        };
        check("Virtual Machines Dasv5 Series", "1 Hour", json!(0.02163), Some(21_630));
        check("Virtual Machines Dasv5 Series", "1 Hour", json!(1), Some(1_000_000));
        check("Virtual Machines Dasv5 Series", "1/Month", json!(9.5), None);
        check("Virtual Machines Dasv5 Series Windows", "1 Hour", json!(0.05), None);
        check("Dasv5 Series Cloud Services", "1 Hour", json!(0.05), None);
    }

    #[test]
    fn maximum_price_is_sent_in_dollars() {
        for (micros, expected) in [(1_050_000, json!(1.05)), (98_769, json!(0.09876))] {
            let mut properties = json!({});
            make_spot(&mut properties, micros);
            assert_eq!(properties["billingProfile"]["maxPrice"], expected);
            assert_eq!(properties["priority"], "Spot");
        }
    }
}
