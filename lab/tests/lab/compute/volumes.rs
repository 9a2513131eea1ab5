//! A guest counts on each of its disks, and prints each number once it is flushed. Processes are killed while disks are
//! attached, grown, snapshotted, merged, rolled back and detached. No number may be lost, and a rollback must restore
//! the snapshot's data.
//!
//! The VM `db` is a real guest (`g.write=1`), and `data` a volume. A disk's count continues from the number stored on
//! it, so it jumps back only after a rollback or a lost write.

use std::{collections::BTreeMap, time::Duration};

use client::{Client, v1};
use eventually::{LIMIT, eventually};
use novacron_lab::{Cluster, ClusterOptions, Fencing, Hosts, InjectedBug};

use crate::{
    harness::{await_phase, guest, options, spec, start},
    ticking_guest::{TickingGuest, can_run, real_cluster},
};

/// The commands that run in this order for each fault, with the number of disks that `db` has afterwards.
const COMMANDS: [(&str, usize); 9] = [
    ("vm attach db data", 2),
    ("volume resize data SIZE", 2),
    ("snapshot create db first", 2),
    ("snapshot delete db first", 2),
    (SNAPSHOT, 2),
    (ROLLBACK, 2),
    ("snapshot delete db second", 2),
    ("snapshot delete db replaced-1", 2),
    ("vm detach db data", 1),
];
/// In `COMMANDS`, `SIZE` grows with each fault, and `replaced-1` is the snapshot that the rollback takes of the data
/// that it replaces.
const SNAPSHOT: &str = "snapshot create db second";
const ROLLBACK: &str = "vm rollback db second";

/// The process to kill shortly after a request.
#[derive(Clone, Copy, Debug)]
enum Fault {
    Driver,
    Libvirtd,
    Guest,
    /// The node that drives the VM's host.
    Node,
    Leader,
}

const FAULTS: [Fault; 5] =
    [Fault::Driver, Fault::Libvirtd, Fault::Guest, Fault::Node, Fault::Leader];

/// The longest delay between a response and the fault, milliseconds.
const DELAY_MAX_MS: u64 = 600;

/// The printed numbers, by disk.
type NumbersByDisk = BTreeMap<String, Vec<u32>>;

struct Trial {
    cluster: Cluster,
    client: Client,
    guest: TickingGuest,
}

impl Trial {
    /// Returns the numbers that the guest has printed, in order.
    fn numbers(&mut self) -> NumbersByDisk {
        self.guest.consoles.open_new(&self.cluster, &self.guest.id);
        let mut numbers = NumbersByDisk::new();
        for line in self.guest.consoles.lines_after("flushed ") {
            let (disk, number) = line.split_once(' ').unwrap();
            numbers.entry(disk.to_owned()).or_default().push(number.parse().unwrap());
        }
        numbers
    }

    /// Waits until the guest has written more numbers to `disks` disks. Returns all numbers so far.
    async fn await_writes(&mut self, disks: usize) -> NumbersByDisk {
        let before = self.numbers();
        eventually(async || {
            let now = self.numbers();
            let more = |(disk, all): &(&String, &Vec<u32>)| {
                all.len() > before.get(*disk).map_or(0, Vec::len) + 2
            };
            if now.iter().filter(more).count() >= disks {
                return Ok(now);
            }
            let output = self.guest.consoles.last_lines();
            Err(format!("fewer than {disks} disks are written to:\n{output}"))
        })
        .await
    }

