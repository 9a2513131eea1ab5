//! A Debian guest in a rented machine is on a network of three real hosts, behind NAT and 40 ms.

use std::{
    io::Read,
    path::PathBuf,
    sync::{Arc, atomic::Ordering},
    time::Instant,
};

use eventually::{LIMIT, blocking};
use novacron_lab::{Cluster, ClusterOptions, Fencing, Hosts};
use serde_json::Value;

use crate::{
    compute::guest_access::{User, import_image},
    harness::{options, start},
    qemu_cloud::QemuCloud,
    ticking_guest::can_run,
};

/// The member serves its greeting on port 80. `/count` numbers lines over one connection to the database.
/// It prefers IPv4, since the tiny guests do not configure the IPv6 addresses that their names have.
const USER_DATA: &str = r#"#cloud-config
disable_root: false
write_files:
  - path: /greeting
    content: "grüß Gott\n"
  - path: /etc/gai.conf
    content: "precedence ::ffff:0:0/96 100\n"
  - path: /count
    content: |
      exec 3<>/dev/tcp/db/5432
      while echo $((++n)) >&3 && read -r echoed <&3 && [ $echoed = $n ]; do echo "echoed $n" >/echoed; sleep 0.5; done
      echo "connection ended" >/echoed
  - path: /etc/systemd/system/greet.socket
    content: "[Socket]\nListenStream=80\nAccept=yes\n[Install]\nWantedBy=sockets.target\n"
  - path: /etc/systemd/system/greet@.service
    content: "[Service]\nExecStart=-/bin/cat /greeting\nStandardOutput=socket\n"
runcmd: [systemctl enable --now greet.socket]
"#;

struct Lab {
    user: User,
    cloud: Arc<QemuCloud>,
    /// The name of the rented member.
    web: String,
    begun: Instant,
}

impl Drop for Lab {
    fn drop(&mut self) {
        if std::thread::panicking() {
            println!("{}", self.cloud.console("m-00000001"));
            println!(
                "{}",
                self.exec_text("journalctl -n 60 -u novacron-*; ip address; ip route; resolvectl")
            );
        }
    }
}

impl Lab {
    #[track_caller]
    fn run(&self, command: &str) {
        self.user.check(command, 0, &[]);
    }

    fn step(&self, name: &str) {
        println!("{:5.0?} {name}", self.begun.elapsed());
    }

    /// The command that runs a script in the member. The script has no single quotes.
    fn exec(&self, script: &str) -> String {
        format!("novacron vm exec {} --timeout 60 -- bash -c '{script}'", self.web)
    }

    fn exec_text(&self, script: &str) -> String {
        self.user.run(&self.exec(script)).1
    }

    fn get(&self, vm: &str) -> Value {
        serde_json::from_str(&self.user.run(&format!("novacron vm get {vm} -o json")).1).unwrap()
    }

    /// The index of the gate's node.
    fn gate(&self) -> usize {
        self.get(&self.web)["tunnel"]["gate"].as_str().unwrap()[1..].parse::<usize>().unwrap() - 1
    }

    /// Boots a tiny guest that echoes on port 5432, and returns its address.
    fn create_server(&self, name: &str, place: &str) -> String {
        let (vm, cmdline) =
            (name.split(' ').next().unwrap(), "g.dhcp=1 g.tick=0 g.noshell=1 g.unaligned=1");
        self.run(&format!(
            "novacron vm create {name} {place} --image access --memory 160 --no-ssh-keys --cmdline 'g.id={vm} {cmdline}'"
        ));

        let address = self.get(name)["addresses"][0].as_str().unwrap().to_owned();
        self.user.until(&format!("novacron vm exec {name} -- ip address show eth0"), &address);
        self.run(&format!(
            "novacron vm exec {name} -- sh -c 'nc -ll -p 5432 -e cat </dev/null >/dev/null 2>&1 &'"
        ));
        address
    }

    fn reaches(&self, host: &str, port: u16) -> bool {
        self.user.run(&self.exec(&format!("timeout 10 bash -c \"</dev/tcp/{host}/{port}\""))).0 == 0
    }

    /// Waits until the member's one connection to the database carries further lines.
    fn await_echoes(&self) {
        let count = || {
            let text = self.exec_text("cat /echoed");
            assert!(!text.contains("connection ended"));
            text.trim()
                .strip_prefix("echoed ")
                .and_then(|count| count.parse::<u32>().ok())
                .ok_or(text)
        };
        let before = blocking::eventually(count);
        blocking::until("the database echoes no more", || {
            count().is_ok_and(|now| now > before + 1)
        });
    }
}

