//! Detects a node whose data directory was replaced by an older copy. It has lost votes or entries that it acknowledged
//! and that quorums relied on. Its peers track acknowledgements and report the loss, and the node stops. Why that
//! suffices, and where it does not: docs/adr/0024-a-node-with-an-outdated-data-directory-is-refused.md.

use std::{
    collections::{BTreeMap, BTreeSet},
    sync::{
        Arc, Mutex, MutexGuard, PoisonError,
        atomic::{AtomicBool, Ordering},
    },
};

use domain::id::NodeId;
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
pub(crate) struct Standing {
    term: u64,
    leader: NodeId,
    last: Option<Position>,
}

impl Standing {
    pub(crate) fn new(ballot: Ballot, last: Option<Position>) -> Standing {
        Standing { term: ballot.term, leader: ballot.node, last }
    }

    /// Whether the vote is for `leader` in `term`.
    pub(crate) fn is_of(&self, term: u64, leader: NodeId) -> bool {
        (self.term, self.leader) == (term, leader)
    }
}

/// A node's last acknowledged progress, and the id of the process that acknowledged it.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct Seen {
    pub(crate) run: u64,
    pub(crate) standing: Standing,
}

/// The last known acknowledgement of each node.
pub(crate) type Memory = BTreeMap<NodeId, Seen>;

/// Metadata sent with each Raft request, to detect lost data on either side.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Greeting {
    /// The id of the sender's process.
    run: u64,
    /// The sender's progress when that process started.
    began: Standing,
    /// The last acknowledgement that the sender knows from the receiver.
    remembered: Option<Seen>,
}

/// The side of a request that has lost acknowledged data.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Forgot {
    Sender,
    Receiver,
}

/// Tracks the acknowledgements of all nodes, including this one.
pub(crate) struct Witness {
    /// The random id of this process.
    pub(crate) run: u64,
    began: Standing,
    log: Arc<dyn Journal>,
    views: watch::Receiver<Arc<View>>,
    memory: Mutex<Memory>,
    /// Becomes true when a peer knows an acknowledgement by this node that is beyond its progress.
    pub(crate) forgot: watch::Sender<bool>,
    /// Whether peers still have to confirm that this copied directory is complete.
    unproven: AtomicBool,
}

impl Witness {
    /// Initialises the tracker from the log and the state. If the directory `is_copy`, the node takes part only after
    /// peers have confirmed it.
    pub(crate) fn new(
        log: Arc<dyn Journal>,
        views: watch::Receiver<Arc<View>>,
        is_copy: bool,
    ) -> Witness {
        let memory = Mutex::new(log.index().remembered.clone());
        let mut witness = Witness {
            run: fastrand::u64(..),
            began: Standing::default(),
            log,
            views,
            memory,
            forgot: watch::Sender::new(false),
            unproven: AtomicBool::new(false),
        };
        witness.began = witness.standing();
        // A node without vote or entries has nothing to lose.
        witness.unproven = AtomicBool::new(is_copy && witness.began != Standing::default());
        witness
    }

    /// Returns this node's current progress.
    pub(crate) fn standing(&self) -> Standing {
        let applied = self.views.borrow().at;
        let index = self.log.index();
        let (term, leader) = index.ballot.map_or((0, 0), |ballot| (ballot.term, ballot.node));
        // An installed snapshot may be ahead of the log.
        Standing { term, leader, last: index.last().max(applied) }
    }

    /// Returns the metadata for a request to `node`.
    pub(crate) fn greeting(&self, node: NodeId) -> Greeting {
        let remembered = self.memory().get(&node).copied();
        Greeting { run: self.run, began: self.began, remembered }
    }

    /// Checks that neither the sender of a request nor this node has lost acknowledged data.
    pub(crate) fn meet(&self, node: NodeId, greeting: &Greeting) -> Result<(), Forgot> {
        if let Some(told) = greeting.remembered {
            // Check acknowledgements of this process too: a machine can be rolled back with its memory, unnoticed by
            // the process.
            let had = if told.run == self.run { self.standing() } else { self.began };
            if had < told.standing {
                self.forgot.send_replace(true);
                return Err(Forgot::Receiver);
            }
        }
        // Skip acknowledgements of the sender's current process, which are later than its progress at startup.
        let seen = self.memory().get(&node).copied();
        let forgot =
            seen.is_some_and(|seen| seen.run != greeting.run && greeting.began < seen.standing);
        if forgot { Err(Forgot::Sender) } else { Ok(()) }
    }