    /// Runs a command, injects a fault, and checks that the command completes in the end.
    async fn run_with_fault(&mut self, command: &str, fault: Fault) {
        let words: Vec<&str> = command.split(' ').collect();
        let response = self.cluster.novacron(0, &[&*words, &["--async"]].concat()).unwrap();
        tokio::time::sleep(Duration::from_millis(fastrand::u64(0..DELAY_MAX_MS))).await;
        let host = self.guest.host(&self.client).await;
        // A process that restarts by itself may still be down from the last fault.
        let node = match fault {
            Fault::Driver => self.cluster.kill_driver(host).ok().and(None),
            Fault::Libvirtd => self.cluster.kill_libvirtd(host).ok().and(None),
            Fault::Guest => self.cluster.kill_guest(host, &self.guest.id).ok().and(None),
            Fault::Node => Some(host),
            Fault::Leader => self.cluster.leader().await.unwrap(),
        };
        if let Some(node) = node {
            self.cluster.kill(node).unwrap();
            self.cluster.start_node(node).unwrap();
            self.cluster.await_ready(node).await.unwrap();
        }
        // A change that completes in its own log entry has no operation.
        let operation = response.trim();
        if !operation.is_empty() {
            let ended = self.client.wait(operation, LIMIT, |_| ()).await.unwrap();
            if ended.status != "done" {
                println!("  retrying, since it was {}: {}", ended.status, ended.message);
                self.cluster.novacron(0, &words).unwrap();
            }
        }
        // Skip the restart backoff of a guest that was killed several times.
        self.cluster.novacron(0, &["vm", "start", "db"]).unwrap();
        await_phase(&self.client, "db", "running").await;
    }
}

/// Returns the numbers at which each disk's count jumped back.
fn jumps_back(numbers: &NumbersByDisk) -> NumbersByDisk {
    let back = |all: &[u32]| -> Vec<u32> {
        let pairs = all.windows(2).filter(|pair| pair[1] <= pair[0]);
        pairs.map(|pair| pair[1]).collect()
    };
    let of = numbers.iter().map(|(disk, all)| (disk.clone(), back(all)));
    of.filter(|(_, back)| !back.is_empty()).collect()
}

