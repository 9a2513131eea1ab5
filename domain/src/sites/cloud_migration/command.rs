//! Commands for cloud migrations.

use serde::{Deserialize, Serialize};

use super::{BootDisk, Options, begin, steps};
use crate::{
    Draft, State,
    id::{OperationId, VmId},
    operation::Progress,
    rejected::Rejected,
    resource::{Facts, ResourceCommand},
    scope::CommandScope,
    table::Resource,
};

/// A command about a migration to or from a cloud.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub enum CloudCommand {
    /// Begins a migration.
    Begin {
        /// The source.
        vm: VmId,
        /// The user's options.
        options: Box<Options>,
        /// The operation's id.
        operation: OperationId,
        /// The ids for the target, and for the operation that creates it.
        target: (VmId, OperationId),
    },
    /// Reports on the migration with this operation. An outdated report does nothing.
    Report(OperationId, CloudReport),
}

/// A node's result about a cloud migration.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case", deny_unknown_fields)]
pub enum CloudReport {
    /// The guest has passed its check, and has this disk.
    Prepared(BootDisk),
    /// A job reaches both sides, and replaces the previous one.
    Attached {
        /// The previous job's number.
        previous: u64,
        /// The new job's number.
        job: u64,
        /// For a rented target: its agent's session, and its disk.
        receiver: Option<(u64, BootDisk)>,
    },
    /// The round has advanced.
    Progress(Progress),
    /// The step cannot advance now, for this reason.
    Waiting(String),
    /// The target has all blocks of a round.
    Copied {
        /// The job's number.
        job: u64,
        /// The round's number.
        round: u32,
        /// The size of the blocks that differed.
        changed_bytes: u64,
        /// The same without zeros.
        sent_bytes: u64,
    },
    /// The system of a rented source has shut down.
    Halted,
    /// The disk of a rented target can boot.
    Committed,
    /// The guest has passed its check at the target.
    Healthy,
    /// The migration cannot continue, for this reason. Once the target may boot, only its check decides.
    Failed(String),
}

impl ResourceCommand for CloudCommand {
    fn facts(&self) -> Facts {
        match self {
            CloudCommand::Begin { .. } => Facts::OPERATOR.grows(),
            CloudCommand::Report(..) => Facts::NODE,
        }
    }

    fn scope(&self, state: &State) -> CommandScope {
        match self {
            CloudCommand::Begin { vm, .. } => {
                CommandScope::object("VM", vm, state.vms.get(vm).and_then(|row| row.project()))
            }
            CloudCommand::Report(..) => CommandScope::Cluster,
        }
    }

    fn decide(self, draft: &mut Draft) -> Result<(), Rejected> {
        match self {
            CloudCommand::Begin { vm, options, operation, target } => {
                begin::begin(draft, vm, *options, operation, target)
            }
            CloudCommand::Report(id, report) => {
                draft.step(|draft| steps::record(draft, id, report));
                Ok(())
            }
        }
    }
}
