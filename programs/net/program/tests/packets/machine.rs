//! Hosts, guests and a machine outside, as network namespaces. Hosts are `h1`, `h2`…; all are on the bridge in `lan`.

use std::{
    fs::{self, File},
    net::Ipv4Addr,
    process::{Child, Command, Output, Stdio},
};

use domain::{network::LocalNic, vm::Mac};
use eventually::blocking::until;
use net_protocol::{Client, Link};
use nix::sched::{CloneFlags, setns};

pub const OUTSIDE: &str = "10.77.0.200";

const ISOLATED: &str = "NOVACRON_NET_TEST_IS_ISOLATED";
const PROGRAMS: &str = "ip nft wg wireguard-go conntrack ping busybox dhclient nsenter";
const UNSHARE: [&str; 6] = ["--net", "--mount", "--pid", "--fork", "--kill-child", "--mount-proc"];

/// Whether this is the process that [`isolated_copy`] has started. If so, it gets a /run of its own.
pub fn enter_isolation() -> bool {
    let is_isolated = std::env::var_os(ISOLATED).is_some();
    if is_isolated {
        assert_eq!(std::process::id(), 1, "{ISOLATED} is set outside of a test's namespaces");
        succeed(Command::new("sh").args(["-ec", "mount -t tmpfs run /run; mkdir /run/netns"]));
    }
    is_isolated
}

/// Returns the command that runs this program again, with namespaces for network, mounts and pids. It cannot reach or
/// change the machine's network or /run, and all its processes end with it. Fails without root, or if a program is
/// missing.
pub fn isolated_copy() -> Result<Command, std::io::Result<Output>> {
    let check =
        format!("for p in {PROGRAMS}; do command -v $p >/dev/null || ! echo $p >&2 || exit; done");
    let tried = Command::new("unshare").args(UNSHARE).args(["sh", "-c", &check]).output();
    if !tried.as_ref().is_ok_and(|output| output.status.success()) {
        return Err(tried);
    }
    let mut command = Command::new("unshare");
    command.args(UNSHARE).arg(std::env::current_exe().unwrap()).env(ISOLATED, "1");
    Ok(command)
}

/// Runs a test in an [`isolated_copy`].
pub fn isolated(test: impl FnOnce()) {
    if enter_isolation() {
        return test();
    }
    match isolated_copy() {
        Ok(mut command) => {
            command.args(["--exact", "--nocapture", std::thread::current().name().unwrap()]);
            let output = succeed(&mut command);
            assert!(output.contains("1 passed"), "{output}");
            println!("{output}");
        }
        Err(tried) => {
            assert!(std::env::var_os("REQUIRE_REAL_VMS").is_none(), "{tried:?}");
            println!(
                "SKIPPED networks: they need root and the packages of scripts/install-dependencies"
            );
        }
    }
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

/// The path of a namespace that `novacron-net` has created.
pub fn guests_of(host: u16, namespace: u32) -> String {
    format!("/run/h{host}/net.d/{namespace}")
}

pub fn client(host: u16) -> Client {
    Client::new(format!("/run/h{host}/net.sock"))
}

pub fn host_address(host: u16) -> Ipv4Addr {
    Ipv4Addr::new(10, 77, 0, host.try_into().unwrap())
}

pub fn create_namespace(name: &str) {
    succeed(Command::new("ip").args(["netns", "add", name]));
    sh(name, "echo 0 > /proc/sys/net/ipv6/conf/default/accept_dad; ip link set lo up");
}

pub fn delete_namespace(name: &str) {
    succeed(Command::new("ip").args(["netns", "delete", name]));
}

/// Creates the bridge, and the machine outside.
pub fn create_lan() {
    create_namespace("lan");
    sh("lan", "ip link add lan up type bridge");
    plug("outside", OUTSIDE);
}

/// Creates a machine on the bridge.
pub fn plug(name: &str, address: &str) {
    let commands = format!(
        "ip link add {name} type veth peer name lan netns {name}
        ip link set {name} master lan up"
    );
    create_namespace(name);
    sh("lan", &commands);
    // With one segment for each packet, the link has an MTU like a wire.
    sh(name, &format!("ip link set lan up gso_max_segs 1; ip address add {address}/24 dev lan"));
    until("the port forwards", || {
        sh("lan", &format!("bridge link show dev {name}")).contains("forwarding")
    });
}

pub fn spawn(host: u16) -> Child {
    let directory = format!("/run/h{host}");
    fs::create_dir_all(&directory).unwrap();
    // packaging/tests/machine-networks runs these tests on another machine.
    let program = std::env::var("NOVACRON_NET");
    let mut command =
        Command::new(program.as_deref().unwrap_or(env!("CARGO_BIN_EXE_novacron-net")));
    command.current_dir(directory).args(["--socket", "net.sock", "--state", "state"]);
    command.args(["--resolv-conf", "resolv.conf"]);
    within(&format!("h{host}"), || command.spawn().unwrap())
}

/// Starts the process of a host whose namespace exists.
pub fn start_host(host: u16) -> (Child, Link) {
    // Many distributions set this, and new namespaces must not depend on it.
    sh(&format!("h{host}"), "echo 1 > /proc/sys/net/ipv4/conf/all/rp_filter");
    let process = spawn(host);
    until("the process listens", || client(host).status().is_ok());
    (process, client(host).link(host_address(host).into()).unwrap())
}

/// Gives a guest a NIC with the settings that DHCP would. Its other end is in the host's namespace.
pub fn add_nic((guest, device): (&str, &str), host: u16, mac: Mac, mtu: u16, nic: &LocalNic) {
    let (LocalNic { ipv4, ipv4_length, ipv6, .. }, tap) = (nic, mac.tap_name());
    let commands = format!(
        "ip -batch - <<END
        link add {device} address {mac} mtu {mtu} type veth peer name {tap} netns h{host}
        link set {device} up
        address add {ipv4}/{ipv4_length} dev {device}
        address add {ipv6}/128 dev {device}\nEND"
    );
    sh(guest, &commands);
    set_routes((guest, device), nic);
}

/// Replaces the routes of a guest's NIC. Their metric is worse than that of connected and advertised routes.
pub fn set_routes((guest, device): (&str, &str), nic: &LocalNic) {
    let everything = ["0.0.0.0/0", "::/0"].map(|text| text.parse().unwrap());
    let prefixes = if nic.default_route { everything.into() } else { nic.reachable.clone() };
    let mut commands =
        format!("for f in 4 6; do ip -$f route flush dev {device} metric 2000; done\n");
    for prefix in prefixes {
        let via = if prefix.is_ipv4() { nic.gateway.to_string() } else { "fe80::1".to_owned() };
        commands += &format!("ip route add {prefix} via {via} dev {device} metric 2000\n");
    }
    sh(guest, &commands);
}

pub fn await_carrier(guest: &str, device: &str) {
    let addresses = format!("ip -6 address show dev {device}");
    until("the NIC is up", || sh(guest, &addresses).contains("fe80::"));
}
