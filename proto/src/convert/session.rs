//! Sessions.

use domain::{
    credential::{Credential, Only},
    session::Session,
};

use super::{credential::grant_labels, format_time, text_or_empty};
use crate::v1;

/// The caller's credential, and its session if it uses one, as the API shows them.
#[must_use]
pub fn session(credential: &Credential, session: Option<&Session>) -> v1::Session {
    let ends = session.map(|session| session.ends_wall_ms).into_iter();
    let ends = ends.chain(Some(credential.expires_wall_ms).filter(|ends| *ends > 0)).min();
    let grant = credential.only.as_ref().and_then(Only::grant);
    v1::Session {
        only: text_or_empty(grant),
        labels: grant_labels(grant),
        credential: credential.name.to_string(),
        credential_id: credential.id.to_string(),
        role: credential.role.to_string(),
        project: credential.scope.project().map(ToString::to_string).unwrap_or_default(),
        expires_at: format_time(ends.unwrap_or(0)),
        issuer: credential.login.as_ref().map_or_else(String::new, |it| it.issuer().to_string()),
    }
}
