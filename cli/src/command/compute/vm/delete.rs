//! `vm delete`: on a terminal it lists what will be lost, and asks.

use anyhow::Result;
use clap::Args;
use client::v1;

use super::{
    COLUMNS, Selection,
    bulk::{Action, apply_to_each, check_each, ensure_not_empty, selected_vms, send_to_each},
    deleted,
};
use crate::{
    Session,
    command::compute::snapshot,
    confirm::{Confirm, Question},
    output::plain,
};

/// The options of `vm delete`.
#[derive(Args, Clone, Debug)]
pub struct Delete {
    #[command(flatten)]
    selection: Selection,
    #[command(flatten)]
    confirm: Confirm,
    /// Only show which VMs would be deleted.
    #[arg(long)]
    pub(super) dry_run: bool,
    /// Remove the disks at once, so that `vm undelete` cannot bring the VMs back.
    #[arg(long)]
    now: bool,
}

pub(super) async fn run(session: &Session, options: Delete) -> Result<()> {
    let Delete { selection, confirm, dry_run, now } = options;
    ensure_not_empty(&selection)?;
    if dry_run {
        return show_dry_run(session, &selection, now).await;
    }
    let vms = match selected_vms(session, &selection, true).await {
        Ok(vms) => vms,
        Err(error) if confirm.is_interactive() => return Err(error),
        // `each` reports a missing VM, and deletes the others.
        Err(_) => Vec::new(),
    };
    for vm in vms.iter().filter(|vm| vm.adopted) {
        eprintln!("VM {} was adopted: the files that it came with are deleted too", vm.name);
    }
    let project = selection.project.resolve(session);
    if confirm.is_interactive() {
        // Delete only the confirmed VMs, not others that match the filter by now.
        let names: Vec<_> = vms.iter().map(|vm| vm.name.clone()).collect();
        let checked = check_each(session, &project, &names, Action::Delete { now }).await;

        let question = confirmation_prompt(session, &project, &vms, now).await?;
        session.confirm_change(&checked.outcome, Question::Ask(&question)).await?;
        send_to_each(session, &project, names, Action::Delete { now }, Some(checked)).await?;
    } else {
        apply_to_each(session, selection, Action::Delete { now }).await?;
    }

    if !now && !session.no_wait && session.output.is_table() {
        deleted::hint_at_undelete(session, project, &vms).await;
    }
    Ok(())
}

/// Lists the selected VMs, with what their deletion takes along and what the cluster would refuse.
async fn show_dry_run(session: &Session, selection: &Selection, now: bool) -> Result<()> {
    let vms = selected_vms(session, selection, !session.output.shows_secrets()).await?;
    session.output.rows(&vms, COLUMNS)?;
    if !session.output.is_table() {
        return Ok(());
    }

    let names: Vec<String> = vms.into_iter().map(|vm| vm.name).collect();
    let checked =
        check_each(session, &selection.project.resolve(session), &names, Action::Delete { now })
            .await;
    session.warn_of(&checked.outcome);
    for (name, refusal) in checked.refusals {
        eprintln!("warning: VM {name} would not be deleted: {}", plain(&refusal.to_string()));
    }
    Ok(())
}

async fn confirmation_prompt(
    session: &Session,
    project: &str,
    vms: &[v1::Vm],
    now: bool,
) -> Result<String> {
    let is_selected = |name: &str| vms.iter().any(|vm| vm.name == name);
    let snapshots = snapshot::list(session, project.to_owned(), "-".to_owned(), true).await?;

    let snapshots = snapshots.iter().filter(|snapshot| is_selected(&snapshot.vm));
    let snapshots = snapshots.map(|snapshot| format!("{}/{}", snapshot.vm, snapshot.name));
    let lists: [(&str, Vec<String>); 2] = [
        ("VMs", vms.iter().map(|vm| format!("{} ({})", vm.name, vm.phase)).collect()),
        ("Snapshots deleted too", snapshots.collect()),
    ];
    let lists = lists.iter().filter(|(_, names)| !names.is_empty());
    let mut lines: Vec<String> =
        lists.map(|(heading, names)| format!("{heading}: {}", abbreviate(names))).collect();
    let end = if now { " for good?" } else { "?" };
    lines.push(match vms {
        [vm] => format!("Delete VM {} of project {project} and its disks{end}", vm.name),
        _ => format!("Delete {} VMs of project {project} and their disks{end}", vms.len()),
    });
    Ok(lines.join("\n"))
}

/// Joins the first 10 names, and counts the rest.
fn abbreviate(names: &[String]) -> String {
    const NAMED_MAX: usize = 10;
    let (named, rest) = names.split_at(names.len().min(NAMED_MAX));
    match rest.len() {
        0 => named.join(", "),
        more => format!("{} and {more} more", named.join(", ")),
    }
}

#[cfg(test)]
mod tests {
    #[test]
    fn long_lists_are_abridged() {
        for (count, end) in [(2, "web-1, web-2"), (10, "web-9, web-10"), (11, "web-10 and 1 more")]
        {
            let names: Vec<String> = (1..=count).map(|number| format!("web-{number}")).collect();
            let text = super::abbreviate(&names);
            assert!(text.starts_with("web-1, ") && text.ends_with(end), "{text}");
        }
    }
}
