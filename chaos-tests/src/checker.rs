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
    #[serde(rename = "listed")]
    pub register_scans: usize,
    /// Requests that were sent again with the same request id, and got a response.
    #[serde(rename = "repeated")]
    pub repeated_requests: usize,
    /// Repeated requests that were refused because their id had expired.
    #[serde(rename = "forgotten")]
    pub expired_repeats: usize,
    /// Grants of locks.
    pub grants: usize,
    /// Refused lock acquisitions that name a holder whose grant was acknowledged.
    pub refusals: usize,
    /// VMs with a known expected state that were checked at the end.
    #[serde(rename = "lives")]
    pub lifecycles: usize,
    /// Intervals in which a host ran a guest.
    #[serde(rename = "executions")]
    pub run_intervals: usize,
    /// Those intervals that belong to QEMU guests, not simulated ones.
    #[serde(rename = "real")]
    pub real_run_intervals: usize,
    /// VMs with real guests that were checked at the end.
    #[serde(rename = "real_lives")]
    pub real_lifecycles: usize,
    /// VMs that ran on more than one host.
    #[serde(rename = "moved")]
    pub multi_host_vms: usize,
    /// Elements that were appended to lists.
    #[serde(rename = "appended")]
    pub list_appends: usize,
    /// Operations that were checked at the end.
    pub operations: usize,
    /// Successful backups.
    pub backups: usize,
    /// Registers that were read after a restore from a backup.
    #[serde(rename = "restored")]
    pub restored_registers: usize,
    /// Events that watchers received.
    #[serde(rename = "watched")]
    pub watch_events: usize,
}

impl CheckCounts {
    /// Returns the names of the required counts that are 0.
    pub(crate) fn zero_counts(&self) -> impl Iterator<Item = &'static str> {
        let CheckCounts {
            keys,
            grants,
            lifecycles,
            run_intervals,
            real_run_intervals,
            real_lifecycles,
            multi_host_vms,
            ..
        } = *self;
        let CheckCounts {
            list_appends, operations, backups, restored_registers, watch_events, ..
        } = *self;
        let CheckCounts { register_scans, repeated_requests, refusals, .. } = *self;
        let all = [
            (keys, "registers"),
            (register_scans, "lists of registers"),
            (repeated_requests, "repeated requests"),
            (list_appends, "elements of lists"),
            (grants, "grants of locks"),
            (refusals, "refusals of locks"),
            (lifecycles, "VMs"),
            (run_intervals, "executions"),
            (real_run_intervals, "executions of real guests"),
            (real_lifecycles, "VMs with real guests at the end"),
            (multi_host_vms, "VMs on several hosts"),
            (operations, "operations"),
            (backups, "backups"),
            (restored_registers, "restored registers"),
            (watch_events, "events"),
        ];
        all.into_iter().filter(|(count, _)| *count == 0).map(|(_, name)| name)
    }
}

impl fmt::Display for CheckCounts {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let CheckCounts {
            keys,
            grants,
            lifecycles,
            run_intervals,
            real_run_intervals,
            real_lifecycles,
            multi_host_vms,
            ..
        } = self;
        let CheckCounts {
            list_appends, operations, backups, restored_registers, watch_events, ..
        } = self;
        let CheckCounts { register_scans, repeated_requests, expired_repeats, refusals, .. } = self;
        writeln!(
            f,
            "{keys} registers, listed {register_scans} times, {list_appends} appended to lists"
        )?;
        writeln!(
            f,
            "{repeated_requests} requests repeated, {expired_repeats} of them after their id had expired"
        )?;
        writeln!(f, "{grants} grants of locks, {refusals} refusals")?;
        writeln!(
            f,
            "{lifecycles} VMs, executed {run_intervals} times, {multi_host_vms} of them on several hosts"
        )?;
        writeln!(
            f,
            "{real_run_intervals} executions on real hosts, {real_lifecycles} VMs there at the end"
        )?;
        write!(
            f,
            "{operations} operations, {backups} backups, {restored_registers} registers restored, "
        )?;
        write!(f, "{watch_events} events sent to watchers")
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
fn u64_field(value: &Value, field: &str) -> u64 {
    value[field].as_u64().unwrap_or_default()
}
