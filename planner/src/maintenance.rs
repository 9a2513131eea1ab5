//! Maintenance: the order of the machines, and whether one may go. The plan that an admin sees and each turn of the
//! run use the same functions.

mod run;

pub use run::{Action, next_actions};

use std::{collections::BTreeSet, sync::Arc};

use domain::{
    State,
    host::{Fencing, Host, Schedule},
    id::{NodeId, PoolId, VmId},
    maintenance::{Options, Problems},
    node::Node,
    replica::ReplicaState,
};

use crate::place::{DrainOutcome, can_wake_for_migration, plan_drain};

const STALE_REPLICAS: &str = "replicas that are not current";

/// The voters of the Raft group.
#[derive(Clone, Debug, Default)]
pub struct Voters {
    /// Their ids.
    pub all: BTreeSet<NodeId>,
    /// How many of them can go while the others have a quorum, and are caught up.
    pub spare: usize,
    /// The leader.
    pub leader: Option<NodeId>,
}

/// What a machine's turn would do now.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct TurnPlan {
    /// The outcome for each of its VMs.
    pub vms: Vec<(VmId, DrainOutcome)>,
    /// The number of VMs that will leave, perhaps after a host has woken.
    pub leaving: usize,
    /// The VMs that have a guest and cannot leave, each with the reason.
    pub pinned: Vec<(VmId, String)>,
    /// Why the turn must not begin.
    pub obstacle: Option<String>,
}

/// Orders nodes: those without a vote by their failure domain, then the voters, and the leader last.
pub fn sort_nodes(state: &State, options: &Options, voters: &Voters, nodes: &mut [&Node]) {
    nodes.sort_by_cached_key(|node| {
        let domain = failure_domain(state, options, node.id);
        (voters.leader == Some(node.id), voters.all.contains(&node.id), domain, node.name.clone())
    });
}

fn failure_domain<'a>(state: &'a State, options: &Options, node: NodeId) -> Option<&'a str> {
    let label = options.failure_domain.as_ref()?;
    state.machines_of(node).find_map(|host| host.label(label.as_str()))
}

/// Plans the turn of a node's machine.
#[must_use]
pub fn plan_turn(state: &State, options: &Options, voters: &Voters, node: &Node) -> TurnPlan {
    // Its hosts must not take each other's VMs.
    let mut closed = state.clone();
    for host in state.machines_of(node.id) {
        closed
            .hosts
            .insert(host.id, Arc::new(Host { schedule: Schedule::Draining, ..host.clone() }));
    }
    let vms: Vec<_> =
        state.machines_of(node.id).flat_map(|it| plan_drain(&closed, it.id)).collect();
    let stays = |(id, outcome): &&(VmId, DrainOutcome)| {
        matches!(outcome, DrainOutcome::Stays(_))
            && !closed.vms.get(id).is_some_and(|vm| can_wake_for_migration(&closed, vm))
    };
    let leaving = vms.len() - vms.iter().filter(stays).count();
    let pinned = vms.iter().filter(stays).filter_map(|(id, outcome)| {
        let DrainOutcome::Stays(reason) = outcome else { return None };
        let has_guest = state.instance_of(*id)?.phase.is_in_memory();
        (has_guest && !state.is_temporary(state.vms.get(id)?)).then(|| (*id, reason.clone()))
    });
    let pinned: Vec<_> = pinned.collect();
    let unmovable = || {
        let (id, reason) = pinned.first().filter(|_| !options.stop_pinned)?;
        let vm = state.vms.get(id)?;
        Some(format!("VM {}/{} cannot leave: {reason}; see --stop-pinned", vm.project, vm.name))
    };
    let obstacle = machine_obstacle(state, options, voters, node).or_else(unmovable);
    TurnPlan { vms, leaving, pinned, obstacle }
}

/// Returns why a machine must stay up, apart from its VMs.
fn machine_obstacle(
    state: &State,
    options: &Options,
    voters: &Voters,
    node: &Node,
) -> Option<String> {
    if !options.manual && !node.has_maintenance_program {
        return Some(
            "its cluster.toml names no maintenance.program; add one, or use --manual".to_owned(),
        );
    }
    if let Some(host) = state.machines_of(node.id).find(|host| !host.is_guest_state_known()) {
        return Some(format!("host {} is lost", host.name));
    }
    // A site of one machine has no other guests that would miss the quorum.
    let is_needed =
        voters.all.contains(&node.id) && voters.spare == 0 && state.near_node_count() > 1;
    is_needed.then(|| "the other voters would have no quorum without it".to_owned())
}

/// Counts the cluster's problems. A turn ends only when there are no more than before it.
fn problems(state: &State) -> Problems {
    let machines = || state.hosts.values().filter(|host| host.machine().is_some());
    let pools: BTreeSet<_> = machines().flat_map(|host| host.pools().values()).collect();
    let lacks_pool = |host: &Host, pool: &PoolId| {
        !host.pools().values().any(|own| own == pool) || host.pool_state(*pool).is_silent
    };
    let replicas = state.replicas.keys().filter_map(|id| state.replica_status(state.vms.get(id)?));
    let is_down = |host: &&Arc<Host>| {
        !host.is_guest_state_known() || state.absence_left_ms(host.id).is_some()
    };
    let counts = [
        ("hosts that are down", machines().filter(is_down).count()),
        ("hosts without a guard", machines().filter(|it| it.fencing() == Fencing::None).count()),
        (
            "hosts that their node refuses",
            state.nodes.values().map(|it| it.refused_hosts.len()).sum(),
        ),
        (
            "pools that a host does not reach",
            machines().map(|host| pools.iter().filter(|pool| lacks_pool(host, pool)).count()).sum(),
        ),
        (
            STALE_REPLICAS,
            replicas
                .filter(|it| matches!(it.state, ReplicaState::Copying | ReplicaState::Overdue))
                .count(),
        ),
    ];
    let counts = counts.into_iter().filter(|(_, count)| *count > 0);
    counts.map(|(what, count)| (what.to_owned(), count.try_into().unwrap_or(u32::MAX))).collect()
}
