//! Snapshots of VMs.

mod download;
mod temporary;

pub(crate) use download::download;
pub(crate) use temporary::Temporary;

use anyhow::Result;
use clap::{Args, Subcommand};
use client::v1::{self, snapshots_client::SnapshotsClient};
use jiff::Timestamp;
use serde_json::Value;

use super::vm::{Change, Project, Response, Selecting, Target, change_all, for_each};
use crate::{
    Session, all_pages, call, change,
    command::protection::backup::short_id,
    confirm::{Confirm, Question},
    output::{Column, at, column, showing, showing_used, wide, yes_no},
};

/// A snapshot, by VM and name.
#[derive(Args, Clone, Debug)]
pub struct SnapshotRef {
    /// The name or id of the VM.
    vm: String,
    /// The name of the snapshot.
    snapshot: String,
    #[command(flatten)]
    project: Project,
}

/// A snapshot of one VM, or those with the same name of several.
#[derive(Args, Clone, Debug)]
pub struct Snapshots {
    /// The name or id of the VM. Leave it out with --selector.
    vm: String,
    /// The name of the snapshot.
    #[arg(required_unless_present = "selector", conflicts_with = "selector")]
    snapshot: Option<String>,
    #[command(flatten)]
    pub(crate) selecting: Selecting,
}

impl Snapshots {
    /// Returns the VMs, and the name of the snapshot.
    async fn resolve(self, session: &Session) -> Result<(Vec<Target>, String)> {
        let mut arguments = Vec::from_iter([self.vm].into_iter().chain(self.snapshot));
        let vms = self.selecting.take_targets(session, &mut arguments).await?;
        Ok((vms, arguments.pop().unwrap_or_default()))
    }
}

/// Subcommands for snapshots.
#[derive(Clone, Debug, Subcommand)]
pub enum Verb {
    /// Take a snapshot of all disks of a VM, even while its guest runs.
    ///
    /// If the guest has a guest agent, its file systems are frozen for that moment. Otherwise the snapshot is
    /// crash-consistent.
    #[command(
        after_help = "Examples:\n  novacron snapshot create web before-upgrade\n  novacron snapshot create web logged-in --memory\n  novacron snapshot create -l tier=gold before-upgrade\n  novacron vm rollback web before-upgrade"
    )]
    Create {
        /// The name or id of the VM. Leave it out with --selector.
        #[arg(required_unless_present = "selector")]
        vm: Option<String>,
        /// The name of the snapshot. Default: the time in UTC, as in 20260302-091407.
        #[arg(conflicts_with = "selector")]
        name: Option<String>,
        #[command(flatten)]
        selecting: Selecting,
        /// Fail if the guest agent cannot freeze the file systems.
        #[arg(long)]
        must_freeze: bool,
        /// Save the guest's memory too, so that a rollback continues the guest instead of booting it.
        #[arg(long, conflicts_with = "must_freeze")]
        memory: bool,
    },
    /// Show one snapshot.
    Get(SnapshotRef),
    /// List the snapshots of a VM, or of all VMs, the oldest first.
    List {
        /// The name or id of the VM. Default: all VMs of the project.
        #[arg(default_value = "-", hide_default_value = true)]
        vm: String,
        #[command(flatten)]
        project: Project,
        /// List the snapshots of all projects.
        #[arg(short = 'A', long, conflicts_with = "vm")]
        all_projects: bool,
    },
    /// Delete a snapshot. The VM keeps its data.
    Delete {
        #[command(flatten)]
        which: Snapshots,
        #[command(flatten)]
        confirm: Confirm,
    },
}

const COLUMNS: &[Column] = &[
    column("VM", |row| at(row, "vm")),
    column("NAME", |row| at(row, "name")),
    column("STATE", |row| at(row, "state")),
    column("FROZEN", |row| yes_no(row, "frozen")),
    column("CREATED", |row| at(row, "createdAt")),
    wide("EXPIRES IN", |row| {
        let seconds = row["expiresInSeconds"].as_str().and_then(|text| text.parse::<u64>().ok());
        seconds.map_or_else(|| "-".to_owned(), |seconds| format!("{} h", seconds.div_ceil(3_600)))
    }),
    wide("VOLUMES", |row| names(&row["volumes"], |volume| volume)),
    wide("NOT ROLLED BACK", |row| names(&row["skippedVolumes"], |volume| &volume["name"])),
    column("TAKEN FOR", purpose),
    wide("PROJECT", |row| at(row, "project")),
    wide(MEMORY_HEADER, |row| match at(row, "memoryProblem").as_str() {
        _ if row["hasMemory"] != true => "-".to_owned(),
        "-" => "yes".to_owned(),
        problem => format!("unusable: {problem}"),
    }),
];

/// The column that is shown if a snapshot has memory.
const MEMORY_HEADER: &str = "MEMORY";

/// Describes why the cluster took a snapshot; `-` for a user's.
fn purpose(row: &Value) -> String {
    match (at(row, "takenForBackup").as_str(), at(row, "takenForPolicy").as_str()) {
        _ if row["takenForSuspend"] == true => "suspend".to_owned(),
        ("-", "-") => "-".to_owned(),
        ("-", policy) => format!("policy {policy}"),
        (backup, _) => format!("backup {}", short_id(backup)),
    }
}

/// Joins the names in a list.
fn names(list: &Value, name: fn(&Value) -> &Value) -> String {
    let names = list.as_array().into_iter().flatten().filter_map(|item| name(item).as_str());
    let names = names.collect::<Vec<_>>().join(",");
    if names.is_empty() { "-".to_owned() } else { names }
}

