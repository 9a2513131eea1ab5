//! Reads the write-ahead log at startup. See `frame.rs` for frames and their seal, the seed of their checksums.

use std::{num::NonZeroU32, path::Path};

use super::{
    Index, Record,
    frame::{self, ChainLink, Decoded, FrameRules},
    segment,
};
use crate::error::DataDirError;

/// The position at which writing resumes.
#[derive(Clone, Copy, Debug, Default)]
pub(super) struct Tail {
    /// The newest segment; 0 when there is none.
    pub(super) segment: u64,
    /// Offset of its last valid frame.
    pub(super) last_offset: u64,
    /// Offset after its last valid frame.
    pub(super) end: u64,
    pub(super) link: ChainLink,
}

pub(super) struct Recovered {
    pub(super) index: Index,
    pub(super) tail: Tail,
}

/// Reads every segment. A broken last frame is discarded: nothing follows it, so it counts as a torn write that was
/// never acknowledged. Any other broken frame is damage.
pub(super) fn recover(
    directory: &Path,
    seal: Option<NonZeroU32>,
) -> Result<Recovered, DataDirError> {
    let numbers = segment::list(directory).map_err(DataDirError::io(directory))?;
    let mut index = Index::default();
    let mut tail = Tail::default();
    let mut rules = FrameRules { seal, allows_unsealed: true };
    // The sequence number of the first frame found.
    let mut first_sequence = None;
    for number in &numbers {
        let path = segment::path(directory, *number);
        let bytes = std::fs::read(&path).map_err(DataDirError::io(&path))?;
        let damaged = |offset: usize, what: &str| DataDirError::Damaged {
            file: path.clone(),
            offset: offset as u64,
            what: what.to_owned(),
        };
        let mut at = 0;
        while let Decoded::Valid { records, bytes: length, next, previous_crc, sequence, sealed } =
            frame::decode(&bytes[at..], rules)
        {
            let first = at == 0;
            if first_sequence.is_none() {
                if !first || !matches!(records.first(), Some(Record::Checkpoint { .. })) {
                    return Err(damaged(at, "the oldest segment does not begin with a checkpoint"));
                }
            } else if sequence < tail.link.sequence {
                // A stale frame in a reused file.
                break;
            } else if sequence > tail.link.sequence || previous_crc != tail.link.crc {
                return Err(damaged(at, "a frame before this one is missing"));
            }
            first_sequence.get_or_insert(sequence);
            rules.allows_unsealed &= !sealed;
            records.iter().for_each(|record| index.apply(record));
            let last_offset = at as u64;
            at += length;
            tail = Tail { segment: *number, last_offset, end: at as u64, link: next };
        }
        if let Decoded::Unknown { sequence } = frame::decode(&bytes[at..], rules)
            && (first_sequence.is_none() || sequence >= tail.link.sequence)
        {
            let what = "a newer program wrote this log: install the newer program".to_owned();
            return Err(DataDirError::NewerFormat { file: path.clone(), what });
        }
        if seal.is_none() && bytes[at..].starts_with(&frame::SEALED.to_le_bytes()) {
            return Err(damaged(
                at,
                "a frame has a seal that the directory's marker does not have",
            ));
        }
        // If no frame has been read yet, any later valid frame shows that the start of the log is lost.
        let min_sequence = if first_sequence.is_some() { tail.link.sequence } else { 0 };
        if let Some(later) = frame::find_later(&bytes, at, min_sequence, rules) {
            let what = format!("a broken frame is followed by a valid one at byte {later}");
            return Err(damaged(at, &what));
        }
        let is_torn =
            bytes.get(at..at + frame::HEADER_BYTES).is_some_and(|header| header[..4] != [0; 4]);
        if is_torn && tail.segment == *number {
            tracing::info!(file = %path.display(), offset = at, "the log ends with an incomplete write, which was never acknowledged; ignoring it");
        }
    }
    let inconsistent =
        |what| Err(DataDirError::Inconsistent { directory: directory.to_owned(), what });
    if let Some(missing) = index.first_gap() {
        return inconsistent(format!("entry {missing} is missing from the log"));
    }
    // Segments are removed only after a purge.
    if first_sequence > Some(0) && index.purged.is_none() {
        return inconsistent("the log's first segment is missing".to_owned());
    }
    Ok(Recovered { index, tail })
}
