//! The health that hosts report about `novacron-net` and their tunnels.

use novacron_domain::network::{LinkHealth, Ports, Question, Source, network_refusal, why};

use super::*;

pub(super) fn report(world: &mut World, host: u128, health: LinkHealth) {
    let (host, fence) = (id(host), world.state.hosts[&id(host)].fence);
    world.apply_as_node(Command::Link(LinkCommand::Health { host, fence, health })).unwrap();
}

/// Checks the alerts, the answer of `why` from VM 1 to VM 2, and whether host 2 takes VM 1.
#[track_caller]
fn check(world: &mut World, alerts: &[&str], answer: &str, refusal: Option<&str>) {
    world.tick(5_000);
    let state = &world.state;
    let rules = [name("host-network-problem"), name("peer-unreachable")];
    let found = rules.iter().flat_map(|rule| state.alerts_of(rule));
    let found = found.map(|alert| format!("{}: {}", alert.name, state.alert_summary(alert)));
    assert_eq!(found.collect::<Vec<_>>(), alerts);
    let (from, to) = (Source::Vm(id(1)), id(2));
    let question = Question { from, to, port: Ports::ICMP, ipv6: false, names_hosts: true };
    let explanation = why(state, &question).unwrap();
    let text = format!("{:?}: {}", explanation.answer, explanation.sentence);
    assert!(text.starts_with(answer), "{text}");
    let found = network_refusal(state, &state.vms[&id(1)], &state.hosts[&id(2)]);
    assert_eq!(found.as_deref(), refusal);
}

#[test]
fn health_raises_alerts_and_keeps_vms_away() {
    let mut world = cluster();
    run(&mut world, 1, 1, "lab");
    run(&mut world, 2, 2, "lab");
    let number = world.state.host_links[&id(2)].number;
    report(
        &mut world,
        1,
        LinkHealth { unreachable: [(number, None)].into(), ..LinkHealth::default() },
    );
    // A new link keeps the health.
    report_link(&mut world, 1, LinkReport { mtu: 1_400, ..link(1) }).unwrap();
    let unreachable = "h1: heartbeats do not arrive through the host's tunnels: check that their UDP port is open, and the MTU (from host h2)";
    check(
        &mut world,
        &[unreachable],
        "No: heartbeats do not pass the tunnel between host h1 and",
        None,
    );

    // The silence of a process that is down is no alert of its peers.
    let problem = Some("it has ended".to_owned());
    report(&mut world, 2, LinkHealth { down: true, problem, ..LinkHealth::default() });
    let down = "h2: the host cannot apply its network plan (it has ended)";
    check(&mut world, &[down], "Unknown: novacron-net is down", Some("with novacron-net down"));

    (1..=2).for_each(|host| report(&mut world, host, LinkHealth::default()));
    check(&mut world, &[], "Yes", None);
}
