//! Writes costs as CSV by FOCUS, the FinOps Open Cost and Usage Specification (<https://focus.finops.org>).
//!
//! A row is the cost of one account on one day. Bills keep no single machines, so its quantity is one day, its unit
//! price is its cost, and the columns for resources are null. List, contracted and effective cost equal the billed one.

use anyhow::Result;
use client::v1;
use domain::{
    cost::{DAY_MS, Month},
    rental::format_micros,
};
use jiff::Timestamp;
use serde_json::json;

use crate::output::{escape_formula, plain};

/// The values of one row. An empty text is null.
#[derive(Default)]
struct Charge {
    cluster: String,
    currency: String,
    month: [String; 2],
    day: [String; 2],
    cost: String,
    project: String,
    /// The provider, or the cluster for its own hosts.
    provider: String,
    region: String,
    sku: &'static str,
    description: &'static str,
    tags: String,
}

type Cell = fn(&Charge) -> &str;

const NULL: Cell = |_| "";
const COST: Cell = |charge| &charge.cost;
const PROVIDER: Cell = |charge| &charge.provider;
/// With a decimal point, because readers guess a column's type from its values.
const ONE: Cell = |_| "1.0";

/// The columns of FOCUS 1.2, which include those of 1.0.
const COLUMNS: &[(&str, Cell)] = &[
    ("AvailabilityZone", NULL),
    ("BilledCost", COST),
    ("BillingAccountId", |charge| &charge.cluster),
    ("BillingAccountName", |charge| &charge.cluster),
    ("BillingAccountType", |_| "Cluster"),
    ("BillingCurrency", |charge| &charge.currency),
    ("BillingPeriodEnd", |charge| &charge.month[1]),
    ("BillingPeriodStart", |charge| &charge.month[0]),
    ("CapacityReservationId", NULL),
    ("CapacityReservationStatus", NULL),
    ("ChargeCategory", |_| "Usage"),
    ("ChargeClass", NULL),
    ("ChargeDescription", |charge| charge.description),
    ("ChargeFrequency", |_| "Usage-Based"),
    ("ChargePeriodEnd", |charge| &charge.day[1]),
    ("ChargePeriodStart", |charge| &charge.day[0]),
    ("CommitmentDiscountCategory", NULL),
    ("CommitmentDiscountId", NULL),
    ("CommitmentDiscountName", NULL),
    ("CommitmentDiscountQuantity", NULL),
    ("CommitmentDiscountStatus", NULL),
    ("CommitmentDiscountType", NULL),
    ("CommitmentDiscountUnit", NULL),
    ("ConsumedQuantity", ONE),
    ("ConsumedUnit", |_| "Days"),
    ("ContractedCost", COST),
    ("ContractedUnitPrice", COST),
    ("EffectiveCost", COST),
    ("InvoiceId", NULL),
    ("InvoiceIssuerName", PROVIDER),
    ("ListCost", COST),
    ("ListUnitPrice", COST),
    // A row may sum up spot machines and ordinary ones.
    ("PricingCategory", |_| "Other"),
    ("PricingCurrency", |charge| &charge.currency),
    ("PricingCurrencyContractedUnitPrice", COST),
    ("PricingCurrencyEffectiveCost", COST),
    ("PricingCurrencyListUnitPrice", COST),
    ("PricingQuantity", ONE),
    ("PricingUnit", |_| "Days"),
    ("ProviderName", PROVIDER),
    ("PublisherName", PROVIDER),
    ("RegionId", |charge| &charge.region),
    ("RegionName", |charge| &charge.region),
    ("ResourceId", NULL),
    ("ResourceName", NULL),
    ("ResourceType", NULL),
    ("ServiceCategory", |_| "Compute"),
    ("ServiceName", |_| "NovaCron"),
    ("ServiceSubcategory", |_| "Virtual Machines"),
    ("SkuId", |charge| charge.sku),
    ("SkuMeter", |_| "Compute Usage"),
    ("SkuPriceDetails", NULL),
    ("SkuPriceId", |charge| charge.sku),
    ("SubAccountId", |charge| &charge.project),
    ("SubAccountName", |charge| &charge.project),
    ("SubAccountType", |charge| if charge.project.is_empty() { "" } else { "Project" }),
    ("Tags", |charge| &charge.tags),
    // The rules of focus-validator 1.0.0 for FOCUS 1.0 still use these names from earlier drafts.
    ("ChargeType", |_| "Usage"),
    ("InvoiceIssuer", PROVIDER),
    ("Provider", PROVIDER),
    ("Publisher", PROVIDER),
    ("ResourceID", NULL),
];

