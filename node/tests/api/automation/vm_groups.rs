//! VM groups and the schedules of VMs, through the API and the CLI.
//!
//! Hosts are simulated. Their guests pass every health check, unless their user data contains `simulate-unhealthy`.

mod commands;
mod load_credential;
mod manifests;

use std::time::Instant;

use client::Client;
use eventually::eventually;
use futures_util::{StreamExt, stream};
use http::{Method, StatusCode};
use serde_json::{Value, json};

use crate::{
    call::{check_refusals, list, ok},
    harness::Lab,
    transports::rest_as,
};

/// The request for a group of 0 to 4 VMs that follows a posted load, with these fields of its spec replaced.
fn group(project: &str, name: &str, fields: &Value) -> Value {
    let template = json!({"vcpus": 1, "memoryMib": 64, "image": "tiny", "userData": "hunter2"});
    let mut spec = json!({"template": template, "max": 4, "target": "load=50"});
    spec.as_object_mut().unwrap().extend(fields.as_object().unwrap().clone());
    json!({"project": project, "name": name, "spec": spec})
}

/// Repeats a call about the group `web` until its response passes the test.
async fn await_web(client: &Client, name: &str, passes: impl Fn(&Value) -> bool) -> Value {
    eventually(async || {
        let response = ok(client, name, json!({"vmGroup": "web"})).await;
        if passes(&response) {
            return Ok(response);
        }
        Err(format!("{name}: {response}"))
    })
    .await
}

