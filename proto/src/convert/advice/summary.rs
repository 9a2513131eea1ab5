//! The sums beside lists of advice and savings. They visit every VM, so call them off the async runtime's threads.

use domain::{
    State,
    advice::{AdviceMode, AdviceStatus, Saving},
    cost::{DAY_MS, Days, Month},
    limit::NEEDS_DAYS_MIN,
    name::Name,
};

use super::is_paused;
use crate::{convert::format_time, v1};

/// Paused projects that the notes name.
const PAUSED_NOTES_MAX: usize = 10;
const HOUR_S: u64 = 3_600;

/// Whether a sum for `project` includes a row of `owner`. `None` stands for the cluster.
fn includes(project: Option<&Name>, owner: Option<&Name>) -> bool {
    project.is_none() || project == owner
}

/// The plan of one project or of the cluster, without its rows.
#[must_use]
pub fn plan(state: &State, project: Option<&Name>) -> v1::ListAdviceResponse {
    let plan = state.advice_plan();
    let rows = state.advice_with(AdviceStatus::Proposed);
    let rows = rows.chain(state.advice_with(AdviceStatus::Scheduled));
    let rows = rows.filter(|row| includes(project, row.project.as_ref()));
    let savings: Vec<u64> = rows.map(|row| row.proposal.saves_micros_per_month).collect();
    let bound = match project {
        Some(name) => plan.bounds.projects.get(name).copied().unwrap_or(0),
        None => plan.bounds.total_micros_per_month,
    };
    v1::ListAdviceResponse {
        changes: u32::try_from(savings.len()).unwrap_or(u32::MAX),
        saves_micros_per_month: savings.into_iter().fold(0, u64::saturating_add),
        bound_micros_per_month: (plan.computed_wall_ms > 0).then_some(bound),
        calculated_at: format_time(plan.computed_wall_ms),
        refreshing: plan.is_requested(),
        currency: state.currency().code.clone(),
        notes: notes(state, project),
        ..Default::default()
    }
}

fn notes(state: &State, project: Option<&Name>) -> Vec<String> {
    let projects = || state.projects.values().filter(|it| includes(project, Some(&it.name)));
    let (mut off, mut unmetered, mut new) = (0_u64, 0, 0);
    for row in projects() {
        for vm in state.vms_in(&row.name).filter(|vm| vm.group.is_none()) {
            let is_rented = state.instance_of(vm.id).is_some_and(|it| it.rental.is_some());
            let has_usage =
                state.needs.get(&vm.id).is_some_and(|it| it.needs.days >= NEEDS_DAYS_MIN);
            match row.advice.mode {
                AdviceMode::Off => off += 1,
                _ if has_usage => {}
                _ if is_rented && !state.is_metered(vm) => unmetered += 1,
                AdviceMode::Advise | AdviceMode::Apply => new += 1,
            }
        }
    }
    let counts = [
        (off, "no advice, because of the project's `--advice off`".to_owned()),
        (new, format!("no advice on size yet: that takes {NEEDS_DAYS_MIN} days of usage")),
        (
            unmetered,
            "no advice on size: rented ones need `project update --metered true`".to_owned(),
        ),
    ];
    let counts = counts.into_iter().filter(|(vms, _)| *vms > 0).map(|(vms, text)| match vms {
        1 => format!("1 VM gets {text}"),
        vms => format!("{vms} VMs get {text}"),
    });
    let paused = projects().filter(|row| is_paused(state, row)).take(PAUSED_NOTES_MAX).map(|row| {
        format!(
            "project {0} applies no advice, because changes were undone; `novacron project update {0} --advice apply` \
             resumes that",
            row.name
        )
    });
    paused.chain(counts).collect()
}

/// The savings of one project or of the cluster, without their rows.
#[must_use]
pub fn ledger(state: &State, project: Option<&Name>) -> v1::ListSavingsResponse {
    let sum = |amount: &dyn Fn(&Saving) -> i64| {
        let rows = state.savings.values().filter(|row| includes(project, row.project.as_ref()));
        rows.map(|row| amount(row)).fold(0, i64::saturating_add)
    };
    let months = [state.month(), state.month().minus(1)].map(|month| v1::SavingsMonth {
        saved_micros: sum(&|row| row.saved_in(month, state.last_wall_ms)),
        ..month_costs(state, project, month)
    });
    v1::ListSavingsResponse {
        saved_micros: sum(&|row| row.saved_micros(state.last_wall_ms)),
        months: months.into(),
        currency: state.currency().code.clone(),
        ..Default::default()
    }
}

fn month_costs(state: &State, project: Option<&Name>, month: Month) -> v1::SavingsMonth {
    let mut spent = Days::default();
    for (account, line) in state.statement(month) {
        if includes(project, account.project()) {
            spent.add(&line.spent);
        }
    }
    let seconds = state.used_cpu_seconds(project, month);
    let elapsed_ms = state.last_wall_ms.saturating_sub(month.start_wall_ms());
    v1::SavingsMonth {
        month: month.to_string(),
        saved_micros: 0,
        cost_micros: spent.total(),
        used_cpu_hours: seconds / HOUR_S,
        micros_per_used_cpu_hour: cost_of_cpu_hour(spent, elapsed_ms, seconds),
    }
}

/// Divides the cost of the finished days, because nodes report CPU time only for those.
pub fn cost_of_cpu_hour(mut spent: Days, elapsed_ms: u64, cpu_seconds: u64) -> Option<u64> {
    spent.0.truncate(usize::try_from(elapsed_ms / DAY_MS).ok()?);
    let micros =
        (u128::from(spent.total()) * u128::from(HOUR_S)).checked_div(cpu_seconds.into())?;
    u64::try_from(micros).ok().filter(|micros| *micros > 0)
}
