//! Advice: changes that save money or relieve a host, and what they have saved.
//!
//! ```text
//!  Needs, prices ─► planner ─► Proposed ─► (Scheduled) ─► Applying ─► Applied ─► Undoing ─► Undone
//!                                 └─► Dismissed              └─► Failed   └─► Saving
//! ```
//!
//! The planner only proposes. The state machine checks each change again when it begins, and takes every later step
//! itself with ordinary operations. So a change survives any change of leader.

mod change;
mod command;
mod commitment;
mod decide;
mod hosts;
mod index;
mod migrate;
mod needs;
mod plan;
mod policy;
mod refusal;
mod replace;
mod resize;
mod run;
mod saving;
mod saving_rates;
mod upkeep;

pub use change::{AdviceChange, AdviceSubject, Disruption, HostGoal, Proposal, Shape};
pub use command::{AdviceCommand, When, not_found};
pub(crate) use commitment::provider_deleted;
pub use commitment::{Commitment, CommitmentCommand, CommitmentKey, machine_family};
pub(crate) use index::AdviceIndex;
pub(crate) use needs::vm_enlarged;
pub use needs::{CpuUse, Needs, VmNeeds};
pub use plan::{AdvicePlan, Bounds};
pub(crate) use policy::resume_policy;
pub use policy::{AdviceMode, AdvicePolicy};
pub(crate) use run::advance;
pub use saving::{Baseline, Saving, SavingEnd};
pub(crate) use saving_rates::{
    convert_savings, recheck_savings, reconcile_saving, reprice_savings,
};
pub(crate) use upkeep::{forget_vm, project_deleted, subject_changed, tick, vm_changed};

use serde::{Deserialize, Serialize};

use crate::{
    Revision, State,
    id::{InstanceId, OperationId},
    name::Name,
    state::is_zero,
    table::{Resource, identify},
    variants::variants,
};

/// The short number that users type. It is never reused.
pub type AdviceId = u64;

/// The progress of advice.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
#[derive(strum::IntoStaticStr, strum::VariantArray)]
#[strum(serialize_all = "snake_case")]
pub enum AdviceStatus {
    /// The change is part of the latest plan.
    Proposed,
    /// A user has declined the change. It is not proposed again while the row is kept.
    Dismissed,
    /// The change waits for the time in [`Advice::when`].
    Scheduled,
    /// The change is in progress.
    Applying,
    /// The change is complete.
    Applied,
    /// The change is being reversed.
    Undoing,
    /// The change was reversed.
    Undone,
    /// The change was not completed; see [`Advice::message`].
    Failed,
}

variants!(AdviceStatus: ALL, as_str);

impl AdviceStatus {
    /// Whether the change can still be applied.
    #[must_use]
    pub const fn is_open(self) -> bool {
        matches!(self, AdviceStatus::Proposed | AdviceStatus::Dismissed | AdviceStatus::Scheduled)
    }

    /// Whether the change is being applied or undone.
    #[must_use]
    pub const fn is_running(self) -> bool {
        matches!(self, AdviceStatus::Applying | AdviceStatus::Undoing)
    }
}

/// One change, from its proposal until some time after its end.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Advice {
    /// Stays the same while plans propose the same change.
    pub id: AdviceId,
    /// The VM's project. `None` for advice about a host.
    pub project: Option<Name>,
    /// The name that the VM or host had in the latest plan.
    pub name: Name,
    /// The change, with its saving and its reason.
    pub proposal: Proposal,
    /// The progress of the change.
    pub status: AdviceStatus,
    /// The time that scheduled advice waits for.
    #[serde(default, skip_serializing_if = "is_zero")]
    pub when: When,
    /// Why the change waits, has failed or was undone.
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub message: String,
    /// Whether a policy or a setting began the change, instead of a user.
    #[serde(default, skip_serializing_if = "is_zero")]
    pub automatic: bool,
    /// Whether the change was undone since the project's policy was last set.
    #[serde(default, skip_serializing_if = "is_zero")]
    pub counts_as_undone: bool,
    /// The operations that the latest apply or undo has opened, in order.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub operations: Vec<OperationId>,
    /// Set while the change is being applied or undone.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub run: Option<AdviceRun>,
    /// When the change began, Unix milliseconds. 0: it has not begun.
    #[serde(default, skip_serializing_if = "is_zero")]
    pub started_wall_ms: u64,
    /// When it got its status, Unix milliseconds.
    pub since_wall_ms: u64,
    /// The entry that changed it last.
    pub revision: Revision,
}

/// The position of a change that is being applied or undone.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct AdviceRun {
    /// The ids of its operations and instances are derived from this.
    pub seed: OperationId,
    /// The step that is in progress.
    pub step: AdviceStep,
    /// The VM's generation after the last step. Another one means that a user has changed the VM.
    pub generation: u32,
    /// Whether this undo only restores the size, because the VM is short of CPU or memory.
    pub is_urgent: bool,
    /// A step that cannot begin is retried until this lease time, milliseconds.
    pub deadline_ms: u64,
}

/// A step of a change.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum AdviceStep {
    /// Nothing has been changed yet.
    Begin,
    /// The VM restarts in its new size.
    Restart,
    /// The VM stops on its old machine.
    Stop,
    /// The VM starts on its new machine. This stopped instance is kept until it runs.
    Replace(InstanceId),
    /// The change has failed, and the VM starts as it was before.
    RollBack,
    /// VMs migrate.
    Migrate,
    /// The host powers on, so that its VMs can migrate back.
    Wake,
}

impl Advice {
    pub(crate) const fn has_begun(&self) -> bool {
        self.started_wall_ms > 0
    }

    /// The time since it got its status, milliseconds.
    pub(crate) const fn age_ms(&self, state: &State) -> u64 {
        state.last_wall_ms.saturating_sub(self.since_wall_ms)
    }

    fn with_status(self, status: AdviceStatus, wall_ms: u64) -> Advice {
        Advice { status, since_wall_ms: wall_ms, when: When::Now, ..self }
    }
}

impl Resource for Advice {
    identify! { "advice", |row| key: AdviceId = row.id, name: row.name.as_str(), project: row.project.as_ref() }

    // It is deleted with its project.
    const BLOCKS_PROJECT_DELETION: bool = false;

    fn text_bytes(&self) -> usize {
        let Proposal { change, reason, runner_up, .. } = &self.proposal;
        let lists = size_of_val(change.moves()) + size_of_val(self.operations.as_slice());
        lists + reason.len() + runner_up.len() + self.message.len()
    }

    fn reindex(state: &mut State, old: Option<&Advice>, new: Option<&Advice>) {
        state.indexes.advice.shift_advice(old, new);
    }
}
