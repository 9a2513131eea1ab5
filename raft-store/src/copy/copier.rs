//! The thread that keeps the on-disk copy of the state in sled up to date.

use std::{
    path::PathBuf,
    sync::{Arc, mpsc},
    time::{Duration, Instant},
};

use parking_lot::Mutex;
use tokio::sync::watch;

use super::{
    CopyError, THREAD_NAME, catch_panic, on_own_thread, open,
    pace::WriteThrottle,
    writer::{SledCopy, Written, collect_garbage},
};
use crate::{audit::Trail, environment, metrics, view::View};

/// Interval between checks for new entries.
const POLL_INTERVAL: Duration = Duration::from_millis(250);
/// Longest wait for a small batch to grow. The cost of a batch hardly depends on its size.
pub(crate) const BATCH_WAIT: Duration = Duration::from_secs(60);
/// After this many rows, sled is reopened on a new thread, to free memory.
const REOPEN_AFTER_ROWS: usize = 1_000;

/// Handle of the writer thread.
pub(crate) struct Copier {
    stop: mpsc::Sender<()>,
    ended: Mutex<mpsc::Receiver<()>>,
    #[cfg(test)]
    copied: watch::Receiver<Option<Arc<View>>>,
}

impl Copier {
    /// Starts updating the copy in `directory`. `written` is the view that it already holds, if any. `wait` is the
    /// longest wait for a small batch to grow.
    pub(crate) fn start(
        directory: PathBuf,
        (views, trail): (watch::Receiver<Arc<View>>, Arc<Trail>),
        written: Option<View>,
        wait: Duration,
    ) -> std::io::Result<Copier> {
        let written = written.as_ref().map(Written::of);
        let (stop, stopped) = mpsc::channel();
        let (end, ended) = mpsc::channel();
        #[cfg(test)]
        let (report, copied) = watch::channel(None);
        std::thread::Builder::new().name(THREAD_NAME.to_owned()).spawn(move || {
            environment::lower_priority();
            let pace = WriteThrottle::new(wait);
            Follower {
                directory,
                views,
                trail,
                pace,
                stopped,
                #[cfg(test)]
                report,
            }
            .run(written);
            drop(end);
        })?;
        Ok(Copier {
            stop,
            ended: Mutex::new(ended),
            #[cfg(test)]
            copied,
        })
    }

    /// Asks the thread to write pending entries and exit. Waits 2 s at most: sled can hang when the disk is full, and
    /// nothing depends on the copy.
    pub(crate) fn stop(&self) {
        const TIMEOUT: Duration = Duration::from_secs(2);
        let _ = self.stop.send(());
        let _ = self.ended.lock().recv_timeout(TIMEOUT);
    }
}

#[cfg(test)]
impl Copier {
    /// Whether this very view was the last that the thread wrote.
    pub(crate) fn has_copied(&self, view: &Arc<View>) -> bool {
        self.copied.borrow().as_ref().is_some_and(|copied| Arc::ptr_eq(copied, view))
    }

    /// Whether the thread has closed sled, for which `stop` waits only briefly.
    pub(crate) fn has_ended(&self) -> bool {
        self.ended.lock().try_recv() == Err(mpsc::TryRecvError::Disconnected)
    }
}

struct Follower {
    directory: PathBuf,
    views: watch::Receiver<Arc<View>>,
    trail: Arc<Trail>,
    pace: WriteThrottle,
    stopped: mpsc::Receiver<()>,
    #[cfg(test)]
    report: watch::Sender<Option<Arc<View>>>,
}

/// Why sled was closed.
enum Closed {
    Stopped,
    /// To free its memory.
    ToReopen(Option<Written>),
}

impl Follower {
    /// Updates the copy until stopped, and rebuilds it after an error. The first rebuild is immediate, since the files
    /// may just be damaged. Later ones back off exponentially.
    fn run(&mut self, mut written: Option<Written>) {
        const RETRY_MAX: Duration = Duration::from_secs(300);
        let mut retry = Duration::ZERO;
        loop {
            match on_own_thread(|| self.open_and_follow(written.take())) {
                Ok(Closed::Stopped) => return,
                Ok(Closed::ToReopen(reached)) => written = reached,
                Err(error) => {
                    tracing::warn!(directory = %self.directory.display(), %error, "cannot update the copy of the state; rebuilding it");
                    if self.is_stopped_within(retry) {
                        return;
                    }
                    retry = (retry * 2).clamp(Duration::from_secs(1), RETRY_MAX);
                    // The directory contains only the unusable copy.
                    let _ = std::fs::remove_dir_all(&self.directory);
                }
            }
        }
    }

    fn open_and_follow(&mut self, written: Option<Written>) -> Result<Closed, CopyError> {
        let mut copy = SledCopy::new(open(&self.directory)?, self.trail.clone());
        let resumed = written.map_or(Ok(()), |written| copy.resume(written));
        let closed = resumed.and_then(|()| self.follow(&mut copy));
        // sled syncs on drop, and panics if that fails.
        catch_panic(|| {
            drop(copy);
            collect_garbage();
            closed
        })
    }

    fn follow(&mut self, copy: &mut SledCopy) -> Result<Closed, CopyError> {
        let took = metrics::COPY.of::<&str>([]);
        loop {
            let newest = self.views.borrow_and_update().clone();
            let written = copy.written;
            if written.is_none() || self.pace.is_due(copy.backlog(&newest)) {
                let begun = Instant::now();
                #[cfg(test)]
                let copied = newest.clone();
                self.pace.work(|| copy.catch_up(newest))?;
                #[cfg(test)]
                self.report.send_replace(Some(copied));
                if written != copy.written {
                    took.record(begun.elapsed().as_secs_f64());
                }
            }
            if self.is_stopped_within(POLL_INTERVAL) {
                let newest = self.views.borrow_and_update().clone();
                return copy.catch_up(newest).map(|()| Closed::Stopped);
            }
            if copy.rows_written >= REOPEN_AFTER_ROWS {
                return Ok(Closed::ToReopen(copy.written));
            }
        }
    }

    fn is_stopped_within(&self, time: Duration) -> bool {
        self.stopped.recv_timeout(time) != Err(mpsc::RecvTimeoutError::Timeout)
    }
}
