//! The audit trail: chains of records, each with the SHA-256 of the one before it.
//!
//! The state machine writes the chain of changes, so every node has the same. Each node writes its own chain of
//! accesses, and reports the head. The records are in files; the state has only the heads.

mod branch;
mod changes;
mod difference;
mod encoded;
mod record;

pub(crate) use branch::begin_branch;
pub use branch::{Branch, BranchId};
pub use changes::Origin;
pub(crate) use changes::{begin, finish};
pub use record::{ChangedField, ChangedObject, Line, Predecessor, Record};

use std::{fmt, str::FromStr};

use serde::{Deserialize, Serialize};

use crate::{
    Draft, Feature, State,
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

/// A chain of records, written as `changes` or `access-NODE`. After a restore, a [`BranchId`] follows.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Chain {
    /// The entries of the log that users and programs have caused.
    Changes,
    /// The accesses and refusals that one node has served.
    Access(NodeId),
    /// The changes since a restore or a recovery.
    BranchChanges(BranchId),
    /// The accesses of a node that has joined since.
    BranchAccess(NodeId, BranchId),
}

impl Chain {
    /// The node whose accesses it has. `None` for changes.
    #[must_use]
    pub const fn node(self) -> Option<NodeId> {
        match self {
            Chain::Access(node) | Chain::BranchAccess(node, _) => Some(node),
            Chain::Changes | Chain::BranchChanges(_) => None,
        }
    }
}

impl fmt::Display for Chain {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Chain::Changes => f.write_str("changes"),
            Chain::Access(node) => write!(f, "access-{node}"),
            Chain::BranchChanges(branch) => write!(f, "changes-{branch}"),
            Chain::BranchAccess(node, branch) => write!(f, "access-{node}-{branch}"),
        }
    }
}

impl FromStr for Chain {
    type Err = &'static str;

    fn from_str(text: &str) -> Result<Chain, &'static str> {
        const PROBLEM: &str = "must be a chain that `novacron audit heads` lists";
        let (stem, branch) = match text.split_once("-e") {
            Some((stem, branch)) => (stem, Some(BranchId::parse(branch).ok_or(PROBLEM)?)),
            None => (text, None),
        };
        if stem == "changes" {
            return Ok(branch.map_or(Chain::Changes, Chain::BranchChanges));
        }

        let node =
            stem.strip_prefix("access-").and_then(|node| node.parse().ok()).ok_or(PROBLEM)?;
        Ok(branch.map_or(Chain::Access(node), |branch| Chain::BranchAccess(node, branch)))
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
            Mark::Access(node) => Some(*node),
            Mark::Exported(_, chain) => chain.node(),
        }
    }
}

/// A node's report about the audit trail.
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
        let state = draft.state();
        // A peer sends the last accesses of a removed node from its copy.
        let is_from_copy = state.has(Feature::AuditDetails)
            && matches!(mark, Mark::Exported(_, chain) if state.has_chain_ended(chain));
        if !is_from_copy
            && mark.node().is_some_and(|node| *draft.principal() != Principal::Node(node))
        {
            return Err(Rejected::new(Reason::PermissionDenied, "the chain is another node's"));
        }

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

    /// Whether a chain gets no more records: its node was removed, or a restore has begun the next one.
    #[must_use]
    pub fn has_chain_ended(&self, chain: Chain) -> bool {
        match chain.node() {
            Some(node) => self.is_removed(node),
            None => chain != self.changes_chain(),
        }
    }

    /// The head of each chain, including those that have ended.
    pub fn audit_heads(&self) -> impl Iterator<Item = (Chain, Head)> {
        let access = self.audit_marks.iter().filter_map(|(mark, head)| match mark {
            Mark::Access(node) => Some((self.access_chain(*node), *head)),
            Mark::Exported(..) => None,
        });
        self.heads_of_changes().chain(access)
    }
}
