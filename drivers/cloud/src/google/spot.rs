//! Spot machines: prices, and detection of preemption.

use std::collections::{BTreeMap, BTreeSet};

use drivers::{DriverError, ErrorKind};
use futures_util::{StreamExt, stream};
use serde::Deserialize;

use super::{Google, request, response::Preemption, session::Session};
use crate::Machine;

/// Concurrent price requests. Each returns the price of one type.
const CONCURRENCY: usize = 4;

#[derive(Deserialize)]
#[serde(rename_all = "camelCase")]
struct History {
    #[serde(default)]
    price_history: Vec<Price>,
}

#[derive(Deserialize)]
#[serde(rename_all = "camelCase")]
struct Price {
    interval: Interval,
    list_price: Money,
}

#[derive(Deserialize)]
#[serde(rename_all = "camelCase")]
struct Interval {
    /// Always UTC in one format, so string order is time order.
    start_time: String,
}

#[derive(Deserialize)]
#[serde(rename_all = "camelCase")]
struct Money {
    currency_code: String,
    /// Whole dollars, as a string.
    #[serde(default)]
    units: String,
    #[serde(default)]
    nanos: u64,
}

impl History {
    /// Returns the current price, millionths of a US dollar an hour; 0 if there is none.
    fn latest(self) -> u64 {
        let dollars =
            self.price_history.into_iter().filter(|it| it.list_price.currency_code == "USD");
        let latest = dollars.max_by(|a, b| a.interval.start_time.cmp(&b.interval.start_time));
        latest.map_or(0, |Price { list_price: Money { units, nanos, .. }, .. }| {
            let whole = units.parse::<u64>().unwrap_or_default();
            whole.saturating_mul(1_000_000).saturating_add(nanos / 1_000)
        })
    }
}

/// Returns the spot prices of these types in a region, millionths of a US dollar an hour; 0 for types without spot
/// machines. Stops at the first error and omits the rest, since on-demand machines do not need them.
pub(super) async fn prices(
    session: &Session,
    region: &str,
    machine_types: Vec<String>,
) -> BTreeMap<String, u64> {
    let fetch = |machine: String| async move {
        let price = price(session, region, &machine).await;
        (machine, price)
    };
    let mut responses = stream::iter(machine_types).map(fetch).buffered(CONCURRENCY);
    let mut prices = BTreeMap::new();
    while let Some((machine, price)) = responses.next().await {
        match price {
            Ok(price) => {
                prices.insert(machine, price);
            }
            Err(error) => {
                tracing::warn!(region, machine, %error, "cannot rent spot machines of this or costlier types");
                break;
            }
        }
    }
    prices
}

async fn price(session: &Session, region: &str, machine: &str) -> Result<u64, DriverError> {
    use ErrorKind::{Capacity, NotFound, Permanent};
    match session.send::<History>(&request::spot_prices(region, machine)).await {
        Err(DriverError { kind: Capacity | NotFound | Permanent, .. }) => Ok(0),
        response => response.map(History::latest),
    }
}

impl Google {
    /// Clears the preempted flag of machines without a preemption operation. Their guest or a user stopped them.
    pub(super) async fn confirm_preemptions(
        &self,
        machines: &mut [Machine],
    ) -> Result<(), DriverError> {
        if !machines.iter().any(|machine| machine.preempted) {
            return Ok(());
        }
        let scopes = self.list_aggregated(&request::preemptions()).await?;
        let targets = scopes.iter().flat_map(|scope| &scope.operations);
        let targets: BTreeSet<String> = targets.filter_map(Preemption::machine_id).collect();
        for machine in machines {
            machine.preempted &= targets.contains(&machine.id);
        }
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use serde_json::{Value, json};

    use super::*;

    #[test]
    fn latest_dollar_price_is_used() {
        let price = |since: &str, currency: &str, units: Option<&str>, nanos: u32| {
            let mut price = json!({ "currencyCode": currency, "nanos": nanos });
            if let Some(units) = units {
                price["units"] = units.into();
            }
            json!({ "interval": { "startTime": since }, "listPrice": price })
        };
        let old = price("2026-03-01T08:00:00Z", "USD", Some("0"), 9_000_000);
        let new = price("2026-12-01T08:00:00Z", "USD", None, 6_477_500);
        let large = price("2026-12-02T08:00:00Z", "USD", Some("2"), 5_000_000);
        let other = price("2026-12-03T08:00:00Z", "EUR", Some("1"), 0);
        for (history, expected) in [
            (json!([new, old]), 6_477),
            (json!([old, new, large]), 2_005_000),
            (json!([old, other]), 9_000),
            (json!([]), 0),
            (Value::Null, 0),
        ] {
            let mut body = json!({});
            if !history.is_null() {
                body["priceHistory"] = history;
            }
            let history: History = serde_json::from_value(body.clone()).unwrap();
            assert_eq!(history.latest(), expected, "{body}");
        }
    }
}
