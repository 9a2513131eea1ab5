//! Principals, roles, and the access that commands need.

use serde::{Deserialize, Serialize};

use crate::{
    id::{CredentialId, NodeId},
    variants::variants,
};

/// The author of a command. It is authorized when the command is applied.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub enum Principal {
    /// A node of this cluster, on behalf of its actors.
    Node(NodeId),
    /// The holder of a credential.
    Credential(CredentialId),
    /// A machine that has only a join token, which the command itself carries.
    Joiner,
    /// `novacron init`, before any other principal exists.
    Founder,
}

/// The role of a credential. Each role includes the ones before it.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
#[derive(strum::Display, strum::IntoStaticStr, strum::VariantArray)]
#[strum(serialize_all = "snake_case")]
pub enum Role {
    /// Reads everything but secrets.
    Viewer,
    /// Creates and runs VMs and images.
    Operator,
    /// Also changes the cluster: members, tokens, credentials, settings, hosts.
    Admin,
}

variants!(Role: as_str, ALL);

/// The authorization that a command requires.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Access {
    /// A credential of at least this role.
    Role(Role),
    /// Any node of the cluster: observations and time.
    Node,
    /// A join token, which the command's handler checks.
    Token,
    /// Only the entry that creates the cluster.
    Init,
}
