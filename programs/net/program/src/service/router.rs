//! Router advertisements (RFC 4861). They name no on-link prefix, so a guest sends everything to its gateway.

use std::{
    collections::BTreeMap,
    net::{IpAddr, Ipv6Addr},
    time::Duration,
};

use domain::network::{GATEWAY_MAC, LocalNic};

use super::{View, Views, claims::Claims, current, socket::Datagrams};
use crate::layout;

const ALL_NODES: Ipv6Addr = Ipv6Addr::new(0xff02, 0, 0, 0, 0, 0, 0, 1);
const INTERVAL: Duration = Duration::from_secs(300);
/// The longest that RFC 4861 allows.
const LIFETIME_SECONDS: u16 = 9000;
/// More would not fit into one packet.
const ROUTES_MAX: usize = 50;

const ROUTER_SOLICITATION: u8 = 133;
const ROUTER_ADVERTISEMENT: u8 = 134;
const NEIGHBOUR_ADVERTISEMENT: u8 = 136;

pub async fn serve(socket: Datagrams, mut views: Views, claims: Claims) {
    // The last advertisement for each device.
    let mut sent = BTreeMap::new();
    let mut interval = tokio::time::interval(INTERVAL);
    loop {
        tokio::select! {
            _ = interval.tick() => sent = advertise_changes(&socket, &current(&views), &BTreeMap::new()),
            Ok(()) = views.changed() => sent = advertise_changes(&socket, &current(&views), &sent),
            packet = socket.receive() => match packet.bytes.as_slice() {
                [ROUTER_SOLICITATION, ..] => {
                    if let Some(advertisement) = sent.get(&packet.device) {
                        socket.send6(advertisement, packet.device, ALL_NODES, 0);
                    }
                }
                // Only an unsolicited one is an announcement.
                [NEIGHBOUR_ADVERTISEMENT, _, _, _, flags, _, _, _, rest @ ..] if flags & 0x40 == 0 => {
                    if let Some(target) = rest.first_chunk::<16>() {
                        claims.record(&current(&views), packet.device, IpAddr::from(*target));
                    }
                }
                _ => {}
            },
        }
    }
}

/// Sends the advertisements that differ from `sent`, and returns all.
fn advertise_changes(
    socket: &Datagrams,
    view: &View,
    sent: &BTreeMap<u32, Vec<u8>>,
) -> BTreeMap<u32, Vec<u8>> {
    let mtu = layout::mtu(&view.plan);
    let for_device = |device: &u32| Some((*device, advertisement(view.nic(*device)?.1, mtu)));
    let all: BTreeMap<u32, Vec<u8>> = view.taps.keys().filter_map(for_device).collect();
    for (device, bytes) in all.iter().filter(|(device, bytes)| sent.get(device) != Some(bytes)) {
        socket.send6(bytes, *device, ALL_NODES, 0);
    }
    all
}

fn advertisement(nic: &LocalNic, mtu: u16) -> Vec<u8> {
    const HOP_LIMIT: u8 = 64;
    /// The managed flag: guests get their addresses by DHCPv6.
    const MANAGED: u8 = 0x80;
    let lifetime = if nic.default_route { LIFETIME_SECONDS } else { 0 };
    // The kernel fills in the checksum.
    let mut bytes = vec![ROUTER_ADVERTISEMENT, 0, 0, 0, HOP_LIMIT, MANAGED];
    bytes.extend(lifetime.to_be_bytes());
    // The guest keeps its own timers.
    bytes.extend([0; 8]);
    // Each option starts with its type, and its length in units of 8 bytes.
    bytes.extend([1, 1]);
    bytes.extend(GATEWAY_MAC.bytes());
    bytes.extend([5, 1, 0, 0]);
    bytes.extend(u32::from(mtu).to_be_bytes());
    let routes = nic.reachable.iter().filter(|prefix| !nic.default_route && !prefix.is_ipv4());
    for prefix in routes.take(ROUTES_MAX) {
        let IpAddr::V6(first) = prefix.first() else { continue };
        // Route information (RFC 4191).
        bytes.extend([24, 3, prefix.length(), 0]);
        bytes.extend(u32::from(LIFETIME_SECONDS).to_be_bytes());
        bytes.extend(first.octets());
    }
    bytes
}
