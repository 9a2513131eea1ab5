//! Detects a migration that does not converge.

use domain::operation::Progress;

/// Counts the rounds since the data remaining at the start of a round reached a new minimum. Within a round it always
/// falls, so only the starts are compared.
pub(super) struct StallDetector {
    pub(super) rounds_max: u32,
    pub(super) round: u32,
    pub(super) min_bytes: u64,
    pub(super) min_round: u32,
}

impl StallDetector {
    pub(super) fn new(rounds_max: u32) -> StallDetector {
        StallDetector { rounds_max, round: 0, min_bytes: u64::MAX, min_round: 0 }
    }

    /// Whether the remaining data has not fallen for more than `rounds_max` rounds.
    pub(super) fn is_stalled(&mut self, progress: Progress) -> bool {
        if progress.rounds == self.round {
            return false;
        }
        self.round = progress.rounds;
        if progress.remaining_bytes < self.min_bytes {
            self.min_bytes = progress.remaining_bytes;
            self.min_round = progress.rounds;
        }
        progress.rounds.saturating_sub(self.min_round) > self.rounds_max
    }
}
