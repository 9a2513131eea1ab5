//! Collects the loads of VM groups, and proposes their next steps: scaling, replacements, rollouts and rollbacks.

use std::{
    collections::{BTreeMap, BTreeSet},
    time::Duration,
};

use domain::{
    Revision, State,
    envelope::Command,
    id::{NodeId, OperationId, VmGroupId, VmId},
    vm_group::VmGroup,
};
use futures_util::{StreamExt, future::join_all, stream};
use newtype_uuid::GenericUuid;
use planner::vm_group::{INTERVAL_S, Tracker, next_step, running_count, with_schedule};
use raft_store::{ProposeError, Store};
use uuid::Uuid;

use crate::{
    context::NodeContext,
    group_loads::{GroupLoads, Measurements, Request},
    periodic::{PeriodicTask, RunsOn},
    problems::Problems,
};

/// Concurrent proposals.
const PARALLEL: usize = 16;

#[derive(Default)]
pub(crate) struct VmGroups {
    /// Each group's tracker, with the group's etag at its last update.
    trackers: BTreeMap<VmGroupId, (Revision, Tracker)>,
    /// The number of the interval in which loads were last collected.
    interval: u64,
    /// The groups whose step was refused. A refusal takes a log entry too, so they wait for the next collection.
    refused: BTreeSet<VmGroupId>,
}

impl PeriodicTask for VmGroups {
    const NAME: &str = "vm_groups";
    const EVERY: Duration = Duration::from_secs(2);
    const ON: RunsOn = RunsOn::Leader;
    // Only a cluster with groups pays for a thread, in `on_thread`.
    const OWN_THREAD: bool = false;

    async fn run(&mut self, NodeContext { store, group_loads, problems, .. }: &NodeContext) {
        let view = store.view();
        if view.state.vm_groups.is_empty() {
            return self.trackers.clear();
        }
        let interval = view.state.last_wall_ms / 1_000 / INTERVAL_S;
        let is_changed = view.state.vm_groups.values().any(|group| self.tracker(group).is_none());
        if interval != self.interval || is_changed {
            self.interval = interval;
            self.refused.clear();
            let nodes = view.state.awake_nodes().collect();
            let parts = exchange(store, group_loads, nodes, Request::Measure).await;
            let (reachable, loads) = (parts.keys().copied().collect(), group_loads.clone());
            self.on_thread(problems, move |task| task.update(&view.state, &loads, parts)).await;
            let demands = self.trackers.iter().map(|(id, (_, it))| (*id, it.demand().clone()));
            let request = Request::Record(demands.collect());
            exchange(store, group_loads, reachable, request).await;
        }
        let view = store.view();
        let steps = self.on_thread(problems, move |task| task.steps(&view.state)).await;
        let proposals = stream::iter(steps)
            .map(|(group, command)| async move { (group, store.propose_as_node(command).await) });
        let mut results = proposals.buffer_unordered(PARALLEL);
        while let Some((group, result)) = results.next().await {
            match result {
                Ok(_) => {}
                Err(ProposeError::Rejected(error)) => {
                    tracing::debug!(%group, %error, "a step of a VM group was refused");
                    self.refused.insert(group);
                }
                Err(error @ (ProposeError::Unavailable(_) | ProposeError::Unknown(_))) => {
                    return tracing::warn!(%error, "cannot scale a VM group; retrying");
                }
            }
        }
    }
}

impl VmGroups {
    /// Returns a group's tracker, unless the group is new or was changed since the last collection.
    fn tracker(&self, group: &VmGroup) -> Option<&Tracker> {
        let (etag, tracker) = self.trackers.get(&group.id)?;
        (*etag == group.etag).then_some(tracker)
    }

    fn update(
        &mut self,
        state: &State,
        loads: &GroupLoads,
        mut parts: BTreeMap<NodeId, Measurements>,
    ) {
        let (mut old, now_s) = (std::mem::take(&mut self.trackers), state.last_wall_ms / 1_000);
        for group in state.vm_groups.values() {
            let new = || Tracker::new(group, loads.last_demand(group.id).as_ref());
            let mut tracker = old.remove(&group.id).map_or_else(new, |(_, tracker)| tracker);
            let parts: Vec<_> = parts.values_mut().filter_map(|it| it.remove(&group.id)).collect();
            let members = running_count(state, group);
            tracker.update(group, now_s, (&parts, members), || loads.peaks(group, now_s));
            self.trackers.insert(group.id, (group.etag, tracker));
        }
    }

    fn steps(&self, state: &State) -> Vec<(VmGroupId, Command)> {
        let new_ids = || {
            (
                VmId::from_untyped_uuid(Uuid::now_v7()),
                OperationId::from_untyped_uuid(Uuid::now_v7()),
            )
        };
        let groups = state.vm_groups.values().filter(|group| !self.refused.contains(&group.id));
        let steps = groups.filter_map(|group| {
            let needed =
                with_schedule(group, self.tracker(group)?.demand().count, state.last_wall_ms);
            Some((group.id, next_step(state, group, needed)?.command(group, new_ids)))
        });
        steps.collect()
    }

    /// Runs `work` on a blocking thread. If that fails, the task starts again as on a new leader.
    async fn on_thread<T: Default + Send + 'static>(
        &mut self,
        problems: &Problems,
        work: impl FnOnce(&mut VmGroups) -> T + Send + 'static,
    ) -> T {
        let mut task = std::mem::take(self);
        let done = tokio::task::spawn_blocking(move || (work(&mut task), task)).await;
        let done = problems.task(Self::NAME, "plan VM groups").report(done);
        let (result, task) = done.unwrap_or_default();
        *self = task;
        result
    }
}

/// Sends a request to nodes, which may include this one. Returns the responses of those that are reachable.
async fn exchange(
    store: &Store,
    loads: &GroupLoads,
    nodes: Vec<NodeId>,
    request: Request,
) -> BTreeMap<NodeId, Measurements> {
    let request = &request;
    let calls = nodes.into_iter().map(|node| async move {
        if node == store.node() {
            return Some((node, loads.respond(&store.view().state, request.clone())));
        }
        let response = store.exchange_loads(node, request).await;
        let response =
            response.inspect_err(|error| tracing::debug!(%error, "cannot exchange loads"));
        Some((node, response.ok()?))
    });
    join_all(calls).await.into_iter().flatten().collect()
}
