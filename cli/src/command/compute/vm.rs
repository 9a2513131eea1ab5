//! VMs.

mod action;
mod adopt;
mod bulk;
mod clone;
mod cloud;
mod columns;
mod console;
pub(crate) mod cp;
pub(crate) mod create;
mod delete;
pub(crate) mod deleted;
mod exec;
mod export;
mod filter;
mod guest;
pub(crate) mod identity;
pub(crate) mod import;
mod listing;
mod migrate;
mod move_disks;
mod move_project;
mod placement;
mod rebuild;
pub(crate) mod remote;
pub(crate) mod schedule;
mod screen;
mod selection;
mod ssh;
mod update;
mod verb;

pub use adopt::Adopt;
pub(crate) use bulk::{Change, Response, change_all, for_each};
pub(crate) use columns::COLUMNS;
pub(crate) use guest::Route;
pub use migrate::MigrateFlags;
pub(crate) use selection::Target;
pub use selection::{Selecting, Selection};
pub use verb::{Project, Verb};

use std::slice;

use action::Action;
use anyhow::Result;
use client::v1::{
    self, operations_client::OperationsClient, vms_client::VmsClient, volumes_client::VolumesClient,
};

use super::{snapshot, volume};
use crate::{
    Session, all_pages, call, change,
    exit::{Exit, exit_code},
    manifest, metrics,
    output::{self, Column, Format, at, bytes, column, number, plain, wide},
};

const USAGE_COLUMNS: &[Column] = &[
    column("CPU SECONDS", |row| {
        let ns = number(row, "cpuNs").parse::<u64>().unwrap_or(0);
        format!("{:.1}", std::time::Duration::from_nanos(ns).as_secs_f64())
    }),
    column("MEMORY", |row| format!("{} MiB", number(row, "memoryMib"))),
    column("DISK READ", |row| bytes(row, "diskReadBytes")),
    column("WRITTEN", |row| bytes(row, "diskWrittenBytes")),
    column("NETWORK IN", |row| bytes(row, "networkReceivedBytes")),
    column("OUT", |row| bytes(row, "networkSentBytes")),
    wide("DISK LAYERS", |row| at(row, "diskLayers")),
];

