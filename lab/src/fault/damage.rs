//! Corrupts the write-ahead log of a stopped node.

use std::{
    fs::OpenOptions,
    os::unix::fs::FileExt,
    path::{Path, PathBuf},
};

use anyhow::{Context, Result};

/// The size of a torn write.
const TORN_BYTES: usize = 300;
/// The fewest frames needed to corrupt one in the middle. A corrupt last frame may simply be truncated.
const FRAMES_MIN: usize = 4;

/// The magic numbers of a frame, without and with a seal. The header continues with the payload's length and the
/// sequence number, both little-endian, and two checksums.
const MAGICS: [&[u8]; 2] = [b"NCF1", b"NCF2"];
const HEADER_BYTES: usize = 24;
const ALIGNMENT: usize = 8;

/// A bit that was flipped.
pub struct BitFlip {
    segment: PathBuf,
    offset: u64,
    original: u8,
}

impl BitFlip {
    pub(crate) fn flip(log: &Path) -> Result<Option<BitFlip>> {
        let Segment { path, frames, .. } = Segment::newest(log)?;
        if frames.len() < FRAMES_MIN {
            return Ok(None);
        }
        let offset = (frames[frames.len() / 2] + HEADER_BYTES) as u64;
        let mut byte = [0];
        let file = OpenOptions::new().read(true).write(true).open(&path)?;
        file.read_exact_at(&mut byte, offset)?;
        file.write_all_at(&[byte[0] ^ 0x10], offset)?;
        file.sync_all()?;
        Ok(Some(BitFlip { segment: path, offset, original: byte[0] }))
    }

    /// Restores the bit.
    ///
    /// # Errors
    /// If the file cannot be written.
    pub fn repair(self) -> Result<()> {
        let file = OpenOptions::new().write(true).open(&self.segment)?;
        file.write_all_at(&[self.original], self.offset)?;
        Ok(file.sync_all()?)
    }
}

/// Writes random bytes after the end of a log. Returns their number.
pub(crate) fn tear_tail(log: &Path) -> Result<usize> {
    let Segment { path, end, .. } = Segment::newest(log)?;
    let noise: Vec<u8> = std::iter::repeat_with(|| fastrand::u8(1..)).take(TORN_BYTES).collect();
    let file = OpenOptions::new().write(true).open(&path)?;
    file.write_all_at(&noise, end as u64)?;
    file.sync_all()?;
    Ok(TORN_BYTES)
}

/// A file of the log.
struct Segment {
    path: PathBuf,
    /// The offset of each frame.
    frames: Vec<usize>,
    /// The offset of the last frame's end.
    end: usize,
    /// The next sequence number.
    next_sequence: u64,
}

impl Segment {
    fn newest(log: &Path) -> Result<Segment> {
        let mut newest: Option<Segment> = None;
        for file in std::fs::read_dir(log)? {
            let path = file?.path();
            if path.extension().is_some_and(|extension| extension == "wal") {
                let segment = Segment::read(path)?;
                if newest.as_ref().is_none_or(|newest| newest.next_sequence < segment.next_sequence)
                {
                    newest = Some(segment);
                }
            }
        }
        newest.with_context(|| format!("{} has no segments", log.display()))
    }

    /// Scans the frames. Files are reused, so a frame that is out of sequence is a leftover.
    fn read(path: PathBuf) -> Result<Segment> {
        let bytes = std::fs::read(&path)?;
        let mut segment = Segment { path, frames: Vec::new(), end: 0, next_sequence: 0 };
        while let Some(header) = bytes.get(segment.end..segment.end + HEADER_BYTES) {
            let sequence = u64::from_le_bytes(header[8..16].try_into()?);
            let follows = segment.frames.is_empty() || sequence == segment.next_sequence;
            if !MAGICS.contains(&&header[..4]) || !follows {
                break;
            }
            let length = usize::try_from(u32::from_le_bytes(header[4..8].try_into()?))?;
            segment.frames.push(segment.end);
            segment.end += (HEADER_BYTES + length).next_multiple_of(ALIGNMENT);
            segment.next_sequence = sequence + 1;
        }
        Ok(segment)
    }
}
