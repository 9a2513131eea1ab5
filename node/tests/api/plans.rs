//! `PlanChanges` says what several calls would do, and changes nothing.

use client::Client;
use serde_json::{Value, json};

use crate::{
    call::{check_refusals, list, ok},
    harness::Lab,
    shell::Shell,
};

type Calls = Vec<(&'static str, Value)>;

async fn start() -> (Lab, Shell) {
    let lab = Lab::start_with_networks(1, 2).await;
    lab.create_image("tiny").await;
    let shell = Shell::new(&lab);
    shell.write("data", "#!/bin/sh\necho hunter2\n");
    for line in [
        "network create lab",
        "project create shop",
        "vm create db --image tiny --memory 64M --hardware-version 2 --nic lab --user-data data --label managed-by=terraform",
        "vm create safe --image tiny --memory 64M --deletion-protection true",
        "volume create kept --size 16M",
        "volume create scratch --size 16M --delete-with-vm",
        "volume create guarded --size 16M",
        "vm attach db kept",
        "vm attach db scratch",
        "vm attach safe guarded",
        "address pool set office --range 192.0.2.10-192.0.2.19 --quota default=2",
        "address create ip --pool office --vm db --accept-loss firewall",
        "firewall create pg --to app=pg --port 5432",
        "backup-policy set hourly --snapshots -l app=none --keep-last 5",
        "migration-policy set slow -l app=db --bandwidth 100",
        "vm-group create pool --image tiny --memory 64M --min 1 --max 1",
    ] {
        shell.ok(line);
    }
    (lab, shell)
}

fn request(calls: &Calls) -> Value {
    let encode = |(method, request): &(&str, Value)| json!({"method": method, "request": request.to_string()});
    json!({"calls": calls.iter().map(encode).collect::<Vec<_>>()})
}

/// Returns, for each call, its refusal's reason or its losses and warnings.
async fn plan(client: &Client, calls: &Calls) -> Vec<String> {
    let describe = |result: &Value| {
        let outcome = &result["outcome"];
        let effects = list(&outcome["losses"]).iter().chain(list(&outcome["warnings"]));
        let mut effects: Vec<_> =
            effects.map(|row| format!("{} {}", row["name"], row["what"])).collect();
        effects.sort();
        result["refusal"]["reason"]
            .as_str()
            .map_or(effects.join(", ").replace('"', ""), str::to_owned)
    };
    list(&ok(client, "PlanChanges", request(calls)).await["results"]).iter().map(describe).collect()
}

fn create(name: &str, image: &str) -> (&'static str, Value) {
    ("CreateVm", json!({"name": name, "spec": {"image": image, "vcpus": 1, "memoryMib": 64}}))
}

fn grow(vm: &str) -> (&'static str, Value) {
    ("UpdateVm", json!({"vm": vm, "spec": {"vcpus": 2}, "updateMask": "spec.vcpus"}))
}

#[tokio::test(flavor = "multi_thread")]
async fn plan_has_refusals_losses_and_warnings_and_changes_nothing() {
    let (lab, shell) = start().await;
    let client = lab.client();
    let delete = |vm: &str| ("DeleteVm", json!({"vm": vm}));
    let detach = |volume: &str| ("DetachVolume", json!({"volume": volume, "forDeletion": true}));
    let policy = |name: &str, policy: Value| {
        ("SetMigrationPolicy", json!({"migrationPolicy": name, "policy": policy}))
    };
    let rule = json!({"signal": "vm-down", "test": "above", "labels": {"app": "db"}});
    let template = json!({"image": "tiny", "vcpus": 2, "memoryMib": 64});
    let keep = |last: u32| {
        let policy = json!({"labels": {"app": "none"}, "keep": {"last": last}});
        ("SetBackupPolicy", json!({"backupPolicy": "hourly", "policy": policy}))
    };
    let big = json!({"image": "tiny", "vcpus": 1, "memoryMib": 1 << 21});
    let unprotect = json!({"vm": "safe", "spec": {}, "updateMask": "spec.deletion_protection"});
    let newest =
        json!({"vm": "db", "spec": {"hardwareVersion": 3}, "updateMask": "spec.hardware_version"});
    let taken_along = "db disks, db managed, ip vm, kept vm, scratch data";

    let cases: Vec<(Calls, Vec<&str>)> = vec![
        (vec![create("db", "tiny")], vec!["NAME_TAKEN"]),
        (vec![delete("db"), create("db", "tiny")], vec![taken_along, ""]),
        (vec![delete("db"), create("db", "tniy")], vec![taken_along, "INVALID"]),
        (vec![("CreateVm", json!({"name": "big", "spec": big}))], vec!["big unplaceable"]),
        (vec![("UpdateVm", unprotect)], vec!["safe unprotected"]),
        (vec![keep(9), keep(6)], vec!["", "hourly snapshots"]),
        (vec![delete("safe")], vec!["DELETION_PROTECTED"]),
        (vec![detach("guarded")], vec!["DELETION_PROTECTED"]),
        (
            vec![detach("kept"), ("DeleteVolume", json!({"volume": "kept"}))],
            vec!["db detach", "kept disks"],
        ),
        (
            vec![("DeleteVm", json!({"vm": "db", "now": true}))],
            vec!["db managed, db purge, ip vm, kept vm, scratch data"],
        ),
        (vec![("RebuildVm", json!({"name": "db"}))], vec!["db disks, db reboot"]),
        (vec![grow("db"), grow("db")], vec!["db managed, db restart_needed", ""]),
        (vec![("UpdateVm", newest.clone())], vec!["db managed, db restart_needed"]),
        (
            vec![grow("db"), ("UpdateVm", newest)],
            vec!["db managed, db restart_needed", "db managed, db restart_needed, db sockets"],
        ),
        (
            vec![(
                "UpdateVmGroup",
                json!({"vmGroup": "pool", "spec": {"template": template, "min": 1, "max": 1}}),
            )],
            vec!["pool rollout"],
        ),
        (vec![policy("slow", json!({"labels": {"app": "web"}}))], vec![""]),
        (vec![policy("slow", json!({"bandwidthMibPerSecond": 100}))], vec!["slow scope"]),
        (vec![policy("new", json!({})), policy("own", json!({"project": "shop"}))], vec!["", ""]),
        (
            vec![("SetAlertRule", json!({"alertRule": "vm-down", "rule": rule}))],
            vec!["vm-down scope"],
        ),
        (
            vec![("UpdateFirewall", json!({"firewall": "pg", "spec": {"to": {"app": "pg"}}}))],
            vec!["pg scope"],
        ),
        (
            vec![("CreateCredential", json!({"name": "ci", "role": "admin", "project": "-"}))],
            vec![""],
        ),
    ];

    shell.ok("vm-group wait pool");
    for (calls, expected) in &cases {
        assert_eq!(plan(&client, calls).await, *expected, "{calls:?}");
    }

    let db = ok(&client, "GetVm", json!({"vm": "db"})).await;
    assert_eq!((&db["phase"], &db["spec"]["vcpus"]), (&json!("running"), &json!(1)));
    check_refusals(&client, &[("GetCredential", json!({"credential": "ci"}), "NOT_FOUND")]).await;
    lab.cluster.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn plan_shows_objects_without_secrets_and_grants_no_rights() {
    let (lab, _shell) = start().await;
    let client = lab.client();
    let nics = json!({"nics": [{"network": "lab"}, {"network": "lab"}], "vcpus": 2});
    let update = json!({"vm": "db", "spec": nics, "updateMask": "spec.nics,spec.vcpus"});
    let calls = vec![("UpdateVm", update), ("GetVm", json!({"vm": "db"}))];

    let planned = ok(&client, "PlanChanges", request(&calls)).await;
    let vm: Value =
        serde_json::from_str(planned["results"][1]["object"].as_str().unwrap()).unwrap();
    assert_eq!((list(&vm["nicAddresses"]).len(), &vm["restartNeeded"]), (2, &json!(true)));
    assert!(!planned.to_string().contains("hunter2"), "{planned}");

    let (viewer, _) = lab.client_as("viewer", "looker").await;
    assert_eq!(plan(&viewer, &calls).await, ["PERMISSION_DENIED", ""]);
    let (stranger, _) = lab.client_in("shop", "admin", "stranger").await;
    let foreign = json!({"project": "default", "vm": "db"});
    let calls = vec![
        ("GetVm", foreign.clone()),
        ("DeleteVm", foreign),
        ("GetHost", json!({"host": "host-0001"})),
    ];
    assert_eq!(plan(&stranger, &calls).await, ["NOT_FOUND", "NOT_FOUND", "PERMISSION_DENIED"]);

    // These have no dry run, or are no requests.
    let refused = [
        ("RunGuestCommand", json!({})),
        ("PlanChanges", json!({})),
        ("GetVm", json!({"colour": 1})),
    ];
    for call in refused {
        check_refusals(&client, &[("PlanChanges", request(&vec![call]), "INVALID")]).await;
    }
    lab.cluster.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn work_of_a_plan_is_bounded() {
    let lab = Lab::start(1, 1, 0).await;
    let batches =
        |count| vec![("ActOnVms", json!({"action": "stop", "filter": "name:\"\""})); count];

    assert_eq!(plan(&lab.client(), &batches(40)).await.len(), 40);
    check_refusals(&lab.client(), &[("PlanChanges", request(&batches(1_000)), "split them")]).await;
    lab.cluster.stop().await;
}
