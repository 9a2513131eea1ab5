//! A lower retention takes effect after a day, so that a user can undo it like a deletion.

use serde::{Deserialize, Serialize};

use super::{BackupPolicy, Retention, Rules};
use crate::{Feature, State, limit};

/// A retention that a policy still honours besides its own.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct FormerRetention {
    /// As [`Rules::keep`].
    pub keep: Retention,
    /// As [`Rules::keep_deleted_s`].
    pub keep_deleted_s: u32,
    /// Its end: lease time, ms.
    pub until_ms: u64,
}

impl BackupPolicy {
    fn former_in_force(&self, state: &State) -> Option<FormerRetention> {
        self.former.filter(|former| state.now_ms < former.until_ms)
    }

    /// The counts by which it expires backups or snapshots now.
    pub(super) fn keep_in_force(&self, state: &State) -> Retention {
        let own = self.rules.keep;
        self.former_in_force(state).map_or(own, |former| higher_counts(own, former.keep))
    }

    /// The value of [`Rules::keep_deleted_s`] that applies now.
    pub(super) fn keep_deleted_s_in_force(&self, state: &State) -> u32 {
        let own = self.rules.keep_deleted_s;
        self.former_in_force(state).map_or(own, |former| longer_s(own, former.keep_deleted_s))
    }

    /// Returns [`BackupPolicy::former`] for this policy with new rules. Only lower rules begin another day.
    pub(super) fn former_after(&self, state: &State, new: &Rules) -> Option<FormerRetention> {
        if !state.has(Feature::LastingUndelete) {
            return None;
        }

        let old = &self.rules;
        let is_lower = higher_counts(old.keep, new.keep) != new.keep
            || longer_s(old.keep_deleted_s, new.keep_deleted_s) != new.keep_deleted_s;
        if !is_lower {
            return self.former_in_force(state);
        }

        Some(FormerRetention {
            keep: self.keep_in_force(state),
            keep_deleted_s: self.keep_deleted_s_in_force(state),
            until_ms: state.now_ms + limit::DELETED_VM_RETENTION_MS,
        })
    }
}

fn higher_counts(a: Retention, b: Retention) -> Retention {
    Retention {
        last: a.last.max(b.last),
        hours: a.hours.max(b.hours),
        days: a.days.max(b.days),
        weeks: a.weeks.max(b.weeks),
        months: a.months.max(b.months),
        years: a.years.max(b.years),
    }
}

/// The longer of two times, where 0 means for ever.
fn longer_s(a: u32, b: u32) -> u32 {
    if a == 0 || b == 0 { 0 } else { a.max(b) }
}
