//! The names, published ports and health checks of VM groups. Members are numbered from 1, and take turns on the hosts.

use std::{
    collections::{BTreeMap, BTreeSet},
    io::{self, ErrorKind, Read, Write},
    net::{IpAddr, TcpListener, TcpStream, UdpSocket},
};

use domain::{envelope::Command, network::SHARED, vm_group::VmGroupCommand};
use eventually::LIMIT;
use hickory_proto::op::{Message, ResponseCode};

use crate::{
    cluster::{Cluster, guest},
    commands::{
        addressed, checked, create_firewall, create_group, create_network, private, scale,
        with_prefix,
    },
    machine::{OUTSIDE, client, create_lan, host_address, isolated, plug, sh, within},
    services::query,
    world::{World, id},
};

/// A VM on `lab` that is in no group.
const CLIENT: u128 = 100;

/// Starts two hosts and the client. The members have no guests yet, and have passed no check.
fn start(group: &str, count: u8) -> Cluster {
    create_lan();
    let mut cluster = Cluster::start(1..=2, false);
    cluster.commit(create_network("lab", with_prefix("10.200.0.0/24")));
    cluster.commit(create_group(1, group, "lab app=web publish:8080:80 publish:8080:80/udp"));
    cluster.commit(scale(cluster.state(), 1, count.into(), 1));
    (1..=count).for_each(|vm| cluster.place(vm.into(), (2 - vm % 2).into()));
    cluster.run("default", CLIENT, 1, "lab");
    cluster.apply();
    cluster.boot(CLIENT);
    cluster
}

/// Boots a guest that responds to each byte at port 80 with its number.
fn serve(cluster: &Cluster, vm: u8) {
    cluster.boot(vm.into());
    listen(vm);
}

fn listen(vm: u8) {
    let bind =
        || (TcpListener::bind("0.0.0.0:80").unwrap(), UdpSocket::bind("0.0.0.0:80").unwrap());
    let (listener, socket) = within(&guest(vm.into()), bind);
    std::thread::spawn(move || {
        for mut stream in listener.incoming().flatten() {
            std::thread::spawn(move || {
                while stream.read_exact(&mut [0]).is_ok() && stream.write_all(&[vm]).is_ok() {}
            });
        }
    });
    std::thread::spawn(move || {
        while let Ok((_, sender)) = socket.recv_from(&mut [0]) {
            socket.send_to(&[vm], sender).unwrap();
        }
    });
}

fn set_health(cluster: &mut Cluster, vms: impl IntoIterator<Item = u128>, has_passed: bool) {
    vms.into_iter().for_each(|vm| cluster.commit(checked(cluster.state(), vm, has_passed)));
    cluster.apply();
}

fn connect(from: &str, host: u16) -> io::Result<TcpStream> {
    within(from, || TcpStream::connect_timeout(&(host_address(host), 8_080).into(), LIMIT))
}

/// Returns the number of the guest at the other end.
fn ask(mut stream: &TcpStream) -> io::Result<u8> {
    let mut number = [0];
    stream.set_read_timeout(Some(LIMIT))?;
    stream.write_all(&number)?;
    stream.read_exact(&mut number).map(|()| number[0])
}

fn open_flow() -> UdpSocket {
    let socket = within("outside", || UdpSocket::bind("0.0.0.0:0").unwrap());
    socket.set_read_timeout(Some(LIMIT)).unwrap();
    socket
}

fn ask_by_udp(socket: &UdpSocket) -> u8 {
    let mut number = [0];
    socket.send_to(&number, (host_address(1), 8_080)).unwrap();
    socket.recv(&mut number).map(|_| number[0]).unwrap()
}

/// Checks that each host spreads six connections evenly over these members, wherever they come from.
#[track_caller]
fn check(members: &[u8]) {
    let expected = BTreeMap::from_iter(members.iter().map(|vm| (*vm, 6 / members.len())));
    for (from, host) in
        [("outside", 1), ("outside", 2), ("h2", 2), ("vm100", 1), ("vm100", 2), ("vm1", 1)]
    {
        let mut counts = BTreeMap::new();
        (0..6).for_each(|_| {
            *counts.entry(ask(&connect(from, host).unwrap()).unwrap()).or_default() += 1
        });
        assert_eq!(counts, expected, "from {from} to h{host}");
    }
}

