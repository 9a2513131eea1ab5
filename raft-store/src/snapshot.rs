//! Snapshot files: the whole state at some entry, so that the log up to it can be purged.
//!
//! ```text
//! file:   "NCSNAP01", a frame with the `Header`, any number of frames with records, an empty frame as end marker
//! frame:  length (u32), CRC-32 (u32), payload compressed with zstd; length and CRC are of the compressed bytes
//! record: length (u32), one encoded piece of the state, such as a row
//! ```
//!
//! Numbers are little-endian.
//! Files appear atomically: each is written under a temporary name, synced and renamed.

use std::{
    fs::File,
    io::{BufReader, BufWriter, Read, Write},
    path::{Path, PathBuf},
    time::Duration,
};

use domain::{
    State, codec,
    state::{Loader, RecordError},
};
use serde::{Deserialize, Serialize};

use crate::{
    environment::{IDLE_FACTOR, thread_cpu_time},
    error::DataDirError,
    types::{Members, Position},
};

const MAGIC: &[u8; 8] = b"NCSNAP01";
/// Target size of a frame, uncompressed bytes. A frame ends with the record that reaches it: records are never split.
const FRAME_BYTES_SOFT: usize = 1 << 20;
/// Hard limit on a frame, bytes, both compressed and uncompressed. It bounds the memory that a corrupt file can make
/// the reader allocate. A real frame exceeds the target size by one record at most, and stays far below this.
const FRAME_BYTES_MAX: usize = 256 << 20;
const ZSTD_LEVEL: i32 = 1;
/// How many snapshots are kept: the newest, and one in case it is damaged.
const SNAPSHOTS_KEPT: usize = 2;

/// A snapshot's Raft metadata.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct Header {
    /// The last included entry.
    pub(crate) at: Option<Position>,
    /// The membership in force.
    pub(crate) members: Members,
    /// The entry that set it.
    pub(crate) members_at: Option<Position>,
}

/// A snapshot file, verified or just written.
#[derive(Clone, Debug)]
pub struct SnapshotFile {
    pub(crate) path: PathBuf,
    pub(crate) header: Header,
}

/// Writes a snapshot of `state` into `directory` and removes those it replaces.
pub(crate) fn write(
    directory: &Path,
    header: Header,
    state: &State,
) -> Result<SnapshotFile, DataDirError> {
    write_paced(directory, header, state, Duration::ZERO)
}

/// Like [`write`], but pauses after each frame, for at most `pauses_left` in total. A low priority alone still delays
/// requests.
pub(crate) fn write_paced(
    directory: &Path,
    header: Header,
    state: &State,
    mut pauses_left: Duration,
) -> Result<SnapshotFile, DataDirError> {
    let path = directory.join(file_name(header.at));
    let temporary = path.with_extension("tmp");
    let failed = || DataDirError::io(&temporary);
    let file = File::create(&temporary).map_err(failed())?;
    let mut out = BufWriter::new(file);
    out.write_all(MAGIC).map_err(failed())?;
    write_frame(&mut out, &codec::encode(&header)).map_err(failed())?;
    let mut frame = Vec::with_capacity(FRAME_BYTES_SOFT);
    let (mut encoded, mut frame_begun) = (Vec::new(), thread_cpu_time());
    for record in state.records() {
        codec::append(&mut encoded, &record);
        let length = u32::try_from(encoded.len()).expect("a record is far below 4 GiB");
        frame.extend_from_slice(&length.to_le_bytes());
        frame.append(&mut encoded);
        if frame.len() >= FRAME_BYTES_SOFT {
            write_frame(&mut out, &frame).map_err(failed())?;
            frame.clear();
            let pause =
                pauses_left.min(IDLE_FACTOR * thread_cpu_time().saturating_sub(frame_begun));
            std::thread::sleep(pause);
            (pauses_left, frame_begun) = (pauses_left - pause, thread_cpu_time());
        }
    }
    if !frame.is_empty() {
        write_frame(&mut out, &frame).map_err(failed())?;
    }
    write_frame(&mut out, &[]).map_err(failed())?;
    let file = out.into_inner().map_err(|error| error.into_error()).map_err(failed())?;
    file.sync_all().map_err(failed())?;
    drop(file);
    finalize(directory, &temporary, header)
}

