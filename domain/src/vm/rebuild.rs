//! Rebuilding a VM: its root disk gets the content of an image.
//!
//! A rebuild is a rollback to the snapshot `replaced-N` that it takes, in which the root disk's new layer is filled with
//! the image. The lower layers stay, and so does [`Vm::image`], which backs them.

use std::sync::Arc;

use super::{UserData, Vm, VmSpec, decide::find_vm, update::ensure_fits};
use crate::{
    Draft, Revision, State, admission,
    disk::{Layer, Rollback},
    host::Capability,
    id::{OperationId, VmId},
    image::Image,
    name::Name,
    operation::{self, Kind},
    pool::ensure_pool_capacity_for_vm,
    project,
    reconcile::Effect,
    rejected::{Reason, Rejected, Violation},
    snapshot,
};

pub(super) fn begin(
    draft: &mut Draft,
    id: VmId,
    image: Option<Name>,
    user_data: Option<UserData>,
    etag: Option<Revision>,
    operation: OperationId,
) -> Result<(), Rejected> {
    let (state, old) = (draft.state(), find_vm(draft, id, etag)?);
    let name = image.unwrap_or_else(|| old.spec.image.clone());
    ensure_rebuildable(state, &old)?;
    let image = state.image_in(&old.project, &name).cloned();
    let image = image.ok_or_else(|| Rejected::not_found("image", &name))?;
    check_image(state, &old, &image)?;

    let user_data = user_data.unwrap_or_else(|| old.spec.user_data.clone());
    let mut spec = VmSpec { image: name, user_data, ..VmSpec::clone(&old.spec) };
    let grows = image.disk_mib > spec.root_disk_mib.max(old.image_disk_mib);
    if grows {
        spec.root_disk_mib = image.disk_mib;
    }
    let offers = project::offers_for_caller(draft, &old.project)?;
    admission::admit(state, &old.project, offers, &spec, Some(&old))?;
    let vm = Vm {
        spec: Arc::new(spec),
        generation: old.generation + 1,
        image_disk_mib: if grows { 0 } else { old.image_disk_mib },
        rebuilt_from: Some(image.id).filter(|image| *image != old.image),
        ..old.clone()
    };
    if grows {
        project::check_vm_quota(state, &vm)?;
        ensure_pool_capacity_for_vm(state, &vm)?;
        ensure_fits(state, &vm)?;
    }
    snapshot::check_limits(draft, &old)?;
    let opened = operation::open(draft, operation, Kind::Rebuild, &old)?;
    let replaced = snapshot::keep_replaced(draft, &old);
    draft.put(vm);
    let rollback = Rollback { layer: replaced.next(), to: replaced, image: Some(image.id) };
    draft.add_effect(Effect::SpecChanged(id));
    draft.add_effect(Effect::Reconfigure(id, Some(rollback)));
    draft.add_effect(Effect::BeginOperation(Box::new(opened)));
    draft.reply_operation(operation);
    draft.reply_object("vm", id);
    Ok(())
}

fn ensure_rebuildable(state: &State, vm: &Vm) -> Result<(), Rejected> {
    let refuse = |reason, why: &str| {
        Err(Rejected::new(reason, format!("VM {} cannot be rebuilt: {why}", vm.name)))
    };
    if vm.spec.deletion_protection {
        let why = "it has deletion protection; switch that off first";
        return refuse(Reason::DeletionProtected, why);
    }
    if vm.adopted {
        return refuse(Reason::VmState, "its disks were adopted; create a new VM");
    }
    state.host_of(vm).map_or(Ok(()), |host| host.require(Capability::Rebuild))?;
    snapshot::ensure_modifiable(state, vm)?;
    let instance = state.instance_of(vm.id);
    if !instance.is_some_and(|it| state.is_reachable(it) && it.phase.has_disks()) {
        let why =
            format!("it is {}; try again when it runs or is stopped", state.phase(vm).as_str());
        return refuse(Reason::VmState, &why);
    }
    Ok(())
}

/// Refuses an image that cannot replace the VM's root disk.
fn check_image(state: &State, vm: &Vm, image: &Image) -> Result<(), Rejected> {
    let base = state.images.get(&vm.image);
    let has_disk = image.disk().is_some();
    let message = if base.is_some_and(|base| base.is_kernel()) {
        format!("VM {} boots a kernel, and has no root disk; create a new VM", vm.name)
    } else if base.is_some_and(|base| base.disk().is_none()) && has_disk {
        format!("VM {} has no root disk; create a new VM", vm.name)
    } else if image.is_kernel() || base.is_some_and(|base| base.disk().is_some() != has_disk) {
        format!("image {} has no disk; choose another one", image.name)
    } else if !image.files.is_empty() && image.holders.is_empty() {
        format!("no node has the files of image {}; create the image again", image.name)
    } else if has_disk && image.disk_mib == 0 {
        format!("the size of image {} is not known yet; try again later", image.name)
    } else {
        return Ok(());
    };
    Rejected::check_violations(vec![Violation::new("image", message)])
}

impl State {
    /// The image that the VM's host is to write to the root disk. `None` unless a rebuild is pending.
    #[must_use]
    pub fn rebuild_image(&self, vm: &Vm) -> Option<&Arc<Image>> {
        self.images.get(&vm.rollback?.image?)
    }
}

impl Vm {
    /// Returns the VM with the image and user data of its snapshot at `layer`. They differ only after a rebuild.
    pub(crate) fn rolled_back_to(self, state: &State, layer: Layer) -> Vm {
        let snapshot = state.snapshots_of(self.id).find(|row| row.layer == layer);
        let Some(VmSpec { image, user_data, .. }) = snapshot.map(|row| &*row.spec) else {
            return self;
        };
        if (image, user_data) == (&self.spec.image, &self.spec.user_data) {
            return self;
        }
        let is_base = state.images.get(&self.image).is_some_and(|base| base.name == *image);
        let rebuilt_from = state.image_in(&self.project, image).filter(|_| !is_base);
        let rebuilt_from = rebuilt_from.map(|image| image.id);
        let (image, user_data) = (image.clone(), user_data.clone());
        let spec = Arc::new(VmSpec { image, user_data, ..VmSpec::clone(&self.spec) });
        Vm { spec, generation: self.generation + 1, rebuilt_from, ..self }
    }

    /// Returns the VM as it is when its disks are recreated: they are based on the image of its last rebuild.
    pub(super) fn with_recreated_disks(self, state: &State) -> Vm {
        let vm = Vm { rollback: None, rebuilt_from: None, ..self.clone() };
        let Some(image) = self.rebuilt_from.and_then(|id| state.images.get(&id)) else {
            // The spec may name an image that was deleted before a rollback brought its content back.
            let base = state.images.get(&vm.image).filter(|base| base.name != vm.spec.image);
            let Some(base) = base else { return vm };
            let spec = VmSpec { image: base.name.clone(), ..VmSpec::clone(&vm.spec) };
            return Vm { spec: Arc::new(spec), ..vm };
        };
        let image_disk_mib = if vm.spec.uses_image_disk_size() { image.disk_mib } else { 0 };
        Vm { image: image.id, image_disk_mib, ..vm }
    }
}
