//! `vm update`.

use anyhow::{Context, Error, Result, ensure};
use clap::Args;
use client::v1::{self, volumes_client::VolumesClient};

use super::{Selection, Target, for_each, get, is_attached, replace_spec};
use crate::{
    Session, call, change,
    command::compute::volume,
    exit::Exit,
    spec::{SpecFlags, help, nic, parse_mib},
    unit::format_mib,
};

/// The options of `vm update`.
#[derive(Args, Clone, Debug)]
#[command(mut_args(help::for_update))]
pub struct Update {
    #[command(flatten)]
    selection: Selection,
    #[command(flatten)]
    spec: Box<SpecFlags>,
    /// Add an empty disk of this size: MiB, or with a unit as in 20G; repeat for more. It is a volume in the VM's pool,
    /// encrypted if the VM is, and is deleted with the VM.
    #[arg(long = "add-disk", value_name = "MIB", value_parser = parse_mib, help_heading = "Disks")]
    add_disks: Vec<u32>,
    /// Detach a volume and delete it; repeat for more. `volume undelete` brings it back for a day.
    #[arg(long = "remove-disk", value_name = "VOLUME", help_heading = "Disks")]
    remove_disks: Vec<String>,
    #[command(flatten)]
    nics: nic::Changes,
    /// Let the VM run on any host again.
    #[arg(long, conflicts_with = "host", help_heading = "Placement")]
    no_host: bool,
}

impl Update {
    pub(super) const fn changes_many(&self) -> bool {
        !self.selection.is_one_name()
    }
}

pub(super) async fn run(session: &Session, options: Update) -> Result<()> {
    if session.no_wait && !options.add_disks.is_empty() {
        let text = "--add-disk must wait until the disk is attached; with --async, use `volume create` and `vm attach`";
        return Err(Exit::Usage(text.to_owned()).into());
    }
    if session.no_wait && !options.remove_disks.is_empty() {
        let text = "--remove-disk must wait until the disk is detached; with --async, use `vm detach` and `volume delete`";
        return Err(Exit::Usage(text.to_owned()).into());
    }

    let vms = options.selection.targets(session).await?;
    for_each(session, &vms, async |vm| update(session, vm, &options).await).await
}

async fn update(session: &Session, target: &Target, options: &Update) -> Result<()> {
    let vm = get(session, &target.project, &target.vm).await?;
    let mut spec = vm.spec.clone().unwrap_or_default();
    options.spec.clone().apply_to(&mut spec)?;
    options.nics.apply_to(&vm.macs, &mut spec)?;
    if options.no_host {
        spec.host.clear();
    }
    let changes_spec = vm.spec.as_ref() != Some(&spec);

    // Check the disks first, so that a wrong size or a full quota changes nothing.
    let disks = plan_disks(session, &vm, &options.add_disks).await?;
    for volume in &options.remove_disks {
        let text =
            format!("volume {volume} is not attached to VM {}; use `volume delete`", vm.name);
        ensure!(is_attached(session, &vm.project, &vm.id, volume).await?, Exit::Usage(text));
    }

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

    let mut removed = Vec::new();
    for volume in &options.remove_disks {
        if failure.is_none() {
            failure = remove_disk(session, &vm, volume).await.err();
            removed.extend(failure.is_none().then(|| volume.clone()));
        }
    }

    // After a failure, still report what has changed.
    let has_changed = changes_spec || !added.is_empty() || !removed.is_empty();
    if has_changed || failure.is_none() {
        let done = if has_changed { "updated" } else { "unchanged" };
        session.finish_target(target, &format!("VM {} {done}", target.label), &outcome).await?;
    }
    if !added.is_empty() {
        session.add_to_result("volumes", added);
    }

    if !removed.is_empty() {
        session.add_to_result("removedVolumes", removed);
    }

    failure.map_or(Ok(()), Err)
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

/// Detaches a volume, and deletes it so that it can be undeleted.
async fn remove_disk(session: &Session, vm: &v1::Vm, volume: &str) -> Result<()> {
    let request = v1::DetachVolumeRequest {
        mutation: session.mutation(false).await?,
        project: vm.project.clone(),
        volume: volume.to_owned(),
        for_deletion: false,
    };
    let call = session.client.call_when_idle(request, session.timeout, async |channel, request| {
        VolumesClient::new(channel).detach_volume(request).await
    });
    let outcome = call.await.context("--remove-disk")?;
    if !outcome.operation.is_empty() {
        session.watch_operation(&format!("volume {volume} detached"), &outcome.operation).await?;
    }

    let request = v1::DeleteVolumeRequest {
        project: vm.project.clone(),
        volume: volume.to_owned(),
        ..Default::default()
    };
    let deleted = change!(session, VolumesClient, delete_volume, request).await;
    deleted.with_context(|| format!("volume {volume} is detached, but not deleted"))?;

    session.note_difference(&format!(
        "removed disk: volume {volume}; see `novacron volume list --deleted`"
    ));
    Ok(())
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
