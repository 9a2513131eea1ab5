//! The log across restarts and damage.

use std::{num::NonZeroU32, path::Path};

use super::{at, entry};
use crate::{
    DataDirError,
    types::{Ballot, LogEntry},
    wal::{Index, Journal, LogInfo, Record, Wal, WalOptions},
};

/// A log in the current format, whose frame checksums are seeded with a random number, the seal.
const SEALED: LogInfo = LogInfo { begun: false, seal: NonZeroU32::new(0x0009_1ce5) };
/// A log in the format before protocol 5.
const UNSEALED: LogInfo = LogInfo { begun: false, seal: None };

fn options() -> WalOptions {
    WalOptions { segment_bytes: 4 << 10, ..WalOptions::default() }
}

async fn write(wal: &dyn Journal, records: Vec<Record>) {
    wal.write_durably(records).await.unwrap();
}

fn indexes(wal: &Wal) -> Vec<u64> {
    wal.index().range(0, u64::MAX).map(|entry| entry.at.index).collect()
}

fn segments(directory: &Path) -> Vec<std::path::PathBuf> {
    let mut files: Vec<_> =
        std::fs::read_dir(directory).unwrap().map(|file| file.unwrap().path()).collect();
    files.retain(|path| path.extension().is_some_and(|extension| extension == "wal"));
    files.sort();
    files
}

/// A log as releases before protocol 5 wrote it: a vote and two entries.
#[rustfmt::skip]
const PROTOCOL_4_LOG: &[u8] = b"NCF1,\0\0\0\0\0\0\0\0\0\0\0\0\0\0\0\xbe\xc8AC(\0\0\0\x81\xaaCheckpoint\x83\xa6ballot\xc0\xa6purged\xc0\xa9co\
    mmitted\xc0\0\0\0\0NCF1$\0\0\0\x01\0\0\0\0\0\0\0\xbe\xc8AC,V\xb2Q \0\0\0\x81\xa6Ballot\x83\xa4term\x03\xa4no\
    de\x02\xa9committed\xc3\0\0\0\0NCF1|\0\0\0\x02\0\0\0\0\0\0\0,V\xb2Q\xc3\x03(\xe9:\0\0\0\x81\xa5Entry\x82\xa2\
    at\x83\xa4term\x01\xa4node\x01\xa5index\0\xa7payload\x81\xa8Proposal\xc4\x07entry 0:\0\0\0\x81\xa5Entry\x82\
    \xa2at\x83\xa4term\x01\xa4node\x01\xa5index\x01\xa7payload\x81\xa8Proposal\xc4\x07entry 1\0\0\0\0";

#[tokio::test]
async fn unsealed_log_is_read_and_continued_with_a_seal() {
    let (old, directory) = (tempfile::tempdir().unwrap(), tempfile::tempdir().unwrap());
    let ballot = Ballot { term: 3, node: 2, committed: true };
    let wal = Wal::open(old.path(), options(), UNSEALED).unwrap();
    write(&wal, vec![Record::Ballot(ballot)]).await;
    write(&wal, vec![Record::Entry(entry(0)), Record::Entry(entry(1))]).await;
    drop(wal);
    let file = segments(old.path()).remove(0);
    // The other tests of unsealed logs rely on this writer.
    let written = std::fs::read(&file).unwrap();
    assert!(written.starts_with(PROTOCOL_4_LOG), "{}", written.escape_ascii());

    let mut bytes = PROTOCOL_4_LOG.to_vec();
    bytes.resize(4 << 10, 0);
    std::fs::write(directory.path().join(file.file_name().unwrap()), bytes).unwrap();
    let wal = Wal::open(directory.path(), options(), UNSEALED).unwrap();
    assert_eq!((indexes(&wal), wal.index().ballot), (vec![0, 1], Some(ballot)));
    wal.seal(SEALED.seal.unwrap());
    for index in 2..100 {
        write(&wal, vec![Record::Entry(entry(index))]).await;
    }
    drop(wal);
    assert!(Wal::open(directory.path(), options(), UNSEALED).is_err());
    let wal = Wal::open(directory.path(), options(), SEALED).unwrap();
    assert_eq!((indexes(&wal), wal.index().ballot), ((0..100).collect(), Some(ballot)));
}

