//! Where devices are plugged in.
//!
//! A device keeps its address from start to start, and so does the port that it is in: Linux names network cards by their
//! addresses, and Windows takes a card in another place for a new one. libvirt gives each device the first free port, network
//! cards first. So ports come first, and what needs none has an address of its own behind them.

use serde::Serialize;

/// Ports that are free for what is plugged in while a guest runs.
const FREE: usize = 12;

#[derive(Serialize)]
pub(crate) struct Controller {
    #[serde(rename = "@type")]
    kind: &'static str,
    #[serde(rename = "@model")]
    model: &'static str,
    #[serde(rename = "@index")]
    index: usize,
    #[serde(skip_serializing_if = "Option::is_none")]
    address: Option<Address>,
}

/// A place on the first bus. Ports take the lowest ones, eight in each.
#[derive(Serialize)]
pub(crate) struct Address {
    #[serde(rename = "@type")]
    kind: &'static str,
    #[serde(rename = "@bus")]
    bus: &'static str,
    #[serde(rename = "@slot")]
    slot: &'static str,
}

impl Address {
    pub(crate) const fn at(slot: &'static str) -> Address {
        Address { kind: "pci", bus: "0x00", slot }
    }
}

impl Controller {
    /// Those of a machine with so many virtio disks and network cards.
    pub(crate) fn all(devices: usize) -> Vec<Controller> {
        // The agent's channel and the balloon.
        let others = 2;
        let port =
            |index| Controller { kind: "pci", model: "pcie-root-port", index, address: None };
        // Other kinds of USB controllers keep QEMU busy when the guest is idle.
        let address = Some(Address::at("0x1d"));
        let usb = Controller { kind: "usb", model: "qemu-xhci", index: 0, address };
        (1..=devices + others + FREE).map(port).chain([usb]).collect()
    }
}
