//! The walk-through of docs/vms/networks.md with real guests on three hosts, while processes and a host fail.
//!
//! `web` sends consecutive numbers over one TCP connection to `db`, which echoes them. It prints `echoed N` on its
//! console while they come back in order, and `connection ended` otherwise. Node index 0 is `n1`, with host `h1`.

mod conversion;

use std::{
    io::{BufRead, BufReader, Write},
    net::TcpStream,
    time::Instant,
};

use eventually::{LIMIT, Wait, blocking};
use novacron_lab::{COLLECTOR, Cluster, ClusterOptions, Fencing, Hosts};
use serde_json::Value;

use crate::{
    compute::guest_access::{User, import_image},
    consoles::Consoles,
    harness::{options, start},
    ticking_guest::can_run,
};

const MANUAL: &str = include_str!("../../../../docs/vms/networks.md");

/// Each server sends its host name, and then echoes.
const SERVER: &str = "-e sh -c \"hostname; exec cat\"";

const LOAD: &str = r#"n=1; while seq $n $((n + 999)); do n=$((n + 1000)); sleep 0.2; done | nc db 5432 |
    awk "NR > 1 && \$1 != NR - 1 { exit } NR % 1000 == 0 { print \"echoed \" NR; fflush() }"
    echo connection ended"#;

/// Counts the UDP packets that leave a host. The first byte is 1 to 4 for WireGuard, and 8 for VXLAN.
const WIRE_COUNTERS: &str =
    "table inet wire { counter encrypted { }; counter plain { }; chain out {
    type filter hook postrouting priority 500;
    oifname eth0 meta l4proto udp @th,64,8 1-4 counter name encrypted accept
    oifname eth0 meta l4proto udp counter name plain
    oifname eth0 ip daddr 10.192.0.0/10 counter name plain; }; }";

/// The options that turn a `vm create` of the manual into one for the test guest.
fn guest_options(vm: &str) -> String {
    let cmdline = format!("g.id={vm} g.dhcp=1 g.tick=0 g.noshell=1 g.unaligned=1");
    format!("--image access --vcpus 1 --memory 160 --no-ssh-keys --cmdline '{cmdline}'")
}

/// The first command of the manual that begins with these words.
fn manual(words: &str) -> &'static str {
    let mut commands = MANUAL.lines().filter_map(|line| line.strip_prefix("$ "));
    let found = commands.find(|command| command.starts_with(&format!("novacron {words}")));
    found.unwrap_or_else(|| panic!("docs/vms/networks.md has no `novacron {words}`"))
}

struct Lab {
    cluster: Cluster,
    user: User,
    /// The consoles of `web`.
    consoles: Consoles,
    web_id: String,
    /// Connections between `web` and a machine outside the cluster.
    outside: Vec<BufReader<TcpStream>>,
    begun: Instant,
}

impl Drop for Lab {
    fn drop(&mut self) {
        for node in (0..3).filter(|_| std::thread::panicking()) {
            let Lab { cluster, .. } = &self;
            for log in [cluster.log(node), cluster.driver_log(node), cluster.net_log(node)] {
                let lines: Vec<&str> = log.lines().collect();
                println!("n{}:\n{}", node + 1, lines[lines.len().saturating_sub(25)..].join("\n"));
            }
        }
    }
}

impl Lab {
    async fn start() -> Lab {
        let begun = Instant::now();
        let options =
            ClusterOptions { fencing: Fencing::Guards, networks: true, ..options(Hosts::Real) };
        let cluster = start(options).await;
        import_image(&cluster);
        cluster.await_voters(3).await.unwrap();
        let (user, consoles) = (User::new(&cluster), Consoles::default());

        Lab { cluster, user, consoles, web_id: String::new(), outside: Vec::new(), begun }
    }

    fn step(&self, name: &str) {
        println!("{:5.0?} {name}", self.begun.elapsed());
    }

    #[track_caller]
    fn run(&self, command: &str) {
        self.user.check(command, 0, &[]);
    }

    /// The command that runs a script in a guest. The script has no single quotes.
    fn exec(vm: &str, script: &str) -> String {
        format!("novacron vm exec {vm} --timeout 60 -- sh -c '{script}'")
    }

