//! Renaming and rebuilding VMs, their defaults, descriptions and bridges.
//!
//! `Lab::start(nodes, hosts, 0)` runs a cluster in this process, with simulated hosts and no driver failures. `rest`
//! is an admin's call to the second node.

use eventually::LIMIT;
use http::Method;
use serde_json::{Value, json};

use crate::{harness::Lab, transports::rest};

const VMS: &str = "/v1/projects/default/vms";

pub async fn get(lab: &Lab, path: &str) -> Value {
    let (status, response) = rest(lab, Method::GET, path, None).await;
    assert!(status.is_success(), "{path}: {response}");
    response
}

/// Makes a change, and waits until its operation is done. Returns its outcome.
pub async fn change(lab: &Lab, method: Method, path: &str, body: Value) -> Value {
    let (status, outcome) = rest(lab, method, path, Some(body)).await;
    assert!(status.is_success(), "{path}: {outcome}");
    if let Some(operation) = outcome["operation"].as_str() {
        let ended = lab.client().wait(operation, LIMIT, |_| ()).await.unwrap();
        assert_eq!(ended.status, "done", "{path}: {}", ended.message);
    }
    outcome
}

async fn assert_refused(lab: &Lab, method: Method, path: &str, body: Value, expected: (u16, &str)) {
    let (status, refusal) = rest(lab, method, path, Some(body)).await;
    let has_message = refusal["message"].as_str().is_some_and(|it| it.contains(expected.1));
    assert!(status.as_u16() == expected.0 && has_message, "{path}: {status} {refusal}");
}

#[tokio::test(flavor = "multi_thread")]
async fn vm_keeps_its_identity_through_renames_rebuilds_and_updates() {
    let lab = Lab::start(2, 1, 0).await;
    lab.await_voters(2).await;
    for image in ["old", "new"] {
        lab.create_image(image).await;
    }
    let mut spec = defaults(&lab).await;
    spec["image"] = "old".into();
    for name in ["web", "db"] {
        change(&lab, Method::POST, VMS, json!({"name": name, "spec": spec})).await;
    }
    let before = get(&lab, &format!("{VMS}/web")).await;
    rename(&lab).await;
    rebuild(&lab).await;
    describe(&lab).await;
    let after = get(&lab, &format!("{VMS}/www")).await;
    for field in ["id", "macs", "host", "phase"] {
        assert_eq!(before[field], after[field], "{field}");
    }
    bridges(&lab).await;
    lab.cluster.stop().await;
}

/// Returns the default spec.
async fn defaults(lab: &Lab) -> Value {
    let path = "/v1/projects/default/vmDefaults";
    let spec = json!({"vcpus": 1, "memoryMib": 1024, "nics": [{"network": "nat"}]});
    let mut expected = spec.clone();
    expected["failoverInPool"] = "stay".into();
    (expected["hardwareVersion"], expected["cpu"]) = (3.into(), "baseline".into());
    expected["windows"] =
        json!({"vcpus": 2, "memoryMib": 4096, "firmware": "uefi-secure", "tpm": true});
    assert_eq!(get(lab, path).await, expected);
    change(lab, Method::PUT, "/v1/settings/failover-by-default", json!({"value": "1"})).await;
    assert_eq!(get(lab, path).await["failoverInPool"], "restart");
    spec
}

async fn rename(lab: &Lab) {
    let path = format!("{VMS}/web:rename");
    assert_refused(lab, Method::POST, &path, json!({"newName": "db"}), (409, "db")).await;
    assert_refused(lab, Method::POST, &path, json!({"newName": "W"}), (400, "new_name")).await;
    // A retry gets the first response, although the old name is gone.
    let mutation = lab.client().new_mutation().await.unwrap();
    let request = json!({"newName": "www", "mutation": mutation});
    let first = change(lab, Method::POST, &path, request.clone()).await;
    assert_eq!(change(lab, Method::POST, &path, request).await, first);
    assert_refused(lab, Method::POST, &path, json!({"newName": "x"}), (404, "no VM web")).await;
}

