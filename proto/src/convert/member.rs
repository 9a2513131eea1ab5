//! Members.

use domain::{
    member::{Member, MemberIdentity},
    rejected::Rejected,
};

use super::{credential::grant_labels, invalid, text_or_empty};
use crate::v1;

/// A member as the API shows it.
#[must_use]
pub fn member(member: &Member) -> v1::Member {
    let (scope, issuer, identity) = &member.key;
    let (user, group) = match identity {
        MemberIdentity::User(user) => (user.clone(), String::new()),
        MemberIdentity::Group(group) => (String::new(), group.clone()),
    };
    v1::Member {
        issuer: issuer.to_string(),
        user,
        group,
        role: member.role.to_string(),
        only: text_or_empty(member.grant.as_ref()),
        labels: grant_labels(member.grant.as_ref()),
        project: scope.project().map(ToString::to_string).unwrap_or_default(),
    }
}

/// Reads the user or group that a request names.
///
/// # Errors
/// Unless exactly one of them is given.
pub fn read_identity(user: &str, group: &str) -> Result<MemberIdentity, Rejected> {
    match (user, group) {
        ("", "") => Err(invalid("user", "name a user here, or a group in `group`")),
        (user, "") => Ok(MemberIdentity::User(user.to_owned())),
        ("", group) => Ok(MemberIdentity::Group(group.to_owned())),
        (_, _) => Err(invalid("group", "name either a user or a group, not both")),
    }
}
