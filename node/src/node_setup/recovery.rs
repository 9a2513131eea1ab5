//! Recovery of a cluster from one node.

use std::path::Path;

use anyhow::{Context, Result};
use domain::{Revision, name::Name, node::Node};
use raft_store::offline::OfflineDirectory;

use crate::files::IdentityFiles;

/// A stopped node from which a cluster that has lost its quorum can be recovered.
pub struct RecoveryPlan {
    offline_directory: OfflineDirectory,
    node: Node,
    /// The names of the other nodes, which the recovery removes.
    pub other_nodes: Vec<Name>,
    /// Number of VMs in its state.
    pub vm_count: usize,
    /// The newest revision that it knows.
    pub revision: Revision,
}

impl RecoveryPlan {
    /// Opens the data directory of a stopped node.
    ///
    /// # Errors
    /// If the node is running or not set up, or its data is damaged.
    pub fn load(data: &Path) -> Result<RecoveryPlan> {
        let files = IdentityFiles::load(data)?;
        let offline_directory = OfflineDirectory::open(data)?;
        let state = offline_directory.state();
        let node = state.nodes.get(&files.node.node);
        let node =
            node.context("this node is not a member of its cluster, so it cannot recover it")?;
        let node = Node::clone(node);
        let other_nodes = state.nodes.values().filter(|row| row.id != node.id);
        Ok(RecoveryPlan {
            other_nodes: other_nodes.map(|row| row.name.clone()).collect(),
            vm_count: state.vms.len(),
            revision: state.revision(),
            node,
            offline_directory,
        })
    }

    /// Recovers the cluster with this node as its only member. The other nodes are refused from then on.
    ///
    /// # Errors
    /// If the directory cannot be written.
    pub async fn recover(self) -> Result<()> {
        self.offline_directory.recover_as_single_node(self.node).await?;
        Ok(())
    }
}
