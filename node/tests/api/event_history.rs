//! `event list` shows objects as they were after each event.

use serde_json::Value;

use crate::{desk::Desk, harness::Lab};

/// Returns the VMs and hosts of all events, oldest first.
fn objects(desk: &Desk) -> Vec<Value> {
    let events = desk.ok("event list --kind vm,host --limit 1000 -o json").out;
    let events: Vec<Value> = serde_json::from_str(&events).unwrap();
    let changes = events.iter().flat_map(|event| event["changes"].as_array().unwrap());
    changes.filter_map(|change| change.get("vm").or(change.get("host"))).cloned().collect()
}

#[tokio::test(flavor = "multi_thread")]
async fn later_changes_do_not_alter_listed_events() {
    let lab = Lab::start(1, 2, 0).await;
    lab.image("tiny").await;
    let desk = Desk::new(&lab);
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
        desk.ok(line);
        let after = objects(&desk);
        assert_eq!(after[..before.len()], before[..], "after {line}");
        before = after;
    }
    let text = |vm: &Value, field: &str| vm[field].as_str().unwrap_or("-").to_owned();
    let vms = before.iter().filter(|object| object["name"] == "web");
    let story: Vec<_> =
        vms.map(|vm| format!("{} {}", text(vm, "phase"), text(vm, "host"))).collect();
    let mut rest = story.iter();
    for step in [
        "pending -",
        "creating host-0001",
        "running host-0001",
        "migrating host-0001",
        "running host-0002",
        "stopped host-0002",
    ] {
        assert!(rest.any(|seen| seen == step), "{step} is missing in {story:?}");
    }
    lab.cluster.stop().await;
}
