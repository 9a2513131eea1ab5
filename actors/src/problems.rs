//! Tracks the failures of this node's background work. The health report takes the lasting ones to the cluster, which
//! shows them on their node, host or VM, and raises an alert.

use std::{collections::BTreeMap, fmt::Display, time::Instant};

use domain::{
    id::{HostId, VmId},
    node::{NodeProblem, NodeProblemKind},
};
use drivers::{DriverProblem, Retry, Streaks};
use parking_lot::Mutex;
use raft_store::ProposeError;

use crate::context::LocalHost;

/// The recent failures of a node's background work.
#[derive(Default)]
pub struct Problems {
    own: Streaks<Key>,
    /// The drivers count their own failures, and report only the lasting ones.
    of_drivers: Mutex<BTreeMap<HostId, Vec<NodeProblem>>>,
}

#[derive(Clone, PartialEq, Eq, PartialOrd, Ord)]
struct Key {
    kind: NodeProblemKind,
    name: String,
    /// The start of the message, such as `cannot renew the node's certificate`.
    failure: String,
}

/// A background step, which takes the result of each attempt.
pub struct Step<'a> {
    problems: &'a Problems,
    key: Key,
}

impl Problems {
    /// A step of the task or receiver `name`. `activity` is as it follows "cannot".
    #[must_use]
    pub fn step(&self, kind: NodeProblemKind, name: &str, activity: &str) -> Step<'_> {
        let key = Key { kind, name: name.to_owned(), failure: format!("cannot {activity}") };
        Step { problems: self, key }
    }

    /// A step of a task.
    #[must_use]
    pub fn task(&self, name: &str, activity: &str) -> Step<'_> {
        self.step(NodeProblemKind::Task, name, activity)
    }

    /// A step for a host that this node drives.
    #[must_use]
    pub fn host(&self, host: &LocalHost, activity: &str) -> Step<'_> {
        self.step(NodeProblemKind::Host(host.id), host.name.as_str(), activity)
    }

    /// A step for a VM.
    pub(crate) fn vm(&self, vm: VmId, activity: &str) -> Step<'_> {
        self.step(NodeProblemKind::Vm(vm), &vm.to_string(), activity)
    }

    /// Records that an actor has ended unexpectedly.
    pub(crate) fn record_crash(&self, actor: &str, reason: &str) {
        let failure = format!("task {actor} keeps crashing");
        let key = Key { kind: NodeProblemKind::Task, name: actor.to_owned(), failure };
        self.own.record_failure(key, reason, Retry::Soon);
    }

    /// Replaces the problems of a host's driver.
    pub(crate) fn set_of_driver(&self, host: &LocalHost, problems: Vec<DriverProblem>) {
        let convert = |DriverProblem { vm, activity, error }| {
            let step = vm.map_or_else(|| self.host(host, &activity), |vm| self.vm(vm, &activity));
            step.key.with_error(&error)
        };
        self.of_drivers.lock().insert(host.id, problems.into_iter().map(convert).collect());
    }

    /// Forgets old failures, and returns the lasting ones. Those of VMs come last, since the cluster records only so many.
    pub(crate) fn lasting(&self, now: Instant) -> Vec<NodeProblem> {
        let own = self.own.lasting(now).into_iter().map(|(key, error)| key.with_error(&error));
        let mut all: Vec<_> =
            own.chain(self.of_drivers.lock().values().flatten().cloned()).collect();
        all.sort_by_key(|problem| problem.kind);
        all
    }
}

impl Key {
    fn with_error(self, error: &str) -> NodeProblem {
        NodeProblem {
            kind: self.kind,
            name: self.name,
            message: format!("{}: {error}", self.failure),
        }
    }
}

impl Step<'_> {
    /// Records the result of an attempt that is soon repeated if it has failed.
    pub fn report<T>(&self, result: Result<T, impl Display>) -> Option<T> {
        self.report_with(Retry::Soon, result)
    }

    /// Records the result of an attempt.
    pub fn report_with<T>(&self, retry: Retry, result: Result<T, impl Display>) -> Option<T> {
        match &result {
            Ok(_) => self.succeeded(),
            Err(error) => self.failed(error, retry),
        }
        result.ok()
    }

    /// Like [`Step::report`]. A cluster without a quorum is not the step's fault, and has an alert of its own.
    pub(crate) fn report_proposal<T>(&self, result: Result<T, ProposeError>) -> Option<T> {
        if let Err(error @ (ProposeError::Unavailable(_) | ProposeError::Unknown(_))) = &result {
            self.log(error);
            return None;
        }
        self.report(result)
    }

    /// Forgets the step's failures.
    pub fn succeeded(&self) {
        self.problems.own.record_success(&self.key);
    }

    /// Records a failure, and logs it unless the last attempt has had the same.
    pub fn failed(&self, error: &dyn Display, retry: Retry) {
        if self.record_failure(&error.to_string(), retry) {
            self.log(error);
        }
    }

    /// Records a failure that the caller logs. Returns whether its error is new.
    pub fn record_failure(&self, error: &str, retry: Retry) -> bool {
        self.problems.own.record_failure(self.key.clone(), error, retry)
    }

    fn log(&self, error: &dyn Display) {
        let Key { kind, name, failure } = &self.key;
        let host =
            matches!(kind, NodeProblemKind::Host(_)).then_some(tracing::field::display(name));
        let vm = matches!(kind, NodeProblemKind::Vm(_)).then_some(tracing::field::display(name));
        tracing::warn!(host, vm, %error, "{failure}; retrying");
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn repeated_failure_is_a_problem_unless_the_quorum_is_missing() {
        let problems = Problems::default();
        let messages =
            || problems.lasting(Instant::now()).into_iter().map(|problem| problem.message);

        for _ in 0..3 {
            assert_eq!(messages().count(), 0);
            problems.vm(VmId::nil(), "inspect it").report(Err::<(), _>("libvirt hangs"));
            problems.record_crash("expiry", "a bug");

            let unavailable = Err::<(), _>(ProposeError::Unavailable("no leader".to_owned()));
            problems.task("canaries", "delete a canary").report_proposal(unavailable);
        }
        assert!(
            messages()
                .eq(["task expiry keeps crashing: a bug", "cannot inspect it: libvirt hangs"])
        );

        problems.vm(VmId::nil(), "inspect it").succeeded();
        assert_eq!(messages().count(), 1);
    }
}
