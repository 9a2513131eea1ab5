//! A store in a directory. `rustic_backend` has one too, but it does not sync directories, and creates missing ones.
//!
//! Calls on a hung mount cannot time out. The node kills the silent job.

use std::{
    fs::{self, DirBuilder, File},
    io::{self, ErrorKind, Read, Seek, SeekFrom},
    ops::Range,
    os::unix::fs::DirBuilderExt,
    path::{Path, PathBuf},
};

use bytes::Bytes;
use plumbing::{Durability, Replacement};

use super::{Attempt, Entry, Fault, Files, join, temporary_name};

pub(super) struct Directory(pub(super) PathBuf);

impl From<io::Error> for Fault {
    fn from(error: io::Error) -> Fault {
        if error.kind() == ErrorKind::NotFound {
            Fault::NotFound
        } else if matches!(error.kind(), ErrorKind::PermissionDenied | ErrorKind::NotADirectory) {
            Fault::Refused(error.to_string())
        } else if matches!(error.kind(), ErrorKind::StorageFull | ErrorKind::QuotaExceeded) {
            Fault::Full(error.to_string())
        } else {
            Fault::Unavailable(error.to_string())
        }
    }
}

impl Files for Directory {
    fn list(&self, directory: &str) -> Attempt<Vec<Entry>> {
        let mut entries = Vec::new();
        for entry in fs::read_dir(self.0.join(directory))? {
            let entry = entry?;
            let metadata = match fs::metadata(entry.path()) {
                Err(error) if error.kind() == ErrorKind::NotFound => continue,
                metadata => metadata?,
            };
            let size = (!metadata.is_dir()).then_some(metadata.len());
            entries.push(Entry { path: join(directory, entry.file_name().display()), size });
        }
        Ok(entries)
    }

    fn size(&self, path: &str) -> Attempt<u64> {
        Ok(fs::metadata(self.0.join(path))?.len())
    }

    fn read(&self, path: &str, range: Option<Range<u64>>) -> Attempt<Bytes> {
        let path = self.0.join(path);
        let Some(range) = range else { return Ok(fs::read(path)?.into()) };
        let length = range.end - range.start;
        let mut file = File::open(path)?;
        file.seek(SeekFrom::Start(range.start))?;
        let mut content = Vec::with_capacity(length.try_into().unwrap_or_default());
        file.take(length).read_to_end(&mut content)?;
        Ok(content.into())
    }

    fn write(&self, path: &str, content: &Bytes) -> Attempt<()> {
        let temporary = self.0.join(temporary_name(path));
        let path = self.0.join(path);
        Replacement::new(&path, Durability::Content)
            .temporary(temporary)
            .mode(0o600)
            .write(content)?;

        // The directory may be new, and the thread that created it may not have synced its parent yet.
        let mut directories = path.ancestors().skip(1).take_while(|it| it.starts_with(&self.0));
        Ok(directories.try_for_each(sync_directory)?)
    }

    fn remove(&self, path: &str) -> Attempt<()> {
        let path = self.0.join(path);
        fs::remove_file(&path)?;
        // After a crash, an index must not come back without the packs that were deleted after it.
        Ok(sync_directory(path.parent().unwrap_or(&self.0))?)
    }

    fn create_directory(&self, path: &str) -> Attempt<()> {
        let directory = self.0.join(path);
        let missing = directory.ancestors().take_while(|it| !it.exists()).count();
        match DirBuilder::new().recursive(path.is_empty()).mode(0o700).create(&directory) {
            Err(error) if error.kind() == ErrorKind::AlreadyExists => {}
            created => created?,
        }
        Ok(directory.ancestors().skip(1).take(missing).try_for_each(sync_directory)?)
    }

    fn free_bytes(&self) -> Option<u64> {
        let statistics = rustix::fs::statvfs(&self.0).ok()?;
        Some(statistics.f_bavail.saturating_mul(statistics.f_frsize))
    }
}

fn sync_directory(directory: &Path) -> io::Result<()> {
    match File::open(directory)?.sync_all() {
        // Some network file systems sync directories by themselves, and refuse the call.
        Err(error) if matches!(error.kind(), ErrorKind::InvalidInput | ErrorKind::Unsupported) => {
            Ok(())
        }
        synced => synced,
    }
}
