//! Downloads of image files from peers. Each runs in the background, once for all tasks that need the file.

use std::{
    collections::BTreeSet,
    sync::{
        Arc,
        atomic::{AtomicU64, Ordering},
    },
    time::Duration,
};

use domain::{
    envelope::Command,
    id::VmId,
    image::{File, Image, ImageCommand},
    instance::Awaited,
};
use drivers::{DriverError, ErrorKind};
use parking_lot::Mutex;
use raft_store::Store;
use tokio::{
    sync::watch,
    time::{Instant, timeout_at},
};

use super::ImageFiles;

/// The time from its start in which callers wait for a download. Afterwards they poll it.
const BRIEF: Duration = Duration::from_secs(2);
/// How long the error of a longer download is kept, so that each polling task sees it. Otherwise a download that always
/// fails at its end would look like endless progress.
const ERROR_KEPT: Duration = Duration::from_secs(6);

/// The state of an image whose download has not failed.
#[must_use]
pub(crate) enum Fetch {
    /// This node has all its files.
    Complete,
    /// A download is running.
    Waiting(Awaited),
}

/// A running download, or one that has just failed.
#[derive(Clone)]
pub(super) struct Download {
    begun: Instant,
    done_bytes: Arc<AtomicU64>,
    /// The VMs that have polled it while it ran, and have not got its error.
    waiters: Arc<Mutex<BTreeSet<Option<VmId>>>>,
    /// The channel closes when the file may be downloaded again.
    result: watch::Receiver<Option<Result<(), DriverError>>>,
}

impl Download {
    /// Returns whether the file has arrived. Only a VM that has waited gets the error, and only once, since each error
    /// uses up a retry.
    async fn poll(&mut self, vm: Option<VmId>) -> Result<bool, DriverError> {
        let brief_until = self.begun + BRIEF;
        if Instant::now() < brief_until || self.result.borrow().is_none() {
            self.waiters.lock().insert(vm);
        }

        let result = timeout_at(brief_until, self.finish()).await;
        match result {
            Ok(Ok(())) => Ok(true),
            Ok(Err(error)) if self.waiters.lock().remove(&vm) => Err(error),
            Ok(Err(_)) | Err(_) => Ok(false),
        }
    }

    async fn finish(&mut self) -> Result<(), DriverError> {
        let result = self.result.wait_for(Option::is_some).await;
        let result = result.ok().and_then(|result| result.clone());
        result.unwrap_or_else(|| {
            Err(DriverError::new(ErrorKind::Transient, "the copy was interrupted"))
        })
    }
}

impl ImageFiles {
    /// Starts or polls the downloads of an image's missing files. Reports this node as a holder once it has them all.
    /// `vm` is the VM that needs the image, if any.
    ///
    /// # Errors
    /// If no peer provides a file.
    pub(crate) async fn fetch_missing(
        self: &Arc<Self>,
        store: &Store,
        image: &Image,
        vm: Option<VmId>,
    ) -> Result<Fetch, DriverError> {
        let mut complete_bytes = 0;
        for file in &image.files {
            if let Some(mut download) = self.download(store, image, file)
                && !download.poll(vm).await?
            {
                return Ok(Fetch::Waiting(Awaited {
                    reason: format!("image {} is being copied to the host", image.name),
                    done_bytes: complete_bytes + download.done_bytes.load(Ordering::Relaxed),
                    total_bytes: image.files.iter().map(|file| file.size_bytes).sum(),
                }));
            }
            complete_bytes += file.size_bytes;
        }

        if !image.files.is_empty() && !image.holders.contains(&store.node()) {
            let held = Command::Image(ImageCommand::Held { image: image.id });
            if let Err(error) = store.propose_as_node(held).await {
                tracing::debug!(%error, image = %image.name, "cannot report this node's copy of an image");
            }
        }
        Ok(Fetch::Complete)
    }

    /// Fetches the missing files of an image from a peer, and waits for the downloads.
    pub(crate) async fn fetch_all(
        self: &Arc<Self>,
        store: &Store,
        image: &Image,
    ) -> Result<(), DriverError> {
        for file in &image.files {
            if let Some(mut download) = self.download(store, image, file) {
                download.finish().await?;
            }
        }
        Ok(())
    }

    /// Returns the file's download, which it starts if necessary. `None` if this node has the file.
    fn download(self: &Arc<Self>, store: &Store, image: &Image, file: &File) -> Option<Download> {
        let mut downloads = self.downloads.lock();
        downloads.retain(|_, download| download.result.has_changed().is_ok());

        // Look for the file afterwards, or a download that ends in between would be repeated.
        if self.path(file.sha256).is_some() {
            return None;
        }
        let download = downloads.entry(file.sha256);
        Some(
            download
                .or_insert_with(|| self.clone().spawn(store.clone(), image.clone(), file.clone()))
                .clone(),
        )
    }

    fn spawn(self: Arc<Self>, store: Store, image: Image, file: File) -> Download {
        let (sender, result) = watch::channel(None);
        let begun = Instant::now();
        let done_bytes = Arc::new(AtomicU64::new(0));
        let download =
            Download { begun, done_bytes: done_bytes.clone(), waiters: Arc::default(), result };

        tokio::spawn(async move {
            let result = self.fetch(&store, &image, &file, &done_bytes).await;
            // The store holds the lock of the data directory.
            drop(store);

            let keeps_error = result.is_err() && begun.elapsed() >= BRIEF;
            sender.send_replace(Some(result));
            if keeps_error {
                tokio::time::sleep(ERROR_KEPT).await;
            }
        });
        download
    }
}
