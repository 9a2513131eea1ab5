//! Clones disks from another VM's snapshot. Both VMs then share the same read-only layers.

use std::path::Path;

use domain::{
    Fence,
    disk::{DiskFiles, DiskOwner, Layer},
    id::VmId,
    image::FileKind,
};
use drivers::{DriverError, ErrorKind, LaunchSpec};

use crate::{
    context::{Disks, Merges},
    disk::{
        self,
        layer::{LayeredDisk, missing_layer},
        qemu_img,
        reconcile::{remove_synced, sync},
    },
    libvirt::{block_job, error::io, live},
    store::{Origin, lvm::Access},
};

/// The most layers that a clone shares. A shared layer is never merged, so each one lengthens both disks for good.
const SHARED_LAYERS_MAX: usize = 8;

impl Disks<'_> {
    /// Creates the missing disks of a clone. Existing disks are kept.
    pub(crate) fn clone_disks(&self, launch: &LaunchSpec) -> Result<(), DriverError> {
        let Some(origin) = launch.disks.origin.filter(|_| !launch.disks_created) else {
            return Ok(());
        };
        let directory = self.stores.disk_directory(launch)?;
        let pool = launch.spec.pool.clone().zip(launch.pool);
        let source_files = DiskFiles { owner: DiskOwner::Vm(origin.vm), copy: origin.copy, pool };
        let source_files = self.stores.files_directory(&source_files)?;
        let store = self.stores.store_at(&directory)?;
        self.merges.cancel_merges_of(origin.vm)?;
        let disks = disk::own_disks(launch, &directory);
        if launch.spec.has_firmware_disk()
            && !disks.first().map_or_else(
                || self.firmware.firmware_disk(&directory)?.exists(),
                |it| store.exists(it),
            )?
        {
            self.stores.volumes(&source_files, Access::Read)?;
            let mut archive = self.firmware.firmware_disk(&source_files)?.read()?;
            self.firmware.install_firmware(
                launch,
                &archive.snapshots.remove(&origin.to).unwrap_or_default(),
            )?;
        }
        for disk in disks {
            if store.exists(&disk)? {
                continue;
            }
            let of = &disk.in_directory(&source_files);
            self.stores.volumes(&source_files, Access::Read)?;
            if !store.boundaries(of)?.contains(&origin.to) {
                let message = format!(
                    "VM {} has no such snapshot of its disk {} on this host; choose a snapshot that exists",
                    origin.vm, of.first
                );
                return Err(DriverError::new(ErrorKind::Permanent, message));
            }
            store.create(
                &disk,
                Origin::Clone { of, to: origin.to, layer: origin.layer },
                launch.disks.key,
                launch.fence,
            )?;
        }
        self.merges.cancel_merges_of(origin.vm)
    }
}

impl Merges<'_> {
    /// Cancels merges of the source VM's read-only layers, because a layer that is being written cannot be opened by
    /// the clone. Shared layers are never merged again, since they now have two hard links.
    fn cancel_merges_of(&self, vm: VmId) -> Result<(), DriverError> {
        self.stop_merging(vm)?;
        let Some(domain) = self.libvirt.find_domain(vm)? else { return Ok(()) };
        if !domain.is_active().map_err(|error| self.libvirt.failed(&error))? {
            return Ok(());
        }
        for disk in live::disks(&domain)? {
            if block_job::merge_job(&domain, &disk.target)?.is_some_and(|job| !job.is_active_commit)
            {
                block_job::cancel_merge(&domain, &disk.target)?;
            }
        }
        Ok(())
    }
}

/// Creates a clone's top layer at `file`, on the content below `to`. Returns the layers that it must share.
pub(crate) fn create_top(
    source: &LayeredDisk,
    to: Layer,
    file: &Path,
    fence: Fence,
) -> Result<Vec<Layer>, DriverError> {
    let stack = source.stack()?;
    let below = stack.below(to).ok_or_else(|| missing_layer(&source.to_disk(), to))?;
    let chain: Vec<_> = stack.chain(source.lowest_equal(below, &[])?).collect();
    let (copied, shared) = chain.split_at(chain.len().saturating_sub(SHARED_LAYERS_MAX));
    remove_synced(file)?;
    disk::create_layer(fence, &source.file(chain[0]), file)?;
    if !copied.is_empty() {
        // The clone's directory has no lower layers yet, so the copy reads those of the source.
        qemu_img::set_backing(file, (&source.file(chain[0]), FileKind::Qcow2))?;
        qemu_img::rebase(file, &source.file(shared[0]))?;
        qemu_img::set_backing(file, (source.name(shared[0]).as_ref(), FileKind::Qcow2))?;
        sync(file)?;
    }
    Ok(shared.to_vec())
}

/// Hard-links the shared layers. The lowest is linked last, so the clone is either missing or complete.
pub(crate) fn link_layers(
    source: &LayeredDisk,
    clone: &LayeredDisk,
    shared: &[Layer],
) -> Result<(), DriverError> {
    for layer in shared.iter().copied() {
        remove_synced(&clone.file(layer))?;
        let linked = std::fs::hard_link(source.file(layer), clone.file(layer));
        linked.map_err(io("a layer of the other VM's disk"))?;
    }
    sync(clone.first.parent().unwrap_or(&clone.first))
}
