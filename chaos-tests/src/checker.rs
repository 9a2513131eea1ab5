//! Checkers that verify invariants of a history, the log of all client operations. They need no cluster, so a saved
//! history can be checked again.

mod backups;
pub(crate) mod instances;
mod lifecycles;
mod linear;
mod lists;
mod locks;
mod queue;
mod registers;
pub(crate) mod rentals;
#[cfg(test)]
mod tests;
mod watches;

use std::fmt;

use serde::Serialize;
use serde_json::Value;

use crate::history::Event;

/// A violated invariant.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct Violation {
    /// The workload or check that found it. Histories call this the model.
    pub model: &'static str,
    /// The affected key, lock or watcher.
    pub key: String,
    /// A description of the anomaly.
    #[serde(rename = "what")]
    pub message: String,
}

/// The result of checking a history.
#[derive(Clone, Debug, Default, Serialize)]
pub struct CheckResult {
    /// The violations; empty if the history is valid.
    pub violations: Vec<Violation>,
    /// Keys without a result, such as registers whose linearizability search was given up.
    pub undecided: Vec<String>,
    /// How much was checked.
    #[serde(flatten)]
    pub counts: CheckCounts,
}

/// How much was checked. A count of 0 means that the run proves nothing about that item.
#[derive(Clone, Copy, Debug, Default, Serialize)]
pub struct CheckCounts {
    /// Registers checked for linearizability.
    pub keys: usize,
    /// Successful list requests that scanned all registers.
    pub listed: usize,
    /// Requests that were sent again with the same request id, and got a response.
    pub repeated: usize,
    /// Repeated requests that were refused because their id had expired.
    #[serde(rename = "forgotten")]
    pub expired: usize,
    /// Grants of locks.
    pub grants: usize,
    /// Refused lock acquisitions that name a holder whose grant was acknowledged.
    pub refusals: usize,
    /// VMs with a known expected state that were checked at the end.
    #[serde(rename = "lives")]
    pub lifecycles: usize,
    /// Intervals in which a host ran a guest.
    pub executions: usize,
    /// Those intervals that belong to QEMU guests, not simulated ones.
    pub real: usize,
    /// VMs with real guests that were checked at the end.
    #[serde(rename = "real_lives")]
    pub real_lifecycles: usize,
    /// VMs that ran on more than one host.
    pub moved: usize,
    /// Elements that were appended to lists.
    pub appended: usize,
    /// Operations that were checked at the end.
    pub operations: usize,
    /// Successful backups.
    pub backups: usize,
    /// Registers that were read after a restore from a backup.
    pub restored: usize,
    /// Events that watchers received.
    pub watched: usize,
}

impl CheckCounts {
    /// Returns the names of the required counts that are 0.
    pub(crate) fn missing(&self) -> impl Iterator<Item = &'static str> {
        let CheckCounts {
            keys, grants, lifecycles, executions, real, real_lifecycles, moved, ..
        } = *self;
        let CheckCounts { appended, operations, backups, restored, watched, .. } = *self;
        let CheckCounts { listed, repeated, refusals, .. } = *self;
        let all = [
            (keys, "registers"),
            (listed, "lists of registers"),
            (repeated, "repeated requests"),
            (appended, "elements of lists"),
            (grants, "grants of locks"),
            (refusals, "refusals of locks"),
            (lifecycles, "VMs"),
            (executions, "executions"),
            (real, "executions of real guests"),
            (real_lifecycles, "VMs with real guests at the end"),
            (moved, "VMs on several hosts"),
            (operations, "operations"),
            (backups, "backups"),
            (restored, "restored registers"),
            (watched, "events"),
        ];
        all.into_iter().filter(|(count, _)| *count == 0).map(|(_, name)| name)
    }
}

impl fmt::Display for CheckCounts {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let CheckCounts {
            keys, grants, lifecycles, executions, real, real_lifecycles, moved, ..
        } = self;
        let CheckCounts { appended, operations, backups, restored, watched, .. } = self;
        let CheckCounts { listed, repeated, expired, refusals, .. } = self;
        writeln!(f, "{keys} registers, listed {listed} times, {appended} appended to lists")?;
        writeln!(f, "{repeated} requests repeated, {expired} of them after their id had expired")?;
        writeln!(f, "{grants} grants of locks, {refusals} refusals")?;
        writeln!(
            f,
            "{lifecycles} VMs, executed {executions} times, {moved} of them on several hosts"
        )?;
        writeln!(f, "{real} executions on real hosts, {real_lifecycles} VMs there at the end")?;
        write!(f, "{operations} operations, {backups} backups, {restored} registers restored, ")?;
        write!(f, "{watched} events sent to watchers")
    }
}

impl CheckResult {
    fn add_violation(&mut self, model: &'static str, key: &str, message: String) {
        self.violations.push(Violation { model, key: key.to_owned(), message });
    }
}

/// Runs all checkers on a history.
pub(crate) fn check_history(events: &[Event]) -> CheckResult {
    let mut result = CheckResult::default();
    registers::check(events, &mut result);
    locks::check(events, &mut result);
    lifecycles::check(events, &mut result);
    instances::check(events, &mut result);
    backups::check(events, &mut result);
    queue::check(events, &mut result);
    lists::check(events, &mut result);
    watches::check(events, &mut result);
    rentals::check(events, &mut result);
    result
}

/// Returns a numeric field of a request or response; 0 if it is missing.
fn number(value: &Value, field: &str) -> u64 {
    value[field].as_u64().unwrap_or_default()
}
