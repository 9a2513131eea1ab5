//! One command for many VMs.

use std::collections::{BTreeMap, BTreeSet};

use anyhow::{Result, bail};
use client::v1::{self, vms_client::VmsClient};

use super::{MigrateFlags, Project, Selection, filter::from_selector, list, read};
use crate::{
    Session, call, change, confirm::Question, exit::Exit, progress::still_running_text, report,
};

/// The action to apply to each VM.
#[derive(Clone, Copy)]
pub(super) enum Action<'a> {
    Start,
    Rescue,
    Stop { force: bool },
    Reboot { force: bool },
    Pause,
    Suspend,
    Resume,
    Migrate(&'a MigrateFlags),
    Delete { now: bool },
}

impl Action<'_> {
    const fn is_dry_run(self) -> bool {
        matches!(self, Action::Migrate(flags) if flags.dry_run)
    }

    const fn past_tense(self) -> &'static str {
        match self {
            Action::Start | Action::Rescue => "started",
            Action::Stop { .. } => "stopped",
            Action::Reboot { .. } => "rebooted",
            Action::Pause => "paused",
            Action::Suspend => "suspended",
            Action::Resume => "resumed",
            Action::Migrate(flags) if flags.cloud.test => "tested",
            Action::Migrate(_) => "migrated",
            Action::Delete { .. } => "deleted",
        }
    }
}

/// Returns each name once, in the given order.
fn unique(names: &[String]) -> impl Iterator<Item = &String> {
    let mut seen = BTreeSet::new();
    names.iter().filter(move |name| seen.insert(*name))
}

/// Fetches the selected VMs.
pub(super) async fn selected_vms(
    session: &Session,
    selection: &Selection,
    omit_secrets: bool,
) -> Result<Vec<v1::Vm>> {
    let project = &selection.project.resolve(session);
    let Some(filter) = &selection.selector else {
        let mut vms = Vec::new();
        for name in unique(&selection.names) {
            vms.push(read(session, project, name, omit_secrets).await?);
        }
        return Ok(vms);
    };
    // An empty filter probably comes from an unset shell variable.
    if filter.split(" AND ").all(|term| term.trim().is_empty()) {
        let message = "the filter is empty; `-l name:` selects all VMs";
        return Err(Exit::Usage(message.to_owned()).into());
    }
    let page = v1::Page { filter: from_selector(filter), page_size: 1000, ..Default::default() };
    let vms = list(session, project, page, omit_secrets).await?;
    if vms.is_empty() {
        return Err(Exit::NotFound("no VM matches the filter".to_owned()).into());
    }
    Ok(vms)
}

pub(super) fn ensure_not_empty(selection: &Selection) -> Result<()> {
    if selection.names.is_empty() && selection.selector.is_none() {
        bail!("name at least one VM, or select VMs with --selector");
    }
    Ok(())
}

/// Returns the names of the VMs that a filter selects.
pub(crate) async fn selected_names(
    session: &Session,
    project: &Project,
    filter: &str,
) -> Result<Vec<String>> {
    let selection = Selection {
        names: Vec::new(),
        selector: Some(filter.to_owned()),
        project: project.clone(),
    };
    Ok(selected_vms(session, &selection, true).await?.into_iter().map(|vm| vm.name).collect())
}

/// Changes one VM after the other. A refusal does not stop the others; the last one is returned.
pub(crate) async fn for_each(
    session: &Session,
    names: &[String],
    change: impl AsyncFn(&str) -> Result<()>,
) -> Result<()> {
    let mut last_error = None;

    for name in unique(names) {
        let Err(error) = change(name).await else { continue };
        let is_refusal = matches!(error.downcast_ref(), Some(client::Error::Refused(_)))
            || matches!(error.downcast_ref(), Some(Exit::Usage(_)));
        let error = if names.len() > 1 { with_name(error, name) } else { error };

        if let Some(before) = last_error.replace(error) {
            print_error(session, &before);
        }
        if !is_refusal {
            break;
        }
    }
    last_error.map_or(Ok(()), Err)
}

fn with_name(error: anyhow::Error, name: &str) -> anyhow::Error {
    let vm = format!("VM {name}");

    // Most errors name the VM already.
    if error.to_string().contains(&vm) { error } else { error.context(vm) }
}

fn print_error(session: &Session, error: &anyhow::Error) {
    if session.output.is_structured() {
        eprintln!("{}", report::error_json(error));
    } else {
        eprintln!("error: {error:#}{}", report::reason_in_brackets(error));
    }
}

/// Gives up the memory of the suspended VMs among the selected ones, unless they would refuse the action that follows.
pub(super) async fn discard_memory(
    session: &Session,
    selection: &Selection,
    next: Action<'_>,
) -> Result<()> {
    for vm in selected_vms(session, selection, true).await?.into_iter().filter(|vm| vm.suspended) {
        send_action(session, &vm.project, &vm.name, next, true, 0).await?;

        let request = v1::VmActionRequest { mutation: None, project: vm.project, vm: vm.id };
        let outcome = change!(session, VmsClient, discard_vm_memory, request).await?;
        session.client.record_revision(outcome.revision);
        session.hint(&format!("memory of VM {} discarded", vm.name));
    }
    Ok(())
}

/// Applies the action to the selected VMs. On a terminal it first asks about losses.
pub(super) async fn apply_to_each(
    session: &Session,
    selection: Selection,
    action: Action<'_>,
) -> Result<()> {
    ensure_not_empty(&selection)?;
    let names: Vec<String> = match &selection.selector {
        None => unique(&selection.names).cloned().collect(),
        Some(_) => {
            selected_vms(session, &selection, true).await?.into_iter().map(|vm| vm.name).collect()
        }
    };
    let project = selection.project.resolve(session);

    let mut confirmed = None;
    if session.confirm.is_interactive() && !action.is_dry_run() {
        let checked = check_each(session, &project, &names, action).await;
        session.confirm_change(&checked.outcome, Question::IfLosses).await?;
        confirmed = Some(checked).filter(|checked| !checked.outcome.losses.is_empty());
    }
    send_to_each(session, &project, names, action, confirmed).await
}

