//! Whether a guest has a disk's file open, here or on another host. QEMU locks what it opens, and so do we what we remove.

use std::{
    fs::{File, OpenOptions},
    io::ErrorKind as Io,
    os::unix::fs::MetadataExt,
    path::Path,
};

use drivers::{DriverError, ErrorKind};
use rustix::fs::{FlockOperation, fcntl_lock};

use crate::{adopt::old_name, libvirt::error::io};

/// The failure of what needs a file that nobody uses.
pub(crate) fn in_use(file: &Path) -> DriverError {
    DriverError::new(ErrorKind::Transient, format!("{} is still in use", file.display()))
}

/// Keeps QEMU from opening a file for as long as the answer lives. Refused while a guest has it open; nothing if there is
/// no such file.
pub(crate) fn lock(file: &Path) -> Result<Option<File>, DriverError> {
    let opened = match OpenOptions::new().read(true).write(true).open(file) {
        Err(error) if error.kind() == Io::NotFound => return Ok(None),
        opened => opened.map_err(io("a disk's file"))?,
    };
    // What a clone has too stays there under its own name.
    if !is_linked(file) {
        fcntl_lock(&opened, FlockOperation::NonBlockingLockExclusive).map_err(|_| in_use(file))?;
    }
    Ok(Some(opened))
}

/// Whether a file has another name than it had before it was adopted: another VM's disk rests on it.
pub(crate) fn is_linked(file: &Path) -> bool {
    let names = 1 + u64::from(old_name(file).is_some());
    file.metadata().map_or(true, |about| about.nlink() > names)
}
