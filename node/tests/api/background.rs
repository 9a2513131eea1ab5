//! Requests wait for the cluster's own snapshots, but not for those of users.

use std::{
    io::{BufRead, BufReader},
    sync::Arc,
    time::Duration,
};

use eventually::until;
use http::Method;
use serde_json::json;

use crate::{
    compute::vm_changes::get,
    harness::Lab,
    scripted::{Fault, Script},
    shell::Shell,
    transports::rest,
};

const VMS: &str = "/v1/projects/default/vms";
const POLICY: &str = "backup-policy set hourly --snapshots --every 1h";

/// Starts a cluster in which `command` has begun a snapshot of the VM `web`. It lasts until the script is released.
async fn during_snapshot(command: &str) -> (Lab, Shell, Arc<Script>) {
    let script = Script::new();
    let hook = script.clone();
    let lab = Lab::start_with_hook(2, 2, Arc::new(move |host| hook.wrap(host))).await;
    let shell = Shell::new(&lab);

    lab.create_image("tiny").await;
    shell.ok("vm create web --image tiny --disk 32M --pool shared --failover stay");

    script.hold();
    script.arm("web", 0, Fault::Holds);
    shell.ok(command);
    until("the snapshot", async || script.injected_call("web").is_some()).await;
    (lab, shell, script)
}

#[tokio::test(flavor = "multi_thread")]
async fn node_holds_a_request_until_an_automatic_snapshot_is_taken() {
    let cases =
        [("/web:stop", json!({})), (":act", json!({"action": "stop", "filter": "name=web"}))];

    for (call, body) in cases {
        let (lab, _, script) = during_snapshot(POLICY).await;
        let path = format!("{VMS}{call}");
        let mut request = Box::pin(rest(&lab, Method::POST, &path, Some(body)));

        let early = tokio::time::timeout(Duration::from_secs(1), &mut request).await;
        assert!(early.is_err(), "{call}: {early:?}");

        script.release();
        let (status, outcome) = request.await;
        assert!(status.is_success(), "{call}: {outcome}");
        until("the stop", async || get(&lab, &format!("{VMS}/web")).await["phase"] == "stopped")
            .await;
        lab.cluster.stop().await;
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn plan_ignores_an_automatic_snapshot() {
    let (lab, _, script) = during_snapshot(POLICY).await;
    let mut spec = get(&lab, &format!("{VMS}/web")).await["spec"].take();
    spec["disks"] = json!([{"sizeMib": 64}]);
    let body = json!({"vms": [{"name": "web", "spec": spec}]});

    let (_, plan) = rest(&lab, Method::POST, "/v1/vms:plan", Some(body)).await;
    assert_eq!(plan["vms"][0]["action"], "update", "{plan}");

    let body = json!({"calls": [{"method": "RebuildVm", "request": r#"{"name": "web"}"#}]});
    let (_, plan) = rest(&lab, Method::POST, "/v1/changes:plan", Some(body)).await;
    assert_ne!(plan["results"][0]["refusal"]["reason"], "VM_BUSY", "{plan}");

    script.release();
    lab.cluster.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn command_outlasts_the_wait_of_the_node_until_its_timeout() {
    let (lab, shell, script) = during_snapshot(POLICY).await;
    let mut patient = shell.command("vm stop web").spawn().unwrap();
    shell.check(&[("vm reboot web --timeout 5", 1, "VM_BUSY")]);

    let mut errors = BufReader::new(patient.stderr.take().unwrap()).lines();
    let notice = errors.next().unwrap().unwrap();
    assert_eq!(notice, "waiting for an automatic snapshot, backup or check");

    script.release();
    assert!(patient.wait().unwrap().success());
    assert_eq!(get(&lab, &format!("{VMS}/web")).await["phase"], "stopped");
    lab.cluster.stop().await;
}

/// The refusal is `VM_STATE`, not `VM_BUSY`.
#[tokio::test(flavor = "multi_thread")]
async fn migration_waits_until_the_host_has_dropped_a_snapshot() {
    let (lab, shell, script) = during_snapshot("snapshot create web old --async").await;
    script.release();
    until("the snapshot's end", async || {
        get(&lab, &format!("{VMS}/web")).await["operation"].as_str().is_none_or(str::is_empty)
    })
    .await;

    // An expiry does the same.
    script.hold();
    script.arm("web", 0, Fault::Holds);
    shell.ok("snapshot delete web old --yes");
    until("the deletion", async || script.injected_call("web").is_some()).await;

    let mut patient = shell.command("vm migrate web").spawn().unwrap();
    let mut errors = BufReader::new(patient.stderr.take().unwrap()).lines();
    let notice = errors.next().unwrap().unwrap();
    assert_eq!(notice, "waiting for an automatic snapshot, backup or check");

    script.release();
    let progress: Vec<_> = errors.map(Result::unwrap).collect();
    assert!(patient.wait().unwrap().success(), "{progress:?}");
    lab.cluster.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn snapshot_of_a_user_is_not_awaited() {
    let (lab, shell, script) = during_snapshot("snapshot create web mine --async").await;

    let refused = shell.run("vm stop web");
    assert!(refused.err.contains("VM_BUSY") && !refused.err.contains("waiting"), "{}", refused.err);

    script.release();
    lab.cluster.stop().await;
}
