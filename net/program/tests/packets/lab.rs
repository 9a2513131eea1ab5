//! Hosts, guests and a machine outside, as network namespaces. Hosts are `h1`, `h2`…; all are on the bridge in `lan`.

use std::{
    collections::BTreeMap,
    fs::{self, File},
    process::{Child, Command, Stdio},
    time::{Duration, Instant},
};

use domain::network::Peer;
use net_protocol::Client;
use nix::sched::{CloneFlags, setns};

use crate::model::{Guest, Model, host_address, name};

pub const OUTSIDE: &str = "10.77.0.200";
/// Long, because a busy machine must not fail a test.
pub const TIMEOUT: Duration = Duration::from_secs(30);

const ISOLATED: &str = "NOVACRON_NET_TEST_IS_ISOLATED";
const PROGRAMS: &str = "ip nft wg wireguard-go conntrack ping busybox dhclient nsenter";
const UNSHARE: [&str; 6] = ["--net", "--mount", "--pid", "--fork", "--kill-child", "--mount-proc"];

/// Runs a test in a new process with namespaces for network, mounts and pids. It cannot reach or change the machine's
/// network or /run, and all its processes end with it.
pub fn isolated(test: impl FnOnce()) {
    if std::env::var_os(ISOLATED).is_some() {
        assert_eq!(std::process::id(), 1, "{ISOLATED} is set outside of a test's namespaces");
        succeed(Command::new("sh").args(["-ec", "mount -t tmpfs run /run; mkdir /run/netns"]));
        return test();
    }
    let check =
        format!("for p in {PROGRAMS}; do command -v $p >/dev/null || ! echo $p >&2 || exit; done");
    let tried = Command::new("unshare").args(UNSHARE).args(["sh", "-c", &check]).output();
    if !tried.as_ref().is_ok_and(|output| output.status.success()) {
        assert!(std::env::var_os("REQUIRE_REAL_VMS").is_none(), "{tried:?}");
        return println!("SKIPPED networks: they need root and the packages of scripts/packages");
    }
    let mut command = Command::new("unshare");
    command.args(UNSHARE).arg(std::env::current_exe().unwrap()).env(ISOLATED, "1");
    let output =
        succeed(command.args(["--exact", "--nocapture", std::thread::current().name().unwrap()]));
    assert!(output.contains("1 passed"), "{output}");
    println!("{output}");
}

fn succeed(command: &mut Command) -> String {
    let output = command.stdin(Stdio::null()).output().unwrap();
    let [out, error] = [&output.stdout, &output.stderr].map(|bytes| String::from_utf8_lossy(bytes));
    assert!(output.status.success(), "{command:?}\n{out}{error}");
    out.into_owned()
}

/// Runs `work` in a namespace, given by its name or path. Sockets and processes stay there.
pub fn within<T: Send>(namespace: &str, work: impl FnOnce() -> T + Send) -> T {
    let file = File::open(std::path::Path::new("/run/netns").join(namespace)).unwrap();
    let enter = || setns(file, CloneFlags::CLONE_NEWNET).map(|()| work()).unwrap();
    std::thread::scope(|scope| scope.spawn(enter).join().unwrap())
}

/// Runs shell commands, all of which must succeed.
pub fn sh(namespace: &str, commands: &str) -> String {
    within(namespace, || succeed(Command::new("sh").args(["-ec", commands])))
}

#[track_caller]
pub fn eventually(what: &str, mut is_true: impl FnMut() -> bool) {
    let started = Instant::now();
    while !is_true() {
        assert!(started.elapsed() < TIMEOUT, "timed out: {what}");
        std::thread::sleep(Duration::from_millis(20));
    }
}

/// The path of a namespace that `novacron-net` has created.
pub fn guests_of(host: u16, namespace: u32) -> String {
    format!("/run/h{host}/net.d/{namespace}")
}

pub fn client(host: u16) -> Client {
    Client::new(format!("/run/h{host}/net.sock"))
}

pub struct Lab {
    pub model: Model,
    processes: BTreeMap<u16, Child>,
}

impl Lab {
    /// Starts hosts, and guests given by name, network and host. They are numbered from 11.
    pub fn start(encrypted: bool, hosts: u16, guests: &[(&str, u32, u16)]) -> Lab {
        succeed(Command::new("ip").args(["netns", "add", "lan"]));
        sh("lan", "ip link add lan up type bridge");
        plug("outside", OUTSIDE);
        let model = Model { encrypted, ..Model::default() };
        let mut lab = Lab { model, processes: BTreeMap::new() };
        for host in 1..=hosts {
            plug(&format!("h{host}"), &host_address(host).to_string());
            lab.add_host(host);
        }
        for (&(name, network, host), number) in guests.iter().zip(11..) {
            let guest = Guest { network, number, host: Some(host), ..Guest::default() };
            lab.model.guests.insert(name.to_owned(), guest);
        }
        lab.apply();
        guests.iter().for_each(|(name, ..)| lab.boot(name));
        lab
    }

