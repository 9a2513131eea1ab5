//! Sign-in without a credential: an identity provider authenticates the user, and this node proposes a credential.

use std::sync::Arc;

use domain::{
    credential::{CredentialCommand, SignIn},
    envelope::{Command, Outcome},
    id::{CredentialId, Digest},
    issuer::Issuer,
    member::MemberIdentity,
    name::Name,
    principal::Principal,
    rejected::Reason,
    session::SessionCommand,
};
use proto::convert;
use raft_store::{Consistency, ProposeError, View};
use tonic::Status;

use super::{CallerStore, session::CallerIdentity};
use crate::{
    api::{
        auth::Caller,
        change::{new_id, not_found},
        errors,
        secret::{format_bearer, random_secret},
    },
    clock::wall_ms,
    sign_in::User,
};

impl CallerStore {
    /// Returns the names of all issuers.
    pub(in crate::api) fn issuers(&self) -> Vec<String> {
        self.store.view().state.issuers.keys().map(ToString::to_string).collect()
    }

    /// Returns an issuer, and a view that contains its client secret.
    pub(in crate::api) async fn issuer(
        &self,
        name: &str,
    ) -> Result<(Arc<View>, Arc<Issuer>), Status> {
        let found = |view: &View| {
            let issuer = Name::new(name).ok().and_then(|name| view.state.issuers.get(&name));
            issuer.cloned()
        };
        let view = self.store.view();
        if let Some(issuer) = found(&view) {
            return Ok((view, issuer));
        }
        // The issuer may be newer than this node's state.
        let view = self.store.read(Consistency::Linearizable).await.map_err(errors::read_failed)?;
        let issuer = found(&view).ok_or_else(|| errors::rejected(not_found("issuer", name)))?;
        Ok((view, issuer))
    }

    /// Creates a credential for a user whom an issuer has authenticated. Returns the caller and the bearer text.
    pub(in crate::api) async fn create_user_credential(
        &self,
        issuer: &Issuer,
        user: User,
        project: Option<Name>,
    ) -> Result<(Caller, String), Status> {
        let (credential, secret): (CredentialId, _) = (new_id(), random_secret());
        let User { subject, display_name: user_name, groups, token_sha256 } = user;
        let command = SignIn {
            credential,
            name: credential_name(&user_name, credential)?,
            issuer: issuer.name.clone(),
            subject,
            groups: self.groups_with_roles(groups.names(), &issuer.name),
            project,
            secret_sha256: Digest::sha256(secret.as_bytes()),
            token_sha256,
        };
        let has_no_group_role = command.groups.is_empty();
        let command = Command::Credential(CredentialCommand::SignIn(Box::new(command)));
        let outcome = self.propose_as(Principal::Node(self.node()), None, command).await.map_err(
            |mut error| {
                // The state machine cannot explain this: the log has only the groups that have a role.
                if let ProposeError::Rejected(rejected) = &mut error
                    && rejected.reason == Reason::PermissionDenied
                    && has_no_group_role
                {
                    rejected.message = format!("{}; {}", rejected.message, groups.explain(issuer));
                }
                errors::propose_failed(error)
            },
        )?;
        let view = self
            .store
            .read(Consistency::AtLeast(outcome.revision))
            .await
            .map_err(errors::read_failed)?;
        let principal = Principal::Credential(credential);
        let rights = view.state.rights_of(&principal, wall_ms()).map_err(errors::rejected)?;
        Ok((Caller { principal, rights, session: None }, format_bearer(credential, &secret)))
    }

    /// Proposes a credential command as this node, for a user that the node has authenticated itself.
    pub(in crate::api) async fn propose_as_node(
        &self,
        command: CredentialCommand,
    ) -> Result<Outcome, Status> {
        self.propose_as(Principal::Node(self.node()), None, Command::Credential(command))
            .await
            .map_err(errors::propose_failed)
    }

    /// Opens a session for a user who has just signed in. The credential's own secret is discarded.
    pub(in crate::api) async fn open_session(
        &self,
        caller: &Caller,
    ) -> Result<(CallerIdentity, String), Status> {
        self.create_session(caller, |session| SessionCommand::Open { session, code: None }).await
    }

    /// Keeps only the groups that have a role. A user may be in hundreds of groups, which do not belong in the log.
    fn groups_with_roles(&self, groups: &[String], issuer: &Name) -> Vec<String> {
        let view = self.store.view();
        let is_member = |group: &&String| {
            view.state.members.keys().any(|(_, member_issuer, identity)| {
                member_issuer == issuer
                    && matches!(identity, MemberIdentity::Group(member) if member == *group)
            })
        };
        groups.iter().filter(is_member).cloned().collect()
    }
}

/// Names a credential after its user. The last 8 characters of its id distinguish several sign-ins.
pub(in crate::api) fn credential_name(user_name: &str, id: CredentialId) -> Result<Name, Status> {
    const CHARS_MAX: usize = 40;
    let sanitize = |letter: char| if letter.is_ascii_alphanumeric() { letter } else { '-' };
    let text: String = user_name.chars().take(CHARS_MAX).map(sanitize).collect();
    let (text, id) = (text.to_ascii_lowercase(), id.to_string());
    let (_, id_suffix) = id.split_at(id.len() - 8);
    let name = format!("{}-{id_suffix}", text.trim_matches('-'));
    convert::name("name", name.trim_start_matches('-')).map_err(errors::rejected)
}

#[cfg(test)]
mod tests {
    use newtype_uuid::GenericUuid;

    use super::*;

    #[test]
    fn credential_is_named_after_its_user() {
        let id = CredentialId::from_untyped_uuid(uuid::Uuid::from_u128(0xabcd_ef01));
        for (user_name, expected) in [
            ("alice", "alice-abcdef01"),
            ("Alice.Müller@example.com", "alice-m-ller-example-com-abcdef01"),
            ("李", "abcdef01"),
            ("", "abcdef01"),
        ] {
            assert_eq!(credential_name(user_name, id).unwrap().as_str(), expected);
        }
        let long = credential_name(&"x".repeat(500), id).unwrap();
        assert_eq!(long.as_str().len(), 49);
    }
}
