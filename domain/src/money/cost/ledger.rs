//! The ledger: sums over charges and bills, from which the use of a budget follows at any moment without a scan.
//!
//! The cost of many charges between two times is linear in these times. So the ledger keeps three sums for each
//! month: price, price × start and price × end.

use std::ops::Range;

use imbl::OrdSet;

use super::{Account, Bill, Charge, ChargeKey, DAY_MS, HOUR_MS, Month, Source, narrow};
use crate::{
    State,
    id::VmGroupId,
    name::Name,
    table::{Amount, Resource, Sums, shift},
};

/// The holder of a budget.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Payer {
    /// A project, for its machines at all providers.
    Project(Name),
    /// A provider, for the machines of all projects.
    Provider(Name),
}

/// The use of a budget by rented machines, with their disks and addresses. Amounts are millionths of the currency.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct BudgetUse {
    /// The budget for each month, if there is one.
    pub budget_micros: Option<u64>,
    /// The current month.
    pub month: Month,
    /// The cost so far in this month.
    pub spent_micros: u64,
    /// `spent_micros`, plus the cost of the present machines until their VMs expire or the month ends.
    pub taken_micros: u64,
    /// The cost of the present machines in the next month, which counts as 31 days.
    pub taken_next_micros: u64,
}

impl BudgetUse {
    /// The taken share of the budget in the fuller of the two months, percent, rounded down. `None` without a budget.
    #[must_use]
    pub fn percent(&self) -> Option<u64> {
        let taken = i128::from(self.taken_micros.max(self.taken_next_micros));
        Some(narrow(taken * 100 / i128::from(self.budget_micros?.max(1))))
    }
}

/// Sums over some charges: of their hourly prices, and of each price times a time in milliseconds.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
struct Moments {
    price: i128,
    price_ms: i128,
}

impl Moments {
    fn of(micros_per_hour: u64, wall_ms: u64) -> Moments {
        let price = i128::from(micros_per_hour);
        Moments { price, price_ms: price * i128::from(wall_ms.min(i64::MAX.unsigned_abs() >> 16)) }
    }
}

impl Amount for i128 {
    fn plus(self, other: i128) -> i128 {
        self + other
    }
    fn minus(self, other: i128) -> i128 {
        self - other
    }
}

impl Amount for Moments {
    fn plus(self, other: Moments) -> Moments {
        Moments { price: self.price + other.price, price_ms: self.price_ms + other.price_ms }
    }
    fn minus(self, other: Moments) -> Moments {
        Moments { price: self.price - other.price, price_ms: self.price_ms - other.price_ms }
    }
}

/// The index over charges and bills.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct Ledger {
    billed: Sums<(Payer, Month), i128>,
    /// The current prices, by the month in which the charges began.
    starts: Sums<(Payer, Month), Moments>,
    /// The reserved prices, by the month in which the VMs expire.
    ends: Sums<(Payer, Month), Moments>,
    by_end: OrdSet<(u64, ChargeKey)>,
    /// The holds, by their group.
    pub(super) holds: OrdSet<(Option<VmGroupId>, ChargeKey)>,
}

/// The project and the provider that have an account's costs in their budgets. Own hosts are in no budget.
pub(super) fn payers(account: &Account) -> [Option<Payer>; 2] {
    match &account.source {
        Source::OwnHosts => [None, None],
        Source::Provider(name) => {
            [account.project().cloned().map(Payer::Project), Some(Payer::Provider(name.clone()))]
        }
    }
}

/// Replaces a row's `old` amount with its `new` one, for each of its payers.
fn shift_payers<V: Amount>(
    sums: &mut Sums<(Payer, Month), V>,
    old: Option<(&Account, Month, V)>,
    new: Option<(&Account, Month, V)>,
) {
    let entries = |entry: Option<(&Account, Month, V)>| match entry {
        Some((account, month, amount)) => payers(account).map(|it| Some(((it?, month), amount))),
        None => [None, None],
    };
    entries(old).into_iter().zip(entries(new)).for_each(|(old, new)| sums.shift(old, new));
}

impl Ledger {
    pub(super) fn shift_bill(&mut self, old: Option<&Bill>, new: Option<&Bill>) {
        fn entry(bill: &Bill) -> (&Account, Month, i128) {
            (&bill.key.account, bill.key.month, bill.days.total().into())
        }
        shift_payers(&mut self.billed, old.map(entry), new.map(entry));
    }

