//! Clones disks from another VM's snapshot. Both VMs then share the same read-only layers.

use std::path::Path;

use domain::{
    disk::{Files, Origin, Whose},
    id::VmId,
};
use drivers::{DriverError, ErrorKind, Order};

use crate::{
    disk::{
        self,
        arrange::{remove, sync},
        layer::Disk,
    },
    host::Inner,
    libvirt::{block_job, error::io, live},
};

impl Inner {
    /// Creates the missing disks of a clone. Existing disks are kept.
    pub(crate) fn take_over(&self, order: &Order) -> Result<(), DriverError> {
        let Some(origin) = order.disks.origin.filter(|_| !order.disks_made) else { return Ok(()) };
        let place = self.place(order)?;
        let pool = order.spec.pool.clone().zip(order.pool);
        let theirs = Files { of: Whose::Vm(origin.vm), copy: origin.copy, pool };
        let theirs = self.files_directory(&theirs)?;
        std::fs::create_dir_all(&place).map_err(io("the VM's directory"))?;
        for disk in disk::own(order, &place) {
            if !disk.first.try_exists().map_err(io("the VM's disk"))? {
                self.take_over_disk(order, &origin, &theirs, &disk)?;
            }
        }
        if let Err(error) = disk::keep_base(&place) {
            tracing::debug!(vm = %order.vm, %error, "cannot hard-link the backing image");
        }
        self.free_layers_of(origin.vm)
    }

    /// Cancels merges of the source VM's read-only layers, because a layer that is being written cannot be opened by
    /// the clone. Shared layers are never merged again, since they now have two hard links.
    fn free_layers_of(&self, vm: VmId) -> Result<(), DriverError> {
        self.stop_merging(vm)?;
        let Some(domain) = self.find(vm)? else { return Ok(()) };
        if !domain.is_active().map_err(|error| self.failed(&error))? {
            return Ok(());
        }
        for disk in live::disks(&domain)? {
            if block_job::of(&domain, &disk.target)?.is_some_and(|job| !job.is_active) {
                block_job::stop(&domain, &disk.target)?;
            }
        }
        Ok(())
    }

    /// Creates the clone's top layer and hard-links the shared layers. The lowest layer is linked last, so the disk is
    /// either missing or complete.
    fn take_over_disk(
        &self,
        order: &Order,
        origin: &Origin,
        theirs: &Path,
        disk: &Disk,
    ) -> Result<(), DriverError> {
        let name = disk.first.file_name().unwrap_or_default();
        let source = Disk::own(theirs.join(name));
        let stack = source.stack()?;
        let below = stack.below(origin.to).ok_or_else(|| {
            let message = format!(
                "VM {} has no such snapshot of its disk {} on this host; choose a snapshot that exists",
                origin.vm,
                source.first.display()
            );
            DriverError::new(ErrorKind::Permanent, message)
        })?;
        let file = disk.file(origin.layer);
        remove(&file)?;
        disk::begin(order, &source.file(below), &file)?;
        self.own_if_pooled(&file)?;
        for layer in stack.chain(below) {
            remove(&disk.file(layer))?;
            let linked = std::fs::hard_link(source.file(layer), disk.file(layer));
            linked.map_err(io("a layer of the other VM's disk"))?;
        }
        sync(disk.first.parent().unwrap_or(&disk.first))
    }
}
