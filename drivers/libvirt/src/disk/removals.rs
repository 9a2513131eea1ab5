//! Allows one removal of a copy at a time. A removal that has stalled could otherwise continue after a later one was
//! reported, and delete a volume that has migrated back to the same path.

use std::{
    collections::BTreeSet,
    sync::{Arc, Mutex},
};

use domain::disk::DiskFiles;
use drivers::{DriverError, ErrorKind};

use crate::host::lock;

/// The copies that are being removed.
#[derive(Clone, Debug, Default)]
pub(crate) struct Removals(Arc<Mutex<BTreeSet<DiskFiles>>>);

/// A removal that lasts until it is dropped.
#[derive(Debug)]
pub(crate) struct Removal {
    all: Removals,
    files: DiskFiles,
}

impl Removals {
    pub(crate) fn begin(&self, files: &DiskFiles) -> Result<Removal, DriverError> {
        if !lock(&self.0).insert(files.clone()) {
            let message = "an earlier removal of these files has not ended";
            return Err(DriverError::new(ErrorKind::Transient, message));
        }
        Ok(Removal { all: self.clone(), files: files.clone() })
    }
}

impl Removal {
    pub(crate) const fn files(&self) -> &DiskFiles {
        &self.files
    }
}

impl Drop for Removal {
    fn drop(&mut self) {
        lock(&self.all.0).remove(&self.files);
    }
}
