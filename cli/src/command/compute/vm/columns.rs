//! The columns of VMs.

use std::slice;

use client::v1;

use super::schedule;
use crate::{
    output::{self, Column, amount, at, column, figure, number, showing_used, wide},
    price,
    spec::disk_limits,
};

pub(crate) const COLUMNS: &[Column] = &[
    column("NAME", |row| at(row, "name")),
    wide("PROJECT", |row| at(row, "project")),
    column("PHASE", |row| match at(row, "phase").as_str() {
        "stopped" if row["suspended"] == true => "suspended".to_owned(),
        phase => phase.to_owned(),
    }),
    column("HOST", |row| at(row, "host")),
    column("VCPUS", |row| number(row, "spec.vcpus")),
    column("MEMORY", |row| format!("{} MiB", number(row, "spec.memoryMib"))),
    column("IMAGE", |row| at(row, "spec.image")),
    wide("POLICY", |row| at(row, "spec.runPolicy")),
    wide("RESTARTS", |row| number(row, "restarts")),
    wide("CREATED", |row| at(row, "createdAt")),
    wide("ID", |row| at(row, "id")),
    wide("MESSAGE", |row| at(row, "message")),
    column("ADDRESSES", |row| output::list(row, "addresses")),
    wide("MACS", |row| output::list(row, "macs")),
    wide("PROVIDER", |row| at(row, "rental.provider")),
    wide("GATE", |row| at(row, "tunnel.gate")),
    wide("MACHINE", |row| at(row, "rental.machine")),
    wide("PRICE", |row| price::format_at(row, "rental.priceMicrosPerHour")),
    wide("SPOT SAVES", price::spot_savings),
    wide("REBOOT", |row| if row["restartNeeded"] == true { "needed" } else { "-" }.to_owned()),
    wide("A MONTH", |row| price::per_month_at(row, "costMicrosPerHour")),
    wide("UNTIL", |row| at(row, "spec.until")),
    wide("MISPLACED", |row| at(row, "misplacement")),
    wide(DNS_HEADER, |row| at(row, "dnsName")),
    wide("NETWORKS", |row| {
        let nics = row["spec"]["nics"].as_array().into_iter().flatten();
        let networks: Vec<_> = nics.map(|nic| &nic["network"]).collect();
        output::list(&serde_json::json!({ "networks": networks }), "networks")
    }),
    wide("PUBLISHED", |row| output::list(&row["spec"], "publish")),
    wide("EXTERNAL", |row| at(row, "externalAddress")),
    wide("FIREWALLS", |row| output::list(row, "firewalls")),
    wide("GROUP", |row| at(row, "group")),
    wide("CDS", |row| output::list(&row["spec"], "cdroms")),
    wide("DEVICES", |row| output::counts(&row["spec"]["devices"], |_| String::new())),
    wide("SCHEDULE", |row| match at(row, "schedule.times").as_str() {
        "-" => "-".to_owned(),
        times => {
            schedule::with_zone(times, row["schedule"]["timeZone"].as_str().unwrap_or_default())
        }
    }),
    wide("DISK LIMITS", |row| {
        let own = &row["spec"]["diskLimits"];
        match &row["effectiveDiskLimits"] {
            effective if effective.is_null() || effective == own => disk_limits::format(own),
            effective => format!("{} (capped by its project)", disk_limits::format(effective)),
        }
    }),
    wide("LABELS", |row| output::labels(&row["spec"])),
    wide("STARTS AFTER", |row| match at(row, "spec.startDelaySeconds").as_str() {
        "-" => "-".to_owned(),
        seconds => format!("{} +{seconds}s", output::list(&row["spec"], "failoverAfter")),
    }),
    figure("MEMORY MIB", |row| number(row, "spec.memoryMib")),
    figure("COST PER HOUR", |row| amount(row, "costMicrosPerHour")),
];

pub(super) const DNS_HEADER: &str = "DNS NAME";
/// The [`COLUMNS`] that `vm get` shows if they have a value.
const OPTIONAL_HEADERS: [&str; 11] = [
    DNS_HEADER,
    "PUBLISHED",
    "GATE",
    "EXTERNAL",
    "FIREWALLS",
    "GROUP",
    "CDS",
    "DEVICES",
    "SCHEDULE",
    "DISK LIMITS",
    "STARTS AFTER",
];

/// The [`COLUMNS`] that matter only for a rented machine.
const RENTAL_HEADERS: [&str; 3] = ["PROVIDER", "MACHINE", "PRICE"];
/// The column that matters only for a spot machine.
const SPOT_HEADER: &str = "SPOT SAVES";

/// Returns the columns for one VM. Its messages, rental, price, end and ways in are shown without `-o wide`.
pub(super) fn columns_of(vm: &v1::Vm) -> Vec<Column> {
    let is_shown = |column: &Column| match &vm.rental {
        _ if column.header == "MESSAGE" => !vm.message.is_empty(),
        _ if column.header == "MISPLACED" => !vm.misplacement.is_empty(),
        _ if column.header == "A MONTH" => vm.rental.is_none() && vm.cost_micros_per_hour.is_some(),
        _ if column.header == "UNTIL" => vm.spec.as_ref().is_some_and(|it| !it.until.is_empty()),
        Some(rental) => {
            RENTAL_HEADERS.contains(&column.header) || rental.spot && column.header == SPOT_HEADER
        }
        None => false,
    };
    let columns = showing_used(COLUMNS, &OPTIONAL_HEADERS, slice::from_ref(vm));
    columns.iter().map(|it| Column { wide: it.wide && !is_shown(it), ..*it }).collect()
}
