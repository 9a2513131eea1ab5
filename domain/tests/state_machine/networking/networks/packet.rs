//! Walks packets through hosts' plans, as their kernels would. It reads the state only to learn which devices exist.

use std::{collections::BTreeMap, net::IpAddr};

use novacron_domain::{
    State,
    instance::{Phase, Role},
    network::{
        HostNetwork, HostNumber, LocalNic, Move, Namespace, NetworkNumber, Ports, SHARED, Via,
    },
};

use crate::world::id;

/// The hosts' plans, which may be of different ages. Host n has the number n.
pub struct Kernels<'a> {
    pub state: &'a State,
    pub plans: &'a BTreeMap<HostNumber, HostNetwork>,
}

/// The end of a packet's way.
pub struct Arrival<'a> {
    pub host: HostNumber,
    pub nic: &'a LocalNic,
    pub hops: usize,
}

#[derive(Clone, Copy, Debug, PartialEq)]
pub enum Lost {
    Dropped,
    Loop,
}

fn is_paired(namespace: &Namespace, source: IpAddr, destination: IpAddr) -> bool {
    namespace.pairs.iter().any(|(from, to)| from.contains(source) && to.contains(destination))
}

impl<'a> Kernels<'a> {
    fn has_device(&self, host: HostNumber, nic: &LocalNic) -> bool {
        self.state.instance_on(nic.vm, id(host.into())).is_some_and(|row| match row.role {
            Role::Active => row.phase.is_in_memory(),
            Role::Incoming => row.phase != Phase::Reserved,
            Role::Retiring => false,
        })
    }

    /// Follows the routes from a host. The error is `Loop` if the packet has passed more hosts than exist.
    pub fn route(
        &self,
        first: HostNumber,
        key: NetworkNumber,
        to: IpAddr,
    ) -> Result<Arrival<'a>, Lost> {
        let (mut host, mut previous) = (first, None);
        for hops in 0..=self.plans.len() {
            let namespace = self.plans[&host].namespaces.get(&key).ok_or(Lost::Dropped)?;
            let is_arriving = |nic: &&LocalNic| {
                (to == nic.ipv4 || to == nic.ipv6)
                    && previous.is_some_and(|it| nic.moving == Some(Move::From(it)))
            };
            let routes = namespace.routes.iter().filter(|(prefix, _)| prefix.contains(to));
            let via = routes.max_by_key(|(prefix, _)| prefix.length()).map(|(_, via)| *via);
            let nic = match (namespace.nics.values().find(is_arriving), via) {
                (Some(nic), _) => nic,
                (None, Some(Via::Nic(mac))) => &namespace.nics[&mac],
                (None, Some(Via::Host(next))) => {
                    (host, previous) = (next, Some(host));
                    continue;
                }
                (None, None) => return Err(Lost::Dropped),
            };
            match nic.moving {
                _ if self.has_device(host, nic) => return Ok(Arrival { host, nic, hops }),
                Some(Move::To(next)) => (host, previous) = (next, Some(host)),
                _ => return Err(Lost::Dropped),
            }
        }
        Err(Lost::Loop)
    }

    /// Sends the first packet of a connection from a guest on a host.
    pub fn send(
        &self,
        (host, key): (HostNumber, NetworkNumber),
        (source, destination): (IpAddr, IpAddr),
        port: Ports,
    ) -> Option<Arrival<'a>> {
        let namespace = self.plans[&host].namespaces.get(&key)?;
        if key == SHARED && !is_paired(namespace, source, destination) {
            return None;
        }
        self.route(host, key, destination)
            .ok()
            .filter(|arrival| self.accepts(arrival, key, (source, destination), port))
    }

    /// Sends the first packet of a connection from the outside to a host, or to an external address that it announces.
    pub fn send_from_outside(
        &self,
        host: HostNumber,
        (source, external): (IpAddr, Option<std::net::Ipv4Addr>),
        port: Ports,
    ) -> Option<Arrival<'a>> {
        let plan = &self.plans[&host];
        let (to, port) = match external {
            Some(ip) => (plan.external.get(&ip).filter(|it| it.announced)?.to, port),
            None => {
                let found =
                    plan.published.iter().find(|it| Ports::one(it.protocol, it.port) == port)?;
                (found.to, Ports::one(found.protocol, found.to_port))
            }
        };
        let arrival = self.route(host, SHARED, to.into()).ok()?;
        self.accepts(&arrival, SHARED, (source, to.into()), port).then_some(arrival)
    }

    fn accepts(
        &self,
        arrival: &Arrival,
        key: NetworkNumber,
        (source, destination): (IpAddr, IpAddr),
        port: Ports,
    ) -> bool {
        let namespace = &self.plans[&arrival.host].namespaces[&key];
        let is_guest = namespace.prefixes.iter().any(|prefix| prefix.contains(source));
        let is_member = |group| namespace.groups[&group].iter().any(|it| it.contains(source));
        (key != SHARED || !is_guest || is_paired(namespace, source, destination))
            && arrival.nic.firewall.as_ref().is_none_or(|allows| {
                allows.iter().any(|allow| {
                    allow.from.is_none_or(is_member)
                        && allow.ports.is_none_or(|it| it.contains(port))
                })
            })
    }
}
