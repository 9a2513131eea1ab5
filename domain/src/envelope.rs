//! What is proposed to the log: a command and the circumstances it is decided under.

use serde::{Deserialize, Serialize};

pub use crate::resource::Command;
use crate::{
    Revision,
    id::{Digest, RequestId},
    principal::Principal,
    trace::Trace,
};

/// A client's idempotency key.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Request {
    /// The key.
    pub id: RequestId,
    /// The digest of the client's message, not of the command: ids are minted per attempt.
    pub digest: Digest,
    /// What the client had seen before it minted the key.
    pub since: Option<Revision>,
}

/// A command and its circumstances.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Envelope {
    /// Lease time, stamped by the leader that proposes, milliseconds.
    pub at_ms: u64,
    /// Wall time, stamped by the same, Unix milliseconds: for people and for expiry, never for
    /// leases.
    pub wall_ms: u64,
    /// The author.
    pub principal: Principal,
    /// The idempotency key, when the author gave one.
    #[serde(default)]
    pub request: Option<Request>,
    /// The call that asked, when it is known.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub trace: Option<Trace>,
    /// What is asked.
    pub command: Command,
}

/// The answer to an accepted command.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct Outcome {
    /// The noun of the object: `vm`, `image` …
    pub kind: String,
    /// The object's id or, where the name is the identity, its name.
    pub object: String,
    /// The operation to wait for.
    pub operation: Option<crate::id::OperationId>,
    /// The entry that made the change; a read at this revision sees it.
    pub revision: Revision,
}
