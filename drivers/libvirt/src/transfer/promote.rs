//! Makes a replica the disks of its VM, and finds the disks that the VM has left on its lost host.

use std::path::{Path, PathBuf};

use domain::replica::Transfer;
use drivers::{DriverError, ErrorKind, LaunchSpec, owner::orphan_id};

use super::receive::{base_layer, reset_to};
use crate::{
    disk::{self, storage::rename_durably},
    host::CallContext,
    libvirt::error::io,
};

fn exists(directory: &Path) -> Result<bool, DriverError> {
    directory.try_exists().map_err(io("the VM's directory"))
}

impl CallContext {
    /// Moves the replica that `launch` names into the instance's directory. The rollback in `launch` does the rest.
    pub(crate) fn promote_replica(&self, launch: &LaunchSpec) -> Result<(), DriverError> {
        let Some((number, rollback)) = launch.disks.replica.zip(launch.disks.rollback) else {
            return Ok(());
        };
        let unusable = |error: DriverError| match error.kind == ErrorKind::NotFound {
            true => {
                let message = format!(
                    "the VM's replica is unusable: {}; its old host keeps its disks, see `novacron host orphans`",
                    error.message
                );
                DriverError::new(ErrorKind::Permanent, message)
            }
            false => error,
        };
        let (vm, directory) = (launch.vm, self.directory(launch.vm));
        let mut record = self.records.claim_to_create(vm, launch.fence)?;
        let _held = self.transfers.locks.take_blocking(vm);
        drop(self.transfers.take_writer((vm, false)));
        let replica = self.replica_directory(vm, number);
        if exists(&replica)? {
            reset_to(launch, &replica, rollback.to).map_err(unusable)?;
            if exists(&directory)? {
                // The source of an earlier migration was not released yet.
                self.end_guest(vm, self.find_domain(vm)?.as_ref(), &mut record)?;
                let orphan = self.orphans_directory().join(orphan_id(vm, launch.fence));
                rename_durably(&directory, &orphan).map_err(io("the VM's old directory"))?;
            }
            // Write this first: after a crash, the disks must not count as unwritten.
            (record.blank, record.foreign, record.stacks) = (false, false, None);
            self.records.write(vm, &record)?;
            rename_durably(&replica, &directory).map_err(io("the VM's replica"))?;
        }
        let disks = disk::own_disks(launch, &directory);
        disks.iter().try_for_each(|disk| base_layer(disk, rollback.to).map(drop)).map_err(unusable)
    }

    /// The directory of the VM's newest orphaned disks that have the checkpoint of a rescue.
    pub(super) fn orphan_with_layer(
        &self,
        launch: &LaunchSpec,
        transfer: Transfer,
    ) -> Result<PathBuf, DriverError> {
        let prefix = format!("{}.", launch.vm);
        let fence =
            |path: &Path| path.file_name()?.to_str()?.strip_prefix(&prefix)?.parse::<u64>().ok();
        let mut orphans = subdirectories(&self.orphans_directory())?;
        orphans.retain(|path| fence(path).is_some());
        orphans.sort_by_key(|path| std::cmp::Reverse(fence(path)));
        let find = |instance: PathBuf| {
            // Disks that were moved are in a subdirectory.
            let mut copies = subdirectories(&instance)?.into_iter().chain([instance]);
            Ok::<_, DriverError>(copies.find(|copy| {
                disk::own_disks(launch, copy).iter().all(|disk| disk.file(transfer.since).exists())
            }))
        };
        // A VM that has migrated back since has the layer of the rescue too.
        let is_old = |copy: &PathBuf| {
            !disk::own_disks(launch, copy).iter().any(|it| it.file(transfer.until).exists())
        };
        if find(self.directory(launch.vm))?.as_ref().is_some_and(is_old) {
            return Err(DriverError::new(ErrorKind::Conflict, "the disks are not orphaned yet"));
        }
        for orphan in orphans {
            if let Some(copy) = find(orphan)?.filter(is_old) {
                return Ok(copy);
            }
        }
        Err(DriverError::new(ErrorKind::NotFound, "the orphaned disks were deleted"))
    }
}

fn subdirectories(directory: &Path) -> Result<Vec<PathBuf>, DriverError> {
    let entries = match std::fs::read_dir(directory) {
        Err(error) if error.kind() == std::io::ErrorKind::NotFound => return Ok(Vec::new()),
        entries => entries.and_then(Iterator::collect::<std::io::Result<Vec<_>>>),
    };
    let paths = entries.map_err(io("the orphaned disks"))?.into_iter().map(|entry| entry.path());
    Ok(paths.filter(|path| path.is_dir()).collect())
}
