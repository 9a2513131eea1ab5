//! Evaluates this node's usage files: the peaks of all VMs once a day, and every ten minutes whether a VM on its hosts
//! is short since it was made smaller.

use std::{collections::BTreeMap, ops::Range, sync::Arc, time::Duration};

use domain::{State, advice::AdviceCommand, cost::Month, envelope::Command, id::NodeId, limit};
use drivers::Retry;
use raft_store::Store;

use crate::{
    background,
    context::NodeContext,
    monitor::{Monitor, PeaksByVm, downsized_vms, report_shortages, summary_day},
    periodic::PeriodicTask,
    problems::Problems,
    series::Step,
    task_set::TaskSet,
};

#[derive(Default)]
pub(crate) struct Peaks {
    /// The number of the last ten minutes, and of the last day, that were evaluated.
    step: u64,
    day: u64,
    /// The daily summary, which must not delay the other check.
    summary: TaskSet<(), ()>,
}

impl PeriodicTask for Peaks {
    const NAME: &str = "peaks";
    const EVERY: Duration = Duration::from_secs(10);
    const OWN_THREAD: bool = false;

    async fn run(&mut self, context: &NodeContext) {
        let state = context.store.view().state.clone();
        let now_s = state.last_wall_ms / 1_000;
        let (step, day) = (now_s / Step::Minutes10.seconds(), summary_day(now_s));
        self.summary.finished().await;
        if day != self.day && self.summary.is_empty() {
            self.day = day;
            self.summary.spawn(
                (),
                summarize(
                    context.store.clone(),
                    context.monitor.clone(),
                    context.problems.clone(),
                    day,
                ),
            );
        }
        if step != self.step {
            self.step = step;
            let vms = downsized_vms(&state).filter_map(|(vm, _)| state.instance_of(vm));
            let local = vms.filter(|it| context.hosts.iter().any(|host| host.id == it.host));
            let vms = local.map(|instance| instance.vm).collect();
            report_shortages(context, vms).await;
        }
    }
}

/// Keeps the peaks before `day` for the leader, and proposes the CPU time that each project has used since this node's
/// last report.
async fn summarize(store: Store, monitor: Arc<Monitor>, problems: Arc<Problems>, day: u64) {
    let state = store.view().state.clone();
    let periods = unreported_days(&state, store.node(), day);
    let computed = background::compute(Peaks::NAME, move || {
        let mut all = PeaksByVm::new();
        let mut reports: Vec<_> = periods.into_iter().map(|it| (it, BTreeMap::new())).collect();
        for vm in state.vms.values() {
            let Some(peaks) = monitor.read_peaks(vm, day)? else { continue };
            all.insert(vm.id, peaks);
            for (days, seconds) in &mut reports {
                *seconds.entry(vm.project.clone()).or_insert(0) +=
                    monitor.read_cpu_seconds(vm.id, days)?;
            }
        }
        // After an error the leader gets nothing: a missing part could make a VM look idle.
        monitor.set_peaks(day, all);
        Ok(reports)
    });
    let step = problems.task(Peaks::NAME, "read the peaks of VMs from the usage history");
    let reports = step.report_with(Retry::DAILY, computed.await.flatten()).unwrap_or_default();

    for (days, seconds) in reports {
        let seconds: Vec<_> = seconds.into_iter().filter(|(_, used)| *used > 0).collect();
        for batch in seconds.chunks(limit::BATCH_MAX) {
            let command =
                AdviceCommand::ReportCpuUse { day: days.end - 1, seconds: batch.to_vec() };
            let result = store.propose_as_node(Command::Advice(command)).await;
            let step = problems.task(Peaks::NAME, "report the CPU time of VMs");
            if step.report_proposal(result).is_none() {
                return;
            }
        }
    }
}

/// Returns the days before `today` that the node has not reported, in one range for each month. Days count from 1970.
fn unreported_days(state: &State, node: NodeId, today: u64) -> Vec<Range<u64>> {
    const DAY_MS: u64 = 86_400_000;
    let kept_days = Step::Minutes10.slots() * Step::Minutes10.seconds() * 1_000 / DAY_MS;
    let last = state.cpu_use.values().filter_map(|row| row.last_days.get(&node)).max();
    let first = last.map_or(0, |last| last + 1).max(today.saturating_sub(kept_days));
    let days: Vec<u64> = (first..today).collect();
    let months = days.chunk_by(|day, next| Month::of(day * DAY_MS) == Month::of(next * DAY_MS));
    months.map(|days| days[0]..days[0] + days.len() as u64).collect()
}
