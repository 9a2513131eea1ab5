//! Published ports, external addresses, and connections through migrations.

use std::net::UdpSocket;

use domain::network::{Allow, Prefix, Protocol, PublishedPort, SiteRoute};
use eventually::{LIMIT, blocking::until};

use crate::{
    lab::Lab,
    machine::{OUTSIDE, client, isolated, plug, sh, within},
    model::{BLUE, RED},
    probe::{Connection, check},
};

const GUESTS: &[(&str, u32, u16)] =
    &[("web", RED, 1), ("db", RED, 2), ("mail", RED, 2), ("shop", BLUE, 2)];

fn publish(lab: &mut Lab, protocol: Protocol, port: u16, guest: &str, to_port: u16) {
    let to = lab.guest(guest).ipv4();
    lab.model.published.retain(|other| (other.protocol, other.port) != (protocol, port));
    lab.model.published.insert(PublishedPort { protocol, port, to, to_port });
}

fn start(hosts: u16) -> Lab {
    let mut lab = Lab::start(false, hosts, GUESTS);
    publish(&mut lab, Protocol::Tcp, 8080, "db", 80);
    lab.guest("mail").external = "10.77.0.150".parse().ok();
    lab.apply();
    lab
}

#[test]
fn published_ports_and_external_addresses_lead_to_their_guests() {
    isolated(|| {
        let mut lab = start(2);
        publish(&mut lab, Protocol::Udp, 5353, "db", 53);
        publish(&mut lab, Protocol::Tcp, 22, "db", 22);
        lab.apply();
        check(
            &lab,
            "10.77.0.200 outside db@10.77.0.1 8080:80
            10.77.0.200 outside db@10.77.0.2 8080:80
            10.77.0.200 outside db@10.77.0.1 5353:53/udp
            no outside db@10.77.0.1 8080:80/udp
            no outside db@10.77.0.1 80
            yes outside h1@10.77.0.1 22
            yes h1 db@10.77.0.1 8080:80
            yes shop db@10.77.0.1 8080:80
            yes shop db@10.77.0.2 8080:80
            yes db db@10.77.0.2 8080:80
            10.77.0.200 outside mail@10.77.0.150 25
            10.77.0.200 outside mail@10.77.0.150 9/udp
            yes outside mail@10.77.0.150 icmp
            no outside h2@10.77.0.150 22
            10.77.0.150 mail outside@10.77.0.200 25
            yes web mail@10.77.0.150 25
            yes shop mail@10.77.0.150 25
            yes h2 mail@10.77.0.150 25",
        );
        // The outside has a larger MTU than the guests.
        sh(
            "db",
            "ip link set eth0 mtu 1500; ip route change default via 10.202.0.1 metric 2000 mtu 1450 advmss 1460",
        );
        Connection::open("outside", "db@10.77.0.1", 8080, 80).exchange(true, &"x".repeat(1 << 20));

        lab.model.groups.insert(1, [OUTSIDE.parse().unwrap()].into());
        lab.guest("db").firewall = Some([Allow { from: Some(1), ports: "80".parse().ok() }].into());
        lab.apply();
        check(&lab, "yes outside db@10.77.0.1 8080:80\nno shop db@10.77.0.2 8080:80");

        // A UDP flow follows its port to another guest.
        let sender = within("outside", || UdpSocket::bind("0.0.0.0:0").unwrap());
        for guest in ["web", "shop"] {
            sender.send_to(b"x", "10.77.0.1:5353").unwrap();
            publish(&mut lab, Protocol::Udp, 5353, guest, 53);
            lab.apply();
            let receiver = within(guest, || UdpSocket::bind("0.0.0.0:53").unwrap());
            receiver.set_read_timeout(Some(LIMIT)).unwrap();
            sender.send_to(b"x", "10.77.0.1:5353").unwrap();
            receiver.recv(&mut [0]).unwrap();
        }

        // The announcement updates the client's ARP entry.
        let entry = || sh("outside", "ip neighbour show 10.77.0.150");
        let mac = sh("h1", "ip -brief link show lan").split_whitespace().nth(2).unwrap().to_owned();
        lab.guest("web").external = lab.guest("mail").external.take();
        lab.apply();
        until("the address is announced", || entry().contains(&mac));
        check(&lab, "yes outside web@10.77.0.150 25\n10.77.0.2 mail outside@10.77.0.200 25");

        // The guard has killed the guest, and the host gets no new plan.
        sh("web", "ip link delete eth0");
        until("the address is released", || sh("h1", "ip neighbour show proxy").is_empty());
    });
}

#[test]
fn prefix_of_the_hosts_own_subnet_is_reported_and_not_routed() {
    isolated(|| {
        let lab = start(2);
        sh("h1", "ip address add 10.203.7.1/8 dev lan noprefixroute");
        let problems = client(1).apply(&lab.model.plan(1)).unwrap();
        assert!(problems[0].starts_with("the prefix 10.202.0.0/16 overlaps"), "{problems:?}");
        assert!(!sh("h1", "ip route").contains("nvo"));
        check(&lab, "yes web db 80");
    });
}

