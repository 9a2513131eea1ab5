//! A rate limiter: bounds concurrent requests and requests per second, and slows down when the cloud throttles.

use std::{
    sync::{Mutex, MutexGuard, PoisonError},
    time::Duration,
};

use drivers::{DriverError, ErrorKind};
use tokio::{
    sync::{Semaphore, SemaphorePermit},
    time::{Instant, sleep_until, timeout_at},
};

/// Maximum requests in flight.
const AT_ONCE: usize = 8;
/// Maximum and minimum rate, and burst size.
const PER_SECOND: f64 = 10.0;
const PER_SECOND_MIN: f64 = 0.5;
const TOGETHER: f64 = 20.0;
/// Factor by which each unthrottled response raises a reduced rate.
const GROWTH: f64 = 1.1;
/// Delay after throttling without `Retry-After`, and the longest delay.
const PAUSE: Duration = Duration::from_secs(1);
const PAUSE_MAX: Duration = Duration::from_secs(600);
/// Timeouts for getting a permit. A change must be sent while the zone's lease lasts: see [`super::Http`].
const WAIT_MAX: Duration = Duration::from_secs(10);
const WAIT_MAX_TO_CHANGE: Duration = Duration::from_secs(2);

/// A rate limiter that gives priority to deletes.
pub(super) struct Limit {
    /// All requests except deletes queue here first, so at most one of them is ahead of a delete.
    others: Semaphore,
    places: Semaphore,
    pace: Mutex<Pace>,
}

impl Limit {
    pub(super) fn new() -> Limit {
        let pace = Pace { per_second: PER_SECOND, saved: TOGETHER, at: Instant::now() };
        Limit { others: Semaphore::new(1), places: Semaphore::new(AT_ONCE), pace: pace.into() }
    }

    /// Waits for a permit to send a request. The request counts as in flight until the permit is dropped.
    pub(super) async fn turn(
        &self,
        deletes: bool,
        changes: bool,
    ) -> Result<SemaphorePermit<'_>, DriverError> {
        let until = Instant::now() + if changes { WAIT_MAX_TO_CHANGE } else { WAIT_MAX };
        let turn = async {
            let _first = if deletes { None } else { Some(self.others.acquire().await.ok()?) };
            let place = self.places.acquire().await.ok()?;
            let at = self.pace().next(until)?;
            sleep_until(at).await;
            Some(place)
        };
        timeout_at(until, turn).await.ok().flatten().ok_or_else(|| {
            let why = "the request limit for this cloud is reached; retrying later";
            DriverError::new(ErrorKind::Throttled, why)
        })
    }

    /// Adjusts the rate after a response. `pause` is its `Retry-After`.
    pub(super) fn heard(&self, is_throttled: bool, pause: Option<Duration>) {
        if is_throttled {
            self.pace().slow_down(pause.unwrap_or(PAUSE).min(PAUSE_MAX));
        } else {
            self.pace().speed_up();
        }
    }

    fn pace(&self) -> MutexGuard<'_, Pace> {
        self.pace.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

/// A token bucket.
struct Pace {
    per_second: f64,
    /// Tokens at time `at`. Negative if later requests have already reserved some.
    saved: f64,
    /// In the future during the delay after throttling.
    at: Instant,
}

impl Pace {
    /// Reserves a token and returns when it is available, unless that is after `until`.
    fn next(&mut self, until: Instant) -> Option<Instant> {
        self.fill();
        let missing = (1.0 - self.saved).max(0.0);
        let at = self.at + Duration::from_secs_f64(missing / self.per_second);
        (at <= until).then(|| {
            self.saved -= 1.0;
            at
        })
    }

    fn slow_down(&mut self, pause: Duration) {
        self.fill();
        self.per_second = (self.per_second / 2.0).max(PER_SECOND_MIN);
        self.saved = self.saved.min(0.0);
        self.at = self.at.max(Instant::now() + pause);
    }

    fn speed_up(&mut self) {
        self.fill();
        self.per_second = (self.per_second * GROWTH).min(PER_SECOND);
    }

    /// Adds the tokens accrued since `at`.
    fn fill(&mut self) {
        let now = Instant::now().max(self.at);
        let earned = (now - self.at).as_secs_f64() * self.per_second;
        (self.saved, self.at) = ((self.saved + earned).min(TOGETHER), now);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Takes and drops `count` read permits in sequence. Returns how many were granted, and the time taken.
    async fn served(limit: &Limit, count: usize) -> (usize, Duration) {
        let begun = Instant::now();
        let mut turns = 0;
        for _ in 0..count {
            turns += usize::from(limit.turn(false, false).await.is_ok());
        }
        (turns, begun.elapsed())
    }

    fn is_about(took: Duration, seconds: f64) -> bool {
        (took.as_secs_f64() - seconds).abs() < 0.1
    }

    #[tokio::test(start_paused = true)]
    async fn rate_is_limited_and_adapts_to_throttling() {
        let limit = Limit::new();
        let (turns, took) = served(&limit, 50).await;
        assert!(turns == 50 && is_about(took, 3.0), "20 together, then 10 a second: {took:?}");

        limit.heard(true, Some(Duration::from_secs(4)));
        let (turns, took) = served(&limit, 11).await;
        assert!(turns == 11 && is_about(took, 4.0 + 11.0 / 5.0), "a delay, then 5 a second: {took:?}");

        (0..10).for_each(|_| limit.heard(false, None));
        let (_, took) = served(&limit, 10).await;
        assert!(is_about(took, 1.0), "10 a second again: {took:?}");

        limit.heard(true, Some(Duration::from_secs(60)));
        let (turns, took) = served(&limit, 1).await;
        assert!(turns == 0 && took.is_zero(), "a wait beyond the timeout fails at once: {took:?}");
        tokio::time::advance(Duration::from_secs(60)).await;
        assert_eq!(served(&limit, 1).await.0, 1);
    }

    #[tokio::test(start_paused = true)]
    async fn request_beyond_the_concurrency_limit_times_out() {
        let limit = Limit::new();
        let mut turns = Vec::new();
        for _ in 0..AT_ONCE {
            turns.push(limit.turn(false, true).await.unwrap());
        }
        for (changes, seconds) in [(true, 2.0), (false, 10.0)] {
            let begun = Instant::now();
            let error = limit.turn(false, changes).await.unwrap_err();
            assert_eq!(error.kind, ErrorKind::Throttled);
            assert!(is_about(begun.elapsed(), seconds), "{:?}", begun.elapsed());
        }
        turns.pop();
        drop(limit.turn(false, true).await.unwrap());
    }

    #[tokio::test(start_paused = true)]
    async fn deletes_have_priority() {
        let limit = Limit::new();
        let mut busy = Vec::new();
        for _ in 0..AT_ONCE {
            busy.push(limit.turn(false, false).await.unwrap());
        }
        let order = Mutex::new(Vec::new());
        let ask = async |name: &'static str| {
            let _turn = limit.turn(name == "delete", false).await.unwrap();
            order.lock().unwrap().push(name);
        };
        let end = async { drop(busy.pop()) };
        tokio::join!(ask("first"), ask("read"), ask("read"), ask("delete"), ask("delete"), end);
        assert_eq!(*order.lock().unwrap(), ["first", "delete", "delete", "read", "read"]);
    }
}
