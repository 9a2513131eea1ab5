//! Nodes: the `novacron` processes that form the Raft group.

mod clock;
mod command;
mod decide;
mod far;
mod problem;

pub use command::{HealthReport, Join, NodeCommand};
pub use far::Far;
pub(crate) use far::{distance_changed, ensure_not_tied, project_deleted};
pub use problem::{NodeProblem, NodeProblemKind};

use std::collections::{BTreeMap, BTreeSet};

use serde::{Deserialize, Serialize};

use crate::{
    Feature, Revision, State,
    id::{Digest, NodeId, StoreId},
    limit,
    name::Name,
    setting::Key,
    table::{Resource, identify},
};

/// A member of the cluster.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Node {
    /// Never reused.
    pub id: NodeId,
    /// Its name, unique in the cluster.
    pub name: Name,
    /// Where other nodes reach it, `host:port`.
    pub peer_address: String,
    /// Where clients reach it, `host:port`.
    pub api_address: String,
    /// The id of its data directory.
    pub store: StoreId,
    /// SHA-256 of its public key.
    pub key_sha256: Digest,
    /// The newest protocol version it understands.
    #[serde(default)]
    pub protocol_max: u32,
    /// Use of its data disk, percent, as it reported last.
    #[serde(default)]
    pub disk_used_percent: u8,
    /// The program's version, as it reported last.
    #[serde(default)]
    pub version: String,
    /// Configured hosts that it does not drive, each with the reason.
    #[serde(rename = "hosts_not_taken_up", default, skip_serializing_if = "BTreeMap::is_empty")]
    pub refused_hosts: BTreeMap<Name, String>,
    /// The lasting failures of its background work, as it reported last.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub problems: Vec<NodeProblem>,
    /// Whether its configuration names a maintenance program.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub has_maintenance_program: bool,
    /// Set if it is far.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub far: Option<Far>,
    /// If it is far: the backup stores that it could open at its last attempt.
    #[serde(default, skip_serializing_if = "BTreeSet::is_empty")]
    pub reached_stores: BTreeSet<Name>,
    /// Wall time when it joined, Unix milliseconds.
    pub joined_wall_ms: u64,
    /// The entry that changed it last.
    pub revision: Revision,
}

/// A node's health data. It changes with every report, so it is not stored in a row.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct NodeCondition {
    /// How far its clock is ahead of the leader's, milliseconds. This includes the report's latency, so it is rounded
    /// to steps of [`limit::CLOCK_SKEW_STEP_MS`].
    pub clock_skew_ms: i64,
    /// The slowest sync of its log in the half minute before the report, milliseconds.
    pub slowest_sync_ms: u32,
    /// Wall time at which its certificate expires, Unix milliseconds.
    pub certificate_until_wall_ms: u64,
    /// Lease time (the cluster's clock) of the report, milliseconds.
    pub at_ms: u64,
    /// Its own clock at the time of the report, Unix milliseconds. Since protocol 5.
    #[serde(default, skip_serializing_if = "crate::state::is_zero")]
    pub wall_ms: u64,
}

impl NodeCondition {
    /// Extrapolates the node's wall clock from its report to the lease time `at_ms`.
    #[must_use]
    pub fn wall_ms_at(&self, at_ms: u64) -> u64 {
        self.wall_ms.saturating_add(at_ms.saturating_sub(self.at_ms))
    }
}

/// The part of a [`NodeCondition`] that the node measures itself.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct ReportedCondition {
    /// Its wall clock, Unix milliseconds.
    pub wall_ms: u64,
    /// See [`NodeCondition::slowest_sync_ms`].
    pub slowest_sync_ms: u32,
    /// See [`NodeCondition::certificate_until_wall_ms`].
    pub certificate_until_wall_ms: u64,
}

impl Resource for Node {
    identify! { "node", |row| key: NodeId = row.id, name: row.name.as_str(), project: None }

    fn text_bytes(&self) -> usize {
        0
    }
}

impl State {
    /// The node's last reported condition, unless it is older than [`limit::CONDITION_TTL_MS`].
    #[must_use]
    pub fn condition_of(&self, node: NodeId) -> Option<&NodeCondition> {
        let condition = self.conditions.get(&node)?;
        (self.now_ms <= condition.at_ms + limit::CONDITION_TTL_MS).then_some(condition)
    }

    /// The node called `name`.
    #[must_use]
    pub fn node_named(&self, name: &Name) -> Option<&std::sync::Arc<Node>> {
        self.nodes.values().find(|node| node.name == *name)
    }

    /// Whether `node` is a former member. Ids are log indexes, so an id up to the newest entry that belongs to no
    /// member was either removed or never used.
    #[must_use]
    pub fn is_removed(&self, node: NodeId) -> bool {
        !self.nodes.contains_key(&node) && node <= self.index
    }

    /// A node whose disk is too full for the state to grow, if any. A far node's disk only keeps VMs off its hosts.
    #[must_use]
    pub fn node_with_full_disk(&self) -> Option<&Node> {
        let limit = self.setting(Key::DiskFullPercent);
        // Ignore a node that has stopped reporting: the full disk may have crashed it, and it cannot report freed
        // space.
        let is_reporting = |node: &Node| {
            !self.has(Feature::FullDiskExpiry) || self.condition_of(node.id).is_some()
        };
        let is_full = |node: &&std::sync::Arc<Node>| {
            u64::from(node.disk_used_percent) >= limit && is_reporting(node) && node.far.is_none()
        };
        self.nodes.values().find(is_full).map(|node| &**node)
    }
}

impl State {
    /// The newest protocol version that every member said it understands.
    #[must_use]
    pub fn newest_common_protocol(&self) -> u32 {
        let all = self.nodes.values().map(|node| node.protocol_max);
        all.min().unwrap_or(self.protocol_version)
    }
}
