//! Warnings about the work that a far node stops taking.

use domain::{State, node::Node};

use crate::api::visible::effect::{Consequence, Effect, about};

/// Names the replicas and the published ports that a node's hosts have had, and lose with this change.
pub(super) fn lost_work(before: &State, new: &Node) -> Vec<Consequence> {
    let (Some(old), Some(far)) = (before.nodes.get(&new.id), &new.far) else { return Vec::new() };
    let name = &new.name;

    let mut hosts = before.hosts.values().filter(|host| host.node == new.id);
    let has_replicas = hosts.any(|host| before.replica_count_on(host.id) > 0);
    let loses_replicas = has_replicas && !far.holds_replicas && old.far != new.far;
    let replicas = format!(
        "the replicas on node {name} move to other hosts, or are no longer updated; --replicas keeps them"
    );

    let had_ports = old.far.as_ref().is_none_or(|old| old.publishes_ports);
    let is_publishing = || {
        before.vms.values().any(|vm| !vm.spec.publish.is_empty())
            || before.vm_groups.values().any(|group| !group.rules.publish.is_empty())
    };
    let loses_ports = had_ports && !far.publishes_ports && is_publishing();
    let ports =
        format!("published ports close on the addresses of node {name}; --ports keeps them");

    let replicas = loses_replicas.then(|| about(new, Effect::NoReplica, replicas));
    replicas
        .into_iter()
        .chain(loses_ports.then(|| about(new, Effect::Unreachable, ports)))
        .collect()
}
