//! The data directory of one node.

use std::{
    fs::{DirBuilder, File, OpenOptions},
    io::{Read as _, Write as _},
    num::NonZeroU32,
    os::unix::fs::{DirBuilderExt, MetadataExt},
    path::{Path, PathBuf},
    time::UNIX_EPOCH,
};

use domain::{codec, id::StoreId};
use parking_lot::Mutex;
use plumbing::{Durability, Replacement};
use rustix::fs::{FlockOperation, flock};
use serde::{Deserialize, Serialize};

use crate::{error::DataDirError, wal::LogInfo};

/// Records that a directory has been used. It is stored outside the log, so that a missing log is never mistaken for a
/// new one.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct Marker {
    /// The identity of the directory.
    pub(crate) store: StoreId,
    /// Whether the log has been written to.
    pub(crate) begun: bool,
    /// How often the directory was opened: peers refuse an older process of the same node.
    pub(crate) boots: u64,
    /// The seal: a random seed of the log's frame checksums. `None` until a store has opened the log.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) seal: Option<NonZeroU32>,
    /// Identity of the marker file when it was written, which reveals a copied directory. Set once there is a `seal`.
    #[serde(rename = "place", default, skip_serializing_if = "Option::is_none")]
    identity: Option<FileIdentity>,
    #[serde(rename = "trust", default, skip_serializing_if = "Integrity::is_complete")]
    pub(crate) integrity: Integrity,
}

/// Whether a directory contains all data that its node has acknowledged.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) enum Integrity {
    /// Nothing is known or suspected to be missing.
    #[default]
    #[serde(rename = "Whole")]
    Complete,
    /// The directory is a copy and may be outdated. Peers have to confirm that it is complete.
    Copied,
    /// Acknowledged data is lost: peers have seen acknowledgements beyond it.
    #[serde(rename = "Forgot")]
    LostData,
}

impl Integrity {
    fn is_complete(&self) -> bool {
        *self == Integrity::Complete
    }
}

/// Identifies a file. A copy has a different identity, even with the same content.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
struct FileIdentity {
    inode: u64,
    /// Creation time, Unix nanoseconds. 0 if the file system does not report it.
    made_ns: u64,
}

impl FileIdentity {
    fn of(file: &File) -> std::io::Result<FileIdentity> {
        let metadata = file.metadata()?;
        let made = metadata.created().ok().and_then(|made| made.duration_since(UNIX_EPOCH).ok());
        let made_ns = made.and_then(|made| u64::try_from(made.as_nanos()).ok()).unwrap_or(0);
        Ok(FileIdentity { inode: metadata.ino(), made_ns })
    }
}

impl Marker {
    fn new(store: StoreId) -> Marker {
        let integrity = Integrity::Complete;
        Marker { store, begun: false, boots: 0, seal: None, identity: None, integrity }
    }

    fn read(path: &Path) -> Result<Option<Marker>, DataDirError> {
        let mut file = match File::open(path) {
            Ok(file) => file,
            Err(error) if error.kind() == std::io::ErrorKind::NotFound => return Ok(None),
            Err(error) => return Err(DataDirError::io(path)(error)),
        };
        let mut bytes = Vec::new();
        file.read_to_end(&mut bytes).map_err(DataDirError::io(path))?;
        let mut marker: Marker = codec::decode(&bytes).map_err(|error| {
            let what =
                format!("{error} (if a newer release ran here, install it and keep the data)");
            let file = path.to_owned();
            DataDirError::Damaged { file, offset: 0, what }
        })?;
        let here = FileIdentity::of(&file).map_err(DataDirError::io(path))?;
        if marker.identity.is_some_and(|identity| identity != here)
            && marker.integrity == Integrity::Complete
        {
            marker.integrity = Integrity::Copied;
        }
        Ok(Some(marker))
    }
}

/// Locks a file, waiting up to a second. A store that this process has just closed may still hold the lock: through a
/// write in progress, or through a child process that has not reached `exec`.
fn acquire(lock: &File) -> bool {
    let try_lock = || flock(lock, FlockOperation::NonBlockingLockExclusive).is_ok();
    try_lock()
        || (0..20).any(|_| {
            std::thread::sleep(std::time::Duration::from_millis(50));
            try_lock()
        })
}

/// An open data directory, locked until dropped.
pub(crate) struct Directory {
    root: PathBuf,
    marker: Mutex<Marker>,
    _lock: File,
}

