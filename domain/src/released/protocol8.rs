//! The rules of protocol 8 that protocol 9 has replaced.

use crate::{
    node::{NodeProblem, NodeProblemKind},
    setting::Key,
};

/// A guard counted as proof even without a watchdog.
pub(crate) const fn default_setting(key: Key) -> u64 {
    if matches!(key, Key::FailoverByGuard) { 1 } else { key.definition().default }
}

/// A node had 16 problems at most. Problems of hosts and VMs are recorded as problems of tasks.
pub(crate) fn recorded_problems(problems: &[NodeProblem]) -> Vec<NodeProblem> {
    let as_released = |problem: &NodeProblem| {
        let kind = match problem.kind {
            NodeProblemKind::AuditReceiver => NodeProblemKind::AuditReceiver,
            NodeProblemKind::Task | NodeProblemKind::Host(_) | NodeProblemKind::Vm(_) => {
                NodeProblemKind::Task
            }
        };
        NodeProblem { kind, ..problem.truncated() }
    };
    problems.iter().take(16).map(as_released).collect()
}
