//! External addresses. The host answers ARP for them as a proxy and never owns them, so its own services are never
//! reachable there.

use std::{
    collections::{BTreeMap, BTreeSet},
    net::Ipv4Addr,
    os::fd::AsRawFd,
};

use anyhow::{Context, Result};
use domain::network::{HostNetwork, Move, SHARED};
use nix::{
    ifaddrs::getifaddrs,
    sys::socket::{LinkAddr, MsgFlags, sendto},
};
use socket2::{Domain, Socket, Type};

use super::guests::namespace;
use crate::{log, netlink::device::Devices, netns::Netns};

/// A single announcement can be lost, or arrive before the old host's last response.
const ANNOUNCEMENTS: u8 = 3;

/// Lists the addresses for which this host answers. An address is released when its guest ends, even without a new
/// plan, because a fenced host's guests restart elsewhere.
pub fn held(plan: &HostNetwork, devices: &Devices) -> impl Iterator<Item = Ipv4Addr> {
    let nics = &namespace(plan, SHARED).nics;
    let has_guest = move |address: Ipv4Addr| {
        nics.iter().filter(|(_, nic)| nic.ipv4 == address).any(|(mac, nic)| {
            devices.contains_key(&mac.tap_name()) || matches!(nic.moving, Some(Move::To(_)))
        })
    };
    let held =
        plan.external.iter().filter(move |(_, found)| found.announced && has_guest(found.to));
    held.map(|(address, _)| *address)
}

/// Sends gratuitous ARP for new addresses.
pub struct Announcer {
    socket: Socket,
    /// The link-layer address of each address's device, and the number of announcements that are left.
    held: BTreeMap<(u32, Ipv4Addr), (LinkAddr, u8)>,
}

impl Announcer {
    pub fn open() -> Result<Announcer> {
        let socket = Socket::new(Domain::PACKET, Type::RAW.nonblocking(), None)
            .context("cannot open a packet socket; run novacron-net as root")?;
        Ok(Announcer { socket, held: BTreeMap::new() })
    }

    /// Takes the addresses that the host holds, each with its device, and announces the new ones.
    pub fn update(
        &mut self,
        host: &Netns,
        devices: &Devices,
        held: BTreeSet<(u32, Ipv4Addr)>,
    ) -> Result<()> {
        self.held.retain(|key, _| held.contains(key));
        for (index, address) in held {
            if self.held.contains_key(&(index, address)) {
                continue;
            }
            let name = devices.iter().find(|(_, device)| device.index == index);
            let links = getifaddrs()?.filter_map(|found| found.address?.as_link_addr().copied());
            let link = links.into_iter().find(|link| link.ifindex() == index as usize);
            let (Some((name, _)), Some(link)) = (name, link) else { continue };
            // The kernel would delay each response by up to 0.8 s.
            host.set(&[(&format!("ipv4/neigh/{name}/proxy_delay"), "0")])?;
            announce(&self.socket, &link, address);
            self.held.insert((index, address), (link, ANNOUNCEMENTS - 1));
        }
        Ok(())
    }

    /// Sends the next announcement of each address that has some left.
    pub fn repeat(&mut self) {
        for ((_, address), (link, left)) in self.held.iter_mut().filter(|(_, (_, left))| *left > 0)
        {
            announce(&self.socket, link, *address);
            *left -= 1;
        }
    }
}

/// Broadcasts an ARP request from the address for itself (RFC 5227).
fn announce(socket: &Socket, link: &LinkAddr, address: Ipv4Addr) {
    /// The EtherType of ARP; then Ethernet, IPv4, their lengths, and "request".
    const HEADER: [u8; 10] = [8, 6, 0, 1, 8, 0, 6, 4, 0, 1];
    let (mac, ip) = (link.addr().unwrap_or_default(), address.octets());
    let frame = [&[0xff; 6][..], &mac, &HEADER, &mac, &ip, &[0; 6], &ip].concat();
    if let Err(error) = sendto(socket.as_raw_fd(), &frame, link, MsgFlags::empty()) {
        log(&format!("cannot announce {address}: {error}"));
    }
}
