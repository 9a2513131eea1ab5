//! Isolation: the addresses that a guest must not reach or use.

use std::{assert_matches, net::UdpSocket, time::Instant};

use domain::network::{Allow, Prefix};
use eventually::blocking::until;
use net_protocol::{Client, Error};

use crate::{
    commands::prefix,
    lab::Lab,
    machine::{client, guests_of, isolated, sh, within},
    model::{BLUE, Guest, PRIVATE, RED},
    probe::check,
};

const GUESTS: &[(&str, u32, u16)] =
    &[("web", RED, 1), ("db", RED, 2), ("cache", RED, 2), ("shop", BLUE, 1), ("till", BLUE, 2)];

#[test]
fn guests_reach_only_their_networks_and_the_outside() {
    isolated(|| {
        let mut lab = Lab::start(false, 2, GUESTS);
        sh("web", "ip address add 10.202.0.13/32 dev lo; ip address add fd00:202::d/128 dev lo");
        sh(
            "outside",
            "ip address add 169.254.7.7/32 dev lan; ip route add 10.202.0.0/16 via 10.77.0.1",
        );
        sh("h1", "ip route add 169.254.7.7 dev lan; ip address add 192.168.9.1/24 dev lan");
        let gateway = guests_of(1, 1);
        check(
            &lab,
            &format!(
                "yes web@10.202.0.11 db@10.202.0.12 9/udp
                no  web@10.202.0.13 db@10.202.0.12 9/udp
                no  web@fd00:202::d db@fd00:202::c 9/udp
                no  web@10.202.0.13 outside@10.77.0.200 9/udp
                yes shop    till 9/udp
                no  shop    web  9/udp
                no  shop    db   9/udp
                no  till    db   80
                no  db      shop icmp
                10.77.0.1 web outside@10.77.0.200 80
                10.77.0.2 till outside@10.77.0.200 9/udp
                yes h1      outside@169.254.7.7 80
                no  web     outside@169.254.7.7 9/udp
                no  web     h1@10.77.0.1 22
                no  web     h1@192.168.9.1 9/udp
                no  web     h2@10.77.0.2 22
                no  web     {gateway}@10.202.0.1 22
                no  web     outside@10.77.0.200 4790/udp
                yes h1      web@10.202.0.11 22
                yes h1      db@10.202.0.12 22
                no  outside web@10.202.0.11 9/udp"
            ),
        );
        // Only the first host knows that the networks are joined.
        lab.model.joined = true;
        lab.apply_on(1);
        check(&lab, "yes shop web 80\nno shop db 9/udp\nno db shop 9/udp");
        lab.apply();
        check(&lab, "yes shop db 80\nyes db shop 9/udp");
    });
}

#[test]
fn guest_with_the_addresses_of_another_gets_none_of_its_packets() {
    isolated(|| {
        let mut lab = Lab::start(false, 2, &GUESTS[..3]);
        // `cache` was cloned from `db`, and has kept its network configuration.
        let (db, own) = (lab.guest("db").mac(), lab.guest("cache").mac());
        let configure = format!(
            "echo 1 > /proc/sys/net/ipv6/conf/eth0/ndisc_notify
            ip address add 10.202.0.12/16 dev eth0; ip address add fd00:202::c/128 dev eth0
            ip link set eth0 address {db}
            busybox arping -U -c 1 -w 1 -I eth0 10.202.0.12 >/dev/null"
        );
        sh("cache", &configure);
        check(
            &lab,
            "yes web db 80
            yes db web 80
            yes h2 db@10.202.0.12 22
            no web cache@10.202.0.12 9/udp
            no web cache@fd00:202::c 9/udp
            no cache@10.202.0.12 web@10.202.0.11 9/udp
            no cache@fd00:202::c web@fd00:202::b 9/udp
            no cache@10.202.0.12 outside@10.77.0.200 9/udp",
        );
        assert!(client(2).status().unwrap().claims.is_empty());
        sh("cache", &format!("ip link set eth0 address {own}"));
        check(&lab, "yes web cache 80");
    });
}

