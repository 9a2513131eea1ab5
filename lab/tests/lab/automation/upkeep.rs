//! Real guests through a maintenance, a new CA and a shutdown. With `UPGRADE_TO=next`, the maintenance upgrades the nodes
//! to the build of `scripts/previous next`.

use std::{
    io::Write as _,
    path::PathBuf,
    time::{Duration, Instant},
};

use eventually::blocking::eventually;
use novacron_lab::{Cluster, ClusterOptions, Fencing, Hosts};

use crate::{
    compute::ceph,
    harness::{guest, options, programs, start},
    ticking_guest::{TickingGuest, can_run},
};

const NODES: usize = 5;
const TIMEOUT: Duration = Duration::from_secs(600);

fn run(cluster: &Cluster, line: &str) -> String {
    cluster.novacron(0, &line.split(' ').collect::<Vec<_>>()).unwrap()
}

fn file(cluster: &Cluster, node: usize, name: &str) -> PathBuf {
    cluster.data_directory(node).ancestors().nth(2).unwrap().join(name)
}

/// Waits until a guest has counted on.
fn await_tick(cluster: &Cluster, vm: &str) {
    let last = || {
        run(cluster, &format!("vm logs {vm}"))
            .lines()
            .rev()
            .find(|it| it.starts_with("tick"))
            .map(str::to_owned)
    };
    let before = last();
    eventually(|| {
        last()
            .filter(|now| Some(now) != before.as_ref())
            .ok_or_else(|| format!("{vm} stays at {before:?}"))
    });
}

/// Checks that each guest runs, has booted this often, and has never run twice.
fn assert_boots(cluster: &Cluster, guests: &[TickingGuest], boots: usize) {
    for guest in guests {
        await_tick(cluster, &guest.name);
        assert_eq!(cluster.execution_history(&guest.id).unwrap().overlaps(), []);
        let ledger = cluster.ledger(&guest.id).unwrap();
        ledger.assert_one_instance().unwrap();
        assert_eq!(ledger.boots(), boots, "{}", guest.name);
    }
}

/// Starts a cluster whose maintenance programs ask this test for a reboot.
async fn start_cluster() -> Cluster {
    let mut options =
        ClusterOptions { nodes: NODES, fencing: Fencing::Guards, ..options(Hosts::Real) };
    if let Some(release) = std::env::var_os("UPGRADE_TO") {
        (options.programs, options.previous_binary) =
            (programs().with_file_name(release), Some(programs().join("novacron")));
    }
    let mut cluster = start(options).await;
    cluster.await_voters(NODES).await.unwrap();
    for node in 0..NODES {
        let asked = file(&cluster, node, "reboot");
        let script =
            format!("touch {0}; while [ -e {0} ]; do sleep 1; done; exit 1", asked.display());
        let mut config = std::fs::OpenOptions::new()
            .append(true)
            .open(file(&cluster, node, "cluster.toml"))
            .unwrap();
        writeln!(config, "\n[maintenance]\nprogram = [\"/bin/sh\", \"-c\", {script:?}]").unwrap();
        cluster.kill(node).unwrap();
        cluster.start_node(node).unwrap();
        cluster.await_ready(node).await.unwrap();
    }
    guest().import(&cluster, "tiny").unwrap();
    cluster
}

async fn reboot(cluster: &mut Cluster, nodes: &[usize]) {
    for node in nodes {
        assert_eq!(cluster.guest_pids(*node), [0; 0], "guests still run on node {node}");
        cluster.power_off_host(*node).unwrap();
        let _ = std::fs::remove_file(file(cluster, *node, "reboot"));
        cluster.upgrade_binary(*node);
    }
    nodes.iter().for_each(|node| cluster.boot_host(*node).unwrap());
    for node in nodes {
        cluster.await_ready(*node).await.unwrap();
    }
}

/// Reboots the machines that ask for it, and kills the leader in the second and the fourth turn.
async fn maintain(cluster: &mut Cluster) {
    let (id, begun) = (run(cluster, "cluster maintain --async"), Instant::now());
    let mut rebooted = Vec::new();
    loop {
        let operation = run(cluster, &format!("operation get {} -o json", id.trim()));
        let operation: serde_json::Value = serde_json::from_str(&operation).unwrap();
        if operation["status"] != "running" || begun.elapsed() > TIMEOUT {
            return assert_eq!(
                (operation["status"].as_str(), rebooted.len()),
                (Some("done"), NODES),
                "{operation}"
            );
        }
        if let Some(node) = (0..NODES).find(|node| file(cluster, *node, "reboot").exists()) {
            rebooted.push(node);
            if matches!(rebooted.len(), 2 | 4) {
                let leader = cluster.leader().await.unwrap().unwrap();
                cluster.kill(leader).unwrap();
                cluster.start_node(leader).unwrap();
            }
            reboot(cluster, &[node]).await;
        }
        tokio::time::sleep(Duration::from_millis(500)).await;
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn guests_outlive_a_maintenance_and_a_new_ca_and_return_after_a_shutdown() {
    if !can_run("a maintenance with real guests") {
        return;
    }
    let mut cluster = start_cluster().await;
    let client = cluster.client().unwrap();
    let mut guests = Vec::new();
    for name in ["one", "two"] {
        guests.push(TickingGuest::create_with_failover(&client, name).await);
    }
    let hosts = |cluster: &Cluster| run(cluster, "vm list --columns NAME,HOST,PHASE");
    let before = hosts(&cluster);
    maintain(&mut cluster).await;
    assert_eq!(hosts(&cluster), before);
    assert_boots(&cluster, &guests, 1);

    run(&cluster, "cluster shutdown --within 30s");
    reboot(&mut cluster, &Vec::from_iter(0..NODES)).await;
    eventually(|| Some(hosts(&cluster)).filter(|it| *it == before).ok_or_else(|| hosts(&cluster)));
    assert_boots(&cluster, &guests, 2);

    // This comes last, since the lab's own clients keep the old CA.
    for line in
        ["cluster rotate-ca", "vm migrate one", "cluster rotate-ca --finish", "vm migrate two"]
    {
        run(&cluster, line);
    }
    assert_boots(&cluster, &guests, 2);
}

#[tokio::test(flavor = "multi_thread")]
async fn turn_waits_for_ceph_before_and_after_the_reboot() {
    if !ceph::can_run("a maintenance with Ceph") {
        return;
    }
    let lab = ceph::Lab::start(1).await;
    // The only OSD cannot hold two copies.
    let set_copies = |copies: u8, state: &str| {
        lab.ceph()
            .run(&format!("ceph osd pool set vms size {copies} --yes-i-really-mean-it"))
            .unwrap();
        eventually(|| {
            let groups = lab.ceph().run("ceph pg stat").unwrap();
            groups.contains(state).then_some(()).ok_or(groups)
        });
    };
    set_copies(2, "undersized");
    let id = lab.try_run("cluster maintain --manual --async").unwrap();
    let await_message = |text| lab.await_output(&format!("operation get {}", id.trim()), text);
    await_message("step inspecting: pool ceph");
    set_copies(1, "4 active+clean");
    await_message("reboot the machine now");
    set_copies(2, "undersized");
    lab.run(&format!("operation resume {} --async", id.trim()));
    await_message("step checking: pool ceph");
    set_copies(1, "4 active+clean");
    lab.run("cluster maintain --follow");
}
