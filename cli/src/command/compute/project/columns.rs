//! The columns of projects.

use std::slice;

use client::v1;
use indicatif::BinaryBytes;
use serde_json::Value;

use crate::{
    budget,
    command::automation::advice::policy,
    output::{Column, at, column, counts, figure, list, number, showing_used, wide, yes_no},
    price,
    spec::disk_limits,
};

/// Formats the usage, with the quota if there is one. The API hides both from a grant.
fn used(row: &Value, of: &str, format: fn(u64) -> String) -> String {
    if row["usage"].is_null() {
        return "-".to_owned();
    }
    let amount = |field: &str| number(row, field).parse::<u64>().unwrap_or(0);
    let used = format(amount(&format!("usage.{of}")));
    if row["quota"][of].is_null() {
        return used;
    }
    format!("{used} of {}", format(amount(&format!("quota.{of}"))))
}

fn mib(mib: u64) -> String {
    BinaryBytes(mib << 20).to_string()
}

const COLUMNS: &[Column] = &[
    column("NAME", |row| at(row, "name")),
    column("VMS", |row| used(row, "vms", |vms| vms.to_string())),
    column("VCPUS", |row| used(row, "vcpus", |vcpus| vcpus.to_string())),
    column("MEMORY", |row| used(row, "memoryMib", mib)),
    column("DISK", |row| used(row, "diskMib", mib)),
    wide("OPERATIONS", |row| used(row, "operations", |count| count.to_string())),
    wide("SNAPSHOTS", |row| used(row, "snapshots", |count| count.to_string())),
    wide("DEVICES", |row| {
        counts(&row["deviceQuota"]["kinds"], |kind| {
            format!("{} of ", number(&row["deviceUsage"], kind))
        })
    }),
    wide("PORTS", |row| at(row, "offers.ports")),
    wide("BRIDGES", |row| list(&row["offers"], "bridges")),
    wide("POOLS", |row| list(&row["offers"], "pools")),
    wide("HOST LABELS", |row| list(&row["offers"], "hostLabels")),
    wide("RENT", |row| {
        let offers = row["offers"]["providers"].as_array().into_iter().flatten();
        let offers = offers.map(|offer| {
            let [vm, all] = ["vmPriceMaxMicrosPerHour", "priceMaxMicrosPerHour"];
            let regions = offer["regions"]["names"].as_array().into_iter().flatten();
            let regions: Vec<_> = regions.filter_map(Value::as_str).collect();
            format!(
                "{}{}{}={},{}",
                at(offer, "provider"),
                if regions.is_empty() { "" } else { "/" },
                regions.join(","),
                price::format_at(offer, vm),
                price::format_at(offer, all)
            )
        });
        Some(offers.collect::<Vec<_>>().join(" ")).filter(|it| !it.is_empty()).unwrap_or("-".into())
    }),
    wide("ISOLATED", |row| if row["isolated"] == true { "yes" } else { "no" }.to_owned()),
];

const FIGURES: [Column; 8] = [
    figure("ALLOCATED VMS", |row| number(row, "usage.vms")),
    figure("QUOTA VMS", |row| at(row, "quota.vms")),
    figure("ALLOCATED VCPUS", |row| number(row, "usage.vcpus")),
    figure("QUOTA VCPUS", |row| at(row, "quota.vcpus")),
    figure("ALLOCATED MEMORY MIB", |row| number(row, "usage.memoryMib")),
    figure("QUOTA MEMORY MIB", |row| at(row, "quota.memoryMib")),
    figure("ALLOCATED DISK MIB", |row| number(row, "usage.diskMib")),
    figure("QUOTA DISK MIB", |row| at(row, "quota.diskMib")),
];

const LIMITS_HEADER: &str = "DISK LIMITS";

/// Returns the columns for one project. Its budget and disk limits are shown without `-o wide`.
pub(super) fn columns_of(project: &v1::Project) -> Vec<Column> {
    let has_budget = project.budget.as_ref().is_some_and(|it| it.budget_micros.is_some());
    showing_used(&columns(has_budget), &[LIMITS_HEADER], slice::from_ref(project))
}

/// Returns all columns. With `show_budget`, those of the budget are shown without `-o wide`.
pub(super) fn columns(show_budget: bool) -> Vec<Column> {
    let label = wide("COST LABEL", |row| at(row, "costLabel"));
    let nat = wide("NAT SPANS HOSTS", |row| yes_no(row, "natSpansHosts"));
    let budget =
        budget::COLUMNS.iter().chain([&label]).map(|it| Column { wide: !show_budget, ..*it });
    let limits = wide(LIMITS_HEADER, |row| disk_limits::format(&row["diskLimits"]));
    COLUMNS
        .iter()
        .copied()
        .chain(budget)
        .chain([nat, policy::COLUMN, limits])
        .chain(FIGURES)
        .collect()
}
