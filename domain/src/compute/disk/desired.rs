//! The desired state of a VM's disks apart from its spec: snapshots, volumes and a rollback. Drivers receive it
//! together with the spec.

use std::{collections::BTreeSet, sync::Arc};

use serde::{Deserialize, Serialize};

use super::{DiskFiles, DiskOwner, Layer};
use crate::{
    State,
    id::{DiskKeyId, ImageId, PoolId, VmId, VolumeId},
    name::Name,
    state::is_zero,
    vm::{DiskOrigin, Vm},
    volume::{self, Attachment, Volume},
};

/// The desired state of a VM's disks, in addition to its spec.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct DesiredDisks {
    /// The number of requested changes to the VM's disks and NICs. A driver that has applied them all reports the same
    /// number.
    #[serde(skip_serializing_if = "is_zero")]
    pub changes: u32,
    /// The layers that snapshots and replicas began, in order. The content below each must be preserved. Other layers
    /// are merged.
    #[serde(rename = "kept", skip_serializing_if = "Vec::is_empty")]
    pub kept_layers: Vec<Layer>,
    /// Whether the newest layer may begin only while the guest's file systems are frozen.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub must_freeze: bool,
    /// The pending rollback.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub rollback: Option<Rollback>,
    /// The snapshot of another VM from which the disks are cloned.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub origin: Option<CloneSource>,
    /// Whether the VM's own disks came from an adopted guest, not from the image.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub adopted: bool,
    /// Whether these adopted disks were restored from a backup, so that the driver creates them, empty at first.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub restored: bool,
    /// The number of the current copy of the VM's own disks.
    #[serde(skip_serializing_if = "is_zero")]
    pub copy: u64,
    /// The destination of a move. It replaces the current copy, disk by disk, once the files record the pivot.
    #[serde(rename = "may_count", skip_serializing_if = "Option::is_none")]
    pub pivot_target: Option<DiskFiles>,
    /// The attached volumes, in the order of attachment.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub volumes: Vec<AttachedVolume>,
    /// The number of the replica on this host that becomes the VM's own disks, before `rollback` is applied to them.
    /// Only drivers with [`Capability::Replicas`](crate::host::Capability::Replicas) get one.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub replica: Option<u64>,
    /// The key of the VM's own disks, or of `pivot_target` if only that is encrypted. Only drivers with
    /// [`Capability::Encryption`](crate::host::Capability::Encryption) get one.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub key: Option<DiskKeyId>,
    /// Another system's images in the VM's pool, which the driver clones instead of creating the VM's own disks.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub imported: Vec<String>,
    /// The pending save or load of the guest's memory. Only drivers with
    /// [`Capability::SavedMemory`](crate::host::Capability::SavedMemory) get it.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub memory: Option<MemoryTask>,
    /// Other volumes of the project that were found open after a restore. A running guest that has one keeps it. The
    /// driver protocol has a separate field for them.
    #[serde(skip)]
    pub unclaimed_volumes: Vec<VolumeId>,
}

impl DesiredDisks {
    /// Whether the VM's own disks are the original files of an adopted guest. Drivers never create those.
    #[must_use]
    pub const fn are_adopted_originals(&self) -> bool {
        self.adopted && !self.restored && self.origin.is_none() && self.copy == 0
    }

    /// The keys of all encrypted disks.
    pub fn keys(&self) -> impl Iterator<Item = DiskKeyId> {
        let volumes = self.volumes.iter().chain(self.memory.as_ref().map(|it| &it.volume));
        self.key.into_iter().chain(volumes.filter_map(|volume| volume.key))
    }

    /// Whether any disk may have pivoted to a copy that the log does not yet record as current.
    #[must_use]
    pub fn may_have_pivoted(&self) -> bool {
        let mut volumes = self.volumes.iter();
        self.pivot_target.is_some() || volumes.any(|volume| volume.pivot_target.is_some())
    }
}

/// The saving or loading of a guest's memory.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct MemoryTask {
    /// The volume for the memory. The guest does not get it.
    pub volume: AttachedVolume,
    /// The layer that the guest writes after the moment that the memory has.
    pub layer: Layer,
    /// The direction.
    pub purpose: MemoryUse,
}

/// The purpose of a [`MemoryTask`].
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum MemoryUse {
    /// Save it as it is when the layer begins, and then report that layer as frozen.
    Save,
    /// Like `Save`, and leave the guest paused.
    Suspend,
    /// Load it at the next start, unless a guest has continued from it on this layer or a later one.
    Wake,
}

