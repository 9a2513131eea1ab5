//! Compares the answers of `why` with real packets, while labels, firewalls and joined networks change at random.
//!
//! To run another cluster: `SEED=2 scripts/cargo-all test --test packets why::`

use std::{
    collections::{BTreeMap, BTreeSet},
    net::{IpAddr, Ipv4Addr, SocketAddr, TcpListener, UdpSocket},
    sync::Mutex,
    time::Duration,
};

use domain::{
    envelope::Command,
    network::{
        AddressCommand, AddressPoolCommand, Answer, Explanation, FirewallCommand, NetworkCommand,
        NetworkSpec, Ports, Protocol, Question, Source, why,
    },
    project::ProjectCommand,
    vm::SpecPatch,
};
use eventually::LIMIT;
use fastrand::Rng;
use socket2::{Domain, Socket, Type};

use crate::{
    cluster::{Cluster, guest},
    commands::{
        create_firewall, create_in, create_network, join, key, labels, patch, prefix, vm_spec,
        with_prefix,
    },
    machine::{OUTSIDE, create_lan, host_address, isolated, set_routes, sh, within},
    world::{id, name},
};

const HOSTS: u16 = 3;
/// VMs 0 to 23 run. VM 24 has addresses, but no host.
const RUNNING: u128 = 24;
const ROUNDS: u32 = 10;
const PROBES_PER_ROUND: u32 = 100;
/// VM n is in project n % 3.
const PROJECTS: [&str; 3] = ["red", "green", "blue"];
/// Each project has these, and the private network `closed`.
const NETWORKS: [&str; 2] = ["nat", "lab"];
const LABELS: [&str; 4] = ["app=web", "app=db", "app=db,env=test", ""];
/// Every guest listens on these.
const TCP_PORTS: [u16; 4] = [22, 80, 5432, 8080];
const UDP_PORTS: [u16; 3] = [53, 80, 5432];
/// VM n publishes this port plus n, for TCP and UDP.
const FIRST_PUBLISHED_PORT: u128 = 9000;
/// The wait for a response that must not come. All probes of a round wait at the same time.
const SILENCE: Duration = Duration::from_millis(100);

/// The probes whose datagram has reached a guest. A response alone would not show a leak in one direction.
static RECEIVED: Mutex<BTreeSet<u32>> = Mutex::new(BTreeSet::new());

struct RandomCluster {
    cluster: Cluster,
    rng: Rng,
}

struct Probe {
    number: u32,
    /// The sender's namespace.
    from: String,
    to: IpAddr,
    question: Question,
    explanation: Explanation,
}

fn project_of(vm: u128) -> &'static str {
    PROJECTS[usize::try_from(vm).unwrap() % PROJECTS.len()]
}

impl RandomCluster {
    fn start(seed: u64) -> RandomCluster {
        create_lan();
        let mut cluster = Cluster::start(1..=HOSTS, false);
        for (project, n) in PROJECTS.into_iter().zip(0..) {
            cluster.commit(Command::Project(ProjectCommand::Create { name: name(project) }));
            // `lab` has five addresses, and gets another prefix when they are taken.
            let small = with_prefix(&format!("10.200.{n}.0/29"));
            let private = NetworkSpec { private: true, ..NetworkSpec::default() };
            for (network, spec) in
                [("nat", NetworkSpec::default()), ("lab", small), ("closed", private)]
            {
                cluster.commit(create_network(&format!("{project}/{network}"), spec));
            }
        }
        let mut random = RandomCluster { cluster, rng: Rng::with_seed(seed) };
        (0..RUNNING).for_each(|vm| random.create_vm(vm));
        random.cluster.commit(create_in(project_of(RUNNING), RUNNING, vm_spec("lab")));
        random.add_external_addresses();
        (0..6).for_each(|_| random.change());
        random.cluster.apply();
        (0..RUNNING).for_each(|vm| random.cluster.boot(vm));
        random
    }

    fn pick<T: Copy>(&mut self, all: &[T]) -> T {
        all[self.rng.usize(..all.len())]
    }

    fn create_vm(&mut self, vm: u128) {
        let nics =
            ["nat", "nat", "lab", "lab", "lab", "closed", "closed lab", "lab nat", "nat closed"];
        let (nics, labels, port) =
            (self.pick(&nics), self.pick(&LABELS), FIRST_PUBLISHED_PORT + vm);
        let mut text = format!("{nics} {labels}");
        if nics != "closed" && self.rng.bool() {
            text += &format!(" publish:{port}:80 publish:{port}:53/udp");
        }
        self.cluster.run(project_of(vm), vm, self.rng.u16(1..=HOSTS), &text);
    }