    /// Starts the process of a host whose namespace exists.
    pub fn add_host(&mut self, host: u16) {
        // Many distributions set this, and new namespaces must not depend on it.
        sh(&format!("h{host}"), "echo 1 > /proc/sys/net/ipv4/conf/all/rp_filter");
        self.spawn(host);
        eventually("the process listens", || client(host).status().is_ok());
        let link = client(host).link(host_address(host).into()).unwrap();
        let endpoint = Some((host_address(host), link.port).into());
        let peer = Peer { name: name(&format!("h{host}")), key: link.key, endpoint, mtu: link.mtu };
        self.model.hosts.insert(host, peer);
    }

    pub fn spawn(&mut self, host: u16) {
        let directory = format!("/run/h{host}");
        fs::create_dir_all(&directory).unwrap();
        let mut command = Command::new(env!("CARGO_BIN_EXE_novacron-net"));
        command.current_dir(directory).args(["--socket", "net.sock", "--state", "state"]);
        command.args(["--resolv-conf", "resolv.conf"]);
        self.processes.insert(host, within(&format!("h{host}"), || command.spawn().unwrap()));
    }

    pub fn kill(&mut self, host: u16) {
        let mut process = self.processes.remove(&host).unwrap();
        assert_eq!(process.try_wait().unwrap(), None, "the process has ended by itself");
        process.kill().unwrap();
        process.wait().unwrap();
    }

    pub fn guest(&mut self, name: &str) -> &mut Guest {
        self.model.guests.get_mut(name).unwrap()
    }

    /// Sends every host its plan.
    pub fn apply(&self) {
        self.model.hosts.keys().for_each(|host| self.apply_on(*host));
    }

    pub fn apply_on(&self, host: u16) {
        assert_eq!(client(host).apply(&self.model.plan(host)).unwrap(), [""; 0], "h{host}");
    }

    /// Creates a guest with its addresses, and with its device in the host's namespace.
    pub fn create(&self, name: &str) {
        let guest = &self.model.guests[name];
        let (mac, tap, mtu) = (guest.mac(), guest.mac().tap_name(), self.model.mtu());
        let (ipv4, ipv6, gateway) = (guest.ipv4(), guest.ipv6(), guest.gateway());
        succeed(Command::new("ip").args(["netns", "add", name]));
        let commands = format!(
            "echo 0 > /proc/sys/net/ipv6/conf/default/accept_dad
            ip -batch - <<END
            link set lo up
            link add eth0 address {mac} mtu {mtu} type veth peer name {tap} netns h{host}
            link set eth0 up
            address add {ipv4}/16 dev eth0
            address add {ipv6}/128 dev eth0
            route add default via {gateway}
            route add ::/0 via fe80::1 dev eth0 metric 2000\nEND",
            host = guest.host.unwrap(),
        );
        sh(name, &commands);
    }

    pub fn boot(&self, name: &str) {
        self.create(name);
        let guest = &self.model.guests[name];
        client(guest.host.unwrap()).attach(guest.vm(), guest.mac()).unwrap();
        await_carrier(name);
    }

    /// Moves a guest's device to the target of a migration. No host has the plan of the switch yet.
    pub fn begin_migration(&mut self, name: &str, target: u16) {
        self.guest(name).target = Some(target);
        self.apply();
        let guest = &self.model.guests[name];
        let source = guests_of(guest.host.unwrap(), guest.namespace());
        sh(&source, &format!("ip link set {} netns h{target}", guest.mac().tap_name()));
        client(target).attach(guest.vm(), guest.mac()).unwrap();
        await_carrier(name);
    }

    /// Switches to the target in the model only.
    pub fn switch(&mut self, name: &str) {
        let guest = self.guest(name);
        guest.earlier.insert(0, guest.host.unwrap());
        guest.host = guest.target.take();
        guest.earlier.retain(|earlier| Some(*earlier) != guest.host);
    }

    pub fn migrate(&mut self, name: &str, target: u16) {
        self.begin_migration(name, target);
        self.switch(name);
        self.apply();
    }
}

/// Creates a machine on the bridge.
pub fn plug(name: &str, address: &str) {
    let commands = format!(
        "ip link add {name} type veth peer name lan netns {name}
        ip link set {name} master lan up"
    );
    succeed(Command::new("ip").args(["netns", "add", name]));
    sh("lan", &commands);
    // With one segment for each packet, the link has an MTU like a wire.
    sh(
        name,
        &format!(
            "ip link set lo up; ip link set lan up gso_max_segs 1; ip address add {address}/24 dev lan"
        ),
    );
    eventually("the port forwards", || {
        sh("lan", &format!("bridge link show dev {name}")).contains("forwarding")
    });
}

fn await_carrier(guest: &str) {
    eventually("the NIC is up", || sh(guest, "ip -6 address show dev eth0").contains("fe80::"));
}
