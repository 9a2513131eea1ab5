//! Tracks shutdown grace periods. Each starts with the first request to the guest, so that time spent queued on a busy
//! host does not count.

use std::{collections::BTreeMap, time::Duration};

use domain::{id::InstanceId, instance::Action};
use tokio::time::Instant;

/// By instance: since when the shutdown is desired, and when the guest was first asked. It is not persisted, so a
/// restarted actor gives each guest a new grace period.
#[derive(Debug, Default)]
pub(super) struct ShutdownGrace(BTreeMap<InstanceId, (u64, Instant)>);

impl ShutdownGrace {
    /// Returns `Kill` for a shutdown whose grace period has expired, otherwise `action`.
    pub(super) fn escalate(&mut self, instance: InstanceId, action: Action) -> Action {
        let Action::Shutdown { since_ms, grace_ms } = action else {
            self.0.remove(&instance);
            return action;
        };
        let requested = self.0.get(&instance).filter(|(since, _)| *since == since_ms);
        match requested.map(|(_, at)| at.elapsed()) {
            Some(elapsed) if elapsed >= Duration::from_millis(grace_ms) => Action::Kill,
            Some(_) => action,
            None => {
                self.0.insert(instance, (since_ms, Instant::now()));
                action
            }
        }
    }

    pub(super) fn forget(&mut self, instance: InstanceId) {
        self.0.remove(&instance);
    }
}

#[cfg(test)]
mod tests {
    use newtype_uuid::GenericUuid;

    use super::*;

    #[tokio::test(start_paused = true)]
    async fn each_shutdown_gets_its_grace_period_from_the_first_request() {
        let instance = InstanceId::from_untyped_uuid(uuid::Uuid::from_u128(1));
        let ask = |since_ms| Action::Shutdown { since_ms, grace_ms: 10_000 };
        // Seconds to advance, the next action, and the expected result.
        let steps = [
            (0, ask(1), ask(1)),
            (9, ask(1), ask(1)),
            // The stop was cancelled and a new one requested, with no pass in between.
            (1, ask(2), ask(2)),
            (9, ask(2), ask(2)),
            (1, ask(2), Action::Kill),
            (0, Action::Idle, Action::Idle),
            (0, ask(2), ask(2)),
        ];
        let mut grace = ShutdownGrace::default();
        for (number, (seconds, wanted, done)) in steps.into_iter().enumerate() {
            tokio::time::advance(Duration::from_secs(seconds)).await;
            assert_eq!(grace.escalate(instance, wanted), done, "step {number}");
        }
    }
}
