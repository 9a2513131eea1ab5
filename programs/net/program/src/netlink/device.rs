//! Network devices.

use std::{collections::BTreeMap, io, net::Ipv6Addr};

use domain::{network::GATEWAY_MAC, vm::Mac};
use net_protocol::{Counters, tunnel};
use netlink_packet_core::{
    NLM_F_CREATE, NLM_F_EXCL, NlasIterator, parse_mac, parse_string, parse_u32,
};
use netlink_packet_route::{
    RouteNetlinkMessage,
    link::{
        InfoData, InfoKind, InfoVeth, InfoVxlan, LinkAttribute, LinkFlags, LinkHeader, LinkInfo,
        LinkMessage, Stats64,
    },
};
use nix::libc::{
    IFLA_ADDRESS, IFLA_IFALIAS, IFLA_IFNAME, IFLA_INFO_KIND, IFLA_LINKINFO, IFLA_MTU, IFLA_STATS64,
};

use super::Netlink;
use crate::{layout, netns::Netns};

/// The devices of a namespace, by name.
pub type Devices = BTreeMap<String, Device>;

#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Device {
    pub index: u32,
    pub is_up: bool,
    pub mtu: u32,
    pub mac: Option<Mac>,
    /// For a tunnel, the settings with which it was created.
    pub alias: String,
    pub is_vxlan: bool,
}

/// The settings of a VXLAN device that cannot be changed.
#[derive(Clone, Copy, Debug)]
pub struct Vxlan {
    pub id: u32,
    pub port: u16,
    pub is_ipv6: bool,
    pub mac: Mac,
}

impl Netlink {
    pub fn devices(&self) -> io::Result<Devices> {
        let found = self.dump(RouteNetlinkMessage::GetLink(LinkMessage::default()), parse)?;
        Ok(found.into_iter().map(|(name, device, _)| (name, device)).collect())
    }

    /// Returns each device's counters as the guest behind it sees them.
    pub fn counters(&self) -> io::Result<BTreeMap<String, Counters>> {
        let found = self.dump(RouteNetlinkMessage::GetLink(LinkMessage::default()), parse)?;
        Ok(found.into_iter().map(|(name, _, counters)| (name, counters)).collect())
    }

    /// Creates a VXLAN device in `target`. Its socket stays in this namespace.
    pub fn create_vxlan(&self, vxlan: Vxlan, target: &Netns) -> io::Result<()> {
        let mut data =
            vec![InfoVxlan::Id(vxlan.id), InfoVxlan::Port(vxlan.port), InfoVxlan::Learning(false)];
        data.extend(vxlan.is_ipv6.then_some(InfoVxlan::Local6(Ipv6Addr::UNSPECIFIED)));
        let info = vec![LinkInfo::Kind(InfoKind::Vxlan), LinkInfo::Data(InfoData::Vxlan(data))];
        let mut link = named(layout::TUNNEL, vxlan.mac);
        link.attributes.push(LinkAttribute::NetNsFd(target.descriptor()));
        self.create(link, info)
    }

    /// Creates the device of a rented machine's NIC in `target`. Its socket stays in this namespace, which has the tunnel.
    pub fn create_tunnelled_tap(&self, nic: Mac, target: &Netns) -> io::Result<()> {
        let data = vec![
            InfoVxlan::Id(tunnel::VXLAN_ID),
            InfoVxlan::Port(tunnel::VXLAN_PORT),
            InfoVxlan::Group(tunnel::MACHINE_ADDRESS),
            InfoVxlan::Learning(false),
        ];
        let info = vec![LinkInfo::Kind(InfoKind::Vxlan), LinkInfo::Data(InfoData::Vxlan(data))];

        let mut link = named(&nic.tap_name(), GATEWAY_MAC);
        link.attributes.push(LinkAttribute::NetNsFd(target.descriptor()));
        self.create(link, info)
    }

    /// Creates the veth pair between this namespace and the shared one.
    pub fn create_uplink(&self, shared: &Netns) -> io::Result<()> {
        let mut peer = named(layout::UPLINK, layout::UPLINK_MAC);
        peer.attributes.push(LinkAttribute::NetNsFd(shared.descriptor()));
        let data = InfoData::Veth(vec![InfoVeth::Peer(peer)]);
        let info = vec![LinkInfo::Kind(InfoKind::Veth), LinkInfo::Data(data)];
        self.create(named(layout::DOWNLINK, layout::DOWNLINK_MAC), info)
    }