/// A rollback of disks to a snapshot. The guest must have ended.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Rollback {
    /// The new layer, which is written after the rollback.
    pub layer: Layer,
    /// The snapshot's layer. `layer` is based on the content below it.
    pub to: Layer,
    /// Set for a rebuild: the root disk's new layer is filled with this image, so that no lower layer shows through.
    /// Only drivers with [`Capability::Rebuild`](crate::host::Capability::Rebuild) get one.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub image: Option<ImageId>,
}

/// The source of cloned disks: a snapshot of another VM.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
#[serde(rename = "Origin")]
pub struct CloneSource {
    /// The source VM.
    pub vm: VmId,
    /// The snapshot's layer. The clone starts with the content below it.
    pub to: Layer,
    /// The layer that the clone writes.
    pub layer: Layer,
    /// The number of the current copy of the source's disks.
    #[serde(default, skip_serializing_if = "is_zero")]
    pub copy: u64,
    /// The key of the source's disks, if they are encrypted.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub key: Option<DiskKeyId>,
}

/// A volume that is attached to a VM.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct AttachedVolume {
    /// The volume's id.
    pub volume: VolumeId,
    /// See [`Volume::serial_id`]. The driver protocol has a separate field for it, as for `earlier_layers`.
    #[serde(skip)]
    pub serial_id: Option<VolumeId>,
    /// Its size, MiB. It only grows.
    pub size_mib: u32,
    /// The name and id of its pool. `None`: it is on the VM's host.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub pool: Option<(Name, PoolId)>,
    /// The number of the current copy of its files.
    #[serde(default, skip_serializing_if = "is_zero")]
    pub copy: u64,
    /// The destination of a move. It replaces the current copy once the files record the pivot.
    #[serde(rename = "may_count", default, skip_serializing_if = "Option::is_none")]
    pub pivot_target: Option<DiskFiles>,
    /// Whether it was created and may hold data. If so, it is never recreated.
    #[serde(rename = "made")]
    pub created: bool,
    /// The newest layer at the time it was attached. The VM's later snapshots include the volume.
    pub since: Layer,
    /// The layers of snapshots that include the volume although they are older than `since`, in order. They are
    /// preserved like [`DesiredDisks::kept_layers`]. The driver protocol has a separate field for them, because older drivers refuse
    /// unknown ones here.
    #[serde(skip)]
    pub earlier_layers: Vec<Layer>,
    /// Whether a guest that the state does not know of may have it. The driver then waits for that guest instead of
    /// cutting it off. The driver protocol has a separate field for it.
    #[serde(skip)]
    pub may_be_open: bool,
    /// Whether the guest can only read it. No snapshot includes such a volume. Only drivers with
    /// [`Capability::Backup`](crate::host::Capability::Backup) get one.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub read_only: bool,
    /// As [`DesiredDisks::key`].
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub key: Option<DiskKeyId>,
}

impl AttachedVolume {
    /// Describes a volume that no earlier snapshot includes.
    pub(crate) fn of(row: &Volume, since: Layer) -> AttachedVolume {
        AttachedVolume {
            volume: row.id,
            serial_id: row.serial_id(),
            size_mib: row.size_mib,
            pool: row.pool_with_id(),
            copy: row.copies.current,
            pivot_target: row.copies.pivot_target(DiskOwner::Volume(row.id)),
            created: row.created,
            since,
            earlier_layers: Vec::new(),
            may_be_open: row.copies.has_unknown_user(),
            read_only: row.read_only,
            key: row.disk_key().or(row.copies.pivot_key(DiskOwner::Volume(row.id))),
        }
    }

    /// The serial number that the guest sees.
    #[must_use]
    pub fn serial(&self) -> String {
        volume::serial(self.serial_id.unwrap_or(self.volume))
    }

    /// The current copy of its files.
    #[must_use]
    pub fn files(&self) -> DiskFiles {
        DiskFiles {
            owner: DiskOwner::Volume(self.volume),
            copy: self.copy,
            pool: self.pool.clone(),
        }
    }
}

impl State {
    /// Returns the desired state of a VM's disks, in addition to its spec.
    #[must_use]
    pub fn disks_of(&self, vm: &Vm) -> DesiredDisks {
        self.desired_disks(vm, |attachment| !attachment.awaits_restore())
    }

    /// Like [`State::disks_of`], but with the volumes that the guest gets only after its restore. Only for the driver's
    /// `restore_files`.
    #[must_use]
    pub fn disks_to_restore(&self, vm: &Vm) -> DesiredDisks {
        self.desired_disks(vm, |_| true)
    }

