//! A circuit breaker. After 5 failures in a row it lets one request through every 30 s.

use std::{
    sync::{Mutex, PoisonError},
    time::Duration,
};

use drivers::{DriverError, ErrorKind};
use telemetry::Present;
use tokio::time::Instant;

use super::record;
use crate::Kind;

/// Consecutive failures that open the breaker.
const FAILURES_MAX: u32 = 5;
/// Interval between trial requests.
const PAUSE: Duration = Duration::from_secs(30);
/// A delete may be the trial this much earlier, because it saves money.
const HEAD_START: Duration = Duration::from_secs(5);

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
    tried: Instant,
    _shown: Present,
}

impl Breaker {
    pub(super) fn new(kind: Kind, region: &str) -> Breaker {
        Breaker { kind, region: region.to_owned(), state: Mutex::default() }
    }

    /// Fails while the breaker is open, unless a trial request is due.
    pub(super) fn pass(&self, deletes: bool) -> Result<(), DriverError> {
        let mut state = self.state.lock().unwrap_or_else(PoisonError::into_inner);
        let Some(open) = &mut state.open else { return Ok(()) };
        let pause = if deletes { PAUSE - HEAD_START } else { PAUSE };
        let left = pause.saturating_sub(open.tried.elapsed());
        if left.is_zero() {
            open.tried = Instant::now();
            return Ok(());
        }
        let why = format!(
            "the cloud has not responded to {FAILURES_MAX} requests in a row; retrying in {} s",
            left.as_secs() + 1
        );
        Err(DriverError::new(ErrorKind::Transient, why))
    }

    /// Records whether the cloud responded.
    pub(super) fn heard(&self, has_answered: bool) {
        let mut state = self.state.lock().unwrap_or_else(PoisonError::into_inner);
        let (cloud, region) = (self.kind.as_str(), &self.region);
        if has_answered {
            if std::mem::take(&mut *state).open.is_some() {
                tracing::info!(cloud, region, "the cloud is reachable again");
            }
            return;
        }
        state.failures = state.failures.saturating_add(1);
        if state.failures >= FAILURES_MAX && state.open.is_none() {
            let shown = record::BREAKERS.enter([cloud.to_owned(), region.clone()]);
            state.open = Some(Open { tried: Instant::now(), _shown: shown });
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
        Answers,
        Waits(u64),
        Passes(bool),
        Refuses(bool),
    }

    #[tokio::test(start_paused = true)]
    async fn breaker_opens_after_failures_and_closes_after_a_successful_trial() {
        use Step::{Answers, Fails, Passes, Refuses, Waits};
        let (delete, other) = (true, false);
        let breaker = Breaker::new(Kind::Aws, "there");
        for (number, step) in [
            Fails(4),
            Passes(other),
            Answers,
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
            Answers,
            Passes(other),
            Passes(other),
            Fails(4),
            Passes(other),
        ]
        .into_iter()
        .enumerate()
        {
            match step {
                Fails(count) => (0..count).for_each(|_| breaker.heard(false)),
                Answers => breaker.heard(true),
                Waits(seconds) => tokio::time::advance(Duration::from_secs(seconds)).await,
                Passes(deletes) => assert_eq!(breaker.pass(deletes), Ok(()), "step {number}"),
                Refuses(deletes) => {
                    let kind = breaker.pass(deletes).map_err(|error| error.kind);
                    assert_eq!(kind, Err(ErrorKind::Transient), "step {number}");
                }
            }
        }
    }
}
