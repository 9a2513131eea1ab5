//! Credentials that may do less than a role allows.

use std::{fmt, str::FromStr, sync::Arc};

use serde::{Deserialize, Serialize};

use super::Credential;
use crate::{
    State,
    grant::{Action, Grant},
    label::Labels,
    name::Name,
    principal::{Principal, Role},
    rejected::{Rejected, Violation},
    scope::CommandScope,
    vm_group::VmGroup,
};

/// The limit of a credential, written as `load:web` or `power,console`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Only {
    /// Posting the load of the VM group with this name in the credential's project. [`State::rights_of`] refuses such
    /// a credential, so every other call is closed to it.
    Load(Name),
    /// The actions of a grant.
    Vms(Arc<Grant>),
}

impl Only {
    /// The grant, unless the limit is a load.
    #[must_use]
    pub const fn grant(&self) -> Option<&Arc<Grant>> {
        match self {
            Only::Load(_) => None,
            Only::Vms(grant) => Some(grant),
        }
    }
}

impl FromStr for Only {
    type Err = String;

    fn from_str(text: &str) -> Result<Only, String> {
        let group = text.strip_prefix("load:").and_then(|name| Name::new(name).ok());
        let grant = || Grant::parse(text, Labels::new()).map(|grant| Only::Vms(grant.into()));
        group.map(Only::Load).or_else(grant).ok_or_else(|| {
            let actions = Action::ALL.map(Action::as_str).join(", ");
            format!("must be load:GROUP, such as load:web, or a list of {actions}")
        })
    }
}

impl fmt::Display for Only {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Only::Load(group) => write!(f, "load:{group}"),
            Only::Vms(grant) => grant.fmt(f),
        }
    }
}

/// Checks the limit of a new credential.
pub(super) fn check(state: &State, new: &Credential) -> Result<(), Rejected> {
    let group = match &new.only {
        None => return Ok(()),
        Some(Only::Vms(grant)) => return grant.validate(new.role),
        Some(Only::Load(group)) => group,
    };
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
            let rights = self.rights_of(principal, wall_ms)?;
            rights.grant.iter().try_for_each(|grant| grant.check(None))?;
            rights.check(Role::Operator, target)?;
        }
        self.vm_group_named(project, group).ok_or_else(|| Rejected::not_found("VM group", group))
    }
}
