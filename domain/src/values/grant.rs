//! Grants, which narrow a role to some actions on the VMs with some labels.

use std::{collections::BTreeSet, fmt};

use serde::{Deserialize, Serialize};

use crate::{
    label::{self, Labels},
    principal::Role,
    rejected::{Reason, Rejected, Violation},
    variants::variants,
};

/// A group of calls that a grant can allow.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
#[derive(strum::IntoStaticStr, strum::VariantArray)]
#[strum(serialize_all = "snake_case")]
pub enum Action {
    /// Read the VMs and their history. Every grant allows it.
    View,
    /// Start, stop, reboot, pause and resume them.
    Power,
    /// Use their consoles and screens.
    Console,
    /// Run commands, copy files and connect by SSH.
    Exec,
    /// Take and delete snapshots.
    Snapshot,
    /// Make backups.
    Backup,
    /// Roll back to a snapshot, and restore a backup in place.
    Restore,
}

variants!(Action: as_str, ALL);

/// The actions that its holder may take, and the VMs that the holder sees.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Grant {
    /// The allowed actions.
    pub actions: BTreeSet<Action>,
    /// A VM must have all of them.
    pub labels: Labels,
}

impl Grant {
    /// Reads a list of actions such as `power,console`.
    #[must_use]
    pub fn parse(actions: &str, labels: Labels) -> Option<Grant> {
        let read = |word: &str| {
            Action::ALL.into_iter().find(|it| it.as_str().eq_ignore_ascii_case(word.trim()))
        };
        Some(Grant { actions: actions.split(',').map(read).collect::<Option<_>>()?, labels })
    }

    /// The lowest role that has its actions.
    #[must_use]
    pub fn role(&self) -> Role {
        if self.actions.iter().all(|it| *it == Action::View) {
            Role::Viewer
        } else {
            Role::Operator
        }
    }

    /// Whether it applies to a VM with these labels.
    #[must_use]
    pub fn selects(&self, labels: &Labels) -> bool {
        label::has_all(labels, &self.labels)
    }

    /// Checks that it allows an action. `None` stands for everything that no grant allows.
    ///
    /// # Errors
    /// [`Reason::PermissionDenied`].
    pub fn check(&self, action: Option<Action>) -> Result<(), Rejected> {
        let needed = match action {
            Some(action) if action == Action::View || self.actions.contains(&action) => {
                return Ok(());
            }
            Some(action) => format!("the action {}", action.as_str()),
            None => "a role without a grant".to_owned(),
        };
        let message = format!("this needs {needed}; the credential is limited to {self}");
        Err(Rejected::new(Reason::PermissionDenied, message))
    }

    /// Checks that it is well formed, and belongs to `role`.
    pub(crate) fn validate(&self, role: Role) -> Result<(), Rejected> {
        let mut violations = label::violations("labels", &self.labels);
        if role != self.role() {
            let message = format!("must be {} for the actions {self}, or empty", self.role());
            violations.push(Violation::new("role", message));
        }
        Rejected::check_violations(violations)
    }
}

/// Writes its actions.
impl fmt::Display for Grant {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let actions: Vec<&str> = self.actions.iter().map(|it| it.as_str()).collect();
        f.write_str(&actions.join(","))
    }
}
