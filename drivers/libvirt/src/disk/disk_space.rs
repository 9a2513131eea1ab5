//! Free space on the file systems that hold disks.

use std::path::Path;

use domain::{
    host::{DiskUsage, FileSystemUsage},
    id::VmId,
};
use drivers::{DriverError, ErrorKind, HaltReason};
use virt::domain::Domain;

use crate::{
    context::Libvirt,
    host::CallContext,
    libvirt::{live, observe::DomainState},
};

/// Size and free space of the file system that holds `path`. Blocks reserved for root are not free, because QEMU does
/// not run as root.
pub(crate) fn file_system_space(path: &Path) -> Result<FileSystemUsage, DriverError> {
    let stats = rustix::fs::statvfs(path).map_err(|error| {
        let message = format!("cannot read how full the disk with {} is: {error}", path.display());
        DriverError::new(ErrorKind::Transient, message)
    })?;
    let mib = |blocks: u64| blocks.saturating_mul(stats.f_frsize) >> 20;
    Ok(FileSystemUsage { size_mib: mib(stats.f_blocks), free_mib: mib(stats.f_bavail) })
}

impl CallContext {
    pub(crate) fn disk_usage(&self) -> Result<DiskUsage, DriverError> {
        Ok(DiskUsage {
            disk: Some(file_system_space(&self.instances_dir)?),
            pools: self.pools.usage_by_pool(),
            states: self.pools.states(),
        })
    }
}

impl Libvirt<'_> {
    /// Whether the guest was paused by a full disk that is still full. If resumed, it would pause again at once.
    pub(crate) fn waits_for_space(
        &self,
        id: VmId,
        domain: &Domain,
        state: &DomainState,
    ) -> Result<bool, DriverError> {
        let waits = state.halt_reason == Some(HaltReason::DiskError) && has_full_disk(domain)?;
        Ok(waits && self.lacks_space(id)?)
    }
}

/// Whether any writable disk of the guest is on a full file system or volume.
fn has_full_disk(domain: &Domain) -> Result<bool, DriverError> {
    Ok(live::disks(domain)?.iter().any(|disk| disk.is_writable && disk.file.is_nearly_full()))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn size_and_free_space_are_read() {
        let directory = tempfile::tempdir().unwrap();
        let space = file_system_space(directory.path()).unwrap();
        assert!(space.size_mib > 0 && space.free_mib <= space.size_mib, "{space:?}");
        assert!(file_system_space(&directory.path().join("none")).is_err());
    }
}
