//! A restic repository. See <https://restic.readthedocs.io/en/stable/100_references.html> for the format.
//!
//! `rustic_core` creates repositories, opens their keys and prunes them. The modules here write and read the backups,
//! because its archiver must read and hash every file that no parent has, and so every zero of a sparse disk.

mod codec;
pub mod index;
pub mod packer;
mod rustic;
pub mod snapshot;
pub mod tree;

use std::{collections::HashMap, path::Path, sync::Arc};

use backup_job::{FailureKind, StoreAccess};
use bytes::Bytes;
use rustic_core::{ALL_FILE_TYPES, FileType, Id};
use serde::{Serialize, de::DeserializeOwned};

pub use self::codec::hash;
use self::{codec::Codec, rustic::Rustic};
use crate::{
    failure::{OrTransient, Result, catch_damage, damaged, failure, permanent},
    parallel::{self, REQUEST_THREADS},
    storage::{CONFIG, PACKS, Storage},
};

/// restic's directories. It keeps its locks in the last one.
const DIRECTORIES: [&str; 5] = ["keys", "snapshots", "index", PACKS, "locks"];

/// An open repository.
pub struct Repository {
    pub storage: Arc<Storage>,
    /// The id in its configuration, in hexadecimal.
    pub id: String,
    codec: Codec,
    rustic: Rustic,
}

/// All files of one type.
pub struct Loaded<T> {
    pub files: Vec<(Id, T)>,
    /// A message for each file that cannot be decoded.
    pub problems: Vec<String>,
    /// Whether another process deleted a listed file before it was read.
    pub has_changed: bool,
}

impl Repository {
    pub fn open(access: &StoreAccess, work_directory: &Path, bandwidth_mib_s: u32) -> Result<Self> {
        Self::unlock(Storage::new(access, work_directory, bandwidth_mib_s)?, access)
    }

    /// Creates a repository only if the store has never had one. Otherwise its mount is missing.
    pub fn open_or_create(access: &StoreAccess, work_directory: &Path) -> Result<Self> {
        let storage = Storage::new(access, work_directory, 0)?;
        if access.repository.is_some() || storage.exists(CONFIG)? {
            return Self::unlock(storage, access);
        }
        prepare_directory(&storage)?;
        let storage = Arc::new(storage);
        Self::new(storage.clone(), Rustic::create(storage, &access.secret.password)?)
    }

    fn unlock(storage: Storage, access: &StoreAccess) -> Result<Self> {
        let refuse = |storage: &Storage, content| {
            let message = format!(
                "store {} has {content}: check the address, and that its file system is mounted",
                storage.location
            );
            Err(failure(FailureKind::NoRepository, message))
        };
        if !storage.exists(CONFIG)? {
            return refuse(&storage, "no repository");
        }
        let storage = Arc::new(storage);
        let opened = Self::new(storage.clone(), Rustic::open(storage, &access.secret.password)?)?;
        if access.repository.as_ref().is_some_and(|id| *id != opened.id) {
            return refuse(&opened.storage, "another repository than before");
        }
        Ok(opened)
    }

    fn new(storage: Arc<Storage>, rustic: Rustic) -> Result<Self> {
        Ok(Repository { storage, id: rustic.id(), codec: rustic.codec()?, rustic })
    }

    /// Returns the sizes of the files of one type.
    pub fn list(&self, file_type: FileType) -> Result<HashMap<Id, u64>> {
        list(&self.storage, file_type)
    }

    pub fn used_bytes(&self) -> Result<u64> {
        let mut bytes = 0;
        for file_type in ALL_FILE_TYPES {
            let files = self.storage.list(file_type.dirname())?;
            bytes += files.iter().filter_map(|file| file.size).sum::<u64>();
        }
        Ok(bytes)
    }

    /// Frees unused packs, and the files of interrupted writes.
    pub fn prune(&self) -> Result<()> {
        self.storage.require_deletable()?;
        // These come first, since repacking needs room.
        for file_type in ALL_FILE_TYPES {
            for file in self.storage.list(file_type.dirname())? {
                if file.is_temporary() {
                    self.storage.remove(&file.path)?;
                }
            }
        }
        self.rustic.prune()
    }

    fn load<T: DeserializeOwned + Send>(&self, file_type: FileType) -> Result<Loaded<T>> {
        let ids: Vec<Id> = self.list(file_type)?.into_keys().collect();
        let read = |id: &Id| {
            let path = path(file_type, id);
            let Some(sealed) = self.storage.read(&path, None)? else { return Ok(None) };
            let decoded = self.codec.open_file(&sealed).map(|json| serde_json::from_slice(&json));
            match decoded {
                Some(Ok(file)) => Ok(Some(file)),
                _ => Err(damaged(format!("the store's file {path} is damaged"))),
            }
        };
        let results = parallel::map(REQUEST_THREADS, &ids, |id| catch_damage(read(id)))?;
        let mut loaded = Loaded { files: Vec::new(), problems: Vec::new(), has_changed: false };
        for (id, result) in ids.into_iter().zip(results) {
            match result {
                Ok(Some(file)) => loaded.files.push((id, file)),
                Ok(None) => loaded.has_changed = true,
                Err(problem) => loaded.problems.push(problem),
            }
        }
        Ok(loaded)
    }

    /// Writes an index or a snapshot, and returns its size.
    fn write_json(&self, file_type: FileType, file: &impl Serialize) -> Result<u64> {
        let json = serde_json::to_vec(file).or_cannot("encode JSON")?;
        let sealed = Bytes::from(self.codec.seal_file(&json)?);
        self.storage.write(&path(file_type, &hash(&sealed)), &sealed)?;
        Ok(sealed.len() as u64)
    }
}

/// Returns the path of a file in the store.
pub fn path(file_type: FileType, id: &Id) -> String {
    let name = id.to_hex();
    match file_type {
        FileType::Config => CONFIG.into(),
        FileType::Pack => format!("{PACKS}/{}/{}", &name[..2], name.as_str()),
        FileType::Index | FileType::Key | FileType::Snapshot => {
            format!("{}/{}", file_type.dirname(), name.as_str())
        }
    }
}

fn list(storage: &Storage, file_type: FileType) -> Result<HashMap<Id, u64>> {
    let files = storage.list(file_type.dirname())?;
    Ok(files.iter().filter_map(|file| Some((file.name().parse().ok()?, file.size?))).collect())
}

/// Creates restic's directories at an address that is empty, or has only the remains of an interrupted creation.
fn prepare_directory(storage: &Storage) -> Result<()> {
    let mut keys = Vec::new();
    for entry in storage.entries("")? {
        let is_unused = match entry.name() {
            "keys" => {
                keys = storage.entries("keys")?;
                keys.iter().all(|key| key.is_temporary() || key.name().parse::<Id>().is_ok())
            }
            name if DIRECTORIES.contains(&name) => storage.entries(name)?.is_empty(),
            name => name == "lost+found" || (name.starts_with(CONFIG) && entry.is_temporary()),
        };
        if !is_unused {
            return Err(permanent(format!(
                "store {} has no repository, but is not empty (it has {}): choose an empty directory",
                storage.location, entry.path
            )));
        }
    }
    // Such a key has the same password, but would not open the new repository.
    for key in keys {
        storage.remove(&key.path)?;
    }
    storage.create_directory("")?;
    DIRECTORIES.iter().try_for_each(|name| storage.create_directory(name))
}
