//! Takes the leader's steps of a maintenance.

use std::time::Duration;

use domain::{envelope::Command, id::NodeId};
use planner::maintenance::{Action, Voters, next_actions};
use raft_store::Status;

use crate::{
    context::NodeContext,
    periodic::{PeriodicTask, RunsOn},
};

#[derive(Default)]
pub(crate) struct Maintenance;

impl PeriodicTask for Maintenance {
    const NAME: &str = "maintenance";
    const EVERY: Duration = Duration::from_secs(1);
    const ON: RunsOn = RunsOn::Leader;
    const OWN_THREAD: bool = false;

    async fn run(&mut self, NodeContext { store, problems, .. }: &NodeContext) {
        let view = store.view();
        if view.state.running_maintenance().is_none() {
            return;
        }
        let status = store.status();
        let (voters, successor) = (
            voters(&status),
            status.voters.iter().find(|it| **it != status.node && is_current(&status, **it)),
        );
        let planned = tokio::task::spawn_blocking(move || next_actions(&view.state, &voters));
        for action in planned.await.unwrap_or_default() {
            let result = match (action, successor) {
                (Action::Propose(command), _) => {
                    store.propose_as_node(Command::Maintenance(command)).await.map(drop)
                }
                (Action::HandOver, Some(successor)) => store.transfer_leader(*successor).await,
                (Action::HandOver, None) => Ok(()),
            };
            problems.task(Self::NAME, "take a step of the maintenance").report_proposal(result);
        }
    }
}

fn voters(status: &Status) -> Voters {
    let spare = status.voter_sets.iter().map(|voters| {
        let current = voters.iter().filter(|voter| is_current(status, **voter)).count();
        current.saturating_sub(voters.len() / 2 + 1)
    });
    Voters {
        all: status.voters.clone(),
        spare: spare.min().unwrap_or(0),
        leader: Some(status.node),
    }
}

/// Whether a node responds and keeps up with the log.
fn is_current(status: &Status, node: NodeId) -> bool {
    const LAG_MAX: u64 = 1_000;
    const SILENCE_MS_MAX: u64 = 1_000;

    let matched = status.followers.get(&node).map(|follower| follower.matched);
    let keeps_up = node == status.node
        || matched.is_some_and(|at| at.map(|at| at.index + LAG_MAX) >= status.last_index);
    keeps_up && status.silence_ms(node).is_some_and(|ms| ms <= SILENCE_MS_MAX)
}
