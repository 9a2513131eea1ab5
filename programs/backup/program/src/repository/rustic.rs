//! The work that `rustic_core` does: creating a repository, opening its key, and pruning.

use std::{ops::Range, sync::Arc};

use backup_job::{Failure, FailureKind};
use bytes::Bytes;
use parking_lot::Mutex;
use rustic_core::{
    BytesList, ConfigOptions, Credentials, ErrorKind, FileType, Id, KeyOptions, LimitOption,
    OpenStatus, PruneOptions, ReadBackend, Repository, RepositoryBackends, RepositoryOptions,
    RusticError, RusticResult, WriteBackend,
};

use super::{codec::Codec, hash, list, packer::PACK_SIZE, path};
use crate::{
    failure::{Result, damaged, failure},
    node,
    storage::{CONFIG, Storage},
};

pub struct Rustic {
    repository: Repository<OpenStatus>,
    backend: Arc<Backend>,
}

/// A pass of a prune.
#[derive(Clone, Copy)]
pub enum Pass {
    /// Marks unused packs, and deletes those that were marked 23 hours ago. It writes only an index.
    Mark,
    /// Also rewrites partly used packs, up to a tenth of the store.
    Repack,
    /// Rewrites at most so many bytes, and deletes unused packs at once.
    Free { repack_bytes: u64 },
}

impl Rustic {
    pub(super) fn open(storage: Arc<Storage>, password: &str) -> Result<Rustic> {
        Self::new(storage, |closed| closed.open(&Credentials::password(password)))
    }

    pub(super) fn create(storage: Arc<Storage>, password: &str) -> Result<Rustic> {
        // With the default size, which grows with the repository, pruning would repack the packs of every backup.
        let mut config = ConfigOptions::default();
        config.set_datapack_size = PACK_SIZE.to_string().parse().ok();
        config.set_datapack_growfactor = Some(0);
        let credentials = Credentials::password(password);
        Self::new(storage, |closed| closed.init(&credentials, &KeyOptions::default(), &config))
    }

    fn new(
        storage: Arc<Storage>,
        open: impl FnOnce(Repository<()>) -> RusticResult<Repository<OpenStatus>>,
    ) -> Result<Rustic> {
        let backend = Arc::new(Backend { storage, failure: Mutex::new(None) });
        let options = RepositoryOptions::default().no_cache(true);
        let repository = Repository::new(&options, &RepositoryBackends::new(backend.clone(), None))
            .and_then(open)
            .map_err(|error| backend.explain(&error))?;
        Ok(Rustic { repository, backend })
    }

    pub(super) fn id(&self) -> String {
        self.repository.config().id.to_hex().to_string()
    }

    pub(super) fn codec(&self) -> Result<Codec> {
        let compression =
            self.repository.config().zstd().map_err(|it| self.backend.explain(&it))?;
        Codec::new(&self.repository.key(), compression)
    }

    /// Runs one pass of a prune. Returns whether it has repacked anything.
    pub fn prune(&self, pass: Pass) -> Result<bool> {
        let mut options = PruneOptions::default();
        match pass {
            Pass::Mark => options.max_repack = LimitOption::Percentage(0),
            Pass::Repack => {}
            Pass::Free { repack_bytes } => {
                let limit = repack_bytes.to_string().parse();
                options.max_repack = limit.unwrap_or(LimitOption::Percentage(0));
                (options.instant_delete, options.no_resize) = (true, true);
            }
        }
        let pruned = self.repository.prune_plan(&options).and_then(|plan| {
            let repacks = !plan.repack_packs().is_empty();
            self.repository.prune(&options, plan).map(|()| repacks)
        });
        pruned.map_err(|error| self.backend.explain(&error))
    }
}

struct Backend {
    storage: Arc<Storage>,
    /// The storage's first failure. rustic's errors would lose its kind.
    failure: Mutex<Option<Failure>>,
}

impl Backend {
    fn record<T>(&self, result: Result<T>) -> RusticResult<T> {
        result.map_err(|failure| {
            self.failure.lock().get_or_insert(failure);
            RusticError::new(ErrorKind::Backend, "the storage failed")
        })
    }

    fn explain(&self, error: &RusticError) -> Failure {
        let location = &self.storage.location;
        if let Some(failure) = self.failure.lock().take() {
            failure
        } else if error.is_incorrect_password() {
            let message = format!("the password does not open store {location}");
            failure(FailureKind::WrongPassword, message)
        } else {
            let log = error.display_log();
            let reason = log.trim_start_matches("Error: ").split(" (kind:").next().unwrap_or(&log);
            damaged(format!("store {location} is damaged; `restic check` has details: {reason}"))
        }
    }

    fn read(&self, file_type: FileType, id: &Id, range: Option<Range<u64>>) -> Result<Bytes> {
        let path = path(file_type, id);
        let content = (self.storage.read(&path, range)?)
            .ok_or_else(|| damaged(format!("the store's file {path} is missing")))?;
        // A damaged key would pass for a wrong password.
        if file_type == FileType::Key && hash(&content) != *id {
            return Err(damaged(format!("the store's file {path} is damaged")));
        }
        if !matches!(file_type, FileType::Key | FileType::Config) {
            node::advance(content.len() as u64);
        }
        Ok(content)
    }
}

impl ReadBackend for Backend {
    fn location(&self) -> String {
        self.storage.location.to_string()
    }

    fn list_with_size(&self, file_type: FileType) -> RusticResult<Vec<(Id, u32)>> {
        if file_type == FileType::Config {
            let exists = self.record(self.storage.exists(CONFIG))?;
            return Ok(exists.then_some((Id::default(), 0)).into_iter().collect());
        }
        let files = self.record(list(&self.storage, file_type))?;
        Ok(files.into_iter().map(|(id, size)| (id, size.try_into().unwrap_or(u32::MAX))).collect())
    }

    fn read_full(&self, file_type: FileType, id: &Id) -> RusticResult<Bytes> {
        self.record(self.read(file_type, id, None))
    }

    fn read_partial(
        &self,
        file_type: FileType,
        id: &Id,
        _cacheable: bool,
        offset: u32,
        length: u32,
    ) -> RusticResult<Bytes> {
        let start = u64::from(offset);
        self.record(self.read(file_type, id, Some(start..start + u64::from(length))))
    }

    fn warmup_path(&self, file_type: FileType, id: &Id) -> String {
        path(file_type, id)
    }
}

impl WriteBackend for Backend {
    fn write_bytes(
        &self,
        file_type: FileType,
        id: &Id,
        _cacheable: bool,
        content: BytesList,
    ) -> RusticResult<()> {
        self.record(self.storage.write(&path(file_type, id), &content.slice().concat().into()))
    }

    fn remove(&self, file_type: FileType, id: &Id, _cacheable: bool) -> RusticResult<()> {
        self.record(self.storage.remove(&path(file_type, id)))
    }
}
