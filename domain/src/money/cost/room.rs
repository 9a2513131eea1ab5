//! The only check of spending limits: those per hour, and the monthly budgets.
//!
//! No VM is stopped for money. So a machine is rented only if the budgets cover it until its VM expires, or else for
//! this month and the next. VM groups are the exception: see `vm_group/budget.rs`.

use std::ops::Range;

use super::{
    BudgetUse, Charge, HOUR_MS, Payer, format_cents,
    ledger::{self, budget_periods},
    narrow,
};
use crate::{
    State,
    host::Zone,
    provider::Provider,
    rejected::{Reason, Rejected},
    rental::{Allowance, Rental, Spend},
    table::Amount,
    vm::{OVER_PROJECT_BUDGET, Vm},
};

/// The money and vCPUs that are left for one VM in a zone.
pub(crate) struct Room<'a> {
    provider: &'a Provider,
    allowance: Allowance,
    /// The project's rentals at the provider, without this VM's. The next field has the same for all projects.
    project_spend: Spend,
    total_spend: Spend,
    budgets: Budgets<'a>,
}

impl<'a> Room<'a> {
    pub(crate) fn of(
        state: &'a State,
        vm: &'a Vm,
        (provider, zone): (&'a Provider, &Zone),
        allowance: Allowance,
    ) -> Room<'a> {
        let own = state.instance_of(vm.id).and_then(|instance| instance.rental.as_deref());
        let own = own.filter(|rental| rental.provider == provider.id).map(Rental::spend);
        let own = own.unwrap_or_default();
        Room {
            provider,
            allowance,
            project_spend: state.project_spend(provider.id, &vm.project).minus(own),
            total_spend: state.provider_spend(provider.id).minus(own),
            budgets: Budgets::of(state, vm, provider, zone),
        }
    }

    /// Returns why the VM may not have a machine of this size and price, worded to follow a count of hosts.
    pub(crate) fn refusal(&self, wanted: Spend) -> Option<String> {
        let (total_spend, limit) = (self.total_spend.plus(wanted), self.provider.limit);
        let name = &self.provider.name;
        if total_spend.vcpus > limit.vcpus
            || total_spend.price_micros_per_hour > limit.price_micros_per_hour
        {
            return Some(format!("at provider {name}, whose limit is reached"));
        }
        let project_spend = self.project_spend.plus(wanted).price_micros_per_hour;
        if project_spend > self.allowance.price_micros_per_hour {
            return Some(format!("at provider {name}, where the project's limit is reached"));
        }
        self.budgets.refusal(wanted.price_micros_per_hour)
    }
}

/// The budgets that a VM's machine counts against.
struct Budgets<'a> {
    /// The time until which they must cover it. `None`: no end.
    until_wall_ms: Option<u64>,
    /// The project and the provider, if they have a budget.
    uses: Vec<(Payer, BudgetUse)>,
    /// The VM's present charge, which `uses` includes.
    own: Option<&'a Charge>,
    extras_micros_per_hour: u64,
    now: u64,
}

impl<'a> Budgets<'a> {
    fn of(state: &'a State, vm: &'a Vm, provider: &Provider, zone: &Zone) -> Budgets<'a> {
        let payers = [Payer::Project(vm.project.clone()), Payer::Provider(provider.name.clone())];
        let payers = payers.into_iter().filter(|payer| state.budget_of(payer).is_some());
        let is_here = state.host_of(vm).and_then(|host| host.zone());
        let is_here = is_here.is_some_and(|zone| zone.provider == provider.id);
        let is_hourly = vm.group.as_ref().is_some_and(|member| member.hourly);
        let is_funded = state.charge_of(vm.id).is_some_and(|charge| charge.is_lasting());
        let hold = state.hold_for(vm).filter(|_| !is_hourly && !is_funded).map(|hold| &**hold);
        Budgets {
            until_wall_ms: state.budget_end(vm),
            uses: payers.map(|payer| (payer.clone(), use_without(state, &payer, hold))).collect(),
            own: state.charge_of(vm.id).filter(|_| is_here).map(|charge| &**charge),
            extras_micros_per_hour: state.extra_prices(vm, zone).total(),
            now: state.last_wall_ms,
        }
    }

    /// Returns why a machine of this price exceeds a budget. A change that takes no more than before is always allowed.
    fn refusal(&self, machine_micros_per_hour: u64) -> Option<String> {
        let price = machine_micros_per_hour.saturating_add(self.extras_micros_per_hour);
        let [more, more_next] = budget_periods(self.now).map(|period| {
            let old = |own: &Charge| {
                let end = own.until_wall_ms.filter(|_| !own.is_overdue(self.now));
                cost(own.reserved_micros_per_hour, end, &period)
            };
            narrow(cost(price, self.until_wall_ms, &period) - self.own.map_or(0, old))
        });
        self.uses.iter().find_map(|(payer, used)| {
            let budget = used.budget_micros?;
            let exceeds = |taken: u64, more: u64| more > 0 && taken.saturating_add(more) > budget;
            let is_over_now = exceeds(used.taken_micros, more);
            (is_over_now || exceeds(used.taken_next_micros, more_next)).then(|| {
                describe(payer, used, (!is_over_now).then_some(more_next), format_cents(budget))
            })
        })
    }
}

