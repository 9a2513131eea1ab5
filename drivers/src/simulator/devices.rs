//! Simulated devices. A host has as many of each kind as its offer says, and a `clean` program succeeds at once.

use domain::name::Name;

use super::world::HostState;
use crate::{
    DriverError, LaunchSpec,
    device::{Device, Offer, Offers},
};

/// Returns an offer of two devices of the kind `gpu`.
#[must_use]
pub fn sample_devices() -> Offers {
    let offer = Offer { pci: Some("10de:26b9".to_owned()), units: Some(2), ..Offer::default() };
    Offers::from([(Name::new("gpu").expect("the literal is a name"), offer)])
}

fn find(offers: &Offers) -> Vec<Device> {
    let device = |(kind, offer): (&Name, &Offer), number| Device {
        address: format!("{kind}-{number}"),
        id: offer.pci.clone().or(offer.usb.clone()).unwrap_or_default(),
        description: "simulated".to_owned(),
        kind: Some(kind.clone()),
        usb: offer.usb.as_ref().map(|_| (0, 0)),
        ..Device::default()
    };
    let units =
        offers.iter().flat_map(|it| (0..it.1.units.unwrap_or(1)).map(move |n| device(it, n)));
    units.collect()
}

impl HostState {
    /// Frees the devices of released instances, cleans, and lists all.
    pub(super) fn devices(&mut self, offers: &Offers) -> Vec<Device> {
        for device in self.ledger.describe(find(offers)) {
            if device.vm.is_some_and(|vm| !self.domains.contains_key(&vm)) {
                self.ledger.free(&device.address);
            }
        }
        let can_clean = |kind: &Name| offers.get(kind).is_some_and(|it| it.clean.is_some());
        while let Some((address, _)) = self.ledger.begin_cleaning(can_clean) {
            self.ledger.end_cleaning(&address, Ok(()));
        }
        self.ledger.describe(find(offers))
    }

    /// Gives a VM exactly the devices in its spec.
    pub(super) fn assign_devices(
        &mut self,
        launch: &LaunchSpec,
        offers: &Offers,
    ) -> Result<(), DriverError> {
        self.ledger
            .surplus(launch.vm, &launch.spec.devices)
            .iter()
            .for_each(|it| self.ledger.free(it));
        self.devices(offers);
        let holder = (launch.vm, launch.hardware.device_owner.as_str());
        self.ledger.take(holder, &launch.spec.devices, find(offers)).map(drop)
    }
}
