//! The write-ahead log: entries, the vote and the commit index, in the order in which they were recorded.
//!
//! One thread does group commits: it takes all queued writes, writes them as one checksummed frame, syncs once, and
//! calls their callbacks. A frame is written only after the previous one is on disk. So a broken frame followed by a
//! valid one is damage, while a broken last frame was never acknowledged. After a failed write or sync nothing more is
//! written: the disk's content is then unknown, and a second sync could falsely succeed.
//!
//! Frames are stored in segment files, which are pre-filled with zeros and reused after a purge, so that a sync has no
//! file system metadata to write.

pub(crate) mod frame;
mod index;
mod recovery;
mod segment;
mod writer;

pub(crate) use index::Index;
pub use writer::SyncPolicy;

use std::{
    io,
    num::NonZeroU32,
    path::Path,
    sync::{
        Arc,
        atomic::{AtomicU32, Ordering},
        mpsc,
    },
    time::Instant,
};

use parking_lot::{Mutex, RwLock, RwLockReadGuard};
use serde::{Deserialize, Serialize};

use crate::{
    ack_tracker::Acks,
    error::DataDirError,
    types::{Ballot, LogEntry, Position},
};

/// One change to the log.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) enum Record {
    /// The first record of a segment: the state from earlier segments, except for entries.
    Checkpoint {
        ballot: Option<Ballot>,
        purged: Option<Position>,
        committed: Option<Position>,
        #[serde(default, skip_serializing_if = "Acks::is_empty")]
        remembered: Acks,
    },
    Entry(LogEntry),
    Ballot(Ballot),
    /// Removes the entries after this one. `None` removes all.
    Truncate(Option<Position>),
    /// Removes the entries up to and including this one, which a snapshot covers.
    Purge(Position),
    Committed(Position),
    /// The known acknowledgements of the voters.
    Remembered(Acks),
}

impl Record {
    /// Returns its approximate size in a frame.
    fn weight_bytes(&self) -> usize {
        match self {
            Record::Entry(entry) => entry.bytes(),
            Record::Checkpoint { .. }
            | Record::Ballot(_)
            | Record::Truncate(_)
            | Record::Purge(_)
            | Record::Committed(_) => 64,
            Record::Remembered(memory) => 64 + 128 * memory.len(),
        }
    }
}

/// Information from the data directory's marker file that is needed to open the log.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct LogInfo {
    /// Whether the log has been written to. If so, a missing log is an error, not a new log.
    pub(crate) begun: bool,
    /// The seed of its frame checksums, if it is sealed.
    pub(crate) seal: Option<NonZeroU32>,
}

/// Called when a write is durable or has failed.
pub(crate) type WriteCallback = Box<dyn FnOnce(io::Result<()>) + Send>;

struct Write {
    records: Vec<Record>,
    done: WriteCallback,
}

/// Options of the write-ahead log.
#[derive(Clone, Copy, Debug)]
pub struct WalOptions {
    /// Bytes of a segment.
    pub segment_bytes: u64,
    /// Whether a write is synced before it is acknowledged.
    pub sync: SyncPolicy,
}

impl Default for WalOptions {
    fn default() -> WalOptions {
        WalOptions { segment_bytes: 16 << 20, sync: SyncPolicy::Always }
    }
}

/// A node's log. Records are visible at once, and durable later.
pub(crate) trait Journal: Send + Sync {
    /// Returns the log's current content, including records that are not durable yet.
    fn index(&self) -> RwLockReadGuard<'_, Index>;

    /// Makes `records` part of the log at once, and durable before `done` is called. Queued writes
    /// are bounded by openraft's own channels.
    fn write(&self, records: Vec<Record>, done: WriteCallback);

    /// Defers `record` until the next write. A later record of the same kind replaces it.
    fn write_deferred(&self, record: Record);

    /// Returns the duration of the slowest sync since the last call, ms. One in progress counts with its age.
    fn slowest_sync_ms(&self) -> u32;

    /// Returns the age of the write in progress, ms. 0 if there is none.
    fn pending_write_ms(&self) -> u32;

    /// Finishes the queued writes and closes the log. Blocks.
    fn close(&self);
}

impl dyn Journal + '_ {
    /// Writes and waits until it is on the disk.
    pub(crate) async fn write_durably(&self, records: Vec<Record>) -> io::Result<()> {
        let (sender, receiver) = tokio::sync::oneshot::channel();
        self.write(records, Box::new(move |result| drop(sender.send(result))));
        receiver.await.unwrap_or_else(|_| Err(io::Error::other("the log's writer has stopped")))
    }
}

