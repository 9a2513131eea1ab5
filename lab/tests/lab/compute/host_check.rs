//! `novacron host check` on real hosts. `packaging/tests/stock` runs it under Debian's own kernel and AppArmor.

use std::{
    io::{BufRead, BufReader},
    process::{Child, Command, Stdio},
};

use eventually::blocking::eventually;
use novacron_lab::{Cluster, ClusterOptions, Fencing, Hosts};
use rustix::process::{Pid, Signal, kill_process};
use serde_json::Value;

use crate::{
    harness::{programs, start},
    sites::remote::run,
    ticking_guest::can_run,
};

async fn two_hosts() -> Cluster {
    let options = ClusterOptions::new(2, Hosts::Real, programs());
    let cluster =
        start(ClusterOptions { networks: true, fencing: Fencing::Guards, ..options }).await;

    eventually(|| {
        let hosts = cluster.novacron(0, &["host", "list", "-o", "json"]).unwrap();
        if hosts.matches("\"endpoint\"").count() == 2 { Ok(()) } else { Err(hosts) }
    });
    cluster
}

fn spawn(cluster: &Cluster, arguments: &str) -> Child {
    let mut command = Command::new(programs().join("novacron"));
    command
        .args(["host", "check"])
        .args(arguments.split(' '))
        .env("NOVACRON_ACCESS", cluster.access_file());
    command.stdout(Stdio::piped()).stderr(Stdio::piped()).spawn().unwrap()
}

/// Runs the check, which must have these verdicts, each with a part of its text.
#[track_caller]
fn check(cluster: &Cluster, arguments: &str, expected: &[(&str, &str, &str)]) {
    let output = spawn(cluster, &format!("{arguments} -o json")).wait_with_output().unwrap();
    let findings: Vec<Value> =
        serde_json::from_slice(&output.stdout).unwrap_or_else(|_| panic!("{output:?}"));
    findings.iter().for_each(|finding| println!("{finding}"));

    for (name, verdict, text) in expected {
        let finding = findings
            .iter()
            .find(|finding| finding["check"] == *name)
            .unwrap_or_else(|| panic!("no {name}"));
        assert!(finding["verdict"] == *verdict && finding.to_string().contains(text), "{finding}");
    }
    assert_eq!(output.status.success(), findings.iter().all(|finding| finding["verdict"] != "bad"));
}

#[track_caller]
fn check_nothing_is_left(cluster: &Cluster) {
    for list in
        ["vm list -A", "vm list -A --deleted", "volume list -A", "backup list -A", "image list"]
    {
        let arguments: Vec<_> = list.split(' ').chain(["-o", "json"]).collect();
        eventually(|| {
            let rows = cluster.novacron(0, &arguments).unwrap();
            if rows.trim() == "[]" { Ok(()) } else { Err(rows) }
        });
    }
    assert!((0..2).all(|node| cluster.guest_pids(node).is_empty()));
}

#[tokio::test(flavor = "multi_thread")]
async fn hosts_are_proved_with_and_without_a_store() {
    if !can_run("host check") {
        return;
    }
    let cluster = two_hosts().await;

    check(
        &cluster,
        "h1",
        &[
            ("host.h1.limits", "good", "would fit"),
            ("host.h1.boot", "good", ""),
            ("host.h1.snapshots", "good", ""),
            ("host.h1.backup", "skipped", "store create"),
            ("host.h1.volume", "good", ""),
            ("host.h1.packets", "good", "another guest"),
            ("host.h1.migration.h2", "good", "between the hosts"),
            ("host.h1.cleanup", "good", ""),
        ],
    );
    check_nothing_is_left(&cluster);
    assert!(!cluster.novacron(0, &["project", "list"]).unwrap().contains("canary"));

    let store = tempfile::tempdir().unwrap();
    let [repository, password] =
        ["repository", "password"].map(|name| store.path().join(name).display().to_string());
    std::fs::write(&password, "a password for this test\n").unwrap();
    cluster.novacron(0, &["secret", "init"]).unwrap();
    cluster
        .novacron(0, &["store", "create", "nas", &repository, "--password-file", &password])
        .unwrap();
    cluster.novacron(0, &["host", "cordon", "h1"]).unwrap();

    check(
        &cluster,
        "h1 h2",
        &[
            ("host.h1", "bad", "novacron host uncordon h1"),
            ("host.h2.backup", "good", "store nas"),
            ("host.h2.migration.h1", "warning", "cordoned"),
        ],
    );
    check_nothing_is_left(&cluster);
}

#[tokio::test(flavor = "multi_thread")]
async fn interrupted_check_leaves_nothing() {
    if !can_run("host check") {
        return;
    }
    let cluster = two_hosts().await;

    for (step, delay_ms) in [
        ("boot", 0),
        ("boot", 400),
        ("snapshots", 300),
        ("backup", 200),
        ("migration.h2", 700),
        ("cleanup", 0),
    ] {
        let mut child = spawn(&cluster, "h1");
        let mut progress = BufReader::new(child.stderr.take().unwrap()).lines().map(Result::unwrap);
        assert!(progress.any(|line| line == format!("checking: host.h1.{step}")), "{step}");

        // The delays only spread the interruptions over the steps.
        std::thread::sleep(std::time::Duration::from_millis(delay_ms));
        kill_process(Pid::from_child(&child), Signal::INT).unwrap();

        let output = child.wait_with_output().unwrap();
        let table = String::from_utf8_lossy(&output.stdout);
        assert_eq!(output.status.code(), Some(130), "{step}: {table}");
        assert!(table.contains("all that the check has created is deleted"), "{step}: {table}");
        check_nothing_is_left(&cluster);
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn guard_that_cannot_fence_is_reported() {
    if !can_run("a guard that fails") {
        return;
    }
    let options = ClusterOptions::new(1, Hosts::Real, programs());
    let mut cluster = start(ClusterOptions { fencing: Fencing::Guards, ..options }).await;
    run(&cluster, "image create tiny --from canary");
    run(&cluster, "vm create db --image tiny --memory 32 --nic none --failover rebuild");

    let await_problem = |cluster: &Cluster, expected: Option<&str>| {
        eventually(|| {
            let status = run(cluster, "cluster status");
            let problem = status.lines().find(|line| line.starts_with("problem"));
            match (problem, expected) {
                (Some(line), Some(text)) if line.contains(text) => Ok(()),
                (None, None) => Ok(()),
                _ => Err(status),
            }
        });
    };

    run(&cluster, "setting reset failover-by-guard");
    await_problem(&cluster, Some("its guard has no watchdog"));

    run(&cluster, "setting set failover-by-guard 1");
    cluster.kill_guard(0).unwrap();
    await_problem(&cluster, Some("its guard does not work"));

    cluster.start_guard(0).unwrap();
    await_problem(&cluster, None);
}
