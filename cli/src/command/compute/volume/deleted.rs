//! Deleting a volume, and bringing it back within a day.

use anyhow::Result;
use clap::Args;
use client::v1::{self, volumes_client::VolumesClient};

use crate::{
    Session, all_pages, change,
    command::compute::vm::{
        Project,
        deleted::{expires_in, warn_of_namesakes},
    },
    confirm::{Confirm, Question},
    output::{Column, at, column, mib, showing, wide},
};

/// The options of `volume delete`.
#[derive(Args, Clone, Debug)]
pub struct Delete {
    /// The name or id of the volume.
    name: String,
    #[command(flatten)]
    project: Project,
    /// Remove its data at once. It cannot be brought back.
    #[arg(long)]
    now: bool,
    #[command(flatten)]
    confirm: Confirm,
}

/// The options of `volume undelete`.
#[derive(Args, Clone, Debug)]
pub struct Undelete {
    /// The name or id of the deleted volume. A name means the one that was deleted last.
    volume: String,
    #[command(flatten)]
    project: Project,
    /// A new name, if another volume has taken the old one.
    #[arg(long, value_name = "NAME")]
    name: Option<String>,
}

/// The options of `volume purge`.
#[derive(Args, Clone, Debug)]
pub struct Purge {
    /// The name or id of the deleted volume. A name means the one that was deleted last.
    volume: String,
    #[command(flatten)]
    project: Project,
    #[command(flatten)]
    confirm: Confirm,
}

const COLUMNS: &[Column] = &[
    column("NAME", |row| at(row, "name")),
    wide("PROJECT", |row| at(row, "project")),
    column("DELETED", |row| at(row, "deletedAt")),
    column("EXPIRES IN", expires_in),
    column("SIZE", |row| mib(row, "sizeMib")),
    column("POOL", |row| at(row, "pool")),
    column("ID", |row| at(row, "id")),
];

pub(super) async fn show(
    session: &Session,
    project: String,
    page: v1::Page,
    all_projects: bool,
) -> Result<()> {
    let rows = list(session, project, page).await?;
    session.output.rows(&rows, &showing(COLUMNS, "PROJECT", all_projects))
}

async fn list(
    session: &Session,
    project: String,
    page: v1::Page,
) -> Result<Vec<v1::DeletedVolume>> {
    let request = v1::ListDeletedVolumesRequest { project, page: Some(page), freshness: None };
    Ok(all_pages!(session, VolumesClient, list_deleted_volumes, request, deleted_volumes).0)
}

pub(super) async fn delete(session: &Session, options: Delete) -> Result<()> {
    let Delete { name, project, now, .. } = options;
    let project = project.resolve(session);
    let end = if now { "for good" } else { "with all its data" };
    let text = format!("Delete volume {name} of project {project} {end}?");

    let request = v1::DeleteVolumeRequest {
        project: project.clone(),
        volume: name.clone(),
        now,
        ..Default::default()
    };
    let outcome =
        change!(session, VolumesClient, delete_volume, request, Question::Ask(&text)).await?;
    let id = outcome.object.clone();
    session.finish(&format!("volume {name} deleted"), Some(outcome)).await?;

    if !now && session.output.is_table() {
        hint_at_undelete(session, project, &id).await;
    }
    Ok(())
}

/// Explains how to undo a deletion, if the cluster has kept the volume.
async fn hint_at_undelete(session: &Session, project: String, id: &str) {
    let page = v1::Page { page_size: 1000, ..Default::default() };
    // The deletion has succeeded, so a failure here only costs the hint.
    let kept = list(session, project, page).await.unwrap_or_default();
    let Some(v1::DeletedVolume { name, project, .. }) = kept.iter().find(|row| row.id == id) else {
        return;
    };

    let option =
        if project == session.project() { String::new() } else { format!(" -p {project}") };
    session.hint(&format!(
        "`novacron volume undelete {name}{option}` brings it back, for up to a day"
    ));
}

/// Points to the project's deleted volumes, which an undeleted VM may lack. Terraform deletes them apart from their VM.
pub(crate) async fn hint_at_deleted(session: &Session, project: String) {
    let page = v1::Page { page_size: 1000, ..Default::default() };
    let count = list(session, project.clone(), page).await.unwrap_or_default().len();
    if count > 0 {
        session.hint(&format!(
            "volumes that were deleted separately stay deleted ({count}); see `novacron volume list --deleted -p {project}`"
        ));
    }
}

pub(super) async fn undelete(session: &Session, options: Undelete) -> Result<()> {
    let project = options.project.resolve(session);
    let page = v1::Page { page_size: 1000, ..Default::default() };
    let deleted = list(session, project.clone(), page).await.unwrap_or_default();
    let count = deleted.iter().filter(|row| row.name == options.volume).count();
    warn_of_namesakes("volume", &options.volume, &project, count);

    let done = format!("volume {} undeleted", options.name.as_ref().unwrap_or(&options.volume));
    let request = v1::UndeleteVolumeRequest {
        mutation: None,
        project,
        volume: options.volume,
        name: options.name.unwrap_or_default(),
    };
    let outcome = change!(session, VolumesClient, undelete_volume, request).await?;
    session.finish(&done, Some(outcome)).await
}

pub(super) async fn purge(session: &Session, Purge { volume, project, .. }: Purge) -> Result<()> {
    let project = project.resolve(session);
    let text = format!("Remove the data of deleted volume {volume} of project {project} for good?");
    let done = format!("volume {volume} purged");
    let request = v1::PurgeVolumeRequest { mutation: None, project, volume };
    let outcome =
        change!(session, VolumesClient, purge_volume, request, Question::Ask(&text)).await?;
    session.finish(&done, Some(outcome)).await
}
