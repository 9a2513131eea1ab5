//! The columns of hosts.

use crate::{
    Session,
    output::{Column, at, column, counts, figure, list, mib, number, showing, wide},
};

pub(crate) const COLUMNS: &[Column] = &[
    column("NAME", |row| at(row, "name")),
    column("STATUS", status),
    column("SCHEDULE", |row| at(row, "schedule")),
    column("NODE", |row| at(row, "node")),
    column("DRIVER", |row| at(row, "driver")),
    column("VMS", |row| number(row, "vms")),
    column("CPU", |row| usage_percent(row, "usedCpuMillicores", "cpuMillicores")),
    column("MEMORY", |row| usage_percent(row, "usedMemoryMib", "memoryMib")),
    wide("DISK", |row| usage_percent(row, "usedDiskMib", "diskMib")),
    wide("DISK FREE", |row| mib(row, "freeDiskMib")),
    column("FENCING", fencing),
    wide("POOLS", |row| list(row, "pools")),
    wide("DEVICES", |row| {
        counts(&row["devices"], |kind| format!("{} of ", number(&row["usedDevices"], kind)))
    }),
    wide("FOREIGN", |row| number(row, "foreign")),
    wide("ID", |row| at(row, "id")),
    wide("MODEL", |row| at(row, "cpu")),
    wide("CAPABILITIES", |row| list(row, "capabilities")),
    wide("BRIDGES", |row| {
        if row["bridgesKnown"] == true { list(row, "bridges") } else { "unknown".to_owned() }
    }),
    wide("TUNNEL", |row| match at(row, "link.endpoint").as_str() {
        "-" if row["link"].is_object() => "behind NAT".to_owned(),
        endpoint => endpoint.to_owned(),
    }),
    wide("MTU", |row| at(row, "link.mtu")),
    wide("POWER REASON", |row| at(row, "powerReason")),
    wide("TUNNEL KEY", |row| at(row, "link.key")),
    wide("PHYSICAL CPUS", |row| {
        let millicores = at(row, "physicalCpuMillicores").parse::<u64>();
        millicores.map_or_else(|_| "-".to_owned(), |it| (it / 1_000).to_string())
    }),
    wide("PHYSICAL MEMORY", |row| mib(row, "physicalMemoryMib")),
    figure("ALLOCATED MILLICORES", |row| number(row, "usedCpuMillicores")),
    figure("BOOKABLE MILLICORES", |row| number(row, "cpuMillicores")),
    figure("ALLOCATED MEMORY MIB", |row| number(row, "usedMemoryMib")),
    figure("BOOKABLE MEMORY MIB", |row| number(row, "memoryMib")),
    figure("ALLOCATED DISK MIB", |row| number(row, "usedDiskMib")),
    figure("BOOKABLE DISK MIB", |row| number(row, "diskMib")),
];

/// Returns the columns. On a terminal, tables say that the percentages are what VMs were given, not what they use.
pub(super) fn columns(session: &Session, show_bridges: bool) -> Vec<Column> {
    let mut columns = showing(COLUMNS, "BRIDGES", show_bridges);
    for column in columns.iter_mut().filter(|_| session.output.is_terminal_table()) {
        match column.header {
            "SCHEDULE" => column.cell = |row| at(row, "schedule").replace("open", "schedulable"),
            "CPU" => column.cell = |row| allocated(row, "usedCpuMillicores", "cpuMillicores"),
            "MEMORY" => column.cell = |row| allocated(row, "usedMemoryMib", "memoryMib"),
            "DISK" => column.cell = |row| allocated(row, "usedDiskMib", "diskMib"),
            _ => {}
        }
    }
    columns
}

fn allocated(row: &serde_json::Value, used: &str, capacity: &str) -> String {
    usage_percent(row, used, capacity).replace('%', "% allocated")
}

/// Returns the host's status or, while its node is stopped for maintenance ("away"), the time until it is due back.
fn status(row: &serde_json::Value) -> String {
    match at(row, "awayMs").parse::<u64>() {
        Ok(away_ms) if away_ms > 0 => format!("away, {} s left", away_ms.div_ceil(1_000)),
        _ if row["power"] == "emptying" || row["power"] == "waking" => at(row, "power"),
        Ok(_) | Err(_) => at(row, "status"),
    }
}

/// Returns the fencing method or, for a lost host, the evidence that its guests have ended.
fn fencing(row: &serde_json::Value) -> String {
    match at(row, "ended") {
        ended if !ended.is_empty() && ended != "-" => format!("ended: {ended}"),
        _ if row["far"] == true => "none: far".to_owned(),
        _ => at(row, "fencing"),
    }
}

/// Returns the usage in percent; `-` for a provider's zone, which is stored as a host without capacity.
fn usage_percent(row: &serde_json::Value, used: &str, capacity: &str) -> String {
    let amount = |path: &str| number(row, path).parse::<u64>().unwrap_or(0);
    let percent = (amount(used) * 100).checked_div(amount(capacity));
    percent.map_or_else(|| "-".to_owned(), |percent| format!("{percent} %"))
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn usage_in_percent_needs_a_capacity() {
        for (row, expected) in [
            (json!({ "used": "1500", "whole": "4000" }), "37 %"),
            (json!({ "whole": "4000" }), "0 %"),
            (json!({ "used": "1500" }), "-"),
            (json!({}), "-"),
        ] {
            assert_eq!(usage_percent(&row, "used", "whole"), expected, "{row}");
        }
    }
}