fn greeting(cluster: &Cluster, node: usize) -> Result<(), String> {
    let mut stream = cluster.connect_from_outside(node, 8080).map_err(|error| error.to_string())?;
    stream.set_read_timeout(Some(LIMIT)).unwrap();
    let mut text = String::new();
    _ = stream.read_to_string(&mut text);
    if text == "grüß Gott\n" { Ok(()) } else { Err(text) }
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "it takes ten minutes, with an image that `make long NAME=rented-nic` builds"]
async fn rented_member_is_on_its_network_also_after_its_gate_is_lost() {
    if !can_run("a rented VM's NIC") {
        return;
    }
    let image = PathBuf::from(std::env::var_os("DEBIAN_IMAGE").unwrap());
    let cluster =
        start(ClusterOptions { fencing: Fencing::Guards, networks: true, ..options(Hosts::Real) })
            .await;
    import_image(&cluster);
    cluster.await_voters(3).await.unwrap();

    let user = User::new(&cluster);
    user.check("novacron secret init", 0, &[]);
    let cloud = QemuCloud::start_outside(&cluster, "far", &image);
    let mut lab = Lab { user, cloud, web: String::new(), begun: Instant::now() };
    burst(&mut lab);

    let gate = lab.gate();
    let (home, spare) = ((gate + 1) % 3, (gate + 2) % 3);
    reach_only_what_the_nic_may(&lab, home);
    blocking::eventually(|| greeting(&cluster, spare));
    enter(&lab);

    lab.step("the machine reboots");
    let boot = lab.exec_text("cat /proc/sys/kernel/random/boot_id");
    lab.run(&lab.exec("systemd-run --on-active=1 systemctl reboot"));
    // An emulated reboot can take longer than one wait.
    for stage in ["Linux version", "running 'init' at", " login:"] {
        blocking::until(stage, || lab.cloud.console("m-00000001").matches(stage).count() > 1);
    }
    lab.user.until(
        &lab.exec(&format!(
            "grep -vx {} /proc/sys/kernel/random/boot_id && </dev/tcp/db/5432 && echo back",
            boot.trim()
        )),
        "\nback",
    );

    lose_gate(&lab, cluster, gate, home);
}

/// Boots the guest `web` and a database on the only host, which is also the gate of a cloud's machines.
async fn start_at_home() -> (Lab, Cluster) {
    let image = PathBuf::from(std::env::var_os("DEBIAN_IMAGE").unwrap());
    let cluster = start(ClusterOptions { nodes: 1, networks: true, ..options(Hosts::Real) }).await;
    import_image(&cluster);

    let user = User::new(&cluster);
    user.check("novacron secret init", 0, &[]);
    let cloud = QemuCloud::start_outside(&cluster, "far", &image);
    cloud.is_port_open.store(true, Ordering::Relaxed);
    let lab = Lab { user, cloud, web: "web".to_owned(), begun: Instant::now() };

    lab.run(&format!("cat >user-data <<'END'\n{USER_DATA}END"));
    lab.run(&format!(
        "novacron project update default --rent far=0.10/h,1.00/h
         novacron network create shop; novacron image create debian --qcow2 {}
         novacron vm create web --image debian --memory 512 --nic shop --label app=web --user-data user-data \
             --publish 8080:80 --no-ssh-keys
         novacron firewall create postgres --to app=db --from app=web --port 5432",
        image.display()
    ));
    lab.create_server("db", "--nic shop --label app=db");
    lab.user.until("novacron vm logs web", "login:");
    blocking::eventually(|| greeting(&cluster, 0));
    (lab, cluster)
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "it takes ten minutes, with an image that `make long NAME=rented-nic` builds"]
async fn guest_that_was_prepared_for_a_cloud_still_has_its_network_at_home() {
    if !can_run("a cancelled migration with a NIC") {
        return;
    }
    let (lab, cluster) = start_at_home().await;

    let operation =
        lab.user.run("novacron vm migrate web --to far --keep-nic --async 2>/dev/null").1;
    lab.user.until("novacron vm list", "web-at-far");
    lab.run(&format!("novacron operation cancel {}", operation.trim()));
    lab.user.until("novacron vm reboot web --timeout 10m && echo done", "done");

    lab.step("the guest boots without cloud-init");
    lab.user.until(&lab.exec("systemctl -q is-active novacron-nic && echo $((6 * 7))"), "42\n");
    blocking::eventually(|| greeting(&cluster, 0));
    assert!(!lab.exec_text("ip address").contains("novacron0"));
    blocking::until("db:5432 is not reached", || lab.reaches("db.default.internal", 5432));
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "it takes half an hour, with an image that `make long NAME=rented-nic` builds"]
async fn guest_takes_its_nic_to_a_cloud_and_home() {
    if !can_run("a migration with a NIC") {
        return;
    }
    let (lab, cluster) = start_at_home().await;
    let nic = lab.get("web")["nicAddresses"].clone();
    let address = nic[0]["ipv4"].as_str().unwrap();

    for (target, device) in [("--to far --keep-nic", "novacron0"), ("--to-own", "e")] {
        lab.step(target);
        lab.run(&format!(
            "novacron vm migrate web {target} --check tcp:80 --check-timeout 10m --timeout 30m"
        ));

        assert_eq!(lab.get("web")["nicAddresses"], nic);
        blocking::eventually(|| greeting(&cluster, 0));
        // At home, this image's networkd ignores the search domain of DHCP.
        blocking::until("db:5432 is not reached", || lab.reaches("db.default.internal", 5432));
        let holders = lab.exec_text(&format!("ip -brief address show to {address}"));
        assert!(holders.starts_with(device) && holders.lines().count() == 1, "{holders}");
    }

    lab.run("novacron vm delete web-before-far web-before-own --now --yes");
    blocking::until("a machine is still billed", || lab.cloud.api.billed_machines().is_empty());
    lab.step("done");
}

