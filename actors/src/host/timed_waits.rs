//! Timers for instances that wait until a given lease time, the cluster's replicated clock. That clock advances only
//! with log entries, about once a second in an idle cluster. When a local timer fires, the host's actor evaluates the
//! instance at the lease time that it was waiting for.

use std::{collections::BTreeMap, time::Duration};

use domain::id::InstanceId;
use tokio::time::Instant;

/// By instance: the lease time that it waits for, ms, and the corresponding local time.
#[derive(Debug, Default)]
pub(super) struct TimedWaits(BTreeMap<InstanceId, (u64, Instant)>);

impl TimedWaits {
    /// Starts a wait at the lease time `now_ms`. Returns the local time at which it ends.
    pub(super) fn begin(&mut self, instance: InstanceId, now_ms: u64, until_ms: u64) -> Instant {
        let at = Instant::now() + Duration::from_millis(until_ms.saturating_sub(now_ms));
        self.0.insert(instance, (until_ms, at));
        at
    }

    /// Ends the wait. Returns the lease time to use for the instance: `now_ms`, or the awaited time if that is later
    /// and the timer has expired.
    pub(super) fn end(&mut self, instance: InstanceId, now_ms: u64) -> u64 {
        let waited = self.0.remove(&instance).filter(|(_, at)| *at <= Instant::now());
        waited.map_or(now_ms, |(until_ms, _)| until_ms.max(now_ms))
    }
}

#[cfg(test)]
mod tests {
    use newtype_uuid::GenericUuid;

    use super::*;

    #[tokio::test(start_paused = true)]
    async fn wait_ends_by_local_time_without_a_log_entry() {
        let instance = InstanceId::from_untyped_uuid(uuid::Uuid::from_u128(1));
        // Time elapsed of a 900 ms wait, the state's lease time, and the expected lease time for the instance.
        for (after_ms, state_ms, expected_ms) in
            [(0, 5_000, 5_000), (899, 5_100, 5_100), (900, 5_100, 5_900), (900, 6_000, 6_000)]
        {
            let mut waits = TimedWaits::default();
            let at = waits.begin(instance, 5_000, 5_900);
            assert_eq!(at - Instant::now(), Duration::from_millis(900));
            tokio::time::advance(Duration::from_millis(after_ms)).await;
            assert_eq!(waits.end(instance, state_ms), expected_ms, "after {after_ms} ms");
            assert_eq!(waits.end(instance, state_ms), state_ms, "the wait has ended");
        }
    }
}
