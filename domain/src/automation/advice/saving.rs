//! The ledger of savings: the difference between what a VM or host costs, and what it would cost without advice.

use std::{collections::BTreeMap, sync::Arc};

use serde::{Deserialize, Serialize};

use super::{AdviceId, AdviceSubject, Shape};
use crate::{
    Revision, State,
    cost::{Month, Source},
    limit,
    name::Name,
    table::{Resource, identify},
    time::HOUR_MS,
    variants::variants,
};

/// The money that advice has saved on one VM or host. Later advice about the same VM continues the row, so nothing
/// counts twice. Amounts are millionths of the cluster's currency.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Saving {
    /// The advice that began it. Also its key.
    pub advice: AdviceId,
    /// The VM or host, which may have been deleted since.
    pub subject: AdviceSubject,
    /// `None` for a host, and once the VM's project is deleted.
    pub project: Option<Name>,
    /// The name of the VM or host at the time of the change.
    pub name: Name,
    /// For example `m5.xlarge → r6a.large`.
    pub change: String,
    /// Own hosts, or the provider before the change.
    pub source: Source,
    /// The region before the change; can be empty for an own host.
    pub region: String,
    /// `None` for a host.
    pub baseline: Option<Baseline>,
    /// The current price without the change.
    pub before_micros_per_hour: u64,
    /// The current price. It includes both machines while a VM has two.
    pub after_micros_per_hour: u64,
    /// The amount saved in each month until `since_wall_ms`. It is negative if the change has cost more.
    pub settled_micros: BTreeMap<Month, i64>,
    /// When the prices last changed, or the saving ended: Unix milliseconds.
    pub since_wall_ms: u64,
    /// When the change began, Unix milliseconds.
    pub started_wall_ms: u64,
    /// `None` while it accrues.
    pub end: Option<SavingEnd>,
    /// The entry that changed it last.
    pub revision: Revision,
}

/// The machine that a VM would have without advice.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Baseline {
    /// The VM before the first change.
    pub from: Shape,
    /// The VM after the latest change. The saving ends when the VM differs from this.
    pub to: Shape,
    /// The old machine's price, without disks and address. It follows the provider's prices.
    pub machine_micros_per_hour: u64,
    /// Whether a commitment paid for the old machine.
    pub was_committed: bool,
}

/// The reason why a saving has ended.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
#[derive(strum::IntoStaticStr)]
#[strum(serialize_all = "snake_case")]
pub enum SavingEnd {
    /// The VM is as it was before: the change was undone, or has failed.
    Undone,
    /// A user or a failover has changed the VM.
    Changed,
    /// The VM, the host or the old provider was deleted.
    Deleted,
    /// The host is on again.
    Woken,
    /// A year has passed.
    Expired,
}

variants!(SavingEnd: as_str);

impl Saving {
    /// The amount saved up to this time.
    #[must_use]
    pub fn saved_micros(&self, wall_ms: u64) -> i64 {
        self.by_month(wall_ms).into_values().fold(0, i64::saturating_add)
    }

    /// The amount saved in one month, up to this time.
    #[must_use]
    pub fn saved_in(&self, month: Month, wall_ms: u64) -> i64 {
        self.by_month(wall_ms).get(&month).copied().unwrap_or(0)
    }

    fn by_month(&self, wall_ms: u64) -> BTreeMap<Month, i64> {
        let until = if self.end.is_some() { 0 } else { wall_ms.min(self.expires_wall_ms()) };
        let rate = i128::from(self.before_micros_per_hour) - i128::from(self.after_micros_per_hour);
        let (mut months, mut from) = (self.settled_micros.clone(), self.since_wall_ms);
        while from < until {
            let month = Month::of(from);
            let to = if month == Month::of(until) { until } else { month.end_wall_ms() };
            let sum = months.entry(month).or_default();
            *sum = saturate(i128::from(*sum) + rate * i128::from(to - from) / i128::from(HOUR_MS));
            from = to;
        }
        months
    }

    /// Returns the row with all amounts up to this time settled. If the clock went back, no time counts twice.
    pub(super) fn settled(&self, wall_ms: u64) -> Saving {
        let since_wall_ms = wall_ms.min(self.expires_wall_ms()).max(self.since_wall_ms);
        Saving { settled_micros: self.by_month(wall_ms), since_wall_ms, ..self.clone() }
    }

    pub(super) const fn expires_wall_ms(&self) -> u64 {
        self.started_wall_ms.saturating_add(limit::SAVING_MS)
    }
}

pub(super) fn saturate(amount: i128) -> i64 {
    i64::try_from(amount).unwrap_or(if amount < 0 { i64::MIN } else { i64::MAX })
}

impl Resource for Saving {
    identify! { "saving", |row| key: AdviceId = row.advice, name: row.name.as_str(), project: row.project.as_ref() }

    // Savings outlive their project, like bills.
    const BLOCKS_PROJECT_DELETION: bool = false;

    fn text_bytes(&self) -> usize {
        self.change.len() + self.region.len()
    }

    fn reindex(state: &mut State, old: Option<&Saving>, new: Option<&Saving>) {
        state.indexes.advice.shift_saving(old, new);
    }
}

impl State {
    /// The saving that accrues for a VM or host.
    #[must_use]
    pub fn saving_of(&self, subject: AdviceSubject) -> Option<&Arc<Saving>> {
        self.savings.get(self.indexes.advice.open_savings.get(&subject)?)
    }

    /// Sums all savings up to this time by source and region. It visits every row.
    #[must_use]
    pub fn saved_by_region(&self, wall_ms: u64) -> BTreeMap<(Source, String), i64> {
        let mut sums = BTreeMap::new();
        for row in self.savings.values() {
            let sum: &mut i64 = sums.entry((row.source.clone(), row.region.clone())).or_default();
            *sum = sum.saturating_add(row.saved_micros(wall_ms));
        }
        sums
    }
}
