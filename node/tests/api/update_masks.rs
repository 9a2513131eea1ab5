//! `update_mask` changes only the fields that it names.

use http::{Method, StatusCode};
use prost_reflect::DescriptorPool;
use serde_json::{Value, json};

use crate::{
    call::{check_refusals, number, ok},
    harness::Lab,
    shell::Shell,
    transports::rest_at,
};

async fn start() -> Lab {
    let lab = Lab::start_with_networks(1, 1).await;
    lab.create_image("tiny").await;
    let shell = Shell::new(&lab);
    shell.write("data", "#!/bin/sh\n");
    for line in [
        "network create lab",
        "network update lab --routed 10.77.0.0/24",
        "vm create db --image tiny --nic lab --label a=1 --label b.c=2 --publish 5432 --user-data data --stopped",
        "firewall create pg --to a=1 --from 192.0.2.0/24 --port 5432",
        "address pool set office --range 192.0.2.10-192.0.2.19 --quota default=1",
        "address create ip --pool office --vm db",
        "volume create data --size 8",
        "vm-group create web --image tiny --min 3 --max 5",
        "project update default --vms 50 --vcpus 80",
    ] {
        shell.ok(line);
    }
    lab
}

/// Removes the values that an update changes without naming them.
fn stable(mut object: Value) -> Value {
    let kept =
        ["spec", "routed", "vm", "sizeMib", "deleteWithVm", "quota", "description", "offers"];
    object.as_object_mut().unwrap().retain(|field, _| kept.contains(&field.as_str()));
    object
}

#[tokio::test(flavor = "multi_thread")]
async fn only_the_named_fields_change() {
    let lab = start().await;
    // The object, the mask, the body, and the place and the new value of the only change.
    for (path, mask, mut body, pointer, value) in [
        (
            "/vms/db",
            "spec.memory_mib",
            json!({"spec": {"memoryMib": 128, "vcpus": 2}}),
            "/spec/memoryMib",
            json!(128),
        ),
        ("/vms/db", "memoryMib", json!({"spec": {"memoryMib": 96}}), "/spec/memoryMib", json!(96)),
        (
            "/vms/db",
            "spec.labels.b.c",
            json!({"spec": {"labels": {"b.c": "3"}}}),
            "/spec/labels/b.c",
            json!("3"),
        ),
        ("/vms/db", "spec.labels.b.c", json!({}), "/spec/labels", json!({"a": "1"})),
        (
            "/firewalls/pg",
            "spec.ports",
            json!({"spec": {"ports": ["22"]}}),
            "/spec/ports",
            json!(["22"]),
        ),
        (
            "/networks/lab",
            "routed",
            json!({"routed": ["10.78.0.0/24"]}),
            "/routed",
            json!(["10.78.0.0/24"]),
        ),
        ("/addresses/ip", "vm", json!({"vm": "db"}), "/vm", json!("db")),
        (
            "/volumes/data",
            "size_mib",
            json!({"sizeMib": 16, "deleteWithVm": true}),
            "/sizeMib",
            json!(16),
        ),
        ("/vm-groups/web", "spec.max", json!({"spec": {"max": 9}}), "/spec/max", json!(9)),
        (
            "/vm-groups/web",
            "spec.template.memory_mib",
            json!({"spec": {"template": {"memoryMib": 128}}}),
            "/spec/template/memoryMib",
            json!(128),
        ),
        (
            "",
            "quota.vms",
            json!({"quota": {"vms": 60}, "description": "x"}),
            "/quota/vms",
            json!("60"),
        ),
    ] {
        let path = format!("/v1/projects/default{path}");
        let mut expected = stable(rest_at(&lab, 0, Method::GET, &path, None).await.1);
        let old = expected.pointer_mut(pointer).unwrap();
        *old = if old.is_number() && value.is_string() { number(&value).into() } else { value };
        body["updateMask"] = mask.into();
        let (status, outcome) = rest_at(&lab, 0, Method::PATCH, &path, Some(body)).await;
        assert_eq!(status, StatusCode::OK, "{path} {mask}: {outcome}");
        assert_eq!(stable(rest_at(&lab, 0, Method::GET, &path, None).await.1), expected, "{mask}");
    }
    check_refusals(
        &lab.client(),
        &[
            (
                "UpdateVm",
                json!({"vm": "db", "updateMask": "spec.memory"}),
                "no field \"spec.memory\"",
            ),
            ("UpdateVm", json!({"vm": "db", "updateMask": "spec.nics.network"}), "as a whole"),
            ("UpdateVm", json!({"vm": "db", "updateMask": "spec.vcpus"}), "spec.vcpus"),
            (
                "UpdateVm",
                json!({"vm": "db", "updateMask": "spec.tpm", "etag": "1"}),
                "ETAG_MISMATCH",
            ),
            (
                "UpdateVolume",
                json!({"volume": "data", "updateMask": "size_mib"}),
                "does not set it",
            ),
        ],
    )
    .await;
    lab.cluster.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn concurrent_updates_of_different_fields_all_take_effect() {
    let lab = start().await;
    let client = lab.client();
    let updates = (0..6).map(|index| {
        let (key, mask) = (format!("k{index}"), format!("spec.labels.k{index}"));
        let update = json!({"vm": "db", "updateMask": mask, "spec": {"labels": {key: "x"}}});
        ok(&client, "UpdateVm", update)
    });
    futures_util::future::join_all(updates).await;
    let vm = ok(&client, "GetVm", json!({"vm": "db"})).await;
    assert_eq!(vm["spec"]["labels"].as_object().unwrap().len(), 2 + 6, "{vm}");
    lab.cluster.stop().await;
}

#[test]
fn every_update_takes_a_mask() {
    let pool = DescriptorPool::decode(proto::DESCRIPTORS).unwrap();
    let updates = pool.all_messages().filter(|it| it.name().starts_with("Update"));
    let without: Vec<_> =
        updates.filter(|it| it.get_field_by_name("update_mask").is_none()).collect();
    // That call begins a copy, and has no field to change.
    assert_eq!(without.iter().map(|it| it.name()).collect::<Vec<_>>(), ["UpdateReplicaRequest"]);
}