    fn desired_disks(&self, vm: &Vm, includes: fn(Attachment) -> bool) -> DesiredDisks {
        let (copy, pivot_target) =
            (vm.copies.current, vm.copies.pivot_target(DiskOwner::Vm(vm.id)));
        let key = vm.disk_key().or(vm.copies.pivot_key(DiskOwner::Vm(vm.id)));
        let imported = if vm.disks_created { Vec::new() } else { vm.copies.imported.clone() };
        if vm.changes == 0 && vm.origin.is_none() && vm.restore.is_none() {
            return DesiredDisks {
                adopted: !vm.disk_origin().has_image(),
                restored: vm.disk_origin() == DiskOrigin::CreatedWithoutImage,
                copy,
                pivot_target,
                key,
                imported,
                ..DesiredDisks::default()
            };
        }
        // A driver would take a missing layer for a new snapshot.
        let snapshots = self.snapshots_of(vm.id).filter(|row| row.has_data());
        let mut kept_layers: Vec<_> = snapshots.map(|row| (row.layer, row.must_freeze)).collect();
        let replica = self.replicas.get(&vm.id);
        kept_layers.extend(replica.iter().flat_map(|row| row.kept_layers()).map(|it| (it, false)));
        kept_layers.sort_unstable();
        kept_layers.dedup_by_key(|(layer, _)| *layer);
        DesiredDisks {
            changes: vm.changes,
            must_freeze: kept_layers.last().is_some_and(|(_, must_freeze)| *must_freeze),
            kept_layers: kept_layers.into_iter().map(|(layer, _)| layer).collect(),
            rollback: vm.rollback,
            origin: vm.origin,
            adopted: !vm.disk_origin().has_image(),
            restored: vm.disk_origin() == DiskOrigin::CreatedWithoutImage,
            copy,
            pivot_target,
            volumes: self.attached_volumes(vm.id, includes),
            replica: replica.and_then(|row| row.promoted).map(|copy| copy.number),
            key,
            imported,
            memory: self.memory_task(vm),
            unclaimed_volumes: self.unclaimed_volumes(vm),
        }
    }

    fn unclaimed_volumes(&self, vm: &Vm) -> Vec<VolumeId> {
        if self.epoch == 1 {
            return Vec::new();
        }
        let others = self
            .volumes_in(&vm.project)
            .filter(|row| row.attached.is_none_or(|attached| attached.vm != vm.id));
        others.filter(|row| row.copies.has_unknown_user()).map(|row| row.id).collect()
    }

    /// Returns the volumes that `vm` should have, in the order of attachment.
    fn attached_volumes(&self, vm: VmId, includes: fn(Attachment) -> bool) -> Vec<AttachedVolume> {
        let attached = |row: &Arc<Volume>| Some((row.attached?, row.clone()));
        let mut all: Vec<_> = self.volumes_of(vm).filter_map(attached).collect();
        all.retain(|(attached, _)| attached.detach_change.is_none() && includes(*attached));
        all.sort_by_key(|(attached, row)| (attached.since, row.id));
        let earlier_layers = |volume, since| {
            let sent = self.replicas.get(&vm).into_iter().flat_map(|row| row.sent_layers(volume));
            let layers: BTreeSet<Layer> = self.kept_layers_of(volume).chain(sent).collect();
            layers.range(..=since).copied().collect()
        };
        let attached_volumes =
            |(Attachment { since, .. }, row): (Attachment, Arc<Volume>)| AttachedVolume {
                earlier_layers: earlier_layers(row.id, since),
                ..AttachedVolume::of(&row, since)
            };
        all.into_iter().map(attached_volumes).collect()
    }

    /// Returns a VM that has yet to be cloned from the snapshot of `vm` at `layer`. Without a layer: from any snapshot
    /// of `vm`.
    pub(crate) fn pending_clone_of(&self, vm: VmId, layer: Option<Layer>) -> Option<&Arc<Vm>> {
        self.pending_clones_of(vm, layer).next()
    }

    /// Returns a clone whose disks the VM's host is creating from the VM's local ones. A clone without a host follows
    /// the VM if it migrates.
    pub(crate) fn clone_in_progress(&self, vm: &Vm) -> Option<&Arc<Vm>> {
        let mut clones = self.pending_clones_of(vm.id, None).filter(|_| vm.pool.is_none());
        clones.find(|clone| self.instance_of(clone.id).is_some())
    }

    fn pending_clones_of(&self, vm: VmId, layer: Option<Layer>) -> impl Iterator<Item = &Arc<Vm>> {
        use newtype_uuid::GenericUuid;
        let first = VmId::from_untyped_uuid(uuid::Uuid::nil());
        let clones = self.indexes.pending_clones.range((vm, layer.unwrap_or_default(), first)..);
        let clones = clones.take_while(move |(source, it, _)| {
            *source == vm && layer.is_none_or(|layer| *it == layer)
        });
        clones.filter_map(|(_, _, clone)| self.vms.get(clone))
    }
}
