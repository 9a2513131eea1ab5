//! Moves a stopped VM to another project. Its id and its disks stay as they are, so nothing is copied.

use std::sync::Arc;

use super::find_vm;
use crate::{
    Draft, State,
    admission::{self, Admitted},
    conflicts::Act,
    hooks,
    id::{ImageId, VmId},
    image::Image,
    limit,
    name::Name,
    network::{self, Previous},
    operation::Status,
    project,
    reconcile::Effect,
    rejected::{Reason, Rejected},
    snapshot::Snapshot,
    vm::{Desired, Network, Vm, VmSpec},
    volume::Volume,
};

pub(super) fn move_to(
    draft: &mut Draft,
    id: VmId,
    project: Name,
    name: Option<Name>,
    network: Option<&Network>,
) -> Result<(), Rejected> {
    let old = find_vm(draft, id, None)?;
    let name = name.unwrap_or_else(|| old.name.clone());
    check_source(draft.state(), &old)?;
    check_target(draft, &old, &project, &name)?;

    let mut vm = Vm {
        first_name: Some(old.launch_name().clone()).filter(|first| *first != name),
        spec: Arc::new(spec_elsewhere(&old.spec, network)),
        generation: old.generation + 1,
        project,
        name,
        ..old.clone()
    };
    ensure_networks_exist(draft.state(), &vm)?;
    share_images(draft, &mut vm)?;
    admission::admit(draft.state(), &vm.project, None, &vm.spec, Admitted::Image(vm.image))?;
    project::check_vm_quota(draft.state(), &vm)?;

    // The VM's own row must be in the new project first, so that its old addresses count as free.
    let addresses: Vec<_> = old.addresses.iter().map(|it| it.ipv4).collect();
    vm.addresses.clear();
    draft.put(vm.clone());
    network::assign(draft, &mut vm, Previous::Backup(&addresses))?;
    ensure_connectable(draft.state(), &vm)?;

    move_disks(draft, &vm)?;
    draft.put(vm);
    draft.add_effect(Effect::ProjectChanged(id));
    draft.reply_object("vm", id);
    Ok(())
}

fn check_source(state: &State, vm: &Vm) -> Result<(), Rejected> {
    state.ensure_allowed(vm, Act::ChangeProject)?;
    hooks::ensure_free_of_project(state, vm)?;

    let instance = state.instance_of(vm.id);
    let is_stopped = matches!(vm.desired, Desired::Stopped | Desired::Killed)
        && instance.is_none_or(|it| !it.phase.is_in_memory() && !vm.may_be_starting(it));
    // Members of the old project could still retry or abandon it.
    let mut operations = state.indexes.operations_stuck.iter().filter(|(of, _)| *of == Some(vm.id));
    let stuck = operations
        .find_map(|(_, id)| state.operations.get(id).filter(|it| it.status == Status::Stuck));

    let problem = if !is_stopped {
        "is not stopped; stop it first, since it gets the networks of the other project".to_owned()
    } else if vm.spec.rent.is_some() || instance.is_some_and(|it| it.rental.is_some()) {
        "may rent machines at its project's cost; bring it to an own host, and remove its `rent` first".to_owned()
    } else if vm.origin.is_some() && !vm.cloned || state.pending_clone_of(vm.id, None).is_some() {
        "is being cloned; wait for that".to_owned()
    } else if let Some(operation) = stuck {
        format!("has the stuck operation {}; retry or abandon it first", operation.id)
    } else {
        return Ok(());
    };
    Err(Rejected::new(Reason::VmState, format!("VM {} {problem}", vm.name)))
}

fn check_target(draft: &Draft, vm: &Vm, project: &Name, name: &Name) -> Result<(), Rejected> {
    let state = draft.state();
    project::offers_for_caller(draft, project)?;

    if vm.project == *project {
        let message = format!("VM {} is in project {project} already", vm.name);
        return Err(Rejected::new(Reason::VmState, message));
    }
    if state.vm_named(project, name).is_some() {
        let message = format!(
            "project {project} has a VM {name} already; give this one another name with --name"
        );
        return Err(Rejected::new(Reason::NameTaken, message));
    }

    let is_plain = !vm.spec.encrypt || state.volumes_of(vm.id).any(|volume| !volume.encrypt);
    if is_plain && state.requires_encryption(project) {
        let message = format!(
            "project {project} requires encryption; encrypt the VM's disks and volumes first"
        );
        return Err(Rejected::new(Reason::VmState, message));
    }
    Ok(())
}

