//! The intervals and the deadline of a loop that polls.

use std::time::Duration;

use tokio::time::{Instant, sleep};

const INTERVAL_MIN: Duration = Duration::from_millis(200);
/// A poll can be a request to the cloud, which limits their rate.
const INTERVAL_MAX: Duration = Duration::from_secs(5);

/// A wait in progress.
pub(crate) struct Wait {
    started: Instant,
    limit: Duration,
}

impl Wait {
    pub(crate) fn start(limit: Duration) -> Wait {
        Wait { started: Instant::now(), limit }
    }

    /// Sleeps until the next attempt. Returns false if the limit has passed.
    pub(crate) async fn pause(&self) -> bool {
        let waited = self.started.elapsed();
        let left = self.limit.saturating_sub(waited);
        if left.is_zero() {
            return false;
        }

        sleep((waited / 10).clamp(INTERVAL_MIN, INTERVAL_MAX).min(left)).await;
        true
    }
}
