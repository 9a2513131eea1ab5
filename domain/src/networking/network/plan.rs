//! Computes a host's plan, in time that is linear in the number of VMs.
//!
//! Routes lead only to an instance that its host has prepared. That host has then seen the entry that placed it, so its
//! own route is at least as new. Each hop leads to a newer location, so hosts that lag cannot form a loop on the way to
//! a running guest.

use std::{
    cmp::Reverse,
    collections::{BTreeMap, BTreeSet},
    net::Ipv4Addr,
};

use super::{
    Allow, ExternalAddress, Firewall, GroupId, HostLink, HostNetwork, HostNumber, LocalNic, Move,
    NameRecord, Namespace, Network, NetworkNumber, NicAddress, Peer, Prefix, PublishedPort, SHARED,
    TUNNEL_MTU, Via, far, vm_group,
};
use crate::{
    Revision, State, codec,
    id::{Digest, HostId, VmId},
    instance::{Instance, Phase, Role},
    label::Labels,
    name::Name,
    prefix::outermost,
    vm::Vm,
};

/// The entries of a NIC's own firewall beyond which it refers to shared ones.
const OWN_ALLOWS_MAX: usize = 32;

/// Returns the desired state of a host's kernel, DHCP server and DNS server. `None` until the host has reported its link.
#[must_use]
pub fn plan(state: &State, host: HostId) -> Option<HostNetwork> {
    let own = state.host_links.get(&host)?;
    let networks = state.networks.values().map(|network| (network.number, &**network)).collect();
    let planner = Planner { state, host, networks };
    let shared = state.indexes.networks.shared.keys().copied().collect();
    let shared = Namespace { prefixes: shared, ..Namespace::default() };
    let addresses = state.host_links.values().flat_map(|link| &link.report.addresses);
    let mut plan = HostNetwork {
        number: own.number,
        encrypted: state.encrypts_networks(),
        mtu: state.guest_mtu(),
        peers: peers(state, own),
        host_addresses: addresses.copied().collect(),
        namespaces: BTreeMap::from([(SHARED, shared)]),
        published: published(state, own),
        admitted: BTreeSet::new(),
        draining: BTreeSet::new(),
        rented: BTreeMap::new(),
        external: BTreeMap::new(),
        site: None,
    };
    for instance in state.instances_on(host).filter(|it| it.role != Role::Retiring) {
        planner.add_local(&mut plan, instance);
    }
    for instance in state.instances_behind(host) {
        planner.add_local(&mut plan, instance);
    }
    let has_left =
        |instance: &Instance| instance.role == Role::Active && instance.came_from.contains(&host);
    for instance in state.instances.values().filter(|instance| has_left(instance)) {
        planner.add_departed(&mut plan, instance);
    }
    planner.add_routes_and_names(&mut plan);
    vm_group::add_to_plan(&mut plan, state, own);
    far::add_to_plan(&mut plan, state, own);
    Some(plan)
}

fn peers(state: &State, own: &HostLink) -> BTreeMap<HostNumber, Peer> {
    let others = state.host_links.values().filter(|link| link.host != own.host);
    let peers = others.filter_map(|link| {
        let name = state.hosts.get(&link.host)?.name.clone();
        let (key, endpoint) = (link.report.key, link.report.endpoint);
        Some((link.number, Peer { name, key, endpoint, mtu: state.tunnel_mtu([own, link]) }))
    });
    peers.collect()
}

/// Leaves out the ports that this host has begun to use since they were published.
fn published(state: &State, own: &HostLink) -> BTreeSet<PublishedPort> {
    let ports = state.indexes.networks.published.iter().copied();
    let ports = ports.filter(|(protocol, port, _)| !own.uses_port(*protocol, *port));
    let ports = ports.filter_map(|(protocol, port, vm)| {
        let vm = state.vms.get(&vm)?;
        let publish =
            vm.spec.publish.iter().find(|it| (it.protocol, it.port) == (protocol, port))?;
        let to = state.outward_nic(vm)?.ipv4;
        Some(PublishedPort { protocol, port, to, to_port: publish.to_port })
    });
    ports.collect()
}

fn namespace_of<'a>(plan: &'a mut HostNetwork, network: &Network) -> &'a mut Namespace {
    let private =
        || Namespace { prefixes: network.all_prefixes().collect(), ..Namespace::default() };
    plan.namespaces.entry(network.namespace()).or_insert_with(private)
}

fn own_addresses(network: &Network, ipv4: Ipv4Addr) -> [Prefix; 2] {
    [ipv4.into(), network.ipv6_of(ipv4).into()]
}

/// Orders the NICs that are allowed one prefix. The highest gets the route: a running guest on a host that is not lost,
/// then the latest claim, then the oldest VM.
type Rank = (bool, Option<Revision>, Reverse<VmId>);

struct Planner<'a> {
    state: &'a State,
    host: HostId,
    networks: BTreeMap<NetworkNumber, &'a Network>,
}

