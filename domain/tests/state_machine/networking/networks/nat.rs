//! The two meanings of `nat`, and clusters in which only some hosts can connect networks.

use novacron_domain::network::{Connection, Vlan, VmConversion, conversion, network_refusal};

use super::*;
use crate::world::rented_spec;

fn connections(world: &World, n: u128) -> Vec<Connection> {
    world.state.connections(&world.state.vms[&id(n)])
}

fn convert() -> Command {
    Command::Network(NetworkCommand::Convert { project: name("default") })
}

#[test]
fn nat_spans_hosts_in_a_new_cluster_unless_the_vm_could_not_run_there() {
    let nat = || vm_spec("nat");
    let pinned = |host| VmSpec { host: Some(name(host)), ..nat() };
    // The number of hosts that can connect networks, the spec, and the attachment.
    for (hosts, spec, expected) in [
        (1, nat(), Connection::Routed),
        (1, pinned("h1"), Connection::Routed),
        (1, pinned("h2"), Connection::HostNat),
        (1, VmSpec { rent: rented_spec(9).rent, ..nat() }, Connection::HostNat),
        (0, nat(), Connection::HostNat),
        (0, vm_spec("nat publish:80"), Connection::Routed),
    ] {
        let mut world = World::new();
        (1..=hosts).for_each(|host| connect_host(&mut world, host));
        admin(&mut world, create_in("default", 1, spec.clone())).unwrap();
        assert_eq!(connections(&world, 1), [expected], "{hosts} hosts, {spec:?}");
    }
}

#[test]
fn nat_is_deleted_with_its_project_and_other_networks_block_that() {
    let mut world = cluster();
    add_shop(&mut world);
    run_in(&mut world, "shop", 1, 1, "nat");
    admin(&mut world, join("lab", "shop/nat")).unwrap();
    delete(&mut world, 1);
    admin(&mut world, create_network("shop/a", NetworkSpec::default())).unwrap();
    let delete_shop = || Command::Project(ProjectCommand::Delete { name: name("shop") });
    check_refused(admin(&mut world, delete_shop()), Reason::ProjectInUse, "has 1 network");
    admin(&mut world, delete_network("shop/a")).unwrap();
    admin(&mut world, delete_shop()).unwrap();
    assert_eq!(world.state.networks.keys().collect::<Vec<_>>(), [&key("lab")]);
}

#[test]
fn existing_project_keeps_its_nat_until_it_is_converted() {
    // VM 1 has MAC addresses of protocol 4.
    let mut world = World::at_protocol(4);
    admin(&mut world, Command::Project(ProjectCommand::Create { name: name("old") })).unwrap();
    run(&mut world, 1, 1, "bridge:br0 nat");
    run_in(&mut world, "old", 9, 1, "nat");
    world.raise_protocol(6);
    check_refused(admin(&mut world, convert()), Reason::HostUnfit, "no host can connect");
    (1..=2).for_each(|host| connect_host(&mut world, host));
    run(&mut world, 2, 1, "nat");
    stop(&mut world, 2);
    run(&mut world, 3, 3, "nat");
    assert_eq!(connections(&world, 2), [Connection::HostNat]);
    let published = admin(&mut world, update(2, "nat publish:80"));
    check_refused(published, Reason::Invalid, "network convert nat");

    let preview = conversion(&world.state, &name("default")).unwrap();
    let stays = "its host is with a driver that has no networks across hosts".to_owned();
    let expected = [VmConversion::AtRestart, VmConversion::AtOnce, VmConversion::Stays(stays)];
    assert_eq!(preview.vms, (1..).map(id).zip(expected).collect::<Vec<_>>());
    assert_eq!(preview.separated_projects, [name("old")]);
    let macs = world.state.vms[&id(1)].nic_macs();
    admin(&mut world, convert()).unwrap();
    assert_eq!(world.state.vms[&id(1)].nic_macs(), macs);
    assert_eq!([1, 2, 3, 9].map(|n| ips(&world, n).len()), [1, 1, 0, 0]);
    assert_eq!(connections(&world, 2), [Connection::Routed]);

    migrate(&mut world, 1, 2);
    assert_eq!(connections(&world, 1)[1], Connection::HostNat);
    stop(&mut world, 1);
    start(&mut world, 1);
    assert_eq!(connections(&world, 1)[1], Connection::Routed);
    connect_host(&mut world, 3);
    let before = ips(&world, 1);
    admin(&mut world, convert()).unwrap();
    assert_eq!((ips(&world, 1), ips(&world, 3).len()), (before, 1));
}

#[test]
fn vm_goes_only_to_hosts_that_can_connect_it() {
    let mut world = World::new();
    connect_host(&mut world, 1);
    set_opt_ins(&mut world, 2, &[Capability::Networks]);
    let (host, fence) = (id(2), world.state.hosts[&id(2)].fence);
    let bridges = HostCommand::Bridges { host, fence, bridges: Some([].into()) };
    world.apply_as_node(Command::Host(bridges)).unwrap();
    let vlan = Vlan { bridge: name("br0").into(), id: 20 };
    let office = NetworkSpec { vlan: Some(vlan.clone()), ..NetworkSpec::default() };
    admin(&mut world, create_network("office", office)).unwrap();
    for (n, text, expected) in [
        (1, "nat", ["without novacron-net", "with a driver that has no networks across hosts"]),
        (2, "office", ["without bridge br0", "with a driver that has no VLANs"]),
    ] {
        admin(&mut world, create(n, text)).unwrap();
        for (host, expected) in (2..).zip(expected) {
            let state = &world.state;
            let refusal = network_refusal(state, &state.vms[&id(n)], &state.hosts[&id(host)]);
            assert_eq!(refusal.as_deref(), Some(expected));
            place(&mut world, id(n), host);
            assert!(world.state.instance_of(id(n)).is_none());
        }
        place(&mut world, id(n), 1);
        settle(&mut world);
        let (vm, to, overrides) = (id(n), Some(id(2)), Default::default());
        let operation = new_id(&world.state);
        let migrate = VmCommand::Migrate { vm, to, overrides, priority: 0, operation };
        check_refused(admin(&mut world, Command::Vm(migrate)), Reason::HostUnfit, expected[0]);
        begin_migration(&mut world, n, 2);
        assert!(world.state.secondary_of(id(n)).is_none());
    }
    assert_eq!((connections(&world, 2), ips(&world, 2)), (vec![Connection::Vlan(vlan)], vec![]));

    run(&mut world, 3, 3, "");
    check_refused(admin(&mut world, update(3, "office")), Reason::HostUnfit, "has no VLANs");
    admin(&mut world, update(3, "nat")).unwrap();
    assert_eq!(connections(&world, 3), [Connection::HostNat]);
}