    /// Starts a script that keeps running in a guest, with its output on the console.
    #[track_caller]
    fn spawn(&self, vm: &str, script: &str) {
        self.run(&Lab::exec(vm, &format!("({script}) </dev/null >/dev/console 2>&1 &")));
    }

    fn get(&self, vm: &str) -> Value {
        let (_, text) = self.user.run(&format!("novacron vm get {vm} -o json"));
        serde_json::from_str(&text).unwrap_or_else(|_| panic!("{text}"))
    }

    fn host_of(&self, vm: &str) -> usize {
        self.get(vm)["host"].as_str().unwrap()[1..].parse::<usize>().unwrap() - 1
    }

    fn ipv4_of(&self, vm: &str) -> String {
        self.address_with(vm, '.')
    }

    fn address_with(&self, vm: &str, separator: char) -> String {
        let vm = self.get(vm);
        let mut addresses = vm["addresses"].as_array().unwrap().iter().filter_map(Value::as_str);
        addresses.find(|address| address.contains(separator)).unwrap().to_owned()
    }

    /// Waits until a guest has configured the address that the cluster shows.
    fn await_boot(&self, vm: &str) {
        let address = format!("inet {}/", self.ipv4_of(vm));
        self.user.until(&Lab::exec(vm, "ip address show eth0"), &address);
    }

    fn count_on_wire(&self, node: usize, counter: &str) -> u64 {
        let mut nft = self.cluster.host_command(node, "nft");
        let output = nft.args(["-j", "list", "counter", "inet", "wire", counter]).output().unwrap();
        let listed: Value = serde_json::from_slice(&output.stdout).unwrap();
        listed["nftables"][1]["counter"]["packets"].as_u64().unwrap()
    }

    /// Connects to the published port of a host, and checks that `web` responds.
    fn connect_to_web(&self, node: usize) -> BufReader<TcpStream> {
        let stream = blocking::eventually(|| {
            self.cluster
                .connect_from_outside(node, 443)
                .map_err(|error| format!("h{}: {error}", node + 1))
        });
        greeted_by_web(stream)
    }

    /// Checks that all connections still carry data.
    #[track_caller]
    fn check_connections(&mut self) {
        self.consoles.open_new(&self.cluster, &self.web_id);
        let before = self.consoles.count("echoed ");
        let wait = Wait::start();
        while self.consoles.count("echoed ") < before + 5 {
            let has_ended = self.consoles.count("connection ended") > 0;
            assert!(!has_ended, "{}", self.consoles.last_lines());
            wait.block(self.consoles.last_lines());
        }
        // Equal source ports explain a connection that hangs: see "Published ports" in the manual.
        let sources: Vec<_> = self.outside.iter().map(|it| it.get_ref().local_addr()).collect();
        for (number, connection) in self.outside.iter_mut().enumerate() {
            let mut echo = String::new();
            writeln!(connection.get_mut(), "{before}").unwrap();
            let read = connection.read_line(&mut echo);
            assert_eq!(echo, format!("{before}\n"), "connection {number} of {sources:?}: {read:?}");
        }
    }
}

fn greeted_by_web(stream: TcpStream) -> BufReader<TcpStream> {
    stream.set_read_timeout(Some(LIMIT)).unwrap();
    let (mut stream, mut name) = (BufReader::new(stream), String::new());
    stream.read_line(&mut name).unwrap();
    assert_eq!(name, "web\n");
    stream
}

#[tokio::test(flavor = "multi_thread")]
async fn web_server_and_database_stay_connected_through_migrations_and_failures() {
    if !can_run("networks of real guests") {
        return;
    }
    let mut lab = Lab::start().await;
    guests_find_each_other_by_name(&mut lab);
    another_project_reaches_neither(&lab);
    firewall_opens_only_the_database_port(&lab);
    open_connections(&mut lab);
    migrate(&mut lab, "db");
    packets_pass_while_processes_are_dead(&mut lab).await;
    migrate(&mut lab, "web");
    hotplugged_nics_work(&mut lab);
    packets_were_encrypted(&lab);
    database_keeps_its_address_in_a_failover(&mut lab);
    lab.step("done");

    let root = lab.cluster.access_file().parent().unwrap().to_owned();
    drop(lab);
    let mounts = std::fs::read_to_string("/proc/self/mounts").unwrap();
    assert!(!root.exists() && !mounts.contains(root.to_str().unwrap()), "{mounts}");
    for process in std::fs::read_dir("/proc").unwrap().flatten() {
        let directory = std::fs::read_link(process.path().join("cwd")).unwrap_or_default();
        assert!(!directory.starts_with(&root), "process {:?} is left", process.file_name());
    }
}

