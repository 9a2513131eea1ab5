//! Once a second, the leader persists what each voter has acknowledged, itself included, and sends that to the other
//! voters. Then any of them can detect a node that returns with lost data. See [`crate::ack_tracker`].

use std::{
    collections::BTreeSet,
    sync::{Arc, Weak},
    time::Duration,
};

use domain::id::NodeId;
use futures_util::future;
use tokio::sync::watch;

use super::Core;
use crate::{
    ack_tracker::Acks,
    directory::{Directory, Integrity},
    environment::until_next_interval,
    transport::wire,
    wal::Record,
};

const INTERVAL: Duration = Duration::from_secs(1);
/// Timeout for sending the acknowledgements to a peer, and for the last write at shutdown.
const TIMEOUT: Duration = Duration::from_millis(500);

/// Shares acknowledgements periodically until the node stops. Shuts Raft down if this node turns out to have lost
/// acknowledged data.
pub(super) async fn run(
    core: Arc<Core>,
    directory: Weak<Directory>,
    mut stopped: watch::Receiver<bool>,
) {
    let mut lost_data = core.pool.ack_tracker.lost_data.subscribe();
    loop {
        let round = async {
            core.share_acks(&directory).await;
            let wall_ms = (core.environment.clocks.wall_ms)();
            tokio::time::sleep(until_next_interval(INTERVAL, wall_ms)).await;
        };
        tokio::select! {
            () = round => {}
            _ = stopped.wait_for(|stopped| *stopped) => return,
            _ = lost_data.wait_for(|lost_data| *lost_data) => break,
        }
    }
    // Persist this first: after a restart the node must stay out of Raft, even if no peer that knows of the loss is
    // reachable.
    core.set_integrity(&directory, Integrity::LostData).await;
    tracing::error!("this node has lost data that it had acknowledged; the node stops");
    // Ignore errors: the reason for stopping is known already.
    let _ = core.raft.shutdown().await;
}

impl Core {
    async fn share_acks(&self, directory: &Weak<Directory>) {
        let tracker = &self.pool.ack_tracker;
        let term_as_leader = self.leading_term();
        let needs_confirmation = tracker.is_unconfirmed();
        if term_as_leader.is_none() && !needs_confirmation {
            return;
        }
        let sets = self.voter_sets();
        let voters: BTreeSet<NodeId> = sets.iter().flatten().copied().collect();
        if let Some(term) = term_as_leader {
            let own = tracker.position();
            let acks = Record::Remembered(tracker.acks_of(&voters));
            let written = self.log.write_durably(vec![acks]).await;
            // The sync made all earlier entries durable too, and a leader never truncates its own log.
            if written.is_ok() && own.is_vote_for(term, self.me.node) {
                tracker.record_ack(self.me.node, Some(tracker.run_id), own);
            }
        }
        let acks = tracker.acks_of(&voters);
        let others = voters.iter().copied().filter(|node| *node != self.me.node);
        let sent = others.map(|node| self.send_acks(node, &acks));
        let confirmed: BTreeSet<NodeId> =
            future::join_all(sent).await.into_iter().flatten().collect();
        let covers_all_quorums = |set| covers_all_quorums(set, self.me.node, &confirmed);
        if needs_confirmation && !voters.is_empty() && sets.iter().all(covers_all_quorums) {
            self.set_integrity(directory, Integrity::Complete).await;
            tracker.confirm();
            tracing::info!(
                "the data directory is a copy; other nodes confirmed that nothing is missing, so this node takes part"
            );
        } else if needs_confirmation {
            tracing::warn!(
                heard = ?confirmed,
                ?voters,
                "the data directory is a copy; this node takes part once a majority of the voters confirms that nothing is missing. If some of them are gone for good and the others have a quorum, run `novacron node reset` here and join again"
            );
        }
    }

    /// Sends the known acknowledgements to a peer. Returns its id if it detects no lost data.
    async fn send_acks(&self, node: NodeId, acks: &Acks) -> Option<NodeId> {
        let address = self.pool.address(node)?;
        let request = self.pool.request_with_hello(node, wire::encode(acks));
        let mut client = self.pool.client(node, &address);
        let sent = tokio::time::timeout(TIMEOUT, client.remember(request)).await.ok()?;
        sent.inspect_err(|status| self.pool.inspect_refusal(status)).ok().map(|_| node)
    }

    /// Merges the acknowledgements that a peer has sent.
    pub(crate) fn merge_acks(&self, received: Acks) {
        let tracker = &self.pool.ack_tracker;
        tracker.merge(received);
        let acks = tracker.acks_of(&self.voter_sets().into_iter().flatten().collect());
        self.log.write_deferred(Record::Remembered(acks));
    }

    /// Writes the known acknowledgements to disk, at shutdown.
    pub(super) async fn flush_acks(&self) {
        self.merge_acks(Acks::new());
        // An empty write flushes the deferred records.
        let _ = tokio::time::timeout(TIMEOUT, self.log.write_durably(Vec::new())).await;
    }

    async fn set_integrity(&self, directory: &Weak<Directory>, set_integrity: Integrity) {
        let Some(directory) = directory.upgrade() else { return };
        let written = self
            .environment
            .blocking
            .run(move || directory.update_marker(|marker| marker.integrity = set_integrity));
        if let Ok(Err(error)) = written.await {
            tracing::error!(%error, "cannot write the data directory's marker file");
        }
    }
}

/// Whether every majority that includes this node also includes another node that is in `confirmed`.
fn covers_all_quorums(voters: &BTreeSet<NodeId>, me: NodeId, confirmed: &BTreeSet<NodeId>) -> bool {
    let others = voters.iter().filter(|node| **node != me).count();
    let confirmed = voters.intersection(confirmed).count();
    confirmed * 2 > voters.len() || confirmed == others
}
