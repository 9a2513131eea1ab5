//! The entries of a namespace's tables: addresses, neighbours, routes and rules.

use std::{
    collections::BTreeSet,
    net::{IpAddr, SocketAddr},
};

use anyhow::{Context, Result, bail};
use domain::{network::Prefix, vm::Mac};
use netlink_packet_core::{NLM_F_CREATE, NLM_F_EXCL, NLM_F_REPLACE};
use netlink_packet_route::{
    AddressFamily, RouteNetlinkMessage as Message,
    address::{AddressAttribute, AddressHeaderFlags, AddressMessage},
    neighbour::{NeighbourAttribute, NeighbourFlags, NeighbourMessage, NeighbourState},
    route::{
        RouteAttribute, RouteFlags, RouteMessage, RouteMetric, RouteProtocol, RouteScope, RouteType,
    },
    rule::{RuleAction, RuleAttribute, RuleMessage},
};
use nix::libc::{EADDRNOTAVAIL, EEXIST, ENODEV, ENOENT, ESRCH};

use super::{Change, Netlink, device::Devices};
use crate::layout;

/// Marks the entries of this program. iproute2's list of protocols does not assign it.
pub const PROTOCOL: RouteProtocol = RouteProtocol::Other(110);
pub const MAIN_TABLE: u32 = 254;

/// An entry. `device` is an index. The variants are in the order in which they must be added.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Entry {
    /// IPv4 with a length of 32, or link-local IPv6 with 64.
    Address {
        device: u32,
        address: IpAddr,
    },
    /// The destination of a VXLAN device's frames for `mac`.
    Forwarding {
        device: u32,
        mac: Mac,
        to: SocketAddr,
    },
    Neighbour {
        device: u32,
        address: IpAddr,
        mac: Mac,
    },
    Route {
        table: u32,
        prefix: Prefix,
        metric: u32,
        hop: Hop,
    },
    /// Packets with the mark use the table first.
    Rule {
        is_ipv4: bool,
        mark: u32,
        table: u32,
    },
    /// The device answers ARP for the address.
    Proxy {
        device: u32,
        address: IpAddr,
    },
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Hop {
    Unreachable,
    Device(u32),
    /// The gateway is on-link. `mtu`: bytes, if less than the device's.
    Gateway {
        device: u32,
        address: IpAddr,
        mtu: Option<u32>,
    },
}

/// The entries that the kernel has, as far as the process knows.
#[derive(Default)]
pub struct Entries(Option<BTreeSet<Entry>>);

impl Entries {
    /// Makes the next update read the kernel again.
    pub fn forget(&mut self) {
        self.0 = None;
    }

    /// Drops the entries of devices that are missing or down, as the kernel has done.
    pub fn retain_devices(&mut self, devices: &Devices) {
        let up: BTreeSet<u32> =
            devices.values().filter(|device| device.is_up).map(|device| device.index).collect();
        if let Some(known) = &mut self.0 {
            known.retain(|entry| entry.device().is_none_or(|device| up.contains(&device)));
        }
    }

    /// Sends the differences to the kernel. An entry that fails does not stop the others.
    pub fn update(
        &mut self,
        netlink: &Netlink,
        wanted: BTreeSet<Entry>,
        read: fn(&Netlink) -> std::io::Result<Vec<Entry>>,
    ) -> Result<()> {
        let known = match self.0.take() {
            Some(known) => known,
            None => read(netlink).context("cannot read the routes")?.into_iter().collect(),
        };
        let mut added: Vec<Entry> = wanted.difference(&known).copied().collect();
        // IPv6 refuses a gateway whose own route still leads to another device.
        added.sort_by_key(|entry| {
            matches!(entry, Entry::Route { hop: Hop::Gateway { .. }, .. } | Entry::Proxy { .. })
        });
        let replaced: BTreeSet<Entry> = added.iter().map(Entry::key).collect();
        let removed = known.difference(&wanted).filter(|entry| !replaced.contains(&entry.key()));
        let changes: Vec<(Entry, bool)> = (added.into_iter().map(|entry| (entry, true)))
            .chain(removed.map(|entry| (*entry, false)))
            .collect();
        let messages = changes.iter().map(|(entry, add)| entry.change(*add)).collect();
        let results = netlink.change_all(messages).context("cannot change the routes")?;
        for ((entry, add), result) in changes.into_iter().zip(results) {
            let Err(error) = result else { continue };
            match (add, error.raw_os_error()) {
                (true, Some(EEXIST)) if matches!(entry, Entry::Rule { .. }) => {}
                (false, Some(ENOENT | ESRCH | ENODEV | EADDRNOTAVAIL)) => {}
                (true, _) => bail!("cannot add {entry:?}: {error}"),
                (false, _) => bail!("cannot remove {entry:?}: {error}"),
            }
        }
        self.0 = Some(wanted);
        Ok(())
    }
}

impl Entry {
    fn device(&self) -> Option<u32> {
        match *self {
            Entry::Address { device, .. }
            | Entry::Forwarding { device, .. }
            | Entry::Neighbour { device, .. }
            | Entry::Proxy { device, .. }
            | Entry::Route { hop: Hop::Device(device) | Hop::Gateway { device, .. }, .. } => {
                Some(device)
            }
            Entry::Route { hop: Hop::Unreachable, .. } | Entry::Rule { .. } => None,
        }
    }

