//! Checks rented machines: at rest, exactly one is billed for each VM and no others. No order ever had two machines.

use std::collections::BTreeMap;

use serde_json::Value;

use super::Judgement;
use crate::{
    history::{End, Event, Operation, operations},
    workload::rentals::MODEL,
};

pub(super) fn judge(events: &[Event], judgement: &mut Judgement) {
    let rows = operations(events, MODEL);
    for (index, row) in rows.iter().enumerate() {
        match (row.f.as_str(), &row.end) {
            (_, End::Unknown) => judgement.undecided.push(row.key.clone()),
            ("billed", End::Ok(_, billed)) => compare(&there(&rows[..index]), billed, judgement),
            ("doubled", End::Ok(_, doubled)) if doubled.as_u64() != Some(0) => {
                let what = format!("machines rented for orders that had one: {doubled}");
                judgement.complain(MODEL, &row.key, what);
            }
            (_, End::Ok(..) | End::Fail(..)) => {}
        }
    }
}

/// Returns the names, by id, of the VMs that exist after these operations.
pub(crate) fn there(rows: &[Operation]) -> BTreeMap<String, String> {
    let mut there = BTreeMap::new();
    for row in rows {
        let End::Ok(_, answer) = &row.end else { continue };
        match row.f.as_str() {
            "create" => {
                let id = answer["id"].as_str().unwrap_or_default();
                there.insert(id.to_owned(), row.key.clone());
            }
            "delete" => there.retain(|_, name| *name != row.key),
            _ => {}
        }
    }
    there
}

fn compare(there: &BTreeMap<String, String>, billed: &Value, judgement: &mut Judgement) {
    let mut machines: BTreeMap<&str, usize> = BTreeMap::new();
    for vm in billed.as_array().into_iter().flatten().filter_map(Value::as_str) {
        *machines.entry(vm).or_default() += 1;
    }
    for (id, name) in there {
        let count = machines.remove(id.as_str()).unwrap_or_default();
        if count != 1 {
            judgement.complain(MODEL, name, format!("machines billed for this VM: {count}, not 1"));
        }
    }
    for (id, count) in machines {
        let what = format!("machines billed for this missing VM: {count}");
        judgement.complain(MODEL, id, what);
    }
}
