//! DHCP, router advertisements and DNS, with the clients that guests use.

use std::{
    fs,
    io::{Read, Write},
    net::{TcpListener, TcpStream, UdpSocket},
};

use eventually::{LIMIT, blocking::until};
use hickory_proto::{
    op::{Message, Query},
    rr::{Name, RData, Record, rdata},
};

use crate::{
    lab::Lab,
    machine::{isolated, sh, within},
    model::{BLUE, Guest, PRIVATE, RED},
};

const GUESTS: &[(&str, u32, u16)] =
    &[("web", RED, 1), ("db", RED, 2), ("shop", BLUE, 1), ("copy", PRIVATE[0], 1)];

/// Writes a script for DHCP clients that prints the given variables.
fn script(variables: &str) -> &'static str {
    fs::write("/run/script", format!("#!/bin/sh\necho {variables} >> /run/leases\n")).unwrap();
    sh("lan", "chmod +x /run/script; : > /run/leases");
    "/run/script"
}

fn last_lease() -> String {
    fs::read_to_string("/run/leases").unwrap().lines().last().unwrap().to_owned()
}

fn dhcp4(guest: &str, options: &str) -> String {
    let script = script("$ip/$mask router=$router $dns $domain $hostname $mtu $staticroutes");
    sh(guest, &format!("busybox udhcpc -fqn -t 30 -T 1 -O mtu -O 121 -s {script} {options} 2>&1"));
    last_lease()
}

/// Runs ISC's client until it has a lease. It remembers leases from one call to the next.
fn dhclient(guest: &str, family: u8) -> String {
    let script = script("$reason $new_ip_address $new_ip6_address");
    let files = format!("-cf /dev/null -lf /run/lease{family} -pf /run/pid -sf {script}");
    let mut command = std::process::Command::new("dhclient");
    command.args(format!("-{family} -d -q {files} eth0").split(' '));
    let mut client = within(guest, || command.spawn().unwrap());
    let has_lease = || fs::read_to_string("/run/leases").unwrap().contains(['.', ':']);
    until("dhclient has a lease", has_lease);
    client.kill().unwrap();
    client.wait().unwrap();
    last_lease()
}

/// Sends packets that are no valid requests, and valid requests with changed bytes.
fn send_garbage(guest: &str) {
    let mut random = fastrand::Rng::with_seed(48);
    let mut discover = vec![0; 300];
    discover[..3].copy_from_slice(&[1, 1, 200]);
    discover[236..243].copy_from_slice(&[99, 130, 83, 99, 53, 1, 1]);
    let nested = [&[1, 0, 0, 0][..], &(0..90).flat_map(nested_option).collect::<Vec<_>>()].concat();
    let targets = [
        ("10.202.0.1:67", discover),
        ("10.202.0.1:53", query("db A")),
        ("[fe80::1%2]:547", nested),
    ];
    for (to, valid) in targets {
        let local = if to.starts_with('[') { "[::]:0" } else { "0.0.0.0:0" };
        let socket = within(guest, || UdpSocket::bind(local).unwrap());
        let index = sh(guest, "ip -oneline link show eth0 | cut -d: -f1");
        let to = to.replace("%2", &format!("%{}", index.trim()));
        for round in 0..60 {
            let mut bytes = valid.clone();
            (0..round).for_each(|_| bytes[random.usize(..valid.len())] = random.u8(..));
            socket.send_to(&bytes, &to).unwrap();
        }
    }
}

/// The header of a DHCPv6 address association that contains all later ones.
fn nested_option(depth: u16) -> Vec<u8> {
    [&[0, 3][..], &((90 - depth) * 16 - 4).to_be_bytes(), &[0; 12]].concat()
}

#[test]
fn dhcp_gives_each_nic_its_addresses_on_any_host() {
    isolated(|| {
        let mut lab = Lab::start(false, 2, GUESTS);
        send_garbage("web");
        until("the router is advertised", || {
            let routes = sh("web", "ip -6 route");
            routes.contains("default via fe80::1 dev eth0 proto ra")
        });
        sh("web", "ip -4 address flush dev eth0");
        let lease = "10.202.0.11/16 router=10.202.0.1 10.202.0.1 red.internal web 1450";
        assert_eq!(dhcp4("web", "-r 10.202.0.12"), lease);
        assert_eq!(dhclient("web", 4), "BOUND 10.202.0.11");
        assert_eq!(dhclient("web", 6), "BOUND6 fd00:202::b");
        lab.migrate("web", 2);
        assert_eq!(dhclient("web", 4), "REBOOT 10.202.0.11");
        // A lease from before the VM had this network is refused.
        sh("web", "sed -i s/10.202.0.11/10.202.0.77/ /run/lease4");
        assert_eq!(dhclient("web", 4), "BOUND 10.202.0.11");

        sh("shop", "echo 64 > /proc/sys/net/ipv6/conf/eth0/accept_ra_rt_info_max_plen || :");
        (lab.guest("shop").is_secondary, lab.model.joined) = (true, true);
        lab.apply();
        let lease =
            "10.203.0.13/16 router= 10.203.0.1 blue.internal shop 1450 10.202.0.0/16 10.203.0.1";
        assert_eq!(dhcp4("shop", ""), lease);
        until("no default router", || !sh("shop", "ip -6 route show default").contains("proto ra"));
    });
}

