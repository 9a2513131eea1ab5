//! Errors of the data directory.

use std::path::PathBuf;

/// The data directory is unusable. The node stops: it never repairs silently or serves suspect data. Exit code 3, or 1
/// if a restart may help.
#[derive(Debug, thiserror::Error)]
pub enum DataDirError {
    /// A file is corrupt.
    #[error(
        "{} is damaged at byte {offset}: {what}; this node must not serve. If the other nodes are \
         healthy, run `novacron node reset` here and join again; otherwise restore a backup",
        file.display()
    )]
    Damaged {
        /// The file.
        file: PathBuf,
        /// Offset of the damage, bytes.
        offset: u64,
        /// A description of the problem.
        what: String,
    },
    /// A file is intact, but a newer release wrote it.
    #[error("{}: {what}", file.display())]
    NewerFormat {
        /// The file.
        file: PathBuf,
        /// The evidence and the remedy.
        what: String,
    },
    /// The directory's files contradict each other, or data is missing.
    #[error(
        "{}: {what}; this node must not serve. If the other nodes are healthy, run `novacron node \
         reset` here and join again; otherwise restore a backup",
        directory.display()
    )]
    Inconsistent {
        /// The directory.
        directory: PathBuf,
        /// A description of the problem.
        what: String,
    },
    /// Another process uses the directory.
    #[error("{} is in use by another process", directory.display())]
    InUse {
        /// The directory.
        directory: PathBuf,
    },
    /// An I/O operation failed.
    #[error("{}: {source}", path.display())]
    Io {
        /// The file or directory.
        path: PathBuf,
        /// The operating system's error.
        source: std::io::Error,
    },
}

impl DataDirError {
    pub(crate) fn io(path: &std::path::Path) -> impl FnOnce(std::io::Error) -> DataDirError {
        let path = path.to_owned();
        move |source| DataDirError::Io { path, source }
    }

    pub(crate) fn lost_data(directory: &std::path::Path) -> DataDirError {
        let what = "it was replaced by an older copy, or the disk lost synced data: other nodes know \
                    that this node acknowledged data that it no longer has";
        DataDirError::Inconsistent { directory: directory.to_owned(), what: what.to_owned() }
    }
}
