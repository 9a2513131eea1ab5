//! Writes a view, or its changes since the last one, to sled.

use std::{collections::BTreeMap, sync::Arc};

use domain::{Revision, event::Event, request::CompletedRequest};

use super::{CopyError, Summary, catch_panic, first_events_key, pace::Backlog, rows};
use crate::{audit::Trail, snapshot::Header, types::Position, view::View};
use rows::{Fingerprint, Key, RowCompressor};

/// Requests per row. sled is slow with many small rows. But 16 rows form a leaf, and sled stores a leaf above 128 KiB
/// in a separate file that it does not sync.
const REQUESTS_PER_ROW: usize = 16;
/// Largest compressed size of a row of events, for the same reason.
const EVENT_ROW_BYTES: usize = 7 << 10;
/// Largest in-memory size of the events in a row. They are repetitive and compress well.
const EVENT_ROW_MEMORY_BYTES: usize = 48 << 10;
/// Batch size for a full rewrite.
const BATCH_BYTES: usize = 1 << 20;

/// The point in the log that the copy has reached. Keeping the whole view would keep its replaced rows in memory.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) struct Written {
    last_applied: Option<Position>,
    revision: Revision,
}

impl Written {
    pub(super) fn of(view: &View) -> Written {
        Written { last_applied: view.last_applied, revision: view.revision() }
    }
}

pub(super) struct SledCopy {
    db: sled::Db,
    trail: Arc<Trail>,
    fingerprint: Fingerprint,
    pub(super) written: Option<Written>,
    /// Counted since sled was opened.
    pub(super) rows_written: usize,
}

impl SledCopy {
    pub(super) fn new(db: sled::Db, trail: Arc<Trail>) -> SledCopy {
        SledCopy { db, trail, fingerprint: Fingerprint::default(), written: None, rows_written: 0 }
    }

    /// Resumes from a copy that should have reached `written`.
    pub(super) fn resume(&mut self, written: Written) -> Result<(), CopyError> {
        let summary = catch_panic(|| Ok(self.db.get(Key::Summary.bytes())?))?;
        let summary = summary.ok_or(CopyError::Absent)?;
        let summary: Summary =
            rows::decode_checked(&Key::Summary, &summary).map_err(CopyError::Invalid)?;
        if summary.header.at != written.last_applied {
            return Err(CopyError::Invalid("sled has lost its last writes".to_owned()));
        }
        self.fingerprint = summary.fingerprint;
        self.written = Some(written);
        Ok(())
    }

    pub(super) fn backlog(&self, newest: &View) -> Backlog {
        let index = newest.state.index;
        let expired = newest.state.events.floor().index();
        Backlog {
            entries: index.saturating_sub(self.written_index()),
            retained: index.saturating_sub(expired),
            has_dropped: expired > 0,
        }
    }

    pub(super) fn catch_up(&mut self, view: Arc<View>) -> Result<(), CopyError> {
        // The entries up to this view will not be replayed.
        self.trail.sync();
        let Some(before) = &self.written else { return self.write_all(view) };
        if before.last_applied == view.last_applied {
            return Ok(());
        }
        // An incremental update needs all events. Some are missing after a snapshot was installed or after a long
        // pause, and a recovery changes rows without events.
        let since = before.revision;
        let is_same_epoch = since.epoch() == view.revision().epoch();
        let events: Option<Vec<Arc<Event>>> = (is_same_epoch && since <= view.revision())
            .then(|| view.state.events.after(since).ok().map(|events| events.cloned().collect()))
            .flatten();
        match events {
            Some(events) => self.write_events(view, &events)?,
            None => self.write_all(view)?,
        }
        collect_garbage();
        Ok(())
    }

    /// Writes `events` and the rows that they changed.
    fn write_events(&mut self, view: Arc<View>, events: &[Arc<Event>]) -> Result<(), CopyError> {
        let mut last: BTreeMap<Vec<u8>, Option<Vec<u8>>> = BTreeMap::new();
        let mut batch = sled::Batch::default();
        for (key, value) in event_rows(events) {
            batch.insert(key, value);
        }
        let mut changed = BTreeMap::new();
        for change in events.iter().flat_map(|event| &event.changes) {
            changed.insert(change.key(), change);
        }
        for (key, change) in changed {
            let key = Key::Row(key);
            last.insert(
                key.bytes(),
                (!change.is_delete()).then(|| rows::encode_with_crc(&key, change)),
            );
        }
        for key in self.expired(view.state.requests.floor())? {
            last.insert(key, None);
        }
        let requests = view.state.requests.since(self.written_index());
        last.extend(request_rows(requests).map(|(key, value)| (key, Some(value))));
        self.rows_written += last.len();
        let mut fingerprint = self.fingerprint;
        for (key, value) in last {
            if let Some(old) = catch_panic(|| Ok(self.db.get(&key)?))? {
                fingerprint.toggle(&key, &old);
            }
            match value {
                Some(value) => {
                    fingerprint.toggle(&key, &value);
                    batch.insert(key, value);
                }
                None => batch.remove(key),
            }
        }
        let floor = view.state.events.floor();
        self.finish(view, batch, fingerprint)?;
        self.trim_events(floor)
    }

