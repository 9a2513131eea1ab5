//! A region's prices for what comes with a machine, and its rules for billing.

use serde::{Deserialize, Serialize};

use super::{Currency, Prices};
use crate::{
    State,
    host::Zone,
    state::is_zero,
    time::HOURS_PER_MONTH,
    variants::variants,
    vm::{Vm, VmSpec},
};

/// A region's list prices besides those of its machine types, and its rules for billing. Prices are millionths of a US
/// dollar; 0 means free, or included in the machine's price.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct Tariff {
    /// One GiB of disk for a month of 730 hours.
    #[serde(skip_serializing_if = "is_zero")]
    pub disk_micros_per_gib_month: u64,
    /// The public address that each machine gets.
    #[serde(skip_serializing_if = "is_zero")]
    pub address_micros_per_hour: u64,
    /// One GiB sent to the internet. It is shown, but not billed: the cluster does not meter traffic.
    #[serde(skip_serializing_if = "is_zero")]
    pub egress_micros_per_gib: u64,
    /// The usual disk of the provider's images, MiB. It is assumed for a spec that does not set the root disk's size.
    #[serde(skip_serializing_if = "is_zero")]
    pub image_disk_mib: u32,
    /// Whether a stopped machine is billed. Its disks and address always are.
    #[serde(skip_serializing_if = "is_zero")]
    pub stopped: StoppedBilling,
    /// Whether a machine keeps the price at which it was rented, until it is resized.
    #[serde(skip_serializing_if = "is_zero")]
    pub keeps_price: bool,
}

/// Whether a provider bills a stopped machine.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum StoppedBilling {
    /// It costs as much as a running one.
    #[default]
    Billed,
    /// It is free, however it stopped.
    Free,
    /// It is free if the cluster stopped it, but not if its guest shut down.
    FreeAfterStop,
}

/// Something besides the machine that has a price.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
#[derive(strum::IntoStaticStr, strum::VariantArray)]
#[strum(serialize_all = "snake_case")]
pub enum Extra {
    /// One GiB of disk for a month.
    Disk,
    /// A public address for an hour.
    Address,
    /// One GiB sent to the internet.
    Egress,
}

variants!(Extra: ALL, as_str);

/// The hourly prices of one VM's disks and address, millionths of the cluster's currency.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct ExtraPrices {
    /// All the VM's disks.
    pub disk_micros_per_hour: u64,
    /// The VM's public address.
    pub address_micros_per_hour: u64,
}

impl ExtraPrices {
    /// The sum of both, per hour.
    #[must_use]
    pub const fn total(self) -> u64 {
        self.disk_micros_per_hour.saturating_add(self.address_micros_per_hour)
    }
}

impl Tariff {
    /// The list price of `extra`, millionths of a US dollar.
    #[must_use]
    pub const fn list_price(&self, extra: Extra) -> u64 {
        match extra {
            Extra::Disk => self.disk_micros_per_gib_month,
            Extra::Address => self.address_micros_per_hour,
            Extra::Egress => self.egress_micros_per_gib,
        }
    }

    /// Prices the disks and the address of a VM. Each disk is billed in whole GiB. `image_disk_mib` is the size of the
    /// image's disk, or 0 if that is unknown.
    #[must_use]
    pub fn extra_prices(
        &self,
        prices: &Prices,
        currency: &Currency,
        spec: &VmSpec,
        image_disk_mib: u32,
    ) -> ExtraPrices {
        let root_mib = match spec.uses_image_disk_size() {
            true => image_disk_mib.max(self.image_disk_mib),
            false => spec.root_disk_mib,
        };
        let sizes = spec.disks.iter().map(|disk| disk.size_mib).chain([root_mib]);
        let gib: u64 = sizes.map(|mib| u64::from(mib.div_ceil(1024))).sum();
        let price = |extra| prices.extra_price(extra, self, currency);
        ExtraPrices {
            disk_micros_per_hour: price(Extra::Disk).saturating_mul(gib).div_ceil(HOURS_PER_MONTH),
            address_micros_per_hour: price(Extra::Address),
        }
    }
}

impl State {
    /// The tariff of a zone's region. It is empty until the region's prices have been read.
    #[must_use]
    pub fn tariff_of(&self, zone: &Zone) -> Tariff {
        let region = self.regions.get(&(zone.provider, zone.region.clone()));
        region.map(|region| region.tariff).unwrap_or_default()
    }

    /// Prices the disks and the address that a VM has, or would have, in a zone.
    #[must_use]
    pub fn extra_prices(&self, vm: &Vm, zone: &Zone) -> ExtraPrices {
        let Some(provider) = self.providers.get(&zone.provider) else {
            return ExtraPrices::default();
        };
        let tariff = self.tariff_of(zone);
        tariff.extra_prices(&provider.prices, &self.currency(), &vm.spec, vm.image_disk_mib)
    }
}
