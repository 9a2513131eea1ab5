//! Traffic to the members of a VM group that may rent. Host 11 is a zone of the provider `cloud`.

use novacron_domain::{
    network::{Question, SHARED, Source, Vlan, network_refusal, why_group},
    provider::Provider,
    vm_group::{Rules, VmGroupCommand},
};

use super::*;
use crate::compute::rental::grant_lease;

/// A cluster whose group has the healthy members 1 on host 1, and 2 in the zone. The provider has named no address yet.
fn with_group() -> World {
    let mut world = cluster();
    world.add_provider();
    grant_lease(&mut world, 11);
    admin(&mut world, create_group(1, "web", "nat rent:any app=web publish:8080:80")).unwrap();
    world.apply_as_node(scale(&world.state, 1, 2, 1)).unwrap();
    for (n, host) in [(1, 1), (2, 11)] {
        place(&mut world, id(n), host);
        settle(&mut world);
        world.apply_as_node(checked(&world.state, n, true)).unwrap();
    }
    world
}

fn change_provider(world: &mut World, change: impl FnOnce(&mut Provider)) {
    let mut provider = Provider::clone(&world.state.providers[&id(1)]);
    change(&mut provider);
    world.state.providers.insert(provider.id, provider.into());
}

fn status(world: &World, n: u128) -> String {
    let vm = &world.state.vms[&id(n)];
    let (word, reason) = world.state.member_status(vm, vm.group.as_ref().unwrap());
    format!("{word}: {reason}")
}

/// Lets time pass in which these hosts renew their leases.
fn wait(world: &mut World, seconds: u64, hosts: &[u128]) {
    world.now_ms += seconds * 1_000;
    let leases =
        hosts.iter().map(|host| (id(*host), world.state.hosts[&id(*host)].fence)).collect();
    world.apply_as_node(Command::Host(HostCommand::Renew(leases))).unwrap();
    world.tick(0);
}

#[test]
fn hosts_forward_only_to_assigned_addresses_that_mean_no_other_machine() {
    const ALL: &str = "routed=0.0.0.0/0";
    // The provider's kind and option, the machine's addresses, and the target or a part of the reason.
    for (kind, option, addresses, expected) in [
        ("aws", "", "2001:db8::1 203.0.113.5 172.31.0.5", "203.0.113.5"),
        ("aws", "", "172.31.0.5", "is private"),
        ("aws", "", "100.64.0.5", "is private"),
        ("aws", "routed=10.9.0.0/16, 172.31.0.0/16", "172.31.0.5", "172.31.0.5"),
        ("aws", "north/routed=172.31.0.0/16", "172.31.0.5", "172.31.0.5"),
        ("aws", "south/routed=172.31.0.0/16", "172.31.0.5", "is private"),
        ("aws", "", "2001:db8::1", "names no IPv4 address"),
        ("novacron", ALL, "203.0.113.5", "names no IPv4 address"),
        // A host, and a guest of another network.
        ("aws", ALL, "192.0.2.3", "in use here"),
        ("aws", ALL, "10.200.0.7", "in use here"),
        ("aws", ALL, "127.0.0.1", "is reserved"),
        ("aws", ALL, "169.254.0.1", "is reserved"),
        ("aws", ALL, "224.0.0.1", "is reserved"),
        ("aws", ALL, "0.0.0.0", "is reserved"),
    ] {
        let mut world = with_group();
        world.apply_as_node(addressed(&world.state, 2, addresses)).unwrap();
        // The guest on the own host claims an address too.
        world.apply_as_node(addressed(&world.state, 1, "203.0.113.66")).unwrap();
        change_provider(&mut world, |provider| {
            provider.kind = name(kind);
            provider
                .options
                .extend(option.split_once('=').map(|(key, value)| (key.into(), value.into())));
        });
        let (plan, target) = (plan_of(&world, 1), expected.parse::<Ipv4Addr>().ok());
        let all = Vec::from_iter(ips(&world, 1).into_iter().chain(target));
        let names = plan.namespaces[&SHARED].vm_group_names.values().flatten();
        assert_eq!(Vec::from_iter(names.map(|it| it.ipv4)), all, "{addresses}");
        assert_eq!(Vec::from_iter(plan.published.iter().map(|it| it.to)), all, "{addresses}");
        assert!(plan.rented.keys().map(|it| it.to).eq(target), "{addresses}");
        let found = status(&world, 2);
        assert!(found.contains(target.map_or(expected, |_| "healthy")), "{addresses}: {found}");
    }
}

