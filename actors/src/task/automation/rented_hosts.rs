//! Takes the leader's steps of rented hosts.

use std::time::{Duration, Instant};

use domain::{envelope::Command, id::OperationId, rented_host::RentedHostCommand};
use newtype_uuid::GenericUuid;

use crate::{
    context::NodeContext,
    jitter::with_jitter,
    periodic::{PeriodicTask, RunsOn},
};

/// The pause after a round in which no step has succeeded. A refused one would add an entry each second.
const RETRY_AFTER: Duration = Duration::from_secs(10);

#[derive(Default)]
pub(crate) struct RentedHosts {
    retry_at: Option<Instant>,
}

impl PeriodicTask for RentedHosts {
    const NAME: &str = "rented_hosts";
    const EVERY: Duration = Duration::from_secs(1);
    const ON: RunsOn = RunsOn::Leader;
    const OWN_THREAD: bool = false;

    async fn run(&mut self, NodeContext { store, problems, .. }: &NodeContext) {
        if self.retry_at.is_some_and(|at| Instant::now() < at) {
            return;
        }

        let view = store.view();
        let due = view.state.rented_hosts.values().filter(|row| view.state.can_advance(row));
        let mut results = Vec::new();
        for (vm, name) in due.map(|row| (row.vm, row.name.clone())).collect::<Vec<_>>() {
            let operation = OperationId::from_untyped_uuid(uuid::Uuid::now_v7());
            let advance = Command::RentedHost(RentedHostCommand::Advance { vm, operation });

            let result = store.propose_as_node(advance).await;
            let step = problems.task(Self::NAME, &format!("take a step of the rented host {name}"));
            results.push(step.report_proposal(result).is_some());
        }

        let has_failed = results.contains(&false) && !results.contains(&true);
        self.retry_at = has_failed.then(|| Instant::now() + with_jitter(RETRY_AFTER));
    }
}
