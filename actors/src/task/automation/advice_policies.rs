//! Begins the advice whose time has come: by a project's policy, or as a user has scheduled it. The state machine takes
//! all later steps.

use std::time::Duration;

use domain::{
    advice::{AdviceCommand, AdviceId},
    resting::Automation,
};

use crate::{
    context::{NodeContext, new_seed},
    periodic::{PeriodicTask, RunsOn},
};

/// Advice that did not begin is proposed again only in the next of these intervals, to spare the log.
const RETRY_MS: u64 = 300_000;

#[derive(Default)]
pub(crate) struct AdvicePolicies {
    /// The number of an interval, and the advice of its last accepted command.
    last: (u64, Vec<AdviceId>),
}

impl PeriodicTask for AdvicePolicies {
    const NAME: &str = "advice_policies";
    const EVERY: Duration = Duration::from_secs(10);
    const ON: RunsOn = RunsOn::Leader;
    // Only a cluster with advice pays for a thread, in `run`.
    const OWN_THREAD: bool = false;

    async fn run(&mut self, context: &NodeContext) {
        let state = context.store.view().state.clone();
        // One node's wrong clock must not restart VMs outside their window.
        if state.advice.is_empty()
            || state.rests(Automation::Advice)
            || !state.is_wall_time_confirmed()
        {
            return;
        }
        let now_ms = state.last_wall_ms;
        let due = tokio::task::spawn_blocking(move || state.due_advice(now_ms)).await;
        let step = context.problems.task(Self::NAME, "evaluate the policies for advice");
        let Some(ids) = step.report(due) else { return };
        let attempt = (now_ms / RETRY_MS, ids.clone());
        if !ids.is_empty()
            && attempt != self.last
            && context.propose_advice(AdviceCommand::Begin { ids, seed: new_seed() }).await
        {
            self.last = attempt;
        }
    }
}
