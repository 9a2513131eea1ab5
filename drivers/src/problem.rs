//! Lasting failures of background work, in a driver or in a node.

use std::{
    collections::BTreeMap,
    time::{Duration, Instant},
};

use domain::id::VmId;
use parking_lot::Mutex;

/// The number of failures in a row that make a problem. An election or a restart of libvirt can cause one or two.
const FAILURES_MIN: u32 = 3;
/// A failure is forgotten if it has not recurred this long after the next attempt was due: the work is no longer needed.
const RETENTION: Duration = Duration::from_secs(180);

/// A background step of a driver that keeps failing.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct DriverProblem {
    /// The VM that the step is for. `None`: the host.
    pub vm: Option<VmId>,
    /// The step, as it follows "cannot": `merge the disk's layers`.
    pub activity: String,
    /// The last failure, with its remedy if one is known.
    pub error: String,
}

/// When a step that has failed is tried again.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Retry {
    /// Within a minute or two. Only repeated failures are a problem.
    Soon,
    /// After this long. One failure is a problem.
    After(Duration),
    /// Not by itself. It is a problem until it succeeds or is forgotten.
    Never,
}

impl Retry {
    /// For work that is done once an hour.
    pub const HOURLY: Retry = Retry::After(Duration::from_hours(1));
    /// For work that is done once a day.
    pub const DAILY: Retry = Retry::After(Duration::from_hours(24));
}

/// The failures of each activity since its last success.
#[derive(Debug)]
pub struct Streaks<K>(Mutex<BTreeMap<K, Streak>>);

#[derive(Debug)]
struct Streak {
    count: u32,
    last_at: Instant,
    retry: Retry,
    error: String,
}

impl Streak {
    fn is_current(&self, now: Instant) -> bool {
        let age = now.saturating_duration_since(self.last_at);
        match self.retry {
            Retry::Soon => age < RETENTION,
            Retry::After(delay) => age < delay + RETENTION,
            Retry::Never => true,
        }
    }
}

impl<K> Default for Streaks<K> {
    fn default() -> Streaks<K> {
        Streaks::new()
    }
}

impl<K> Streaks<K> {
    /// Creates an empty list.
    #[must_use]
    pub const fn new() -> Streaks<K> {
        Streaks(Mutex::new(BTreeMap::new()))
    }
}

impl<K: Clone + Ord> Streaks<K> {
    /// Records a failed attempt. Returns whether its error differs from the last one, and so belongs in the log.
    pub fn record_failure(&self, key: K, error: &str, retry: Retry) -> bool {
        let mut streaks = self.0.lock();
        let earlier = streaks.remove(&key);
        let count = earlier.as_ref().map_or(1, |streak| streak.count.saturating_add(1));

        streaks
            .insert(key, Streak { count, last_at: Instant::now(), retry, error: error.to_owned() });
        earlier.is_none_or(|streak| streak.error != error)
    }

    /// Forgets an activity's failures.
    pub fn record_success(&self, key: &K) {
        self.0.lock().remove(key);
    }

    /// Forgets the failures of all activities that match.
    pub fn forget(&self, matches: impl Fn(&K) -> bool) {
        self.0.lock().retain(|key, _| !matches(key));
    }

    /// Forgets old failures, and returns the lasting ones with their last errors.
    pub fn lasting(&self, now: Instant) -> Vec<(K, String)> {
        let mut streaks = self.0.lock();
        streaks.retain(|_, streak| streak.is_current(now));

        let is_lasting =
            |streak: &Streak| streak.retry != Retry::Soon || streak.count >= FAILURES_MIN;
        let lasting = streaks.iter().filter(|(_, streak)| is_lasting(streak));
        lasting.map(|(key, streak)| (key.clone(), streak.error.clone())).collect()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn failure_is_a_problem_once_it_has_repeated_and_until_its_retry_is_overdue() {
        const HOUR: Duration = Duration::from_secs(3_600);
        for (retry, failures, age, is_problem) in [
            (Retry::Soon, 2, Duration::ZERO, false),
            (Retry::Soon, 3, Duration::ZERO, true),
            (Retry::Soon, 3, RETENTION, false),
            (Retry::After(HOUR), 1, HOUR, true),
            (Retry::After(HOUR), 1, HOUR + RETENTION, false),
            (Retry::Never, 1, 1_000 * HOUR, true),
        ] {
            let streaks = Streaks::new();
            for attempt in 0..failures {
                assert_eq!(streaks.record_failure("merge", "denied", retry), attempt == 0);
            }

            let lasting = streaks.lasting(Instant::now() + age);
            assert_eq!(!lasting.is_empty(), is_problem, "{retry:?} {failures} {age:?}");
            streaks.record_success(&"merge");
            assert_eq!(streaks.lasting(Instant::now()), []);
        }
    }
}
