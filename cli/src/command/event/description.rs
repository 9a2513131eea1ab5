//! Turns events into table rows: one for each object that a log entry changed.

use client::v1;
use serde_json::{Value, json};

/// Masks out a revision's high 16 bits. They hold the epoch, which rises with each restore or recovery.
pub(super) const REVISION_MASK: u64 = 0xffff_ffff_ffff;

/// Returns the kind and name to show for a change. An operation is shown under its VM, host or store.
pub(super) fn subject(change: &v1::Change) -> (&str, &str) {
    let operation = change.operation.as_ref();
    match operation {
        Some(row) if !row.vm.is_empty() => ("vm", &row.vm),
        Some(row) if !row.host.is_empty() => ("host", &row.host),
        Some(row) if !row.store.is_empty() => ("store", &row.store),
        Some(row) => ("operation", &row.kind),
        None if change.name.is_empty() => (&change.kind, &change.object),
        None => (&change.kind, &change.name),
    }
}

/// Returns the rows of an event. An object and the operation on it share one row.
pub(super) fn rows(event: &v1::Event) -> Vec<Value> {
    let mut rows: Vec<Value> = Vec::new();
    // Operations come last, so that their verb replaces a mere "changed".
    let (operations, others): (Vec<&v1::Change>, Vec<&v1::Change>) =
        event.changes.iter().partition(|change| change.kind == "operation");
    for change in others.into_iter().chain(operations) {
        // The cluster prunes old operations by itself.
        if change.kind == "operation" && change.deleted {
            continue;
        }
        let (kind, name) = subject(change);
        let row = json!({
            "at": event.at,
            "kind": kind,
            "name": name,
            "project": change.project,
            "event": verb(change),
            "by": if change.by.is_empty() { &event.author } else { &change.by },
            "details": details(change),
            "revision": event.revision & REVISION_MASK,
        });
        let same = |other: &&mut Value| {
            ["kind", "name", "project"].iter().all(|field| other[field] == row[field])
        };
        match rows.iter_mut().find(same) {
            Some(other) => merge(other, row),
            None => rows.push(row),
        }
    }
    rows
}

/// Merges an operation's row into that of its object.
fn merge(row: &mut Value, operation: Value) {
    if row["event"] == "changed" {
        row["event"] = operation["event"].clone();
    }
    if operation["details"] != "" {
        row["details"] = operation["details"].clone();
    }
}

/// Returns a short verb for the change.
fn verb(change: &v1::Change) -> String {
    let Some(operation) = &change.operation else { return change.verb.clone() };
    let kind = match operation.kind.as_str() {
        "restore_backup" => "restore",
        "store_job" => "job",
        kind => kind,
    };
    match operation.status.as_str() {
        "done" => past_tense(kind).to_owned(),
        "queued" => format!("{kind} requested"),
        "running" => format!("{kind} running"),
        "unwinding" => format!("{kind} being undone"),
        "rolled_back" => format!("{kind} undone"),
        status => format!("{kind} {status}"),
    }
}

/// Returns the verb for a completed operation of this kind.
fn past_tense(kind: &str) -> &str {
    match kind {
        "create" => "ready",
        "start" => "started",
        "stop" => "stopped",
        "kill" => "powered off",
        "reboot" => "rebooted",
        "rebuild" => "rebuilt",
        "pause" => "paused",
        "resume" => "resumed",
        "delete" => "deleted",
        "migrate" => "migrated",
        "failover" => "failed over",
        "drain" => "drained",
        "probe" => "probed",
        "restore" => "restored",
        "notify" => "notified",
        "backup" => "backed up",
        "job" => "job done",
        kind => kind,
    }
}