#[test]
fn private_networks_have_equal_addresses_and_no_way_out() {
    isolated(|| {
        let mut lab = Lab::start(true, 2, &GUESTS[..2]);
        let copies = [("a1", 0, 11, 1), ("a2", 0, 12, 2), ("b1", 1, 11, 1), ("b2", 1, 12, 2)];
        for (name, network, number, host) in copies {
            let guest =
                Guest { network: PRIVATE[network], number, host: Some(host), ..Guest::default() };
            lab.model.guests.insert(name.to_owned(), guest);
        }
        lab.apply();
        copies.iter().for_each(|(name, ..)| lab.boot(name));
        check(
            &lab,
            "yes a1 a2 80
            yes b2 b1 80
            yes web db 80
            no a1 b2 9/udp
            no a1 db 9/udp
            no web a2 9/udp
            no a1 outside@10.77.0.200 9/udp
            no h1 a1@10.202.0.11 9/udp",
        );
        // A namespace outlives its plan while a guest has a device in it, but connects nothing.
        lab.model.guests.remove("b1");
        lab.apply();
        check(&lab, "no b2 b1@10.202.0.11 9/udp");
        sh("b1", "ip link delete eth0");
        lab.apply();
        assert!(!std::path::Path::new(&guests_of(1, PRIVATE[1])).exists());
        check(&lab, "yes a1 a2 80");
    });
}

#[test]
fn firewalls_follow_their_groups() {
    isolated(|| {
        let mut lab = Lab::start(false, 2, GUESTS);
        let allow = |from, ports: &str| Allow { from, ports: ports.parse().ok() };
        let web = lab.guest("web").addresses().map(Prefix::from);
        lab.model.groups =
            [(5, web.into()), (6, [prefix("10.77.0.0/24")].into()), (7, [].into())].into();
        let allows = [
            allow(Some(5), "5432"),
            allow(Some(5), "icmp"),
            allow(Some(6), "all"),
            allow(Some(7), "all"),
            allow(None, "8000-8100/udp"),
        ];
        lab.guest("db").firewall = Some(allows.into());
        lab.guest("cache").firewall = Some([].into());
        lab.apply();
        check(
            &lab,
            "yes web db 5432
            yes web db icmp
            no web db 5433
            no web db 5432/udp
            no cache db 5432
            no cache db icmp
            yes cache db 8100/udp
            no cache db 8101/udp
            no cache db 8100
            no shop db 8100/udp
            yes h1 db@10.202.0.12 22
            no h2 cache@10.202.0.13 22
            no web cache 9/udp
            yes cache web 80
            yes cache web 9/udp
            yes cache outside@10.77.0.200 9/udp",
        );
        let cache = lab.guest("cache").addresses().map(Prefix::from);
        lab.model.groups.insert(5, cache.into());
        lab.apply();
        check(&lab, "no web db 5432\nyes cache db 5432");
        (lab.guest("db").firewall, lab.model.groups) = (None, [].into());
        lab.apply();
        check(&lab, "yes web db 5433\nno web cache 80");
        assert!(!sh(&guests_of(2, 1), "nft list ruleset").contains("group_"));
    });
}

#[test]
fn allowed_addresses_are_routed_and_claimed() {
    isolated(|| {
        let mut lab = Lab::start(false, 2, &GUESTS[..3]);
        let shared = prefix("10.202.0.99");
        lab.guest("db").allowed =
            [shared, prefix("10.202.9.0/24"), prefix("fd00:202::9:0/112")].into();
        lab.guest("web").allowed = [shared].into();
        lab.model.holders.insert(shared, "db".to_owned());
        lab.apply();
        sh(
            "db",
            "for a in 10.202.0.99 10.202.9.5 fd00:202::9:5; do ip address add $a dev lo; done",
        );
        let routed = "yes cache db@10.202.9.5 80
            yes web db@fd00:202::9:5 80
            10.202.9.5 db@10.202.9.5 web@10.202.0.11 80
            yes cache db@10.202.0.99 80";
        check(&lab, routed);
        lab.begin_migration("db", 1);
        check(&lab, routed);
        lab.switch("db");
        lab.apply();
        check(&lab, routed);

        let announce =
            "ip address add $a dev eth0; busybox arping -U -c 1 -w 1 -I eth0 $a >/dev/null &";
        sh("web", &format!("for a in 10.202.0.98 10.202.0.99; do {announce} done 2>/dev/null"));
        let claims = || client(1).status().unwrap().claims;
        let claim = (lab.guest("web").mac(), shared.first());
        until("the claim is reported", || claims() == [claim].into());
        lab.model.holders.insert(shared, "web".to_owned());
        lab.apply();
        assert!(claims().is_empty());
        check(&lab, "yes cache web@10.202.0.99 80");
    });
}

