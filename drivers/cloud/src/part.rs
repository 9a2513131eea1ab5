//! Reads one part of a disk for a multipart upload.

use std::fmt::Display;

use drivers::{DriverError, ErrorKind};
use tokio::io::{AsyncRead, AsyncReadExt};

/// Reads the next `bytes` bytes of a disk. Fails if it ends earlier.
pub(crate) async fn read_part(
    disk: &mut (impl AsyncRead + Unpin),
    bytes: u64,
) -> Result<Vec<u8>, DriverError> {
    let truncated = |reason: &dyn Display| {
        let message = format!("cannot read the rest of the disk: {reason}; try again");
        DriverError::new(ErrorKind::Transient, message)
    };
    let mut part = Vec::new();
    let read = disk.take(bytes).read_to_end(&mut part).await;
    match read.map_err(|error| truncated(&error))? as u64 == bytes {
        true => Ok(part),
        false => Err(truncated(&"it ends early")),
    }
}
