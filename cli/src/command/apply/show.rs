//! How a plan is printed.

use client::v1;
use serde_json::Value;

use crate::output::{Column, at, column, list, plain, wide};

/// Describes each changed field with its old and new value, and when the change takes effect.
pub(super) fn describe_changes(row: &v1::PlannedVm) -> String {
    let changes = row.changes.iter().map(|change| {
        // A secret comes without its values.
        if change.old.is_empty() && change.new.is_empty() {
            return format!("{} changes", change.field);
        }
        let value = |text: &str| if text.is_empty() { "-".to_owned() } else { plain(text) };
        format!("{} {} → {}", change.field, value(&change.old), value(&change.new))
    });
    let mut words = changes.collect::<Vec<_>>().join(", ");
    if row.takes == "next_start" {
        words.push_str("; takes effect when the VM is rebooted");
    }
    if row.takes == "rollout" {
        words.push_str("; replaces the group's VMs");
    }
    words
}

/// Formats a field as the cluster does for VMs: as JSON, or empty if it has no value.
pub(super) fn format_value(value: &Value) -> String {
    match value.to_string().as_str() {
        "null" | "false" | "[]" | "\"\"" => String::new(),
        json => json.to_owned(),
    }
}

pub(super) const PLAN_COLUMNS: &[Column] = &[
    column("VM", |row| at(row, "name")),
    wide("PROJECT", |row| at(row, "project")),
    column("ACTION", |row| at(row, "action")),
    column("FIELDS", |row| list(row, "fields")),
    column("TAKES", |row| at(row, "takes")),
    column("HOST", |row| at(row, "host")),
    column("MESSAGE", |row| at(row, "message")),
    column("CHANGES", changes_cell),
];

fn changes_cell(row: &Value) -> String {
    let mut fields = row.as_object().cloned().unwrap_or_default();
    fields.remove("kind");
    serde_json::from_value(fields.into()).map(|row| describe_changes(&row)).unwrap_or_default()
}
