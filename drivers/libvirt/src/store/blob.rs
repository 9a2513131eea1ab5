//! Blobs: small files, images or logical volumes beside a VM's disks, such as its UEFI variables.

use std::path::{Path, PathBuf};

use drivers::DriverError;

use super::{
    lvm::Access,
    path::{DiskPath, Kind},
};
use crate::{context::Stores, disk::reconcile::sync, libvirt::error::io};

impl Stores<'_> {
    pub(crate) fn has_blob(&self, blob: &DiskPath) -> Result<bool, DriverError> {
        match &blob.0 {
            Kind::File(file) => file.try_exists().map_err(io("the state of the VM's firmware")),
            Kind::Lvm(link) => self.volumes(blob, Access::Exclusive).map(|_| link.is_symlink()),
            Kind::Rbd(_) => self.rbd(blob)?.has_file(blob),
        }
    }

    /// Returns a file with the blob's content, if it exists. A blob that is no file is copied to `export`.
    pub(crate) fn blob_as_file(
        &self,
        blob: &DiskPath,
        export: PathBuf,
    ) -> Result<Option<PathBuf>, DriverError> {
        // This also activates a logical volume.
        if !self.has_blob(blob)? {
            return Ok(None);
        }

        match &blob.0 {
            Kind::File(file) => return Ok(Some(file.clone())),
            Kind::Lvm(link) => {
                let Some(volumes) = self.volumes(blob, Access::Exclusive)? else { return Ok(None) };
                volumes.read_file(link, &export)?;
            }
            Kind::Rbd(_) => self.rbd(blob)?.read_file(blob, &export)?,
        }
        Ok(Some(export))
    }

    /// Replaces a blob with the content of a file.
    pub(crate) fn write_blob(&self, from: &Path, blob: &DiskPath) -> Result<(), DriverError> {
        let Some(path) = blob.as_path() else { return self.rbd(blob)?.write_file(from, blob) };
        if let Some(volumes) = self.volumes(blob, Access::Exclusive)? {
            return volumes.write_file(from, path);
        }

        std::fs::copy(from, path).map_err(io("the VM's UEFI variables"))?;
        self.chown_if_pooled(blob)?;
        sync(path)
    }
}
