//! Reports this node's health. Decisions about full disks are based on this report, never on a node's local check.

use std::time::{Duration, Instant};

use domain::{
    State,
    cluster::PROTOCOL_VERSION,
    envelope::Command,
    id::NodeId,
    limit,
    node::{HealthReport as Report, NodeCommand, NodeProblem, NodeProblemKind, ReportedCondition},
    proposal,
};

use crate::{
    context::{NodeContext, wall_ms},
    disk,
    periodic::PeriodicTask,
};

/// Interval between reports while nothing relevant changes.
const INTERVAL: Duration = Duration::from_secs(30);

/// A failure to drive a host is reported only after this long, since drivers need time to start.
const STARTUP_GRACE: Duration = Duration::from_secs(5);

#[derive(Default)]
pub(crate) struct Health {
    reported: Option<Instant>,
    /// The slowest sync since the last report.
    slowest_sync_ms: u32,
}

impl PeriodicTask for Health {
    const NAME: &str = "health";
    const EVERY: Duration = Duration::from_secs(2);
    const OWN_THREAD: bool = false;

    async fn run(&mut self, context: &NodeContext) {
        let mut report = Report {
            condition: None,
            disk_used_percent: disk::used_percent(&context.directory),
            version: env!("CARGO_PKG_VERSION").to_owned(),
            protocol_max: PROTOCOL_VERSION,
            peer_address: context.peer_address.clone(),
            api_address: context.api_address.clone(),
            refused_hosts: Default::default(),
            problems: Vec::new(),
        };
        let view = context.store.view();
        let problems = view.state.recorded_problems(&context.problems.lasting(Instant::now()));

        // If this node was started beside a release that it cannot work with, these fields would stop the others.
        if !proposal::awaits_upgrade(&view.state) {
            let refused = context.hosts.iter().filter_map(|host| {
                Some((host.name.clone(), host.lasting_drive_failure(STARTUP_GRACE)?))
            });
            report.refused_hosts = refused.collect();
            report.problems = problems;
        }

        let known = view.state.nodes.get(&context.store.node());
        let reported = known.is_some_and(|node| {
            node.disk_used_percent == report.disk_used_percent
                && node.version == report.version
                && node.protocol_max == report.protocol_max
                && node.peer_address == report.peer_address
                && node.api_address == report.api_address
                // Compare only the names: the wording of the reasons keeps changing.
                && node.refused_hosts.keys().eq(report.refused_hosts.keys())
                && node.problems.iter().map(subject).eq(report.problems.iter().map(subject))
        });
        let is_due = self.reported.is_none_or(|reported| reported.elapsed() >= INTERVAL);
        if known.is_some()
            && (!reported || is_due || clock_was_set(&view.state, context.store.node()))
        {
            self.slowest_sync_ms = self.slowest_sync_ms.max(context.store.slowest_sync_ms());
            report.condition = Some(ReportedCondition {
                wall_ms: wall_ms(),
                slowest_sync_ms: self.slowest_sync_ms,
                certificate_until_wall_ms: (context.certificate_until_wall_ms)(),
            });
            let command = Command::Node(NodeCommand::Report(Box::new(report)));
            match context.store.propose_as_node(command).await {
                Ok(_) => *self = Health { reported: Some(Instant::now()), slowest_sync_ms: 0 },
                Err(error) => tracing::debug!(%error, "cannot report the node's health"),
            }
        }
    }
}

fn subject(problem: &NodeProblem) -> (NodeProblemKind, &str) {
    (problem.kind, &problem.name)
}

/// Whether this node's wall clock deviates from its last report, because it was set or there was no leader for a while.
/// The wall time of entries is derived from these reports.
fn clock_was_set(state: &State, node: NodeId) -> bool {
    let reported = state.condition_of(node).filter(|condition| condition.wall_ms > 0);
    reported.is_some_and(|condition| {
        condition.wall_ms_at(state.now_ms).abs_diff(wall_ms()) > limit::CLOCK_SKEW_MS_MAX / 2
    })
}
