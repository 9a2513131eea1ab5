//! Devices of a host that a guest gets for itself: PCI devices, their virtual functions, and USB devices.
//!
//! The cluster only counts them. A driver finds them in [`sysfs`], and records in a [`Ledger`] who has each.

mod ledger;
pub mod sysfs;
#[cfg(test)]
mod tests;

pub use ledger::Ledger;

use std::{collections::BTreeMap, path::PathBuf};

use domain::{device::Stock, id::VmId, name::Name};
use serde::{Deserialize, Serialize};

/// The devices that a host offers, by kind.
pub type Offers = BTreeMap<Name, Offer>;

/// An entry of `[host.devices]` in `cluster.toml`.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct Offer {
    /// The vendor and product of PCI devices, such as `10de:26b9`.
    pub pci: Option<String>,
    /// The vendor and product of USB devices.
    pub usb: Option<String>,
    /// The only serial number of a USB device that is offered.
    pub serial: Option<String>,
    /// The VLAN into which the host puts a NIC's virtual functions.
    pub vlan: Option<u16>,
    /// A program that erases a device after a VM has had it. Its argument is the device's address.
    pub clean: Option<PathBuf>,
    /// Simulator only: the number of devices.
    pub units: Option<u32>,
}

impl Offer {
    /// Returns the mistake in it, with the remedy.
    #[must_use]
    pub fn problem(&self) -> Option<&'static str> {
        let is_number = |it: &str| it.len() == 4 && it.bytes().all(|it| it.is_ascii_hexdigit());
        let is_id =
            |id: &String| id.split_once(':').is_some_and(|(a, b)| is_number(a) && is_number(b));
        let problems = [
            (self.pci.is_some() == self.usb.is_some(), "needs either pci or usb"),
            (
                !self.pci.iter().chain(&self.usb).all(is_id),
                "needs an id such as 10de:26b9; `novacron host devices` lists them",
            ),
            (self.serial.is_some() && self.usb.is_none(), "has a serial, which is only for usb"),
            (self.vlan.is_some() && self.pci.is_none(), "has a vlan, which is only for pci"),
            (self.vlan.is_some_and(|id| !(1..=4_094).contains(&id)), "needs a vlan from 1 to 4094"),
            (
                self.clean.as_ref().is_some_and(|it| it.is_relative()),
                "needs an absolute path for clean",
            ),
        ];
        problems.into_iter().find(|(is_wrong, _)| *is_wrong).map(|(_, problem)| problem)
    }
}

/// One unit: a USB device, or a PCI device with the rest of its IOMMU group.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Device {
    /// Its PCI address. For USB, `usb-` and its id and serial number, or else its port.
    pub address: String,
    /// Vendor and product, such as `10de:26b9`.
    pub id: String,
    /// Its class or product name.
    pub description: String,
    /// The kind under which the host offers it.
    pub kind: Option<Name>,
    /// Its bus and its number there, if it is on USB.
    pub usb: Option<(u16, u16)>,
    /// The PCI functions that go to the guest together, in order.
    pub functions: Vec<String>,
    /// The NUMA node that it is attached to.
    pub numa_node: Option<u16>,
    /// Why no guest can get it now, with the remedy.
    pub problem: Option<String>,
    /// The VM that has it.
    pub vm: Option<VmId>,
    /// The [owner](crate::Hardware::device_owner) that has used it since it was cleaned.
    pub used_by: Option<String>,
}

/// Counts the offered devices for the cluster. One with a problem counts only while a VM has it.
#[must_use]
pub fn stock(devices: &[Device]) -> BTreeMap<Name, Stock> {
    let mut all = BTreeMap::<Name, Stock>::new();
    for device in devices {
        let Some(kind) = &device.kind else { continue };
        let stock = all.entry(kind.clone()).or_default();
        stock.is_usb = device.usb.is_some();
        if device.problem.is_none() || device.vm.is_some() {
            stock.units += 1;
            device.used_by.iter().for_each(|it| *stock.used_by.entry(it.clone()).or_default() += 1);
        }
    }
    all
}
