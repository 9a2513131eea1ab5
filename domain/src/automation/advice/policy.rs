//! Advice that begins without a user: by a project's policy, by the cluster's settings, or at its scheduled time.

use std::{collections::BTreeMap, sync::Arc};

use serde::{Deserialize, Serialize};

use super::{Advice, AdviceId, AdviceStatus, AdviceSubject, HostGoal, Proposal, When, plan, run};
use crate::{
    Draft, Feature, State,
    id::OperationId,
    label::Labels,
    limit,
    name::Name,
    rejected::{Rejected, Violation},
    setting::Key,
    time::{DAY_MS, HOUR_MS},
    variants::variants,
    vm::Vm,
    weekly::{Schedule, Window},
};

/// A shorter window could pass during a change of leader.
const WINDOW_MINUTES_MIN: u16 = 10;
/// A longer window across midnight is taken for swapped times.
const OVERNIGHT_MINUTES_MAX: u16 = 12 * 60;

/// Whether advice is given and applied.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
#[derive(strum::IntoStaticStr, strum::VariantArray)]
#[strum(serialize_all = "snake_case")]
pub enum AdviceMode {
    /// No advice is given.
    Off,
    /// Users apply advice.
    #[default]
    Advise,
    /// The cluster applies advice itself.
    Apply,
}

variants!(AdviceMode: ALL, as_str);

/// A project's rules for advice about its VMs.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct AdvicePolicy {
    /// Whether advice is given and applied.
    pub mode: AdviceMode,
    /// The times at which changes begin. `None`: each VM's quiet hour.
    pub window: Option<Schedule>,
    /// The share of the project's VMs that may change in 24 hours, 1 to 100. One VM always may.
    pub percent_per_day: u32,
    /// Whether the usage of rented VMs is read in the mode `advise` too. Clouds charge for that.
    pub metered: bool,
}

impl Default for AdvicePolicy {
    fn default() -> AdvicePolicy {
        AdvicePolicy { mode: AdviceMode::Advise, window: None, percent_per_day: 5, metered: false }
    }
}

impl AdvicePolicy {
    pub(crate) fn check(&self) -> Result<(), Rejected> {
        let problem = self.window.as_ref().and_then(|schedule| {
            if schedule.windows.iter().any(|window| window.count.is_some()) {
                return Some("has a number after `=`; leave it out".to_owned());
            }
            schedule.problem(false).or_else(|| schedule.windows.iter().find_map(window_problem))
        });
        let violations = [
            problem.map(|message| Violation::new("advice.window", message)),
            Violation::check_range("advice.percent_per_day", self.percent_per_day, 1..=100),
        ];
        Rejected::check_violations(violations.into_iter().flatten().collect())
    }

    /// Whether the window is open. `None` without one. It evaluates a time zone, so no handler may call it.
    fn is_open(&self, wall_ms: u64) -> Option<bool> {
        let window = self.window.as_ref()?;
        Some(window.last_edge(wall_ms).map_or_else(|| window.zone().is_some(), |edge| edge.on))
    }
}

fn window_problem(window: &Window) -> Option<String> {
    let is_overnight = window.until < window.from;
    let minutes = window.until + if is_overnight { 24 * 60 } else { 0 } - window.from;
    if is_overnight && window.until > 0 && minutes > OVERNIGHT_MINUTES_MAX {
        return Some(format!(
            "\"{window}\" ends before it begins; swap the times, or keep a window across midnight within 12 hours"
        ));
    }
    (minutes < WINDOW_MINUTES_MIN).then(|| {
        format!("\"{window}\" is too short; give it at least {WINDOW_MINUTES_MIN} minutes")
    })
}

/// The changes that may still begin in one project, or on hosts.
struct Permits {
    parallel: usize,
    /// The VMs that may change without a user, and those that have changed in the last 24 hours.
    daily_max: u64,
    daily_used: u64,
    /// The anti-affinity rules of the VMs that are changing. Such VMs are replicas, and must not be down together.
    replicas: Vec<Labels>,
}

impl Permits {
    fn of(state: &State, project: Option<&Name>, wall_ms: u64) -> Permits {
        let (percent, vms, parallel) = match project.and_then(|name| state.projects.get(name)) {
            Some(row) => {
                let applies =
                    row.advice.mode == AdviceMode::Apply && !state.is_policy_paused(&row.name);
                let percent = if applies { row.advice.percent_per_day.into() } else { 0 };
                (percent, state.usage_of(&row.name).vms, limit::ADVICE_PARALLEL_MAX)
            }
            None => (state.setting(Key::ConsolidatePercent), state.vms.len() as u64, 1),
        };
        let running = || state.running_advice().filter(|row| row.project.as_ref() == project);
        let today = state.started_in(project.cloned(), wall_ms.saturating_sub(DAY_MS - 1));
        let today = today.filter(|row| !row.proposal.change.is_relief());
        Permits {
            parallel: parallel.saturating_sub(running().count()),
            daily_max: if percent == 0 { 0 } else { (vms * percent / 100).max(1) },
            daily_used: today.map(|row| disturbed_vms(row)).sum(),
            replicas: running().flat_map(|row| anti_affinity(state, row)).cloned().collect(),
        }
    }

