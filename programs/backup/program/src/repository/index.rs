//! The index, which locates blobs in packs, and the reading of blobs.

use std::{
    collections::{HashMap, HashSet},
    num::NonZeroU32,
    ops::Range,
};

use rustic_core::{
    FileType, Id,
    repofile::{BlobType, IndexFile},
};

use super::{Repository, codec::OVERHEAD, hash, packer::PACK_SIZE, path};
use crate::failure::{Result, catch_damage, damaged, transient};

/// The type and id of a blob.
pub type BlobKey = (BlobType, Id);

pub struct Pack {
    pub id: Id,
    pub size: u64,
    /// Whether a prune has marked the pack for deletion. It can be read, but new backups must not use it.
    pub is_marked: bool,
    /// Whether an earlier check found damage in it. New backups must not use it either.
    pub is_damaged: bool,
}

/// One copy of a blob.
pub struct Blob {
    pub key: BlobKey,
    /// The position in [`Index::packs`].
    pub pack: usize,
    offset: u32,
    length: u32,
    uncompressed_length: Option<NonZeroU32>,
}

impl Blob {
    fn range(&self) -> Range<u64> {
        self.offset.into()..u64::from(self.offset) + u64::from(self.length)
    }
}

pub struct Index<'a> {
    pub repository: &'a Repository,
    pub packs: Vec<Pack>,
    /// Sorted by key.
    pub blobs: Vec<Blob>,
    /// The paths of the damaged index files. The index lacks their blobs.
    pub damaged_files: Vec<String>,
    /// The size of the index files.
    pub bytes: u64,
}

impl<'a> Index<'a> {
    /// Load the snapshots first: a snapshot is written after the index of its blobs.
    pub fn load(repository: &'a Repository) -> Result<Index<'a>> {
        let loaded = repository.load::<IndexFile>(FileType::Index)?;
        if loaded.has_changed {
            return Err(transient("the store's index changed while it was read; try again"));
        }
        let (mut packs, mut blobs) = (Vec::new(), Vec::new());
        for (_, file) in loaded.files {
            for (listed, is_marked) in [(file.packs, false), (file.packs_to_delete, true)] {
                for pack in listed {
                    blobs.extend(pack.blobs.iter().map(|blob| Blob {
                        key: (blob.tpe, *blob.id),
                        pack: packs.len(),
                        offset: blob.location.offset,
                        length: blob.location.length,
                        uncompressed_length: blob.location.uncompressed_length,
                    }));
                    let (id, size) = (*pack.id, pack.pack_size().into());
                    let is_damaged = repository.damaged_files.contains(&path(FileType::Pack, &id));
                    packs.push(Pack { id, size, is_marked, is_damaged });
                }
            }
        }
        blobs.sort_unstable_by_key(|blob| (blob.key, packs[blob.pack].is_marked));
        let index =
            Index { repository, packs, blobs, damaged_files: loaded.damaged, bytes: loaded.bytes };
        *repository.packed_bytes.lock() = Some(index.packed_bytes());
        Ok(index)
    }

    pub fn packed_bytes(&self) -> u64 {
        self.packs.iter().map(|pack| pack.size).sum()
    }

    /// The free space that backups leave for a prune, which writes a new index and a pack before it removes any.
    pub fn reserve(&self, free_bytes: u64) -> u64 {
        2 * self.bytes + ((self.packed_bytes() + free_bytes) / 20).min(2 * PACK_SIZE as u64)
    }

    /// Returns the packs, by position, that the store lacks or has with another size.
    pub fn lost_packs(&self) -> Result<HashSet<usize>> {
        let sizes: HashMap<Id, u64> = self.repository.list(FileType::Pack)?;
        let packs = self.packs.iter().enumerate();
        Ok(packs
            .filter(|(_, pack)| sizes.get(&pack.id) != Some(&pack.size))
            .map(|it| it.0)
            .collect())
    }

    pub fn copies(&self, key: BlobKey) -> impl Iterator<Item = &Blob> {
        let first = self.blobs.partition_point(|blob| blob.key < key);
        self.blobs[first..].iter().take_while(move |blob| blob.key == key)
    }

    /// Returns the length of a blob's content.
    pub fn length(&self, key: BlobKey) -> Result<usize> {
        let blob = self.copies(key).next().ok_or_else(|| damaged(missing(key)))?;
        let uncompressed = blob.uncompressed_length.map(|length| length.get() as usize);
        Ok(uncompressed.unwrap_or((blob.length as usize).saturating_sub(OVERHEAD)))
    }

    /// Reads and verifies a blob. If one copy is damaged, it tries the next.
    pub fn read(&self, key: BlobKey) -> Result<Vec<u8>> {
        let mut problem = None;
        for blob in self.copies(key) {
            match catch_damage(self.read_copy(blob))? {
                Ok(content) => return Ok(content),
                Err(message) => problem = Some(message),
            }
        }
        Err(damaged(problem.unwrap_or_else(|| missing(key))))
    }

    fn read_copy(&self, blob: &Blob) -> Result<Vec<u8>> {
        let path = path(FileType::Pack, &self.packs[blob.pack].id);
        let sealed = (self.repository.storage.read(&path, Some(blob.range()))?)
            .ok_or_else(|| damaged(format!("the store's file {path} is missing")))?;
        self.open(blob, &sealed)
            .ok_or_else(|| damaged(format!("the store's file {path} is damaged")))
    }

    fn open(&self, blob: &Blob, sealed: &[u8]) -> Option<Vec<u8>> {
        self.repository.codec.open_blob(sealed, blob.uncompressed_length, &blob.key.1)
    }

    /// Reads a whole pack. Returns its damaged blobs, or `None` if it is intact. A damaged header gives an empty list.
    pub fn verify(&self, pack: &Pack, blobs: &[&Blob]) -> Result<Option<Vec<BlobKey>>> {
        let read =
            self.repository.storage.read(&path(FileType::Pack, &pack.id), Some(0..pack.size));
        let content = catch_damage(read)?.ok().flatten().unwrap_or_default();
        let is_intact = |blob: &Blob| {
            let sealed =
                content.get(blob.offset as usize..).and_then(|it| it.get(..blob.length as usize));
            sealed.and_then(|sealed| self.open(blob, sealed)).is_some()
        };
        let lost: Vec<_> = blobs.iter().filter(|blob| !is_intact(blob)).map(|it| it.key).collect();
        Ok((!lost.is_empty() || hash(&content) != pack.id).then_some(lost))
    }
}

fn missing((blob_type, id): BlobKey) -> String {
    let blob_type = blob_type.to_string().to_lowercase();
    format!("the store's index lacks {blob_type} blob {id}; `restic rebuild-index` may find it")
}
