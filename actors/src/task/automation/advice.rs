//! Computes the advice every hour and on request, and proposes what has changed.

use std::time::Duration;

use drivers::Retry;
use planner::improve::{STEPS, improve};
use tokio::time::Instant;

use crate::{
    background,
    context::NodeContext,
    jitter::with_jitter,
    periodic::{PeriodicTask, RunsOn},
};

const INTERVAL_MS: u64 = 3_600_000;
/// The delay before a requested plan is tried again, without jitter. An hourly plan is not retried.
const RETRY_DELAY: Duration = Duration::from_secs(30);

#[derive(Default)]
pub(crate) struct Advice {
    /// The number of the hour of the last attempt.
    hour: u64,
    retry_at: Option<Instant>,
}

impl PeriodicTask for Advice {
    const NAME: &str = "advice";
    const EVERY: Duration = Duration::from_secs(1);
    const ON: RunsOn = RunsOn::Leader;
    const OWN_THREAD: bool = false;

    async fn run(&mut self, context: &NodeContext) {
        let state = context.store.view().state.clone();
        let hour = state.last_wall_ms / INTERVAL_MS;
        let is_requested = state.advice_plan().is_requested()
            && self.retry_at.is_none_or(|retry_at| retry_at <= Instant::now());
        if hour == self.hour && !is_requested {
            return;
        }
        self.hour = hour;
        let planned = background::compute(Advice::NAME, move || {
            let plan = improve(&state, STEPS);
            state.plan_commands(plan.proposals, plan.bounds)
        });
        let planned = planned.await;
        self.retry_at = Some(Instant::now() + with_jitter(RETRY_DELAY * 3 / 2));
        let step = context.problems.task(Self::NAME, "compute the advice");
        let Some(commands) = step.report_with(Retry::After(2 * RETRY_DELAY), planned) else {
            return;
        };
        for command in commands {
            if !context.propose_advice(command).await {
                return;
            }
        }
        self.retry_at = None;
    }
}