    const fn allows_automatic(&self) -> bool {
        self.parallel > 0 && self.daily_used < self.daily_max
    }

    /// Takes a permit if the advice may begin. Scheduled advice that is out of date gets one, in order to fail.
    fn take(&mut self, state: &State, row: &Advice) -> bool {
        let (change, used) = (&row.proposal.change, self.daily_used + disturbed_vms(row));
        if self.parallel == 0 || anti_affinity(state, row).any(|it| self.replicas.contains(it)) {
            return false;
        }
        let is_allowed = if row.status == AdviceStatus::Scheduled {
            subject_vm(state, row).is_none_or(|vm| vm.operation.is_none())
        } else {
            row.status == AdviceStatus::Proposed
                && self.allows_automatic()
                && (self.daily_used == 0 || used <= self.daily_max)
                && !change.is_relief()
                && state.advice_command(change).is_none()
                && state.advice_refusal(change).is_none()
        };
        if is_allowed {
            (self.parallel, self.daily_used) = (self.parallel - 1, used);
            self.replicas.extend(anti_affinity(state, row).cloned());
        }
        is_allowed
    }
}

fn disturbed_vms(row: &Advice) -> u64 {
    u64::from(row.project.is_some()) + row.proposal.change.moves().len() as u64
}

fn subject_vm<'a>(state: &'a State, row: &Advice) -> Option<&'a Arc<Vm>> {
    match row.proposal.change.subject() {
        AdviceSubject::Vm(id) => state.vms.get(&id),
        AdviceSubject::Host(_) => None,
    }
}

/// Whether Terraform manages the VM. Its next run would reverse the advice.
fn is_managed_elsewhere(state: &State, row: &Advice) -> bool {
    let mut labels = subject_vm(state, row).into_iter().flat_map(|vm| &vm.spec.labels);
    labels.any(|(key, value)| (key.as_str(), value.as_str()) == crate::label::MANAGED_BY)
}

fn anti_affinity<'a>(state: &'a State, row: &Advice) -> impl Iterator<Item = &'a Labels> + use<'a> {
    let rules = subject_vm(state, row).map(|vm| &vm.spec.placement).into_iter();
    rules.flat_map(|it| [&it.apart_from, &it.prefer_apart_from]).filter(|it| !it.is_empty())
}

impl State {
    /// The value of the setting `rebalance`.
    #[must_use]
    pub fn rebalance_mode(&self) -> AdviceMode {
        match self.setting(Key::Rebalance) {
            0 => AdviceMode::Off,
            1 => AdviceMode::Advise,
            _ => AdviceMode::Apply,
        }
    }

    /// Whether the VM is rented, and its project has agreed to pay for reading its usage from the cloud.
    #[must_use]
    pub fn is_metered(&self, vm: &Vm) -> bool {
        let is_wanted = self.projects.get(&vm.project).is_some_and(|it| match it.advice.mode {
            AdviceMode::Off => false,
            AdviceMode::Advise => it.advice.metered,
            AdviceMode::Apply => true,
        });
        is_wanted && self.instance_of(vm.id).is_some_and(|instance| instance.rental.is_some())
    }

    /// The changes that were undone in a project since its policy was last set.
    #[must_use]
    pub fn undone_count(&self, project: &Name) -> u64 {
        self.indexes.advice.undone.of(project)
    }

    /// Whether a project's policy applies nothing until an admin sets it again.
    #[must_use]
    pub fn is_policy_paused(&self, project: &Name) -> bool {
        self.undone_count(project) >= limit::ADVICE_UNDONE_MAX
    }

    /// The advice about busy hosts that waits for a user.
    pub fn proposed_reliefs(&self) -> impl Iterator<Item = &Arc<Advice>> {
        self.proposed_in(None).filter(|row| row.proposal.change.is_relief())
    }

