//! Who asks, and what they may.

use serde::{Deserialize, Serialize};

use crate::{
    id::{CredentialId, NodeId},
    variants::variants,
};

/// The author of a command. Whether it still may is decided when the command is applied.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub enum Principal {
    /// A node of this cluster, on behalf of its actors.
    Node(NodeId),
    /// The holder of a credential.
    Credential(CredentialId),
    /// Somebody who has nothing but a join token, which the command itself carries.
    Joiner,
    /// `novacron init`, before there is anybody else.
    Founder,
}

/// What a credential allows. Each role may all that the one before it may.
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

/// What a command needs of its author.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Access {
    /// A credential of at least this role.
    Role(Role),
    /// Any node of the cluster: observations and time.
    Node,
    /// A join token, which the noun's own rule checks.
    Token,
    /// Only the founding entry.
    Founding,
}
