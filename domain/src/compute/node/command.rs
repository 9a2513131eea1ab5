//! Commands that add and remove nodes, and nodes' health reports.

use std::collections::{BTreeMap, BTreeSet};

use serde::{Deserialize, Serialize};

use super::{Far, NodeProblem, ReportedCondition, decide};
use crate::{
    Draft,
    id::{Digest, NodeId, StoreId},
    name::Name,
    rejected::Rejected,
    resource::{Facts, ResourceCommand},
};

/// A command about a node.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub enum NodeCommand {
    /// Admit a machine that has a token.
    Join(Box<Join>),
    /// A node's own report.
    Report(Box<HealthReport>),
    /// Remove a node. Its id is never reused.
    Remove {
        /// The node.
        node: NodeId,
    },
    /// Make a node far or near, or change the work that a far one takes.
    SetFar {
        /// The node.
        node: NodeId,
        /// `None` makes it near.
        far: Option<Far>,
    },
    /// A far node's report of the backup stores that it can open.
    ReachedStores(BTreeSet<Name>),
}

/// A machine's request to join the cluster.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Join {
    /// SHA-256 of the token's secret.
    pub secret_sha256: Digest,
    /// The name it wants.
    pub name: Name,
    /// Where other nodes will reach it.
    pub peer_address: String,
    /// Where clients will reach it.
    pub api_address: String,
    /// The id of its data directory.
    pub store: StoreId,
    /// SHA-256 of its public key.
    pub key_sha256: Digest,
    /// The newest protocol version it understands.
    pub protocol_max: u32,
    /// Set if it is far.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub far: Option<Far>,
}

/// A node's periodic health report.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct HealthReport {
    /// Use of its data disk, percent.
    pub disk_used_percent: u8,
    /// Its clock, sync latency and certificate expiry.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub condition: Option<ReportedCondition>,
    /// The program's version.
    pub version: String,
    /// The newest protocol version it understands.
    pub protocol_max: u32,
    /// Where other nodes reach it.
    pub peer_address: String,
    /// Where clients reach it.
    pub api_address: String,
    /// See [`Node::refused_hosts`](super::Node::refused_hosts).
    #[serde(rename = "hosts_not_taken_up", default, skip_serializing_if = "BTreeMap::is_empty")]
    pub refused_hosts: BTreeMap<Name, String>,
    /// See [`Node::problems`](super::Node::problems).
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub problems: Vec<NodeProblem>,
}

impl ResourceCommand for NodeCommand {
    fn facts(&self) -> Facts {
        match self {
            NodeCommand::Join(_) => Facts::TOKEN.grows(),
            NodeCommand::Report(_) | NodeCommand::ReachedStores(_) => Facts::NODE,
            NodeCommand::SetFar { .. } | NodeCommand::Remove { .. } => Facts::ADMIN,
        }
    }

    fn decide(self, draft: &mut Draft) -> Result<(), Rejected> {
        decide::decide(draft, self)
    }
}
