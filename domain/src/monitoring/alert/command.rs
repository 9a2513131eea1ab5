//! Commands for alerts, alert rules and silences.

use std::collections::BTreeSet;

use serde::{Deserialize, Serialize};

use super::{AlertKey, AlertState, Reading, Rule, Silence, decide};
use crate::{
    Draft,
    id::{HostId, NodeId, OperationId},
    name::Name,
    rejected::Rejected,
    resource::{Facts, ResourceCommand},
};

/// A command for alerts, alert rules or silences.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub enum AlertCommand {
    /// Creates or replaces a rule. Its `revision` is ignored.
    SetRule(Box<Rule>),
    /// Deletes a rule and resolves its alerts.
    DeleteRule {
        /// The rule's name.
        rule: Name,
    },
    /// Records that the caller has seen an alert.
    Acknowledge {
        /// The alert's rule and subject.
        alert: AlertKey,
    },
    /// Creates or replaces a silence. Its `author` and `revision` are ignored.
    SetSilence(Box<Silence>),
    /// Ends a silence.
    DeleteSilence {
        /// The silence's name.
        silence: Name,
    },
    /// Opens an operation that notifies receivers of changed alerts. Only nodes propose it.
    Notify {
        /// The operation's id.
        operation: OperationId,
        /// The alerts to send.
        alerts: Vec<AlertKey>,
    },
    /// Reports the result of a notification. Only nodes propose it.
    Notified {
        /// The `notify` operation.
        operation: OperationId,
        /// The receivers that were notified, or why one was not.
        #[serde(rename = "answer")]
        result: Result<String, String>,
        /// The state of each alert at the time it was sent.
        #[serde(rename = "told")]
        sent: Vec<(AlertKey, AlertState)>,
    },
    /// Reports the number of unreachable voters and the failure tolerance. Only the leader proposes it.
    Voters {
        /// The number of unreachable voters.
        #[serde(rename = "silent")]
        unreachable: u32,
        /// See the signal [`Signal::LosableVoters`](super::Signal::LosableVoters).
        #[serde(rename = "losable")]
        failure_tolerance: u32,
        /// See [`VoterHealth::needed`](super::VoterHealth::needed).
        #[serde(default, skip_serializing_if = "BTreeSet::is_empty")]
        needed: BTreeSet<NodeId>,
    },
    /// Replaces the readings of a host. Only its node proposes it.
    Measured {
        /// The host.
        host: HostId,
        /// Those that rules need, of the host and of its VMs.
        readings: Vec<Reading>,
    },
}

impl ResourceCommand for AlertCommand {
    fn facts(&self) -> Facts {
        match self {
            AlertCommand::SetRule(_) => Facts::ADMIN.grows(),
            AlertCommand::DeleteRule { .. } => Facts::ADMIN,
            AlertCommand::Acknowledge { .. }
            | AlertCommand::SetSilence(_)
            | AlertCommand::DeleteSilence { .. } => Facts::OPERATOR,
            // Not marked with `grows`, which would refuse them while a disk is full: alerts about a full disk must be
            // sent.
            AlertCommand::Notify { .. }
            | AlertCommand::Notified { .. }
            | AlertCommand::Measured { .. }
            | AlertCommand::Voters { .. } => Facts::NODE,
        }
    }

    fn decide(self, draft: &mut Draft) -> Result<(), Rejected> {
        decide::decide(draft, self)
    }
}
