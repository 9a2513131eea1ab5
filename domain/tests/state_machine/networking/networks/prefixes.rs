//! Networks and their prefixes.

use std::{collections::BTreeSet, fmt::Write as _};

use novacron_domain::{
    codec::{decode, encode},
    event::Change,
    network::{Ports, Publish, Vlan},
    state::Record,
};

use super::*;
use crate::{encoding::hex, sample};

fn first_prefix(world: &World, network: &str) -> Prefix {
    world.state.networks[&key(network)].prefixes[0]
}

#[test]
fn texts_are_parsed_and_printed() {
    fn check<T: std::str::FromStr + ToString>(good: &[&str], bad: &[&str]) {
        for text in good {
            assert_eq!(text.parse::<T>().ok().map(|it| it.to_string()).as_deref(), Some(*text));
        }
        assert_eq!(bad.iter().find(|text| text.parse::<T>().is_ok()), None);
    }
    check::<Prefix>(
        &["10.0.0.0/8", "10.0.0.1", "fd00::/64", "::/0"],
        &["10.0.0.1/8", "10.0.0.0/33", ""],
    );
    check::<Ports>(
        &["443", "53/udp", "8000-8100", "icmp"],
        &["0", "9-8", "65536", "1/icmp", "1/sctp"],
    );
    check::<Publish>(&["443", "53/udp", "8443:443", "5353:53/udp"], &["0", "1:0", "1/icmp", "1-2"]);
}

#[test]
fn drawn_prefixes_differ_between_clusters() {
    let drawn = (1..=8).map(|n| {
        let mut world = World::new();
        world.state.cluster.as_mut().unwrap().id = id(n);
        admin(&mut world, create_network("a", NetworkSpec::default())).unwrap();
        let (ipv4, ipv6) =
            (first_prefix(&world, "a"), world.state.networks[&key("a")].ipv6.unwrap());
        assert!(prefix("10.192.0.0/10").contains(ipv4) && ipv4.length() == 24, "{ipv4}");
        assert!(prefix("fd00::/8").contains(ipv6) && ipv6.length() == 64, "{ipv6}");
        (ipv4, Prefix::around(ipv6.first(), 40))
    });
    let (ipv4, ipv6): (BTreeSet<_>, BTreeSet<_>) = drawn.unzip();
    assert_eq!((ipv4.len(), ipv6.len()), (8, 8));
}

#[test]
fn drawn_prefixes_avoid_what_hosts_use() {
    // The prefixes that a host reports, and the range of the drawn ones.
    let cases: [(&[&str], &str); 4] = [
        (&["10.192.0.0/11", "10.224.0.0/12", "10.224.3.0/24"], "10.240.0.0/12"),
        (&["10.0.0.0/8"], "172.16.0.0/12"),
        (&["10.0.0.0/8", "172.16.0.0/12"], "100.64.0.0/10"),
        (&["0.0.0.0/1", "128.0.0.0/1", "::/1", "8000::/1"], "10.192.0.0/10"),
    ];
    for (used, expected) in cases {
        let mut world = World::new();
        let prefixes = used.iter().map(|text| prefix(text)).collect();
        report_link(&mut world, 2, LinkReport { prefixes, ..link(2) }).unwrap();
        for network in ["a", "b", "c", "d", "e"] {
            admin(&mut world, create_network(network, NetworkSpec::default())).unwrap();
            assert!(prefix(expected).contains(first_prefix(&world, network)), "{used:?}");
        }
    }
}

