//! Placement by host labels and affinity rules, and plans that predict it.
//!
//! `Lab::start(nodes, hosts, 0)` runs a cluster in this process, with simulated hosts and no driver failures. `spec()`
//! is a VM with 1 vCPU, 64 MiB and the image `tiny`. A plan is a dry run for a list of desired VMs.

use client::{Client, Error, v1};
use eventually::until;
use v1::{hosts_client::HostsClient, vms_client::VmsClient};

use crate::harness::{Lab, create_vm, get_vm, spec, wait_done};

async fn set_rack(client: &Client, host: &str, rack: &str) {
    let request = v1::LabelHostRequest {
        mutation: client.new_mutation().await.unwrap(),
        host: host.to_owned(),
        set: [("rack".to_owned(), rack.to_owned())].into(),
        remove: Vec::new(),
    };
    let labelled = client.call(request, async |channel, request| {
        HostsClient::new(channel).label_host(request).await
    });
    client.record_revision(labelled.await.unwrap().revision);
}

/// Returns a line for each VM: name, action, changed fields, when they take effect, host and message. Empty parts are
/// left out.
async fn plan(client: &Client, vms: Vec<(&str, v1::VmSpec)>) -> Result<Vec<String>, Error> {
    let vms = vms.into_iter().map(|(name, spec)| v1::WantedVm {
        name: name.to_owned(),
        spec: Some(spec),
        ..Default::default()
    });
    let request = v1::PlanVmsRequest { vms: vms.collect(), ..Default::default() };
    let planned = client
        .call(request, async |channel, request| VmsClient::new(channel).plan_vms(request).await)
        .await?;
    let summary = |row: v1::PlannedVm| {
        format!(
            "{} {} {} {} {} {}",
            row.name,
            row.action,
            row.fields.join(","),
            row.takes,
            row.host,
            row.message
        )
        .split_whitespace()
        .collect::<Vec<_>>()
        .join(" ")
    };
    Ok(planned.vms.into_iter().map(summary).collect())
}

#[tokio::test(flavor = "multi_thread")]
async fn plan_predicts_placements_and_updates() {
    let lab = Lab::start(1, 3, 0).await;
    lab.create_image("tiny").await;
    let client = lab.client();
    for (host, rack) in [("host-0001", "a"), ("host-0002", "a"), ("host-0003", "b")] {
        set_rack(&client, host, rack).await;
    }
    let labels = |app: &str| [("app".to_owned(), app.to_owned())].into();
    // No two VMs with app=db may share a rack. There are two racks, so the third cannot be placed.
    let db = v1::VmSpec {
        labels: labels("db"),
        placement: Some(v1::PlacementRules {
            apart_from: labels("db"),
            domain: "rack".to_owned(),
            ..Default::default()
        }),
        ..spec()
    };
    let wanted = || vec![("db1", db.clone()), ("db2", db.clone()), ("db3", db.clone())];
    let planned = plan(&client, wanted()).await.unwrap();
    let unplaceable = "no host of 3 can run it: 3 excluded by anti-affinity to VMs with app=db";
    let expected =
        ["db1 create host-0001", "db2 create host-0003", &format!("db3 create {unplaceable}")];
    assert_eq!(planned, expected);
    assert_eq!(
        get_vm(&client, "db1").await.unwrap_err().reason(),
        "NOT_FOUND",
        "a plan changes nothing"
    );

    for (name, spec) in wanted().into_iter().take(2) {
        let outcome = create_vm(&client, name, spec).await.unwrap();
        assert_eq!(wait_done(&client, &outcome).await.status, "done");
    }
    create_vm(&client, "db3", db.clone()).await.unwrap();
    until("the reason", async || {
        get_vm(&client, "db3").await.unwrap().message.contains("anti-affinity to VM")
    })
    .await;
    for (name, host) in [("db1", "host-0001"), ("db2", "host-0003"), ("db3", "")] {
        assert_eq!(get_vm(&client, name).await.unwrap().host, host, "{name}");
    }
    // A plan compares existing VMs with the wanted specs, and reports refusals.
    let bigger = v1::VmSpec { memory_mib: 128, labels: labels("data"), ..db.clone() };
    let other = v1::VmSpec { image: "other".to_owned(), ..db.clone() };
    let bad = v1::VmSpec {
        placement: Some(v1::PlacementRules { scoring: "best".to_owned(), ..Default::default() }),
        ..spec()
    };
    let rows = vec![("db1", db), ("db2", bigger), ("db1", other), ("new", bad)];
    assert_eq!(
        plan(&client, rows).await.unwrap(),
        [
            "db1 unchanged host-0001",
            "db2 update memory_mib,labels next_start host-0003",
            "db1 refused image spec.image cannot be changed; use `novacron vm rebuild`, or create a new VM",
            "new refused spec.placement.scoring: use spread or pack",
        ]
    );
    lab.cluster.stop().await;
}

/// Fields that a manifest omits keep their values.
#[tokio::test(flavor = "multi_thread")]
async fn manifest_changes_only_the_fields_that_it_has() {
    let lab = Lab::start(1, 1, 0).await;
    lab.create_image("tiny").await;
    let directory = tempfile::tempdir().unwrap();
    let (access, file) = (directory.path().join("access.json"), directory.path().join("vms.yaml"));
    std::fs::write(&access, serde_json::to_vec(&lab.cluster.access).unwrap()).unwrap();
    let client = lab.client();
    let old = v1::VmSpec {
        root_disk_mib: 100,
        nics: vec![v1::Nic { network: "nat".to_owned(), ..Default::default() }],
        deletion_protection: true,
        labels: [("tier".to_owned(), "gold".to_owned())].into(),
        ..spec()
    };
    let created = create_vm(&client, "web", old).await.unwrap();
    assert_eq!(wait_done(&client, &created).await.status, "done");
    let old = get_vm(&client, "web").await.unwrap().spec.unwrap();

    // A command, the spec in its manifest, and a part of its output.
    let table = [
        ("apply", "{image: tiny}", "VM web: unchanged"),
        ("plan", "{memoryMib: 128}", "memory_mib 64 → 128; takes effect when the VM is rebooted"),
        ("apply", "{memoryMib: 128, labels: {app.kubernetes.io/name: web}}", "memory_mib 64 → 128"),
        ("apply", "{labels: {tier: null}}", "{\"app.kubernetes.io/name\":\"web\"}"),
        ("apply", "{vcpu: 2}", "vcpu"),
    ];
    for (command, spec, expected_text) in table {
        std::fs::write(&file, format!("kind: vm\nname: web\nspec: {spec}\n")).unwrap();
        let output = std::process::Command::new(env!("CARGO_BIN_EXE_novacron"))
            .args([command, "-f", file.to_str().unwrap(), "-o", "csv"])
            .env("NOVACRON_ACCESS", &access)
            .output()
            .unwrap();
        let text = [output.stdout, output.stderr].concat();
        let text = String::from_utf8_lossy(&text);
        assert!(text.contains(expected_text), "{command} {spec}: {text}");
    }
    let labels = [("app.kubernetes.io/name".to_owned(), "web".to_owned())].into();
    let expected = v1::VmSpec { memory_mib: 128, labels, ..old };
    assert_eq!(get_vm(&client, "web").await.unwrap().spec, Some(expected));
    lab.cluster.stop().await;
}
