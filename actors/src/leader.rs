//! The leader's duties that must never wait for a periodic task: it advances lease time (the cluster's replicated
//! clock), changes the membership, fences hosts and places VMs. Its inputs are in the state, so the next leader
//! continues where this one stopped.

mod fencing;
pub mod membership;
mod place;

use std::{sync::Arc, time::Duration};

use domain::{cluster::ClusterCommand, envelope::Command, proposal};
use ractor::ActorProcessingErr;
use raft_store::{Consistency, Store, until_next_interval};
use tokio::time::Instant;

use crate::{
    context::{NodeContext, wall_ms},
    injected_panic,
    periodic::Ticks,
    stepper::Stepper,
};
use fencing::FencingRunner;
use membership::MembershipManager;
use place::Placer;

/// Interval between ticks.
const INTERVAL: Duration = Duration::from_secs(1);

pub(crate) struct Leader {
    context: Arc<NodeContext>,
    ticks: Ticks,
    duties: Duties,
    next_tick: Instant,
}

/// State that is dropped when this node stops leading.
#[derive(Default)]
struct Duties {
    observer: MembershipManager,
    fencers: FencingRunner,
    placer: Placer,
}

impl Leader {
    pub(crate) fn new(context: Arc<NodeContext>, ticks: Ticks) -> Leader {
        Leader { context, ticks, duties: Duties::default(), next_tick: Instant::now() }
    }
}

impl Stepper for Leader {
    const NAME: &str = "leader";

    async fn step(&mut self) -> Result<Duration, ActorProcessingErr> {
        let Leader { context, ticks, duties, next_tick } = self;
        let begun = Instant::now();
        injected_panic::may_panic();
        let store = &context.store;
        let mut views = store.views();
        let seen = views.borrow().change_marker();
        let mut wake = begun + INTERVAL;
        if store.status().is_leader {
            if proposal::awaits_upgrade(&store.view().state) {
                lead_upgrade(context, ticks, &mut duties.observer).await;
                return Ok(Duration::ZERO);
            }

            let is_tick_due = begun >= *next_tick;
            if is_tick_due {
                *next_tick = begun + until_next_interval(INTERVAL, wall_ms());
                if let Some(term) = tick(store).await {
                    ticks.send_replace(Some(term));
                }
                duties.observer.reconcile(store, &context.problems).await;
                duties.fencers.start_due_agents(context);
            }
            let retry_at = duties.placer.run_pass(store, is_tick_due).await;
            wake = retry_at.map_or(*next_tick, |retry_at| retry_at.min(*next_tick));
        } else {
            ticks.send_if_modified(|term| term.take().is_some());
            *duties = Duties::default();
        }
        // Wake at the next event or change of leader, or at the timer.
        let changed = views.wait_for(|view| view.change_marker() != seen);
        let _ = tokio::time::timeout_at(wake, changed).await;
        if let Some(interval) = duties.placer.min_interval(store) {
            tokio::time::sleep_until(begun + interval).await;
        }
        Ok(Duration::ZERO)
    }
}

/// One step of the leader until the protocol is raised. No node can renew a lease in that time, so it neither advances
/// lease time nor fences hosts.
async fn lead_upgrade(context: &NodeContext, ticks: &Ticks, observer: &mut MembershipManager) {
    let store = &context.store;

    // A read stands in for the tick, at which the task that raises the protocol runs.
    if let Some(term) = own_term(store, Consistency::Linearizable).await {
        ticks.send_replace(Some(term));
    }

    // The upgrade may need the removal of a node.
    observer.reconcile(store, &context.problems).await;
    let _ = tokio::time::timeout(INTERVAL, store.await_upgrade()).await;
}

/// Advances lease time. Returns the term if this node, as the leader, has committed and applied the tick.
async fn tick(store: &Store) -> Option<u64> {
    let last_hash = store.view().state.last_tick_hash;
    let ticked = store.propose_as_node(Command::Cluster(ClusterCommand::Tick(last_hash))).await;
    let outcome =
        ticked.inspect_err(|error| tracing::debug!(%error, "cannot advance lease time")).ok()?;
    // A node that has just lost the leadership forwards its tick to the new leader.
    own_term(store, Consistency::AtLeast(outcome.revision)).await
}

/// Returns the term of the last applied entry, if this node has appended it.
async fn own_term(store: &Store, consistency: Consistency) -> Option<u64> {
    let applied = store.read(consistency).await.ok()?.last_applied?;
    (applied.node == store.node()).then_some(applied.term)
}
