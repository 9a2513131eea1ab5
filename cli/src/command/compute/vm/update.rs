//! `vm update`.

use anyhow::{Context, Error, Result};
use clap::Args;
use client::v1::{self, volumes_client::VolumesClient};

use super::{Project, get, look_up, replace_spec};
use crate::{
    Session, call,
    command::compute::volume,
    exit::Exit,
    spec::{SpecFlags, help, parse_mib},
    unit::format_mib,
};

/// The options of `vm update`.
#[derive(Args, Clone, Debug)]
#[command(mut_args(help::for_update))]
pub struct Update {
    /// The name or id of the VM.
    name: String,
    #[command(flatten)]
    project: Project,
    #[command(flatten)]
    spec: Box<SpecFlags>,
    /// Add an empty disk of this size: MiB, or with a unit as in 20G; repeat for more. It is a volume in the VM's pool,
    /// encrypted if the VM is, and is deleted with the VM.
    #[arg(long = "add-disk", value_name = "MIB", value_parser = parse_mib, help_heading = "Disks")]
    add_disks: Vec<u32>,
    /// Let the VM run on any host again.
    #[arg(long, conflicts_with = "host", help_heading = "Placement")]
    no_host: bool,
}

pub(super) async fn run(session: &Session, options: Update) -> Result<()> {
    if session.no_wait && !options.add_disks.is_empty() {
        let text = "--add-disk must wait until the disk is attached; with --async, use `volume create` and `vm attach`";
        return Err(Exit::Usage(text.to_owned()).into());
    }

    let vm = get(session, &options.project.resolve(session), &options.name).await?;
    let mut spec = vm.spec.clone().unwrap_or_default();
    options.spec.apply_to(&mut spec)?;
    if options.no_host {
        spec.host.clear();
    }
    let changes_spec = vm.spec.as_ref() != Some(&spec);

    // Check the disks first, so that a wrong size or a full quota changes nothing.
    session.ensure_spec_options(&[&spec]).await?;
    let disks = plan_disks(session, &vm, &options.add_disks).await?;

    session.track("vm", &[("project", &vm.project), ("name", &vm.id)]).await;
    let outcome = replace_spec(session, vm.clone(), spec).await?;

    let mut added = Vec::new();
    let mut failure = None;
    for disk in disks {
        let name = disk.name.clone();
        match add_disk(session, &vm, disk).await {
            Ok(()) => added.push(name),
            Err(error) => {
                failure = Some(error);
                break;
            }
        }
    }

    // After a failure, still report what has changed.
    let has_changed = changes_spec || !added.is_empty();
    if has_changed || failure.is_none() {
        let done = if has_changed { "updated" } else { "unchanged" };
        session.finish_vm(&options.name, done, &outcome).await?;
    }
    if !added.is_empty() {
        session.add_to_result("volumes", added);
    }

    if changes_spec && outcome.warnings.is_empty() {
        warn_of_restart(session, &vm).await?;
    }
    failure.map_or(Ok(()), Err)
}

/// Does for a node without warnings what a newer one does by itself.
async fn warn_of_restart(session: &Session, old: &v1::Vm) -> Result<()> {
    let new = look_up(session, &old.project, &old.id).await?;

    // If its host is lost, the VM starts elsewhere with the whole change.
    if new.restart_needed && !old.restart_needed && new.phase != "unknown" {
        session.hint("part of the change takes effect when the VM is rebooted");
    }
    Ok(())
}

/// Returns a request for each new volume, which the cluster would accept.
async fn plan_disks(
    session: &Session,
    vm: &v1::Vm,
    sizes_mib: &[u32],
) -> Result<Vec<v1::CreateVolumeRequest>> {
    if sizes_mib.is_empty() {
        return Ok(Vec::new());
    }

    let volumes = volume::list_all(session, &vm.project).await?;
    let stem = vm.name.get(..50).unwrap_or(&vm.name).trim_end_matches('-');
    let names = (1_u32..).map(|number| format!("{stem}-disk-{number}"));
    let free_names = names.filter(|name| volumes.iter().all(|volume| volume.name != *name));

    let spec = vm.spec.clone().unwrap_or_default();
    let mut requests = Vec::new();
    for (&size_mib, name) in sizes_mib.iter().zip(free_names) {
        let request = v1::CreateVolumeRequest {
            mutation: session.mutation(true).await?,
            project: vm.project.clone(),
            name,
            size_mib,
            pool: spec.pool.clone(),
            delete_with_vm: true,
            encrypt: spec.encrypt,
        };
        call!(session, VolumesClient, create_volume, request.clone())
            .await
            .context("--add-disk")?;
        requests.push(request);
    }
    Ok(requests)
}

/// Creates a volume and attaches it. If the VM does not take it, the volume is deleted again.
async fn add_disk(
    session: &Session,
    vm: &v1::Vm,
    mut request: v1::CreateVolumeRequest,
) -> Result<()> {
    let name = request.name.clone();
    let size = format_mib(request.size_mib.into());
    request.mutation = session.mutation(false).await?;
    let created =
        call!(session, VolumesClient, create_volume, request).await.context("--add-disk")?;
    session.client.record_revision(created.revision);

    let leftover =
        format!("volume {name} may be left; see `novacron volume get {name} -p {}`", vm.project);
    session.pending.add(&name, leftover.clone());
    let attached = attach(session, vm, &created.object, &name).await;
    session.pending.remove(&name);

    let Err(error) = attached else {
        session.note_difference(&format!(
            "new disk: volume {name} of {size}, which is deleted with the VM"
        ));
        return Ok(());
    };
    let is_removed = has_failed(&error) && delete(session, vm, created.object).await.is_ok();
    Err(error.context(if is_removed { "the disk was not added".to_owned() } else { leftover }))
}

/// Whether a change certainly has had no effect. After a timeout it may still happen.
fn has_failed(error: &Error) -> bool {
    matches!(error.downcast_ref(), Some(client::Error::Refused(_)))
        || matches!(error.downcast_ref(), Some(Exit::Stuck(_)))
}

async fn attach(session: &Session, vm: &v1::Vm, volume_id: &str, name: &str) -> Result<()> {
    let request = v1::AttachVolumeRequest {
        mutation: session.mutation(false).await?,
        project: vm.project.clone(),
        volume: volume_id.to_owned(),
        vm: vm.id.clone(),
    };
    let call = session.client.call_when_idle(request, session.timeout, async |channel, request| {
        VolumesClient::new(channel).attach_volume(request).await
    });
    let outcome = call.await?;
    session.warn_of(&outcome);

    if !outcome.operation.is_empty() {
        session.watch_operation(&format!("volume {name} attached"), &outcome.operation).await?;
    }
    Ok(())
}

/// Deletes a volume that was never used. The cluster refuses that while a VM has it.
async fn delete(session: &Session, vm: &v1::Vm, volume_id: String) -> Result<()> {
    let request = v1::DeleteVolumeRequest {
        mutation: session.mutation(false).await?,
        project: vm.project.clone(),
        volume: volume_id,
        now: true,
        ..Default::default()
    };
    call!(session, VolumesClient, delete_volume, request).await?;
    Ok(())
}