#[test]
fn named_prefix_must_be_free_unless_the_network_is_private() {
    let mut world = cluster();
    add_shop(&mut world);
    let routed =
        |text| NetworkSpec { routed: [prefix(text)].into(), ..with_prefix("10.201.0.0/24") };
    let vlan =
        |id, spec| NetworkSpec { vlan: Some(Vlan { bridge: name("br0").into(), id }), ..spec };
    for (network, spec, expected) in [
        ("shop/a", with_prefix("10.200.0.0/24"), "overlaps another network"),
        ("a", with_prefix("10.200.0.0/16"), "overlaps another network"),
        ("a", with_prefix("10.200.0.128/25"), "overlaps another network"),
        ("a", with_prefix("192.0.2.128/25"), "addresses that a host uses"),
        ("a", with_prefix("10.192.1.0/24"), "which the tunnels"),
        ("a", private("169.254.0.0/24"), "special meaning"),
        ("a", with_prefix("10.208.0.0/15"), "/16 to /29"),
        ("a", with_prefix("fd00::/24"), "/16 to /29"),
        ("a", routed("10.201.0.0/25"), "another prefix of this network"),
        (
            "a",
            NetworkSpec { ipv6: Some(prefix("fd00::/64")), ..Default::default() },
            "only for a private",
        ),
        ("a", vlan(4_095, NetworkSpec::default()), "1 to 4094"),
        ("a", vlan(20, with_prefix("10.201.0.0/24")), "leave out the prefixes"),
        ("nat", private("10.201.0.0/24"), "is reserved"),
        ("none", NetworkSpec::default(), "without a NIC"),
    ] {
        check_refused(admin(&mut world, create_network(network, spec)), Reason::Invalid, expected);
    }
    for network in ["a", "shop/a"] {
        admin(&mut world, create_network(network, private("10.200.0.0/24"))).unwrap();
    }
    admin(&mut world, create_network("b", with_prefix("198.51.100.0/24"))).unwrap();
}

#[test]
fn project_cannot_take_addresses_from_others() {
    let mut world = cluster();
    add_shop(&mut world);
    let outside = as_shop(&mut world, create_network("shop/a", with_prefix("172.16.5.0/24")));
    check_refused(outside, Reason::Invalid, "is outside 10.192.0.0/10");
    as_shop(&mut world, create_network("shop/p", private("198.51.100.0/24"))).unwrap();
    let large = |n| create_network(&format!("shop/n{n}"), with_prefix(&format!("10.21{n}.0.0/16")));
    (0..4).for_each(|n| as_shop(&mut world, large(n)).unwrap());
    check_refused(as_shop(&mut world, large(4)), Reason::Invalid, "more than 262144 addresses");
    let vlan = Some(Vlan { bridge: name("br0").into(), id: 20 });
    for command in [
        create_network("shop/v", NetworkSpec { vlan, ..NetworkSpec::default() }),
        join("shop/n0", "lab"),
        join("shop/n0", "missing/lab"),
    ] {
        check_refused(
            as_shop(&mut world, command),
            Reason::PermissionDenied,
            "a role in the cluster",
        );
    }
    let foreign = as_shop(&mut world, create_in("shop", 1, vm_spec("lab")));
    check_refused(foreign, Reason::Invalid, "there is no network lab");
}

#[test]
fn joining_is_mutual_and_ends_with_either_network() {
    let mut world = cluster();
    add_shop(&mut world);
    admin(&mut world, create_network("p", private("10.200.0.0/24"))).unwrap();
    check_refused(admin(&mut world, join("lab", "p")), Reason::Invalid, "p is private");
    check_refused(admin(&mut world, join("lab", "lab")), Reason::Invalid, "named twice");
    let leave =
        Command::Network(NetworkCommand::Leave { network: key("shop/a"), other: key("lab") });
    admin(&mut world, create_network("shop/a", NetworkSpec::default())).unwrap();
    for end in [leave, delete_network("shop/a")] {
        admin(&mut world, join("shop/a", "lab")).unwrap();
        assert_eq!(world.state.networks[&key("lab")].joined, [key("shop/a")].into());
        as_shop(&mut world, end).unwrap();
        assert!(world.state.networks[&key("lab")].joined.is_empty());
    }
}

#[test]
fn network_and_routed_prefix_stay_while_a_vm_uses_them() {
    let mut world = cluster();
    let route = |texts: &[&str]| {
        let routed = texts.iter().map(|text| prefix(text)).collect();
        Command::Network(NetworkCommand::Update { network: key("lab"), routed, etag: None })
    };
    admin(&mut world, route(&["10.244.0.0/16"])).unwrap();
    run(&mut world, 1, 1, "lab allow:10.244.1.0/24");
    admin(&mut world, route(&["10.244.0.0/16", "fd00:9::/48"])).unwrap();
    check_refused(admin(&mut world, route(&[])), Reason::NetworkInUse, "VM vm1 is allowed");
    check_refused(
        admin(&mut world, delete_network("lab")),
        Reason::NetworkInUse,
        "VM vm1 has a NIC",
    );
    delete(&mut world, 1);
    admin(&mut world, delete_network("lab")).unwrap();
    admin(&mut world, create_network("other", with_prefix("10.244.0.0/24"))).unwrap();
}