impl<'a> Planner<'a> {
    fn nics(&self, vm: &'a Vm) -> impl Iterator<Item = (&'a NicAddress, &'a Network)> {
        vm.addresses.iter().filter_map(|nic| Some((nic, *self.networks.get(&nic.network)?)))
    }

    fn number_of(&self, host: HostId) -> Option<HostNumber> {
        self.state.host_links.get(&host).map(|link| link.number)
    }

    fn add_local(&self, plan: &mut HostNetwork, instance: &Instance) {
        let state = self.state;
        let Some(vm) = state.vms.get(&instance.vm) else { return };
        for (address, network) in self.nics(vm) {
            let namespace = namespace_of(plan, network);
            self.add_pairs(namespace, network);
            if let Some(mut nic) = self.local_nic(vm, instance, address, network) {
                self.add_firewalls(namespace, network.namespace(), vm, &mut nic);
                namespace.nics.insert(address.mac, nic);
            }
        }
        if let Some((external, nic)) = state.external_address_of(vm.id).zip(state.outward_nic(vm)) {
            let announced = instance.role == Role::Active && instance.phase != Phase::Reserved;
            plan.external.insert(external.ip, ExternalAddress { to: nic.ipv4, announced });
        }
    }

    /// A host that a guest has left forwards its packets, even if it has no other NIC on that private network.
    fn add_departed(&self, plan: &mut HostNetwork, instance: &Instance) {
        let Some(vm) = self.state.vms.get(&instance.vm) else { return };
        let mut earlier = instance.came_from.iter().skip_while(|host| **host != self.host).skip(1);
        let earlier = earlier.find_map(|host| self.number_of(*host));
        for (nic, network) in self.nics(vm) {
            namespace_of(plan, network).came_from.extend(earlier.map(|host| (nic.ipv4, host)));
        }
    }

    /// Adds the pairs of a network that has a NIC here, and marks the networks whose names that NIC resolves.
    fn add_pairs(&self, namespace: &mut Namespace, network: &Network) {
        if network.ipv6.is_some_and(|own| namespace.pairs.contains(&(own, own))) {
            return;
        }
        for other in self.state.networks_reached_by(network) {
            namespace.names.entry(other.number).or_default();
            for own in network.all_prefixes() {
                let same_family = other.all_prefixes().filter(|it| it.is_ipv4() == own.is_ipv4());
                namespace.pairs.extend(same_family.flat_map(|it| [(own, it), (it, own)]));
            }
        }
    }

    fn local_nic(
        &self,
        vm: &'a Vm,
        instance: &Instance,
        address: &NicAddress,
        network: &Network,
    ) -> Option<LocalNic> {
        let (state, spec) = (self.state, address.spec(vm)?);
        let prefix = network.prefix_of(address.ipv4)?;
        let reached = || state.networks_reached_by(network);
        let default_route = state.default_route_nic(vm) == usize::from(address.nic);
        let reachable =
            reached().filter(|other| !default_route && self.nic_for(vm, other) == Some(address));
        Some(LocalNic {
            vm: vm.id,
            name: vm.name.clone(),
            project: vm.project.clone(),
            networks: reached().map(|network| network.number).collect(),
            ipv4: address.ipv4,
            ipv4_length: prefix.length(),
            gateway: prefix.gateway(),
            ipv6: network.ipv6_of(address.ipv4),
            default_route,
            reachable: reachable.flat_map(Network::all_prefixes).collect(),
            allowed: spec.allowed.clone(),
            bandwidth_mbit: spec.bandwidth_mbit,
            firewall: None,
            shared_firewalls: BTreeSet::new(),
            moving: self.moving(instance),
            came_from: instance.came_from.iter().find_map(|host| self.number_of(*host)),
            mtu: instance.tunnel.map(|_| TUNNEL_MTU),
        })
    }

