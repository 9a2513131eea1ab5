//! Networks that span hosts.
//!
//! A network is a set of prefixes. The log gives each NIC an address, and each host computes its routes, firewalls and
//! names from the state with [`plan`].
//!
//! ```text
//!  Network ◄─ NicAddress in Vm ─► Instance ─► HostLink
//!     Firewall, Address ─┴──► plan(State, HostId) ─► HostNetwork ─► the host's kernel
//! ```

mod assign;
mod command;
mod connection;
mod decide;
mod draw;
mod external;
mod far;
mod firewall;
mod gate;
mod handover;
mod health;
mod host_network;
mod index;
mod link;
mod nat;
mod plan;
mod pool;
mod publish;
mod rented;
mod replan;
mod vm_group;
mod why;

pub use assign::NicAddress;
pub(crate) use assign::{Previous, assign, drop_unavailable};
pub use command::{NetworkCommand, NetworkSpec};
pub use connection::{Connection, network_refusal};
pub(crate) use decide::add_private_copy;
pub use external::{Address, AddressCommand};
pub(crate) use external::{vm_deleted, vm_undeleted};
pub(crate) use far::site_tie;
pub use firewall::{Firewall, FirewallCommand, FirewallSpec};
pub use gate::{
    Dialled, KeyLabel, NIC_SCRIPT_BYTES_MAX, Reach, TUNNEL_MTU, TUNNEL_PORT, Tunnel, TunnelReport,
    TunnelStatus, tunnel_problem,
};
pub(crate) use gate::{
    ensure_tunnel_stays, gate_sleep_refusal, reconcile_gates, reconcile_tunnel, tunnel_outage,
};
pub use handover::MovableNic;
pub(crate) use handover::hand_over;
pub use health::LinkHealth;
pub use host_network::{
    Allow, ExternalAddress, FirewallId, GATEWAY_IPV6, GATEWAY_MAC, GroupId, HostNetwork,
    HostNumber, LocalNic, Move, NameRecord, Namespace, NetworkNumber, Peer, PublicKey,
    PublishedPort, SHARED, SiteRoute, Via,
};
pub(crate) use index::NetworkIndex;
pub use link::{HostLink, LinkCommand, LinkReport};
pub use nat::{Conversion, NAT, VmConversion, conversion};
pub use plan::plan;
pub use pool::{AddressPool, AddressPoolCommand};
pub(crate) use publish::check_new_ports;
pub use rented::ROUTED_OPTION;
pub(crate) use rented::{port_obstacle, reconcile_member_address};
pub use replan::needs_new_plan;
pub(crate) use vm_group::{group_violations, reach_violations};
pub use vm_group::{has_name, why_group};
pub use why::{Answer, Check, Explanation, Question, Source, why};

pub use crate::{
    port::{InvalidPorts, InvalidPublish, Ports, Protocol, Publish},
    prefix::{InvalidPrefix, Prefix},
};

use std::{
    collections::BTreeSet,
    net::{IpAddr, Ipv4Addr, Ipv6Addr},
    sync::Arc,
};

use serde::{Deserialize, Serialize};

use crate::{
    Draft, Revision, State,
    name::Name,
    rejected::Rejected,
    table::{Resource, Table, identify},
    vm::{BridgeName, Vm},
};

/// A project and a name in it: the key of a network, a firewall or an external address.
pub type ProjectKey = (Name, Name);

/// A network of a project.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Network {
    /// The project that owns it.
    pub project: Name,
    /// Unique in the project.
    pub name: Name,
    /// Unique in the cluster. A later network of the same name gets another number.
    pub number: NetworkNumber,
    /// Whether it has a namespace of its own: no way in or out, and prefixes that other networks may have too.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub private: bool,
    /// The IPv4 prefixes from which NICs get addresses, oldest first. One is added when all are full.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub prefixes: Vec<Prefix>,
    /// Its /64. A NIC's IPv6 address ends with its IPv4 address.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub ipv6: Option<Prefix>,
    /// Further prefixes, which guests get only as [allowed addresses](crate::vm::Nic::allowed).
    #[serde(default, skip_serializing_if = "BTreeSet::is_empty")]
    pub routed: BTreeSet<Prefix>,
    /// The networks whose guests and its own reach each other. Each of them lists this one too.
    #[serde(default, skip_serializing_if = "BTreeSet::is_empty")]
    pub joined: BTreeSet<ProjectKey>,
    /// Set if it is a part of the existing network. It then has no prefixes, and the cluster gives no addresses.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub vlan: Option<Vlan>,
    /// The entry that changed it last.
    pub revision: Revision,
}

