//! Holds off merges while a backup or a restore accesses a VM's layers as files.
//!
//! A hold gives the caller a minute to open the files. From then on the process that has them open holds off merges,
//! which also works after a restart of the driver.

use std::time::Instant;

use domain::id::VmId;
use drivers::DriverError;

use crate::{
    context::Merges,
    disk::in_use::is_shared_with_clone,
    guest::process::Process,
    libvirt::{block_job, live},
    record::MergeWork,
    store::disk::Disk,
};

impl Merges<'_> {
    /// Cancels the merges of a VM's layers. Runs under the instance's lock. Without a hold they begin again afterwards.
    pub(super) fn cancel_merges(&self, vm: VmId) -> Result<(), DriverError> {
        self.stop_merging(vm)?;
        let Some(domain) = self.libvirt.find_domain(vm)? else { return Ok(()) };
        if !domain.is_active().map_err(|error| self.libvirt.failed(&error))? {
            return Ok(());
        }
        let mut writable = live::disks(&domain)?.into_iter().filter(|disk| disk.is_writable);
        writable.try_for_each(|disk| block_job::cancel_merge(&domain, &disk.target))
    }

    /// Whether a VM's layers are on hold, or open in one of QEMU's disk tools.
    pub(super) fn must_merges_wait(&self, vm: VmId, work: &MergeWork) -> Result<bool, DriverError> {
        if self.background.is_on_hold(vm, Instant::now()) {
            return Ok(true);
        }
        // The driver's own merge is such a tool.
        if self.offline_merges.lock().contains_key(&vm) {
            return Ok(false);
        }
        let tools = Process::find_disk_tools();
        if tools.is_empty() {
            return Ok(false);
        }
        for disk in work.disks.iter().filter_map(Disk::layered) {
            let stack = disk.stack()?;
            // A shared layer may be open for a clone, and is never merged into.
            let files = stack.layers().map(|layer| disk.file(layer));
            let mut files = files.filter(|file| !is_shared_with_clone(file));
            if files.any(|file| tools.iter().any(|tool| tool.has_open(&file))) {
                return Ok(true);
            }
        }
        Ok(false)
    }
}
