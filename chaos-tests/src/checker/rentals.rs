//! Checks rented machines. Once the cluster has converged, exactly one is billed for each VM and no others. No order,
//! the request for one machine, ever got two.

use std::collections::BTreeMap;

use serde_json::Value;

use super::CheckResult;
use crate::{
    history::{Completion, Event, Operation, operations},
    workload::rentals::MODEL,
};

pub(super) fn check(events: &[Event], result: &mut CheckResult) {
    let rows = operations(events, MODEL);
    for (index, row) in rows.iter().enumerate() {
        match (row.f.as_str(), &row.end) {
            (_, Completion::Unknown) => result.undecided.push(row.key.clone()),
            ("billed", Completion::Ok(_, billed)) => {
                check_billing(&existing_vms(&rows[..index]), billed, result)
            }
            ("doubled", Completion::Ok(_, doubled)) if doubled.as_u64() != Some(0) => {
                let message = format!("machines rented for orders that had one: {doubled}");
                result.add_violation(MODEL, &row.key, message);
            }
            (_, Completion::Ok(..) | Completion::Fail(..)) => {}
        }
    }
}

/// Returns the names, by id, of the VMs that exist after these operations.
pub(crate) fn existing_vms(rows: &[Operation]) -> BTreeMap<String, String> {
    let mut existing_vms = BTreeMap::new();
    for row in rows {
        let Completion::Ok(_, response) = &row.end else { continue };
        match row.f.as_str() {
            "create" => {
                let id = response["id"].as_str().unwrap_or_default();
                existing_vms.insert(id.to_owned(), row.key.clone());
            }
            "delete" => existing_vms.retain(|_, name| *name != row.key),
            _ => {}
        }
    }
    existing_vms
}

fn check_billing(
    existing_vms: &BTreeMap<String, String>,
    billed: &Value,
    result: &mut CheckResult,
) {
    let mut machines: BTreeMap<&str, usize> = BTreeMap::new();
    for vm in billed.as_array().into_iter().flatten().filter_map(Value::as_str) {
        *machines.entry(vm).or_default() += 1;
    }
    for (id, name) in existing_vms {
        let count = machines.remove(id.as_str()).unwrap_or_default();
        if count != 1 {
            result.add_violation(
                MODEL,
                name,
                format!("machines billed for this VM: {count}, not 1"),
            );
        }
    }
    for (id, count) in machines {
        let message = format!("machines billed for this missing VM: {count}");
        result.add_violation(MODEL, id, message);
    }
}
