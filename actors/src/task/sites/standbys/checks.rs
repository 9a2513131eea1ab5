//! Checks the guests of rehearsals and failovers on this node's hosts.

use domain::{State, envelope::Command, id::VmId, instance::Phase, limit, standby::StandbyCommand};
use drivers::health::CheckResult;

use crate::{context::NodeContext, host::with_timeout, remote, task_set::TaskSet};

/// Concurrent checks on one node.
const CHECKS_MAX: usize = 64;

/// Starts one attempt of each check that is due.
pub(super) fn start(checks: &mut TaskSet<VmId, ()>, context: &NodeContext, state: &State) {
    let runs = state.standbys.values().filter_map(|row| row.current_run());
    let mut due: Vec<_> = runs.flat_map(|run| run.due_checks()).collect();
    // Guests that never respond must not keep the others from being checked.
    fastrand::shuffle(&mut due);
    for (vm, check, known) in due {
        let Some(instance) = state.instance_of(vm).filter(|it| it.phase == Phase::Running) else {
            continue;
        };
        let host = context.hosts.iter().find(|host| host.id == instance.host);
        let Some(host) = host.filter(|_| checks.len() < CHECKS_MAX).cloned() else { continue };
        let (store, check, known, starts) =
            (context.store.clone(), check.clone(), known.to_owned(), instance.starts);
        checks.spawn(vm, async move {
            let problem = match with_timeout(host.driver.check_health(vm, &check)).await {
                Ok(CheckResult::Passed) => None,
                Ok(CheckResult::Failed(problem)) => Some(problem),
                Err(error) => Some(limit::truncate(&error.message)),
            };
            if problem.as_ref() != Some(&known) {
                remote::propose(
                    &store,
                    Command::Standby(StandbyCommand::Checked { vm, starts, problem }),
                )
                .await;
            }
        });
    }
}
