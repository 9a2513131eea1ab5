//! Migration policies take effect on real guests.
//!
//! A policy limits a migration's bandwidth and copy rounds, and says what happens if the copy cannot catch up or the
//! guest's agent does not respond afterwards. A `TickingGuest` prints consecutive numbers (ticks) and writes them to a
//! shared disk; `duplicate_evidence` is empty unless it ran twice at once. Without KVM, QEMU itself sometimes corrupts
//! a migrating guest, so a test tries up to `ATTEMPTS` guests.

use std::time::{Duration, Instant};

use client::{Client, v1};
use eventually::{LIMIT, Wait};
use novacron_lab::{Cluster, Fencing, InjectedBug};

use crate::{
    harness::get,
    ticking_guest::{ATTEMPTS, TickingGuest, can_run, get_operation, migrate, real_cluster},
};

/// A guest that rewrites 12 MiB as fast as it can. Copying them takes two seconds, and by then they are dirty again.
const BUSY_CMDLINE: &str = "g.dirty=12 g.rush=1";

fn set_policy(cluster: &Cluster, words: &[&str]) {
    cluster.novacron(0, &[&["migration-policy", "set"], words].concat()).unwrap();
}

/// Sends a command to a guest's agent, retrying until it responds.
async fn send_to_agent(cluster: &Cluster, node: usize, vm: &str, command: &str) {
    let command = format!(r#"{{"execute":"{command}"}}"#);
    let wait = Wait::start();
    while let Err(reason) = cluster.virsh(node, &["qemu-agent-command", vm, &command]) {
        wait.pause(format!("its agent does not answer {command}: {reason}")).await;
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn policy_decides_the_outcome_of_a_stalled_migration() {
    if !can_run("policies for real guests") {
        return;
    }
    let cluster = real_cluster(Fencing::None, InjectedBug::Nothing).await;
    let client = cluster.client().unwrap();
    for attempt in 1..=ATTEMPTS {
        if follows_its_policy(&cluster, &client, &format!("busy-{attempt}")).await {
            return;
        }
    }
    panic!("QEMU damaged {ATTEMPTS} guests");
}

/// Migrates a guest under one policy after another. Returns false if QEMU corrupted it.
async fn follows_its_policy(cluster: &Cluster, client: &Client, vm: &str) -> bool {
    let mut guest = TickingGuest::create(client, vm, BUSY_CMDLINE, vec![]).await;
    let slow = ["-l", "pace=slow", "--bandwidth", "6", "--rounds", "3", "--never-slow-down"];
    // `patient` has the same limits, but applies to the project instead of the label. It must never be chosen.
    set_policy(cluster, &[&["patient"], &slow[2..], &["-p", "default"]].concat());
    cluster.novacron(0, &["vm", "update", vm, "--label", "pace=slow"]).unwrap();
    // Columns: policy, downtime that it allows a stalled copy (ms), final status, a part of the message.
    let cases = [
        // A policy for labels takes precedence over one for a project.
        ("gives-up", "0", "rolled_back", "the guest writes memory faster than it can be copied"),
        ("insists", "20000", "done", ""),
    ];
    for (name, stalled_ms, status, reason) in cases {
        let words = ["--stalled-downtime", stalled_ms, "--connections", "2"];
        set_policy(cluster, &[&[name], &slow[..], &words].concat());
        assert!(guest.keeps_ticking(cluster, 5).await);
        let (begun, before) = (Instant::now(), get(client, vm).await.unwrap());
        let operation = migrate(client, vm, "", 0).await;
        let mut allowed_ms = 0;
        let ended = client.wait(&operation, LIMIT, |seen| {
            allowed_ms = seen.progress.map_or(allowed_ms, |copy| copy.allowed_downtime_ms);
        });
        let ended = ended.await.unwrap();
        assert_eq!((&*ended.status, &*ended.migration_policy), (status, name), "{ended:?}");
        assert!(ended.message.contains(reason), "{}", ended.message);
        let after = get(client, vm).await.unwrap();
        assert_eq!(after.host == before.host, status == "rolled_back");
        if !guest.arrived_intact(cluster).await {
            cluster.novacron(0, &["migration-policy", "delete", name]).unwrap();
            return false;
        }
        assert_eq!(guest.duplicate_evidence(cluster), [""; 0]);
        println!("{name}: {status} after {:.1?}, {allowed_ms} ms allowed", begun.elapsed());
        cluster.novacron(0, &["migration-policy", "delete", name]).unwrap();
    }
    true
}

#[tokio::test(flavor = "multi_thread")]
async fn guest_whose_agent_does_not_respond_migrates_back() {
    if !can_run("an unresponsive guest") {
        return;
    }
    let cluster = real_cluster(Fencing::None, InjectedBug::Nothing).await;
    let client = cluster.client().unwrap();
    set_policy(&cluster, &["careful", "--when-silent", "return"]);
    for attempt in 1..=ATTEMPTS {
        if migrates_back(&cluster, &client, &format!("quiet-{attempt}")).await {
            return;
        }
    }
    panic!("none of {ATTEMPTS} guests migrated back");
}

/// Makes a guest migrate back. Returns false if QEMU corrupted it, or it arrived before its agent was muted.
async fn migrates_back(cluster: &Cluster, client: &Client, name: &str) -> bool {
    let disks = vec![v1::Disk { size_mib: 16 }];
    let mut guest = TickingGuest::create(client, name, "g.agent=1", disks).await;
    assert!(guest.keeps_ticking(cluster, 5).await);
    send_to_agent(cluster, guest.host(client).await, &guest.id, "guest-ping").await;
    let moved = migrate(client, name, "", 0).await;
    let moved = client.wait(&moved, LIMIT, |_| ()).await.unwrap();
    assert_eq!(moved.status, "done", "{}", moved.message);

    if !guest.arrived_intact(cluster).await {
        return false;
    }
    // Mute its agent during the copy.
    let source = guest.host(client).await;
    let begun = Instant::now();
    let operation = migrate(client, name, "", 12).await;
    let wait = Wait::start().every(Duration::from_millis(50));
    while get_operation(client, &operation).await.is_none_or(|seen| seen.progress.is_none()) {
        wait.pause("it is not copied").await;
    }
    // `guest-hush` is a command of the test guest's agent, after which it no longer responds.
    send_to_agent(cluster, source, &guest.id, "guest-hush").await;
    let current = get_operation(client, &operation).await;
    let in_time =
        current.is_some_and(|seen| seen.steps.last().is_some_and(|step| step.name == "copy"));
    let ended = client
        .wait(&operation, LIMIT * 2, |_| guest.consoles.open_new(cluster, &guest.id))
        .await
        .unwrap();
    // The guest may have arrived and responded before its agent was muted.
    if ended.status == "done" {
        assert!(!in_time, "its agent was muted in time, but it did not migrate back");
        println!("its agent was muted too late: {}", ended.message);
        return false;
    }
    if ended.status != "rolled_back" {
        let (message, words) = (&ended.message, guest.consoles.last_lines());
        assert!(guest.consoles.crash_message().is_some(), "{}: {message}\n{words}", ended.status);
        return false;
    }
    assert_eq!(guest.host(client).await, source);
    if !guest.arrived_intact(cluster).await {
        return false;
    }
    assert_eq!(guest.duplicate_evidence(cluster), [""; 0]);
    let steps: Vec<_> = ended.steps.iter().map(|step| &*step.name).collect();
    println!("{} after {:.1?}: {}", ended.message, begun.elapsed(), steps.join(" "));
    true
}
