//! Node credentials: root on a node manages the cluster with one, until the node is removed.

use serde::{Deserialize, Serialize};

use super::{Credential, create, mark_revoked};
use crate::{
    Draft, Revision,
    id::{CredentialId, Digest, NodeId},
    name::Name,
    principal::{Principal, Role},
    rejected::{Reason, Rejected},
    scope::Scope,
};

/// The admin credential that a node registers for its own machine.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct NodeCredential {
    /// The new credential's id.
    pub credential: CredentialId,
    /// SHA-256 of its secret.
    pub secret_sha256: Digest,
}

/// Creates the proposing node's credential. A repetition changes nothing, so a revoked credential stays revoked.
pub(super) fn register(draft: &mut Draft, request: &NodeCredential) -> Result<(), Rejected> {
    let Principal::Node(node) = *draft.principal() else {
        return Err(Rejected::new(Reason::PermissionDenied, "only a node has a node credential"));
    };
    let (state, id) = (draft.state(), request.credential);
    if state.credentials.contains_key(&id) {
        return Ok(());
    }
    let is_free =
        |name: &Name| state.credentials.values().all(|other| other.revoked || other.name != *name);
    // The node's name may be too long for the prefix, or an admin may have used the result.
    let node_name = state.nodes.get(&node).map(|row| row.name.to_string());
    let suffixes = node_name.into_iter().chain([id.to_string()]);
    let name =
        suffixes.filter_map(|suffix| Name::new(&format!("node-{suffix}")).ok()).find(is_free);
    let new = Credential {
        id,
        name: name
            .ok_or_else(|| Rejected::new(Reason::NameTaken, "the credential's name is taken"))?,
        role: Role::Admin,
        scope: Scope::Cluster,
        secret_sha256: request.secret_sha256,
        expires_wall_ms: 0,
        revoked: false,
        login: None,
        emergency: None,
        node: Some(node),
        only: None,
        revision: Revision::ZERO,
        invited_until_wall_ms: 0,
    };
    create(draft, new)
}

/// Revokes the credentials of a node that has left the cluster.
pub(crate) fn revoke_of_node(draft: &mut Draft, node: NodeId) {
    let rows = draft.state().credentials.values();
    let rows: Vec<_> = rows.filter(|row| row.node == Some(node) && !row.revoked).cloned().collect();
    for row in rows {
        mark_revoked(draft, &row);
    }
}
