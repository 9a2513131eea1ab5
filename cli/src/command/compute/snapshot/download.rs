//! Downloads a disk of a snapshot.

use std::{fs::File, os::unix::fs::FileExt};

use anyhow::{Context, Result};
use client::v1::{self, snapshots_client::SnapshotsClient};

use crate::{Session, call, progress::TransferBar};

/// Writes the disk to a sparse file, and returns its size in bytes. `unwritable` is the error if the file takes no data.
pub(crate) async fn download(
    session: &Session,
    mut request: v1::ReadSnapshotRequest,
    file: &File,
    bar: &TransferBar,
    unwritable: &'static str,
) -> Result<u64> {
    loop {
        let range = call!(session, SnapshotsClient, read_snapshot, request.clone()).await?;

        let mut rest = range.data.as_slice();
        for extent in range.extents.iter().filter(|it| !it.zero) {
            let data = rest
                .split_off(..extent.length as usize)
                .context("the node has sent too little data")?;
            file.write_all_at(data, extent.offset).context(unwritable)?;
        }
        bar.advance(range.data.len() as u64);

        if range.next_offset <= request.offset {
            let bytes = file.metadata()?.len().max(u64::from(range.size_mib) << 20);
            file.set_len(bytes).context(unwritable)?;
            return Ok(bytes);
        }
        request.offset = range.next_offset;
    }
}
