//! Benchmark results and their targets.

use std::fmt;

use serde::{Deserialize, Serialize};

/// All results of a run, in the order in which they were measured.
#[derive(Clone, Debug, Default)]
pub(crate) struct Book {
    pub(crate) figures: Vec<Figure>,
}

impl Book {
    /// Records a result with that of a baseline.
    pub(crate) fn beside(
        &mut self,
        row: u8,
        case: &str,
        unit: &'static str,
        (ours, theirs): (Vec<f64>, Vec<f64>),
        peer: &'static str,
        aim: Aim,
    ) {
        let (case, unit, peer) = (case.to_owned(), unit.to_owned(), peer.to_owned());
        self.write(Figure { row, case, unit, ours, peer, beside: theirs, aim });
    }

    /// Records a result without a baseline.
    pub(crate) fn alone(
        &mut self,
        row: u8,
        case: &str,
        unit: &'static str,
        ours: Vec<f64>,
        aim: Aim,
    ) {
        self.beside(row, case, unit, (ours, Vec::new()), "", aim);
    }

    fn write(&mut self, figure: Figure) {
        println!("{figure}");
        self.figures.push(figure);
    }
}

/// One result for NovaCron, with that of a baseline.
#[derive(Clone, Debug, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct Figure {
    /// The benchmark's number on the results page.
    pub(crate) row: u8,
    /// The case within that benchmark.
    pub(crate) case: String,
    pub(crate) unit: String,
    /// NovaCron's value in each round.
    pub(crate) ours: Vec<f64>,
    /// The baseline's name, such as `etcd`.
    pub(crate) peer: String,
    /// The baseline's value in each round. Empty without a baseline.
    pub(crate) beside: Vec<f64>,
    pub(crate) aim: Aim,
}

/// The target for a result's median.
#[derive(Clone, Copy, Debug, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub(crate) enum Aim {
    /// No target; only reported.
    Told,
    /// At least this multiple of the baseline.
    TimesAtLeast(f64),
    /// At most this multiple of the baseline.
    TimesAtMost(f64),
    /// At least this value.
    AtLeast(f64),
    /// At most this value.
    AtMost(f64),
}

impl fmt::Display for Figure {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{:>2}  {}, {}: {}", self.row, self.case, self.unit, tell(&self.ours))?;
        if !self.beside.is_empty() {
            write!(f, "; {} {}", self.peer, tell(&self.beside))?;
        }
        if let Some(ratio) = self.ratio() {
            write!(f, "; ratio {ratio:.2}")?;
        }
        match self.is_reached() {
            Some(true) => write!(f, " ({}: reached)", self.aim),
            Some(false) => write!(f, " ({}: NOT REACHED)", self.aim),
            None => Ok(()),
        }
    }
}

impl fmt::Display for Aim {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Aim::Told => write!(f, "–"),
            Aim::TimesAtLeast(times) => write!(f, "≥ {times}x"),
            Aim::TimesAtMost(times) => write!(f, "≤ {times}x"),
            Aim::AtLeast(least) => write!(f, "≥ {}", short(*least)),
            Aim::AtMost(most) => write!(f, "≤ {}", short(*most)),
        }
    }
}

/// Formats values as their median and range.
pub(crate) fn tell(figures: &[f64]) -> String {
    match (median(figures), spread(figures)) {
        (Some(median), Some((lowest, highest))) if figures.len() > 1 => {
            format!("{} ({}–{})", short(median), short(lowest), short(highest))
        }
        (Some(median), _) => short(median),
        (None, _) => "–".to_owned(),
    }
}

/// Formats a value with about three significant digits, or without decimals from 100 on.
fn short(figure: f64) -> String {
    match figure.abs() {
        large if large >= 100.0 => format!("{figure:.0}"),
        middling if middling >= 10.0 => format!("{figure:.1}"),
        _ => format!("{figure:.2}"),
    }
}

impl Figure {
    /// Returns the ratio of NovaCron's median to the baseline's. `None` if that is missing or zero.
    pub(crate) fn ratio(&self) -> Option<f64> {
        let beside = median(&self.beside).filter(|beside| *beside != 0.0)?;
        Some(median(&self.ours)? / beside)
    }

    /// Whether the target is met. `None` without a target or a value.
    pub(crate) fn is_reached(&self) -> Option<bool> {
        let (ours, ratio) = (median(&self.ours), self.ratio());
        match self.aim {
            Aim::Told => None,
            Aim::TimesAtLeast(least) => ratio.map(|ratio| ratio >= least),
            Aim::TimesAtMost(most) => ratio.map(|ratio| ratio <= most),
            Aim::AtLeast(least) => ours.map(|ours| ours >= least),
            Aim::AtMost(most) => ours.map(|ours| ours <= most),
        }
    }
}

pub(crate) fn median(figures: &[f64]) -> Option<f64> {
    let mut sorted = figures.to_vec();
    sorted.sort_by(f64::total_cmp);
    let middle = sorted.len() / 2;
    match sorted.len() {
        0 => None,
        even if even.is_multiple_of(2) => Some(f64::midpoint(sorted[middle - 1], sorted[middle])),
        _ => Some(sorted[middle]),
    }
}

/// Returns the minimum and the maximum.
pub(crate) fn spread(figures: &[f64]) -> Option<(f64, f64)> {
    let lowest = figures.iter().copied().min_by(f64::total_cmp)?;
    let highest = figures.iter().copied().max_by(f64::total_cmp)?;
    Some((lowest, highest))
}
