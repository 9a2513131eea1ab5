//! An ordinary edit leaves disks and snapshots recoverable, or its plan says that it does not.

use std::sync::{Arc, OnceLock};

use actors::LocalHost;
use drivers::simulator::{Options, Simulator};
use eventually::until;
use serde_json::json;

use crate::{
    call::{check_refusals, list, ok},
    harness::Lab,
    shell::Shell,
};

const SHOP: &str = "
- {kind: project, name: shop}
- {kind: image, name: os, project: shop}
- {kind: vm, name: web, project: shop, spec: {image: os, memory: 64M}}
- {kind: volume, name: data, project: shop, spec: {size: 16M, vm: web}}
- {kind: snapshot, name: monday, project: shop, spec: {vm: web}}
";

#[tokio::test(flavor = "multi_thread")]
async fn disks_outlive_their_project_and_only_a_cluster_role_gets_them_back() {
    let lab = Lab::start(1, 1, 0).await;
    let shell = Shell::new(&lab);
    shell.write("shop.yaml", SHOP);
    shell.write("snapshot.yaml", SHOP.lines().last().unwrap());
    shell.check(&[
        ("apply -f shop.yaml", 0, ""),
        ("delete -f snapshot.yaml --dry-run", 0, "snapshot monday of VM web is deleted for good"),
        ("delete -f shop.yaml", 0, "project shop deleted"),
        ("vm list --deleted -A", 0, "web"),
        ("volume list --deleted -p shop", 0, "data"),
        ("vm undelete web -p shop", 4, "novacron project create shop"),
        ("volume undelete data -p shop", 4, "novacron project create shop"),
        ("project create shop", 0, ""),
    ]);

    let (successor, _) = lab.client_in("shop", "admin", "successor").await;
    for (method, rows) in [
        ("ListDeletedVms", "deletedVms"),
        ("ListDeletedVolumes", "deletedVolumes"),
        ("ListImages", "images"),
    ] {
        assert!(list(&ok(&successor, method, json!({})).await[rows]).is_empty(), "{method}");
    }
    check_refusals(&successor, &[("UndeleteVm", json!({"deletedVm": "web"}), "NOT_FOUND")]).await;

    shell.check(&[
        ("volume undelete data -p shop", 0, ""),
        ("vm undelete web -p shop", 0, ""),
        ("snapshot list -p shop", 0, "monday"),
        ("vm attach web data -p shop", 0, ""),
    ]);
    lab.cluster.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn edits_that_weaken_a_safeguard_are_asked_about() {
    let lab = Lab::start(1, 1, 0).await;
    lab.create_image("tiny").await;
    let shell = Shell::new(&lab);
    for line in [
        "vm create db --image tiny --memory 64M --deletion-protection true --label managed-by=terraform",
        "volume create data --size 16M",
        "vm clone db copy",
        "vm attach copy data",
        "backup-policy set hourly --snapshots -l app=none --keep-last 9",
        "vm-group create pool --image tiny --memory 64M --min 1 --max 2 --target cpu=50",
    ] {
        shell.ok(line);
    }
    assert!(!shell.ok("vm get copy -o json").out.contains("terraform"));

    shell.write("open.yaml", "{kind: vm, name: db, spec: {deletion_protection: false}}");
    shell.write("rebuild.yaml", "{kind: vm, name: db, spec: {failover: rebuild}}");
    shell.write("less.yaml", "{kind: backup-policy, name: hourly, spec: {keep: {last: 2}}}");
    for (line, text) in [
        ("apply -f open.yaml", "loses its deletion protection"),
        ("apply -f rebuild.yaml", "gets new disks"),
        ("apply -f less.yaml", "2 last instead of 9"),
        ("vm-group update pool --min 0 --target load=5", "removes for good"),
    ] {
        let screen = shell.on_terminal(line, "n\n").out;
        assert!(screen.contains(text) && screen.contains("[y/N]"), "{line}: {screen}");
    }

    let screen = shell.on_terminal("vm detach copy data", "").out;
    assert!(screen.contains("the running guest of VM copy loses volume data"), "{screen}");
    lab.cluster.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn undelete_ejects_a_deleted_cd_and_ends_the_failover_of_a_group() {
    let lab = Lab::start(1, 1, 0).await;
    lab.create_image("tiny").await;
    let shell = Shell::new(&lab);
    shell.write("setup.iso", &format!("{}\x01CD001{}", "\0".repeat(32_768), "\0".repeat(2_042)));
    for line in [
        "image create setup --iso setup.iso",
        "vm-group create pool --image tiny --memory 64M --min 1 --max 1 --cdrom setup",
        "vm-group wait pool",
    ] {
        shell.ok(line);
    }

    let member = shell.ok("vm list -o name").out.trim().to_owned();
    shell.ok("vm-group delete pool");
    until("the member is deleted", async || shell.ok("vm list -o name").out.is_empty()).await;
    shell.ok("image delete setup");
    shell.ok(&format!("vm undelete {member}"));

    let vm = ok(&lab.client(), "GetVm", json!({"vm": member})).await;
    assert_eq!(vm["spec"]["cdroms"], json!(["none"]));
    assert_eq!(vm["spec"]["failover"], "stay");
    lab.cluster.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn manifest_leaves_a_volume_attached_if_its_new_vm_cannot_take_it() {
    let lab = Lab::start(1, 2, 0).await;
    lab.create_image("tiny").await;
    let shell = Shell::new(&lab);
    let manifest = "
- {kind: vm, name: db, spec: {image: tiny, memory: 64M, host: host-0002}}
- {kind: volume, name: data, spec: {size: 16M, vm: db}}
";
    shell.write("db.yaml", manifest);

    shell.check(&[
        ("vm create renamed --image tiny --memory 64M --host host-0001", 0, ""),
        ("volume create data --size 16M", 0, ""),
        ("vm attach renamed data", 0, ""),
        ("apply -f db.yaml", 1, "volume data"),
        ("volume get data", 0, "renamed"),
    ]);
    lab.cluster.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "long: a host reports its space once a minute"]
async fn deletion_on_a_full_host_promises_no_undelete() {
    let simulator = Arc::new(OnceLock::new());
    let cell = simulator.clone();
    let hook = move |host: &mut LocalHost| {
        let driver: &Arc<Simulator> =
            cell.get_or_init(|| Arc::new(Simulator::new(Options::default(), host.boot)));
        host.driver = driver.clone();
        host.guard = Some(driver.clone());
    };
    let lab = Lab::start_with_hook(1, 1, Arc::new(hook)).await;
    lab.create_image("tiny").await;
    let shell = Shell::new(&lab);
    shell.check(&[
        ("vm create db --image tiny --memory 64M --disk 1G --stopped", 0, ""),
        ("vm delete db --dry-run", 0, "brings VM db back for a day"),
    ]);

    simulator.get().unwrap().set_disk_full(true);
    until("the plan says that the deletion is final", async || {
        let printed = shell.ok("vm delete db --dry-run").err;
        printed.contains("VM db loses its disks for good") && !printed.contains("vm undelete")
    })
    .await;
    lab.cluster.stop().await;
}
