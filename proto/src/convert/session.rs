//! Sessions.

use domain::{credential::Credential, session::Session};

use super::format_time;
use crate::v1;

/// The caller's credential, and its session if it uses one, as the API shows them.
#[must_use]
pub fn session(credential: &Credential, session: Option<&Session>) -> v1::Session {
    let ends = session.map(|session| session.ends_wall_ms).into_iter();
    let ends = ends.chain(Some(credential.expires_wall_ms).filter(|ends| *ends > 0)).min();
    v1::Session {
        credential: credential.name.to_string(),
        credential_id: credential.id.to_string(),
        role: credential.role.to_string(),
        project: credential.scope.project().map(ToString::to_string).unwrap_or_default(),
        expires_at: format_time(ends.unwrap_or(0)),
        issuer: credential.login.as_ref().map_or_else(String::new, |it| it.issuer().to_string()),
    }
}
