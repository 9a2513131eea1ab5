//! The sentences of `why`. `property.rs` compares its answers with packets.

use novacron_domain::network::{Question, Source, why};

use super::*;

/// Asks `FROM TO PORT`, where `FROM` is a VM's number or an address.
#[track_caller]
fn check(world: &World, question: &str, expected: &str) {
    let [from, to, port] = question.split(' ').collect::<Vec<_>>()[..] else { unreachable!() };
    let from =
        from.parse().map_or_else(|_| Source::Outside(prefix(from).first()), |n| Source::Vm(id(n)));
    let (to, port) = (id(to.parse().unwrap()), port.parse().unwrap());
    let question = Question { from, to, port, ipv6: false, names_hosts: true };
    let explanation = why(&world.state, &question).unwrap();
    assert_eq!(format!("{:?}: {}", explanation.answer, explanation.sentence), expected);
    let hidden = why(&world.state, &Question { names_hosts: false, ..question }).unwrap();
    assert!(hidden.checks.iter().all(|check| !check.reason.contains("host h")), "{hidden:?}");
}

#[test]
fn sentence_names_the_network_or_firewall_that_decides() {
    let mut world = cluster();
    add_shop(&mut world);
    run(&mut world, 1, 1, "lab app=db");
    run(&mut world, 2, 2, "lab app=web publish:8443:443");
    run(&mut world, 3, 2, "lab app=front");
    run(&mut world, 4, 2, "lab bridge:br0");
    admin(&mut world, create_network("shop/nat", with_prefix("10.201.0.0/24"))).unwrap();
    run_in(&mut world, "shop", 5, 3, "nat ip:10.201.0.5 app=web bridge:br0");
    admin(&mut world, create_firewall("postgres", "to:app=db from:app=web 5432")).unwrap();
    for (question, expected) in [
        ("1 2 80", "Yes: vm1 and vm2 are on network lab"),
        ("2 1 5432", "Yes: firewall postgres lets vm2 in on port 5432"),
        ("3 1 5432", "No: firewall postgres lets in VMs with app=web; vm3 has app=front"),
        ("4 1 5432", "No: firewall postgres lets in VMs with app=web; vm4 has no label app"),
        ("2 1 5432/udp", "No: firewall postgres protects vm1, and no firewall opens port 5432/udp"),
        ("2 1 icmp", "No: firewall postgres protects vm1, and no firewall opens ICMP"),
        ("5 2 80", "No: vm5 and vm2 have no network in common, and their networks are not joined"),
        (
            "5 4 80",
            "Unknown: vm5 and vm4 have NICs on bridges or on their hosts' NAT, which the cluster does not route",
        ),
        ("203.0.113.9 2 8443", "Yes: port 8443 of the hosts leads to port 443 of vm2"),
        ("203.0.113.9 2 443", "No: vm2 has no external address, and does not publish 443"),
    ] {
        check(&world, question, expected);
    }
    admin(&mut world, join("lab", "shop/nat")).unwrap();
    admin(&mut world, create_firewall("https", "to:app=web prefix:198.51.100.0/24 443")).unwrap();
    for (question, expected) in [
        ("5 3 80", "Yes: network nat of vm5 is joined to network lab of vm3"),
        (
            "5 1 5432",
            "No: firewall postgres lets in VMs with app=web; vm5 is in project shop, and has 10.201.0.5",
        ),
        ("198.51.100.9 2 8443", "Yes: firewall https lets 198.51.100.9 in on port 443"),
        (
            "203.0.113.9 2 8443",
            "No: firewall https lets in 198.51.100.0/24; the client has 203.0.113.9",
        ),
    ] {
        check(&world, question, expected);
    }
}

#[test]
fn sentence_names_the_guest_or_host_that_is_in_the_way() {
    let mut world = cluster();
    (1..=3).for_each(|n| run(&mut world, n, n, "lab"));
    stop(&mut world, 3);
    check(&world, "1 3 80", "No: vm3 is not running");
    report_link(&mut world, 1, LinkReport { endpoint: None, ..link(1) }).unwrap();
    check(&world, "2 1 80", "Yes: vm2 and vm1 are on network lab");
    report_link(&mut world, 2, LinkReport { endpoint: None, ..link(2) }).unwrap();
    check(
        &world,
        "1 2 80",
        "No: host h1 and host h2 are both behind NAT, so neither can open a tunnel",
    );
    report_link(&mut world, 2, link(2)).unwrap();
    world.tick(600_000);
    check(&world, "1 2 80", "Unknown: host h1 is unreachable");
}
