//! Reads the lines of a file, and renders a Markdown table for each kind of score.

pub mod balance;
mod forecasts;
mod groups;
mod pack;
mod plan;
mod sizes;

use serde::Deserialize;
use serde_json::Value;

/// The steps of ten minutes in an hour, a day and a week.
const HOUR: usize = 6;
const DAY: usize = 24 * HOUR;
const WEEK: usize = 7 * DAY;

/// Measurements in steps of ten minutes, oldest first. `None` is a gap.
#[derive(Deserialize)]
struct Series {
    kind: Kind,
    vcpus: Option<u32>,
    gib: Option<f32>,
    mean: Vec<Option<f32>>,
    peak: Vec<Option<f32>>,
}

#[derive(Clone, Copy, PartialEq, Deserialize)]
#[serde(rename_all = "snake_case")]
enum Kind {
    Vm,
    Load,
}

/// Returns the scores for the lines of a file, or the first line that is invalid.
pub fn of(bytes: &[u8]) -> Result<String, String> {
    let (text, _, has_errors) = encoding_rs::UTF_8.decode(bytes);
    if has_errors {
        return Err("the file is not UTF-8 text; save it as UTF-8".to_owned());
    }

    let (mut all, mut packings, mut plans) = (Vec::new(), Vec::new(), Vec::new());
    let lines = (1..).zip(text.lines());
    for (number, line) in lines.filter(|(_, line)| !line.trim().is_empty()) {
        let read = parse::<Value>(line).and_then(|case| {
            if case["hosts"].is_array() {
                packings.push(pack::row(parse(line)?)?);
            } else if case["apps"].is_array() {
                plans.push(plan::row(&parse(line)?)?);
            } else {
                all.push(read_series(line)?);
            }
            Ok(())
        });
        read.map_err(|error| format!("line {number}: {error}"))?;
    }
    let of_kind = |kind| all.iter().filter(|it| it.kind == kind).collect::<Vec<_>>();
    let tables = [
        forecasts::table("VMs", &of_kind(Kind::Vm)),
        forecasts::table("loads", &of_kind(Kind::Load)),
        sizes::table(&of_kind(Kind::Vm)),
        groups::table(&of_kind(Kind::Load)),
        balance::table(&all),
        table(pack::HEADER, packings),
        table(plan::HEADER, plans),
    ];
    let tables: Vec<String> = tables.into_iter().flatten().collect();
    if tables.is_empty() {
        return Err("it has nothing to score; a series needs more than 8 days".to_owned());
    }
    Ok(tables.join("\n"))
}

fn parse<T: serde::de::DeserializeOwned>(line: &str) -> Result<T, String> {
    serde_json::from_str(line).map_err(|error| error.to_string().replace(" at line 1", " at"))
}

fn read_series(line: &str) -> Result<Series, String> {
    let series: Series = parse(line)?;
    if series.mean.len() != series.peak.len() {
        return Err("`mean` and `peak` must have the same length".to_owned());
    }
    Ok(series)
}

/// Renders a table whose rows have their cells between ` | `. `None` without rows.
fn table(header: &str, rows: Vec<String>) -> Option<String> {
    let rule = "---:|".repeat(header.matches(" | ").count());
    let rows: String = rows.iter().map(|row| format!("| {row} |\n")).collect();
    (!rows.is_empty()).then(|| format!("| {header} |\n|---|{rule}\n{rows}"))
}

fn mean(values: impl IntoIterator<Item = f32>) -> Option<f32> {
    let (sum, count) = values.into_iter().fold((0.0, 0.0), |(sum, n), it| (sum + it, n + 1.0));
    (count > 0.0).then(|| sum / count)
}

/// Returns the least value that `percent` of all values do not exceed.
fn percentile(values: impl IntoIterator<Item = f32>, percent: usize) -> f32 {
    let mut sorted: Vec<f32> = values.into_iter().collect();
    sorted.sort_by(f32::total_cmp);
    sorted.get((sorted.len() * percent).div_ceil(100).saturating_sub(1)).copied().unwrap_or(0.0)
}

fn known(values: &[Option<f32>]) -> impl Iterator<Item = f32> + Clone {
    values.iter().flatten().copied()
}

#[expect(clippy::cast_possible_truncation, clippy::cast_sign_loss, reason = "the cast saturates")]
fn micros(amount: f64) -> u64 {
    (amount * 1e6).round() as u64
}

/// Formats by how many percent a cost is above a bound.
fn above(cost: u64, bound: Option<u64>) -> String {
    let percent = |bound: u64| format!("{:.2} %", 100.0 * (cost as f64 / bound as f64 - 1.0));
    bound.filter(|bound| *bound > 0).map_or_else(|| "-".to_owned(), percent)
}
