//! A rate limiter: bounds concurrent requests and requests per second, and slows down when the cloud throttles.

use std::time::Duration;

use drivers::{DriverError, ErrorKind};
use parking_lot::{Mutex, MutexGuard};
use tokio::{
    sync::{Semaphore, SemaphorePermit},
    time::{Instant, sleep_until, timeout_at},
};

/// Maximum requests in flight.
const IN_FLIGHT_MAX: usize = 8;
/// Maximum and minimum rate, and burst size.
const PER_SECOND: f64 = 10.0;
const PER_SECOND_MIN: f64 = 0.5;
const BURST: f64 = 20.0;
/// Factor by which each unthrottled response raises a reduced rate.
const RECOVERY_FACTOR: f64 = 1.1;
/// Delay after throttling without `Retry-After`, and the longest delay.
const THROTTLE_DELAY: Duration = Duration::from_secs(1);
const THROTTLE_DELAY_MAX: Duration = Duration::from_secs(600);
/// Timeouts for getting a permit. A mutating request waits less, since it must be sent before this node's lease on the
/// zone expires.
const READ_WAIT_MAX: Duration = Duration::from_secs(10);
const CHANGE_WAIT_MAX: Duration = Duration::from_secs(2);

/// A rate limiter that gives priority to deletes.
pub(super) struct RateLimiter {
    /// All requests except deletes queue here first, so at most one of them is ahead of a delete.
    non_deletes: Semaphore,
    permits: Semaphore,
    bucket: Mutex<TokenBucket>,
}

impl RateLimiter {
    pub(super) fn new() -> RateLimiter {
        let bucket = TokenBucket { per_second: PER_SECOND, tokens: BURST, at: Instant::now() };
        RateLimiter {
            non_deletes: Semaphore::new(1),
            permits: Semaphore::new(IN_FLIGHT_MAX),
            bucket: bucket.into(),
        }
    }

    /// Waits for a permit to send a request. The request counts as in flight until the permit is dropped.
    pub(super) async fn acquire(
        &self,
        is_delete: bool,
        mutates: bool,
    ) -> Result<SemaphorePermit<'_>, DriverError> {
        let until = Instant::now() + if mutates { CHANGE_WAIT_MAX } else { READ_WAIT_MAX };
        let acquire = async {
            let _first =
                if is_delete { None } else { Some(self.non_deletes.acquire().await.ok()?) };
            let permit = self.permits.acquire().await.ok()?;
            let at = self.bucket().reserve(until)?;
            sleep_until(at).await;
            Some(permit)
        };
        timeout_at(until, acquire).await.ok().flatten().ok_or_else(|| {
            let reason = "the request limit for this cloud is reached; retrying later";
            DriverError::new(ErrorKind::Throttled, reason)
        })
    }

    /// Adjusts the rate after a response. `delay` is its `Retry-After`.
    pub(super) fn record(&self, is_throttled: bool, delay: Option<Duration>) {
        if is_throttled {
            self.bucket().slow_down(delay.unwrap_or(THROTTLE_DELAY).min(THROTTLE_DELAY_MAX));
        } else {
            self.bucket().speed_up();
        }
    }

    fn bucket(&self) -> MutexGuard<'_, TokenBucket> {
        self.bucket.lock()
    }
}

struct TokenBucket {
    per_second: f64,
    /// Tokens at time `at`. Negative if later requests have already reserved some.
    tokens: f64,
    /// In the future during the delay after throttling.
    at: Instant,
}

impl TokenBucket {
    /// Reserves a token and returns when it is available, unless that is after `until`.
    fn reserve(&mut self, until: Instant) -> Option<Instant> {
        self.refill();
        let missing = (1.0 - self.tokens).max(0.0);
        let at = self.at + Duration::from_secs_f64(missing / self.per_second);
        (at <= until).then(|| {
            self.tokens -= 1.0;
            at
        })
    }

