//! The elements that give a guest devices of its host.

use domain::{id::VmId, vm::Mac};
use drivers::{DriverError, ErrorKind, device::Device};
use serde::Serialize;
use twox_hash::XxHash3_64;

/// A device that a VM has, and the VLAN of a NIC's virtual function.
pub(crate) type Unit = (Device, Option<u16>);

/// A `<hostdev>`, or the `<interface>` of a virtual function.
#[derive(Default, Serialize)]
#[serde(rename = "hostdev")]
pub(super) struct HostDevice {
    #[serde(rename = "@mode", skip_serializing_if = "Option::is_none")]
    mode: Option<&'static str>,
    #[serde(rename = "@type")]
    kind: &'static str,
    /// Otherwise the host's own driver would get the device back, in whatever state the guest has left it.
    #[serde(rename = "@managed")]
    managed: &'static str,
    source: Source,
    #[serde(skip_serializing_if = "Option::is_none")]
    mac: Option<Attributes>,
    #[serde(skip_serializing_if = "Option::is_none")]
    vlan: Option<Vlan>,
    #[serde(skip_serializing_if = "Option::is_none")]
    alias: Option<Attributes>,
    #[serde(skip_serializing_if = "Option::is_none")]
    address: Option<Attributes>,
}

/// An element that has only attributes. Their names begin with `@`.
type Attributes = std::collections::BTreeMap<&'static str, String>;

#[derive(Default, Serialize)]
struct Source {
    address: Attributes,
}

#[derive(Serialize)]
struct Vlan {
    tag: Attributes,
}

/// The alias by which a USB device is found in a running guest.
pub(super) fn usb_alias(address: &str) -> String {
    format!("ua-usb-{:x}", XxHash3_64::oneshot(address.as_bytes()))
}

impl HostDevice {
    fn new(kind: &'static str, address: Attributes) -> HostDevice {
        HostDevice {
            mode: Some("subsystem"),
            kind,
            managed: "no",
            source: Source { address },
            ..HostDevice::default()
        }
    }

    pub(super) fn usb(device: &Device) -> Option<HostDevice> {
        let (bus, number) = device.usb?;
        let address = [("@bus", bus.to_string()), ("@device", number.to_string())].into();
        let alias = Some([("@name", usb_alias(&device.address))].into());
        Some(HostDevice { alias, ..HostDevice::new("usb", address) })
    }

    /// The functions of a PCI device, in one slot behind this port. Drivers of cards with several functions expect that.
    fn pci(device: &Device, port: usize) -> impl Iterator<Item = HostDevice> {
        device.functions.iter().enumerate().map(move |(number, function)| {
            let parts = function.split([':', '.']).map(|part| format!("0x{part}"));
            let source = ["@domain", "@bus", "@slot", "@function"].into_iter().zip(parts).collect();
            let place = [
                ("@type", "pci".to_owned()),
                ("@bus", port.to_string()),
                ("@function", number.to_string()),
            ];
            let has_more = number == 0 && device.functions.len() > 1;
            let address =
                place.into_iter().chain(has_more.then(|| ("@multifunction", "on".to_owned())));
            HostDevice { address: Some(address.collect()), ..HostDevice::new("pci", source) }
        })
    }

    /// Makes a virtual function a NIC, whose MAC address and VLAN the host enforces.
    fn into_nic(mut self, (vm, position): (VmId, usize), vlan: u16) -> HostDevice {
        let [a, b, c, d, e, ..] =
            XxHash3_64::oneshot(format!("{vm}.{position}").as_bytes()).to_le_bytes();
        let mac = Some([("@address", Mac::from_bytes([0x62, a, b, c, d, e]).to_string())].into());
        self.source.address.insert("@type", "pci".to_owned());
        let vlan = Some(Vlan { tag: [("@id", vlan.to_string())].into() });
        HostDevice { mode: None, kind: "hostdev", mac, vlan, ..self }
    }

    /// Returns a VM's `<hostdev>` and `<interface>` elements. Each PCI device takes a port from `first_port` on.
    pub(super) fn all(vm: VmId, units: &[Unit], first_port: usize) -> [Vec<HostDevice>; 2] {
        let mut devices: Vec<_> =
            units.iter().filter_map(|(device, _)| HostDevice::usb(device)).collect();
        let mut nics = Vec::new();
        for (position, (device, vlan)) in units.iter().filter(|it| it.0.usb.is_none()).enumerate() {
            let functions = HostDevice::pci(device, first_port + position);
            match vlan {
                Some(vlan) => nics.extend(functions.map(|it| it.into_nic((vm, position), *vlan))),
                None => devices.extend(functions),
            }
        }
        [devices, nics]
    }

    pub(super) fn to_xml(&self) -> Result<String, DriverError> {
        quick_xml::se::to_string(self)
            .map_err(|error| DriverError::new(ErrorKind::Permanent, error.to_string()))
    }
}
