//! Copies disk files in the background.
//!
//! A copy that is no longer polled is cancelled. A new attempt starts from scratch.

use std::{
    fs::{File, OpenOptions},
    os::unix::fs::FileExt,
    path::Path,
    process::{Command, Stdio},
    sync::{
        Arc, Mutex,
        atomic::{AtomicBool, AtomicU64, Ordering},
    },
    time::{Duration, Instant},
};

use domain::{
    Fence,
    disk::{Layer, Whose},
    operation::Progress,
};
use drivers::{DriverError, ErrorKind};
use rustix::{
    fs::{SeekFrom, seek},
    io::Errno,
};
use tokio::sync::watch;

use crate::{
    disk::{
        arrange::sync,
        commit::end_with_us,
        layer::{self, Disk},
        mark, qcow2,
    },
    host::{Inner, lock},
    libvirt::error::io,
};

/// A copy is cancelled if it is not polled for this long.
const FORGOTTEN: Duration = Duration::from_secs(120);
/// Bytes per read and write.
const CHUNK: usize = 4 << 20;

/// The owner of the disks, and the number of the copy.
pub(crate) type Key = (Whose, u64);

/// The guest's state when a copy started. If it differs later, the guest may have written more.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) struct Found {
    pub(crate) runs: bool,
    pub(crate) starts: u32,
}

/// A disk to copy.
#[derive(Clone, Debug)]
pub(crate) struct Part {
    pub(crate) from: Disk,
    pub(crate) to: Disk,
    /// The layer that a running guest writes. QEMU mirrors it.
    pub(crate) written: Option<Layer>,
}

type End = Option<Result<(), DriverError>>;

/// A running or finished copy.
#[derive(Debug)]
pub(crate) struct Copying {
    pub(crate) found: Found,
    /// Whether QEMU has been asked to mirror the top layers.
    pub(crate) is_mirrored: AtomicBool,
    total_bytes: AtomicU64,
    copied_bytes: AtomicU64,
    asked: Mutex<Instant>,
    is_called_off: AtomicBool,
    end: watch::Sender<End>,
}

impl Copying {
    pub(crate) fn new(found: Found) -> Arc<Copying> {
        Arc::new(Copying {
            found,
            is_mirrored: AtomicBool::new(false),
            total_bytes: AtomicU64::new(0),
            copied_bytes: AtomicU64::new(0),
            asked: Mutex::new(Instant::now()),
            is_called_off: AtomicBool::new(false),
            end: watch::Sender::new(None),
        })
    }

    /// Returns the progress, and counts as a poll. At least 1 byte remains until the copy has ended.
    pub(crate) fn progress(&self) -> Progress {
        *lock(&self.asked) = Instant::now();
        let total_bytes = self.total_bytes.load(Ordering::Relaxed);
        let copied_bytes = self.copied_bytes.load(Ordering::Relaxed);
        let least_bytes = u64::from(self.end.borrow().is_none());
        let remaining_bytes = total_bytes.saturating_sub(copied_bytes).max(least_bytes);
        Progress { total_bytes, remaining_bytes, ..Progress::default() }
    }

    pub(crate) fn ended(&self) -> End {
        self.end.borrow().clone()
    }

    pub(crate) fn end(&self, with: Result<(), DriverError>) {
        self.end.send_replace(Some(with));
    }

    /// Waits for the copy to end. Returns false on timeout.
    pub(crate) async fn ends_within(&self, patience: Duration) -> bool {
        let mut end = self.end.subscribe();
        tokio::time::timeout(patience, end.wait_for(Option::is_some)).await.is_ok()
    }

    /// Requests cancellation. Returns whether the copy has already ended.
    pub(crate) fn call_off(&self) -> bool {
        self.is_called_off.store(true, Ordering::SeqCst);
        self.end.borrow().is_some()
    }

    fn go_on(&self) -> Result<(), DriverError> {
        let is_forgotten = lock(&self.asked).elapsed() > FORGOTTEN;
        if is_forgotten || self.is_called_off.load(Ordering::SeqCst) {
            let message = "the disk copy was cancelled";
            return Err(DriverError::new(ErrorKind::Conflict, message));
        }
        Ok(())
    }
}

impl Inner {
    /// Copies the layers that no guest writes. Backing paths are relative, so the chain stays valid in the new
    /// directory.
    pub(crate) fn copy_layers(
        &self,
        parts: &[Part],
        fence: Fence,
        copying: &Copying,
    ) -> Result<(), DriverError> {
        let mut files = Vec::new();
        for Part { from, to, written } in parts {
            mark::set(to, fence)?;
            // Files from an earlier attempt may be incomplete.
            remove_layers(to)?;
            for layer in from.stack()?.layers().filter(|layer| Some(*layer) != *written) {
                let (from, to) = (from.file(layer), to.file(layer));
                let size_bytes = from.metadata().map_err(io("the disk"))?.len();
                copying.total_bytes.fetch_add(size_bytes, Ordering::Relaxed);
                files.push((from, to));
            }
        }
        for (from, to) in files {
            let opened = File::open(&from).map_err(io("the disk"))?;
            // Flatten a layer that is backed by an image, which is not available at the destination.
            match qcow2::backing(&opened).map_err(io("the disk"))? {
                Some(image) if image.is_absolute() => convert(&from, &to, copying)?,
                Some(_) | None => copy_file(&from, &to, copying)?,
            }
            self.own_if_pooled(&to)?;
        }
        parts.iter().try_for_each(|part| sync(part.to.first.parent().unwrap_or(&part.to.first)))
    }
}

