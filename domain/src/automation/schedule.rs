//! The schedule of a VM. It acts only at its edges, so a user's start or stop holds until the next one.

use std::sync::Arc;

use serde::{Deserialize, Serialize};

pub use crate::weekly::{Edge, Schedule, Window};
use crate::{
    Draft, State,
    conflicts::Act,
    id::{OperationId, VmId},
    instance::ensure_stoppable,
    reconcile::reconcile,
    rejected::{Reason, Rejected, Violation},
    resource::{Facts, ResourceCommand},
    scope::CommandScope,
    time::DAY_MS,
    vm::{self, Desired, Vm, VmCommand},
};

/// The times at which a VM runs.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct VmSchedule {
    /// Its windows have no counts.
    pub schedule: Schedule,
    /// The last edge that was applied, or the time at which the schedule was set: Unix milliseconds.
    pub applied_wall_ms: u64,
}

impl VmSchedule {
    fn is_due(&self, edge: Edge, wall_ms: u64) -> bool {
        // A clock that was far ahead must not suspend the schedule until that time has come.
        edge.wall_ms > self.applied_wall_ms || self.applied_wall_ms > wall_ms.saturating_add(DAY_MS)
    }
}

/// A command for the schedules of VMs.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub enum VmScheduleCommand {
    /// Sets a VM's schedule, which acts from its next edge on.
    Set {
        /// The VM.
        vm: VmId,
        /// `None` removes the schedule.
        schedule: Option<Schedule>,
    },
    /// Starts or stops each VM for an edge of its schedule, unless that edge was applied already.
    Apply(Vec<(VmId, Edge, OperationId)>),
}

impl ResourceCommand for VmScheduleCommand {
    fn facts(&self) -> Facts {
        match self {
            VmScheduleCommand::Set { .. } => Facts::OPERATOR,
            VmScheduleCommand::Apply(_) => Facts::NODE,
        }
    }

    fn scope(&self, state: &State) -> CommandScope {
        match self {
            VmScheduleCommand::Set { vm, .. } => {
                CommandScope::object("VM", vm, state.vms.get(vm).map(|row| &row.project))
            }
            VmScheduleCommand::Apply(_) => CommandScope::Cluster,
        }
    }

    fn decide(self, draft: &mut Draft) -> Result<(), Rejected> {
        match self {
            VmScheduleCommand::Set { vm, schedule } => set(draft, vm, schedule),
            VmScheduleCommand::Apply(edges) => {
                Rejected::check_batch("VMs", edges.len())?;
                for (vm, edge, operation) in edges {
                    apply(draft, vm, edge, operation);
                    reconcile(draft);
                }
                Ok(())
            }
        }
    }
}

impl State {
    /// Whether any VM has a schedule.
    #[must_use]
    pub fn has_scheduled_vms(&self) -> bool {
        !self.indexes.scheduled_vms.is_empty()
    }

    /// The VMs whose latest edge has not been applied. A busy VM is due once its operation has ended.
    pub fn due_schedules(&self, wall_ms: u64) -> impl Iterator<Item = (VmId, Edge)> {
        let vms = self.indexes.scheduled_vms.iter().filter_map(|id| self.vms.get(id));
        vms.filter(|vm| self.ensure_allowed(vm, Act::Power).is_ok()).filter_map(move |vm| {
            let stored = vm.schedule.as_ref()?;
            let edge = stored.schedule.last_edge(wall_ms)?;
            stored.is_due(edge, wall_ms).then_some((vm.id, edge))
        })
    }
}

fn set(draft: &mut Draft, id: VmId, schedule: Option<Schedule>) -> Result<(), Rejected> {
    let vm = vm::find_vm(draft, id, None)?;
    if let Some(schedule) = &schedule {
        let problem = schedule.problem(false).map(|message| Violation::new("schedule", message));
        Rejected::check_violations(problem.into_iter().collect())?;
        draft.state().ensure_allowed(&vm, Act::Schedule)?;
        ensure_stoppable(draft.state(), &vm)?;
    }
    draft.reply_object("vm", id);
    if schedule.as_ref() != vm.schedule.as_ref().map(|old| &old.schedule) {
        let applied_wall_ms = draft.wall_ms();
        let schedule = schedule.map(|schedule| Arc::new(VmSchedule { schedule, applied_wall_ms }));
        draft.put(Vm { schedule, ..vm });
    }
    Ok(())
}

fn apply(draft: &mut Draft, vm: VmId, edge: Edge, operation: OperationId) {
    let Ok(Vm { schedule: Some(old), desired, .. }) = vm::find_vm(draft, vm, None) else { return };
    if !old.is_due(edge, draft.wall_ms()) {
        return;
    }
    let result = match (edge.on, matches!(desired, Desired::Running | Desired::Paused)) {
        (true, false) => VmCommand::Start { vm, operation }.decide(draft),
        (false, true) => VmCommand::Stop { vm, force: false, operation }.decide(draft),
        (true, true) | (false, false) => Ok(()),
    };
    // A full queue or quota passes, so the edge stays due. A machine that cannot start or stop skips it.
    if result.is_err_and(|it| !matches!(it.reason, Reason::HostUnfit | Reason::VmState)) {
        return;
    }
    if let Ok(row) = vm::find_vm(draft, vm, None) {
        let new = VmSchedule { applied_wall_ms: edge.wall_ms, schedule: old.schedule.clone() };
        draft.put(Vm { schedule: Some(Arc::new(new)), ..row });
    }
}
