//! A circuit breaker. After 5 failures in a row it lets one request through every 30 s.

use std::time::Duration;

use drivers::{DriverError, ErrorKind};
use parking_lot::Mutex;
use telemetry::CountGuard;
use tokio::time::Instant;

use super::record;
use crate::Kind;

/// Consecutive failures that open the breaker.
const FAILURES_MAX: u32 = 5;
/// Interval between trial requests.
const TRIAL_INTERVAL: Duration = Duration::from_secs(30);
/// A delete request may be sent as the trial this much earlier than others, because deleting saves money.
const DELETE_HEAD_START: Duration = Duration::from_secs(5);

/// Open while the cloud is unreachable.
pub(super) struct Breaker {
    kind: Kind,
    region: String,
    state: Mutex<State>,
}

#[derive(Default)]
struct State {
    /// Failures in a row.
    failures: u32,
    /// Set while the breaker is open.
    open: Option<Open>,
}

struct Open {
    last_trial: Instant,
    _gauge: CountGuard,
}

impl Breaker {
    pub(super) fn new(kind: Kind, region: &str) -> Breaker {
        Breaker { kind, region: region.to_owned(), state: Mutex::default() }
    }

    /// Fails while the breaker is open, unless a trial request is due.
    pub(super) fn check(&self, is_delete: bool) -> Result<(), DriverError> {
        let mut state = self.state.lock();
        let Some(open) = &mut state.open else { return Ok(()) };
        let interval = if is_delete { TRIAL_INTERVAL - DELETE_HEAD_START } else { TRIAL_INTERVAL };
        let left = interval.saturating_sub(open.last_trial.elapsed());
        if left.is_zero() {
            open.last_trial = Instant::now();
            return Ok(());
        }
        let reason = format!(
            "the cloud has not responded to {FAILURES_MAX} requests in a row; retrying in {} s",
            left.as_secs() + 1
        );
        Err(DriverError::new(ErrorKind::Transient, reason))
    }

    /// Records whether the cloud responded.
    pub(super) fn record_result(&self, responded: bool) {
        let mut state = self.state.lock();
        let (cloud, region) = (self.kind.as_str(), &self.region);
        if responded {
            if std::mem::take(&mut *state).open.is_some() {
                tracing::info!(cloud, region, "the cloud is reachable again");
            }
            return;
        }
        state.failures = state.failures.saturating_add(1);
        if state.failures >= FAILURES_MAX && state.open.is_none() {
            let gauge = record::BREAKERS.enter([cloud.to_owned(), region.clone()]);
            state.open = Some(Open { last_trial: Instant::now(), _gauge: gauge });
            tracing::warn!(
                cloud,
                region,
                "the cloud is unreachable; sending only one trial request every 30 s"
            );
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    enum Step {
        Fails(u32),
        Responds,
        Waits(u64),
        Passes(bool),
        Refuses(bool),
    }

    #[tokio::test(start_paused = true)]
    async fn breaker_opens_after_failures_and_closes_after_a_successful_trial() {
        use Step::{Fails, Passes, Refuses, Responds, Waits};
        let (delete, other) = (true, false);
        let breaker = Breaker::new(Kind::Aws, "there");
        for (number, step) in [
            Fails(4),
            Passes(other),
            Responds,
            Fails(4),
            Passes(other),
            Fails(1),
            Refuses(other),
            Refuses(delete),
            Waits(25),
            Refuses(other),
            Passes(delete),
            Refuses(delete),
            Fails(1),
            Waits(25),
            Refuses(other),
            Waits(5),
            Passes(other),
            Refuses(other),
            Refuses(delete),
            Responds,
            Passes(other),
            Passes(other),
            Fails(4),
            Passes(other),
        ]
        .into_iter()
        .enumerate()
        {
            match step {
                Fails(count) => (0..count).for_each(|_| breaker.record_result(false)),
                Responds => breaker.record_result(true),
                Waits(seconds) => tokio::time::advance(Duration::from_secs(seconds)).await,
                Passes(is_delete) => assert_eq!(breaker.check(is_delete), Ok(()), "step {number}"),
                Refuses(is_delete) => {
                    let kind = breaker.check(is_delete).map_err(|error| error.kind);
                    assert_eq!(kind, Err(ErrorKind::Transient), "step {number}");
                }
            }
        }
    }
}
