//! Local copies of index and snapshot files, encrypted as in the store. Such a file is named by its hash, and so never
//! changes. Every error is a miss.

use std::{
    collections::HashMap,
    fs::{self, DirBuilder},
    os::unix::fs::DirBuilderExt,
    path::PathBuf,
};

use bytes::Bytes;
use rustic_core::{FileType, Id};

use super::{hash, path};

/// The directory for one repository.
pub(super) struct Cache(pub(super) PathBuf);

impl Cache {
    /// `size` is the file's in the store, which may have truncated it.
    pub(super) fn get(&self, file_type: FileType, id: &Id, size: u64) -> Option<Bytes> {
        let content = fs::read(self.0.join(path(file_type, id))).ok()?;
        (content.len() as u64 == size && hash(&content) == *id).then(|| content.into())
    }

    pub(super) fn put(&self, file_type: FileType, id: &Id, content: &[u8]) {
        let _ = fs::write(self.0.join(path(file_type, id)), content);
    }

    /// Prepares the directory for a type, and removes the files that the store no longer has.
    pub(super) fn retain(&self, file_type: FileType, listed: &HashMap<Id, u64>) {
        let directory = self.0.join(file_type.dirname());
        let _ = DirBuilder::new().recursive(true).mode(0o700).create(&directory);
        for entry in fs::read_dir(directory).into_iter().flatten().flatten() {
            let id = entry.file_name().to_string_lossy().parse::<Id>();
            if !id.is_ok_and(|id| listed.contains_key(&id)) {
                let _ = fs::remove_file(entry.path());
            }
        }
    }
}
