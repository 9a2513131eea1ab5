//! Names the files that a backup reads and a restore writes.

use std::{collections::BTreeMap, path::PathBuf};

use async_trait::async_trait;
use domain::{
    disk::{DiskId, Layer},
    instance::{EndReason, ObservedState},
};
use drivers::{
    Backup, DriverError, ErrorKind, LaunchSpec, RestoreFiles, SnapshotFile, SnapshotFiles,
};

use crate::{
    disk::{
        self,
        in_use::lock_if_unused,
        layer::{Disk, LayerStack},
        snapshot::top_and_target,
    },
    host::{CallContext, LibvirtHost},
    libvirt::live::{self, AttachedDisk},
    record::Record,
};

#[async_trait]
impl Backup for LibvirtHost {
    async fn snapshot_files(
        &self,
        launch: &LaunchSpec,
        snapshot: Layer,
        since: Option<Layer>,
    ) -> Result<SnapshotFiles, DriverError> {
        let launch = launch.clone();
        self.with_lock(launch.vm, move |ctx| ctx.snapshot_files(&launch, snapshot, since)).await
    }

    async fn restore_files(
        &self,
        launch: &LaunchSpec,
        disks: &[DiskId],
    ) -> Result<RestoreFiles, DriverError> {
        let (launch, disks) = (launch.clone(), disks.to_vec());
        self.with_lock(launch.vm, move |ctx| ctx.restore_files(&launch, &disks)).await
    }
}

impl CallContext {
    fn snapshot_files(
        &self,
        launch: &LaunchSpec,
        snapshot: Layer,
        since: Option<Layer>,
    ) -> Result<SnapshotFiles, DriverError> {
        let mut record = self.records.claim(launch.vm, launch.fence)?;
        let attached = self.hold_disks(launch, &mut record)?.unwrap_or_default();
        let snapshots = &launch.disks.kept_layers;
        let missing = || {
            let (name, layer) = (&launch.name, snapshot.as_u64());
            let message = format!("VM {name} has no snapshot with layer {layer} on this host");
            DriverError::new(ErrorKind::NotFound, message)
        };
        if !snapshots.contains(&snapshot) {
            return Err(missing());
        }
        let mut disks = BTreeMap::new();
        for (id, disk) in self.disks_by_id(launch)? {
            if !disk.is_in_snapshot(snapshot) {
                continue;
            }
            disk::check_complete(std::slice::from_ref(&disk))?;
            // The layer's file exists before the guest is switched to it.
            if top_and_target(&attached, &disk).is_some_and(|(top, _)| top < snapshot) {
                return Err(missing());
            }
            let since = since.filter(|since| disk.kept_layers(snapshots).contains(since));
            let (content, changed_from) =
                snapshot_layers(&disk.stack()?, snapshot, since).ok_or_else(missing)?;
            let changed_from = changed_from.map(|layer| disk.file(layer));
            disks.insert(id, SnapshotFile { file: disk.file(content), changed_from });
        }
        Ok(SnapshotFiles { disks, firmware: self.firmware_files(launch, &record)? })
    }

    pub(crate) fn restore_files(
        &self,
        launch: &LaunchSpec,
        wanted: &[DiskId],
    ) -> Result<RestoreFiles, DriverError> {
        let mut record = self.records.claim(launch.vm, launch.fence)?;
        let attached = self.hold_disks(launch, &mut record)?;
        if record.offline || attached.is_some() && record.sending {
            return Err(DriverError::new(ErrorKind::Conflict, "the VM is being migrated"));
        }
        let all = self.disks_by_id(launch)?;
        let find = |id: &DiskId| {
            let message = format!("VM {} has no disk {id}", launch.name);
            Ok((*id, all.get(id).ok_or_else(|| DriverError::new(ErrorKind::Permanent, message))?))
        };
        let disks = wanted.iter().map(find).collect::<Result<Vec<_>, DriverError>>()?;
        let is_wanted = |volume| wanted.contains(&DiskId::Volume(volume));
        for attachment in &launch.disks.volumes {
            if attached.is_none() || is_wanted(attachment.volume) {
                self.ensure_volume(launch, attachment)?;
            }
        }
        if attached.is_none() {
            // Without the layer of a pending snapshot, the restore would overwrite that snapshot's content.
            self.reconcile_offline(launch)?;
        }
        let attached = attached.unwrap_or_default();
        let disks = disks.into_iter().map(|(id, disk)| Ok((id, unused_top_file(disk, &attached)?)));
        let disks = disks.collect::<Result<_, DriverError>>()?;
        if record.blank && wanted.iter().any(|id| !matches!(id, DiskId::Volume(_))) {
            record.blank = false;
            self.records.write(launch.vm, &record)?;
        }
        let firmware_directory = self.restored_firmware_directory(launch, &record)?;
        Ok(RestoreFiles { disks, firmware_directory })
    }

    /// Checks that the VM's current disks are on this host, and holds off their merges. Returns the disks that the
    /// guest has open, or `None` if it is stopped.
    fn hold_disks(
        &self,
        launch: &LaunchSpec,
        record: &mut Record,
    ) -> Result<Option<Vec<AttachedDisk>>, DriverError> {
        let attached = self.settle_disks(launch, record)?;
        self.background.hold(launch.vm);
        Ok(attached)
    }

