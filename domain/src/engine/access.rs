//! Authorization. Commands are checked when they are applied, so a credential revoked in the meantime is refused.

mod granted;

use std::sync::Arc;

use crate::{
    State,
    credential::{Credential, Only},
    envelope::Command,
    principal::{Access, Principal, Role},
    rejected::{Reason, Rejected},
    scope::Rights,
};

/// Checks that the principal may propose the command. If the command grows the state, also checks that no node's data
/// disk is full.
///
/// # Errors
/// [`Reason::Unauthenticated`], [`Reason::PermissionDenied`], [`Reason::NodeRemoved`] or [`Reason::DiskFull`].
pub(crate) fn authorize(
    state: &State,
    principal: &Principal,
    command: &Command,
    wall_ms: u64,
) -> Result<(), Rejected> {
    let denied = |message: String| Err(Rejected::new(Reason::PermissionDenied, message));
    let facts = command.facts();
    match (facts.access, principal) {
        (Access::Init, Principal::Founder) | (Access::Token, _) => {}
        (Access::Node, Principal::Node(id)) => {
            if !state.nodes.contains_key(id) {
                let message =
                    format!("node {id} was removed; run `novacron node reset` and join again");
                return Err(Rejected::new(Reason::NodeRemoved, message));
            }
        }
        (Access::Role(needed), Principal::Credential(_)) => {
            let rights = state.rights_of(principal, wall_ms)?;
            rights.check(needed, || command.scope(state))?;
            rights.grant.iter().try_for_each(|grant| granted::check(state, grant, command))?;
        }
        (Access::Role(_), Principal::Node(_) | Principal::Joiner | Principal::Founder)
        | (Access::Node, Principal::Credential(_) | Principal::Joiner | Principal::Founder)
        | (Access::Init, Principal::Node(_) | Principal::Credential(_) | Principal::Joiner) => {
            return denied("this caller is not allowed to request this".to_owned());
        }
    }
    if facts.grows
        && let Some(node) = state.node_with_full_disk()
    {
        let message = format!(
            "the data disk of node {} is {} % full; free space on it, or delete objects",
            node.name, node.disk_used_percent
        );
        return Err(Rejected::new(Reason::DiskFull, message));
    }
    Ok(())
}

impl State {
    /// Returns a principal's role at this wall time, regardless of its scope.
    ///
    /// # Errors
    /// As [`State::rights_of`].
    pub fn role_of(&self, principal: &Principal, wall_ms: u64) -> Result<Role, Rejected> {
        self.rights_of(principal, wall_ms).map(|rights| rights.role)
    }

    /// Returns a principal's role and scope at this wall time.
    ///
    /// # Errors
    /// [`Reason::Unauthenticated`] unless the principal is a valid credential. [`Reason::PermissionDenied`] if that is
    /// limited to posting a load.
    pub fn rights_of(&self, principal: &Principal, wall_ms: u64) -> Result<Rights, Rejected> {
        match self.credential_of(principal) {
            Some(credential) if credential.is_valid(wall_ms) && !credential.is_invitation() => {
                match &credential.only {
                    Some(Only::Load(group)) => {
                        let message =
                            format!("the credential may only post the load of VM group {group}");
                        Err(Rejected::new(Reason::PermissionDenied, message))
                    }
                    only => Ok(Rights {
                        role: credential.role,
                        scope: credential.scope.clone(),
                        grant: only.as_ref().and_then(Only::grant).cloned(),
                    }),
                }
            }
            Some(credential) if credential.login.is_some() => {
                let message = "you are not signed in any more; sign in again";
                Err(Rejected::new(Reason::Unauthenticated, message))
            }
            Some(credential) if credential.revoked => {
                Err(Rejected::new(Reason::Unauthenticated, "the credential was revoked"))
            }
            Some(_) => Err(Rejected::new(Reason::Unauthenticated, "the credential has expired")),
            None => Err(Rejected::new(Reason::Unauthenticated, "the credential is unknown")),
        }
    }

    pub(crate) fn credential_of(&self, principal: &Principal) -> Option<&Arc<Credential>> {
        match principal {
            Principal::Credential(id) => self.credentials.get(id),
            Principal::Node(_) | Principal::Joiner | Principal::Founder => None,
        }
    }
}
