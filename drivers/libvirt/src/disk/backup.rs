//! Names the files that a backup reads and a restore writes.

use std::collections::BTreeMap;

use async_trait::async_trait;
use domain::{
    disk::{DiskId, Layer},
    instance::{EndReason, ObservedState},
};
use drivers::{Backup, DriverError, ErrorKind, LaunchSpec, RestoreFiles, SnapshotFiles};

use crate::{
    context::Stores,
    disk::{self, layer::disk_in_use_error, snapshot::top_and_target},
    host::{CallContext, LibvirtHost},
    libvirt::live::{self, AttachedDisk},
    record::Record,
    store::{Source, State, disk::Disk},
};

#[async_trait]
impl Backup for LibvirtHost {
    async fn snapshot_files(
        &self,
        launch: &LaunchSpec,
        snapshot: Layer,
        since: Option<Layer>,
    ) -> Result<SnapshotFiles, DriverError> {
        self.with_disks(launch, move |ctx, launch| ctx.snapshot_files(launch, snapshot, since))
            .await
    }

    async fn restore_files(
        &self,
        launch: &LaunchSpec,
        disks: &[DiskId],
    ) -> Result<RestoreFiles, DriverError> {
        let disks = disks.to_vec();
        self.with_disks(launch, move |ctx, launch| ctx.restore_files(launch, &disks)).await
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
        for (id, disk) in self.stores().disks_by_id(launch)? {
            if !disk.is_in_snapshot(snapshot) {
                continue;
            }
            let store = self.stores().store(&disk)?;
            store.written(&disk)?;
            // The layer's file exists before the guest is switched to it.
            if self.live_disks().guest_top(&attached, &disk)?.is_some_and(|(top, _)| top < snapshot)
                || !store.boundaries(&disk)?.contains(&snapshot)
            {
                return Err(missing());
            }
            let since = since.filter(|since| disk.kept_layers(snapshots).contains(since));
            disks.insert(id, store.for_backup(&disk, snapshot, since)?);
        }
        Ok(SnapshotFiles {
            disks,
            firmware: self.firmware().firmware_files_at(launch, &record, snapshot)?,
        })
    }

    fn restore_files(
        &self,
        launch: &LaunchSpec,
        wanted: &[DiskId],
    ) -> Result<RestoreFiles, DriverError> {
        let disks =
            self.writable_disks(launch, wanted)?.into_iter().map(|(id, (file, _))| (id, file));
        let record = self.records.claim(launch.vm, launch.fence)?;
        // The snapshot before a restore in place keeps the present state.
        let firmware_directory =
            if launch.spec.has_firmware_disk() && wanted.contains(&DiskId::Root) {
                Some(self.firmware().create_restored_directory(launch.vm)?)
            } else {
                self.firmware().restored_firmware_directory(launch, &record)?
            };
        Ok(RestoreFiles { disks: disks.collect(), firmware_directory })
    }

    /// Prepares these disks for a writer other than the guest, and returns their content.
    pub(crate) fn writable_disks(
        &self,
        launch: &LaunchSpec,
        wanted: &[DiskId],
    ) -> Result<BTreeMap<DiskId, Source>, DriverError> {
        let mut record = self.records.claim(launch.vm, launch.fence)?;
        let attached = self.hold_disks(launch, &mut record)?;
        if record.offline || attached.is_some() && record.sending {
            return Err(DriverError::new(ErrorKind::Conflict, "the VM is being migrated"));
        }
        let all = self.stores().disks_by_id(launch)?;
        let find = |id: &DiskId| {
            let message = format!("VM {} has no disk {id}", launch.name);
            Ok((*id, all.get(id).ok_or_else(|| DriverError::new(ErrorKind::Permanent, message))?))
        };
        let disks = wanted.iter().map(find).collect::<Result<Vec<_>, DriverError>>()?;
        let is_wanted = |volume| wanted.contains(&DiskId::Volume(volume));
        for attachment in &launch.disks.volumes {
            if attached.is_none() || is_wanted(attachment.volume) {
                self.disks().ensure_volume(launch, attachment)?;
            }
        }
        if attached.is_none() {
            // Without the layer of a pending snapshot, the restore would overwrite that snapshot's content.
            self.disks().reconcile_offline(launch)?;
        }
        let attached = attached.unwrap_or_default();
        let disks = disks.into_iter().map(|(id, disk)| {
            let store = self.stores().store(disk)?;
            if top_and_target(&attached, disk).is_some() {
                return Err(disk_in_use_error(disk));
            }
            store.check_unused(disk)?;
            store.reserve(disk, store.size(disk)?)?;
            Ok((id, store.locate(disk, State::Written)?))
        });
        let disks = disks.collect::<Result<_, DriverError>>()?;
        if record.blank && wanted.iter().any(|id| !matches!(id, DiskId::Volume(_))) {
            record.mark_written();
            self.records.write(launch.vm, &record)?;
        }
        Ok(disks)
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
        let domain = self.libvirt().require_domain(launch.vm)?;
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
            self.live_disks().repair_layers(launch.vm, record, &domain)?;
        }
        self.merges().cancel_merges(launch.vm)?;
        is_active.then(|| live::disks(&domain)).transpose()
    }
}

impl Stores<'_> {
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
