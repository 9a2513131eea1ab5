//! Checks backups: each contains every write acknowledged before it was requested, and a restore gives the state at its
//! revision.

use std::collections::{BTreeMap, BTreeSet};

use super::{CheckResult, u64_field};
use crate::{
    history::{Completion, Event, Operation, operations},
    workload::{backups::MODEL, registers},
};

pub(super) fn check(events: &[Event], result: &mut CheckResult) {
    let changes: Vec<Operation> = operations(events, registers::MODEL)
        .into_iter()
        .filter(|row| matches!(row.f.as_str(), "create" | "write" | "swap"))
        .collect();
    let mut revisions = BTreeMap::new();
    for row in operations(events, MODEL) {
        match (row.f.as_str(), &row.end) {
            ("make", Completion::Ok(at_ns, taken)) => {
                let revision = u64_field(taken, "revision");
                revisions.insert(row.key.clone(), (revision, *at_ns));
                check_freshness(&row, revision, &changes, result);
            }
            ("restored", end) => {
                let backup = row.arguments["backup"].as_str().unwrap_or_default();
                let Some((revision, completed_ns)) = revisions.get(backup) else { continue };
                result.counts.restored_registers += usize::from(matches!(end, Completion::Ok(..)));
                // Writes invoked after the backup completed cannot be in it.
                let mut before = changes.clone();
                before.retain(|change| change.invoked_ns <= *completed_ns);
                check_restored(&row.key, *revision, end, &before, result);
            }
            _ => {}
        }
    }
}

/// Checks that a backup contains every write acknowledged before it was requested.
fn check_freshness(
    backup: &Operation,
    revision: u64,
    changes: &[Operation],
    result: &mut CheckResult,
) {
    let before = changes.iter().filter_map(|change| match &change.end {
        Completion::Ok(at_ns, done) if *at_ns < backup.invoked_ns => Some(u64_field(done, "etag")),
        Completion::Ok(..) | Completion::Fail(..) | Completion::Unknown => None,
    });
    if let Some(newest) = before.max().filter(|newest| *newest > revision) {
        let message = format!("it has revision {revision}, but {newest} was acknowledged before");
        result.add_violation(MODEL, &backup.key, message);
    }
    result.counts.backups += 1;
}

fn check_restored(
    key: &str,
    revision: u64,
    end: &Completion,
    changes: &[Operation],
    result: &mut CheckResult,
) {
    let mut known: BTreeMap<u64, u64> = BTreeMap::new();
    let mut indeterminate: BTreeSet<u64> = BTreeSet::new();
    for change in changes.iter().filter(|change| change.key == key) {
        let value = u64_field(&change.arguments, "value");
        match &change.end {
            Completion::Ok(_, done) => drop(known.insert(u64_field(done, "etag"), value)),
            Completion::Unknown => drop(indeterminate.insert(value)),
            Completion::Fail(..) => {}
        }
    }
    let expected = known.range(..=revision).next_back();
    let message = match (expected, end) {
        (Some((etag, value)), Completion::Ok(_, found)) => {
            let (found_etag, found_value) = (u64_field(found, "etag"), u64_field(found, "value"));
            // The restored cluster may have changed another field of the VM, and so its etag.
            let same = found_value == *value && (found_etag == *etag || found_etag > revision);
            // An indeterminate write may have taken effect in between.
            let later = found_etag > *etag && indeterminate.contains(&found_value);
            if same || later {
                return;
            }
            format!("restored {found_value} at {found_etag}, expected {value} at {etag}")
        }
        (Some((etag, _)), Completion::Fail(_, reason)) => {
            format!("written at {etag}, but not restored: {reason}")
        }
        // Only a key without any write is wrong: a creation may commit long before it is acknowledged.
        (None, Completion::Ok(_, found)) if changes.iter().all(|change| change.key != key) => {
            format!("never written, but restored at {} from {revision}", u64_field(found, "etag"))
        }
        (None, _) | (_, Completion::Unknown) => return,
    };
    result.add_violation(MODEL, key, message);
}
