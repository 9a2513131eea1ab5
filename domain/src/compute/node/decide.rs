//! Handlers of node commands.

use std::collections::{BTreeMap, BTreeSet};

use super::{HealthReport, Join, Node, NodeCommand, NodeCondition, far};
use crate::{
    Draft, Feature, Revision, State,
    host::Evidence,
    id::NodeId,
    limit,
    principal::Principal,
    proposal,
    reconcile::Effect,
    rejected::{Reason, Rejected, Violation},
    table::Resource,
    token,
};

/// Maximum number of hosts recorded for one node as configured but refused.
const REFUSED_HOSTS_MAX: usize = 16;
/// Maximum length of the reason recorded for each of them.
const REASON_BYTES_MAX: usize = 512;

pub(super) fn decide(draft: &mut Draft, command: NodeCommand) -> Result<(), Rejected> {
    match command {
        NodeCommand::Join(join) => admit(draft, *join),
        NodeCommand::Report(health) => report(draft, *health),
        NodeCommand::Remove { node } => remove(draft, node),
        NodeCommand::SetFar { node, far } => far::set(draft, node, far),
        NodeCommand::ReachedStores(stores) => far::record_stores(draft, stores),
    }
}

fn admit(draft: &mut Draft, join: Join) -> Result<(), Rejected> {
    let state = draft.state();
    let token = token::verify(state, join.secret_sha256, &join.name, draft.wall_ms())?;
    if let Some(id) = token.used_by {
        // A retry after a lost response: the same machine with the same key gets the same response.
        let is_same_machine = state
            .nodes
            .get(&id)
            .is_some_and(|node| node.store == join.store && node.key_sha256 == join.key_sha256);
        if is_same_machine {
            draft.reply_object(Node::KIND, id);
            return Ok(());
        }
        let message = "the join token was used by another machine; create a new one";
        return Err(Rejected::new(Reason::TokenUsed, message));
    }
    crate::hooks::ensure_joinable(state)?;
    if state.node_named(&join.name).is_some() {
        let message = format!(
            "the cluster already has a node named {}; remove it first, or choose another name",
            join.name
        );
        return Err(Rejected::new(Reason::NameTaken, message));
    }
    if join.protocol_max < state.protocol_version {
        let message = format!(
            "the cluster speaks protocol {} and this node only {}; install the newer program",
            state.protocol_version, join.protocol_max
        );
        return Rejected::check_violations(vec![Violation::new("protocol_max", message)]);
    }
    join.far.iter().try_for_each(|far| far.check(state))?;
    draft.ensure_below_limit("nodes", state.nodes.len(), limit::NODES_MAX)?;
    let id = draft.index();
    let far = crate::hooks::work_of_joiner(state, token.id).or(join.far);
    draft.add_effect(Effect::TokenUsed(token.id, id));
    draft.put(Node {
        id,
        name: join.name,
        peer_address: limit::truncate(&join.peer_address),
        api_address: limit::truncate(&join.api_address),
        store: join.store,
        key_sha256: join.key_sha256,
        protocol_max: join.protocol_max,
        disk_used_percent: 0,
        version: String::new(),
        refused_hosts: BTreeMap::new(),
        problems: Vec::new(),
        has_maintenance_program: false,
        far,
        reached_stores: BTreeSet::new(),
        joined_wall_ms: draft.wall_ms(),
        revision: Revision::ZERO,
    });
    draft.reply_object(Node::KIND, id);
    Ok(())
}

