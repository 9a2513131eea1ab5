//! Logins: credentials of users who signed in at an issuer. A login has the role of one member, and is revoked when
//! that member changes.

use std::sync::Arc;

use serde::{Deserialize, Serialize};

use super::{Credential, Only, create, is_past_retention, mark_revoked};
use crate::{
    Draft, Revision, State,
    id::{CredentialId, Digest},
    issuer,
    limit::{LOGIN_TTL_MS, LOGINS_PER_USER_MAX},
    member::{Member, MemberIdentity, MemberKey},
    name::Name,
    principal::Principal,
    rejected::{Reason, Rejected, Violation},
    scope::Scope,
    table::Resource,
};

/// The user behind a login.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Login {
    /// The user's id at the issuer.
    pub subject: String,
    /// The member whose role it has.
    pub member: MemberKey,
    /// SHA-256 of the ID token, so that the token cannot be used twice.
    pub token_sha256: Digest,
}

impl Login {
    /// The issuer at which the user signed in.
    #[must_use]
    pub const fn issuer(&self) -> &Name {
        &self.member.1
    }
}

/// A sign-in. A node has already verified the user's ID token.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct SignIn {
    /// The new credential's id.
    pub credential: CredentialId,
    /// The new credential's name.
    pub name: Name,
    /// The issuer.
    pub issuer: Name,
    /// See [`Login::subject`].
    pub subject: String,
    /// The user's groups, limited to those that are members.
    pub groups: Vec<String>,
    /// Limits the login to this project. `None`: the widest scope in which the user has a role.
    pub project: Option<Name>,
    /// SHA-256 of the credential's secret.
    pub secret_sha256: Digest,
    /// See [`Login::token_sha256`].
    pub token_sha256: Digest,
}

/// Creates a credential for a user who signs in.
pub(super) fn sign_in(draft: &mut Draft, sign_in: SignIn) -> Result<(), Rejected> {
    let (state, wall_ms) = (draft.state(), draft.wall_ms());
    issuer::find_issuer(state, &sign_in.issuer)?;
    let rows = state.credentials.values().filter(|row| !is_past_retention(row, wall_ms));
    let logins: Vec<&Login> = rows.filter_map(|row| row.login.as_ref()).collect();
    if logins.iter().any(|login| login.token_sha256 == sign_in.token_sha256) {
        let message = "this sign-in was used already; sign in again";
        return Err(Rejected::new(Reason::Unauthenticated, message));
    }
    let is_same_user =
        |login: &&&Login| login.subject == sign_in.subject && *login.issuer() == sign_in.issuer;
    if logins.iter().filter(is_same_user).count() >= LOGINS_PER_USER_MAX {
        let message = format!(
            "you have signed in {LOGINS_PER_USER_MAX} times since yesterday; use an existing login, or wait"
        );
        return Err(Rejected::new(Reason::LimitReached, message));
    }
    let (scope, member) = choose_member(state, &sign_in)?;
    let (role, only, member) = (member.role, member.grant.clone().map(Only::Vms), member.key());
    let SignIn { credential: id, name, subject, secret_sha256, token_sha256, .. } = sign_in;
    let new = Credential {
        id,
        name,
        role,
        scope,
        secret_sha256,
        expires_wall_ms: wall_ms + LOGIN_TTL_MS,
        revoked: false,
        login: Some(Login { subject, member, token_sha256 }),
        emergency: None,
        node: None,
        only,
        revision: Revision::ZERO,
        invited_until_wall_ms: 0,
    };
    create(draft, new)
}

/// Chooses the login's scope, and the member with the highest role among those that match the user in that scope. With
/// equal roles, a member without a grant comes first.
fn choose_member<'a>(
    state: &'a State,
    sign_in: &SignIn,
) -> Result<(Scope, &'a Arc<Member>), Rejected> {
    let matches_user = |member: &&Arc<Member>| {
        let (_, issuer, identity) = &member.key;
        *issuer == sign_in.issuer
            && match identity {
                MemberIdentity::User(subject) => *subject == sign_in.subject,
                MemberIdentity::Group(group) => sign_in.groups.contains(group),
            }
    };
    let memberships: Vec<&Arc<Member>> = state.members.values().filter(matches_user).collect();
    // Members are sorted by scope, the cluster first.
    let mut scopes: Vec<&Scope> = memberships.iter().map(|member| &member.key.0).collect();
    scopes.dedup();
    let scope = match (&sign_in.project, scopes.first()) {
        (Some(project), _) => Scope::Project(project.clone()),
        (None, None) => return Err(no_role_error(sign_in)),
        (None, Some(first)) if first.is_cluster() || scopes.len() == 1 => Scope::clone(first),
        (None, Some(_)) => return Err(ambiguous_project_error(&scopes)),
    };
    let applies = |member: &&Arc<Member>| match &scope {
        Scope::Cluster => member.key.0.is_cluster(),
        Scope::Project(project) => member.key.0.covers(project),
    };
    let rank = |member: &&Arc<Member>| (member.role, member.grant.is_none());
    let best = memberships.into_iter().filter(applies).max_by_key(rank);
    best.map(|member| (scope, member)).ok_or_else(|| no_role_error(sign_in))
}

fn ambiguous_project_error(scopes: &[&Scope]) -> Rejected {
    let projects = scopes.iter().filter_map(|scope| scope.project());
    let projects = projects.map(Name::as_str).collect::<Vec<_>>().join(", ");
    let violation = Violation::new("project", format!("choose one of your projects: {projects}"));
    let message = format!("you have roles in several projects; choose one of {projects}");
    Rejected { violations: vec![violation], ..Rejected::new(Reason::Invalid, message) }
}

/// Builds an error with a command that the user can forward to an admin.
fn no_role_error(sign_in: &SignIn) -> Rejected {
    let SignIn { issuer, subject, project, .. } = sign_in;
    let in_project =
        project.as_ref().map_or_else(String::new, |name| format!(" in project {name}"));
    let message = format!(
        "you have no role{in_project} yet; an admin can give you one with `novacron member add --issuer {issuer} --user {subject}`"
    );
    Rejected::new(Reason::PermissionDenied, message)
}

/// Revokes the caller's own login.
pub(super) fn sign_out(draft: &mut Draft, id: CredentialId) -> Result<(), Rejected> {
    let is_own = *draft.principal() == Principal::Credential(id);
    let row = draft.state().credentials.get(&id).filter(|row| is_own && row.login.is_some());
    let Some(row) = row.cloned() else {
        let message = "only a signed-in user can sign out; revoke other credentials with `novacron credential revoke`";
        return Err(Rejected::new(Reason::PermissionDenied, message));
    };
    draft.reply_object(Credential::KIND, id);
    mark_revoked(draft, &row);
    Ok(())
}

/// Revokes the logins for which `predicate` returns true.
pub(crate) fn revoke_logins(draft: &mut Draft, predicate: impl Fn(&Login) -> bool) {
    let rows = draft.state().credentials.values().filter(|row| !row.revoked);
    let rows = rows.filter(|row| row.login.as_ref().is_some_and(&predicate));
    let rows: Vec<Arc<Credential>> = rows.cloned().collect();
    rows.iter().for_each(|row| mark_revoked(draft, row));
}
