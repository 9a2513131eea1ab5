//! Killed processes, other programs' changes, and large plans.

use std::time::{Duration, Instant};

use domain::network::{Allow, Prefix, Protocol, PublishedPort, SHARED};
use eventually::blocking::until;

use crate::{
    lab::Lab,
    machine::{client, delete_namespace, guests_of, isolated, sh},
    model::{BLUE, Guest, PRIVATE, RED},
    probe::{Connection, check},
    services::resolve,
};

const GUESTS: &[(&str, u32, u16)] =
    &[("web", RED, 1), ("db", RED, 2), ("shop", BLUE, 1), ("copy", PRIVATE[0], 1)];

/// Describes the kernel of a host, without counters and indexes. Each element of a set is a line. A new
/// link is `UNKNOWN` for up to a second before the kernel calls it `UP`.
fn kernel(host: u16) -> Vec<String> {
    let commands = r"
        (ip -brief link; ip -brief -4 address) | sed 's/@if[0-9]*//; s/ UNKNOWN / UP /'
        ip route show table all proto 110; ip -6 route show table all proto 110
        ip rule; ip -6 rule; ip neighbour show nud permanent; ip neighbour show proxy
        bridge fdb | grep dst || :
        nft --stateless list ruleset | sed '/set requests/,/^\t}/d' | tr ',{}' '\n'";
    let namespaces = [format!("h{host}"), guests_of(host, SHARED), guests_of(host, PRIVATE[0])];
    let text = namespaces.map(|namespace| sh(&namespace, commands)).concat();
    let words = |line: &str| line.split_whitespace().collect::<Vec<_>>().join(" ");
    let mut lines: Vec<String> = text.lines().map(words).filter(|line| !line.is_empty()).collect();
    lines.sort();
    lines
}

fn restart(lab: &mut Lab, host: u16) {
    lab.kill(host);
    lab.spawn(host);
}

/// Changes most parts of the model, or changes them back.
fn toggle(lab: &mut Lab, on: bool) {
    let to = lab.guest("web").ipv4();
    let published = PublishedPort { protocol: Protocol::Udp, port: 53, to, to_port: 53 };
    lab.model.published = on.then_some(published).into_iter().collect();
    lab.model.groups = on.then(|| (1, [Prefix::from(to)].into())).into_iter().collect();
    (lab.model.joined, lab.model.encrypted) = (on, on);
    lab.guest("shop").firewall = on.then(|| [Allow { from: Some(1), ports: None }].into());
    lab.guest("shop").bandwidth_mbit = on.then_some(100);
    lab.guest("web").external = on.then(|| [10, 77, 0, 150].into());
    lab.guest("db").target = on.then_some(1);
}

#[test]
fn process_waits_for_a_lock_that_outlives_its_predecessor() {
    isolated(|| {
        let mut lab = Lab::start(false, 2, GUESTS);
        lab.kill(1);
        let lock = std::fs::File::open("/run/h1/net.d/lock").unwrap();
        lock.lock().unwrap();
        lab.spawn(1);
        std::thread::sleep(Duration::from_millis(500));
        drop(lock);
        until("a response", || client(1).apply(&lab.model.plan(1)).is_ok());
    });
}

#[test]
fn killed_process_completes_the_last_plan() {
    isolated(|| {
        let mut lab = Lab::start(false, 2, GUESTS);
        let settle = |lab: &Lab| {
            let plan = lab.model.plan(1);
            until("no problems", || {
                client(1).apply(&plan).is_ok_and(|problems| problems.is_empty())
            });
        };
        let mut longest = Duration::ZERO;
        let expected = [true, false].map(|on| {
            let started = Instant::now();
            toggle(&mut lab, on);
            drop(client(1).apply(&lab.model.plan(1)));
            longest = longest.max(started.elapsed());
            settle(&lab);
            kernel(1)
        });
        assert_ne!(expected[0], expected[1]);
        const ROUNDS: u32 = 12;
        for round in 0..ROUNDS {
            toggle(&mut lab, round % 2 == 0);
            let plan = lab.model.plan(1);
            let sender = std::thread::spawn(move || client(1).apply(&plan));
            std::thread::sleep(longest * round / ROUNDS);
            restart(&mut lab, 1);
            drop(sender.join());
            settle(&lab);
            let (found, expected) = (kernel(1), &expected[round as usize % 2]);
            let extra: Vec<_> = found.iter().filter(|line| !expected.contains(line)).collect();
            let missing: Vec<_> = expected.iter().filter(|line| !found.contains(line)).collect();
            assert!(found == *expected, "round {round}: extra {extra:?}, missing {missing:?}");
        }
        check(&lab, "yes web db 80\nno shop web 9/udp");
    });
}

