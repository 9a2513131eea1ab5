//! Slows down the listing of servers when the project's rate limit runs low.
//!
//! All regions and other tools share 3,600 requests an hour. Listing 500 servers every 10 s would use them all, and
//! leave none to stop or delete a server.

use std::time::Duration;

use drivers::{DriverError, ErrorKind};
use http::HeaderMap;
use parking_lot::{Mutex, MutexGuard};
use tokio::time::Instant;

/// With fewer requests left, servers are listed only at `SLOW_INTERVAL`.
const RESERVE: u32 = 900;
const SLOW_INTERVAL: Duration = Duration::from_secs(60);
/// With fewer requests left, usage is not read.
const MONITORING_RESERVE: u32 = 1_800;

#[derive(Default)]
pub(super) struct Pace(Mutex<State>);

#[derive(Default)]
struct State {
    is_low: bool,
    is_half_used: bool,
    last_listing: Option<Instant>,
}

impl Pace {
    fn state(&self) -> MutexGuard<'_, State> {
        self.0.lock()
    }

    pub(super) fn record(&self, headers: &HeaderMap) {
        let header = headers.get("ratelimit-remaining").and_then(|value| value.to_str().ok());
        if let Some(remaining) = header.and_then(|text| text.parse::<u32>().ok()) {
            let mut state = self.state();
            state.is_low = remaining < RESERVE;
            state.is_half_used = remaining < MONITORING_RESERVE;
        }
    }

    pub(super) fn check_monitoring(&self) -> Result<(), DriverError> {
        if self.state().is_half_used {
            let message = "the rest of the project's rate limit at Hetzner is reserved for renting";
            return Err(DriverError::new(ErrorKind::Throttled, message));
        }
        Ok(())
    }

    /// Lets the next listing begin at once.
    pub(super) fn allow_listing(&self) {
        self.state().last_listing = None;
    }

    pub(super) fn begin_listing(&self) -> Result<(), DriverError> {
        let mut state = self.state();
        if state.is_low && state.last_listing.is_some_and(|at| at.elapsed() < SLOW_INTERVAL) {
            let message = "the project's rate limit at Hetzner is nearly used up; retrying later";
            return Err(DriverError::new(ErrorKind::Throttled, message));
        }
        state.last_listing = Some(Instant::now());
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test(start_paused = true)]
    async fn one_more_listing_can_be_allowed() {
        let pace = Pace::default();
        pace.state().is_low = true;
        pace.begin_listing().unwrap();
        pace.allow_listing();
        pace.begin_listing().unwrap();
        assert_eq!(pace.begin_listing().unwrap_err().kind, ErrorKind::Throttled);
    }

    #[tokio::test(start_paused = true)]
    async fn listings_slow_down_while_few_requests_remain() {
        for (remaining, expected, reads_usage) in
            [("3000", 12, true), ("1799", 12, false), ("899", 2, false), ("unknown", 12, true)]
        {
            let (pace, mut headers, mut listings) = (Pace::default(), HeaderMap::new(), 0);
            headers.insert("ratelimit-remaining", remaining.parse().unwrap());
            pace.record(&headers);
            for _ in 0..12 {
                listings += u32::from(pace.begin_listing().is_ok());
                tokio::time::advance(Duration::from_secs(10)).await;
            }
            assert_eq!(listings, expected, "{remaining}");
            assert_eq!(pace.check_monitoring().is_ok(), reads_usage, "{remaining}");
        }
    }
}