async fn rebuild(lab: &Lab) {
    let (vm, path) = (format!("{VMS}/www"), format!("{VMS}/www:rebuild"));
    for (body, expected) in [
        (json!({"image": "none"}), (404, "no image none")),
        (json!({"image": "new", "etag": "1"}), (409, "has changed")),
        (json!({"userData": "a", "userDataBytes": "YQ=="}), (400, "user_data_bytes")),
    ] {
        assert_refused(lab, Method::POST, &path, body, expected).await;
    }
    // The request, and the image and user data after it.
    for (body, expected) in [
        (json!({"image": "new", "userData": "#!one"}), json!(["new", "#!one"])),
        (json!({}), json!(["new", "#!one"])),
        (json!({"userData": ""}), json!(["new", null])),
    ] {
        change(lab, Method::POST, &path, body).await;
        let spec = &get(lab, &vm).await["spec"];
        assert_eq!(json!([spec["image"], spec["userData"]]), expected);
    }
    let kept = get(lab, "/v1/projects/-/vms/-/snapshots").await;
    assert!(kept["snapshots"][0]["name"].as_str().unwrap().starts_with("replaced-"), "{kept}");
}

async fn describe(lab: &Lab) {
    for path in ["/v1/hosts/host-0001", "/v1/projects/default"] {
        change(lab, Method::PATCH, path, json!({"description": "a <b>\nc"})).await;
        assert_eq!(get(lab, path).await["description"], "a <b>\nc");
        let long = json!({"description": "x".repeat(4_097)});
        assert_refused(lab, Method::PATCH, path, long, (400, "description")).await;
        change(lab, Method::PATCH, path, json!({"description": ""})).await;
        assert_eq!(get(lab, path).await["description"], Value::Null);
    }
    let path = format!("{VMS}/www");
    let plain = get(lab, &path).await["spec"].clone();
    let mut noted = plain.clone();
    noted["description"] = "shop".into();
    noted["placement"] = json!({"preferApartFrom": {"app": "web"}});
    // Only an exact update removes both fields.
    for (spec, exact, is_noted) in
        [(&noted, false, true), (&plain, false, true), (&plain, true, false)]
    {
        change(lab, Method::PATCH, &path, json!({"spec": spec, "exact": exact})).await;
        let vm = get(lab, &path).await;
        assert_eq!(vm["spec"]["description"] == "shop", is_noted, "{vm}");
        assert_eq!(vm["spec"]["placement"]["preferApartFrom"]["app"] == "web", is_noted, "{vm}");
        assert_eq!(vm["restartNeeded"], Value::Null, "{vm}");
    }
}

/// Simulated hosts report no bridges, so they are assumed to have all.
async fn bridges(lab: &Lab) {
    assert_eq!(get(lab, "/v1/hosts/host-0001").await["bridgesKnown"], Value::Null);
    let request = |bridges: &[&str]| {
        let nics = bridges.iter().map(|name| json!({"network": format!("bridge:{name}")}));
        let nics: Vec<Value> = nics.collect();
        json!({"name": "lan", "spec": {"vcpus": 1, "memoryMib": 64, "image": "old", "nics": nics}})
    };
    assert_refused(lab, Method::POST, VMS, request(&["br/0"]), (400, "spec.nics[0]")).await;
    let valid = request(&["br_lan", "vmbr0.100", "brDMZ"]);
    change(lab, Method::POST, VMS, valid.clone()).await;
    assert_eq!(get(lab, &format!("{VMS}/lan")).await["spec"]["nics"], valid["spec"]["nics"]);
}

#[tokio::test(flavor = "multi_thread")]
async fn migration_waits_for_a_change_without_an_operation() {
    let lab = Lab::launch(2, 2, |options| {
        (options.simulator.latency_ms_min, options.simulator.latency_ms_max) = (300, 300);
    })
    .await;
    lab.create_image("tiny").await;
    let spec = |disk_mib| json!({"vcpus": 1, "memoryMib": 64, "image": "tiny", "disks": [{"sizeMib": disk_mib}]});
    change(&lab, Method::POST, VMS, json!({"name": "db", "spec": spec(8)})).await;
    change(&lab, Method::PATCH, &format!("{VMS}/db"), json!({"spec": spec(16)})).await;
    change(&lab, Method::POST, &format!("{VMS}/db:migrate"), json!({})).await;
}