    fn slow_down(&mut self, delay: Duration) {
        self.refill();
        self.per_second = (self.per_second / 2.0).max(PER_SECOND_MIN);
        self.tokens = self.tokens.min(0.0);
        self.at = self.at.max(Instant::now() + delay);
    }

    fn speed_up(&mut self) {
        self.refill();
        self.per_second = (self.per_second * RECOVERY_FACTOR).min(PER_SECOND);
    }

    /// Adds the tokens accrued since `at`.
    fn refill(&mut self) {
        let now = Instant::now().max(self.at);
        let earned = (now - self.at).as_secs_f64() * self.per_second;
        (self.tokens, self.at) = ((self.tokens + earned).min(BURST), now);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Takes and drops `count` read permits in sequence. Returns how many were granted, and the time taken.
    async fn acquire_many(limit: &RateLimiter, count: usize) -> (usize, Duration) {
        let begun = Instant::now();
        let mut granted = 0;
        for _ in 0..count {
            granted += usize::from(limit.acquire(false, false).await.is_ok());
        }
        (granted, begun.elapsed())
    }

    fn is_about(took: Duration, seconds: f64) -> bool {
        (took.as_secs_f64() - seconds).abs() < 0.1
    }

    #[tokio::test(start_paused = true)]
    async fn rate_is_limited_and_adapts_to_throttling() {
        let limit = RateLimiter::new();
        let (granted, took) = acquire_many(&limit, 50).await;
        assert!(granted == 50 && is_about(took, 3.0), "20 together, then 10 a second: {took:?}");

        limit.record(true, Some(Duration::from_secs(4)));
        let (granted, took) = acquire_many(&limit, 11).await;
        assert!(
            granted == 11 && is_about(took, 4.0 + 11.0 / 5.0),
            "a delay, then 5 a second: {took:?}"
        );

        (0..10).for_each(|_| limit.record(false, None));
        let (_, took) = acquire_many(&limit, 10).await;
        assert!(is_about(took, 1.0), "10 a second again: {took:?}");

        limit.record(true, Some(Duration::from_secs(60)));
        let (granted, took) = acquire_many(&limit, 1).await;
        assert!(
            granted == 0 && took.is_zero(),
            "a wait beyond the timeout fails at once: {took:?}"
        );
        tokio::time::advance(Duration::from_secs(60)).await;
        assert_eq!(acquire_many(&limit, 1).await.0, 1);
    }

    #[tokio::test(start_paused = true)]
    async fn request_beyond_the_concurrency_limit_times_out() {
        let limit = RateLimiter::new();
        let mut granted = Vec::new();
        for _ in 0..IN_FLIGHT_MAX {
            granted.push(limit.acquire(false, true).await.unwrap());
        }
        for (mutates, seconds) in [(true, 2.0), (false, 10.0)] {
            let begun = Instant::now();
            let error = limit.acquire(false, mutates).await.unwrap_err();
            assert_eq!(error.kind, ErrorKind::Throttled);
            assert!(is_about(begun.elapsed(), seconds), "{:?}", begun.elapsed());
        }
        granted.pop();
        drop(limit.acquire(false, true).await.unwrap());
    }

    #[tokio::test(start_paused = true)]
    async fn deletes_have_priority() {
        let limit = RateLimiter::new();
        let mut busy = Vec::new();
        for _ in 0..IN_FLIGHT_MAX {
            busy.push(limit.acquire(false, false).await.unwrap());
        }
        let order = Mutex::new(Vec::new());
        let request = async |name: &'static str| {
            let _permit = limit.acquire(name == "delete", false).await.unwrap();
            order.lock().push(name);
        };
        let end = async { drop(busy.pop()) };
        tokio::join!(
            request("first"),
            request("read"),
            request("read"),
            request("delete"),
            request("delete"),
            end
        );
        assert_eq!(*order.lock(), ["first", "delete", "delete", "read", "read"]);
    }
}
