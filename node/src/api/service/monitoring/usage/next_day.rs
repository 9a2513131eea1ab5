//! Turns the samples of a VM or host into its forecast for the next day.

use actors::Allocated;
use planner::forecast::{self, DAY, HOUR, Point, STEP_S};
use proto::v1;

use super::{saturating_u32, selection::RESOURCES};

/// A shorter history says too little about the daily pattern.
const STEPS_MIN: usize = 3 * DAY;
const HORIZON_HOURS: [u32; 3] = [1, 4, 24];

/// Forecasts from samples of ten minutes. `size` is what the VM or host has.
pub(super) fn forecast(series: v1::Series, size: Allocated) -> v1::Forecast {
    let from = series.until - series.until % STEP_S;
    let [cpus, memory, _, network] = RESOURCES;
    let limits = [(cpus, size.cpus), (memory, size.memory_bytes), (network, 0.0)];
    let resources = limits.map(|((name, amount), limit)| {
        let history = forecast::history(series.samples.iter().map(|it| (it.at, amount(it))), from);
        v1::ResourceForecast { resource: name.to_owned(), limit, ..resource(&history, from) }
    });
    let [cpus, ..] = &resources;
    let (unavailable, available_at) = match series.samples.first() {
        _ if !cpus.points.is_empty() => ("", 0),
        Some(first) if first.at + seconds(STEPS_MIN) > from => {
            ("it takes three days of measurements", first.at + seconds(STEPS_MIN))
        }
        Some(_) => ("too little was measured in the last 24 hours", 0),
        None => ("it takes three days of measurements on the cluster's own hosts", 0),
    };
    v1::Forecast {
        step_seconds: saturating_u32(STEP_S),
        from,
        quiet_hour: quiet_hour(&cpus.points).unwrap_or(0),
        resources: resources.into(),
        unavailable: unavailable.to_owned(),
        available_at,
        silent: series.silent,
    }
}

fn resource(history: &[Option<f32>], from_s: u64) -> v1::ResourceForecast {
    let (before, last_day) = history.split_at(history.len().saturating_sub(DAY));
    let last_day_s = from_s - seconds(last_day.len());
    let (points, yesterday) = (points(history, from_s), points(before, last_day_s));
    let measured = times(last_day_s)
        .zip(last_day)
        .map(|(at, value)| Some(v1::MeasuredPoint { at, value: (*value)? }));
    let compared = measured.clone().zip(&yesterday).filter_map(|(measured, point)| {
        measured.map(|measured| (measured, measured.value - point.high))
    });
    // The means of a constant value differ by rounding errors.
    let misses = compared.clone().filter(|(measured, excess)| *excess > measured.value * 1e-4);
    let count = compared.count() as u64;
    let held_percent = (100 * (count - misses.clone().count() as u64)).checked_div(count);
    v1::ResourceForecast {
        held_percent: held_percent.map(saturating_u32),
        worst_miss: misses.max_by(|one, other| one.1.total_cmp(&other.1)).map(|(miss, _)| miss),
        measured: measured.flatten().collect(),
        horizons: HORIZON_HOURS.into_iter().filter_map(|hours| horizon(&points, hours)).collect(),
        points,
        yesterday,
        ..Default::default()
    }
}

fn points(history: &[Option<f32>], from_s: u64) -> Vec<v1::ForecastPoint> {
    let points = if history.len() < STEPS_MIN { None } else { forecast::forecast(history) };
    times(from_s).zip(points.unwrap_or_default()).map(|(at, it)| point(at, it)).collect()
}

pub(super) fn point(at: u64, Point { low, expected, high }: Point) -> v1::ForecastPoint {
    v1::ForecastPoint { at, low, expected, high }
}

fn horizon(points: &[v1::ForecastPoint], hours: u32) -> Option<v1::ForecastHorizon> {
    let within = points.iter().take(hours as usize * HOUR);
    let expected = within.clone().map(|point| point.expected).reduce(f32::max)?;
    let high = within.map(|point| point.high).reduce(f32::max)?;
    Some(v1::ForecastHorizon { hours, expected, high })
}

/// Returns the start of the full hour with the lowest expected usage. The first point has begun, and is skipped.
fn quiet_hour(points: &[v1::ForecastPoint]) -> Option<u64> {
    let hours =
        points.windows(HOUR).skip(1).filter(|hour| hour[0].at.is_multiple_of(seconds(HOUR)));
    let sums = hours.map(|hour| (hour[0].at, hour.iter().map(|it| it.expected).sum::<f32>()));
    sums.min_by(|one, other| one.1.total_cmp(&other.1)).map(|(at_s, _)| at_s)
}

fn seconds(steps: usize) -> u64 {
    steps as u64 * STEP_S
}

fn times(from_s: u64) -> impl Iterator<Item = u64> + Clone {
    (0..).map(move |step| from_s + seconds(step))
}
