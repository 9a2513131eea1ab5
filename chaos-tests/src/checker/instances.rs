//! Checks the hosts' execution records: no VM runs twice at a time or without a request; no host acts under a lower
//! fence (fencing token) than it has seen; and at the end, exactly the VMs reported as running do run.

use std::collections::{BTreeMap, BTreeSet};

use lab::{Execution, ExecutionRecord};
use serde::{Deserialize, Serialize};
use serde_json::Value;

use super::CheckResult;
use crate::{
    history::{Completion, Event, operations},
    workload::lifecycles,
};

pub(crate) const MODEL: &str = "body";

/// One host's records of one VM.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub(crate) struct Instance {
    host: String,
    executions: Vec<Execution>,
    /// The fences of the driver's calls, in order. `None` for a QEMU guest, whose fences are not recorded.
    fences: Option<Vec<u64>>,
}

impl Instance {
    /// Splits a record into the VM's id and the rest.
    pub(crate) fn from_record(record: ExecutionRecord) -> (String, Instance) {
        let ExecutionRecord { host, vm, executions, fences } = record;
        (vm, Instance { host, executions, fences })
    }
}

pub(super) fn check(events: &[Event], result: &mut CheckResult) {
    let mut instances: Vec<(String, Instance)> = Vec::new();
    for row in operations(events, MODEL) {
        let Completion::Ok(_, record) = row.end else { continue };
        match serde_json::from_value(record) {
            Ok(instance) => instances.push((row.key, instance)),
            Err(error) => result.add_violation(MODEL, &row.key, format!("corrupt record: {error}")),
        }
    }
    if instances.is_empty() {
        // The history has no host records.
        return;
    }
    let running_hosts = check_instances(&instances, result);
    let real = instances.iter().filter(|(_, instance)| instance.fences.is_none());
    let real: BTreeSet<&str> = real.map(|(vm, _)| &**vm).collect();
    for row in operations(events, lifecycles::MODEL) {
        if let (true, Completion::Ok(_, found)) = (row.f == "found", &row.end) {
            check_final_state(&row.key, found, &running_hosts, result);
            let is_real = found["id"].as_str().is_some_and(|vm| real.contains(vm));
            result.counts.real_lifecycles += usize::from(is_real);
        }
    }
}

/// Checks that at the end a running VM runs on exactly one host, and any other VM on none.
fn check_final_state(
    name: &str,
    found: &Value,
    running_hosts: &BTreeMap<&str, usize>,
    result: &mut CheckResult,
) {
    let Some(vm) = found["id"].as_str() else { return };
    let hosts = running_hosts.get(vm).copied().unwrap_or_default();
    let phase = found["phase"].as_str().unwrap_or_default();
    let expected = usize::from(phase == "running");
    if hosts != expected {
        let message = format!("it is {phase} at the end, but {hosts} hosts execute it");
        result.add_violation(MODEL, name, message);
    }
}

/// Checks the hosts' records. Returns on how many hosts each VM still runs.
pub(crate) fn check_instances<'a>(
    instances: &'a [(String, Instance)],
    result: &mut CheckResult,
) -> BTreeMap<&'a str, usize> {
    let mut vms: BTreeMap<&str, Vec<&Instance>> = BTreeMap::new();
    for (vm, instance) in instances {
        vms.entry(vm).or_default().push(instance);
    }
    let mut running_hosts = BTreeMap::new();
    for (vm, instances) in vms {
        for instance in &instances {
            check_instance(vm, instance, result);
        }
        let all = instances
            .iter()
            .flat_map(|instance| instance.executions.iter().map(|it| (it, &*instance.host)));
        let mut all: Vec<(&Execution, &str)> = all.collect();
        all.sort_by_key(|(it, _)| it.begun_ns);
        check_overlaps(vm, &all, result);
        check_fence_order(vm, &all, result);
        result.counts.run_intervals += all.len();
        if instances.iter().any(|instance| instance.fences.is_none()) {
            result.counts.real_run_intervals += all.len();
        }
        let hosts: BTreeSet<&str> = all.iter().map(|(_, host)| *host).collect();
        result.counts.multi_host_vms += usize::from(hosts.len() > 1);
        running_hosts.insert(vm, all.iter().filter(|(it, _)| it.ended_ns.is_none()).count());
    }
    running_hosts
}

fn check_instance(vm: &str, instance: &Instance, result: &mut CheckResult) {
    let (host, Some(fences)) = (&instance.host, &instance.fences) else { return };
    for pair in fences.windows(2) {
        if let [before, after] = pair
            && after < before
        {
            let message = format!("{host} acted under fence {after} after it had seen {before}");
            result.add_violation(MODEL, vm, message);
        }
    }
    for execution in instance.executions.iter().filter(|it| it.fence.is_none()) {
        let message = format!("{host} executed it at {} ns without a request", execution.begun_ns);
        result.add_violation(MODEL, vm, message);
    }
}

/// Checks that no two executions overlap. `all` is sorted by start time.
fn check_overlaps(vm: &str, all: &[(&Execution, &str)], result: &mut CheckResult) {
    let mut reported: BTreeSet<(&str, &str)> = BTreeSet::new();
    for (at, (one, host)) in all.iter().enumerate() {
        let end = one.ended_ns.unwrap_or(u64::MAX);
        let later = all.iter().skip(at + 1).take_while(|(other, _)| other.begun_ns < end);
        for (other, other_host) in later {
            // An execution of zero length overlaps nothing.
            let overlap_ns = end.min(other.ended_ns.unwrap_or(u64::MAX)) - other.begun_ns;
            if overlap_ns > 0 && reported.insert((*host, *other_host)) {
                let message = format!(
                    "{host} and {other_host} executed it concurrently, from {} ns on",
                    other.begun_ns
                );
                result.add_violation(MODEL, vm, message);
            }
        }
    }
}

/// Checks that a VM's fence does not decrease when it moves to another host.
fn check_fence_order(vm: &str, all: &[(&Execution, &str)], result: &mut CheckResult) {
    for pair in all.windows(2) {
        let [(before, from), (after, to)] = pair else { continue };
        if from != to && after.fence < before.fence && after.fence.is_some() {
            let message = format!(
                "{to} executed it under fence {:?} after {from} had under {:?}",
                after.fence, before.fence
            );
            result.add_violation(MODEL, vm, message);
        }
    }
}
