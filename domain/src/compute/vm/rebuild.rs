//! Rebuilding a VM: its root disk gets the content of an image.
//!
//! A rebuild is a rollback to the snapshot `replaced-N` that it takes, in which the root disk's new layer is filled with
//! the image. The lower layers stay, and so does [`Vm::image`], which backs them.
//!
//! A rollback cannot be undone once it is requested. So if the host's node lacks the image, the VM only stores a
//! [`PendingRebuild`] until the node has fetched it.

use std::sync::Arc;

use serde::{Deserialize, Serialize};

use super::{UserData, Vm, VmSpec, decide::find_vm, update::ensure_fits};
use crate::{
    Draft, Revision, State,
    admission::{self, Admitted},
    conflicts::Act,
    disk::{Layer, Rollback},
    host::Capability,
    id::{ImageId, OperationId, VmId},
    image::Image,
    instance::{Instance, Phase},
    name::Name,
    operation::{self, Kind, Operation, Status},
    pool::ensure_pool_capacity_for_vm,
    project,
    reconcile::Effect,
    rejected::{Reason, Rejected, Violation},
    snapshot,
};

/// A rebuild that waits until the node of the VM's host has the image. It has not changed the VM yet.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct PendingRebuild {
    /// The rebuild's operation.
    pub operation: OperationId,
    /// The image for the root disk.
    pub image: ImageId,
    /// The VM's user data after the rebuild.
    pub user_data: UserData,
}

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
    state.ensure_allowed(&old, Act::Rebuild)?;
    ensure_rebuildable(state, &old)?;
    let image = state.image_in(&old.project, &name).cloned();
    let image = image.ok_or_else(|| Rejected::not_found("image", &name))?;
    check_image(state, &old, &image)?;

    let user_data = user_data.unwrap_or_else(|| old.spec.user_data.clone());
    let vm = rebuilt(&old, &image, user_data.clone());
    let offers = project::offers_for_caller(draft, &old.project)?;
    admission::admit(state, &old.project, offers, &vm.spec, Admitted::Vm(&old))?;
    state.check_not_retired(&old.project, "spec", &vm.spec, &[&old.spec])?;
    check_capacity(draft, &old, &vm)?;
    let opened = operation::open(draft, operation, Kind::Rebuild, &old)?;
    if host_has_image(state, &old, &image) {
        request_rollback(draft, &old, vm, image.id);
    } else {
        let pending = PendingRebuild { operation, image: image.id, user_data };
        draft.put(Vm { pending_rebuild: Some(Arc::new(pending)), ..old });
    }
    draft.add_effect(Effect::BeginOperation(Box::new(opened)));
    draft.reply_operation(operation);
    draft.reply_object("vm", id);
    Ok(())
}

/// Continues the VM's pending rebuild once its host has the image. Ends it if it has become impossible meanwhile.
pub(crate) fn continue_rebuild(draft: &mut Draft, id: VmId) {
    let Some(vm) = draft.state().vms.get(&id).cloned() else { return };
    let Some(pending) = vm.waiting_rebuild() else { return };
    let operation = draft.state().operations.get(&pending.operation).cloned();
    let Some(operation) = operation.filter(|it| !it.status.is_final()) else { return };
    if let Err(rejected) = try_continue(draft, &vm, pending, &operation) {
        operation::end(draft, operation.id, Status::RolledBack, unchanged(&rejected.message));
    }
}

fn try_continue(
    draft: &mut Draft,
    vm: &Vm,
    pending: &PendingRebuild,
    operation: &Operation,
) -> Result<(), Rejected> {
    let state = draft.state();
    let image = state.images.get(&pending.image).cloned();
    let image = image.ok_or_else(|| Rejected::new(Reason::NotFound, "the image was deleted"))?;
    if !host_has_image(state, vm, &image) {
        return Ok(());
    }
    let old = Vm { pending_rebuild: None, ..vm.clone() };
    ensure_rebuildable(state, &Vm { operation: None, ..old.clone() })?;
    let new = rebuilt(&old, &image, pending.user_data.clone());
    check_capacity(draft, &old, &new)?;
    draft.put(Operation { changes: old.changes + 1, message: String::new(), ..operation.clone() });
    request_rollback(draft, &old, new, image.id);
    Ok(())
}

/// Returns the status and message with which an operation ends. A pending rebuild has nothing to undo or to retry, so
/// it is rolled back instead of stuck.
pub(crate) fn rebuild_outcome(
    state: &State,
    operation: &Operation,
    (status, message): (Status, String),
) -> (Status, String) {
    if status == Status::Stuck && state.is_pending_rebuild(operation) {
        return (Status::RolledBack, unchanged(&message));
    }
    (status, message)
}