    /// Like `hold_disks`, but only cancels the running merges.
    pub(crate) fn settle_disks(
        &self,
        launch: &LaunchSpec,
        record: &mut Record,
    ) -> Result<Option<Vec<AttachedDisk>>, DriverError> {
        let domain = self.require_domain(launch.vm)?;
        let is_active = match self.inspect(launch.vm, record)? {
            ObservedState::Running | ObservedState::Paused => true,
            ObservedState::Incoming
            | ObservedState::Arrived
            | ObservedState::Stopped(EndReason::Migrated) => {
                return Err(DriverError::new(ErrorKind::Conflict, "the VM is being migrated"));
            }
            ObservedState::Absent | ObservedState::Ready | ObservedState::Stopped(_) => false,
        };
        if is_active && !record.sending {
            self.repair_layers(launch.vm, record, &domain)?;
        }
        self.cancel_merges(launch.vm)?;
        is_active.then(|| live::disks(&domain)).transpose()
    }

    pub(crate) fn disks_by_id(
        &self,
        launch: &LaunchSpec,
    ) -> Result<BTreeMap<DiskId, Disk>, DriverError> {
        let root = disk::has_root_disk(launch).then_some(DiskId::Root);
        let own = root.into_iter().chain((0..=u8::MAX).map(DiskId::Data));
        let mut disks: BTreeMap<_, _> = own.zip(self.own_disks(launch)?).collect();
        for attachment in &launch.disks.volumes {
            disks.insert(DiskId::Volume(attachment.volume), self.volume(launch, attachment)?);
        }
        Ok(disks)
    }
}

/// Returns the layer that holds a snapshot's content, and `since` if it is in that layer's chain. `None` if the
/// snapshot's layer is missing.
///
/// A merge only moves data down into the next layer, and never out of a layer that a snapshot keeps. So the layers from
/// `since` upwards hold every change, if its snapshot still exists.
fn snapshot_layers(
    stack: &LayerStack,
    snapshot: Layer,
    since: Option<Layer>,
) -> Option<(Layer, Option<Layer>)> {
    let content = stack.below(snapshot)?;
    Some((content, stack.chain(content).find(|layer| Some(*layer) == since)))
}

/// The file of a disk's top layer. Fails if a process on any host has it open.
fn unused_top_file(disk: &Disk, attached: &[AttachedDisk]) -> Result<PathBuf, DriverError> {
    let file = disk.top_file()?;
    if top_and_target(attached, disk).is_some() || lock_if_unused(&file).is_err() {
        let message = format!("the disk {} is in use; stop the guest that has it", file.display());
        return Err(DriverError::new(ErrorKind::Conflict, message));
    }
    Ok(file)
}

#[cfg(test)]
mod tests {
    use std::os::unix::fs::FileExt;

    use super::*;

    /// `layers` has each layer above the first with its backing layer.
    #[track_caller]
    fn check(layers: &[(u64, u64)], snapshot: u64, since: u64, expected: Option<(u64, bool)>) {
        let directory = tempfile::tempdir().unwrap();
        let disk = Disk::from_first_file(directory.path().join("root.qcow2"));
        std::fs::write(&disk.first, [0; 104]).unwrap();
        for (layer, below) in layers {
            let file = std::fs::File::create(disk.file(Layer::from_u64(*layer))).unwrap();
            let name = disk.name(Layer::from_u64(*below));
            file.write_all_at(&200_u64.to_be_bytes(), 8).unwrap();
            file.write_all_at(&u32::try_from(name.len()).unwrap().to_be_bytes(), 16).unwrap();
            file.write_all_at(name.as_bytes(), 200).unwrap();
        }
        let since = Layer::from_u64(since);
        let found = snapshot_layers(&disk.stack().unwrap(), Layer::from_u64(snapshot), Some(since));
        let expected = expected.map(|(content, is_incremental)| {
            (Layer::from_u64(content), is_incremental.then_some(since))
        });
        assert_eq!(found, expected);
    }

    #[test]
    fn changes_are_known_only_if_the_snapshot_builds_on_the_earlier_one() {
        check(&[(4, 0), (8, 4)], 8, 4, Some((4, true)));
        check(&[(4, 0), (6, 4), (8, 6), (10, 8)], 8, 4, Some((6, true)));
        // The other snapshot is the same one, a later one, or merged.
        check(&[(4, 0)], 4, 4, Some((0, false)));
        check(&[(4, 0), (8, 4)], 4, 8, Some((0, false)));
        check(&[(8, 0)], 8, 4, Some((0, false)));
        // Layer 9 is a rollback: to snapshot 2, to 4, and to 6.
        check(&[(2, 0), (4, 2), (8, 4), (9, 0), (12, 9)], 12, 4, Some((9, false)));
        check(&[(4, 0), (8, 4), (9, 0), (12, 9)], 12, 4, Some((9, false)));
        check(&[(4, 0), (6, 4), (8, 6), (9, 4), (12, 9)], 12, 4, Some((9, true)));
        // The snapshot was not taken yet.
        check(&[(4, 0)], 8, 4, None);
    }
}
