//! The volumes of a snapshot, and what a rollback does with them.

use super::Snapshot;
use crate::{
    State,
    disk::Layer,
    id::{VmId, VolumeId},
    name::Name,
    volume::Attachment,
};

/// The effect of a rollback on one volume.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum RollbackCoverage {
    /// The volume returns to the snapshot.
    Restored,
    /// The volume was attached after the snapshot.
    AttachedLater,
    /// The VM does not have the volume now. It is restored if it is attached to the VM first.
    Detached,
    /// The volume was deleted.
    Deleted,
}

impl Snapshot {
    /// Whether it keeps the content of this volume.
    pub(crate) fn covers(&self, volume: VolumeId) -> bool {
        self.volumes.iter().any(|(id, _)| *id == volume)
    }
}

impl State {
    /// The layers of a volume that snapshots keep, in order.
    pub(crate) fn kept_layers_of(&self, volume: VolumeId) -> impl Iterator<Item = Layer> {
        let all = (volume, Layer::FIRST)..=(volume, Layer::from_u64(u64::MAX));
        self.indexes.kept_layers.range(all).map(|(_, layer)| *layer)
    }

    /// The VM's volumes whose attachment satisfies `predicate`.
    pub(crate) fn volumes_where(
        &self,
        vm: VmId,
        predicate: impl Fn(Attachment) -> bool,
    ) -> Vec<(VolumeId, Name)> {
        let found = self.volumes_of(vm).filter(|row| row.attached.is_some_and(&predicate));
        found.map(|row| (row.id, row.name.clone())).collect()
    }

    /// The volumes of a VM, without those that are being detached or are read-only.
    pub(super) fn volumes_not_detaching(&self, vm: VmId) -> Vec<(VolumeId, Name)> {
        self.volumes_where(vm, |it| it.detach_change.is_none() && it.since != Layer::NEVER)
    }

    /// The volumes that a snapshot or its VM has, sorted by name, with what a rollback would do with each.
    #[must_use]
    pub fn coverage(&self, snapshot: &Snapshot) -> Vec<(Name, RollbackCoverage)> {
        let kept = &snapshot.volumes;
        let current = self.volumes_not_detaching(snapshot.vm);

        // A volume may have been renamed since the snapshot.
        let coverage = |(id, old_name): &(VolumeId, Name)| {
            let Some(row) = self.volumes.get(id).filter(|row| !row.deleting) else {
                return (old_name.clone(), RollbackCoverage::Deleted);
            };
            match current.iter().any(|(other, _)| other == id) {
                true => (row.name.clone(), RollbackCoverage::Restored),
                false => (row.name.clone(), RollbackCoverage::Detached),
            }
        };
        let mut all: Vec<_> = kept.iter().map(coverage).collect();

        let later = current.iter().filter(|(id, _)| kept.iter().all(|(other, _)| other != id));
        all.extend(later.map(|(_, name)| (name.clone(), RollbackCoverage::AttachedLater)));
        all.sort_by(|one, other| one.0.cmp(&other.0));
        all
    }
}
