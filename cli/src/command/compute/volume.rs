//! Volumes.

mod deleted;

pub(crate) use deleted::hint_at_deleted;

use anyhow::Result;
use clap::{Args, Subcommand};
use client::v1::{self, volumes_client::VolumesClient};

use super::vm::Project;
use crate::{
    Session, all_pages, call, change,
    output::{Column, at, column, figure, number, showing, showing_used, wide, yes_no},
    spec::parse_mib,
};

/// The options of `volume create`.
#[derive(Args, Clone, Debug)]
pub struct NewVolume {
    /// The name of the volume.
    name: String,
    #[command(flatten)]
    project: Project,
    /// The size: MiB, or with a unit as in 20G.
    #[arg(long, value_name = "MIB", value_parser = parse_mib)]
    size: u32,
    /// The shared storage pool. Without one, the volume stays on the host of the first VM that has it.
    #[arg(long, value_name = "NAME", default_value = "")]
    pool: String,
    /// Delete the volume with the VM that has it. Otherwise it is kept.
    #[arg(long)]
    delete_with_vm: bool,
    /// Encrypt the volume. The cluster needs a data key: see `novacron secret init`.
    /// If the cluster is lost, only a cluster backup and the recovery key together open it.
    #[arg(long)]
    encrypt: bool,
}

/// Where disks are moved to.
#[derive(Args, Clone, Debug)]
#[group(required = true, multiple = true)]
pub struct Destination {
    /// The pool to move to.
    #[arg(long, value_name = "POOL")]
    to: Option<String>,
    /// Move from a pool to the host of the VM.
    #[arg(long, conflicts_with = "to")]
    to_host: bool,
    /// Encrypt the copy. Without another option, it is written where the original is.
    /// If the cluster is lost, only a cluster backup and the recovery key together open it.
    #[arg(long)]
    pub(crate) encrypt: bool,
}

impl Destination {
    /// Whether the disks stay where they are.
    pub(crate) const fn stays(&self) -> bool {
        self.to.is_none() && !self.to_host
    }

    /// The pool for the API, which is empty for the host. `current` has the disks now.
    pub(crate) fn pool(&self, current: &str) -> String {
        if self.stays() { current.to_owned() } else { self.to.clone().unwrap_or_default() }
    }

    /// The end of the message about a finished move.
    pub(crate) fn result(&self) -> String {
        let place = self.to.as_ref().map_or("its host".to_owned(), |pool| format!("pool {pool}"));
        match (self.encrypt, self.stays()) {
            (true, true) => "encrypted".to_owned(),
            (true, false) => format!("encrypted and moved to {place}"),
            (false, _) => format!("moved to {place}"),
        }
    }
}

/// Subcommands for volumes.
#[derive(Clone, Debug, Subcommand)]
pub enum Verb {
    /// Create an empty volume.
    #[command(
        after_help = "Examples:\n  novacron volume create data --size 20G\n  novacron vm attach web data"
    )]
    Create(NewVolume),
    /// Show one volume.
    Get {
        /// The name or id of the volume.
        name: String,
        #[command(flatten)]
        project: Project,
    },
    /// List volumes.
    List {
        #[command(flatten)]
        project: Project,
        /// List the volumes of all projects.
        #[arg(short = 'A', long)]
        all_projects: bool,
        /// A filter, such as `state=available AND pool=fast`.
        #[arg(short = 'l', long, value_name = "FILTER", default_value = "")]
        selector: String,
        /// List the deleted volumes that can be brought back.
        #[arg(long)]
        deleted: bool,
    },
    /// Give a volume another name. Its VM keeps it, with the same serial number.
    Rename {
        /// The name or id of the volume.
        name: String,
        /// The name that it gets.
        new_name: String,
        #[command(flatten)]
        project: Project,
    },
    /// Grow a volume, even while a guest uses it.
    ///
    /// The guest sees the new size at once; grow its partition and file system afterwards.
    #[command(after_help = "Example:\n  novacron volume resize data 40G")]
    Resize {
        /// The name or id of the volume.
        name: String,
        /// The new size: MiB, or with a unit as in 40G.
        #[arg(value_parser = parse_mib)]
        size: u32,
        #[command(flatten)]
        project: Project,
    },
    /// Move a volume to another pool, even while a guest uses it.
    ///
    /// If you cancel the operation, the volume stays where it was.
    #[command(after_help = "Example:\n  novacron volume move data --to fast")]
    Move {
        /// The name or id of the volume.
        name: String,
        #[command(flatten)]
        to: Destination,
        #[command(flatten)]
        project: Project,
    },
    /// Delete a volume that no VM has.
    ///
    /// For a day, `volume undelete` brings it back with its data, unless its space is needed earlier.
    Delete(deleted::Delete),
    /// Bring back a volume that was deleted within the last day.
    #[command(
        after_help = "Examples:\n  novacron volume list --deleted\n  novacron volume undelete data --name data-old"
    )]
    Undelete(deleted::Undelete),
    /// Remove the data of a deleted volume for good.
    Purge(deleted::Purge),
}