fn guests_find_each_other_by_name(lab: &mut Lab) {
    lab.step("create");
    for node in 0..3 {
        assert!(
            lab.cluster.host_command(node, "nft").arg(WIRE_COUNTERS).status().unwrap().success()
        );
    }
    lab.run(manual("network create lab"));
    for (vm, more) in [("db", " --failover rebuild"), ("web", "")] {
        let create = manual(&format!("vm create {vm} "));
        lab.run(&create.replace("--image debian-13", &(guest_options(vm) + more)));
    }
    lab.user.check(manual("network get lab"), 0, &["db", "web"]);
    assert_ne!(lab.host_of("web"), lab.host_of("db"));
    lab.web_id = lab.get("web")["id"].as_str().unwrap().to_owned();
    lab.await_boot("db");
    lab.await_boot("web");
    lab.step("names");
    let ping = manual("vm ssh web").replace("-l debian", "-l root");
    lab.user.check(&ping, 0, &[&format!("bytes from {}", lab.ipv4_of("db"))]);
    lab.user.check(&Lab::exec("web", "cat /sys/class/net/eth0/mtu"), 0, &["1370"]);
    lab.spawn("db", &format!("nc -ll -p 5432 {SERVER}"));
    lab.spawn("web", &format!("nc -ll -p 443 {SERVER}"));
}

/// Runs before there is a firewall. Every guest tells its name on port 7.
fn another_project_reaches_neither(lab: &Lab) {
    lab.step("another project");
    let (web, db) = (lab.ipv4_of("web"), lab.ipv4_of("db"));
    lab.user.check(&Lab::exec("web", "reach db"), 0, &["reached db: db"]);
    lab.run("novacron project create blue");
    let stranger = "stranger --project blue";
    lab.run(&format!("novacron vm create {stranger} {}", guest_options("stranger")));
    lab.await_boot(stranger);
    // Its network works: it reaches the published port like any other client.
    lab.user.until(&Lab::exec(stranger, "nc -w 10 10.77.0.1 443 </dev/null"), "web");
    let attempts = format!("reach {web} & reach {db} & reach db.default.internal; wait");
    let (_, text) = lab.user.run(&Lab::exec(stranger, &attempts));
    assert_eq!(text.matches(": nobody").count(), 3, "{text}");
    lab.run(&format!("novacron vm stop {stranger} --force"));
}

fn firewall_opens_only_the_database_port(lab: &Lab) {
    lab.step("firewall");
    lab.run(manual("firewall create postgres"));
    lab.user.check(manual("network why web db:5432"), 0, &["YES"]);
    lab.user.check(manual("network why web db:22"), 3, &["NO"]);
    lab.user.until(&Lab::exec("web", "nc -w 3 db 22 </dev/null"), "timed out");
    lab.user.check(&Lab::exec("web", "nc -w 30 db 5432 </dev/null"), 0, &["db"]);
}

/// Opens one to the database, one to the published port of each host, and one from `web` to the outside.
fn open_connections(lab: &mut Lab) {
    lab.step("connections");
    lab.spawn("web", LOAD);
    lab.outside = (0..3).map(|node| lab.connect_to_web(node)).collect();
    let listener = lab.cluster.collector().unwrap();
    listener.set_nonblocking(true).unwrap();
    lab.spawn("web", &format!("nc {} {} {SERVER}", COLLECTOR.ip(), COLLECTOR.port()));
    let (stream, _) = blocking::eventually(|| listener.accept());
    lab.outside.push(greeted_by_web(stream));
    lab.check_connections();
}

