//! A cluster continues from an older state, while its simulated host keeps the newer disks.

use std::{
    process::Command,
    sync::{Arc, OnceLock},
};

use actors::LocalHost;
use eventually::{eventually, until};
use novacron::node_setup::RecoveryPlan;

use crate::{harness::Lab, scripted::Script, shell::Shell};

/// Starts one node whose host outlives it. With a script, the host's driver cannot list disks.
async fn start(script: Option<Arc<Script>>) -> Lab {
    let first = OnceLock::new();
    let hook = move |host: &mut LocalHost| {
        let machine = first.get_or_init(|| (host.driver.clone(), host.guard.clone(), host.boot));
        (host.driver, host.guard, host.boot) = machine.clone();
        if let Some(script) = &script {
            script.wrap(host);
        }
    };

    let lab = Lab::start_with_hook(1, 1, Arc::new(hook)).await;
    lab.create_image("tiny").await;
    lab
}

/// Stops the node, and waits until its last task has closed the data directory.
async fn stop(lab: &mut Lab) {
    lab.cluster.stop_node(0).await;
    let data = lab.directory().join("n1");
    until("the node's directory", async || RecoveryPlan::load(&data).is_ok()).await;
}

/// Runs commands, and then recovers the cluster from its state before them.
async fn run_and_forget(lab: &mut Lab, shell: &Shell, lines: &[&str]) {
    let data = lab.directory().join("n1");
    let saved = lab.directory().join("saved");
    stop(lab).await;
    assert!(Command::new("cp").arg("-a").args([&data, &saved]).status().unwrap().success());

    lab.cluster.start_node(0).await.unwrap();
    for line in lines {
        shell.ok(line);
    }

    stop(lab).await;
    std::fs::rename(&data, lab.directory().join("lost")).unwrap();
    std::fs::rename(&saved, &data).unwrap();
    RecoveryPlan::load(&data).unwrap().recover().await.unwrap();
    lab.cluster.start_node(0).await.unwrap();
}

async fn await_output(shell: &Shell, line: &str, expected: &str) {
    eventually(async || {
        let output = shell.run(line);
        let text = output.out + &output.err;
        if text.contains(expected) { Ok(()) } else { Err(text) }
    })
    .await;
}

#[tokio::test(flavor = "multi_thread")]
async fn moved_disks_are_followed_and_unknown_ones_are_adopted_or_deleted() {
    let mut lab = start(None).await;
    let shell = Shell::new(&lab);
    shell.ok("secret init");
    shell.ok("vm create db --image tiny --disk 8");

    let lost = [
        "vm move-disks db --to shared --encrypt",
        "snapshot create db after",
        "vm create late --image tiny --root-disk 32 --encrypt",
        "volume create data --size 16M --encrypt",
        "vm attach late data",
        "vm create junk --image tiny --pool shared",
    ];
    run_and_forget(&mut lab, &shell, &lost).await;
    await_output(&shell, "orphan list -o csv --columns name,encrypted,status", "late,yes,running")
        .await;

    let rows: Vec<serde_json::Value> =
        serde_json::from_str(&shell.ok("orphan list -o json").out).unwrap();
    let volume = rows.iter().find(|row| row["kind"] == "volume").unwrap();
    assert_eq!(volume["sizeMib"], "16");
    let volume = volume["orphan"].as_str().unwrap();

    let doctor = shell.run("doctor").out;
    assert!(
        doctor.contains("no VM or volume uses: 3") && doctor.contains("the recovery key alone"),
        "{doctor}"
    );

    shell.check(&[
        ("vm list -o name -l spec.pool=shared", 0, "db"),
        ("vm list -o name -l spec.encrypt=true", 0, "db"),
        ("snapshot list db", 0, "found-1"),
        ("orphan delete db", 4, "there is no orphan db"),
        (&format!("orphan delete {volume} --end-guest --force"), 1, "is in use"),
        ("orphan delete junk", 1, "--end-guest"),
        ("orphan delete junk --end-guest", 0, "deleted"),
        ("orphan adopt late late", 1, "--end-guest"),
        ("orphan adopt late db --end-guest", 5, "db"),
        ("orphan list -o csv --columns name,status", 0, "late,running"),
        (&format!("orphan adopt {volume} data --memory 64"), 2, "is a volume"),
        (&format!("orphan adopt {volume} data"), 0, "volume data adopted"),
        ("orphan adopt late late --end-guest --memory 128", 0, "VM late adopted"),
        ("vm list -o name -l spec.encrypt=true", 0, "late"),
        ("vm attach late data", 0, ""),
        ("orphan list -o json", 0, "[]"),
        ("host orphans host-0001 -o json", 0, "[]"),
    ]);
    lab.cluster.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn host_whose_driver_cannot_list_disks_works_after_a_recovery() {
    let mut lab = start(Some(Script::new())).await;
    let shell = Shell::new(&lab);
    run_and_forget(&mut lab, &shell, &["vm create late --image tiny"]).await;

    await_output(&shell, "orphan list", "cannot list disks").await;
    shell.check(&[("vm create new --image tiny", 0, ""), ("host orphans host-0001", 0, "late")]);
    lab.cluster.stop().await;
}
