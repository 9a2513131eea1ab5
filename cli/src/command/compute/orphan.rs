//! Orphans: disks that no VM or volume uses.

use anyhow::Result;
use clap::{Args, Subcommand};
use client::v1::{self, orphans_client::OrphansClient};
use domain::vm::EMPTY_IMAGE;

use super::vm::{Project, create::spec_with_image};
use crate::{
    Session, call, change,
    confirm::Confirm,
    exit::Exit,
    output::{Column, at, column, mib, plain, wide, yes_no},
    spec::{SpecFlags, help},
};

/// Subcommands for orphans.
#[derive(Clone, Debug, Subcommand)]
pub enum Verb {
    /// List the orphans on all hosts and in all pools.
    List {
        /// Also list the disks in pools that may belong to another cluster.
        #[arg(long)]
        foreign: bool,
    },
    /// Make an orphan a VM or a volume again, with its snapshots.
    ///
    /// Nothing is copied, and encrypted disks stay encrypted. Disks do not record their VM's CPUs, memory or networks,
    /// so give these as for `vm create`.
    Adopt(Adopt),
    /// Delete an orphan for good.
    Delete {
        #[command(flatten)]
        target: Target,
        #[command(flatten)]
        confirm: Confirm,
    },
}

/// An orphan, and the consent that it may need.
#[derive(Args, Clone, Debug)]
pub struct Target {
    /// The orphan's id or old name, as `orphan list` shows them.
    orphan: String,
    /// Cut the power of its guest, if that is running.
    #[arg(long)]
    end_guest: bool,
    /// Continue although it may belong to another cluster, has a newer copy, or may itself be the newest one.
    #[arg(long)]
    force: bool,
}

/// The options of `orphan adopt`.
#[derive(Args, Clone, Debug)]
#[command(mut_args(help::for_orphan))]
pub struct Adopt {
    #[command(flatten)]
    target: Target,
    /// The name of the new VM or volume. With the name of the orphan's owner, that one switches to this copy.
    name: String,
    #[command(flatten)]
    project: Project,
    /// Do not start the VM.
    #[arg(long)]
    stopped: bool,
    #[command(flatten)]
    spec: Box<SpecFlags>,
}

const COLUMNS: &[Column] = &[
    column("ORPHAN", |row| at(row, "orphan")),
    column("KIND", |row| at(row, "kind")),
    wide("PROJECT", |row| at(row, "project")),
    column("NAME", |row| at(row, "name")),
    column("HOST", |row| at(row, "host")),
    column("POOL", |row| at(row, "pool")),
    column("SIZE", |row| mib(row, "sizeMib")),
    column("ENCRYPTED", |row| yes_no(row, "encrypted")),
    column("STATUS", |row| at(row, "status")),
    column("REASON", |row| at(row, "reason")),
    wide("OWNER", |row| at(row, "owner")),
];

pub(crate) async fn run(session: &Session, verb: Verb) -> Result<()> {
    match verb {
        Verb::List { foreign } => {
            let (shown, hidden): (Vec<_>, Vec<_>) =
                list(session).await?.into_iter().partition(|row| foreign || !row.foreign);
            if !hidden.is_empty() {
                eprintln!(
                    "disks that may belong to another cluster: {}; --foreign lists them",
                    hidden.len()
                );
            }
            session.output.rows(&shown, COLUMNS)
        }
        Verb::Adopt(options) => adopt(session, options).await,
        Verb::Delete { target, confirm } => {
            let v1::OrphanedDisk { orphan, host, .. } = find(session, &target.orphan).await?;
            confirm.ask(&format!("Delete orphan {} for good?", target.orphan)).await?;

            let request = v1::DeleteOrphanedDiskRequest {
                host,
                orphan,
                end_guest: target.end_guest,
                force: target.force,
            };
            call!(session, OrphansClient, delete_orphaned_disk, request).await?;
            session.finish(&format!("orphan {} deleted", target.orphan), None).await
        }
    }
}

async fn list(session: &Session) -> Result<Vec<v1::OrphanedDisk>> {
    let request = v1::ListOrphanedDisksRequest {};
    let response = call!(session, OrphansClient, list_orphaned_disks, request).await?;
    for problem in &response.problems {
        eprintln!("warning: {}", plain(problem));
    }
    Ok(response.orphans)
}

async fn find(session: &Session, text: &str) -> Result<v1::OrphanedDisk> {
    let mut rows = list(session).await?;
    rows.retain(|row| !text.is_empty() && (row.orphan == text || row.name == text));
    if rows.len() > 1 {
        return Err(Exit::Usage(format!(
            "several orphans have the name {text}; use an id from `novacron orphan list`"
        ))
        .into());
    }
    rows.pop().ok_or_else(|| {
        Exit::NotFound(format!("there is no orphan {text}; see `novacron orphan list`")).into()
    })
}

async fn adopt(session: &Session, options: Adopt) -> Result<()> {
    let row = find(session, &options.target.orphan).await?;
    let project = options.project.resolve(session);
    let (noun, spec) = if row.kind == "vm" {
        ("VM", spec_with_image(session, &project, *options.spec, EMPTY_IMAGE).await?)
    } else {
        // The cluster refuses a VM's options for a volume.
        let mut spec = v1::VmSpec::default();
        options.spec.apply_to(&mut spec)?;
        ("volume", spec)
    };

    let request = v1::AdoptOrphanedDiskRequest {
        mutation: None,
        host: row.host,
        orphan: row.orphan,
        project,
        name: options.name.clone(),
        spec: Some(spec),
        stopped: options.stopped,
        end_guest: options.target.end_guest,
        force: options.target.force,
    };
    let outcome = change!(session, OrphansClient, adopt_orphaned_disk, request).await?;
    session.finish(&format!("{noun} {} adopted", options.name), Some(outcome)).await
}
