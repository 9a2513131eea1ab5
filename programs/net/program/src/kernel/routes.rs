//! Computes the addresses, neighbours, routes and policy rules of a namespace with guests. No I/O.

use std::{
    collections::{BTreeMap, BTreeSet},
    net::{IpAddr, Ipv4Addr, SocketAddr},
};

use domain::{
    network::{GATEWAY_IPV6, HostNetwork, HostNumber, Move, Namespace, Prefix, Via},
    vm::Mac,
};

use super::guests::{index, taps};
use crate::{
    layout::{self, ARRIVING},
    netlink::{
        device::Devices,
        entry::{Entry, Hop, MAIN_TABLE},
    },
};

const METRIC: u32 = 100;
/// The kernel uses a route with this metric at once when the device of the better one ends.
const FALLBACK_METRIC: u32 = 200;
const UNREACHABLE_METRIC: u32 = 300;

struct Builder<'a> {
    plan: &'a HostNetwork,
    namespace: &'a Namespace,
    taps: BTreeMap<Mac, u32>,
    tunnel: Option<u32>,
    entries: Vec<Entry>,
}

/// Returns the entries for the devices that are up.
pub fn entries(plan: &HostNetwork, namespace: &Namespace, devices: &Devices) -> BTreeSet<Entry> {
    let (taps, tunnel) = (taps(namespace, devices), index(devices, layout::TUNNEL));
    let mut builder = Builder { plan, namespace, taps, tunnel, entries: Vec::new() };
    builder.add_nics(index(devices, "lo"));
    builder.add_peers(devices.contains_key(layout::UPLINK));
    builder.add_guests();
    builder.add_arriving();
    if let Some(device) = index(devices, layout::UPLINK) {
        let (address, mac) = (layout::VETH_NEXT_HOP.into(), layout::DOWNLINK_MAC);
        builder.entries.push(Entry::Neighbour { device, address, mac });
        builder.route(MAIN_TABLE, everything(), Hop::Gateway { device, address, mtu: None });
    }
    let address = layout::wireguard_address(plan.number);
    // Without the WireGuard device, the default route would send the tunnels' packets out unencrypted.
    builder.route(MAIN_TABLE, Prefix::around(address, 20), Hop::Unreachable);
    let wireguard = devices.keys().find(|name| name.starts_with(layout::WIREGUARD));
    if let Some(device) = wireguard.and_then(|name| index(devices, name)) {
        builder.entries.push(Entry::Address { device, address: address.into() });
        builder.route(MAIN_TABLE, Prefix::around(address, 20), Hop::Device(device));
    }
    builder.entries.into_iter().collect()
}

/// Lists the routes that still lead to the source of an incoming migration, each with that host and the NIC.
pub fn arriving(namespace: &Namespace) -> impl Iterator<Item = (HostNumber, Prefix, Mac)> {
    let nics = namespace.nics.iter().filter_map(|(mac, nic)| match nic.moving? {
        Move::From(host) => Some((host, *mac, nic)),
        Move::To(_) => None,
    });
    nics.flat_map(move |(host, mac, nic)| {
        let prefixes = nic.allowed.iter().copied().chain([nic.ipv4.into(), nic.ipv6.into()]);
        prefixes
            .filter(move |prefix| namespace.routes.get(prefix) == Some(&Via::Host(host)))
            .map(move |prefix| (host, prefix, mac))
    })
}

fn everything() -> Prefix {
    Prefix::around(Ipv4Addr::UNSPECIFIED, 0)
}

