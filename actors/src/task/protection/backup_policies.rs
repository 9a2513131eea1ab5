//! Proposes what backup policies and stores need: backups, snapshots, boot tests, expiries and jobs.

use std::{collections::BTreeSet, time::Duration};

use domain::{Revision, State, backup_policy::Scheduler};
use raft_store::ProposeError;

use crate::{
    context::NodeContext,
    periodic::{PeriodicTask, RunsOn},
};

#[derive(Default)]
pub(crate) struct BackupPolicies {
    scheduler: Scheduler,
    /// The revisions of the policies whose time zone was checked.
    checked: BTreeSet<Revision>,
}

impl PeriodicTask for BackupPolicies {
    const NAME: &str = "backup_policies";
    const EVERY: Duration = Duration::from_secs(2);
    const ON: RunsOn = RunsOn::Leader;
    // Only a cluster with backups pays for a thread, in `run`.
    const OWN_THREAD: bool = false;

    async fn run(&mut self, NodeContext { store, problems, .. }: &NodeContext) {
        let view = store.view();
        if !Scheduler::is_needed(&view.state) {
            return;
        }
        let mut task = std::mem::take(self);
        let planned = tokio::task::spawn_blocking(move || {
            task.warn_of_unknown_zones(&view.state);
            let commands = task.scheduler.plan(&view.state, uuid::Uuid::now_v7);
            (task, commands)
        });
        let step = problems.task(Self::NAME, "plan backups");
        let Some((task, commands)) = step.report(planned.await) else { return };
        *self = task;
        for command in commands {
            match store.propose_as_node(command).await {
                Ok(_) => {}
                Err(ProposeError::Rejected(error)) => {
                    tracing::warn!(%error, "work of a backup policy or store was refused; retrying later");
                }
                Err(error @ (ProposeError::Unavailable(_) | ProposeError::Unknown(_))) => {
                    return tracing::warn!(%error, "cannot begin work of a backup policy or store; retrying later");
                }
            }
        }
    }
}

impl BackupPolicies {
    fn warn_of_unknown_zones(&mut self, state: &State) {
        for policy in state.backup_policies.values() {
            if !self.checked.contains(&policy.revision) && policy.rules.zone().is_none() {
                tracing::warn!(
                    policy = %policy.name,
                    zone = policy.rules.time_zone,
                    "this node does not know the policy's time zone, so it uses UTC and expires nothing; install tzdata"
                );
            }
        }
        self.checked = state.backup_policies.values().map(|policy| policy.revision).collect();
    }
}
