//! A small cluster, and each host's plan for it.

use std::{
    collections::{BTreeMap, BTreeSet},
    net::{IpAddr, Ipv4Addr, Ipv6Addr},
};

use domain::{
    id::VmId,
    name::Name,
    network::{
        Allow, ExternalAddress, HostNetwork, LocalNic, Move, NameRecord, Namespace, Peer, Prefix,
        PublishedPort, SHARED, SiteRoute, Via,
    },
    vm::Mac,
};

use crate::{machine::host_address, world::name};

/// The networks of the projects `red` and `blue`.
pub const RED: u32 = 2;
pub const BLUE: u32 = 3;
/// Two private networks of `red`, which have the same prefixes as [`RED`].
pub const PRIVATE: [u32; 2] = [7, 8];

#[derive(Clone, Default)]
pub struct Guest {
    pub network: u32,
    /// The last part of its addresses.
    pub number: u16,
    /// `None`: stopped.
    pub host: Option<u16>,
    pub target: Option<u16>,
    /// The hosts that it has left live, latest first.
    pub earlier: Vec<u16>,
    pub firewall: Option<BTreeSet<Allow>>,
    pub shared_firewalls: BTreeSet<u64>,
    pub allowed: BTreeSet<Prefix>,
    pub bandwidth_mbit: Option<u32>,
    pub external: Option<Ipv4Addr>,
    pub is_secondary: bool,
}

#[derive(Default)]
pub struct Model {
    pub encrypted: bool,
    pub joined: bool,
    pub hosts: BTreeMap<u16, Peer>,
    pub guests: BTreeMap<String, Guest>,
    pub groups: BTreeMap<u64, BTreeSet<Prefix>>,
    pub firewalls: BTreeMap<u64, BTreeSet<Allow>>,
    pub published: BTreeSet<PublishedPort>,
    /// The guest to which an allowed prefix leads, if several have it.
    pub holders: BTreeMap<Prefix, String>,
    /// The far hosts.
    pub far: BTreeMap<u16, SiteRoute>,
}

/// Returns 10.202.0.0/16 and fd00:202::/64, or the same with 203 for [`BLUE`].
fn prefixes(network: u32) -> [Prefix; 2] {
    let guest = Guest { network, ..Guest::default() };
    [Prefix::around(guest.ipv4(), 16), Prefix::around(guest.ipv6(), 64)]
}

impl Guest {
    pub fn vm(&self) -> VmId {
        format!("00000000-0000-7000-8000-{}", &self.mac().tap_name()[3..]).parse().unwrap()
    }

    pub fn mac(&self) -> Mac {
        let [high, low] = self.number.to_be_bytes();
        Mac::from_bytes([0x52, 0x54, 0, self.network.try_into().unwrap(), high, low])
    }

    pub fn ipv4(&self) -> Ipv4Addr {
        let [high, low] = self.number.to_be_bytes();
        Ipv4Addr::new(10, if self.network == BLUE { 203 } else { 202 }, high, low)
    }

    pub fn ipv6(&self) -> Ipv6Addr {
        let network = if self.network == BLUE { 0x203 } else { 0x202 };
        Ipv6Addr::new(0xfd00, network, 0, 0, 0, 0, 0, self.number)
    }

    pub fn addresses(&self) -> [IpAddr; 2] {
        [self.ipv4().into(), self.ipv6().into()]
    }

    pub fn gateway(&self) -> Ipv4Addr {
        Guest { number: 1, network: self.network, ..Guest::default() }.ipv4()
    }

    pub fn namespace(&self) -> u32 {
        if PRIVATE.contains(&self.network) { self.network } else { SHARED }
    }

    fn project(&self) -> Name {
        name(if self.network == BLUE { "blue" } else { "red" })
    }

    fn is_on(&self, host: u16) -> bool {
        self.host == Some(host) || self.target == Some(host)
    }
}

impl Model {
    pub fn mtu(&self) -> u16 {
        if self.encrypted { 1370 } else { 1450 }
    }

