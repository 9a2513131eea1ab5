//! Machine types with their prices: on demand from the pricing API or the built-in list, and spot from EC2.

use std::{collections::BTreeMap, sync::atomic::Ordering};

use domain::region::Offer;
use drivers::{DriverError, ErrorKind};
use serde::Deserialize;
use serde_json::{Value, json};

use super::{
    Aws, prices, query,
    response::{SpotPrices, Types},
};
use crate::price_list::parse_micros;

/// EC2's limit on the values of a request's filters.
const FILTER_VALUES_MAX: usize = 200;
/// A page has up to 100 products, and a region about 1,000.
const PRODUCT_PAGES_MAX: usize = 50;

/// Millionths of a US dollar an hour, by machine type.
type PriceTable = BTreeMap<String, u64>;

#[derive(Deserialize)]
#[serde(rename_all = "PascalCase")]
struct Products {
    /// Each is a JSON document.
    price_list: Vec<String>,
    next_token: Option<String>,
}

/// Builds the request for a region's on-demand prices of Linux on shared hardware.
fn products_request(region: &str) -> Value {
    let filters = [
        ("regionCode", region),
        ("productFamily", "Compute Instance"),
        ("operatingSystem", "Linux"),
        ("preInstalledSw", "NA"),
        ("tenancy", "Shared"),
        ("capacitystatus", "Used"),
        ("marketoption", "OnDemand"),
    ];
    let filters = filters
        .map(|(field, value)| json!({ "Type": "TERM_MATCH", "Field": field, "Value": value }));
    json!({ "ServiceCode": "AmazonEC2", "Filters": filters, "MaxResults": 100 })
}

/// Returns a product's machine type and price, if it has one in US dollars.
fn hourly_price(product: &str) -> Option<(String, u64)> {
    let product: Value = serde_json::from_str(product).ok()?;
    let terms = product["terms"]["OnDemand"].as_object()?.values();
    let rates = terms.filter_map(|term| term["priceDimensions"].as_object()).flatten();
    let prices = rates.filter_map(|(_, rate)| parse_micros(rate["pricePerUnit"]["USD"].as_str()?));
    let price = prices.max().filter(|price| *price > 0)?;
    Some((product["product"]["attributes"]["instanceType"].as_str()?.to_owned(), price))
}

/// Whether a type is of the general-purpose x86-64 families from which the built-in list is chosen too.
fn is_general(machine_type: &str) -> bool {
    let family = machine_type.split('.').next().unwrap_or_default();
    match family.as_bytes() {
        // Graviton, which is ARM.
        [_, _, b'g', ..] => false,
        [b't', b'3', ..] | [b'c' | b'm' | b'r', b'5'..=b'9', ..] | [b'x', b'2', ..] => true,
        _ => false,
    }
}

impl Aws {
    pub(super) async fn list_offers(&self) -> Result<Vec<Offer>, DriverError> {
        let prices = self.on_demand_prices().await?;
        let names: Vec<&str> = prices.keys().map(String::as_str).collect();
        // On-demand machines do not need spot prices.
        let spot = self.spot_prices(&names).await.unwrap_or_else(|error| {
            tracing::warn!(region = self.region, %error, "cannot read spot prices; spot machines cannot be rented");
            PriceTable::new()
        });
        let mut offers = Vec::new();
        for names in names.chunks(FILTER_VALUES_MAX) {
            let on_page = |page: Types| {
                offers.extend(page.instance_type_set.item.into_iter().filter_map(|item| {
                    let price = *prices.get(&item.instance_type)?;
                    let spot = spot.get(&item.instance_type).copied().unwrap_or_default();
                    Some(item.offer(price, spot))
                }));
                page.next_token
            };
            self.for_each_page(&query::instance_types(names), on_page).await?;
        }
        offers.sort_unstable();
        Ok(offers)
    }

    async fn on_demand_prices(&self) -> Result<PriceTable, DriverError> {
        let had_current = self.has_current_prices.load(Ordering::Relaxed);
        let current = match self.current_prices().await {
            Ok(current) => current,
            // The caller keeps the last prices, which are newer than the built-in ones.
            Err(error) if error.kind == ErrorKind::Throttled => return Err(error),
            Err(error) if had_current && error.kind == ErrorKind::Transient => return Err(error),
            Err(error) => {
                tracing::info!(region = self.region, %error, "cannot read prices with pricing:GetProducts; using the built-in list");
                PriceTable::new()
            }
        };
        self.has_current_prices.store(!current.is_empty(), Ordering::Relaxed);
        if !current.is_empty() {
            return Ok(current);
        }
        let built_in = prices::for_region(&self.region).ok_or_else(|| {
            let message = "the built-in price list lacks this region; grant the permission pricing:GetProducts";
            DriverError::new(ErrorKind::Permanent, message)
        })?;
        Ok(built_in.micros_per_hour.into_iter().map(|(name, it)| (name.to_owned(), it)).collect())
    }

    /// Reads the pricing API. Empty if it is not used.
    async fn current_prices(&self) -> Result<PriceTable, DriverError> {
        let (mut request, mut prices) = (products_request(&self.region), PriceTable::new());
        for _ in 0..PRODUCT_PAGES_MAX {
            let Some(response) = self.session.get_products(&request).await? else {
                return Ok(prices);
            };
            let page: Products = serde_json::from_slice(&response.body).map_err(|_| {
                let body: Value = serde_json::from_slice(&response.body).unwrap_or_default();
                let text = |name: &str| body[name].as_str().unwrap_or_default();
                response.to_error(false, &[], text("__type"), text("Message"))
            })?;
            let found = page.price_list.iter().filter_map(|product| hourly_price(product));
            prices.extend(found.filter(|(name, _)| is_general(name)));
            let Some(token) = page.next_token.filter(|token| !token.is_empty()) else {
                return Ok(prices);
            };
            request["NextToken"] = token.into();
        }
        Err(DriverError::new(ErrorKind::Protocol, "GetProducts has too many pages"))
    }

    /// Returns each type's highest spot price across the zones.
    async fn spot_prices(&self, names: &[&str]) -> Result<PriceTable, DriverError> {
        let (now, mut prices) = (self.session.now()?, PriceTable::new());
        for names in names.chunks(FILTER_VALUES_MAX) {
            let on_page = |page: SpotPrices| {
                for item in page.spot_price_history_set.item {
                    let price = parse_micros(&item.spot_price).unwrap_or_default();
                    let highest = prices.entry(item.instance_type).or_default();
                    *highest = price.max(*highest);
                }
                page.next_token
            };
            self.for_each_page(&query::spot_prices(names, now), on_page).await?;
        }
        Ok(prices)
    }
}