    /// The NIC through which a guest must reach a network: the first one on it, or else the first that is joined to it.
    /// With a second route, responses could leave through a NIC that may not send from their address.
    fn nic_for(&self, vm: &'a Vm, network: &Network) -> Option<&'a NicAddress> {
        let nics = self.nics(vm).filter(|(_, own)| own.reaches(network));
        nics.min_by_key(|(_, own)| own.number != network.number).map(|(nic, _)| nic)
    }

    fn moving(&self, instance: &Instance) -> Option<Move> {
        match instance.role {
            Role::Active => {
                let target = self.state.secondary_of(instance.vm)?;
                let is_ready = target.role == Role::Incoming && target.phase != Phase::Reserved;
                self.number_of(target.host).filter(|_| is_ready).map(Move::To)
            }
            Role::Incoming => {
                self.number_of(self.state.instance_of(instance.vm)?.host).map(Move::From)
            }
            Role::Retiring => None,
        }
    }

    /// Adds a VM's firewalls to its NIC, and adds the groups and firewalls that they refer to.
    fn add_firewalls(
        &self,
        namespace: &mut Namespace,
        key: NetworkNumber,
        vm: &Vm,
        nic: &mut LocalNic,
    ) {
        for firewall in self.state.firewalls_of(vm) {
            let (own, ports) = (nic.firewall.get_or_insert_default(), &firewall.spec.ports);
            let allows = |namespace: &mut Namespace| -> BTreeSet<Allow> {
                let ports = ports.iter().copied().map(Some).chain(ports.is_empty().then_some(None));
                let sources = self.sources(namespace, key, firewall).into_iter();
                sources
                    .flat_map(|from| ports.clone().map(move |ports| Allow { from, ports }))
                    .collect()
            };
            if own.len() + ports.len() < OWN_ALLOWS_MAX {
                own.extend(allows(namespace));
                continue;
            }
            let id = group_id(&codec::encode(&(&firewall.project, &firewall.name)));
            nic.shared_firewalls.insert(id);
            if !namespace.firewalls.contains_key(&id) {
                let allows = allows(namespace);
                namespace.firewalls.insert(id, allows);
            }
        }
    }

    fn sources(
        &self,
        namespace: &mut Namespace,
        key: NetworkNumber,
        Firewall { project, spec, .. }: &Firewall,
    ) -> Vec<Option<GroupId>> {
        let mut sources = Vec::new();
        if let Some(labels) = &spec.from {
            let id = group_id(&codec::encode(&(project, labels)));
            namespace.groups.entry(id).or_insert_with(|| self.members(key, project, labels));
            sources.push(Some(id));
        }
        if !spec.from_prefixes.is_empty() {
            let id = group_id(&codec::encode(&(project, &spec.from_prefixes)));
            namespace.groups.entry(id).or_insert_with(|| outermost(spec.from_prefixes.clone()));
            sources.push(Some(id));
        }
        if sources.is_empty() { vec![None] } else { sources }
    }

    /// The addresses in one namespace of the VMs that have these labels. An allowed prefix outside its network is left
    /// out, since it can cover the addresses of other VMs.
    fn members(
        &self,
        namespace: NetworkNumber,
        project: &Name,
        labels: &Labels,
    ) -> BTreeSet<Prefix> {
        let mut members = Vec::new();
        for vm in self.state.vms_labelled(project, labels) {
            for (nic, network) in self.nics(vm).filter(|(_, it)| it.namespace() == namespace) {
                let is_inside = |it: &Prefix| network.all_prefixes().any(|own| own.contains(*it));
                members.extend(own_addresses(network, nic.ipv4));
                members.extend(nic.allowed(vm).filter(is_inside));
            }
        }
        outermost(members.into_iter().collect())
    }

    fn add_routes_and_names(&self, plan: &mut HostNetwork) {
        let mut ranks: BTreeMap<(NetworkNumber, Prefix), Rank> = BTreeMap::new();
        for vm in self.state.vms.values().filter(|vm| !vm.addresses.is_empty()) {
            let instance = self.state.instance_of(vm.id).filter(|it| it.phase != Phase::Reserved);
            for (nic, network) in self.nics(vm) {
                let Some(namespace) = plan.namespaces.get_mut(&network.namespace()) else {
                    continue;
                };
                if let Some(names) = namespace.names.get_mut(&network.number) {
                    let (name, project) = (vm.name.clone(), vm.project.clone());
                    let (ipv4, ipv6) = (nic.ipv4, Some(network.ipv6_of(nic.ipv4)));
                    names.push(NameRecord { name, project, ipv4, ipv6 });
                }
                let Some(instance) = instance else { continue };
                let Some(via) = self.via(instance, nic) else { continue };
                namespace.routes.extend(own_addresses(network, nic.ipv4).map(|it| (it, via)));
                for prefix in nic.allowed(vm) {
                    let rank = self.rank(instance, prefix);
                    let best = ranks.entry((network.namespace(), prefix)).or_insert(rank);
                    if rank >= *best {
                        *best = rank;
                        namespace.routes.insert(prefix, via);
                    }
                }
            }
        }
        let names = plan.namespaces.values_mut().flat_map(|it| it.names.values_mut());
        names.for_each(|records| records.sort_unstable());
    }

    fn via(&self, instance: &Instance, nic: &NicAddress) -> Option<Via> {
        let host = instance.network_host()?;
        match host == self.host {
            true => Some(Via::Nic(nic.mac)),
            false => self.number_of(host).map(Via::Host),
        }
    }

    fn rank(&self, instance: &Instance, prefix: Prefix) -> Rank {
        // A migrating guest is paused for a moment, and keeps its routes.
        let has_guest = instance.phase.is_in_memory() || instance.phase == Phase::Yielded;
        let is_up = has_guest && self.state.is_state_known(instance);
        let claim = instance.claims.iter().find(|(_, claimed)| *claimed == prefix);
        (is_up, claim.map(|(revision, _)| *revision), Reverse(instance.vm))
    }
}

fn group_id(definition: &[u8]) -> GroupId {
    let [a, b, c, d, e, f, g, h, ..] = *Digest::sha256(definition).as_bytes();
    GroupId::from_be_bytes([a, b, c, d, e, f, g, h])
}
