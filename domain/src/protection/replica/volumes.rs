//! The volumes of a replica.
//!
//! Each is a numbered copy of the volume on the replica's host, so a failover only makes that copy the current one.
//! Volumes in pools are not replicated: they would be newer than the disks from which the VM restarts.

use std::sync::Arc;

use serde::{Deserialize, Serialize};

use super::{Checkpoint, Replica};
use crate::{
    Draft, Revision, State,
    disk::{CopyLocation, DiskPlace, Layer},
    id::{HostId, VmId, VolumeId},
    name::Name,
    volume::Volume,
};

/// A volume in a checkpoint.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct ReplicaVolume {
    /// The volume.
    pub volume: VolumeId,
    /// The `since` of its attachment. A volume that is attached again may have any content, and gets a new copy.
    pub since: Layer,
    /// The number of its copy: the revision that began it.
    pub copy: u64,
    /// The layers of the snapshots that come with it, also those of other VMs, in order.
    pub snapshots: Vec<Layer>,
}

/// The files of a volume that a replica or a failover has left on a host.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct VolumeCopy {
    /// The host.
    pub host: HostId,
    /// The volume's id. Its row is missing if it was deleted.
    pub volume: VolumeId,
    /// The copy number.
    pub copy: u64,
    /// Whether they may hold data that no other copy has.
    pub keep: bool,
}

impl VolumeCopy {
    /// Whether the files become orphaned disks. After a recovery or restore, a failover in the lost part of the log may
    /// have made any copy the current one.
    #[must_use]
    pub fn is_kept(&self, state: &State) -> bool {
        self.keep || Revision::from_u64(self.copy).epoch() != state.revision().epoch()
    }
}

impl ReplicaVolume {
    /// Whether the VM still has the volume as it had it then.
    pub(super) fn is_attached(&self, state: &State, vm: VmId) -> bool {
        state.replicated_volumes(vm).any(|row| self.is_of(row))
    }

    fn is_of(&self, row: &Volume) -> bool {
        row.id == self.volume && row.attached.is_some_and(|it| it.since == self.since)
    }

    const fn files(&self, host: HostId) -> VolumeCopy {
        VolumeCopy { host, volume: self.volume, copy: self.copy, keep: false }
    }
}

impl Checkpoint {
    fn volume(&self, row: &Volume) -> Option<&ReplicaVolume> {
        self.volumes.iter().find(|it| it.is_of(row))
    }

    /// The VM's volumes that were attached after it.
    pub(super) fn missing_volumes<'a>(
        &'a self,
        state: &'a State,
        vm: VmId,
    ) -> impl Iterator<Item = &'a Arc<Volume>> {
        state.replicated_volumes(vm).filter(|row| self.volume(row).is_none())
    }
}

impl Replica {
    fn volume_copies(&self) -> impl Iterator<Item = VolumeCopy> {
        self.checkpoints().flat_map(|it| it.volumes.iter().map(|volume| volume.files(it.copy.host)))
    }

    /// The layers of a volume's snapshots that the unfinished update sends, even if they are deleted meanwhile.
    pub(crate) fn sent_layers(&self, volume: VolumeId) -> impl Iterator<Item = Layer> {
        let volumes = self.update.iter().flat_map(|it| &it.volumes);
        volumes.filter(move |it| it.volume == volume).flat_map(|it| it.snapshots.iter().copied())
    }

    /// Lists the copies that `old` had, and that neither this row nor their volume uses.
    pub(super) fn list_unused_volumes(&mut self, state: &State, old: &Replica) {
        for files in old.volume_copies() {
            let row = state.volumes.get(&files.volume);
            let is_known = row.is_some_and(|row| row.copies.current == files.copy)
                || self.volume_copies().any(|it| it == files)
                || self.unused_volumes.iter().any(|it| VolumeCopy { keep: false, ..*it } == files);
            if !is_known {
                self.unused_volumes.push(files);
            }
        }
        self.unused_volumes.retain(|it| state.hosts.contains_key(&it.host));
    }
}

impl State {
    /// The volumes that the VM's replica should have.
    pub fn replicated_volumes(&self, vm: VmId) -> impl Iterator<Item = &Arc<Volume>> {
        let stays = |row: &Volume| row.attached.is_some_and(|it| it.detach_change.is_none());
        self.volumes_of(vm)
            .filter(move |row| self.can_replicate_volume(row) && !row.read_only && stays(row))
    }
}

/// The volumes of the update that begins `layer`, and that sends the differences from `base`.
pub(super) fn of_update(
    state: &State,
    vm: VmId,
    base: Option<&Checkpoint>,
    layer: Layer,
) -> Vec<ReplicaVolume> {
    let describe = |row: &Arc<Volume>| {
        let base = base.and_then(|base| Some((base.layer, base.volume(row)?)));
        let is_sent =
            |it: &Layer| base.is_none_or(|(top, old)| *it > top || old.snapshots.contains(it));
        Some(ReplicaVolume {
            volume: row.id,
            since: row.attached?.since,
            copy: base.map_or(layer.revision().as_u64(), |(_, old)| old.copy),
            snapshots: state.kept_layers_of(row.id).filter(is_sent).collect(),
        })
    };
    state.replicated_volumes(vm).filter_map(describe).collect()
}

/// Makes the checkpoint's copies the current ones, and detaches the other volumes, which stay on the lost host. Returns
/// the files that become orphaned disks, and the names of the detached volumes.
pub(super) fn take_over(
    draft: &mut Draft,
    vm: VmId,
    checkpoint: &Checkpoint,
) -> (Vec<VolumeCopy>, Vec<Name>) {
    let (state, host) = (draft.state(), checkpoint.copy.host);
    let (promoted, others): (Vec<_>, Vec<_>) =
        checkpoint.volumes.iter().partition(|it| it.is_attached(state, vm));
    // If the lost host never returns, these are all that is left of volumes that were detached since.
    let exists = |it: &&ReplicaVolume| state.volumes.get(&it.volume).is_some_and(|it| !it.deleting);
    let mut orphans: Vec<_> = others.into_iter().filter(exists).map(|it| it.files(host)).collect();
    let mut detached = Vec::new();
    for row in state.volumes_of(vm).cloned().collect::<Vec<_>>() {
        let mut new = Volume::clone(&row);
        if let Some(volume) = promoted.iter().find(|it| it.volume == row.id) {
            // The source of a migration has the same number, and can be newer than the checkpoint too.
            let is_newer = |it: &CopyLocation| it.copy == row.copies.current;
            let old = row.location().into_iter().chain(row.copies.unused.clone()).filter(is_newer);
            orphans.extend(old.filter_map(|it| {
                Some(VolumeCopy { copy: it.copy, ..volume.files(it.place.host()?) })
            }));
            new.copies = row.copies.after_removal(is_newer);
            (new.place, new.copies.current) = (Some(DiskPlace::Host(host)), volume.copy);
        } else {
            new.attached = None;
            detached.push(row.name.clone());
        }
        draft.put(new);
    }
    (orphans.into_iter().map(|it| VolumeCopy { keep: true, ..it }).collect(), detached)
}
