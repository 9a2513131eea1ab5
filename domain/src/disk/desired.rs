//! The desired state of a VM's disks apart from its spec: snapshots, volumes and a rollback. Drivers receive it with each order.

use std::sync::Arc;

use serde::{Deserialize, Serialize};

use super::{Files, Layer, Whose};
use crate::{
    State,
    id::{PoolId, VmId, VolumeId},
    name::Name,
    state::is_zero,
    vm::Vm,
    volume::{Attachment, Volume},
};

/// All that is wanted of a VM's disks beside its spec.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct Disks {
    /// Counts what was asked of the VM's disks and cards. Who has done all of it says the same number.
    #[serde(skip_serializing_if = "is_zero")]
    pub changes: u32,
    /// The layers with which snapshots begin, in order. What lies below each is kept as it is; layers of which nobody
    /// needs the boundary are merged.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub kept: Vec<Layer>,
    /// Whether the newest layer begins only with the guest's file systems frozen, or not at all.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub must_freeze: bool,
    /// The way back that is still to be gone.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub rollback: Option<Rollback>,
    /// What the disks begin with, if that is another VM's snapshot.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub origin: Option<Origin>,
    /// Whether the first disks came with a guest that was adopted, and the image brings none.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub adopted: bool,
    /// The number of the copy of the first disks that counts.
    #[serde(skip_serializing_if = "is_zero")]
    pub copy: u64,
    /// The copy that counts instead of it, disk by disk, as soon as the files say so.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub may_count: Option<Files>,
    /// The volumes that the VM has, in the order of attaching.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub volumes: Vec<Plugged>,
}

impl Disks {
    /// Whether the first disks are those of a guest that was there before its VM: they are never made.
    #[must_use]
    pub const fn are_taken_over(&self) -> bool {
        self.adopted && self.origin.is_none() && self.copy == 0
    }

    /// Whether a copy of some of them may count that has no place in the log yet.
    #[must_use]
    pub fn may_move(&self) -> bool {
        let mut volumes = self.volumes.iter();
        self.may_count.is_some() || volumes.any(|plugged| plugged.may_count.is_some())
    }
}

/// Disks go back to what a snapshot keeps. The guest must have ended.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Rollback {
    /// The layer that is written from then on.
    pub layer: Layer,
    /// The snapshot's: `layer` begins with what lies below it.
    pub to: Layer,
}

/// Disks that begin as another VM's were.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Origin {
    /// The other VM.
    pub vm: VmId,
    /// Its snapshot's layer: the disks begin with what lies below it.
    pub to: Layer,
    /// The layer that is written.
    pub layer: Layer,
    /// The number of the copy of its disks that counts.
    #[serde(default, skip_serializing_if = "is_zero")]
    pub copy: u64,
}

/// A volume that a VM has.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Plugged {
    /// Which; guests see the beginning of it as the disk's serial number.
    pub volume: VolumeId,
    /// Its size, MiB. It only grows.
    pub size_mib: u32,
    /// The pool in which it lies, by its name and identity; none on the VM's host.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub pool: Option<(Name, PoolId)>,
    /// The number of the copy of its files that counts.
    #[serde(default, skip_serializing_if = "is_zero")]
    pub copy: u64,
    /// The copy that counts instead of it as soon as the files say so.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub may_count: Option<Files>,
    /// Whether it was made, and may have been written to: it is not made again.
    pub made: bool,
    /// The layer that was the newest when it was attached. The VM's newer snapshots have the volume.
    pub since: Layer,
    /// The layers of snapshots that have the volume although they are older than `since`, in order. They are kept like
    /// [`Disks::kept`]. The driver protocol has a separate field for them, because older drivers refuse unknown ones here.
    #[serde(skip)]
    pub earlier: Vec<Layer>,
}

impl Plugged {
    /// Its files.
    #[must_use]
    pub fn files(&self) -> Files {
        Files { of: Whose::Volume(self.volume), copy: self.copy, pool: self.pool.clone() }
    }
}

impl State {
    /// What is wanted of a VM's disks beside its spec.
    #[must_use]
    pub fn disks_of(&self, vm: &Vm) -> Disks {
        let (copy, may_count) = (vm.copies.counts, vm.copies.may_count(Whose::Vm(vm.id)));
        if vm.changes == 0 && vm.origin.is_none() {
            return Disks { adopted: vm.adopted, copy, may_count, ..Disks::default() };
        }
        let mut kept: Vec<_> =
            self.snapshots_of(vm.id).map(|row| (row.layer, row.must_freeze)).collect();
        kept.sort_unstable();
        Disks {
            changes: vm.changes,
            must_freeze: kept.last().is_some_and(|(_, must_freeze)| *must_freeze),
            kept: kept.into_iter().map(|(layer, _)| layer).collect(),
            rollback: vm.rollback,
            origin: vm.origin,
            adopted: vm.adopted,
            copy,
            may_count,
            volumes: self.plugged(vm.id),
        }
    }

    /// The volumes that `vm` is to have, in the order of attaching.
    fn plugged(&self, vm: VmId) -> Vec<Plugged> {
        let attached = |row: &Arc<Volume>| Some((row.attached?, row.clone()));
        let mut all: Vec<_> = self.volumes_of(vm).filter_map(attached).collect();
        all.retain(|(attached, _)| attached.leaves.is_none());
        all.sort_by_key(|(attached, row)| (attached.since, row.id));
        let plugged = |(Attachment { since, .. }, row): (Attachment, Arc<Volume>)| Plugged {
            volume: row.id,
            size_mib: row.size_mib,
            pool: row.pool_with_identity(),
            copy: row.copies.counts,
            may_count: row.copies.may_count(Whose::Volume(row.id)),
            made: row.made,
            since,
            earlier: self.layers_kept_of(row.id).filter(|layer| *layer <= since).collect(),
        };
        all.into_iter().map(plugged).collect()
    }

    /// A VM that is still to be made from what this layer of another one keeps; without a layer, from any of them.
    pub(crate) fn clone_of(&self, vm: VmId, layer: Option<Layer>) -> Option<&Arc<Vm>> {
        use newtype_uuid::GenericUuid;
        let first = VmId::from_untyped_uuid(uuid::Uuid::nil());
        let clones = self.indexes.clones.range((vm, layer.unwrap_or_default(), first)..);
        let mut clones =
            clones.take_while(|(of, it, _)| *of == vm && layer.is_none_or(|layer| *it == layer));
        clones.find_map(|(_, _, clone)| self.vms.get(clone))
    }
}
