//! A guest that the previous release has started.

use eventually::blocking::eventually;
use novacron_lab::{Cluster, ClusterOptions, Hosts};

use crate::{
    harness::{guest, options, programs, start},
    ticking_guest::can_run,
};

fn run(cluster: &Cluster, node: usize, line: &str) -> Result<String, String> {
    let words: Vec<String> = line.split(' ').map(|word| word.replace('~', " ")).collect();
    let output = cluster.novacron(node, &words.iter().map(|it| &**it).collect::<Vec<_>>());
    output.map_err(|error| format!("{line}: {error:#}"))
}

/// The options of the only guest's QEMU that describe its hardware.
fn hardware(cluster: &Cluster) -> Vec<String> {
    let pid = eventually(|| {
        match &(0..3).flat_map(|node| cluster.guest_pids(node)).collect::<Vec<_>>()[..] {
            [pid] => Ok(*pid),
            pids => Err(format!("{pids:?}")),
        }
    });
    let text = std::fs::read_to_string(format!("/proc/{pid}/cmdline")).unwrap();
    // QEMU's default, which libvirt spells out in a migration.
    let text = text.replace(",hypervisor=on", "");
    let words: Vec<&str> = text.split('\0').collect();
    let options = ["-machine", "-cpu", "-smp", "-m", "-rtc", "-device", "-global"];
    words.windows(2).filter(|it| options.contains(&it[0])).map(|it| it.join(" ")).collect()
}

/// Replaces a node's program and its driver.
async fn upgrade(cluster: &mut Cluster, node: usize) {
    let driver = cluster.driver_pid(node).unwrap();
    let program = std::fs::read_link(format!("/proc/{}/exe", driver.as_raw_nonzero())).unwrap();
    assert!(program.ends_with("previous/novacron-driver-libvirt"), "{}", program.display());
    cluster.kill(node).unwrap();
    // It may have ended with its node.
    let _ = cluster.kill_driver(node);
    cluster.upgrade_binary(node);
    cluster.start_node(node).unwrap();
    cluster.await_ready(node).await.unwrap();
}

#[tokio::test(flavor = "multi_thread")]
async fn guest_of_the_previous_release_keeps_its_hardware() {
    check_upgrade("--hardware-version 1 --cpu x86-64-v2").await;
}

#[tokio::test(flavor = "multi_thread")]
async fn guest_of_the_previous_release_keeps_hardware_version_2() {
    check_upgrade("--hardware-version 2 --cpu baseline").await;
}

/// Starts a guest with the previous release. Its hardware must survive a migration to this release, and a restart.
async fn check_upgrade(hardware_flags: &str) {
    if !can_run("a guest of the previous release") {
        return;
    }
    let previous = programs().with_file_name("previous");
    if !previous.join("novacron-driver-libvirt").exists() {
        println!("SKIPPED a guest of the previous release: scripts/previous builds that");
        return;
    }
    let previous_binary = Some(previous.join("novacron"));
    let mut cluster = start(ClusterOptions { previous_binary, ..options(Hosts::Real) }).await;
    cluster.await_voters(3).await.unwrap();
    guest().import(&cluster, "tiny").unwrap();
    let flags = "--image tiny --vcpus 2 --memory 128 --disk 16 --cmdline g.noshell=1~g.unaligned=1";
    for line in [
        "host cordon h2",
        "host cordon h3",
        &format!("vm create db {flags} {hardware_flags}"),
        "host uncordon h2",
    ] {
        run(&cluster, 0, line).unwrap();
    }
    let before = hardware(&cluster);

    // The source keeps the old driver until the guest has left.
    for node in [1, 2] {
        upgrade(&mut cluster, node).await;
    }
    eventually(|| run(&cluster, 1, "vm migrate db --to h2"));
    assert_eq!(hardware(&cluster), before);

    upgrade(&mut cluster, 0).await;
    let raised = format!("\"protocolVersion\": {}", domain::cluster::PROTOCOL_VERSION);
    eventually(|| {
        run(&cluster, 1, "cluster status -o json")
            .and_then(|it| it.contains(&raised).then_some(()).ok_or(it))
    });
    for line in ["vm stop db --force", "vm start db"] {
        run(&cluster, 1, line).unwrap();
    }
    assert_eq!(hardware(&cluster), before);
}