    pub(super) fn shift_charge(&mut self, old: Option<&Charge>, new: Option<&Charge>) {
        fn start(charge: &Charge) -> (&Account, Month, Moments) {
            let since = charge.since_wall_ms;
            (&charge.account, Month::of(since), Moments::of(charge.micros_per_hour, since))
        }
        fn end(charge: &Charge) -> (&Account, Month, Moments) {
            let until = charge.until_wall_ms.unwrap_or(u64::MAX);
            (&charge.account, Month::of(until), Moments::of(charge.reserved_micros_per_hour, until))
        }
        shift_payers(&mut self.starts, old.map(start), new.map(start));
        shift_payers(&mut self.ends, old.map(end), new.map(end));
        let by_end = |charge: &Charge| Some((charge.until_wall_ms?, charge.key()));
        shift(&mut self.by_end, old.and_then(by_end), new.and_then(by_end));
        let hold = |charge: &Charge| charge.is_hold().then(|| (charge.group, charge.key()));
        shift(&mut self.holds, old.and_then(hold), new.and_then(hold));
    }

    /// The cost of the open charges from the start of `month` until `now`, which is in it: millionths × ms per hour.
    fn accrued(&self, payer: &Payer, month: Month, now: u64) -> i128 {
        let sums = self.starts.range((payer.clone(), Month::default())..=(payer.clone(), month));
        let cost = |((_, began), sum): (&(Payer, Month), &Moments)| match *began == month {
            true => sum.price * i128::from(now) - sum.price_ms,
            false => sum.price * i128::from(now - month.start_wall_ms()),
        };
        sums.map(cost).sum()
    }

    /// The reserved cost of the charges in `period`, which reaches to the end of `month`: millionths × ms per hour. A
    /// charge that ends in the month but before `period` counts negatively.
    fn reserved(&self, payer: &Payer, month: Month, period: &Range<u64>) -> i128 {
        let sums = self.ends.range((payer.clone(), month)..=(payer.clone(), Month::LAST));
        let cost = |((_, ends), sum): (&(Payer, Month), &Moments)| match *ends == month {
            true => sum.price_ms - sum.price * i128::from(period.start),
            false => sum.price * i128::from(period.end - period.start),
        };
        sums.map(cost).sum()
    }
}

/// The two periods that budgets cover: the rest of this month, and the next month with 31 days.
pub(crate) fn budget_periods(now: u64) -> [Range<u64>; 2] {
    let end = Month::of(now).end_wall_ms().max(now);
    [now..end, end..end.saturating_add(31 * DAY_MS)]
}

impl State {
    /// The budget of a project or a provider, and its use.
    #[must_use]
    pub fn budget_use(&self, payer: &Payer) -> BudgetUse {
        let (ledger, month, now) = (&self.indexes.ledger, self.month(), self.last_wall_ms);
        let [rest, next] = budget_periods(now);
        let billed = |month| ledger.billed.of(&(payer.clone(), month)) * i128::from(HOUR_MS);
        let spent = billed(month) + ledger.accrued(payer, month, now);
        let mut taken = spent + ledger.reserved(payer, month, &rest);
        let mut taken_next = billed(month.next()) + ledger.reserved(payer, month.next(), &next);
        for (end, charge) in self.expired_charges(payer) {
            let price = i128::from(charge.reserved_micros_per_hour);
            if Month::of(end) == month {
                taken += price * i128::from(now - end);
            }
            if charge.is_overdue(now) {
                taken += price * i128::from(rest.end - rest.start);
                taken_next += price * i128::from(next.end - next.start);
            }
        }
        let micros = |amount: i128| narrow(amount / i128::from(HOUR_MS));
        BudgetUse {
            budget_micros: self.budget_of(payer),
            month,
            spent_micros: micros(spent),
            taken_micros: micros(taken),
            taken_next_micros: micros(taken_next),
        }
    }

    /// The monthly budget of a project or a provider, millionths of the currency.
    #[must_use]
    pub fn budget_of(&self, payer: &Payer) -> Option<u64> {
        match payer {
            Payer::Project(name) => self.projects.get(name)?.budget_micros,
            Payer::Provider(name) => self.provider_named(name)?.budget_micros,
        }
    }

    /// The payer's charges whose VM has expired, but whose machine is not released yet. Each comes with its end.
    fn expired_charges(&self, payer: &Payer) -> impl Iterator<Item = (u64, &Charge)> {
        let expired = self.indexes.ledger.by_end.iter();
        let expired = expired.take_while(|(end, _)| *end < self.last_wall_ms);
        let charges = expired.filter_map(|(end, key)| Some((*end, &**self.charges.get(key)?)));
        charges.filter(move |(_, it)| payers(&it.account).iter().flatten().any(|it| it == payer))
    }
}
