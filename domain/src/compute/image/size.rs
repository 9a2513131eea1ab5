//! The size of an image's disk. It is allocated on the host for each VM that does not set a root disk size.
//!
//! Images of protocol 4 have no size, so a node that has the file measures it. The image's VMs already have their disks
//! by then, so the size is allocated on their current hosts even if that overcommits them. Existing VMs can still run
//! and restart, but an overcommitted host gets no new ones.

use std::sync::Arc;

use newtype_uuid::GenericUuid;

use super::Image;
use crate::{
    Draft, State,
    host::Capacity,
    id::{HostId, ImageId, VmId},
    instance::Instance,
    reconcile::Effect,
    rejected::Rejected,
    table::Resource,
    vm::Vm,
};

/// VMs that one entry updates. The image gets its size only with the last of them, so the node keeps reporting it until
/// then.
const VMS_PER_ENTRY: usize = 256;

impl State {
    /// The VMs that use the image.
    pub(super) fn vms_of_image(&self, image: ImageId) -> impl Iterator<Item = VmId> {
        let from = (image, VmId::from_untyped_uuid(uuid::Uuid::nil()));
        let upto = (image, VmId::from_untyped_uuid(uuid::Uuid::max()));
        self.indexes.vms_by_image.range(from..=upto).map(|(_, vm)| *vm)
    }
}

pub(super) fn record_disk_size(
    draft: &mut Draft,
    id: ImageId,
    disk_mib: u32,
) -> Result<(), Rejected> {
    let state = draft.state();
    let image = state.images.get(&id).ok_or_else(|| Rejected::not_found(Image::KIND, id))?.clone();
    if image.disk_mib > 0 || disk_mib == 0 || image.disk().is_none() {
        return Ok(());
    }
    let is_last = unallocated_vms(state, id).nth(VMS_PER_ENTRY).is_none();
    draft.add_effect(Effect::DiskMeasured(id, disk_mib));
    if is_last {
        draft.put(Image { disk_mib, ..Image::clone(&image) });
    }
    Ok(())
}

/// The VMs that use the image's disk but have no allocation for it yet.
fn unallocated_vms(state: &State, image: ImageId) -> impl Iterator<Item = &Arc<Vm>> {
    let vms = state.vms_of_image(image).filter_map(|vm| state.vms.get(&vm));
    vms.filter(|vm| vm.spec.uses_image_disk_size() && vm.image_disk_mib == 0)
}

/// Allocates the image's disk for the next batch of VMs.
pub(crate) fn allocate_image_disks(draft: &mut Draft, image: ImageId, disk_mib: u32) {
    let vms = unallocated_vms(draft.state(), image).take(VMS_PER_ENTRY);
    for vm in vms.cloned().collect::<Vec<_>>() {
        allocate_for_vm(draft, Vm { image_disk_mib: disk_mib, ..Vm::clone(&vm) });
    }
}

/// Allocates a VM's image disk on each host where it has an instance, or in its pool.
fn allocate_for_vm(draft: &mut Draft, vm: Vm) {
    let state = draft.state();
    let disk = Capacity { disk_mib: vm.image_disk_mib.into(), ..Capacity::default() };
    let instances = state.instance_of(vm.id).into_iter().chain(state.secondary_of(vm.id));
    let instances = instances.filter(|_| vm.spec.pool.is_none());
    let instances: Vec<Instance> = instances.map(|instance| Instance::clone(instance)).collect();
    draft.put(vm);
    for instance in instances {
        let host = instance.host;
        draft.put(Instance { allocated: instance.allocated.plus(disk), ..instance });
        mark_if_overcommitted(draft, host);
    }
}

fn mark_if_overcommitted(draft: &mut Draft, id: HostId) {
    let state = draft.state();
    let Some(host) = state.hosts.get(&id) else { return };
    if !host.is_overcommitted()
        && !state.allocated_on(id).fits(host.allocatable(), Capacity::default())
    {
        let host = host.with_machine(|machine| machine.overcommitted = true);
        draft.put(host);
    }
}
