//! This node's image files, named by their SHA-256. Its hosts boot from them, and peers fetch them.

mod downloads;

pub(crate) use downloads::Fetch;

use std::{
    collections::{BTreeMap, BTreeSet, HashMap},
    io::Read,
    os::unix::fs::MetadataExt,
    path::{Path, PathBuf},
    sync::{
        Arc,
        atomic::{AtomicU64, Ordering},
    },
    time::Duration,
};

use domain::{
    State,
    id::Digest,
    image::{File, Image, content},
    setting::Key,
};
use drivers::{DriverError, ErrorKind};
use parking_lot::Mutex;
use raft_store::Store;
use sha2::Digest as _;
use tokio::io::AsyncWriteExt;

use crate::disk;

/// How long a file is kept that no image uses. Its image may be about to be created.
const UNUSED_AFTER: Duration = Duration::from_secs(3_600);
/// Extension of an incomplete file.
const PARTIAL_EXTENSION: &str = "tmp";

/// The image files on one node.
pub struct ImageFiles {
    directory: PathBuf,
    downloads: Mutex<HashMap<Digest, downloads::Download>>,
    /// Disk space reserved for the unwritten parts of all incoming files.
    reserved_bytes: Arc<AtomicU64>,
}

impl ImageFiles {
    /// Opens the directory, and removes incomplete files from the last run.
    ///
    /// # Errors
    /// If the directory cannot be created or read.
    pub fn open(directory: &Path) -> std::io::Result<ImageFiles> {
        std::fs::create_dir_all(directory)?;
        for entry in std::fs::read_dir(directory)? {
            let path = entry?.path();
            if path.extension().is_some_and(|extension| extension == PARTIAL_EXTENSION) {
                std::fs::remove_file(path)?;
            }
        }
        let directory = directory.canonicalize()?;
        Ok(ImageFiles { directory, downloads: Mutex::default(), reserved_bytes: Arc::default() })
    }

    /// Returns a file's path if it exists, and touches it so that it is kept until its image is created.
    #[must_use]
    pub fn retain(&self, file: Digest) -> Option<PathBuf> {
        let path = self.path(file)?;
        touch(&path).ok().map(|()| path)
    }

    /// Returns a file's path if it exists.
    #[must_use]
    pub fn path(&self, file: Digest) -> Option<PathBuf> {
        Some(self.directory.join(file.to_string()))
            .filter(|path| raft_store::off_worker(|| path.exists()))
    }

    /// Returns the start of a file, as [`content::check`] needs it. `None` if it is missing or unreadable.
    #[must_use]
    pub fn head(&self, file: Digest) -> Option<Vec<u8>> {
        raft_store::off_worker(|| {
            let mut head = Vec::new();
            let file = std::fs::File::open(self.path(file)?).ok()?;
            file.take(content::HEAD_BYTES as u64).read_to_end(&mut head).ok().map(|_| head)
        })
    }

    /// Creates an empty marker file with this name. It expires like any file that no image uses.
    ///
    /// # Errors
    /// If it cannot be written.
    pub fn create_marker(&self, name: Digest) -> Result<(), DriverError> {
        let written =
            raft_store::off_worker(|| std::fs::File::create(self.directory.join(name.to_string())));
        written.map(drop).map_err(|error| io_error(&error))
    }

    /// Returns the size of an image's disk, MiB, if it is not recorded yet and the file is on this node.
    pub(crate) fn measure_disk_mib(&self, image: &Image) -> Option<u32> {
        let disk = image.disk().filter(|_| image.disk_mib == 0)?;
        // An invalid disk was uploaded before uploads were checked. Its VMs report the error.
        content::check(disk.kind, &self.head(disk.sha256)?, disk.size_bytes).ok()
    }