/// Renames a complete, synced file to its final name, and removes the snapshots that it replaces.
pub(crate) fn finalize(
    directory: &Path,
    temporary: &Path,
    header: Header,
) -> Result<SnapshotFile, DataDirError> {
    let path = directory.join(file_name(header.at));
    std::fs::rename(temporary, &path).map_err(DataDirError::io(temporary))?;
    let sync = File::open(directory).and_then(|directory| directory.sync_all());
    sync.map_err(DataDirError::io(directory))?;
    for old in list(directory)?.into_iter().rev().skip(SNAPSHOTS_KEPT).filter(|old| *old != path) {
        // A concurrent build and install may both remove the same file.
        match std::fs::remove_file(&old) {
            Err(error) if error.kind() != std::io::ErrorKind::NotFound => {
                return Err(DataDirError::io(&old)(error));
            }
            Ok(()) | Err(_) => {}
        }
    }
    Ok(SnapshotFile { path, header })
}

/// The snapshots in `directory`, oldest first.
pub(crate) fn list(directory: &Path) -> Result<Vec<PathBuf>, DataDirError> {
    let mut files = Vec::new();
    for file in std::fs::read_dir(directory).map_err(DataDirError::io(directory))? {
        let path = file.map_err(DataDirError::io(directory))?.path();
        if path.extension().is_some_and(|extension| extension == "snapshot") {
            files.push(path);
        }
    }
    files.sort();
    Ok(files)
}

/// Names sort like log positions: among committed entries, a higher index never has a lower term.
fn file_name(at: Option<Position>) -> String {
    let (index, term) = at.map_or((0, 0), |at| (at.index, at.term));
    format!("{index:020}-{term:020}.snapshot")
}

/// Reads and verifies a snapshot.
pub(crate) fn read(path: &Path) -> Result<(SnapshotFile, State), DataDirError> {
    let file = File::open(path).map_err(DataDirError::io(path))?;
    parse(path, BufReader::new(file))
}

/// Parses and verifies a snapshot. `path` is used for errors and the result.
pub(crate) fn parse(path: &Path, file: impl Read) -> Result<(SnapshotFile, State), DataDirError> {
    let mut reader = Reader::begin(path, file)?;
    let header = reader.header()?;
    let mut loader = Loader::default();
    while let Some(frame) = reader.frame()? {
        let mut rest = frame.as_slice();
        while let Some((length, tail)) = rest.split_first_chunk::<4>() {
            let length = u32::from_le_bytes(*length) as usize;
            let encoded =
                tail.get(..length).ok_or_else(|| reader.damaged("a record is truncated"))?;
            let record =
                codec::decode(encoded).map_err(|error| reader.newer_format_error(&error))?;
            loader.push(record).map_err(|error| match error {
                RecordError::Newer(_) => {
                    DataDirError::NewerFormat { file: path.to_owned(), what: error.to_string() }
                }
                RecordError::Meta
                | RecordError::Deleted(_)
                | RecordError::Duplicate(_)
                | RecordError::Order(_) => reader.damaged(&error.to_string()),
            })?;
            rest = &tail[length..];
        }
        if !rest.is_empty() {
            return Err(reader.damaged("a record is truncated"));
        }
    }
    let state = loader.finish().map_err(|error| reader.damaged(&error.to_string()))?;
    if header.at.is_some_and(|at| at.index != state.index) {
        return Err(reader.damaged("the header and the state have different log indexes"));
    }
    Ok((SnapshotFile { path: path.to_owned(), header }, state))
}

/// Builds a snapshot file in memory from these frames.
pub(crate) fn encode_frames(frames: &[&[u8]]) -> std::io::Result<Vec<u8>> {
    let mut out = MAGIC.to_vec();
    for frame in frames.iter().chain([&[].as_slice()]) {
        write_frame(&mut out, frame)?;
    }
    Ok(out)
}

