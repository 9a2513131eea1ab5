//! A flavor of nova as a machine type.

use std::collections::BTreeMap;

use domain::region::Offer;
use serde::Deserialize;

/// A flavor, as nova returns it.
#[derive(Clone, Deserialize)]
pub(super) struct Flavor {
    pub(super) id: String,
    pub(super) name: String,
    vcpus: u32,
    /// MiB.
    ram: u32,
    /// GiB; 0 if its machines boot from volumes.
    pub(super) disk: u32,
    #[serde(default, rename = "OS-FLV-DISABLED:disabled")]
    is_disabled: bool,
    /// Requirements on hosts. Policy may hide them.
    #[serde(default)]
    extra_specs: BTreeMap<String, String>,
}

impl Flavor {
    /// Returns the offer, unless the flavor is disabled.
    pub(super) fn offer(&self) -> Option<Offer> {
        // Operators mark ARM flavors with `trait:COMPUTE_ARCH_AARCH64=required` or
        // `capabilities:cpu_info:arch=aarch64`.
        let arm = self.extra_specs.iter().any(|(name, value)| {
            (name.ends_with("ARCH_AARCH64") && value == "required") || value.ends_with("aarch64")
        });
        (!self.is_disabled).then(|| Offer {
            // OpenStack has no prices, and a price of 0 is never chosen. This nominal one puts the smallest flavor
            // first, until an admin sets another.
            price_micros_per_hour: u64::from(self.vcpus) + u64::from(self.ram.div_ceil(1024)),
            machine_type: self.name.clone(),
            vcpus: self.vcpus,
            memory_mib: self.ram,
            shared_cpu: false,
            arm,
            spot_price_micros_per_hour: 0,
            disk_mib: self.disk.saturating_mul(1024),
        })
    }
}