    pub fn create_wireguard(&self, name: &str) -> io::Result<()> {
        let mut link = LinkMessage::default();
        link.attributes.push(LinkAttribute::IfName(name.to_owned()));
        self.create(link, vec![LinkInfo::Kind(InfoKind::Wireguard)])
    }

    fn create(&self, mut link: LinkMessage, info: Vec<LinkInfo>) -> io::Result<()> {
        link.attributes.push(LinkAttribute::LinkInfo(info));
        self.change((RouteNetlinkMessage::NewLink(link), NLM_F_CREATE | NLM_F_EXCL))
    }

    /// Changes a device from `current` to `wanted`. The kernel applies the flag `up` after the other attributes.
    pub fn update_device(&self, current: &Device, wanted: &Device) -> io::Result<()> {
        if current == wanted {
            return Ok(());
        }
        let mut link = indexed(current);
        link.header.change_mask = LinkFlags::Up;
        link.header.flags.set(LinkFlags::Up, wanted.is_up);
        link.attributes.push(LinkAttribute::Mtu(wanted.mtu));
        if let Some(mac) = wanted.mac.filter(|_| wanted.mac != current.mac) {
            link.attributes.push(LinkAttribute::Address(mac.bytes().to_vec()));
        }
        if wanted.alias != current.alias {
            link.attributes.push(LinkAttribute::IfAlias(wanted.alias.clone()));
        }
        self.change((RouteNetlinkMessage::SetLink(link), 0))
    }

    /// Moves a device to another namespace, where it arrives down.
    pub fn move_device(&self, device: &Device, target: &Netns) -> io::Result<()> {
        let mut link = indexed(device);
        link.attributes.push(LinkAttribute::NetNsFd(target.descriptor()));
        self.change((RouteNetlinkMessage::SetLink(link), 0))
    }

    pub fn delete_device(&self, device: &Device) -> io::Result<()> {
        self.change((RouteNetlinkMessage::DelLink(indexed(device)), 0))
    }
}

impl Device {
    /// Returns the same device, up and with this MTU.
    pub fn up(&self, mtu: u16) -> Device {
        Device { is_up: true, mtu: mtu.into(), ..self.clone() }
    }

    pub fn down(&self) -> Device {
        Device { is_up: false, ..self.clone() }
    }
}

fn named(name: &str, mac: Mac) -> LinkMessage {
    let mut link = LinkMessage::default();
    link.attributes =
        vec![LinkAttribute::IfName(name.to_owned()), LinkAttribute::Address(mac.bytes().to_vec())];
    link
}

fn indexed(device: &Device) -> LinkMessage {
    let mut link = LinkMessage::default();
    link.header.index = device.index;
    link
}

/// Reads only the attributes that are needed: a newer kernel's other attributes must not hide a device.
fn parse(payload: &[u8]) -> Option<(String, Device, Counters)> {
    /// The size of the kernel's `ifinfomsg`.
    const HEADER_BYTES: usize = 16;

    let header = LinkHeader::parse(payload).ok()?;
    let is_up = header.flags.contains(LinkFlags::Up);
    let mut device = Device { index: header.index, is_up, ..Device::default() };
    let (mut name, mut counters) = (None, Counters::default());
    for attribute in NlasIterator::new(payload.get(HEADER_BYTES..)?).ok()? {
        let value = attribute.value();
        match attribute.kind_bare() {
            IFLA_IFNAME => name = parse_string(value).ok(),
            IFLA_MTU => device.mtu = parse_u32(value).ok()?,
            IFLA_ADDRESS => device.mac = parse_mac(value).ok().map(Mac::from_bytes),
            IFLA_IFALIAS => device.alias = parse_string(value).unwrap_or_default(),
            IFLA_LINKINFO => {
                let mut info = attribute.nlas().ok()?;
                device.is_vxlan =
                    info.any(|it| it.kind_bare() == IFLA_INFO_KIND && it.value() == b"vxlan\0");
            }
            IFLA_STATS64 => {
                let stats = Stats64::parse(value).ok()?;
                counters = Counters {
                    received_bytes: stats.tx_bytes,
                    sent_bytes: stats.rx_bytes,
                    received_packets: stats.tx_packets,
                    sent_packets: stats.rx_packets,
                };
            }
            _ => {}
        }
    }
    Some((name?, device, counters))
}
