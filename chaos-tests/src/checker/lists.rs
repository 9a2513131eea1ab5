//! Checks list-append histories: every read is a prefix of one list, no appended element is lost, and none is
//! duplicated.

use std::collections::{BTreeMap, BTreeSet};

use super::CheckResult;
use crate::{
    history::{Completion, Event, Operation, operations},
    workload::lists::MODEL,
};

pub(super) fn check(events: &[Event], result: &mut CheckResult) {
    let mut lists: BTreeMap<String, Vec<Operation>> = BTreeMap::new();
    for row in operations(events, MODEL) {
        lists.entry(row.key.clone()).or_default().push(row);
    }
    for (name, rows) in &lists {
        check_list(name, rows, result);
    }
}

/// A successful read.
struct Read {
    invoked_ns: u64,
    completed_ns: u64,
    elements: Vec<u64>,
}

fn check_list(name: &str, rows: &[Operation], result: &mut CheckResult) {
    let reads = rows.iter().filter(|row| row.f == "read");
    let reads = reads.filter_map(|row| match &row.end {
        Completion::Ok(completed_ns, read) => Some(Read {
            invoked_ns: row.invoked_ns,
            completed_ns: *completed_ns,
            elements: serde_json::from_value(read.clone()).unwrap_or_default(),
        }),
        Completion::Fail(..) | Completion::Unknown => None,
    });
    let reads: Vec<Read> = reads.collect();
    let Some(longest) = reads.iter().max_by_key(|read| read.elements.len()) else { return };
    let full_list = &longest.elements;
    if full_list.iter().collect::<BTreeSet<_>>().len() < full_list.len() {
        result.add_violation(MODEL, name, format!("an element occurs twice: {full_list:?}"));
    }
    if let Some(other) = reads.iter().find(|read| !full_list.starts_with(&read.elements)) {
        let message = format!("{:?} was read, but is no prefix of {full_list:?}", other.elements);
        result.add_violation(MODEL, name, message);
    }
    let appended = rows.iter().filter(|row| row.f == "append");
    for row in appended {
        let element = row.arguments["element"].as_u64().unwrap_or_default();
        let missed = |since_ns: u64| {
            let later = reads.iter().filter(move |read| read.invoked_ns > since_ns);
            later.into_iter().find(|read| !read.elements.contains(&element))
        };
        match &row.end {
            Completion::Ok(completed_ns, _) if missed(*completed_ns).is_some() => {
                let message = format!("{element} was appended, but is missing later");
                result.add_violation(MODEL, name, message);
            }
            Completion::Fail(..) if full_list.contains(&element) => {
                result.add_violation(MODEL, name, format!("{element} was refused, but exists"));
            }
            Completion::Ok(..) | Completion::Fail(..) | Completion::Unknown => {}
        }
        result.counts.list_appends += usize::from(matches!(row.end, Completion::Ok(..)));
        // Every later read must have an element that one read has seen.
        let seen = reads.iter().filter(|read| read.elements.contains(&element));
        let first = seen.map(|read| read.completed_ns).min();
        if first.is_some_and(|first| missed(first).is_some()) {
            let message = format!("{element} was read, but is missing later");
            result.add_violation(MODEL, name, message);
        }
    }
}
