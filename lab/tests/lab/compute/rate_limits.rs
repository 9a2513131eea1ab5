//! A real guest keeps to its rate limits, whatever happens to its disks.
//!
//! Readers in the guest never pause, so no burst builds up. The rates are low enough for an emulated guest on a busy
//! machine to reach them, and are read from QEMU's counters.

use std::time::{Duration, Instant};

use eventually::Wait;
use novacron_lab::{Cluster, Fencing, InjectedBug};

use super::guest_access::{User, import_image};
use crate::{
    harness::get,
    ticking_guest::{can_run, real_cluster},
};

const WINDOW: Duration = Duration::from_secs(8);
/// Each request of a reader has 128 KiB.
const REQUESTS_PER_MIB: f64 = 8.0;

struct Bench {
    cluster: Cluster,
    user: User,
    id: String,
    /// The index of the node that has the guest.
    node: usize,
}

impl Bench {
    #[track_caller]
    fn run(&self, command: &str) {
        self.user.check(&format!("novacron {command}"), 0, &[]);
    }

    fn start_reader(&self, disk: &str) {
        let read = format!("dd if=/dev/{disk} of=/dev/null bs=128k iflag=direct || sleep 1");
        self.run(&format!(
            "vm exec db -- sh -c '(while :; do {read}; done) </dev/null >/dev/null 2>&1 &'"
        ));
    }

    /// The MiB that the guest has read from each disk.
    fn read_mib(&self) -> Vec<f64> {
        let statistics = self.cluster.virsh(self.node, &["domstats", "--block", &self.id]).unwrap();
        let counters = statistics.lines().filter_map(|line| line.split_once(".rd.bytes="));
        counters.map(|(_, bytes)| bytes.trim().parse::<f64>().unwrap() / 1_048_576.0).collect()
    }

    /// Waits for two windows in a row in which this many disks are read, at a total rate that `is_right`, MiB/s.
    fn await_rate(&self, step: &str, disks: usize, is_right: impl Fn(f64) -> bool) {
        let wait = Wait::start();
        let mut windows = 0;
        while windows < 2 {
            let before = self.read_mib();
            let begun = Instant::now();
            std::thread::sleep(WINDOW);
            let read: Vec<f64> =
                self.read_mib().iter().zip(before).map(|(now, before)| now - before).collect();
            let rate = read.iter().sum::<f64>() / begun.elapsed().as_secs_f64();
            println!("{step}: {rate:.2} MiB/s, {read:?}");

            if is_right(rate) && read.iter().filter(|mib| **mib > 0.0).count() == disks {
                windows += 1;
            } else {
                windows = 0;
                wait.block(format!("{step}: {rate} MiB/s, {read:?}"));
            }
        }
    }

    fn await_limit(&self, step: &str, disks: usize, limit_mib_s: f64) {
        self.await_rate(step, disks, |rate| (rate / limit_mib_s - 1.0).abs() <= 0.15);
    }

    fn on_host(&self, node: usize, script: &str) -> String {
        let output = self.cluster.host_command(node, "sh").args(["-ec", script]).output().unwrap();
        assert!(output.status.success(), "{script}: {output:?}");
        String::from_utf8(output.stdout).unwrap()
    }

    fn await_nic_rules(&self, is_right: impl Fn(&str) -> bool) {
        let wait = Wait::start();
        loop {
            let rules = self.on_host(self.node, "nft list ruleset netdev");
            if is_right(&rules) {
                return;
            }
            wait.block(rules);
        }
    }

    /// Floods the NIC in both directions, until its rules have dropped packets in each.
    fn check_nic_limit(&self) {
        let flood = "timeout 3 dd if=/dev/zero bs=1000 >/dev/udp/192.168.77.3/9 || true";
        self.await_nic_rules(|rules| {
            self.user.run("novacron vm exec db -- ping -q -w 3 -i 0.01 -s 60000 192.168.77.1");
            self.on_host(self.node, &format!("bash -c '{flood}'"));
            rules.matches("over 125000 bytes/second").count() == 2 && !rules.contains("packets 0 ")
        });
        self.user.until("novacron vm exec db -- ping -c 1 192.168.77.1", "1 packets received");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn guest_keeps_its_limits_through_snapshot_attach_migration_and_move() {
    if !can_run("rate limits") {
        return;
    }
    let cluster = real_cluster(Fencing::None, InjectedBug::Nothing).await;
    import_image(&cluster);
    let mut bench = Bench { user: User::new(&cluster), cluster, id: String::new(), node: 0 };

    // Both bridges have one address. They flood packets for .3 to the guest, which ignores them.
    for node in [0, 1] {
        let bridge = "ip link add br7 address 02:00:00:00:00:01 up type bridge
            ip address add 192.168.77.1/24 dev br7
            ip neighbour add 192.168.77.3 lladdr 02:00:00:00:00:03 dev br7";
        bench.on_host(node, bridge);
        bench.user.until(&format!("novacron host get h{} -o json", node + 1), "br7");
    }
    bench.run(
        "vm create db --image access --memory 160M --no-ssh-keys --host h1 --disk 32M --disk 32M \
         --cmdline 'g.tick=0 g.noshell=1 g.unaligned=1' --nic bridge:br7,bandwidth=1mbit --disk-bandwidth 2M",
    );
    bench.id = get(&bench.cluster.client().unwrap(), "db").await.unwrap().id;
    let configure = "ifconfig eth0 192.168.77.2 up && echo configured";
    bench
        .user
        .until(&format!("novacron vm exec db -- sh -c '{configure}' 2>/dev/null"), "configured");
    bench.check_nic_limit();

    bench.start_reader("vda");
    bench.start_reader("vdb");
    bench.await_limit("started", 2, 2.0);

    bench.run("snapshot create db first");
    bench.await_limit("snapshot", 2, 2.0);

    bench.run("volume create data --size 32M");
    bench.run("vm attach db data");
    bench.start_reader("$(ls /sys/block | grep vd | tail -n 1)");
    bench.await_limit("attached", 3, 2.0);

    bench.run("vm update db --no-host");
    bench.run("vm migrate db --to h2");
    bench.node = 1;
    bench.await_limit("migrated", 3, 2.0);
    bench.check_nic_limit();

    bench.run("vm move-disks db --to shared");
    bench.await_limit("moved", 3, 2.0);

    bench.run("project update default --disk-iops 8");
    bench.await_limit("capped", 3, 8.0 / REQUESTS_PER_MIB);

    bench.run("project update default --disk-iops unlimited --accept-loss scope");
    bench.run("vm update db --disk-bandwidth unlimited --nic bridge:br7");
    bench.await_rate("unlimited", 3, |rate| rate > 5.0);
    bench.await_nic_rules(|rules| !rules.contains("novacron_limit"));
}
