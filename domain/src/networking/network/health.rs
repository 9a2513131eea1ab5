//! The health of hosts' links, for placement, alerts and explanations. Nodes report it only when it changes.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

use super::{HostLink, HostNumber};
use crate::{
    State,
    host::{Capability, Host},
    limit,
};

/// A host's report about `novacron-net` and its tunnels. The default is healthy.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct LinkHealth {
    /// Whether the process takes no plans. Running guests keep their connections, and no other guest can be connected.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub down: bool,
    /// Why it is down, or the parts of the plan that are not in effect.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub problem: Option<String>,
    /// The peers whose heartbeats no longer arrive through the tunnel, each with the time of its last one: Unix ms.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub unreachable: BTreeMap<HostNumber, Option<u64>>,
}

impl LinkHealth {
    /// Cuts it to the size that the state stores.
    #[must_use]
    pub fn truncated(self) -> LinkHealth {
        LinkHealth {
            down: self.down,
            problem: self.problem.map(|problem| limit::truncate(&problem)),
            unreachable: self.unreachable.into_iter().take(limit::LINK_ITEMS_MAX).collect(),
        }
    }
}

impl State {
    /// Returns why a reachable host with the capability `networks` cannot apply its plan.
    #[must_use]
    pub fn network_problem(&self, host: &Host) -> Option<String> {
        if !host.is_reachable() || !host.supports(Capability::Networks) {
            return None;
        }
        match self.host_links.get(&host.id) {
            Some(link) => link.health.problem.clone(),
            None => Some(
                "novacron-net has not reported yet; check that it is running, and see the node's log"
                    .to_owned(),
            ),
        }
    }

    /// Returns the link of a host whose health is current: it is reachable, and still has networks.
    pub(crate) fn current_link(&self, host: &Host) -> Option<&HostLink> {
        let is_current = host.is_reachable() && host.supports(Capability::Networks);
        self.host_links.get(&host.id).map(|link| &**link).filter(|_| is_current)
    }

    /// Lists the hosts that should be sending heartbeats. The silence of the others says nothing about a tunnel.
    pub fn heartbeat_senders(&self) -> impl Iterator<Item = (HostNumber, &Host)> {
        self.hosts.values().filter_map(|host| {
            let link = self.current_link(host).filter(|link| !link.health.down)?;
            Some((link.number, &**host))
        })
    }

    /// Lists the hosts that send heartbeats which this host does not receive, each with the time of the last one that it
    /// did: Unix ms.
    pub fn unreachable_peers(
        &self,
        host: &Host,
    ) -> impl Iterator<Item = (&Host, Option<u64>)> + use<'_> {
        let unreachable = self.current_link(host).map(|link| &link.health.unreachable);
        unreachable.filter(|unreachable| !unreachable.is_empty()).into_iter().flat_map(
            move |unreachable| {
                let senders = self.heartbeat_senders();
                senders.filter_map(move |(number, peer)| Some((peer, *unreachable.get(&number)?)))
            },
        )
    }
}