    /// Returns the keys of rows that contain only expired requests.
    fn expired(&self, floor: u64) -> Result<Vec<Vec<u8>>, CopyError> {
        catch_panic(|| {
            let mut keys: Vec<Vec<u8>> = Vec::new();
            let mut last = None;
            for row in self.db.scan_prefix(Key::REQUESTS) {
                let (key, _) = row?;
                if Key::first_request(&key).is_none_or(|first| first > floor + 1) {
                    break;
                }
                // This row starts at or before `floor + 1`, so the previous row has expired entirely.
                keys.extend(last.replace(key.to_vec()));
            }
            Ok(keys)
        })
    }

    fn written_index(&self) -> u64 {
        self.written.as_ref().map_or(0, |before| before.revision.index())
    }

    /// Rewrites the whole copy. The summary is removed first and written last, so a partial copy counts as missing.
    fn write_all(&mut self, view: Arc<View>) -> Result<(), CopyError> {
        self.written = None;
        catch_panic(|| {
            self.db.remove(Key::Summary.bytes())?;
            self.db.clear()?;
            Ok(())
        })?;
        let mut fingerprint = Fingerprint::default();
        let rows = view.state.rows().map(|change| {
            let key = Key::Row(change.key());
            (key.bytes(), rows::encode_with_crc(&key, &change), true)
        });
        let requests = request_rows(view.state.requests.since(0));
        let requests = requests.map(|(key, value)| (key, value, true));
        let events: Vec<Arc<Event>> = view.state.events.iter().cloned().collect();
        let events = event_rows(&events).map(|(key, value)| (key, value, false));
        let mut batch = sled::Batch::default();
        let mut bytes = 0;
        for (key, value, is_fingerprinted) in rows.chain(requests).chain(events) {
            if is_fingerprinted {
                fingerprint.toggle(&key, &value);
            }
            self.rows_written += 1;
            bytes += key.len() + value.len();
            batch.insert(key, value);
            if bytes >= BATCH_BYTES {
                let full = std::mem::take(&mut batch);
                catch_panic(|| Ok(self.db.apply_batch(full)?))?;
                bytes = 0;
            }
        }
        self.finish(view.clone(), batch, fingerprint)
    }

    /// Writes the last batch together with the summary.
    fn finish(
        &mut self,
        view: Arc<View>,
        mut batch: sled::Batch,
        fingerprint: Fingerprint,
    ) -> Result<(), CopyError> {
        let summary = Summary {
            header: Header {
                at: view.last_applied,
                members: view.members.clone(),
                members_at: view.members_at,
            },
            meta: view.state.meta(),
            fingerprint,
            events: view.state.events.len() as u64,
        };
        batch.insert(Key::Summary.bytes(), rows::encode_with_crc(&Key::Summary, &summary));
        catch_panic(|| Ok(self.db.apply_batch(batch)?))?;
        self.fingerprint = fingerprint;
        self.written = Some(Written::of(&view));
        Ok(())
    }

    /// Removes the rows whose events have all left the ring buffer.
    fn trim_events(&mut self, ring_floor: Revision) -> Result<(), CopyError> {
        catch_panic(|| {
            let old = self.db.range(Key::EVENTS.to_vec()..first_events_key(&self.db, ring_floor)?);
            let mut batch = sled::Batch::default();
            for key in old.keys() {
                batch.remove(key?);
            }
            Ok(self.db.apply_batch(batch)?)
        })
    }
}

/// Frees the pages that sled has replaced. Histograms and sled share crossbeam's garbage collector, so otherwise any
/// thread that records a duration would do this work.
pub(super) fn collect_garbage() {
    /// Garbage can be freed two epochs later. Each flush advances one epoch at most, and frees 500 pages.
    const FLUSHES: usize = 64;
    (0..FLUSHES).for_each(|_| crossbeam_epoch::pin().flush());
}

/// Packs consecutive events into rows.
fn event_rows(events: &[Arc<Event>]) -> impl Iterator<Item = (Vec<u8>, Vec<u8>)> {
    let (mut rest, mut compressor) = (events, RowCompressor::new());
    let mut memory_bytes_max = EVENT_ROW_MEMORY_BYTES;
    std::iter::from_fn(move || {
        loop {
            let mut bytes = 0;
            let fits = rest.iter().take_while(|event| {
                bytes += event.weight_bytes();
                bytes <= memory_bytes_max
            });
            let count = fits.count().max(1).min(rest.len());
            let (row, after) = rest.split_at(count);
            let key = Key::Events(row.first()?.revision, u32::try_from(count).ok()?);
            let value = compressor.encode_with_crc(&key, &row);
            if value.len() > EVENT_ROW_BYTES && count > 1 {
                // These events compress poorly: try fewer.
                memory_bytes_max /= 2;
                continue;
            }
            rest = after;
            return Some((key.bytes(), value));
        }
    })
}

/// Packs consecutive completed requests into rows.
fn request_rows(
    mut requests: impl Iterator<Item = CompletedRequest>,
) -> impl Iterator<Item = (Vec<u8>, Vec<u8>)> {
    std::iter::from_fn(move || {
        let row: Vec<CompletedRequest> = requests.by_ref().take(REQUESTS_PER_ROW).collect();
        let key = Key::Requests(row.first()?.index);
        Some((key.bytes(), rows::encode_with_crc(&key, &row)))
    })
}