const COLUMNS: &[Column] = &[
    column("NAME", |row| at(row, "name")),
    wide("PROJECT", |row| at(row, "project")),
    column("STATE", |row| at(row, "state")),
    column("SIZE", |row| format!("{} MiB", number(row, "sizeMib"))),
    column("VM", |row| at(row, "vm")),
    column("HOST", |row| at(row, "host")),
    column("POOL", |row| at(row, "pool")),
    wide("DELETED WITH VM", |row| yes_no(row, "deleteWithVm")),
    wide("CREATED", |row| at(row, "createdAt")),
    wide("ID", |row| at(row, "id")),
    column("READ-ONLY", |row| yes_no(row, "readOnly")),
    wide("SERIAL", |row| at(row, "serial")),
    wide("ENCRYPTED", |row| yes_no(row, "encrypt")),
    wide("MEMORY OF", |row| at(row, "memoryOf")),
    figure("SIZE MIB", |row| number(row, "sizeMib")),
];

pub(crate) async fn run(session: &Session, verb: Verb) -> Result<()> {
    match verb {
        Verb::Create(NewVolume { name, project, size, pool, delete_with_vm, encrypt }) => {
            let request = v1::CreateVolumeRequest {
                mutation: None,
                project: project.resolve(session),
                name: name.clone(),
                size_mib: size,
                pool,
                delete_with_vm,
                encrypt,
            };
            let outcome = change!(session, VolumesClient, create_volume, request).await?;
            session.finish(&format!("volume {name} created"), Some(outcome)).await
        }
        Verb::Get { name, project } => {
            let request = v1::GetVolumeRequest {
                project: project.resolve(session),
                volume: name,
                freshness: None,
            };
            let volume = call!(session, VolumesClient, get_volume, request).await?;
            session.output.row(&volume, COLUMNS)
        }
        Verb::List { project, all_projects, selector, deleted } => {
            let project = if all_projects { "-".to_owned() } else { project.resolve(session) };
            let page = v1::Page { filter: selector, page_size: 1000, ..Default::default() };
            if deleted {
                return deleted::show(session, project, page, all_projects).await;
            }

            let request = v1::ListVolumesRequest { project, page: Some(page), freshness: None };
            let (volumes, _) = all_pages!(session, VolumesClient, list_volumes, request, volumes);
            let columns = showing_used(COLUMNS, &["MEMORY OF"], &volumes);
            session
                .output
                .of("novacron.v1.Volume")
                .rows(&volumes, &showing(&columns, "PROJECT", all_projects))
        }
        Verb::Resize { name, size, project } => {
            let request = v1::UpdateVolumeRequest {
                project: project.resolve(session),
                volume: name.clone(),
                size_mib: Some(size),
                delete_with_vm: None,
                etag: 0,
                ..Default::default()
            };
            session.track("volume", &[("project", &request.project), ("name", &name)]).await;
            let outcome = change!(session, VolumesClient, update_volume, request).await?;
            session.finish(&format!("volume {name} resized"), Some(outcome)).await
        }
        Verb::Move { name, to, project } => {
            move_volume(session, project.resolve(session), name, to).await
        }
        Verb::Rename { name, new_name, project } => {
            rename(session, project.resolve(session), name, new_name).await
        }
        Verb::Delete(options) => deleted::delete(session, options).await,
        Verb::Undelete(options) => deleted::undelete(session, options).await,
        Verb::Purge(options) => deleted::purge(session, options).await,
    }
}