    fn add_external_addresses(&mut self) {
        let [first, last] = [150, 159].map(|last| Ipv4Addr::new(10, 77, 0, last));
        let (pool, quotas) = (name("office"), BTreeMap::new());
        let set = AddressPoolCommand::Set { name: pool.clone(), first, last, quotas };
        self.cluster.commit(Command::AddressPool(set));
        for vm in 0..RUNNING / 4 {
            let state = self.cluster.state();
            if state.outward_nic(&state.vms[&id(vm)]).is_some() {
                let (address, pool) = (key(&format!("{}/a{vm}", project_of(vm))), pool.clone());
                let create = AddressCommand::Create { address, pool, ip: None, vm: Some(id(vm)) };
                self.cluster.commit(Command::Address(create));
            }
        }
    }

    /// Changes a label, two pairs of networks and a firewall.
    fn change(&mut self) {
        let labels = Some(labels(self.pick(&LABELS)));
        let vm = self.rng.u128(..RUNNING);
        self.cluster.commit(patch(vm, SpecPatch { labels, ..SpecPatch::default() }));
        for _ in 0..2 {
            let [one, other] =
                [(); 2].map(|()| format!("{}/{}", self.pick(&PROJECTS), self.pick(&NETWORKS)));
            let leave = NetworkCommand::Leave { network: key(&one), other: key(&other) };
            let joins = one != other && self.rng.bool();
            self.cluster.commit(if joins { join(&one, &other) } else { Command::Network(leave) });
        }
        let firewall = format!("{}/f{}", self.pick(&PROJECTS), self.rng.u8(..2));
        if self.cluster.state().firewalls.contains_key(&key(&firewall)) {
            let delete = FirewallCommand::Delete { firewall: key(&firewall), etag: None };
            self.cluster.commit(Command::Firewall(delete));
        }
        let to = self.pick(&["to:app=db", "to:app=web", "to:app=db,env=test", ""]);
        let from = self.pick(&["from:app=web", "from:app=db", "from:", ""]);
        let prefixes = ["prefix:10.200.0.0/22", "prefix:10.77.0.0/24", "prefix:fd00::/8", "", ""];
        let prefixes = self.pick(&prefixes);
        let ports = self.pick(&["22-80 icmp", "5432 53/udp", "80-5432/udp 8080 icmp", "80", ""]);
        self.cluster.commit(create_firewall(&firewall, &format!("{to} {from} {prefixes} {ports}")));
    }

    /// Sends the plans, and renews the routes of guests with several NICs, as their DHCP clients would.
    fn apply(&self) {
        self.cluster.apply();
        for vm in (0..RUNNING).filter(|vm| self.cluster.state().vms[&id(*vm)].macs.len() > 1) {
            for (device, _, nic) in self.cluster.nics(vm).iter().filter(|it| !it.2.default_route) {
                set_routes((&guest(vm), device), nic);
            }
        }
    }

    fn port(&mut self) -> Ports {
        match self.rng.u8(..3) {
            0 => Ports::one(Protocol::Tcp, self.pick(&TCP_PORTS)),
            1 => Ports::one(Protocol::Udp, self.pick(&UDP_PORTS)),
            _ => Ports::ICMP,
        }
    }

    fn probe(&mut self, number: u32) -> Probe {
        let (to, mut port) = (self.rng.u128(..=RUNNING), self.port());
        let state = self.cluster.state().clone();
        let (from, source, address) = if self.rng.u8(..8) == 0 {
            let external = state.external_address_of(id(to)).map(|address| address.ip);
            if external.is_none() {
                let published = (FIRST_PUBLISHED_PORT + to).try_into().unwrap();
                port = Ports::one(self.pick(&[Protocol::Tcp, Protocol::Udp]), published);
            }
            let address = external.unwrap_or(host_address(self.rng.u16(1..=HOSTS)));
            ("outside".to_owned(), Source::Outside(prefix(OUTSIDE).first()), Some(address.into()))
        } else {
            let is_own_project = self.rng.bool();
            let others = (0..RUNNING).filter(|vm| *vm != to);
            let others = others.filter(|vm| (project_of(*vm) == project_of(to)) == is_own_project);
            let from = self.pick(&others.collect::<Vec<_>>());
            (guest(from), Source::Vm(id(from)), None)
        };
        let ipv6 = address.is_none() && self.rng.bool();
        let question = Question { from: source, to: id(to), port, ipv6, names_hosts: true };
        let explanation = why(&state, &question).unwrap();
        // If no network connects the two, no address of the VM may respond.
        let nic = self.pick(&state.vms[&id(to)].addresses);
        let network = state.network_numbered(nic.network).unwrap();
        let any = if ipv6 { network.ipv6_of(nic.ipv4).into() } else { nic.ipv4.into() };
        let to = address.or(explanation.addresses.map(|(_, to)| to)).unwrap_or(any);
        Probe { number, from, to, question, explanation }
    }
}

