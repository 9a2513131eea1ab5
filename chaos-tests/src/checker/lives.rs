//! Checks VM lifecycles: each acknowledged request took effect once and on one VM, and each VM's final state matches
//! the last request.

use std::collections::BTreeMap;

use super::{Judgement, registers::judge_repeats};
use crate::{
    history::{End, Event, Operation, operations},
    workload::lives::MODEL,
};

/// A VM's expected state, as far as its client knows.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Must {
    Be {
        /// `None` after an indeterminate start or stop.
        running: Option<bool>,
    },
    NotBe,
    /// It may or may not exist.
    Either,
}

pub(super) fn judge(events: &[Event], judgement: &mut Judgement) {
    let mut lives: BTreeMap<String, Vec<Operation>> = BTreeMap::new();
    for row in operations(events, MODEL) {
        lives.entry(row.key.clone()).or_default().push(row);
    }
    for (name, life) in &lives {
        judge_repeats(MODEL, name, life, judgement);
        judge_life(name, life, judgement);
    }
}

fn judge_life(name: &str, life: &[Operation], judgement: &mut Judgement) {
    let mut must = Must::NotBe;
    let mut id: Option<&str> = None;
    for row in life {
        if let End::Ok(_, answer) = &row.end
            && let Some(told) = answer["id"].as_str()
        {
            let known = *id.get_or_insert(told);
            if known != told {
                let what = format!("{} returned the id {told}, expected {known}", row.f);
                judgement.complain(MODEL, name, what);
            }
        }
        must = match (row.f.as_str(), &row.end) {
            ("found", End::Ok(_, found)) => {
                let phase = found["phase"].as_str();
                let is_known = !matches!(must, Must::Either | Must::Be { running: None });
                judgement.compared.lives += usize::from(is_known);
                if !fits(must, phase) {
                    let phase = phase.unwrap_or("missing");
                    let what = format!("at the end it is {phase}, expected {must:?}");
                    judgement.complain(MODEL, name, what);
                }
                must
            }
            ("create", End::Ok(..)) => Must::Be { running: row.asked["runs"].as_bool() },
            ("start", End::Ok(..)) => Must::Be { running: Some(true) },
            ("stop", End::Ok(..)) => Must::Be { running: Some(false) },
            ("delete", End::Ok(..)) => Must::NotBe,
            ("start" | "stop", End::Unknown) => Must::Be { running: None },
            ("create" | "delete", End::Unknown) => Must::Either,
            ("start" | "stop" | "migrate" | "delete", End::Fail(_, why))
                if why == "NOT_FOUND" && matches!(must, Must::Be { .. }) =>
            {
                let what = format!("{} did not find it, although it was created", row.f);
                judgement.complain(MODEL, name, what);
                must
            }
            // A failed request changes nothing.
            _ => must,
        };
    }
}

fn fits(must: Must, phase: Option<&str>) -> bool {
    match (must, phase) {
        (Must::Be { running: None }, Some(_)) | (Must::NotBe, None) | (Must::Either, _) => true,
        // A guest that crashed often may still be in its restart backoff.
        (Must::Be { running: Some(true) }, Some(phase)) => {
            matches!(phase, "running" | "restarting")
        }
        (Must::Be { running: Some(false) }, Some(phase)) => phase == "stopped",
        (Must::Be { .. }, None) | (Must::NotBe, Some(_)) => false,
    }
}
