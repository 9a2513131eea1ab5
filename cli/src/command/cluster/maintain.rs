//! `cluster maintain`.

use std::collections::BTreeMap;

use anyhow::{Result, ensure};
use clap::Args;
use client::v1::{self, upkeep_client::UpkeepClient};

use crate::{
    Exit, Session, call, change,
    confirm::Question,
    output::{Column, at, column, count, list, mib, plain},
    spec::read_selector,
    when,
};

/// The machines of a maintenance, and how it treats them.
#[derive(Args, Clone, Debug)]
pub struct Options {
    /// Hosts or nodes. Default: all machines.
    #[arg(value_name = "HOST")]
    hosts: Vec<String>,
    /// Only the hosts with this label. Repeat it for hosts with all of them.
    #[arg(short = 'l', long, value_name = "KEY=VALUE")]
    label: Vec<String>,
    /// Show the plan, and change nothing.
    #[arg(long)]
    dry_run: bool,
    /// Follow the maintenance in progress, instead of starting one.
    #[arg(long, conflicts_with_all = ["hosts", "label", "dry_run", "manual", "stop_pinned", "at_once", "failure_domain", "hours", "time_zone", "step_timeout"])]
    follow: bool,
    /// Do not run the machines' programs; wait until you have rebooted each one.
    #[arg(long)]
    manual: bool,
    /// Shut down the VMs that cannot leave, and start them again after their machine's turn.
    #[arg(long)]
    stop_pinned: bool,
    /// The most machines at a time. A voter always goes alone.
    #[arg(long, value_name = "N", default_value_t = 1, value_parser = clap::value_parser!(u32).range(1..))]
    at_once: u32,
    /// A host label. Machines go together only if they have the same value.
    #[arg(long, value_name = "KEY")]
    failure_domain: Option<String>,
    /// Begin a machine's turn only at these times, such as 22:00-05:00 or "sat 02:00-06:00".
    #[arg(long, value_name = "TIMES")]
    hours: Option<String>,
    /// The time zone of --hours, such as Europe/Berlin. Default: UTC.
    #[arg(long, value_name = "ZONE", requires = "hours")]
    time_zone: Option<String>,
    /// The time after which a step fails. Default: 1h, and a day with --manual.
    #[arg(long, value_name = "TIME", value_parser = when::seconds)]
    step_timeout: Option<u32>,
}

const COLUMNS: &[Column] = &[
    column("NODE", |row| at(row, "node")),
    column("HOSTS", |row| list(row, "hosts")),
    column("VMS", |row| row["vms"].as_array().map_or(0, Vec::len).to_string()),
    column("TO COPY", |row| mib(row, "memoryMib")),
    column("OBSTACLE", |row| at(row, "message")),
];

impl Options {
    fn message(self) -> Result<v1::MaintenanceOptions> {
        let mut labels = BTreeMap::new();
        read_selector(&self.label, &mut labels)?;
        Ok(v1::MaintenanceOptions {
            hosts: self.hosts,
            labels,
            manual: self.manual,
            stop_pinned: self.stop_pinned,
            at_once: self.at_once,
            failure_domain: self.failure_domain.unwrap_or_default(),
            hours: self.hours.unwrap_or_default(),
            time_zone: self.time_zone.unwrap_or_default(),
            step_timeout_seconds: self.step_timeout.unwrap_or_default(),
        })
    }
}

pub(super) async fn run(session: &Session, options: Options) -> Result<()> {
    if options.follow {
        let operation = current(session).await?.operation;
        ensure!(!operation.is_empty(), Exit::NotFound("there was no maintenance yet".to_owned()));
        return follow(session, &operation).await;
    }

    let is_dry_run = options.dry_run;
    let is_manual = options.manual;
    let options = Some(options.message()?);
    let request = v1::PlanMaintenanceRequest { options: options.clone() };
    let plan = call!(session, UpkeepClient, plan_maintenance, request).await?;
    show_plan(session, &plan, is_dry_run)?;
    let blocked = plan.turns.iter().find(|turn| !turn.message.is_empty());
    if let Some(turn) = blocked {
        return Err(Exit::Stuck(format!(
            "the maintenance cannot begin: node {}: {}",
            turn.node,
            plain(&turn.message)
        ))
        .into());
    }
    if is_dry_run {
        return Ok(());
    }
    let text = format!("Maintain {} in this order?", count(plan.turns.len(), "machine"));
    let question = Question::Ask(&text);
    let request = v1::StartMaintenanceRequest { mutation: None, options };
    let outcome = change!(session, UpkeepClient, start_maintenance, request, question).await?;
    if is_manual {
        let id = &outcome.operation;
        session.hint(&format!(
            "If you do not reboot a machine, end its turn with `novacron operation resume {id} --async`."
        ));
    }
    match session.no_wait {
        true => session.finish("", Some(outcome)).await,
        false => follow(session, &outcome.operation).await,
    }
}

fn show_plan(session: &Session, plan: &v1::Maintenance, is_dry_run: bool) -> Result<()> {
    if is_dry_run || (session.output.is_table() && !session.no_wait) {
        session.output.rows(&plan.turns, COLUMNS)?;
    }
    for turn in plan.turns.iter().filter(|_| !session.output.is_structured()) {
        for vm in turn.vms.iter().filter(|vm| vm.fate == "stays") {
            eprintln!("{}: VM {}/{} stays: {}", turn.node, vm.project, vm.vm, plain(&vm.reason));
        }
        turn.warnings.iter().for_each(|warning| eprintln!("warning: {}: {warning}", turn.node));
    }
    Ok(())
}

async fn current(session: &Session) -> Result<v1::Maintenance, client::Error> {
    call!(session, UpkeepClient, get_maintenance, v1::GetMaintenanceRequest::default()).await
}

/// Prints each step until the maintenance ends or is stuck.
async fn follow(session: &Session, id: &str) -> Result<()> {
    let mut shown = BTreeMap::new();
    let ended = session.follow("cluster maintained", id, async || {
        let row = current(session).await?;
        let begun = row.turns.iter().filter(|it| it.step != "pending" || !it.message.is_empty());
        for turn in begun.filter(|_| row.operation == id && !session.output.is_structured()) {
            let colon = if turn.message.is_empty() { "" } else { ": " };
            let line = format!("{}: {}{colon}{}", turn.node, turn.step, plain(&turn.message));
            if shown.insert(turn.node.clone(), line.clone()).as_ref() != Some(&line) {
                eprintln!("{line}");
            }
        }
        Ok((row.operation != id || row.status != "running").then_some(row))
    });
    let row = ended.await?;
    if let Some(turn) = row.turns.iter().find(|turn| turn.failed && row.status == "stuck") {
        let (node, reason) = (&turn.node, plain(&turn.message));
        return Err(Exit::Stuck(format!(
            "the maintenance has stopped at node {node}: {reason}\n`novacron operation retry {id}` repeats this turn, \
             `novacron operation resume {id}` continues it, `novacron operation cancel {id}` ends the maintenance"
        ))
        .into());
    }
    if row.operation == id && row.status == "done" {
        return session.report(&format!("{} maintained", count(row.turns.len(), "machine")), row);
    }
    session.await_operation("cluster maintained", id).await
}
