//! Guests on different hosts reach each other.

use std::{assert_matches, io::Read, os::unix::fs::PermissionsExt};

use domain::network::{Protocol, PublishedPort, SHARED};
use eventually::blocking::until;
use net_protocol::Error;
use socket2::{Domain, Socket, Type};

use crate::{
    lab::Lab,
    machine::{client, create_namespace, guests_of, host_address, isolated, plug, sh, within},
    model::{Guest, RED},
    probe::{Connection, check},
};

const GUESTS: &[(&str, u32, u16)] = &[("web", RED, 1), ("db", RED, 2), ("cache", RED, 1)];
const REACHABLE: &str = "
    yes web db    80
    yes db  web   53/udp
    yes web cache 80
    yes db  cache icmp
    yes web gateway@10.202.0.1 icmp";

const TEXT: &str = "a text between guests";

/// Whether [`TEXT`] can be read on the wire while `send` runs.
fn is_readable(send: impl FnOnce()) -> bool {
    let all = Some(i32::from(3_u16.to_be()).into());
    let wire = within("lan", || Socket::new(Domain::PACKET, Type::RAW.nonblocking(), all).unwrap());
    send();
    let (mut frame, mut frames) = ([0; 2000], Vec::new());
    while let Ok(length) = (&wire).read(&mut frame) {
        frames.extend(&frame[..length]);
    }
    String::from_utf8_lossy(&frames).contains(TEXT)
}

fn await_heartbeats(lab: &Lab) {
    for host in lab.model.hosts.keys() {
        let heard = || client(*host).status().unwrap().heard_ms.len();
        until("all peers are heard", || heard() == lab.model.hosts.len() - 1);
    }
}

#[test]
fn tunnels_carry_large_packets_and_switch_encryption() {
    isolated(|| {
        let mut lab = Lab::start(true, 2, GUESTS);
        await_heartbeats(&lab);
        for encrypted in [true, false, true] {
            lab.model.encrypted = encrypted;
            lab.model
                .hosts
                .keys()
                .for_each(|host| drop(client(*host).apply(&lab.model.plan(*host))));
            for host in [1, 2] {
                // wireguard-go frees the port a moment after its device was deleted.
                until("no problems", || client(host).status().unwrap().problems.is_empty());
            }
            check(&lab, REACHABLE);
            let send = || Connection::open("web", "db@10.202.0.12", 80, 80).exchange(true, TEXT);
            assert_eq!(is_readable(send), !encrypted);
        }
        // Guests that ignore the MTU, on a path with an even lower one.
        lab.model.hosts.values_mut().for_each(|peer| peer.mtu = 1300);
        lab.apply();
        for guest in ["web", "db"] {
            sh(guest, "ip link set eth0 mtu 1370 gso_max_segs 1");
        }
        for to in ["db@10.202.0.12", "db@fd00:202::c"] {
            Connection::open("web", to, 80, 80).exchange(true, &"x".repeat(1 << 20));
        }
        assert!(sh("web", "ip route get 10.202.0.12").contains("mtu 1300"));
        let counters = client(1).status().unwrap().nics;
        let [web, cache] = ["web", "cache"].map(|name| counters[&lab.guest(name).mac()]);
        assert!(web.sent_bytes > 2 << 20 && web.received_bytes > 2 << 20, "{web:?}");
        assert!(cache.sent_packets > 0 && cache.sent_bytes < 1 << 20, "{cache:?}");
    });
}

#[test]
fn nothing_leaves_unencrypted_when_wireguard_ends() {
    isolated(|| {
        let mut lab = Lab::start(true, 2, GUESTS);
        sh("h1", "ip route add default via 10.77.0.200");
        check(&lab, "yes web db 80\nyes web outside@10.77.0.200 80");
        lab.kill(1);
        sh(&guests_of(1, SHARED), "ip link delete $(ip -brief link | grep -o '^nvw[0-9a-f]*')");
        let socket = within("web", || std::net::UdpSocket::bind("0.0.0.0:0").unwrap());
        assert!(!is_readable(|| drop(socket.send_to(TEXT.as_bytes(), "10.202.0.12:9"))));
    });
}

