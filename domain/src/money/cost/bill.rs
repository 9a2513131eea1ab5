//! Bills: the amounts that have accrued, by account and day.

use std::{collections::BTreeSet, ops::Range, sync::Arc};

use serde::{Deserialize, Serialize};

use super::{DAY_MS, HOUR_MS, Month, narrow};
use crate::{
    Draft, Revision, State,
    label::LabelKey,
    limit,
    name::Name,
    table::{Resource, RowId, Table, identify},
    vm::Vm,
};

/// The label value under which a project is billed once it has [`limit::COST_LABEL_VALUES_MAX`] values in a month.
pub const OTHER_LABEL_VALUE: &str = "other";

/// The owner of a cost.
#[derive(Clone, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Owner {
    /// No project: the part of the cluster's own hosts that is not allocated to VMs.
    #[default]
    Unused,
    /// A project.
    Project(Name),
    /// A deleted project. A later project with the same name neither sees these costs nor has them in its budget.
    Deleted(Name),
}

/// The origin of a cost.
#[derive(Clone, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Source {
    /// The cluster's own hosts.
    #[default]
    OwnHosts,
    /// The provider of this name, which may have been deleted since.
    Provider(Name),
}

/// Everything by which bills can be grouped. The default sorts first.
#[derive(Clone, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Account {
    /// The project that pays.
    pub owner: Owner,
    /// The project's cost label with the VM's value. `None` if the project has no cost label, or the VM lacks it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub label: Option<(LabelKey, String)>,
    /// Own hosts, or a provider.
    pub source: Source,
    /// The provider's region, or an own host's label `region`. Empty if the host has none.
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub region: String,
}

impl Account {
    /// The account that pays for a VM.
    pub(super) fn of(state: &State, vm: &Vm, source: Source, region: String) -> Account {
        let key = state.projects.get(&vm.project).and_then(|project| project.cost_label.as_ref());
        let label = key.and_then(|key| Some((key.clone(), vm.spec.labels.get(key)?.clone())));
        Account { owner: Owner::Project(vm.project.clone()), label, source, region }
    }

    /// The project that pays, unless it was deleted.
    #[must_use]
    pub const fn project(&self) -> Option<&Name> {
        match &self.owner {
            Owner::Project(name) => Some(name),
            Owner::Unused | Owner::Deleted(_) => None,
        }
    }

    pub(super) fn text_bytes(&self) -> usize {
        self.region.len() + self.label.as_ref().map_or(0, |(_, value)| value.len())
    }
}

/// An amount for each day of a month, millionths of the cluster's currency. Days after the last amount are left out.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(transparent)]
pub struct Days(pub Vec<u64>);

impl Days {
    /// The sum of all days.
    #[must_use]
    pub fn total(&self) -> u64 {
        self.0.iter().fold(0, |sum, day| sum.saturating_add(*day))
    }

    /// Adds the amounts of `other`, day by day.
    pub fn add(&mut self, other: &Days) {
        other.0.iter().enumerate().for_each(|(day, micros)| self.add_to_day(day, *micros));
    }

    /// Adds the cost of the part of `period` that is in `month`. Amounts are rounded down, so that the sum never
    /// exceeds what a budget has allowed.
    pub(super) fn accrue(&mut self, month: &Range<u64>, micros_per_hour: u64, period: &Range<u64>) {
        let (mut from, end) = (period.start.max(month.start), period.end.min(month.end));
        while from < end {
            let to = (from - from % DAY_MS + DAY_MS).min(end);
            let micros = i128::from(micros_per_hour) * i128::from(to - from) / i128::from(HOUR_MS);
            let day = usize::try_from((from - month.start) / DAY_MS).unwrap_or_default();
            self.add_to_day(day, narrow(micros));
            from = to;
        }
    }

    fn add_to_day(&mut self, day: usize, micros: u64) {
        if micros > 0 {
            self.0.resize(self.0.len().max(day + 1), 0);
            self.0[day] = self.0[day].saturating_add(micros);
        }
    }
}

/// The key of a bill.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct BillKey {
    /// The month in which the costs accrued.
    pub month: Month,
    /// The account that pays them. It is behind a pointer because every changed row has the size of the largest key.
    pub account: Arc<Account>,
}

impl RowId for BillKey {
    fn text(&self) -> String {
        self.month.to_string()
    }
}

/// The costs of one account in one month. Open [`Charge`](super::Charge)s are not included yet.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Bill {
    /// The month and the account.
    pub key: BillKey,
    /// The amounts.
    pub days: Days,
    /// The entry that changed it last.
    pub revision: Revision,
}

