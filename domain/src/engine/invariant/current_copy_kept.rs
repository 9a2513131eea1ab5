//! No host is to remove files that a VM, a volume or a deleted VM still needs. A volume's second copy belongs to an
//! instance, so that it is removed with it.

use crate::{
    State,
    disk::{DiskOwner, OwnsDisks},
};

pub(super) fn check(state: &State) -> Result<(), String> {
    for volume in state.volumes.values().filter(|volume| !volume.is_deleting()) {
        if volume.location().is_some_and(|current| volume.copies.unused.contains(&current)) {
            return Err(format!("the current copy of volume {} is to be removed", volume.name));
        }
        let Some(second) = volume.second_copy else { continue };
        if state.secondary_of(second.vm).is_none_or(|instance| instance.host != second.host) {
            return Err(format!("the second copy of volume {} has no instance", volume.name));
        }
        if volume.has_old_copy_on(second.host) {
            return Err(format!("the second copy of volume {} is to be removed", volume.name));
        }
    }
    for row in state.deleted_vms.values() {
        let mut owners = row.volumes.iter().map(OwnsDisks::owner).chain([DiskOwner::Vm(row.vm.id)]);
        if owners.any(|owner| state.disk_owner(owner).is_some()) {
            return Err(format!("deleted VM {} shares its disks with another row", row.vm.name));
        }
        let is_needed = |(owner, location): &(DiskOwner, _)| match owner {
            DiskOwner::Vm(_) => true,
            DiskOwner::Volume(_) => row
                .volumes
                .iter()
                .any(|it| it.owner() == *owner && it.location().as_ref() == Some(location)),
        };
        if row.can_be_undeleted() && row.removals.iter().any(is_needed) {
            return Err(format!("the disks of deleted VM {} are to be removed", row.vm.name));
        }
    }
    Ok(())
}
