//! Starts, stops, migrates and deletes VMs.

use std::collections::BTreeMap;

use anyhow::Result;
use client::v1::{self, operations_client::OperationsClient, vms_client::VmsClient};
use domain::limit::BATCH_MAX;

use super::{
    MigrateFlags, Selection, Target,
    bulk::{self, Change, Errors, Response},
    read,
};
use crate::{Session, call, change, confirm::Question};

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
    /// Its name in `ActOnVms`. The other actions have options or losses for each VM.
    const fn in_batch(self) -> Option<&'static str> {
        match self {
            Action::Start => Some("start"),
            Action::Stop { force: false } => Some("stop"),
            Action::Stop { force: true } => Some("kill"),
            Action::Reboot { force: false } => Some("reboot"),
            Action::Reboot { force: true } => Some("reset"),
            Action::Pause => Some("pause"),
            Action::Rescue
            | Action::Suspend
            | Action::Resume
            | Action::Migrate(_)
            | Action::Delete { .. } => None,
        }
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

impl Change for Action<'_> {
    async fn send(
        &self,
        session: &Session,
        vm: &Target,
        mutation: Option<v1::Mutation>,
    ) -> Response {
        let project = vm.project.clone();
        let vm = vm.vm.clone();
        let request = v1::VmActionRequest {
            mutation: mutation.clone(),
            project: project.clone(),
            vm: vm.clone(),
        };
        match *self {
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

    fn done(&self, vm: &Target, _: &v1::Outcome) -> String {
        format!("VM {} {}", vm.label, self.past_tense())
    }
}

/// Applies the action to the selected VMs.
pub(super) async fn apply(
    session: &Session,
    selection: &Selection,
    action: Action<'_>,
) -> Result<()> {
    if let Action::Migrate(flags) = action
        && flags.dry_run
    {
        return check_migrations(session, &selection.targets(session).await?, flags).await;
    }

    // A wrong name would fail the whole batch.
    if let Some(name) = action.in_batch().filter(|_| !selection.is_one_name())
        && let Ok(vms) = selection.vms(session, true).await
    {
        let project = selection.project(session)?;
        let vms = selection.targets_of(&vms);

        let mut responses = Vec::new();
        for part in vms.chunks(BATCH_MAX) {
            responses.extend(send_batch(session, &project, part, action, name).await?);
        }
        return bulk::finish_all(session, &vms, &action, responses).await;
    }

    bulk::change_all(session, &selection.targets(session).await?, &action, Question::IfLosses).await
}

/// Applies the action in one request, so that the cluster knows all VMs when it works out their start order.
async fn send_batch(
    session: &Session,
    project: &str,
    vms: &[Target],
    action: Action<'_>,
    name: &str,
) -> Result<Vec<Response>> {
    let request = v1::ActOnVmsRequest {
        mutation: session.mutation(false).await?,
        project: project.to_owned(),
        action: name.to_owned(),
        vms: vms.iter().map(|vm| vm.vm.clone()).collect(),
        ..Default::default()
    };
    let batch = call!(session, VmsClient, act_on_vms, request).await?;
    session.client.record_revision(batch.revision);
    session.warn_of(&batch);

    bulk::note_accepted(session, &format!("the selection {}", action.past_tense()), &batch);
    let mut children = children(session, &batch.operation).await?;
    session.pending.remove(&batch.operation);

    let mut responses = Vec::new();
    for vm in vms {
        // A VM that needs no change gets no child.
        let child = children.remove(&(vm.project.clone(), vm.name.clone())).unwrap_or_default();

        // A request of its own waits for background work, and its refusal has a reason for scripts.
        if child.status == "rolled_back" && child.steps.is_empty() {
            responses.push(bulk::send(session, vm, &action, 0).await);
            continue;
        }

        let outcome = v1::Outcome {
            kind: "vm".to_owned(),
            object: vm.vm.clone(),
            key: vm.vm.clone(),
            operation: child.id,
            revision: batch.revision,
            ..Default::default()
        };
        bulk::note_accepted(session, &action.done(vm, &outcome), &outcome);
        responses.push(Ok(outcome));
    }
    Ok(responses)
}

/// Returns the children of an operation, by the project and the name of their VM.
async fn children(
    session: &Session,
    parent: &str,
) -> Result<BTreeMap<(String, String), v1::Operation>> {
    let page =
        v1::Page { filter: format!("parent={parent}"), page_size: 1000, ..Default::default() };
    let mut request = v1::ListOperationsRequest { page: Some(page), freshness: None };
    let mut children = BTreeMap::new();

    // `all_pages!` would follow --stale, and so miss some.
    loop {
        let response = call!(session, OperationsClient, list_operations, request.clone()).await?;
        for child in response.operations {
            children.insert((child.project.clone(), child.vm.clone()), child);
        }

        if response.next_page_token.is_empty() {
            return Ok(children);
        }
        request.page.get_or_insert_default().page_token = response.next_page_token;
    }
}

async fn check_migrations(session: &Session, vms: &[Target], flags: &MigrateFlags) -> Result<()> {
    let dry_runs = bulk::check_all(session, vms, &Action::Migrate(flags)).await;
    let mut errors = Errors::new(session);

    for (vm, dry_run) in vms.iter().zip(dry_runs) {
        match dry_run {
            Ok(outcome) => {
                session.warn_of(&outcome);
                super::cloud::explain(session, &vm.project, &vm.name, flags).await?;
                session.finish(&format!("VM {} can be migrated", vm.label), None).await?;
            }
            Err(error) => errors.add(bulk::with_name(error.into(), vm)),
        }
    }
    errors.into_result()
}

/// Gives up the memory of the suspended VMs among the selected ones, unless they would refuse the action that follows.
pub(super) async fn discard_memory(
    session: &Session,
    selection: &Selection,
    next: Action<'_>,
) -> Result<()> {
    let mut vms = selection.vms(session, true).await?;
    vms.retain(|vm| vm.suspended);

    for vm in selection.targets_of(&vms) {
        next.send(session, &vm, session.mutation(true).await?).await?;

        let request = v1::VmActionRequest { mutation: None, project: vm.project, vm: vm.vm };
        let outcome = change!(session, VmsClient, discard_vm_memory, request).await?;
        session.client.record_revision(outcome.revision);
        session.hint(&format!("memory of VM {} discarded", vm.label));
    }
    Ok(())
}
