//! Reads the request for a maintenance, and shows its plan and its progress.

use domain::{
    State,
    maintenance::{Maintenance, Options, Step},
    node::Node,
    rejected::Rejected,
    schedule::Schedule,
};
use planner::maintenance::{Voters, plan_turn, sort_nodes};
use proto::{convert, v1};
use raft_store::Status as Group;

use crate::{
    api::{change::not_found, service::compute::hosts},
    clock::wall_ms,
};

/// A maintenance that has not begun.
pub(super) struct Plan<'a> {
    state: &'a State,
    voters: Voters,
    pub(super) options: Options,
    /// In the order of their turns.
    pub(super) nodes: Vec<&'a Node>,
}

fn read_options(message: &v1::MaintenanceOptions) -> Result<Options, Rejected> {
    let hours = match (message.hours.as_str(), message.time_zone.as_str()) {
        ("", "") => None,
        ("", _) => return Err(convert::invalid("options.time_zone", "needs hours; add them")),
        (times, zone) => Some(Schedule::parse(times, zone, wall_ms())),
    };
    let timeout_s = match message.step_timeout_seconds {
        0 if message.manual => 86_400,
        0 => 3_600,
        seconds => seconds,
    };
    let label = Some(&message.failure_domain).filter(|label| !label.is_empty());
    Ok(Options {
        manual: message.manual,
        stop_pinned: message.stop_pinned,
        at_once: message.at_once.max(1),
        failure_domain: label
            .map(|it| convert::label_key("options.failure_domain", it))
            .transpose()?,
        hours: hours.transpose().map_err(|problem| convert::invalid("options.hours", problem))?,
        step_timeout_ms: u64::from(timeout_s) * 1_000,
    })
}

fn select<'a>(
    state: &'a State,
    message: &v1::MaintenanceOptions,
) -> Result<Vec<&'a Node>, Rejected> {
    let named = message.hosts.iter().map(|text| {
        let host = hosts::host(state, text).filter(|host| host.machine().is_some());
        let node = host.map(|host| host.node).or_else(|| Some(super::node(state, text)?.id));
        node.ok_or_else(|| not_found("host", text))
    });
    let named = named.collect::<Result<Vec<_>, _>>()?;
    let has_labels = |node: &Node| {
        let mut hosts = state.machines_of(node.id);
        message.labels.is_empty()
            || hosts.any(|host| {
                message.labels.iter().all(|(key, value)| host.label(key) == Some(value))
            })
    };
    let nodes = state.nodes.values().map(|node| &**node);
    let nodes: Vec<_> =
        nodes.filter(|it| (named.is_empty() || named.contains(&it.id)) && has_labels(it)).collect();
    if nodes.is_empty() {
        return Err(convert::invalid("options.labels", "select no host; see `novacron host list`"));
    }
    Ok(nodes)
}

fn host_names(state: &State, node: domain::id::NodeId) -> Vec<String> {
    state.machines_of(node).map(|host| host.name.to_string()).collect()
}

impl<'a> Plan<'a> {
    pub(super) fn read(
        state: &'a State,
        group: &Group,
        message: Option<&v1::MaintenanceOptions>,
    ) -> Result<Plan<'a>, Rejected> {
        let message = message.cloned().unwrap_or_default();
        let (options, mut nodes) = (read_options(&message)?, select(state, &message)?);
        // Only the leader knows which voters are caught up. It checks that before each turn.
        let spare = group.voters.len().saturating_sub(1) / 2;
        let voters = Voters { all: group.voters.clone(), spare, leader: group.leader };
        sort_nodes(state, &options, &voters, &mut nodes);
        Ok(Plan { state, voters, options, nodes })
    }

    pub(super) fn show(&self) -> v1::Maintenance {
        let turns = self.nodes.iter().map(|node| self.show_turn(node)).collect();
        v1::Maintenance { turns, manual: self.options.manual, ..Default::default() }
    }

    fn show_turn(&self, node: &Node) -> v1::MaintenanceTurn {
        let (state, plan) = (self.state, plan_turn(self.state, &self.options, &self.voters, node));
        let is_pinned = |id: &_| plan.pinned.iter().any(|(pinned, _)| pinned == id);
        let moved = plan.vms.iter().filter(|(id, _)| !is_pinned(id));
        let moved = moved
            .filter(|(id, _)| state.instance_of(*id).is_some_and(|it| it.phase.is_in_memory()));
        let memory_mib =
            moved.filter_map(|(id, _)| Some(u64::from(state.vms.get(id)?.spec.memory_mib))).sum();
        let pinned = plan
            .pinned
            .iter()
            .filter(|_| self.options.stop_pinned)
            .filter_map(|(id, _)| state.vms.get(id));
        let mut warnings: Vec<_> =
            pinned.map(|vm| format!("VM {}/{} will be stopped", vm.project, vm.name)).collect();
        if !state.machines_of(node.id).all(|host| state.keeps_reserve_without(host)) {
            warnings.push("the failover reserve is not kept during its turn".to_owned());
        }
        let row = |(id, fate)| Some(hosts::drain_row(state, state.vms.get(&id)?, fate, None));
        v1::MaintenanceTurn {
            node: node.name.to_string(),
            hosts: host_names(state, node.id),
            step: Step::Pending.as_str().to_owned(),
            message: plan.obstacle.unwrap_or_default(),
            failed: false,
            vms: plan.vms.into_iter().filter_map(row).collect(),
            warnings,
            memory_mib,
        }
    }
}

pub(super) fn show(state: &State, row: &Maintenance) -> v1::Maintenance {
    let turns = row.turns.iter().map(|turn| v1::MaintenanceTurn {
        node: turn.name.to_string(),
        hosts: host_names(state, turn.node),
        step: turn.step.as_str().to_owned(),
        message: turn.message.clone(),
        failed: turn.has_failed,
        ..Default::default()
    });
    v1::Maintenance {
        operation: row.operation.to_string(),
        status: row.status.as_str().to_owned(),
        turns: turns.collect(),
        manual: row.options.manual,
    }
}