/// A group rents a member, whose port is closed at first.
fn burst(lab: &mut Lab) {
    lab.run(&format!("cat >user-data <<'END'\n{USER_DATA}END"));
    lab.run(
        "ssh-keygen -q -t ed25519 -N '' -f key; echo \"ssh_authorized_keys: [$(cat key.pub)]\" >>user-data
         novacron project update default --rent far=0.10/h,1.00/h
         novacron network create shop; novacron image create debian
         for host in h1 h2 h3; do novacron host cordon $host; done
         novacron vm-group create web --min 1 --max 1 --image debian --memory 512 --root-disk 1G --nic shop --rent 0.10/h \
             --label app=web --user-data user-data --publish 8080:80 --health tcp:80 --grace 30m",
    );
    lab.user.until("novacron vm list", "running");
    lab.web = lab.user.run("novacron vm list -o name").1.trim().to_owned();
    lab.user.until(&format!("novacron vm get {}", lab.web), "open UDP port 4792");

    lab.step("the cloud's firewall opens");
    lab.cloud.is_port_open.store(true, Ordering::Relaxed);
    // An emulated boot can take longer than one wait.
    for stage in ["running 'init-local'", "running 'init'", "login:", "novacron-nic:"] {
        lab.user.until(&format!("novacron vm logs {}", lab.web), stage);
    }
    lab.user.until(&lab.exec("cat /greeting"), "grüß Gott");
    lab.run("novacron vm-group wait web --timeout 5m");
}

fn reach_only_what_the_nic_may(lab: &Lab, home: usize) {
    lab.step("the member has booted");
    let host = format!("h{}", home + 1);
    lab.run(&format!("novacron host uncordon {host}; novacron project create hr; novacron network create lan -p hr"));
    let db = lab.create_server("db", "--nic shop --label app=db");
    let stranger = lab.create_server("payroll -p hr", "--nic lan");
    lab.run("novacron firewall create postgres --to app=db --from app=web --port 5432");

    blocking::until("db:5432 is not reached", || lab.reaches("db", 5432));
    blocking::until("db:22 is reached", || !lab.reaches(&db, 22));
    lab.user.check(
        &format!("novacron network why {} db:5432", lab.web),
        0,
        &["only the cloud's firewall"],
    );

    // Root in the machine can send anything into its tunnel.
    let gateway = lab.get("db")["nicAddresses"][0]["gateway"].as_str().unwrap().to_owned();
    lab.run(&lab.exec(&format!(
        "ip route add {stranger} via {gateway}; ip route add 10.77.0.0/24 via {gateway}"
    )));
    assert!(!lab.reaches(&stranger, 5432) && !lab.reaches("10.77.0.1", 7400));
    lab.user.check(
        &lab.exec("timeout 5 bash -c \"</dev/tcp/169.254.47.2/4793\" || echo no agent"),
        0,
        &["no agent"],
    );

    lab.step("the networks are joined");
    lab.run(&lab.exec(&format!("ip route delete {stranger}")));
    lab.run("novacron network join shop hr/lan");
    blocking::until("payroll is not reached", || lab.reaches("payroll.hr.internal", 5432));
    lab.run("novacron vm delete payroll -p hr --now --yes");
}

fn enter(lab: &Lab) {
    lab.step("ssh, cp and usage");
    let web = &lab.web;
    lab.run("sed -i s/IdentityFile=none/IdentityFile=key/ ssh");
    lab.user.until(&format!("novacron vm ssh {web} -- cat /greeting"), "grüß Gott");
    lab.run(&format!(
        "head -c 700000 /dev/urandom >sent; novacron vm cp sent {web}:/copy; novacron vm cp {web}:/copy back; cmp sent back"
    ));
    lab.user.until("novacron api /v1/use/vms", web);
    let usage: Value =
        serde_json::from_str(&lab.user.run(&format!("novacron vm usage {web} -o json")).1).unwrap();
    let used_mib: u64 = usage["memoryMib"].as_str().unwrap().parse().unwrap();
    assert!((20..512).contains(&used_mib), "{usage}");
}

fn lose_gate(lab: &Lab, mut cluster: Cluster, gate: usize, home: usize) {
    lab.run(&lab.exec("systemd-run bash /count"));
    lab.await_echoes();

    lab.step("the gate loses power");
    cluster.power_off_host(gate).unwrap();
    lab.user.until(&lab.exec("ping -c 1 db || true; echo responds"), "responds");
    lab.step("the member responds again");
    lab.await_echoes();

    // The last host without a guest can be drained at once.
    let second = lab.gate();
    if second != home {
        lab.step("the new gate is drained");
        lab.run(&format!("novacron host drain h{}", second + 1));
        assert_eq!(lab.gate(), home);
        lab.await_echoes();
    }

    lab.run("novacron vm-group delete web --yes");
    blocking::until("a machine is still billed", || lab.cloud.api.billed_machines().is_empty());
    lab.step("done");
}
