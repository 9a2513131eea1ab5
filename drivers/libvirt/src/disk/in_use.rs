//! Detects whether a guest on any host has a disk file open. QEMU locks the files that it opens, and the driver locks a
//! file before removing it.

use std::{
    fmt::Display,
    fs::{File, OpenOptions},
    io::ErrorKind as Io,
    os::unix::fs::MetadataExt,
    path::Path,
};

use drivers::{DriverError, ErrorKind};
use rustix::fs::{FlockOperation, fcntl_lock};

use crate::{adopt::original_path, libvirt::error::io};

/// The error for a file that is still in use.
pub(crate) fn in_use_error(file: impl Display) -> DriverError {
    DriverError::new(ErrorKind::Transient, format!("{file} is still in use"))
}

/// Locks a file against QEMU until the result is dropped. Fails while a guest has it open. `None` if the file is
/// missing.
pub(crate) fn lock_if_unused(file: &Path) -> Result<Option<File>, DriverError> {
    let opened = match OpenOptions::new().read(true).write(true).open(file) {
        Err(error) if error.kind() == Io::NotFound => return Ok(None),
        opened => opened.map_err(io("a disk's file"))?,
    };
    // A file that is shared with a clone needs no lock: the clone's link keeps it.
    if !is_shared_with_clone(file) {
        fcntl_lock(&opened, FlockOperation::NonBlockingLockExclusive)
            .map_err(|_| in_use_error(file.display()))?;
    }
    Ok(Some(opened))
}

/// Whether a file has another hard link, apart from its path before adoption. If so, it backs another VM's disk.
pub(crate) fn is_shared_with_clone(file: &Path) -> bool {
    let links = 1 + u64::from(original_path(file).is_some());
    file.metadata().map_or(true, |metadata| metadata.nlink() > links)
}
