//! Writes blobs into packs, and the packs into the index.

use std::{
    collections::{HashMap, HashSet},
    mem::take,
    sync::atomic::{AtomicU64, Ordering::Relaxed},
    time::{Duration, Instant},
};

use bytes::Bytes;
use parking_lot::Mutex;
use rustic_core::{FileType, Id, jiff::Timestamp, repofile::BlobType};
use serde::Serialize;
use serde_json::json;

use super::{
    hash,
    index::{BlobKey, Index},
    lock::Mode,
    path,
    presence::Presence,
};
use crate::failure::{OrTransient, Result, transient};

/// The size at which a pack is written. It is restic's default.
pub(super) const PACK_SIZE: usize = 16 << 20;
/// rustic counts the blobs of a pack in 16 bits.
const PACK_BLOBS: usize = 10_000;
/// The packs in one index file. A job that is repeated after a crash uploads again only those that were not indexed.
const INDEX_PACKS: usize = 64;
/// The longest time between two index files. On a slow link, 64 packs take hours.
const INDEX_INTERVAL: Duration = Duration::from_secs(300);
/// With less free space above the reserve, a job writes one pack at a time, and measures before each.
const AMPLE_BYTES: u64 = 512 << 20;

#[derive(Serialize)]
struct PackedBlob {
    id: Id,
    #[serde(rename = "type")]
    blob_type: BlobType,
    offset: usize,
    length: u32,
    #[serde(skip_serializing_if = "Option::is_none")]
    uncompressed_length: Option<u32>,
}

#[derive(Default)]
struct OpenPack {
    content: Vec<u8>,
    blobs: Vec<PackedBlob>,
}

#[derive(Serialize)]
struct WrittenPack {
    id: Id,
    blobs: Vec<PackedBlob>,
    /// rustic's extension of the format.
    time: String,
}

/// Adds blobs to a repository. Several threads can use it; the one that fills a pack uploads it.
///
/// After a failure, blobs that other calls have accepted may be lost. The job must then end.
pub struct Packer<'a> {
    pub index: Index<'a>,
    presence: Presence<'a>,
    /// The sizes of the packs on which the job's blobs depend.
    needed: Mutex<HashMap<Id, u64>>,
    scarce_space: Mutex<()>,
    indexed_at: Mutex<Instant>,
    added: Mutex<HashSet<BlobKey>>,
    data: Mutex<OpenPack>,
    trees: Mutex<OpenPack>,
    unindexed: Mutex<Vec<WrittenPack>>,
    added_bytes: AtomicU64,
}

