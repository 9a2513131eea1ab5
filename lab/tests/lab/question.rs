//! Diagnoses why a guest has stopped ticking.

use std::time::{Duration, Instant};

use client::v1;
use novacron_lab::{Cluster, Hosts};
use serde_json::{Value, json};

use crate::{
    harness::{cluster_of, guest, spec},
    traveller::{Traveller, possible},
};

/// How long a kernel may take to respond.
const PATIENCE: Duration = Duration::from_secs(30);

impl Traveller {
    /// Returns the evidence that QEMU corrupted this stalled guest: a message from its kernel, or the exclusion of all
    /// other causes. For that, the guest must have been in another QEMU, be in exactly one now, never have run twice,
    /// and have no pending disk I/O. And its kernel must respond while its processes hang.
    ///
    /// # Errors
    /// If another cause is possible, with that cause.
    pub fn damage(&mut self, cluster: &Cluster) -> Result<String, String> {
        if let Some(said) = self.consoles.crash() {
            return Ok(said);
        }
        let hosts = 0..cluster.access.endpoints.len();
        let here: Vec<usize> =
            hosts.filter(|node| !cluster.guests_of(*node, &self.id).is_empty()).collect();
        let &[home] = &*here else { return Err(format!("its QEMUs are on hosts {here:?}")) };
        let processes = cluster.witness(&self.id).map_err(|why| format!("{why:#}"))?.processes;
        if processes.len() < 2 {
            return Err("it has always been in the same QEMU".to_owned());
        }
        let complaints = self.complaints(cluster);
        if !complaints.is_empty() {
            return Err(format!("{complaints:#?}"));
        }
        owes_nothing(cluster, home, &self.id)?;
        self.kernel_answers(cluster, home)
    }

    /// Waits until it has ticked in `count` boots.
    async fn await_boots(&mut self, cluster: &Cluster, count: usize) {
        let begun = Instant::now();
        while self.consoles.boots() < count {
            assert!(begun.elapsed() < PATIENCE * 2, "{} does not come up", self.name);
            tokio::time::sleep(Duration::from_millis(50)).await;
            self.consoles.open_new(cluster, &self.id);
        }
    }

    /// Injects an NMI, and waits for the kernel's message about it.
    fn kernel_answers(&mut self, cluster: &Cluster, home: usize) -> Result<String, String> {
        const ANSWER: &str = "NMI received";
        // The console may have messages from earlier NMIs.
        self.consoles.open_new(cluster, &self.id);
        let before = self.consoles.count(ANSWER);
        cluster
            .virsh(home, &["inject-nmi", &self.id])
            .map_err(|why| format!("it cannot be interrupted: {why:#}"))?;
        let asked = Instant::now();
        while asked.elapsed() < PATIENCE {
            self.consoles.open_new(cluster, &self.id);
            if self.consoles.count(ANSWER) > before {
                return Ok("its kernel responds, but its processes hang".to_owned());
            }
            std::thread::sleep(Duration::from_millis(100));
        }
        Err("its kernel does not respond: its CPU does not run".to_owned())
    }
}

/// Sends a QMP command to a guest's QEMU, and returns the result.
fn ask_qemu(
    cluster: &Cluster,
    home: usize,
    vm: &str,
    command: &str,
    arguments: Value,
) -> Result<Value, String> {
    let command = json!({"execute": command, "arguments": arguments}).to_string();
    let said = cluster.virsh(home, &["qemu-monitor-command", vm, &command]);
    let said = said.map_err(|why| format!("QEMU does not respond: {why:#}"))?;
    let mut said: Value = serde_json::from_str(&said).map_err(|why| format!("{why}: {said}"))?;
    if said["error"].is_null() { Ok(said["return"].take()) } else { Err(said.to_string()) }
}

/// Returns the QOM paths of a guest's virtio disks.
fn disks(cluster: &Cluster, home: usize, vm: &str) -> Result<Vec<String>, String> {
    let devices = ask_qemu(cluster, home, vm, "x-query-virtio", json!({}))?;
    let devices = devices.as_array().into_iter().flatten();
    let disks = devices.filter(|device| device["name"] == "virtio-blk");
    Ok(disks.filter_map(|disk| disk["path"].as_str().map(str::to_owned)).collect())
}

/// Checks that QEMU has completed all of a guest's disk requests.
fn owes_nothing(cluster: &Cluster, home: usize, vm: &str) -> Result<(), String> {
    for path in disks(cluster, home, vm)? {
        let queue = json!({"path": path, "queue": 0});
        let seen = ask_qemu(cluster, home, vm, "x-query-virtio-queue-status", queue)?;
        if seen["inuse"] != 0 {
            return Err(format!("a disk does not respond: {seen}"));
        }
    }
    Ok(())
}

/// Guests stall for several reasons, of which only one is blamed on QEMU.
#[tokio::test(flavor = "multi_thread")]
async fn cause_of_a_stalled_guest_is_diagnosed() {
    if !possible("diagnosis of a stalled guest") {
        return;
    }
    let cluster = cluster_of(1, Hosts::Real).await;
    let client = cluster.client().unwrap();
    guest().import(&cluster, "tiny").unwrap();
    let asleep = "g.tick=3600 g.noshell=1 g.witness=1".to_owned();
    let asleep = v1::VmSpec { cmdline: asleep, ..spec("tiny") };
    let mut asleep = Traveller::create_from(&client, "asleep", asleep).await;
    let mut awake = Traveller::create(&client, "awake", "", Vec::new()).await;
    for guest in [&mut asleep, &mut awake] {
        guest.await_boots(&cluster, 1).await;
        let why = guest.damage(&cluster).unwrap_err();
        assert!(why.contains("the same QEMU"), "{why}");
        cluster.novacron(0, &["vm", "stop", &guest.name, "--force"]).unwrap();
        cluster.novacron(0, &["vm", "start", &guest.name]).unwrap();
        guest.await_boots(&cluster, 2).await;
    }
    let id = awake.id.clone();

    // By then the write of its first tick has completed, and no I/O is pending.
    tokio::time::sleep(Duration::from_secs(2)).await;
    let said = asleep.damage(&cluster).unwrap();
    assert!(said.contains("its kernel responds"), "{said}");

    cluster.novacron(0, &["vm", "pause", "awake"]).unwrap();
    let why = awake.damage(&cluster).unwrap_err();
    assert!(why.contains("its kernel does not respond"), "{why}");
    cluster.novacron(0, &["vm", "resume", "awake"]).unwrap();
    assert!(awake.goes_on(&cluster, 1).await);

    // Throttle the disk to one byte a second.
    let (mut limits, ledger) = (serde_json::Map::new(), disks(&cluster, 0, &id).unwrap().remove(0));
    for limit in ["bps", "bps_rd", "bps_wr", "iops", "iops_rd", "iops_wr"] {
        limits.insert(limit.to_owned(), u8::from(limit == "bps").into());
    }
    limits.insert("id".to_owned(), ledger.into());
    ask_qemu(&cluster, 0, &id, "block_set_io_throttle", limits.into()).unwrap();
    tokio::time::sleep(Duration::from_secs(2)).await;
    let why = awake.damage(&cluster).unwrap_err();
    assert!(why.contains("a disk does not respond"), "{why}");
}
