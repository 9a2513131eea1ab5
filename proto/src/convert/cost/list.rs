//! Groups the statement of a month into the rows of `ListCosts`.

use std::{cmp::Reverse, collections::BTreeMap};

use domain::{
    State,
    cost::{Account, Days, Line, Month, Owner, Payer, Source},
    name::Name,
    rejected::Rejected,
};

use super::budget;
use crate::{
    convert::{clip, format_time, invalid},
    v1,
};

const VM_ROWS_DEFAULT: u32 = 100;
const VM_ROWS_MAX: u32 = 10_000;

/// The subject of each row.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Grouping {
    /// A project. A deleted one has a row of its own.
    Project,
    /// A provider, or all own hosts.
    Provider,
    /// A region of a provider or of own hosts.
    Region,
    /// A value of a cost label, over all projects.
    Label,
    /// A combination of the four above.
    Account,
    /// An existing VM, with its current price only.
    Vm,
}

/// A checked request for costs.
#[derive(Clone, Debug)]
pub struct CostQuery {
    /// Only this project's costs, or those of deleted ones if no project has the name. `None` for the whole cluster's.
    pub project: Option<Name>,
    /// One of the months whose bills are kept.
    pub month: Month,
    /// The subject of each row.
    pub by: Grouping,
    /// Whether rows have their amounts by day.
    pub with_days: bool,
    /// Most rows of [`Grouping::Vm`].
    pub vm_rows_max: usize,
}

impl CostQuery {
    /// Reads a request. The caller has resolved its project.
    ///
    /// # Errors
    /// If the month or the grouping is invalid.
    pub fn read(
        state: &State,
        project: Option<Name>,
        message: &v1::ListCostsRequest,
    ) -> Result<CostQuery, Rejected> {
        let month = read_month(state, &message.month)?;
        let by = match message.by.as_str() {
            "" | "project" => Grouping::Project,
            "provider" => Grouping::Provider,
            "region" => Grouping::Region,
            "label" => Grouping::Label,
            "account" => Grouping::Account,
            "vm" if month == state.month() => Grouping::Vm,
            "vm" => {
                let current = state.month();
                let problem = format!("bills are not kept by VM; use {current}, or group by label");
                return Err(invalid("month", problem));
            }
            _ => return Err(invalid("by", "use project, provider, region, label, account or vm")),
        };
        let vm_rows_max = match message.limit {
            0 => VM_ROWS_DEFAULT,
            limit => limit.min(VM_ROWS_MAX),
        };
        let vm_rows_max = usize::try_from(vm_rows_max).unwrap_or(usize::MAX);
        Ok(CostQuery { project, month, by, with_days: message.days, vm_rows_max })
    }

    fn includes(&self, project: Option<&Name>) -> bool {
        self.project.is_none() || self.project.as_ref() == project
    }
}

fn read_month(state: &State, text: &str) -> Result<Month, Rejected> {
    let (oldest, current) = (state.oldest_month(), state.month());
    let problem = match text.parse::<Month>() {
        Err(_) if text.is_empty() => return Ok(current),
        Err(_) => format!("there is no month {:?}", clip(text)),
        Ok(month) if month > current => format!("{month} has not begun"),
        Ok(month) if month < oldest => format!("the bills of {month} are no longer kept"),
        Ok(month) => return Ok(month),
    };
    Err(invalid("month", format!("{problem}; use one from {oldest} to {current}")))
}

/// The parts of an account that name a row. A part is `None` or empty if rows are not grouped by it.
#[derive(Default, PartialEq, Eq, PartialOrd, Ord)]
struct Group {
    owner: Option<Owner>,
    provider: Option<Name>,
    region: String,
    label: Option<(String, String)>,
}

impl Group {
    fn of(account: Account, by: Grouping) -> Group {
        let has = |part: Grouping| by == part || by == Grouping::Account;
        let provider = match account.source {
            Source::Provider(name) if has(Grouping::Provider) || has(Grouping::Region) => {
                Some(name)
            }
            Source::Provider(_) | Source::OwnHosts => None,
        };
        let label = account.label.filter(|_| has(Grouping::Label));
        Group {
            owner: Some(account.owner).filter(|it| has(Grouping::Project) || *it == Owner::Unused),
            provider,
            region: if has(Grouping::Region) { account.region } else { String::new() },
            label: label.map(|(key, value)| (key.to_string(), value)),
        }
    }

    /// The holder of the budget that the row shows. A provider's budget covers all projects, so the costs of one
    /// project come without it.
    fn payer(&self, query: &CostQuery) -> Option<Payer> {
        match (query.by, &self.owner, &self.provider) {
            (Grouping::Project, Some(Owner::Project(name)), _) => {
                Some(Payer::Project(name.clone()))
            }
            (Grouping::Provider, _, Some(name)) if query.project.is_none() => {
                Some(Payer::Provider(name.clone()))
            }
            _ => None,
        }
    }
}

/// The sum of some accounts.
#[derive(Default)]
struct Sum {
    own_micros: u64,
    days: Line,
}