#[test]
fn host_behind_nat_opens_its_tunnel_and_keeps_it_open() {
    isolated(|| {
        let mut lab = Lab::start(true, 1, &GUESTS[..1]);
        plug("router", "10.77.0.99");
        create_namespace("h2");
        sh(
            "router",
            "ip link add inner up type veth peer name lan netns h2
            ip address add 192.168.5.1/24 dev inner
            echo 1 > /proc/sys/net/ipv4/ip_forward
            nft 'add table nat; add chain nat out { type nat hook postrouting priority 100; masquerade random; }'",
        );
        sh(
            "h2",
            "ip link set lan up; ip address add 192.168.5.2/24 dev lan; ip route add default via 192.168.5.1",
        );
        lab.add_host(2);
        lab.model.hosts.get_mut(&2).unwrap().endpoint = None;
        let db = Guest { network: RED, number: 12, host: Some(2), ..Guest::default() };
        let (protocol, to) = (Protocol::Tcp, db.ipv4());
        lab.model.published.insert(PublishedPort { protocol, port: 8080, to, to_port: 80 });
        lab.model.guests.insert("db".to_owned(), db);
        lab.apply();
        lab.boot("db");
        await_heartbeats(&lab);
        check(
            &lab,
            "yes web db 80
            yes db web 80
            10.77.0.200 outside db@10.77.0.1 8080:80
            10.77.0.99 db outside@10.77.0.200 80",
        );
        let mut connection = Connection::open("web", "db@10.202.0.12", 80, 80);
        for target in [1, 2] {
            lab.migrate("db", target);
            connection.exchange(true, "after a migration");
        }

        // A host that does not know of the NAT reports an address that its peers cannot reach.
        lab.model.hosts.get_mut(&2).unwrap().endpoint = "192.168.5.2:4790".parse().ok();
        lab.apply();
        // After a reboot of the router, the tunnel has another port.
        sh("router", "conntrack --flush 2>&1");
        connection.exchange(true, "after the router has lost its mappings");
    });
}

#[test]
fn link_has_the_hosts_own_facts_and_clear_removes_the_rest() {
    isolated(|| {
        let mut lab = Lab::start(true, 2, &GUESTS[..1]);
        sh("h1", "ip link set lan mtu 1480; ip route add 172.20.0.0/16 via 10.77.0.200");
        let bind = |address| within("h1", || std::net::TcpListener::bind(address).unwrap());
        let _listeners = ["0.0.0.0:22", "[::]:443", "127.0.0.1:25"].map(bind);
        let link = client(1).link(host_address(1).into()).unwrap();
        assert_eq!((link.key, link.mtu), (lab.model.hosts[&1].key, 1480));
        assert_eq!(format!("{:?}", link.addresses), "{10.77.0.1}");
        assert_eq!(format!("{:?}", link.prefixes), "{10.77.0.0/24, 172.20.0.0/16}");
        let ports = [(Protocol::Tcp, 22), (Protocol::Tcp, 443), (Protocol::Udp, 4790)];
        assert_eq!(link.ports, ports.into());
        let mode = |path| std::fs::metadata(path).unwrap().permissions().mode() & 0o777;
        assert_eq!(["/run/h1/state/wireguard.key", "/run/h1/net.sock"].map(mode), [0o600; 2]);

        assert_matches!(client(1).clear(), Err(Error::Failed(_)));
        sh("web", "ip link delete eth0");
        assert!(sh(&guests_of(1, SHARED), "ip link").contains("nvw"));
        client(1).clear().unwrap();
        let left = sh(
            "h1",
            "ip link; ip route; nft list ruleset; ls /run/h1/net.d; grep h1/net.d /proc/mounts || :",
        );
        assert!(
            !left.contains("nvo") && !left.contains("novacron") && !left.contains("net.d"),
            "{left}"
        );
        until("the port is free", || {
            within("h1", || std::net::UdpSocket::bind("0.0.0.0:4790").is_ok())
        });
        lab.kill(1);
        lab.spawn(1);
        until("no plan", || client(1).status().is_ok_and(|status| !status.has_plan));
        assert_eq!(client(1).link(host_address(1).into()).unwrap().key, link.key);
    });
}
