//! The USB devices of running guests. QEMU knows one by its bus and its number there, which changes each time that it is
//! plugged into the host.

use std::{collections::BTreeMap, time::Duration};

use domain::id::VmId;
use drivers::{DriverError, LaunchSpec, Retry, device::Device};
use virt::domain::Domain;

use super::{
    cdrom::{alias, parse},
    hostdev::{HostDevice, usb_alias},
};
use crate::{
    calls::CallKind,
    host::{CallContext, LibvirtHost},
    problems::Step,
};

const POLL_INTERVAL: Duration = Duration::from_secs(3);
/// Keeps a hung QEMU from blocking the other VMs.
const REPLUG_TIMEOUT: Duration = Duration::from_secs(30);

/// A device in a guest's definition.
struct Attached {
    element: String,
    /// Its bus and number on the host.
    place: Option<(u16, u16)>,
}

fn attached(definition: &str, address: &str) -> Result<Option<Attached>, DriverError> {
    let document = parse(definition)?;
    let name = usb_alias(address);
    let Some(node) = document.descendants().find(|node| alias(*node) == Some(&name)) else {
        return Ok(None);
    };

    let source =
        node.descendants().find(|it| it.has_tag_name("address") && it.has_attribute("device"));
    let number = |name| source?.attribute(name)?.parse().ok();
    Ok(Some(Attached {
        element: definition[node.range()].to_owned(),
        place: number("bus").zip(number("device")),
    }))
}

impl CallContext {
    /// Plugs and unplugs the USB devices of a running guest. One that was pulled from the host is skipped.
    pub(crate) fn reconcile_usb(
        &self,
        launch: &LaunchSpec,
        domain: &Domain,
    ) -> Result<(), DriverError> {
        let surplus = self.devices.ledger.lock().surplus(launch.vm, &launch.spec.devices);
        for address in surplus.iter().filter(|address| address.starts_with("usb-")) {
            self.unplug_usb(domain, address)?;
            self.devices.change(|ledger| {
                ledger.free(address);
                Ok(())
            })?;
        }

        let mut wanted = launch.spec.devices.clone();
        wanted.retain(|kind, _| self.devices.offers.get(kind).is_some_and(|it| it.usb.is_some()));
        let devices = self.devices.take(launch, &wanted)?;
        devices
            .iter()
            .filter(|it| it.problem.is_none())
            .try_for_each(|device| self.plug_usb(domain, device))
    }

    fn find_usb(&self, domain: &Domain, address: &str) -> Result<Option<Attached>, DriverError> {
        attached(&domain.xml_desc(0).map_err(|error| self.libvirt().failed(&error))?, address)
    }

    fn unplug_usb(&self, domain: &Domain, address: &str) -> Result<(), DriverError> {
        let Some(Attached { element, .. }) = self.find_usb(domain, address)? else { return Ok(()) };
        self.libvirt()
            .unplug(domain, &element, address, || Ok(self.find_usb(domain, address)?.is_some()))
    }

    /// Gives a guest a device, unless it has it under its present number.
    fn plug_usb(&self, domain: &Domain, device: &Device) -> Result<(), DriverError> {
        let Some(usb) = HostDevice::usb(device) else { return Ok(()) };
        if self.find_usb(domain, &device.address)?.is_some_and(|it| it.place == device.usb) {
            return Ok(());
        }

        self.unplug_usb(domain, &device.address)?;
        self.libvirt().plug(domain, &usb.to_xml()?)
    }

    fn replug_usb(&self, vm: VmId, device: &Device) -> Result<(), DriverError> {
        let domain = self.libvirt().find_domain(vm)?.filter(|it| it.is_active().unwrap_or(false));
        domain.map_or(Ok(()), |domain| self.plug_usb(&domain, device))
    }
}

impl LibvirtHost {
    /// Gives guests their USB devices back when those are plugged in again, until the process exits.
    pub(crate) async fn replug_usb_devices(self) {
        let mut known: BTreeMap<String, (u16, u16)> = BTreeMap::new();

        while self.host.devices.offers.values().any(|offer| offer.usb.is_some()) {
            tokio::time::sleep(POLL_INTERVAL).await;
            let devices =
                self.run_read_only(|ctx| Ok(ctx.devices.list(false))).await.unwrap_or_default();

            for device in devices.into_iter().filter(|it| it.problem.is_none()) {
                let Some((vm, place)) = device.vm.zip(device.usb) else { continue };
                let is_new = known.get(&device.address) != Some(&place);
                let Some(lock) = is_new.then(|| self.host.locks.try_take(vm)).flatten() else {
                    continue;
                };

                // One attempt for each number. The VM's next change or start tries again.
                known.insert(device.address.clone(), place);
                let call =
                    self.call(CallKind::Change, Some(lock), move |ctx| ctx.replug_usb(vm, &device));
                let step = Step::of_vm(vm, "give the guest its USB device again");
                match tokio::time::timeout(REPLUG_TIMEOUT, call).await {
                    Ok(Ok(())) => step.succeeded(),
                    Ok(Err(error)) => step.failed(&error, Retry::Never),
                    Err(error) => step.failed(&error, Retry::Never),
                }
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn definition_has_the_number_that_a_device_had() {
        let definition = format!(
            "<devices><hostdev><source><address bus='1' device='4'/></source><alias name='{}'/>\
             <address type='usb' bus='0' port='2'/></hostdev></devices>",
            usb_alias("usb-1")
        );

        assert_eq!(attached(&definition, "usb-1").unwrap().unwrap().place, Some((1, 4)));
        assert!(attached(&definition, "usb-2").unwrap().is_none());
    }
}