/// Records deferred until the next write, at most one of each kind.
#[derive(Default)]
pub(crate) struct DeferredRecords(Mutex<Vec<Record>>);

impl DeferredRecords {
    pub(crate) fn put(&self, record: Record) {
        let kind = std::mem::discriminant(&record);
        let mut waiting = self.0.lock();
        waiting.retain(|it| std::mem::discriminant(it) != kind);
        waiting.push(record);
    }

    pub(crate) fn take(&self) -> Vec<Record> {
        std::mem::take(&mut *self.0.lock())
    }
}

/// The log of one node, in files.
pub(crate) struct Wal {
    index: Arc<RwLock<Index>>,
    deferred: DeferredRecords,
    queue: Mutex<Option<mpsc::Sender<Write>>>,
    writer: Mutex<Option<std::thread::JoinHandle<()>>>,
    slowest_ms: Arc<AtomicU32>,
    busy_since: Arc<Mutex<Option<Instant>>>,
    /// 0: not sealed.
    seal: Arc<AtomicU32>,
}

impl Wal {
    /// Opens the log in `directory`, which is created if it does not exist.
    pub(crate) fn open(
        directory: &Path,
        options: WalOptions,
        info: LogInfo,
    ) -> Result<Wal, DataDirError> {
        std::fs::create_dir_all(directory).map_err(DataDirError::io(directory))?;
        let recovered = recovery::recover(directory, info.seal)?;
        if info.begun && recovered.tail.segment == 0 {
            return Err(DataDirError::Inconsistent {
                directory: directory.to_owned(),
                what: "the log is missing, although this directory was in use".to_owned(),
            });
        }
        let index = Arc::new(RwLock::new(recovered.index));
        let seal = Arc::new(AtomicU32::new(info.seal.map_or(0, NonZeroU32::get)));
        let tail = recovered.tail;
        let writer = writer::Writer::open(directory, options, tail, index.clone(), seal.clone())
            .map_err(DataDirError::io(directory))?;
        let slowest_ms = writer.slowest_ms();
        let busy_since = Arc::new(Mutex::new(None));
        let writer_busy_since = busy_since.clone();
        let (queue, writes) = mpsc::channel();
        let writer = std::thread::Builder::new()
            .name("wal".to_owned())
            .spawn(move || writer.run(&writes, &writer_busy_since))
            .map_err(DataDirError::io(directory))?;

        Ok(Wal {
            index,
            deferred: DeferredRecords::default(),
            queue: Mutex::new(Some(queue)),
            writer: Mutex::new(Some(writer)),
            slowest_ms,
            busy_since,
            seal,
        })
    }

    /// Seeds the checksums of all further frames with `seal`.
    pub(crate) fn seal(&self, seal: NonZeroU32) {
        self.seal.store(seal.get(), Ordering::Relaxed);
    }
}

impl Journal for Wal {
    fn index(&self) -> RwLockReadGuard<'_, Index> {
        self.index.read()
    }

    fn write(&self, mut records: Vec<Record>, done: WriteCallback) {
        // Hold the lock until the records are queued, so that index and file have the same order.
        let queue = self.queue.lock();
        // Deferred records go last: a commit index must not precede the entries that it covers.
        records.extend(self.deferred.take());
        {
            let mut index = self.index.write();
            records.iter().for_each(|record| index.apply(record));
        }
        let refused = match &*queue {
            Some(sender) => sender.send(Write { records, done }).err().map(|error| error.0),
            None => Some(Write { records, done }),
        };
        drop(queue);
        if let Some(write) = refused {
            (write.done)(Err(io::Error::other("the log is closed")));
        }
    }

    fn write_deferred(&self, record: Record) {
        self.deferred.put(record);
    }

    fn slowest_sync_ms(&self) -> u32 {
        self.slowest_ms.swap(0, Ordering::Relaxed).max(self.pending_write_ms())
    }

    fn pending_write_ms(&self) -> u32 {
        let since = *self.busy_since.lock();
        since.map_or(0, |since| u32::try_from(since.elapsed().as_millis()).unwrap_or(u32::MAX))
    }

    fn close(&self) {
        drop(self.queue.lock().take());
        if let Some(writer) = self.writer.lock().take() {
            // If the writer panicked, its callers have already got errors.
            let _ = writer.join();
        }
    }
}

impl Drop for Wal {
    fn drop(&mut self) {
        self.close();
    }
}
