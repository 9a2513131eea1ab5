//! Waking hosts. A host's size may follow `asleep `, `waking `, `failed ` or `cordoned `; all of these sleep.
//! A host whose size follows `far ` belongs to a far node.

use domain::{
    host::{Host, Kind, PowerPhase, Schedule, Status},
    node::{Far, Node},
};
use novacron_planner::place::{host_to_wake_for, hosts_to_wake};

use super::*;

fn sleeping_state(hosts: &[&str], vms: &[&str]) -> State {
    let sizes: Vec<_> = hosts.iter().map(|host| host.rsplit(' ').next().unwrap()).collect();
    let mut state = build_state(&sizes, vms);
    for (n, text) in (1..).zip(hosts) {
        let mut host = Host::clone(&state.hosts[&id(n)]);
        if text.starts_with("far ") {
            let far = Some(Far { projects: [name("default")].into(), ..Far::default() });
            let node = Node { id: 2, name: name("n2"), far, ..Node::clone(&state.nodes[&1]) };
            state.nodes.insert(2, node.into());
            state.hosts.insert(host.id, Host { node: 2, ..host }.into());
        } else if let (Some((word, _)), Kind::Machine(machine)) =
            (text.split_once(' '), &mut host.kind)
        {
            machine.power.phase =
                if word == "waking" { PowerPhase::Waking } else { PowerPhase::Asleep };
            machine.power.failure = (word == "failed").then(String::new);
            host.schedule = if word == "cordoned" { Schedule::Cordoned } else { Schedule::Open };
            host.status = Status::Asleep;
            state.hosts.insert(host.id, host.into());
        }
    }
    // Loading rebuilds the indexes.
    let mut loader = domain::state::Loader::default();
    state.records().for_each(|record| loader.push(record).unwrap());
    loader.finish().unwrap()
}

fn names(state: &State, hosts: impl Iterator<Item = HostId>) -> String {
    hosts.map(|host| state.hosts[&host].name.as_str()).collect::<Vec<_>>().join(" ")
}

#[test]
fn new_vms_wake_as_few_hosts_as_they_need_before_anything_is_rented() {
    let check = |hosts: &[&str], vms: &[&str], placed: &str, woken: &str| {
        let state = sleeping_state(hosts, vms);
        let plan = place(&state, 1_000).placed.into_iter();
        assert_eq!(names(&state, plan.map(|it| it.1)), placed, "{hosts:?}");
        assert_eq!(
            names(&state, hosts_to_wake(&state).into_iter().map(|it| it.0)),
            woken,
            "{hosts:?}"
        );
    };
    check(&["2/900", "asleep 8/900"], &["1/100"; 2], "h1 h1", "");
    check(&["1/900", "asleep 2/900", "asleep 2/900"], &["1/100"; 3], "h1", "h2");
    check(&["1/900", "asleep 2/900", "asleep 2/900"], &["1/100"; 4], "h1", "h2 h3");
    check(&["asleep 2/900", "waking 2/900"], &["1/100"; 2], "", "");
    check(&["asleep 2/900", "asleep 8/900"], &["9/100", "4/100"], "", "h2");
    check(&["2/900", "asleep 2/900"], &["1/100@h2"], "", "h2");
    check(&["failed 2/900", "cordoned 2/900", "asleep 2/900"], &["1/100"], "", "h3");
    check(&["asleep 2/900", "4/900$30"], &["1/100"], "", "h1");
    check(&["waking 2/900", "4/900$30"], &["1/100"], "", "");
    check(&["failed 2/900", "4/900$30"], &["1/100"], "h2", "");
    check(&["asleep 2/900", "4/900$30"], &["4/100"], "h2", "");
    check(&["far 8/900", "2/900"], &["1/100"; 3], "h2 h2 h1", "");
    check(&["far 8/900", "asleep 2/900"], &["1/100"], "", "h2");
    check(&["far 2/900", "4/900$30"], &["2/100"; 2], "h1 h2", "");
}

#[test]
fn running_vms_wake_a_host_when_they_have_nowhere_else_to_go() {
    let mut state = sleeping_state(&["4/900", "1/900", "asleep 4/900", "asleep 4/900"], &["2/100"]);
    change_spec(&mut state, |spec| spec.failover = Failover::Rebuild);
    place_and_start(&mut state, id(1), id(1));
    assert_eq!(hosts_to_wake(&state), []);
    assert_eq!([1, 2].map(|busy| host_to_wake_for(&state, id(busy))), [Some(id(3)), None]);
    let (host, fence) = (id(1), state.hosts[&id(1)].fence);
    let off = HostCommand::PoweredOff { host, boot: id(1), fence };
    let drain = HostCommand::Schedule { host, schedule: Schedule::Draining, operation: None };
    let reserve = SettingCommand::Set { key: Key::FailoverReserve, value: 1 };
    for (principal, command, reason) in [
        (Principal::Node(1), Command::Host(off), "VM default/vm1 must fail over"),
        (Principal::Credential(id(1)), Command::Host(drain), "VM default/vm1 must migrate"),
        (Principal::Credential(id(1)), Command::Setting(reserve), "the failover reserve needs it"),
    ] {
        let mut state = state.clone();
        apply(&mut state, principal, command);
        assert_eq!(hosts_to_wake(&state), [(id(3), reason.to_owned())]);
    }
}

#[test]
fn busy_host_wakes_none_while_an_empty_one_is_on() {
    let mut state = sleeping_state(&["4/900", "4/900", "asleep 4/900"], &["4/100"]);
    place_and_start(&mut state, id(1), id(1));
    assert_eq!(host_to_wake_for(&state, id(1)), None);
}