#[tokio::test]
async fn all_records_survive_a_restart() {
    let directory = tempfile::tempdir().unwrap();
    let ballot = Ballot { term: 3, node: 2, committed: true };
    let wal = Wal::open(directory.path(), options(), SEALED).unwrap();
    write(&wal, vec![Record::Ballot(ballot)]).await;
    for index in 0..200 {
        write(&wal, vec![Record::Entry(entry(index))]).await;
    }
    write(&wal, vec![Record::Truncate(Some(at(189))), Record::Committed(at(150))]).await;
    write(&wal, vec![Record::Purge(at(99))]).await;
    let before = wal.index().clone();
    drop(wal);
    let wal = Wal::open(directory.path(), options(), SEALED).unwrap();
    assert_eq!(*wal.index(), before);
    assert_eq!(indexes(&wal), (100..190).collect::<Vec<_>>());
    assert_eq!(wal.index().ballot, Some(ballot));
    assert_eq!(wal.index().committed, Some(at(150)));
    assert_eq!(wal.index().last(), Some(at(189)));
}

/// Truncated, replaced and purged entries are no longer counted.
#[test]
fn index_size_is_the_sum_of_its_entries() {
    let mut index = Index::default();
    let all = |index: &Index| index.range(0, u64::MAX).map(LogEntry::bytes).collect::<Vec<_>>();
    let records = (0..10).map(|index| Record::Entry(entry(index)));
    let records = records.chain([
        Record::Truncate(Some(at(7))),
        Record::Entry(entry(7)),
        Record::Entry(entry(8)),
        Record::Purge(at(2)),
    ]);
    for record in records {
        index.apply(&record);
        assert_eq!(index.bytes(), all(&index).iter().sum::<usize>(), "{record:?}");
    }
    let bytes = all(&index);
    let of_newest = |count: usize| bytes.iter().rev().take(count).sum::<usize>();
    let rows = [
        (0, Some(8)),
        (of_newest(1), Some(7)),
        (of_newest(2) - 1, Some(7)),
        (of_newest(5), Some(3)),
    ];
    for (kept, beyond) in rows {
        assert_eq!(index.purge_index(kept), beyond, "{kept}");
    }
    assert_eq!(index.purge_index(of_newest(6)), None);
}

/// Purged segments are reused, so disk usage is bounded and they contain stale frames.
#[tokio::test]
async fn purged_segments_are_reused() {
    let directory = tempfile::tempdir().unwrap();
    let mut wal = Wal::open(directory.path(), options(), SEALED).unwrap();
    for round in 0..40 {
        for index in round * 50..(round + 1) * 50 {
            write(&wal, vec![Record::Entry(entry(index))]).await;
        }
        write(&wal, vec![Record::Purge(at(round * 50 + 39))]).await;
        if round % 7 == 3 {
            drop(wal);
            wal = Wal::open(directory.path(), options(), SEALED).unwrap();
        }
        assert_eq!(indexes(&wal), (round * 50 + 40..(round + 1) * 50).collect::<Vec<_>>());
        let files = std::fs::read_dir(directory.path()).unwrap().count();
        assert!(files <= 8, "{files} files after round {round}");
    }
}

/// A frame larger than a segment gets one of its own size.
#[tokio::test]
async fn a_large_entry_fits() {
    let directory = tempfile::tempdir().unwrap();
    let wal = Wal::open(directory.path(), options(), SEALED).unwrap();
    write(&wal, vec![Record::Entry(entry(0))]).await;
    let mut large = entry(1);
    large.payload = crate::types::Payload::Proposal(vec![7; 100_000].into());
    write(&wal, vec![Record::Entry(large.clone())]).await;
    write(&wal, vec![Record::Entry(entry(2))]).await;
    drop(wal);
    let wal = Wal::open(directory.path(), options(), SEALED).unwrap();
    assert_eq!(indexes(&wal), [0, 1, 2]);
    assert!(wal.index().range(1, 2).eq([&large]));
}

