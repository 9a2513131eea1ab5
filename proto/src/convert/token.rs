//! Join tokens.

use domain::token::JoinToken;

use super::format_time;
use crate::v1;

/// A token as the API shows it at this wall time.
#[must_use]
pub fn token(token: &JoinToken, wall_ms: u64) -> v1::Token {
    let status = match token.used_by {
        Some(_) => "used",
        None if wall_ms >= token.expires_wall_ms => "expired",
        None => "open",
    };
    v1::Token {
        id: token.id.to_string(),
        node: token.node.as_ref().map(ToString::to_string).unwrap_or_default(),
        expires_at: format_time(token.expires_wall_ms),
        status: status.to_owned(),
    }
}