impl Resource for Bill {
    identify! { "bill", |row| key: BillKey = row.key.clone(), name: "", project: row.key.account.project() }

    // Bills outlive their project.
    const BLOCKS_PROJECT_DELETION: bool = false;

    fn text_bytes(&self) -> usize {
        self.key.account.text_bytes() + size_of_val(self.days.0.as_slice())
    }

    fn reindex(state: &mut State, old: Option<&Bill>, new: Option<&Bill>) {
        state.indexes.ledger.shift_bill(old, new);
    }
}

impl State {
    /// The current month.
    #[must_use]
    pub fn month(&self) -> Month {
        Month::of(self.last_wall_ms)
    }

    /// The oldest month whose bills are kept.
    #[must_use]
    pub fn oldest_month(&self) -> Month {
        self.month().minus(limit::BILL_MONTHS - 1)
    }
}

/// Adds the cost of `period` to the account's bills.
pub(super) fn add(draft: &mut Draft, account: &Account, micros_per_hour: u64, period: Range<u64>) {
    let mut month = Month::of(period.start).max(draft.state().oldest_month());
    while month < Month::LAST && month.start_wall_ms() < period.end {
        let mut days = Days::default();
        days.accrue(&(month.start_wall_ms()..month.end_wall_ms()), micros_per_hour, &period);
        if days.total() > 0 {
            let key = BillKey { month, account: account.clone().into() };
            draft.put(with_amounts(&draft.state().bills, key, &days));
        }
        month = month.next();
    }
}

/// Returns the bill that `key` is billed to, with `days` added.
pub(super) fn with_amounts(bills: &Table<Bill>, key: BillKey, days: &Days) -> Bill {
    let key = limit_label_values(bills, key);
    let mut sum = bills.get(&key).map(|bill| bill.days.clone()).unwrap_or_default();
    sum.add(days);
    Bill { key, days: sum, revision: Revision::ZERO }
}

/// Replaces a new label value with [`OTHER_LABEL_VALUE`] if its project, or the cluster, has too many.
fn limit_label_values(bills: &Table<Bill>, mut key: BillKey) -> BillKey {
    if key.account.label.is_none() || bills.contains_key(&key) {
        return key;
    }
    let (month, owner) = (key.month, key.account.owner.clone());
    let account = Account { owner: owner.clone(), ..Account::default() }.into();
    let first = BillKey { month, account };
    let keys = bills.range(first..).map(|(key, _)| key);
    let keys = keys.take_while(|key| key.month == month && key.account.owner == owner);
    let labels: BTreeSet<_> = keys.filter_map(|key| key.account.label.as_ref()).collect();
    let is_full = labels.len() >= limit::COST_LABEL_VALUES_MAX || bills.len() >= limit::BILLS_MAX;
    let is_new = key.account.label.as_ref().is_some_and(|label| !labels.contains(label));
    if is_full
        && is_new
        && let Some((_, value)) = &mut Arc::make_mut(&mut key.account).label
    {
        OTHER_LABEL_VALUE.clone_into(value);
    }
    key
}

/// Deletes bills that are older than [`limit::BILL_MONTHS`], a batch at a time.
pub(super) fn prune(draft: &mut Draft) {
    let (state, oldest) = (draft.state(), draft.state().oldest_month());
    let keys = state.bills.keys().take_while(|key| key.month < oldest).take(limit::BATCH_MAX);
    keys.cloned().collect::<Vec<_>>().into_iter().for_each(|key| draft.delete::<Bill>(key));
}

/// Moves the bills of a deleted project to [`Owner::Deleted`].
pub(crate) fn forget_project(draft: &mut Draft, project: &Name) {
    let bills: Vec<Arc<Bill>> = Bill::rows_in(draft.state(), project).cloned().collect();
    for bill in bills {
        draft.delete::<Bill>(bill.key());
        let mut key = bill.key();
        Arc::make_mut(&mut key.account).owner = Owner::Deleted(project.clone());
        draft.put(with_amounts(&draft.state().bills, key, &bill.days));
    }
}

/// Converts all bills to another currency. The arguments are the price of a US dollar in the old and the new one.
pub(crate) fn convert_bills(draft: &mut Draft, old_dollar_micros: u64, new_dollar_micros: u64) {
    let convert = |micros: &u64| {
        narrow(i128::from(*micros) * i128::from(new_dollar_micros) / i128::from(old_dollar_micros))
    };
    for bill in draft.state().bills.clone().values() {
        let days = Days(bill.days.0.iter().map(convert).collect());
        draft.put(Bill { days, ..Bill::clone(bill) });
    }
}