impl Charge {
    /// Returns the values that are the same on all days of an account.
    fn of(bill: &v1::ListCostsResponse, account: &v1::Cost) -> Charge {
        let is_own = account.provider.is_empty();
        let (sku, description) = match is_own {
            _ if account.unused => ("unused", "Own hosts: not allocated to VMs"),
            true => ("own-hosts", "Own hosts: the share of VMs"),
            false => ("rented-machines", "Rented machines with their disks and addresses"),
        };
        let text = |text: &str| escape_formula(&plain(text));
        Charge {
            cluster: text(&bill.cluster),
            currency: text(&bill.currency),
            project: text(&super::project_name(account)),
            provider: text(if is_own { &bill.cluster } else { &account.provider }),
            region: text(&account.region),
            sku,
            description,
            // A JSON object begins with `{`, so no spreadsheet takes it for a formula.
            tags: match account.label_key.as_str() {
                "" => String::new(),
                // Some spreadsheets split lines at `;`, and would run what follows as a formula.
                key => json!({ key: account.label_value }).to_string().replace(';', "\\u003b"),
            },
            ..Charge::default()
        }
    }
}

/// Formats costs that are grouped by account and have their days. Days without a cost have no row.
pub(super) fn write(bill: &v1::ListCostsResponse) -> Result<String> {
    let month: Month = bill.month.parse()?;
    let start = month.start_wall_ms();
    let mut writer = csv::Writer::from_writer(Vec::new());
    writer.write_record(COLUMNS.iter().map(|(name, _)| name))?;
    for account in &bill.costs {
        let mut charge = Charge::of(bill, account);
        charge.month = period(start, month.end_wall_ms())?;
        for (day, micros) in (0..).zip(&account.day_micros).filter(|(_, micros)| **micros > 0) {
            charge.day = period(start + day * DAY_MS, start + (day + 1) * DAY_MS)?;
            charge.cost = format_micros(*micros);
            writer.write_record(COLUMNS.iter().map(|(_, cell)| cell(&charge)))?;
        }
    }
    Ok(String::from_utf8(writer.into_inner()?)?)
}

/// Formats a start and an exclusive end as `2026-12-01T00:00:00Z`.
fn period(start_wall_ms: u64, end_wall_ms: u64) -> Result<[String; 2]> {
    let time = |ms: u64| anyhow::Ok(Timestamp::from_millisecond(ms.try_into()?)?.to_string());
    Ok([time(start_wall_ms)?, time(end_wall_ms)?])
}

#[cfg(test)]
mod tests {
    use super::*;

    fn check(costs: serde_json::Value, expected: &str) {
        let bill =
            json!({"month": "2026-12", "currency": "EUR", "cluster": "prod", "costs": costs});
        assert_eq!(write(&serde_json::from_value(bill).unwrap()).unwrap(), expected);
    }

    /// `chaos-tests/focus-check` accepts this file.
    const SAMPLE: &str = include_str!("focus-sample.csv");

    #[test]
    fn each_account_has_a_row_for_each_day_with_a_cost() {
        let mut last_day = [0; 31];
        last_day[30] = 1;
        let costs = json!([
            {"project": "shop", "provider": "aws", "region": "eu-central-1", "labelKey": "team",
             "labelValue": "=1+1", "dayMicros": [2_000_000, 0, 1_234_567]},
            {"project": "old", "deleted": true, "region": "@SUM(A1)", "dayMicros": last_day},
            {"unused": true, "dayMicros": [500_000]},
        ]);
        check(costs, SAMPLE);
    }

    #[test]
    fn empty_month_has_only_the_header() {
        check(json!([]), SAMPLE.split_inclusive('\n').next().unwrap());
    }
}
