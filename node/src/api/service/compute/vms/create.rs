//! Turns a request for a new VM into its command.

use domain::{
    id::{OperationId, VmId},
    name::Name,
    rejected::Rejected,
    remote::{NewImport, RemoteCommand},
    vm::{Import, VmCommand, VmSpec},
};
use proto::{convert, v1};

use crate::api::{cloud_init, visible::CallerView};

/// Builds the command that creates a VM whose disks the caller writes.
pub(super) fn import_command(
    message: &v1::CreateVmRequest,
    view: &CallerView,
    vm: VmId,
    operation: OperationId,
) -> Result<RemoteCommand, Rejected> {
    if message.from.is_some() || !message.import_disks.is_empty() || !message.disk_images.is_empty()
    {
        let reason = "cannot be combined with another source of disks; leave out one of them";
        return Err(convert::invalid("awaits_blocks", reason));
    }

    let project = view.project(&message.project)?;
    let (name, spec) = view.read_name_and_spec(&project, &message.name, message.spec.clone())?;
    cloud_init::check(&spec, None)?;
    Ok(RemoteCommand::Import(Box::new(NewImport {
        vm,
        project,
        name,
        spec: spec.into(),
        operation,
    })))
}

/// Builds the command that creates a VM from an image, a snapshot or another system's disks.
pub(super) fn create_command(
    message: &v1::CreateVmRequest,
    view: &CallerView,
    vm: VmId,
    operation: OperationId,
) -> Result<VmCommand, Rejected> {
    let (project, start) = (view.project(&message.project)?, !message.stopped);
    let origins = [("import_disks", &message.import_disks), ("disk_images", &message.disk_images)];
    let mut imports = origins.into_iter().filter(|(_, names)| !names.is_empty());
    if let Some((field, _)) = imports.next() {
        if let Some(other) = message.from.as_ref().map(|_| "from").or(imports.next().map(|it| it.0))
        {
            return Err(convert::invalid(
                field,
                format!("cannot be combined with `{other}`; leave out one of them"),
            ));
        }
        let mut spec = message.spec.clone().unwrap_or_default();
        if spec.image.is_empty() && !message.import_disks.is_empty() {
            drivers::ADOPTED_IMAGE.clone_into(&mut spec.image);
        }
        let (name, spec) = view.read_name_and_spec(&project, &message.name, Some(spec))?;
        cloud_init::check(&spec, None)?;
        let (spec, disks) = (spec.into(), message.import_disks.clone());
        let images = message.disk_images.iter().map(|name| convert::name("disk_images", name));
        let images = images.collect::<Result<_, _>>()?;
        let import = Import { vm, project, name, spec, disks, images, start, operation };
        return Ok(VmCommand::Import(Box::new(import)));
    }
    let Some(from) = &message.from else {
        // A plan takes this for an update if the VM exists.
        let old = Name::new(&message.name).ok().and_then(|name| view.vm_named(&project, &name));
        let mut spec = message.spec.clone();
        if old.is_none() {
            view.apply_defaults(&project, spec.as_mut());
        }

        let (name, spec) = view.read_name_and_spec(&project, &message.name, spec)?;
        cloud_init::check(&spec, old.map(|old| &*old.spec))?;
        return Ok(VmCommand::Create { vm, project, name, spec: spec.into(), start, operation });
    };
    let source = view.vm(&message.project, &from.vm)?;
    let snapshot = view.snapshot(source, &from.snapshot)?;
    let mut desired = message.spec.clone().unwrap_or_else(|| clone_spec(&snapshot.spec));
    convert::vm::keep_hardware(&mut desired, &snapshot.spec);
    let (name, mut spec) = view.read_name_and_spec(&project, &message.name, Some(desired))?;
    cloud_init::check(&spec, Some(&snapshot.spec))?;
    // The clone has the source's data, so the source's current rules for places apply.
    spec.placement.inherit_demands(&source.spec.placement);
    let snapshot = (source.id, snapshot.name.clone());
    Ok(VmCommand::Clone { vm, snapshot, project, name, spec: spec.into(), start, operation })
}

/// The spec that a clone inherits from a snapshot, without the end, the original's addresses and ports, Terraform's
/// label, and the rules for places of that time.
fn clone_spec(snapshot: &VmSpec) -> v1::VmSpec {
    let mut spec = VmSpec { until_wall_ms: None, ..snapshot.clone() };
    spec.remove_unique_addresses();
    spec.labels.retain(|key, value| (key.as_str(), value.as_str()) != domain::label::MANAGED_BY);
    spec.placement.countries.clear();
    spec.placement.attested.clear();
    spec.placement.latency_ms.clear();
    convert::vm::spec(&spec)
}
