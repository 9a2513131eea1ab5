//! Detects a node whose data directory was replaced by an older copy. It has lost votes or entries that it acknowledged
//! and that quorums relied on. Its peers track acknowledgements and report the loss, and the node stops. Why that
//! suffices, and where it does not: docs/adr/0024-a-node-with-an-outdated-data-directory-is-refused.md.

use std::{
    collections::{BTreeMap, BTreeSet},
    sync::{
        Arc,
        atomic::{AtomicBool, Ordering},
    },
};

use domain::id::NodeId;
use parking_lot::{Mutex, MutexGuard};
use serde::{Deserialize, Serialize};
use tokio::sync::watch;

use crate::{
    types::{Ballot, Position},
    view::View,
    wal::Journal,
};

/// A node's progress: its vote and its last log id, compared in that order. Acknowledged progress never decreases: the
/// log may be truncated under a later vote, but under the same vote it only grows.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct NodeProgress {
    term: u64,
    leader: NodeId,
    last: Option<Position>,
}

impl NodeProgress {
    pub(crate) fn new(ballot: Ballot, last: Option<Position>) -> NodeProgress {
        NodeProgress { term: ballot.term, leader: ballot.node, last }
    }

    /// Whether the vote is for `leader` in `term`.
    pub(crate) fn is_vote_for(&self, term: u64, leader: NodeId) -> bool {
        (self.term, self.leader) == (term, leader)
    }
}

/// A node's last acknowledged progress. `run` is the random id of the process that acknowledged it, new at each start.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct Ack {
    pub(crate) run: u64,
    #[serde(rename = "standing")]
    pub(crate) position: NodeProgress,
}

/// The last known acknowledgement of each node.
pub(crate) type Acks = BTreeMap<NodeId, Ack>;

/// Metadata sent with each Raft request, to detect lost data on either side.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct PeerHello {
    /// The id of the sender's process.
    run: u64,
    /// The sender's progress when that process started.
    began: NodeProgress,
    /// The last acknowledgement that the sender knows from the receiver.
    remembered: Option<Ack>,
}

/// The side of a request that has lost acknowledged data.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum LostData {
    Sender,
    Receiver,
}

/// Tracks the acknowledgements of all nodes, including this one.
pub(crate) struct AckTracker {
    /// The random id of this process.
    pub(crate) run_id: u64,
    began: NodeProgress,
    log: Arc<dyn Journal>,
    views: watch::Receiver<Arc<View>>,
    acks: Mutex<Acks>,
    /// Becomes true when a peer knows an acknowledgement by this node that is beyond its progress.
    pub(crate) lost_data: watch::Sender<bool>,
    /// Whether peers still have to confirm that this copied directory is complete.
    unconfirmed: AtomicBool,
}

impl AckTracker {
    /// Initialises the tracker from the log and the state. If the directory `is_copy`, the node takes part only after
    /// peers have confirmed it.
    pub(crate) fn new(
        log: Arc<dyn Journal>,
        views: watch::Receiver<Arc<View>>,
        is_copy: bool,
    ) -> AckTracker {
        let acks = Mutex::new(log.index().remembered.clone());
        let mut tracker = AckTracker {
            run_id: fastrand::u64(..),
            began: NodeProgress::default(),
            log,
            views,
            acks,
            lost_data: watch::Sender::new(false),
            unconfirmed: AtomicBool::new(false),
        };
        tracker.began = tracker.position();
        // A node without vote or entries has nothing to lose.
        tracker.unconfirmed = AtomicBool::new(is_copy && tracker.began != NodeProgress::default());
        tracker
    }

    /// Returns this node's current progress.
    pub(crate) fn position(&self) -> NodeProgress {
        let applied = self.views.borrow().last_applied;
        let index = self.log.index();
        let (term, leader) = index.ballot.map_or((0, 0), |ballot| (ballot.term, ballot.node));
        // An installed snapshot may be ahead of the log.
        NodeProgress { term, leader, last: index.last().max(applied) }
    }

    /// Returns the metadata for a request to `node`.
    pub(crate) fn hello(&self, node: NodeId) -> PeerHello {
        let remembered = self.acks().get(&node).copied();
        PeerHello { run: self.run_id, began: self.began, remembered }
    }

    /// Checks that neither the sender of a request nor this node has lost acknowledged data.
    pub(crate) fn check_peer(&self, node: NodeId, hello: &PeerHello) -> Result<(), LostData> {
        if let Some(known) = hello.remembered {
            // Check acknowledgements of this process too: a machine can be rolled back with its memory, unnoticed by
            // the process.
            let own_progress = if known.run == self.run_id { self.position() } else { self.began };
            if own_progress < known.position {
                self.lost_data.send_replace(true);
                return Err(LostData::Receiver);
            }
        }
        // Skip acknowledgements of the sender's current process, which are later than its progress at startup.
        let ack = self.acks().get(&node).copied();
        let lost_data = ack.is_some_and(|ack| ack.run != hello.run && hello.began < ack.position);
        if lost_data { Err(LostData::Sender) } else { Ok(()) }
    }

