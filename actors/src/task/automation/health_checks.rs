//! Runs the health checks of the members of VM groups on this node's hosts, and reports changes.

use std::{collections::BTreeMap, sync::Arc, time::Duration};

use domain::{
    State,
    envelope::Command,
    id::{HostId, InstanceId},
    instance::{Instance, Role},
    limit,
    vm_group::{HealthCheck, HealthReport, VmGroupCommand},
};
use drivers::health::CheckResult;
use futures_util::{StreamExt, stream};
use raft_store::Store;

use crate::{
    context::{LocalHost, NodeContext},
    gate::TunnelledGuest,
    host::host_guard::host_if_leased,
    periodic::PeriodicTask,
    problems::Problems,
    task_set::TaskSet,
};

/// The failures in a row after which a member is reported as unhealthy.
const FAILURES_MAX: u32 = 3;
/// Concurrent checks on one host.
const PARALLEL: usize = 32;
/// Timeout of a driver call. The driver itself waits at most 5 s for the guest.
const TIMEOUT: Duration = Duration::from_secs(10);

#[derive(Default)]
pub(crate) struct HealthChecks {
    /// One task per host, so that an unresponsive driver delays no other host. Each passes its streaks to the next.
    rounds: TaskSet<HostId, Streaks>,
}

/// By instance and its number of starts, so that a guest which has started again begins at zero.
type Streaks = BTreeMap<(InstanceId, u32), Streak>;

/// A guest's latest results.
#[derive(Clone, Copy, Debug, Default)]
struct Streak {
    failures: u32,
}

impl Streak {
    /// Records a result, or `None` for a check that could not run. Returns the result that the node should report.
    fn record(&mut self, result: Option<CheckResult>) -> Option<CheckResult> {
        self.failures = match result {
            Some(CheckResult::Failed(_)) => self.failures.saturating_add(1),
            Some(CheckResult::Passed) | None => 0,
        };
        result.filter(|_| !(1..FAILURES_MAX).contains(&self.failures))
    }
}

impl PeriodicTask for HealthChecks {
    const NAME: &str = "health_checks";
    const EVERY: Duration = Duration::from_secs(5);
    const OWN_THREAD: bool = false;

    async fn run(&mut self, context: &NodeContext) {
        let mut streaks = BTreeMap::from_iter(self.rounds.finished().await);
        let state = context.store.view().state.clone();
        if state.vm_groups.values().all(|group| group.rules.health_check.is_none()) {
            return;
        }
        for host in context.driven_hosts() {
            if !host.is_suspended() && host_if_leased(&context.store, &state, &host).is_some() {
                let streaks = streaks.remove(&host.id).unwrap_or_default();
                self.rounds.spawn(
                    host.id,
                    round(context.store.clone(), context.problems.clone(), host, streaks),
                );
            }
        }
    }
}

fn checks_on(state: &State, host: HostId) -> Vec<(Arc<Instance>, HealthCheck)> {
    let own = state.instances_on(host).filter(|it| it.role == Role::Active && it.tunnel.is_none());
    let checks = own.chain(state.instances_behind(host)).filter_map(|instance| {
        Some((instance.clone(), state.health_check_of(state.vms.get(&instance.vm)?)?.clone()))
    });
    checks.collect()
}

/// Checks each member on a host once.
async fn round(
    store: Store,
    problems: Arc<Problems>,
    host: Arc<LocalHost>,
    previous: Streaks,
) -> Streaks {
    let before = store.view().state.clone();
    let checks = checks_on(&before, host.id).into_iter();
    let checks: Vec<_> =
        checks.map(|(instance, check)| run_check(&before, &host, instance, check)).collect();
    let results: Vec<_> = stream::iter(checks).buffer_unordered(PARALLEL).collect().await;
    let (state, mut streaks, mut reports) =
        (store.view().state.clone(), Streaks::new(), Vec::new());
    for (instance, check, result) in results {
        let Instance { id, vm, starts, .. } = *instance;
        // A user may have changed the check meanwhile.
        if state.vms.get(&vm).and_then(|vm| state.health_check_of(vm)) != Some(&check) {
            continue;
        }
        let key = (id, starts);
        let streak = streaks.entry(key).or_insert(previous.get(&key).copied().unwrap_or_default());
        let result = problems.vm(vm, "run the VM's health check").report(result);
        let problem = match streak.record(result) {
            Some(CheckResult::Passed) => None,
            Some(CheckResult::Failed(problem)) => Some(limit::truncate(&problem)),
            None => continue,
        };
        reports.push(HealthReport { vm, instance: id, starts, problem });
    }
    reports.retain(|report| state.is_health_news(report));
    for batch in reports.chunks(limit::BATCH_MAX) {
        let command = Command::VmGroup(VmGroupCommand::ReportHealth(batch.to_vec()));
        if let Err(error) = store.propose_as_node(command).await {
            tracing::debug!(%error, "cannot report the results of health checks");
        }
    }
    streaks
}

async fn run_check(
    state: &State,
    host: &LocalHost,
    instance: Arc<Instance>,
    check: HealthCheck,
) -> (Arc<Instance>, HealthCheck, Result<CheckResult, String>) {
    let checked = async {
        match TunnelledGuest::of(state, host, &instance) {
            Some(guest) => guest.check_health(&check).await,
            None => host.driver.check_health(instance.vm, &check).await,
        }
    };
    let result = match tokio::time::timeout(TIMEOUT, checked).await {
        Ok(result) => result.map_err(|error| error.to_string()),
        Err(_) => Err("the driver does not respond".to_owned()),
    };
    (instance, check, result)
}

#[cfg(test)]
mod tests {
    use super::*;

    /// `+` is a pass, `-` a failure, and `.` no result or no report.
    #[test]
    fn only_failures_in_a_row_are_reported() {
        let parse = |sign| (sign != '.').then(|| CheckResult::passed_if(sign == '+', "refused"));
        for (results, reports) in
            [("+----+", "+..--+"), ("--+--+", "..+..+"), (".....", "....."), ("--.---", ".....-")]
        {
            let mut streak = Streak::default();
            let found = results.chars().map(|sign| streak.record(parse(sign)));
            assert!(found.eq(reports.chars().map(parse)), "{results}");
        }
    }
}
