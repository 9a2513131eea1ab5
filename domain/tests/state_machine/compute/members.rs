//! Cluster members: stale reports of full disks, removal of voters, and clock skew.
//!
//! `World::new()` has only node 1. `health(n)` is a node's report of a disk that is n % full.

use std::collections::BTreeSet;

use novacron_domain::{
    alert::AlertCommand,
    cluster::PROTOCOL_OLDEST,
    envelope::Command,
    id::NodeId,
    limit,
    node::{HealthReport, Node, NodeCommand, ReportedCondition},
    principal::Principal,
    project::ProjectCommand,
    rejected::Reason,
};

use crate::world::{World, health, name};

/// Tries a command that makes the state grow. Returns the reason if it is refused.
fn try_create_project(world: &mut World) -> Option<Reason> {
    let project = name(&format!("p{}", world.state.index));
    let create = Command::Project(ProjectCommand::Create { name: project });
    world.apply_as_admin(create).err().map(|refused| refused.reason)
}

#[test]
fn stale_report_of_a_full_disk_stops_blocking_growth() {
    // The protocol, and the refusal once the report is stale.
    for (protocol, after_ttl) in [(PROTOCOL_OLDEST, Some(Reason::DiskFull)), (5, None)] {
        let mut world = World::at_protocol(protocol);
        let condition =
            ReportedCondition { wall_ms: 0, slowest_sync_ms: 0, certificate_until_wall_ms: 0 };
        let report = NodeCommand::Report(Box::new(HealthReport {
            condition: Some(condition),
            ..health(97)
        }));
        world.apply_as_node(Command::Node(report)).unwrap();
        assert_eq!(try_create_project(&mut world), Some(Reason::DiskFull));
        world.tick(limit::CONDITION_TTL_MS + 1);
        assert_eq!(try_create_project(&mut world), after_ttl, "protocol {protocol}");
    }
}

#[test]
fn voter_needed_for_quorum_is_not_removed() {
    let mut world = World::new();
    // The leader's report that one voter is unreachable, and which voters the quorum needs.
    let voters = |needed: &[NodeId]| {
        let needed: BTreeSet<NodeId> = needed.iter().copied().collect();
        Command::Alert(AlertCommand::Voters { unreachable: 1, failure_tolerance: 0, needed })
    };
    let remove = || Command::Node(NodeCommand::Remove { node: 1 });
    world.apply_as_node(voters(&[1])).unwrap();
    let refused = world.apply_as_admin(remove()).unwrap_err();
    assert!(refused.message.contains("bring them back or remove them first"), "{refused}");
    world.apply_as_node(voters(&[])).unwrap();
    // The quorum check now passes, and only a later check refuses.
    let refused = world.apply_as_admin(remove()).unwrap_err();
    assert!(refused.message.contains("the last node"), "{refused}");
}

/// Each case has the leader's clock, the clocks that nodes reported, and the wall time of the leader's entries.
#[test]
fn leader_clock_is_clamped_to_that_of_the_majority() {
    const NOW: u64 = 1_800_000_000_000;
    const DAY: u64 = 86_400_000;
    const SKEW_MAX: u64 = limit::CLOCK_SKEW_MS_MAX;
    let table: [(u64, &[u64], u64); 7] = [
        // Too few nodes have reported their clocks.
        (NOW + DAY, &[], NOW + DAY),
        (NOW, &[NOW + DAY], NOW),
        // A small skew is tolerated.
        (NOW + 900, &[NOW, NOW, NOW], NOW + 900),
        (NOW + DAY, &[NOW + DAY, NOW, NOW], NOW + SKEW_MAX),
        (NOW - DAY, &[NOW - DAY, NOW, NOW + 5], NOW - SKEW_MAX),
        // With two nodes, either clock may be right.
        (NOW + DAY, &[NOW + DAY, NOW], NOW + DAY),
        (NOW + 2 * DAY, &[NOW + DAY, NOW], NOW + DAY + SKEW_MAX),
    ];
    for (leader_ms, reported, expected) in table {
        let mut world = World::new();
        let node = world.state.nodes[&1].clone();
        let nodes: u64 = if reported.len() == 2 { 2 } else { 3 };
        for id in 1..=nodes {
            let node = Node { id, name: name(&format!("n{id}")), ..Node::clone(&node) };
            world.state.nodes.insert(id, node.into());
        }
        for (id, wall_ms) in (1..).zip(reported) {
            let condition = ReportedCondition {
                wall_ms: *wall_ms,
                slowest_sync_ms: 0,
                certificate_until_wall_ms: 0,
            };
            let report = Command::Node(NodeCommand::Report(Box::new(HealthReport {
                condition: Some(condition),
                ..health(0)
            })));
            world.apply(Principal::Node(id), None, report).reply.unwrap();
        }
        let state = &world.state;
        assert_eq!(
            state.wall_ms(state.now_ms, leader_ms),
            expected,
            "{leader_ms} and {reported:?}"
        );
        // The reported clocks are extrapolated with lease time, the cluster's monotonic clock.
        assert_eq!(state.wall_ms(state.now_ms + 70, leader_ms + 70), expected + 70);
        // A time is confirmed only if at least two clocks have reached it.
        for last_wall_ms in [NOW - DAY, NOW + DAY] {
            let mut state = state.clone();
            state.last_wall_ms = last_wall_ms;
            let reached = reported.iter().filter(|clock| **clock >= last_wall_ms).count();
            assert_eq!(state.is_wall_time_confirmed(), reached >= 2, "{last_wall_ms} {reported:?}");
        }
    }
}