impl Directory {
    /// Opens `root`, creating it if needed. A new directory gets the identity `id_if_new`.
    pub(crate) fn open(root: &Path, id_if_new: StoreId) -> Result<Directory, DataDirError> {
        let make = |path: &Path| {
            let made = DirBuilder::new().recursive(true).mode(0o700).create(path);
            made.map_err(DataDirError::io(path))
        };
        make(root)?;
        for name in ["log", "snapshot", "state"] {
            make(&root.join(name))?;
        }
        let lock = root.join("lock");
        let lock = OpenOptions::new()
            .create(true)
            .truncate(false)
            .write(true)
            .open(&lock)
            .map_err(DataDirError::io(&lock))?;
        if !acquire(&lock) {
            return Err(DataDirError::InUse { directory: root.to_owned() });
        }
        sync(root)?;
        if let Some(parent) = root.parent().filter(|parent| !parent.as_os_str().is_empty()) {
            sync(parent)?;
        }
        let marker = Marker::read(&root.join("marker"))?.unwrap_or_else(|| Marker::new(id_if_new));
        let directory =
            Directory { root: root.to_owned(), marker: Mutex::new(marker), _lock: lock };
        directory.update_marker(|marker| marker.boots += 1)?;
        Ok(directory)
    }

    pub(crate) fn marker(&self) -> Marker {
        self.marker.lock().clone()
    }

    /// Changes the marker, on disk first and then in memory.
    pub(crate) fn update_marker(
        &self,
        change: impl FnOnce(&mut Marker),
    ) -> Result<(), DataDirError> {
        let mut marker = self.marker.lock();
        let mut updated = marker.clone();
        change(&mut updated);
        if updated != *marker {
            write_atomically(&self.root.join("marker"), |file| {
                updated.identity = updated.seal.map(|_| FileIdentity::of(file)).transpose()?;
                Ok(codec::encode(&updated))
            })?;
            *marker = updated;
        }
        Ok(())
    }

    /// Records that the log has been written to.
    pub(crate) fn mark_used(&self) -> Result<(), DataDirError> {
        self.update_marker(|marker| marker.begun = true)
    }

    /// Returns the log's seal, which is created if the marker has none.
    pub(crate) fn ensure_seal(&self) -> Result<NonZeroU32, DataDirError> {
        if let Some(seal) = self.marker().seal {
            return Ok(seal);
        }

        // All 32 bits of the first field are random.
        let (random, ..) = uuid::Uuid::new_v4().as_fields();
        let seal = NonZeroU32::new(random).unwrap_or(NonZeroU32::MAX);
        self.update_marker(|marker| marker.seal = Some(seal))?;
        Ok(seal)
    }

    /// Returns the marker's information about the log.
    pub(crate) fn log_info(&self) -> LogInfo {
        let Marker { begun, seal, .. } = self.marker();
        LogInfo { begun, seal }
    }

    /// Whether the directory is a copy, so that peers have to confirm that it is complete.
    ///
    /// # Errors
    /// If it is known to have lost acknowledged data.
    pub(crate) fn is_copied(&self) -> Result<bool, DataDirError> {
        match self.marker().integrity {
            Integrity::Complete => Ok(false),
            Integrity::Copied => Ok(true),
            Integrity::LostData => Err(DataDirError::lost_data(&self.root)),
        }
    }

    pub(crate) fn log(&self) -> PathBuf {
        self.root.join("log")
    }

    pub(crate) fn snapshots(&self) -> PathBuf {
        self.root.join("snapshot")
    }

    pub(crate) fn state_copy(&self) -> PathBuf {
        self.root.join("state")
    }

    pub(crate) fn root(&self) -> &Path {
        &self.root
    }
}

/// Replaces a small file atomically: a crash leaves the old or the new content.
fn write_atomically(
    path: &Path,
    content: impl FnOnce(&File) -> std::io::Result<Vec<u8>>,
) -> Result<(), DataDirError> {
    let written = Replacement::new(path, Durability::Full).write_with(|file| {
        let bytes = content(file)?;
        file.write_all(&bytes)
    });
    written.map_err(|error| DataDirError::Io { path: error.path, source: error.source })
}

fn sync(directory: &Path) -> Result<(), DataDirError> {
    let synced = File::open(directory).and_then(|directory| directory.sync_all());
    synced.map_err(DataDirError::io(directory))
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The fields that commit a5b2af1b wrote to the marker of a new node, without the MessagePack map header.
    const RELEASED_MARKER: &[u8] = b"\xa5store\xc4\x10\x01\xa2\xb0\"YFu}\x8f\x98\xf2\xb5G\x0f\xa4w\
        \xa5begun\xc3\xa5boots\x01\xa4seal\xce\x850d\xd4\
        \xa5place\x82\xa5inode\xce\x00\x9b\t\x19\xa7made_ns\xcf\x18\xf4\xac\x18,\x18\xc9\xb1";

    #[test]
    fn marker_keeps_its_released_bytes() {
        for (header, last_field, expected) in [
            (b"\x85", &b""[..], Integrity::Complete),
            (b"\x86", b"\xa5trust\xa6Copied", Integrity::Copied),
            (b"\x86", b"\xa5trust\xa6Forgot", Integrity::LostData),
        ] {
            let bytes = [header, RELEASED_MARKER, last_field].concat();
            let marker: Marker = codec::decode(&bytes).unwrap();
            assert_eq!((marker.integrity, codec::encode(&marker)), (expected, bytes));
        }
    }
}