    /// Records an acknowledgement by the process `run` of `node`. Ignored without `run`, which older releases do not
    /// send.
    pub(crate) fn saw(&self, node: NodeId, run: Option<u64>, standing: Standing) {
        if let Some(run) = run {
            note(&mut self.memory(), node, Seen { run, standing });
        }
    }

    /// Merges the acknowledgements that a peer knows.
    pub(crate) fn learn(&self, told: Memory) {
        let mut memory = self.memory();
        told.into_iter().for_each(|(node, seen)| note(&mut memory, node, seen));
    }

    /// Returns the known acknowledgements of `voters`. Those of other nodes count towards no quorum.
    pub(crate) fn memory_of(&self, voters: &BTreeSet<NodeId>) -> Memory {
        let mut memory = self.memory().clone();
        memory.retain(|node, _| voters.contains(node));
        memory
    }

    /// Checks that this node may vote and acknowledge entries.
    pub(crate) fn takes_part(&self) -> Result<(), &'static str> {
        if *self.forgot.borrow() {
            return Err("the node has lost acknowledged data");
        }
        if self.is_unproven() {
            return Err(
                "the node's data directory is a copy: it waits for peers to confirm that it is complete",
            );
        }
        Ok(())
    }

    pub(crate) fn is_unproven(&self) -> bool {
        self.unproven.load(Ordering::SeqCst)
    }

    /// Records that peers have confirmed the copied directory as complete.
    pub(crate) fn prove(&self) {
        self.unproven.store(false, Ordering::SeqCst);
    }

    fn memory(&self) -> MutexGuard<'_, Memory> {
        self.memory.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

fn note(memory: &mut Memory, node: NodeId, seen: Seen) {
    let known = memory.entry(node).or_insert(seen);
    if seen.standing >= known.standing {
        *known = seen;
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::wal::{Past, Record, Wal, WalOptions};

    fn standing(term: u64, index: Option<u64>) -> Standing {
        let ballot = Ballot { term, node: 2, committed: true };
        Standing::new(ballot, index.map(|index| Position { term, node: 2, index }))
    }

    /// The node starts at term 5, index 10. The table lists acknowledgements that peers know from it.
    #[tokio::test]
    async fn node_that_lost_acknowledged_data_is_detected() {
        let directory = tempfile::tempdir().unwrap();
        let log = Wal::open(directory.path(), WalOptions::default(), Past::default()).unwrap();
        let at = Position { term: 5, node: 2, index: 10 };
        let ballot = Ballot { term: 5, node: 2, committed: true };
        let log: Arc<dyn Journal> = Arc::new(log);
        log.write_durably(vec![Record::Ballot(ballot), Record::Purge(at)]).await.unwrap();
        let (_views, view) = watch::channel(Arc::default());
        let witness = Witness::new(log, view, false);
        let other = witness.run.wrapping_add(1);
        let table = [
            (other, standing(4, Some(99)), true),
            (other, standing(5, None), true),
            (other, standing(5, Some(10)), true),
            // Only a later leader could have truncated entry 11, and this node has no later vote.
            (other, standing(5, Some(11)), false),
            (other, standing(6, None), false),
            // Acknowledged by this same process, whose machine may have been rolled back.
            (witness.run, standing(5, Some(10)), true),
            (witness.run, standing(5, Some(11)), false),
        ];
        for (run, standing, is_well) in table {
            let seen = Seen { run, standing };
            // Check with this node as the receiver, then as the sender.
            let greeting = Greeting { run: 7, began: standing, remembered: Some(seen) };
            let expected = if is_well { Ok(()) } else { Err(Forgot::Receiver) };
            assert_eq!(witness.meet(3, &greeting), expected, "{seen:?}");
            if run == other {
                let greeting = Greeting { remembered: None, ..witness.greeting(3) };
                witness.learn([(4, seen)].into());
                let expected = if is_well { Ok(()) } else { Err(Forgot::Sender) };
                assert_eq!(witness.meet(4, &greeting), expected, "{seen:?}");
            }
        }
    }
}
