//! The payload of a log entry: a command and its context.

use std::sync::Arc;

use serde::{Deserialize, Serialize};

pub use crate::resource::Command;
use crate::{
    Revision,
    audit::Origin,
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
    /// The digest of the client's message, which tells a retry from a reused key. A digest of the command would differ,
    /// because each attempt generates new ids for it.
    pub digest: Digest,
    /// The newest revision that the client had seen before it generated the key.
    pub since: Option<Revision>,
}

/// A command with its principal, times and idempotency key.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Envelope {
    /// The time on the cluster's clock, milliseconds, stamped by the leader that proposes; see
    /// [`State::now_ms`](crate::State::now_ms).
    pub at_ms: u64,
    /// Wall time, stamped by the same leader, Unix milliseconds. For display and expiry dates, never for leases.
    pub wall_ms: u64,
    /// The authenticated caller.
    pub principal: Principal,
    /// The idempotency key, if the caller gave one.
    #[serde(default)]
    pub request: Option<Request>,
    /// The request's trace context, if it is traced.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub trace: Option<Trace>,
    /// The call that has caused it, for the audit trail.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub origin: Option<Arc<Origin>>,
    /// The command to apply.
    #[serde(with = "crate::codec::shared")]
    pub command: Command,
}

/// The response to an accepted command.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct Outcome {
    /// The kind of the object, such as `vm` or `image`.
    pub kind: String,
    /// The object's id or, where the name is the identity, its name.
    pub object: String,
    /// The operation to wait for.
    pub operation: Option<crate::id::OperationId>,
    /// The entry that made the change; a read at this revision sees it.
    pub revision: Revision,
}
