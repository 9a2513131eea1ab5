//! Members: users and groups of an issuer that have a role in the cluster or in one project. A user who signs in gets
//! the role of a matching member.

use std::sync::Arc;

use serde::{Deserialize, Serialize};

use crate::{
    Draft, Revision, State,
    grant::Grant,
    issuer,
    limit::{self, EXTERNAL_NAME_BYTES_MAX},
    name::Name,
    principal::Role,
    project,
    reconcile::Effect,
    rejected::{Reason, Rejected, Violation},
    resource::{Facts, ResourceCommand},
    scope::{CommandScope, Scope},
    table::{Resource, RowId, identify},
};

/// A user or group, as the issuer identifies it.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum MemberIdentity {
    /// One user, by the subject of their tokens. Names and email addresses are not used, because they can be
    /// reassigned.
    User(String),
    /// All users in a group.
    Group(String),
}

impl MemberIdentity {
    /// The subject or the group's name.
    #[must_use]
    pub fn as_str(&self) -> &str {
        match self {
            MemberIdentity::User(text) | MemberIdentity::Group(text) => text,
        }
    }
}

/// Identifies a member: the scope of the role, the issuer, and the user or group.
pub type MemberKey = (Scope, Name, MemberIdentity);

/// A role binding for a user or group.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Member {
    /// See [`MemberKey`].
    pub key: MemberKey,
    /// The role in the key's scope.
    pub role: Role,
    /// The grant that narrows the role.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub grant: Option<Arc<Grant>>,
    /// The entry that changed it last.
    pub revision: Revision,
}

/// A command for members.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub enum MemberCommand {
    /// Creates a member, or replaces its role.
    Set {
        /// The member.
        member: MemberKey,
        /// See [`Member::role`].
        role: Role,
        /// See [`Member::grant`].
        #[serde(default, skip_serializing_if = "Option::is_none")]
        grant: Option<Arc<Grant>>,
    },
    /// Removes a member.
    Remove {
        /// The member.
        member: MemberKey,
    },
}

impl RowId for MemberKey {
    fn text(&self) -> String {
        format!("{}/{}", self.1, self.2.as_str())
    }
    fn name(&self) -> Option<&str> {
        Some(self.2.as_str())
    }
}

impl Resource for Member {
    identify! {
        "member", |row| key: MemberKey = row.key.clone(),
        name: row.key.2.as_str(), project: row.key.0.project()
    }

    // Members are deleted with their project.
    const BLOCKS_PROJECT_DELETION: bool = false;

    fn text_bytes(&self) -> usize {
        self.key.2.as_str().len()
    }
}

impl ResourceCommand for MemberCommand {
    fn facts(&self) -> Facts {
        match self {
            MemberCommand::Set { .. } => Facts::ADMIN.grows(),
            MemberCommand::Remove { .. } => Facts::ADMIN,
        }
    }

    fn scope(&self, _: &State) -> CommandScope {
        let (MemberCommand::Set { member, .. } | MemberCommand::Remove { member }) = self;
        member.0.project().map_or(CommandScope::Cluster, CommandScope::project)
    }

    fn decide(self, draft: &mut Draft) -> Result<(), Rejected> {
        match self {
            MemberCommand::Set { member, role, grant } => set(draft, member, role, grant),
            MemberCommand::Remove { member } => {
                if !draft.state().members.contains_key(&member) {
                    return Err(Rejected::not_found(Member::KIND, member.2.as_str()));
                }
                draft.reply_object(Member::KIND, member.2.as_str());
                draft.delete::<Member>(member.clone());
                draft.add_effect(Effect::MemberChanged(member));
                Ok(())
            }
        }
    }
}

fn set(
    draft: &mut Draft,
    key: MemberKey,
    role: Role,
    grant: Option<Arc<Grant>>,
) -> Result<(), Rejected> {
    grant.iter().try_for_each(|grant| grant.validate(role))?;
    let state = draft.state();
    let (scope, issuer, identity) = &key;
    issuer::find_issuer(state, issuer)?;
    if !(1..=EXTERNAL_NAME_BYTES_MAX).contains(&identity.as_str().len()) {
        let field = match identity {
            MemberIdentity::User(_) => "user",
            MemberIdentity::Group(_) => "group",
        };
        let message = format!("must have 1 to {EXTERNAL_NAME_BYTES_MAX} bytes");
        return Rejected::check_violations(vec![Violation::new(field, message)]);
    }
    if let Scope::Project(project) = scope {
        project::may_have_credentials(state, project)?;
    }
    match state.members.get(&key) {
        Some(old) if old.role == role && old.grant == grant => {}
        Some(_) => draft.add_effect(Effect::MemberChanged(key.clone())),
        None => {
            project::check_row_limit::<Member>(
                draft,
                scope.project(),
                "members",
                limit::MEMBERS_MAX,
            )?;
        }
    }
    draft.reply_object(Member::KIND, key.2.as_str());
    draft.put(Member { key, role, grant, revision: Revision::ZERO });
    Ok(())
}

fn members_in<'a>(state: &'a State, project: &Name) -> impl Iterator<Item = &'a MemberKey> {
    state.members.keys().filter(move |(scope, ..)| scope.project() == Some(project))
}

/// Fails if the project has members.
pub(crate) fn ensure_none_in_project(draft: &Draft, project: &Name) -> Result<(), Rejected> {
    let count = members_in(draft.state(), project).count();
    if count == 0 {
        return Ok(());
    }
    let message = format!("project {project} has {count} members; remove them first");
    Err(Rejected::new(Reason::ProjectInUse, message))
}

/// Removes the members of a deleted project.
pub(crate) fn forget_project(draft: &mut Draft, project: &Name) {
    let keys: Vec<MemberKey> = members_in(draft.state(), project).cloned().collect();
    keys.into_iter().for_each(|key| draft.delete::<Member>(key));
}

/// Removes the members of a deleted issuer.
pub(crate) fn forget_issuer(draft: &mut Draft, issuer: &Name) {
    let keys = draft.state().members.keys().filter(|(_, member_issuer, _)| member_issuer == issuer);
    let keys: Vec<MemberKey> = keys.cloned().collect();
    keys.into_iter().for_each(|key| draft.delete::<Member>(key));
}
