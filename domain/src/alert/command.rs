//! What may be asked of alerts, their rules and silences.

use std::collections::BTreeSet;

use serde::{Deserialize, Serialize};

use super::{AlertKey, AlertState, Rule, Silence, decide};
use crate::{
    Draft, Feature,
    id::{NodeId, OperationId},
    label,
    name::Name,
    rejected::Rejected,
    resource::{Facts, ResourceCommand},
};

/// What may be asked of alerts, their rules and silences.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub enum AlertCommand {
    /// Make a rule, or have one be like this. Its revision is not read.
    SetRule(Box<Rule>),
    /// Remove a rule; its alerts end.
    DeleteRule {
        /// Its name.
        rule: Name,
    },
    /// Say that one knows of an alert.
    Acknowledge {
        /// Which.
        alert: AlertKey,
    },
    /// Tell nobody of certain alerts for a while. Its author and revision are not read.
    SetSilence(Box<Silence>),
    /// End a silence.
    DeleteSilence {
        /// Its name.
        silence: Name,
    },
    /// Have people told of what changed. Only nodes ask for it.
    Notify {
        /// The operation's id.
        operation: OperationId,
        /// Of which alerts.
        alerts: Vec<AlertKey>,
    },
    /// What came of telling them. Only nodes tell.
    Notified {
        /// The operation.
        operation: OperationId,
        /// Who was told; or why somebody was not.
        answer: Result<String, String>,
        /// What each alert was when they were told.
        told: Vec<(AlertKey, AlertState)>,
    },
    /// How many voters are silent, and how many more may be lost. Only the leading node tells.
    Voters {
        /// Those that are not heard of.
        silent: u32,
        /// See the signal [`Signal::LosableVoters`](super::Signal::LosableVoters).
        losable: u32,
        /// See [`Voters::needed`](super::Voters::needed).
        #[serde(default, skip_serializing_if = "BTreeSet::is_empty")]
        needed: BTreeSet<NodeId>,
    },
}

impl ResourceCommand for AlertCommand {
    fn facts(&self) -> Facts {
        match self {
            AlertCommand::SetRule(rule) => Facts::ADMIN
                .grows()
                .needs(label::feature(rule.labels.keys()))
                .needs(rule.signal.feature()),
            AlertCommand::DeleteRule { .. } => Facts::ADMIN,
            AlertCommand::Acknowledge { .. }
            | AlertCommand::SetSilence(_)
            | AlertCommand::DeleteSilence { .. } => Facts::OPERATOR,
            // No growth: alerts about a full disk must be sent.
            AlertCommand::Notify { .. } | AlertCommand::Notified { .. } => Facts::NODE,
            AlertCommand::Voters { needed, .. } => {
                Facts::NODE.needs_if(!needed.is_empty(), Feature::NeededVoters)
            }
        }
    }

    fn decide(self, draft: &mut Draft) -> Result<(), Rejected> {
        decide::decide(draft, self)
    }
}
