//! Clients that change the same object at the same time.

use serde_json::{Value, json};

use crate::{
    call::{check_refusals, ok},
    harness::Lab,
    shell::Shell,
    transports::rest_with,
};

#[tokio::test(flavor = "multi_thread")]
async fn set_is_refused_with_an_old_etag_or_if_only_new_is_wanted() {
    let lab = Lab::start(2, 1, 0).await;
    let client = lab.client();
    let until = (jiff::Timestamp::now() + jiff::SignedDuration::from_hours(1)).to_string();
    for (name, list, request) in [
        ("MigrationPolicy", "MigrationPolicies", json!({"migrationPolicy": "x", "policy": {}})),
        ("BackupPolicy", "BackupPolicies", json!({"backupPolicy": "x", "policy": {}})),
        (
            "AlertRule",
            "AlertRules",
            json!({"alertRule": "x", "rule": {"signal": "vm-down", "test": "above"}}),
        ),
        (
            "Silence",
            "Silences",
            json!({"silence": "x", "what": {"project": "-", "until": until, "reason": "work"}}),
        ),
    ] {
        let with = |field: &str, value: &Value| {
            let mut request = request.clone();
            request[field] = value.clone();
            request
        };
        let (set, only_new) = (format!("Set{name}"), with("createOnly", &json!(true)));
        ok(&client, &set, only_new.clone()).await;
        let listed =
            ok(&client, &format!("List{list}"), json!({"page": {"filter": "name=x"}})).await;
        let rows = listed.as_object().unwrap().values().find(|it| it.is_array()).unwrap();
        let as_read = with("etag", &rows[0]["etag"]);
        ok(&client, &set, as_read.clone()).await;
        check_refusals(
            &client,
            &[(&set, as_read, "ETAG_MISMATCH"), (&set, only_new, "NAME_TAKEN")],
        )
        .await;
    }
    let policy = || Some(json!({"policy": {}}));
    for (method, path, header, body, status) in [
        ("PUT", "/v1/migration-policies/x", ("if-match", "\"1\""), policy(), 409),
        ("PUT", "/v1/migration-policies/x", ("if-none-match", "*"), policy(), 409),
        ("PUT", "/v1/migration-policies/y", ("if-none-match", "*"), policy(), 200),
        ("DELETE", "/v1/migration-policies/y", ("if-match", "\"1\""), None, 400),
        ("GET", "/v1/migration-policies/y", ("if-match", "\"1\""), None, 200),
    ] {
        let (found, response) =
            rest_with(&lab, (method.parse().unwrap(), path), header, body).await;
        assert_eq!(found, status, "{method} {path} {header:?}: {response}");
    }
    lab.cluster.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn spec_etag_survives_all_but_a_change_of_the_spec() {
    let lab = Lab::start(1, 2, 0).await;
    lab.create_image("tiny").await;
    let (client, shell) = (lab.client(), Shell::new(&lab));
    let image = ok(&client, "GetImage", json!({"image": "tiny"})).await["id"].clone();
    let host = ok(&client, "GetHost", json!({"host": "host-0001"})).await["id"].clone();
    let spec =
        json!({"vcpus": 1, "memoryMib": 64, "image": image, "host": host, "userData": "#secret"});
    ok(&client, "CreateVm", json!({"name": "web", "spec": spec})).await;
    let read = ok(&client, "GetVm", json!({"vm": "web"})).await;
    assert_eq!([&read["spec"]["image"], &read["spec"]["host"]], ["tiny", "host-0001"]);
    shell.ok("vm rename web www");
    let mut update = json!({"vm": "www", "spec": read["spec"], "specEtag": read["specEtag"]});
    update["spec"]["memoryMib"] = json!(128);
    ok(&client, "UpdateVm", update.clone()).await;
    check_refusals(&client, &[("UpdateVm", update, "ETAG_MISMATCH")]).await;
    let viewer = lab.client_as("viewer", "eye").await.0;
    assert_eq!(ok(&viewer, "GetVm", json!({"vm": "www"})).await["specEtag"], Value::Null);
    lab.cluster.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn volumes_are_attached_at_once_and_detached_twice() {
    let lab = Lab::start(1, 1, 0).await;
    lab.create_image("tiny").await;
    let shell = Shell::new(&lab);
    shell.ok("vm create web --image tiny");
    let volumes = ["a", "b", "c"];
    volumes.iter().for_each(|name| drop(shell.ok(&format!("volume create {name} --size 8"))));
    let attaching =
        volumes.map(|name| shell.command(&format!("vm attach web {name}")).spawn().unwrap());
    assert!(attaching.into_iter().all(|mut child| child.wait().unwrap().success()));
    shell.ok("vm detach web a");
    ok(&lab.client(), "DetachVolume", json!({"volume": "a"})).await;
    lab.cluster.stop().await;
}