/// Fails for a frame that the reader would refuse: the log must not be purged for a snapshot that cannot be read.
fn write_frame(out: &mut impl Write, uncompressed: &[u8]) -> std::io::Result<()> {
    if uncompressed.len() >= FRAME_BYTES_MAX {
        let message =
            format!("a frame has {} bytes; the limit is {FRAME_BYTES_MAX}", uncompressed.len());
        return Err(std::io::Error::new(std::io::ErrorKind::FileTooLarge, message));
    }
    let compressed = if uncompressed.is_empty() {
        Vec::new()
    } else {
        zstd::encode_all(uncompressed, ZSTD_LEVEL)?
    };
    let length = u32::try_from(compressed.len()).expect("a frame is far below 4 GiB");
    out.write_all(&length.to_le_bytes())?;
    out.write_all(&crc32fast::hash(&compressed).to_le_bytes())?;
    out.write_all(&compressed)
}

struct Reader<R> {
    path: PathBuf,
    file: R,
    offset: u64,
}

impl<R: Read> Reader<R> {
    fn begin(path: &Path, file: R) -> Result<Reader<R>, DataDirError> {
        let mut reader = Reader { path: path.to_owned(), file, offset: 0 };
        if reader.take(MAGIC.len())? != MAGIC {
            return Err(reader.damaged("the file is not a snapshot"));
        }
        Ok(reader)
    }

    fn header(&mut self) -> Result<Header, DataDirError> {
        let frame = self.frame()?.ok_or_else(|| self.damaged("the header is missing"))?;
        codec::decode(&frame).map_err(|error| self.newer_format_error(&error))
    }

    /// Reads the next frame; `None` at the end marker.
    fn frame(&mut self) -> Result<Option<Vec<u8>>, DataDirError> {
        let head = self.take(8)?;
        let number =
            |at: usize| u32::from_le_bytes([head[at], head[at + 1], head[at + 2], head[at + 3]]);
        let (length, crc) = (number(0) as usize, number(4));
        if length > FRAME_BYTES_MAX {
            return Err(self.damaged("a frame exceeds the size limit"));
        }
        let compressed = self.take(length)?;
        if crc32fast::hash(&compressed) != crc {
            return Err(self.damaged("a checksum does not match"));
        }
        if compressed.is_empty() {
            return Ok(None);
        }
        let mut uncompressed = Vec::new();
        let limit = FRAME_BYTES_MAX as u64;
        let decompressed = zstd::Decoder::new(compressed.as_slice())
            .and_then(|decoder| decoder.take(limit).read_to_end(&mut uncompressed));
        let count = decompressed.map_err(|error| self.damaged(&error.to_string()))?;
        if count >= FRAME_BYTES_MAX {
            return Err(self.damaged("a frame exceeds the size limit"));
        }
        Ok(Some(uncompressed))
    }

    fn take(&mut self, count: usize) -> Result<Vec<u8>, DataDirError> {
        let mut bytes = vec![0; count];
        self.file.read_exact(&mut bytes).map_err(|error| {
            if error.kind() == std::io::ErrorKind::UnexpectedEof {
                return self.damaged("the file is truncated");
            }
            // An I/O error is not damage: the file may be intact.
            DataDirError::io(&self.path)(error)
        })?;
        self.offset += count as u64;
        Ok(bytes)
    }

    /// The checksum matched, so data that cannot be decoded comes from a newer release.
    fn newer_format_error(&self, error: &codec::DecodeError) -> DataDirError {
        let what = format!("{error}; a newer program wrote it: install the newer program");
        DataDirError::NewerFormat { file: self.path.clone(), what }
    }

    fn damaged(&self, what: &str) -> DataDirError {
        DataDirError::Damaged {
            file: self.path.clone(),
            offset: self.offset,
            what: what.to_owned(),
        }
    }
}

#[cfg(test)]
mod tests {
    #[test]
    fn a_frame_that_cannot_be_read_is_not_written() {
        let error = super::encode_frames(&[&vec![0; super::FRAME_BYTES_MAX]]).unwrap_err();
        assert_eq!(error.kind(), std::io::ErrorKind::FileTooLarge);
    }
}