    /// Blanks the fields that the kernel replaces in one step. Entries with equal keys cannot coexist.
    fn key(&self) -> Entry {
        let mut key = *self;
        match &mut key {
            Entry::Forwarding { to, .. } => *to = SocketAddr::from(([0; 4], 0)),
            Entry::Neighbour { mac, .. } => *mac = Mac::from_bytes([0; 6]),
            Entry::Route { hop, .. } => *hop = Hop::Unreachable,
            Entry::Address { .. } | Entry::Rule { .. } | Entry::Proxy { .. } => {}
        }
        key
    }

    fn change(&self, add: bool) -> Change {
        let replace = if add { NLM_F_CREATE | NLM_F_REPLACE } else { 0 };
        let neighbour = if add { Message::NewNeighbour } else { Message::DelNeighbour };
        match *self {
            Entry::Address { device, address } => {
                let kind = if add { Message::NewAddress } else { Message::DelAddress };
                (kind(address_message(device, address)), replace)
            }
            Entry::Forwarding { device, mac, to } => {
                let mut message = neighbour_message(device, to.ip(), Some(mac));
                message.header.family = AddressFamily::Bridge;
                message.header.flags = NeighbourFlags::Own;
                message.attributes.push(NeighbourAttribute::Port(to.port()));
                (neighbour(message), replace)
            }
            Entry::Neighbour { device, address, mac } => {
                (neighbour(neighbour_message(device, address, Some(mac))), replace)
            }
            Entry::Proxy { device, address } => {
                let mut message = neighbour_message(device, address, None);
                message.header.flags = NeighbourFlags::Proxy;
                (neighbour(message), replace)
            }
            Entry::Route { table, prefix, metric, hop } => {
                let kind = if add { Message::NewRoute } else { Message::DelRoute };
                (kind(route_message(table, prefix, metric, hop)), replace)
            }
            Entry::Rule { is_ipv4, mark, table } => match rule_message(is_ipv4, mark, table) {
                rule if add => (Message::NewRule(rule), NLM_F_CREATE | NLM_F_EXCL),
                rule => (Message::DelRule(rule), 0),
            },
        }
    }
}

pub(super) fn family(is_ipv4: bool) -> AddressFamily {
    if is_ipv4 { AddressFamily::Inet } else { AddressFamily::Inet6 }
}

fn address_message(device: u32, address: IpAddr) -> AddressMessage {
    let mut message = AddressMessage::default();
    message.header.family = family(address.is_ipv4());
    message.header.index = device;
    message.header.prefix_len = if address.is_ipv4() { 32 } else { 64 };
    message.header.flags.set(AddressHeaderFlags::NoDad, address.is_ipv6());
    message.attributes = vec![AddressAttribute::Local(address), AddressAttribute::Address(address)];
    message
}

fn neighbour_message(device: u32, address: IpAddr, mac: Option<Mac>) -> NeighbourMessage {
    let mut message = NeighbourMessage::default();
    message.header.family = family(address.is_ipv4());
    message.header.ifindex = device;
    message.header.state = NeighbourState::Permanent;
    message.attributes = vec![
        NeighbourAttribute::Destination(address.into()),
        NeighbourAttribute::Protocol(PROTOCOL),
    ];
    let mac = mac.map(|mac| NeighbourAttribute::LinkLayerAddress(mac.bytes().to_vec()));
    message.attributes.extend(mac);
    message
}

fn route_message(table: u32, prefix: Prefix, metric: u32, hop: Hop) -> RouteMessage {
    let mut message = RouteMessage::default();
    message.header.address_family = family(prefix.is_ipv4());
    message.header.destination_prefix_length = prefix.length();
    message.header.protocol = PROTOCOL;
    message.header.kind = RouteType::Unicast;
    message.attributes = vec![
        RouteAttribute::Table(table),
        RouteAttribute::Destination(prefix.first().into()),
        RouteAttribute::Priority(metric),
    ];
    match hop {
        Hop::Unreachable => message.header.kind = RouteType::Unreachable,
        Hop::Device(device) => {
            message.header.scope = RouteScope::Link;
            message.attributes.push(RouteAttribute::Oif(device));
        }
        Hop::Gateway { device, address, mtu } => {
            message.header.flags = RouteFlags::OnLink;
            message.attributes.push(RouteAttribute::Oif(device));
            message.attributes.push(RouteAttribute::Gateway(address.into()));
            let metrics = mtu.map(|mtu| RouteAttribute::Metrics(vec![RouteMetric::Mtu(mtu)]));
            message.attributes.extend(metrics);
        }
    }
    message
}

fn rule_message(is_ipv4: bool, mark: u32, table: u32) -> RuleMessage {
    let mut message = RuleMessage::default();
    message.header.family = family(is_ipv4);
    message.header.action = RuleAction::ToTable;
    message.attributes = vec![
        // The kernel tries rules one by one. Most packets have no mark, and need not pass a rule for each peer.
        RuleAttribute::Priority(if mark == 0 { 100 } else { 200 }),
        RuleAttribute::FwMark(mark),
        RuleAttribute::FwMask(layout::ROUTING_MARKS),
        RuleAttribute::Table(table),
        RuleAttribute::Protocol(PROTOCOL),
    ];
    message
}
