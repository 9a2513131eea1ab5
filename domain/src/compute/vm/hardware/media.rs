//! The images that a VM uses besides its own: CDs, and the content of imported disks. A VM knows them by name, so a
//! name must keep its meaning for as long as a VM uses it.

use std::sync::Arc;

use newtype_uuid::GenericUuid;

use crate::{
    Feature, State,
    id::{ImageId, VmId},
    name::Name,
    rejected::{Reason, Rejected},
    vm::{Vm, VmSpec},
};

/// The name of the image without files that gives a VM an empty root disk. It is created with the first such VM.
pub const EMPTY_IMAGE: &str = "empty";
pub(crate) const EMPTY_IMAGE_ID: ImageId = ImageId::from_u128(1);

impl Vm {
    /// The names of the images that are in its drives, or that still have to fill its disks.
    pub(crate) fn media(&self) -> impl Iterator<Item = &Name> {
        self.spec.cdroms.iter().flatten().chain(&self.copies.fill_from)
    }
}

/// Finds a VM that uses a medium with this name, and that `is_affected`.
pub(crate) fn medium_user<'a>(
    state: &'a State,
    name: &Name,
    is_affected: impl Fn(&Vm) -> bool,
) -> Option<&'a Arc<Vm>> {
    let [from, upto] = [uuid::Uuid::nil(), uuid::Uuid::max()].map(VmId::from_untyped_uuid);
    let users = state.indexes.vms_by_medium.range((name.clone(), from)..=(name.clone(), upto));
    users.filter_map(|(_, vm)| state.vms.get(vm)).find(|vm| is_affected(vm))
}

/// Empties the drives of a VM's copy whose CDs no longer exist.
pub(crate) fn eject_missing(state: &State, project: &Name, spec: &mut VmSpec) {
    for drive in &mut spec.cdroms {
        drive.take_if(|name| !state.image_in(project, name).is_some_and(|image| image.is_iso()));
    }
}

/// Whether a new VM with this spec gets an empty root disk.
pub(crate) fn has_empty_root(state: &State, project: &Name, spec: &VmSpec) -> bool {
    spec.image.as_str() == EMPTY_IMAGE
        && spec.root_disk_mib > 0
        && state.has(Feature::AnyGuest)
        && state.image_in(project, &spec.image).is_none_or(|image| image.files.is_empty())
}

/// Refuses to boot a VM from its first drive, unless it is stopped and has a CD there.
pub(crate) fn ensure_rescuable(state: &State, vm: &Vm) -> Result<(), Rejected> {
    let problem = if !vm.spec.cdroms.first().is_some_and(Option::is_some) {
        "has no CD in its first drive; insert one with `novacron vm update --cdrom`"
    } else if state.images.get(&vm.image).is_some_and(|image| image.is_kernel()) {
        "always boots the kernel of its image"
    } else if !state.instance_of(vm.id).is_some_and(|instance| instance.phase.is_powered_off()) {
        "is not stopped; stop it first"
    } else {
        return Ok(());
    };
    Err(Rejected::new(Reason::VmState, format!("VM {} {problem}", vm.name)))
}
