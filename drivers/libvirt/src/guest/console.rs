//! A guest's serial console.
//!
//! libvirt's virtlogd rotates the log after 2 MiB and keeps three old files, of which `console.log.0` is the newest.
//! They are read as one log. Offsets count from the guest's first output, even after that has been deleted.

use std::{
    fs::{File, Metadata},
    os::unix::fs::{FileExt, MetadataExt},
    path::{Path, PathBuf},
    time::UNIX_EPOCH,
};

use async_trait::async_trait;
use domain::{id::VmId, instance::ObservedState};
use drivers::{Console, DriverError, ErrorKind};
use parking_lot::Mutex;
use plumbing::{Durability, Replacement};
use serde::{Deserialize, Serialize};

use crate::{
    guest::xml,
    host::{CallContext, LibvirtHost},
    libvirt::error::io,
};

/// Most rotated files to read. virtlogd can be configured to keep more than three.
const ROTATED_MAX: usize = 64;

impl CallContext {
    pub(crate) fn read_console_log(
        &self,
        id: VmId,
        offset: u64,
        bytes_max: usize,
    ) -> Result<(Vec<u8>, u64), DriverError> {
        read(&xml::console_log(&self.files().directory(id)), offset, bytes_max)
            .map_err(io("the console's log"))
    }

    pub(crate) fn console_socket(&self, id: VmId) -> Result<PathBuf, DriverError> {
        self.check_running(id)?;
        Ok(xml::console_socket(&self.files().directory(id)))
    }

    /// Fails unless the guest is running or paused.
    pub(crate) fn check_running(&self, id: VmId) -> Result<(), DriverError> {
        let record = self.records.read(id)?.unwrap_or_default();
        match self.observe_read_only(id, &record)? {
            ObservedState::Running | ObservedState::Paused => Ok(()),
            ObservedState::Absent
            | ObservedState::Ready
            | ObservedState::Stopped(_)
            | ObservedState::Incoming
            | ObservedState::Arrived => {
                Err(DriverError::new(ErrorKind::Conflict, "the guest is not running"))
            }
        }
    }
}

#[async_trait]
impl Console for LibvirtHost {
    async fn console_socket(&self, vm: VmId) -> Result<PathBuf, DriverError> {
        self.run_read_only(move |ctx| ctx.console_socket(vm)).await
    }
}

/// Identifies a file across renames. Includes the creation time, because inode numbers are reused.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
struct FileId {
    inode: u64,
    born_ns: Option<u128>,
}

impl FileId {
    fn of(file: &Metadata) -> FileId {
        let created =
            file.created().ok().and_then(|created| created.duration_since(UNIX_EPOCH).ok());
        FileId { inode: file.ino(), born_ns: created.map(|created| created.as_nanos()) }
    }
}

/// One file of a log.
struct LogFile {
    file: File,
    identity: FileId,
    length: u64,
}

/// The log offsets at which the newest file began and ended at the last read. Saved to disk, so that offsets stay
/// stable when old files are deleted.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
struct Offsets {
    newest: FileId,
    begins: u64,
    ends: u64,
}

/// Reads up to `bytes_max` bytes from `offset`. Returns them and the next offset.
fn read(log: &Path, offset: u64, bytes_max: usize) -> std::io::Result<(Vec<u8>, u64)> {
    // Serialise reads, so that older offsets never overwrite newer ones.
    static READ_LOCK: Mutex<()> = Mutex::new(());
    let _reading = READ_LOCK.lock();
    let log_files = log_files(log)?;
    let Some(newest) = log_files.last() else { return Ok((Vec::new(), 0)) };
    let first = first_offset(log, &log_files);
    let end = first + log_files.iter().map(|log_file| log_file.length).sum::<u64>();
    save_offsets(log, Offsets { newest: newest.identity, begins: end - newest.length, ends: end });
    // An offset past the end belongs to another log: the guest has migrated here since.
    let mut next = if offset > end { first } else { offset.max(first) };
    let (mut bytes, mut begins) = (Vec::new(), first);
    for log_file in log_files {
        let ends = begins + log_file.length;
        if next < ends {
            let remaining = bytes_max - bytes.len();
            let wanted = usize::try_from(ends - next).unwrap_or(usize::MAX).min(remaining);
            let mut read = vec![0; wanted];
            let count = log_file.file.read_at(&mut read, next - begins)?;
            bytes.extend_from_slice(&read[..count]);
            next += count as u64;
            if count < wanted || wanted == remaining {
                break;
            }
        }
        begins = ends;
    }
    Ok((bytes, next))
}

