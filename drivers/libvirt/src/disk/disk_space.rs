//! How much room there is on the file systems on which disks lie.

use std::path::Path;

use domain::{
    host::{Room, Space},
    id::VmId,
};
use drivers::{DriverError, ErrorKind, Halt};
use virt::domain::Domain;

use crate::{
    host::Inner,
    libvirt::{live, observe::Seen},
};

/// The file system that has a file or directory. What is kept back for root is not free: QEMU does not run as root.
pub(crate) fn of(path: &Path) -> Result<Room, DriverError> {
    let about = rustix::fs::statvfs(path).map_err(|error| {
        let message = format!("cannot read how full the disk with {} is: {error}", path.display());
        DriverError::new(ErrorKind::Transient, message)
    })?;
    let mib = |blocks: u64| blocks.saturating_mul(about.f_frsize) >> 20;
    Ok(Room { size_mib: mib(about.f_blocks), free_mib: mib(about.f_bavail) })
}

impl Inner {
    pub(crate) fn space(&self) -> Result<Space, DriverError> {
        Ok(Space { disk: Some(of(&self.instances)?), pools: self.pools.rooms()? })
    }

    /// Whether a guest was halted because a disk lacks space, and there is none yet: it would be halted again at once.
    pub(crate) fn waits_for_room(
        &self,
        id: VmId,
        domain: &Domain,
        seen: &Seen,
    ) -> Result<bool, DriverError> {
        let waits = seen.halted == Some(Halt::DiskError) && has_no_room(domain)?;
        Ok(waits && self.lacks_space(id)?)
    }
}

/// Whether a disk that the guest writes lies where there is no room.
fn has_no_room(domain: &Domain) -> Result<bool, DriverError> {
    /// What a guest writes in a moment.
    const LEAST_MIB: u64 = 16;
    let written = live::disks(domain)?.into_iter().filter(|disk| disk.is_written);
    let mut rooms = written.filter_map(|disk| of(&disk.file).ok());
    Ok(rooms.any(|room| room.free_mib < LEAST_MIB))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_file_system_has_a_size() {
        let directory = tempfile::tempdir().unwrap();
        let room = of(directory.path()).unwrap();
        assert!(room.size_mib > 0 && room.free_mib <= room.size_mib, "{room:?}");
        assert!(of(&directory.path().join("none")).is_err());
    }
}