async fn rename(
    session: &Session,
    project: String,
    volume: String,
    new_name: String,
) -> Result<()> {
    let done = format!("volume {volume} renamed to {new_name}");
    let request =
        v1::RenameVolumeRequest { mutation: None, project, volume, new_name: new_name.clone() };
    let outcome = change!(session, VolumesClient, rename_volume, request).await?;
    session.finish(&done, Some(outcome)).await?;
    session.add_to_result("name", new_name);
    Ok(())
}

/// How long a change waits for the VM's present operation, so that several volumes can be attached at once.
const fn patience(session: &Session) -> std::time::Duration {
    if session.no_wait { std::time::Duration::ZERO } else { session.timeout }
}

/// Attaches a volume to a VM.
pub(crate) async fn attach(
    session: &Session,
    project: String,
    vm: String,
    volume: String,
) -> Result<()> {
    let done = format!("volume {volume} attached");
    let request = v1::AttachVolumeRequest { mutation: None, project, volume, vm };
    let call = session.change_with(|mutation| {
        let request = v1::AttachVolumeRequest { mutation, ..request.clone() };
        session.client.call_when_idle(request, patience(session), async |channel, request| {
            VolumesClient::new(channel).attach_volume(request).await
        })
    });
    session.finish(&done, Some(call.await?)).await
}

/// Detaches a volume from its VM.
pub(crate) async fn detach(session: &Session, project: String, volume: String) -> Result<()> {
    let done = format!("volume {volume} detached");
    let request = v1::DetachVolumeRequest { mutation: None, project, volume, for_deletion: false };
    let call = session.change_with(|mutation| {
        let request = v1::DetachVolumeRequest { mutation, ..request.clone() };
        session.client.call_when_idle(request, patience(session), async |channel, request| {
            VolumesClient::new(channel).detach_volume(request).await
        })
    });
    session.finish(&done, Some(call.await?)).await
}

/// Returns all volumes of a project.
pub(crate) async fn list_all(session: &Session, project: &str) -> Result<Vec<v1::Volume>> {
    let page = Some(v1::Page { page_size: 1000, ..Default::default() });
    let request = v1::ListVolumesRequest { project: project.to_owned(), page, freshness: None };
    let (volumes, _) = all_pages!(session, VolumesClient, list_volumes, request, volumes);
    Ok(volumes)
}

async fn move_volume(
    session: &Session,
    project: String,
    name: String,
    to: Destination,
) -> Result<()> {
    let mut current = String::new();
    if to.stays() {
        let request = v1::GetVolumeRequest {
            project: project.clone(),
            volume: name.clone(),
            freshness: None,
        };
        current = call!(session, VolumesClient, get_volume, request).await?.pool;
    }
    let request = v1::MoveVolumeRequest {
        mutation: None,
        project,
        volume: name.clone(),
        pool: to.pool(&current),
        encrypt: to.encrypt,
    };
    let outcome = change!(session, VolumesClient, move_volume, request).await?;
    let object = format!("volume {name}");
    session.finish_as(crate::progress::Done { object: &object, verb: &to.result() }, &outcome).await
}
