//! Decides when the on-disk copy of the state (in sled) is written. Writes are batched, but an incremental write needs
//! the entries' events, which the state keeps only in a bounded ring buffer. A busy node writes nothing: its
//! snapshots are frequent, and requests need the processors.

use std::time::{Duration, Instant};

use crate::environment::{IDLE_FACTOR, thread_cpu_time};

/// This many pending entries are written without waiting for more.
const BATCH_ENTRIES: u64 = 16_384;
/// Smallest batch that is written early to save its events, unless it is half of the ring buffer.
const BATCH_ENTRIES_MIN: u64 = 512;
/// A node is busy if it applies this many entries within `BUSY_WINDOW`. An idle cluster of 100 nodes has a quarter of that.
const BUSY_ENTRIES: u64 = 2_000;
const BUSY_WINDOW: Duration = Duration::from_secs(5);

/// Rate limit for the writer thread.
pub(super) struct WriteThrottle {
    /// Longest wait for a small batch to grow.
    max_wait: Duration,
    last_write_at: Instant,
    idle_until: Instant,
    /// The time and the backlog from which entries are counted towards `BUSY_ENTRIES`.
    counted_from: (Instant, u64),
}

/// The entries that are not in the copy yet.
#[derive(Clone, Copy, Debug)]
pub(super) struct Backlog {
    /// Number of pending entries.
    pub(super) entries: u64,
    /// Number of most recent entries whose events are still in the ring buffer.
    pub(super) retained: u64,
    /// Whether the ring buffer has dropped older events.
    pub(super) has_dropped: bool,
}

impl WriteThrottle {
    pub(super) fn new(max_wait: Duration) -> WriteThrottle {
        let now = Instant::now();
        WriteThrottle { max_wait, last_write_at: now, idle_until: now, counted_from: (now, 0) }
    }

    /// Whether it is time to write.
    pub(super) fn is_due(&mut self, backlog: Backlog) -> bool {
        self.is_due_at(Instant::now(), backlog)
    }

    fn is_due_at(&mut self, now: Instant, backlog: Backlog) -> bool {
        let (since, entries) = self.counted_from;
        let is_busy = backlog.entries >= entries + BUSY_ENTRIES;
        if is_busy {
            self.idle_until = self.idle_until.max(now + BUSY_WINDOW);
        }
        if is_busy || now >= since + BUSY_WINDOW {
            self.counted_from = (now, backlog.entries);
        }
        let waited = now.saturating_duration_since(self.last_write_at);
        let due = backlog.is_urgent() || waited >= self.max_wait;
        due && now >= self.idle_until
    }

    /// Runs `work` and computes the pause that follows it.
    pub(super) fn work<T>(&mut self, work: impl FnOnce() -> T) -> T {
        let before = thread_cpu_time();
        let done = work();
        self.last_write_at = Instant::now();
        self.counted_from = (self.last_write_at, 0);
        self.idle_until =
            self.last_write_at + IDLE_FACTOR * thread_cpu_time().saturating_sub(before);
        done
    }
}

impl Backlog {
    /// Whether to write now: many entries are pending, or the ring buffer is full and may soon drop their events. Once
    /// it has dropped them, the whole copy must be rewritten. That is not urgent, as the machine is evidently busy.
    fn is_urgent(self) -> bool {
        let Backlog { entries, retained, has_dropped } = self;
        let is_at_risk = has_dropped
            && 4 * entries >= retained
            && entries >= BATCH_ENTRIES_MIN.min(retained / 2);
        (entries >= BATCH_ENTRIES || is_at_risk) && entries <= retained
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn entries_are_batched_until_their_events_are_at_risk() {
        let many = BATCH_ENTRIES;
        for (entries, retained, has_dropped, urgent) in [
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
            let backlog = Backlog { entries, retained, has_dropped };
            assert_eq!(backlog.is_urgent(), urgent, "{backlog:?}");
        }
    }

    #[test]
    fn writer_waits_until_a_load_has_ended() {
        // The entries in each of the first 100 seconds, and the second of the first write.
        for (per_s, expected) in [(0, 60), (250, 60), (500, 105), (10_000, 105)] {
            let mut pace = WriteThrottle::new(Duration::from_secs(60));
            let begun = pace.last_write_at;
            let first = (1..200).find(|second: &u64| {
                let entries = per_s * (*second).min(100);
                let backlog = Backlog { entries, retained: entries, has_dropped: false };
                pace.is_due_at(begun + Duration::from_secs(*second), backlog)
            });
            assert_eq!(first, Some(expected), "{per_s} entries a second");
        }
    }

    #[test]
    fn writer_pauses_for_nine_times_its_cpu_time() {
        let mut pace = WriteThrottle::new(Duration::ZERO);
        let backlog = Backlog { entries: 0, retained: 0, has_dropped: false };
        assert!(pace.is_due(backlog));
        pace.work(|| {
            let begun = thread_cpu_time();
            while thread_cpu_time() < begun + Duration::from_millis(10) {}
        });
        // Use fixed instants, not the clock: the machine may stall for longer than the pause.
        for now in [pace.last_write_at, pace.idle_until - Duration::from_millis(1)] {
            assert!(!pace.is_due_at(now, backlog));
        }
        assert!(pace.is_due_at(pace.idle_until, backlog));
        assert!(pace.idle_until - pace.last_write_at >= Duration::from_millis(90));
        // Sleeping uses no CPU time.
        pace.work(|| std::thread::sleep(Duration::from_millis(50)));
        assert!(pace.idle_until - pace.last_write_at < Duration::from_millis(90));
    }
}
