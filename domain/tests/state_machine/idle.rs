//! An idle cluster emits no events, so the actors of its nodes can sleep.
//!
//! `World::at_protocol` is a cluster with one node and three hosts. `health(1)` reports a disk that is 1 % full.

use novacron_domain::{
    envelope::Command,
    host::HostCommand,
    node::{HealthReport, NodeCommand, ReportedCondition},
};

use crate::world::{World, health};

/// Simulates one idle second: lease renewals, a health report and a tick.
fn idle_second(world: &mut World) {
    let leases = world.state.leases.iter().map(|(host, lease)| (*host, lease.fence));
    let renew = HostCommand::Renew(leases.collect());
    world.apply_as_node(Command::Host(renew)).unwrap();
    let report = HealthReport {
        condition: Some(ReportedCondition {
            wall_ms: 1_700_000_000_000 + world.now_ms,
            slowest_sync_ms: 1,
            certificate_until_wall_ms: 1_800_000_000_000,
        }),
        ..health(1)
    };
    world.apply_as_node(Command::Node(NodeCommand::Report(Box::new(report)))).unwrap();
    world.tick(1_000);
}

#[test]
fn renewals_health_reports_and_ticks_emit_no_events() {
    for protocol in [4, 5] {
        let mut world = World::at_protocol(protocol);
        idle_second(&mut world);
        let (newest, now_ms) = (world.state.events.newest(), world.state.now_ms);
        (0..60).for_each(|_| idle_second(&mut world));
        assert_eq!(world.state.events.newest(), newest, "protocol {protocol}");
        assert_eq!(world.state.now_ms, now_ms + 60_000);
    }
}
