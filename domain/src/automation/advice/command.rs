//! The commands about advice.

use serde::{Deserialize, Serialize};

use super::{Advice, AdviceId, Bounds, Needs, Proposal, decide, needs, plan, policy};
use crate::{
    Draft, State,
    id::{OperationId, VmId},
    name::Name,
    rejected::Rejected,
    resource::{Facts, ResourceCommand},
    scope::CommandScope,
    table::Resource,
};

/// The time at which a user wants advice applied.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum When {
    /// In the entry that accepts the command.
    #[default]
    Now,
    /// In the VM's next quiet hour. Advice about a host restarts nothing, and begins at once.
    QuietHour,
    /// In the next window of the VM's project. Advice about a host begins at once.
    Window,
}

/// A command about advice. A `seed` is a new id, from which those of operations and instances are derived.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub enum AdviceCommand {
    /// Stores what VMs have needed.
    ReportNeeds(Vec<(VmId, Needs)>),
    /// Adds the CPU time that the guests on the author's hosts used in one day. A repeated day is ignored.
    ReportCpuUse {
        /// Days since 1970, in UTC.
        day: u64,
        /// CPU seconds by project.
        seconds: Vec<(Name, u64)>,
    },
    /// Asks the leader for a new plan.
    RequestPlan,
    /// Stores a part of a plan; see [`State::plan_commands`].
    Store {
        /// Each replaces the proposed advice about its subject. Outdated proposals are skipped.
        proposals: Vec<Proposal>,
        /// Advice to delete, if it is still only proposed.
        withdrawn: Vec<AdviceId>,
    },
    /// Completes a plan.
    Planned {
        /// The most that any plan could save.
        bounds: Bounds,
        /// The log index of the state that the plan was computed from.
        index: u64,
    },
    /// Applies or schedules all of this advice, or none.
    Apply {
        /// Proposed, scheduled or dismissed advice.
        ids: Vec<AdviceId>,
        /// The time at which the changes begin.
        when: When,
        /// A new id.
        seed: OperationId,
    },
    /// Declines proposed or scheduled advice.
    Dismiss(Vec<AdviceId>),
    /// Reverses a change.
    Undo {
        /// Applied advice.
        id: AdviceId,
        /// A new id.
        seed: OperationId,
    },
    /// Begins the changes whose time has come, as far as policies and settings still allow them.
    Begin {
        /// The result of [`State::due_advice`].
        ids: Vec<AdviceId>,
        /// A new id.
        seed: OperationId,
    },
    /// Gives a VM its size back, because it is short of CPU or memory since it was made smaller.
    ReportShortage {
        /// One of [`State::watched_advice`]. Other advice is ignored.
        id: AdviceId,
        /// For example "the VM was short of CPU".
        reason: String,
        /// A new id.
        seed: OperationId,
    },
    /// Stores advice about a busy host, and applies it if the setting `rebalance` says so.
    Relieve {
        /// Its goal is [`HostGoal::Relieve`] or [`HostGoal::AddHost`].
        proposal: Box<Proposal>,
        /// A new id.
        seed: OperationId,
    },
}

impl ResourceCommand for AdviceCommand {
    fn facts(&self) -> Facts {
        match self {
            AdviceCommand::RequestPlan
            | AdviceCommand::Apply { .. }
            | AdviceCommand::Dismiss(_)
            | AdviceCommand::Undo { .. } => Facts::OPERATOR,
            AdviceCommand::Store { proposals, .. } if !proposals.is_empty() => Facts::NODE.grows(),
            AdviceCommand::ReportNeeds(_)
            | AdviceCommand::ReportCpuUse { .. }
            | AdviceCommand::Store { .. }
            | AdviceCommand::Planned { .. }
            | AdviceCommand::Begin { .. }
            | AdviceCommand::ReportShortage { .. }
            | AdviceCommand::Relieve { .. } => Facts::NODE,
        }
    }

    fn scope(&self, state: &State) -> CommandScope {
        match self {
            // The handler authorizes the other ids.
            AdviceCommand::Apply { ids, .. } | AdviceCommand::Dismiss(ids) => {
                ids.first().map_or(CommandScope::Cluster, |id| scope_of(state, *id))
            }
            AdviceCommand::Undo { id, .. } => scope_of(state, *id),
            AdviceCommand::RequestPlan
            | AdviceCommand::ReportNeeds(_)
            | AdviceCommand::ReportCpuUse { .. }
            | AdviceCommand::Store { .. }
            | AdviceCommand::Planned { .. }
            | AdviceCommand::Begin { .. }
            | AdviceCommand::ReportShortage { .. }
            | AdviceCommand::Relieve { .. } => CommandScope::Cluster,
        }
    }

    fn decide(self, draft: &mut Draft) -> Result<(), Rejected> {
        match self {
            AdviceCommand::ReportNeeds(reports) => needs::record(draft, reports)?,
            AdviceCommand::ReportCpuUse { day, seconds } => {
                needs::record_cpu_use(draft, day, seconds)?
            }
            AdviceCommand::RequestPlan => plan::request(draft),
            AdviceCommand::Store { proposals, withdrawn } => {
                plan::store(draft, proposals, &withdrawn)?;
            }
            AdviceCommand::Planned { bounds, index } => plan::complete(draft, bounds, index),
            AdviceCommand::Apply { ids, when, seed } => decide::apply(draft, &ids, when, seed)?,
            AdviceCommand::Dismiss(ids) => decide::dismiss(draft, &ids)?,
            AdviceCommand::Undo { id, seed } => decide::undo(draft, id, seed)?,
            AdviceCommand::Begin { ids, seed } => policy::begin_due(draft, &ids, seed)?,
            AdviceCommand::ReportShortage { id, reason, seed } => {
                decide::restore_size(draft, id, &reason, seed);
            }
            AdviceCommand::Relieve { proposal, seed } => policy::relieve(draft, *proposal, seed),
        }
        Ok(())
    }
}

pub(super) fn scope_of(state: &State, id: AdviceId) -> CommandScope {
    let project = state.advice.get(&id).and_then(|row| row.project.clone());
    CommandScope::Object { project, not_found: not_found(id) }
}

/// The error for advice that a plan has withdrawn, or that the caller may not see.
#[must_use]
pub fn not_found(id: AdviceId) -> Rejected {
    let message =
        format!("advice {id} does not exist, or is out of date; see `novacron advice list`");
    Rejected { message, ..Rejected::not_found(Advice::KIND, id) }
}