/// The use of a budget without the hold that a machine would take over.
fn use_without(state: &State, payer: &Payer, hold: Option<&Charge>) -> BudgetUse {
    let mut used = state.budget_use(payer);
    let is_paid =
        |hold: &&Charge| ledger::payers(&hold.account).iter().flatten().any(|it| it == payer);
    if let Some(Charge { reserved_micros_per_hour: price, until_wall_ms, .. }) =
        hold.filter(is_paid)
    {
        let periods = budget_periods(state.last_wall_ms);
        let [now, next] = periods.map(|period| narrow(cost(*price, *until_wall_ms, &period)));
        used.taken_micros = used.taken_micros.saturating_sub(now);
        used.taken_next_micros = used.taken_next_micros.saturating_sub(next);
    }
    used
}

/// The cost of a machine within `period`, millionths. It is rounded down, like bills.
fn cost(micros_per_hour: u64, until_wall_ms: Option<u64>, period: &Range<u64>) -> i128 {
    let end = until_wall_ms.unwrap_or(u64::MAX).clamp(period.start, period.end);
    i128::from(micros_per_hour) * i128::from(end - period.start) / i128::from(HOUR_MS)
}

/// Words a refusal. `more_next` is what the machine would add to the next month, if only that month is exceeded.
pub fn describe(payer: &Payer, used: &BudgetUse, more_next: Option<u64>, budget: String) -> String {
    let next_month = used.month.next().name();
    match (payer, more_next) {
        (Payer::Project(name), None) => {
            let taken = format_cents(used.taken_micros);
            format!("{OVER_PROJECT_BUDGET} {name} ({taken} of {budget} are taken)")
        }
        (Payer::Project(name), Some(more)) => {
            let taken = format_cents(used.taken_next_micros.saturating_add(more));
            format!(
                "{OVER_PROJECT_BUDGET} {name} (from {next_month} {taken} of {budget} would be taken; see --until)"
            )
        }
        // The members of a project read this, and may not see what other projects spend.
        (Payer::Provider(name), None) => format!("over the budget of provider {name}"),
        (Payer::Provider(name), Some(_)) => {
            format!("over the budget of provider {name} (from {next_month}; see --until)")
        }
    }
}

/// Returns the parts of a reason, without the first amount in `3990.12 of 4000.00 are taken`.
pub fn without_amounts(reason: &str) -> impl Iterator<Item = &str> {
    reason.split_inclusive(" of ").map(|part| {
        let Some(text) = part.strip_suffix(" of ") else { return part };
        let rest = text.trim_end_matches(|it: char| it.is_ascii_digit() || it == '.');
        if text[rest.len()..].contains('.') { rest } else { part }
    })
}

/// Refuses a later end for a VM if the budgets do not cover `rental` for that long.
pub(crate) fn check_extension(state: &State, vm: &Vm, rental: &Rental) -> Result<(), Rejected> {
    let zone = state.host_of(vm).and_then(|host| host.zone());
    let Some((zone, provider)) = zone.zip(state.providers.get(&rental.provider)) else {
        return Ok(());
    };
    let price = rental.spend().price_micros_per_hour;
    let Some(reason) = Budgets::of(state, vm, provider, zone).refusal(price) else { return Ok(()) };
    let message = format!("VM {} cannot run that long: it would be {reason}", vm.name);
    Err(Rejected::new(Reason::BudgetExceeded, message))
}
