//! Checks VM lifecycles: each acknowledged request took effect once and on one VM, and each VM's final state matches
//! the last request.

use std::collections::BTreeMap;

use super::{CheckResult, registers::check_repeats};
use crate::{
    history::{Completion, Event, Operation, operations},
    workload::lifecycles::MODEL,
};

/// A VM's expected state, as far as its client knows.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Expected {
    Exists {
        /// `None` after an indeterminate start or stop.
        running: Option<bool>,
    },
    Absent,
    /// It may or may not exist.
    Unknown,
}

pub(super) fn check(events: &[Event], result: &mut CheckResult) {
    let mut by_vm: BTreeMap<String, Vec<Operation>> = BTreeMap::new();
    for row in operations(events, MODEL) {
        by_vm.entry(row.key.clone()).or_default().push(row);
    }
    for (name, lifecycle) in &by_vm {
        check_repeats(MODEL, name, lifecycle, result);
        check_lifecycle(name, lifecycle, result);
    }
}

fn check_lifecycle(name: &str, lifecycle: &[Operation], result: &mut CheckResult) {
    let mut expected = Expected::Absent;
    let mut id: Option<&str> = None;
    for row in lifecycle {
        if let Completion::Ok(_, response) = &row.end
            && let Some(returned_id) = response["id"].as_str()
        {
            let known = *id.get_or_insert(returned_id);
            if known != returned_id {
                let message = format!("{} returned the id {returned_id}, expected {known}", row.f);
                result.add_violation(MODEL, name, message);
            }
        }
        expected = match (row.f.as_str(), &row.end) {
            ("found", Completion::Ok(_, found)) => {
                let phase = found["phase"].as_str();
                let is_known =
                    !matches!(expected, Expected::Unknown | Expected::Exists { running: None });
                result.counts.lifecycles += usize::from(is_known);
                if !is_consistent(expected, phase) {
                    let phase = phase.unwrap_or("missing");
                    let message = format!("at the end it is {phase}, expected {expected:?}");
                    result.add_violation(MODEL, name, message);
                }
                expected
            }
            ("create", Completion::Ok(..)) => {
                Expected::Exists { running: row.arguments["runs"].as_bool() }
            }
            ("start", Completion::Ok(..)) => Expected::Exists { running: Some(true) },
            ("stop", Completion::Ok(..)) => Expected::Exists { running: Some(false) },
            ("delete", Completion::Ok(..)) => Expected::Absent,
            ("start" | "stop", Completion::Unknown) => Expected::Exists { running: None },
            ("create" | "delete", Completion::Unknown) => Expected::Unknown,
            ("start" | "stop" | "migrate" | "delete", Completion::Fail(_, reason))
                if reason == "NOT_FOUND" && matches!(expected, Expected::Exists { .. }) =>
            {
                let message = format!("{} did not find it, although it was created", row.f);
                result.add_violation(MODEL, name, message);
                expected
            }
            // A failed request changes nothing.
            _ => expected,
        };
    }
}

fn is_consistent(expected: Expected, phase: Option<&str>) -> bool {
    match (expected, phase) {
        (Expected::Exists { running: None }, Some(_))
        | (Expected::Absent, None)
        | (Expected::Unknown, _) => true,
        // A guest that crashed often may still be in its restart backoff.
        (Expected::Exists { running: Some(true) }, Some(phase)) => {
            matches!(phase, "running" | "restarting")
        }
        (Expected::Exists { running: Some(false) }, Some(phase)) => phase == "stopped",
        (Expected::Exists { .. }, None) | (Expected::Absent, Some(_)) => false,
    }
}
