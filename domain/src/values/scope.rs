//! The scope of a role: the whole cluster, or one project. A caller with a project role cannot act outside that
//! project, or learn whether other projects and their objects exist.

use std::sync::Arc;

use serde::{Deserialize, Serialize};

use crate::{
    grant::Grant,
    name::Name,
    principal::Role,
    rejected::{Reason, Rejected},
};

/// Where a role is held.
#[derive(Clone, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Scope {
    /// In every project, and for objects outside projects.
    #[default]
    Cluster,
    /// In one project.
    Project(Name),
}

impl Scope {
    /// Whether it is the whole cluster.
    #[must_use]
    pub const fn is_cluster(&self) -> bool {
        match self {
            Scope::Cluster => true,
            Scope::Project(_) => false,
        }
    }

    /// Whether a role with this scope applies in `project`.
    #[must_use]
    pub fn covers(&self, project: &Name) -> bool {
        match self {
            Scope::Cluster => true,
            Scope::Project(own) => own == project,
        }
    }

    /// The project, if the scope is a single one.
    #[must_use]
    pub const fn project(&self) -> Option<&Name> {
        match self {
            Scope::Cluster => None,
            Scope::Project(name) => Some(name),
        }
    }
}

/// A principal's role and its scope.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Rights {
    /// The allowed actions.
    pub role: Role,
    /// Where the role applies.
    pub scope: Scope,
    /// The grant that narrows the role, if any.
    pub grant: Option<Arc<Grant>>,
}

/// The target of a command, for authorization. An existing object's project comes from its row, never from the request.
#[derive(Clone, Debug)]
pub(crate) enum CommandScope {
    /// The cluster, or an object outside projects whose existence is no secret.
    Cluster,
    /// An object that is visible only in its project.
    Object {
        /// Its project; `None` if the object is missing or belongs to the cluster.
        project: Option<Name>,
        /// The refusal for a missing object, also given for one in another project.
        not_found: Rejected,
    },
}

impl CommandScope {
    /// The object `id` of `project`.
    pub(crate) fn object(
        kind: &str,
        id: impl std::fmt::Display,
        project: Option<&Name>,
    ) -> CommandScope {
        CommandScope::Object { project: project.cloned(), not_found: Rejected::not_found(kind, id) }
    }
}

impl Rights {
    /// Refuses a command that needs a higher role, or whose target is outside the scope.
    pub(crate) fn check(
        &self,
        needed: Role,
        target: impl FnOnce() -> CommandScope,
    ) -> Result<(), Rejected> {
        let denied = |message: String| Err(Rejected::new(Reason::PermissionDenied, message));
        if self.role < needed {
            return denied(format!(
                "this needs the role {needed}; the credential has {}",
                self.role
            ));
        }
        let Scope::Project(own) = &self.scope else { return Ok(()) };
        match target() {
            CommandScope::Cluster => denied(format!(
                "this needs a role in the cluster; the credential has one in project {own} only"
            )),
            CommandScope::Object { project: Some(project), .. } if project == *own => Ok(()),
            CommandScope::Object { not_found, .. } => Err(not_found),
        }
    }
}
