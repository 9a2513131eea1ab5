//! Once a second, the leader persists what each voter has acknowledged, itself included, and sends that to the other
//! voters. Then any of them can detect a node that returns with lost data. See [`crate::witness`].

use std::{
    collections::BTreeSet,
    num::NonZeroU32,
    sync::{Arc, Weak},
    time::Duration,
};

use domain::{Feature, id::NodeId};
use futures_util::future;
use tokio::sync::watch;

use super::Core;
use crate::{
    directory::{Directory, Trust},
    environment::until_turn,
    error::DamageError,
    transport::wire,
    wal::Record,
    witness::Memory,
};

const INTERVAL: Duration = Duration::from_secs(1);
/// Timeout for sending the acknowledgements to a peer, and for the last write at shutdown.
const PATIENCE: Duration = Duration::from_millis(500);

/// Shares acknowledgements periodically until the node stops. Shuts Raft down if this node turns out to have lost
/// acknowledged data.
pub(super) async fn keep(
    core: Arc<Core>,
    directory: Weak<Directory>,
    mut stopped: watch::Receiver<bool>,
) {
    let mut forgot = core.pool.witness.forgot.subscribe();
    loop {
        let turn = async {
            core.take_turn(&directory).await;
            let wall_ms = (core.environment.clocks.wall_ms)();
            tokio::time::sleep(until_turn(INTERVAL, wall_ms)).await;
        };
        tokio::select! {
            () = turn => {}
            _ = stopped.wait_for(|stopped| *stopped) => return,
            _ = forgot.wait_for(|forgot| *forgot) => break,
        }
    }
    // Persist this first: after a restart the node must stay out of Raft, even if no peer that knows of the loss is
    // reachable.
    core.trust(&directory, Trust::Forgot).await;
    tracing::error!("this node has lost data that it had acknowledged; the node stops");
    // Ignore errors: the reason for stopping is known already.
    let _ = core.raft.shutdown().await;
}

impl Core {
    /// Seals the log once the protocol rules out older releases. The seal is first written to the marker, which those
    /// releases then refuse.
    pub(super) async fn seal(
        self: Arc<Core>,
        directory: Weak<Directory>,
        mut stopped: watch::Receiver<bool>,
    ) {
        let mut views = self.views.clone();
        tokio::select! {
            raised = views.wait_for(|view| view.state.has(Feature::SealedLog)) => if raised.is_err() { return },
            _ = stopped.wait_for(|stopped| *stopped) => return,
        }
        let Some(directory) = directory.upgrade() else { return };
        let sealed = self.environment.aside.run(move || {
            // All 32 bits of the first field are random.
            let (drawn, ..) = uuid::Uuid::new_v4().as_fields();
            let drawn = NonZeroU32::new(drawn);
            directory.amend(|marker| marker.seal = marker.seal.or(drawn))?;
            Ok::<_, DamageError>(directory.marker().seal)
        });
        match sealed.await {
            Ok(Ok(seal)) => seal.into_iter().for_each(|seal| self.log.seal(seal)),
            Ok(Err(error)) => {
                tracing::error!(%error, "cannot write the data directory's marker file")
            }
            Err(error) => tracing::error!(%error, "cannot write the data directory's marker file"),
        }
    }

    async fn take_turn(&self, directory: &Weak<Directory>) {
        let witness = &self.pool.witness;
        let (leads, asks) = (self.leading_term(), witness.is_unproven());
        let knows = leads.is_some() && self.views.borrow().state.has(Feature::Witnesses);
        if !knows && !asks {
            return;
        }
        let sets = self.electorates();
        let voters: BTreeSet<NodeId> = sets.iter().flatten().copied().collect();
        if let Some(term) = leads.filter(|_| knows) {
            let own = witness.standing();
            let memory = Record::Remembered(witness.memory_of(&voters));
            let written = self.log.write_durably(vec![memory]).await;
            // The sync made all earlier entries durable too, and a leader never truncates its own log.
            if written.is_ok() && own.is_of(term, self.me.node) {
                witness.saw(self.me.node, Some(witness.run), own);
            }
        }
        let memory = witness.memory_of(&voters);
        let others = voters.iter().copied().filter(|node| *node != self.me.node);
        let told = others.map(|node| self.tell(node, &memory));
        let heard: BTreeSet<NodeId> = future::join_all(told).await.into_iter().flatten().collect();
        let is_enough = |set| is_enough(set, self.me.node, &heard);
        if asks && !voters.is_empty() && sets.iter().all(is_enough) {
            self.trust(directory, Trust::Whole).await;
            witness.prove();
            tracing::info!(
                "the data directory is a copy; other nodes confirmed that nothing is missing, so this node takes part"
            );
        } else if asks {
            tracing::warn!(
                heard = ?heard,
                ?voters,
                "the data directory is a copy; this node takes part once a majority of the voters confirms that nothing is missing. If some of them are gone for good and the others have a quorum, run `novacron node reset` here and join again"
            );
        }
    }

    /// Sends the known acknowledgements to a peer. Returns its id if it detects no lost data.
    async fn tell(&self, node: NodeId, memory: &Memory) -> Option<NodeId> {
        let address = self.pool.address(node)?;
        let request = self.pool.greet(node, wire::pack(memory));
        let mut client = self.pool.client(node, &address);
        let told = tokio::time::timeout(PATIENCE, client.remember(request)).await.ok()?;
        told.inspect_err(|status| self.pool.heed(status)).ok().map(|_| node)
    }

    /// Merges the acknowledgements that a peer has sent.
    pub(crate) fn learn(&self, told: Memory) {
        let witness = &self.pool.witness;
        witness.learn(told);
        let memory = witness.memory_of(&self.electorates().into_iter().flatten().collect());
        if self.views.borrow().state.has(Feature::Witnesses) {
            self.log.write_lazily(Record::Remembered(memory));
        }
    }

    /// Writes the known acknowledgements to disk, at shutdown.
    pub(super) async fn leave_behind(&self) {
        self.learn(Memory::new());
        // An empty write flushes the deferred records.
        let _ = tokio::time::timeout(PATIENCE, self.log.write_durably(Vec::new())).await;
    }

    async fn trust(&self, directory: &Weak<Directory>, trust: Trust) {
        let Some(directory) = directory.upgrade() else { return };
        let noted =
            self.environment.aside.run(move || directory.amend(|marker| marker.trust = trust));
        if let Ok(Err(error)) = noted.await {
            tracing::error!(%error, "cannot write the data directory's marker file");
        }
    }
}

/// Whether every majority that includes this node also includes another node that is in `heard`.
fn is_enough(voters: &BTreeSet<NodeId>, me: NodeId, heard: &BTreeSet<NodeId>) -> bool {
    let others = voters.iter().filter(|node| **node != me).count();
    let heard = voters.intersection(heard).count();
    heard * 2 > voters.len() || heard == others
}
