//! The size of an image's disk. It is allocated on the host for each VM that does not set a root disk size.
//!
//! Images of protocol 4 have no size, so a node that has the file measures it. The image's VMs already have their disks
//! by then, so the size is allocated on their current hosts even if that overbooks them. Existing VMs can still run and
//! restart, but an overbooked host gets no new ones.

use std::sync::Arc;

use newtype_uuid::GenericUuid;

use super::Image;
use crate::{
    Draft, State,
    follow::Consequence,
    host::Capacity,
    id::{HostId, ImageId, VmId},
    instance::Instance,
    rejected::Rejected,
    table::Resource,
    vm::Vm,
};

/// VMs that one entry updates. The image gets its size only with the last of them, so the node keeps reporting it until
/// then.
const AT_A_TIME: usize = 256;

impl State {
    /// The VMs that use the image.
    pub(super) fn vms_of(&self, image: ImageId) -> impl Iterator<Item = VmId> {
        let from = (image, VmId::from_untyped_uuid(uuid::Uuid::nil()));
        let upto = (image, VmId::from_untyped_uuid(uuid::Uuid::max()));
        self.indexes.vms_by_image.range(from..=upto).map(|(_, vm)| *vm)
    }
}

pub(super) fn measured(draft: &mut Draft, id: ImageId, disk_mib: u32) -> Result<(), Rejected> {
    let state = draft.state();
    let image = state.images.get(&id).ok_or_else(|| Rejected::not_found(Image::KIND, id))?.clone();
    if image.disk_mib > 0 || disk_mib == 0 || image.disk().is_none() {
        return Ok(());
    }
    let is_last = uncounted(state, id).nth(AT_A_TIME).is_none();
    draft.then(Consequence::DiskMeasured(id, disk_mib));
    if is_last {
        draft.put(Image { disk_mib, ..Image::clone(&image) });
    }
    Ok(())
}

/// The VMs that use the image's disk but have no allocation for it yet.
fn uncounted(state: &State, image: ImageId) -> impl Iterator<Item = &Arc<Vm>> {
    let vms = state.vms_of(image).filter_map(|vm| state.vms.get(&vm));
    vms.filter(|vm| vm.spec.has_disk_of_image() && vm.image_disk_mib == 0)
}

/// Allocates the image's disk for the next batch of VMs.
pub(crate) fn count(draft: &mut Draft, image: ImageId, disk_mib: u32) {
    let vms = uncounted(draft.state(), image).take(AT_A_TIME);
    for vm in vms.cloned().collect::<Vec<_>>() {
        count_for(draft, Vm { image_disk_mib: disk_mib, ..Vm::clone(&vm) });
    }
}

/// Allocates a VM's image disk on each host where it has an instance, or in its pool.
fn count_for(draft: &mut Draft, vm: Vm) {
    let state = draft.state();
    let disk = Capacity { disk_mib: vm.image_disk_mib.into(), ..Capacity::default() };
    let instances = state.instance_of(vm.id).into_iter().chain(state.spare_of(vm.id));
    let instances = instances.filter(|_| vm.spec.pool.is_none());
    let instances: Vec<Instance> = instances.map(|instance| Instance::clone(instance)).collect();
    draft.put(vm);
    for instance in instances {
        let host = instance.host;
        draft.put(Instance { booked: instance.booked.plus(disk), ..instance });
        note_overbooked(draft, host);
    }
}

fn note_overbooked(draft: &mut Draft, id: HostId) {
    let state = draft.state();
    let Some(host) = state.hosts.get(&id) else { return };
    if !host.shrank() && !state.used_on(id).fits(host.allocatable(), Capacity::default()) {
        let host = host.with(|machine| machine.shrank = true);
        draft.put(host);
    }
}