fn migrate(lab: &mut Lab, vm: &str) {
    lab.step(&format!("migrate {vm}"));
    let (host, address) = (lab.host_of(vm), lab.ipv4_of(vm));
    lab.run(manual(&format!("vm migrate {vm}")));
    assert_ne!(lab.host_of(vm), host);
    assert_eq!(lab.ipv4_of(vm), address);
    lab.check_connections();
    let (_, usage) = lab.user.run(&format!("novacron vm usage {vm} -o json"));
    let usage: Value = serde_json::from_str(&usage).unwrap();
    assert!(usage["networkSentBytes"].as_str().is_some_and(|bytes| bytes != "0"), "{usage}");
}

/// The node of `db` stays, because its guard would end that guest.
async fn packets_pass_while_processes_are_dead(lab: &mut Lab) {
    lab.step("kill processes");
    let web = lab.host_of("web");
    lab.cluster.kill(web).unwrap();
    lab.cluster.kill_driver(web).unwrap();
    for node in 0..3 {
        lab.cluster.kill_net(node).unwrap();
        lab.cluster.kill_libvirtd(node).unwrap();
    }
    lab.check_connections();
    for node in 0..3 {
        lab.cluster.start_net(node).unwrap();
    }
    lab.check_connections();
    lab.cluster.start_node(web).unwrap();
    lab.cluster.await_ready(web).await.unwrap();
    lab.user.until(&Lab::exec("web", "nc -w 30 db 5432 </dev/null && echo by name"), "by name");
}

fn hotplugged_nics_work(lab: &mut Lab) {
    lab.step("hotplug");
    lab.run("novacron network create tools --prefix 10.200.0.0/24");
    let plug = |vm: &str, options: &str, address: &str| {
        let nic = format!("tools,address={address}{options}");
        lab.run(&format!("novacron vm update {vm} --nic lab --nic {nic}"));
        let lease =
            "ip link set eth1 up && udhcpc -i eth1 -n -q -s /usr/share/udhcpc/default.script";
        let script = format!("{lease} >/dev/null 2>&1; ip address show eth1");
        lab.user.until(&Lab::exec(vm, &script), &format!("inet {address}/"));
    };
    plug("db", "", "10.200.0.5");
    // The second address has the same MAC address, so the NIC is replugged.
    for address in ["10.200.0.6", "10.200.0.7"] {
        plug("web", ",mac=02:aa:00:00:00:01", address);
        lab.user.until(&Lab::exec("db", &format!("reach {address}")), ": web");
    }
    // The guest has had three devices before: `lo`, `eth0` and the first `eth1`.
    let script = "cd /sys/class/net/eth1; cat address ifindex";
    lab.user.check(&Lab::exec("web", script), 0, &["02:aa:00:00:00:01\n4\n"]);
    lab.check_connections();
}

fn packets_were_encrypted(lab: &Lab) {
    for node in 0..3 {
        let [encrypted, plain] = ["encrypted", "plain"].map(|it| lab.count_on_wire(node, it));
        assert!(encrypted > 10 && plain == 0, "h{}: {encrypted} encrypted, {plain} not", node + 1);
    }
}

fn database_keeps_its_address_in_a_failover(lab: &mut Lab) {
    lab.step("failover");
    let (lost, address) = (lab.host_of("db"), lab.ipv4_of("db"));
    lab.cluster.power_off_host(lost).unwrap();
    let is_elsewhere =
        |db: Value| db["phase"] == "running" && db["host"] != format!("h{}", lost + 1);
    let wait = Wait::start();
    while !is_elsewhere(lab.get("db")) {
        wait.block(lab.get("db"));
    }
    lab.await_boot("db");
    assert_eq!(lab.ipv4_of("db"), address);
    lab.spawn("db", &format!("nc -ll -p 5432 {SERVER}"));
    for target in [address.as_str(), "db"] {
        let script = format!("echo from $(nc -w 10 {target} 5432 </dev/null)");
        lab.user.until(&Lab::exec("web", &script), "from db");
    }
    (0..3).filter(|node| *node != lost).for_each(|node| drop(lab.connect_to_web(node)));
}
