//! Lease time, the cluster's replicated clock: the state's lease time when the leader took over, plus the time elapsed
//! on the leader since then.
//!
//! Elapsed time comes from the boot clock, which runs during suspend and cannot be set. Leases never use the wall
//! clock.

use std::time::Duration;

use parking_lot::Mutex;

use crate::{InjectedBug, environment::Clocks};

pub(crate) struct LeaseClock {
    clocks: Clocks,
    term_start: Mutex<Option<TermStart>>,
}

struct TermStart {
    term: u64,
    base_ms: u64,
    began: Duration,
}

impl LeaseClock {
    pub(crate) fn new(clocks: Clocks) -> LeaseClock {
        LeaseClock { clocks, term_start: Mutex::default() }
    }

    /// Returns the lease time, ms, for a proposal by this node as leader of `term`. `now_ms` is the lease time of its
    /// state, which must include an entry of its own from that term. Two leaders' ranges of lease time cannot overlap:
    /// the later leader starts counting only after applying all committed entries of the earlier one.
    pub(crate) fn stamp(&self, term: u64, now_ms: u64) -> u64 {
        let mut term_start = self.term_start.lock();
        let now = if InjectedBug::WallClockLeases.is_active() {
            Duration::from_millis((self.clocks.wall_ms)())
        } else {
            (self.clocks.since_boot)()
        };
        let current = term_start
            .take_if(|term_start| term_start.term == term)
            .unwrap_or(TermStart { term, base_ms: now_ms, began: now });
        let elapsed = now.saturating_sub(current.began);
        let at_ms = current.base_ms + u64::try_from(elapsed.as_millis()).unwrap_or(u64::MAX);
        *term_start = Some(current);
        at_ms.max(now_ms)
    }

    /// Moves a leader's lease time forward.
    pub(crate) fn skip(&self, ms: u64) {
        let mut term_start = self.term_start.lock();
        term_start.iter_mut().for_each(|term_start| term_start.base_ms += ms);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn lease_time_continues_and_never_turns_back() {
        let clock = LeaseClock::new(Clocks::REAL);
        let first = clock.stamp(1, 1_000);
        assert!((1_000..1_100).contains(&first));
        // A stamp is never earlier than the state's lease time.
        assert_eq!(clock.stamp(1, 9_000_000), 9_000_000);
        // A new term starts from the state's lease time.
        assert!((500..600).contains(&clock.stamp(2, 500)));
    }
}