/// A raw socket sees the bytes that a guest with checksum offload sees.
#[test]
fn dhcp_responses_have_a_finished_checksum() {
    use socket2::{Domain, Protocol, Socket, Type};
    isolated(|| {
        let _lab = Lab::start(false, 2, GUESTS);
        let mut raw =
            within("web", || Socket::new(Domain::IPV4, Type::RAW, Some(Protocol::UDP)).unwrap());
        raw.set_read_timeout(Some(LIMIT)).unwrap();
        dhcp4("web", "");
        let mut packet = [0; 1_500];
        let length = raw.read(&mut packet).unwrap();
        assert_eq!(packet[20..24], [0, 67, 0, 68]);
        let covered = [&[0, 17], &packet[24..26], &packet[12..length.next_multiple_of(2)]].concat();
        let sum: u32 = covered.chunks(2).map(|it| u32::from(it[0]) * 256 + u32::from(it[1])).sum();
        assert_eq!(sum % 0xffff, 0);
    });
}

/// Encodes a question such as `db A`.
pub fn query(question: &str) -> Vec<u8> {
    let (name, kind) = question.split_once(' ').unwrap();
    let name = name
        .parse::<std::net::IpAddr>()
        .map_or_else(|_| Name::from_ascii(name).unwrap(), Name::from);
    let mut message = Message::query();
    message.add_query(Query::query(name, kind.parse().unwrap()));
    message.to_vec().unwrap()
}

fn read_message(stream: &mut TcpStream) -> Vec<u8> {
    let mut length = [0; 2];
    stream.read_exact(&mut length).unwrap();
    let mut message = vec![0; u16::from_be_bytes(length).into()];
    stream.read_exact(&mut message).unwrap();
    message
}

fn write_message(stream: &mut TcpStream, message: &[u8]) {
    let length = u16::try_from(message.len()).unwrap().to_be_bytes();
    stream.write_all(&[&length, message].concat()).unwrap();
}

/// Asks the gateway over UDP and over TCP. Returns the response code and the answers.
pub fn resolve(name: &str, guest: &Guest, question: &str) -> [String; 2] {
    let server = (guest.gateway(), 53);
    let socket = within(name, || UdpSocket::bind("0.0.0.0:0").unwrap());
    socket.connect(server).unwrap();
    socket.set_read_timeout(Some(LIMIT)).unwrap();
    socket.send(&query(question)).unwrap();
    let mut by_udp = vec![0; 512];
    let length = socket.recv(&mut by_udp).unwrap();
    let mut stream = within(name, || TcpStream::connect(server).unwrap());
    write_message(&mut stream, &query(question));
    [&by_udp[..length], &read_message(&mut stream)].map(|bytes| {
        let response = Message::from_vec(bytes).unwrap();
        let answers = response.answers.iter().map(|answer| format!(" {}", answer.data));
        format!("{:?}{}", response.metadata.response_code, answers.collect::<String>())
    })
}

/// Starts a resolver on a host's loopback address that gives every name the address 192.0.2.1.
fn start_resolver(host: &str) {
    let respond = |query: &[u8]| {
        let mut message = Message::from_vec(query).unwrap().into_response();
        let (name, data) =
            (message.queries[0].name().clone(), RData::A(rdata::A::new(192, 0, 2, 1)));
        message.add_answer(Record::from_rdata(name, 5, data));
        message.to_vec().unwrap()
    };
    let socket = within(host, || UdpSocket::bind("127.0.0.53:53").unwrap());
    let listener = within(host, || TcpListener::bind("127.0.0.53:53").unwrap());
    std::thread::spawn(move || {
        let mut query = [0; 512];
        while let Ok((length, client)) = socket.recv_from(&mut query) {
            socket.send_to(&respond(&query[..length]), client).unwrap();
        }
    });
    std::thread::spawn(move || {
        for mut stream in listener.incoming().flatten() {
            let query = read_message(&mut stream);
            write_message(&mut stream, &respond(&query));
        }
    });
    // Nothing listens at the first address.
    let servers = "# resolvers\nnameserver 127.0.0.9\nnameserver 127.0.0.53\n";
    fs::write(format!("/run/{host}/resolv.conf"), servers).unwrap();
}