    /// The advice that should begin at this time. It evaluates time zones, so no handler may call it.
    #[must_use]
    pub fn due_advice(&self, wall_ms: u64) -> Vec<AdviceId> {
        let mut groups: BTreeMap<Option<&Name>, Vec<&Arc<Advice>>> = BTreeMap::new();
        let applying = self.projects.values().filter(|it| it.advice.mode == AdviceMode::Apply);
        groups.extend(applying.map(|project| (Some(&project.name), Vec::new())));
        groups.extend((self.setting(Key::ConsolidatePercent) > 0).then_some((None, Vec::new())));
        for row in self.advice_with(AdviceStatus::Scheduled) {
            groups.entry(row.project.as_ref()).or_default().push(row);
        }
        let is_quiet = |row: &Advice| match row.proposal.change.subject() {
            AdviceSubject::Vm(vm) => u64::from(self.quiet_hour(vm)) == wall_ms % DAY_MS / HOUR_MS,
            AdviceSubject::Host(_) => true,
        };
        let mut due = Vec::new();
        for (project, scheduled) in groups {
            let is_open = project.and_then(|it| self.projects.get(it)?.advice.is_open(wall_ms));
            let mut permits = Permits::of(self, project, wall_ms);
            let has_automatic = is_open != Some(false) && permits.allows_automatic();
            let proposed = self.proposed_in(project.cloned()).take_while(|_| has_automatic);
            let proposed = proposed.filter(|row| !is_managed_elsewhere(self, row));
            for row in scheduled.into_iter().chain(proposed) {
                let in_window = is_open.filter(|_| row.when != When::QuietHour);
                if in_window.unwrap_or_else(|| is_quiet(row)) && permits.take(self, row) {
                    due.push(row.id);
                }
            }
        }
        due.truncate(limit::ADVICE_RUNNING_MAX.saturating_sub(self.indexes.advice.running_count()));
        due
    }
}

/// Begins advice. It checks all that [`State::due_advice`] does but the time, so a repeated command exceeds no share.
pub(super) fn begin_due(
    draft: &mut Draft,
    ids: &[AdviceId],
    seed: OperationId,
) -> Result<(), Rejected> {
    Rejected::check_batch("changes", ids.len())?;
    let mut all_permits = BTreeMap::new();
    for id in ids {
        let state = draft.state();
        let Some(row) = state.advice.get(id).map(|row| Advice::clone(row)) else { continue };
        let permits = all_permits
            .entry(row.project.clone())
            .or_insert_with(|| Permits::of(state, row.project.as_ref(), draft.wall_ms()));
        if run::ensure_capacity(state).is_err() || !permits.take(state, &row) {
            continue;
        }
        match state.advice_refusal(&row.proposal.change) {
            Some(reason) => {
                let message = limit::truncate(&format!("it was out of date: {reason}"));
                draft.put(Advice {
                    message,
                    ..row.with_status(AdviceStatus::Failed, draft.wall_ms())
                });
            }
            None => {
                let automatic = row.status == AdviceStatus::Proposed;
                run::apply(draft, Advice { automatic, ..row }, seed);
            }
        }
    }
    Ok(())
}

pub(super) fn relieve(draft: &mut Draft, proposal: Proposal, seed: OperationId) {
    let mode = draft.state().rebalance_mode();
    if mode == AdviceMode::Off || !proposal.change.is_relief() {
        return;
    }

    if draft.state().has(Feature::Balancing) {
        prune_reliefs(draft, proposal.change.subject());
    }

    let applies = mode == AdviceMode::Apply && proposal.change.goal() == Some(HostGoal::Relieve);
    let row = plan::propose(draft, proposal).and_then(|id| draft.state().advice.get(&id).cloned());
    if let Some(row) = row.filter(|_| applies && run::ensure_capacity(draft.state()).is_ok()) {
        run::apply(draft, Advice { automatic: true, ..Advice::clone(&row) }, seed);
    }
}

/// Deletes a host's reliefs on which no rest depends any more. They are frequent, and would push other advice out of
/// the table.
fn prune_reliefs(draft: &mut Draft, host: AdviceSubject) {
    let state = draft.state();
    let old = state.advice_about(host).filter(|row| {
        let has_ended = row.has_begun() && !row.status.is_running();
        has_ended && row.proposal.change.is_relief() && row.age_ms(state) >= limit::ADVICE_REST_MS
    });
    for id in old.take(limit::BATCH_MAX).map(|row| row.id).collect::<Vec<_>>() {
        draft.delete::<Advice>(id);
    }
}

/// Resets a project's count of undone changes, because an admin has set its policy.
pub(crate) fn resume_policy(draft: &mut Draft, project: &Name) {
    let rows = draft.state().started_in(Some(project.clone()), 0);
    for row in rows.filter(|row| row.counts_as_undone).cloned().collect::<Vec<_>>() {
        draft.put(Advice { counts_as_undone: false, ..Advice::clone(&row) });
    }
}
