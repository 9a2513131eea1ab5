//! Collects the loads of all hosts from their nodes.

use domain::State;
use futures_util::future::join_all;
use planner::rebalance::Loads;
use raft_store::Store;

use crate::{context::wall_ms, group_loads::Request, monitor::Monitor};

/// Returns the loads of all hosts and their guests. It leaves out the nodes that do not respond within 2 s.
pub async fn cluster_loads(store: &Store, monitor: &Monitor, state: &State) -> Loads {
    let peers = state.awake_nodes().filter(|node| *node != store.node());
    let calls: Vec<_> = peers.map(|node| store.exchange_loads(node, &Request::Loads)).collect();

    let mut loads = monitor.loads(wall_ms() / 1_000);
    join_all(calls).await.into_iter().flatten().for_each(|part| loads.merge(part));
    loads
}
