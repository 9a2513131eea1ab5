//! A flavor of nova as a machine type.

use std::collections::BTreeMap;

use domain::region::Offer;
use serde::Deserialize;

/// What nova says of a flavor.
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
    /// What hosts must have. Not everybody may see it.
    #[serde(default)]
    extra_specs: BTreeMap<String, String>,
}

impl Flavor {
    /// The flavor as an offer, unless nobody gets it.
    pub(super) fn offer(&self) -> Option<Offer> {
        // Operators say it as `trait:COMPUTE_ARCH_AARCH64=required` or `capabilities:cpu_info:arch=aarch64`.
        let arm = self.extra_specs.iter().any(|(name, value)| {
            (name.ends_with("ARCH_AARCH64") && value == "required") || value.ends_with("aarch64")
        });
        Some(Offer {
            // OpenStack has no prices, and 0 is never chosen. This price puts the smallest first, until somebody sets another.
            price_micros_per_hour: u64::from(self.vcpus) + u64::from(self.ram.div_ceil(1024)),
            machine: self.name.clone(),
            vcpus: self.vcpus,
            memory_mib: self.ram,
            shared: false,
            arm,
            spot_price_micros_per_hour: 0,
            disk_mib: self.disk.saturating_mul(1024),
        })
        .filter(|_| !self.is_disabled)
    }
}