#[test]
fn hosts_keep_their_numbers_and_need_keys_of_their_own() {
    let mut world = cluster();
    check_refused(report_link(&mut world, 2, link(1)), Reason::Invalid, "that of another host");
    let host = world.state.hosts[&id(1)].clone();
    assert_eq!(world.state.link_report(&host, link(1)), None);
    report_link(&mut world, 1, link(7)).unwrap();
    world.tick(600_000);
    admin(&mut world, Command::Host(HostCommand::Remove { host: id(2) })).unwrap();
    connect_host(&mut world, 4);
    let numbers: Vec<_> = world.state.host_links.values().map(|link| link.number).collect();
    assert_eq!(numbers, [1, 3, 4]);
}

#[test]
fn removed_host_leaves_no_link_and_frees_its_key_ports_and_prefixes() {
    let mut world = cluster();
    let (ports, prefixes) = (
        [(novacron_domain::network::Protocol::Tcp, 8_443)].into(),
        [prefix("10.201.0.0/24")].into(),
    );
    report_link(&mut world, 2, LinkReport { ports, prefixes, ..link(2) }).unwrap();
    let commands =
        [create(1, "lab publish:8443"), create_network("new", with_prefix("10.201.0.0/24"))];
    world.tick(600_000);
    for command in commands.clone() {
        check_refused(admin(&mut world, command), Reason::Invalid, "a host");
    }
    admin(&mut world, Command::Host(HostCommand::Remove { host: id(2) })).unwrap();
    assert_eq!(plan(&world.state, id(2)), None);
    let plan = plan_of(&world, 1);
    assert!(plan.peers.keys().eq(&[3]) && plan.host_addresses.is_disjoint(&link(2).addresses));
    commands.into_iter().for_each(|command| admin(&mut world, command).unwrap());
    connect_host(&mut world, 4);
    report_link(&mut world, 4, link(2)).unwrap();
}

#[test]
fn vms_of_a_network_and_of_labels_are_listed_by_name() {
    let mut world = cluster();
    let vlan = Some(novacron_domain::network::Vlan { bridge: "br0".parse().unwrap(), id: 20 });
    admin(&mut world, create_network("office", NetworkSpec { vlan, ..NetworkSpec::default() }))
        .unwrap();
    for (n, text) in [(2, "lab lab a=1 b=1"), (10, "lab office a=1"), (3, "office"), (4, "lab b=1")]
    {
        admin(&mut world, create(n, text)).unwrap();
    }
    admin(&mut world, update(4, "bridge:br0 b=1")).unwrap();
    let state = &world.state;
    for (network, vms) in [("lab", [10, 2]), ("office", [10, 3])] {
        assert!(
            state.vms_on_network(&state.networks[&key(network)]).map(|vm| vm.id).eq(vms.map(id)),
            "{network}"
        );
    }
    for (text, vms) in [("a=1", &[10, 2][..]), ("a=1,b=1", &[2]), ("", &[10, 2, 3, 4])] {
        let found = state.vms_labelled(&name("default"), &labels(text));
        assert!(found.iter().map(|vm| vm.id).eq(vms.iter().copied().map(id)), "{text}");
    }
}

/// The rows also show that prefixes, numbers and addresses are drawn as before.
#[test]
fn golden_rows() {
    let mut world = cluster();
    admin(&mut world, delete_network("lab")).unwrap();
    // The samples with an etag, and those of nodes, are refused.
    for command in sample::networks::commands() {
        let _ = admin(&mut world, command);
    }
    run(&mut world, 1, 1, "nat");
    migrate(&mut world, 1, 2);
    let mut golden = String::new();
    for record in world.state.records() {
        let Record::Row(row) = &record else { continue };
        if matches!(
            row,
            Change::Network(_)
                | Change::HostLink(_)
                | Change::Firewall(_)
                | Change::AddressPool(_)
                | Change::Address(_)
                | Change::Vm(_)
                | Change::Instance(_)
        ) {
            let bytes = encode(&record);
            assert_eq!(encode(&decode::<Record>(&bytes).unwrap()), bytes);
            let _ = writeln!(golden, "{} {}", row.kind(), hex(&bytes));
        }
    }
    insta::assert_snapshot!(golden);
}