#[tokio::test(flavor = "multi_thread")]
async fn bad_input_is_refused_with_its_field() {
    let lab = Lab::start(1, 1, 0).await;
    lab.create_image("tiny").await;
    let admin = lab.client();
    ok(&admin, "CreateVmGroup", group("", "web", &json!({}))).await;
    ok(&admin, "CreateVmGroup", group("", "fixed", &json!({"target": ""}))).await;
    let create = |fields: Value, part| ("CreateVmGroup", group("", "new", &fields), part);
    let image = |name: &str| json!({"template": {"vcpus": 1, "memoryMib": 64, "image": name}});
    let post = |load: Value| {
        (
            "PostVmGroupLoad",
            json!({"vmGroup": "web", "load": load}),
            "load: must be a number from 0",
        )
    };
    let cases = [
        create(json!({"min": 5}), "max: is 4, which is below min"),
        create(json!({"max": 1001}), "max: is 1001"),
        create(json!({"target": "cpu=0"}), "target: must be 1 to"),
        create(json!({"target": "load=0"}), "target: must be 0.001"),
        create(json!({"target": "90", "healthCheck": "ping"}), "such as cpu=90 (and 1 more)"),
        create(json!({"schedule": ["mon-fri 7-20=2", "fri 12-22=3"]}), "overlap"),
        create(json!({"schedule": ["sun 2:30-6=2"], "timeZone": "Europe/Berlin"}), "skip"),
        create(json!({"schedule": ["mon 7-20=2"], "timeZone": "Berlin"}), "time zone"),
        create(json!({"schedule": ["mon 7-20=9"]}), "schedule: asks for 9 VMs, but max is 4"),
        create(json!({"schedule": ["mon 7-20"]}), "INVALID: schedule: "),
        create(image("gone"), "there is no image gone"),
        create(image(""), "template.image: "),
        create(json!({"template": null}), "template: is missing"),
        ("CreateVmGroup", json!({"name": "new"}), "spec: is missing"),
        ("DeleteImage", json!({"image": "tiny"}), "VM group"),
        ("DeleteVmGroup", json!({"vmGroup": "web", "etag": "1"}), "ETAG"),
        ("ScaleVmGroup", json!({"vmGroup": "web", "count": 5}), "count: "),
        (
            "ScaleVmGroup",
            json!({"vmGroup": "web", "count": 1, "until": "2020-01-01T00:00:00Z"}),
            "until: ",
        ),
        (
            "GetVmGroupHistory",
            json!({"vmGroup": "web", "sinceSeconds": 31 * 86_400}),
            "at most 30 days",
        ),
        post(json!(-1)),
        post(json!(1e12)),
        post(json!("NaN")),
        post(json!("Infinity")),
        post(Value::Null),
        ("PostVmGroupLoad", json!({"vmGroup": "fixed", "load": 1}), "follows no posted load"),
        ("PostVmGroupLoad", json!({"vmGroup": "none", "load": 1}), "NOT_FOUND"),
        (
            "CreateCredential",
            json!({"name": "queue", "only": "web", "project": "default"}),
            "only: ",
        ),
        ("CreateCredential", json!({"name": "queue", "only": "load:web"}), "project"),
        (
            "CreateCredential",
            json!({"name": "queue", "only": "load:wbe", "project": "default"}),
            "no VM group wbe",
        ),
        (
            "CreateCredential",
            json!({"name": "queue", "only": "load:web", "role": "admin"}),
            "role: conflicts",
        ),
    ];
    check_refusals(&admin, &cases).await;
    lab.cluster.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn flood_of_loads_is_limited_and_grows_the_group_once() {
    let lab = Lab::start(2, 2, 0).await;
    lab.await_voters(2).await;
    lab.create_image("tiny").await;
    let (admin, viewer) = (lab.client(), lab.client_in("default", "viewer", "looker").await.0);
    let created = ok(&admin, "CreateVmGroup", group("", "web", &json!({}))).await;
    let (bearer, path) = (&lab.cluster.access.bearer, "/v1/projects/default/vm-groups/web:load");
    let started = Instant::now();
    let post = |_| rest_as(&lab, bearer, Method::POST, path, Some(json!({"load": 140})));
    let responses: Vec<_> = stream::iter(0..1_000).map(post).buffer_unordered(16).collect().await;
    let count = |status| responses.iter().filter(|(found, _)| *found == status).count() as u64;
    let accepted = count(StatusCode::OK);
    assert_eq!(accepted + count(StatusCode::TOO_MANY_REQUESTS), 1_000);
    assert!((10..=10 * (started.elapsed().as_secs() + 2)).contains(&accepted), "{accepted}");

    let web = await_web(&admin, "GetVmGroup", |web| web["counts"]["healthy"] == 3).await;
    assert_eq!((&web["state"], &web["load"]), (&json!("complete"), &json!(140.0)), "{web}");
    assert_eq!(web["etag"], created["revision"], "scaling must not conflict with updates");
    let request = json!({"sinceRevision": created["revision"], "kinds": ["vm"], "limit": 1000});
    let events = ok(&viewer, "ListEvents", request).await;
    let creates = |event: &&Value| list(&event["changes"]).iter().any(|it| it["verb"] == "created");
    assert_eq!(list(&events["events"]).iter().filter(creates).count(), 1);
    let why = await_web(&viewer, "ExplainVmGroup", |why| why["desired"] == 3).await;
    assert_eq!(
        list(&why["reasons"]).iter().filter(|it| it["decisive"] == true).count(),
        1,
        "{why}"
    );
    let has_load = |it: &Value| it["load"] == 140.0 && it["needed"] == 3.0;
    await_web(&viewer, "GetVmGroupHistory", |history| {
        list(&history["samples"]).iter().any(has_load)
    })
    .await;

    for (name, request, part) in [
        ("GetVmGroup", json!({"vmGroup": "web"}), "load=50"),
        ("ListVmGroups", json!({}), "load=50"),
        ("ListVms", json!({"page": {"filter": "group=web"}}), "\"state\":\"healthy\""),
        ("ListEvents", json!({"kinds": ["vm group"]}), "\"verb\":\"created\""),
        ("Search", json!({"q": "we"}), "vm group"),
        ("Search", json!({"q": "eb", "anywhere": true}), "vm group"),
    ] {
        let text = ok(&viewer, name, request).await.to_string();
        assert!(text.contains(part) && !text.contains("hunter2"), "{name}: {text}");
    }
    assert_eq!(web["spec"]["template"]["userData"], "hunter2");
    lab.cluster.stop().await;
}
