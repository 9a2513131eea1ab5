//! Credentials that may do only one thing. [`State::rights_of`] refuses them, so every other call is closed to them.

use std::{fmt, str::FromStr, sync::Arc};

use serde::{Deserialize, Serialize};

use super::Credential;
use crate::{
    State,
    name::Name,
    principal::{Principal, Role},
    rejected::{Reason, Rejected, Violation},
    scope::CommandScope,
    vm_group::VmGroup,
};

/// The one action that a limited credential allows, written as `load:web`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Only {
    /// Posting the load of the VM group with this name in the credential's project.
    Load(Name),
}

impl Only {
    pub(crate) fn refusal(&self) -> Rejected {
        let Only::Load(group) = self;
        let message = format!("the credential may only post the load of VM group {group}");
        Rejected::new(Reason::PermissionDenied, message)
    }
}

impl FromStr for Only {
    type Err = String;

    fn from_str(text: &str) -> Result<Only, String> {
        let group = text.strip_prefix("load:").and_then(|name| Name::new(name).ok());
        group.map(Only::Load).ok_or_else(|| "must be load:GROUP, such as load:web".to_owned())
    }
}

impl fmt::Display for Only {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Only::Load(group) = self;
        write!(f, "load:{group}")
    }
}

/// Checks that the limit of a new credential names an existing group.
pub(super) fn check(state: &State, new: &Credential) -> Result<(), Rejected> {
    let Some(Only::Load(group)) = &new.only else { return Ok(()) };
    let message = match new.scope.project() {
        Some(project) if state.vm_group_named(project, group).is_some() => return Ok(()),
        Some(project) => format!("project {project} has no VM group {group}; create it first"),
        None => "needs the project of the VM group; name it with --project".to_owned(),
    };
    Rejected::check_violations(vec![Violation::new("only", message)])
}

impl State {
    /// Returns the group if the principal may post its load: as an operator, or with a credential for just that.
    ///
    /// # Errors
    /// If the credential is invalid or does not allow it, or the group is missing.
    pub fn authorize_load(
        &self,
        principal: &Principal,
        wall_ms: u64,
        project: &Name,
        group: &Name,
    ) -> Result<&Arc<VmGroup>, Rejected> {
        let is_for_this = |row: &Arc<Credential>| {
            row.is_valid(wall_ms)
                && row.scope.project() == Some(project)
                && row.only == Some(Only::Load(group.clone()))
        };
        if !self.credential_of(principal).is_some_and(is_for_this) {
            let target = || CommandScope::object("VM group", group, Some(project));
            self.rights_of(principal, wall_ms)?.check(Role::Operator, target)?;
        }
        self.vm_group_named(project, group).ok_or_else(|| Rejected::not_found("VM group", group))
    }
}