    /// Records an acknowledgement by the process `run_id` of `node`. Ignored if the response has no valid id.
    pub(crate) fn record_ack(&self, node: NodeId, run_id: Option<u64>, position: NodeProgress) {
        if let Some(run_id) = run_id {
            keep_newest(&mut self.acks(), node, Ack { run: run_id, position });
        }
    }

    /// Merges the acknowledgements that a peer knows.
    pub(crate) fn merge(&self, received: Acks) {
        let mut acks = self.acks();
        received.into_iter().for_each(|(node, ack)| keep_newest(&mut acks, node, ack));
    }

    /// Returns the known acknowledgements of `voters`. Those of other nodes count towards no quorum.
    pub(crate) fn acks_of(&self, voters: &BTreeSet<NodeId>) -> Acks {
        let mut acks = self.acks().clone();
        acks.retain(|node, _| voters.contains(node));
        acks
    }

    /// The last log index that `node` is known to have acknowledged.
    pub(crate) fn acknowledged_index(&self, node: NodeId) -> Option<u64> {
        Some(self.acks().get(&node)?.position.last?.index)
    }

    /// Checks that this node may vote and acknowledge entries.
    pub(crate) fn check_may_vote(&self) -> Result<(), &'static str> {
        if *self.lost_data.borrow() {
            return Err("the node has lost acknowledged data");
        }
        if self.is_unconfirmed() {
            return Err(
                "the node's data directory is a copy: it waits for peers to confirm that it is complete",
            );
        }
        Ok(())
    }

    pub(crate) fn is_unconfirmed(&self) -> bool {
        self.unconfirmed.load(Ordering::SeqCst)
    }

    /// Records that peers have confirmed the copied directory as complete.
    pub(crate) fn confirm(&self) {
        self.unconfirmed.store(false, Ordering::SeqCst);
    }

    fn acks(&self) -> MutexGuard<'_, Acks> {
        self.acks.lock()
    }
}

fn keep_newest(acks: &mut Acks, node: NodeId, ack: Ack) {
    let known = acks.entry(node).or_insert(ack);
    if ack.position >= known.position {
        *known = ack;
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::wal::{LogInfo, Record, Wal, WalOptions};

    fn position(term: u64, index: Option<u64>) -> NodeProgress {
        let ballot = Ballot { term, node: 2, committed: true };
        NodeProgress::new(ballot, index.map(|index| Position { term, node: 2, index }))
    }

    /// The node starts at term 5, index 10. The table lists acknowledgements that peers know from it.
    #[tokio::test]
    async fn node_that_lost_acknowledged_data_is_detected() {
        let directory = tempfile::tempdir().unwrap();
        let log = Wal::open(directory.path(), WalOptions::default(), LogInfo::default()).unwrap();
        let at = Position { term: 5, node: 2, index: 10 };
        let ballot = Ballot { term: 5, node: 2, committed: true };
        let log: Arc<dyn Journal> = Arc::new(log);
        log.write_durably(vec![Record::Ballot(ballot), Record::Purge(at)]).await.unwrap();
        let (_views, view) = watch::channel(Arc::default());
        let tracker = AckTracker::new(log, view, false);
        let other = tracker.run_id.wrapping_add(1);
        let table = [
            (other, position(4, Some(99)), true),
            (other, position(5, None), true),
            (other, position(5, Some(10)), true),
            // Only a later leader could have truncated entry 11, and this node has no later vote.
            (other, position(5, Some(11)), false),
            (other, position(6, None), false),
            // Acknowledged by this same process, whose machine may have been rolled back.
            (tracker.run_id, position(5, Some(10)), true),
            (tracker.run_id, position(5, Some(11)), false),
        ];
        for (run, position, is_complete) in table {
            let ack = Ack { run, position };
            // Check with this node as the receiver, then as the sender.
            let hello = PeerHello { run: 7, began: position, remembered: Some(ack) };
            let expected = if is_complete { Ok(()) } else { Err(LostData::Receiver) };
            assert_eq!(tracker.check_peer(3, &hello), expected, "{ack:?}");
            if run == other {
                let hello = PeerHello { remembered: None, ..tracker.hello(3) };
                tracker.merge([(4, ack)].into());
                let expected = if is_complete { Ok(()) } else { Err(LostData::Sender) };
                assert_eq!(tracker.check_peer(4, &hello), expected, "{ack:?}");
            }
        }
    }
}