#[test]
fn port_spreads_new_connections_and_keeps_those_of_draining_members() {
    isolated(|| {
        let mut cluster = start("web", 3);
        (1..=3).for_each(|vm| serve(&cluster, vm));
        assert_eq!(connect("outside", 1).unwrap_err().kind(), ErrorKind::ConnectionRefused);
        let early = open_flow();
        early.send_to(&[0], (host_address(1), 8_080)).unwrap();
        set_health(&mut cluster, [2], true);
        check(&[2]);
        assert_eq!(ask_by_udp(&early), 2);
        set_health(&mut cluster, [1, 3], true);
        check(&[1, 2, 3]);

        let streams = [1, 1, 1, 2, 2, 2].map(|host| connect("outside", host).unwrap());
        let flows = [(); 6].map(|()| open_flow());
        let ends =
            || (streams.each_ref().map(|it| ask(it).unwrap()), flows.each_ref().map(ask_by_udp));
        let first = ends();
        assert_eq!(BTreeSet::from(first.1), [1, 2, 3].into());
        // Only the UDP flows of an unhealthy member move.
        set_health(&mut cluster, [3], false);
        check(&[1, 2]);
        let second = ends();
        assert_eq!(second.0, first.0);
        assert!(
            first.1.iter().zip(second.1).all(|(old, new)| (*old == 3) != (*old == new)),
            "{first:?} {second:?}"
        );

        set_health(&mut cluster, [3], true);
        cluster.commit(Command::VmGroup(VmGroupCommand::Protect { vm: id(3), protected: true }));
        cluster.commit(scale(cluster.state(), 1, 1, 4));
        cluster.apply();
        check(&[3]);
        assert_eq!((ends(), ask_by_udp(&open_flow())), (second, 3));
    });
}

#[test]
fn no_connection_is_lost_while_members_change() {
    isolated(|| {
        let mut cluster = start("web", 3);
        (1..=3).for_each(|vm| serve(&cluster, vm));
        set_health(&mut cluster, [1], true);
        let changes = std::thread::spawn(move || {
            for (vm, has_passed) in [(2, true), (3, true), (2, false), (3, false)].repeat(5) {
                set_health(&mut cluster, [vm], has_passed);
            }
        });
        while !changes.is_finished() {
            ask(&connect("outside", 1).unwrap()).unwrap();
        }
        changes.join().unwrap();
    });
}

#[test]
fn name_rotates_over_the_healthy_members_and_fits_one_datagram() {
    isolated(|| {
        let group = "w".repeat(57);
        let mut cluster = start(&group, 40);
        cluster.commit(create_network("other", with_prefix("10.201.0.0/24")));
        cluster.run("default", 101, 1, "other");
        cluster.apply();
        cluster.boot(101);
        let resolve = |vm, gateway: &str, kind: &str| {
            let (socket, mut bytes) =
                (within(&guest(vm), || UdpSocket::bind("0.0.0.0:0").unwrap()), [0; 512]);
            socket.set_read_timeout(Some(LIMIT)).unwrap();
            socket
                .send_to(&query(&format!("{group}.default.internal {kind}")), (gateway, 53))
                .unwrap();
            let length = socket.recv(&mut bytes).unwrap();
            Message::from_vec(&bytes[..length]).unwrap()
        };
        assert_eq!(
            resolve(CLIENT, "10.200.0.1", "A").metadata.response_code,
            ResponseCode::NXDomain
        );
        set_health(&mut cluster, 1..=40, true);
        assert_eq!(resolve(101, "10.201.0.1", "A").metadata.response_code, ResponseCode::NXDomain);
        for (kind, count) in [("A", 8), ("AAAA", 8), ("ANY", 16), ("MX", 0)] {
            let answers = resolve(CLIENT, "10.200.0.1", kind).answers;
            assert!(answers.len() == count && answers.iter().all(|it| it.ttl == 5), "{answers:?}");
        }
        set_health(&mut cluster, 5..=40, false);
        let firsts =
            (0..150).map(|_| resolve(CLIENT, "10.200.0.1", "A").answers[0].data.ip_addr().unwrap());
        let healthy = (1..=4).map(|vm| IpAddr::V4(cluster.nics(vm)[0].2.ipv4));
        assert_eq!(BTreeSet::from_iter(firsts), healthy.collect());
    });
}

#[test]
fn health_check_passes_firewalls_and_reaches_only_its_own_nic() {
    isolated(|| {
        let mut cluster = start("web", 2);
        let address = cluster.nics(1)[0].2.ipv4;
        cluster.commit(create_firewall("ssh", "22"));
        cluster.commit(create_network("p", private("10.200.0.0/24")));
        cluster.run("default", 3, 1, &format!("p ip:{address}"));
        cluster.run("default", 4, 1, "lab");
        cluster.apply();
        (1..=3).for_each(|vm| serve(&cluster, vm));
        assert!(
            cluster.plan(1).namespaces[&SHARED].nics.values().all(|nic| nic.firewall.is_some())
        );
        for (vm, nic_of, port, expected) in [
            (1, 1, 80, Some(Ok(1))),
            (1, 1, 81, Some(Err(ErrorKind::ConnectionRefused))),
            (3, 3, 80, Some(Ok(3))),
            // The NIC is another VM's, is on another host, or has no guest.
            (1, 3, 80, None),
            (2, 2, 80, None),
            (4, 4, 80, None),
        ] {
            let stream = client(1).connect(id(vm), cluster.nics(nic_of)[0].1, port).ok();
            let found = stream.map(|it| {
                it.set_nonblocking(false).and_then(|()| ask(&it)).map_err(|it| it.kind())
            });
            assert_eq!(found, expected, "vm{vm}, port {port}");
        }
    });
}

