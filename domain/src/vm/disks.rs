//! What is wanted of a VM's disks beside what its spec says: snapshots, volumes, and the way back. Its host makes it so.
//!
//! A disk is a stack of layers. Only the highest is written; what lies below never changes, so it can be kept, cloned
//! and copied.
//!
//! ```text
//!  snapshot 4 ─► layer 4 begins, and keeps what lies below      image ◄─ 0 ◄─ 4 ◄─ 9   written
//!  snapshot 9 ─► layer 9 begins                                          ▲
//!  back to 4  ─► layer 13 begins on what 4 keeps                         └─ 13         written from now on
//! ```

use std::sync::Arc;

use serde::{Deserialize, Serialize};

use super::{Vm, VmSpec};
use crate::{
    Draft, Revision, State,
    host::{Capacity, Evidence, Host},
    id::{PoolId, VmId, VolumeId},
    instance::{Instance, Phase},
    name::Name,
    operation::{self, Kind, Status},
    snapshot,
    volume::{self, Files, Whose, is_first as is_first_copy},
};

/// The number of a layer. The log gives it out: it grows in the whole cluster and never repeats, so of all layers of a
/// disk the highest is the one that is written.
#[derive(
    Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize,
)]
#[serde(transparent)]
pub struct Layer(u64);

impl Layer {
    /// What a disk was made with.
    pub const FIRST: Layer = Layer(0);

    /// The layer that begins with an entry.
    #[must_use]
    pub const fn begun(by: Revision) -> Layer {
        // An entry may begin two.
        Layer(by.as_u64() << 1)
    }

    /// The one after it, which begins with the same entry.
    #[must_use]
    pub const fn next(self) -> Layer {
        Layer(self.0 | 1)
    }

    /// The number, as it is in names of files.
    #[must_use]
    pub const fn as_u64(self) -> u64 {
        self.0
    }

    /// Reads what [`Layer::as_u64`] gave.
    #[must_use]
    pub const fn from_u64(number: u64) -> Layer {
        Layer(number)
    }
}

/// All that is wanted of a VM's disks beside its spec.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct Disks {
    /// Counts what was asked of the VM's disks and cards. Who has done all of it says the same number.
    #[serde(skip_serializing_if = "is_none")]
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
    #[serde(skip_serializing_if = "is_first_copy")]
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

pub(crate) fn is_none(number: &u32) -> bool {
    *number == 0
}

