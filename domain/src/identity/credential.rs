//! A bearer credential of the API. Only the hash of its secret is kept.

mod emergency;
mod invitation;
mod login;
mod node;
mod only;

pub use emergency::Emergency;
pub use invitation::unknown_invitation_error;
pub(crate) use login::revoke_logins;
pub use login::{Login, SignIn};
pub use node::NodeCredential;
pub(crate) use node::revoke_of_node;
pub use only::Only;

use std::sync::Arc;

use serde::{Deserialize, Serialize};

use crate::{
    Draft, Revision, State,
    id::{CredentialId, Digest, NodeId},
    limit,
    name::Name,
    principal::Role,
    project,
    rejected::{Reason, Rejected},
    resource::{Facts, ResourceCommand},
    scope::{CommandScope, Scope},
    table::{Resource, identify},
};

/// A bearer credential with a role in the cluster or in one project.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Credential {
    /// Its id, which is part of the bearer token.
    pub id: CredentialId,
    /// Its name, unique in its scope.
    pub name: Name,
    /// The role that it grants.
    pub role: Role,
    /// The cluster, or the one project in which the role applies.
    #[serde(default, skip_serializing_if = "Scope::is_cluster")]
    pub scope: Scope,
    /// SHA-256 of its secret.
    pub secret_sha256: Digest,
    /// Expiry: wall time, Unix milliseconds. 0: never.
    pub expires_wall_ms: u64,
    /// Whether it was revoked.
    #[serde(default)]
    pub revoked: bool,
    /// The user, if the credential was created by a sign-in.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub login: Option<Login>,
    /// The stated reason, if this is emergency access obtained as root on a node.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub emergency: Option<String>,
    /// The node whose removal revokes it, if that node registered it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub node: Option<NodeId>,
    /// The limit that narrows its role.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub only: Option<Only>,
    /// The end of its invitation, Unix milliseconds. Until that is accepted, the secret allows nothing else. 0: there is
    /// none.
    #[serde(default, skip_serializing_if = "crate::state::is_zero")]
    pub invited_until_wall_ms: u64,
    /// The entry that changed it last.
    pub revision: Revision,
}

impl Credential {
    /// Whether `novacron init` has created it, or it has replaced such a one. No other credential without a node lasts
    /// for ever. Any node's disk may have a copy.
    #[must_use]
    pub fn is_initial(&self) -> bool {
        self.expires_wall_ms == 0 && self.node.is_none() && self.is_cluster_admin()
    }

    /// Whether it has the role admin in the whole cluster.
    #[must_use]
    pub fn is_cluster_admin(&self) -> bool {
        self.role == Role::Admin && self.scope.is_cluster()
    }

    /// Whether it may be used at this wall time.
    #[must_use]
    pub const fn is_valid(&self, wall_ms: u64) -> bool {
        !self.revoked && (self.expires_wall_ms == 0 || wall_ms < self.expires_wall_ms)
    }
}

/// A command for credentials.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub enum CredentialCommand {
    /// Creates a credential. Its secret never enters the log.
    Create {
        /// The new credential's id.
        credential: CredentialId,
        /// The new credential's name.
        name: Name,
        /// The role that it grants.
        role: Role,
        /// The cluster or, since protocol 5, one project.
        #[serde(default, skip_serializing_if = "Scope::is_cluster")]
        scope: Scope,
        /// SHA-256 of its secret.
        secret_sha256: Digest,
        /// Expiry: wall time, Unix milliseconds. 0: never.
        expires_wall_ms: u64,
        /// See [`Credential::only`].
        #[serde(default, skip_serializing_if = "Option::is_none")]
        only: Option<Only>,
        /// Whether the secret is only an invitation.
        #[serde(default, skip_serializing_if = "std::ops::Not::not")]
        is_invitation: bool,
    },
    /// Revokes a credential permanently.
    Revoke {
        /// The credential.
        credential: CredentialId,
    },
    /// Creates a credential for a user who signs in.
    SignIn(Box<SignIn>),
    /// Creates a short-lived admin credential for root on a node.
    Emergency(Box<Emergency>),
    /// Revokes the caller's own credential, which must come from a sign-in.
    SignOut {
        /// The credential.
        credential: CredentialId,
    },
    /// Creates an admin credential that lasts as long as the proposing node is a member.
    ForNode(NodeCredential),
    /// Replaces an invitation by the credential's secret.
    AcceptInvitation {
        /// The credential.
        credential: CredentialId,
        /// SHA-256 of the invitation.
        invitation_sha256: Digest,
        /// SHA-256 of the new secret.
        secret_sha256: Digest,
    },
}

