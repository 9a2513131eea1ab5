//! Credentials.

use std::{collections::BTreeMap, sync::Arc};

use domain::{
    credential::{Credential, Only},
    grant::Grant,
    principal::Role,
    rejected::Rejected,
};

use super::{format_time, invalid, label_map, text_or_empty};
use crate::v1;

/// A credential as the API shows it.
#[must_use]
pub fn credential(credential: &Credential) -> v1::Credential {
    // An invitation ends with its credential.
    let invited_until_wall_ms = match credential.expires_wall_ms {
        0 => credential.invited_until_wall_ms,
        end => credential.invited_until_wall_ms.min(end),
    };

    v1::Credential {
        id: credential.id.to_string(),
        name: credential.name.to_string(),
        role: credential.role.to_string(),
        expires_at: format_time(credential.expires_wall_ms),
        only: text_or_empty(credential.only.as_ref()),
        labels: grant_labels(credential.only.as_ref().and_then(Only::grant)),
        revoked: credential.revoked,
        invited_until: format_time(invited_until_wall_ms),
        project: credential.scope.project().map(ToString::to_string).unwrap_or_default(),
        issuer: credential.login.as_ref().map_or_else(String::new, |it| it.issuer().to_string()),
        emergency: credential.emergency.clone().unwrap_or_default(),
        subject: credential.login.as_ref().map_or_else(String::new, |it| it.subject.clone()),
    }
}

/// The labels that a grant selects.
#[must_use]
pub fn grant_labels(grant: Option<&Arc<Grant>>) -> BTreeMap<String, String> {
    grant.map(|grant| label_map(&grant.labels)).unwrap_or_default()
}

/// Reads the role and the limit of a new credential or member.
///
/// # Errors
/// If either is invalid, or they conflict.
pub fn read_rights(
    role: &str,
    only: &str,
    labels: &BTreeMap<String, String>,
) -> Result<(Role, Option<Only>), Rejected> {
    match super::network::parse_optional("only", only)? {
        Some(Only::Vms(grant)) => {
            let labels = super::labels("labels", labels.clone())?;
            let role = if role.is_empty() { grant.role() } else { read_role(role)? };
            Ok((role, Some(Only::Vms(Grant { labels, ..Grant::clone(&grant) }.into()))))
        }
        _ if !labels.is_empty() => {
            Err(invalid("labels", "need a list of actions in only, such as view"))
        }
        None => Ok((read_role(role)?, None)),
        load if role.is_empty() => Ok((Role::Viewer, load)),
        Some(_) => Err(invalid("role", "conflicts with only; leave it empty")),
    }
}

/// Parses a role.
///
/// # Errors
/// If no role has that name.
pub fn read_role(text: &str) -> Result<Role, Rejected> {
    let role = Role::ALL.into_iter().find(|role| role.as_str() == text);
    role.ok_or_else(|| invalid("role", "use viewer, operator or admin"))
}
