//! Diagnoses why a test guest has stopped printing its ticks, the running counter on its console.
//!
//! Without KVM, QEMU itself sometimes corrupts a migrating guest. Tests excuse that, but no other cause. QMP is QEMU's
//! control protocol, and an NMI is an interrupt that a kernel cannot ignore.

use std::time::{Duration, Instant};

use client::v1;
use eventually::{Wait, blocking::eventually};
use novacron_lab::{Cluster, Hosts};
use serde_json::{Value, json};

use crate::{
    harness::{cluster_of, guest, spec},
    ticking_guest::{TickingGuest, can_run},
};

/// How long a kernel may take to respond. Silence for this long is a result, so it is not the limit of other waits.
const TIMEOUT: Duration = Duration::from_secs(30);

impl TickingGuest {
    /// Returns the evidence that QEMU corrupted this stalled guest in a migration: a message from its kernel, or the
    /// exclusion of all other causes. For that, the guest must have been in another QEMU, be in exactly one now, never
    /// have run twice, and have no pending disk I/O. And its kernel must respond while its processes hang.
    ///
    /// # Errors
    /// If another cause is possible, with that cause.
    pub fn diagnose(&mut self, cluster: &Cluster) -> Result<String, String> {
        if let Some(output) = self.consoles.crash_message() {
            return Ok(output);
        }
        let hosts = 0..cluster.access.endpoints.len();
        let running_on: Vec<usize> =
            hosts.filter(|node| !cluster.guest_pids_of(*node, &self.id).is_empty()).collect();
        let &[host] = &*running_on else {
            return Err(format!("its QEMUs are on hosts {running_on:?}"));
        };
        let processes =
            cluster.execution_history(&self.id).map_err(|reason| format!("{reason:#}"))?.processes;
        if processes.len() < 2 {
            return Err("it has always been in the same QEMU".to_owned());
        }
        let evidence = self.duplicate_evidence(cluster);
        if !evidence.is_empty() {
            return Err(format!("{evidence:#?}"));
        }
        check_no_pending_io(cluster, host, &self.id)?;
        self.probe_kernel(cluster, host)
    }

    /// Waits until it has ticked in `count` boots.
    async fn await_boots(&mut self, cluster: &Cluster, count: usize) {
        let wait = Wait::start();
        while self.consoles.boots() < count {
            wait.pause(format!("{} does not come up", self.name)).await;
            self.consoles.open_new(cluster, &self.id);
        }
    }

    /// Injects an NMI, and waits for the kernel's message about it.
    fn probe_kernel(&mut self, cluster: &Cluster, host: usize) -> Result<String, String> {
        const NMI_MESSAGE: &str = "NMI received";
        // The console may have messages from earlier NMIs.
        self.consoles.open_new(cluster, &self.id);
        let before = self.consoles.count(NMI_MESSAGE);
        cluster
            .virsh(host, &["inject-nmi", &self.id])
            .map_err(|reason| format!("it cannot be interrupted: {reason:#}"))?;
        let begun = Instant::now();
        while begun.elapsed() < TIMEOUT {
            self.consoles.open_new(cluster, &self.id);
            if self.consoles.count(NMI_MESSAGE) > before {
                return Ok("its kernel responds, but its processes hang".to_owned());
            }
            std::thread::sleep(Duration::from_millis(100));
        }
        Err("its kernel does not respond: its CPU does not run".to_owned())
    }
}

/// Sends a QMP command to a guest's QEMU, and returns the result.
fn qmp(
    cluster: &Cluster,
    host: usize,
    vm: &str,
    command: &str,
    arguments: Value,
) -> Result<Value, String> {
    let command = json!({"execute": command, "arguments": arguments}).to_string();
    let output = cluster.virsh(host, &["qemu-monitor-command", vm, &command]);
    let output = output.map_err(|reason| format!("QEMU does not respond: {reason:#}"))?;
    let mut output: Value =
        serde_json::from_str(&output).map_err(|reason| format!("{reason}: {output}"))?;
    if output["error"].is_null() { Ok(output["return"].take()) } else { Err(output.to_string()) }
}