impl Resource for Credential {
    identify! { "credential", |row| key: CredentialId = row.id, name: row.name.as_str(), project: row.scope.project() }

    // Credentials are deleted with their project.
    const BLOCKS_PROJECT_DELETION: bool = false;

    fn text_bytes(&self) -> usize {
        0
    }
}

impl ResourceCommand for CredentialCommand {
    fn facts(&self) -> Facts {
        match self {
            CredentialCommand::Create { .. } => Facts::ADMIN.grows(),
            CredentialCommand::Revoke { .. } => Facts::ADMIN,
            // Not marked with `grows`, which would refuse them while a disk is full: users must sign in to see what
            // fills it.
            CredentialCommand::SignIn(_) | CredentialCommand::Emergency(_) => Facts::NODE,
            CredentialCommand::SignOut { .. } => Facts::VIEWER,
            CredentialCommand::ForNode(_) | CredentialCommand::AcceptInvitation { .. } => {
                Facts::NODE
            }
        }
    }

    fn scope(&self, state: &State) -> CommandScope {
        match self {
            CredentialCommand::Create { scope: Scope::Cluster, .. }
            | CredentialCommand::SignIn(_)
            | CredentialCommand::ForNode(_)
            | CredentialCommand::AcceptInvitation { .. }
            | CredentialCommand::Emergency(_) => CommandScope::Cluster,
            CredentialCommand::Create { scope: Scope::Project(project), .. } => {
                CommandScope::project(project)
            }
            CredentialCommand::Revoke { credential }
            | CredentialCommand::SignOut { credential } => {
                let row = state.credentials.get(credential);
                CommandScope::object(
                    Credential::KIND,
                    credential,
                    row.and_then(|row| row.project()),
                )
            }
        }
    }

    fn decide(self, draft: &mut Draft) -> Result<(), Rejected> {
        match self {
            CredentialCommand::Create {
                credential: id,
                name,
                role,
                scope,
                secret_sha256,
                expires_wall_ms,
                only,
                is_invitation,
            } => {
                let invited_until_wall_ms =
                    if is_invitation { draft.wall_ms() + limit::INVITATION_TTL_MS } else { 0 };
                let role = if matches!(only, Some(Only::Load(_))) { Role::Viewer } else { role };
                let (revoked, revision) = (false, Revision::ZERO);
                create(
                    draft,
                    Credential {
                        id,
                        name,
                        role,
                        scope,
                        secret_sha256,
                        expires_wall_ms,
                        revoked,
                        login: None,
                        emergency: None,
                        node: None,
                        only,
                        invited_until_wall_ms,
                        revision,
                    },
                )
            }
            CredentialCommand::Revoke { credential } => revoke(draft, credential),
            CredentialCommand::SignIn(sign_in) => login::sign_in(draft, *sign_in),
            CredentialCommand::Emergency(emergency) => emergency::grant(draft, *emergency),
            CredentialCommand::SignOut { credential } => login::sign_out(draft, credential),
            CredentialCommand::ForNode(request) => node::register(draft, &request),
            CredentialCommand::AcceptInvitation {
                credential,
                invitation_sha256,
                secret_sha256,
            } => invitation::accept(draft, credential, invitation_sha256, secret_sha256),
        }
    }
}

