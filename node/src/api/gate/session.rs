//! Opens sessions. The credential or sign-in code is checked before anything is proposed.

use std::sync::Arc;

use domain::{
    credential::Credential,
    envelope::Command,
    id::{CredentialId, Digest},
    principal::Principal,
    session::{Session, SessionCommand, SessionKey},
};
use raft_store::{Consistency, View};
use tokio::sync::Semaphore;
use tonic::Status;

use super::Gate;
use crate::{
    api::{
        auth::{self, Caller, Unidentified},
        errors,
        secret::{fresh_secret, session_secret},
    },
    clock::wall_ms,
};

/// A caller's credential, and its session if it uses one.
pub(in crate::api) type Own = (Arc<Credential>, Option<Arc<Session>>);

impl Gate {
    /// Opens a session for a credential or sign-in code, and returns it with its secret. Unknown secrets are refused
    /// first, so that anonymous callers cannot add entries to the log.
    pub(in crate::api) async fn sign_in(&self, shown: &str) -> Result<(Own, String), Status> {
        let known = |view: &View| auth::recognise(view, shown, true);
        let caller = match known(&self.0.view()) {
            // The secret may be newer than this node's state.
            Err(Unidentified::Unknown(_)) => {
                let newest = self.0.read(Consistency::Linearizable).await;
                let newest = newest.map_err(errors::read)?;
                known(&newest)
            }
            found => found,
        };
        let caller = caller.map_err(|why| match why {
            Unidentified::Unknown(status) | Unidentified::Refused(status) => *status,
        })?;
        let code = caller.session.map(|(_, code)| code);
        self.begin(&caller, |session| SessionCommand::Open { session, code }).await
    }

    /// Makes a code with which a browser can sign in as the caller.
    pub(in crate::api) async fn invite(&self) -> Result<(Own, String), Status> {
        self.begin(&auth::caller()?, |session| SessionCommand::Invite { session }).await
    }

    pub(super) async fn begin(
        &self,
        caller: &Caller,
        command: impl FnOnce(SessionKey) -> SessionCommand,
    ) -> Result<(Own, String), Status> {
        let (credential, secret) = (credential(caller)?, fresh_secret());
        let key = (credential, Digest::sha256(secret.as_bytes()));
        let principal = caller.principal.clone();
        let command = Command::Session(command(key));
        let made = self.0.propose(principal, None, command).await.map_err(errors::proposed)?;
        let view = self.0.read(Consistency::AtLeast(made.revision)).await.map_err(errors::read)?;
        Ok((own(&view, credential, Some(key))?, session_secret(credential, &secret)))
    }

    /// Returns the current caller's credential and session.
    pub(in crate::api) fn own(&self) -> Result<Own, Status> {
        self.own_of(&auth::caller()?)
    }

    /// Returns a caller's credential and session.
    pub(in crate::api) fn own_of(&self, caller: &Caller) -> Result<Own, Status> {
        own(&self.0.view(), credential(caller)?, caller.session)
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

fn own(view: &View, credential: CredentialId, session: Option<SessionKey>) -> Result<Own, Status> {
    let found = view.state.credentials.get(&credential).cloned();
    let session = session.and_then(|key| view.state.sessions.get(&key).cloned());
    let gone = || errors::unauthenticated("the credential is not valid any more");
    Ok((found.ok_or_else(gone)?, session))
}

impl Gate {
    /// Renews the caller's session in the background, if a renewal is due.
    pub(in crate::api) fn note_use(&self, caller: &Caller) {
        /// One renewal at a time. A skipped session is renewed on its next request.
        static TURN: Semaphore = Semaphore::const_new(1);
        let Some(session) = caller.session else { return };
        let view = self.0.view();
        let is_due = view.state.sessions.get(&session).is_some_and(|row| row.is_due(wall_ms()));
        let Some(turn) = is_due.then(|| TURN.try_acquire().ok()).flatten() else { return };
        let (store, principal) = (self.0.clone(), caller.principal.clone());
        tokio::spawn(async move {
            let command = Command::Session(SessionCommand::Renew { session });
            if let Err(error) = store.propose(principal, None, command).await {
                tracing::debug!(%error, "cannot renew a session");
            }
            drop(turn);
        });
    }
}
