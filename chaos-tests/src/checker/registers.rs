//! Checks registers: each is linearizable across all nodes, weaker reads keep their own guarantees, and lists are as
//! fresh as reads. Each write takes effect once, however often it is retried.

use std::collections::{BTreeMap, BTreeSet};

use domain::limit::REQUEST_WINDOW_MS;
use serde_json::Value;

use super::{
    CheckResult,
    linear::{Entry, Linearizable, Model, linearize},
    u64_field,
};
use crate::{
    history::{Completion, Event, Operation, TOO_OLD, operations},
    workload::registers::{ETAG_MISMATCH, MODEL},
};

/// The search's limit of states: a few hundred MiB.
const STATES_MAX: usize = 2_000_000;

/// An operation on a register. Values are unique, so a read identifies its write.
#[derive(Clone, Copy, Debug)]
enum Step {
    Read(u64),
    Write(u64),
    /// A successful compare-and-swap from the first value to the second.
    Swap(u64, u64),
    /// A failed compare-and-swap: the register did not hold this value.
    Mismatch(u64),
    /// An indeterminate compare-and-swap.
    MaybeSwap(u64, u64),
}

struct Register;

impl Model for Register {
    type State = u64;
    type Step = Step;

    fn apply(state: &u64, step: &Step) -> Option<u64> {
        match *step {
            Step::Read(value) => (*state == value).then_some(value),
            Step::Write(value) => Some(value),
            Step::Swap(from, to) => (*state == from).then_some(to),
            Step::Mismatch(from) => (*state != from).then_some(*state),
            Step::MaybeSwap(from, to) => Some(if *state == from { to } else { *state }),
        }
    }
}

pub(super) fn check(events: &[Event], result: &mut CheckResult) {
    let mut keys: BTreeMap<String, Vec<Operation>> = BTreeMap::new();
    for operation in operations(events, MODEL) {
        if operation.f == "list" {
            result.counts.register_scans +=
                usize::from(matches!(operation.end, Completion::Ok(..)));
            for row in split_list(&operation) {
                keys.entry(row.key.clone()).or_default().push(row);
            }
        } else {
            keys.entry(operation.key.clone()).or_default().push(operation);
        }
    }
    for (key, operations) in keys {
        check_linearizable(&key, &operations, result);
        check_weak_reads(&key, &operations, result);
        check_etags(&key, &operations, result);
        check_repeats(MODEL, &key, &operations, result);
    }
}

/// Splits a list into one read for each register that was in use at its invocation. A missing register reads as null.
fn split_list(list: &Operation) -> Vec<Operation> {
    let Completion::Ok(at, values) = &list.end else { return Vec::new() };
    let names = list.arguments["registers"].as_array().into_iter().flatten();
    let row = |name: &str| Operation {
        f: list.f.clone(),
        key: name.to_owned(),
        arguments: Value::Null,
        invoked_ns: list.invoked_ns,
        end: Completion::Ok(*at, values[name].clone()),
    };
    names.filter_map(Value::as_str).map(row).collect()
}

fn check_linearizable(key: &str, operations: &[Operation], result: &mut CheckResult) {
    let entries: Vec<Entry<Step>> = operations.iter().filter_map(to_entry).collect();
    result.counts.keys += 1;
    match linearize::<Register>(0, &entries, STATES_MAX) {
        Linearizable::Yes => {}
        Linearizable::Undecided => result.undecided.push(key.to_owned()),
        Linearizable::No(at) => {
            let Entry { invoked_ns, returned_ns, step } = &entries[at];
            let until = returned_ns.unwrap_or_default();
            let message = format!("not linearizable: {step:?} from {invoked_ns} to {until} ns");
            result.add_violation(MODEL, key, message);
        }
    }
}

/// Converts an operation for the search; `None` if it is not a linearizable operation that may have taken effect.
fn to_entry(operation: &Operation) -> Option<Entry<Step>> {
    let argument = |field: &str| u64_field(&operation.arguments, field);
    let (f, end) = (operation.f.as_str(), &operation.end);
    let step = match (f, end) {
        ("read", Completion::Ok(_, seen)) => Step::Read(u64_field(seen, "value")),
        ("write", Completion::Ok(..) | Completion::Unknown) => Step::Write(argument("value")),
        ("swap", Completion::Ok(..)) => Step::Swap(argument("from"), argument("value")),
        ("swap", Completion::Fail(_, reason)) if reason == ETAG_MISMATCH => {
            Step::Mismatch(argument("from"))
        }
        ("swap", Completion::Unknown) => Step::MaybeSwap(argument("from"), argument("value")),
        _ => return None,
    };
    let returned_ns = match end {
        Completion::Ok(at, _) | Completion::Fail(at, _) => Some(*at),
        Completion::Unknown => None,
    };
    Some(Entry { invoked_ns: operation.invoked_ns, returned_ns, step })
}