    /// Starts writing a file. `file` is its expected SHA-256, if known.
    ///
    /// # Errors
    /// [`ErrorKind::Capacity`] if the disk would be more than `full_percent` full.
    pub async fn receive(
        &self,
        full_percent: u64,
        file: Option<Digest>,
        size_bytes: u64,
    ) -> Result<IncomingFile, DriverError> {
        let percent_max = u8::try_from(full_percent).unwrap_or(100);
        let reserved_bytes =
            self.reserved_bytes.fetch_add(size_bytes, Ordering::SeqCst) + size_bytes;
        let remaining =
            Reservation { bytes: size_bytes, reserved_bytes: self.reserved_bytes.clone() };
        if !disk::has_free_space(&self.directory, reserved_bytes, percent_max) {
            let message = format!(
                "another {size_bytes} bytes would fill the node's disk beyond {percent_max} %; delete \
                 images or VMs, or enlarge the disk"
            );
            return Err(DriverError::new(ErrorKind::Capacity, message));
        }
        let name = format!("{}.{PARTIAL_EXTENSION}", uuid::Uuid::new_v4().simple());
        let partial = PartialFile(self.directory.join(name));
        let writer = tokio::fs::File::create(&partial.0).await.map_err(|error| io_error(&error))?;
        let directory = self.directory.clone();
        let (hasher, unsynced_bytes) = (Default::default(), 0);
        Ok(IncomingFile { file, remaining, directory, partial, writer, hasher, unsynced_bytes })
    }

    /// Returns the paths of an image's files; `None` if any is missing.
    pub(crate) fn paths(&self, image: &Image) -> Option<BTreeMap<Digest, PathBuf>> {
        let files = image.files.iter();
        files.map(|file| Some((file.sha256, self.path(file.sha256)?))).collect()
    }

    async fn fetch(
        &self,
        store: &Store,
        image: &Image,
        file: &File,
        done_bytes: &AtomicU64,
    ) -> Result<(), DriverError> {
        let view = store.view();
        let mut holders: Vec<_> =
            image.holders.iter().copied().filter(|holder| *holder != store.node()).collect();
        holders.retain(|holder| !view.state.is_node_asleep(*holder));
        // Spread the downloads over the holders.
        if !holders.is_empty() {
            let first = usize::try_from(store.node()).unwrap_or(0) % holders.len();
            holders.rotate_left(first);
        }
        holders.sort_by_key(|holder| view.state.is_far(*holder));
        let mut errors = Vec::new();
        for holder in holders {
            let full_percent = view.state.setting(Key::DiskFullPercent);
            let incoming = self.receive(full_percent, Some(file.sha256), file.size_bytes);
            let mut incoming = incoming.await?;
            let name = view.state.nodes.get(&holder).map_or("?", |node| node.name.as_str());
            match copy(store, holder, file, &mut incoming, done_bytes).await {
                Ok(()) => match incoming.finish().await {
                    Ok(_) => {
                        tracing::info!(image = %image.name, part = file.kind.as_str(), from = name, "copied an image file from another node");
                        return Ok(());
                    }
                    Err(error) => errors.push(format!("{name}: {}", error.message)),
                },
                Err(error) => errors.push(format!("{name}: {error}")),
            }
        }
        let message = match errors.as_slice() {
            [] => format!("no node holds the {} of image {}", file.kind.as_str(), image.name),
            errors => format!("image {} cannot be fetched: {}", image.name, errors.join("; ")),
        };
        Err(DriverError::new(ErrorKind::Transient, message))
    }

    /// Returns the files that no image has used for an hour. A file's modification time records when it was last known
    /// to be in use.
    pub(crate) fn unused(&self, state: &State) -> std::io::Result<Vec<PathBuf>> {
        let files = state.images.values().flat_map(|image| &image.files);
        let needed: BTreeSet<String> = files.map(|file| file.sha256.to_string()).collect();
        let mut unused = Vec::new();
        for entry in std::fs::read_dir(&self.directory)? {
            let entry = entry?;
            let name = entry.file_name().to_string_lossy().into_owned();
            if Digest::from_hex(&name).is_none() {
                continue;
            }
            let metadata = entry.metadata()?;
            let age = metadata.modified()?.elapsed().unwrap_or_default();
            // Drivers hard-link the file beside each disk that it backs, also for VMs unknown to the cluster.
            if needed.contains(&name) || metadata.nlink() > 1 {
                if age > UNUSED_AFTER / 4 {
                    touch(&entry.path())?;
                }
            } else if age > UNUSED_AFTER {
                unused.push(entry.path());
            }
        }
        Ok(unused)
    }
}

fn touch(path: &Path) -> std::io::Result<()> {
    raft_store::off_worker(|| std::fs::File::open(path)?.set_modified(std::time::SystemTime::now()))
}

