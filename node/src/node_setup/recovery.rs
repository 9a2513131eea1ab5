//! Recovery of a cluster from one node.

use std::path::Path;

use anyhow::{Context, Result};
use domain::{Revision, name::Name, node::Node};
use raft_store::offline::OfflineDirectory;

use crate::files::Files;

/// A stopped node from which a cluster that has lost its quorum can be recovered.
pub struct RecoveryPlan {
    stopped: OfflineDirectory,
    node: Node,
    /// The names of the other nodes, which the recovery removes.
    pub others: Vec<Name>,
    /// Number of VMs in its state.
    pub vms: usize,
    /// The newest revision that it knows.
    pub revision: Revision,
}

impl RecoveryPlan {
    /// Opens the data directory of a stopped node.
    ///
    /// # Errors
    /// If the node is running or not set up, or its data is damaged.
    pub fn load(data: &Path) -> Result<RecoveryPlan> {
        let files = Files::load(data)?;
        let stopped = OfflineDirectory::open(data)?;
        let state = stopped.state();
        let node = state.nodes.get(&files.node.node);
        let node =
            node.context("this node is not a member of its cluster, so it cannot recover it")?;
        let node = Node::clone(node);
        let others = state.nodes.values().filter(|row| row.id != node.id);
        Ok(RecoveryPlan {
            others: others.map(|row| row.name.clone()).collect(),
            vms: state.vms.len(),
            revision: state.revision(),
            node,
            stopped,
        })
    }

    /// Recovers the cluster with this node as its only member. The other nodes are refused from then on.
    ///
    /// # Errors
    /// If the directory cannot be written.
    pub async fn recover(self) -> Result<()> {
        self.stopped.recover_alone(self.node).await?;
        Ok(())
    }
}
