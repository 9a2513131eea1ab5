//! Renting: which machine a VM gets in a provider's zone, and the spending limits.
//!
//! Renting is opt-in at three levels: the VM's price cap, the project's allowance at the provider, and the provider's
//! overall limit. The log entry that places a VM in a zone chooses the machine, and checks all three and the monthly
//! budgets. So any node can rent the machine afterwards, and two entries cannot both spend the same money.

mod choice;
mod existing_machine;
mod nesting;
mod record;

pub(crate) use nesting::can_nest;
pub use nesting::has_nesting;
pub use record::MachineRecord;

use std::sync::Arc;

use serde::{Deserialize, Serialize};

use crate::{
    Fence, State,
    id::{ProviderId, VmId},
    name::Name,
    table::Amount,
};

/// Limits on the machine that is rented for a VM when the cluster's own hosts are full.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
#[serde(rename = "Rent")]
pub struct RentalPolicy {
    /// The most that its machine may cost, millionths of the cluster's currency.
    pub price_max_micros_per_hour: u64,
    /// Restricts renting to this provider.
    pub provider: Option<Name>,
    /// Restricts renting to this region, as the provider names it.
    pub region: Option<String>,
    /// Restricts renting to this zone, as the provider names it.
    pub zone: Option<String>,
    /// Restricts renting to this machine type, as the provider names it.
    #[serde(rename = "machine")]
    pub machine_type: Option<String>,
    /// Whether its CPUs may be shared with other customers: cheaper, and slow under steady load.
    #[serde(rename = "shared")]
    pub allow_shared_cpu: bool,
    /// Whether it is a spot machine: cheaper, but the provider can preempt it at any time.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub spot: bool,
    /// Whether KVM must work in it.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub nested: bool,
}

/// The machine that is rented for an instance.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Rental {
    /// The provider.
    pub provider: ProviderId,
    /// The project that it is for.
    pub project: Name,
    /// The revision of the log entry that rented it. With the VM's id it forms the idempotency key for the provider.
    pub since: Fence,
    /// Its type, as the provider names it.
    #[serde(rename = "machine")]
    pub machine_type: String,
    /// The provider's name for the image.
    pub image: String,
    /// The number of virtual CPUs.
    pub vcpus: u32,
    /// Its price, millionths of the cluster's currency, without disks and address. Since protocol 6 it follows the
    /// provider's prices.
    pub price_micros_per_hour: u64,
    /// The terms of a spot machine; `None` for an on-demand one.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub spot: Option<SpotTerms>,
    /// After a resize: the cost of the old machine type, which applies until the VM restarts on this one.
    #[serde(rename = "until_start", default, skip_serializing_if = "Option::is_none")]
    pub spend_until_start: Option<Spend>,
}

/// The terms on which a spot machine is rented.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct SpotTerms {
    /// The price of an on-demand machine of the same type, millionths of the cluster's currency.
    #[serde(rename = "ordinary_micros_per_hour")]
    pub on_demand_micros_per_hour: u64,
    /// The provider may charge at most this, millionths of a US dollar: the price can rise while the machine is rented.
    pub dollar_max_micros_per_hour: u64,
}

/// The total vCPUs and hourly price of a set of rented machines, or a limit on them.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Spend {
    /// Virtual CPUs.
    pub vcpus: u32,
    /// Millionths of the currency.
    pub price_micros_per_hour: u64,
}

/// A project's spending limits at a provider.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Allowance {
    /// The most that one VM may cost, millionths of the cluster's currency.
    pub vm_price_micros_per_hour: u64,
    /// The most that all of them may cost at one time, millionths of the cluster's currency.
    pub price_micros_per_hour: u64,
}

impl Amount for Spend {
    fn plus(self, other: Spend) -> Spend {
        Spend {
            vcpus: self.vcpus.saturating_add(other.vcpus),
            price_micros_per_hour: self
                .price_micros_per_hour
                .saturating_add(other.price_micros_per_hour),
        }
    }

    fn minus(self, other: Spend) -> Spend {
        Spend {
            vcpus: self.vcpus.saturating_sub(other.vcpus),
            price_micros_per_hour: self
                .price_micros_per_hour
                .saturating_sub(other.price_micros_per_hour),
        }
    }
}

impl Rental {
    /// The name under which a shortage of this machine is recorded. Spot and on-demand machines of a type run out
    /// separately.
    #[must_use]
    pub fn backoff_key(&self) -> String {
        backoff_key(&self.machine_type, self.spot.is_some())
    }

    /// The amount that counts against spending limits: the greater of its cost before and after the next start.
    #[must_use]
    pub fn spend(&self) -> Spend {
        let (next_spend, current_spend) = (self.next_spend(), self.current_spend());
        Spend {
            vcpus: next_spend.vcpus.max(current_spend.vcpus),
            price_micros_per_hour: next_spend
                .price_micros_per_hour
                .max(current_spend.price_micros_per_hour),
        }
    }

    const fn next_spend(&self) -> Spend {
        Spend { vcpus: self.vcpus, price_micros_per_hour: self.price_micros_per_hour }
    }

    /// The cost of the machine that the VM has until its next start.
    fn current_spend(&self) -> Spend {
        self.spend_until_start.unwrap_or_else(|| self.next_spend())
    }

    /// Returns this rental for a VM that keeps the machine of `old` until its next start.
    pub(crate) fn replacing(self, old: &Rental) -> Rental {
        let spend_until_start =
            Some(old.current_spend()).filter(|current_spend| *current_spend != self.next_spend());
        Rental { spend_until_start, ..self }
    }

    /// Clears the old machine's cost once the VM has started on the new one.
    pub(crate) fn after_start(rental: Arc<Rental>) -> Arc<Rental> {
        match rental.spend_until_start {
            Some(_) => Arc::new(Rental { spend_until_start: None, ..Rental::clone(&rental) }),
            None => rental,
        }
    }
}

impl State {
    /// Whether a VM still has the machine that was rented for it in the entry `since`. The zone is ignored, since a
    /// cloud's operator may move machines.
    #[must_use]
    pub fn has_machine(&self, vm: VmId, since: Fence) -> bool {
        let instances = [self.instance_of(vm), self.secondary_of(vm)].into_iter().flatten();
        let mut rentals = instances.filter_map(|instance| instance.rental.as_ref());
        rentals.any(|rental| rental.since == since)
    }

    /// The total rented from a provider by one project.
    #[must_use]
    pub fn project_spend(&self, provider: ProviderId, project: &Name) -> Spend {
        self.indexes.rental_spend.of(&(provider, project.clone()))
    }

    /// The total rented from a provider by all projects.
    #[must_use]
    pub fn provider_spend(&self, provider: ProviderId) -> Spend {
        let from = (provider, Name::first());
        let projects = self
            .indexes
            .rental_spend
            .range(from..)
            .take_while(|((owner, _), _)| *owner == provider);
        projects.fold(Spend::default(), |sum, (_, spend)| sum.plus(*spend))
    }
}

fn backoff_key(machine_type: &str, spot: bool) -> String {
    if spot { format!("{machine_type} (spot)") } else { machine_type.to_owned() }
}

/// Formats an hourly price: `0.0416/h`.
#[must_use]
pub fn format_per_hour(micros: u64) -> String {
    format!("{}/h", format_micros(micros))
}

/// Formats an amount: `0.0416`.
#[must_use]
pub fn format_micros(micros: u64) -> String {
    let (whole, rest) = (micros / 1_000_000, format!("{:06}", micros % 1_000_000));
    let rest = rest.trim_end_matches('0');
    format!("{whole}.{rest:0<2}")
}