pub(crate) async fn run(session: &Session, verb: Verb) -> Result<()> {
    match verb {
        Verb::Create(options) => create::run(session, options).await,
        Verb::Clone(options) => clone::run(session, options).await,
        Verb::Rebuild(options) => rebuild::run(session, options).await,
        Verb::Rename { name, new_name, project } => {
            rename(session, project.resolve(session), name, new_name).await
        }
        Verb::Import(import) => import::run(session, import).await,
        Verb::Export(export) => export::run(session, export).await,
        Verb::Move(options) => move_project::run(session, options).await,
        Verb::Adopt(adopt) => adopt::run(session, adopt).await,
        Verb::Get { name, project } => {
            let omit_secrets = !session.output.shows_secrets();
            let vm = read(session, &project.resolve(session), &name, omit_secrets).await?;
            show_manifest(session, slice::from_ref(&vm)).unwrap_or_else(|| {
                session.output.of("novacron.v1.Vm").row(&vm, &columns::columns_of(&vm))?;
                session.output.note(vm.spec.as_ref().map_or("", |spec| &spec.description));
                listing::warn_of_problems(session, &vm);
                Ok(())
            })
        }
        Verb::List(options) => listing::run(session, options).await,
        Verb::Describe { name, project } => {
            describe(session, &project.resolve(session), &name).await
        }
        Verb::Why { name, project, host } => {
            placement::explain(session, project.resolve(session), name, host).await
        }
        Verb::Logs { name, project, follow } => {
            console::logs(session, &project.resolve(session), &name, follow).await
        }
        Verb::Console { name, project } => {
            console::attach(session, &project.resolve(session), &name).await
        }
        Verb::Screen(screen) => screen::run(session, screen).await,
        Verb::Ssh(ssh) => ssh::run(session, ssh).await,
        Verb::Exec(exec) => exec::run(session, exec).await,
        Verb::Cp(cp) => cp::run(session, cp).await,
        Verb::Usage { name, project } => {
            let request = v1::GetVmUsageRequest { project: project.resolve(session), vm: name };
            let usage = call!(session, VmsClient, get_vm_usage, request).await?;
            session.output.row(&usage, USAGE_COLUMNS)
        }
        Verb::Top { project, top } => metrics::top_vms(session, &project, &top).await,
        Verb::Forecast { name, project } => metrics::forecast_vm(session, project, name).await,
        Verb::Metrics { name, project, window } => {
            metrics::show_vm(session, project, name, &window).await
        }
        Verb::Update(options) => update::run(session, options).await,
        Verb::Schedule(options) => schedule::run(session, options).await,
        Verb::Start { selection, boot, discard_memory } => {
            let action = boot.map_or(Action::Start, |_| Action::Rescue);
            if discard_memory {
                action::discard_memory(session, &selection, action).await?;
            }
            action::apply(session, &selection, action).await
        }
        Verb::Stop { selection, force, discard_memory } => {
            if discard_memory {
                action::discard_memory(session, &selection, Action::Stop { force }).await?;
            }
            action::apply(session, &selection, Action::Stop { force }).await
        }
        Verb::Reboot { selection, force } => {
            action::apply(session, &selection, Action::Reboot { force }).await
        }
        Verb::Pause(selection) => action::apply(session, &selection, Action::Pause).await,
        Verb::Suspend(selection) => action::apply(session, &selection, Action::Suspend).await,
        Verb::Resume(selection) => action::apply(session, &selection, Action::Resume).await,
        Verb::MigrationScript(options) => cloud::print_script(session, options).await,
        Verb::Migrate { selection, flags } => {
            action::apply(session, &selection, Action::Migrate(&flags)).await
        }
        Verb::Activate(options) => remote::activate(session, options).await,
        Verb::MoveDisks { name, to, selecting } => {
            let vms = selecting.targets(session, name).await?;
            for_each(session, &vms, async |vm| move_disks::run(session, vm, &to).await).await
        }
        Verb::Attach { name, volume, project } => {
            volume::attach(session, project.resolve(session), name, volume).await
        }
        Verb::Detach { name, volume, project } => {
            let project = project.resolve(session);
            if is_attached(session, &project, &name, &volume).await? {
                volume::detach(session, project, volume).await
            } else {
                session.finish(&format!("volume {volume} is detached already"), None).await
            }
        }
        Verb::Rollback { which, discard_memory } => {
            snapshot::roll_back(session, which, discard_memory).await
        }
        Verb::Delete(options) => delete::run(session, options).await,
        Verb::Undelete(options) => deleted::undelete(session, options).await,
        Verb::Purge(options) => deleted::purge(session, options).await,
    }
}

/// Prints VMs as a manifest with `-o manifest`; else returns `None`.
fn show_manifest(session: &Session, vms: &[v1::Vm]) -> Option<Result<()>> {
    let wanted = session.output.format == Format::Manifest;
    wanted.then(|| manifest::write(vms).map(|text| print!("{text}")))
}

async fn rename(session: &Session, project: String, name: String, new_name: String) -> Result<()> {
    let what = format!("VM {name} renamed");
    let request = v1::RenameVmRequest { mutation: None, project, name, new_name: new_name.clone() };
    let outcome = change!(session, VmsClient, rename_vm, request).await?;
    session.finish(&what, Some(outcome)).await?;
    session.add_to_result("name", new_name);
    session.hint("the guest keeps its host name");
    Ok(())
}

/// Refuses a name that another VM has, before slow work is done for a new one.
async fn ensure_name_free(session: &Session, project: &str, name: &str, how: &str) -> Result<()> {
    match look_up(session, project, name).await {
        Ok(_) => {
            Err(Exit::Usage(format!("VM {name} exists already; choose another name{how}")).into())
        }
        Err(error) if exit_code(&error) == 4 => Ok(()),
        Err(error) => Err(error),
    }
}

/// Whether a volume is attached to a VM. Fails if another VM has it.
async fn is_attached(session: &Session, project: &str, vm: &str, volume: &str) -> Result<bool> {
    let vm = look_up(session, project, vm).await?;
    let request = v1::GetVolumeRequest {
        project: project.to_owned(),
        volume: volume.to_owned(),
        freshness: None,
    };
    let found = call!(session, VolumesClient, get_volume, request).await?;
    if found.vm == vm.name || found.vm.is_empty() {
        return Ok(found.vm == vm.name);
    }
    let owner = &found.vm;
    Err(Exit::Usage(format!("volume {volume} is not attached to VM {}, but to {owner}", vm.name))
        .into())
}

