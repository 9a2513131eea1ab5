//! VMs that were deleted within the last day, and can be brought back.

use anyhow::Result;
use clap::Args;
use client::v1::{self, deleted_vms_client::DeletedVmsClient};

use super::Project;
use crate::{
    Session, all_pages, change,
    command::compute::volume,
    confirm::{Confirm, Question},
    output::{Column, at, column, mib, number, wide},
};

/// The options of `vm undelete`.
#[derive(Args, Clone, Debug)]
pub struct Undelete {
    /// The name or id of the deleted VM. A name means the one that was deleted last.
    vm: String,
    #[command(flatten)]
    project: Project,
    /// A new name, if another VM has taken the old one.
    #[arg(long, value_name = "NAME")]
    name: Option<String>,
    /// Do not start the VM, even if it was running.
    #[arg(long)]
    stopped: bool,
}

/// The options of `vm purge`.
#[derive(Args, Clone, Debug)]
pub struct Purge {
    /// The name or id of the deleted VM. A name means the one that was deleted last.
    vm: String,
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
    column("SNAPSHOTS", |row| number(row, "snapshots")),
    column("ID", |row| at(row, "id")),
];

/// Formats how long a deleted VM or volume is kept.
pub(crate) fn expires_in(row: &serde_json::Value) -> String {
    match number(row, "expiresInSeconds").parse::<u64>() {
        _ if row["foundRunning"] == true => "on hold, found running".to_owned(),
        _ if row["onHold"] == true => "on hold".to_owned(),
        Ok(seconds @ 3_600..) => format!("{} h", seconds / 3_600),
        Ok(seconds) => format!("{} min", seconds / 60),
        Err(_) => "-".to_owned(),
    }
}

pub(super) async fn show(session: &Session, project: String, page: v1::Page) -> Result<()> {
    session.output.rows(&list(session, project, page).await?, COLUMNS)
}

async fn list(session: &Session, project: String, page: v1::Page) -> Result<Vec<v1::DeletedVm>> {
    let request = v1::ListDeletedVmsRequest { project, page: Some(page), freshness: None };
    Ok(all_pages!(session, DeletedVmsClient, list_deleted_vms, request, deleted_vms).0)
}

pub(super) async fn undelete(session: &Session, options: Undelete) -> Result<()> {
    let name = options.name.as_ref().unwrap_or(&options.vm).clone();
    let project = options.project.resolve(session);

    let page = v1::Page { page_size: 1000, ..Default::default() };
    let deleted = list(session, project.clone(), page).await.unwrap_or_default();
    let count = deleted.iter().filter(|row| row.name == options.vm).count();
    warn_of_namesakes("vm", &options.vm, &project, count);

    let request = v1::UndeleteVmRequest {
        mutation: None,
        project: project.clone(),
        deleted_vm: options.vm,
        name: options.name.unwrap_or_default(),
        stopped: options.stopped,
    };
    let outcome = change!(session, DeletedVmsClient, undelete_vm, request).await?;
    session.finish_vm(&name, "undeleted", &outcome).await?;

    if session.output.is_table() {
        volume::hint_at_deleted(session, project).await;
    }
    Ok(())
}

/// Warns if a name stands for several deleted objects. `noun` is their command.
pub(crate) fn warn_of_namesakes(noun: &str, name: &str, project: &str, count: usize) {
    if count > 1 {
        eprintln!(
            "warning: {count} deleted objects have the name {name}, which means the one that was deleted last; \
             `novacron {noun} list --deleted -p {project}` has the ids of the others"
        );
    }
}

pub(super) async fn purge(session: &Session, Purge { vm, project, .. }: Purge) -> Result<()> {
    let project = project.resolve(session);
    let text = format!("Remove the disks of deleted VM {vm} of project {project} for good?");
    let question = Question::Ask(&text);
    let request = v1::PurgeVmRequest { mutation: None, project, deleted_vm: vm.clone() };
    let outcome = change!(session, DeletedVmsClient, purge_vm, request, question).await?;
    session.finish_vm(&vm, "purged", &outcome).await
}

/// Explains how to undo a deletion, if the cluster has kept any of these VMs.
pub(super) async fn hint_at_undelete(session: &Session, project: String, vms: &[v1::Vm]) {
    let page = v1::Page { page_size: 1000, ..Default::default() };
    // The deletion has succeeded, so a failure here only costs the hint.
    let mut kept = list(session, project, page).await.unwrap_or_default();
    kept.retain(|row| vms.iter().any(|vm| vm.id == row.id));
    if let Some(text) = undo_text(&kept, vms.len(), session.project()) {
        session.hint(&text);
    }
}

fn undo_text(kept: &[v1::DeletedVm], deleted: usize, default_project: &str) -> Option<String> {
    let v1::DeletedVm { name, project, .. } = kept.first()?;
    let option = if kept.iter().any(|row| row.project != *project) {
        " -A".to_owned()
    } else if project == default_project {
        String::new()
    } else {
        format!(" -p {project}")
    };
    Some(match deleted {
        1 => format!("`novacron vm undelete {name}{option}` brings it back, for up to a day"),
        _ => format!(
            "{} of them can be brought back for up to a day: see `novacron vm list --deleted{option}` and `novacron vm \
             undelete`",
            kept.len()
        ),
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn undo_is_offered_only_for_vms_that_were_kept() {
        let (name, project) = ("web".to_owned(), "shop".to_owned());
        let web = [v1::DeletedVm { name, project, ..Default::default() }];
        let check = |kept: &[v1::DeletedVm], deleted, project, expected: Option<&str>| {
            let text = undo_text(kept, deleted, project);
            assert_eq!(text.as_ref().and_then(|text| text.split('`').nth(1)), expected);
        };
        check(&[], 1, "shop", None);
        check(&web, 1, "shop", Some("novacron vm undelete web"));
        check(&web, 1, "default", Some("novacron vm undelete web -p shop"));
        check(&web, 3, "shop", Some("novacron vm list --deleted"));
    }
}
