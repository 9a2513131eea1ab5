//! A host's plan: the desired state of its kernel, DHCP server and DNS server. Plans are computed, not replicated.

use std::{
    collections::{BTreeMap, BTreeSet},
    net::{IpAddr, Ipv4Addr, Ipv6Addr, SocketAddr},
};

use serde::{Deserialize, Serialize};

use super::{Ports, Prefix, Protocol};
use crate::{id::VmId, name::Name, vm::Mac};

/// A host's number, from 1. It is unique in the cluster, and stays while the host exists.
pub type HostNumber = u16;

/// A network's number, 2 to 2^24 - 1. It is unique in the cluster.
pub type NetworkNumber = u32;

/// The id of a group of source addresses. It stays when the members change.
pub type GroupId = u64;

/// The id of a firewall in a plan.
pub type FirewallId = u64;

/// The key of the namespace that has all networks except the private ones.
pub const SHARED: NetworkNumber = 1;

/// The gateway's MAC address, on every host and network.
pub const GATEWAY_MAC: Mac = Mac::from_bytes([2, 0, 0, 0, 0, 1]);

/// The gateway's IPv6 address, on every host and network.
pub const GATEWAY_IPV6: Ipv6Addr = Ipv6Addr::new(0xfe80, 0, 0, 0, 0, 0, 0, 1);

/// A host's public WireGuard key.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub struct PublicKey(#[serde(with = "serde_bytes")] pub [u8; 32]);

/// Everything that one host needs to connect its guests. Equal states give equal plans.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct HostNetwork {
    /// This host's number.
    pub number: HostNumber,
    /// Whether the tunnels run inside WireGuard.
    pub encrypted: bool,
    /// The MTU of guests' NICs, bytes.
    pub mtu: u16,
    /// The other hosts.
    pub peers: BTreeMap<HostNumber, Peer>,
    /// The addresses of all hosts, which guests may not reach.
    pub host_addresses: BTreeSet<IpAddr>,
    /// [`SHARED`], and the private networks that this host needs, by number. The key is also the VXLAN id.
    pub namespaces: BTreeMap<NetworkNumber, Namespace>,
    /// This host's ports that lead to guests in the shared namespace, or to rented machines. A port with several
    /// entries spreads new connections over them.
    pub published: BTreeSet<PublishedPort>,
    /// The ports of VM groups with all their members. Packets to these are admitted whatever a member's health, so that
    /// a handshake survives a change of `published`.
    #[serde(default)]
    pub admitted: BTreeSet<PublishedPort>,
    /// The part of `admitted` that gets no new connections, but keeps its UDP flows.
    #[serde(default)]
    pub draining: BTreeSet<PublishedPort>,
    /// The part of `admitted` that leads to rented machines, with the only clients that their firewalls accept.
    /// `None`: all clients.
    #[serde(default)]
    pub rented: BTreeMap<PublishedPort, Option<BTreeSet<Prefix>>>,
    /// The external addresses of NICs on this host.
    pub external: BTreeMap<Ipv4Addr, ExternalAddress>,
    /// On a far host: the way to the site's other machines. `None` also while no host there can be the gate.
    #[serde(default)]
    pub site: Option<Box<SiteRoute>>,
}

/// The outside addresses that a far host's guests reach through a host at the site.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct SiteRoute {
    /// The peer that translates new connections.
    pub gate: HostNumber,
    /// IPv4 prefixes, which do not overlap.
    pub prefixes: BTreeSet<Prefix>,
    /// The far host's own subnets, which do not overlap either.
    pub except: BTreeSet<Prefix>,
}

/// Another host.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Peer {
    /// The host's name, for messages.
    pub name: Name,
    /// Unique among the peers.
    pub key: PublicKey,
    /// Its UDP port for tunnels. `None`: it is behind NAT, and opens the tunnel itself.
    pub endpoint: Option<SocketAddr>,
    /// The largest packet of a guest that fits through the tunnel to it, bytes.
    pub mtu: u16,
}

