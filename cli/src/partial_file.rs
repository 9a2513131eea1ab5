//! A download's file. It is written under a temporary name, and renamed once it is complete.

use std::{
    fs::{File, Metadata, Permissions},
    os::unix::fs::{MetadataExt, PermissionsExt},
    path::{Path, PathBuf},
};

use anyhow::{Context, Result, ensure};
use tempfile::NamedTempFile;

/// The beginning of the names of unfinished downloads.
pub(crate) const PREFIX: &str = ".novacron-";

pub(crate) struct PartialFile {
    target: PathBuf,
    /// The file that it replaces.
    old: Option<Metadata>,
    file: NamedTempFile,
}

/// The directory that has this path.
pub(crate) fn directory_of(path: &Path) -> &Path {
    path.parent().filter(|parent| !parent.as_os_str().is_empty()).unwrap_or(Path::new("."))
}

impl PartialFile {
    /// A guest's permissions are not trusted, and its file may be a secret, so a new file is private.
    pub(crate) fn create(target: PathBuf) -> Result<PartialFile> {
        let old = std::fs::symlink_metadata(&target).ok();
        let is_replaceable = old.as_ref().is_none_or(Metadata::is_file);
        ensure!(is_replaceable, "{} is not a regular file; name another target", target.display());

        let file = tempfile::Builder::new().prefix(PREFIX).tempfile_in(directory_of(&target));
        let file = file.with_context(|| format!("cannot write {}", target.display()))?;
        Ok(PartialFile { target, old, file })
    }

    pub(crate) fn as_file(&self) -> &File {
        self.file.as_file()
    }

    /// Gives the file its name, with the permissions of the one that it replaces.
    pub(crate) fn commit(self) -> Result<()> {
        let PartialFile { target, old, file } = self;
        let unwritable = || format!("cannot write {}", target.display());

        if let Some(old) = old {
            file.as_file().set_permissions(Permissions::from_mode(old.mode() & 0o777))?;
            // Only root may give a file away.
            let _ = std::os::unix::fs::fchown(file.as_file(), Some(old.uid()), Some(old.gid()));
        }

        file.as_file().sync_all().with_context(unwritable)?;
        file.persist(&target).with_context(unwritable)?;
        Ok(())
    }
}