pub(crate) fn is_first(layer: &Layer) -> bool {
    *layer == Layer::FIRST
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
    #[serde(default, skip_serializing_if = "is_first_copy")]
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
    #[serde(default, skip_serializing_if = "is_first_copy")]
    pub copy: u64,
    /// The copy that counts instead of it as soon as the files say so.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub may_count: Option<Files>,
    /// Whether it was made, and may have been written to: it is not made again.
    pub made: bool,
    /// The layer that was the newest when it was attached: snapshots from before do not have it.
    pub since: Layer,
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

/// Why a host cannot have the disks that a VM has beside those of its spec, worded to follow a count of hosts.
#[must_use]
pub fn missing_disks(state: &State, vm: &Vm, host: &Host) -> Option<String> {
    let origin = vm.origin.filter(|_| !vm.cloned && vm.pool.is_none());
    if let Some(origin) = origin
        && state.instance_of(origin.vm).is_none_or(|source| source.host != host.id)
    {
        return Some("without the snapshot that the VM is cloned from".to_owned());
    }
    state.volumes_of(vm.id).find_map(|volume| volume.missing(host))
}

/// Why the VM cannot leave its host: disks are there that do not go with it.
pub(crate) fn stays_with_disks(state: &State, vm: &Vm) -> Option<String> {
    if state.instance_of(vm.id).is_some_and(|instance| instance.is_as_adopted()) {
        return Some(
            "it was not started since it was adopted; start or reboot it first".to_owned(),
        );
    }
    let done = state.instance_of(vm.id).is_none_or(|instance| instance.changes >= vm.changes);
    if !done {
        return Some("a change of its disks is not finished".to_owned());
    }
    if let Some(volume) = state.volumes_of(vm.id).find(|volume| volume.takes().is_some()) {
        return Some(format!(
            "its volume {} is on the host and not in a pool; detach it first",
            volume.name
        ));
    }
    let snapshots = state.snapshots_of(vm.id).count();
    (snapshots > 0 && vm.spec.pool.is_none()).then(|| {
        format!("it has {snapshots} snapshots on the host; delete them first, or use a pool")
    })
}

/// Something was asked of a VM's disks. Its host does it under a new fence: calls that were made before want them
/// otherwise.
pub(crate) fn reconfigure(draft: &mut Draft, id: VmId, rollback: Option<Rollback>) {
    let Some(vm) = draft.state().vms.get(&id).cloned() else { return };
    // A guest that crashed again and again is not to wait for its next start: it gets other disks.
    let restarts = if rollback.is_some() { vm.restarts.forgiven() } else { vm.restarts };
    let rollback = rollback.or(vm.rollback);
    draft.put(Vm { changes: vm.changes + 1, rollback, restarts, ..Vm::clone(&vm) });
    if let Some(instance) = draft.state().instance_of(id).cloned() {
        let fence = draft.revision();
        draft.put(Instance { fence, ..Instance::clone(&instance) });
    }
}

/// Whether anything was asked of a VM's disks since they were made.
pub(crate) fn are_changed(vm: &Vm) -> bool {
    vm.changes > 0 || vm.origin.is_some()
}

/// Notes what has come about of what was asked of a VM's disks.
pub(crate) fn settle(draft: &mut Draft, id: VmId) {
    let state = draft.state();
    let Some(vm) = state.vms.get(&id).filter(|vm| are_changed(vm)).cloned() else { return };
    let instance = state.instance_of(id).cloned();
    // On a machine without power nobody has any disk, nor is anybody there to say so.
    let host = instance.as_ref().and_then(|instance| state.hosts.get(&instance.host));
    let is_off = host.is_some_and(|host| host.ended() > Some(Evidence::Guard));
    let left = match &instance {
        _ if state.may_write_elsewhere(id) => 0,
        Some(instance) if !is_off => instance.changes,
        Some(_) | None => vm.changes,
    };
    let operation = vm.operation.and_then(|operation| state.operations.get(&operation));
    let detached = operation.filter(|it| it.kind == Kind::Detach && is_off && it.changes <= left);
    let detached = detached.map(|operation| operation.id);
    let Some(instance) = instance else {
        volume::settle(draft, id, 0, left);
        return snapshot::give_up(draft, id);
    };
    let done = instance.changes;
    let there = !matches!(instance.phase, Phase::Reserved | Phase::Failed);
    let rollback = vm.rollback.filter(|_| done < vm.changes);
    let cloned = vm.cloned || (there && vm.origin.is_some());
    if rollback != vm.rollback || cloned != vm.cloned {
        draft.put(Vm { rollback, cloned, ..Vm::clone(&vm) });
    }
    if done == vm.changes {
        note_size(draft, &vm, &instance);
    }
    snapshot::settle(draft, id, done, instance.frozen);
    snapshot::give_up(draft, id);
    volume::settle(draft, id, done, left);
    if let Some(operation) = detached {
        operation::end(draft, operation, Status::Done, String::new());
    }
}

/// Completes the detaching of volumes from a VM whose instance has failed and has no guest. Its driver cannot finish the
/// change, for example because another disk is missing.
pub(crate) fn release_volumes(draft: &mut Draft, id: VmId) {
    let state = draft.state();
    let Some(vm) = state.vms.get(&id).filter(|_| !state.may_write_elsewhere(id)) else { return };
    let operation = vm.operation.and_then(|operation| state.operations.get(&operation));
    let detach = operation.filter(|it| it.kind == Kind::Detach).map(|it| it.id);
    volume::settle(draft, id, 0, vm.changes);
    if let Some(operation) = detach {
        operation::end(draft, operation, Status::Done, String::new());
    }
}

/// A guest has its disks and cards as they are wanted, whatever else it was started with. Disks that have gone to a pool
/// take nothing of the host any more.
fn note_size(draft: &mut Draft, vm: &Vm, instance: &Instance) {
    let VmSpec { root_disk_mib, disks, nics, pool, .. } = &*vm.spec;
    let now = &instance.spec;
    let is_so = (now.root_disk_mib, &now.disks, &now.nics) == (*root_disk_mib, disks, nics);
    let disk_mib = instance.booked.disk_mib.min(vm.needs().disk_mib);
    if is_so && now.pool == *pool && instance.booked.disk_mib == disk_mib {
        return;
    }
    let (root_disk_mib, disks, nics, pool) =
        (*root_disk_mib, disks.clone(), nics.clone(), pool.clone());
    let spec = VmSpec { root_disk_mib, disks, nics, pool, ..VmSpec::clone(now) };
    let booked = Capacity { disk_mib, ..instance.booked };
    draft.put(Instance { spec: Arc::new(spec), booked, ..Instance::clone(instance) });
}
