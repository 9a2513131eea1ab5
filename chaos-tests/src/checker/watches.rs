//! Checks watches: each watcher receives every acknowledged change, once and in order.

use std::collections::{BTreeMap, BTreeSet};

use super::{CheckResult, u64_field};
use crate::{
    history::{Completion, Event, EventKind, Operation, operations},
    workload::{registers, watches::MODEL},
};

/// The events that one watcher received.
#[derive(Default)]
struct Received {
    /// The changed objects, by revision.
    objects: BTreeMap<u64, BTreeSet<String>>,
    /// The revision after which the watch began.
    since: u64,
    last: u64,
    /// Ranges of revisions that had been compacted: start exclusive, end inclusive.
    gaps: Vec<(u64, u64)>,
}

impl Received {
    fn covers(&self, revision: u64) -> bool {
        let in_gap = |(after, to): &(u64, u64)| *after < revision && revision <= *to;
        (self.since + 1..=self.last).contains(&revision) && !self.gaps.iter().any(in_gap)
    }
}

pub(super) fn check(events: &[Event], result: &mut CheckResult) {
    let mut watchers: BTreeMap<&str, Received> = BTreeMap::new();
    for event in events.iter().filter(|event| event.model == MODEL && event.kind == EventKind::Ok) {
        let received = watchers.entry(&event.key).or_default();
        if event.f == "begin" {
            received.since = u64_field(&event.value, "since");
            continue;
        }
        if event.f == "gap" {
            received.gaps.push((u64_field(&event.value, "after"), u64_field(&event.value, "to")));
            continue;
        }
        for row in event.value.as_array().into_iter().flatten() {
            let revision = row[0].as_u64().unwrap_or_default();
            if revision <= received.last {
                let message = format!("sent {revision} after {}", received.last);
                result.add_violation(MODEL, &event.key, message);
            }
            received.last = revision.max(received.last);
            let objects = row[1].as_array().into_iter().flatten();
            let objects = objects.filter_map(|name| Some(name.as_str()?.to_owned()));
            received.objects.entry(revision).or_default().extend(objects);
            result.counts.watch_events += 1;
        }
    }
    check_registers(events, &watchers, result);
    check_agreement(&watchers, result);
}

/// Checks that every watcher received every acknowledged write to a register.
fn check_registers(
    events: &[Event],
    watchers: &BTreeMap<&str, Received>,
    result: &mut CheckResult,
) {
    let all = operations(events, registers::MODEL);
    let ids = all.iter().filter(|row| row.f == "create").filter_map(|row| match &row.end {
        Completion::Ok(_, created) => Some((row.key.as_str(), created["id"].as_str()?)),
        Completion::Fail(..) | Completion::Unknown => None,
    });
    let ids: BTreeMap<&str, &str> = ids.collect();
    let changed = |row: &Operation| matches!(row.f.as_str(), "write" | "swap");
    for row in all.iter().filter(|row| changed(row)) {
        let (Completion::Ok(_, done), Some(id)) = (&row.end, ids.get(row.key.as_str())) else {
            continue;
        };
        let revision = u64_field(done, "etag");
        for (watcher, received) in watchers {
            let has_event =
                received.objects.get(&revision).is_some_and(|objects| objects.contains(*id));
            if received.covers(revision) && !has_event {
                let message = format!("the change of {} at {revision} was not sent", row.key);
                result.add_violation(MODEL, watcher, message);
            }
        }
    }
}

/// Checks that watchers received the same revisions where their ranges overlap.
fn check_agreement(watchers: &BTreeMap<&str, Received>, result: &mut CheckResult) {
    let all: BTreeSet<u64> =
        watchers.values().flat_map(|received| received.objects.keys().copied()).collect();
    for (watcher, received) in watchers {
        let missed = |at: &&u64| received.covers(**at) && !received.objects.contains_key(*at);
        if let Some(revision) = all.iter().find(missed) {
            let message = format!("{revision} was not sent, but other watchers got it");
            result.add_violation(MODEL, watcher, message);
        }
    }
}
