//! Disks in a pool: real guests migrate without copying them, and fail over with them.
//!
//! The pool `shared` is a directory that all three real hosts use. The guest `db` counts its boots on its disk
//! (`g.count=1`), so a rising count proves that it still has the same disk. Without KVM, QEMU itself sometimes corrupts
//! a migrating guest, so a test tries up to `ATTEMPTS` guests.

use std::time::Instant;

use client::{Client, v1};
use eventually::{LIMIT, Wait, eventually};
use novacron_lab::{Cluster, Fencing, InjectedBug};

use crate::{
    compute::failover::{await_failover, await_hosts},
    harness::{self, await_phase, create, get, spec},
    ticking_guest::{ATTEMPTS, TickingGuest, can_run, migrate, real_cluster},
};

/// Returns the boot count on the guest's disk, from its console on its current host.
fn boot_count(cluster: &Cluster, vm: &v1::Vm) -> Option<u32> {
    let output = std::fs::read_to_string(cluster.console_file(&vm.host, &vm.id)).ok()?;
    output
        .lines()
        .filter_map(|line| line.trim().strip_prefix("disk-count "))
        .next_back()?
        .parse()
        .ok()
}

async fn await_boots(cluster: &Cluster, client: &Client, name: &str, count: u32) {
    eventually(async || {
        let seen = boot_count(cluster, &get(client, name).await.unwrap());
        if seen == Some(count) {
            return Ok(());
        }
        Err(format!("it was booted {seen:?} times with its disk, not {count}"))
    })
    .await;
}

fn disks(cluster: &Cluster, vm: &str) -> Vec<String> {
    let files = std::fs::read_dir(cluster.pool().join("vms").join(vm));
    let names = files.into_iter().flatten().map(|file| file.unwrap().file_name());
    names.map(|name| name.into_string().unwrap()).collect()
}

#[tokio::test(flavor = "multi_thread")]
async fn disks_in_a_pool_outlive_their_host() {
    if !can_run("disks in a pool") {
        return;
    }
    let mut cluster = real_cluster(Fencing::GuardsAndAgents, InjectedBug::Nothing).await;
    let client = cluster.client().unwrap();
    await_hosts(&client, "guarded and pooled", |host| {
        host.fencing == "guard" && host.pools == ["shared"]
    })
    .await;
    let cmdline = "g.tick=0.1 g.noshell=1 g.witness=1 g.count=1";
    let wanted = v1::VmSpec {
        cmdline: cmdline.to_owned(),
        pool: "shared".to_owned(),
        failover: "restart".to_owned(),
        disks: vec![v1::Disk { size_mib: 64 }],
        ..spec("tiny")
    };
    let mut attempts = 1..=ATTEMPTS;
    let mut guest = loop {
        attempts.next().expect("QEMU damaged them all");
        let mut guest = TickingGuest::create_from(&client, "db", wanted.clone()).await;
        await_boots(&cluster, &client, "db", 1).await;
        assert_eq!(disks(&cluster, &guest.id), ["disk-0.qcow2"]);

        // A live migration leaves the disk in place.
        assert!(guest.keeps_ticking(&cluster, 5).await);
        let operation = migrate(&client, "db", "", 0).await;
        let ended = client.wait(&operation, LIMIT, |_| ()).await.unwrap();
        assert_eq!(ended.status, "done", "{}", ended.message);
        if guest.arrived_intact(&cluster).await {
            break guest;
        }
        cluster.novacron(0, &["vm", "delete", "db", "--now"]).unwrap();
    };
    assert_eq!(guest.duplicate_evidence(&cluster), [""; 0]);
    assert_eq!(guest.consoles.migrations(), Ok(1));

    // A stopped VM migrates too.
    cluster.novacron(0, &["vm", "stop", "db", "--force"]).unwrap();
    let operation = migrate(&client, "db", "", 0).await;
    let ended = client.wait(&operation, LIMIT, |_| ()).await.unwrap();
    assert_eq!(ended.status, "done", "{}", ended.message);
    cluster.novacron(0, &["vm", "start", "db"]).unwrap();
    await_boots(&cluster, &client, "db", 2).await;

    // Its host loses power: it starts elsewhere, with the disk.
    let before = get(&client, "db").await.unwrap();
    let victim = guest.host(&client).await;
    let others = cluster.client_without(victim).unwrap();
    let lost = Instant::now();
    cluster.power_off_host(victim).unwrap();
    let downtime = await_failover(&others, "db", &before.host, lost).await;
    await_boots(&cluster, &others, "db", 3).await;
    println!(
        "started elsewhere with its disk {:.1} s after its host lost power",
        downtime.as_secs_f64()
    );
    assert_eq!(cluster.execution_history(&guest.id).unwrap().overlaps(), []);

    // The host returns and removes the old instance, but not the disk.
    cluster.boot_host(victim).unwrap();
    await_hosts(&client, "ready", |host| host.status == "ready").await;
    let wait = Wait::start();
    while cluster.instance_directory(victim, &guest.id).exists() {
        wait.pause("the old instance was not removed").await;
    }
    assert!(guest.keeps_ticking(&cluster, 5).await);
    assert_eq!(disks(&cluster, &guest.id), ["disk-0.qcow2"]);

    cluster.novacron(0, &["vm", "delete", "db", "--now"]).unwrap();
    assert!(!cluster.pool().join("vms").join(&guest.id).exists(), "its disks are left");

    // An image's disk is copied into the pool.
    let disk = harness::guest().disk.to_str().unwrap();
    cluster.novacron(0, &["image", "create", "disk", "--raw", disk]).unwrap();
    let wanted = v1::VmSpec { pool: "shared".to_owned(), root_disk_mib: 100, ..spec("disk") };
    create(&client, "root", wanted).await.unwrap();
    await_phase(&client, "root", "running").await;
    let root = get(&client, "root").await.unwrap();
    assert_eq!(disks(&cluster, &root.id), ["root.qcow2"]);
    let operation = migrate(&client, "root", "", 0).await;
    let ended = client.wait(&operation, LIMIT, |_| ()).await.unwrap();
    assert_eq!(ended.status, "done", "{}", ended.message);
}
