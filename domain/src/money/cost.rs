//! Costs: what VMs cost, and the budgets that limit what is rented.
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
mod hold;
mod host_price;
mod host_share;
mod ledger;
mod month;
mod reprice;
mod room;
mod statement;

pub use bill::{Account, Bill, BillKey, Days, OTHER_LABEL_VALUE, Owner, Source};
pub(crate) use bill::{convert_bills, forget_project};
pub use charge::{Charge, ChargeKey};
pub(crate) use charge::{recheck_charges, reconcile_charges, was_stopped_by_cluster};
pub use command::CostCommand;
pub(crate) use hold::release_holds;
pub use host_price::{HostPrice, HostPricePatch, PowerPrice};
pub(crate) use host_share::{bill_hosts_until_now, host_changed, host_removed};
pub use ledger::{BudgetUse, Payer};
pub(crate) use ledger::{Ledger, budget_periods};
pub use month::{InvalidMonth, Month};
pub(crate) use reprice::{price_of_existing, reprice};
#[doc(hidden)]
pub use room::describe as describe_budget_use;
pub use room::without_amounts;
pub(crate) use room::{Room, check_extension};
pub use statement::Line;

pub use crate::{
    provider::{Extra, ExtraPrices, StoppedBilling, Tariff, format_cents},
    time::{DAY_MS, HOUR_MS, HOURS_PER_MONTH},
};

use crate::{Draft, Feature};

/// Bills own hosts when an hour has ended, deletes old bills, and frees held money that nothing needs.
pub(crate) fn tick(draft: &mut Draft) {
    if draft.state().has(Feature::Costs) {
        let now = draft.state().last_wall_ms;
        host_share::bill_hosts(draft, now - now % HOUR_MS);
        bill::prune(draft);
        release_holds(draft);
    }
}

/// Narrows an amount that was computed in 128 bits. It saturates at both ends.
fn narrow(amount: i128) -> u64 {
    u64::try_from(amount.max(0)).unwrap_or(u64::MAX)
}