/// Returns the QOM paths of a guest's virtio disks.
fn disks(cluster: &Cluster, host: usize, vm: &str) -> Result<Vec<String>, String> {
    let devices = qmp(cluster, host, vm, "x-query-virtio", json!({}))?;
    let devices = devices.as_array().into_iter().flatten();
    let disks = devices.filter(|device| device["name"] == "virtio-blk");
    Ok(disks.filter_map(|disk| disk["path"].as_str().map(str::to_owned)).collect())
}

/// Checks that QEMU has completed all of a guest's disk requests.
fn check_no_pending_io(cluster: &Cluster, host: usize, vm: &str) -> Result<(), String> {
    for path in disks(cluster, host, vm)? {
        let queue = json!({"path": path, "queue": 0});
        let seen = qmp(cluster, host, vm, "x-query-virtio-queue-status", queue)?;
        if seen["inuse"] != 0 {
            return Err(format!("a disk does not respond: {seen}"));
        }
    }
    Ok(())
}

/// Guests stall for several reasons, of which only one is blamed on QEMU.
#[tokio::test(flavor = "multi_thread")]
async fn cause_of_a_stalled_guest_is_diagnosed() {
    if !can_run("diagnosis of a stalled guest") {
        return;
    }
    let cluster = cluster_of(1, Hosts::Real).await;
    let client = cluster.client().unwrap();
    guest().import(&cluster, "tiny").unwrap();
    // `asleep` ticks once an hour, so it looks like a guest whose processes hang. `g.witness` adds the ledger, a disk
    // to which each tick is written.
    let asleep = "g.tick=3600 g.noshell=1 g.witness=1".to_owned();
    let asleep = v1::VmSpec { cmdline: asleep, ..spec("tiny") };
    let mut asleep = TickingGuest::create_from(&client, "asleep", asleep).await;
    let mut awake = TickingGuest::create(&client, "awake", "", Vec::new()).await;
    for guest in [&mut asleep, &mut awake] {
        guest.await_boots(&cluster, 1).await;
        let reason = guest.diagnose(&cluster).unwrap_err();
        assert!(reason.contains("the same QEMU"), "{reason}");
        // A restart gives it a second QEMU, as a migration would.
        cluster.novacron(0, &["vm", "stop", &guest.name, "--force"]).unwrap();
        cluster.novacron(0, &["vm", "start", &guest.name]).unwrap();
        guest.await_boots(&cluster, 2).await;
    }
    let id = awake.id.clone();

    // The write of its first tick may still be pending.
    let output = eventually(|| asleep.diagnose(&cluster));
    assert!(output.contains("its kernel responds"), "{output}");

    cluster.novacron(0, &["vm", "pause", "awake"]).unwrap();
    let reason = awake.diagnose(&cluster).unwrap_err();
    assert!(reason.contains("its kernel does not respond"), "{reason}");
    cluster.novacron(0, &["vm", "resume", "awake"]).unwrap();
    assert!(awake.keeps_ticking(&cluster, 1).await);

    // Throttle the disk to one byte a second.
    let (mut limits, ledger) = (serde_json::Map::new(), disks(&cluster, 0, &id).unwrap().remove(0));
    for limit in ["bps", "bps_rd", "bps_wr", "iops", "iops_rd", "iops_wr"] {
        limits.insert(limit.to_owned(), u8::from(limit == "bps").into());
    }
    limits.insert("id".to_owned(), ledger.into());
    qmp(&cluster, 0, &id, "block_set_io_throttle", limits.into()).unwrap();
    eventually(|| match awake.diagnose(&cluster) {
        Err(reason) if reason.contains("a disk does not respond") => Ok(()),
        other => Err(format!("{other:?}")),
    });
}
