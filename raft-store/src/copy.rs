//! The copy of the state in sled.
//!
//! A background thread writes it and never blocks the state machine: it takes the newest view and writes the changes
//! since the last one that it wrote. It is never the only copy. Any failure (a sled error or panic, a bad checksum, a
//! missing row) causes a rebuild, so no failure of sled or the disk under it loses data.

mod copier;
mod pace;
mod rows;
mod writer;

pub(crate) use copier::{BATCH_WAIT, Copier};

use std::{
    panic::{AssertUnwindSafe, catch_unwind},
    path::Path,
};

use domain::{
    Revision, codec,
    event::{Change, Event},
    request::CompletedRequest,
    state::{Loader, Meta, Record},
};
use serde::{Deserialize, Serialize};

use crate::{environment, snapshot::Header, view::View};
use rows::{Fingerprint, Key};

/// The copy's metadata, written in the same batch as the rows that it describes.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
struct Summary {
    header: Header,
    meta: Meta,
    fingerprint: Fingerprint,
    /// Number of events in the state's ring buffer.
    events: u64,
}

/// Why a copy is not used.
#[derive(Debug, thiserror::Error)]
pub(crate) enum CopyError {
    #[error("there is no copy")]
    Absent,
    #[error("sled panicked")]
    Panicked,
    #[error(transparent)]
    Sled(#[from] sled::Error),
    #[error("{0}")]
    Invalid(String),
}

pub(crate) fn open(directory: &Path) -> Result<sled::Db, CopyError> {
    // sled splits its cache into 256 shards. With 32 KiB per shard, two frequently written pages evict each other and
    // are read from disk every time.
    const CACHE_BYTES: u64 = 32 << 20;
    // sled starts seven threads that poll once a second. They inherit this thread's timer slack.
    environment::set_timer_slack();
    // No flush thread: it would also move data around in the file forever (ADR 0016).
    let config =
        sled::Config::new().path(directory).cache_capacity(CACHE_BYTES).flush_every_ms(None);
    // sled releases its file lock shortly after its last handle is dropped.
    let mut attempts = 20;
    loop {
        match catch_panic(|| Ok(config.open()?)) {
            Err(CopyError::Sled(sled::Error::Io(_))) if attempts > 0 => attempts -= 1,
            result => return result,
        }
        std::thread::sleep(std::time::Duration::from_millis(50));
    }
}

/// Turns a panic into an error. sled panics on unexpected data on disk.
fn catch_panic<T>(f: impl FnOnce() -> Result<T, CopyError>) -> Result<T, CopyError> {
    catch_unwind(AssertUnwindSafe(f)).unwrap_or(Err(CopyError::Panicked))
}

/// Name of the threads that call sled, by which its panics are recognised.
const THREAD_NAME: &str = "state-copy";

/// Reads and verifies the copy in `directory`.
pub(crate) fn load(directory: &Path) -> Result<View, CopyError> {
    on_own_thread(|| {
        let db = open(directory)?;
        let read = catch_panic(|| read(&db));
        // Drop it separately, in this thread: sled syncs on drop and panics if that fails, and a panic during unwinding
        // aborts the process.
        drop(db);
        read
    })
}

/// Runs calls of sled on a new thread, which has the priority of this one.
fn on_own_thread<T: Send>(
    work: impl FnOnce() -> Result<T, CopyError> + Send,
) -> Result<T, CopyError> {
    std::thread::scope(|scope| {
        let thread = std::thread::Builder::new().name(THREAD_NAME.to_owned());
        let thread = thread.spawn_scoped(scope, work);
        let thread = thread.map_err(|error| CopyError::Invalid(error.to_string()))?;
        thread.join().unwrap_or(Err(CopyError::Panicked))
    })
}

fn read(db: &sled::Db) -> Result<View, CopyError> {
    let invalid = |what: &str| CopyError::Invalid(what.to_owned());
    let summary = db.get(Key::Summary.bytes())?.ok_or(CopyError::Absent)?;
    let summary: Summary =
        rows::decode_checked(&Key::Summary, &summary).map_err(CopyError::Invalid)?;
    let mut loader = Loader::default();
    let mut push =
        |record| loader.push(record).map_err(|error| CopyError::Invalid(error.to_string()));
    push(Record::Meta(Box::new(summary.meta.clone())))?;

    let mut fingerprint = Fingerprint::default();
    for row in db.scan_prefix(Key::ROWS) {
        let (key, value) = row?;
        fingerprint.toggle(&key, &value);
        let change: Change = rows::decode_checked_raw(&key, &value).map_err(CopyError::Invalid)?;
        push(Record::Row(change))?;
    }
    for row in db.scan_prefix(Key::REQUESTS) {
        let (key, value) = row?;
        fingerprint.toggle(&key, &value);
        let requests: Vec<CompletedRequest> =
            rows::decode_checked_raw(&key, &value).map_err(CopyError::Invalid)?;
        // The oldest row may also contain expired requests.
        let kept = requests.into_iter().filter(|it| it.index > summary.meta.requests_floor);
        for request in kept {
            push(Record::Request(Box::new(request)))?;
        }
    }
    if fingerprint != summary.fingerprint {
        return Err(invalid("the rows do not match their fingerprint"));
    }
    let mut count = 0;
    let floor = summary.meta.events_floor;
    for row in db.range(first_events_key(db, floor)?..Key::EVENTS_END.to_vec()) {
        let (key, value) = row?;
        let events: Vec<Event> =
            rows::decode_compressed(&key, &value).map_err(CopyError::Invalid)?;
        for event in events.into_iter().filter(|event| event.revision > floor) {
            push(Record::Event(event.into()))?;
            count += 1;
        }
    }
    if count != summary.events {
        return Err(invalid("the number of events does not match the summary"));
    }
    let state = loader.finish().map_err(|error| CopyError::Invalid(error.to_string()))?;
    if codec::encode(&state.meta()) != codec::encode(&summary.meta) {
        return Err(invalid("the rows do not match the summary"));
    }
    let header = summary.header;
    Ok(View {
        state,
        last_applied: header.at,
        members: header.members,
        members_at: header.members_at,
    })
}

/// Returns the key from which to read the events after `floor`. That row may also contain older events.
fn first_events_key(db: &sled::Db, floor: Revision) -> Result<Vec<u8>, CopyError> {
    let after = Key::Events(next(floor), 0).bytes();
    let before = db.range(Key::EVENTS.to_vec()..after.clone()).next_back().transpose()?;
    Ok(before.map_or(after, |(key, _)| key.to_vec()))
}

fn next(revision: Revision) -> Revision {
    Revision::from_u64(revision.as_u64() + 1)
}
