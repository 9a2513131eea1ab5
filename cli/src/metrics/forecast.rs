//! `vm forecast` and `host forecast`.

use anyhow::Result;
use client::v1::{self, forecasts_client::ForecastsClient};
use serde_json::{Value, json};

use super::{STALE, bar, format_amount, local_minute, warn_unreachable};
use crate::{
    Session, call,
    command::compute::vm::Project,
    output::{Column, Format, at, column},
};

const COLUMNS: &[Column] = &[
    column("RESOURCE", |row| at(row, "name")),
    column("WITHIN", |row| at(row, "within")),
    column("EXPECTED", |row| at(row, "expected")),
    column("AT MOST", |row| at(row, "high")),
    column("HAS", |row| at(row, "limit")),
];

const DAY_COLUMNS: &[Column] = &[
    column("RESOURCE", |row| at(row, "name")),
    column("YESTERDAY'S FORECAST", |row| at(row, "yesterday")),
    column("MEASURED", |row| at(row, "measured")),
    column("HELD", |row| at(row, "held")),
    column("NEXT 24 HOURS", |row| at(row, "next")),
];

const HOUR_S: u64 = 3_600;

pub(crate) async fn forecast_vm(session: &Session, project: Project, vm: String) -> Result<()> {
    let request =
        v1::GetVmForecastRequest { project: project.resolve(session), vm, freshness: STALE };
    show(session, &call!(session, ForecastsClient, get_vm_forecast, request).await?)
}

pub(crate) async fn forecast_host(session: &Session, host: String) -> Result<()> {
    let request = v1::GetHostForecastRequest { host, freshness: STALE };
    show(session, &call!(session, ForecastsClient, get_host_forecast, request).await?)
}

fn show(session: &Session, forecast: &v1::Forecast) -> Result<()> {
    let output = &session.output;
    if matches!(output.format, Format::Json | Format::Ndjson | Format::Yaml) {
        return output.row(forecast, COLUMNS);
    }
    warn_unreachable(&forecast.silent);
    if !forecast.unavailable.is_empty() {
        match forecast.available_at {
            0 => eprintln!("no forecast: {}", forecast.unavailable),
            at_s => eprintln!("no forecast until {}: {}", local_minute(at_s), forecast.unavailable),
        }
        return Ok(());
    }
    let resources = forecast.resources.iter();
    output.rows(&resources.clone().flat_map(horizon_rows).collect::<Vec<_>>(), COLUMNS)?;
    output.details(
        &resources.map(|it| day_row(it, forecast.from)).collect::<Vec<_>>(),
        DAY_COLUMNS,
    )?;
    output.note(&format!("the quiet hour begins at {}", local_minute(forecast.quiet_hour)));
    Ok(())
}

fn horizon_rows(resource: &v1::ResourceForecast) -> impl Iterator<Item = Value> {
    let amount = |value| format_amount(&resource.resource, value);
    resource.horizons.iter().map(move |horizon| {
        json!({
            "name": resource.resource,
            "within": format!("{}h", horizon.hours),
            "expected": amount(horizon.expected),
            "high": amount(horizon.high),
            "limit": (resource.limit > 0.0).then(|| amount(resource.limit)),
        })
    })
}

/// Draws the day before and the day after `from_s` to the same scale. A bar is the highest value of an hour.
fn day_row(resource: &v1::ResourceForecast, from_s: u64) -> Value {
    let expected =
        |points: &[v1::ForecastPoint]| points.iter().map(|it| (it.at, it.expected)).collect();
    let yesterday_s = from_s.saturating_sub(24 * HOUR_S);
    let days: [(u64, Vec<(u64, f32)>); 3] = [
        (yesterday_s, expected(&resource.yesterday)),
        (yesterday_s, resource.measured.iter().map(|it| (it.at, it.value)).collect()),
        (from_s, expected(&resource.points)),
    ];
    let most = days.iter().flat_map(|(_, values)| values).map(|it| it.1).fold(0.0, f32::max);
    let [yesterday, measured, next] = days.map(|(start_s, values)| {
        let bars = (0..24).map(|hour| {
            let within = values.iter().filter(|it| it.0.saturating_sub(start_s) / HOUR_S == hour);
            within.map(|it| it.1).reduce(f32::max).map_or(' ', |value| bar(value, most))
        });
        (!values.is_empty()).then(|| bars.collect::<String>())
    });
    json!({
        "name": resource.resource,
        "yesterday": yesterday,
        "measured": measured,
        "held": resource.held_percent.map(|percent| format!("{percent} %")),
        "next": next,
    })
}
