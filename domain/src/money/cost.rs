//! Costs: what VMs cost, and the budgets that limit what is rented. Since protocol 6.
//!
//! ```text
//!  rented machine ─► Charge ── when it ends or its terms change ──► Bill ◄── each hour ── HostPrice of an own host
//!                      └──────────► ledger (an index) ◄──────────────┘
//!                                     └─► Room: may this machine be rented?
//! ```
//!
//! Amounts are millionths of the cluster's currency. Times are the wall times of log entries, and months are those of
//! UTC. The end of a month needs no entry: amounts are split by month when they are billed or read.

mod bill;
mod charge;
mod command;
mod host_price;
mod host_share;
mod ledger;
mod month;
mod reprice;
mod room;
mod statement;
mod tariff;

pub use bill::{Account, Bill, BillKey, Days, OTHER_LABEL_VALUE, Owner, Source};
pub(crate) use bill::{convert_bills, forget_project};
pub use charge::{Charge, ChargeKey};
pub(crate) use charge::{recheck_charges, reconcile_charges, was_stopped_by_cluster};
pub use command::CostCommand;
pub use host_price::{HostPrice, HostPricePatch, PowerPrice};
pub(crate) use host_share::{bill_hosts_until_now, host_removed};
pub(crate) use ledger::Ledger;
pub use ledger::{BudgetUse, Payer};
pub use month::{InvalidMonth, Month};
pub(crate) use reprice::{price_of_existing, reprice};
#[doc(hidden)]
pub use room::describe as describe_budget_use;
pub use room::without_amounts;
pub(crate) use room::{OVER_PROJECT_BUDGET, Room, check_extension};
pub use statement::Line;
pub use tariff::{Extra, ExtraPrices, StoppedBilling, Tariff};

use crate::{Draft, Feature, rejected::Violation};

/// Milliseconds in an hour.
pub const HOUR_MS: u64 = 3_600_000;
/// Milliseconds in a day.
pub const DAY_MS: u64 = 24 * HOUR_MS;
/// Hours in the average month, for which monthly prices are quoted.
pub const HOURS_PER_MONTH: u64 = 730;

/// Bills own hosts when an hour has ended, and deletes old bills.
pub(crate) fn tick(draft: &mut Draft) {
    if draft.state().has(Feature::Costs) {
        let now = draft.state().last_wall_ms;
        host_share::bill_hosts(draft, now - now % HOUR_MS);
        bill::prune(draft);
    }
}

/// Formats an amount to the nearest cent: `3990.12`.
#[must_use]
pub fn format_cents(micros: u64) -> String {
    let cents = micros.saturating_add(5_000) / 10_000;
    format!("{}.{:02}", cents / 100, cents % 100)
}

/// Refuses a price above `dollars_max` US dollars. Such a price is a typing error, and would distort bills for good.
pub(crate) fn check_plausible(
    draft: &Draft,
    field: &str,
    micros: u64,
    dollars_max: u64,
) -> Option<Violation> {
    let currency = draft.state().currency();
    let max = currency.convert_dollars(dollars_max * 1_000_000);
    let (price, limit, code) = (format_cents(micros), format_cents(max), &currency.code);
    (micros > max).then(|| {
        Violation::new(field, format!("is {price} {code}; it must be at most {limit} {code}"))
    })
}

/// Narrows an amount that was computed in 128 bits. It saturates at both ends.
fn narrow(amount: i128) -> u64 {
    u64::try_from(amount.max(0)).unwrap_or(u64::MAX)
}