fn create(draft: &mut Draft, new: Credential) -> Result<(), Rejected> {
    let state = draft.state();
    only::check(state, &new)?;
    if let Scope::Project(project) = &new.scope {
        project::may_have_credentials(state, project)?;
    }
    let mut others = state.credentials.values().filter(|other| !other.revoked);
    if others.any(|other| other.name == new.name && other.scope == new.scope) {
        return Err(Rejected::name_taken(Credential::KIND, &new.name));
    }
    delete_expired(draft);
    // Emergency access is exempt from the limit, because it must work when nothing else does.
    if new.emergency.is_none() {
        let project = new.scope.project();
        project::check_row_limit::<Credential>(
            draft,
            project,
            "credentials",
            limit::CREDENTIALS_MAX,
        )?;
    }
    draft.reply_object(Credential::KIND, new.id);
    draft.put(new);
    Ok(())
}

/// Deletes credentials that expired long enough ago.
fn delete_expired(draft: &mut Draft) {
    let wall_ms = draft.wall_ms();
    let rows = draft.state().credentials.values().filter(|row| is_past_retention(row, wall_ms));
    let old: Vec<CredentialId> = rows.map(|row| row.id).collect();
    old.into_iter().for_each(|id| draft.delete::<Credential>(id));
}

/// Whether the credential expired long enough ago to be deleted. Until then events can show its name. Logins are kept
/// for a shorter time, because there are many more of them.
fn is_past_retention(row: &Credential, wall_ms: u64) -> bool {
    const RETENTION_MS: u64 = 30 * 24 * 3600 * 1000;
    let retention_ms = if row.login.is_some() { limit::LOGIN_RETENTION_MS } else { RETENTION_MS };
    row.expires_wall_ms != 0 && row.expires_wall_ms.saturating_add(retention_ms) < wall_ms
}

/// Fails if the project has valid credentials.
pub(crate) fn ensure_none_in_project(draft: &Draft, project: &Name) -> Result<(), Rejected> {
    let rows = credentials_in(draft.state(), project);
    let count = rows.filter(|row| row.is_valid(draft.wall_ms())).count();
    if count == 0 {
        return Ok(());
    }
    let message = format!("project {project} has {count} credentials; revoke them first");
    Err(Rejected::new(Reason::ProjectInUse, message))
}

/// Deletes the credentials of a deleted project.
pub(crate) fn forget_project(draft: &mut Draft, project: &Name) {
    let ids: Vec<CredentialId> = credentials_in(draft.state(), project).map(|row| row.id).collect();
    ids.into_iter().for_each(|id| draft.delete::<Credential>(id));
}

fn credentials_in<'a>(
    state: &'a State,
    project: &Name,
) -> impl Iterator<Item = &'a Arc<Credential>> {
    state.credentials.values().filter(move |row| row.scope.project() == Some(project))
}

fn revoke(draft: &mut Draft, id: CredentialId) -> Result<(), Rejected> {
    let wall_ms = draft.wall_ms();
    let state = draft.state();
    let credential =
        state.credentials.get(&id).ok_or_else(|| Rejected::not_found(Credential::KIND, id))?;
    // Logins do not count, because they depend on an external issuer. Nor does emergency access, which expires within
    // an hour, nor the credential of a node, which ends with the node.
    let is_admin = |row: &Credential| {
        let is_permanent = row.login.is_none() && row.emergency.is_none() && row.node.is_none();
        row.role == Role::Admin && row.scope.is_cluster() && is_permanent
    };
    let mut others = state.credentials.values().filter(|other| other.id != id);
    let another_admin =
        others.any(|other| is_admin(other) && other.is_valid(wall_ms) && !other.is_invitation());
    if is_admin(credential) && !another_admin {
        let message = "this is the last admin credential; create another first";
        return Err(Rejected::new(Reason::LastAdmin, message));
    }
    let credential = credential.clone();
    mark_revoked(draft, &credential);
    draft.reply_object(Credential::KIND, id);
    Ok(())
}

pub(crate) fn mark_revoked(draft: &mut Draft, row: &Credential) {
    let wall_ms = draft.wall_ms();
    let expires_wall_ms = match row.expires_wall_ms {
        0 => wall_ms,
        expires => expires.min(wall_ms),
    };
    draft.put(Credential { revoked: true, expires_wall_ms, ..row.clone() });
}
