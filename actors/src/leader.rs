//! The leader's duties that must never wait for a task: it advances lease time, changes the membership, fences hosts and
//! places VMs. Its inputs are in the state, so the next leader continues where this one stopped.

mod fencing;
pub mod membership;
mod place;

use std::{sync::Arc, time::Duration};

use domain::{cluster::ClusterCommand, envelope::Command};
use ractor::{Actor, ActorCell, ActorProcessingErr, ActorRef};
use raft_store::{Consistency, Store, until_turn};
use telemetry::Present;
use tokio::time::Instant;

use crate::{
    context::{NodeContext, wall_ms},
    injected_panic,
    metrics::{self, Wake},
    periodic::Ticks,
    supervision,
};
use fencing::Fencers;
use membership::Observer;
use place::Placer;

/// From one beat to the next.
const INTERVAL: Duration = Duration::from_secs(1);

pub(crate) const NAME: &str = "leader";

pub(crate) struct Leader {
    _present: Present,
}

pub(crate) struct LeaderState {
    context: Arc<NodeContext>,
    ticks: Ticks,
    duties: Duties,
    next_beat: Instant,
}

/// State that is dropped when this node stops leading.
#[derive(Default)]
struct Duties {
    observer: Observer,
    fencers: Fencers,
    placer: Placer,
}

impl Leader {
    pub(crate) async fn start(
        context: Arc<NodeContext>,
        ticks: Ticks,
        supervisor: ActorCell,
    ) -> Result<ActorCell, String> {
        let state =
            LeaderState { context, ticks, duties: Duties::default(), next_beat: Instant::now() };
        supervision::spawn(Leader { _present: metrics::at_work(NAME) }, state, supervisor).await
    }
}

impl Actor for Leader {
    type Msg = Wake;
    type State = LeaderState;
    type Arguments = LeaderState;

    async fn pre_start(
        &self,
        me: ActorRef<Wake>,
        state: LeaderState,
    ) -> Result<LeaderState, ActorProcessingErr> {
        me.cast(Wake::now())?;
        Ok(state)
    }

    /// One round for each message; the next message comes from here.
    async fn handle(
        &self,
        me: ActorRef<Wake>,
        wake: Wake,
        LeaderState { context, ticks, duties, next_beat }: &mut LeaderState,
    ) -> Result<(), ActorProcessingErr> {
        wake.taken(NAME);
        let begun = Instant::now();
        injected_panic::may_panic();
        let store = &context.store;
        let mut views = store.views();
        let seen = views.borrow().happened();
        let mut wake = begun + INTERVAL;
        if store.status().leads {
            let beats = begun >= *next_beat;
            if beats {
                *next_beat = begun + until_turn(INTERVAL, wall_ms());
                if let Some(term) = tick(store).await {
                    ticks.send_replace(Some(term));
                }
                duties.observer.act(store).await;
                duties.fencers.act(context);
            }
            let again = duties.placer.act(store, beats).await;
            wake = again.map_or(*next_beat, |again| again.min(*next_beat));
        } else {
            ticks.send_if_modified(|term| term.take().is_some());
            *duties = Duties::default();
        }
        // What happens wakes it, another leader too; else the clock does.
        let news = views.wait_for(|view| view.happened() != seen);
        let _ = tokio::time::timeout_at(wake, news).await;
        tokio::time::sleep_until(begun + duties.placer.pause()).await;
        me.cast(Wake::now())?;
        Ok(())
    }
}

/// Advances lease time. Returns the term if this node, as the leader, has committed and applied the tick.
async fn tick(store: &Store) -> Option<u64> {
    let mark = store.view().state.mark;
    let ticked = store.propose_as_node(Command::Cluster(ClusterCommand::Tick(mark))).await;
    let outcome = ticked.inspect_err(|error| tracing::debug!(%error, "time stands still")).ok()?;
    // A node that has just lost the leadership forwards its tick to the new leader.
    let applied = store.read(Consistency::AtLeast(outcome.revision)).await.ok()?.at?;
    (applied.node == store.node()).then_some(applied.term)
}
