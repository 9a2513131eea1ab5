//! Reads chains on this node and on its peers.

use std::{sync::Arc, time::Duration};

use domain::{audit::Chain, id::NodeId};
use futures_util::future::BoxFuture;
use serde::{Deserialize, Serialize};

use super::{Filter, Trail};
use crate::{
    Store,
    store::Core,
    transport::{Traffic, wire},
    wall_clock::wall_ms,
};

/// The longest wait for a peer.
const TIMEOUT: Duration = Duration::from_secs(10);

/// A request for lines of a chain.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub(crate) enum Query {
    After(u64),
    UpTo(u64),
    Search(Box<Filter>),
}

impl Core {
    async fn with_trail<T: Send + 'static>(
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
            return self.with_trail(move |trail| trail.read(chain, &query)).await;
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

    fn query_audit(
        &self,
        chain: Chain,
        query: Query,
    ) -> BoxFuture<'_, Result<Vec<String>, String>> {
        let node = match chain {
            Chain::Changes => self.node(),
            Chain::Access(node) => node,
        };
        Box::pin(self.core.read_audit(node, chain, query))
    }

    /// Returns about a MiB of the lines after a record. Empty at the end of the chain.
    ///
    /// # Errors
    /// A message, if the chain's node does not respond or cannot read.
    pub async fn read_audit(&self, chain: Chain, after: u64) -> Result<Vec<String>, String> {
        self.query_audit(chain, Query::After(after)).await
    }

    /// Returns the newest lines of a chain that match.
    ///
    /// # Errors
    /// As [`Store::read_audit`].
    pub async fn search_audit(&self, chain: Chain, filter: Filter) -> Result<Vec<String>, String> {
        self.query_audit(chain, Query::Search(filter.into())).await
    }

    /// Fetches one file of missing changes from a peer. Returns whether it has got one.
    ///
    /// # Errors
    /// A message, if this node cannot write.
    pub fn fill_audit_gap(&self) -> BoxFuture<'_, Result<bool, String>> {
        /// The most peers that are asked for one gap.
        const PEERS_MAX: usize = 4;
        Box::pin(async move {
            let view = self.view();
            let head = view.state.audit_head;
            let gaps = self.core.with_trail(move |trail| {
                trail.flush()?;
                Ok(trail.changes.lock().gaps(head, wall_ms()))
            });
            let mut peers: Vec<NodeId> =
                view.state.nodes.keys().copied().filter(|it| *it != self.node()).collect();
            drop(view);
            fastrand::shuffle(&mut peers);
            for gap in gaps.await? {
                for peer in peers.iter().take(PEERS_MAX) {
                    let lines =
                        self.core.read_audit(*peer, Chain::Changes, Query::UpTo(gap.last.number));
                    let lines = lines.await.unwrap_or_default();
                    if self.core.with_trail(move |it| it.changes.lock().fill(gap, &lines)).await? {
                        return Ok(true);
                    }
                }
            }
            Ok(false)
        })
    }
}
