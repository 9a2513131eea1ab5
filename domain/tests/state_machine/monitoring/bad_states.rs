//! A bad state is shown while it lasts, and no longer.

use novacron_domain::{
    alert::AlertState,
    authority::RotationCommand,
    envelope::{Command, Outcome},
    host::HostCommand,
    limit,
    node::{HealthReport, NodeCommand, NodeProblem, NodeProblemKind, ReportedCondition},
    rejected::Rejected,
    shutdown::ShutdownCommand,
    vm::{Failover, VmCommand, VmSpec},
};

use crate::{
    compute::disks::add_running_vms,
    world::{World, grant, health, id, name, spec},
};

fn upgraded() -> World {
    let mut world = World::at_protocol(7);
    world.raise_protocol(8);
    world
}

fn report(world: &mut World, health: &HealthReport) -> Result<Outcome, Rejected> {
    let condition =
        ReportedCondition { wall_ms: 0, slowest_sync_ms: 0, certificate_until_wall_ms: u64::MAX };
    let report = HealthReport { condition: Some(condition), protocol_max: 9, ..health.clone() };
    world.apply_as_node(Command::Node(NodeCommand::Report(Box::new(report))))
}

fn with_problem(kind: NodeProblemKind) -> HealthReport {
    let problem = NodeProblem { kind, name: "one".to_owned(), message: "broken".to_owned() };
    HealthReport { problems: vec![problem], ..health(1) }
}

/// The summary of the rule's alert, if it fires.
fn firing(world: &World, rule: &str) -> Option<String> {
    let rule = name(rule);
    let alert = world.state.alerts_of(&rule).find(|alert| alert.state == AlertState::Firing)?;
    Some(world.state.alert_summary(alert))
}

#[test]
fn problems_of_a_node_alert_in_new_and_upgraded_clusters() {
    let undriven =
        HealthReport { refused_hosts: [(name("h9"), "broken".to_owned())].into(), ..health(1) };
    for (rule, bad) in [
        ("audit-receiver-failing", with_problem(NodeProblemKind::AuditReceiver)),
        ("task-failing", with_problem(NodeProblemKind::Task)),
        ("host-undriven", undriven),
    ] {
        for mut world in [World::new(), upgraded()] {
            for _ in 0..12 {
                report(&mut world, &bad).unwrap();
                world.tick(30_000);
            }
            assert!(firing(&world, rule).unwrap().ends_with("broken)"), "{rule}");

            report(&mut world, &health(1)).unwrap();
            world.tick(30_000);
            assert_eq!(firing(&world, rule), None);
        }
    }
}

#[test]
fn problems_of_hosts_and_vms_show_there_and_alert_in_new_and_upgraded_clusters() {
    for (rule, kind, shown) in [
        ("host-problem", NodeProblemKind::Host(id(1)), (1, 0)),
        ("vm-problem", NodeProblemKind::Vm(id(1)), (0, 1)),
    ] {
        for protocol in [8, 9] {
            let mut world = add_running_vms(World::at_protocol(protocol), &[(1, 1)], &spec());
            if protocol == 8 {
                // The previous release knows only tasks.
                let recorded = world.state.recorded_problems(&with_problem(kind).problems);
                assert_eq!(recorded, with_problem(NodeProblemKind::Task).problems);
                world.raise_protocol(9);
            }
            let counts = |state: &novacron_domain::State| {
                let (host, vm) = (&state.hosts[&id(1)], &state.vms[&id(1)]);
                (state.host_problems(host).count(), state.vm_problems(vm).count())
            };

            for _ in 0..4 {
                report(&mut world, &with_problem(kind)).unwrap();
                world.tick(30_000);
            }
            assert!(firing(&world, rule).unwrap().ends_with("broken)"), "{rule}");
            assert_eq!(counts(&world.state), shown);

            report(&mut world, &health(1)).unwrap();
            world.tick(30_000);
            assert_eq!((firing(&world, rule), counts(&world.state)), (None, (0, 0)));
        }
    }
}

#[test]
fn problems_need_a_recent_report() {
    let bad = with_problem(NodeProblemKind::Task);

    let mut world = World::new();
    report(&mut world, &bad).unwrap();
    assert_eq!(world.state.problems_of(&world.state.nodes[&1]), bad.problems);
    world.tick(limit::CONDITION_TTL_MS + 1);
    assert!(world.state.problems_of(&world.state.nodes[&1]).is_empty());
}

#[test]
fn rotation_and_shutdown_alert_when_they_do_not_end() {
    let rotation = RotationCommand::Begin {
        operation: id(1),
        after_ms: None,
        compromised: false,
        replaces_initial: false,
    };
    let shutdown = ShutdownCommand::Begin { operation: id(1), within_ms: 60_000 };
    for (command, rule, minutes, part) in [
        (Command::Rotation(rotation), "rotation-stalled", 10, "it waits for node n1"),
        (Command::Shutdown(shutdown), "shutdown-unfinished", 30, "cluster status"),
    ] {
        let mut world = upgraded();
        world.apply_as_admin(command).unwrap();
        for _ in 0..=minutes {
            assert_eq!(firing(&world, rule), None);
            world.tick(60_000);
        }

        let summary = firing(&world, rule).unwrap();
        assert!(summary.contains(part), "{summary}");
    }
}

#[test]
fn vm_is_no_longer_unplaceable_when_its_host_returns() {
    for protocol in [7, 8] {
        let spec = VmSpec { failover: Failover::Rebuild, ..spec() };
        let mut world = add_running_vms(World::at_protocol(protocol), &[(1, 1)], &spec);
        world.tick(60_000);
        let confirm = HostCommand::ConfirmDead { host: id(1), boot: id(1) };
        world.apply_as_admin(Command::Host(confirm)).unwrap();

        let reasons = [(id(1), "all are unreachable".to_owned())].into();
        world.apply_as_node(Command::Vm(VmCommand::Unplaceable(reasons))).unwrap();
        assert!(world.state.placement_failure(&world.state.vms[&id(1)]).is_some());

        let Command::Host(HostCommand::Grant(mut rebooted)) = grant(1) else { unreachable!() };
        rebooted.boot = id(9);
        world.apply_as_node(Command::Host(HostCommand::Grant(rebooted))).unwrap();
        assert_eq!(world.state.placement_failure(&world.state.vms[&id(1)]), None);
    }
}
