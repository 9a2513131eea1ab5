//! Allows one removal of a copy at a time. A removal that has stalled could otherwise continue after a later one was
//! reported, and delete a volume that has migrated back to the same path.

use std::{collections::BTreeSet, sync::Arc};

use domain::disk::DiskFiles;
use drivers::{DriverError, ErrorKind};
use parking_lot::Mutex;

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
        if !self.0.lock().insert(files.clone()) {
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
        self.all.0.lock().remove(&self.files);
    }
}

#[cfg(test)]
mod tests {
    use domain::{disk::DiskOwner, id::VolumeId};

    use super::*;

    #[test]
    fn copy_has_one_removal_at_a_time() {
        let files = DiskFiles { owner: DiskOwner::Volume(VolumeId::nil()), copy: 0, pool: None };
        let removals = Removals::default();
        let stalled = removals.begin(&files).unwrap();
        // A refusal must not end the removal that caused it.
        for _ in 0..2 {
            assert_eq!(removals.clone().begin(&files).unwrap_err().kind, ErrorKind::Transient);
        }
        removals.begin(&DiskFiles { copy: 1, ..files.clone() }).unwrap();
        drop(stalled);
        removals.begin(&files).unwrap();
    }
}
