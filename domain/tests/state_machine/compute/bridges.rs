//! Bridges: their names, and the hosts that have them.

use novacron_domain::{
    envelope::Command,
    rejected::Reason,
    vm::{BridgeName, Network, Nic, VmSpec},
};

use crate::{
    compute::{
        descriptions::update,
        disks::{create, place, with_running_spec},
    },
    world::{World, grant, id, spec},
};

fn on_bridges(names: &[&str]) -> VmSpec {
    let nic = |name: &&str| Nic::on(Network::Bridge(name.parse().unwrap()));
    VmSpec { nics: names.iter().map(nic).collect(), ..spec() }
}

fn report_bridges(world: &mut World, host: u128, names: &[&str]) {
    let found = Some(names.iter().map(|name| name.parse().unwrap()).collect());
    let report = world.state.hosts[&id(host)].bridge_report(found).unwrap();
    world.apply_as_node(Command::Host(report)).unwrap();
}

#[test]
fn names_are_those_of_linux_or_of_older_releases() {
    for text in
        ["br0", "br-production-lan", "br_lan", "brDMZ", "vmbr0.100", "brücke", "br_456789012345"]
    {
        assert!(BridgeName::new(text).is_ok(), "{text:?}");
    }
    for text in ["br_4567890123456", "", ".", "..", "a/b", "eth0:1", "a b", "a\0"] {
        assert!(BridgeName::new(text).is_err(), "{text:?}");
    }
}

#[test]
fn vm_is_placed_only_where_its_bridges_may_be() {
    // Host 3 does not report its bridges.
    for (host, is_placed) in [(1, false), (2, true), (3, true)] {
        let mut world = World::new();
        report_bridges(&mut world, 1, &["br0"]);
        report_bridges(&mut world, 2, &["br0", "br_lan"]);
        world.apply_as_node(grant(host)).unwrap();
        create(&mut world, 1, on_bridges(&["br0", "br_lan"]));
        place(&mut world, id(1), host);
        assert_eq!(world.state.instance_of(id(1)).is_some(), is_placed, "host {host}");
    }
}

#[test]
fn update_checks_only_new_bridges() {
    let mut world = with_running_spec(&[(1, 1)], &on_bridges(&["gone"]));
    report_bridges(&mut world, 1, &["br0"]);
    let refused = world.apply_as_admin(update(on_bridges(&["gone", "br9"]), false)).unwrap_err();
    assert_eq!(refused.reason, Reason::HostUnfit);
    assert_eq!(refused.message, "the VM is on host h1, which is without bridge br9");
    world.apply_as_admin(update(on_bridges(&["gone", "br0"]), false)).unwrap();
}

#[test]
fn bridges_are_reported_only_if_changed() {
    let found = || Some(["br0".parse().unwrap()].into());
    let mut world = World::new();
    report_bridges(&mut world, 1, &["br0"]);
    assert_eq!(world.state.hosts[&id(1)].bridge_report(found()), None);
}