fn remove_layers(disk: &Disk) -> Result<(), DriverError> {
    let directory = disk.first.parent().unwrap_or(&disk.first);
    for file in std::fs::read_dir(directory).map_err(io("the files of an earlier copy"))? {
        let path = file.map_err(io("the files of an earlier copy"))?.path();
        if layer::of(&path).0 == disk.first {
            std::fs::remove_file(path).map_err(io("the files of an earlier copy"))?;
        }
    }
    Ok(())
}

/// Flattens a layer and its backing chain into one file.
fn convert(from: &Path, to: &Path, copying: &Copying) -> Result<(), DriverError> {
    const LOOK: Duration = Duration::from_millis(50);
    let failed = |why: String| DriverError::new(ErrorKind::Transient, format!("qemu-img: {why}"));
    let mut convert = Command::new("qemu-img");
    convert.args(["convert", "-q", "-f", "qcow2", "-O", "qcow2"]).arg(from).arg(to);
    convert.stdin(Stdio::null()).stdout(Stdio::null()).stderr(Stdio::piped());
    let mut child = end_with_us(&mut convert).spawn().map_err(io("qemu-img"))?;
    while child.try_wait().map_err(io("qemu-img"))?.is_none() {
        if let Err(called_off) = copying.go_on() {
            child.kill().and_then(|()| child.wait()).map_err(io("qemu-img"))?;
            return Err(called_off);
        }
        std::thread::sleep(LOOK);
    }
    let output = child.wait_with_output().map_err(io("qemu-img"))?;
    if !output.status.success() {
        return Err(failed(String::from_utf8_lossy(&output.stderr).trim().to_owned()));
    }
    let size_bytes = from.metadata().map_err(io("the disk"))?.len();
    copying.copied_bytes.fetch_add(size_bytes, Ordering::Relaxed);
    sync(to)
}

/// Copies a file, preserving holes.
fn copy_file(from: &Path, to: &Path, copying: &Copying) -> Result<(), DriverError> {
    let source = File::open(from).map_err(io("the disk"))?;
    let copy = OpenOptions::new().write(true).create_new(true).open(to);
    let copy = copy.map_err(io("the copy of a disk"))?;
    let size_bytes = source.metadata().map_err(io("the disk"))?.len();
    copy.set_len(size_bytes).map_err(io("the copy of a disk"))?;
    let mut chunk = vec![0; CHUNK];
    let mut at = 0;
    while at < size_bytes {
        // A file system without support for holes reports data everywhere.
        let data = match seek(&source, SeekFrom::Data(at)) {
            Err(Errno::NXIO) => size_bytes,
            data => data.map_err(|error| io("the disk")(error.into()))?.min(size_bytes),
        };
        let hole = match seek(&source, SeekFrom::Hole(data)) {
            Err(Errno::NXIO) => size_bytes,
            hole => hole.map_err(|error| io("the disk")(error.into()))?.min(size_bytes),
        };
        copying.copied_bytes.fetch_add(data - at, Ordering::Relaxed);
        at = data;
        while at < hole {
            copying.go_on()?;
            let most = usize::try_from(hole - at).unwrap_or(CHUNK).min(CHUNK);
            source.read_exact_at(&mut chunk[..most], at).map_err(io("the disk"))?;
            copy.write_all_at(&chunk[..most], at).map_err(io("the copy of a disk"))?;
            at += most as u64;
            copying.copied_bytes.fetch_add(most as u64, Ordering::Relaxed);
        }
    }
    copy.sync_all().map_err(io("the copy of a disk"))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_copy_has_the_same_content_and_the_same_holes() {
        let directory = tempfile::tempdir().unwrap();
        let (from, to) = (directory.path().join("a"), directory.path().join("b"));
        let file = File::create(&from).unwrap();
        file.set_len(64 << 20).unwrap();
        for at in [0, 9 << 20, (64 << 20) - 3] {
            file.write_all_at(b"abc", at).unwrap();
        }
        let copying = Copying::new(Found::default());
        copying.total_bytes.store(64 << 20, Ordering::Relaxed);
        copy_file(&from, &to, &copying).unwrap();
        assert!(std::fs::read(&from).unwrap() == std::fs::read(&to).unwrap());
        assert_eq!(copying.progress().remaining_bytes, 1, "it has not ended");
        copying.end(Ok(()));
        assert_eq!(copying.progress().remaining_bytes, 0);
        let blocks =
            |path| std::os::unix::fs::MetadataExt::blocks(&std::fs::metadata(path).unwrap());
        assert!(blocks(&to) <= blocks(&from), "{} of {}", blocks(&to), blocks(&from));

        // A cancelled copy fails.
        assert!(copying.call_off());
        let refused = copy_file(&from, &directory.path().join("c"), &copying).unwrap_err();
        assert_eq!(refused.kind, ErrorKind::Conflict);
    }
}