/// Flips bits throughout the log. Each flip is harmless, or makes opening fail with the file's name, or loses only the
/// last frame, which is indistinguishable from one that was never acknowledged.
async fn flip_bits(log_info: LogInfo, step: usize) {
    let directory = tempfile::tempdir().unwrap();
    let wal = Wal::open(directory.path(), options(), log_info).unwrap();
    for index in 0..60 {
        write(&wal, vec![Record::Entry(entry(index))]).await;
    }
    let whole = wal.index().clone();
    drop(wal);
    let files = segments(directory.path());
    assert!(files.len() >= 2, "the test needs several segments");
    let (mut refused, mut cut, mut harmless) = (0, 0, 0);
    for file in &files {
        let good = std::fs::read(file).unwrap();
        for byte in (0..good.len()).step_by(step) {
            let mut corrupted = good.clone();
            corrupted[byte] ^= 1 << (byte % 8);
            std::fs::write(file, &corrupted).unwrap();
            match Wal::open(directory.path(), options(), log_info) {
                Err(DataDirError::Damaged { file: named, .. }) => {
                    assert!(files.contains(&named));
                    refused += 1;
                }
                Err(other) => panic!("byte {byte} of {}: {other}", file.display()),
                Ok(wal) if *wal.index() == whole => harmless += 1,
                Ok(wal) => {
                    assert_eq!(Some(file), files.last());
                    assert_eq!(wal.index().last(), Some(at(58)), "byte {byte}");
                    cut += 1;
                }
            }
            // Restore the file for the next flip.
            std::fs::write(file, &good).unwrap();
        }
    }
    assert!(refused > 400 && cut > 1 && harmless > 30, "{refused} {cut} {harmless}");
}

#[tokio::test]
async fn corrupted_entry_is_never_returned() {
    flip_bits(SEALED, 3).await;
    flip_bits(UNSEALED, 11).await;
}

/// A torn last frame is discarded and overwritten.
#[tokio::test]
async fn torn_last_frame_is_discarded() {
    let directory = tempfile::tempdir().unwrap();
    let wal = Wal::open(directory.path(), options(), SEALED).unwrap();
    for index in 0..10 {
        write(&wal, vec![Record::Entry(entry(index))]).await;
    }
    drop(wal);
    let file = segments(directory.path()).pop().unwrap();
    let mut bytes = std::fs::read(&file).unwrap();
    let end = bytes.iter().rposition(|byte| *byte != 0).unwrap();
    bytes[end - 5..].fill(0);
    std::fs::write(&file, &bytes).unwrap();
    let wal = Wal::open(directory.path(), options(), SEALED).unwrap();
    assert_eq!(wal.index().last(), Some(at(8)));
    write(&wal, vec![Record::Entry(entry(9)), Record::Entry(entry(10))]).await;
    drop(wal);
    assert_eq!(
        Wal::open(directory.path(), options(), SEALED).unwrap().index().last(),
        Some(at(10))
    );
}

/// A missing segment is damage, whether it is the first or one in the middle.
#[tokio::test]
async fn a_lost_segment_is_noticed() {
    for (lost, purged) in [(0, None), (1, None), (0, Some(at(0))), (1, Some(at(0)))] {
        let directory = tempfile::tempdir().unwrap();
        let wal = Wal::open(directory.path(), options(), SEALED).unwrap();
        for index in 0..150 {
            write(&wal, vec![Record::Entry(entry(index))]).await;
        }
        write(&wal, purged.map(Record::Purge).into_iter().collect()).await;
        drop(wal);
        let files = segments(directory.path());
        assert!(files.len() >= 3);
        std::fs::remove_file(&files[lost]).unwrap();
        let opened = Wal::open(directory.path(), options(), SEALED);
        assert!(opened.is_err(), "segment {lost}, {purged:?} purged");
    }
}

