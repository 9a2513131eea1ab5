//! Real guests and their disks survive when the cluster no longer knows them.
//!
//! An orphan is a guest or its disks on a host, without a VM in the cluster's state. Node index 0 is `n1`, with host
//! `h1`. `guest_pids` lists a host's QEMU processes: unchanged pids prove that no guest was restarted.

use std::time::Duration;

use client::v1;
use eventually::{Wait, eventually};
use novacron_lab::{Cluster, ClusterOptions, Fencing, Hosts, InjectedBug};

use crate::{
    harness::{await_phase, create, get, guest, options, spec, start},
    ticking_guest::{can_run, real_cluster},
};

/// Repeats a command until its output contains `expected`.
async fn await_output(cluster: &Cluster, arguments: &[&str], expected: &str) -> String {
    eventually(async || match cluster.novacron(0, arguments) {
        Ok(output) if output.contains(expected) => Ok(output),
        output => Err(format!("{arguments:?}: {output:?}")),
    })
    .await
}

#[tokio::test(flavor = "multi_thread")]
async fn guests_outlive_their_cluster() {
    if !can_run("guests that outlive their cluster") {
        return;
    }
    let mut cluster = start(ClusterOptions { nodes: 1, ..options(Hosts::Real) }).await;
    guest().import(&cluster, "tiny").unwrap();
    let client = cluster.client().unwrap();
    let wanted = v1::VmSpec { disks: vec![v1::Disk { size_mib: 8 }], ..spec("tiny") };
    for name in ["web", "db"] {
        create(&client, name, wanted.clone()).await.unwrap();
        await_phase(&client, name, "running").await;
    }
    let (web, db) = (get(&client, "web").await.unwrap().id, get(&client, "db").await.unwrap().id);

    // A missing disk is not recreated.
    cluster.novacron(0, &["volume", "create", "data", "--size", "8M"]).unwrap();
    cluster.novacron(0, &["vm", "attach", "db", "data"]).unwrap();
    cluster.novacron(0, &["vm", "stop", "db", "--force"]).unwrap();
    let disk = cluster.instance_directory(0, &db).join("disk-0.qcow2");
    let away = disk.with_extension("away");
    std::fs::rename(&disk, &away).unwrap();
    let output = cluster.novacron(0, &["vm", "start", "db"]).unwrap_err().to_string();
    assert!(output.contains("disk-0.qcow2 is missing: mount"), "{output}");
    assert!(!disk.exists());
    // The failed VM releases its volume.
    cluster.novacron(0, &["vm", "detach", "db", "data"]).unwrap();
    cluster.novacron(0, &["vm", "attach", "web", "data"]).unwrap();
    std::fs::rename(&away, &disk).unwrap();
    cluster.novacron(0, &["vm", "start", "db"]).unwrap();

    // Create a new cluster on the same machine.
    let guests = cluster.guest_pids(0);
    assert_eq!(guests.len(), 2);
    cluster.kill(0).unwrap();
    cluster.novacron(0, &["node", "reset", "--yes"]).unwrap();
    cluster.novacron(0, &["init", "--access-out", "new.json"]).unwrap();
    cluster.start_node(0).unwrap();
    let wait = Wait::start();
    while !cluster.log(0).contains("novacron node adopt-host h1") {
        wait.pause(cluster.log(0)).await;
    }
    let output = cluster.novacron(0, &["node", "adopt-host", "h1"]).unwrap_err().to_string();
    assert!(output.contains("stop the node first"), "{output}");
    cluster.kill(0).unwrap();
    let output = cluster.novacron(0, &["node", "adopt-host", "h1"]).unwrap();
    assert!(output.contains("2 VMs (2 running)"), "{output}");
    cluster.start_node(0).unwrap();
    let access = cluster.access_of(0, "new.json").unwrap();
    cluster.write_access(&access).unwrap();
    let output = await_output(&cluster, &["host", "orphans", "h1"], "web").await;
    assert!(output.contains("db") && output.contains(&web), "{output}");
    // Longer than the interval at which the node checks all instances.
    tokio::time::sleep(Duration::from_secs(12)).await;
    assert_eq!(cluster.guest_pids(0), guests);

    let delete = ["host", "delete-orphan", "h1", web.as_str()];
    let output = cluster.novacron(0, &delete).unwrap_err().to_string();
    assert!(output.contains("is running"), "{output}");
    cluster.novacron(0, &[&delete[..], &["--end-guest"]].concat()).unwrap();
    assert_eq!(cluster.guest_pids(0).len(), 1);
    assert!(!cluster.instance_directory(0, &web).exists());
    assert!(disk.exists());

    // `empty-host` refuses a host that belongs to the node.
    cluster.kill(0).unwrap();
    let output =
        cluster.novacron(0, &["node", "empty-host", "h1", "--yes"]).unwrap_err().to_string();
    assert!(output.contains("owns its disks"), "{output}");
}

#[tokio::test(flavor = "multi_thread")]
async fn vms_that_were_migrated_after_the_backup_survive_a_restore() {
    if !can_run("a restore after a drain") {
        return;
    }
    let mut cluster = real_cluster(Fencing::None, InjectedBug::Nothing).await;
    let run = |cluster: &Cluster, node, line: &str| {
        cluster.novacron(node, &line.split(' ').collect::<Vec<_>>()).unwrap()
    };
    // The backup has both VMs on `h1`. The drain then moves them to `h2`, the only other open host.
    for line in [
        "host cordon h2",
        "host cordon h3",
        "vm create web --image tiny --memory 96 --disk 8 --nic none",
        "vm create db --image tiny --memory 96 --disk 8 --nic none",
        "host uncordon h2",
        "cluster backup --out night.backup",
        "host drain h1",
        "vm stop db --force",
    ] {
        run(&cluster, 0, line);
    }
    let guests = cluster.guest_pids(1);
    assert_eq!(guests.len(), 1);

    for node in 0..3 {
        cluster.kill(node).unwrap();
        run(&cluster, node, "node reset --yes");
    }
    run(&cluster, 0, "init --restore night.backup --access-out new.json");
    cluster.start_node(0).unwrap();
    cluster.write_access(&cluster.access_of(0, "new.json").unwrap()).unwrap();
    for node in 1..3 {
        let join = run(&cluster, 0, &format!("token create --node n{}", node + 1));
        run(&cluster, node, join.trim().strip_prefix("novacron ").unwrap());
        cluster.start_node(node).unwrap();
    }
    // In the backup both should run. `db` starts only when all hosts have been back for 30 s.
    let list = ["vm", "list", "-o", "csv", "--columns", "name,phase,host"];
    await_output(&cluster, &list, "db,running,h2\nweb,running,h2").await;
    assert!(cluster.guest_pids(1).contains(&guests[0]), "the guest of web was ended");
    assert_eq!([0, 1, 2].map(|node| cluster.guest_pids(node).len()), [0, 2, 0]);
    assert_eq!(run(&cluster, 0, "host orphans h2 -o json").trim(), "[]");
}
