//! The names and published ports of VM groups. In `with_group()`, `web` has the healthy members 1 to 3 on hosts 1 to 3.

use std::collections::BTreeSet;

use novacron_domain::{
    network::{LinkHealth, Protocol, PublishedPort, Question, SHARED, Source, why, why_group},
    vm_group::{Rules, VmGroupCommand},
};

use super::{addresses::undelete, *};

fn with_group() -> World {
    let mut world = cluster();
    admin(&mut world, create_group(1, "web", "lab app=web publish:8080:80")).unwrap();
    world.apply_as_node(scale(&world.state, 1, 3, 1)).unwrap();
    (1..=3).for_each(|n| {
        place(&mut world, id(n), n);
    });
    settle(&mut world);
    check(&world, 1, &[], &[]);
    (1..=3).for_each(|n| set_health(&mut world, n, true));
    world
}

fn set_health(world: &mut World, n: u128, has_passed: bool) {
    world.apply_as_node(checked(&world.state, n, has_passed)).unwrap();
}

/// Checks the members to which a host leads the group's name and port, and those that only keep their connections.
#[track_caller]
fn check(world: &World, host: u128, serving: &[u128], draining: &[u128]) {
    let plan = plan_of(world, host);
    let of_vms = |vms: &[u128]| BTreeSet::from_iter(vms.iter().map(|n| ips(world, *n)[0]));
    let of_ports =
        |ports: &BTreeSet<PublishedPort>| BTreeSet::from_iter(ports.iter().map(|it| it.to));
    let names = plan.namespaces[&SHARED].vm_group_names.values().flatten();
    assert_eq!(BTreeSet::from_iter(names.map(|it| it.ipv4)), of_vms(serving), "name");
    assert_eq!(of_ports(&plan.published), of_vms(serving), "port");
    assert_eq!(of_ports(&plan.draining), of_vms(draining), "draining");
    assert_eq!(plan.admitted.len(), world.state.group_members(id(1)).count());
}

#[test]
fn only_healthy_members_that_stay_get_new_connections() {
    let mut world = with_group();
    (1..=3).for_each(|host| check(&world, host, &[1, 2, 3], &[]));
    set_health(&mut world, 2, false);
    check(&world, 1, &[1, 3], &[]);
    set_health(&mut world, 2, true);
    begin_migration(&mut world, 2, 3);
    while step(&mut world) {
        check(&world, 1, &[1, 2, 3], &[]);
    }
    admin(&mut world, Command::VmGroup(VmGroupCommand::Protect { vm: id(1), protected: true }))
        .unwrap();
    world.apply_as_node(scale(&world.state, 1, 1, 4)).unwrap();
    check(&world, 1, &[1], &[2, 3]);
    stop(&mut world, 1);
    assert!(plan_of(&world, 1).published.is_empty());
}

#[test]
fn members_behind_broken_tunnels_and_on_lost_hosts_are_avoided() {
    let mut world = with_group();
    health::report(
        &mut world,
        1,
        LinkHealth { unreachable: [(2, None)].into(), ..LinkHealth::default() },
    );
    for (host, serving) in [(1, &[1, 3][..]), (2, &[2, 3]), (3, &[1, 2, 3])] {
        check(&world, host, serving, &[]);
    }
    while world.state.hosts[&id(3)].is_reachable() {
        let leases = [1, 2].map(|host| (id(host), world.state.hosts[&id(host)].fence));
        world.apply_as_node(Command::Host(HostCommand::Renew(leases.into()))).unwrap();
        world.tick(1_000);
    }
    check(&world, 1, &[1], &[]);
    set_health(&mut world, 1, false);
    check(&world, 1, &[2], &[]);
}

