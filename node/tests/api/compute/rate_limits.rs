//! Rate limits reach the driver, or are refused. The drivers of `host-0001` and `host-0002` have them, and that of
//! `host-0003` does not.

use std::sync::{Arc, atomic::Ordering};

use eventually::Wait;
use serde_json::{Value, json};

use super::failover::await_vm;
use crate::{
    call::ok,
    harness::{Lab, get_vm},
    scripted::Script,
    shell::Shell,
};

const SMALL: &str = "--image tiny --memory 64M --root-disk 16M --nic none";

async fn start() -> (Lab, Shell, Arc<Script>) {
    let script = Script::new();
    for host in ["host-0001", "host-0002"] {
        script.rate_limits.lock().unwrap().entry(host.to_owned()).or_default();
    }

    let hook = script.clone();
    let lab = Lab::start_with_hook(1, 3, Arc::new(move |host| hook.wrap(host))).await;
    lab.create_image("tiny").await;
    let shell = Shell::new(&lab);

    let wait = Wait::start();
    while shell.ok("host list -o json").out.matches("rate_limits").count() < 2 {
        wait.pause("the hosts have not reported their capabilities").await;
    }
    (lab, shell, script)
}

/// Waits until the driver of a VM's host has these IOPS, MiB/s and Mbit/s.
async fn await_limits(lab: &Lab, script: &Script, vm: &str, expected: [u32; 3]) {
    let wait = Wait::start();
    loop {
        let host = get_vm(&lab.client(), vm).await.unwrap().host;
        let hosts = script.rate_limits.lock().unwrap().clone();
        let found = hosts.get(&host).and_then(|vms| vms.get(vm)).map(|limits| {
            [limits.disks.iops, limits.disks.bandwidth_mib_s, limits.nics_mbit.values().sum()]
        });
        if found == Some(expected) {
            return;
        }
        wait.pause(format!("{vm} on {host} has {found:?}, not {expected:?}")).await;
    }
}

#[track_caller]
fn refused(shell: &Shell, line: &str, reason: &str) {
    let output = shell.run(line);
    assert!(output.code != Some(0) && output.err.contains(reason), "{line}: {}", output.err);
}

#[tokio::test(flavor = "multi_thread")]
async fn maximum_of_a_project_caps_running_guests_and_copies() {
    let (lab, shell, script) = start().await;
    shell.ok(&format!("vm create db {SMALL} --disk-iops 2000"));
    shell.ok("vm migrate db");
    await_limits(&lab, &script, "db", [2000, 0, 0]).await;

    shell.ok("project update default --disk-iops 500 --disk-bandwidth 1G");
    await_limits(&lab, &script, "db", [500, 1024, 0]).await;
    shell.check(&[
        ("vm get db", 0, "500 IOPS, 1024 MiB/s (capped by its project)"),
        ("project get default", 0, "500 IOPS, 1024 MiB/s"),
    ]);
    for command in [
        "vm update db".to_owned(),
        format!("vm create more {SMALL}"),
        format!("vm-group create more --max 1 {SMALL}"),
    ] {
        refused(&shell, &format!("{command} --disk-iops 501"), "allows each VM 500");
    }

    // The limit that is now too high blocks nothing.
    shell.ok("vm update db --disk-bandwidth 20M");
    shell.ok("vm clone db copy");
    await_limits(&lab, &script, "copy", [500, 20, 0]).await;

    shell.check(&[("project update default --disk-iops unlimited", 0, "iops: 500 → -")]);
    shell.ok("vm update db --disk-bandwidth unlimited --nic bridge:br0,bandwidth=7mbit");
    await_limits(&lab, &script, "db", [2000, 1024, 7]).await;
}

#[tokio::test(flavor = "multi_thread")]
async fn limit_that_cannot_apply_is_refused_or_shown() {
    let (lab, shell, script) = start().await;
    shell.ok(&format!("vm create old {SMALL} --host host-0003"));
    shell.ok(&format!("vm create db {SMALL} --disk-iops 100"));
    for (line, reason) in [
        ("vm update old --disk-iops 100", "cannot limit the rates"),
        ("vm update old --nic bridge:br0,bandwidth=1mbit", "cannot limit the rates"),
        ("project update default --disk-iops 100", "VM old would have no limit"),
        ("vm migrate db --to host-0003", "unable to limit"),
        ("vm update db --rent 1/h", "disk limits cannot be rented"),
        ("vm update db --disk-iops 10000001", "10000000"),
        ("project update default --disk-bandwidth 1T", "1000000"),
        ("vm update db --disk-bandwidth 100mbit", "not bits"),
    ] {
        refused(&shell, line, reason);
    }

    script.fails_rate_limits.store(true, Ordering::Relaxed);
    shell.ok("vm update db --disk-iops unlimited --disk-bandwidth 5M");
    await_vm(&lab.client(), "db", |vm| vm.message.contains("not applied: nft is broken")).await;
    script.fails_rate_limits.store(false, Ordering::Relaxed);
    await_vm(&lab.client(), "db", |vm| vm.message.is_empty()).await;
    await_limits(&lab, &script, "db", [0, 5, 0]).await;
}

#[tokio::test(flavor = "multi_thread")]
async fn limits_are_removed_only_on_request() {
    let (lab, shell, script) = start().await;
    let admin = lab.client();
    let spec = async || ok(&admin, "GetVm", json!({"vm": "db"})).await["spec"].clone();
    let apply = |limits: &str| {
        let manifest =
            format!("{{kind: vm, name: db, spec: {{image: tiny, diskLimits: {limits}}}}}");
        shell.write("db.yaml", &manifest);
        shell.ok("apply -f db.yaml");
    };

    // A client drops the field from the spec that it writes back.
    apply("{iops: 9, bandwidth: 1G}");
    let mut known = spec().await;
    known.as_object_mut().unwrap().remove("diskLimits");
    ok(&admin, "UpdateVm", json!({"vm": "db", "spec": known, "exact": true})).await;
    assert_eq!(spec().await["diskLimits"], json!({"iops": 9, "bandwidthMibPerSecond": 1024}));

    ok(&admin, "UpdateVm", json!({"vm": "db", "updateMask": "spec.disk_limits"})).await;
    assert_eq!(spec().await["diskLimits"], Value::Null);

    apply("{iops: 8}");
    await_limits(&lab, &script, "db", [8, 0, 0]).await;
    apply("null");
    await_limits(&lab, &script, "db", [0, 0, 0]).await;
}

#[tokio::test(flavor = "multi_thread")]
async fn members_of_a_group_get_new_limits_in_place() {
    let (lab, shell, script) = start().await;
    shell.ok(&format!("vm-group create web --min 1 --max 1 {SMALL} --disk-iops 100"));
    shell.ok("vm-group wait web");
    let members = ok(&lab.client(), "ListVms", json!({})).await;
    let member = members["vms"][0]["name"].as_str().unwrap();

    shell.ok("vm-group update web --disk-iops 50");
    await_limits(&lab, &script, member, [50, 0, 0]).await;
}
