//! Finds out whether packs exist, with a number of requests that follows the job's size rather than the store's.

use std::collections::HashMap;

use parking_lot::Mutex;
use rustic_core::{FileType, Id};

use super::{Repository, path};
use crate::failure::Result;

/// The files in one response of an S3 listing.
const PAGE: usize = 1000;

/// Asks for single packs until that has cost as many requests as a listing, and then lists them all.
pub(super) struct Presence<'a> {
    repository: &'a Repository,
    pages: usize,
    known: Mutex<Known>,
}

#[derive(Default)]
struct Known {
    /// 0 for a pack that is missing.
    sizes: HashMap<Id, u64>,
    is_listed: bool,
}

impl<'a> Presence<'a> {
    /// `packs`: the number of packs in the store.
    pub(super) fn new(repository: &'a Repository, packs: usize) -> Presence<'a> {
        Presence { repository, pages: packs / PAGE, known: Mutex::default() }
    }

    /// Whether the store has the pack in its full size.
    pub(super) fn has(&self, id: Id, size: u64) -> Result<bool> {
        let mut known = self.known.lock();
        if !known.is_listed && !known.sizes.contains_key(&id) {
            if known.sizes.len() < self.pages {
                let found = self.repository.storage.size(&path(FileType::Pack, &id))?;
                known.sizes.insert(id, found.unwrap_or(0));
            } else {
                *known = Known { sizes: self.repository.list(FileType::Pack)?, is_listed: true };
            }
        }
        Ok(known.sizes.get(&id) == Some(&size))
    }
}