fn unchanged(reason: &str) -> String {
    format!("the VM and its disks are unchanged: {reason}")
}

/// Removes the pending rebuild of an operation that has ended, and the instance's error of the download.
pub(crate) fn rebuild_ended(draft: &mut Draft, ended: &Operation) {
    let is_its = |vm: &&Arc<Vm>| {
        vm.pending_rebuild.as_ref().is_some_and(|pending| pending.operation == ended.id)
    };
    let vm = ended.vm().and_then(|vm| draft.state().vms.get(&vm)).filter(is_its);
    let Some(vm) = vm.cloned() else { return };
    draft.put(Vm { pending_rebuild: None, ..Vm::clone(&vm) });
    let instance = draft.state().instance_of(vm.id).cloned();
    if let Some(row) = instance.filter(|it| it.failure.is_some() && it.phase != Phase::Failed) {
        draft.put(Instance { failure: None, ..Instance::clone(&row) });
    }
}

fn host_has_image(state: &State, vm: &Vm, image: &Image) -> bool {
    image.files.is_empty()
        || state.host_of(vm).is_some_and(|host| image.holders.contains(&host.node))
}

/// Returns the VM as it is after a rebuild.
fn rebuilt(old: &Vm, image: &Image, user_data: UserData) -> Vm {
    let mut spec = VmSpec { image: image.name.clone(), user_data, ..VmSpec::clone(&old.spec) };
    let grows = image.disk_mib > spec.root_disk_mib.max(old.image_disk_mib);
    if grows {
        spec.root_disk_mib = image.disk_mib;
    }
    Vm {
        spec: Arc::new(spec),
        generation: old.generation + 1,
        image_disk_mib: if grows { 0 } else { old.image_disk_mib },
        rebuilt_from: Some(image.id).filter(|image| *image != old.image),
        ..old.clone()
    }
}

/// Checks that a larger root disk and the snapshot `replaced-N` are within all limits.
fn check_capacity(draft: &Draft, old: &Vm, new: &Vm) -> Result<(), Rejected> {
    if new.spec.root_disk_mib > old.spec.root_disk_mib {
        project::check_vm_quota(draft.state(), new)?;
        ensure_pool_capacity_for_vm(draft.state(), new)?;
        ensure_fits(draft.state(), new)?;
    }
    snapshot::check_limits(draft, old)
}

fn request_rollback(draft: &mut Draft, old: &Vm, new: Vm, image: ImageId) {
    let replaced = snapshot::keep_replaced(draft, old);
    draft.put(new);
    let rollback = Rollback { layer: replaced.next(), to: replaced, image: Some(image) };
    draft.add_effect(Effect::SpecChanged(old.id));
    draft.add_effect(Effect::Reconfigure(old.id, Some(rollback)));
}

fn ensure_rebuildable(state: &State, vm: &Vm) -> Result<(), Rejected> {
    let refuse = |reason, why: &str| {
        Err(Rejected::new(reason, format!("VM {} cannot be rebuilt: {why}", vm.name)))
    };
    if vm.spec.deletion_protection {
        let why = "it has deletion protection; switch that off first";
        return refuse(Reason::DeletionProtected, why);
    }
    if !vm.disk_origin().has_image() {
        return refuse(Reason::VmState, "its disks are not from an image; create a new VM");
    }
    state.host_of(vm).map_or(Ok(()), |host| host.require(Capability::Rebuild))?;
    state.ensure_allowed(vm, Act::Snapshot)?;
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
    } else if image.is_kernel()
        || image.is_iso()
        || base.is_some_and(|base| base.disk().is_some() != has_disk)
    {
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
    /// The image that the VM's host is to write to the root disk. `None` unless a rebuild's rollback is pending.
    #[must_use]
    pub fn rebuild_image(&self, vm: &Vm) -> Option<&Arc<Image>> {
        self.images.get(&vm.rollback?.image?)
    }

    /// Whether the operation is a rebuild that still waits for its image.
    pub(crate) fn is_pending_rebuild(&self, operation: &Operation) -> bool {
        let vm = operation.vm().and_then(|vm| self.vms.get(&vm));
        vm.and_then(|vm| vm.waiting_rebuild()).is_some_and(|it| it.operation == operation.id)
    }
}

impl Vm {
    /// The pending rebuild, if it is the VM's current operation.
    #[must_use]
    pub fn waiting_rebuild(&self) -> Option<&PendingRebuild> {
        self.pending_rebuild.as_deref().filter(|pending| self.operation == Some(pending.operation))
    }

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
