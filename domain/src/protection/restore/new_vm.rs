//! Creates the VM, volumes and image that a backup describes. The VM is admitted like any other.

use std::{collections::BTreeMap, sync::Arc};

use super::{
    Mode,
    begin::{Source, create_volume, unused_volume_name},
};
use crate::{
    Draft, Feature, Revision, State,
    backup::{EXEMPT_LABEL, Manifest, VolumeManifest},
    disk::DiskId,
    image::{File, Image},
    label::LabelKey,
    limit,
    name::Name,
    project,
    rejected::{Rejected, Violation},
    vm::{Failover, NewVm, Origin, Predecessor, RunPolicy, Vm, VmSpec},
    volume,
};

/// Creates the temporary VM of a boot test. Nothing selects it by its labels, and it is not restarted.
pub(super) fn create_for_test(draft: &mut Draft, source: &Source) -> Result<(), Rejected> {
    let (manifest, state) = (source.manifest, draft.state());
    let mut spec = manifest.spec_for_restore(false);
    let reason = format!("tests backup {}", manifest.id);
    spec.labels =
        LabelKey::new(EXEMPT_LABEL).into_iter().map(|key| (key, reason.clone())).collect();
    (spec.run_policy, spec.failover) = (RunPolicy::Manual, Failover::Stay);
    spec.failover_after.clear();
    spec.start_delay_s = 0;
    spec.devices.clear();
    spec.placement.near.clear();
    spec.placement.apart_from.clear();
    spec.placement.prefer_apart_from.clear();
    spec.placement.domain = None;
    let is_taken = |name: &Name| state.vm_named(&manifest.project, name).is_some();
    let name = Name::unused(&format!("boot-test-{}", manifest.name), is_taken);
    let vm = create_vm(draft, source, (manifest.project.clone(), name), &spec, true)?;
    add_disks(draft, source, vm, |volume| VolumeManifest { delete_with_vm: true, ..volume })
}

pub(super) fn create(
    draft: &mut Draft,
    source: &Source,
    project_and_name: (Name, Name),
    spec: &VmSpec,
    start: bool,
) -> Result<(), Rejected> {
    let vm = create_vm(draft, source, project_and_name, spec, start)?;
    add_disks(draft, source, vm, |volume| volume)
}

fn create_vm(
    draft: &mut Draft,
    Source { request, manifest, .. }: &Source,
    (project, name): (Name, Name),
    spec: &VmSpec,
    start: bool,
) -> Result<Vm, Rejected> {
    project::offers_for_caller(draft, &project)?;
    check_spec(manifest, spec)?;
    let (id, image) = (request.new_vm, image_for(draft, request, manifest, &project)?);
    let spec = Arc::new(VmSpec { image, ..spec.clone() });
    let keeps_identity = draft.state().has(Feature::GuestIdentity);
    let first_name = manifest.first_name.as_ref().unwrap_or(&manifest.name);
    let origin = Origin::Backup(Predecessor {
        first_id: keeps_identity.then_some(manifest.first_id.unwrap_or(manifest.vm)),
        first_name: Some(first_name).filter(|first| keeps_identity && **first != name),
        seeded: manifest.seeded,
        adopted: manifest.adopted,
        macs: &manifest.macs,
        addresses: &manifest.addresses,
    });
    let vm = NewVm { id, project, name, spec, start, operation: request.operation, origin }
        .create(draft)?;
    let rebuilt_from = manifest.rebuilt_from.as_ref();
    let image = rebuilt_from
        .and_then(|it| image_with(draft.state(), &vm.project, &vm.spec.image, &it.files));
    Ok(match image.filter(|image| image.id != vm.image) {
        Some(image) => {
            let spec = Arc::new(VmSpec { image: image.name.clone(), ..VmSpec::clone(&vm.spec) });
            Vm { spec, rebuilt_from: Some(image.id), ..vm }
        }
        None => vm,
    })
}

