//! Checks the cluster's long-running operations: each acknowledged one exists exactly once, and all have ended.

use std::collections::BTreeMap;

use super::{CheckResult, registers::check_repeats};
use crate::{
    history::{Completion, Event, operations},
    workload::queue::MODEL,
};

pub(super) fn check(events: &[Event], result: &mut CheckResult) {
    let rows = operations(events, MODEL);
    check_repeats(MODEL, "probe", &rows, result);
    let found: BTreeMap<&str, &serde_json::Value> = rows
        .iter()
        .filter_map(|row| match &row.end {
            Completion::Ok(_, found) if row.f == "found" => Some((row.key.as_str(), found)),
            Completion::Ok(..) | Completion::Fail(..) | Completion::Unknown => None,
        })
        .collect();
    if found.is_empty() {
        // The history has no final read.
        return;
    }
    for (id, operation) in &found {
        result.counts.operations += 1;
        // A stuck operation has used up its retries and waits for an admin.
        if operation["done"] != true && operation["status"] != "stuck" {
            let [kind, status, message] = ["kind", "status", "message"]
                .map(|field| operation[field].as_str().unwrap_or_default());
            let text = format!("this {kind} has not ended: it is {status}: {message}");
            result.add_violation(MODEL, id, text);
        }
    }
    let probes = || rows.iter().filter(|row| row.f == "probe");
    let mut acknowledged = 0;
    for row in probes() {
        let Completion::Ok(_, response) = &row.end else { continue };
        acknowledged += 1;
        let id = response["operation"].as_str().unwrap_or_default();
        if !found.contains_key(id) {
            result.add_violation(MODEL, &row.key, format!("{id} was acknowledged but is missing"));
        }
    }
    // Each indeterminate request may have created one operation.
    let unknown = probes().filter(|row| row.end == Completion::Unknown).count();
    let is_parent = |it: &&&serde_json::Value| it["kind"] == "probe" && it["is_part"] == false;
    let existing = found.values().filter(is_parent).count();
    if existing > acknowledged + unknown {
        let text = format!(
            "{acknowledged} were acknowledged and {unknown} indeterminate, but there are {existing}"
        );
        result.add_violation(MODEL, "probe", text);
    }
}