#[test]
fn packets_pass_without_the_process_and_it_restarts_without_the_node() {
    isolated(|| {
        let mut lab = Lab::start(true, 2, GUESTS);
        let mut connections =
            ["db@10.202.0.12", "outside@10.77.0.200"].map(|to| Connection::open("web", to, 80, 80));
        let devices = || sh(&guests_of(1, SHARED), "ip -oneline link | cut -d: -f1,2");
        let before = devices();
        lab.kill(1);
        check(&lab, "yes web db 80\nyes web outside@10.77.0.200 80\nno shop web 9/udp");
        lab.spawn(1);
        until("the plan is back", || client(1).status().is_ok_and(|status| status.has_plan));
        assert_eq!(resolve("web", &lab.model.guests["web"], "db A"), ["NoError 10.202.0.12"; 2]);
        connections.iter_mut().for_each(|one| one.exchange(true, "after the restart"));
        assert_eq!(devices(), before);

        // Deleting the device ends wireguard-go, as a crash would.
        sh(&guests_of(1, SHARED), "ip link delete $(ip -brief link | grep -o '^nvw[0-9a-f]*')");
        connections[0].exchange(true, "with a new WireGuard device");
    });
}

#[test]
fn rules_return_after_a_flush_and_other_firewalls_cut_only_the_outside() {
    isolated(|| {
        let lab = Lab::start(false, 2, GUESTS);
        let mut connection = Connection::open("web", "outside@10.77.0.200", 80, 80);
        sh("outside", "ip route add 10.202.0.0/16 via 10.77.0.1");
        for namespace in ["h1", &guests_of(1, SHARED)] {
            sh(namespace, "nft flush ruleset");
            until("the table is back", || sh(namespace, "nft list tables").contains("novacron"));
        }
        connection.exchange(true, "after the flush");
        check(&lab, "10.77.0.1 web outside@10.77.0.200 80\nno shop web 9/udp");

        sh("h1", "ip link delete nvo");
        until("the routes are back", || sh("h1", "ip route").contains("nvo"));
        connection.exchange(true, "with a new veth pair");

        // As Docker does it.
        sh(
            "h1",
            "nft 'add table filter; add chain filter FORWARD { type filter hook forward priority 0; policy drop; }'",
        );
        check(&lab, "yes web db 80\nno web outside@10.77.0.200 9/udp");
        sh(
            "h1",
            "nft 'add rule filter FORWARD iifname nvo accept; add rule filter FORWARD oifname nvo accept'",
        );
        check(&lab, "yes web outside@10.77.0.200 80");
    });
}

#[test]
fn firewall_that_rejects_the_tunnels_port_is_left_alone() {
    /// As firewalld does it when it starts or reloads.
    const RULES: &str = "nft -f - <<END
        flush ruleset
        table inet other {
            chain input {
                type filter hook input priority filter + 10
                ct state established,related accept
                ct state invalid drop
                reject with icmpx admin-prohibited
            }
        }\nEND";
    isolated(|| {
        let lab = Lab::start(false, 2, &[("web", RED, 1), ("db", RED, 2), ("cache", RED, 2)]);
        let mut connection = Connection::open("web", "db@10.202.0.12", 80, 80);
        sh("h2", RULES);
        let foreign = || sh("h2", "nft --handle list table inet other");
        let before = foreign();
        until("the table is back", || sh("h2", "nft list tables").contains("novacron"));
        assert_eq!(foreign(), before);
        check(&lab, "no web db 9/udp\nyes cache db 80\nyes db outside@10.77.0.200 80");
        assert_eq!(resolve("db", &lab.model.guests["db"], "web A"), ["NoError 10.202.0.11"; 2]);

        sh("h2", "nft insert rule inet other input udp dport 4790 accept");
        connection.exchange(true, "after the port was opened");
    });
}

