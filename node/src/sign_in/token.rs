//! Validation of ID tokens.

use jsonwebtoken::{
    Algorithm, DecodingKey, Validation, decode, decode_header,
    errors::{Error, ErrorKind},
    jwk::{Jwk, PublicKeyUse},
};
use serde::Deserialize;
use serde_json::{Map, Value};

use super::signature::{self, ALGORITHMS};
use crate::clock::wall_ms;

/// Allowed clock skew between a provider and this node, seconds.
const LEEWAY_S: u64 = 60;
/// Maximum age of a token, seconds. It can be short, because the node fetches the token itself.
const AGE_S_MAX: u64 = 600;

/// The required values of a token's claims.
pub(super) struct ExpectedClaims<'a> {
    pub(super) issuer: &'a str,
    pub(super) client_id: &'a str,
    /// The sign-in's nonce; `None` in the device flow.
    pub(super) nonce: Option<&'a str>,
}

/// The claims of an ID token.
#[derive(Debug, Deserialize)]
pub(super) struct Claims {
    pub(super) sub: String,
    iat: u64,
    nonce: Option<String>,
    azp: Option<String>,
    /// All other claims, such as name and groups.
    #[serde(flatten)]
    pub(super) other_claims: Map<String, Value>,
}

/// Why a token is refused.
#[derive(Debug, PartialEq, Eq)]
pub(super) enum TokenError {
    /// No known key matches. The provider may have rotated its keys.
    UnknownKey,
    /// The problem, as words that follow "the ID token".
    Invalid(String),
}

fn invalid(reason: impl Into<String>) -> TokenError {
    TokenError::Invalid(reason.into())
}

/// Verifies a token's signature against these keys, checks its claims, and returns them.
pub(super) fn verify_token(
    token: &str,
    keys: &[Jwk],
    expected: &ExpectedClaims,
) -> Result<Claims, TokenError> {
    signature::install();
    // Refuse `none` and HMAC algorithms.
    let algorithm =
        |reason: String| invalid(format!("is not signed with an accepted algorithm: {reason}"));
    let header = decode_header(token).map_err(|error| algorithm(error.to_string()))?;
    if !ALGORITHMS.contains(&header.alg) {
        return Err(algorithm(format!("{:?}", header.alg)));
    }
    let is_candidate = |key: &&Jwk| {
        let is_named = header.kid.is_none() || key.common.key_id == header.kid;
        is_named && key.common.public_key_use != Some(PublicKeyUse::Encryption)
    };
    let keys = keys.iter().filter(is_candidate).filter_map(|key| DecodingKey::from_jwk(key).ok());
    for key in keys.filter(|key| key.family() == header.alg.family()) {
        match decode::<Claims>(token, &key, &validation(header.alg, expected)) {
            Ok(token) => return token.claims.check_remaining(expected),
            // Without a `kid`, try the next key.
            Err(error) if *error.kind() == ErrorKind::InvalidSignature && header.kid.is_none() => {}
            Err(error) => return Err(invalid(describe(&error))),
        }
    }
    Err(TokenError::UnknownKey)
}

fn validation(algorithm: Algorithm, expected: &ExpectedClaims) -> Validation {
    let mut validation = Validation::new(algorithm);
    validation.leeway = LEEWAY_S;
    validation.validate_nbf = true;
    validation.set_issuer(&[expected.issuer]);
    validation.set_audience(&[expected.client_id]);
    validation.set_required_spec_claims(&["iss", "sub", "aud", "exp"]);
    validation
}

#[expect(clippy::wildcard_enum_match_arm, reason = "the enum belongs to another crate")]
fn describe(error: &Error) -> String {
    match error.kind() {
        ErrorKind::InvalidSignature => "has a wrong signature".to_owned(),
        ErrorKind::InvalidIssuer => "is from another issuer".to_owned(),
        ErrorKind::InvalidAudience => "is for another client".to_owned(),
        ErrorKind::ExpiredSignature => {
            "has expired; compare the clocks of the issuer and of this node".to_owned()
        }
        ErrorKind::ImmatureSignature => {
            "is not valid yet; compare the clocks of the issuer and of this node".to_owned()
        }
        _ => format!("cannot be read: {error}"),
    }
}

impl Claims {
    /// Checks what the library does not.
    fn check_remaining(self, expected: &ExpectedClaims) -> Result<Claims, TokenError> {
        if expected.nonce.is_some() && self.nonce.as_deref() != expected.nonce {
            return Err(invalid("is for another sign-in"));
        }
        if self.azp.as_deref().is_some_and(|client| client != expected.client_id) {
            return Err(invalid("was issued to another client"));
        }
        let now_s = wall_ms() / 1000;
        if self.iat > now_s + LEEWAY_S || self.iat + AGE_S_MAX + LEEWAY_S < now_s {
            let reason =
                "was not issued just now; compare the clocks of the issuer and of this node";
            return Err(invalid(reason));
        }
        Ok(self)
    }

    /// Returns the groups in a claim. `realm_access.roles` is the claim of that exact name or, failing that, a nested
    /// one.
    pub(super) fn groups(claims: &Map<String, Value>, claim: &str) -> Option<Vec<String>> {
        let found = claims.get(claim).or_else(|| {
            let mut path = claim.split('.');
            let first = claims.get(path.next()?)?;
            path.try_fold(first, |value, name| value.get(name))
        });
        Some(match found? {
            Value::String(group) => vec![group.clone()],
            Value::Array(groups) => {
                groups.iter().filter_map(Value::as_str).map(str::to_owned).collect()
            }
            Value::Null | Value::Bool(_) | Value::Number(_) | Value::Object(_) => Vec::new(),
        })
    }
}
