//! Real guests migrate between real hypervisors without losing a tick of the counter that they print. Paused and
//! stopped VMs migrate too, and do not run meanwhile.
//!
//! A `TickingGuest` prints consecutive numbers (ticks) and writes them to a shared disk; `duplicate_evidence` is empty
//! unless it ran twice at once. Without KVM, QEMU itself sometimes corrupts a migrating guest, so a test tries up to
//! `ATTEMPTS` guests. `migrate(client, vm, "", 0)` names no target and no bandwidth limit.

use std::time::Instant;

use client::{Client, v1};
use eventually::LIMIT;
use novacron_lab::{Cluster, Fencing, InjectedBug, step_start_us};

use crate::{
    harness::{await_phase, get},
    ticking_guest::{ATTEMPTS, TickingGuest, can_run, migrate, real_cluster},
};

#[tokio::test(flavor = "multi_thread")]
async fn a_guest_moves_and_never_misses_a_tick() {
    if !can_run("migrations of real guests") {
        return;
    }
    let cluster = real_cluster(Fencing::None, InjectedBug::Nothing).await;
    let client = cluster.client().unwrap();
    for (kind, disks) in [("plain", vec![]), ("disks", vec![v1::Disk { size_mib: 64 }])] {
        let mut attempt = 1;
        while !migrates_twice(&cluster, &client, &format!("{kind}-{attempt}"), disks.clone()).await
        {
            attempt += 1;
            assert!(attempt <= ATTEMPTS, "QEMU damaged them all");
        }
    }
}

/// Migrates a guest twice. Returns false if QEMU corrupted it.
async fn migrates_twice(
    cluster: &Cluster,
    client: &Client,
    name: &str,
    disks: Vec<v1::Disk>,
) -> bool {
    let mut guest = TickingGuest::create(client, name, "", disks).await;
    for moves in 1..=2 {
        assert!(guest.keeps_ticking(cluster, 5).await);
        let before = get(client, name).await.unwrap();
        let begun = Instant::now();
        let operation = migrate(client, name, "", 0).await;
        let ended = client.wait(&operation, LIMIT, |_| ()).await.unwrap();
        assert_eq!(ended.status, "done", "{}", ended.message);
        let took = begun.elapsed();
        let after = get(client, name).await.unwrap();
        assert_ne!(after.host, before.host);
        if !guest.arrived_intact(cluster).await {
            return false;
        }
        assert_eq!(guest.duplicate_evidence(cluster), [""; 0]);
        assert_eq!(guest.consoles.migrations(), Ok(moves));
        let history = cluster.execution_history(&guest.id).unwrap();
        let last = history.last().unwrap();
        assert_eq!(last.host, guest.host(client).await);
        assert_eq!(guest.ran_before_switch(cluster, &ended, last.host), None);
        let gap = history.gap_before_us(&last).unwrap();
        let ticks = cluster.ledger(&guest.id).unwrap().ticks();
        assert!(ticks > 5, "the guest writes nothing to its disk");
        println!(
            "{name}: {} -> {} in {took:.1?}, downtime {} ms, {ticks} ticks on disk",
            before.host,
            after.host,
            gap / 1_000
        );
    }
    true
}

/// Migrates a paused or stopped VM, and checks that it does not run meanwhile.
async fn migrate_inactive(cluster: &Cluster, client: &Client, vm: &v1::Vm) -> v1::Vm {
    let begun = Instant::now();
    let operation = migrate(client, &vm.name, "", 0).await;
    let ended = client.wait(&operation, LIMIT, |_| ()).await.unwrap();
    assert_eq!(ended.status, "done", "{}", ended.message);
    let after = get(client, &vm.name).await.unwrap();
    assert_ne!(after.host, vm.host);
    assert_eq!(after.phase, vm.phase);
    let since = step_start_us(&ended, "reserve").unwrap();
    let history = cluster.execution_history(&vm.id).unwrap();
    let executed: Vec<_> = (0..3).filter_map(|host| history.first_since(host, since)).collect();
    assert!(executed.is_empty(), "it was executed: {executed:?}");
    println!("{}: {} -> {} in {:.1?}", vm.phase, vm.host, after.host, begun.elapsed());
    after
}

#[tokio::test(flavor = "multi_thread")]
async fn paused_and_stopped_vms_migrate() {
    if !can_run("migrations of paused and stopped VMs") {
        return;
    }
    let cluster = real_cluster(Fencing::None, InjectedBug::Nothing).await;
    let client = cluster.client().unwrap();
    let disks = vec![v1::Disk { size_mib: 64 }];
    let mut guest = TickingGuest::create(&client, "still", "g.count=1", disks).await;
    assert!(guest.keeps_ticking(&cluster, 5).await);

    cluster.novacron(0, &["vm", "pause", "still"]).unwrap();
    await_phase(&client, "still", "paused").await;
    let vm = get(&client, "still").await.unwrap();
    let vm = migrate_inactive(&cluster, &client, &vm).await;
    // A paused guest that has migrated must run before it can migrate again.
    let operation = migrate(&client, "still", "", 0).await;
    let ended = client.wait(&operation, LIMIT, |_| ()).await.unwrap();
    assert_eq!(ended.status, "rolled_back");
    assert!(ended.message.contains("resume it first"), "{}", ended.message);
    assert_eq!(get(&client, "still").await.unwrap().host, vm.host);
    cluster.novacron(0, &["vm", "resume", "still"]).unwrap();
    assert!(guest.keeps_ticking(&cluster, 5).await);
    assert_eq!(guest.duplicate_evidence(&cluster), [""; 0]);

    // The guest has booted once with this disk, so after the move it must count 2.
    cluster.novacron(0, &["vm", "stop", "still", "--force"]).unwrap();
    await_phase(&client, "still", "stopped").await;
    let vm = get(&client, "still").await.unwrap();
    let vm = migrate_inactive(&cluster, &client, &vm).await;
    cluster.novacron(0, &["vm", "start", "still"]).unwrap();
    await_phase(&client, "still", "running").await;
    assert!(guest.keeps_ticking(&cluster, 5).await);
    let output = std::fs::read_to_string(cluster.console_file(&vm.host, &vm.id)).unwrap();
    assert!(output.contains("disk-count 2"), "{output}");
    assert_eq!(guest.duplicate_evidence(&cluster), [""; 0]);
}
