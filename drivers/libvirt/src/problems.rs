//! The failures of the driver's background steps. The node fetches the lasting ones with each observation of the host.
//!
//! Like the log, the list belongs to the process, which drives one host.

use std::{fmt::Display, time::Instant};

use domain::id::VmId;
use drivers::{DriverProblem, Retry, Streaks};

static FAILURES: Streaks<Step> = Streaks::new();

/// A background step.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Step {
    vm: Option<VmId>,
    /// As it follows "cannot".
    activity: String,
}

impl Step {
    pub(crate) fn of_vm(vm: VmId, activity: &str) -> Step {
        Step { vm: Some(vm), activity: activity.to_owned() }
    }

    pub(crate) fn of_host(activity: impl Into<String>) -> Step {
        Step { vm: None, activity: activity.into() }
    }

    /// Records the result of an attempt that is soon repeated if it has failed.
    pub(crate) fn report<T>(&self, result: Result<T, impl Display>) -> Option<T> {
        match &result {
            Ok(_) => self.succeeded(),
            Err(error) => self.failed(error, Retry::Soon),
        }
        result.ok()
    }

    pub(crate) fn succeeded(&self) {
        FAILURES.record_success(self);
    }

    /// Records a failure, and logs it unless the last attempt has had the same.
    pub(crate) fn failed(&self, error: &dyn Display, retry: Retry) {
        if FAILURES.record_failure(self.clone(), &error.to_string(), retry) {
            let vm = self.vm.map(tracing::field::display);
            tracing::warn!(vm, %error, "cannot {}", self.activity);
        }
    }

    /// The last error, if the step keeps failing.
    pub(crate) fn problem(&self) -> Option<String> {
        let mut lasting = FAILURES.lasting(Instant::now()).into_iter();
        lasting.find(|(step, _)| step == self).map(|(_, error)| error)
    }
}

/// Forgets the failures of a VM's steps, when it gets a new guest or leaves the host.
pub(crate) fn forget(vm: VmId) {
    FAILURES.forget(|step| step.vm == Some(vm));
}

pub(crate) fn lasting() -> Vec<DriverProblem> {
    let lasting = FAILURES.lasting(Instant::now()).into_iter();
    lasting.map(|(Step { vm, activity }, error)| DriverProblem { vm, activity, error }).collect()
}
