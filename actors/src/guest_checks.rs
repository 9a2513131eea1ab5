//! Checks the guests on this node's hosts that a recovery, a failover or a rehearsal waits for.

use domain::{State, envelope::Command, id::VmId, instance::Phase, limit, vm_group::HealthCheck};
use drivers::health::CheckResult;

use crate::{context::NodeContext, host::with_timeout, remote, task_set::TaskSet};

/// Concurrent checks on one node.
const CHECKS_MAX: usize = 64;

/// Makes the report about a guest from its VM, its number of starts, and the failure of its check.
pub(crate) type Report = fn(VmId, u32, Option<String>) -> Command;

/// Starts one attempt of each check, and reports the results that differ from the known failure.
pub(crate) fn start(
    checks: &mut TaskSet<VmId, ()>,
    context: &NodeContext,
    state: &State,
    mut due: Vec<(VmId, &HealthCheck, &str)>,
    report: Report,
) {
    // Guests that never respond must not keep the others from being checked.
    fastrand::shuffle(&mut due);

    for (vm, check, known) in due {
        let Some(instance) = state.instance_of(vm).filter(|it| it.phase == Phase::Running) else {
            continue;
        };
        let host = context.hosts.iter().find(|host| host.id == instance.host);
        let Some(host) = host.filter(|_| checks.len() < CHECKS_MAX).cloned() else { continue };

        let store = context.store.clone();
        let check = check.clone();
        let known = known.to_owned();
        let starts = instance.starts;
        checks.spawn(vm, async move {
            let problem = match with_timeout(host.driver.check_health(vm, &check)).await {
                Ok(CheckResult::Passed) => None,
                Ok(CheckResult::Failed(problem)) => Some(problem),
                Err(error) => Some(limit::truncate(&error.message)),
            };
            if problem.as_ref() != Some(&known) {
                remote::propose(&store, report(vm, starts, problem)).await;
            }
        });
    }
}
