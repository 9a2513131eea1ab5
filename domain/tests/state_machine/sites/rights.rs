//! The rights that a provider's credential must not lend. The projects of provider `muc` are `default` and `blue`.

use novacron_domain::{
    provider::ProviderCommand,
    remote::{Destination, Order, RemoteCommand, Term},
    rental::Allowance,
    standby::{Rules, StandbyCommand, Witness},
    vm::BridgeName,
};

use super::remote::{other_site, receive, site};
use crate::{
    protection::backups::*,
    world::{create_provider, rented_spec},
};

/// A site with VM 1, provider 2 (`muc`), and provider 3 (`ham`) with the same projects.
fn source(protocol: u32) -> World {
    let mut world = site(0, &[(1, 1)]);
    world.state.protocol_version = protocol;
    for (n, provider, hosts) in [(2, "muc", [21, 22]), (3, "ham", [31, 32])] {
        let mut create = create_provider(n, provider, &hosts);
        if let ProviderCommand::Create { kind, account, zones, .. } = &mut create {
            (*kind, *account) = (name("novacron"), provider.to_owned());
            (zones[0].region, zones[1].region) = ("default".to_owned(), "blue".to_owned());
        }
        send(&mut world, Command::Provider(create)).unwrap();
    }
    update_project(&mut world, None, Some(offers(&[])));
    world
}

/// Offers both providers, with these regions if there are any.
fn offers(regions: &[&str]) -> Offers {
    let names = [name("muc"), name("ham")];
    let named = names.iter().filter(|_| !regions.is_empty());
    Offers {
        regions: named
            .map(|it| (it.clone(), regions.iter().map(|it| (*it).to_owned()).collect()))
            .collect(),
        providers: names.map(|it| (it, Allowance::default())).into(),
        ..Offers::default()
    }
}

fn muc(project: &str) -> Destination {
    Destination { provider: id(2), project: name(project), ..other_site() }
}

fn migrate(project: &str) -> Command {
    let (to, target_term, operation) = (muc(project), Term::default(), new_id());
    Command::Remote(RemoteCommand::Migrate { vm: id(1), to, target_term, operation })
}

fn standby(to: Destination, witness: Option<&str>) -> Command {
    let rules = Rules {
        rpo_s: 60,
        rto_s: 60,
        check: None,
        checks: [].into(),
        timeout_s: 10,
        rehearsals: None,
    };
    let witness = witness.map(|it| Witness { provider: id(3), project: name(it), ttl_s: 60 });
    Command::Standby(StandbyCommand::Set(name("default"), to, Box::new(rules), witness))
}

fn unoffered(world: &World) -> Option<String> {
    world.state.unoffered_in_standby(&world.state.standbys[&name("default")])
}

fn is_accepted(world: &World, command: Command) -> bool {
    send_as_member(&mut world.clone(), "default", command).is_ok()
}

#[test]
fn project_reaches_only_the_offered_projects_of_another_cluster() {
    for (protocol, regions, there, expected) in [
        (7, &[][..], "default", true),
        (7, &[], "blue", false),
        (7, &["blue"], "blue", true),
        (7, &["blue"], "default", false),
        (6, &[], "blue", true),
    ] {
        let mut world = source(protocol);
        update_project(&mut world, None, Some(offers(regions)));
        let home = regions.first().unwrap_or(&"default");
        for command in [migrate(there), standby(muc(there), None), standby(muc(home), Some(there))]
        {
            assert_eq!(is_accepted(&world, command.clone()), expected, "{regions:?} {command:?}");
        }
        let mut vm = novacron_domain::vm::Vm::clone(&world.state.vms[&id(1)]);
        vm.spec = rented_spec(1).into();
        let zone = &world.state.hosts[&id(if there == "blue" { 22 } else { 21 })];
        let reason = world.state.rental(&vm, zone).unwrap_err();
        assert_eq!(!reason.contains("not offered"), expected, "{regions:?} {there}: {reason}");
    }
}

