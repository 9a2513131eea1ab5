//! Entry points for `lab/fuzz/`. Each parser is called both with raw input and past its checksums, which a fuzzer cannot
//! guess.

use std::path::Path;

use domain::{State, codec};

use crate::{
    snapshot::{self, Header},
    types::{Ballot, LogEntry, Members, Payload, Position},
    wal::{Record, frame},
};

/// Reads `bytes` as a segment of the log, and as the records of a frame.
pub fn log(bytes: &[u8]) {
    frame::contains_frame(bytes);
    frame::records(bytes);
}

/// Returns a seed input for `log`: the records of a frame.
#[must_use]
pub fn log_sample() -> Vec<u8> {
    let at = Position { term: 1, node: 1, index: 7 };
    let records = [
        Record::Ballot(Ballot { term: 1, node: 1, committed: true }),
        Record::Entry(LogEntry { at, payload: Payload::Proposal(b"a command"[..].into()) }),
        Record::Entry(LogEntry { at, payload: Payload::Members(Members::default()) }),
        Record::Purge(at),
    ];
    records.iter().flat_map(|record| with_length(codec::encode(record))).collect()
}

/// Prefixes a record with its length.
fn with_length(record: Vec<u8>) -> Vec<u8> {
    let length = u32::try_from(record.len()).unwrap_or(u32::MAX);
    [length.to_le_bytes().to_vec(), record].concat()
}

/// Parses `bytes` twice: as a snapshot file, and as header length (2 bytes), header and records.
pub fn snapshot(bytes: &[u8]) {
    let path = Path::new("fuzzed.snapshot");
    let _ = snapshot::parse(path, bytes);
    if let Some((length, rest)) = bytes.split_first_chunk::<2>() {
        let (header, records) = rest.split_at(rest.len().min(u16::from_le_bytes(*length).into()));
        let file = snapshot::encode_frames(&[header, records]).unwrap_or_default();
        let _ = snapshot::parse(path, file.as_slice());
    }
}

/// Returns a seed input for `snapshot`: header length, header and records.
#[must_use]
pub fn snapshot_sample(state: &State) -> Vec<u8> {
    let at = Some(Position { term: 1, node: 1, index: state.index });
    let header = codec::encode(&Header { at, members: Members::default(), members_at: at });
    let length = u16::try_from(header.len()).unwrap_or(u16::MAX);
    let records = state.records().flat_map(|record| with_length(codec::encode(&record)));
    length.to_le_bytes().into_iter().chain(header).chain(records).collect()
}
