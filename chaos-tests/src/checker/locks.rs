//! Checks locks: fences (fencing tokens) are unique and increase; during a grant, no other client holds the lock or
//! writes with a later fence; and no refusal names a holder that had already lost the lock.

use std::{cmp::Reverse, collections::BTreeMap};

use super::{CheckResult, u64_field};
use crate::{
    history::{Completion, Event, Operation, operations},
    workload::locks::{FENCED, MODEL, parse_holder},
};

/// A grant, with the interval in which it must be exclusive whatever the cluster's clocks do: from its acknowledgement
/// until one TTL after its last successful acquire or renew was invoked.
struct Grant {
    fence: u64,
    /// Unique to this grant; empty if the history has none.
    owner: String,
    invoked_ns: u64,
    acked_ns: u64,
    until_ns: u64,
    /// When the holder learned that it had lost the lock; `u64::MAX` if it never did.
    lost_ns: u64,
}

pub(super) fn check(events: &[Event], result: &mut CheckResult) {
    let mut locks: BTreeMap<String, Vec<Operation>> = BTreeMap::new();
    for operation in operations(events, MODEL) {
        locks.entry(operation.key.clone()).or_default().push(operation);
    }
    for (lock, operations) in locks {
        let mut grants = grants(&operations);
        result.counts.grants +=
            grants.iter().filter(|grant| grant.acked_ns < grant.until_ns).count();
        grants.sort_unstable_by_key(|grant| grant.acked_ns);
        check_fences(&lock, &grants, result);
        check_exclusion(&lock, &grants, result);
        check_writes(&lock, &operations, &grants, result);
        check_refusals(&lock, &operations, &grants, result);
    }
}

fn grants(operations: &[Operation]) -> Vec<Grant> {
    let mut grants: Vec<Grant> = Vec::new();
    for row in operations {
        let argument = |field: &str| u64_field(&row.arguments, field);
        let until_ns = row.invoked_ns + argument("ttl_ms") * 1_000_000;
        match (row.f.as_str(), &row.end) {
            ("acquire", Completion::Ok(at, granted)) => {
                grants.push(Grant {
                    fence: u64_field(granted, "fence"),
                    owner: row.arguments["owner"].as_str().unwrap_or_default().to_owned(),
                    invoked_ns: row.invoked_ns,
                    acked_ns: *at,
                    until_ns,
                    lost_ns: u64::MAX,
                });
            }
            ("renew" | "release", end) => {
                let renewed = grants.iter_mut().find(|grant| grant.fence == argument("fence"));
                let Some(grant) = renewed else { continue };
                grant.lost_ns = grant.lost_ns.min(lost_ns(row));
                if row.f == "release" {
                    // The lock may be free as soon as the release is invoked.
                    grant.until_ns = grant.until_ns.min(row.invoked_ns);
                } else if matches!(end, Completion::Ok(..)) {
                    grant.until_ns = grant.until_ns.max(until_ns);
                }
            }
            _ => {}
        }
    }
    grants
}

/// Returns when a renewal or release showed that the grant had ended; `u64::MAX` if it did not.
fn lost_ns(row: &Operation) -> u64 {
    match &row.end {
        Completion::Ok(at, _) if row.f == "release" => *at,
        Completion::Fail(at, reason) if reason == FENCED => *at,
        Completion::Ok(..) | Completion::Fail(..) | Completion::Unknown => u64::MAX,
    }
}

fn check_fences(lock: &str, grants: &[Grant], result: &mut CheckResult) {
    for (at, grant) in grants.iter().enumerate() {
        let Grant { fence, invoked_ns, .. } = grant;
        if grants[..at].iter().any(|other| other.fence == *fence) {
            result.add_violation(MODEL, lock, format!("the fence {fence} was granted twice"));
        }
        // Compare with the grants that were acknowledged before this one was invoked.
        let before = grants[..at].iter().filter(|other| other.acked_ns < *invoked_ns);
        let highest = before.map(|other| other.fence).max().unwrap_or_default();
        if *fence < highest {
            let message =
                format!("the fence {fence} was granted at {invoked_ns} ns, after {highest}");
            result.add_violation(MODEL, lock, message);
        }
    }
}

fn check_exclusion(lock: &str, grants: &[Grant], result: &mut CheckResult) {
    let mut last: Option<&Grant> = None;
    for grant in grants.iter().filter(|grant| grant.acked_ns < grant.until_ns) {
        if let Some(last) = last.filter(|last| grant.acked_ns < last.until_ns) {
            let (one, other) = (last.fence, grant.fence);
            let ms = (last.until_ns - grant.acked_ns) / 1_000_000;
            let message = format!("fences {one} and {other} were held concurrently for {ms} ms");
            result.add_violation(MODEL, lock, message);
        }
        last = Some(last.filter(|last| last.until_ns > grant.until_ns).unwrap_or(grant));
    }
}

/// Checks that the protected resource never refuses a holder during its grant.
fn check_writes(lock: &str, rows: &[Operation], grants: &[Grant], result: &mut CheckResult) {
    for row in rows.iter().filter(|row| row.f == "write") {
        let (fence, Completion::Fail(at, reason)) = (u64_field(&row.arguments, "fence"), &row.end)
        else {
            continue;
        };
        let in_time = |grant: &&Grant| grant.fence == fence && *at < grant.until_ns;
        if let Some(grant) = grants.iter().find(in_time) {
            let ms = (grant.until_ns - at) / 1_000_000;
            let message =
                format!("the holder of {fence} was refused, {ms} ms before its end: {reason}");
            result.add_violation(MODEL, lock, message);
        }
    }
}

/// Checks the holder that each refusal names. It is certainly wrong if, before the refused request was invoked, that
/// holder had released the lock or been fenced, or a later fence had been granted. An elapsed TTL proves nothing: it
/// counts in lease time, the cluster's own clock, which stops while there is no leader.
fn check_refusals(lock: &str, rows: &[Operation], grants: &[Grant], result: &mut CheckResult) {
    let mut latest_first: Vec<&Grant> = grants.iter().collect();
    latest_first.sort_unstable_by_key(|grant| Reverse(grant.fence));
    let (mut holders, mut next_ns) = (BTreeMap::new(), u64::MAX);
    for grant in latest_first {
        holders.insert(grant.owner.as_str(), (grant.fence, grant.lost_ns.min(next_ns)));
        next_ns = next_ns.min(grant.acked_ns);
    }
    for row in rows.iter().filter(|row| row.f == "acquire") {
        let Completion::Fail(_, reason) = &row.end else { continue };
        // If a grant was never acknowledged, its end is unknown.
        let holder = parse_holder(reason).and_then(|owner| holders.get(owner));
        let Some((fence, lost_ns)) = holder else { continue };
        result.counts.refusals += 1;
        if *lost_ns < row.invoked_ns {
            let at_ns = row.invoked_ns;
            let message =
                format!("refused at {at_ns} ns for {fence}, which had ended at {lost_ns} ns");
            result.add_violation(MODEL, lock, message);
        }
    }
}
