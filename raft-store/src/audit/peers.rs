//! Reads chains on this node and on its peers.

use std::{sync::Arc, time::Duration};

use domain::{
    audit::{Chain, Head},
    id::NodeId,
};
use futures_util::future::BoxFuture;
use serde::{Deserialize, Serialize};

use super::{Filter, Trail};
use crate::{
    Store,
    store::Core,
    transport::{Traffic, wire},
};

/// The longest wait for a peer.
const TIMEOUT: Duration = Duration::from_secs(10);
/// The longest wait for this node's own disk. A search may read the whole trail.
const DISK_TIMEOUT: Duration = Duration::from_secs(60);

/// A request for lines of a chain.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub(crate) enum Query {
    After(u64),
    UpTo(u64),
    Search(Box<Filter>),
    /// The response is one line: the number of missing records up to this head.
    Missing(Head),
}

impl Core {
    pub(super) async fn with_trail<T: Send + 'static>(
        &self,
        work: impl FnOnce(&Trail) -> std::io::Result<T> + Send + 'static,
    ) -> Result<T, String> {
        let trail = self.directories.trail.clone();
        let done = self.environment.blocking.run(move || work(&trail)).await;
        done.and_then(|done| done).map_err(|error| format!("the audit trail: {error}"))
    }

    pub(crate) async fn read_audit(
        &self,
        node: NodeId,
        chain: Chain,
        query: Query,
    ) -> Result<Vec<String>, String> {
        if node == self.me.node {
            let read = self.with_trail(move |trail| trail.read(chain, &query));
            let timed_out = |_| {
                format!(
                    "this node's disk did not respond within {DISK_TIMEOUT:?}; ask another node"
                )
            };
            return tokio::time::timeout(DISK_TIMEOUT, read).await.map_err(timed_out)?;
        }
        let address =
            self.pool.address(node).ok_or_else(|| format!("node {node} is not a member"))?;
        let mut client = self.pool.client_for(Traffic::Files, node, &address);
        let call = client.read_audit(self.pool.request(node, wire::encode(&(chain, query))));
        let timed_out = |_| format!("node {node} did not respond within {TIMEOUT:?}");
        let response = tokio::time::timeout(TIMEOUT, call).await.map_err(timed_out)?;
        let lines = response.and_then(|response| wire::decode(response.get_ref()));
        lines.map_err(|status| format!("node {node}: {}", status.message()))
    }
}

impl Store {
    /// This node's audit trail.
    #[must_use]
    pub fn trail(&self) -> &Arc<Trail> {
        &self.core.directories.trail
    }

    /// Returns about a MiB of the lines after a record, as `node` has them. Empty at the end of the chain.
    ///
    /// # Errors
    /// A message, if the node does not respond or cannot read.
    pub fn read_audit(
        &self,
        node: NodeId,
        chain: Chain,
        after: u64,
    ) -> BoxFuture<'_, Result<Vec<String>, String>> {
        Box::pin(self.core.read_audit(node, chain, Query::After(after)))
    }

    /// Returns the newest lines of a chain on `node` that match.
    ///
    /// # Errors
    /// As [`Store::read_audit`].
    pub fn search_audit(
        &self,
        node: NodeId,
        chain: Chain,
        filter: Filter,
    ) -> BoxFuture<'_, Result<Vec<String>, String>> {
        Box::pin(self.core.read_audit(node, chain, Query::Search(filter.into())))
    }
}
