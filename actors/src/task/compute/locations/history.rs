//! Decides which measurements are reported. Jitter, a single spike and a short outage write nothing to the log.

/// Consecutive failures after which a recorded round trip is removed.
const FAILURES_TO_REMOVE: u32 = 3;
/// Consecutive deviating measurements after which a recorded round trip is replaced.
const DEVIATIONS_TO_REPLACE: u32 = 2;

/// The latest measurements of one location.
#[derive(Default)]
pub(super) struct History {
    /// `None` if the last measurement failed.
    last_ms: Option<u32>,
    failures: u32,
    deviations: u32,
}

impl History {
    /// Adds a measurement. `recorded` has the round trips that the cluster knows for this node's hosts.
    pub(super) fn add(&mut self, ms: Option<u32>, mut recorded: impl Iterator<Item = u32>) {
        let count = |before: u32, is_met: bool| if is_met { before.saturating_add(1) } else { 0 };
        let is_deviation = ms.is_some_and(|ms| recorded.any(|old| deviates(old, ms)));
        self.last_ms = ms;
        self.failures = count(self.failures, ms.is_none());
        self.deviations = count(self.deviations, is_deviation);
    }

    /// Whether the last measurement must replace a host's record.
    pub(super) fn replaces(&self, recorded: Option<u32>) -> bool {
        match (recorded, self.last_ms) {
            (None, measured) => measured.is_some(),
            (Some(_), None) => self.failures >= FAILURES_TO_REMOVE,
            (Some(old), Some(ms)) => deviates(old, ms) && self.deviations >= DEVIATIONS_TO_REPLACE,
        }
    }

    /// Whether the last measurement failed.
    pub(super) const fn is_failing(&self) -> bool {
        self.failures > 0
    }

    /// Whether the last measurement succeeded and contradicts no record.
    pub(super) const fn is_steady(&self) -> bool {
        self.failures == 0 && self.deviations == 0
    }
}

/// Whether the difference is more than 2 ms and more than a tenth.
fn deviates(old_ms: u32, new_ms: u32) -> bool {
    old_ms.abs_diff(new_ms) > (old_ms / 10).max(2)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_lasting_changes_are_reported() {
        // Measurements and the expected reports, in milliseconds. 0 is a failure, or the removal of the record.
        let check = |measurements: &[u32], expected: &[u32]| {
            let (mut history, mut recorded) = (History::default(), None::<u32>);
            let mut reports = Vec::new();
            for &ms in measurements {
                let measured = (ms > 0).then_some(ms);
                history.add(measured, recorded.into_iter());
                if history.replaces(recorded) {
                    recorded = measured;
                    reports.push(ms);
                }
            }
            assert_eq!(reports, expected, "{measurements:?}");
        };
        check(&[0, 0, 0, 0], &[]);
        check(&[5, 7, 7, 3, 3], &[5]);
        check(&[100, 110, 110, 90, 90], &[100]);
        check(&[20, 90, 20, 90, 20], &[20]);
        check(&[20, 90, 80, 80], &[20, 80]);
        check(&[20, 22, 24, 26], &[20, 26]);
        check(&[20, 0, 0, 20, 0, 0, 90, 0], &[20]);
        check(&[20, 0, 0, 0, 0, 30], &[20, 0, 30]);
    }
}