/// Starts a guest's servers. The kernel completes TCP's handshake without `accept`.
fn listen(guest: &str) -> [TcpListener; TCP_PORTS.len()] {
    for port in UDP_PORTS {
        let socket = within(guest, || UdpSocket::bind(("::", port)).unwrap());
        std::thread::spawn(move || {
            let mut number = [0; 4];
            while let Ok((_, sender)) = socket.recv_from(&mut number) {
                RECEIVED.lock().unwrap().insert(u32::from_be_bytes(number));
                drop(socket.send_to(&number, sender));
            }
        });
    }
    within(guest, || TCP_PORTS.map(|port| TcpListener::bind(("::", port)).unwrap()))
}

impl Probe {
    /// Returns the source address that the sender has chosen, if it got a response.
    fn send(&self) -> Option<IpAddr> {
        let timeout = if self.explanation.answer == Answer::Yes { LIMIT } else { SILENCE };
        let to = SocketAddr::new(self.to, self.question.port.first);
        let (icmp, echo_request) = match self.to {
            IpAddr::V4(_) => (socket2::Protocol::ICMPV4, 8),
            IpAddr::V6(_) => (socket2::Protocol::ICMPV6, 128),
        };
        let (kind, protocol, request) = match self.question.port.protocol {
            Protocol::Tcp => (Type::STREAM, None, Vec::new()),
            Protocol::Udp => (Type::DGRAM, None, self.number.to_be_bytes().into()),
            Protocol::Icmp => (Type::DGRAM, Some(icmp), vec![echo_request, 0, 0, 0, 0, 0, 0, 1]),
        };
        let domain = Domain::for_address(to);
        let socket = within(&self.from, || Socket::new(domain, kind, protocol).unwrap());
        if kind == Type::STREAM {
            socket.connect_timeout(&to.into(), timeout).ok()?;
        } else {
            socket.connect(&to.into()).ok()?;
            socket.set_read_timeout(Some(timeout)).unwrap();
            socket.send(&request).ok()?;
            std::io::Read::read(&mut &socket, &mut [0; 8]).ok()?;
        }
        Some(socket.local_addr().unwrap().as_socket().unwrap().ip())
    }

    /// The cases that it is an example of.
    fn cases(&self) -> [String; 2] {
        let Probe { question: Question { port, ipv6, .. }, explanation, .. } = self;
        let cause = match explanation.sentence.as_str() {
            _ if self.from == "outside" => "from the outside",
            sentence if sentence.starts_with("firewall") => "firewall",
            sentence if sentence.contains("joined") => "other network",
            _ => "same network",
        };
        let kind = format!("{} over IPv{}", port.protocol, if *ipv6 { 6 } else { 4 });
        [&kind, cause].map(|case| format!("{case}: {:?}", explanation.answer))
    }
}

#[test]
fn why_is_right_for_1000_random_pairs_and_ports() {
    isolated(|| {
        let seed = std::env::var("SEED").ok().and_then(|text| text.parse().ok()).unwrap_or(1);
        let mut random = RandomCluster::start(seed);
        let _listeners: Vec<_> = (0..RUNNING).map(|vm| listen(&guest(vm))).collect();
        for sender in (0..RUNNING).map(guest).chain(["outside".to_owned()]) {
            sh(&sender, "echo 0 0 > /proc/sys/net/ipv4/ping_group_range");
        }
        let mut counts: BTreeMap<String, u32> = BTreeMap::new();
        for first in (0..ROUNDS).map(|round| round * PROBES_PER_ROUND) {
            (0..2).for_each(|_| random.change());
            random.apply();
            let probes: Vec<_> =
                (first..first + PROBES_PER_ROUND).map(|n| random.probe(n)).collect();
            let sources: Vec<_> = std::thread::scope(|scope| {
                let threads: Vec<_> = probes.iter().map(|it| scope.spawn(|| it.send())).collect();
                threads.into_iter().map(|thread| thread.join().unwrap()).collect()
            });
            for (probe, source) in probes.iter().zip(sources) {
                let Probe { number, from, to, question, explanation } = probe;
                let is_yes = explanation.answer == Answer::Yes;
                let expected = explanation.addresses.filter(|_| is_yes).map(|(source, _)| source);
                let has_leaked = !is_yes && RECEIVED.lock().unwrap().contains(number);
                assert!(
                    source == expected && !has_leaked && explanation.answer != Answer::Unknown,
                    "seed {seed}, {from} to {to} {}: response to {source:?}, leaked: {has_leaked}\n{explanation:#?}",
                    question.port
                );
                probe.cases().into_iter().for_each(|case| *counts.entry(case).or_default() += 1);
            }
        }
        println!("{counts:#?}");
        // Both answers, for 6 kinds of packet and 4 causes. Only the VM without a host gives a no in its own network.
        counts.remove("same network: No");
        assert!(counts.len() == 19 && counts.values().all(|count| *count >= 15), "{counts:#?}");
    });
}
