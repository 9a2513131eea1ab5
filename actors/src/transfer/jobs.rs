//! The jobs of a periodic task that copies disks: their limit, their backoff and their bandwidth.

use std::{collections::BTreeMap, time::Duration};

use tokio::time::Instant;

use crate::{jitter::with_jitter, task_set::TaskSet};

/// The delay after a job's first failure. It doubles with each further one.
const FIRST_DELAY: Duration = Duration::from_millis(500);

/// Jobs that are started again for as long as they are wanted. Each run leaves an `S` to the next.
pub(crate) struct Jobs<K, S = ()> {
    running: TaskSet<K, Result<S, S>>,
    pauses: BTreeMap<K, Pause<S>>,
}

/// The end of a job's last run.
struct Pause<S> {
    state: S,
    /// Zero after a success.
    delay: Duration,
    until: Instant,
}

impl<K, S> Default for Jobs<K, S> {
    fn default() -> Jobs<K, S> {
        Jobs { running: TaskSet::default(), pauses: BTreeMap::new() }
    }
}

impl<K: Ord, S: Default + Send + 'static> Jobs<K, S> {
    /// Collects the jobs that have ended, and cancels and forgets those that are not wanted.
    pub(crate) async fn retain(&mut self, delay_max: Duration, is_wanted: impl Fn(&K) -> bool) {
        for (key, result) in self.running.finished().await {
            let last = self.pauses.get(&key).map(|pause| pause.delay).unwrap_or_default();
            let (state, delay) = match result {
                Ok(state) => (state, Duration::ZERO),
                Err(state) => (state, (2 * last).clamp(FIRST_DELAY, delay_max)),
            };
            self.pauses
                .insert(key, Pause { state, delay, until: Instant::now() + with_jitter(delay) });
        }
        self.running.retain(&is_wanted);
        self.pauses.retain(|key, _| is_wanted(key));
    }

    /// The time from which a job may run again. `None` if it has never ended.
    pub(crate) fn ready_at(&self, key: &K) -> Option<Instant> {
        self.pauses.get(key).map(|pause| pause.until)
    }

    /// The number of running jobs that count.
    pub(crate) fn count(&self, counts: impl Fn(&K) -> bool) -> usize {
        self.running.keys().filter(|key| counts(key)).count()
    }

    /// Starts a job, unless it runs, must wait after a failure, or `max` jobs of its kind run. `Err` is a failure.
    pub(crate) fn start<F: Future<Output = Result<S, S>> + Send + 'static>(
        &mut self,
        key: K,
        (max, is_of_kind): (usize, impl Fn(&K) -> bool),
        job: impl FnOnce(S) -> F,
    ) -> bool {
        let may_start = self.count(|it| *it == key) == 0
            && self.count(is_of_kind) < max
            && self.ready_at(&key) <= Some(Instant::now());
        if may_start {
            let state = self.pauses.get_mut(&key).map(|pause| std::mem::take(&mut pause.state));
            self.running.spawn(key, job(state.unwrap_or_default()));
        }
        may_start
    }
}

/// The least time that a bandwidth allows for this much data. 0 MiB/s means no limit.
pub(crate) fn time_for(bytes: u64, bandwidth_mib_s: u32) -> Duration {
    Duration::from_micros(
        (bytes * 1_000_000).checked_div(u64::from(bandwidth_mib_s) << 20).unwrap_or(0),
    )
}

#[cfg(test)]
mod tests {
    use std::future::{pending, ready};

    use super::*;

    const DELAY_MAX: Duration = Duration::from_secs(4);

    #[tokio::test(start_paused = true)]
    async fn failing_job_backs_off_and_keeps_its_state() {
        let (mut jobs, mut runs) = (Jobs::<(), u32>::default(), 0);
        for _ in 0..2_000 {
            jobs.retain(DELAY_MAX, |()| true).await;
            jobs.start((), (1, |(): &()| true), |earlier| {
                runs = earlier + 1;
                ready(Err(runs))
            });
            tokio::time::sleep(Duration::from_millis(10)).await;
        }
        // In 20 s, with delays of 0.5, 1, 2 and then 4 s.
        assert!((7..=9).contains(&runs), "{runs}");
    }

    #[tokio::test]
    async fn limit_counts_one_kind_and_unwanted_jobs_make_room() {
        let mut jobs = Jobs::<u32>::default();
        let start = |jobs: &mut Jobs<u32>, key: u32| {
            jobs.start(key, (1, |it: &u32| it % 2 == key % 2), |()| pending())
        };
        assert_eq!([1, 1, 3, 2].map(|key| start(&mut jobs, key)), [true, false, false, true]);
        jobs.retain(DELAY_MAX, |key| *key != 1).await;
        assert_eq!([3, 4].map(|key| start(&mut jobs, key)), [true, false]);
    }
}
