//! Keeps chains on several nodes. Every node has the changes. A node's accesses are also on the two members that follow
//! it by id, so they outlive its removal.

use domain::{
    State,
    audit::{Chain, Head, Mark},
    id::NodeId,
};
use futures_util::{StreamExt, future::BoxFuture, stream::FuturesUnordered};

use super::{Query, files::Gap};
use crate::{Store, wall_clock::wall_ms};

/// The number of peers that copy a node's accesses.
const COPIES: usize = 2;
/// The most nodes that are asked about a chain at a time.
const PEERS_MAX: usize = 4;

/// The members after a chain's node, in a circle. Far ones come last.
fn successors(state: &State, chain: Chain) -> impl Iterator<Item = NodeId> {
    let owner = chain.node().unwrap_or(0);
    let later = state.nodes.keys().copied().filter(move |node| *node > owner);
    let mut nodes: Vec<_> =
        later.chain(state.nodes.keys().copied().filter(|node| *node < owner)).collect();

    nodes.sort_by_key(|node| state.is_far(*node));
    nodes.into_iter()
}

/// A node's copy of a chain.
#[derive(Clone, Copy)]
pub struct ChainCopy {
    /// The node that has it.
    pub node: NodeId,
    /// The number of records that it lacks, up to the head in the state.
    pub missing: u64,
}

impl Store {
    /// The chains whose missing records this node fetches from peers, with their heads.
    #[must_use]
    pub fn copied_audit_chains(&self) -> Vec<(Chain, Head)> {
        let view = self.view();
        let state = &view.state;
        let is_copied = |chain: Chain| {
            chain.node().is_none()
                || successors(state, chain).take(COPIES).any(|node| node == self.node())
        };
        state.audit_heads().filter(|(chain, _)| is_copied(*chain)).collect()
    }

    /// Finds the most complete copy of a chain, apart from that on the chain's own node.
    pub fn best_audit_copy(&self, chain: Chain) -> BoxFuture<'_, ChainCopy> {
        let view = self.view();
        let head = view.state.audit_heads().find(|(own, _)| *own == chain);
        let head = head.map(|(_, head)| head).unwrap_or_default();
        let nodes: Vec<NodeId> = successors(&view.state, chain).take(PEERS_MAX).collect();

        Box::pin(async move {
            let mut responses = FuturesUnordered::new();
            for node in nodes {
                responses.push(async move {
                    let lines =
                        self.core.read_audit(node, chain, Query::Missing(head)).await.ok()?;
                    Some(ChainCopy { node, missing: lines.first()?.parse().ok()? })
                });
            }

            let mut best = ChainCopy { node: self.node(), missing: head.number };
            while best.missing > 0 {
                let Some(response) = responses.next().await else { break };
                best = response.filter(|copy| copy.missing < best.missing).unwrap_or(best);
            }
            best
        })
    }

    /// Whether a member that responds has accesses which its peers have yet to copy.
    pub async fn has_uncopied_accesses(&self, node: NodeId) -> bool {
        let view = self.view();
        if view.state.nodes.len() < 2 {
            return false;
        }

        let chain = view.state.access_chain(node);
        let reported = view.state.audit_mark(&Mark::Access(node));
        match self.read_audit(node, chain, reported.number).await {
            Ok(unreported) => {
                !unreported.is_empty() || self.best_audit_copy(chain).await.missing > 0
            }
            Err(_) => false,
        }
    }

    /// Fetches up to one file of a chain's missing records from a peer. Returns whether it has got any.
    ///
    /// # Errors
    /// A message, if this node cannot write.
    pub fn fill_audit_gap(&self, chain: Chain, head: Head) -> BoxFuture<'_, Result<bool, String>> {
        let state = &self.view().state;
        let owner = chain.node().filter(|node| state.nodes.contains_key(node));
        let mut others: Vec<NodeId> =
            successors(state, chain).filter(|node| *node != self.node()).collect();
        // The next members have copies. Any other may have one from an earlier membership.
        fastrand::shuffle(others.get_mut(COPIES..).unwrap_or_default());
        let peers: Vec<NodeId> = owner.into_iter().chain(others).take(PEERS_MAX).collect();

        Box::pin(async move {
            let gaps = self.core.with_trail(move |trail| {
                trail.flush()?;
                trail.write(chain, |files| Ok(files.gaps(head, wall_ms())))
            });
            for gap in gaps.await? {
                for peer in &peers {
                    let lines = self.fetch_end_of_gap(*peer, chain, gap).await.unwrap_or_default();
                    let filled = self.core.with_trail(move |trail| {
                        trail.write(chain, |files| files.fill(gap, &lines))
                    });
                    if filled.await? {
                        return Ok(true);
                    }
                }
            }
            Ok(false)
        })
    }

    async fn fetch_end_of_gap(
        &self,
        peer: NodeId,
        chain: Chain,
        gap: Gap,
    ) -> Result<Vec<String>, String> {
        /// A gap of up to this many records is read from its start, which avoids sending a whole file.
        const SHORT_GAP_MAX: usize = 500;
        let count = usize::try_from(gap.last.number - gap.after).unwrap_or(usize::MAX);
        if count <= SHORT_GAP_MAX {
            let mut lines = self.core.read_audit(peer, chain, Query::After(gap.after)).await?;
            lines.truncate(count);
            if lines.last().is_some_and(|line| Head::of(gap.last.number, line) == gap.last) {
                return Ok(lines);
            }
        }
        self.core.read_audit(peer, chain, Query::UpTo(gap.last.number)).await
    }
}
