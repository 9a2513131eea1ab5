//! Statistics of the migration trials: which fault hit which step, and how the migrations ended.

use std::{collections::BTreeMap, fmt};

use crate::strike::Fault;

/// The steps that a fault can hit, in the order of a migration.
const PLACES: [&str; 8] =
    ["reserve", "prepare", "copy", "switch", "validate", "retire", "after", "missed"];

/// The failures that must never happen.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Loss {
    /// The guest is lost.
    Lost,
    /// The guest ran twice at one time.
    Doubled,
    /// The migration does not end.
    Stuck,
    /// The guest's kernel found its memory corrupt, or runs while its processes hang. Without KVM, QEMU sometimes
    /// misses a guest's writes during the copy, even under plain `virsh migrate`. So this is reported, but fails the
    /// test only if it is frequent. See [`crate::traveller::Traveller::damage`].
    Damaged,
}

#[derive(Default)]
pub struct Tally {
    hits: BTreeMap<(String, &'static str), usize>,
    /// The number of migrations by final status.
    ended: BTreeMap<String, usize>,
    losses: Vec<(Loss, String)>,
}

impl Tally {
    /// Records a fault at a step; `None` if the migration had ended. A fault without a target counts as missed.
    pub fn note_hit(&mut self, fault: Fault, step: Option<&str>, hit: bool) {
        let step = step.and_then(|step| PLACES.into_iter().find(|place| *place == step));
        let place = if hit { step.unwrap_or("after") } else { "missed" };
        *self.hits.entry((fault.to_string(), place)).or_default() += 1;
    }

    pub fn note_end(&mut self, status: &str) {
        *self.ended.entry(status.to_owned()).or_default() += 1;
    }

    pub fn note_loss(&mut self, loss: Loss, what: String) {
        self.losses.push((loss, what));
    }

    /// Returns the failures that are NovaCron's fault. Corrupt guests count too if there are more than QEMU explains,
    /// since a switch to an incomplete copy looks the same.
    pub fn failures(&self) -> Vec<&(Loss, String)> {
        let trials: usize = self.hits.values().sum();
        let blamed = self.losses.iter().filter(|(loss, _)| *loss == Loss::Damaged).count();
        let too_often = blamed > 1 + trials / 5;
        self.losses.iter().filter(|(loss, _)| too_often || *loss != Loss::Damaged).collect()
    }
}

impl fmt::Display for Tally {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{:<26}", "fault")?;
        for place in PLACES {
            write!(f, "{place:>10}")?;
        }
        writeln!(f)?;
        let mut faults: Vec<&String> = self.hits.keys().map(|(fault, _)| fault).collect();
        faults.dedup();
        for fault in faults {
            write!(f, "{fault:<26}")?;
            for place in PLACES {
                match self.hits.get(&(fault.clone(), place)) {
                    Some(count) => write!(f, "{count:>10}")?,
                    None => write!(f, "{:>10}", "-")?,
                }
            }
            writeln!(f)?;
        }
        let count = |loss| self.losses.iter().filter(|(of, _)| *of == loss).count();
        let trials: usize = self.hits.values().sum();
        write!(f, "migrations {trials}, ended {:?}", self.ended)?;
        let (lost, doubled) = (count(Loss::Lost), count(Loss::Doubled));
        write!(f, ", lost {lost}, doubled {doubled}, stuck {}", count(Loss::Stuck))?;
        write!(f, "; damaged by QEMU {}", count(Loss::Damaged))
    }
}