/// Creates the backup's volumes, changed by `adapt`, and stores the restore in the VM.
fn add_disks(
    draft: &mut Draft,
    source: &Source,
    vm: Vm,
    adapt: impl Fn(VolumeManifest) -> VolumeManifest,
) -> Result<(), Rejected> {
    let (manifest, ids) = (source.manifest, &source.request.new_volumes);
    if ids.len() < manifest.volumes.len() {
        return Rejected::check_violations(vec![Violation::new("backup", "has too many volumes")]);
    }
    let own = manifest.disks().into_keys().filter(|disk| !matches!(disk, DiskId::Volume(_)));
    let mut disks: BTreeMap<_, _> = own.map(|disk| (disk, disk)).collect();
    for (old, id) in manifest.volumes.iter().zip(ids.iter().copied()) {
        let (state, offers) = (draft.state(), project::offers_for_caller(draft, &vm.project)?);
        let name = match vm.name == manifest.name {
            true => unused_volume_name(state, &vm.project, old.name.as_str()),
            false => unused_volume_name(state, &vm.project, &format!("{}-{}", vm.name, old.name)),
        };
        // A volume stays in its own pool, unless that is unavailable or the caller has chosen another for the VM.
        let is_usable = |pool| volume::pool_problem(state, offers, &vm.project, pool).is_none();
        let stays = vm.spec.pool == manifest.spec.pool && old.pool.as_ref().is_none_or(is_usable);
        let pool = if stays { &old.pool } else { &vm.spec.pool }.clone();
        let first_id = state.has(Feature::GuestIdentity).then_some(old.first_id.unwrap_or(old.id));
        let volume = VolumeManifest { id, name, pool, first_id, ..old.clone() };
        create_volume(draft, &vm, adapt(volume), false)?;
        disks.insert(DiskId::Volume(id), DiskId::Volume(old.id));
    }
    draft.reply_object("vm", vm.id);
    draft.put(Vm { restore: Some(source.restore(Mode::NewVm, disks)), ..vm });
    Ok(())
}

/// Whether a VM with this spec can take the backup's disks, if it neither rents nor is rebuilt.
pub(crate) fn fits_disks(manifest: &Manifest, spec: &VmSpec) -> bool {
    check_spec(manifest, &VmSpec { rent: None, failover: Failover::Stay, ..spec.clone() }).is_ok()
}

/// Refuses a spec that does not fit the backup's disks.
fn check_spec(manifest: &Manifest, spec: &VmSpec) -> Result<(), Rejected> {
    let (old, root_mib) = (&manifest.spec, manifest.root_mib());
    let fits = spec.disks.len() == old.disks.len()
        && spec.disks.iter().zip(&old.disks).all(|(new, old)| new.size_mib >= old.size_mib);
    let root = format!("must be at least {root_mib}, as in the backup");
    let problems = [
        (spec.root_disk_mib.max(manifest.image.disk_mib) < root_mib, "spec.root_disk_mib", &*root),
        (!fits, "spec.disks", "must be those of the backup, or larger"),
        (
            spec.failover == Failover::Rebuild,
            "spec.failover",
            "must be stay or restart: the image does not have the backup's data",
        ),
        (spec.rent.is_some(), "spec.rent", "must be absent: backups are restored to own hosts"),
    ];
    let found = problems.into_iter().filter(|(is_found, ..)| *is_found);
    Rejected::check_violations(found.map(|(_, field, text)| Violation::new(field, text)).collect())
}

/// Finds the project's image with these files, first under the name `wanted`.
fn image_with<'a>(
    state: &'a State,
    project: &Name,
    wanted: &Name,
    files: &[File],
) -> Option<&'a Arc<Image>> {
    let others = state.images.values().filter(|image| !image.files.is_empty());
    let names = [wanted].into_iter().chain(others.map(|image| &image.name));
    names.filter_map(|name| state.image_in(project, name)).find(|image| image.files == files)
}

/// Returns the name of the backup's image in the project. If the project has none with the same files, creates one that
/// no node holds yet.
fn image_for(
    draft: &mut Draft,
    request: &super::RestoreRequest,
    manifest: &Manifest,
    project: &Name,
) -> Result<Name, Rejected> {
    let (state, wanted) = (draft.state(), &manifest.spec.image);
    if let Some(image) = image_with(state, project, wanted, &manifest.image.files) {
        return Ok(image.name.clone());
    }
    project::check_row_limit::<Image>(draft, Some(project), "images", limit::IMAGES_MAX)?;
    let name = Name::unused(wanted.as_str(), |name| state.image_in(project, name).is_some());
    draft.put(Image {
        id: request.new_image,
        name: name.clone(),
        project: Some(project.clone()),
        files: manifest.image.files.clone(),
        disk_mib: manifest.image.disk_mib,
        origin: format!("backup {}", manifest.id),
        holders: [].into(),
        os: manifest.spec.os,
        retired: false,
        kept_until_ms: 0,
        revision: Revision::ZERO,
    });
    Ok(name)
}