fn report(draft: &mut Draft, health: HealthReport) -> Result<(), Rejected> {
    let Principal::Node(id) = *draft.principal() else {
        return Err(Rejected::new(Reason::PermissionDenied, "only nodes can report their health"));
    };
    let Some(old) = draft.state().nodes.get(&id).cloned() else {
        let message = format!("node {id} was removed; run `novacron node reset` and join again");
        return Err(Rejected::new(Reason::NodeRemoved, message));
    };
    if let Some(own) = health.condition {
        let condition = NodeCondition {
            clock_skew_ms: clock_skew_ms(own.wall_ms, draft.wall_ms()),
            slowest_sync_ms: own.slowest_sync_ms,
            certificate_until_wall_ms: own.certificate_until_wall_ms,
            at_ms: draft.state().now_ms,
            wall_ms: if draft.state().has(Feature::NodeWallTime) { own.wall_ms } else { 0 },
        };
        draft.set_condition(id, Some(condition));
    }
    let refused = health.refused_hosts.into_iter().take(REFUSED_HOSTS_MAX);
    let new = Node {
        problems: draft.state().recorded_problems(&health.problems),
        refused_hosts: refused
            .map(|(host, reason)| (host, limit::truncate_to(&reason, REASON_BYTES_MAX)))
            .collect(),
        disk_used_percent: health.disk_used_percent,
        version: limit::truncate(&health.version),
        protocol_max: health.protocol_max,
        peer_address: limit::truncate(&health.peer_address),
        api_address: limit::truncate(&health.api_address),
        ..Node::clone(&old)
    };
    if new != *old {
        draft.put(new);
    }
    Ok(())
}

/// How far a clock is ahead of the leader's, ms, rounded towards zero to whole steps.
fn clock_skew_ms(wall_ms: u64, leader_wall_ms: u64) -> i64 {
    const STEP: i64 = limit::CLOCK_SKEW_STEP_MS;
    let ahead = i128::from(wall_ms) - i128::from(leader_wall_ms);
    let ahead = i64::try_from(ahead).unwrap_or(if ahead < 0 { i64::MIN / 2 } else { i64::MAX / 2 });
    ahead / STEP * STEP
}

/// Refuses to take the vote from a node that the quorum needs.
pub(super) fn ensure_quorum_without(state: &State, node: &Node) -> Result<(), Rejected> {
    if state.voters.as_ref().is_some_and(|voters| voters.needed.contains(&node.id)) {
        let message = format!(
            "other voters are unreachable, and without node {} the cluster would lose its quorum; bring them back or \
             remove them first",
            node.name
        );
        return Err(Rejected::new(Reason::LastVoter, message));
    }
    Ok(())
}

fn remove(draft: &mut Draft, id: NodeId) -> Result<(), Rejected> {
    let state = draft.state();
    let node = state.nodes.get(&id).ok_or_else(|| Rejected::not_found(Node::KIND, id))?;
    ensure_quorum_without(state, node)?;
    if state.nodes.len() == 1 {
        return Err(Rejected::new(Reason::LastVoter, "the last node cannot be removed"));
    }
    far::ensure_other_near_node(state, node)?;
    crate::hooks::ensure_removable(state, id)?;
    // Providers' zones, which are stored as hosts, do not block the removal: another node takes them over.
    let hosts = state.hosts.values().filter(|host| host.node == id && host.zone().is_none());
    // Nor do hosts that are confirmed dead: a thief must not stay a member until their VMs are dealt with.
    let ignores_dead = state.has(Feature::Thefts);
    let hosts =
        hosts.filter(|host| !(ignores_dead && host.fencing_evidence() == Some(Evidence::Person)));
    let instances: usize = hosts.map(|host| state.instances_on(host.id).count()).sum();
    if instances > 0 {
        let remedy = if proposal::awaits_upgrade(state) {
            "start it with this version. If it is gone for good, install 0.2.0 on the other nodes and remove it with \
             that release"
        } else {
            "delete these VMs or migrate them away first. If the machine is stolen or gone for good, run `novacron \
             host confirm-dead` for its hosts instead, which deletes no VM"
        };
        let message =
            format!("node {} controls hosts that have {instances} VMs; {remedy}", node.name);
        return Err(Rejected::new(Reason::HostInUse, message));
    }
    draft.delete::<Node>(id);
    draft.add_effect(Effect::NodeRemoved(id));
    draft.set_condition(id, None);
    draft.reply_object(Node::KIND, id);
    Ok(())
}