/// Checks weak reads and lists: the write of the value had been invoked, and the revision is recent enough.
fn check_weak_reads(key: &str, operations: &[Operation], result: &mut CheckResult) {
    for read in operations {
        let Completion::Ok(returned_ns, seen) = &read.end else { continue };
        let Some(oldest) = min_revision(read, operations) else { continue };
        let (f, at_ns) = (&read.f, read.invoked_ns);
        let (value, etag) = (u64_field(seen, "value"), u64_field(seen, "etag"));
        if etag < oldest {
            let message = if seen.is_null() {
                format!("{f} at {at_ns} ns missed it, although it existed at {oldest}")
            } else {
                format!("{f} at {at_ns} ns saw revision {etag}, older than {oldest}")
            };
            result.add_violation(MODEL, key, message);
        }
        let begun = |change: &Operation| {
            u64_field(&change.arguments, "value") == value && change.invoked_ns <= *returned_ns
        };
        if value != 0 && !operations.iter().filter(|row| is_change(row)).any(begun) {
            let message = format!("{f} saw {value}, which was not written yet");
            result.add_violation(MODEL, key, message);
        }
    }
}

fn is_change(row: &Operation) -> bool {
    matches!(row.f.as_str(), "write" | "swap")
}

/// Returns the oldest revision that a weak read may return: the requested one, the newest acknowledged before its
/// maximum age or, for a list, the newest that any client had seen. `None` for other operations.
fn min_revision(read: &Operation, operations: &[Operation]) -> Option<u64> {
    let age_ns = u64_field(&read.arguments, "age_ms") * 1_000_000;
    let before_ns = read.invoked_ns.saturating_sub(age_ns);
    let acknowledged = |is_relevant: fn(&Operation) -> bool| {
        let rows = operations.iter().filter(|row| is_relevant(row));
        let known = rows.filter_map(|row| match &row.end {
            Completion::Ok(at, acknowledged) if *at <= before_ns => {
                Some(u64_field(acknowledged, "etag"))
            }
            Completion::Ok(..) | Completion::Fail(..) | Completion::Unknown => None,
        });
        known.max().unwrap_or_default()
    };
    match read.f.as_str() {
        "read-any" => Some(0),
        "read-since" => Some(u64_field(&read.arguments, "since")),
        "read-aged" => Some(acknowledged(is_change)),
        "list" => Some(acknowledged(|_| true)),
        _ => None,
    }
}

/// Checks that each value has one etag. Values are unique, and only writes change the etag of a VM that never starts,
/// so two etags mean a duplicate write. The initial value is skipped: its VM is still being created.
fn check_etags(key: &str, operations: &[Operation], result: &mut CheckResult) {
    let mut etags: BTreeMap<u64, BTreeSet<u64>> = BTreeMap::new();
    for row in operations {
        let Completion::Ok(_, returned) = &row.end else { continue };
        let value = match row.f.as_str() {
            "write" | "swap" => u64_field(&row.arguments, "value"),
            "read" | "read-any" | "read-since" | "read-aged" | "list" => {
                u64_field(returned, "value")
            }
            _ => continue,
        };
        let etag = u64_field(returned, "etag");
        if value != 0 && etag != 0 {
            etags.entry(value).or_default().insert(etag);
        }
    }
    for (value, etags) in etags.iter().filter(|(_, etags)| etags.len() > 1) {
        result.add_violation(
            MODEL,
            key,
            format!("{value} was written more than once: at {etags:?}"),
        );
    }
}

/// Checks that a repeated request id does not take effect again. It gets the first response or, only after the request
/// window (the time for which the cluster remembers request ids), is refused as too old.
pub(super) fn check_repeats(
    model: &'static str,
    key: &str,
    operations: &[Operation],
    result: &mut CheckResult,
) {
    for retry in operations.iter().filter(|row| row.f == "again") {
        let first = u64_field(&retry.arguments, "etag");
        result.counts.repeated_requests += usize::from(retry.end != Completion::Unknown);
        match &retry.end {
            Completion::Ok(_, response) if u64_field(response, "etag") != first => {
                let message = format!("a request took effect at {first}, and again: {response}");
                result.add_violation(model, key, message);
            }
            Completion::Fail(at, reason)
                if reason == TOO_OLD && may_have_expired(first, *at, operations) =>
            {
                result.counts.expired_repeats += 1;
            }
            Completion::Fail(_, reason) => {
                let message =
                    format!("a request took effect at {first}, and was then refused: {reason}");
                result.add_violation(model, key, message);
            }
            Completion::Ok(..) | Completion::Unknown => {}
        }
    }
}

/// Whether the request that wrote `etag` may have expired by `at_ns`. The window counts in lease time, the cluster's
/// own clock, which is never faster than real time, so no margin is needed. A flood of requests can shorten the window,
/// but no run sends nearly enough.
fn may_have_expired(etag: u64, at_ns: u64, operations: &[Operation]) -> bool {
    let acknowledged = |row: &&Operation| matches!(&row.end, Completion::Ok(_, acknowledged) if u64_field(acknowledged, "etag") == etag);
    let sent_ns = operations.iter().filter(acknowledged).map(|row| row.invoked_ns).min();
    sent_ns.is_some_and(|sent_ns| at_ns.saturating_sub(sent_ns) > REQUEST_WINDOW_MS * 1_000_000)
}