#[test]
fn host_that_was_cut_off_works_with_its_old_plan_until_it_gets_a_new_one() {
    isolated(|| {
        let guests = [
            ("web", RED, 3),
            ("db", RED, 1),
            ("cache", RED, 3),
            ("mail", RED, 3),
            ("shop", BLUE, 1),
        ];
        let mut lab = Lab::start(true, 3, &guests);
        lab.model.joined = true;
        lab.guest("mail").external = "10.77.0.150".parse().ok();
        lab.apply();
        check(&lab, "yes web shop 80\nyes outside mail@10.77.0.150 25");
        let mut connection = Connection::open("web", "db@10.202.0.12", 80, 80);

        sh("lan", "ip link set h3 down");
        lab.cut_off = Some(3);
        check(&lab, "yes web cache 80\nno web db 9/udp");
        assert_eq!(resolve("web", &lab.model.guests["web"], "db A"), ["NoError 10.202.0.12"; 2]);
        lab.migrate("db", 2);
        lab.model.joined = false;
        lab.guest("db").firewall = Some([Allow { from: None, ports: "80".parse().ok() }].into());
        // The guard ends one guest, and it fails over.
        sh("mail", "ip link delete eth0");
        delete_namespace("mail");
        until("the address is released", || sh("h3", "ip neighbour show proxy").is_empty());
        lab.guest("mail").host = Some(2);
        lab.apply();
        lab.boot("mail");
        check(&lab, "yes db mail 25\nyes outside mail@10.77.0.150 25");

        sh("lan", "ip link set h3 up");
        connection.exchange(true, "through the host that the guest has left");
        sh("outside", "ip neighbour flush all");
        let with_any_plan = "yes web db 80
            no web db 9/udp
            no web shop 9/udp
            no shop web 9/udp
            yes outside mail@10.77.0.150 25";
        check(&lab, with_any_plan);
        check(&lab, "no web mail 9/udp");

        lab.cut_off = None;
        lab.apply();
        check(&lab, with_any_plan);
        check(&lab, "yes web mail 25");
        sh("lan", "ip link set h1 down");
        connection.exchange(false, "without that host");
    });
}

#[test]
fn changed_label_among_10_000_guests_changes_only_its_elements() {
    isolated(|| {
        let mut lab = Lab::start(false, 2, &GUESTS[..2]);
        let mut group = std::collections::BTreeSet::new();
        for number in 100..10_100 {
            let host = Some(if number < 300 { 1 } else { 2 });
            let firewall = Some([Allow { from: Some(1), ports: "22".parse().ok() }].into());
            let guest = Guest { network: RED, number, host, firewall, ..Guest::default() };
            group.extend(guest.addresses().map(Prefix::from));
            lab.model.guests.insert(format!("vm{number}"), guest);
        }
        lab.model.groups.insert(1, group);
        lab.guest("web").firewall = lab.guest("vm100").firewall.clone();
        let timed = |lab: &Lab, what| {
            let (plan, started) = (lab.model.plan(1), Instant::now());
            assert_eq!(client(1).apply(&plan).unwrap(), [""; 0]);
            println!("{what}: {} ms", started.elapsed().as_millis());
        };
        timed(&lab, "10,000 new guests");
        check(&lab, "no db web 22");
        // The kernel gives a table that is created again another handle, and a rule too.
        let handles = || sh(&guests_of(1, SHARED), "nft --terse --stateless --handle list ruleset");
        let before = handles();
        let db = lab.guest("db").addresses().map(Prefix::from);
        lab.model.groups.entry(1).or_default().extend(db);
        timed(&lab, "one changed label");
        check(&lab, "yes db web 22");
        lab.guest("vm5000").host = None;
        timed(&lab, "one stopped guest");
        assert!(handles() == before);
        let routes = sh(&guests_of(1, SHARED), "ip route show dev nvx | wc -l");
        assert_eq!(routes.trim(), "9800");
    });
}
