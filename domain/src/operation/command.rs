//! What may be asked of operations, and by whom.

use serde::{Deserialize, Serialize};

use super::{Class, Operation, decide};
use crate::{
    Draft, State,
    id::{HostId, OperationId},
    rejected::Rejected,
    resource::{Facts, ResourceCommand},
    scope::About,
    table::Resource,
};

/// What may be asked of operations.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub enum OperationCommand {
    /// Undo it, if it can still be undone.
    Cancel {
        /// The operation.
        operation: OperationId,
    },
    /// Have one that is stuck tried again, from its first step.
    Retry {
        /// The operation.
        operation: OperationId,
    },
    /// Have one that is stuck go on where it is.
    Resume {
        /// The operation.
        operation: OperationId,
    },
    /// Give one that is stuck up: what was wanted before is wanted again.
    Abandon {
        /// The operation.
        operation: OperationId,
    },
    /// See whether hosts' drivers answer.
    Probe {
        /// The operation's id.
        operation: OperationId,
        /// Whose workers do it.
        class: Class,
        /// The hosts, each with the id of its part.
        hosts: Vec<(HostId, OperationId)>,
    },
    /// What came of asking a driver. Only nodes tell.
    Probed {
        /// The host's part.
        operation: OperationId,
        /// How long the answer took, milliseconds; or why there is none.
        answer: Result<u64, String>,
    },
}

impl ResourceCommand for OperationCommand {
    fn facts(&self) -> Facts {
        match self {
            OperationCommand::Cancel { .. }
            | OperationCommand::Retry { .. }
            | OperationCommand::Resume { .. }
            | OperationCommand::Abandon { .. } => Facts::OPERATOR,
            OperationCommand::Probe { .. } => Facts::OPERATOR.grows(),
            OperationCommand::Probed { .. } => Facts::NODE,
        }
    }

    fn about(&self, state: &State) -> About {
        match self {
            OperationCommand::Cancel { operation }
            | OperationCommand::Retry { operation }
            | OperationCommand::Resume { operation }
            | OperationCommand::Abandon { operation } => {
                let row = state.operations.get(operation);
                About::object(Operation::KIND, operation, row.and_then(|row| row.project()))
            }
            OperationCommand::Probe { .. } | OperationCommand::Probed { .. } => About::Cluster,
        }
    }

    fn decide(self, draft: &mut Draft) -> Result<(), Rejected> {
        decide::decide(draft, self)
    }
}
