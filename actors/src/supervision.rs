//! Restarts of failed actors, with exponential backoff. The number of restarts is unlimited: a node is useless without
//! its actors, and the delay limits the harm of a crash loop.

use std::{
    collections::VecDeque,
    time::{Duration, Instant},
};

use ractor::{Actor, ActorCell, SupervisionEvent};

const WINDOW: Duration = Duration::from_secs(60);
const RESTART_DELAY_MIN: Duration = Duration::from_millis(100);
const RESTART_DELAY_MAX: Duration = Duration::from_secs(30);

/// The failures of one child in the last minute.
#[derive(Debug, Default)]
pub(crate) struct Failures(VecDeque<Instant>);

impl Failures {
    /// Records a failure, and returns the delay before the restart.
    pub(crate) fn record(&mut self) -> Duration {
        let now = Instant::now();
        while self.0.front().is_some_and(|then| now.duration_since(*then) > WINDOW) {
            self.0.pop_front();
        }
        let doublings = u32::try_from(self.0.len()).unwrap_or(u32::MAX).min(16);
        self.0.push_back(now);
        (RESTART_DELAY_MIN * 2_u32.pow(doublings)).min(RESTART_DELAY_MAX)
    }
}

/// Starts an actor as a child of `supervisor`.
pub(crate) async fn spawn<A: Actor>(
    actor: A,
    arguments: A::Arguments,
    supervisor: ActorCell,
) -> Result<ActorCell, String> {
    let spawned = Actor::spawn_linked(None, actor, arguments, supervisor).await;
    spawned.map(|(actor, _)| actor.get_cell()).map_err(|error| error.to_string())
}

/// Returns the child and its exit reason, if the event says that a child has ended.
pub(crate) fn child_exit(event: SupervisionEvent) -> Option<(ActorCell, Option<String>)> {
    match event {
        SupervisionEvent::ActorFailed(child, error) => Some((child, Some(error.to_string()))),
        SupervisionEvent::ActorTerminated(child, _, reason) => Some((child, reason)),
        SupervisionEvent::ActorStarted(_) | SupervisionEvent::ProcessGroupChanged(_) => None,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn restart_delay_grows_up_to_a_limit() {
        let mut failures = Failures::default();
        let delays: Vec<Duration> = (0..20).map(|_| failures.record()).collect();
        assert_eq!(delays[0], RESTART_DELAY_MIN);
        assert!(delays.windows(2).all(|pair| pair[0] <= pair[1]));
        assert_eq!(delays[19], RESTART_DELAY_MAX);
    }
}
