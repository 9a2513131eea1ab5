//! Volumes on a host migrate with their VM.
//!
//! ```text
//!  target is reserved ──► the second copy is on the target ──► rolled back: it goes with the target's instance
//!                                     └─ switch ──► it is on the source, and goes with the source's instance
//! ```
//!
//! Both copies have the same number, so a host must have removed its old copy before it receives the volume again.

use std::sync::Arc;

use newtype_uuid::GenericUuid;
use serde::{Deserialize, Serialize};

use super::Volume;
use crate::{
    Draft, State,
    disk::{CopyLocation, DiskPlace},
    host::Capacity,
    id::{HostId, VmId, VolumeId},
    instance::{Instance, Role},
};

/// A volume's copy on the host of the instance that is not the active one of a migrating VM. It takes capacity there.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct SecondCopy {
    /// The VM. The volume may have been detached from it since.
    pub vm: VmId,
    /// The host.
    pub host: HostId,
    /// The copy number.
    pub copy: u64,
    /// The volume's size when the migration began, MiB.
    pub size_mib: u32,
}

impl Volume {
    /// The host of its second copy, and the capacity that this needs there.
    pub(crate) fn second_allocation(&self) -> Option<(HostId, Capacity)> {
        let SecondCopy { host, size_mib, .. } = self.second_copy?;
        Some((host, Capacity { disk_mib: size_mib.into(), ..Capacity::default() }))
    }

    /// Whether an older copy is still to be removed from where a migration to `host` would put the volume.
    pub(crate) fn has_old_copy_on(&self, host: HostId) -> bool {
        let place = Some(DiskPlace::Host(host));
        self.copies.unused.iter().any(|location| location.matches(self.copies.current, place))
    }

    /// Returns the row with its second copy listed for removal.
    pub(crate) fn without_second_copy(&self) -> Volume {
        let mut volume = Volume { second_copy: None, ..self.clone() };
        volume.copies.unused.extend(self.second_copy.map(|second| CopyLocation {
            place: DiskPlace::Host(second.host),
            pool: None,
            copy: second.copy,
        }));
        volume
    }
}

impl State {
    /// The volumes of a VM that are on this host.
    pub(crate) fn local_volumes(
        &self,
        vm: VmId,
        host: HostId,
    ) -> impl Iterator<Item = &Arc<Volume>> {
        self.volumes_of(vm).filter(move |volume| volume.place == Some(DiskPlace::Host(host)))
    }

    /// The capacity that the target of a migration needs for an instance and the volumes on its host.
    #[must_use]
    pub fn migration_capacity(&self, source: &Instance) -> Capacity {
        let volumes = self.local_volumes(source.vm, source.host);
        volumes.fold(source.allocated, |sum, volume| sum.plus(volume.size()))
    }

    /// The volumes that have a second copy because of a migration of `vm`.
    fn with_second_copies(&self, vm: VmId) -> Vec<Arc<Volume>> {
        let [first, last] = [uuid::Uuid::nil(), uuid::Uuid::max()].map(VolumeId::from_untyped_uuid);
        let found = self.indexes.second_copies.range((vm, first)..=(vm, last));
        found.filter_map(|(_, id)| self.volumes.get(id).cloned()).collect()
    }
}

/// Allocates capacity on the target for the volumes that are on the source.
pub(crate) fn reserve_target(draft: &mut Draft, vm: VmId, source: HostId, target: HostId) {
    for row in draft.state().local_volumes(vm, source).cloned().collect::<Vec<_>>() {
        let second =
            SecondCopy { vm, host: target, copy: row.copies.current, size_mib: row.size_mib };
        draft.put(Volume { second_copy: Some(second), ..Volume::clone(&row) });
    }
}

/// Makes the copies on the target the current ones, in the entry of the switch.
pub(crate) fn switch(draft: &mut Draft, vm: VmId, source: HostId) {
    for row in draft.state().with_second_copies(vm) {
        let Some(second) = row.second_copy else { continue };
        let (place, second) = (DiskPlace::Host(second.host), SecondCopy { host: source, ..second });
        draft.put(Volume { place: Some(place), second_copy: Some(second), ..Volume::clone(&row) });
    }
}

/// Lists the second copies on the host of a removed instance for removal. A copy stays on its host
/// after a restore of the cluster, or if the current copy's host is lost: it could be the volume's only copy.
pub(crate) fn instance_removed(draft: &mut Draft, instance: &Instance) {
    for row in draft.state().with_second_copies(instance.vm) {
        if row.second_copy.is_none_or(|second| second.host != instance.host) {
            continue;
        }
        let host = row.place.and_then(DiskPlace::host).and_then(|id| draft.state().hosts.get(&id));
        let is_spare = !instance.inherited && host.is_some_and(|host| host.is_guest_state_known());
        draft.put(match is_spare {
            true => row.without_second_copy(),
            false => Volume { second_copy: None, ..Volume::clone(&row) },
        });
    }
}

/// Moves the rows of local volumes to the host on which their VM was found after a restore. The VM has migrated there
/// in the lost part of the log, which it cannot do without them.
pub(crate) fn follow_vm(draft: &mut Draft, vm: VmId, from: HostId, to: HostId) {
    let place = DiskPlace::Host(to);
    for row in draft.state().local_volumes(vm, from).cloned().collect::<Vec<_>>() {
        let copies = row.copies.after_removal(|location| location.place == place);
        draft.put(Volume { place: Some(place), copies, ..Volume::clone(&row) });
    }
}

/// Forgets the copies that earlier migrations have left, after a recovery or restore. A volume may have migrated back
/// in the lost part of the log, so removing one could destroy the current copy.
pub(crate) fn keep_old_copies(draft: &mut Draft) {
    let state = draft.state();
    let is_incoming = |second: &SecondCopy| {
        state.secondary_of(second.vm).is_some_and(|instance| instance.role == Role::Incoming)
    };
    let changed = state.volumes.values().filter(|row| !row.deleting).filter_map(|row| {
        let second_copy = row.second_copy.filter(is_incoming);
        let copies = row.copies.after_removal(|location| location.copy == row.copies.current);
        (second_copy != row.second_copy || copies != row.copies).then(|| Volume {
            second_copy,
            copies,
            ..Volume::clone(row)
        })
    });
    changed.collect::<Vec<_>>().into_iter().for_each(|row| draft.put(row));
}