#[test]
fn port_belongs_to_one_group_vm_or_host() {
    let mut world = with_group();
    admin(&mut world, create_network("p", private("10.200.0.0/24"))).unwrap();
    run(&mut world, 9, 1, "lab publish:443");
    for (command, expected) in [
        (create(8, "lab publish:8080"), "uses port 8080"),
        (create_group(2, "api", "lab publish:8080"), "uses port 8080"),
        (create_group(2, "api", "lab publish:443"), "uses port 443"),
        (create_group(2, "api", "lab publish:22"), "uses port 22"),
        (create_group(2, "api", "lab publish:80 publish:80:81"), "port 80 twice"),
        (create_group(2, "api", "p publish:80"), "is not private"),
        (create_group(2, "api", "publish:80"), "needs a first NIC"),
    ] {
        check_refused(admin(&mut world, command), Reason::Invalid, expected);
    }
    let publish = |world: &mut World, text: &str| {
        let rules = Rules {
            publish: vm_spec(text).publish,
            ..Rules::clone(&world.state.vm_groups[&id(1)].rules)
        };
        let update = VmGroupCommand::Update {
            rollout: Default::default(),
            group: id(1),
            template: None,
            rules: Some(rules.into()),
            etag: None,
        };
        admin(world, Command::VmGroup(update))
    };
    check_refused(publish(&mut world, "publish:443"), Reason::Invalid, "uses port 443");
    delete(&mut world, 9);
    let ports = [(Protocol::Tcp, 8_080)].into();
    report_link(&mut world, 3, LinkReport { ports, ..link(3) }).unwrap();
    publish(&mut world, "publish:8080:81 publish:443").unwrap();
    undelete(&mut world, 9).unwrap();
    assert_eq!([2, 3].map(|host| plan_of(&world, host).published.len()), [6, 3]);

    let delete = VmGroupCommand::Delete { group: id(1), keep_vms: true, etag: None };
    admin(&mut world, Command::VmGroup(delete)).unwrap();
    check(&world, 1, &[], &[]);
    admin(&mut world, create(8, "lab publish:443")).unwrap();
}

#[test]
fn network_of_a_template_cannot_be_deleted() {
    let mut world = cluster();
    admin(&mut world, create_group(1, "web", "lab")).unwrap();
    check_refused(admin(&mut world, delete_network("lab")), Reason::NetworkInUse, "VM group web");
}

#[test]
fn why_answers_for_the_worst_serving_member() {
    let mut world = with_group();
    run(&mut world, 9, 1, "lab");
    let (guest, outside) = (Source::Vm(id(9)), Source::Outside([203, 0, 113, 9].into()));
    let check = |world: &World, from, port: &str, expected: &str| {
        let (to, port) = (&*world.state.vm_groups[&id(1)], port.parse().unwrap());
        let found =
            why_group(&world.state, &Question { from, to, port, ipv6: false, names_hosts: true })
                .unwrap();
        let text = format!("{:?}: {}", found.answer, found.sentence);
        assert!(text.starts_with(expected), "{text}");
    };
    check(&world, guest, "80", "Yes: vm9 and web-");
    check(&world, outside, "8080", "Yes: port 8080 of the hosts leads to port 80 of web-");
    check(&world, outside, "80", "No: VM group web does not publish 80");
    report_link(&mut world, 1, LinkReport { endpoint: None, ..link(1) }).unwrap();
    report_link(&mut world, 2, LinkReport { endpoint: None, ..link(2) }).unwrap();
    check(&world, guest, "80", "No: host h1 and host h2 are both behind NAT");
    set_health(&mut world, 2, false);
    check(&world, guest, "80", "Yes");
    let reaches = [1, 2].map(|n| {
        let question = Question {
            from: outside,
            to: id(n),
            port: "8080".parse().unwrap(),
            ipv6: false,
            names_hosts: true,
        };
        why(&world.state, &question).unwrap().addresses.is_some()
    });
    assert_eq!(reaches, [true, false]);
    admin(&mut world, create_firewall("ssh", "to:app=web 22")).unwrap();
    check(&world, outside, "8080", "No: firewall ssh protects web-");
    [1, 3].into_iter().for_each(|n| set_health(&mut world, n, false));
    check(&world, guest, "22", "No: VM group web has no healthy VM");
}
