//! Measures the throughput of the log alone, for benchmarks.

use std::{
    io,
    path::Path,
    time::{Duration, Instant},
};

use bytes::Bytes;

use crate::{
    types::{LogEntry, Payload, Position},
    wal::{Journal, LogInfo, Record, Wal, WalOptions},
};

/// Appends batches of `batch_size` entries to a new log in `directory`, waiting for each batch to be synced. Returns
/// entries per second.
///
/// # Errors
/// If the log cannot be created or written.
pub fn appends_per_s(
    directory: &Path,
    entry_bytes: usize,
    batch_size: u64,
    duration: Duration,
) -> io::Result<f64> {
    /// Entries kept when the log is purged, as after a snapshot.
    const KEPT: u64 = 10_000;
    let wal = Wal::open(directory, WalOptions::default(), LogInfo::default());
    let wal = wal.map_err(io::Error::other)?;
    let payload = Bytes::from(vec![b'x'; entry_bytes]);
    let at = |index| Position { term: 1, node: 1, index };
    let (begun, mut index, mut purged) = (Instant::now(), 0, 0);
    while begun.elapsed() < duration {
        let mut records: Vec<Record> = (index + 1..=index + batch_size)
            .map(|index| {
                let payload = Payload::Proposal(payload.clone());
                Record::Entry(LogEntry { at: at(index), payload })
            })
            .collect();
        index += batch_size;
        if index - purged > 2 * KEPT {
            purged = index - KEPT;
            records.push(Record::Purge(at(purged)));
        }
        let (done, written) = std::sync::mpsc::channel();
        wal.write(records, Box::new(move |result| drop(done.send(result))));
        written.recv().map_err(io::Error::other)??;
    }
    Ok(index as f64 / begun.elapsed().as_secs_f64())
}
