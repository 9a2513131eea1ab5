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

use super::vm::{Project, for_each, selected_names};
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

impl SnapshotRef {
    fn request(self, session: &Session) -> v1::SnapshotRequest {
        v1::SnapshotRequest {
            mutation: None,
            project: self.project.resolve(session),
            vm: self.vm,
            snapshot: self.snapshot,
            discard_memory: false,
        }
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
        /// The name or id of the VM. With --selector it is left out.
        #[arg(required_unless_present = "selector")]
        vm: Option<String>,
        /// The name of the snapshot. Default: the time in UTC, as in 20260302-091407.
        #[arg(conflicts_with = "selector")]
        name: Option<String>,
        /// Take a snapshot of each VM that matches a filter, such as `tier=gold`, one after the other.
        #[arg(short = 'l', long, value_name = "VM_FILTER")]
        selector: Option<String>,
        #[command(flatten)]
        project: Project,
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
        which: SnapshotRef,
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
        Verb::Create { vm, name, selector, project, must_freeze, memory } => {
            let (vms, name) = match &selector {
                Some(filter) => (selected_names(session, &project, filter).await?, vm),
                None => (Vec::from_iter(vm), name),
            };
            let name =
                name.unwrap_or_else(|| Timestamp::now().strftime("%Y%m%d-%H%M%S").to_string());

            let request = v1::CreateSnapshotRequest {
                project: project.resolve(session),
                name,
                must_freeze,
                with_memory: memory,
                ..Default::default()
            };
            for_each(session, &vms, async |vm| create(session, vm, request.clone()).await).await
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
            let text = format!("Delete snapshot {} of VM {}?", which.snapshot, which.vm);
            let question = Question::Ask(&text);
            let done = format!("snapshot {} of VM {} deleted", which.snapshot, which.vm);
            let request = which.request(session);
            let outcome =
                change!(session, SnapshotsClient, delete_snapshot, request, question).await?;
            session.finish(&done, Some(outcome)).await
        }
    }
}

async fn create(session: &Session, vm: &str, request: v1::CreateSnapshotRequest) -> Result<()> {
    let done = format!("snapshot {} of VM {vm} taken", request.name);
    let request = v1::CreateSnapshotRequest { vm: vm.to_owned(), ..request };
    let outcome = change!(session, SnapshotsClient, create_snapshot, request).await?;
    session.finish(&done, Some(outcome)).await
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

/// Rolls a VM's disks back to a snapshot.
pub(crate) async fn roll_back(
    session: &Session,
    which: SnapshotRef,
    discard_memory: bool,
) -> Result<()> {
    let done = format!("VM {} rolled back", which.vm);
    let list = format!("novacron snapshot list {}", which.vm);
    let request = v1::SnapshotRequest { discard_memory, ..which.request(session) };
    let (project, vm, name) =
        (request.project.clone(), request.vm.clone(), request.snapshot.clone());
    let snapshot = get(session, project, vm, name, true).await?;
    let outcome = change!(session, SnapshotsClient, roll_back_vm, request).await?;
    for volume in snapshot.skipped_volumes {
        eprintln!("warning: volume {} is not rolled back: {}", volume.name, volume.message);
    }
    session.finish(&done, Some(outcome)).await?;
    eprintln!("the disks' previous contents are kept for a day: `{list}` shows them as replaced-N");
    Ok(())
}
