//! Reads ranges of a backup's disks. File systems read the same few blobs again and again, so the last ones are kept.

use std::{
    collections::VecDeque,
    sync::{Arc, OnceLock},
};

use backup_job::Failure;
use parking_lot::Mutex;
use rustic_core::{Id, repofile::BlobType};

use crate::{
    disk::SEGMENT,
    failure::{Result, damaged},
    node,
    repository::{index::Index, tree::Node},
    task::restore::ZERO_SEGMENT,
};

const CACHED_BLOBS: usize = 64;

/// A blob that one thread fetches while others wait for it.
type Slot = Arc<OnceLock<Result<Vec<u8>>>>;

pub struct Blobs {
    pub index: Index<'static>,
    /// The most recently used one comes last.
    cache: Mutex<VecDeque<(Id, Slot)>>,
    /// The first read that has failed.
    failure: OnceLock<Failure>,
}

impl Blobs {
    pub fn new(index: Index<'static>) -> Blobs {
        Blobs { index, cache: Mutex::default(), failure: OnceLock::new() }
    }

    /// Fails if any read has failed.
    pub fn check(&self) -> Result<()> {
        self.failure.get().cloned().map_or(Ok(()), Err)
    }

    /// Fills a buffer of zeros from the disk that has these segments.
    pub fn read(&self, segments: &[Node], offset: u64, buffer: &mut [u8]) -> Result<()> {
        let start = usize::try_from(offset).map_err(damaged)?;
        let read = self.copy(segments, start, buffer);
        read.inspect_err(|failure| _ = self.failure.set(failure.clone()))
    }

    fn copy(&self, segments: &[Node], start: usize, buffer: &mut [u8]) -> Result<()> {
        let end = start + buffer.len();
        let numbered =
            segments.iter().enumerate().take(end.div_ceil(SEGMENT)).skip(start / SEGMENT);

        for (number, segment) in numbered.filter(|(_, it)| *it.content() != [*ZERO_SEGMENT]) {
            let mut blob_start = number * SEGMENT;
            for id in segment.content() {
                let blob_end = blob_start + self.index.length((BlobType::Data, *id))?;
                let (from, to) = (blob_start.max(start), blob_end.min(end));

                if from < to {
                    let slot = self.slot(*id);
                    let blob = slot.get_or_init(|| self.index.read((BlobType::Data, *id)));
                    let part = blob
                        .as_ref()
                        .map_err(Failure::clone)?
                        .get(from - blob_start..to - blob_start);
                    let part =
                        part.ok_or_else(|| damaged("a blob is shorter than its index says"))?;
                    buffer[from - start..to - start].copy_from_slice(part);
                }
                blob_start = blob_end;
            }
        }
        node::note_activity();
        Ok(())
    }

    fn slot(&self, id: Id) -> Slot {
        let mut cache = self.cache.lock();
        let cached =
            cache.iter().position(|(other, _)| *other == id).and_then(|at| cache.remove(at));
        let slot = cached.map_or_else(Slot::default, |(_, slot)| slot);

        if cache.len() == CACHED_BLOBS {
            cache.pop_front();
        }
        cache.push_back((id, slot.clone()));
        slot
    }
}
