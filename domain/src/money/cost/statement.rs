//! The statement of a month: its bills, what has accrued but is not billed yet, and what is still expected.

use std::collections::BTreeMap;

use super::{Account, BillKey, Days, Month, bill::with_amounts};
use crate::State;

/// The costs of one account in one month.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Line {
    /// The cost up to the last log entry.
    pub spent: Days,
    /// The cost from then on, if the VMs stay as they are. Rented machines count until their VMs expire.
    pub expected: Days,
}

impl State {
    /// Returns the costs of `month` by account. It visits the month's bills, all charges and, for a month that is not
    /// billed completely, all VMs on hosts with a price.
    #[must_use]
    pub fn statement(&self, month: Month) -> BTreeMap<Account, Line> {
        let mut bills = self.bills.clone();
        let mut lines: BTreeMap<Account, Line> = BTreeMap::new();
        for (account, line) in self.unbilled(month) {
            // The same function as for stored bills, so that the limit on label values applies in the same way.
            let bill =
                with_amounts(&bills, BillKey { month, account: account.into() }, &line.spent);
            lines
                .entry(Account::clone(&bill.key.account))
                .or_default()
                .expected
                .add(&line.expected);
            bills.insert(bill.key.clone(), bill.into());
        }
        let bills = bills.range(BillKey { month, account: Account::default().into() }..);
        for (key, bill) in bills.take_while(|(key, _)| key.month == month) {
            lines.entry(Account::clone(&key.account)).or_default().spent = bill.days.clone();
        }
        lines
    }

    /// The costs in `month` that are in no bill yet. Accounts without any are left out.
    fn unbilled(&self, month: Month) -> BTreeMap<Account, Line> {
        let (now, days) = (self.last_wall_ms, month.start_wall_ms()..month.end_wall_ms());
        let mut lines: BTreeMap<Account, Line> = BTreeMap::new();
        let mut add = |account: &Account, price: u64, from: u64, to: u64| {
            let line = lines.entry(account.clone()).or_default();
            line.spent.accrue(&days, price, &(from..to.min(now)));
            line.expected.accrue(&days, price, &(from.max(now)..to));
        };
        for charge in self.charges.values() {
            let end = charge.until_wall_ms.map_or(days.end, |until| until.max(now));
            add(&charge.account, charge.micros_per_hour, charge.since_wall_ms, end);
        }
        let mut from = self.hosts_billed_wall_ms.max(days.start);
        for end in self.host_price_changes(from, days.end) {
            self.host_shares(from).iter().for_each(|(account, it)| add(account, *it, from, end));
            from = end;
        }
        lines.retain(|_, line| *line != Line::default());
        lines
    }
}
