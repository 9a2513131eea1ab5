//! The wall time of a log entry: the leader's clock, bounded by the median of the nodes' clocks. Otherwise a leader
//! that is a day ahead would expire tokens, credentials and silences early, which cannot be undone.

use crate::{State, limit};

impl State {
    /// The wall time for an entry at `at_ms` on the cluster's clock, given the leader's own clock `own_ms`.
    #[must_use]
    pub fn wall_ms(&self, at_ms: u64, own_ms: u64) -> u64 {
        let mut clocks = self.reported_clocks(at_ms);
        if clocks.len() * 2 <= self.awake_node_count() {
            return own_ms;
        }
        clocks.sort_unstable();
        // With an even number of clocks, either of the middle two may be right.
        let (low, high) = (clocks[(clocks.len() - 1) / 2], clocks[clocks.len() / 2]);
        own_ms.clamp(
            low.saturating_sub(limit::CLOCK_SKEW_MS_MAX),
            high.saturating_add(limit::CLOCK_SKEW_MS_MAX),
        )
    }

    /// Whether most nodes that report their clock, and at least two if the cluster has two, agree that the time of the
    /// last entry has come. Check it before you destroy something because of a date.
    #[must_use]
    pub fn is_wall_time_confirmed(&self) -> bool {
        let clocks = self.reported_clocks(self.now_ms);
        let earliest = self.last_wall_ms.saturating_sub(limit::CLOCK_SKEW_MS_MAX);
        let agreeing = clocks.iter().filter(|clock| **clock >= earliest).count();
        agreeing * 2 > clocks.len() && agreeing >= self.awake_node_count().min(2)
    }

    /// The clocks of the nodes that have reported lately, advanced to `at_ms` on the cluster's clock.
    fn reported_clocks(&self, at_ms: u64) -> Vec<u64> {
        let conditions = self.nodes.keys().filter_map(|node| self.condition_of(*node));
        let conditions = conditions.filter(|condition| condition.wall_ms > 0);
        conditions.map(|condition| condition.wall_ms_at(at_ms)).collect()
    }
}