#[test]
fn member_without_an_address_replaces_no_other_and_is_blocked_after_its_grace_time() {
    let mut world = with_group();
    let template = Some(vm_spec("nat rent:any app=new").into());
    let update = VmGroupCommand::Update {
        rollout: Default::default(),
        group: id(1),
        template,
        rules: None,
        etag: None,
    };
    admin(&mut world, Command::VmGroup(update)).unwrap();
    world.apply_as_node(scale(&world.state, 1, 2, 3)).unwrap();
    place(&mut world, id(3), 11);
    settle(&mut world);
    world.apply_as_node(checked(&world.state, 3, true)).unwrap();
    assert!(status(&world, 3).starts_with("starting"));
    wait(&mut world, 300, &[1, 2, 3, 11]);
    assert!(status(&world, 3).starts_with("blocked: the published ports cannot lead to it"));
    let removed = |world: &World| {
        world.state.next_step(&world.state.vm_groups[&id(1)], 2).map(|it| it.remove)
    };
    assert_eq!(removed(&world), None);
    world.apply_as_node(addressed(&world.state, 3, "203.0.113.5")).unwrap();
    assert_eq!(removed(&world), Some(vec![id(2)]));
}

#[test]
fn restored_cluster_forwards_to_no_machine_of_a_provider_on_hold() {
    let mut world = with_group();
    world.apply_as_node(addressed(&world.state, 2, "203.0.113.5")).unwrap();
    let world = crate::compute::duplicate::after_restore(world);
    assert!(status(&world, 2).contains("provider cloud is on hold"));
}

#[test]
fn member_of_a_dead_host_frees_its_address_and_can_be_rented() {
    let mut world = cluster();
    world.add_provider();
    admin(&mut world, create_group(1, "web", "nat rent:any failover:rebuild publish:80")).unwrap();
    world.apply_as_node(scale(&world.state, 1, 1, 1)).unwrap();
    place(&mut world, id(1), 1);
    settle(&mut world);
    assert_eq!(ips(&world, 1).len(), 1);
    wait(&mut world, 300, &[2, 3]);
    let state = &world.state;
    assert_eq!(network_refusal(state, &state.vms[&id(1)], &state.hosts[&id(11)]), None);
    admin(&mut world, Command::Host(HostCommand::ConfirmDead { host: id(1), boot: id(1) }))
        .unwrap();
    world
        .apply_as_node(Command::Instance(InstanceCommand::FailOver(vec![(id(1), id(77))])))
        .unwrap();
    place(&mut world, id(1), 11);
    assert_eq!(
        (world.state.instance_of(id(1)).map(|it| it.host), ips(&world, 1)),
        (Some(id(11)), vec![])
    );
}

#[test]
fn checks_and_ports_that_could_reach_no_member_are_refused() {
    let mut world = with_group();
    change_provider(&mut world, |provider| provider.kind = name("proxmox"));
    let vlan = Some(Vlan { bridge: name("br0").into(), id: 20 });
    admin(&mut world, create_network("office", NetworkSpec { vlan, ..NetworkSpec::default() }))
        .unwrap();
    let rules = Some(Rules { health_check: "tcp:81".parse().ok(), ..Rules::new(0, 9) }.into());
    let new_check = VmGroupCommand::Update {
        rollout: Default::default(),
        group: id(1),
        template: None,
        rules,
        etag: None,
    };
    for (command, expected) in [
        (create_group(2, "api", "office"), "health_check: cannot reach VMs that are only on VLANs"),
        (
            create_group(2, "api", "nat rent:cloud"),
            "health_check: cannot reach machines at provider cloud",
        ),
        (Command::VmGroup(new_check), "cannot reach machines at provider cloud"),
        (create_group(2, "api", "rent:any publish:80"), "needs a NIC on `nat`"),
    ] {
        check_refused(admin(&mut world, command), Reason::Invalid, expected);
    }
    admin(&mut world, create_group(2, "api", "office lab")).unwrap();
    set_opt_ins(&mut world, 3, &[]);
    for (host, expected) in [(11, "names no addresses"), (3, "has no networks")] {
        let refusal =
            network_refusal(&world.state, &world.state.vms[&id(2)], &world.state.hosts[&id(host)]);
        assert!(refusal.unwrap().contains(expected));
    }
}

#[test]
fn why_names_the_firewalls_of_a_rented_member() {
    let mut world = with_group();
    world.apply_as_node(addressed(&world.state, 2, "203.0.113.5")).unwrap();
    world.apply_as_node(checked(&world.state, 1, false)).unwrap();
    admin(&mut world, create_firewall("office", "to:app=web prefix:198.51.100.0/24 80")).unwrap();
    for (from, port, expected) in [
        (Source::Vm(id(1)), "80", "is rented at 203.0.113.5"),
        (Source::Outside([198, 51, 100, 1].into()), "8080", "is rented at 203.0.113.5"),
        (Source::Outside([203, 0, 113, 9].into()), "8080", "no firewall of web-"),
    ] {
        let (to, port) = (&*world.state.vm_groups[&id(1)], port.parse().unwrap());
        let found =
            why_group(&world.state, &Question { from, to, port, ipv6: false, names_hosts: true });
        assert!(found.as_ref().unwrap().sentence.contains(expected), "{found:?}");
    }
}
