//! Authenticates a caller by a credential, or by a session that was opened with one.

use domain::{principal::Principal, scope::Rights, session::unknown_code_error};
use http::{HeaderMap, header::AUTHORIZATION};
use raft_store::View;
use tonic::Status;

use super::{Caller, missing_credential};
use crate::{
    api::{call, errors, secret::PresentedSecret},
    clock::wall_ms,
};

/// Why authentication failed.
pub(in crate::api) enum AuthError {
    /// The secret is not in this view; a newer view may have it.
    Unknown(Box<Status>),
    Refused(Box<Status>),
    /// The credential is valid, but only for posting a load. The status refuses everything else.
    LoadOnly(Box<Status>, Box<Caller>),
}

impl From<Status> for AuthError {
    fn from(status: Status) -> AuthError {
        AuthError::Refused(Box::new(status))
    }
}

impl From<AuthError> for Status {
    fn from(error: AuthError) -> Status {
        let (AuthError::Unknown(status)
        | AuthError::Refused(status)
        | AuthError::LoadOnly(status, _)) = error;
        *status
    }
}

/// Authenticates a request by its `Authorization` header.
pub(super) fn identify(view: &View, headers: &HeaderMap) -> Result<Caller, AuthError> {
    let value = headers.get(AUTHORIZATION).ok_or_else(missing_credential)?;
    let text = value.to_str().ok().and_then(|text| text.strip_prefix("Bearer "));
    identify_secret(view, text.unwrap_or_default(), false)
}

/// Authenticates a bearer text. With `is_sign_in` a sign-in code is valid and a session is not; without it, the
/// reverse.
pub(in crate::api) fn identify_secret(
    view: &View,
    text: &str,
    is_sign_in: bool,
) -> Result<Caller, AuthError> {
    let unknown = |status| Err(AuthError::Unknown(Box::new(status)));
    let malformed =
        || errors::unauthenticated("the credential is malformed; it looks like `nct.…`");
    let (state, now) = (&view.state, wall_ms());
    let (id, session) = match PresentedSecret::parse(text).ok_or_else(malformed)? {
        PresentedSecret::Credential(id, hash) => {
            let known = state.credentials.get(&id);
            // Comparing hashes leaks nothing about the secret through timing.
            if known.is_none_or(|credential| {
                credential.secret_sha256 != hash || credential.is_invitation()
            }) {
                return unknown(errors::unauthenticated("the credential is unknown here"));
            }
            (id, None)
        }
        PresentedSecret::Session(key) if state.session(&key, is_sign_in, now).is_some() => {
            (key.0, Some(key))
        }
        PresentedSecret::Session(_) if is_sign_in => {
            return unknown(errors::rejected(unknown_code_error()));
        }
        PresentedSecret::Session(_) => {
            return unknown(errors::unauthenticated("the session has ended; sign in again"));
        }
    };
    call::note(|facts| facts.credential = Some(id));
    let principal = Principal::Credential(id);
    let status = match state.rights_of(&principal, now) {
        Ok(rights) => return Ok(Caller { principal, rights, session }),
        Err(rejected) => Box::new(errors::rejected(rejected)),
    };
    Err(match state.credentials.get(&id).filter(|it| it.only.is_some() && it.is_valid(now)) {
        Some(credential) => {
            let rights =
                Rights { role: credential.role, scope: credential.scope.clone(), grant: None };
            AuthError::LoadOnly(status, Caller { principal, rights, session }.into())
        }
        None => AuthError::Refused(status),
    })
}
