//! `vm delete`: on a terminal it lists what will be lost, and asks.

use anyhow::Result;
use clap::Args;
use client::v1;

use super::{Action, COLUMNS, Selection, Target, bulk, deleted, selection::ALL_PROJECTS};
use crate::{
    Session,
    command::compute::snapshot,
    confirm::{Confirm, Question},
    output::showing,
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
    let project = selection.project(session)?;
    if dry_run {
        return show_dry_run(session, &selection, now).await;
    }

    // Only these VMs are deleted, and not others that match the filter by the time of the answer.
    let (vms, targets) = match selection.vms(session, true).await {
        Ok(vms) => (vms.clone(), selection.targets_of(&vms)),
        Err(error) if confirm.is_interactive() => return Err(error),
        // A missing VM is reported, and the others are deleted.
        Err(_) => (Vec::new(), selection.targets(session).await?),
    };
    for (_, vm) in vms.iter().zip(&targets).filter(|(vm, _)| vm.adopted) {
        eprintln!("VM {} was adopted: the files that it came with are deleted too", vm.label);
    }

    let mut question = String::new();
    if confirm.is_interactive() {
        question = confirmation_prompt(session, &project, &vms, &targets, now).await?;
    }
    bulk::change_all(session, &targets, &Action::Delete { now }, Question::Ask(&question)).await?;

    if !now && !session.no_wait && session.output.is_table() {
        deleted::hint_at_undelete(session, project, &vms).await;
    }
    Ok(())
}

/// Lists the selected VMs, with what their deletion takes along and what the cluster would refuse.
async fn show_dry_run(session: &Session, selection: &Selection, now: bool) -> Result<()> {
    let vms = selection.vms(session, !session.output.shows_secrets()).await?;
    let is_everywhere = selection.project(session)? == ALL_PROJECTS;
    session.output.rows(&vms, &showing(COLUMNS, "PROJECT", is_everywhere))?;
    if !session.output.is_table() {
        return Ok(());
    }

    let targets = selection.targets_of(&vms);
    let dry_runs = bulk::check_all(session, &targets, &Action::Delete { now }).await;
    session.warn_of(&bulk::joined(&dry_runs));
    for (vm, dry_run) in targets.iter().zip(dry_runs) {
        if let Err(refusal) = dry_run {
            eprintln!("warning: VM {} would not be deleted: {refusal}", vm.label);
        }
    }
    Ok(())
}

async fn confirmation_prompt(
    session: &Session,
    project: &str,
    vms: &[v1::Vm],
    targets: &[Target],
    now: bool,
) -> Result<String> {
    let snapshots = snapshot::list(session, project.to_owned(), "-".to_owned(), true).await?;
    let snapshots = snapshots.iter().filter_map(|snapshot| {
        let vm =
            targets.iter().find(|vm| vm.project == snapshot.project && vm.name == snapshot.vm)?;
        Some(format!("{}/{}", vm.label, snapshot.name))
    });
    let phases =
        targets.iter().zip(vms).map(|(target, vm)| format!("{} ({})", target.label, vm.phase));

    let lists: [(&str, Vec<String>); 2] =
        [("VMs", phases.collect()), ("Snapshots deleted too", snapshots.collect())];
    let lists = lists.iter().filter(|(_, names)| !names.is_empty());
    let mut lines: Vec<String> =
        lists.map(|(heading, names)| format!("{heading}: {}", abbreviate(names))).collect();

    let end = if now { " for good?" } else { "?" };
    lines.push(match vms {
        [vm] => format!("Delete VM {} of project {} and its disks{end}", vm.name, vm.project),
        _ if project == ALL_PROJECTS => format!("Delete {} VMs and their disks{end}", vms.len()),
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
