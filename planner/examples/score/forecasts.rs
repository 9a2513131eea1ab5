//! Compares forecasts of the next day with what came.

use novacron_planner::forecast::forecast;

use super::{DAY, HOUR, Series, WEEK, known, mean, percentile};

/// Returns the expected value and the upper edge for each step of the next day.
type Method = fn(&[Option<f32>]) -> Option<Vec<(f32, f32)>>;

const METHODS: [(&str, Method); 3] = [
    ("as yesterday", |past| {
        let high = percentile(known(&past[past.len() - WEEK..]), 95);
        Some(without_gaps(past)[past.len() - DAY..].iter().map(|it| (*it, high)).collect())
    }),
    ("as the last hour", |past| {
        let high = percentile(known(&past[past.len() - WEEK..]), 95);
        let level = percentile(without_gaps(past).split_off(past.len() - HOUR), 50);
        Some(vec![(level, high.max(level)); DAY])
    }),
    ("NovaCron", |past| Some(forecast(past)?.iter().map(|it| (it.expected, it.high)).collect())),
];

pub(super) fn table(what: &str, all: &[&Series]) -> Option<String> {
    let all: Vec<&Series> = all.iter().copied().filter(|it| starts(it).next().is_some()).collect();
    let count: usize = all.iter().map(|series| starts(series).count()).sum();
    let rows = METHODS.iter().filter(|_| count > 0).map(|(name, method)| {
        let by_series = all.iter().map(|series| {
            let scores = starts(series).filter_map(|start| {
                let (past, future) = series.mean.split_at(start);
                Some(score(&method(past)?, &future[..DAY], daily_change(past)))
            });
            means(&scores.collect::<Vec<_>>())
        });
        let [hour, four_hours, day, held] =
            means(&by_series.collect::<Vec<_>>()).map(|it| it.unwrap_or(f32::NAN));
        format!("{name} | {hour:.3} | {four_hours:.3} | {day:.3} | {:.1} %", 100.0 * held)
    });
    let header = format!(
        "{count} forecasts for {} {what} | error in 1 h | in 4 h | in 24 h | band holds",
        all.len()
    );
    super::table(&header, rows.collect())
}

/// The steps at which forecasts begin: after a week, and then every 25 hours, so that each hour of the day has its turn.
/// Most of the day before and of the day after must have been measured.
fn starts(series: &Series) -> impl Iterator<Item = usize> {
    let is_measured = |from: usize| 5 * known(&series.mean[from..from + DAY]).count() > 3 * DAY;
    let starts = (WEEK..(series.mean.len() + 1).saturating_sub(DAY)).step_by(DAY + HOUR);
    starts.filter(move |start| is_measured(start - DAY) && is_measured(*start))
}

/// Returns the mean errors within 1, 4 and 24 hours in `unit`s, and the share of steps that the band has covered.
fn score(points: &[(f32, f32)], measured: &[Option<f32>], unit: f32) -> [Option<f32>; 4] {
    let pairs = |steps| {
        points.iter().zip(measured).take(steps).filter_map(|(it, came)| Some((it, (*came)?)))
    };
    let error =
        |steps| mean(pairs(steps).map(|((expected, _), came)| (came - expected).abs() / unit));
    let held = mean(pairs(DAY).map(|((_, high), came)| f32::from(came <= *high)));
    [error(HOUR), error(4 * HOUR), error(DAY), held]
}

fn means(scores: &[[Option<f32>; 4]]) -> [Option<f32>; 4] {
    std::array::from_fn(|column| mean(scores.iter().filter_map(|score| score[column])))
}

/// The mean difference between a step and the same step a day earlier. A hundredth of the highest value is added, so
/// that a flat series has a unit too.
fn daily_change(past: &[Option<f32>]) -> f32 {
    let values = without_gaps(past);
    let change = mean(values.iter().zip(&values[DAY..]).map(|(then, now)| (now - then).abs()));
    change.unwrap_or(0.0) + percentile(values, 100) / 100.0 + 1e-9
}

/// Fills each gap with the value before it.
fn without_gaps(values: &[Option<f32>]) -> Vec<f32> {
    let first = known(values).next().unwrap_or(0.0);
    let filled = values.iter().scan(first, |last, value| {
        *last = value.unwrap_or(*last);
        Some(*last)
    });
    filled.collect()
}
