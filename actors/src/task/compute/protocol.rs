//! Raises the cluster's protocol as soon as every member supports a newer one.

use std::time::Duration;

use domain::{
    cluster::{ClusterCommand, PROTOCOL_VERSION},
    envelope::Command,
};

use crate::{
    context::NodeContext,
    periodic::{PeriodicTask, RunsOn},
};

#[derive(Default)]
pub(crate) struct Protocol;

impl PeriodicTask for Protocol {
    const NAME: &str = "protocol";
    const EVERY: Duration = Duration::from_secs(1);
    const ON: RunsOn = RunsOn::Leader;
    const OWN_THREAD: bool = false;

    async fn run(&mut self, NodeContext { store, problems, .. }: &NodeContext) {
        let (now, to) = {
            let state = &store.view().state;
            // Never propose a protocol that this leader does not support itself.
            (state.protocol_version, state.newest_common_protocol().min(PROTOCOL_VERSION))
        };
        if to <= now {
            return;
        }
        let result = store.propose_as_node(Command::Cluster(ClusterCommand::Raise { to })).await;
        if problems
            .task(Self::NAME, "raise the cluster's protocol")
            .report_proposal(result)
            .is_some()
        {
            tracing::info!(
                from = now,
                to,
                "all nodes support a newer protocol; the cluster uses it now"
            );
        }
    }
}
