//! A restore or a recovery begins new chains. The lost history may have used the next numbers of records and the next ids
//! of nodes, and receivers still have its records.

use std::{fmt, sync::Arc};

use serde::{Deserialize, Serialize};

use super::{Chain, Head, Line, Predecessor, Record, difference};
use crate::{
    Feature, Revision, State,
    event::Change,
    id::{Digest, NodeId},
    table::Row,
};

/// Names the history since one restore or recovery, such as `e2-5f0c91ab`.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct BranchId {
    epoch: u16,
    /// Differs between two restores of one backup, which may have the same epoch.
    tag: u32,
}

impl BranchId {
    /// Reads the text after the `e`.
    pub(super) fn parse(text: &str) -> Option<BranchId> {
        let (epoch, tag) = text.split_once('-')?;
        Some(BranchId { epoch: epoch.parse().ok()?, tag: u32::from_str_radix(tag, 16).ok()? })
    }
}

impl fmt::Display for BranchId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "e{}-{:08x}", self.epoch, self.tag)
    }
}

/// A restore or a recovery.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Branch {
    id: BranchId,
    /// The last entry that it shares with the previous history.
    pub(crate) forked_at: Revision,
    /// Nodes with this id or a higher one have joined since. The survivor of a recovery keeps its chain of accesses.
    first_node: NodeId,
    /// The end of the previous chain of changes.
    former_head: Head,
    /// The first record of the new one. No log entry could repeat it.
    first_line: String,
}

/// Begins the new chains in `state`, which continues `saved` with a single node.
pub(crate) fn begin_branch(saved: &State, mut state: State, wall_ms: u64) -> State {
    let node = state.nodes.values().next().cloned();
    let Some(node) = node.filter(|_| state.has(Feature::AuditDetails)) else { return state };
    let is_recovery = saved.nodes.contains_key(&node.id);
    let hash = Digest::of(&[node.key_sha256.as_bytes(), &wall_ms.to_be_bytes()]);
    let tag = u32::from_be_bytes(*hash.as_bytes().first_chunk().unwrap_or(&[0; 4]));
    let id = BranchId { epoch: state.epoch, tag };

    let changes = access_changes(saved, &state);
    let changes = changes.filter_map(|(old, new)| difference::describe(&state, &old, &new));
    let follows = Predecessor {
        chain: saved.changes_chain().to_string(),
        number: saved.audit_head.number,
        hash: saved.audit_head.hash.to_string(),
    };
    let record = Record {
        at: Record::time(wall_ms),
        revision: state.revision().as_u64(),
        call: if is_recovery { "Clusters/Recover" } else { "Clusters/Restore" }.to_owned(),
        object: node.name.to_string(),
        object_id: node.id.to_string(),
        detail: format!(
            "continues after record {} of {}, with the state of {}",
            follows.number,
            follows.chain,
            Record::time(saved.last_wall_ms)
        ),
        result: Record::OK.to_owned(),
        changes: changes.collect(),
        follows: Some(Box::new(follows)),
        ..Record::default()
    };
    let line = record.link(Chain::BranchChanges(id), Head::default());

    let branch = Branch {
        id,
        forked_at: state.last_entry_of(saved),
        first_node: if is_recovery { saved.index + 1 } else { node.id },
        former_head: saved.audit_head,
        first_line: line.text,
    };
    state.audit_branches.insert(id.epoch, Arc::new(branch));
    state.audit_head = line.head;
    state
}

impl State {
    /// The chain that gets the records of changes.
    #[must_use]
    pub fn changes_chain(&self) -> Chain {
        let newest = self.audit_branches.get_max();
        newest.map_or(Chain::Changes, |(_, branch)| Chain::BranchChanges(branch.id))
    }

    /// The chain of a node's accesses.
    #[must_use]
    pub fn access_chain(&self, node: NodeId) -> Chain {
        let branch = self.audit_branches.values().rev().find(|branch| branch.first_node <= node);
        branch.map_or(Chain::Access(node), |branch| Chain::BranchAccess(node, branch.id))
    }

    /// The record of the restore or recovery that has begun this epoch.
    #[must_use]
    pub fn first_audit_line(&self) -> Option<Line> {
        let text = self.audit_branches.get(&self.epoch)?.first_line.clone();
        Some(Line { chain: self.changes_chain(), head: Head::of(1, &text), text })
    }

    /// The heads of all chains of changes, oldest first.
    pub(super) fn heads_of_changes(&self) -> impl Iterator<Item = (Chain, Head)> {
        let later = self.audit_branches.values().map(|branch| Chain::BranchChanges(branch.id));
        let ends = self.audit_branches.values().map(|branch| branch.former_head);
        std::iter::once(Chain::Changes).chain(later).zip(ends.chain([self.audit_head]))
    }
}

/// The credentials that were added or revoked, and the nodes that were removed: each row before and after.
fn access_changes<'a>(
    saved: &'a State,
    state: &'a State,
) -> impl Iterator<Item = (Change, Change)> + 'a {
    let credentials = state.credentials.values().filter_map(|new| {
        let old = saved.credentials.get(&new.id);
        let before = old.cloned().map_or(Row::Delete(new.id), Row::Put);
        let rows = (Change::Credential(before), Change::Credential(Row::Put(new.clone())));
        (old != Some(new)).then_some(rows)
    });

    let removed = saved.nodes.values().filter(|node| !state.nodes.contains_key(&node.id));
    let nodes = removed
        .map(|node| (Change::Node(Row::Put(node.clone())), Change::Node(Row::Delete(node.id))));
    credentials.chain(nodes)
}
