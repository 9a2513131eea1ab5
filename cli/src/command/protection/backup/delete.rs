//! `backup delete`.

use anyhow::Result;
use clap::{Args, builder::NonEmptyStringValueParser};
use client::v1::{self, vm_backups_client::VmBackupsClient};

use super::{COLUMNS, describe, get, is_not_found, list};
use crate::{
    Session, call, command::compute::vm::Project, confirm::Confirm, exit::Exit, output::count,
};

/// The options of `backup delete`.
#[derive(Args, Clone, Debug)]
pub struct Options {
    /// The id of the backup, as `backup list` shows it.
    #[arg(required_unless_present_any = ["vm", "filter"], conflicts_with_all = ["vm", "filter", "dry_run"])]
    id: Option<String>,
    /// Delete all backups of the VMs that have or had this name, except protected ones.
    #[arg(long, value_name = "NAME", value_parser = NonEmptyStringValueParser::new())]
    vm: Option<String>,
    /// Delete all backups that match a filter such as `vm_exists=false`, except protected ones.
    #[arg(long, value_name = "FILTER", value_parser = NonEmptyStringValueParser::new())]
    filter: Option<String>,
    /// Only list the backups that would be deleted.
    #[arg(long)]
    dry_run: bool,
    #[command(flatten)]
    project: Project,
    #[command(flatten)]
    confirm: Confirm,
}

pub(super) async fn run(session: &Session, options: Options) -> Result<()> {
    let Options { id, vm, filter, dry_run, project, confirm } = options;
    let project = project.resolve(session);
    if let Some(id) = id {
        return delete_by_id(session, &project, &id, confirm).await;
    }
    if let Some(filter) = &filter {
        crate::selector::parse_for_change(filter)?;
    }

    let mut backups =
        list(session, project.clone(), vm.unwrap_or_default(), filter.unwrap_or_default()).await?;
    let matched = backups.len();
    backups.retain(|it| !it.protected && !matches!(it.state.as_str(), "uploading" | "deleting"));
    if matched > backups.len() {
        let others = count(matched - backups.len(), "backup");
        session.hint(&format!("skipping {others}: protected, uploading or being deleted"));
    }
    if dry_run {
        return session.output.rows(&backups, COLUMNS);
    }
    if backups.is_empty() {
        return Err(
            Exit::NotFound("no backup matches; see `novacron backup list`".to_owned()).into()
        );
    }
    let existing = backups.iter().filter(|backup| backup.vm_exists).count();
    let all = count(backups.len(), "backup");
    confirm
        .ask(&format!("Delete {all} of project {project}, {existing} of them of VMs that exist?"))
        .await?;
    for backup in &backups {
        delete(session, &project, backup).await?;
    }
    Ok(())
}

async fn delete_by_id(session: &Session, project: &str, id: &str, confirm: Confirm) -> Result<()> {
    let backup = match get(session, project, id).await {
        Err(error) if is_not_found(&error) => {
            confirm.ask(&format!("Delete backup {id}, if it is one of a cluster?")).await?;
            return send(session, project, id, &format!("backup {id}")).await;
        }
        found => found?,
    };
    // A name would select the newest backup, which is the one to keep.
    if backup.vm == id {
        let text = format!("name the backup by its id; see `novacron backup list {id}`");
        return Err(Exit::Usage(text).into());
    }
    confirm.ask(&format!("Delete {}?", describe(&backup))).await?;
    delete(session, project, &backup).await
}

async fn delete(session: &Session, project: &str, backup: &v1::Backup) -> Result<()> {
    send(session, project, &backup.id, &describe(backup)).await?;
    let left = get(session, project, &backup.id).await.map(|it| it.copies).unwrap_or_default();
    for copy in left.iter().filter(|copy| copy.state != "deleting") {
        session.hint(&format!("it stays in store {}, which is append-only or on hold", copy.store));
    }
    Ok(())
}

async fn send(session: &Session, project: &str, id: &str, what: &str) -> Result<()> {
    let mutation = session.mutation(false).await?;
    let request =
        v1::DeleteBackupRequest { mutation, project: project.to_owned(), backup: id.to_owned() };
    let outcome = call!(session, VmBackupsClient, delete_backup, request).await?;
    session.finish(&format!("{what} deleted"), Some(outcome)).await
}