/// The log contains only votes, and loses its first segment.
#[tokio::test]
async fn missing_first_segment_is_detected_without_entries() {
    let directory = tempfile::tempdir().unwrap();
    let wal = Wal::open(directory.path(), options(), SEALED).unwrap();
    for term in 0..100 {
        let ballot = Ballot { term, node: 2, committed: false };
        write(&wal, vec![Record::Ballot(ballot)]).await;
    }
    drop(wal);
    std::fs::remove_file(&segments(directory.path())[0]).unwrap();
    let refused = Wal::open(directory.path(), options(), SEALED).err().unwrap();
    assert!(refused.to_string().contains("first segment is missing"), "{refused}");
}

/// Entries contain text chosen by clients. After a power loss, such text may be on disk while its frame's header is
/// not.
#[tokio::test]
async fn entry_content_is_not_mistaken_for_a_frame_in_a_sealed_log() {
    for (log_info, is_fooled) in [(SEALED, false), (UNSEALED, true)] {
        // A valid frame from another log, with a higher sequence number than any in this one.
        let other = tempfile::tempdir().unwrap();
        let wal = Wal::open(other.path(), options(), UNSEALED).unwrap();
        for _ in 0..20 {
            write(&wal, vec![Record::Committed(at(1))]).await;
        }
        drop(wal);
        let bytes = std::fs::read(&segments(other.path())[0]).unwrap();
        let begin = bytes.windows(4).rposition(|four| four == b"NCF1").unwrap();
        let mut text = Vec::new();
        for shift in 0..8 {
            text.resize(text.len().next_multiple_of(8) + shift, b'.');
            text.extend_from_slice(&bytes[begin..begin + 128]);
        }
        let directory = tempfile::tempdir().unwrap();
        let wal = Wal::open(directory.path(), options(), log_info).unwrap();
        write(&wal, vec![Record::Entry(entry(0))]).await;
        let before = std::fs::read(&segments(directory.path())[0]).unwrap();
        let last = before.windows(3).rposition(|three| three == b"NCF").unwrap();
        let length = u32::from_le_bytes(before[last + 4..last + 8].try_into().unwrap());
        let end = last + (24 + length as usize).next_multiple_of(8);
        let payload = crate::types::Payload::Proposal(text.into());
        write(&wal, vec![Record::Entry(LogEntry { at: at(1), payload })]).await;
        drop(wal);
        let file = segments(directory.path()).remove(0);
        let mut torn = std::fs::read(&file).unwrap();
        assert!(torn[end..].starts_with(b"NCF"));
        torn[end..end + 24].fill(0);
        std::fs::write(&file, torn).unwrap();
        match Wal::open(directory.path(), options(), log_info) {
            Ok(wal) => assert!(!is_fooled && indexes(&wal) == [0]),
            Err(error) => assert!(is_fooled, "{error}"),
        }
    }
}

#[test]
fn write_that_has_not_returned_counts_with_its_age() {
    const AGE_MS: u32 = 20;
    let directory = tempfile::tempdir().unwrap();
    let wal = Wal::open(directory.path(), options(), SEALED).unwrap();

    // The callback stalls the writer's thread, as a disk would.
    let (stall, stalled) = std::sync::mpsc::channel();
    let (release, released) = std::sync::mpsc::channel::<()>();
    let done = move |_: std::io::Result<()>| {
        stall.send(()).unwrap();
        let _ = released.recv();
    };
    wal.write(vec![Record::Entry(entry(0))], Box::new(done));
    stalled.recv().unwrap();

    // The first call takes the syncs that have returned.
    wal.slowest_sync_ms();
    std::thread::sleep(std::time::Duration::from_millis(AGE_MS.into()));
    assert!(wal.slowest_sync_ms() >= AGE_MS);
    assert!(wal.pending_write_ms() >= AGE_MS);

    drop(release);
    wal.close();
    assert_eq!(wal.slowest_sync_ms(), 0);
}
