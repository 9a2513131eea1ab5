//! Prints VM groups, their history, and the reasons for their number of VMs.

use std::slice;

use anyhow::Result;
use client::v1::{self, vm_groups_client::VmGroupsClient};
use jiff::Timestamp;
use serde_json::Value;

use super::{Target, command_line};
use crate::{
    Session, all_pages, call,
    command::{compute::vm, networking::network},
    manifest,
    output::{
        Column, Format, at, column, list, number, plain, showing, showing_used, wide, yes_no,
    },
    price,
};

const COLUMNS: &[Column] = &[
    column("NAME", |row| at(row, "name")),
    wide("PROJECT", |row| at(row, "project")),
    column("HEALTHY", |row| number(row, "counts.healthy")),
    column("DESIRED", |row| number(row, "desired")),
    column("MIN", |row| number(row, "spec.min")),
    column("MAX", |row| number(row, "spec.max")),
    column("TARGET", |row| at(row, "spec.target")),
    column("LOAD", |row| match row["load"].as_f64() {
        Some(load) if at(row, "spec.target").starts_with("cpu") => format!("{load:.0}%"),
        _ => decimal(row, "load"),
    }),
    column("IMAGE", |row| at(row, "spec.template.image")),
    column("STATE", |row| at(row, "summary")),
    wide("SCHEDULE", |row| {
        let Some(periods) = row["spec"]["schedule"].as_array() else { return "-".to_owned() };
        let periods: Vec<_> = periods.iter().filter_map(Value::as_str).collect();
        vm::schedule::with_zone(
            &periods.join("; "),
            row["spec"]["timeZone"].as_str().unwrap_or_default(),
        )
    }),
    wide("HEALTH CHECK", |row| at(row, "spec.healthCheck")),
    wide("PUBLISHED", |row| list(&row["spec"]["template"], "publish")),
    wide("DNS NAME", |row| at(row, "dnsName")),
    wide("A MONTH", |row| price::per_month_at(row, "costMicrosPerHour")),
    wide("TEMPLATE", |row| number(row, "templateVersion")),
    wide("MESSAGE", |row| at(row, "message")),
];

const MEMBER_COLUMNS: &[Column] = &[
    column("VM", |row| at(row, "name")),
    column("PHASE", |row| at(row, "phase")),
    column("STATE", |row| at(row, "membership.state")),
    column("TEMPLATE", |row| number(row, "membership.templateVersion")),
    column("HOST", |row| at(row, "host")),
    column("PROTECTED", |row| yes_no(&row["membership"], "protected")),
    column("MESSAGE", |row| match at(row, "membership.message") {
        none if none == "-" && at(row, "membership.paidUntil") != "-" => {
            "paid by the hour".to_owned()
        }
        message => message,
    }),
];

const ACTIVITY_COLUMNS: &[Column] =
    &[column("TIME", |row| at(row, "at")), column("CHANGE", |row| at(row, "message"))];

const REASON_COLUMNS: &[Column] = &[
    column("SOURCE", |row| at(row, "source")),
    column("VMS", |row| at(row, "count")),
    column("DECIDES", |row| yes_no(row, "decisive")),
    column("BECAUSE", |row| at(row, "message")),
];

const SAMPLE_COLUMNS: &[Column] = &[
    column("TIME", |row| {
        let time = number(row, "at").parse().ok().and_then(|at| Timestamp::from_second(at).ok());
        time.unwrap_or_default().to_string()
    }),
    column("LOAD", |row| decimal(row, "load")),
    column("NEEDED", |row| decimal(row, "needed")),
    column("VMS", |row| decimal(row, "vms").replace('-', "0")),
];

/// Formats a number with at most two decimals; `-` if it is missing.
fn decimal(row: &Value, field: &str) -> String {
    let rounded = row[field].as_f64().map(|value| (value * 100.0).round() / 100.0);
    rounded.map_or_else(|| "-".to_owned(), |value| value.to_string())
}

