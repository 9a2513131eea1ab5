//! Benchmark results and their targets.

use std::fmt;

use serde::{Deserialize, Serialize};

/// The results of a run, oldest first.
#[derive(Clone, Debug, Default)]
pub(crate) struct Results {
    pub(crate) figures: Vec<Measurement>,
}

impl Results {
    /// Records a result with that of a baseline.
    pub(crate) fn add_with_baseline(
        &mut self,
        row: u8,
        case: &str,
        unit: &'static str,
        (ours, theirs): (Vec<f64>, Vec<f64>),
        baseline_name: &'static str,
        target: Target,
    ) {
        let (case, unit, baseline_name) =
            (case.to_owned(), unit.to_owned(), baseline_name.to_owned());
        self.push(Measurement { row, case, unit, ours, baseline_name, baseline: theirs, target });
    }

    /// Records a result without a baseline.
    pub(crate) fn add(
        &mut self,
        row: u8,
        case: &str,
        unit: &'static str,
        ours: Vec<f64>,
        target: Target,
    ) {
        self.add_with_baseline(row, case, unit, (ours, Vec::new()), "", target);
    }

    fn push(&mut self, figure: Measurement) {
        println!("{figure}");
        self.figures.push(figure);
    }
}

/// One result for NovaCron, with that of a baseline.
#[derive(Clone, Debug, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct Measurement {
    /// The benchmark's number on the results page.
    pub(crate) row: u8,
    /// The case within that benchmark.
    pub(crate) case: String,
    pub(crate) unit: String,
    /// NovaCron's value in each round.
    pub(crate) ours: Vec<f64>,
    /// The baseline's name, such as `etcd`.
    #[serde(rename = "peer")]
    pub(crate) baseline_name: String,
    /// The baseline's value in each round. Empty without a baseline.
    #[serde(rename = "beside")]
    pub(crate) baseline: Vec<f64>,
    #[serde(rename = "aim")]
    pub(crate) target: Target,
}

/// The target for a result's median.
#[derive(Clone, Copy, Debug, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub(crate) enum Target {
    /// No target; only reported.
    #[serde(rename = "told")]
    None,
    /// At least this multiple of the baseline.
    TimesAtLeast(f64),
    /// At most this multiple of the baseline.
    TimesAtMost(f64),
    /// At least this value.
    AtLeast(f64),
    /// At most this value.
    AtMost(f64),
}

impl fmt::Display for Measurement {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{:>2}  {}, {}: {}", self.row, self.case, self.unit, format_values(&self.ours))?;
        if !self.baseline.is_empty() {
            write!(f, "; {} {}", self.baseline_name, format_values(&self.baseline))?;
        }
        if let Some(ratio) = self.ratio() {
            write!(f, "; ratio {ratio:.2}")?;
        }
        match self.is_met() {
            Some(true) => write!(f, " ({}: reached)", self.target),
            Some(false) => write!(f, " ({}: NOT REACHED)", self.target),
            None => Ok(()),
        }
    }
}

impl fmt::Display for Target {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Target::None => write!(f, "–"),
            Target::TimesAtLeast(times) => write!(f, "≥ {times}x"),
            Target::TimesAtMost(times) => write!(f, "≤ {times}x"),
            Target::AtLeast(least) => write!(f, "≥ {}", format_value(*least)),
            Target::AtMost(most) => write!(f, "≤ {}", format_value(*most)),
        }
    }
}

/// Formats values as their median and range.
pub(crate) fn format_values(figures: &[f64]) -> String {
    match (median(figures), min_max(figures)) {
        (Some(median), Some((lowest, highest))) if figures.len() > 1 => {
            format!("{} ({}–{})", format_value(median), format_value(lowest), format_value(highest))
        }
        (Some(median), _) => format_value(median),
        (None, _) => "–".to_owned(),
    }
}

/// Formats a value with about three significant digits, or without decimals from 100 on.
fn format_value(figure: f64) -> String {
    match figure.abs() {
        large if large >= 100.0 => format!("{figure:.0}"),
        medium if medium >= 10.0 => format!("{figure:.1}"),
        _ => format!("{figure:.2}"),
    }
}

impl Measurement {
    /// Returns the ratio of NovaCron's median to the baseline's. `None` if that is missing or zero.
    pub(crate) fn ratio(&self) -> Option<f64> {
        let baseline = median(&self.baseline).filter(|baseline| *baseline != 0.0)?;
        Some(median(&self.ours)? / baseline)
    }

    /// Whether the target is met. `None` without a target or a value.
    pub(crate) fn is_met(&self) -> Option<bool> {
        let (ours, ratio) = (median(&self.ours), self.ratio());
        match self.target {
            Target::None => None,
            Target::TimesAtLeast(least) => ratio.map(|ratio| ratio >= least),
            Target::TimesAtMost(most) => ratio.map(|ratio| ratio <= most),
            Target::AtLeast(least) => ours.map(|ours| ours >= least),
            Target::AtMost(most) => ours.map(|ours| ours <= most),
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
pub(crate) fn min_max(figures: &[f64]) -> Option<(f64, f64)> {
    let lowest = figures.iter().copied().min_by(f64::total_cmp)?;
    let highest = figures.iter().copied().max_by(f64::total_cmp)?;
    Some((lowest, highest))
}
