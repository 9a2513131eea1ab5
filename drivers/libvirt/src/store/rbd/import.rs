//! Clones the images of another system's stopped VM. An original only gets a snapshot, which Ceph hides and removes
//! together with its last clone.

use std::io::ErrorKind as Io;

use drivers::{DriverError, ErrorKind, pool::ceph};

use super::{Rbd, image_name};
use crate::store::{DiskStore, Import};

impl Rbd {
    /// Creates the missing disks. It changes nothing unless all originals can be imported.
    pub(super) fn import_missing(&self, imports: &[Import]) -> Result<(), DriverError> {
        let mut missing = Vec::new();
        for (original, disk, size_mib) in imports {
            if !self.exists(disk)? {
                self.check_importable(original, *size_mib)?;
                missing.push((original, image_name(&disk.first)));
            }
        }
        for (original, image) in missing {
            let snapshot = format!("{original}@{image}");
            let spec = self.ceph().spec(&snapshot);
            let remove = || {
                let removed =
                    self.try_change(&["snap", "rm", "--no-progress", &spec], ceph::TIMEOUT);
                ceph::tolerate(Io::NotFound, removed).map_err(|error| self.failed(&error))
            };
            // The snapshot of an interrupted attempt may be outdated.
            remove()?;
            self.change(&["snap", "create", &spec])?;
            self.create_image(image, |partial| {
                self.clone_image(&snapshot, partial).and_then(|()| remove())
            })?;
        }
        Ok(())
    }

    fn check_importable(&self, original: &str, size_mib: u32) -> Result<(), DriverError> {
        let spec = self.ceph().spec(original);
        let refuse = |kind, message| Err(DriverError::new(kind, message));
        if !self.has_image(original)? {
            return refuse(
                ErrorKind::Permanent,
                format!("Ceph has no image {spec}; `rbd ls` lists them"),
            );
        }
        if let Some(pool) = self.info(original)?.data_pool {
            self.ceph().check_data_pool(&pool).map_err(|error| self.failed(&error))?;
        }
        let needed_mib = self.info(original)?.size.div_ceil(1 << 20);
        if needed_mib > size_mib.into() {
            let message = format!(
                "{spec} has {needed_mib} MiB, and the VM's disk only {size_mib}; create the VM with that size"
            );
            return refuse(ErrorKind::Permanent, message);
        }
        match self.watchers(original)?.first() {
            Some(client) => refuse(
                ErrorKind::Transient,
                format!("{spec} is in use by {client}; stop its VM first"),
            ),
            None => Ok(()),
        }
    }
}
