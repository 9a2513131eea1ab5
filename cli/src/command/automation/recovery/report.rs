//! Prints the plan, the progress and the report of a recovery.

use anyhow::Result;
use client::v1;
use serde_json::Value;

use crate::{
    Session,
    command::sites::standby::duration,
    output::{Column, at, column, count, plain, wide},
    price,
};

pub(super) const COLUMNS: &[Column] = &[
    column("NUMBER", |row| at(row, "number")),
    column("KIND", |row| at(row, "kind")),
    column("BEGUN", |row| at(row, "begunAt")),
    column("RESULT", |row| at(row, "result")),
    column("BACK", |row| {
        let vms =
            || row["vms"].as_array().into_iter().flatten().filter(|vm| vm["state"] != "skipped");
        let back = vms().filter(|vm| vm["state"] == "up" || vm["state"] == "stopped");
        format!("{} of {}", back.count(), vms().count())
    }),
    column("TOOK", |row| time(row, "tookMs", 1_000)),
    column("STORE", |row| at(row, "store")),
    column("TO", |row| {
        row["machines"]["provider"].as_str().map_or_else(|| "own hosts".to_owned(), plain)
    }),
    wide("STEP", |row| at(row, "step")),
];

const PLAN_COLUMNS: &[Column] = &[
    column("PROJECT", |row| at(row, "project")),
    column("VM", |row| at(row, "name")),
    column("PLAN", |row| {
        let plan = match row["state"].as_str() {
            Some("waiting") if row["ageSeconds"].is_null() => "rebuild",
            Some("waiting") => "restore",
            Some("skipped") => "skip",
            _ => "cannot",
        };
        plan.to_owned()
    }),
    column("DATA AGE", |row| time(row, "ageSeconds", 1)),
    column("REASON", |row| at(row, "message")),
    wide("BACKUP", |row| at(row, "backup")),
];

const VM_COLUMNS: &[Column] = &[
    column("PROJECT", |row| at(row, "project")),
    column("VM", |row| at(row, "name")),
    column("STATE", |row| at(row, "state")),
    column("DATA AGE", |row| time(row, "ageSeconds", 1)),
    column("UP AFTER", |row| time(row, "upMs", 1_000)),
    column("CHECK", |row| at(row, "check")),
    column("REASON", |row| at(row, "message")),
    wide("BACKUP", |row| at(row, "backup")),
];

fn time(row: &Value, field: &str, per_second: u64) -> String {
    let seconds = at(row, field).parse::<u64>().map(|value| value.div_ceil(per_second));
    seconds.map_or_else(|_| "-".to_owned(), |it| duration(it.try_into().unwrap_or(u32::MAX)))
}

fn changes(row: &v1::Recovery) -> impl Iterator<Item = String> {
    let changed = row.vms.iter().filter(|vm| !vm.changes.is_empty());
    changed.map(|vm| format!("{}/{}: {}", vm.project, vm.name, vm.changes.join("; ")))
}

fn note(session: &Session, lines: impl IntoIterator<Item = String>) {
    let lines: Vec<_> = lines.into_iter().map(|line| plain(&line)).collect();
    session.output.note(&lines.join("\n"));
}

/// Prints a plan. Programs get it only if it is the command's result.
pub(super) fn show_plan(session: &Session, plan: &v1::Recovery, is_result: bool) -> Result<()> {
    if !session.output.is_table() {
        return if is_result { session.output.row(plan, COLUMNS) } else { Ok(()) };
    }

    if !plan.vms.is_empty() {
        session.output.rows(&plan.vms, PLAN_COLUMNS)?;
    }
    note(session, changes(plan));

    let machines = plan.machines.iter().map(|it| {
        format!(
            "It rents {} at {}/{}: {} with {} vCPUs, {} GiB of memory and {} GiB of disk. That costs {}, without traffic.",
            count(it.count as usize, "host"),
            it.provider,
            it.region,
            it.machine,
            it.vcpus,
            it.memory_mib / 1_024,
            it.disk_mib / 1_024,
            price::per_hour_and_month(it.price_micros_per_hour),
        )
    });
    let lost = (!plan.lost_hosts.is_empty()).then(|| {
        format!(
            "It confirms these hosts dead: {}. If one is not, its VMs run twice.",
            plan.lost_hosts.join(", ")
        )
    });
    note(session, plan.notes.iter().cloned().chain(machines).chain(lost));
    Ok(())
}

pub(super) fn show(session: &Session, row: &v1::Recovery) -> Result<()> {
    if row.result == "running" {
        session.hint(&plain(&progress(row)));
    }
    session.output.row(row, COLUMNS)?;
    session.output.details(&row.vms, VM_COLUMNS)?;
    note(session, changes(row));

    let billed = row.hosts.iter().filter(|host| host.status != "ended").map(|host| {
        let place = if host.addresses.is_empty() {
            String::new()
        } else {
            format!(" at {}", host.addresses.join(", "))
        };
        format!("host {} is {}{place}, and billed until it is returned", host.name, host.status)
    });
    note(session, billed.chain(row.notes.iter().cloned()));
    Ok(())
}

pub(super) fn progress(row: &v1::Recovery) -> String {
    let having =
        |states: &[&str]| row.vms.iter().filter(|vm| states.contains(&vm.state.as_str())).count();
    let delayed = row.vms.iter().find(|vm| vm.state == "restoring" && !vm.message.is_empty());
    let installing = row.hosts.iter().find(|host| host.status == "installing");

    match (row.step.as_str(), installing) {
        ("hosts", Some(host)) => format!("host {}: {}", host.name, host.message),
        ("hosts", None) => "waiting until the hosts have listed their disks".to_owned(),
        ("cleaning", _) => "deleting the copies, and returning the hosts".to_owned(),
        _ => format!(
            "VMs: {} back, {} booting, {} restoring, {} waiting{}",
            having(&["up", "stopped"]),
            having(&["booting"]),
            having(&["restoring"]),
            having(&["waiting"]),
            delayed.map(|vm| format!("; {}: {}", vm.name, vm.message)).unwrap_or_default()
        ),
    }
}