/// One routing table with its NICs. Packets never pass from one namespace to another.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Namespace {
    /// The prefixes of all its networks, which do not overlap. An address in them without a route is unreachable. Other
    /// addresses are outside: the shared namespace reaches them through NAT, and a private one does not.
    pub prefixes: BTreeSet<Prefix>,
    /// The NICs of this host's instances. The guest of a NIC may be stopped, and then its device is missing.
    pub nics: BTreeMap<Mac, LocalNic>,
    /// The location of every guest's addresses. The longest prefix wins.
    pub routes: BTreeMap<Prefix, Via>,
    /// Source and destination prefixes of guests that may talk, if one of the two networks has a NIC here. The hosts of
    /// both guests check them, because one may lag.
    pub pairs: BTreeSet<(Prefix, Prefix)>,
    /// The sources that [`Allow`] refers to. The members of one group do not overlap.
    pub groups: BTreeMap<GroupId, BTreeSet<Prefix>>,
    /// The firewalls that [`LocalNic::shared_firewalls`] refers to.
    #[serde(default)]
    pub firewalls: BTreeMap<FirewallId, BTreeSet<Allow>>,
    /// The names on each network that a NIC here can reach, sorted.
    pub names: BTreeMap<NetworkNumber, Vec<NameRecord>>,
    /// The serving members of VM groups on those networks, under their groups' names, sorted.
    #[serde(default)]
    pub vm_group_names: BTreeMap<NetworkNumber, Vec<NameRecord>>,
    /// [`LocalNic::came_from`] for guests that have left this host live. A connection that it has not seen either is
    /// older still, and belongs to that host or an earlier one.
    pub came_from: BTreeMap<Ipv4Addr, HostNumber>,
}

/// The next hop of a route.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Via {
    /// A NIC on this host.
    Nic(Mac),
    /// The tunnel to a peer.
    Host(HostNumber),
}

/// A NIC on this host. Its device is named by [`Mac::tap_name`].
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct LocalNic {
    /// The VM that has it.
    pub vm: VmId,
    /// The VM's name, which is the guest's host name.
    pub name: Name,
    /// The VM's project. The guest's search domain is `PROJECT.internal`.
    pub project: Name,
    /// The networks whose names it resolves: its own, then the joined ones.
    pub networks: Vec<NetworkNumber>,
    /// The address that DHCP offers.
    pub ipv4: Ipv4Addr,
    /// The prefix length that DHCP announces.
    pub ipv4_length: u8,
    /// The address of its gateway, DHCP server and DNS server.
    pub gateway: Ipv4Addr,
    /// The address that DHCPv6 offers.
    pub ipv6: Ipv6Addr,
    /// Whether the guest gets its default routes through this NIC.
    pub default_route: bool,
    /// The prefixes to which the guest needs routes through this NIC, because `default_route` is false.
    pub reachable: BTreeSet<Prefix>,
    /// Further addresses from which it may send.
    pub allowed: BTreeSet<Prefix>,
    /// The limit in each direction, Mbit/s.
    pub bandwidth_mbit: Option<u32>,
    /// The only new connections that it accepts. `None`: no firewall applies.
    pub firewall: Option<BTreeSet<Allow>>,
    /// Further firewalls whose connections it accepts. Large ones stand only once in a plan. An older program ignores
    /// them, and so accepts less.
    #[serde(default)]
    pub shared_firewalls: BTreeSet<FirewallId>,
    /// The migration in progress.
    pub moving: Option<Move>,
    /// The host that the guest left in its last live migration. That host has the NAT state of older connections.
    pub came_from: Option<HostNumber>,
    /// Its MTU, bytes, if that is not [`HostNetwork::mtu`].
    #[serde(default)]
    pub mtu: Option<u16>,
}

/// A NIC's part in a migration before the switch. It applies to the NIC's addresses and allowed prefixes.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Move {
    /// The routes lead to the NIC. Once its device is missing, the packets go to this target instead.
    To(HostNumber),
    /// The routes lead to this source. Packets that come from the source go to the NIC instead, and never back.
    From(HostNumber),
}

/// One kind of connection that a firewall accepts.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct Allow {
    /// The group of sources. `None`: any source.
    pub from: Option<GroupId>,
    /// The destination ports. `None`: any protocol and port.
    pub ports: Option<Ports>,
}

/// The addresses of one NIC under the name `NAME.PROJECT.internal`.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct NameRecord {
    /// The name of the VM or of its group.
    pub name: Name,
    /// The VM's project.
    pub project: Name,
    /// The value of the A record.
    pub ipv4: Ipv4Addr,
    /// The value of the AAAA record. `None` in a group with rented members.
    pub ipv6: Option<Ipv6Addr>,
}

/// A port of the host that leads to a guest.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct PublishedPort {
    /// TCP or UDP.
    pub protocol: Protocol,
    /// The host's port.
    pub port: u16,
    /// The guest's address.
    pub to: Ipv4Addr,
    /// The guest's port.
    pub to_port: u16,
}

/// An address of the existing network that is translated one-to-one to a guest's.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct ExternalAddress {
    /// The guest's address.
    pub to: Ipv4Addr,
    /// Whether this host answers ARP for it. The other host of a migration only translates.
    pub announced: bool,
}
