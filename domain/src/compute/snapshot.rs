//! Snapshots: all disks of a VM at one moment, for rollbacks and clones.
//!
//! Taking a snapshot starts a new [`Layer`] and preserves the layers below it. A rollback starts another layer on top
//! of the preserved ones. The data that it replaces is kept for a day as a separate snapshot.

mod automatic;
mod command;
mod decide;
mod memory;
mod volumes;
mod wake;

pub use automatic::Purpose;
pub(crate) use automatic::{dated_name, release, release_for_backups};
pub use command::SnapshotCommand;
pub use decide::ensure_can_take;
pub(crate) use decide::{
    check_limits, ensure_no_rollback, expire, keep_replaced, put_for_next_change, remove,
    remove_all, take,
};
pub use memory::Memory;
pub(crate) use memory::{ensure_no_plain_memory, reconcile_memory};
pub use volumes::RollbackCoverage;
pub use wake::Wake;
pub(crate) use wake::{
    ensure_migratable, ensure_not_suspended, guest_has_run, host_refusal, set_wake,
};

use std::sync::Arc;

use serde::{Deserialize, Serialize};

use crate::{
    Revision, State,
    disk::{DiskOwner, Layer},
    id::{Digest, VmId, VolumeId},
    name::Name,
    reconcile::{Recheck, RecheckQueue},
    reference::Target,
    table::{Resource, identify, shift},
    vm::VmSpec,
};

/// The key of a snapshot: its VM and its name.
pub type SnapshotKey = (VmId, Name);

/// A snapshot.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Snapshot {
    /// The VM whose disks it keeps.
    pub vm: VmId,
    /// The VM's project.
    pub project: Name,
    /// Its name, unique among the VM's.
    pub name: Name,
    /// The layer that begins with it.
    pub layer: Layer,
    /// The number of the VM's disk change that takes it.
    pub change: u32,
    /// Whether it was taken.
    pub taken: bool,
    /// Whether the guest's file systems were frozen at that moment.
    pub frozen: bool,
    /// Whether it may be taken only with frozen file systems.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub must_freeze: bool,
    /// The reason for which the cluster took it. `None`: a user did.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub purpose: Option<Purpose>,
    /// The id that it had in the cluster from which it came.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub origin: Option<Digest>,
    /// The VM's spec at that time.
    pub spec: Arc<VmSpec>,
    /// The volumes that it covers besides the disks in `spec`. Their names are stored here, since a volume may be
    /// deleted. Each keeps `layer` for as long as this row exists, whichever VM has the volume. Empty before protocol
    /// 6.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub volumes: Vec<(VolumeId, Name)>,
    /// Whether it was made for a layer that was found after a restore.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub is_found: bool,
    /// Its VM and volumes, as far as their disks were found without `layer` after a restore.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub missing_from: Vec<DiskOwner>,
    /// The memory that its guest had.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub memory: Option<Memory>,
    /// Lease time (the cluster's clock) at which it is deleted, milliseconds; 0 for never. Applies only once the
    /// snapshot is taken.
    #[serde(default, skip_serializing_if = "crate::state::is_zero")]
    pub until_ms: u64,
    /// Wall time at which it was asked for, Unix milliseconds.
    pub created_wall_ms: u64,
    /// The entry that changed it last.
    pub revision: Revision,
}

impl Resource for Snapshot {
    identify! {
        "snapshot", |row| key: SnapshotKey = (row.vm, row.name.clone()),
        name: row.name.as_str(), project: Some(&row.project)
    }

    // Its VM already blocks the project's deletion.
    const BLOCKS_PROJECT_DELETION: bool = false;

    fn text_bytes(&self) -> usize {
        self.spec.text_bytes()
    }

    fn count_in(state: &State, project: &Name) -> usize {
        usize::try_from(state.indexes.snapshot_counts.of(project)).unwrap_or(usize::MAX)
    }

    fn rechecks(_: Option<&Snapshot>, new: Option<&Snapshot>, queue: &mut RecheckQueue) {
        // Its backup may have failed before it was taken.
        let kept = new.filter(|row| row.taken && row.until_ms == 0 && row.backup().is_some());
        queue.extend(kept.map(|row| Recheck::Vm(row.vm)));
    }

    fn target(&self) -> Option<Target> {
        Some(Target::Snapshot(self.vm, self.layer))
    }

    fn reindex(state: &mut State, old: Option<&Snapshot>, new: Option<&Snapshot>) {
        let layers = |row: &Snapshot| {
            let volumes = row.volumes.iter().filter(|_| row.has_data());
            volumes.map(|(id, _)| (*id, row.layer)).collect()
        };
        let [before, after]: [Vec<_>; 2] =
            [old, new].map(|row| row.map(layers).unwrap_or_default());
        if before != after {
            before.iter().for_each(|layer| _ = state.indexes.kept_layers.remove(layer));
            state.indexes.kept_layers.extend(after);
        }
        let count_entry = |row: &Snapshot| (row.project.clone(), 1);
        state.indexes.snapshot_counts.shift(old.map(count_entry), new.map(count_entry));
        crate::project::snapshot_changed(state, old, new);
        let expires = |row: &Snapshot| row.taken && row.until_ms > 0;
        let end = |row: &Snapshot| expires(row).then(|| (row.until_ms, row.key()));
        shift(&mut state.indexes.snapshots_by_expiry, old.and_then(end), new.and_then(end));
    }
}

impl State {
    /// The snapshots of a VM, by name.
    pub fn snapshots_of(&self, vm: VmId) -> impl Iterator<Item = &Arc<Snapshot>> {
        let found = self.snapshots.range((vm, Name::first())..);
        found.take_while(move |((owner, _), _)| *owner == vm).map(|(_, snapshot)| snapshot)
    }
}