fn ensure_networks_exist(state: &State, vm: &Vm) -> Result<(), Rejected> {
    let project = &vm.project;
    let exists = |name: &Name| state.networks_in(project).any(|network| network.name == *name);

    for nic in &vm.spec.nics {
        if let Network::Named(name) = &nic.network
            && !exists(name)
        {
            let message = format!(
                "project {project} has no network {name}; create one like it there, or choose another with --network"
            );
            return Err(Rejected::new(Reason::VmState, message));
        }
    }
    Ok(())
}

/// The spec without what refers to the old project.
fn spec_elsewhere(old: &VmSpec, network: Option<&Network>) -> VmSpec {
    let mut spec = VmSpec { failover_after: Vec::new(), start_delay_s: 0, ..old.clone() };
    let Some(network) = network else { return spec };

    for nic in spec.nics.iter_mut().filter(|nic| !matches!(nic.network, Network::Bridge(_))) {
        nic.network = network.clone();
        nic.address = None;
        nic.allowed.clear();
    }
    spec
}

/// Gives the new project the images of the old one on which the VM's disks are based.
fn share_images(draft: &mut Draft, vm: &mut Vm) -> Result<(), Rejected> {
    let base = image_for(draft, vm.image, &vm.project)?;
    let rebuilt = vm.rebuilt_from.map(|id| image_for(draft, id, &vm.project)).transpose()?;

    vm.image = base.id;
    vm.rebuilt_from = rebuilt.as_ref().map(|image| image.id);
    let named = rebuilt.unwrap_or(base);
    if named.project.is_some() {
        Arc::make_mut(&mut vm.spec).image = named.name;
    }
    Ok(())
}

/// Returns an image with the same files that the project can see. A new one is retired, and so ends with its last VM.
fn image_for(draft: &mut Draft, id: ImageId, project: &Name) -> Result<Image, Rejected> {
    let state = draft.state();
    let image = state.images.get(&id).ok_or_else(|| Rejected::not_found("image", id))?;
    if image.project.as_ref().is_none_or(|owner| owner == project) {
        return Ok(Image::clone(image));
    }

    let namesake = state.image_in(project, &image.name);
    if let Some(same) = namesake.filter(|it| it.files == image.files) {
        return Ok(Image::clone(same));
    }

    project::check_row_limit::<Image>(draft, Some(project), "images", limit::IMAGES_MAX)?;
    let copy = Image {
        id: draft.derive_id(id),
        name: Name::unused(image.name.as_str(), |name| state.image_in(project, name).is_some()),
        project: Some(project.clone()),
        retired: true,
        kept_until_ms: 0,
        ..Image::clone(image)
    };
    draft.put(copy.clone());
    Ok(copy)
}

fn ensure_connectable(state: &State, vm: &Vm) -> Result<(), Rejected> {
    let Some(host) = state.host_of(vm) else { return Ok(()) };
    let Some(missing) = network::network_refusal(state, vm, host) else { return Ok(()) };

    let message = format!("the VM is on host {}, which is {missing}", host.name);
    Err(Rejected::new(Reason::HostUnfit, message))
}

/// Moves the VM's volumes, its snapshots and their memory.
fn move_disks(draft: &mut Draft, vm: &Vm) -> Result<(), Rejected> {
    let (state, project) = (draft.state().clone(), &vm.project);
    let memory = state.snapshots_of(vm.id).filter_map(|row| state.memory_of(row));

    for old in state.volumes_of(vm.id).map(|it| &**it).chain(memory) {
        if draft.state().volume_named(project, &old.name).is_some() {
            let message = format!(
                "project {project} has a volume {0} already; rename one of them with `novacron volume rename`",
                old.name
            );
            return Err(Rejected::new(Reason::NameTaken, message));
        }

        let volume = Volume { project: project.clone(), ..old.clone() };
        project::check_volume_quota(draft.state(), &volume)?;
        draft.put(volume);
    }

    for old in state.snapshots_of(vm.id) {
        if old.purpose.is_none() && old.until_ms == 0 {
            project::check_snapshot_quota(draft.state(), project)?;
        }
        draft.put(Snapshot { project: project.clone(), ..Snapshot::clone(old) });
    }
    Ok(())
}
