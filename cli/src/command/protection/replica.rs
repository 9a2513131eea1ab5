//! Replicas of VMs' disks on other hosts.

use std::time::{Duration, Instant};

use anyhow::Result;
use clap::{Args, Subcommand};
use client::v1::{self, replicas_client::ReplicasClient};
use serde_json::Value;

use crate::{
    Session, all_pages, call, change,
    command::compute::vm::{self, Project, Selection},
    confirm::{Confirm, Question},
    exit::Exit,
    output::{Column, Format, at, bytes, column, number, plain, showing, wide},
    when,
};

/// Subcommands for replicas.
#[derive(Clone, Debug, Subcommand)]
pub enum Verb {
    /// List the VMs that have or need a replica, with its age.
    List {
        #[command(flatten)]
        project: Project,
        /// List the replicas of all projects.
        #[arg(short = 'A', long)]
        all_projects: bool,
    },
    /// Show one VM's replica.
    Get(Target),
    /// Update the replicas of VMs now, and wait until they have all that the guests have written so far.
    Update(Selection),
    /// Restart a VM of a lost host from its replica, although that is older than its policy allows.
    Accept {
        #[command(flatten)]
        target: Target,
        #[command(flatten)]
        confirm: Confirm,
    },
}

/// The VM of a replica.
#[derive(Args, Clone, Debug)]
pub struct Target {
    /// The name or id of the VM.
    vm: String,
    #[command(flatten)]
    project: Project,
}

const COLUMNS: &[Column] = &[
    column("VM", |row| at(row, "vm")),
    wide("PROJECT", |row| at(row, "project")),
    column("STATE", |row| at(row, "state")),
    column("HOST", |row| at(row, "host")),
    column("AGE", |row| seconds(row, "ageSeconds")),
    column("MAX AGE", |row| seconds(row, "maxAgeSeconds")),
    column("POLICY", |row| at(row, "policy")),
    wide("UPDATING", |row| at(row, "updatingHost")),
    wide("SENT", |row| bytes(row, "sentBytes")),
    wide("FAILED OVER", |row| at(row, "failedOverAt")),
    wide("LOST", |row| match at(row, "failedOverAt").as_str() {
        "-" => "-".to_owned(),
        _ => format!("{}s", number(row, "lostSeconds")),
    }),
    wide("RESCUE FROM", |row| at(row, "rescueHost")),
    column("REASON", |row| at(row, "message")),
];

fn seconds(row: &Value, field: &str) -> String {
    match at(row, field).parse() {
        Ok(0) => "0s".to_owned(),
        Ok(seconds) => when::format_seconds(seconds),
        Err(_) => "-".to_owned(),
    }
}

pub(crate) async fn run(session: &Session, verb: Verb) -> Result<()> {
    match verb {
        Verb::List { project, all_projects } => {
            let project = if all_projects { "-".to_owned() } else { project.resolve(session) };
            let request = v1::ListReplicasRequest { project, ..Default::default() };
            let (rows, _) = all_pages!(session, ReplicasClient, list_replicas, request, replicas);
            if session.output.format == Format::Name {
                rows.iter().for_each(|row| println!("{}", plain(&row.vm)));
                return Ok(());
            }
            session.output.rows(&rows, &showing(COLUMNS, "PROJECT", all_projects))
        }
        Verb::Get(target) => session.output.row(&get(session, target).await?, COLUMNS),
        Verb::Update(selection) => {
            let vms = selection.targets(session).await?;
            vm::for_each(session, &vms, async |vm| update(session, vm).await).await
        }
        Verb::Accept { target, .. } => {
            let v1::Replica { project, vm, state, age_seconds, .. } = get(session, target).await?;
            let mut question = Question::IfLosses;
            if let Some(lost_s) = age_seconds.filter(|_| state == "waiting") {
                eprintln!("warning: VM {vm} loses up to {lost_s} s of writes");
                question = Question::Continue;
            }
            let done = format!("replica of VM {vm} accepted");
            let request = v1::AcceptReplicaRequest { mutation: None, project, vm };
            let outcome =
                change!(session, ReplicasClient, accept_replica, request, question).await?;
            session.finish(&done, Some(outcome)).await
        }
    }
}

async fn get(session: &Session, Target { vm, project }: Target) -> Result<v1::Replica> {
    let request = v1::GetReplicaRequest { project: project.resolve(session), vm, freshness: None };
    Ok(call!(session, ReplicasClient, get_replica, request).await?)
}

async fn update(session: &Session, target: &vm::Target) -> Result<()> {
    const POLL_INTERVAL: Duration = Duration::from_millis(250);
    let vm = &target.label;
    let begun = Instant::now();
    let status = v1::GetReplicaRequest {
        project: target.project.clone(),
        vm: target.vm.clone(),
        freshness: None,
    };

    let request = v1::UpdateReplicaRequest {
        mutation: None,
        project: target.project.clone(),
        vm: target.vm.clone(),
    };
    let outcome = change!(session, ReplicasClient, update_replica, request).await?;
    if session.no_wait {
        return session.report(&format!("update of the replica of VM {vm} requested"), outcome);
    }
    loop {
        let replica = call!(session, ReplicasClient, get_replica, status.clone()).await?;
        if replica.updated_revision > outcome.revision {
            return session.report(&format!("replica of VM {vm} updated"), replica);
        }
        if begun.elapsed() > session.timeout {
            let reason =
                if replica.message.is_empty() { "the update continues" } else { &replica.message };
            let text = format!("the replica of VM {vm} is not updated yet: {}", plain(reason));
            return Err(Exit::Timeout(text).into());
        }
        tokio::time::sleep(POLL_INTERVAL).await;
    }
}
