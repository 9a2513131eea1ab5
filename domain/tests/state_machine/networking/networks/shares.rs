//! One project cannot use up what all projects share: the hosts' ports, a host's plan, and the state machine's time.

use novacron_domain::{limit, network::Ports, project::Offers};

use super::*;

fn with_shop() -> World {
    let mut world = cluster();
    add_shop(&mut world);
    admin(&mut world, create_network("shop/lab", with_prefix("10.201.0.0/16"))).unwrap();
    world
}

fn publishing(ports: std::ops::Range<usize>) -> String {
    ports.fold("lab".to_owned(), |text, port| format!("{text} publish:{port}"))
}

#[test]
fn project_publishes_only_its_share_of_the_ports() {
    let (mut world, share) = (with_shop(), limit::PUBLISHED_PORTS_MAX / 10);
    for (n, first) in (1..).zip((10_000..10_000 + share).step_by(50)) {
        let text = publishing(first..first + 50);
        let command = match n % 2 {
            0 => create_in("shop", n, vm_spec(&text)),
            _ => create_group(n, &format!("shop/g{n}"), &text),
        };
        as_shop(&mut world, command).unwrap();
    }
    let one_more = || {
        [
            create_in("shop", 99, vm_spec("lab publish:443")),
            create_group(99, "shop/web", "lab publish:80"),
        ]
    };
    for command in one_more() {
        check_refused(
            as_shop(&mut world, command),
            Reason::QuotaExceeded,
            "more published ports than 1000",
        );
    }
    // It may still replace a port, and an admin of the cluster may exceed the share.
    as_shop(&mut world, update(2, &publishing(10_050..10_099))).unwrap();
    as_shop(&mut world, update(2, &publishing(10_050..10_100))).unwrap();
    one_more().into_iter().for_each(|command| admin(&mut world, command).unwrap());
}

#[test]
fn project_publishes_only_the_offered_ports() {
    for (offered, port, is_accepted) in [
        (None, "443", true),
        (Some(""), "443", false),
        (Some("80 8000-8999"), "8443:443", true),
        (Some("80 8000-8999"), "443:8443", false),
        (Some("53"), "53/udp", false),
    ] {
        let mut world = with_shop();
        let ports = offered
            .map(|it: &str| it.split_whitespace().map(|it| it.parse::<Ports>().unwrap()).collect());
        let mut offer = crate::money::cost_steps::allow_cloud("shop");
        if let Command::Project(ProjectCommand::Update { offers, .. }) = &mut offer {
            *offers = Some(Offers { ports, ..Offers::default() }.into());
        }
        admin(&mut world, offer).unwrap();
        let text = format!("lab publish:{port}");
        for command in [create_in("shop", 1, vm_spec(&text)), create_group(1, "shop/web", &text)] {
            let reply = as_shop(&mut world.clone(), command);
            assert_eq!(reply.is_ok(), is_accepted, "{offered:?}, {port}: {reply:?}");
        }
    }
}

#[test]
fn large_firewalls_stand_once_in_a_plan() {
    let mut world = cluster();
    for firewall in 0..20 {
        let ports =
            (1..=64).fold("from:".to_owned(), |text, n| format!("{text} {}", firewall * 100 + n));
        admin(&mut world, create_firewall(&format!("f{firewall}"), &ports)).unwrap();
    }
    admin(&mut world, create_firewall("ssh", "22")).unwrap();
    (1..=5).for_each(|n| run(&mut world, n, 1, "lab"));
    let namespace = plan_of(&world, 1).namespaces.into_values().next().unwrap();
    assert_eq!(namespace.firewalls.values().map(|it| it.len()).collect::<Vec<_>>(), [64; 20]);
    let nics = namespace
        .nics
        .values()
        .map(|it| (it.firewall.as_ref().unwrap().len(), it.shared_firewalls.len()));
    assert_eq!(nics.collect::<Vec<_>>(), [(1, 20); 5]);
}

#[test]
fn index_finds_the_firewalls_that_a_scan_finds() {
    let mut world = cluster();
    let selectors = ["", "a=1", "a=2", "b=1", "a=1,b=1", "a=1,c=1", "a=1,b=1,c=1", "b=1,c=2"];
    for (n, selector) in (1..).zip(selectors) {
        admin(&mut world, create_firewall(&format!("f{n}"), &format!("to:{selector} 22"))).unwrap();
        admin(&mut world, create(n, &format!("lab {}", selector.replace(',', " ")))).unwrap();
    }
    admin(
        &mut world,
        Command::Firewall(FirewallCommand::Delete { firewall: key("f4"), etag: None }),
    )
    .unwrap();
    for vm in world.state.vms.values() {
        let scanned = world.state.firewalls_in(&vm.project).filter(|it| it.selects(vm));
        assert!(world.state.firewalls_of(vm).eq(scanned), "{:?}", vm.spec.labels);
    }
}

#[test]
fn new_addresses_skip_the_prefixes_of_other_vms() {
    let mut world = cluster();
    let allowed =
        "allow:10.200.0.128/25 allow:10.200.0.64/26 allow:10.200.0.64/28 allow:10.200.0.16/28";
    admin(&mut world, create(1, &format!("lab ip:10.200.0.2 {allowed}"))).unwrap();
    (2..40).for_each(|n| admin(&mut world, create(n, "lab")).unwrap());
    for address in (2..40).flat_map(|n| ips(&world, n)) {
        assert!(matches!(address.octets(), [10, 200, 0, 3..16 | 32..64]), "{address}");
    }
}
