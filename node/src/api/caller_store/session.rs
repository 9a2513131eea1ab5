//! Opens sessions. The credential or sign-in code is checked before anything is proposed.

use std::sync::Arc;

use domain::{
    credential::{Credential, CredentialCommand, unknown_invitation_error},
    envelope::Command,
    id::{CredentialId, Digest},
    principal::Principal,
    session::{Session, SessionCommand, SessionKey},
};
use raft_store::{Consistency, View};
use tokio::sync::Semaphore;
use tonic::Status;

use super::CallerStore;
use crate::{
    api::{
        auth::{self, AuthError, Caller},
        errors,
        secret::{format_bearer, format_session_secret, parse_invitation, random_secret},
    },
    clock::wall_ms,
};

/// A caller's credential, and its session if it uses one.
pub(in crate::api) type CallerIdentity = (Arc<Credential>, Option<Arc<Session>>);

impl CallerStore {
    /// Opens a session for a credential or sign-in code, and returns it with its secret. Unknown secrets are refused
    /// first, so that anonymous callers cannot add entries to the log.
    pub(in crate::api) async fn sign_in(
        &self,
        secret: &str,
    ) -> Result<(CallerIdentity, String), Status> {
        let identify = |view: &View| auth::identify_secret(view, secret, true);
        let caller = match identify(&self.store.view()) {
            // The secret may be newer than this node's state.
            Err(AuthError::Unknown(_)) => {
                let newest = self.store.read(Consistency::Linearizable).await;
                let newest = newest.map_err(errors::read_failed)?;
                identify(&newest)
            }
            found => found,
        }?;
        let code = caller.session.map(|(_, code)| code);
        self.create_session(&caller, |session| SessionCommand::Open { session, code }).await
    }

    /// Exchanges an invitation for its credential, and returns that. As for a sign-in, an unknown one never reaches the
    /// log.
    pub(in crate::api) async fn accept_invitation(&self, text: &str) -> Result<String, Status> {
        let malformed =
            || errors::unauthenticated("the invitation is incomplete; open the whole link");
        let (credential, invitation_sha256) = parse_invitation(text).ok_or_else(malformed)?;

        let view = self.store.read(Consistency::Linearizable).await.map_err(errors::read_failed)?;
        if view.state.invitation(credential, invitation_sha256, wall_ms()).is_none() {
            return Err(errors::rejected(unknown_invitation_error()));
        }

        let secret = random_secret();
        let secret_sha256 = Digest::sha256(secret.as_bytes());
        self.propose_as_node(CredentialCommand::AcceptInvitation {
            credential,
            invitation_sha256,
            secret_sha256,
        })
        .await?;
        Ok(format_bearer(credential, &secret))
    }

    /// The API addresses of the nodes at the site.
    pub(in crate::api) fn endpoints(&self) -> Vec<String> {
        let view = self.store.view();
        let near = view.state.nodes.values().filter(|node| !view.state.is_far(node.id));
        near.map(|node| node.api_address.clone()).collect()
    }

    /// Makes a code with which a browser can sign in as the caller.
    pub(in crate::api) async fn create_sign_in_code(
        &self,
    ) -> Result<(CallerIdentity, String), Status> {
        self.create_session(&auth::caller()?, |session| SessionCommand::Invite { session }).await
    }

    pub(super) async fn create_session(
        &self,
        caller: &Caller,
        command: impl FnOnce(SessionKey) -> SessionCommand,
    ) -> Result<(CallerIdentity, String), Status> {
        let (credential, secret) = (credential(caller)?, random_secret());
        let key = (credential, Digest::sha256(secret.as_bytes()));
        let principal = caller.principal.clone();
        let command = Command::Session(command(key));
        let outcome =
            self.propose_as(principal, None, command).await.map_err(errors::propose_failed)?;
        let view = self
            .store
            .read(Consistency::AtLeast(outcome.revision))
            .await
            .map_err(errors::read_failed)?;
        Ok((identity(&view, credential, Some(key))?, format_session_secret(credential, &secret)))
    }

    /// Returns the current caller's credential and session.
    pub(in crate::api) fn identity(&self) -> Result<CallerIdentity, Status> {
        self.identity_of(&auth::caller()?)
    }

    /// Returns a caller's credential and session.
    pub(in crate::api) fn identity_of(&self, caller: &Caller) -> Result<CallerIdentity, Status> {
        identity(&self.store.view(), credential(caller)?, caller.session)
    }
}

fn credential(caller: &Caller) -> Result<CredentialId, Status> {
    match &caller.principal {
        Principal::Credential(id) => Ok(*id),
        Principal::Node(_) | Principal::Joiner | Principal::Founder => {
            Err(errors::denied("only a credential has sessions"))
        }
    }
}

fn identity(
    view: &View,
    credential: CredentialId,
    session: Option<SessionKey>,
) -> Result<CallerIdentity, Status> {
    let found = view.state.credentials.get(&credential).cloned();
    let session = session.and_then(|key| view.state.sessions.get(&key).cloned());
    let invalid = || errors::unauthenticated("the credential is not valid any more");
    Ok((found.ok_or_else(invalid)?, session))
}

impl CallerStore {
    /// Renews the caller's session in the background, if a renewal is due.
    pub(in crate::api) fn renew_session_if_due(&self, caller: &Caller) {
        /// One renewal at a time. A skipped session is renewed on its next request.
        static RENEWAL: Semaphore = Semaphore::const_new(1);
        let Some(session) = caller.session else { return };
        let view = self.store.view();
        let is_due =
            view.state.sessions.get(&session).is_some_and(|row| row.needs_renewal(wall_ms()));
        let Some(permit) = is_due.then(|| RENEWAL.try_acquire().ok()).flatten() else { return };
        let (store, principal) = (self.store.clone(), caller.principal.clone());
        tokio::spawn(async move {
            let command = Command::Session(SessionCommand::Renew { session });
            if let Err(error) = store.propose(principal, None, command).await {
                tracing::debug!(%error, "cannot renew a session");
            }
            drop(permit);
        });
    }
}
