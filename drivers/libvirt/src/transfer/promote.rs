//! Makes a replica the disks of its VM.

use std::path::Path;

use drivers::{DriverError, ErrorKind, LaunchSpec, owner::orphan_id};

use super::{
    disks_in,
    receive::{base_layer, reset_to},
};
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
        let (vm, directory) = (launch.vm, self.files().directory(launch.vm));
        let mut record = self.records.claim_to_create(vm, launch.fence)?;
        let _held = self.transfers.locks.take_blocking(vm);
        self.transfers.end((vm, None, number));
        let replica = self.files().replica_directory(vm, number);
        if exists(&replica)? {
            // No guest has run before the rename, so the volumes are reset only then.
            for volume in launch.disks.volumes.iter().filter(|it| it.since < rollback.to) {
                let files =
                    self.stores().files_directory(&volume.files())?.require_path()?.to_owned();
                let disks = disks_in(launch, Some(volume.volume), &files)?;
                reset_to(&disks, &files, rollback.to).map_err(unusable)?;
            }
            reset_to(&disk::own_disks(launch, &replica), &replica, rollback.to)
                .map_err(unusable)?;
            if exists(&directory)? {
                // The source of an earlier migration was not released yet.
                self.end_guest(vm, self.libvirt().find_domain(vm)?.as_ref(), &mut record)?;
                let orphan = self.files().orphans_directory().join(orphan_id(vm, launch.fence));
                rename_durably(&directory, &orphan).map_err(io("the VM's old directory"))?;
            }
            // Write this first: after a crash, the disks must not count as unwritten.
            record.take_over_disks();
            record.stacks = None;
            self.records.write(vm, &record)?;
            rename_durably(&replica, &directory).map_err(io("the VM's replica"))?;
        }
        let disks = disk::own_disks(launch, &directory);
        disks.iter().try_for_each(|disk| base_layer(disk, rollback.to).map(drop)).map_err(unusable)
    }
}