#[test]
fn standby_from_before_the_upgrade_continues_and_is_named() {
    let mut world = source(6);
    send_as_member(&mut world, "default", standby(muc("blue"), None)).unwrap();
    world.raise_protocol(7);
    assert_eq!(unoffered(&world).as_deref(), Some("muc/blue"));
    let remapped = Destination {
        networks: vec![(Network::Nat, Network::Named(name("payroll")))],
        ..muc("blue")
    };
    assert!(is_accepted(&world, standby(Destination { keep_s: 99, ..muc("blue") }, None)));
    assert!(!is_accepted(&world, standby(remapped, None)));
    assert!(!is_accepted(&world, migrate("blue")));
    update_project(&mut world, None, Some(offers(&["blue"])));
    assert_eq!(unoffered(&world), None);
}

#[test]
fn plan_names_only_an_offered_witness() {
    for (protocol, witness, expected) in
        [(7, "default", true), (7, "blue", false), (6, "blue", true)]
    {
        let (mut here, mut there) = (source(7), source(protocol));
        send(&mut here, standby(muc("default"), Some(witness))).unwrap();
        let plan = here.state.plan(&here.state.standbys[&name("default")]).unwrap();
        let plan = Command::Standby(StandbyCommand::Receive(name("default"), Box::new(plan)));
        assert_eq!(send(&mut there, plan.clone()).is_ok(), expected, "{protocol} {witness}");
        if protocol == 6 {
            there.raise_protocol(7);
            send(&mut there, plan).unwrap();
            assert_eq!(unoffered(&there).as_deref(), Some("ham/blue"));
        }
    }
}

#[test]
fn admins_credential_gives_an_incoming_vm_only_the_offers_of_its_project() {
    let (bridge, here) = (BridgeName::new("br0").unwrap(), source(7));
    let edits: [fn(&mut VmSpec); 4] = [
        |it| it.nics = vec![Nic::on(Network::Bridge(BridgeName::new("br0").unwrap()))],
        |it| it.pool = Some(name("fast")),
        |it| it.placement.host_labels = [(name("rack").into(), "a".to_owned())].into(),
        |it| it.host = Some(name("h1")),
    ];
    let all = Offers {
        bridges: [bridge].into(),
        pools: [name("fast")].into(),
        host_labels: [name("rack").into()].into(),
        ..Offers::default()
    };
    for (at, edit) in edits.into_iter().enumerate() {
        let mut offer = here.state.offer(&here.state.vms[&id(1)], &other_site(), name("tiny"));
        edit(&mut offer.spec);
        for (protocol, offers, expected) in
            [(7, None, false), (7, Some(all.clone()), at < 3), (6, None, true)]
        {
            let mut there = site(1, &[]);
            there.state.protocol_version = protocol;
            update_project(&mut there, None, offers);
            let order =
                receive(id(1), Term::default().next(), Order::Offer(Box::new(offer.clone())));
            let result = send(&mut there, order);
            assert_eq!(result.is_ok(), expected, "{at} {protocol}: {result:?}");
        }
    }
}

#[test]
fn standby_copy_on_a_bridge_from_before_the_upgrade_is_still_updated() {
    let (mut here, mut there) = (source(7), site(1, &[]));
    let bridge = Network::Bridge(BridgeName::new("br0").unwrap());
    let to = Destination { networks: vec![(Network::Nat, bridge)], ..muc("default") };
    send(&mut here, standby(to.clone(), None)).unwrap();
    let plan = here.state.plan(&here.state.standbys[&name("default")]).unwrap();
    let mut offer = here.state.offer(&here.state.vms[&id(1)], &to, name("tiny"));
    there.state.protocol_version = 6;
    send(&mut there, Command::Standby(StandbyCommand::Receive(name("default"), Box::new(plan))))
        .unwrap();
    let term = Term::default().next();
    send(&mut there, receive(id(1), term, Order::Offer(Box::new(offer.clone())))).unwrap();
    run_hosts(&mut there);
    there.raise_protocol(7);
    offer.spec.description = "changed".to_owned();
    send(&mut there, receive(id(1), term.next(), Order::Offer(Box::new(offer)))).unwrap();
    assert_eq!(there.state.vms[&id(1)].spec.description, "changed");
    assert_eq!(unoffered(&there).as_deref(), Some("bridge br0"));
}
