//! Counts injected faults by kind of operation, driver call and fault, so that tests can check their coverage.

use std::{
    collections::{BTreeMap, BTreeSet},
    sync::Mutex,
};

/// How often an operation ended correctly despite a fault, by kind, call and fault.
#[derive(Default)]
pub struct FaultTally(Mutex<BTreeMap<(&'static str, String, String), u32>>);

impl FaultTally {
    /// Records that an operation ended correctly with this fault in this call.
    pub fn record(&self, kind: &'static str, call: String, label: &str) {
        *self.0.lock().unwrap().entry((kind, call, label.to_owned())).or_default() += 1;
    }

    /// The calls of a kind that got this fault.
    pub fn injected_calls(&self, kind: &str, label: &str) -> BTreeSet<String> {
        let hits = self.0.lock().unwrap();
        let injected_calls =
            hits.keys().filter(|(of, _, other_label)| *of == kind && other_label == label);
        injected_calls.map(|(_, call, _)| call.clone()).collect()
    }

    /// The kinds that have at least one entry.
    pub fn kinds(&self) -> BTreeSet<&'static str> {
        self.0.lock().unwrap().keys().map(|(kind, ..)| *kind).collect()
    }

    pub fn table(&self) -> String {
        let hits = self.0.lock().unwrap();
        let labels: BTreeSet<&String> = hits.keys().map(|(_, _, label)| label).collect();
        let rows: BTreeSet<(&str, &String)> =
            hits.keys().map(|(kind, call, _)| (*kind, call)).collect();
        let mut text = format!("{:15} {:11}", "KIND", "CALL");
        for label in &labels {
            text += &format!(" {label:>22}");
        }
        for (kind, call) in rows {
            text += &format!("\n{kind:15} {call:11}");
            for label in &labels {
                let count = hits.get(&(kind, call.clone(), (*label).clone())).copied();
                text += &format!(" {:>22}", count.map_or("-".to_owned(), |n| n.to_string()));
            }
        }
        text
    }
}