#[tokio::test(flavor = "multi_thread")]
async fn flushed_writes_survive_every_kill() {
    if !can_run("disks under faults") {
        return;
    }
    fastrand::seed(novacron_lab::seed());
    let cluster = real_cluster(Fencing::None, InjectedBug::Nothing).await;
    let client = cluster.client().unwrap();
    cluster.novacron(0, &["volume", "create", "data", "--size", "64M"]).unwrap();
    let cmdline = "g.tick=0 g.noshell=1 g.write=1".to_owned();
    let disks = vec![v1::Disk { size_mib: 64 }];
    let wanted = v1::VmSpec { cmdline, disks, ..spec("tiny") };
    let guest = TickingGuest::create_from(&client, "db", wanted).await;
    let mut trial = Trial { cluster, client, guest };
    let (mut before, mut snapshot_ranges) = (trial.await_writes(1).await, Vec::new());
    for (turn, fault) in FAULTS.into_iter().enumerate() {
        for (command, disks) in COMMANDS {
            println!("{command}; {fault:?}");
            trial
                .run_with_fault(&command.replace("SIZE", &format!("{}M", 80 + turn * 16)), fault)
                .await;
            let now = trial.await_writes(disks).await;
            let mut expected = jumps_back(&before);
            // The snapshot was taken between the two readings, so a rollback must continue within this range.
            if command == SNAPSHOT {
                let snapshot_range = |(disk, all): (&String, &Vec<u32>)| {
                    let earliest = before[disk].last().unwrap() + 1;
                    (disk.clone(), earliest..=all.last().unwrap() + 1)
                };
                snapshot_ranges = now.iter().map(snapshot_range).collect();
            }
            if command == ROLLBACK {
                for (disk, snapshot_range) in snapshot_ranges.drain(..) {
                    let to = *jumps_back(&now)[&disk].last().unwrap();
                    assert!(
                        snapshot_range.contains(&to),
                        "{disk} went back to {to} and not to {snapshot_range:?}"
                    );
                    expected.entry(disk).or_default().push(to);
                }
            }
            assert_eq!(jumps_back(&now), expected, "after {command} with {fault:?}");
            before = now;
        }
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_snapshot_restores_a_volume_that_another_vm_has_written_to() {
    if !can_run("a volume with snapshots of two VMs") {
        return;
    }
    let cluster = start(ClusterOptions { nodes: 1, ..options(Hosts::Real) }).await;
    guest().import(&cluster, "tiny").unwrap();
    let client = cluster.client().unwrap();
    let run = |cluster: &Cluster, commands: &[&str]| {
        for command in commands {
            cluster.novacron(0, &command.split(' ').collect::<Vec<_>>()).unwrap();
        }
    };
    let writer = v1::VmSpec { cmdline: "g.tick=0 g.noshell=1 g.write=1".into(), ..spec("tiny") };
    let guest = TickingGuest::create_from(&client, "db", writer.clone()).await;
    let mut other = TickingGuest::create_from(&client, "other", writer).await;
    let mut trial = Trial { cluster, client, guest };
    run(&trial.cluster, &["volume create data --size 64M", "vm attach db data"]);
    let (disk, before) = trial.await_writes(1).await.pop_first().unwrap();
    run(&trial.cluster, &["snapshot create db kept"]);
    let snapshot_range =
        before[before.len() - 1]..=*trial.await_writes(1).await[&disk].last().unwrap();
    run(&trial.cluster, &["vm detach db data", "vm attach other data"]);

    // The other VM's host merges all layers that no snapshot keeps.
    std::mem::swap(&mut trial.guest, &mut other);
    run(&trial.cluster, &["snapshot create other gone", "snapshot delete other gone"]);
    for _ in 0..10 {
        trial.await_writes(1).await;
    }
    std::mem::swap(&mut trial.guest, &mut other);
    run(&trial.cluster, &["vm detach other data", "vm attach db data"]);
    trial.await_writes(1).await;
    run(&trial.cluster, &["vm rollback db kept"]);
    let back = jumps_back(&trial.await_writes(1).await).remove(&disk).unwrap_or_default();
    assert!(
        matches!(back[..], [to] if snapshot_range.contains(&to)),
        "{back:?} is not in {snapshot_range:?}"
    );
}

/// A volume was attached after the backup. The restored cluster considers it free, and the guest keeps it.
#[tokio::test(flavor = "multi_thread")]
async fn a_volume_attached_after_the_backup_is_attached_again() {
    if !can_run("volumes after a restore") {
        return;
    }
    let cluster = start(ClusterOptions { nodes: 1, ..options(Hosts::Real) }).await;
    guest().import(&cluster, "tiny").unwrap();
    let client = cluster.client().unwrap();
    let run = |cluster: &Cluster, words: &str| {
        cluster.novacron(0, &words.split(' ').collect::<Vec<_>>()).unwrap()
    };
    run(&cluster, "volume create data --size 64M");
    let cmdline = "g.tick=0 g.noshell=1 g.write=1".to_owned();
    let guest =
        TickingGuest::create_from(&client, "db", v1::VmSpec { cmdline, ..spec("tiny") }).await;
    run(&cluster, "cluster backup --out saved.backup");
    run(&cluster, "vm attach db data");
    let mut trial = Trial { cluster, client, guest };
    trial.await_writes(1).await;
    let guests = trial.cluster.guest_pids(0);

    trial.cluster.kill(0).unwrap();
    run(&trial.cluster, "node reset --yes");
    run(&trial.cluster, "init --restore saved.backup --access-out new.json");
    trial.cluster.write_access(&trial.cluster.access_of(0, "new.json").unwrap()).unwrap();
    trial.cluster.start_node(0).unwrap();
    assert!(!run(&trial.cluster, "volume list --columns name,vm").contains("db"));
    run(&trial.cluster, "vm attach db data");
    assert!(run(&trial.cluster, "volume list --columns name,vm").contains("db"));
    trial.await_writes(1).await;
    assert_eq!(trial.cluster.guest_pids(0), guests, "the guest was restarted");
    run(&trial.cluster, "vm detach db data");
}
