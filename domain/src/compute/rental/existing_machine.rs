//! Prices of machines that already exist. When a VM adopts one, it counts as rented for that VM.

use std::{collections::BTreeMap, sync::Arc};

use super::{Rental, RentalPolicy};
use crate::{
    State,
    host::{Host, Kind, Zone},
    region::Offer,
    vm::{Vm, VmSpec},
};

impl State {
    /// The price and offer for a machine type; `None` if unknown. At providers with arbitrary sizes, named like
    /// `3x5000`, it is the cheapest offer that is at least as large.
    #[must_use]
    pub fn matching_offer(&self, host: &Host, machine_type: &str) -> Option<(u64, &Offer)> {
        let zone = host.zone()?;
        let provider = self.providers.get(&zone.provider)?;
        let region = self.regions.get(&(provider.id, zone.region.clone()))?;
        let (offers, currency) = (&region.offers, self.currency());
        let exact = offers.iter().find(|offer| offer.machine_type == machine_type);
        let price = |offer| provider.prices.on_demand_price(&zone.region, offer, &currency);
        let has_price = |priced: &(u64, &Offer)| priced.0 > 0;
        if exact.is_some() {
            return exact.map(|offer| (price(offer), offer)).filter(has_price);
        }
        let (vcpus, memory_mib) = size(offers, machine_type)?;
        let large_enough =
            offers.iter().filter(|it| it.vcpus >= vcpus && it.memory_mib >= memory_mib && !it.arm);
        large_enough.map(|offer| (price(offer), offer)).filter(has_price).min()
    }

    /// Builds the rental for an existing machine that `vm` adopts. The usual spending limits apply.
    ///
    /// # Errors
    /// If the VM may not have the machine. The reason is a phrase for a placement summary: "3 without known prices".
    pub(crate) fn rental_for_adoption(
        &self,
        vm: &Vm,
        host: &Host,
        machine_type: &str,
    ) -> Result<Rental, String> {
        let no_price_error =
            || format!("without a price for {machine_type} (see `novacron price set`)");
        let (_, offer) = self.matching_offer(host, machine_type).ok_or_else(no_price_error)?;
        let rent = vm.spec.rent.clone().unwrap_or_default();
        let rent = Some(RentalPolicy { machine_type: Some(offer.machine_type.clone()), ..rent });
        let spec = Arc::new(VmSpec { rent, ..VmSpec::clone(&vm.spec) });
        let rental = self.rental(&Vm { spec, ..vm.clone() }, &without_backoffs(host))?;
        Ok(Rental { machine_type: machine_type.to_owned(), vcpus: vm.spec.vcpus, ..rental })
    }
}

/// Returns the zone without its shortages, which do not matter because no new machine is requested.
fn without_backoffs(host: &Host) -> Host {
    let mut host = host.clone();
    if let Kind::Zone(zone) = &mut host.kind {
        *zone = Zone { backoffs: BTreeMap::new(), ..zone.clone() };
    }
    host
}

/// Parses a size such as `3x5000` into vCPUs and memory in MiB. Only for providers with arbitrary sizes, recognized by
/// offers with such names.
fn size(offers: &[Offer], machine_type: &str) -> Option<(u32, u32)> {
    let mut names =
        offers.iter().map(|it| (&it.machine_type, format!("{}x{}", it.vcpus, it.memory_mib)));
    let (vcpus, memory_mib) = machine_type.split_once('x')?;
    let size = (vcpus.parse().ok()?, memory_mib.parse().ok()?);
    names.any(|(name, size)| *name == size).then_some(size)
}
