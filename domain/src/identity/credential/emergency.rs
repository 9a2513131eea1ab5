//! Emergency access: a credential for root on a node, for when there is no other way to sign in.

use serde::{Deserialize, Serialize};

use super::{Credential, create};
use crate::{
    Draft, Revision,
    id::{CredentialId, Digest},
    limit::{EMERGENCY_TTL_MS, truncate},
    name::Name,
    principal::Role,
    rejected::Rejected,
    scope::Scope,
};

/// A request for emergency access. The caller has proved with the key of the cluster's certificate authority that it is
/// root on a node.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Emergency {
    /// The new credential's id.
    pub credential: CredentialId,
    /// The new credential's name.
    pub name: Name,
    /// Why it is needed.
    pub reason: String,
    /// SHA-256 of its secret.
    pub secret_sha256: Digest,
}

/// Creates a short-lived admin credential.
pub(super) fn grant(draft: &mut Draft, emergency: Emergency) -> Result<(), Rejected> {
    let Emergency { credential: id, name, reason, secret_sha256 } = emergency;
    let new = Credential {
        id,
        name,
        role: Role::Admin,
        scope: Scope::Cluster,
        secret_sha256,
        expires_wall_ms: draft.wall_ms() + EMERGENCY_TTL_MS,
        revoked: false,
        login: None,
        emergency: Some(truncate(&reason)),
        node: None,
        only: None,
        revision: Revision::ZERO,
        invited_until_wall_ms: 0,
    };
    create(draft, new)
}
