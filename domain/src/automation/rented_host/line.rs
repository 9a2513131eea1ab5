//! The line: one WireGuard device on each node, which connects the rented hosts with all other nodes.
//!
//! The others dial, and keep their own addresses, so the site needs no open port. A new machine has a setup key from its
//! user data. It fetches its lasting key through the line, and changes to it when it likes: until it has joined, the
//! nodes dial both. Each key has an address of its own, since WireGuard gives an address to only one peer.

use std::{
    collections::BTreeSet,
    net::{IpAddr, Ipv4Addr, SocketAddr, SocketAddrV4},
};

use super::{RentedHost, Step};
use crate::{
    State,
    id::{NodeId, VmId},
    node::Node,
};

/// The owner of a key on the line.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum LineKey {
    /// A node that is not rented.
    Node(NodeId),
    /// The machine of a rented host, until it has its lasting key.
    Setup(VmId),
    /// The machine of a rented host.
    Machine(VmId),
}

/// One end of the line.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Line {
    /// The key of this end.
    pub key: LineKey,
    /// The address from which it sends. A rented host has it on the device.
    pub address: Ipv4Addr,
    /// The other ends.
    pub peers: Vec<LinePeer>,
    /// On a rented host: the API addresses at which it gets the cluster's programs.
    pub sources: Vec<SocketAddrV4>,
}

/// Another end of the line.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct LinePeer {
    /// The key of the peer.
    pub key: LineKey,
    /// Where it is dialled. `None`: it dials itself.
    pub endpoint: Option<SocketAddr>,
    /// The addresses that lead to it.
    pub addresses: BTreeSet<Ipv4Addr>,
}

impl RentedHost {
    /// The address of its node. 198.18.0.0/15 is reserved for benchmarks, so sites and clouds seldom use it.
    #[must_use]
    pub const fn address(&self) -> Ipv4Addr {
        Ipv4Addr::new(198, 19, 254, self.number)
    }

    const fn setup_address(&self) -> Ipv4Addr {
        Ipv4Addr::new(198, 19, 255, self.number)
    }

    /// The line that its user data describe.
    #[must_use]
    pub fn setup_line(&self) -> Line {
        let peer = |(node, api): (&NodeId, &SocketAddrV4)| LinePeer {
            key: LineKey::Node(*node),
            endpoint: None,
            addresses: [*api.ip()].into(),
        };
        Line {
            key: LineKey::Setup(self.vm),
            address: self.setup_address(),
            peers: self.contacts.iter().map(peer).collect(),
            sources: self.contacts.values().copied().collect(),
        }
    }
}

fn ipv4(address: &str) -> Option<Ipv4Addr> {
    Some(*address.parse::<SocketAddrV4>().ok()?.ip())
}

impl State {
    /// A node's end of the line. `None` if it needs none, or is on loopback with simulated machines.
    #[must_use]
    pub fn line_of(&self, node: &Node) -> Option<Line> {
        let address = ipv4(&node.peer_address).filter(|address| !address.is_loopback())?;
        if let Some(row) = self.rented_host_of(node.id) {
            return Some(self.lasting_line(row));
        }

        let peers: Vec<_> =
            self.rented_hosts.values().flat_map(|row| self.dialled_ends(row)).collect();
        let is_needed = self.rented_hosts.values().any(|row| row.step < Step::Deleting);
        is_needed.then(|| Line { key: LineKey::Node(node.id), address, peers, sources: Vec::new() })
    }

    /// A rented host's end of the line, with its lasting key.
    #[must_use]
    pub fn lasting_line(&self, row: &RentedHost) -> Line {
        let nodes = self.nodes.values().filter(|node| self.rented_host_of(node.id).is_none());
        let nodes = nodes.map(|node| LinePeer {
            key: LineKey::Node(node.id),
            endpoint: None,
            addresses: self.line_addresses(node),
        });
        let others =
            self.rented_hosts.values().filter(|other| other.vm != row.vm && other.node.is_some());

        let mut sources: Vec<_> = self.nodes.values().filter(|node| node.far.is_none()).collect();
        sources.sort_by_key(|node| self.condition_of(node.id).is_none());
        Line {
            key: LineKey::Machine(row.vm),
            address: row.address(),
            peers: nodes.chain(others.flat_map(|other| self.dialled_ends(other))).collect(),
            sources: sources.iter().filter_map(|node| node.api_address.parse().ok()).collect(),
        }
    }

    /// The peers that stand for a rented host on other nodes. None while its machine has no address.
    fn dialled_ends(&self, row: &RentedHost) -> Vec<LinePeer> {
        // A removed node may be a thief's.
        let is_admitted =
            row.step < Step::Deleting && row.node.is_none_or(|id| self.nodes.contains_key(&id));
        let instance = self.instance_of(row.vm).filter(|_| is_admitted);
        let Some(endpoint) = instance.and_then(|it| self.tunnel_endpoint(it).ok()) else {
            return Vec::new();
        };

        let peer =
            |key, address| LinePeer { key, endpoint: Some(endpoint), addresses: [address].into() };
        let setup = row.node.is_none().then(|| peer(LineKey::Setup(row.vm), row.setup_address()));
        [peer(LineKey::Machine(row.vm), row.address())].into_iter().chain(setup).collect()
    }

    /// The addresses at which other nodes reach a node and the tunnels of its hosts.
    fn line_addresses(&self, node: &Node) -> BTreeSet<Ipv4Addr> {
        let hosts = self.hosts.values().filter(|host| host.node == node.id);
        let endpoints = hosts.filter_map(|host| self.host_links.get(&host.id)?.report.endpoint);
        let endpoints = endpoints.filter_map(|endpoint| match endpoint.ip() {
            IpAddr::V4(address) => Some(address),
            IpAddr::V6(_) => None,
        });

        let own = [&node.peer_address, &node.api_address].into_iter().filter_map(|it| ipv4(it));
        own.chain(endpoints).filter(|address| !address.is_loopback()).collect()
    }
}