/// Sends all requests before it waits, so that the operations run concurrently. With a dry run that the user has
/// `confirmed`, it does only what that has shown.
pub(super) async fn send_to_each(
    session: &Session,
    project: &str,
    names: Vec<String>,
    action: Action<'_>,
    confirmed: Option<Checked>,
) -> Result<()> {
    let is_dry_run = action.is_dry_run();
    let Checked { fingerprints, refusals, .. } = confirmed.unwrap_or_default();
    let mut refusals = BTreeMap::from_iter(refusals);

    let done = action.past_tense();
    let mut accepted = BTreeMap::new();
    let mut last_error = None;
    for name in names {
        let fingerprint = fingerprints.get(&name).copied().unwrap_or(0);
        let sent = match refusals.remove(&name) {
            Some(refusal) => Err(refusal),
            None => send_action(session, project, &name, action, is_dry_run, fingerprint).await,
        };

        match sent {
            Ok(outcome)
                if let Action::Migrate(flags) = action
                    && is_dry_run =>
            {
                session.warn_of(&outcome);
                super::cloud::explain(session, project, &name, flags).await?;
                session.finish(&format!("VM {name} can be migrated"), None).await?;
            }
            Ok(outcome) => {
                let (what, operation) = (format!("VM {name} {done}"), &outcome.operation);
                session.pending.add(operation, still_running_text(&what, "accepted", operation));
                accepted.insert(name, outcome);
            }
            Err(error) => {
                let error = with_name(error.into(), &name);
                // The last error is returned, and earlier ones are printed.
                if let Some(before) = last_error.replace(error) {
                    print_error(session, &before);
                }
            }
        }
    }
    for (name, outcome) in accepted {
        if let Err(error) = session.finish_vm(&name, done, &outcome).await {
            last_error.iter().for_each(|before| print_error(session, before));
            return Err(error);
        }
    }
    last_error.map_or(Ok(()), Err)
}

/// The result of a dry run for each VM.
#[derive(Default)]
pub(super) struct Checked {
    /// All losses and warnings.
    pub(super) outcome: v1::Outcome,
    /// The names of the VMs for which the action would be refused, each with the reason.
    pub(super) refusals: Vec<(String, client::Error)>,
    /// The fingerprints of the others, by their names.
    fingerprints: BTreeMap<String, u64>,
}

pub(super) async fn check_each(
    session: &Session,
    project: &str,
    names: &[String],
    action: Action<'_>,
) -> Checked {
    let mut checked = Checked::default();
    for name in names {
        match send_action(session, project, name, action, true, 0).await {
            Ok(outcome) => {
                checked.fingerprints.insert(name.clone(), outcome.fingerprint);
                checked.outcome.losses.extend(outcome.losses);
                checked.outcome.more_losses += outcome.more_losses;
                checked.outcome.warnings.extend(outcome.warnings);
            }
            Err(error) => checked.refusals.push((name.clone(), error)),
        }
    }
    checked
}

async fn send_action(
    session: &Session,
    project: &str,
    name: &str,
    action: Action<'_>,
    is_dry_run: bool,
    fingerprint: u64,
) -> Result<v1::Outcome, client::Error> {
    let (project, vm) = (project.to_owned(), name.to_owned());
    let mutation = session.client.new_mutation().await?;
    let mutation = mutation.map(|mutation| v1::Mutation {
        validate_only: is_dry_run,
        fingerprint,
        ..mutation
    });
    let request = v1::VmActionRequest {
        mutation: mutation.clone(),
        project: project.clone(),
        vm: vm.clone(),
    };
    match action {
        Action::Start => call!(session, VmsClient, start_vm, request).await,
        Action::Rescue => call!(session, VmsClient, rescue_vm, request).await,
        Action::Pause => call!(session, VmsClient, pause_vm, request).await,
        Action::Suspend => call!(session, VmsClient, suspend_vm, request).await,
        Action::Resume => match read(session, &project, &vm, true).await {
            // People resume what they have suspended.
            Ok(found) if found.suspended => call!(session, VmsClient, start_vm, request).await,
            Ok(_) | Err(_) => call!(session, VmsClient, resume_vm, request).await,
        },
        Action::Stop { force } => {
            let stop = v1::StopVmRequest { mutation, project, vm, force };
            call!(session, VmsClient, stop_vm, stop).await
        }
        Action::Reboot { force } => {
            let reboot = v1::RebootVmRequest { mutation, project, vm, force };
            call!(session, VmsClient, reboot_vm, reboot).await
        }
        Action::Migrate(flags) => {
            let cloud = super::cloud::options_for(session, &project, &vm, flags).await?;
            let migrate = v1::MigrateVmRequest {
                mutation,
                project,
                vm,
                host: flags.target(),
                cloud,
                bandwidth_mib_per_second: flags.bandwidth,
                downtime_ms: flags.downtime,
                never_slow_down: flags.never_slow_down,
                priority: flags.priority,
                remote: flags.remote.options(),
                live: flags.live,
            };
            call!(session, VmsClient, migrate_vm, migrate).await
        }
        Action::Delete { now } => {
            let delete = v1::DeleteVmRequest { mutation, project, vm, etag: 0, now };
            call!(session, VmsClient, delete_vm, delete).await
        }
    }
}
