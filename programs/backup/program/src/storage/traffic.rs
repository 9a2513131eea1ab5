//! Transfers on slow links. A request times out when it is silent, however long it takes in all.

use std::{
    pin::pin,
    sync::{
        Arc,
        atomic::{AtomicU64, Ordering::Relaxed},
    },
    time::Duration,
};

use parking_lot::{Condvar, Mutex};
use tokio::time::{Instant, timeout};

use super::{Attempt, Fault};
use crate::{node, parallel::DATA_THREADS};

/// The longest silence before a request has moved data.
const REQUEST_TIMEOUT: Duration = Duration::from_secs(60);
/// The longest silence afterwards. The kernel's send buffer hides up to 4 MiB of progress.
const TRANSFER_TIMEOUT: Duration = Duration::from_secs(300);

/// Counts the blocks that have moved over a connection.
#[derive(Clone, Default)]
pub(super) struct Traffic(Arc<AtomicU64>);

impl Traffic {
    pub(super) fn note(&self) {
        self.0.fetch_add(1, Relaxed);
        node::note_activity();
    }

    /// Runs a request until it ends, or no more blocks move.
    pub(super) async fn watch<T>(&self, request: impl Future<Output = Attempt<T>>) -> Attempt<T> {
        let mut request = pin!(request);
        let (mut seen, mut deadline) = (self.0.load(Relaxed), Instant::now() + REQUEST_TIMEOUT);
        while Instant::now() < deadline {
            if let Ok(result) = timeout(Duration::from_secs(1), &mut request).await {
                return result;
            }
            let blocks = self.0.load(Relaxed);
            if blocks != seen {
                (seen, deadline) = (blocks, Instant::now() + TRANSFER_TIMEOUT);
            }
        }
        Err(Fault::Temporary("the server has stopped responding".into()))
    }
}

/// Limits the packs that are uploaded at once. Each temporary failure halves the limit, since uploads share the link.
pub(super) struct Uploads {
    /// The running uploads, and their limit.
    counts: Mutex<(usize, usize)>,
    ended: Condvar,
}

impl Uploads {
    pub(super) const fn new() -> Uploads {
        Uploads { counts: Mutex::new((0, DATA_THREADS)), ended: Condvar::new() }
    }

    pub(super) fn run(&self, upload: impl FnOnce() -> Attempt<()>) -> Attempt<()> {
        let mut counts = self.counts.lock();
        self.ended.wait_while(&mut counts, |(running, max)| running >= max);
        counts.0 += 1;
        // Uploads run side by side, without the lock.
        drop(counts);

        let result = upload();
        let (running, max) = &mut *self.counts.lock();
        *running -= 1;
        if matches!(result, Err(Fault::Temporary(_))) {
            *max = max.div_ceil(2);
        }
        self.ended.notify_all();
        result
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test(start_paused = true)]
    async fn request_times_out_on_silence_and_not_on_length() {
        // The seconds before each block, those before the response, and whether the request succeeds.
        for (gaps, last, succeeds) in [
            (&[][..], 55, true),
            (&[], 65, false),
            (&[50, 290, 290, 290, 290], 290, true),
            (&[1], 310, false),
        ] {
            let traffic = Traffic::default();
            let request = async {
                for gap in gaps {
                    tokio::time::sleep(Duration::from_secs(*gap)).await;
                    traffic.note();
                }
                tokio::time::sleep(Duration::from_secs(last)).await;
                Ok(())
            };
            assert_eq!(traffic.watch(request).await.is_ok(), succeeds, "{gaps:?} {last}");
        }
    }

    #[test]
    fn timeouts_reduce_the_uploads_to_one() {
        let uploads = Uploads::new();
        for expected in [4, 2, 1, 1] {
            let _ = uploads.run(|| Err(Fault::Temporary(String::new())));
            assert_eq!(*uploads.counts.lock(), (0, expected));
        }
    }
}
