//! Summaries of guests' usage. They are rows of their own, so that a report changes no VM's etag.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

use super::{AdviceStatus, AdviceSubject};
use crate::{
    Draft, Revision, State,
    cost::Month,
    id::{NodeId, VmId},
    limit,
    name::Name,
    principal::Principal,
    rejected::Rejected,
    table::{Resource, identify},
    time::DAY_MS,
};

/// The quiet hour of a VM without measurements, UTC.
const DEFAULT_QUIET_HOUR: u8 = 3;

/// A guest's peaks in the last 30 days. They are absolute, so they stay valid after a resize.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Needs {
    /// The highest use of CPU, thousandths of a CPU.
    pub cpu_millicores: u64,
    /// The most memory that the guest could not spare, MiB. `None` if it reports no statistics.
    pub memory_mib: Option<u64>,
    /// The days for which there are measurements.
    pub days: u32,
    /// The hour of the day with the least use, 0 to 23 in UTC.
    pub quiet_hour: Option<u8>,
}

/// The latest needs of one VM.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct VmNeeds {
    /// Also its key.
    pub vm: VmId,
    /// The VM's project.
    pub project: Name,
    /// The values as the VM's node reported them.
    pub needs: Needs,
    /// When they last changed, Unix milliseconds.
    pub reported_wall_ms: u64,
    /// The needs are ignored until this time, because the VM's old size has limited them: Unix milliseconds.
    pub ignored_until_wall_ms: u64,
    /// The entry that changed it last.
    pub revision: Revision,
}

/// The CPU time that the guests of one project have used.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct CpuUse {
    /// Also its key.
    pub project: Name,
    /// CPU seconds in this month and the last.
    pub seconds: BTreeMap<Month, u64>,
    /// The latest day that each node has reported, so that none counts twice.
    pub last_days: BTreeMap<NodeId, u64>,
    /// The entry that changed it last.
    pub revision: Revision,
}

impl Resource for VmNeeds {
    identify! { "vm needs", |row| key: VmId = row.vm, name: "", project: Some(&row.project) }

    // Its VM blocks the deletion of the project.
    const BLOCKS_PROJECT_DELETION: bool = false;

    fn text_bytes(&self) -> usize {
        0
    }
}

impl Resource for CpuUse {
    identify! {
        "cpu use", |row| key: Name = row.project.clone(),
        name: row.project.as_str(), project: Some(&row.project)
    }

    // It is deleted with its project.
    const BLOCKS_PROJECT_DELETION: bool = false;

    fn text_bytes(&self) -> usize {
        self.last_days.len() * size_of::<(NodeId, u64)>()
    }
}

impl State {
    /// The needs that justify a smaller size. `None` with too few days of data since a user made it larger, and
    /// while an undone change shows that they were too low.
    #[must_use]
    pub fn needs_of(&self, vm: VmId) -> Option<Needs> {
        let needs =
            self.needs.get(&vm).filter(|it| it.ignored_until_wall_ms <= self.last_wall_ms)?.needs;
        let was_undone = self
            .advice_about(AdviceSubject::Vm(vm))
            .any(|row| row.status == AdviceStatus::Undone && row.proposal.change.shrinks());
        (needs.days >= limit::NEEDS_DAYS_MIN && !was_undone).then_some(needs)
    }

    /// The hour of the day in which a restart disturbs the VM least, UTC.
    #[must_use]
    pub fn quiet_hour(&self, vm: VmId) -> u8 {
        self.needs.get(&vm).and_then(|row| row.needs.quiet_hour).unwrap_or(DEFAULT_QUIET_HOUR)
    }

    /// The CPU time that the guests of one project, or of all, have used in this month or the last.
    #[must_use]
    pub fn used_cpu_seconds(&self, project: Option<&Name>, month: Month) -> u64 {
        let rows = self.cpu_use.values().filter(|row| project.is_none_or(|it| *it == row.project));
        rows.filter_map(|row| row.seconds.get(&month)).fold(0, |sum, it| sum.saturating_add(*it))
    }
}

pub(super) fn record(draft: &mut Draft, reports: Vec<(VmId, Needs)>) -> Result<(), Rejected> {
    Rejected::check_batch("VMs", reports.len())?;
    for (vm, needs) in reports {
        let state = draft.state();
        let Some(project) = state.vms.get(&vm).map(|row| row.project.clone()) else { continue };
        let needs = Needs { quiet_hour: needs.quiet_hour.filter(|hour| *hour < 24), ..needs };
        let old = state.needs.get(&vm);
        if old.is_none_or(|old| old.needs != needs) {
            let ignored_until_wall_ms = old.map_or(0, |old| old.ignored_until_wall_ms);
            let (reported_wall_ms, revision) = (draft.wall_ms(), Revision::ZERO);
            draft.put(VmNeeds {
                vm,
                project,
                needs,
                reported_wall_ms,
                ignored_until_wall_ms,
                revision,
            });
        }
    }
    Ok(())
}

/// Ignores the needs of a VM that a user has made larger, until its guest has had time to use the new size.
pub(crate) fn vm_enlarged(draft: &mut Draft, vm: VmId) {
    if let Some(row) = draft.state().needs.get(&vm).cloned() {
        let ignored_until_wall_ms = draft.wall_ms() + u64::from(limit::NEEDS_DAYS_MIN) * DAY_MS;
        draft.put(VmNeeds { ignored_until_wall_ms, ..VmNeeds::clone(&row) });
    }
}

pub(super) fn record_cpu_use(
    draft: &mut Draft,
    day: u64,
    reports: Vec<(Name, u64)>,
) -> Result<(), Rejected> {
    Rejected::check_batch("projects", reports.len())?;
    let &Principal::Node(node) = draft.principal() else { return Ok(()) };
    // A node whose clock is ahead would block its own later reports.
    if day > draft.wall_ms() / DAY_MS {
        return Ok(());
    }
    for (project, used) in reports {
        let state = draft.state();
        let old = state.cpu_use.get(&project).map(|it| (it.seconds.clone(), it.last_days.clone()));
        let (mut seconds, mut last_days) = old.unwrap_or_default();
        if !state.projects.contains_key(&project) || last_days.insert(node, day) >= Some(day) {
            continue;
        }
        let sum = seconds.entry(Month::of(day * DAY_MS)).or_default();
        *sum = sum.saturating_add(used);
        seconds.retain(|month, _| month.next() >= state.month());
        last_days.retain(|node, _| state.nodes.contains_key(node));
        draft.put(CpuUse { project, seconds, last_days, revision: Revision::ZERO });
    }
    Ok(())
}
