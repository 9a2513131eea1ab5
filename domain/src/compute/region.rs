//! The machine types that a provider offers in a region, and their prices.

use serde::{Deserialize, Serialize};

use crate::{
    Revision,
    id::ProviderId,
    provider::Tariff,
    table::{Resource, identify},
};

/// A region of a provider's account, with the machine types that it has.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Region {
    /// The provider.
    pub provider: ProviderId,
    /// The provider's name for it: `eu-central-1`.
    pub name: String,
    /// Its machine types, by list price.
    pub offers: Vec<Offer>,
    /// When the prices were set or read, Unix milliseconds.
    pub priced_wall_ms: u64,
    /// Why the last attempt to read the machine types failed.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub failure: Option<String>,
    /// The prices of disks, addresses and egress, and how machines are billed.
    #[serde(default, skip_serializing_if = "crate::state::is_zero")]
    pub tariff: Tariff,
    /// Why the last reading was held back until an admin confirms it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub doubt: Option<String>,
    /// The entry that changed it last.
    pub revision: Revision,
}

/// A machine type that can be rented.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Offer {
    /// Its list price per hour, millionths of a US dollar; 0 if unknown. [`Prices::of`](crate::provider::Prices::of)
    /// gives the actual price.
    pub price_micros_per_hour: u64,
    /// The provider's name for it: `m7i.large`.
    #[serde(rename = "machine")]
    pub machine_type: String,
    /// The number of virtual CPUs.
    pub vcpus: u32,
    /// Its memory, MiB.
    pub memory_mib: u32,
    /// Whether its CPUs are shared with other customers, and slow down under steady load.
    #[serde(rename = "shared", default, skip_serializing_if = "std::ops::Not::not")]
    pub shared_cpu: bool,
    /// Whether its CPUs are ARM and not x86-64.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub arm: bool,
    /// The list price of a spot machine, which the provider can preempt; 0 if this type has no spot offer.
    #[serde(default, skip_serializing_if = "crate::state::is_zero")]
    pub spot_price_micros_per_hour: u64,
    /// The disk that comes with it, MiB. 0: it has none, or disks are independent of types.
    #[serde(default, skip_serializing_if = "crate::state::is_zero")]
    pub disk_mib: u32,
}

impl Offer {
    /// Whether the type can run an x86-64 guest of this size.
    #[must_use]
    pub const fn fits(&self, vcpus: u32, memory_mib: u32, allow_shared_cpu: bool) -> bool {
        self.vcpus >= vcpus
            && self.memory_mib >= memory_mib
            && (allow_shared_cpu || !self.shared_cpu)
            && !self.arm
    }
}

impl Region {
    /// Whether spot machines can be rented there.
    #[must_use]
    pub fn has_spot(&self) -> bool {
        self.offers.iter().any(|offer| offer.spot_price_micros_per_hour > 0)
    }
}

impl Resource for Region {
    identify! {
        "region", |row| key: (ProviderId, String) = (row.provider, row.name.clone()),
        name: &row.name, project: None
    }

    fn text_bytes(&self) -> usize {
        self.offers.iter().map(|offer| size_of::<Offer>() + offer.machine_type.len()).sum()
    }
}
