//! Collects the peaks of VMs from all nodes once a day, and proposes the needs that have changed.

use std::{collections::BTreeSet, time::Duration};

use domain::{
    State,
    advice::{self, AdviceCommand},
    id::{NodeId, VmId},
    limit,
};
use drivers::Retry;
use futures_util::future::join_all;

use crate::{
    background,
    context::NodeContext,
    group_loads::Request,
    monitor::{PeaksByVm, summary_day},
    periodic::{PeriodicTask, RunsOn},
};

/// How long the leader waits for a node that is unreachable or still computes, seconds.
const TIMEOUT_S: u64 = 1_800;

#[derive(Default)]
pub(crate) struct Needs {
    /// When this day's collection began, Unix seconds.
    begun_s: u64,
    /// The nodes whose peaks are in `parts`.
    nodes: BTreeSet<NodeId>,
    parts: Vec<PeaksByVm>,
    is_done: bool,
}

impl PeriodicTask for Needs {
    const NAME: &str = "needs";
    const EVERY: Duration = Duration::from_secs(10);
    const ON: RunsOn = RunsOn::Leader;
    const OWN_THREAD: bool = false;

    async fn run(&mut self, context: &NodeContext) {
        let state = context.store.view().state.clone();
        let now_s = state.last_wall_ms / 1_000;
        if summary_day(now_s) != summary_day(self.begun_s) {
            *self = Needs { begun_s: now_s, ..Needs::default() };
        }
        if self.is_done {
            return;
        }
        let missing: Vec<NodeId> =
            state.awake_nodes().filter(|it| !self.nodes.contains(it)).collect();
        let parts =
            join_all(missing.iter().map(|node| fetch(context, *node, summary_day(now_s)))).await;
        let is_complete = parts.iter().all(Option::is_some);
        for (node, part) in missing.into_iter().zip(parts) {
            self.nodes.extend(part.is_some().then_some(node));
            self.parts.extend(part);
        }
        self.is_done = is_complete || now_s.abs_diff(self.begun_s) >= TIMEOUT_S;
        if !self.is_done {
            return;
        }
        let has_all_nodes = state.nodes.keys().all(|node| self.nodes.contains(node));
        let parts = std::mem::take(&mut self.parts);
        let computed =
            background::compute(Needs::NAME, move || changes(&state, parts, has_all_nodes));
        let step = context.problems.task(Self::NAME, "compute the needs of VMs");
        let changes = step.report_with(Retry::DAILY, computed.await).unwrap_or_default();

        for batch in changes.chunks(limit::BATCH_MAX) {
            context.propose_advice(AdviceCommand::ReportNeeds(batch.to_vec())).await;
        }
    }
}

/// Returns a node's peaks; `None` if it is unreachable or has not computed them yet.
async fn fetch(context: &NodeContext, node: NodeId, day: u64) -> Option<PeaksByVm> {
    let mut all = PeaksByVm::new();
    for _ in 0..=limit::VMS_MAX / limit::BATCH_MAX {
        let after = all.keys().next_back().copied();
        let page: Option<PeaksByVm> = if node == context.store.node() {
            context.monitor.peaks_page(day, after)
        } else {
            context.store.exchange_loads(node, &Request::Peaks { day, after }).await.ok()?
        };
        let is_last = page.as_ref()?.len() < limit::BATCH_MAX;
        all.extend(page?);
        if is_last {
            return Some(all);
        }
    }
    None
}

/// Returns the needs that differ from the stored ones. A VM gets a row once it has a day of history.
fn changes(
    state: &State,
    parts: Vec<PeaksByVm>,
    has_all_nodes: bool,
) -> Vec<(VmId, advice::Needs)> {
    /// The needs of a VM without any history expire at this age.
    const AGE_MAX_MS: u64 = 86_400_000;
    let old =
        state.needs.values().filter(|row| row.reported_wall_ms + AGE_MAX_MS < state.last_wall_ms);
    let mut merged: PeaksByVm = old.map(|row| (row.vm, Default::default())).collect();
    for (vm, peaks) in parts.into_iter().flatten() {
        let sum = merged.entry(vm).or_default();
        *sum = sum.merge(peaks);
    }
    let changed = merged.into_iter().filter_map(|(vm, peaks)| {
        let old = state.needs.get(&vm).map(|row| row.needs);
        let new = peaks.to_needs(old, has_all_nodes);
        old.map_or(new.days > 0, |old| old != new).then_some((vm, new))
    });
    changed.collect()
}
