//! Live snapshots that include disks on Ceph, which has no transaction across images.
//!
//! The guest is paused from before the first disk's snapshot until after the last. A resume or a start takes
//! the missing snapshots first, so all disks show the same moment.

use domain::{disk::Layer, id::VmId};
use drivers::DriverError;
use serde::{Deserialize, Serialize};
use virt::domain::Domain;

use crate::{
    context::LiveDisks,
    libvirt::observe,
    record::{HoldReason, Record},
    store::disk::Disk,
};

/// A snapshot in progress.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct PausedSnapshot {
    layer: Layer,
    disks: Vec<Disk>,
    /// False if the guest was paused before.
    pub(crate) resumes: bool,
    /// Whether its file systems must be thawed afterwards.
    is_frozen: bool,
}

impl LiveDisks<'_> {
    /// Takes the snapshot of these disks. The layer's file must exist for those that are files.
    pub(super) fn snapshot_paused(
        &self,
        vm: VmId,
        record: &mut Record,
        domain: &Domain,
        (disks, layer): (&[Disk], Layer),
    ) -> Result<(), DriverError> {
        // The snapshot of one image is atomic.
        if let [disk] = disks {
            return self.stores.store(disk)?.cut(disk, layer, &[], record.fence);
        }
        let resumes = !observe::is_paused(domain).map_err(|error| self.libvirt.failed(&error))?;
        let is_frozen = record.held == Some(HoldReason::Frozen);
        let snapshot = PausedSnapshot { layer, disks: disks.to_vec(), resumes, is_frozen };
        record.held = Some(HoldReason::Snapshot(snapshot.clone()));
        self.records.write(vm, record)?;
        self.background.add(vm);
        self.finish_snapshot(vm, record, domain, &snapshot)
    }

    /// Continues from any step. After a failure the guest stays paused, unless no disk can have the snapshot.
    pub(super) fn finish_snapshot(
        &self,
        vm: VmId,
        record: &mut Record,
        domain: &Domain,
        snapshot: &PausedSnapshot,
    ) -> Result<(), DriverError> {
        let (failed, PausedSnapshot { layer, disks, .. }) =
            (|error| self.libvirt.failed(&error), snapshot);
        if !observe::is_paused(domain).map_err(failed)? {
            domain.suspend().map_err(failed)?;
        }

        let taken = self.stores.cut_unlayered(disks, *layer)?;
        if taken.is_ok() {
            self.switch_to_layer(domain, disks, *layer)?;
        }

        if snapshot.resumes {
            domain.resume().map_err(failed)?;
        }
        record.held = snapshot.is_frozen.then_some(HoldReason::Frozen);
        self.records.write(vm, record)?;
        taken
    }
}
