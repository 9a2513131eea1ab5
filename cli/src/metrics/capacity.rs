//! `cluster capacity`.

use anyhow::Result;
use clap::{Args, value_parser};
use client::v1::{self, forecasts_client::ForecastsClient};
use serde_json::{Value, json};

use super::{format_amount, local_minute, warn_unreachable};
use crate::{
    Session, call,
    output::{Column, Format, at, column, count},
    unit,
};

/// The changes that `cluster capacity` tries.
#[derive(Args, Clone, Debug)]
pub struct WhatIf {
    /// Try with this many more hosts.
    #[arg(long, value_name = "COUNT", group = "hosts", value_parser = value_parser!(i32).range(0..))]
    add_hosts: Option<i32>,
    /// Try with this many fewer hosts.
    #[arg(long, value_name = "COUNT", group = "hosts", value_parser = value_parser!(i32).range(0..))]
    remove_hosts: Option<i32>,
    /// The host whose size they have. Default: the largest.
    #[arg(long, value_name = "HOST", requires = "hosts")]
    like: Option<String>,
    /// Try with this many more VMs.
    #[arg(long, value_name = "COUNT")]
    add_vms: Option<u32>,
    /// The CPUs of each added VM. Default: the average of the VMs on the cluster's own hosts.
    #[arg(long, value_name = "COUNT", requires = "add_vms")]
    vcpus: Option<u32>,
    /// The memory of each added VM, such as 4G. Default: the average.
    #[arg(long, value_name = "SIZE", requires = "add_vms", value_parser = unit::parse_mib)]
    memory: Option<u32>,
    /// The disk space of each added VM on its host, such as 20G. Default: the average.
    #[arg(long, value_name = "SIZE", requires = "add_vms", value_parser = unit::parse_mib)]
    disk: Option<u32>,
    /// How many of the largest hosts stay free. Default: the setting `failover-reserve`.
    #[arg(long, value_name = "COUNT")]
    reserve: Option<u32>,
}

const COLUMNS: &[Column] = &[
    column("RESOURCE", |row| at(row, "name")),
    column("CAPACITY", |row| at(row, "capacity")),
    column("ALLOCATED", |row| at(row, "allocated")),
    column("BUSY", |row| at(row, "busy")),
    column("GROWS A MONTH", |row| at(row, "growth")),
    column("FULL IN", |row| at(row, "full")),
    column("EARLIEST", |row| at(row, "earliest")),
    column("LATEST", |row| at(row, "latest")),
];

pub(crate) async fn show_capacity(session: &Session, what_if: WhatIf) -> Result<()> {
    let request = v1::GetCapacityForecastRequest {
        add_hosts: what_if.add_hosts.unwrap_or(0) - what_if.remove_hosts.unwrap_or(0),
        like_host: what_if.like.unwrap_or_default(),
        add_vms: what_if.add_vms.unwrap_or(0),
        vm_vcpus: what_if.vcpus.unwrap_or(0),
        vm_memory_mib: what_if.memory.unwrap_or(0).into(),
        vm_disk_mib: what_if.disk.unwrap_or(0).into(),
        reserve_hosts: what_if.reserve,
        freshness: session.freshness(),
    };
    let forecast = call!(session, ForecastsClient, get_capacity_forecast, request).await?;
    if matches!(session.output.format, Format::Json | Format::Ndjson | Format::Yaml) {
        return session.output.row(&forecast, COLUMNS);
    }
    warn_unreachable(&forecast.silent);
    session.output.rows(&forecast.resources.iter().map(row).collect::<Vec<_>>(), COLUMNS)?;
    session.output.note(&summary(&forecast));
    Ok(())
}

fn row(row: &v1::ResourceCapacity) -> Value {
    let amount = |value: f32| {
        let sign = if value < 0.0 { "-" } else { "" };
        format!("{sign}{}", format_amount(&row.resource, value.abs()))
    };
    let days = |days: Option<u32>| match days {
        Some(0) => Some("now".to_owned()),
        Some(days) => Some(count(days as usize, "day")),
        None => row.growth_per_month.map(|_| "over 5 years".to_owned()),
    };
    let percent = 100.0 * row.allocated / row.capacity;
    json!({
        "name": format!("{} {}", row.resource, row.pool).trim_end(),
        "capacity": amount(row.capacity),
        "allocated": percent.is_finite().then(|| format!("{percent:.0} %")),
        "busy": row.busy_percent.map(|percent| format!("{percent} %")),
        "growth": row.growth_per_month.map(amount),
        "full": days(row.full_in_days),
        "earliest": days(row.earliest_days),
        "latest": days(row.latest_days),
    })
}

fn summary(forecast: &v1::CapacityForecast) -> String {
    let growth = match forecast.available_at {
        0 => format!("growth as in the last {} days", forecast.history_days),
        at_s => format!("there will be a forecast by {}", local_minute(at_s)),
    };
    let hosts = count(forecast.hosts as usize, "host");
    let summary = format!("{hosts}, {} in reserve; {growth}", forecast.reserve_hosts);
    match forecast.unplaceable_vms {
        0 => summary,
        vms => format!("{summary}\n{vms} of the added VMs would not fit"),
    }
}
