//! Checks backups: each contains every write acknowledged before it was requested, and a restore gives the state at its
//! revision.

use std::collections::{BTreeMap, BTreeSet};

use super::{CheckResult, number};
use crate::{
    history::{End, Event, Operation, operations},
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
            ("make", End::Ok(at_ns, taken)) => {
                let revision = number(taken, "revision");
                revisions.insert(row.key.clone(), (revision, *at_ns));
                check_age(&row, revision, &changes, result);
            }
            ("restored", end) => {
                let backup = row.arguments["backup"].as_str().unwrap_or_default();
                let Some((revision, completed_ns)) = revisions.get(backup) else { continue };
                result.counts.restored += usize::from(matches!(end, End::Ok(..)));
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
fn check_age(backup: &Operation, revision: u64, changes: &[Operation], result: &mut CheckResult) {
    let before = changes.iter().filter_map(|change| match &change.end {
        End::Ok(at_ns, done) if *at_ns < backup.invoked_ns => Some(number(done, "etag")),
        End::Ok(..) | End::Fail(..) | End::Unknown => None,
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
    end: &End,
    changes: &[Operation],
    result: &mut CheckResult,
) {
    let mut known: BTreeMap<u64, u64> = BTreeMap::new();
    let mut indeterminate: BTreeSet<u64> = BTreeSet::new();
    for change in changes.iter().filter(|change| change.key == key) {
        let value = number(&change.arguments, "value");
        match &change.end {
            End::Ok(_, done) => drop(known.insert(number(done, "etag"), value)),
            End::Unknown => drop(indeterminate.insert(value)),
            End::Fail(..) => {}
        }
    }
    let expected = known.range(..=revision).next_back();
    let message = match (expected, end) {
        (Some((etag, value)), End::Ok(_, found)) => {
            let (found_etag, found_value) = (number(found, "etag"), number(found, "value"));
            // The restored cluster may have changed another field of the VM, and so its etag.
            let same = found_value == *value && (found_etag == *etag || found_etag > revision);
            // An indeterminate write may have taken effect in between.
            let later = found_etag > *etag && indeterminate.contains(&found_value);
            if same || later {
                return;
            }
            format!("restored {found_value} at {found_etag}, expected {value} at {etag}")
        }
        (Some((etag, _)), End::Fail(_, reason)) => {
            format!("written at {etag}, but not restored: {reason}")
        }
        // Only a key without any write is wrong: a creation may commit long before it is acknowledged.
        (None, End::Ok(_, found)) if changes.iter().all(|change| change.key != key) => {
            format!("never written, but restored at {} from {revision}", number(found, "etag"))
        }
        (None, _) | (_, End::Unknown) => return,
    };
    result.add_violation(MODEL, key, message);
}