impl<'a> Packer<'a> {
    pub fn new(index: Index<'a>) -> Packer<'a> {
        Packer {
            presence: Presence::new(index.repository, index.packs.len()),
            needed: Mutex::default(),
            scarce_space: Mutex::default(),
            indexed_at: Mutex::new(Instant::now()),
            index,
            added: Mutex::default(),
            data: Mutex::default(),
            trees: Mutex::default(),
            unindexed: Mutex::default(),
            added_bytes: AtomicU64::new(0),
        }
    }

    /// Whether the store had this blob before the job, in an intact pack that no prune will delete.
    pub fn is_stored(&self, key: BlobKey) -> Result<bool> {
        for pack in self.index.copies(key).map(|blob| &self.index.packs[blob.pack]) {
            if !pack.is_marked && !pack.is_damaged && self.presence.has(pack.id, pack.size)? {
                self.needed.lock().insert(pack.id, pack.size);
                return Ok(true);
            }
        }
        Ok(false)
    }

    /// Adds a blob unless the store has it, and returns its id.
    pub fn add(&self, blob_type: BlobType, content: &[u8]) -> Result<Id> {
        let id = hash(content);
        if self.is_stored((blob_type, id))? || !self.added.lock().insert((blob_type, id)) {
            return Ok(id);
        }
        let (sealed, is_compressed) = self.index.repository.codec.seal_blob(content)?;
        let length = stored_length(&sealed)?;
        let uncompressed_length = is_compressed.then(|| stored_length(content)).transpose()?;
        let pack = match blob_type {
            BlobType::Data => &self.data,
            BlobType::Tree => &self.trees,
        };
        let mut pack = pack.lock();
        let offset = pack.content.len();
        pack.blobs.push(PackedBlob { id, blob_type, offset, length, uncompressed_length });
        pack.content.extend_from_slice(&sealed);
        if pack.content.len() >= PACK_SIZE || pack.blobs.len() >= PACK_BLOBS {
            let full = take(&mut *pack);
            drop(pack);
            self.write_pack(full)?;
        }
        Ok(id)
    }

    /// Makes all blobs durable and indexed. Returns the bytes by which the store has grown.
    pub fn finish(self) -> Result<u64> {
        for pack in [&self.data, &self.trees] {
            let pack = take(&mut *pack.lock());
            if !pack.blobs.is_empty() {
                self.write_pack(pack)?;
            }
        }
        self.confirm()?;
        self.write_index(1)?;
        self.index.repository.require_unlocked(Mode::Shared)?;
        Ok(self.added_bytes.into_inner())
    }

    /// Fails if a prune may have removed a needed pack. An append-only store has no lock, and an admin can remove one.
    fn confirm(&self) -> Result<()> {
        let repository = self.index.repository;
        repository.require_unlocked(Mode::Shared)?;
        let presence = Presence::new(repository, self.index.packs.len());
        for (id, size) in self.needed.lock().iter() {
            if !presence.has(*id, *size)? {
                let path = path(FileType::Pack, id);
                return Err(transient(format!(
                    "the store's file {path} was removed during the job"
                )));
            }
        }
        Ok(())
    }

    /// Writes a pack unless it would use the reserve.
    fn upload(&self, id: &Id, content: &Bytes) -> Result<()> {
        let storage = &self.index.repository.storage;
        let usable =
            || storage.free_bytes().map(|free| free.saturating_sub(self.index.reserve(free)));
        let is_scarce = usable().is_some_and(|bytes| bytes < AMPLE_BYTES);
        let _alone = is_scarce.then(|| self.scarce_space.lock());
        if is_scarce && usable().is_some_and(|bytes| bytes < content.len() as u64) {
            return Err(storage.full("the rest of its space is reserved for prunes"));
        }
        storage.write(&path(FileType::Pack, id), content)
    }

    fn write_pack(&self, OpenPack { mut content, blobs }: OpenPack) -> Result<()> {
        let repository = self.index.repository;
        let header = repository.codec.encrypt(&header(&blobs))?;
        content.extend_from_slice(&header);
        content.extend_from_slice(&stored_length(&header)?.to_le_bytes());
        let (id, content) = (hash(&content), Bytes::from(content));
        self.upload(&id, &content)?;
        let size = content.len() as u64;
        self.added_bytes.fetch_add(size, Relaxed);
        repository.packed_bytes.lock().iter_mut().for_each(|bytes| *bytes += size);
        self.needed.lock().insert(id, size);
        self.unindexed.lock().push(WrittenPack { id, blobs, time: Timestamp::now().to_string() });
        let is_due = self.indexed_at.lock().elapsed() > INDEX_INTERVAL;
        self.write_index(if is_due { 1 } else { INDEX_PACKS })
    }

    fn write_index(&self, least_packs: usize) -> Result<()> {
        let mut unindexed = self.unindexed.lock();
        let blobs: usize = unindexed.iter().map(|pack| pack.blobs.len()).sum();
        if unindexed.len() >= least_packs || blobs >= PACK_BLOBS {
            let file = json!({ "packs": take(&mut *unindexed) });
            drop(unindexed);
            *self.indexed_at.lock() = Instant::now();
            let size = self.index.repository.write_json(FileType::Index, &file)?;
            self.added_bytes.fetch_add(size, Relaxed);
        }
        Ok(())
    }
}

fn header(blobs: &[PackedBlob]) -> Vec<u8> {
    let mut header = Vec::new();
    for blob in blobs {
        let is_tree = u8::from(blob.blob_type == BlobType::Tree);
        header.push(is_tree | (u8::from(blob.uncompressed_length.is_some()) << 1));
        header.extend(blob.length.to_le_bytes());
        header.extend(blob.uncompressed_length.into_iter().flat_map(u32::to_le_bytes));
        header.extend(raw(&blob.id));
    }
    header
}

/// `Id` gives its bytes only as text.
fn raw(id: &Id) -> Vec<u8> {
    hex::decode(id.to_hex().as_str()).unwrap_or_default()
}

fn stored_length(bytes: &[u8]) -> Result<u32> {
    u32::try_from(bytes.len()).or_cannot("store a blob of 4 GiB")
}
