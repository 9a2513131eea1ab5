//! Commands about operations, and the access that they need.

use serde::{Deserialize, Serialize};

use super::{Class, Operation, decide};
use crate::{
    Draft, State,
    id::{HostId, OperationId},
    rejected::Rejected,
    resource::{Facts, ResourceCommand},
    scope::CommandScope,
    table::Resource,
};

/// A command about an operation.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub enum OperationCommand {
    /// Undo it, if it can still be undone.
    Cancel {
        /// The operation.
        operation: OperationId,
    },
    /// Retry a stuck operation from its first step.
    Retry {
        /// The operation.
        operation: OperationId,
    },
    /// Resume a stuck operation at its current step.
    Resume {
        /// The operation.
        operation: OperationId,
    },
    /// Abandon a stuck operation and restore the previous desired state.
    Abandon {
        /// The operation.
        operation: OperationId,
    },
    /// Check whether hosts' drivers respond.
    Probe {
        /// The operation's id.
        operation: OperationId,
        /// The class whose workers run it.
        class: Class,
        /// The hosts, each with the id of its child operation.
        hosts: Vec<(HostId, OperationId)>,
    },
    /// A node's report of a probe's result.
    Probed {
        /// The child operation for the host.
        operation: OperationId,
        /// The response time in milliseconds, or the error.
        #[serde(rename = "answer")]
        result: Result<u64, String>,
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

    fn scope(&self, state: &State) -> CommandScope {
        match self {
            OperationCommand::Cancel { operation }
            | OperationCommand::Retry { operation }
            | OperationCommand::Resume { operation }
            | OperationCommand::Abandon { operation } => {
                let row = state.operations.get(operation);
                CommandScope::object(Operation::KIND, operation, row.and_then(|row| row.project()))
            }
            OperationCommand::Probe { .. } | OperationCommand::Probed { .. } => {
                CommandScope::Cluster
            }
        }
    }

    fn decide(self, draft: &mut Draft) -> Result<(), Rejected> {
        decide::decide(draft, self)
    }
}