/// Describes the object's state after the change.
fn details(change: &v1::Change) -> String {
    if let Some(vm) = &change.vm {
        let place = if vm.host.is_empty() { String::new() } else { format!(" on {}", vm.host) };
        let message =
            if vm.message.is_empty() { String::new() } else { format!(": {}", vm.message) };
        // The phase of an old event may be unknown.
        return format!("{}{place}{message}", vm.phase).trim_start().to_owned();
    }
    if let Some(operation) = &change.operation {
        return operation.message.clone();
    }
    if let Some(host) = &change.host {
        return format!("{}, {}", host.status, host.schedule);
    }
    if let Some(alert) = &change.alert {
        return format!("{}: {}", alert.rule, alert.summary);
    }
    change.lock.as_ref().map(|lock| format!("held by {}", lock.owner)).unwrap_or_default()
}

/// Pads cells to fixed widths, so that rows printed one at a time line up.
pub(super) fn pad_cells(row: &mut Value) {
    for (field, width) in [("kind", 10), ("name", 20), ("event", 18), ("by", 12)] {
        let text = row[field].as_str().filter(|text| !text.is_empty()).unwrap_or("-");
        row[field] = format!("{text:<width$}").into();
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn vm(verb: &str, phase: &str, host: &str) -> v1::Change {
        let vm = v1::Vm { phase: phase.to_owned(), host: host.to_owned(), ..Default::default() };
        v1::Change { vm: Some(vm.into()), ..change("vm", "web", verb) }
    }

    fn change(kind: &str, name: &str, verb: &str) -> v1::Change {
        v1::Change {
            kind: kind.to_owned(),
            object: "01a2".to_owned(),
            name: name.to_owned(),
            verb: verb.to_owned(),
            deleted: verb == "deleted",
            by: "alice".to_owned(),
            ..Default::default()
        }
    }

    fn operation(kind: &str, status: &str, message: &str) -> v1::Change {
        let operation = v1::Operation {
            kind: kind.to_owned(),
            vm: "web".to_owned(),
            status: status.to_owned(),
            message: message.to_owned(),
            ..Default::default()
        };
        v1::Change { operation: Some(operation.into()), ..change("operation", "web", status) }
    }

    #[test]
    fn events_become_readable_rows() {
        let check = |changes: Vec<v1::Change>, expected: &[&str]| {
            let event = v1::Event { author: "node:1".to_owned(), changes, ..Default::default() };
            let lines = rows(&event).into_iter().map(|row| {
                ["kind", "name", "event", "by", "details"]
                    .map(|field| row[field].as_str().unwrap_or_default().to_owned())
                    .join("|")
            });
            assert_eq!(lines.collect::<Vec<_>>(), expected);
        };
        check(
            vec![operation("create", "queued", ""), vm("created", "pending", "")],
            &["vm|web|created|alice|pending"],
        );
        check(
            vec![vm("changed", "running", "h1"), operation("start", "done", "")],
            &["vm|web|started|alice|running on h1"],
        );
        check(
            vec![vm("changed", "stopped", "h1"), operation("start", "stuck", "no host fits")],
            &["vm|web|start stuck|alice|no host fits"],
        );
        check(
            vec![change("vm", "web", "deleted"), operation("delete", "done", "")],
            &["vm|web|deleted|alice|"],
        );
        check(vec![vm("changed", "failed", "h1")], &["vm|web|changed|alice|failed on h1"]);
        let mut job = operation("store_job", "done", "scan");
        job.operation
            .iter_mut()
            .for_each(|it| (it.vm, it.store) = (String::new(), "nas".to_owned()));
        check(vec![change("store", "nas", "changed"), job], &["store|nas|job done|alice|scan"]);
        check(vec![operation("backup", "done", "")], &["vm|web|backed up|alice|"]);
        check(
            vec![operation("restore_backup", "stuck", "store is full")],
            &["vm|web|restore stuck|alice|store is full"],
        );
        check(vec![change("operation", "", "deleted")], &[]);
        check(
            vec![change("image", "tiny", "deleted"), change("credential", "bob", "revoked")],
            &["image|tiny|deleted|alice|", "credential|bob|revoked|alice|"],
        );
        // A token has no name, and the caller may not see who has changed it.
        let token = v1::Change { by: String::new(), ..change("token", "", "changed") };
        check(vec![token], &["token|01a2|changed|node:1|"]);
    }
}
