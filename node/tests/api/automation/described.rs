//! The commands for scripts: manifests of every kind, `delete`, `api`, and the exit codes of `vm exec`.

use eventually::eventually;
use provision::{Attribute, Kind, Shape};
use serde_json::{Value, json};

use crate::{harness::Lab, shell::Shell};

const SHOP: &str = "
- {kind: volume, name: data, project: shop, spec: {size: 16M, vm: web}}
- {kind: vm, name: web, project: shop, spec: {image: os, memory: 64M, labels: {app: web}}}
- {kind: backup-policy, name: hourly, spec: {every: 1h, labels: {app: none}}}
- {kind: territory, name: dach, spec: {countries: [de, at]}}
- {kind: image, name: os}
- {kind: project, name: shop, spec: {quota: {vms: 5}}}
";

#[tokio::test(flavor = "multi_thread")]
async fn manifest_creates_changes_and_deletes_in_the_order_of_references() {
    let lab = Lab::start(1, 2, 0).await;
    let shell = Shell::new(&lab);
    for (name, text) in [
        ("shop.yaml", SHOP),
        ("more.yaml", "{kind: territory, name: dach, spec: {countries: [CH, de]}}"),
        ("weekly.yaml", "{kind: backup-policy, name: hourly, spec: {every: 7d}}"),
        ("typo.yaml", "{kind: volume, name: data, spec: {sise: 1G}}"),
        ("new.yaml", "{kind: volume, name: other, spec: {}}"),
        ("small.yaml", "{kind: volume, name: data, project: shop, spec: {size: 8M}}"),
    ] {
        shell.write(name, text);
    }
    shell.check(&[
        ("plan -f shop.yaml", 0, "it is checked after project shop"),
        ("image get os", 4, ""),
        ("apply -f shop.yaml", 0, "volume data created"),
        ("volume get data -p shop", 0, "web"),
        ("apply -f shop.yaml", 0, "territory dach: unchanged"),
        ("apply -f more.yaml", 0, "territory dach updated"),
        ("api /v1/territories/dach", 0, r#"["CH","DE"]"#),
        ("apply -f weekly.yaml", 0, "updated"),
        ("api /v1/backup-policies/hourly", 0, r#""labels":{"app":"none"}"#),
        ("apply -f typo.yaml", 2, "sise"),
        ("apply -f new.yaml", 2, "has no `size_mib`"),
        ("apply -f small.yaml", 2, "size"),
        ("vm update web -p shop --deletion-protection true", 0, ""),
        ("delete -f shop.yaml", 1, "nothing was deleted"),
        ("vm update web -p shop --deletion-protection false", 0, ""),
        ("delete -f shop.yaml --dry-run", 0, "backup-policy"),
        ("delete -f shop.yaml --dry-run", 0, " -p shop` brings VM web back"),
        ("volume get data -p shop", 0, "web"),
        ("delete -f shop.yaml", 0, "project shop deleted"),
        ("delete -f shop.yaml", 0, "image os: does not exist"),
    ]);
    lab.cluster.stop().await;
}

/// Returns an object for each secret in `attribute`, which sets only that secret.
fn with_each_secret(attribute: &Attribute, is_in_secret: bool) -> Vec<Value> {
    let is_secret = is_in_secret || attribute.input.secret;
    let values = match attribute.shape {
        Shape::Object(_) | Shape::List(_) => {
            attribute.inputs().flat_map(|nested| with_each_secret(nested, is_secret)).collect()
        }
        // It is also a valid network configuration.
        Shape::Text if is_secret => vec![json!("version: 2 # hunter2")],
        Shape::Bytes if is_secret => vec![json!("aHVudGVy")],
        Shape::Text | Shape::Bytes | Shape::Bool | Shape::Number | Shape::Map(_) => Vec::new(),
    };
    values.into_iter().map(|value| json!({&attribute.name: value})).collect()
}

#[tokio::test(flavor = "multi_thread")]
async fn plans_show_no_secret_in_any_format() {
    let lab = Lab::start(1, 1, 0).await;
    lab.create_image("tiny").await;
    let shell = Shell::new(&lab);
    let old = json!({"image": "tiny", "userData": "#!hunter1"});
    let objects = json!([
        {"kind": "vm", "name": "one", "spec": old},
        {"kind": "vm-group", "name": "one", "spec": {"min": 0, "max": 1, "template": old}},
    ]);
    shell.write("m.json", &objects.to_string());
    shell.ok("apply -f m.json");

    for kind in Kind::all() {
        for spec in kind.inputs().flat_map(|input| with_each_secret(input, false)) {
            let object = json!({"kind": kind.name, "name": "one", "spec": spec});
            shell.write("m.json", &object.to_string());
            for format in ["json", "wide"] {
                let output = shell.run(&format!("plan -f m.json -o {format}"));
                assert!(output.out.contains("one"), "{object}: {}", output.err);

                let text = output.out + &output.err;
                assert!(!text.contains("hunter") && !text.contains("aHVudGVy"), "{object}: {text}");
            }
        }
    }

    let template = json!({"image": "tiny", "vcpus": 1, "memoryMib": 256, "userData": "#!hunter2"});
    let spec = json!({"max": 1, "template": template});
    shell.write(
        "group.json",
        &json!({"name": "one", "spec": spec, "omitSecrets": true}).to_string(),
    );
    let planned = shell.ok("api /v1/projects/default/vm-groups:plan --json @group.json").out;
    assert!(planned.contains(r#"{"field":"template.user_data"}"#), "{planned}");
    lab.cluster.stop().await;
}

const DATABASE: &str = "
- {kind: network, name: lan}
- {kind: firewall, name: pg, spec: {ports: 5432}}
- {kind: vm, name: db, spec: {image: tiny, memory: 64M, nics: [lan], deletionProtection: true}}
- {kind: volume, name: data, spec: {size: 16M, vm: db}}
";

#[tokio::test(flavor = "multi_thread")]
async fn deletion_is_checked_as_a_whole_and_names_what_it_takes_along() {
    let lab = Lab::start_with_networks(1, 2).await;
    lab.create_image("tiny").await;
    let shell = Shell::new(&lab);
    shell.write("all.yaml", DATABASE);
    shell.write("db.yaml", "{kind: vm, name: db}");
    shell.write("pg.yaml", "{kind: firewall, name: pg}");
    shell.check(&[
        ("apply -f all.yaml", 0, "volume data created"),
        ("delete -f all.yaml --dry-run", 1, "DELETION_PROTECTED"),
        ("delete -f all.yaml", 1, "nothing was deleted"),
        ("vm update db --deletion-protection false", 0, ""),
        // Only the last deletion, that of the network, is refused.
        ("vm create other --image tiny --nic lan", 0, ""),
        ("delete -f all.yaml", 1, "nothing was deleted"),
        ("volume get data -o csv --columns vm", 0, "db"),
        ("firewall get pg", 0, "pg"),
        ("vm delete other --now", 0, ""),
        ("delete -f pg.yaml --dry-run -o json", 0, "warning: VM db loses its last firewall"),
        ("delete -f db.yaml --dry-run", 0, "warning: volume data"),
        ("delete -f all.yaml", 0, "network lan deleted"),
    ]);
    lab.cluster.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn document_of_a_project_never_means_an_object_of_another_scope() {
    let lab = Lab::start(1, 1, 0).await;
    lab.create_image("os").await;
    let shell = Shell::new(&lab);
    shell.ok("project create shop");
    shell.ok("backup-policy set all --snapshots");
    shell.write("policy.yaml", "{kind: backup-policy, name: all, project: shop}");
    shell.write("image.yaml", "{kind: image, name: os, project: shop}");

    shell.check(&[
        ("delete -f policy.yaml", 0, "does not exist in project shop"),
        ("delete -f image.yaml", 0, "does not exist in project shop"),
        ("plan -f image.yaml", 0, "create"),
        ("backup-policy get all", 0, "all"),
        ("image get os", 0, "os"),
    ]);
    lab.cluster.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn plan_and_apply_warn_before_they_act() {
    let lab = Lab::start(1, 2, 0).await;
    lab.create_image("tiny").await;
    let shell = Shell::new(&lab).accepting("scope");
    shell.ok("project create shop");
    shell.ok("vm-group create api -p shop --image tiny --min 1 --max 1");
    shell.ok("vm-group wait api -p shop");
    let check = |verb: &str, object: &str, code: i32, part: &str| {
        shell.write("m.yaml", &format!("{{kind: {object}}}"));
        shell.check(&[(&format!("{verb} -f m.yaml -p shop"), code, part)]);
    };

    // An object, and a part of the warning about it. The second `apply` of each has no warning.
    for (object, warning) in [
        ("credential, name: ci, spec: {role: admin}", ""),
        ("backup-policy, name: all, spec: {every: 1h}", ""),
        ("backup-policy, name: own, project: shop, spec: {every: 1h, labels: {a: b}}", ""),
        ("backup-policy, name: own, spec: {every: 2h}", ""),
        ("backup-policy, name: own, spec: {labels: {a: null}}", "own"),
        ("vm, name: web, spec: {image: tiny, vcpus: 2, memory: 64M}", ""),
        ("vm, name: web, spec: {vcpus: 1}", "web"),
        ("vm-group, name: api, spec: {template: {vcpus: 2}}", "api"),
    ] {
        shell.write("m.yaml", &format!("{{kind: {object}}}"));
        for (verb, warning) in [("plan", warning), ("apply", warning), ("apply", "")] {
            let printed = shell.ok(&format!("{verb} -f m.yaml -p shop")).err;
            let first = printed.lines().next().unwrap_or_default();
            assert_eq!(first.starts_with("warning: "), !warning.is_empty(), "{object}: {printed}");
            assert!(first.contains(warning), "{verb} {object}: {printed}");
        }
    }
    shell.check(&[("api /v1/backup-policies/own", 0, r#""project":"shop""#)]);

    check(
        "apply",
        "credential, name: x, spec: {only: power, labels: {team: ~}}",
        2,
        "`labels.team` is null",
    );
    check(
        "plan",
        "image, name: tiny, project: '-', spec: {disk: new.qcow2}",
        0,
        "not compared: `disk`",
    );
    check(
        "apply -o json",
        "image, name: tiny, project: '-', spec: {disk: new.qcow2}",
        0,
        "not compared: `disk`",
    );
    check("apply --stopped", "vm, name: cold, spec: {image: tiny}", 0, "created");
    shell.check(&[("vm get cold -p shop -o json", 0, r#""power": "stopped""#)]);

    let short_lived = "credential, name: brief, project: shop, spec: {role: viewer, ttl: 1}";
    check("apply", short_lived, 0, "nct.");
    eventually(async || {
        let planned = shell.ok("plan -f m.yaml").out;
        planned.contains("it has expired").then_some(()).ok_or(planned)
    })
    .await;
    check("apply", short_lived, 0, "`novacron credential revoke brief -p shop`");
    shell.ok("credential revoke brief -p shop");
    check("apply", short_lived, 0, "nct.");
    lab.cluster.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn api_and_exec_have_exit_codes_for_scripts() {
    let lab = Lab::start(1, 1, 0).await;
    let shell = Shell::new(&lab);
    shell.write("image.json", "\u{feff}{\"name\": \"os\"}\r\n");
    shell.check(&[
        ("api /v1/images", 0, r#""images":[]"#),
        ("api /v1/images --json @image.json", 0, r#""kind":"image""#),
        ("api /v1/images --json @none.json", 1, "cannot read none.json"),
        ("api /v1/images/none", 4, "NOT_FOUND"),
        ("api v1/images", 2, "must begin with a slash"),
        ("vm create web --image os --stopped", 0, ""),
        ("api -X delete /v1/images/os", 1, "IMAGE_IN_USE"),
        ("vm exec web --failure-code 255 -- true", 255, "web"),
        ("vm exec none --failure-code 255 -- true", 255, "none"),
        ("vm exec none -- true", 4, "none"),
    ]);
    lab.cluster.stop().await;
}