async fn copy(
    store: &Store,
    holder: domain::id::NodeId,
    file: &File,
    incoming: &mut IncomingFile,
    done_bytes: &AtomicU64,
) -> Result<(), String> {
    let fetch = store.fetch(holder, file.sha256).await?;
    let mut fetch = fetch.ok_or("it has no copy")?;
    while let Some(chunk) = fetch.next().await? {
        incoming.write(&chunk).await.map_err(|error| error.message)?;
        done_bytes.store(file.size_bytes - incoming.remaining(), Ordering::Relaxed);
    }
    Ok(())
}

/// A file being written. It is deleted if this is dropped before [`IncomingFile::finish`].
pub struct IncomingFile {
    /// The expected SHA-256; `None` if it is not known in advance.
    file: Option<Digest>,
    remaining: Reservation,
    directory: PathBuf,
    partial: PartialFile,
    writer: tokio::fs::File,
    hasher: sha2::Sha256,
    /// Bytes written since the last sync.
    unsynced_bytes: u64,
}

/// The bytes of a file that are still to come. Disk space is reserved for them.
struct Reservation {
    bytes: u64,
    reserved_bytes: Arc<AtomicU64>,
}

impl Reservation {
    fn take(&mut self, bytes: u64) -> Option<()> {
        self.bytes = self.bytes.checked_sub(bytes)?;
        self.reserved_bytes.fetch_sub(bytes, Ordering::SeqCst);
        Some(())
    }
}

impl Drop for Reservation {
    fn drop(&mut self) {
        self.reserved_bytes.fetch_sub(self.bytes, Ordering::SeqCst);
    }
}

struct PartialFile(PathBuf);

impl Drop for PartialFile {
    fn drop(&mut self) {
        let _ = raft_store::off_worker(|| std::fs::remove_file(&self.0));
    }
}

impl IncomingFile {
    /// Bytes that are still to come.
    #[must_use]
    pub const fn remaining(&self) -> u64 {
        self.remaining.bytes
    }

    /// Appends a chunk.
    ///
    /// # Errors
    /// [`ErrorKind::Permanent`] if the file gets longer than announced.
    pub async fn write(&mut self, chunk: &[u8]) -> Result<(), DriverError> {
        // Sync as data arrives, so that the final sync does not take minutes.
        const SYNC_BYTES: u64 = 64 << 20;
        let count = chunk.len() as u64;
        self.remaining.take(count).ok_or_else(|| invalid_file("is longer than announced"))?;
        self.hasher.update(chunk);
        self.writer.write_all(chunk).await.map_err(|error| io_error(&error))?;
        self.unsynced_bytes += count;
        if self.unsynced_bytes > SYNC_BYTES {
            self.unsynced_bytes = 0;
            self.writer.sync_data().await.map_err(|error| io_error(&error))?;
        }
        Ok(())
    }

    /// Verifies and syncs the file, and renames it to its SHA-256, which is returned.
    ///
    /// # Errors
    /// [`ErrorKind::Permanent`] if its size or hash is not as announced.
    pub async fn finish(mut self) -> Result<Digest, DriverError> {
        if self.remaining.bytes > 0 {
            return Err(invalid_file(&format!("ends {} bytes too early", self.remaining.bytes)));
        }
        let found = Digest::from_bytes(self.hasher.finalize().into());
        if let Some(file) = self.file.filter(|file| *file != found) {
            return Err(invalid_file(&format!("has the SHA-256 {found}, not {file}")));
        }
        // Keep an existing copy: disks are hard-linked to it, so replacing it would use the space twice.
        let path = self.directory.join(found.to_string());
        if touch(&path).is_ok() {
            return Ok(found);
        }
        self.writer.flush().await.map_err(|error| io_error(&error))?;
        self.writer.sync_all().await.map_err(|error| io_error(&error))?;
        tokio::fs::rename(&self.partial.0, &path).await.map_err(|error| io_error(&error))?;
        let directory =
            tokio::fs::File::open(&self.directory).await.map_err(|error| io_error(&error))?;
        directory.sync_all().await.map_err(|error| io_error(&error))?;
        Ok(found)
    }
}

fn invalid_file(what: &str) -> DriverError {
    DriverError::new(ErrorKind::Permanent, format!("the file {what}"))
}

fn io_error(error: &std::io::Error) -> DriverError {
    DriverError::new(ErrorKind::Transient, format!("cannot access the node's image files: {error}"))
}
