//! Lasting failures of a node's background work. Only the node can see them, so it reports them.

use serde::{Deserialize, Serialize};

use super::Node;
use crate::{
    Feature, State,
    host::Host,
    id::{HostId, VmId},
    limit, released,
    variants::variants,
    vm::Vm,
};

/// A lasting failure of a node's background work.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct NodeProblem {
    /// The kind of thing that fails.
    pub kind: NodeProblemKind,
    /// The name of the task or the receiver.
    pub name: String,
    /// The last failure.
    pub message: String,
}

/// The kind of thing that fails on a node.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
#[derive(strum::IntoStaticStr)]
#[strum(serialize_all = "snake_case")]
pub enum NodeProblemKind {
    /// A receiver does not get the audit trail.
    AuditReceiver,
    /// A task keeps failing or crashing.
    Task,
    /// Work on a host keeps failing.
    Host(HostId),
    /// Work on a VM keeps failing.
    Vm(VmId),
}

variants!(NodeProblemKind: as_str);

impl NodeProblem {
    /// The most problems that are recorded for one node.
    pub const PER_NODE_MAX: usize = 128;

    /// Cuts the texts to their limit.
    pub(crate) fn truncated(&self) -> NodeProblem {
        NodeProblem {
            kind: self.kind,
            name: limit::truncate(&self.name),
            message: limit::truncate(&self.message),
        }
    }
}

impl State {
    /// The node's problems. A node that has stopped reporting has none, since it cannot withdraw them.
    #[must_use]
    pub fn problems_of<'a>(&self, node: &'a Node) -> &'a [NodeProblem] {
        if self.condition_of(node.id).is_some() { &node.problems } else { &[] }
    }

    /// The problems of a host that its node reports.
    pub fn host_problems(&self, host: &Host) -> impl Iterator<Item = &NodeProblem> {
        self.problems_at(Some(host), NodeProblemKind::Host(host.id))
    }

    /// The problems of a VM that the node of its host reports.
    pub fn vm_problems(&self, vm: &Vm) -> impl Iterator<Item = &NodeProblem> {
        self.problems_at(self.host_of(vm).map(|host| &**host), NodeProblemKind::Vm(vm.id))
    }

    fn problems_at(
        &self,
        host: Option<&Host>,
        kind: NodeProblemKind,
    ) -> impl Iterator<Item = &NodeProblem> + use<'_> {
        let node = host.and_then(|host| self.nodes.get(&host.node));
        let problems = node.map(|node| self.problems_of(node)).unwrap_or_default();
        problems.iter().filter(move |problem| problem.kind == kind)
    }

    /// These problems as a node's row records them.
    #[must_use]
    pub fn recorded_problems(&self, problems: &[NodeProblem]) -> Vec<NodeProblem> {
        if !self.has(Feature::HostAndVmProblems) {
            return released::protocol8::recorded_problems(problems);
        }
        problems.iter().take(NodeProblem::PER_NODE_MAX).map(NodeProblem::truncated).collect()
    }
}
