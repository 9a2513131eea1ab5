//! A cluster with 10,000 VMs in one network, 200 on each host. Three hosts exist; the others are only in the state.

use std::{
    net::UdpSocket,
    ops::RangeInclusive,
    time::{Duration, Instant},
};

use domain::{network::PublicKey, vm::SpecPatch};
use eventually::LIMIT;
use net_protocol::Link;

use crate::{
    cluster::{Cluster, guest},
    commands::{create_firewall, labels, patch},
    machine::{client, host_address, within},
    world::id,
};

pub const VMS: u128 = 10_000;
const HOSTS: RangeInclusive<u16> = 11..=60;
const REAL_HOSTS: RangeInclusive<u16> = 11..=13;
/// The first VM on each real host, and the second on the first one. Only these have guests.
const SERVERS: [u128; 3] = [100, 101, 102];
const CLIENT: u128 = 150;

pub struct Large {
    cluster: Cluster,
    /// Whether the client has the label that the firewalls accept.
    is_accepted: bool,
}

/// The times of a changed label.
pub struct Change {
    pub entry: Duration,
    pub plan: Duration,
    /// Includes sending the plan to `novacron-net`.
    pub kernel: Duration,
    /// A second change: the entry, and then plan and kernel on all real hosts at the same time.
    pub all: Duration,
}

impl Large {
    /// Every VM has the label that one firewall accepts, and is protected by that firewall and one of 100 others.
    pub fn start() -> Large {
        let mut cluster = Cluster::start(REAL_HOSTS, false);
        let first = *REAL_HOSTS.start();
        let template = client(first).link(host_address(first).into()).unwrap();
        for host in HOSTS.filter(|host| !REAL_HOSTS.contains(host)) {
            let key = PublicKey([host.try_into().unwrap(); 32]);
            let addresses = [host_address(host).into()].into();
            cluster.register(host, Link { key, addresses, ..template.clone() });
        }
        for (vm, host) in (SERVERS[0]..SERVERS[0] + VMS).zip(HOSTS.cycle()) {
            cluster.run("default", vm, host, &format!("nat tier=web,shard={}", vm % 100));
        }
        cluster.commit(create_firewall("all", "from:tier=web 80/udp"));
        for shard in 0..100 {
            let text = format!("to:shard={shard} from:shard={shard} 5432");
            cluster.commit(create_firewall(&format!("shard-{shard}"), &text));
        }
        cluster.apply();
        SERVERS.into_iter().chain([CLIENT]).for_each(|vm| cluster.boot(vm));
        let large = Large { cluster, is_accepted: true };
        large.check();
        large
    }

    fn toggle(&mut self) {
        self.is_accepted = !self.is_accepted;
        let tier = if self.is_accepted { "web" } else { "other" };
        let labels = Some(labels(&format!("tier={tier},shard={}", CLIENT % 100)));
        self.cluster.commit(patch(CLIENT, SpecPatch { labels, ..SpecPatch::default() }));
    }

    /// Changes the label twice: once to time the steps of one host, and once for all hosts.
    pub fn change_label(&mut self) -> Change {
        let host = *REAL_HOSTS.start();
        let ((), entry) = timed(|| self.toggle());
        let (new, plan) = timed(|| self.cluster.plan(host));
        let (problems, kernel) = timed(|| client(host).apply(&new).unwrap());
        assert_eq!(problems, [""; 0]);
        self.cluster.apply();
        self.check();
        let ((), all) = timed(|| {
            self.toggle();
            self.cluster.apply();
        });
        self.check();
        Change { entry, plan, kernel, all }
    }

    /// Checks with packets that the firewalls on all real hosts have followed.
    fn check(&self) {
        let sender = within(&guest(CLIENT), || UdpSocket::bind("0.0.0.0:0").unwrap());
        for vm in SERVERS {
            let receiver = within(&guest(vm), || UdpSocket::bind("0.0.0.0:80").unwrap());
            let timeout = if self.is_accepted { LIMIT } else { Duration::from_millis(50) };
            receiver.set_read_timeout(Some(timeout)).unwrap();
            sender
                .send_to(&[0], (self.cluster.state().vms[&id(vm)].addresses[0].ipv4, 80))
                .unwrap();
            assert_eq!(receiver.recv(&mut [0]).is_ok(), self.is_accepted, "vm{vm}");
        }
    }

    pub fn memory(&self) -> String {
        crate::memory(&self.cluster, *REAL_HOSTS.start())
    }
}

fn timed<T>(work: impl FnOnce() -> T) -> (T, Duration) {
    let started = Instant::now();
    (work(), started.elapsed())
}
