//! The audit trail: chains of records, each with the SHA-256 of the one before it.
//!
//! The state machine writes the chain of changes, so every node has the same. Each node writes its own chain of
//! accesses, and reports the head. The records are in files; the state has only the heads.

mod changes;
mod record;

pub use changes::Origin;
pub(crate) use changes::{begin, finish};
pub use record::{Line, Record};

use std::{fmt, str::FromStr};

use serde::{Deserialize, Serialize};

use crate::{
    Draft, State,
    id::{Digest, NodeId},
    limit,
    name::Name,
    principal::Principal,
    rejected::{Reason, Rejected},
    resource::{Facts, ResourceCommand},
};

/// How long a node keeps records, ms.
pub const RETENTION_MS: u64 = 90 * 24 * 3_600_000;
/// The size above which a node deletes the oldest records of a chain sooner.
pub const CHAIN_BYTES_MAX: u64 = 512 << 20;

/// A chain of records, written as `changes` or `access-NODE`.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Chain {
    /// The entries of the log that users and programs have caused.
    Changes,
    /// The accesses and refusals that one node has served.
    Access(NodeId),
}

impl fmt::Display for Chain {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Chain::Changes => f.write_str("changes"),
            Chain::Access(node) => write!(f, "access-{node}"),
        }
    }
}

impl FromStr for Chain {
    type Err = &'static str;

    fn from_str(text: &str) -> Result<Chain, &'static str> {
        let node = text.strip_prefix("access-").and_then(|node| node.parse().ok());
        let changes = (text == "changes").then_some(Chain::Changes);
        changes.or(node.map(Chain::Access)).ok_or("must be changes, or access- and a node's id")
    }
}

/// The newest record of a chain.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Head {
    /// Its number. 0: the chain is empty.
    pub number: u64,
    /// The SHA-256 of its line, without the newline.
    pub hash: Digest,
}

impl Default for Head {
    fn default() -> Head {
        Head { number: 0, hash: Digest::ZERO }
    }
}

impl Head {
    /// The head of a chain that ends with this line.
    #[must_use]
    pub fn of(number: u64, line: &str) -> Head {
        Head { number, hash: Digest::sha256(line.as_bytes()) }
    }
}

/// A position in a chain that a node has reported.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Mark {
    /// The head of a node's chain of accesses.
    Access(NodeId),
    /// The last record that the receiver of this name has taken.
    Exported(Name, Chain),
}

impl Mark {
    const fn node(&self) -> Option<NodeId> {
        match self {
            Mark::Access(node) | Mark::Exported(_, Chain::Access(node)) => Some(*node),
            Mark::Exported(_, Chain::Changes) => None,
        }
    }
}

/// A node's report about the audit trail. Since protocol 7.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub enum AuditCommand {
    /// Advances a mark. It never goes back.
    Advance(Mark, Head),
}

impl ResourceCommand for AuditCommand {
    fn facts(&self) -> Facts {
        Facts::NODE
    }

    fn decide(self, draft: &mut Draft) -> Result<(), Rejected> {
        const MARKS_MAX: usize = 20 * limit::NODES_MAX;
        let AuditCommand::Advance(mark, head) = self;
        if mark.node().is_some_and(|node| *draft.principal() != Principal::Node(node)) {
            return Err(Rejected::new(Reason::PermissionDenied, "the chain is another node's"));
        }
        let state = draft.state();
        if head.number <= state.audit_mark(&mark).number {
            return Ok(());
        }
        if !state.audit_marks.contains_key(&mark) && state.audit_marks.len() >= MARKS_MAX {
            let is_left = |it: &&Mark| it.node().is_some_and(|node| state.is_removed(node));
            let oldest = state.audit_marks.keys().find(is_left).cloned();
            let full = || Rejected::new(Reason::LimitReached, "there are too many audit receivers");
            draft.set_audit_mark(oldest.ok_or_else(full)?, None);
        }
        draft.set_audit_mark(mark, Some(head));
        Ok(())
    }
}

impl State {
    /// The position of a mark.
    #[must_use]
    pub fn audit_mark(&self, mark: &Mark) -> Head {
        self.audit_marks.get(mark).copied().unwrap_or_default()
    }

    /// The head of each chain, including those of removed nodes.
    pub fn audit_heads(&self) -> impl Iterator<Item = (Chain, Head)> {
        let access = self.audit_marks.iter().filter_map(|(mark, head)| match mark {
            Mark::Access(node) => Some((Chain::Access(*node), *head)),
            Mark::Exported(..) => None,
        });
        std::iter::once((Chain::Changes, self.audit_head)).chain(access)
    }
}
