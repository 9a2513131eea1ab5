//! The NICs in a VM's spec.

use std::{collections::BTreeSet, net::Ipv4Addr};

use serde::{Deserialize, Serialize};

use super::{BridgeName, Mac};
use crate::{name::Name, prefix::Prefix};

/// The network that a NIC is connected to.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Network {
    /// A network with address translation: the project's [`NAT`](crate::network::NAT), or that of the VM's host.
    Nat,
    /// A bridge that the host's administrator created.
    Bridge(BridgeName),
    /// Another [network](crate::network::Network) of the VM's project.
    Named(Name),
}

/// A network interface of a VM.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Nic {
    /// The network that it is connected to.
    pub network: Network,
    /// Its IPv4 address. `None`: the one that it has, or any.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub address: Option<Ipv4Addr>,
    /// Its MAC address. `None`: the one that it has, or any.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub mac: Option<Mac>,
    /// Further addresses that are routed to it, and from which it may send. If several NICs are allowed one prefix, the
    /// guest that announced it last gets the packets.
    #[serde(default, skip_serializing_if = "BTreeSet::is_empty")]
    pub allowed: BTreeSet<Prefix>,
    /// The limit in each direction, Mbit/s.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub bandwidth_mbit: Option<u32>,
}

impl Nic {
    /// Creates a NIC without further choices.
    #[must_use]
    pub const fn on(network: Network) -> Nic {
        Nic { network, address: None, mac: None, allowed: BTreeSet::new(), bandwidth_mbit: None }
    }

    /// Whether it has choices that its host's NAT cannot honour.
    pub(crate) fn needs_address(&self) -> bool {
        self.address.is_some() || !self.allowed.is_empty() || self.bandwidth_mbit.is_some()
    }

    /// Whether it has any choice besides its network.
    pub(super) fn has_choices(&self) -> bool {
        self.needs_address() || self.mac.is_some()
    }

    /// Whether it uses a name or a choice that came with networks that span hosts.
    pub(super) fn needs_networks(&self) -> bool {
        matches!(self.network, Network::Named(_)) || self.has_choices()
    }

    /// The fields that a guest notices. The others change only its host's plan.
    pub(super) const fn visible_to_guest(&self) -> (&Network, Option<Ipv4Addr>, Option<Mac>) {
        (&self.network, self.address, self.mac)
    }
}