/// Starts a group whose member 1 is on host 1. Members 2 and 3 are rented, at 203.0.113.n. The hosts have a route there,
/// and each machine would respond directly to the client outside.
fn start_with_rented() -> Cluster {
    create_lan();
    let mut world = World::new();
    world.make_zone(3);
    let mut cluster = Cluster::start_in(world, 1..=2, false);
    cluster.commit(create_group(
        1,
        "web",
        "nat rent:any app=web publish:8080:80 publish:8080:80/udp",
    ));
    cluster.commit(scale(cluster.state(), 1, 3, 1));
    cluster.place(1, 1);
    cluster.run("default", CLIENT, 1, "nat");
    for vm in [2, 3] {
        let (machine, address, router) =
            (guest(vm.into()), format!("203.0.113.{vm}"), format!("10.77.0.10{vm}"));
        plug(&machine, &router);
        sh(&machine, &format!("ip address add {address}/32 dev lan"));
        sh(&machine, &format!("ip route replace 10.77.0.0/24 dev lan src {address}"));
        for host in ["h1", "h2"] {
            sh(host, &format!("ip route add {address} via {router}"));
        }
        listen(vm);
        cluster.place(vm.into(), 3);
        cluster.commit(addressed(cluster.state(), vm.into(), &address));
    }
    cluster.apply();
    cluster.boot(CLIENT);
    serve(&cluster, 1);
    cluster
}

/// Connects the client to each address of the group's name, and returns the members that respond.
fn ask_by_name(cluster: &Cluster) -> BTreeSet<u8> {
    let gateway = cluster.nics(CLIENT)[0].2.gateway;
    within(&guest(CLIENT), || {
        let (socket, mut bytes) = (UdpSocket::bind("0.0.0.0:0").unwrap(), [0; 512]);
        socket.set_read_timeout(Some(LIMIT)).unwrap();
        socket.send_to(&query("web.default.internal A"), (gateway, 53)).unwrap();
        let length = socket.recv(&mut bytes).unwrap();
        let answers = Message::from_vec(&bytes[..length]).unwrap().answers;
        let addresses = answers.iter().map(|it| (it.data.ip_addr().unwrap(), 80).into());
        addresses.map(|it| ask(&TcpStream::connect_timeout(&it, LIMIT).unwrap()).unwrap()).collect()
    })
}

#[test]
fn name_and_port_reach_healthy_rented_members_and_drain_them() {
    isolated(|| {
        let mut cluster = start_with_rented();
        for serving in [&[2][..], &[1, 2], &[1, 2, 3]] {
            set_health(&mut cluster, serving.iter().map(|vm| (*vm).into()), true);
            check(serving);
            assert!(ask_by_name(&cluster).iter().eq(serving));
        }
        let streams = [1, 1, 1, 2, 2, 2].map(|host| connect("outside", host).unwrap());
        let flows = [(); 3].map(|()| open_flow());
        let ends =
            || (streams.each_ref().map(|it| ask(it).unwrap()), flows.each_ref().map(ask_by_udp));
        let first = ends();
        assert_eq!([BTreeSet::from(first.0), first.1.into()], [[1, 2, 3]; 2].map(BTreeSet::from));
        // The rented members cost most, so they drain first.
        cluster.commit(scale(cluster.state(), 1, 1, 4));
        cluster.apply();
        check(&[1]);
        assert_eq!((ends(), ask_by_name(&cluster)), (first, [1].into()));
    });
}

#[test]
fn host_applies_the_firewall_of_a_rented_member_and_forwards_to_no_local_machine() {
    isolated(|| {
        let mut cluster = start_with_rented();
        plug("stranger", "10.77.0.201");
        cluster.commit(create_firewall("office", &format!("to:app=web prefix:{OUTSIDE} 80")));
        set_health(&mut cluster, [2], true);
        assert_eq!(ask(&connect("outside", 1).unwrap()).unwrap(), 2);
        let (port, wait) = ((host_address(1), 8_080).into(), std::time::Duration::from_secs(1));
        let dropped = within("stranger", || TcpStream::connect_timeout(&port, wait));
        assert_eq!(dropped.unwrap_err().kind(), ErrorKind::TimedOut);
        // A machine of the hosts' own network, and a guest. Both listen on the port.
        for address in ["10.77.0.103".to_owned(), cluster.nics(1)[0].2.ipv4.to_string()] {
            cluster.commit(addressed(cluster.state(), 2, &address));
            cluster.apply();
            assert_eq!(connect("outside", 1).unwrap_err().kind(), ErrorKind::ConnectionRefused);
        }
    });
}