/// The kinds of connection that survive migrations: client, server and port. The server listens at port 80.
const CONNECTIONS: &[(&str, &str, u16)] = &[
    ("web", "db@10.202.0.12", 80),
    ("web", "db@fd00:202::c", 80),
    ("db", "web@10.202.0.11", 80),
    ("db", "outside@10.77.0.200", 80),
    ("outside", "db@10.77.0.1", 8080),
    ("outside", "db@10.77.0.2", 8080),
    ("outside", "db@10.77.0.3", 8080),
    ("h1", "db@10.202.0.12", 80),
    ("mail", "outside@10.77.0.200", 80),
    ("outside", "mail@10.77.0.150", 80),
    ("outside", "mail@10.77.0.1", 8081),
];

/// Opens each kind twice: for the client to send first after a migration, and for the server.
fn open_all() -> Vec<(Connection, bool, String)> {
    let open = |&(from, to, port): &(&str, &str, u16), client_first| {
        (Connection::open(from, to, port, 80), client_first, format!("{from} to {to}:{port}"))
    };
    CONNECTIONS.iter().flat_map(|kind| [open(kind, true), open(kind, false)]).collect()
}

fn use_all(connections: &mut [(Connection, bool, String)], when: &str) {
    for (connection, client_first, what) in connections {
        connection.exchange(*client_first, &format!("{what} {when}"));
    }
}

#[test]
fn connections_survive_migrations() {
    isolated(|| {
        let mut lab = start(3);
        publish(&mut lab, Protocol::Tcp, 8081, "mail", 80);
        let sources = lab.guest("web").addresses().map(Prefix::from).into_iter();
        lab.model.groups.insert(1, sources.chain(["10.77.0.0/24".parse().unwrap()]).collect());
        lab.guest("db").firewall = Some([Allow { from: Some(1), ports: "80".parse().ok() }].into());
        lab.apply();
        let (mut busy, mut idle, closed) = (open_all(), open_all(), open_all());
        for (round, target) in [3, 1, 2, 1].into_iter().enumerate() {
            for guest in ["db", "mail"] {
                lab.begin_migration(guest, target);
                use_all(&mut busy, &format!("before {guest}'s switch {round}"));
                // The hosts learn of the switch one by one, in varying order.
                lab.switch(guest);
                for host in [1, 2, 3].into_iter().cycle().skip(round).take(3) {
                    lab.apply_on(host);
                    use_all(&mut busy, &format!("after {guest}'s switch {round} on h{host}"));
                }
            }
            if round == 1 {
                closed.iter().for_each(|(one, from_client, what)| one.close(*from_client, what));
            }
            if round % 2 == 1 {
                use_all(&mut idle, &format!("after two migrations, {round}"));
            }
        }
        check(&lab, "no mail db 80\n10.77.0.1 db outside@10.77.0.200 80");
    });
}

#[test]
fn guest_of_a_far_host_reaches_the_site_through_its_gate() {
    isolated(|| {
        let mut lab = start(3);
        plug("beside", "10.77.0.201");
        let [prefixes, except] =
            ["10.0.0.0/8", "10.77.0.201/32"].map(|it| [it.parse().unwrap()].into());
        lab.model.far.insert(2, SiteRoute { gate: 1, prefixes, except });
        lab.apply();
        // The machine outside has no way back to the far host.
        sh("outside", "ip route add unreachable 10.77.0.2");

        check(
            &lab,
            "10.77.0.1 db outside@10.77.0.200 80
            10.77.0.1 db outside@10.77.0.200 53/udp
            yes db outside@10.77.0.200 icmp
            10.77.0.2 db beside@10.77.0.201 80
            yes db web 80
            no db h1@10.77.0.1 22
            yes shop db@10.77.0.1 8080:80
            10.77.0.200 outside db@10.77.0.1 8080:80",
        );

        // Each connection keeps its gate, also when its guest migrates home and back.
        let open = || Connection::open("db", "outside@10.77.0.200", 80, 80);
        let mut connections = vec![open()];
        lab.model.far.get_mut(&2).unwrap().gate = 3;
        lab.apply();
        for target in [3, 2, 1, 2] {
            connections.push(open());
            lab.migrate("db", target);
            for (number, connection) in connections.iter_mut().enumerate() {
                connection.exchange(number % 2 == 0, &format!("connection {number} on h{target}"));
            }
        }
    });
}

#[test]
fn connections_of_an_external_address_outlive_the_old_host() {
    isolated(|| {
        let mut lab = start(2);
        let open = |_| Connection::open("outside", "mail@10.77.0.150", 25, 25);
        let mut connections = [0, 1].map(open);
        lab.migrate("mail", 1);
        sh("lan", "ip link set h2 down");
        connections[0].exchange(true, "the client first");
        connections[1].exchange(false, "the guest first");
    });
}

/// A container in a guest has an MTU of 1,500, and does not know that of the guest.
#[test]
fn segments_from_the_outside_fit_whatever_the_guest_announces() {
    isolated(|| {
        let _lab = start(2);
        sh(
            "db",
            "ip link set eth0 mtu 1500; ip route replace 10.77.0.200 via 10.202.0.1 advmss 1460",
        );
        let _connection = Connection::open("db", "outside@10.77.0.200", 80, 80);
        let info = sh("outside", "ss -Hti state established");
        let mss =
            info.split_whitespace().find_map(|word| word.strip_prefix("mss:")?.parse::<u16>().ok());
        assert!(mss.is_some_and(|mss| (1_300..=1_410).contains(&mss)), "{info}");
    });
}