pub(crate) async fn create(
    session: &Session,
    name: String,
    project: String,
    spec: v1::VmSpec,
    from: Option<(String, String)>,
    stopped: bool,
) -> Result<()> {
    let from = from.map(|(vm, snapshot)| v1::SnapshotOfVm { vm, snapshot });
    send_create(
        session,
        v1::CreateVmRequest {
            project,
            name,
            spec: Some(spec),
            stopped,
            from,
            ..Default::default()
        },
    )
    .await
}

async fn send_create(session: &Session, request: v1::CreateVmRequest) -> Result<()> {
    let name = request.name.clone();

    let outcome = change!(session, VmsClient, create_vm, request).await?;
    session.finish_vm(&name, "created", &outcome).await
}

/// Returns a VM with its whole spec. Use [`look_up`] unless the secrets are shown, compared or sent back.
pub(crate) async fn get(session: &Session, project: &str, name: &str) -> Result<v1::Vm> {
    read(session, project, name, false).await
}

/// Returns a VM without its secrets.
pub(crate) async fn look_up(session: &Session, project: &str, name: &str) -> Result<v1::Vm> {
    read(session, project, name, true).await
}

async fn read(session: &Session, project: &str, name: &str, omit_secrets: bool) -> Result<v1::Vm> {
    let request = v1::GetVmRequest {
        project: project.to_owned(),
        vm: name.to_owned(),
        freshness: None,
        omit_secrets,
    };
    Ok(call!(session, VmsClient, get_vm, request).await?)
}

pub(crate) async fn list(
    session: &Session,
    project: &str,
    page: v1::Page,
    omit_secrets: bool,
) -> Result<Vec<v1::Vm>> {
    let request = v1::ListVmsRequest {
        project: project.to_owned(),
        page: Some(page),
        omit_secrets,
        ..Default::default()
    };
    Ok(all_pages!(session, VmsClient, list_vms, request, vms).0)
}

async fn describe(session: &Session, project: &str, name: &str) -> Result<()> {
    let vm = get(session, project, name).await?;
    if matches!(session.output.format, Format::Json | Format::Ndjson) {
        return session.output.row(&vm, COLUMNS);
    }

    print!("{}", to_yaml(&serde_json::to_value(&vm)?));
    let page = v1::Page {
        filter: format!("project={} AND vm={}", vm.project, vm.name),
        order_by: "created_at desc".to_owned(),
        page_size: 10,
        ..Default::default()
    };
    let request = v1::ListOperationsRequest { page: Some(page), freshness: None };
    let found = call!(session, OperationsClient, list_operations, request).await?;
    println!("last operations:");
    for operation in found.operations {
        println!(
            "  {}  {:<8} {:<12} {}",
            output::time_text(&operation.created_at),
            operation.kind,
            operation.status,
            plain(&operation.message)
        );
    }
    Ok(())
}

/// Formats a value as YAML, one field per line.
fn to_yaml(value: &serde_json::Value) -> String {
    serde_saphyr::to_string(value).unwrap_or_default()
}

pub(crate) fn is_etag_mismatch(error: &client::Error) -> bool {
    error.reason() == "ETAG_MISMATCH"
}

/// Replaces a VM's spec, unless it has changed since `vm` was read. A snapshot for a backup changes only the etag, so the
/// request is then sent again.
pub(crate) async fn replace_spec(
    session: &Session,
    mut vm: v1::Vm,
    spec: v1::VmSpec,
) -> Result<v1::Outcome> {
    let mut retries_left = 5;
    loop {
        let request = v1::UpdateVmRequest {
            project: vm.project.clone(),
            vm: vm.id.clone(),
            spec: Some(spec.clone()),
            etag: vm.etag,
            exact: true,
            ..Default::default()
        };
        let refusal = match change!(session, VmsClient, update_vm, request).await {
            Err(error)
                if error.downcast_ref().is_some_and(is_etag_mismatch) && retries_left > 0 =>
            {
                error
            }
            outcome => return outcome,
        };
        let current = get(session, &vm.project, &vm.id).await?;
        if current.spec != vm.spec {
            return Err(refusal);
        }
        (vm, retries_left) = (current, retries_left - 1);
    }
}
