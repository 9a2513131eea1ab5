//! Authenticates a caller by a credential, or by a session that was opened with one.

use domain::{principal::Principal, session::unknown_code};
use http::{HeaderMap, header::AUTHORIZATION};
use raft_store::View;
use tonic::Status;

use super::{Caller, missing};
use crate::{
    api::{errors, secret::Shown},
    clock::wall_ms,
};

/// Why authentication failed.
pub(in crate::api) enum Unidentified {
    /// The secret is not in this view; a newer view may have it.
    Unknown(Box<Status>),
    Refused(Box<Status>),
}

impl From<Status> for Unidentified {
    fn from(status: Status) -> Unidentified {
        Unidentified::Refused(Box::new(status))
    }
}

/// Authenticates a request by its `Authorization` header.
pub(super) fn identify(view: &View, headers: &HeaderMap) -> Result<Caller, Unidentified> {
    let value = headers.get(AUTHORIZATION).ok_or_else(missing)?;
    let text = value.to_str().ok().and_then(|text| text.strip_prefix("Bearer "));
    recognise(view, text.unwrap_or_default(), false)
}

/// Authenticates a bearer text. With `signs_in` a sign-in code is valid and a session is not; without it, the reverse.
pub(in crate::api) fn recognise(
    view: &View,
    text: &str,
    signs_in: bool,
) -> Result<Caller, Unidentified> {
    let unknown = |status| Err(Unidentified::Unknown(Box::new(status)));
    let malformed =
        || errors::unauthenticated("the credential is malformed; it looks like `nct.…`");
    let (state, now) = (&view.state, wall_ms());
    let (id, session) = match Shown::read(text).ok_or_else(malformed)? {
        Shown::Credential(id, hash) => {
            let known = state.credentials.get(&id);
            // Comparing hashes leaks nothing about the secret through timing.
            if known.is_none_or(|credential| credential.secret_sha256 != hash) {
                return unknown(errors::unauthenticated("the credential is unknown here"));
            }
            (id, None)
        }
        Shown::Session(key) if state.session(&key, signs_in, now).is_some() => (key.0, Some(key)),
        Shown::Session(_) if signs_in => return unknown(errors::rejected(unknown_code())),
        Shown::Session(_) => {
            return unknown(errors::unauthenticated("the session has ended; sign in again"));
        }
    };
    let principal = Principal::Credential(id);
    let rights = state.rights_of(&principal, now).map_err(errors::rejected)?;
    Ok(Caller { principal, rights, session })
}
