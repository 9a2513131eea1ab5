//! A script gets the safe default: the node refuses a loss that cannot be undone, and absent never means everything.
//!
//! Exit codes: 1 refused, 2 invalid input.

use serde_json::{Value, json};

use crate::{
    call::{check_refusals, ok},
    harness::Lab,
    shell::{Shell, captured},
};

async fn start(lines: &[&str]) -> (Lab, Shell) {
    let lab = Lab::start_with_networks(1, 3).await;
    lab.create_image("tiny").await;
    let shell = Shell::new(&lab);

    for line in lines {
        shell.ok(line);
    }
    (lab, shell)
}

fn json_of(shell: &Shell, line: &str) -> Value {
    serde_json::from_str(&shell.ok(&format!("{line} -o json")).out).unwrap()
}

#[tokio::test(flavor = "multi_thread")]
async fn loss_is_refused_until_its_word_accepts_it() {
    let (lab, shell) = start(&[
        "secret init",
        "network create lab",
        "project create shop --vms 5",
        "address pool set office --range 192.0.2.10-192.0.2.19",
        "firewall create pg --to app=db --from 192.0.2.0/24 --port 5432",
        "firewall create pool --to app=pool --port 80",
        "backup-policy set mirror --replica -l copy=yes",
        "backup-policy set hourly --snapshots -l tier=gold",
        "vm create db --image tiny --nic lab --label app=db --label copy=yes --label tier=gold",
        "vm create web --image tiny --nic lab",
        "vm create safe --image tiny --encrypt",
        "volume create plain --size 1G",
        "vm-group create pool --image tiny --nic lab --label app=pool --min 0 --max 2",
        "vm-group create vault --image tiny --encrypt --min 0 --max 2",
        "firewall create ssh --to app=old --from 192.0.2.0/24 --port 22",
        "vm create old --image tiny --nic lab --label app=old --publish 2222:22",
        "vm delete old",
        "firewall delete ssh",
        "firewall create admin --to app=jump --from 192.0.2.0/24 --port 22",
        "vm create jump --image tiny --nic lab --label app=jump",
        "firewall create idle --to app=idle --port 80",
        "vm-group create idle --image tiny --nic lab --label app=idle --min 0 --max 2",
        "host label host-0001 country=DE",
        "vm create bound --image tiny --where eu",
        "vm update bound --where DE",
        "alert-rule set down vm-running --below 1 -l app=db",
    ])
    .await;

    shell.write("plain.yaml", "{kind: vm-group, name: vault, spec: {template: {encrypt: null}}}");
    for (line, word) in [
        ("firewall update pg --port 1-65535", "scope"),
        ("firewall update pg --from 0.0.0.0/0", "scope"),
        ("firewall create open --to app=pool --from any", "scope"),
        ("firewall create renamed --to app=jump --port 20-25", "scope"),
        ("vm update jump --nic bridge:br0", "firewall"),
        ("firewall delete idle", "firewall"),
        ("vm update bound --where DE,US", "place"),
        ("alert-rule set down vm-running --below 1 -l app=dbb", "scope"),
        ("backup-policy set hourly --hours sun", "snapshots"),
        ("vm undelete old", "firewall"),
        ("backup-policy set hourly --every 7d", "snapshots"),
        ("backup-policy set weaker --snapshots -l tier=gold -l app=db --every 30d", "snapshots"),
        ("backup-policy set mirror --every 1h", "replica"),
        ("vm update db --label app=postgres", "firewall"),
        ("vm-group update pool --label app=other", "firewall"),
        ("address create www --pool office --vm web", "firewall"),
        ("vm update db --label copy-", "replica"),
        ("backup-policy pause hourly", "snapshots"),
        ("apply -f plain.yaml", "encryption"),
        ("project update shop --vms unlimited", "scope"),
        ("vm attach safe plain", "encryption"),
        ("image create gold --from-vm safe", "encryption"),
    ] {
        let remedy = format!("--accept-loss {word}");
        shell.check(&[
            (line, 1, &format!("`{remedy}`")),
            (&format!("{line} --accept-loss standby"), 1, "(LOSS_NOT_ACCEPTED)"),
            (&format!("{line} {remedy}"), 0, ""),
        ]);
    }

    shell.check(&[("vm stop -l labels.teir!=gold", 2, "did you mean \"tier\"?")]);
    shell.check(&[("vm update db --description x --accept-loss firewal", 2, "use backups, ")]);
    lab.cluster.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn api_and_manifests_are_refused_alike() {
    let (lab, shell) = start(&[
        "network create lab",
        "firewall create one --to app=db --port 22",
        "firewall create two --to app=db --port 5432",
        "vm create db --image tiny --nic lab --label app=db",
    ])
    .await;

    // No part of the file is applied.
    shell.write(
        "m.yaml",
        "{kind: project, name: new}\n---\n{kind: vm, name: db, spec: {labels: {app: pg}}}",
    );
    shell.check(&[("apply -f m.yaml", 1, "`--accept-loss firewall`"), ("project get new", 4, "")]);

    // Each of two deletions at once would leave a firewall.
    let client = lab.client();
    let delete = async |name| {
        let request = json!({"project": "default", "firewall": name});
        crate::call::call(&client, "DeleteFirewall", &request).await
    };
    tokio::join!(delete("one"), delete("two"));
    let left = shell.ok("firewall list -o name").out;
    assert_eq!(left.lines().count(), 1, "{left}");

    let mut request = json!({"project": "default", "firewall": left.trim()});
    check_refusals(&client, &[("DeleteFirewall", request.clone(), "loses its last firewall")])
        .await;
    request["mutation"] = json!({"validateOnly": true});
    let dry_run = ok(&client, "DeleteFirewall", request.clone()).await;
    assert_eq!(dry_run["losses"][0]["needsAcceptance"], true);

    request["mutation"] = json!({"fingerprint": dry_run["fingerprint"]});
    ok(&client, "DeleteFirewall", request).await;
    lab.cluster.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn absent_or_empty_is_not_everything() {
    let (lab, shell) = start(&["project create shop"]).await;
    shell.write("ci.yaml", "{kind: credential, name: deploy, spec: {role: admin}}");
    shell.write("all.yaml", "{kind: credential, name: root, project: '-', spec: {role: admin}}");
    shell.write("rule.yaml", "{kind: migration-policy, name: slow, spec: {downtime_ms: 100}}");
    shell.write("only.yaml", "{kind: credential, name: x, spec: {role: operator, only: ''}}");
    shell.write("labels.yaml", "{kind: credential, name: x, spec: {only: power, labels: {}}}");

    shell.check(&[
        ("apply -f only.yaml -p shop", 2, "`only` is empty"),
        ("apply -f labels.yaml -p shop", 2, "`labels` is empty"),
        ("firewall create x --to app= --port 22", 2, "has no value"),
        ("vm migrate web --to=", 2, "--to is empty"),
        ("vm stop -l host!=host-001", 2, "there is no host"),
        ("vm stop -A -l project!=shpo", 2, "there is no project"),
        ("credential create ci --role admin --project=", 2, "--project is empty"),
        ("credential create ci --role admin", 2, "--cluster"),
        ("credential create ci --role admin --cluster -p shop", 2, "conflicts"),
        ("credential create ci --role admin --cluster", 0, ""),
        ("vm list --project=", 2, "--project is empty"),
        ("backup-policy set keep --snapshots --project=", 2, "--project is empty"),
        ("silence set work --of= --reason memory", 2, "--of is empty"),
        ("silence set work --reason memory", 2, "--all"),
        ("silence set work --reason memory --all", 0, ""),
        ("apply -f ci.yaml", 2, "whole cluster"),
        ("apply -f ci.yaml -p shop", 0, ""),
        ("apply -f all.yaml -p shop", 0, ""),
        ("apply -f all.yaml -p shop", 0, "unchanged"),
        ("apply -f rule.yaml -p shop", 0, ""),
        ("apply -f rule.yaml -p default", 0, "unchanged"),
    ]);
    let owners = shell.ok("credential list -o csv --no-headers --columns name,project").out;
    for owner in ["ci,-", "deploy,shop", "root,-"] {
        assert!(owners.lines().any(|line| line == owner), "{owners}");
    }
    assert_eq!(json_of(&shell, "migration-policy get slow")["project"], "shop");

    let with_variable = |line, value| {
        captured(shell.command(line).env("NOVACRON_PROJECT", value).output().unwrap())
    };
    assert!(with_variable("credential create x", "").err.contains("NOVACRON_PROJECT is empty"));
    assert_eq!(with_variable("backup-policy set keep --snapshots", "shop").code, Some(0));
    assert_eq!(json_of(&shell, "backup-policy get keep")["project"], "shop");
    for line in ["backup-policy set keep --keep-last 1", "migration-policy delete slow"] {
        assert!(with_variable(line, "default").err.contains("set NOVACRON_PROJECT=shop"), "{line}");
        assert_eq!(with_variable(line, "shop").code, Some(0), "{line}");
    }
    lab.cluster.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn set_keeps_what_it_does_not_name() {
    let (lab, shell) = start(&["project create shop"]).await;

    // The noun, the options that each `set` needs, those of the first, and those of the second with their field.
    for (noun, needed, first, (second, field)) in [
        (
            "backup-policy",
            "--snapshots",
            "--keep-daily 7 --keep-monthly 6",
            ("--every 12h", "everySeconds"),
        ),
        ("migration-policy", "--bandwidth 20", "--never-slow-down", ("--rounds 5", "roundsMax")),
        (
            "alert-rule",
            "vm-running --below 1",
            "--for 5m --severity critical",
            ("--summary down", "summary"),
        ),
    ] {
        shell.ok(&format!("{noun} set it {needed} -p shop -l tier=gold {first}"));
        let before = json_of(&shell, &format!("{noun} get it"));
        shell.ok(&format!("{noun} set it {needed} {second}"));
        let after = json_of(&shell, &format!("{noun} get it"));

        assert_ne!(before[field], after[field], "{noun}");
        for (name, value) in before.as_object().unwrap() {
            let may_change = [field, "etag", "effectiveMaxAgeSeconds"].contains(&name.as_str());
            assert!(may_change || after[name] == *value, "{noun}: {name}");
        }
    }
    lab.cluster.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn new_vm_is_the_same_from_every_client() {
    let (lab, shell) =
        start(&["setting set failover-by-default 1", "vm create typed --image tiny --pool shared"])
            .await;
    shell.write("m.yaml", "{kind: vm, name: file, spec: {image: tiny, pool: shared}}");
    shell.ok("apply -f m.yaml");

    let spec = json!({"image": "tiny", "vcpus": 1, "memoryMib": 64, "pool": "shared"});
    ok(&lab.client(), "CreateVm", json!({"name": "call", "spec": spec})).await;
    shell.ok("vm start call");
    ok(&lab.client(), "UpdateVm", json!({"vm": "call", "spec": spec})).await;

    let spec = json!({"image": "tiny", "vcpus": 1, "memoryMib": 64, "pool": "shared", "hardwareVersion": 3, "failover": "restart"});
    ok(&lab.client(), "UpdateVm", json!({"vm": "call", "spec": spec})).await;

    for name in ["typed", "file", "call"] {
        let spec = &json_of(&shell, &format!("vm get {name}"))["spec"];
        let defaults = json!([spec["hardwareVersion"], spec["cpu"], spec["failover"]]);
        assert_eq!(defaults, json!([3, "baseline", "restart"]), "{name}");
    }
    lab.cluster.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn cloud_takes_no_protection_or_budget_unasked() {
    let (lab, shell) = start(&[
        "backup-policy set hourly --snapshots -l tier=gold",
        "vm create db --image tiny --memory 64 --label tier=gold",
    ])
    .await;
    crate::money::cost_cli::add_provider(&shell, "").await;

    shell.check(&[
        ("vm migrate db --to cloud --dry-run", 0, "needs `--accept-loss snapshots`"),
        ("vm migrate db --to cloud", 1, "VM db gets no scheduled snapshots in a cloud"),
        ("provider update cloud --budget none", 1, "provider cloud loses its budget"),
        ("provider update cloud --budget none --accept-loss scope", 0, ""),
    ]);
    lab.cluster.stop().await;
}