/// A log's files, the oldest first.
fn log_files(log: &Path) -> std::io::Result<Vec<LogFile>> {
    let mut log_files: Vec<LogFile> = Vec::new();
    let old = (0..ROTATED_MAX).map(|number| {
        let mut name = log.as_os_str().to_owned();
        name.push(format!(".{number}"));
        PathBuf::from(name)
    });
    // Newest first, so that a file that is rotated meanwhile is seen twice and none is missed.
    for path in std::iter::once(log.to_owned()).chain(old) {
        let file = match File::open(path) {
            Ok(file) => file,
            // Only the newest file can be missing briefly, during a rotation.
            Err(error) if error.kind() == std::io::ErrorKind::NotFound && log_files.is_empty() => {
                continue;
            }
            Err(error) if error.kind() == std::io::ErrorKind::NotFound => break,
            Err(error) => return Err(error),
        };
        let metadata = file.metadata()?;
        let (identity, length) = (FileId::of(&metadata), metadata.len());
        if log_files.iter().all(|log_file| log_file.identity != identity) {
            log_files.push(LogFile { file, identity, length });
        }
    }
    log_files.reverse();
    Ok(log_files)
}

/// The offset at which the oldest file begins.
fn first_offset(log: &Path, log_files: &[LogFile]) -> u64 {
    let saved = std::fs::read(offsets_file(log)).ok();
    let Some(saved) = saved.and_then(|text| serde_json::from_slice::<Offsets>(&text).ok()) else {
        return 0;
    };
    match log_files.iter().position(|log_file| log_file.identity == saved.newest) {
        Some(at) => saved
            .begins
            .saturating_sub(log_files[..at].iter().map(|log_file| log_file.length).sum::<u64>()),
        // All files from the last read have been deleted.
        None => saved.ends,
    }
}

fn offsets_file(log: &Path) -> PathBuf {
    log.with_extension("place")
}

fn save_offsets(log: &Path, offsets: Offsets) {
    let path = offsets_file(log);
    let text = serde_json::to_vec(&offsets).unwrap_or_default();
    if std::fs::read(&path).is_ok_and(|saved| saved == text) {
        return;
    }
    let written = Replacement::new(&path, Durability::Volatile).write(&text);
    if let Err(error) = written {
        tracing::debug!(path = %path.display(), %error, "cannot save the console log's offsets");
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// A log as virtlogd keeps it, with two old files.
    struct Log(PathBuf);

    impl Log {
        fn write(&self, text: &str) {
            use std::io::Write;
            let mut log = File::options().create(true).append(true).open(&self.0).unwrap();
            log.write_all(text.as_bytes()).unwrap();
        }

        fn rotate(&self) {
            let old = |number| self.0.with_extension(format!("log.{number}"));
            let _ = std::fs::rename(old(0), old(1));
            std::fs::rename(&self.0, old(0)).unwrap();
        }

        fn read(&self, offset: u64) -> (String, u64) {
            let (bytes, next) = read(&self.0, offset, 1_000).unwrap();
            (String::from_utf8(bytes).unwrap(), next)
        }
    }

    #[test]
    fn rotated_files_are_read_as_one_log() {
        let directory = tempfile::tempdir().unwrap();
        let log = Log(directory.path().join("console.log"));
        assert_eq!(log.read(0), (String::new(), 0));
        log.write("one");
        assert_eq!(log.read(0), ("one".to_owned(), 3));
        log.write("two");
        log.rotate();
        // The new file is not there yet.
        assert_eq!(log.read(3), ("two".to_owned(), 6));
        log.write("three");
        assert_eq!(log.read(6), ("three".to_owned(), 11));
        assert_eq!(log.read(0), ("onetwothree".to_owned(), 11));
        assert_eq!(read(&log.0, 2, 2).unwrap(), (b"et".to_vec(), 4));
        assert_eq!(read(&log.0, 2, 0).unwrap(), (Vec::new(), 2));

        // Deleted output is skipped, and the rest keeps its offsets.
        log.rotate();
        log.write("four");
        log.rotate();
        log.write("five");
        assert_eq!(log.read(11), ("fourfive".to_owned(), 19));
        assert_eq!(log.read(0), ("threefourfive".to_owned(), 19));
        assert_eq!(log.read(19), (String::new(), 19));

        // All known files are rotated away between two reads.
        for text in ["six", "seven", "eight", "nine"] {
            log.rotate();
            log.write(text);
        }
        assert_eq!(log.read(19), ("seveneightnine".to_owned(), 33));

        // The guest has migrated away and back.
        assert_eq!(log.read(1_000), ("seveneightnine".to_owned(), 33));
    }
}