    pub fn plan(&self, host: u16) -> HostNetwork {
        let mut peers = self.hosts.clone();
        peers.remove(&host);
        peers.values_mut().for_each(|peer| peer.mtu = peer.mtu.min(self.mtu()));
        let local = || self.guests.values().filter(|guest| guest.is_on(host));
        let numbers: BTreeSet<u32> = local().map(Guest::namespace).chain([SHARED]).collect();
        let external = local().filter_map(|guest| {
            let announced = guest.host == Some(host);
            Some((guest.external?, ExternalAddress { to: guest.ipv4(), announced }))
        });
        HostNetwork {
            number: host,
            encrypted: self.encrypted,
            mtu: self.mtu(),
            peers,
            host_addresses: self.hosts.keys().map(|host| host_address(*host).into()).collect(),
            namespaces: numbers.into_iter().map(|one| (one, self.namespace(host, one))).collect(),
            published: self.published.clone(),
            admitted: BTreeSet::new(),
            draining: BTreeSet::new(),
            rented: BTreeMap::new(),
            external: external.collect(),
            site: self.far.get(&host).cloned().map(Box::new),
        }
    }

    fn networks(&self, own: u32) -> Vec<u32> {
        match own {
            RED if self.joined => vec![RED, BLUE],
            BLUE if self.joined => vec![BLUE, RED],
            _ => vec![own],
        }
    }

    fn namespace(&self, host: u16, number: u32) -> Namespace {
        let networks = if number == SHARED { vec![RED, BLUE] } else { vec![number] };
        let mut namespace = Namespace {
            groups: self.groups.clone(),
            firewalls: self.firewalls.clone(),
            ..Namespace::default()
        };
        for network in networks {
            namespace.prefixes.extend(prefixes(network));
            for other in self.networks(network) {
                namespace.pairs.extend(prefixes(network).into_iter().zip(prefixes(other)));
            }
        }
        for (text, guest) in self.guests.iter().filter(|(_, guest)| guest.namespace() == number) {
            let (ipv4, ipv6) = (guest.ipv4(), guest.ipv6());
            let record =
                NameRecord { name: name(text), project: guest.project(), ipv4, ipv6: Some(ipv6) };
            namespace.names.entry(guest.network).or_default().push(record);
            let Some(at) = guest.host else { continue };
            let via = if at == host { Via::Nic(guest.mac()) } else { Via::Host(at) };
            let held = |prefix: &Prefix| self.holders.get(prefix).is_none_or(|one| one == text);
            let routed =
                guest.allowed.iter().copied().filter(held).chain([ipv4.into(), ipv6.into()]);
            namespace.routes.extend(routed.map(|prefix| (prefix, via)));
            if guest.is_on(host) {
                namespace.nics.insert(guest.mac(), self.nic(host, text, guest));
            } else if let Some(pair) = guest.earlier.windows(2).find(|pair| pair[0] == host) {
                namespace.came_from.insert(ipv4, pair[1]);
            }
        }
        namespace
    }

    pub fn nic(&self, host: u16, text: &str, guest: &Guest) -> LocalNic {
        let is_target = guest.target == Some(host);
        let networks = self.networks(guest.network);
        LocalNic {
            shared_firewalls: guest.shared_firewalls.clone(),
            vm: guest.vm(),
            name: name(text),
            project: guest.project(),
            reachable: networks.iter().flat_map(|network| prefixes(*network)).collect(),
            networks,
            ipv4: guest.ipv4(),
            ipv4_length: 16,
            gateway: guest.gateway(),
            ipv6: guest.ipv6(),
            default_route: !guest.is_secondary,
            allowed: guest.allowed.clone(),
            bandwidth_mbit: guest.bandwidth_mbit,
            firewall: guest.firewall.clone(),
            moving: if is_target { guest.host.map(Move::From) } else { guest.target.map(Move::To) },
            came_from: if is_target { guest.host } else { guest.earlier.first().copied() },
            mtu: None,
        }
    }
}