pub(crate) async fn run(session: &Session, verb: Verb) -> Result<()> {
    match verb {
        Verb::Create { vm, name, selecting, must_freeze, memory } => {
            let mut arguments = Vec::from_iter(vm.into_iter().chain(name));
            let vms = selecting.take_targets(session, &mut arguments).await?;
            let now = || Timestamp::now().strftime("%Y%m%d-%H%M%S").to_string();

            let request = v1::CreateSnapshotRequest {
                name: arguments.pop().unwrap_or_else(now),
                must_freeze,
                with_memory: memory,
                ..Default::default()
            };
            change_all(session, &vms, &request, Question::IfLosses).await
        }
        Verb::Get(which) => {
            let project = which.project.resolve(session);
            let omit_secrets = !session.output.shows_secrets();
            let snapshot = get(session, project, which.vm, which.snapshot, omit_secrets).await?;
            session.output.row(&snapshot, &showing(COLUMNS, MEMORY_HEADER, snapshot.has_memory))
        }
        Verb::List { vm, project, all_projects } => {
            let project = if all_projects { "-".to_owned() } else { project.resolve(session) };
            let omit_secrets = !session.output.shows_secrets();
            let mut snapshots = list(session, project, vm, omit_secrets).await?;
            snapshots.sort_by_cached_key(|it| {
                (it.project.clone(), it.vm.clone(), it.created_at.parse::<Timestamp>().ok())
            });
            let columns = showing_used(COLUMNS, &[MEMORY_HEADER], &snapshots);
            session.output.rows(&snapshots, &showing(&columns, "PROJECT", all_projects))
        }
        Verb::Delete { which, .. } => {
            let (vms, name) = which.resolve(session).await?;
            let question = match vms.as_slice() {
                [vm] => format!("Delete snapshot {name} of VM {}?", vm.label),
                _ => format!("Delete snapshot {name} of {} VMs?", vms.len()),
            };
            change_all(session, &vms, &Deletion(name), Question::Ask(&question)).await
        }
    }
}

impl Change for v1::CreateSnapshotRequest {
    async fn send(
        &self,
        session: &Session,
        vm: &Target,
        mutation: Option<v1::Mutation>,
    ) -> Response {
        let request = v1::CreateSnapshotRequest {
            mutation,
            project: vm.project.clone(),
            vm: vm.vm.clone(),
            ..self.clone()
        };
        call!(session, SnapshotsClient, create_snapshot, request).await
    }

    fn done(&self, vm: &Target, _: &v1::Outcome) -> String {
        format!("snapshot {} of VM {} taken", self.name, vm.label)
    }
}

/// The deletion of the snapshots with this name.
struct Deletion(String);

impl Change for Deletion {
    async fn send(
        &self,
        session: &Session,
        vm: &Target,
        mutation: Option<v1::Mutation>,
    ) -> Response {
        let request = v1::SnapshotRequest { mutation, ..request_for(vm, &self.0) };
        call!(session, SnapshotsClient, delete_snapshot, request).await
    }

    fn done(&self, vm: &Target, _: &v1::Outcome) -> String {
        format!("snapshot {} of VM {} deleted", self.0, vm.label)
    }
}

fn request_for(vm: &Target, snapshot: &str) -> v1::SnapshotRequest {
    v1::SnapshotRequest {
        project: vm.project.clone(),
        vm: vm.vm.clone(),
        snapshot: snapshot.to_owned(),
        ..Default::default()
    }
}

/// Returns the snapshots of a VM, or of all VMs for `-`.
pub(crate) async fn list(
    session: &Session,
    project: String,
    vm: String,
    omit_secrets: bool,
) -> Result<Vec<v1::Snapshot>> {
    let page = Some(v1::Page { page_size: 1000, ..Default::default() });
    let request = v1::ListSnapshotsRequest { project, vm, page, freshness: None, omit_secrets };
    Ok(all_pages!(session, SnapshotsClient, list_snapshots, request, snapshots).0)
}

pub(crate) async fn get(
    session: &Session,
    project: String,
    vm: String,
    snapshot: String,
    omit_secrets: bool,
) -> Result<v1::Snapshot> {
    let request = v1::GetSnapshotRequest { project, vm, snapshot, freshness: None, omit_secrets };
    Ok(call!(session, SnapshotsClient, get_snapshot, request).await?)
}

/// Rolls the disks of VMs back to a snapshot.
pub(crate) async fn roll_back(
    session: &Session,
    which: Snapshots,
    discard_memory: bool,
) -> Result<()> {
    let (vms, name) = which.resolve(session).await?;
    for_each(session, &vms, async |vm| roll_back_vm(session, vm, &name, discard_memory).await).await
}

async fn roll_back_vm(
    session: &Session,
    vm: &Target,
    name: &str,
    discard_memory: bool,
) -> Result<()> {
    let list = format!("novacron snapshot list {}", vm.name);
    let snapshot = get(session, vm.project.clone(), vm.vm.clone(), name.to_owned(), true).await?;

    let request = v1::SnapshotRequest { discard_memory, ..request_for(vm, name) };
    let outcome = change!(session, SnapshotsClient, roll_back_vm, request).await?;
    for volume in snapshot.skipped_volumes {
        eprintln!("warning: volume {} is not rolled back: {}", volume.name, volume.message);
    }
    session.finish_vm(&vm.label, "rolled back", &outcome).await?;
    eprintln!("the disks' previous contents are kept for a day: `{list}` shows them as replaced-N");
    Ok(())
}
