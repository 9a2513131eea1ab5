//! Commands that depend on a row. They give an etag to each resource whose own commands have none.

use serde::{Deserialize, Serialize};

use crate::{
    Draft, Revision, State,
    envelope::Command,
    event::RowKey,
    rejected::{Reason, Rejected},
    resource::{Facts, ResourceCommand},
    scope::CommandScope,
};

/// A command with a condition on the row that it changes. It needs the same rights as without.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub enum Conditional {
    /// The row must have this revision.
    IfUnchanged(Box<RowKey>, Revision, Box<Command>),
    /// The row must not exist.
    IfAbsent(Box<RowKey>, Box<Command>),
}

impl Conditional {
    /// The command that depends on the row.
    #[must_use]
    pub fn command(&self) -> &Command {
        let (Conditional::IfUnchanged(.., command) | Conditional::IfAbsent(_, command)) = self;
        command
    }
}

impl ResourceCommand for Conditional {
    fn facts(&self) -> Facts {
        self.command().facts()
    }

    fn scope(&self, state: &State) -> CommandScope {
        self.command().scope(state)
    }

    fn decide(self, draft: &mut Draft) -> Result<(), Rejected> {
        let (row, expected, command) = match self {
            Conditional::IfUnchanged(row, etag, command) => (row, Some(etag), command),
            Conditional::IfAbsent(row, command) => (row, None, command),
        };
        let (kind, revision) = draft.state().kind_and_revision(&row);
        let (reason, problem) = match expected {
            _ if expected == revision => return command.decide(draft),
            None => {
                (Reason::NameTaken, "exists already; choose another name, or leave out create_only")
            }
            Some(_) => (Reason::EtagMismatch, "has changed since you read it; read it again"),
        };
        Err(Rejected::new(reason, format!("the {kind} {problem}")))
    }
}