#[test]
fn dns_has_the_names_of_reachable_networks_and_forwards_others() {
    isolated(|| {
        let mut lab = Lab::start(false, 2, GUESTS);
        let stopped = Guest { network: RED, number: 99, ..Guest::default() };
        lab.model.guests.insert("stopped".to_owned(), stopped);
        lab.apply();
        start_resolver("h1");
        let check = |lab: &Lab, cases: &[(&str, &str, &str)]| {
            for (guest, question, expected) in cases {
                let responses = resolve(guest, &lab.model.guests[*guest], question);
                assert_eq!(responses, [*expected; 2], "{guest}: {question}");
            }
        };
        let cases = [
            ("web", "db A", "NoError 10.202.0.12"),
            ("web", "DB.red.internal AAAA", "NoError fd00:202::c"),
            ("web", "db.red.internal MX", "NoError"),
            ("web", "stopped.red.internal A", "NoError 10.202.0.99"),
            ("web", "nobody.red.internal A", "NXDomain"),
            ("web", "example.org.red.internal A", "NXDomain"),
            ("web", "10.202.0.12 PTR", "NoError db.red.internal."),
            ("web", "fd00:202::c PTR", "NoError db.red.internal."),
            ("web", "10.203.0.13 PTR", "NXDomain"),
            ("web", "shop.blue.internal A", "NoError 192.0.2.1"),
            ("web", "www.example.org A", "NoError 192.0.2.1"),
            ("db", "www.example.org A", "ServFail"),
            ("copy", "copy A", "NoError 10.202.0.14"),
            ("copy", "db.red.internal A", "NXDomain"),
            ("copy", "www.example.org A", "Refused"),
        ];
        check(&lab, &cases);
        lab.model.joined = true;
        lab.apply();
        check(&lab, &[("web", "shop.blue.internal A", "NoError 10.203.0.13")]);

        fs::write("/run/resolv.conf", "nameserver 10.202.0.1\nsearch red.internal\n").unwrap();
        let ping = "unshare --mount sh -ec 'mkdir /run/etc; mv /run/resolv.conf /run/etc; mount --bind /run/etc /etc; ping -4 -c1 db'";
        assert!(sh("web", ping).contains("from db.red.internal (10.202.0.12)"));
    });
}

#[test]
fn dns_outlives_resolvers_that_fail_or_are_slow() {
    use hickory_proto::op::ResponseCode::{NXDomain, NoError, Refused, ServFail};
    isolated(|| {
        let lab = Lab::start(false, 2, GUESTS);
        // The last part of each resolver's address, its response, and its delay.
        for (number, code, delay_ms) in [
            (1, NoError, 0),
            (2, ServFail, 0),
            (3, Refused, 0),
            (4, NXDomain, 0),
            (5, NoError, 2_500),
            (6, NXDomain, 60_000),
        ] {
            let socket = within("h1", || UdpSocket::bind(format!("127.0.0.{number}:53")).unwrap());
            std::thread::spawn(move || {
                let mut query = [0; 512];
                while let Ok((length, client)) = socket.recv_from(&mut query) {
                    let mut response = Message::from_vec(&query[..length]).unwrap().into_response();
                    response.metadata.response_code = code;
                    std::thread::sleep(std::time::Duration::from_millis(delay_ms));
                    socket.send_to(&response.to_vec().unwrap(), client).unwrap();
                }
            });
        }
        for (resolvers, expected) in [
            (&[2, 3, 1][..], NoError),
            (&[4, 1], NXDomain),
            (&[2, 3], Refused),
            (&[5, 2], NoError),
            (&[6, 1], NoError),
            (&[], NoError),
        ] {
            let lines = resolvers.iter().map(|number| format!("nameserver 127.0.0.{number}\n"));
            fs::write("/run/h1/resolv.conf", lines.collect::<String>()).unwrap();
            let socket = within("web", || UdpSocket::bind("0.0.0.0:0").unwrap());
            socket.set_read_timeout(Some(std::time::Duration::from_secs(10))).unwrap();
            socket
                .send_to(&query("www.example.org A"), (lab.model.guests["web"].gateway(), 53))
                .unwrap();
            let mut response = [0; 512];
            let length = socket.recv(&mut response).unwrap();
            let code = Message::from_vec(&response[..length]).unwrap().metadata.response_code;
            assert_eq!(code, expected, "{resolvers:?}");
        }
    });
}
