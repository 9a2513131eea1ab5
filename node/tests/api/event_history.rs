//! Events show objects as they were after each change, under the same key as the response (`Outcome`) to that change.
//!
//! `Lab::start(nodes, hosts, 0)` runs a cluster in this process, with simulated hosts and no driver failures. `Shell`
//! runs the real CLI as an admin; `ok` asserts exit code 0. `rest_at(lab, 0, …)` is an admin's REST call to the first
//! node. `MockIssuer` is a local OpenID Connect provider.

use http::Method;
use serde_json::{Value, json};

use crate::{harness::Lab, identity_provider::MockIssuer, shell::Shell, transports::rest_at};

/// Returns the VMs and hosts of all events, oldest first.
fn event_objects(shell: &Shell) -> Vec<Value> {
    let events = shell.ok("event list --kind vm,host --limit 1000 -o json").out;
    let events: Vec<Value> = serde_json::from_str(&events).unwrap();
    let changes = events.iter().flat_map(|event| event["changes"].as_array().unwrap());
    changes.filter_map(|change| change.get("vm").or(change.get("host"))).cloned().collect()
}

#[tokio::test(flavor = "multi_thread")]
async fn later_changes_do_not_alter_listed_events() {
    let lab = Lab::start(1, 2, 0).await;
    lab.create_image("tiny").await;
    let shell = Shell::new(&lab);
    let mut before = Vec::new();
    for line in [
        "host cordon host-0002",
        "vm create web --image tiny --nic nat",
        "vm update web --memory 512",
        "host uncordon host-0002",
        "host drain host-0001",
        "vm reboot web",
        "vm stop web",
        "vm delete web",
    ] {
        shell.ok(line);
        let after = event_objects(&shell);
        // The earlier list is an unchanged prefix of the new one.
        assert_eq!(after[..before.len()], before[..], "after {line}");
        before = after;
    }
    let text = |vm: &Value, field: &str| vm[field].as_str().unwrap_or("-").to_owned();
    let vms = before.iter().filter(|object| object["name"] == "web");
    let phases: Vec<_> =
        vms.map(|vm| format!("{} {}", text(vm, "phase"), text(vm, "host"))).collect();
    let mut rest = phases.iter();
    // Phase and host. They must occur in this order, with any others in between.
    for step in [
        "pending -",
        "creating host-0001",
        "running host-0001",
        "migrating host-0001",
        "running host-0002",
        "stopped host-0002",
    ] {
        assert!(rest.any(|seen| seen == step), "{step} is missing in {phases:?}");
    }
    lab.cluster.stop().await;
}

/// Makes a change, and checks that its event has exactly one change with the outcome's kind and key. Returns the key.
async fn change_and_get_key(lab: &Lab, path: &str, body: Value) -> Value {
    let (_, outcome) = rest_at(lab, 0, Method::POST, path, Some(body)).await;
    let (_, listed) = rest_at(lab, 0, Method::GET, "/v1/events", None).await;
    let mut events = listed["events"].as_array().unwrap().iter();
    let event = events.find(|event| event["revision"] == outcome["revision"]);
    let event = event.unwrap_or_else(|| panic!("{path} has no event: {outcome}"));
    let changes = event["changes"].as_array().unwrap().iter();
    let same = changes.filter(|it| it["kind"] == outcome["kind"] && it["key"] == outcome["key"]);
    assert_eq!(same.count(), 1, "{outcome} in {event}");
    outcome["key"].clone()
}

#[tokio::test(flavor = "multi_thread")]
async fn an_outcome_and_its_change_have_the_same_key() {
    let lab = Lab::start(1, 1, 0).await;
    let provider = MockIssuer::start().await;
    assert!(change_and_get_key(&lab, "/v1/images", json!({"name": "tiny"})).await.is_string());
    Shell::new(&lab).ok("vm create web --image tiny");
    let snapshots = "/v1/projects/default/vms/web/snapshots";
    assert_eq!(change_and_get_key(&lab, snapshots, json!({"name": "nightly"})).await, "nightly");

    let issuer = json!({"name": "corp", "url": provider.url, "clientId": "novacron"});
    assert_eq!(change_and_get_key(&lab, "/v1/issuers", issuer).await, "corp");
    let member = json!({"issuer": "corp", "group": "it/ops", "role": "viewer", "project": "-"});
    assert_eq!(change_and_get_key(&lab, "/v1/members", member).await, "it/ops");

    let lock = "/v1/projects/default/locks/deploy";
    let acquire = Some(json!({"owner": "ci", "ttlMs": 60_000}));
    let (_, held) = rest_at(&lab, 0, Method::POST, &format!("{lock}:acquire"), acquire).await;
    let release = json!({"fence": held["fence"]});
    assert_eq!(change_and_get_key(&lab, &format!("{lock}:release"), release).await, "deploy");
    lab.cluster.stop().await;
}
