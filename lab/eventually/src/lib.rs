//! The one way in which tests wait for a condition.
//!
//! All waits have one long limit, so that a busy machine makes a test slow and does not fail it. A wait that reaches
//! the limit reports its caller's line and the last value that it saw.
//!
//! Use [`eventually`] for a value and [`until`] for a condition; [`blocking`] has both for threads. A loop that also
//! acts, or that returns errors, uses the [`Wait`] on which they are built.

use std::{
    fmt::{self, Display},
    panic::Location,
    time::Duration,
};

// Tokio's clock, so that the limit also passes in a test with paused time.
use tokio::time::Instant;

/// The limit of a wait. It only ends a test that has failed, and says nothing about the product's speed.
pub const LIMIT: Duration = Duration::from_secs(300);

/// Repeats `attempt` until it succeeds, and returns its value.
///
/// # Panics
/// After [`LIMIT`], with the last error.
#[track_caller]
pub fn eventually<T, E: Display>(
    mut attempt: impl AsyncFnMut() -> Result<T, E>,
) -> impl Future<Output = T> {
    // Outside the future, which does not know its caller.
    let wait = Wait::start();
    async move {
        loop {
            match attempt().await {
                Ok(value) => return value,
                Err(seen) => wait.pause(seen).await,
            }
        }
    }
}

/// Waits until `condition` holds.
///
/// # Panics
/// After [`LIMIT`], with `what`.
#[track_caller]
pub fn until(what: &str, mut condition: impl AsyncFnMut() -> bool) -> impl Future<Output = ()> {
    let wait = Wait::start();
    async move {
        while !condition().await {
            wait.pause(what).await;
        }
    }
}

/// The forms that block their thread.
pub mod blocking {
    use super::{Display, Wait};

    /// Like [`super::eventually`].
    #[track_caller]
    pub fn eventually<T, E: Display>(mut attempt: impl FnMut() -> Result<T, E>) -> T {
        let wait = Wait::start();
        loop {
            match attempt() {
                Ok(value) => return value,
                Err(seen) => wait.block(seen),
            }
        }
    }

    /// Like [`super::until`].
    #[track_caller]
    pub fn until(what: &str, mut condition: impl FnMut() -> bool) {
        let wait = Wait::start();
        while !condition() {
            wait.block(what);
        }
    }
}

/// A wait in progress. After each failed attempt, a loop passes what it saw to one of the methods that sleep.
pub struct Wait {
    caller: &'static Location<'static>,
    started_at: Instant,
    limit: Duration,
    interval: Option<Duration>,
}

impl Wait {
    /// Starts a wait of at most [`LIMIT`].
    #[must_use]
    #[track_caller]
    pub fn start() -> Wait {
        Wait {
            caller: Location::caller(),
            started_at: Instant::now(),
            limit: LIMIT,
            interval: None,
        }
    }

    /// Sets another limit: for work that takes minutes on an idle machine, or where the time is the test's subject.
    #[must_use]
    pub fn within(self, limit: Duration) -> Wait {
        Wait { limit, ..self }
    }

    /// Fixes the time between attempts: to catch a short state, or because an attempt is expensive. By default it grows
    /// from 10 to 200 ms.
    #[must_use]
    pub fn every(self, interval: Duration) -> Wait {
        Wait { interval: Some(interval), ..self }
    }

    /// Sleeps until the next attempt.
    ///
    /// # Panics
    /// If the limit has passed.
    pub fn pause(&self, seen: impl Display) -> tokio::time::Sleep {
        tokio::time::sleep(or_panic(self.next_interval(&seen)))
    }

    /// Like [`Wait::pause`], but blocks the thread.
    pub fn block(&self, seen: impl Display) {
        std::thread::sleep(or_panic(self.next_interval(&seen)));
    }

    /// Sleeps until the next attempt.
    ///
    /// # Errors
    /// If the limit has passed.
    pub async fn try_pause(&self, seen: impl Display) -> Result<(), TimedOut> {
        let interval = self.next_interval(&seen)?;
        tokio::time::sleep(interval).await;
        Ok(())
    }

    /// Like [`Wait::try_pause`], but blocks the thread.
    ///
    /// # Errors
    /// If the limit has passed.
    pub fn try_block(&self, seen: impl Display) -> Result<(), TimedOut> {
        self.next_interval(&seen).map(std::thread::sleep)
    }

    fn next_interval(&self, seen: &dyn Display) -> Result<Duration, TimedOut> {
        let waited = self.started_at.elapsed();
        if waited >= self.limit {
            let message = format!("{}: timed out after {:?}: {seen:#}", self.caller, self.limit);
            return Err(TimedOut(message));
        }

        let growing = (waited / 10).clamp(Duration::from_millis(10), Duration::from_millis(200));
        Ok(self.interval.unwrap_or(growing))
    }
}

#[allow(clippy::panic, reason = "it fails the calling test")]
fn or_panic(interval: Result<Duration, TimedOut>) -> Duration {
    interval.unwrap_or_else(|error| panic!("{error}"))
}

/// The error of a wait that has reached its limit, with the caller's line and the last value.
#[derive(Debug)]
pub struct TimedOut(String);

impl Display for TimedOut {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.write_str(&self.0)
    }
}

impl std::error::Error for TimedOut {}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn first_success_is_returned() {
        let mut results = [Err("early"), Ok(1), Ok(2)].into_iter();
        assert_eq!(blocking::eventually(|| results.next().unwrap()), 1);
    }

    #[tokio::test(start_paused = true)]
    async fn timeout_reports_the_caller_and_the_last_value() {
        let mut values = ["first"].into_iter();
        let line = line!() + 1;
        let wait = eventually(async move || Err::<(), _>(values.next().unwrap_or("last")));

        let tasks = tokio::task::LocalSet::new();
        let panic = tasks.run_until(tasks.spawn_local(wait)).await.unwrap_err().into_panic();
        let message = panic.downcast_ref::<String>().unwrap();
        assert!(message.starts_with(&format!("{}:{line}:", file!())), "{message}");
        assert!(message.ends_with("timed out after 300s: last"), "{message}");
    }
}
