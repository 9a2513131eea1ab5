//! Statistics of the migration trials: which fault hit which step, and how the migrations ended.

use std::{collections::BTreeMap, fmt};

use crate::compute::migration_cases::Fault;

/// The steps that a fault can hit, in the order of a migration. `after`: the migration had ended. `missed`: the fault
/// had no target.
const STEPS: [&str; 8] =
    ["reserve", "prepare", "copy", "switch", "validate", "retire", "after", "missed"];

/// The failures that must never happen.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Failure {
    /// The guest is lost.
    Lost,
    /// The guest ran twice at one time.
    Duplicated,
    /// The migration does not end.
    Stuck,
    /// The guest's kernel found its memory corrupt, or runs while its processes hang. Without KVM, QEMU sometimes
    /// misses a guest's writes during the copy, even under plain `virsh migrate`. So this is reported, but fails the
    /// test only if it is frequent. See [`crate::ticking_guest::TickingGuest::diagnose`].
    Corrupted,
}

#[derive(Default)]
pub struct Tally {
    hits: BTreeMap<(String, &'static str), usize>,
    /// The number of migrations by final status.
    final_statuses: BTreeMap<String, usize>,
    recorded: Vec<(Failure, String)>,
}

impl Tally {
    /// Records a fault at a step; `None` if the migration had ended. A fault without a target counts as missed.
    pub fn record_hit(&mut self, fault: Fault, step: Option<&str>, hit: bool) {
        let step = step.and_then(|step| STEPS.into_iter().find(|place| *place == step));
        let place = if hit { step.unwrap_or("after") } else { "missed" };
        *self.hits.entry((fault.to_string(), place)).or_default() += 1;
    }

    pub fn record_end(&mut self, status: &str) {
        *self.final_statuses.entry(status.to_owned()).or_default() += 1;
    }

    pub fn record_failure(&mut self, failure: Failure, what: String) {
        self.recorded.push((failure, what));
    }

    /// Returns the failures that are NovaCron's fault. Corrupt guests count too if there are more than QEMU explains,
    /// since a switch to an incomplete copy looks the same.
    pub fn failures(&self) -> Vec<&(Failure, String)> {
        let trials: usize = self.hits.values().sum();
        let corrupted =
            self.recorded.iter().filter(|(failure, _)| *failure == Failure::Corrupted).count();
        // QEMU is blamed for one corrupt guest, and one more for every five trials.
        let too_often = corrupted > 1 + trials / 5;
        self.recorded
            .iter()
            .filter(|(failure, _)| too_often || *failure != Failure::Corrupted)
            .collect()
    }
}

impl fmt::Display for Tally {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{:<26}", "fault")?;
        for place in STEPS {
            write!(f, "{place:>10}")?;
        }
        writeln!(f)?;
        let mut faults: Vec<&String> = self.hits.keys().map(|(fault, _)| fault).collect();
        faults.dedup();
        for fault in faults {
            write!(f, "{fault:<26}")?;
            for place in STEPS {
                match self.hits.get(&(fault.clone(), place)) {
                    Some(count) => write!(f, "{count:>10}")?,
                    None => write!(f, "{:>10}", "-")?,
                }
            }
            writeln!(f)?;
        }
        let count = |failure| self.recorded.iter().filter(|(of, _)| *of == failure).count();
        let trials: usize = self.hits.values().sum();
        write!(f, "migrations {trials}, ended {:?}", self.final_statuses)?;
        let (lost, doubled) = (count(Failure::Lost), count(Failure::Duplicated));
        write!(f, ", lost {lost}, doubled {doubled}, stuck {}", count(Failure::Stuck))?;
        write!(f, "; damaged by QEMU {}", count(Failure::Corrupted))
    }
}
