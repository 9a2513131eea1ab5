//! Soak tests: a resumable series of runs, each with its own cluster, whose results are added up.

use std::{fmt, io, path::Path};

use serde::{Deserialize, Serialize};

use crate::summary::Summary;

/// The file with a soak test's results.
const FILE: &str = "soak.json";

/// The result of one run.
#[derive(Clone, Debug, Serialize, Deserialize)]
struct Segment {
    seed: u64,
    nodes: usize,
    #[serde(rename = "storm_s")]
    fault_time_s: u64,
    done: usize,
    refused: usize,
    unknown: usize,
    #[serde(rename = "strikes")]
    injections: usize,
    proven: usize,
    keys: usize,
    violations: usize,
    undecided: usize,
    invalid: usize,
    availability_percent: f64,
    recovery_p50_ms: u64,
    recovery_max_ms: u64,
    elections: u64,
}

/// The results of a soak test so far.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub struct Soak {
    segments: Vec<Segment>,
}

impl Soak {
    /// Loads the results from a directory; empty if there are none.
    ///
    /// # Errors
    /// If the file cannot be read.
    pub fn load(directory: &Path) -> io::Result<Soak> {
        match std::fs::read(directory.join(FILE)) {
            Ok(bytes) => Ok(serde_json::from_slice(&bytes)?),
            Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(Soak::default()),
            Err(error) => Err(error),
        }
    }

    /// Adds a run and saves the results.
    ///
    /// # Errors
    /// If the file cannot be written.
    pub fn add(&mut self, summary: &Summary, directory: &Path) -> io::Result<()> {
        let (faults, outside) = (summary.in_faults, summary.outside_faults);
        self.segments.push(Segment {
            seed: summary.seed,
            nodes: summary.nodes,
            fault_time_s: summary.fault_time_s,
            done: faults.ok + outside.ok,
            refused: faults.fail + outside.fail,
            unknown: faults.unknown + outside.unknown,
            injections: summary.injections.len(),
            proven: summary.injections.iter().filter(|fault| fault.evidence.is_some()).count(),
            keys: summary.checked.keys,
            violations: summary.violations.len(),
            undecided: summary.undecided.len(),
            invalid: summary.inconclusive.len(),
            availability_percent: summary.availability_percent,
            recovery_p50_ms: summary.recovery_p50_ms,
            recovery_max_ms: summary.recovery_max_ms,
            elections: summary.elections,
        });
        std::fs::create_dir_all(directory)?;
        // Replace the file atomically, so that an interruption loses no earlier results.
        let new = directory.join(format!("{FILE}.new"));
        std::fs::write(&new, serde_json::to_vec_pretty(self)?)?;
        std::fs::rename(new, directory.join(FILE))
    }

    /// Returns the total time under faults, seconds.
    #[must_use]
    pub fn fault_time_s(&self) -> u64 {
        self.segments.iter().map(|segment| segment.fault_time_s).sum()
    }
}

impl fmt::Display for Soak {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        const TITLES: [&str; 11] = [
            "seconds",
            "done",
            "refused",
            "unknown",
            "strikes",
            "proven",
            "registers",
            "p50 ms",
            "max ms",
            "elections",
            "available",
        ];
        write!(f, "{:<22}", "seed")?;
        for title in TITLES {
            write!(f, "{title:>10}")?;
        }
        writeln!(f, "  violations, undecided, doubts")?;
        for segment in &self.segments {
            let Segment { seed, fault_time_s, done, refused, unknown, injections, proven, .. } =
                segment;
            let Segment { keys, recovery_p50_ms, recovery_max_ms, elections, .. } = segment;
            let Segment { availability_percent, violations, undecided, invalid, .. } = segment;
            write!(
                f,
                "{seed:<22}{fault_time_s:>10}{done:>10}{refused:>10}{unknown:>10}{injections:>10}{proven:>10}"
            )?;
            write!(f, "{keys:>10}{recovery_p50_ms:>10}{recovery_max_ms:>10}{elections:>10}")?;
            writeln!(f, "{availability_percent:>8.1} %  {violations}, {undecided}, {invalid}")?;
        }
        let sum = |part: fn(&Segment) -> usize| self.segments.iter().map(part).sum::<usize>();
        let (seconds, runs) = (self.fault_time_s(), self.segments.len());
        write!(
            f,
            "{seconds} s in {runs} runs: {} operations done, {} faults, violations {}, undecided {}",
            sum(|segment| segment.done),
            sum(|segment| segment.injections),
            sum(|segment| segment.violations),
            sum(|segment| segment.undecided),
        )
    }
}
