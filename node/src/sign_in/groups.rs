//! A user's groups, or the reason why the provider sent none.

use domain::{issuer::Issuer, limit::truncate_to};
use serde_json::{Map, Value};

use super::{SignInError, configuration::Configuration, http, token::Claims};

/// The groups of a user who signs in.
#[derive(Debug, PartialEq, Eq)]
pub(crate) enum Groups {
    Listed(Vec<String>),
    /// Neither the token nor the userinfo endpoint has the claim. The token has these other claims.
    Missing(Vec<String>),
    /// The token only refers to them, as Entra ID's does above 200 groups.
    TooMany,
    /// The token lacks the claim, and the userinfo endpoint failed for this reason.
    Unknown(String),
}

impl Groups {
    /// Reads the groups from the token or else from the userinfo endpoint. If that fails, the sign-in continues: the
    /// user may have a role without a group.
    pub(super) async fn of(
        configuration: &Configuration,
        claims: &Claims,
        access_token: &str,
        claim: &str,
    ) -> Result<Groups, SignInError> {
        let others = &claims.other_claims;
        if let Some(groups) = Claims::groups(others, claim) {
            return Ok(Groups::Listed(groups));
        }
        let mut failure = None;
        let url = configuration.userinfo_endpoint.as_ref().filter(|_| !access_token.is_empty());
        if let Some(url) = url {
            match http::get::<Map<String, Value>>(url, Some(access_token)).await {
                Ok(fields) if fields.get("sub").is_none_or(|sub| *sub != claims.sub) => {
                    return Err(SignInError::Provider(format!("{url} returned another user")));
                }
                Ok(fields) => {
                    if let Some(groups) = Claims::groups(&fields, claim) {
                        return Ok(Groups::Listed(groups));
                    }
                }
                Err(reason) => {
                    tracing::warn!(
                        why = reason,
                        "cannot read a user's groups; signing in without them"
                    );
                    failure = Some(Groups::Unknown(reason));
                }
            }
        }
        if others.get("_claim_names").is_some_and(|names| names.get(claim).is_some()) {
            return Ok(Groups::TooMany);
        }
        Ok(failure.unwrap_or_else(|| Groups::Missing(others.keys().cloned().collect())))
    }

    pub(crate) fn names(&self) -> &[String] {
        let Groups::Listed(names) = self else { return &[] };
        names
    }

    /// Explains why no group gave the user a role.
    pub(crate) fn explain(&self, issuer: &Issuer) -> String {
        let Issuer { name, groups_claim: claim, .. } = issuer;
        match self {
            Groups::Listed(groups) if groups.is_empty() => {
                format!("{name} sent no names of groups in the claim `{claim}`")
            }
            Groups::Listed(groups) => {
                format!("{name} sent the groups {}, and none has a role", list(groups))
            }
            Groups::Missing(others) => format!(
                "{name} sent no claim `{claim}`, only {}; check the issuer's --groups-claim and --scopes",
                list(others)
            ),
            Groups::TooMany => format!(
                "{name} left out your groups, since there are too many; it should send only the groups that are \
                 assigned to the application"
            ),
            Groups::Unknown(reason) => {
                format!("{name} sent no claim `{claim}` in the token, and {reason}")
            }
        }
    }
}

/// Joins the first names. They come from outside, so they are shortened and escaped.
fn list(names: &[String]) -> String {
    const NAMES_MAX: usize = 20;
    const BYTES_MAX: usize = 100;
    let shown = names.iter().take(NAMES_MAX);
    let shown = shown.map(|name| truncate_to(name, BYTES_MAX).escape_debug().to_string());
    let more = (names.len() > NAMES_MAX).then(|| format!("{} more", names.len() - NAMES_MAX));
    shown.chain(more).collect::<Vec<_>>().join(", ")
}