impl Sum {
    fn add(&mut self, source: &Source, line: &Line) {
        if *source == Source::OwnHosts {
            self.own_micros = self.own_micros.saturating_add(line.spent.total());
        }
        self.days.spent.add(&line.spent);
        self.days.expected.add(&line.expected);
    }

    fn spent_micros(&self) -> u64 {
        self.days.spent.total()
    }

    fn expected_micros(&self) -> u64 {
        self.spent_micros().saturating_add(self.days.expected.total())
    }
}

/// Returns the costs that `query` asks for. It may visit every VM, so call it off the async runtime's threads. The
/// field `unpriced_hosts` is left 0, because not every caller may see it.
#[must_use]
pub fn costs(state: &State, query: &CostQuery) -> v1::ListCostsResponse {
    let (mut total, mut groups) = (Sum::default(), groups_with_budgets(state, query));
    for (account, line) in state.statement(query.month) {
        let project = match &account.owner {
            Owner::Deleted(name) if !state.projects.contains_key(name) => Some(name),
            Owner::Deleted(_) | Owner::Project(_) | Owner::Unused => account.project(),
        };
        if query.includes(project) {
            let source = account.source.clone();
            total.add(&source, &line);
            groups.entry(Group::of(account, query.by)).or_default().add(&source, &line);
        }
    }
    let months = std::iter::successors(Some(state.oldest_month()), |month| {
        (*month < state.month()).then(|| month.next())
    });
    v1::ListCostsResponse {
        costs: match query.by == Grouping::Vm {
            true => vm_rows(state, query),
            false => group_rows(state, query, groups),
        },
        month: query.month.to_string(),
        months: months.map(|month| month.to_string()).collect(),
        currency: state.currency().code.clone(),
        as_of: format_time(state.last_wall_ms.min(query.month.end_wall_ms())),
        total_micros: total.spent_micros(),
        expected_micros: total.expected_micros(),
        unpriced_hosts: 0,
        revision: state.revision().as_u64(),
        cluster: state.cluster.as_ref().map(|it| it.name.to_string()).unwrap_or_default(),
    }
}

/// Returns an empty sum for each project or provider that has a budget, so that it gets a row even without costs.
fn groups_with_budgets(state: &State, query: &CostQuery) -> BTreeMap<Group, Sum> {
    let projects = state.projects.keys().filter(|name| query.includes(Some(name)));
    let projects = projects
        .map(|name| Group { owner: Some(Owner::Project(name.clone())), ..Group::default() });
    let providers = state.providers.values();
    let providers =
        providers.map(|it| Group { provider: Some(it.name.clone()), ..Group::default() });
    let has_budget = |group: &Group| {
        query.month == state.month()
            && group.payer(query).is_some_and(|payer| state.budget_of(&payer).is_some())
    };
    projects.chain(providers).filter(has_budget).map(|group| (group, Sum::default())).collect()
}

fn group_rows(state: &State, query: &CostQuery, groups: BTreeMap<Group, Sum>) -> Vec<v1::Cost> {
    let is_current = query.month == state.month();
    let day_count = if query.with_days { query.month.days() } else { 0 };
    let by_day = |Days(mut days)| {
        days.resize(day_count, 0);
        days
    };
    let row = |(group, sum): (Group, Sum)| {
        let payer = group.payer(query).filter(|_| is_current);
        let (label_key, label_value) = group.label.unwrap_or_default();
        v1::Cost {
            project: match &group.owner {
                Some(Owner::Project(name) | Owner::Deleted(name)) => name.to_string(),
                Some(Owner::Unused) | None => String::new(),
            },
            deleted: matches!(group.owner, Some(Owner::Deleted(_))),
            unused: group.owner == Some(Owner::Unused),
            provider: group.provider.as_ref().map(ToString::to_string).unwrap_or_default(),
            region: group.region,
            label_key,
            label_value,
            vm: String::new(),
            own_micros: sum.own_micros,
            rented_micros: sum.spent_micros() - sum.own_micros,
            total_micros: sum.spent_micros(),
            expected_micros: sum.expected_micros(),
            micros_per_hour: 0,
            budget: payer.map(|payer| budget(state, &payer)),
            day_micros: by_day(sum.days.spent),
            expected_day_micros: by_day(sum.days.expected),
        }
    };
    let mut rows: Vec<_> = groups.into_iter().map(row).collect();
    rows.sort_by_key(|row| (row.unused, Reverse(row.total_micros)));
    rows
}

/// Returns the VMs with the highest current price.
fn vm_rows(state: &State, query: &CostQuery) -> Vec<v1::Cost> {
    let projects = state.projects.keys().filter(|name| query.includes(Some(name)));
    let vms = projects.flat_map(|project| state.vms_in(project));
    let mut priced: Vec<_> =
        vms.filter_map(|vm| Some((state.vm_micros_per_hour(vm)?, vm))).collect();
    priced.sort_by_key(|(micros_per_hour, _)| Reverse(*micros_per_hour));
    let rows = priced.into_iter().take(query.vm_rows_max).map(|(micros_per_hour, vm)| v1::Cost {
        project: vm.project.to_string(),
        vm: vm.name.to_string(),
        micros_per_hour,
        ..Default::default()
    });
    rows.collect()
}
