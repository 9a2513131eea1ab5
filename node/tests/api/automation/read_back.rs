//! Objects can be read back, responses withhold secrets, and the options of fields agree with the state machine.

use domain::vm::{FIELDS, TakesEffect};
use novacron::dev::Access;
use provision::{Change, Kind};
use serde_json::{Value, json};

use crate::{
    call::{check_refusals, ok},
    harness::Lab,
    shell::Shell,
};

const USER_DATA: &str = "#!/bin/sh\necho hunter2\n";

#[test]
fn options_of_a_vm_agree_with_the_state_machine() {
    let vm = Kind::named("vm").unwrap();
    for (field, takes_effect, _) in FIELDS {
        let name = field.trim_end_matches("_wall_ms").replace("delay_s", "delay_seconds");
        let input = &vm.inputs().find(|it| it.name == name).expect(field).input;
        let expected: &[Change] = match takes_effect {
            // It changes by a call of its own.
            TakesEffect::Never if !input.by.is_empty() => &[Change::Live, Change::Grows],
            TakesEffect::Never => &[Change::Never],
            TakesEffect::NextStart => &[Change::NextStart],
            TakesEffect::Live => &[Change::Live],
            TakesEffect::Reconfigure => &[Change::Live, Change::Grows],
        };
        assert!(expected.contains(&input.change), "{field} is {:?}", input.change);
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn secrets_are_withheld_and_named() {
    let lab = Lab::start(1, 1, 0).await;
    lab.create_image("os").await;
    let (admin, viewer) = (lab.client(), lab.client_as("viewer", "looker").await.0);
    let spec = json!({"image": "os", "vcpus": 1, "memoryMib": 64, "userData": USER_DATA});
    ok(&admin, "CreateVm", json!({"name": "web", "spec": spec, "stopped": true})).await;

    let shown = ok(&viewer, "GetVm", json!({"vm": "web"})).await;
    assert_eq!(
        (&shown["hidden"], &shown["userDataSha256"]),
        (&json!(["spec.user_data"]), &Value::Null)
    );
    let whole = ok(&admin, "GetVm", json!({"vm": "web"})).await;
    assert_eq!((&whole["hidden"], &whole["power"]), (&Value::Null, &json!("stopped")));
    assert_eq!(whole["userDataSha256"].as_str().map(str::len), Some(64));

    let other = json!({"name": "web", "spec": {"image": "os", "vcpus": 1, "memoryMib": 64}});
    for (name, mut request) in
        [("ListVms", json!({})), ("ListEvents", json!({})), ("PlanVms", json!({"vms": [other]}))]
    {
        assert!(ok(&admin, name, request.clone()).await.to_string().contains("hunter2"), "{name}");
        request["omitSecrets"] = true.into();
        assert!(!ok(&admin, name, request).await.to_string().contains("hunter2"), "{name}");
    }
    lab.cluster.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn derived_defaults_follow_and_objects_are_found_by_their_ids() {
    let lab = Lab::start(1, 1, 0).await;
    lab.create_image("os").await;
    let client = lab.client();
    let (key, mut policy) = (json!({"backupPolicy": "all"}), json!({"labels": {"app": "none"}}));
    for (every, max_age) in [(3600, 7200), (604_800, 1_209_600)] {
        policy["everySeconds"] = every.into();
        ok(&client, "SetBackupPolicy", json!({"backupPolicy": "all", "policy": policy})).await;
        policy = ok(&client, "GetBackupPolicy", key.clone()).await;
        assert_eq!(policy["effectiveMaxAgeSeconds"], max_age, "{policy}");
    }

    let template = json!({"image": "os", "vcpus": 1, "memoryMib": 64});
    let group = json!({"name": "web", "spec": {"template": template, "min": 0, "max": 1}});
    let id = ok(&client, "CreateVmGroup", group).await["object"].clone();
    let mut spec = ok(&client, "GetVmGroup", json!({"vmGroup": id})).await["spec"].clone();
    spec["template"]["pool"] = "shared".into();
    ok(&client, "UpdateVmGroup", json!({"vmGroup": id, "spec": spec})).await;
    check_refusals(&client, &[("GetTerritory", json!({"territory": "none"}), "NOT_FOUND")]).await;
    lab.cluster.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn rest_has_empty_lists_and_the_targets_of_a_project() {
    let lab = Lab::start_with_networks(1, 1).await;
    let shell = Shell::new(&lab);
    shell.ok("image create os");
    shell.ok("project create red");
    let bearer = lab.client_in("red", "viewer", "prometheus").await.1;
    shell.write("red.json", &json!(Access { bearer, ..lab.cluster.access.clone() }).to_string());
    let get = |path: &str| -> Value {
        serde_json::from_str(&shell.ok(&format!("api {path} --access red.json")).out).unwrap()
    };
    assert_eq!(get("/v1/projects/red/vms")["vms"], json!([]));

    for project in ["red", "default"] {
        shell.ok(&format!("network create lan -p {project}"));
        let options = "--image os --nic lan --label metrics-address=:9100";
        shell.ok(&format!("vm create web -p {project} {options}"));
    }
    let (vm, targets) = (get("/v1/projects/red/vms/web"), get("/v1/prometheus/sd?of=vms"));
    assert_eq!(vm["spec"]["disks"], json!([]));
    let expected = format!("{}:9100", vm["addresses"][0].as_str().unwrap());
    assert_eq!((&targets[0]["targets"], &targets[1]), (&json!([expected]), &Value::Null));
    lab.cluster.stop().await;
}
