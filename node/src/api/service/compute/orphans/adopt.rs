//! Adopts an orphan: its host puts the files where a VM or a volume has them, and the log gets the row.

use actors::LocalHost;
use domain::{
    State,
    disk::DiskOwner,
    envelope::Command,
    id::{HostId, OperationId},
    orphan::{FoundCopy, OrphanAdoption, OrphanCommand, VmRequest},
    rejected::Rejected,
    vm::EMPTY_IMAGE,
};
use proto::{convert, v1};
use tonic::{Request, Status};

use super::find::{Orphan, call, find_all, retain_instance};
use crate::api::{Api, Reply, change::new_id, errors, visible::CallerView};

pub(super) async fn adopt(
    api: &Api,
    host: &LocalHost,
    request: Request<v1::AdoptOrphanedDiskRequest>,
) -> Reply {
    let message = request.get_ref();
    // Check for a retry first: once adopted, it is no orphan.
    if let Some(outcome) = api.previous_response(message).await? {
        return Ok(outcome);
    }

    let mut found = find_all(api, host).await?;
    let orphan = found.take(&message.orphan)?;
    orphan.check_consent(message.end_guest, message.force)?;
    if !message.force {
        ensure_newest(host, &orphan, &found.orphans).await?;
    }
    let inspected = call(orphan.inspect(host)).await?;

    let mut view = api.view(None).await?;
    let unknown_vm = orphan.unknown_vm(view.full_state()?);
    let project = view.project(&message.project)?;
    let name = convert::name("name", &message.name).map_err(errors::rejected)?;
    let old = orphan.copy.files.owner;
    let is_switch = orphan.copy.set_aside.is_none()
        && view.full_state()?.is_disk_owner_named(old, &project, &name);
    let owner = if is_switch { old } else { new_owner(view.full_state()?, host, &orphan).await? };
    let is_renamed = orphan.copy.set_aside.is_some() || owner != old;

    // A guest can keep a volume that stays where it is, so that the admin can attach it to that guest's VM.
    let may_stay_open = !is_renamed
        && ((message.force && message.end_guest) || matches!(owner, DiskOwner::Volume(_)));
    if inspected.is_in_use && !orphan.is_running() && !may_stay_open {
        return Err(orphan.in_use_error());
    }

    let build =
        |message: &v1::AdoptOrphanedDiskRequest, view: &CallerView, operation: OperationId| {
            command(message, view, host.id, &inspected, owner, operation)
        };
    if !message.mutation.as_ref().is_some_and(|mutation| mutation.validate_only) {
        // A request that will be refused must not end a guest.
        let trial = build(message, &view, new_id()).map_err(errors::rejected)?;
        view.dry_run(None, trial).map_err(errors::rejected)?;

        // The files come first. If the proposal then fails, they are still an orphan.
        if let Some(vm) = unknown_vm {
            call(retain_instance(host, vm)).await?;
        }
        if is_renamed {
            call(async { host.driver.listing()?.assign_copy(&orphan.copy, owner).await }).await?;
        }
    }
    api.change(request, build).await
}

/// Refuses the source of a move that has pivoted: it lacks the latest writes.
async fn ensure_newest(host: &LocalHost, orphan: &Orphan, others: &[Orphan]) -> Result<(), Status> {
    let files = &orphan.copy.files;
    for other in others {
        let is_later = other.copy.files.owner == files.owner && other.copy.files.copy > files.copy;
        if is_later && call(other.inspect(host)).await?.disks.iter().any(|disk| disk.is_complete) {
            let message =
                format!("has a newer copy, orphan {}; adopt that one, or add --force", other.id);
            return Err(errors::rejected(convert::invalid("orphan", message)));
        }
    }
    Ok(())
}

/// The old id, by which the guest knows itself and its volumes. A new one if that is taken and the files can be renamed.
async fn new_owner(state: &State, host: &LocalHost, orphan: &Orphan) -> Result<DiskOwner, Status> {
    let old = orphan.copy.files.owner;
    let is_taken = state.has_disk_owner(old);

    Ok(match old {
        _ if orphan.copy.files.pool.is_some() => old,
        DiskOwner::Volume(_) if is_taken => DiskOwner::Volume(new_id()),
        DiskOwner::Volume(_) => old,
        // Such a copy is in the directory of its VM's instance.
        DiskOwner::Vm(_) if is_taken && orphan.copy.set_aside.is_none() => old,
        DiskOwner::Vm(vm) => {
            // A host that was in another cluster may have a fence for this id that would refuse all calls.
            let is_fenced = call(host.driver.observe(vm)).await?.fence > state.revision();
            if is_taken || is_fenced { DiskOwner::Vm(new_id()) } else { old }
        }
    })
}

fn command(
    message: &v1::AdoptOrphanedDiskRequest,
    view: &CallerView,
    host: HostId,
    found: &FoundCopy,
    owner: DiskOwner,
    operation: OperationId,
) -> Result<Command, Rejected> {
    let project = view.project(&message.project)?;
    let name = convert::name("name", &message.name)?;
    let mut spec = message.spec.clone().unwrap_or_default();

    let vm = match owner {
        DiskOwner::Volume(_) if spec == v1::VmSpec::default() => None,
        DiskOwner::Volume(_) => {
            return Err(convert::invalid(
                "spec",
                "is for a VM, and the orphan is a volume; leave it out",
            ));
        }
        DiskOwner::Vm(_) => {
            if spec.image.is_empty() {
                EMPTY_IMAGE.clone_into(&mut spec.image);
            }
            let (_, spec) = view.read_name_and_spec(&project, &message.name, Some(spec))?;
            Some(VmRequest {
                spec: spec.into(),
                start: !message.stopped,
                instance: new_id(),
                operation,
            })
        }
    };

    let adoption = OrphanAdoption { host, found: found.clone(), owner, project, name, vm };
    Ok(Command::Orphan(OrphanCommand::Adopt(Box::new(adoption))))
}
