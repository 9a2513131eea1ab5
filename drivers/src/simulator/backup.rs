//! Backups, restores and deleted VMs on a simulated host. Its disks have no files, so it only checks the conditions.

use async_trait::async_trait;
use domain::{
    Fence,
    disk::{DiskId, Layer},
    id::VmId,
    image::FileKind,
    instance::{EndReason, ObservedState},
};

use super::{
    Call, Simulator, conflict,
    world::{Domain, HostState, abort_on_error},
};
use crate::{Backup, DriverError, ErrorKind, LaunchSpec, RestoreFiles, SnapshotFiles, Undelete};

#[async_trait]
impl Backup for Simulator {
    async fn snapshot_files(
        &self,
        launch: &LaunchSpec,
        snapshot: Layer,
        _: Option<Layer>,
    ) -> Result<SnapshotFiles, DriverError> {
        let launch = launch.clone();
        self.call(Call::SnapshotFiles, launch.vm, launch.fence, move |state| {
            let domain = state.domain_with_disks(&launch, "back up")?;
            if !domain.layers.contains(&snapshot) || !launch.disks.kept_layers.contains(&snapshot) {
                let (name, layer) = (&launch.name, snapshot.as_u64());
                let message = format!("VM {name} has no snapshot with layer {layer} on this host");
                return Err(DriverError::new(ErrorKind::NotFound, message));
            }
            Ok(SnapshotFiles::default())
        })
        .await
    }

    async fn restore_files(
        &self,
        launch: &LaunchSpec,
        disks: &[DiskId],
    ) -> Result<RestoreFiles, DriverError> {
        let (launch, disks) = (launch.clone(), disks.to_vec());
        self.call(Call::RestoreFiles, launch.vm, launch.fence, move |state| {
            let domain = state.domain_with_disks(&launch, "restore")?;
            domain.check_no_handover("restore")?;
            for disk in &disks {
                if is_attached(domain, &launch, *disk)? && domain.has_guest() {
                    return Err(conflict(domain.state, "restore the disks of"));
                }
            }
            domain.is_written |= disks.iter().any(|disk| !matches!(disk, DiskId::Volume(_)));
            Ok(RestoreFiles::default())
        })
        .await
    }
}

/// Whether an instance has a disk attached. Fails if `launch` lacks the disk.
fn is_attached(domain: &Domain, launch: &LaunchSpec, disk: DiskId) -> Result<bool, DriverError> {
    let is_attached = match disk {
        DiskId::Root => {
            let is_disk = |kind| matches!(kind, FileKind::Qcow2 | FileKind::Raw);
            let has_root = launch.image.files.iter().any(|file| is_disk(file.kind));
            (has_root || launch.disks.adopted).then_some(true)
        }
        DiskId::Data(position) => (usize::from(position) < launch.spec.disks.len()).then_some(true),
        DiskId::Volume(id) => {
            let volume = launch.disks.volumes.iter().find(|it| it.volume == id);
            volume.map(|volume| domain.volumes.contains(&volume.files()))
        }
    };
    is_attached.ok_or_else(|| {
        DriverError::new(ErrorKind::Permanent, format!("VM {} has no disk {disk}", launch.name))
    })
}

#[async_trait]
impl Undelete for Simulator {
    async fn release_retaining(&self, vm: VmId, fence: Fence) -> Result<(), DriverError> {
        self.call(Call::ReleaseRetaining, vm, fence, move |state| {
            if let Some(domain) = state.release(vm, fence) {
                state.retained.insert(vm, domain);
                state.persist_retained();
            }
            Ok(())
        })
        .await
    }
}

impl HostState {
    /// Returns an instance whose current disks are on this host. `verb` is the verb for the message.
    fn domain_with_disks(
        &mut self,
        launch: &LaunchSpec,
        verb: &str,
    ) -> Result<&mut Domain, DriverError> {
        self.check_disks_exist(launch)?;
        let domain = self.domain(launch.vm)?;
        let is_migrating = matches!(
            domain.state,
            ObservedState::Incoming
                | ObservedState::Arrived
                | ObservedState::Stopped(EndReason::Migrated)
        );
        if is_migrating { Err(conflict(domain.state, verb)) } else { Ok(domain) }
    }

    /// Creates an instance from a VM's retained disks, if there are any.
    pub(super) fn bring_back_retained(&mut self, launch: &LaunchSpec) {
        let Some(old) = self.retained.remove(&launch.vm) else { return };
        let domain = Domain { console: old.console, is_written: true, ..Domain::new(launch) };
        self.domains.entry(launch.vm).or_insert(domain);
        // The instance is stored first, so that a crash in between loses nothing.
        self.persist(launch.vm, Some(launch.fence));
        self.persist_retained();
    }

    /// Forgets a deleted VM, unless its disks are another copy on this host.
    pub(super) fn remove_retained(&mut self, vm: VmId, copy: u64) {
        let is_last_copy = |domain: &Domain| domain.local_copy.is_none_or(|kept| kept == copy);
        if self.retained.get(&vm).is_some_and(is_last_copy) {
            self.retained.remove(&vm);
            self.persist_retained();
        }
    }

    fn persist_retained(&self) {
        if let Some(records) = &self.records {
            abort_on_error(records.write_retained(&self.retained));
        }
    }
}