pub(super) async fn groups(session: &Session, options: &network::List) -> Result<()> {
    let (project, page) = options.scope(session);
    let columns = showing(COLUMNS, "PROJECT", project == "-");
    let omit_secrets = !session.output.shows_secrets();
    let request = v1::ListVmGroupsRequest { project, page, freshness: None, omit_secrets };
    let (groups, _) = all_pages!(session, VmGroupsClient, list_vm_groups, request, vm_groups);
    show_manifest(session, &groups).unwrap_or_else(|| session.output.rows(&groups, &columns))
}

/// Prints groups as a manifest with `-o manifest`; else returns `None`.
fn show_manifest(session: &Session, groups: &[v1::VmGroup]) -> Option<Result<()>> {
    let wanted = session.output.format == Format::Manifest;
    wanted.then(|| manifest::vm_group::write(groups).map(|text| print!("{text}")))
}

pub(super) async fn group(session: &Session, group: &v1::VmGroup) -> Result<()> {
    let headers = ["SCHEDULE", "HEALTH CHECK", "PUBLISHED", "DNS NAME", "A MONTH"];
    let columns = showing_used(COLUMNS, &headers, slice::from_ref(group));
    show_manifest(session, slice::from_ref(group))
        .unwrap_or_else(|| session.output.row(group, &columns))?;
    if !session.output.is_table() {
        return Ok(());
    }
    session.output.note(&problem(session, group).unwrap_or_default());
    let filter = format!("group={}", group.name);
    let page = v1::Page { filter, page_size: 1000, ..Default::default() };
    session
        .output
        .details(&vm::list(session, &group.project, page, true).await?, MEMBER_COLUMNS)?;
    session.output.details(&group.activities, ACTIVITY_COLUMNS)
}

/// Describes why the group needs a user, with the remedy.
pub(super) fn problem(session: &Session, group: &v1::VmGroup) -> Option<String> {
    let mut parts = Vec::new();
    if group.paused {
        parts.push(format!("It is paused until {}.", command_line(session, "resume", group)));
    }
    if let Some(v1::VmGroupRollback { message, kept_vm, .. }) = &group.rollback {
        parts.push(format!("The new template was rolled back: {message}."));
        if !kept_vm.is_empty() {
            parts.push(format!("VM {kept_vm} is kept for inspection."));
        }
        parts.push(format!(
            "{} tries the template again, and `dismiss` gives it up.",
            command_line(session, "retry", group)
        ));
    }
    if !group.message.is_empty() {
        parts.push(group.message.clone());
    }
    (!parts.is_empty()).then(|| one_per_line(&parts))
}

pub(super) async fn why(session: &Session, Target { name, project }: Target) -> Result<()> {
    let (project, freshness) = (project.resolve(session), session.freshness());
    let request = v1::GetVmGroupRequest { project, vm_group: name, freshness, omit_secrets: true };
    let explanation = call!(session, VmGroupsClient, explain_vm_group, request).await?;
    if session.output.is_structured() {
        return session.output.row(&explanation, &[]);
    }
    if session.output.is_table() {
        println!("{}\n", plain(&explanation.summary));
    }
    session.output.rows(&explanation.reasons, REASON_COLUMNS)?;
    session.output.note(&one_per_line(&explanation.notes));
    Ok(())
}

pub(super) async fn history(
    session: &Session,
    Target { name, project }: Target,
    since_seconds: u32,
    forecast: bool,
) -> Result<()> {
    let (project, freshness) = (project.resolve(session), session.freshness());
    let request =
        v1::GetVmGroupHistoryRequest { project, vm_group: name, since_seconds, freshness };
    let history = call!(session, VmGroupsClient, get_vm_group_history, request).await?;
    let samples = if forecast { history.forecast } else { history.samples };
    if forecast && samples.is_empty() && session.output.is_table() {
        session.hint("there is no forecast: the group has no target, or too little history");
        return Ok(());
    }
    session.output.rows(&samples, SAMPLE_COLUMNS)
}

/// Joins messages, which may quote a user's text, so that none can pass for two.
fn one_per_line(messages: &[String]) -> String {
    messages.iter().map(|message| plain(message)).collect::<Vec<_>>().join("\n")
}
