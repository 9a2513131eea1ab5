//! Renting: which machine a VM gets in a zone, and what may be spent.
//!
//! Nothing is rented that nobody allowed. A VM names its highest price, a project what it may spend at a provider, and
//! the provider what all may. The entry that places a VM in a zone chooses the machine and checks all three, so that any
//! node can rent it from then on, and two entries cannot both take what is left.

mod choice;
mod record;
mod there;

pub use record::MachineRecord;

use std::sync::Arc;

use serde::{Deserialize, Serialize};

use crate::{
    Fence, State,
    id::{ProviderId, VmId},
    name::Name,
    table::Amount,
};

/// What a VM allows to be rented for it when machines of our own are full.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct Rent {
    /// The most that its machine may cost, millionths of the cluster's currency.
    pub price_max_micros_per_hour: u64,
    /// The one provider to rent from.
    pub provider: Option<Name>,
    /// The one region, as the provider names it.
    pub region: Option<String>,
    /// The one zone, as the provider names it.
    pub zone: Option<String>,
    /// The one machine type, as the provider names it.
    pub machine: Option<String>,
    /// Whether its CPUs may be shared with other customers: cheaper, and slow under steady load.
    pub shared: bool,
    /// Whether it is a spot machine: cheaper, and the provider can take it back at any time.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub spot: bool,
}

/// The machine that is rented for an instance.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Rental {
    /// The provider.
    pub provider: ProviderId,
    /// The project that it is for.
    pub project: Name,
    /// With the VM's id this is the key under which the machine is rented, once: see [`Rental::key`].
    pub since: Fence,
    /// Its type, as the provider names it.
    pub machine: String,
    /// What the image is called there.
    pub image: String,
    /// Its virtual CPUs.
    pub vcpus: u32,
    /// What it costs, millionths of the cluster's currency. For a spot machine it is the price at which it was rented.
    pub price_micros_per_hour: u64,
    /// The terms of a spot machine; none for one that the provider cannot take back.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub spot: Option<Spot>,
    /// What the machine takes that the VM still has, if it gets this one with its next start.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub until_start: Option<Spend>,
}

/// On what terms a spot machine is rented.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Spot {
    /// What the same machine costs if the provider cannot take it back, millionths of the cluster's currency.
    pub ordinary_micros_per_hour: u64,
    /// The provider may charge at most this, millionths of a US dollar: the price can rise while the machine is rented.
    pub dollar_max_micros_per_hour: u64,
}

/// Machines that are rented together cost so much. As a limit: the most that may be rented at one time.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Spend {
    /// Virtual CPUs.
    pub vcpus: u32,
    /// Millionths of the currency.
    pub price_micros_per_hour: u64,
}

/// What a project may spend at a provider.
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
    /// What the provider is out of if it refuses this machine. It may have an ordinary one and no spot machine of a type.
    #[must_use]
    pub fn offered_as(&self) -> String {
        offered_as(&self.machine, self.spot.is_some())
    }

    /// What it takes of what may be spent: the most that it does before and after the next start.
    #[must_use]
    pub fn spend(&self) -> Spend {
        let (own, now) = (self.own(), self.now());
        Spend {
            vcpus: own.vcpus.max(now.vcpus),
            price_micros_per_hour: own.price_micros_per_hour.max(now.price_micros_per_hour),
        }
    }

    const fn own(&self) -> Spend {
        Spend { vcpus: self.vcpus, price_micros_per_hour: self.price_micros_per_hour }
    }

    /// What the machine takes that the VM has until its next start.
    fn now(&self) -> Spend {
        self.until_start.unwrap_or_else(|| self.own())
    }

    /// The same, for a VM that has the machine of `old` until its next start.
    pub(crate) fn instead_of(self, old: &Rental) -> Rental {
        let until_start = Some(old.now()).filter(|now| *now != self.own());
        Rental { until_start, ..self }
    }

    /// The same, now that the VM has started with it.
    pub(crate) fn started(rental: Arc<Rental>) -> Arc<Rental> {
        match rental.until_start {
            Some(_) => Arc::new(Rental { until_start: None, ..Rental::clone(&rental) }),
            None => rental,
        }
    }
}

impl State {
    /// Whether a VM has the machine that was rented for it in this entry. In which zone does not matter: a cloud's operator
    /// may move machines.
    #[must_use]
    pub fn has_machine(&self, vm: VmId, since: Fence) -> bool {
        let instances = [self.instance_of(vm), self.spare_of(vm)].into_iter().flatten();
        let mut rentals = instances.filter_map(|instance| instance.rental.as_ref());
        rentals.any(|rental| rental.since == since)
    }

    /// What is rented from a provider for one project.
    #[must_use]
    pub fn rented_for(&self, provider: ProviderId, project: &Name) -> Spend {
        self.indexes.rented.of(&(provider, project.clone()))
    }

    /// What is rented from a provider in all.
    #[must_use]
    pub fn rented_from(&self, provider: ProviderId) -> Spend {
        let from = (provider, Name::first());
        let projects = self.indexes.rented.range(from..).take_while(|((of, _), _)| *of == provider);
        projects.fold(Spend::default(), |sum, (_, spend)| sum.plus(*spend))
    }
}

fn offered_as(machine: &str, spot: bool) -> String {
    if spot { format!("{machine} (spot)") } else { machine.to_owned() }
}

/// A price for people: `0.0416/h`.
#[must_use]
pub fn per_hour(micros: u64) -> String {
    format!("{}/h", amount(micros))
}

/// An amount for people: `0.0416`.
#[must_use]
pub fn amount(micros: u64) -> String {
    let (whole, rest) = (micros / 1_000_000, format!("{:06}", micros % 1_000_000));
    let rest = rest.trim_end_matches('0');
    format!("{whole}.{rest:0<2}")
}
