//! Replaces a file by renaming a temporary one, so that a reader finds the old content or the new one.

use std::{
    fs::{self, File},
    io::{self, ErrorKind, Write},
    os::unix::fs::OpenOptionsExt,
    path::{Path, PathBuf},
};

/// The syncs of a replacement, which decide what a power cut can leave.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Durability {
    /// No sync. The file may be old, new or empty.
    Volatile,
    /// The content is synced before the rename. The file may be old or new.
    Content,
    /// The directory is synced too. The file is new.
    Full,
}

/// A failed step of a replacement.
#[derive(Debug)]
pub struct ReplaceError {
    /// The temporary file, the final one or their directory.
    pub path: PathBuf,
    /// The step's own error.
    pub source: io::Error,
}

impl ReplaceError {
    fn at(path: &Path) -> impl FnOnce(io::Error) -> ReplaceError {
        move |source| ReplaceError { path: path.to_owned(), source }
    }
}

impl From<ReplaceError> for io::Error {
    fn from(error: ReplaceError) -> io::Error {
        error.source
    }
}

/// Options for creating or replacing one file atomically.
#[derive(Debug)]
#[must_use]
pub struct Replacement {
    path: PathBuf,
    temporary: PathBuf,
    mode: u32,
    durability: Durability,
}

impl Replacement {
    /// Uses a temporary file with the extension `tmp`. Only one writer may work at a time; it removes what a crash
    /// has left.
    pub fn new(path: &Path, durability: Durability) -> Replacement {
        Replacement {
            path: path.to_owned(),
            temporary: path.with_extension("tmp"),
            mode: 0o666,
            durability,
        }
    }

    /// Names the temporary file, which must be in the same directory.
    pub fn temporary(self, temporary: PathBuf) -> Replacement {
        Replacement { temporary, ..self }
    }

    /// Gives the temporary file a random name, so that several writers can work at once.
    pub fn concurrent(self) -> Replacement {
        let name = format!(".tmp{}-{:x}", std::process::id(), fastrand::u64(..));
        Replacement { temporary: self.path.with_file_name(name), ..self }
    }

    /// Sets the mode with which the file is created, instead of 0666. The umask applies.
    pub fn mode(self, mode: u32) -> Replacement {
        Replacement { mode, ..self }
    }

    /// Replaces the file with this content.
    ///
    /// # Errors
    /// As [`Replacement::write_with`].
    pub fn write(self, content: &[u8]) -> io::Result<()> {
        Ok(self.write_with(|file| file.write_all(content))?)
    }

    /// Replaces the file with a new inode. `fill` writes it, and may set its owner and mode.
    ///
    /// # Errors
    /// If a step fails. The old file stays, unless only the directory's sync has failed.
    pub fn write_with(
        self,
        fill: impl FnOnce(&mut File) -> io::Result<()>,
    ) -> Result<(), ReplaceError> {
        let mut file = self.create().map_err(ReplaceError::at(&self.temporary))?;

        let filled = fill(&mut file).map_err(ReplaceError::at(&self.temporary));
        if let Err(error) = filled.and_then(|()| self.rename(file)) {
            let _ = fs::remove_file(&self.temporary);
            return Err(error);
        }

        self.sync_directory()
    }

    fn create(&self) -> io::Result<File> {
        let mut options = File::options();
        options.write(true).create_new(true).mode(self.mode);

        match options.open(&self.temporary) {
            // A file that a crash has left would pass on its mode and its creation time.
            Err(error) if error.kind() == ErrorKind::AlreadyExists => {
                fs::remove_file(&self.temporary)?;
                options.open(&self.temporary)
            }
            opened => opened,
        }
    }

    fn rename(&self, file: File) -> Result<(), ReplaceError> {
        // Sync first, or the name could reach the disk before the content.
        if self.durability != Durability::Volatile {
            file.sync_all().map_err(ReplaceError::at(&self.temporary))?;
        }
        drop(file);

        fs::rename(&self.temporary, &self.path).map_err(ReplaceError::at(&self.path))
    }

    fn sync_directory(&self) -> Result<(), ReplaceError> {
        if self.durability != Durability::Full {
            return Ok(());
        }

        // The parent of a bare name is empty.
        let parent = self.path.parent().filter(|parent| !parent.as_os_str().is_empty());
        let parent = parent.unwrap_or(Path::new("."));
        File::open(parent).and_then(|opened| opened.sync_all()).map_err(ReplaceError::at(parent))
    }
}

#[cfg(test)]
mod tests {
    use std::os::unix::fs::MetadataExt;

    use super::*;

    #[test]
    fn leftover_of_a_crash_passes_nothing_on() {
        let directory = tempfile::tempdir().unwrap();
        let path = directory.path().join("key");
        fs::write(path.with_extension("tmp"), "a longer text").unwrap();

        Replacement::new(&path, Durability::Full).mode(0o600).write(b"new").unwrap();

        assert_eq!(fs::read(&path).unwrap(), b"new");
        assert_eq!(path.metadata().unwrap().mode() & 0o777, 0o600);
        assert_eq!(directory.path().read_dir().unwrap().count(), 1);
    }

    #[test]
    fn failure_leaves_only_the_old_file() {
        let directory = tempfile::tempdir().unwrap();
        let path = directory.path().join("record");
        fs::write(&path, "old").unwrap();

        let replaced = Replacement::new(&path, Durability::Full).write_with(|file| {
            file.write_all(b"half")?;
            Err(ErrorKind::StorageFull.into())
        });

        assert_eq!(replaced.unwrap_err().source.kind(), ErrorKind::StorageFull);
        assert_eq!(fs::read(&path).unwrap(), b"old");
        assert_eq!(directory.path().read_dir().unwrap().count(), 1);
    }

    #[test]
    fn last_concurrent_writer_wins() {
        let directory = tempfile::tempdir().unwrap();
        let path = directory.path().join("cache");
        let writer = || Replacement::new(&path, Durability::Volatile).concurrent();

        let replaced = writer().write_with(|file| {
            writer().write(b"quicker")?;
            file.write_all(b"slow")
        });

        replaced.unwrap();
        assert_eq!(fs::read(&path).unwrap(), b"slow");
    }
}
