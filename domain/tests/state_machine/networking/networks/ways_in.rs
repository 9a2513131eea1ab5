//! Published ports and external addresses.

use novacron_domain::network::{AddressCommand, AddressPoolCommand, Protocol};

use super::{addresses::undelete, *};

fn ip(last: u8) -> Ipv4Addr {
    Ipv4Addr::new(192, 0, 2, last)
}

pub(super) fn set_pool(pool: &str, first: u8, last: u8, quotas: &[(&str, u32)]) -> Command {
    let quotas = quotas.iter().map(|(project, quota)| (name(project), *quota)).collect();
    let (name, first, last) = (name(pool), ip(first), ip(last));
    Command::AddressPool(AddressPoolCommand::Set { name, first, last, quotas })
}

pub(super) fn create_address(address: &str, vm: Option<u128>) -> Command {
    let (address, pool) = (key(address), name("office"));
    Command::Address(AddressCommand::Create { address, pool, ip: None, vm: vm.map(id) })
}

pub(super) fn move_address(address: &str, vm: u128) -> Command {
    Command::Address(AddressCommand::Update { address: key(address), vm: Some(id(vm)), etag: None })
}

#[test]
fn published_port_belongs_to_one_vm_and_never_to_a_host() {
    let mut world = cluster();
    admin(&mut world, create_network("p", private("10.200.0.0/24"))).unwrap();
    run(&mut world, 1, 1, "p lab publish:8443:443 publish:53/udp");
    for (text, expected) in [
        ("lab publish:8443", "uses port 8443"),
        ("lab publish:22", "uses port 22"),
        ("lab publish:7790/udp", "uses port 7790/udp"),
        ("lab publish:80 publish:80:81", "port 80 twice"),
        ("p publish:80", "is not private"),
        ("bridge:br0 lab publish:80", "need a first NIC"),
    ] {
        check_refused(admin(&mut world, create(2, text)), Reason::Invalid, expected);
    }
    admin(&mut world, create(2, "lab publish:53")).unwrap();
    let published = |world: &World, host| -> Vec<_> {
        plan_of(world, host).published.iter().map(|it| (it.port, it.to, it.to_port)).collect()
    };
    let (first, second) = (ips(&world, 1)[1], ips(&world, 2)[0]);
    assert_eq!(published(&world, 3), [(53, second, 53), (8_443, first, 443), (53, first, 53)]);

    let ports = [(Protocol::Tcp, 8_443)].into();
    report_link(&mut world, 3, LinkReport { ports, ..link(3) }).unwrap();
    assert_eq!((published(&world, 2).len(), published(&world, 3).len()), (3, 2));
    admin(&mut world, update(1, "p lab publish:8443:444")).unwrap();
}

#[test]
fn project_gets_addresses_of_offered_pools_up_to_its_quota() {
    let mut world = cluster();
    add_shop(&mut world);
    admin(&mut world, set_pool("office", 3, 5, &[])).unwrap();
    check_refused(
        as_shop(&mut world, create_address("shop/a", None)),
        Reason::Invalid,
        "not offered",
    );
    admin(&mut world, set_pool("office", 3, 5, &[("shop", 1)])).unwrap();
    as_shop(&mut world, create_address("shop/a", None)).unwrap();
    assert_eq!(world.state.addresses[&key("shop/a")].ip, ip(4), "host 3 has the first one");
    check_refused(
        as_shop(&mut world, create_address("shop/b", None)),
        Reason::QuotaExceeded,
        "may have 1",
    );
    admin(&mut world, create_address("a", None)).unwrap();
    let delete_pool = Command::AddressPool(AddressPoolCommand::Delete { name: name("office") });
    for (command, reason, expected) in [
        (create_address("b", None), Reason::LimitReached, "no free address"),
        (set_pool("other", 5, 9, &[]), Reason::Invalid, "overlaps address pool office"),
        (set_pool("other", 9, 8, &[]), Reason::Invalid, "the lower one first"),
        (set_pool("office", 5, 9, &[]), Reason::NetworkInUse, "has 192.0.2.4"),
        (delete_pool, Reason::NetworkInUse, "delete it first"),
    ] {
        check_refused(admin(&mut world, command), reason, expected);
    }
    let delete = AddressCommand::Delete { address: key("shop/a"), etag: None };
    as_shop(&mut world, Command::Address(delete)).unwrap();
    admin(&mut world, Command::Project(ProjectCommand::Delete { name: name("shop") })).unwrap();
    assert!(world.state.address_pools[&name("office")].quotas.is_empty());
}

#[test]
fn external_address_is_announced_by_one_host_and_outlives_its_vm() {
    let mut world = cluster();
    add_shop(&mut world);
    admin(&mut world, set_pool("office", 200, 209, &[])).unwrap();
    run(&mut world, 1, 1, "lab");
    run(&mut world, 2, 3, "lab");
    run_in(&mut world, "shop", 3, 3, "nat");
    admin(&mut world, create_address("www", Some(1))).unwrap();
    check_refused(
        admin(&mut world, create_address("b", Some(1))),
        Reason::Invalid,
        "has address www",
    );
    check_refused(admin(&mut world, move_address("www", 3)), Reason::NotFound, "there is no VM");
    check_refused(admin(&mut world, update(1, "bridge:br0")), Reason::Invalid, "need a first NIC");
    let announced = |world: &World| {
        [1, 2, 3].map(|host| plan_of(world, host).external.get(&ip(200)).map(|it| it.announced))
    };
    assert_eq!(announced(&world), [Some(true), None, None]);
    begin_migration(&mut world, 1, 2);
    assert_eq!(announced(&world), [Some(true), Some(false), None]);
    settle(&mut world);
    assert_eq!(announced(&world), [None, Some(true), None]);
    admin(&mut world, move_address("www", 2)).unwrap();
    assert_eq!(announced(&world), [None, None, Some(true)]);
    delete(&mut world, 2);
    assert_eq!(world.state.addresses[&key("www")].vm, None);
    undelete(&mut world, 2).unwrap();
    assert_eq!(announced(&world), [None, None, Some(true)]);

    // An address that has led to another VM since is not taken back, even if it is free again.
    delete(&mut world, 2);
    admin(&mut world, move_address("www", 1)).unwrap();
    delete(&mut world, 1);
    undelete(&mut world, 2).unwrap();
    assert_eq!(announced(&world), [None; 3]);
}
