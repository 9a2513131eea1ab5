//! Decides when the copy is written.

use std::time::{Duration, Instant};

/// This many pending entries are written without waiting for more.
const ENTRIES_TOGETHER: u64 = 16_384;
/// Smallest batch that is written early to save its events, unless it is half of the ring buffer.
const ENTRIES_TOGETHER_MIN: u64 = 512;
/// After a write, the thread pauses for this multiple of the CPU time used. That limits it to 10% of a core even if
/// another core is idle, because busy cores slow each other down.
const REST: u32 = 9;

/// Rate limit for the writer thread.
pub(super) struct Pace {
    /// Longest wait for a small batch to grow.
    wait: Duration,
    worked_at: Instant,
    rests_until: Instant,
}

/// The entries that are not in the copy yet.
#[derive(Clone, Copy, Debug)]
pub(super) struct Waiting {
    /// Number of pending entries.
    pub(super) entries: u64,
    /// Number of most recent entries whose events are still in the ring buffer.
    pub(super) known: u64,
    /// Whether the ring buffer has dropped older events.
    pub(super) forgotten: bool,
}

impl Pace {
    pub(super) fn new(wait: Duration) -> Pace {
        let now = Instant::now();
        Pace { wait, worked_at: now, rests_until: now }
    }

    /// Whether it is time to write.
    pub(super) fn is_due(&self, waiting: Waiting) -> bool {
        self.is_due_at(Instant::now(), waiting)
    }

    fn is_due_at(&self, now: Instant, waiting: Waiting) -> bool {
        let waited = now.saturating_duration_since(self.worked_at);
        let due = waiting.is_urgent() || waited >= self.wait;
        due && now >= self.rests_until
    }

    /// Runs `work` and computes the pause that follows it.
    pub(super) fn work<T>(&mut self, work: impl FnOnce() -> T) -> T {
        let before = processor_time();
        let done = work();
        self.worked_at = Instant::now();
        self.rests_until = self.worked_at + REST * processor_time().saturating_sub(before);
        done
    }
}

impl Waiting {
    /// Whether to write now: many entries are pending, or the ring buffer is full and may soon drop their events. Once
    /// it has dropped them, the whole copy must be rewritten. That is not urgent, as the machine is evidently busy.
    fn is_urgent(self) -> bool {
        let Waiting { entries, known, forgotten } = self;
        let soon_gone =
            forgotten && 4 * entries >= known && entries >= ENTRIES_TOGETHER_MIN.min(known / 2);
        (entries >= ENTRIES_TOGETHER || soon_gone) && entries <= known
    }
}

/// CPU time used by this thread.
fn processor_time() -> Duration {
    let spent = rustix::time::clock_gettime(rustix::time::ClockId::ThreadCPUTime);
    spent.try_into().unwrap_or_default()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn entries_are_batched_until_their_events_are_at_risk() {
        let many = ENTRIES_TOGETHER;
        for (entries, known, forgotten, urgent) in [
            // A new cluster: the ring buffer has dropped nothing.
            (0, 0, false, false),
            (600, 600, false, false),
            (many, many, false, true),
            (600, 2_500, true, false),
            (600, 2_400, true, true),
            (500, 2_000, true, false),
            // Large events: the ring buffer holds few of them.
            (49, 100, true, false),
            (50, 100, true, true),
            // Events of pending entries were dropped already.
            (101, 100, true, false),
            (many, many - 1, true, false),
        ] {
            let waiting = Waiting { entries, known, forgotten };
            assert_eq!(waiting.is_urgent(), urgent, "{waiting:?}");
        }
    }

    #[test]
    fn writer_pauses_for_nine_times_its_cpu_time() {
        let mut pace = Pace::new(Duration::ZERO);
        let waiting = Waiting { entries: 0, known: 0, forgotten: false };
        assert!(pace.is_due(waiting));
        pace.work(|| {
            let begun = processor_time();
            while processor_time() < begun + Duration::from_millis(10) {}
        });
        // Use fixed instants, not the clock: the machine may stall for longer than the pause.
        for now in [pace.worked_at, pace.rests_until - Duration::from_millis(1)] {
            assert!(!pace.is_due_at(now, waiting));
        }
        assert!(pace.is_due_at(pace.rests_until, waiting));
        assert!(pace.rests_until - pace.worked_at >= Duration::from_millis(90));
        // Sleeping uses no CPU time.
        pace.work(|| std::thread::sleep(Duration::from_millis(50)));
        assert!(pace.rests_until - pace.worked_at < Duration::from_millis(90));
    }
}