/// A VLAN on a bridge that the hosts' administrator created.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Vlan {
    /// The bridge.
    pub bridge: BridgeName,
    /// The VLAN id, 1 to 4094.
    pub id: u16,
}

impl Network {
    /// All its prefixes: IPv4, IPv6 and routed.
    pub fn all_prefixes(&self) -> impl Iterator<Item = Prefix> {
        self.prefixes.iter().chain(&self.ipv6).chain(&self.routed).copied()
    }

    /// The key of its namespace in a [`HostNetwork`].
    #[must_use]
    pub const fn namespace(&self) -> NetworkNumber {
        if self.private { self.number } else { SHARED }
    }

    /// The IPv6 address of the NIC that has this IPv4 address.
    #[must_use]
    pub fn ipv6_of(&self, ipv4: Ipv4Addr) -> Ipv6Addr {
        let base = match self.ipv6.map(Prefix::first) {
            Some(IpAddr::V6(base)) => base.to_bits(),
            Some(IpAddr::V4(_)) | None => 0,
        };
        Ipv6Addr::from_bits(base | u128::from(ipv4.to_bits()))
    }

    /// The one of [`Network::prefixes`] that contains `part`.
    #[must_use]
    pub fn prefix_of(&self, part: impl Into<Prefix>) -> Option<Prefix> {
        let part = part.into();
        self.prefixes.iter().copied().find(|prefix| prefix.contains(part))
    }

    /// Whether its guests and those of `other` may talk, firewalls aside.
    #[must_use]
    pub fn reaches(&self, other: &Network) -> bool {
        self.number == other.number || self.joined.contains(&other.key())
    }
}

impl Resource for Network {
    identify! {
        "network", |row| key: ProjectKey = (row.project.clone(), row.name.clone()),
        name: row.name.as_str(), project: Some(&row.project)
    }

    fn text_bytes(&self) -> usize {
        self.all_prefixes().count() * size_of::<Prefix>()
            + self.joined.len() * size_of::<ProjectKey>()
    }
    // No user created `nat`, so it is deleted with its project.
    fn rows_in<'a>(state: &'a State, project: &'a Name) -> impl Iterator<Item = &'a Arc<Network>> {
        state.networks_in(project).filter(|network| network.name.as_str() != NAT)
    }
    fn reindex(state: &mut State, old: Option<&Network>, new: Option<&Network>) {
        state.indexes.networks.update_network(old, new);
    }
}

impl State {
    /// The networks of a project, by name.
    pub fn networks_in<'a>(&'a self, project: &'a Name) -> impl Iterator<Item = &'a Arc<Network>> {
        rows_of_project(&self.networks, project)
    }

    /// The network that has this number.
    #[must_use]
    pub fn network_numbered(&self, number: NetworkNumber) -> Option<&Arc<Network>> {
        self.networks.get(self.indexes.networks.numbers.get(&number)?)
    }

    /// The VMs that have a NIC on a network, by name.
    pub fn vms_on_network(&self, network: &Network) -> impl Iterator<Item = &Arc<Vm>> + use<'_> {
        self.indexes.networks.users_of(network.key()).filter_map(|id| self.vms.get(&id))
    }

    /// The network itself, then those that are joined to it.
    pub fn networks_reached_by<'a>(
        &'a self,
        network: &'a Network,
    ) -> impl Iterator<Item = &'a Network> {
        let joined = network.joined.iter().filter_map(|key| self.networks.get(key));
        std::iter::once(network).chain(joined.map(|other| &**other))
    }
}

fn rows_of_project<'a, R: Resource<Key = ProjectKey>>(
    table: &'a Table<R>,
    project: &'a Name,
) -> impl Iterator<Item = &'a Arc<R>> {
    let rows = table.range((project.clone(), Name::first())..);
    rows.take_while(move |((owner, _), _)| owner == project).map(|(_, row)| row)
}

/// Returns a copy of the row, unless it has changed since `etag`.
fn find<R: Resource<Key = ProjectKey>>(
    table: &Table<R>,
    key: &ProjectKey,
    revision: impl Fn(&R) -> Revision,
    etag: Option<Revision>,
) -> Result<R, Rejected> {
    let row = table.get(key).ok_or_else(|| Rejected::not_found(R::KIND, &key.1))?;
    Rejected::check_etag(R::KIND, &key.1, revision(row), etag)?;
    Ok(R::clone(row))
}

/// Deletes a deleted project's `nat`, and withdraws the offers of address pools to it.
pub(crate) fn project_deleted(draft: &mut Draft, project: &Name) {
    if let Some(network) = draft.state().networks.get(&nat::key(project)).cloned() {
        decide::remove(draft, &network);
    }
    pool::forget_project(draft, project);
}
