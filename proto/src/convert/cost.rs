//! Budgets, the prices of own hosts, and the costs of a month.

mod list;

pub use list::{CostQuery, Grouping, costs};

use domain::{
    State,
    cost::{HostPricePatch, Payer},
    host::{Capacity, Host},
    patch::Patch,
    rejected::Rejected,
};

use super::{format_time, invalid, read_time};
use crate::v1;

/// The VM whose share of each host's price is shown as an example.
const EXAMPLE_VM: Capacity = Capacity { cpu_millicores: 4_000, memory_mib: 16 * 1024, disk_mib: 0 };

/// The budget of a project or a provider, with its use.
#[must_use]
pub fn budget(state: &State, payer: &Payer) -> v1::Budget {
    let used = state.budget_use(payer);
    let (project, provider) = match payer {
        Payer::Project(name) => (name.to_string(), String::new()),
        Payer::Provider(name) => (String::new(), name.to_string()),
    };
    v1::Budget {
        project,
        provider,
        budget_micros: used.budget_micros,
        month: used.month.to_string(),
        ends_at: format_time(used.month.end_wall_ms()),
        spent_micros: used.spent_micros,
        taken_micros: used.taken_micros,
        taken_next_month_micros: used.taken_next_micros,
        currency: state.currency().code.clone(),
    }
}

/// Reads a change of a budget. A request without one keeps the budget.
#[must_use]
pub fn read_budget(change: Option<v1::BudgetChange>) -> Patch<u64> {
    change.map_or(Patch::Keep, |change| change.budget_micros.map_or(Patch::Clear, Patch::Set))
}

/// The price of an own host as the API shows it.
#[must_use]
pub fn host_price(state: &State, host: &Host) -> v1::HostPrice {
    let name = host.name.to_string();
    let Some(price) = state.host_prices.get(&host.id) else {
        return v1::HostPrice { host: name, ..Default::default() };
    };
    v1::HostPrice {
        host: name,
        priced: true,
        purchase_micros: price.purchase_micros,
        years: price.years,
        bought_at: format_time(price.bought_wall_ms),
        watts: price.watts,
        monthly_micros: price.monthly_micros,
        micros_per_hour: state.host_micros_per_hour(host.id).unwrap_or_default(),
        power_micros_per_hour: price.power_micros_per_hour(state.power_micros_per_kwh()),
        example_micros_per_hour: state.host_share(host, EXAMPLE_VM).unwrap_or_default(),
    }
}

/// Reads a change of hosts' prices. `None` removes them.
///
/// # Errors
/// If the time is invalid, or if the request both removes and sets a price.
pub fn read_host_price(
    message: &v1::SetHostPricesRequest,
) -> Result<Option<HostPricePatch>, Rejected> {
    let patch = HostPricePatch {
        purchase_micros: message.purchase_micros,
        years: message.years,
        bought_wall_ms: read_time("bought_at", &message.bought_at)?,
        watts: message.watts,
        monthly_micros: message.monthly_micros,
    };
    if message.remove && patch != HostPricePatch::default() {
        return Err(invalid("remove", "conflicts with a new price; use one of them"));
    }
    Ok((!message.remove).then_some(patch))
}
