//! Free space on the file systems that hold disks.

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

/// Size and free space of the file system that holds `path`. Blocks reserved for root are not free, because QEMU does
/// not run as root.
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

    /// Whether the guest was paused by a full disk that is still full. If resumed, it would pause again at once.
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

/// Whether any writable disk of the guest is on a full file system.
fn has_no_room(domain: &Domain) -> Result<bool, DriverError> {
    /// A guest would fill less than this almost at once.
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