#[test]
fn device_is_connected_only_under_its_rules() {
    isolated(|| {
        let mut lab = Lab::start(false, 1, &GUESTS[..1]);
        let new = Guest { network: RED, number: 12, host: Some(1), ..Guest::default() };
        let hasty = Client { timeout: std::time::Duration::from_secs(1), ..client(1) };
        assert_matches!(hasty.attach(new.vm(), new.mac()), Err(Error::NotPlanned));
        lab.model.guests.insert("new".to_owned(), new.clone());
        lab.apply();
        assert_matches!(client(1).attach(new.vm(), new.mac()), Err(Error::Failed(_)));

        // libvirt brings a device up in the host's namespace.
        lab.create("new");
        sh("h1", &format!("ip link set {} address 02:00:00:00:00:01 up", new.mac().tap_name()));
        sh("h1", &format!("ip route add 10.202.0.12 dev {}", new.mac().tap_name()));
        sh("new", "ip neighbour add 10.202.0.1 lladdr 02:00:00:00:00:01 dev eth0");
        check(&lab, "no new h1@10.77.0.1 9/udp");
        (0..2).for_each(|_| client(1).attach(new.vm(), new.mac()).unwrap());
        check(&lab, "yes new web 80");
        lab.model.guests.remove("new");
        lab.apply();
        check(&lab, "no new web 9/udp");

        let mut plan = lab.model.plan(1);
        plan.number = 5000;
        assert_matches!(client(1).apply(&plan), Err(Error::Failed(_)));
    });
}

#[test]
fn bandwidth_is_limited_in_both_directions() {
    isolated(|| {
        let mut lab = Lab::start(false, 2, &GUESTS[..2]);
        // Returns the bytes that arrive of 1 MB, and the most that 1 Mbit/s and a burst of one second allow.
        let flood = |from, to, address| {
            let receiver = within(to, || UdpSocket::bind((address, 9)).unwrap());
            receiver.set_nonblocking(true).unwrap();
            let sender = within(from, || UdpSocket::bind("0.0.0.0:0").unwrap());
            let (started, mut bytes) = (Instant::now(), 0);
            for _ in 0..1000 {
                sender.send_to(&[0; 1000], (address, 9)).unwrap();
                while let Ok(length) = receiver.recv(&mut [0; 1000]) {
                    bytes += length;
                }
            }
            (bytes as u128, 125 * (started.elapsed().as_millis() + 1001))
        };
        lab.guest("db").bandwidth_mbit = Some(domain::limit::BANDWIDTH_MBIT_MAX);
        lab.apply();
        check(&lab, "yes web db 9/udp");
        assert!(flood("web", "db", "10.202.0.12").0 > 500_000);
        lab.guest("db").bandwidth_mbit = Some(1);
        lab.apply();
        for (bytes, limit) in [flood("web", "db", "10.202.0.12"), flood("db", "web", "10.202.0.11")]
        {
            assert!((50_000..=limit).contains(&bytes), "{bytes} of {limit}");
        }
    });
}

#[test]
fn nics_share_large_firewalls() {
    isolated(|| {
        let mut lab = Lab::start(false, 2, GUESTS);
        let allow = |ports: &str| Allow { from: None, ports: ports.parse().ok() };
        let overlapping = ["80", "8000-8100", "8050-8200", "8060", "8201", "53/udp"].map(allow);
        lab.model.firewalls = [(1, overlapping.into()), (2, [allow("22")].into())].into();
        for (guest, shared) in [("db", &[1, 2][..]), ("cache", &[1])] {
            lab.guest(guest).firewall = Some([allow("5432")].into());
            lab.guest(guest).shared_firewalls = shared.iter().copied().collect();
        }
        lab.apply();
        check(
            &lab,
            "yes web db 22\nno web cache 22\nyes web cache 8200\nno web db 8202\nyes web db 5432\nyes web db 53/udp",
        );
        lab.model.firewalls.clear();
        (lab.guest("db").firewall, lab.guest("db").shared_firewalls) = (None, [].into());
        lab.guest("cache").shared_firewalls.clear();
        lab.apply();
        check(&lab, "yes web db 8202\nno web cache 80");
    });
}