impl Builder<'_> {
    /// Adds the best route to a prefix.
    fn route(&mut self, table: u32, prefix: Prefix, hop: Hop) {
        let metric = if hop == Hop::Unreachable { UNREACHABLE_METRIC } else { METRIC };
        self.entries.push(Entry::Route { table, prefix, metric, hop });
    }

    fn add_nics(&mut self, loopback: Option<u32>) {
        for (&mac, nic) in &self.namespace.nics {
            let gateway = |device| Entry::Address { device, address: nic.gateway.into() };
            self.entries.extend(loopback.map(gateway));
            let Some(&device) = self.taps.get(&mac) else { continue };
            self.entries.extend([
                Entry::Address { device, address: GATEWAY_IPV6.into() },
                Entry::Neighbour { device, address: nic.ipv4.into(), mac },
                Entry::Neighbour { device, address: nic.ipv6.into(), mac },
            ]);
        }
    }

    fn add_peers(&mut self, has_uplink: bool) {
        let Some(device) = self.tunnel else { return };
        let address = layout::tunnel_ipv6(self.plan.number).into();
        self.entries.push(Entry::Address { device, address });
        self.entries.push(Entry::Rule { is_ipv4: true, mark: 0, table: MAIN_TABLE });
        for (&number, peer) in &self.plan.peers {
            let mac = layout::tunnel_mac(number);
            let inner = SocketAddr::from((layout::wireguard_address(number), layout::INNER_PORT));
            let to = if self.plan.encrypted { Some(inner) } else { peer.endpoint };
            self.entries.extend(to.map(|to| Entry::Forwarding { device, mac, to }));
            self.entries.extend([
                Entry::Neighbour { device, address: layout::tunnel_ipv4(number).into(), mac },
                Entry::Neighbour { device, address: layout::tunnel_ipv6(number).into(), mac },
            ]);
            if has_uplink {
                let table = layout::peer_table(number);
                self.route(table, everything(), self.to_host(number, everything()));
                self.entries.push(Entry::Rule { is_ipv4: true, mark: number.into(), table });
            }
        }
    }

    fn add_guests(&mut self) {
        let namespace = self.namespace;
        for prefix in &namespace.prefixes {
            self.route(MAIN_TABLE, *prefix, Hop::Unreachable);
        }
        for (&prefix, via) in &namespace.routes {
            let mac = match *via {
                Via::Nic(mac) => mac,
                Via::Host(host) => {
                    self.route(MAIN_TABLE, prefix, self.to_host(host, prefix));
                    continue;
                }
            };
            self.route(MAIN_TABLE, prefix, self.to_nic(mac, prefix));
            if let Some(Move::To(target)) = namespace.nics.get(&mac).and_then(|nic| nic.moving) {
                let (metric, hop) = (FALLBACK_METRIC, self.to_host(target, prefix));
                self.entries.push(Entry::Route { table: MAIN_TABLE, prefix, metric, hop });
            }
        }
    }

    fn add_arriving(&mut self) {
        let namespace = self.namespace;
        let mut routes: BTreeMap<Prefix, Mac> =
            arriving(namespace).map(|(_, prefix, mac)| (prefix, mac)).collect();
        // A prefix may contain the addresses of other guests on this host.
        if routes.keys().any(|prefix| !prefix.is_single()) {
            routes.extend(namespace.routes.iter().filter_map(|(prefix, via)| match via {
                Via::Nic(mac) => Some((*prefix, *mac)),
                Via::Host(_) => None,
            }));
        }
        for (prefix, mac) in routes {
            self.route(ARRIVING, prefix, self.to_nic(mac, prefix));
            let is_ipv4 = prefix.is_ipv4();
            self.entries.push(Entry::Rule { is_ipv4, mark: ARRIVING, table: ARRIVING });
        }
    }

    /// The kernel resolves a single allowed address itself, since the guest may use another MAC for it. A wider prefix
    /// is behind a router in the guest.
    fn to_nic(&self, mac: Mac, prefix: Prefix) -> Hop {
        let (Some(&device), Some(nic)) = (self.taps.get(&mac), self.namespace.nics.get(&mac))
        else {
            return Hop::Unreachable;
        };
        if prefix.is_single() {
            return Hop::Device(device);
        }
        let address = if prefix.is_ipv4() { nic.ipv4.into() } else { nic.ipv6.into() };
        Hop::Gateway { device, address, mtu: None }
    }

    fn to_host(&self, host: HostNumber, prefix: Prefix) -> Hop {
        let (Some(device), Some(peer)) = (self.tunnel, self.plan.peers.get(&host)) else {
            return Hop::Unreachable;
        };
        let address: IpAddr = match prefix.is_ipv4() {
            true => layout::tunnel_ipv4(host).into(),
            false => layout::tunnel_ipv6(host).into(),
        };
        let mtu = Some(peer.mtu.max(layout::MTU_MIN)).filter(|mtu| *mtu < layout::mtu(self.plan));
        Hop::Gateway { device, address, mtu: mtu.map(u32::from) }
    }
}
