//! Decides which copy of a disk that moves to layers is current. A marker file is next to the new copy for as long as that copy is
//! behind.
//!
//! ```text
//!  root.7.behind                        the marker is created before the copy
//!  root.7.behind  root.qcow2            the old copy is current, whatever the new one contains
//!                 root.qcow2            the new copy is current: it is complete, and only now does the guest resume
//! ```
//!
//! The marker's name contains the fence of the disk's owner. A new owner first renames it to its own fence, so that an
//! earlier owner can no longer remove it.

use std::{io::ErrorKind as Io, path::PathBuf};

use domain::Fence;
use drivers::{DriverError, ErrorKind};

use super::medium::Medium;
use crate::{disk::layer::LayeredDisk, libvirt::error::io};

pub(super) const BEHIND: &str = "behind";

fn marker_path(copy: &LayeredDisk, fence: Fence) -> PathBuf {
    copy.first.with_extension(format!("{}.{BEHIND}", fence.as_u64()))
}

pub(super) fn marker_fences(copy: &LayeredDisk) -> Result<Vec<Fence>, DriverError> {
    let (Some(directory), Some(stem)) = (copy.first.parent(), copy.first.file_stem()) else {
        return Ok(Vec::new());
    };
    let files = match std::fs::read_dir(directory) {
        Err(error) if error.kind() == Io::NotFound => return Ok(Vec::new()),
        files => files.map_err(io("the copy of a disk"))?,
    };
    let mut marker_fences = Vec::new();
    for file in files {
        let name = file.map_err(io("the copy of a disk"))?.file_name();
        let name = name.to_string_lossy();
        let number = name.strip_prefix(&*stem.to_string_lossy());
        let number = number.and_then(|rest| rest.strip_prefix('.')?.strip_suffix(BEHIND));
        let number = number.and_then(|rest| rest.strip_suffix('.')?.parse().ok());
        marker_fences.extend(number.map(Fence::from_u64));
    }
    Ok(marker_fences)
}

/// Marks a copy as behind. Must be called before any file of the copy is created.
pub(crate) fn mark_behind(
    medium: &dyn Medium,
    copy: &LayeredDisk,
    fence: Fence,
) -> Result<(), DriverError> {
    medium.add_marker(&marker_path(copy, fence))
}

/// Whether `copy` is the current copy. Takes over its marker, so the caller must own the disk.
pub(crate) fn is_current(
    medium: &dyn Medium,
    copy: &LayeredDisk,
    fence: Fence,
) -> Result<bool, DriverError> {
    let marker_fences = marker_fences(copy)?;
    if let Some(newer) = marker_fences.iter().find(|seen| **seen > fence) {
        let message =
            format!("fence {fence} is lower than {newer}, under which the disk is copied");
        return Err(DriverError::new(ErrorKind::Fenced, message));
    }
    for older in marker_fences.iter().filter(|seen| **seen < fence) {
        match medium.rename(&marker_path(copy, *older), &marker_path(copy, fence)) {
            // The previous owner has just removed the marker.
            Err(error) if error.kind() == Io::NotFound => return is_current(medium, copy, fence),
            renamed => renamed.map_err(io("the marker of a disk's copy"))?,
        }
    }
    Ok(marker_fences.is_empty() && copy.first.try_exists().map_err(io("the copy of a disk"))?)
}

/// Makes `copy` the current copy. It must contain all writes, and nothing may still write to another copy.
pub(crate) fn make_current(
    medium: &dyn Medium,
    copy: &LayeredDisk,
    fence: Fence,
) -> Result<(), DriverError> {
    match medium.remove(&marker_path(copy, fence)) {
        Err(error) if error.kind() == Io::NotFound => {
            let message = "another owner has cancelled the disk copy";
            Err(DriverError::new(ErrorKind::Fenced, message))
        }
        removed => removed.map_err(io("the marker of a disk's copy")),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn fence(number: u64) -> Fence {
        Fence::from_u64(number)
    }

    #[test]
    fn copy_becomes_current_when_its_owner_clears_the_marker() {
        let files = &crate::store::medium::Files::default();
        let directory = tempfile::tempdir().unwrap();
        let copy = LayeredDisk::from_first_file(directory.path().join("7/root.qcow2"));
        let other = LayeredDisk::from_first_file(directory.path().join("7/root-2.qcow2"));
        assert!(!is_current(files, &copy, fence(1)).unwrap(), "there is none");
        mark_behind(files, &copy, fence(1)).unwrap();
        std::fs::write(&copy.first, "").unwrap();
        assert!(!is_current(files, &copy, fence(1)).unwrap());
        // Another host starts the guest from the old copy. The first host can no longer switch to the new one.
        assert!(!is_current(files, &copy, fence(2)).unwrap());
        assert_eq!(make_current(files, &copy, fence(1)).unwrap_err().kind, ErrorKind::Fenced);
        assert_eq!(is_current(files, &copy, fence(1)).unwrap_err().kind, ErrorKind::Fenced);
        assert!(!is_current(files, &copy, fence(2)).unwrap());
        mark_behind(files, &other, fence(2)).unwrap();
        make_current(files, &copy, fence(2)).unwrap();
        assert!(is_current(files, &copy, fence(3)).unwrap());
        assert_eq!(marker_fences(&other).unwrap(), [fence(2)]);
    }
}
