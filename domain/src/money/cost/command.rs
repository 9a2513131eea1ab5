//! Commands that set the prices of the cluster's own hosts.

use serde::{Deserialize, Serialize};

use super::{HostPrice, HostPricePatch, PowerPrice, host_share::bill_hosts_until_now};
use crate::{
    Draft, Revision, State, hooks,
    host::Host,
    id::HostId,
    limit,
    provider::check_plausible,
    rejected::{Rejected, Violation},
    resource::{Facts, ResourceCommand},
    table::Resource,
};

/// A command about the prices of own hosts. Each applies from now on, and changes no bill of the past.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub enum CostCommand {
    /// Set, change or remove the price of some hosts.
    SetHostPrices {
        /// The hosts, at most [`limit::BATCH_MAX`].
        hosts: Vec<HostId>,
        /// The change to each host's price. `None` removes it.
        patch: Option<HostPricePatch>,
    },
    /// Set the price of electricity; 0 removes it.
    SetPowerPrice {
        /// See [`PowerPrice::micros_per_kwh`].
        micros_per_kwh: u64,
    },
}

impl ResourceCommand for CostCommand {
    fn facts(&self) -> Facts {
        Facts::ADMIN
    }

    fn decide(self, draft: &mut Draft) -> Result<(), Rejected> {
        hooks::changing_prices(draft);
        match self {
            CostCommand::SetHostPrices { hosts, patch } => set_host_prices(draft, &hosts, patch),
            CostCommand::SetPowerPrice { micros_per_kwh } => set_power_price(draft, micros_per_kwh),
        }
    }
}

fn set_host_prices(
    draft: &mut Draft,
    hosts: &[HostId],
    patch: Option<HostPricePatch>,
) -> Result<(), Rejected> {
    Rejected::check_batch("hosts", hosts.len())?;
    Rejected::check_violations(patch.map(|patch| patch.violations(draft)).unwrap_or_default())?;
    let mut prices = Vec::new();
    for id in hosts {
        let host =
            draft.state().hosts.get(id).ok_or_else(|| Rejected::not_found(Host::KIND, id))?;
        let price = patch.map(|patch| patch.apply(draft.state(), *id));
        check_host_price(draft.state(), host, price.as_ref())?;
        prices.push((*id, price));
    }
    bill_hosts_until_now(draft);
    for (host, price) in prices {
        draft.reply_object(Host::KIND, host);
        match price {
            Some(price) => draft.put(price),
            None => draft.delete::<HostPrice>(host),
        }
    }
    Ok(())
}

fn check_host_price(state: &State, host: &Host, price: Option<&HostPrice>) -> Result<(), Rejected> {
    let is_zero =
        |it: &HostPrice| it.purchase_micros == 0 && it.watts == 0 && it.monthly_micros == 0;
    let message = if host.zone().is_some() {
        format!("{} is a provider's zone; correct its prices with `novacron price set`", host.name)
    } else if price.is_some() && crate::hooks::is_rented(state, host.node) {
        format!("{} is rented, and its machine is billed already; leave it out", host.name)
    } else if price.is_some_and(is_zero) {
        format!(
            "{} would cost nothing; give a purchase price, watts or a monthly amount",
            host.name
        )
    } else {
        return Ok(());
    };
    Rejected::check_violations(vec![Violation::new("hosts", message)])
}

fn set_power_price(draft: &mut Draft, micros_per_kwh: u64) -> Result<(), Rejected> {
    let max = limit::UNIT_PRICE_DOLLARS_MAX;
    let violation = check_plausible(draft, "micros_per_kwh", micros_per_kwh, max);
    Rejected::check_violations(violation.into_iter().collect())?;
    bill_hosts_until_now(draft);
    draft.reply_object(PowerPrice::KIND, PowerPrice::KEY);
    match micros_per_kwh {
        0 => draft.delete::<PowerPrice>(PowerPrice::KEY.to_owned()),
        _ => draft.put(PowerPrice { micros_per_kwh, revision: Revision::ZERO }),
    }
    Ok(())
}
