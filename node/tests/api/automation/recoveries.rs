//! Recoveries into a simulated cloud, and their rehearsals. `protection/backups/recovery.rs` has those on own hosts.

use cloud::Simulated;
use eventually::until;
use novacron::dev::RentedNodes;
use serde_json::Value;

use crate::{
    harness::Lab,
    shell::{CommandOutput, Shell, captured},
};

const TO: &str = "--to cloud --image tiny";

fn json(shell: &Shell, line: &str) -> Value {
    serde_json::from_str(&shell.ok(&format!("{line} -o json")).out).unwrap()
}

/// A site with the store `offsite`, and VMs on a network that is newer than the cluster's first backup.
async fn site(account: &str, vms: usize) -> (Lab, Shell) {
    let lab = Lab::start_with_networks(1, 2).await;
    let shell = Shell::new(&lab);
    Simulated::shared(account, "sim-1").skip_transitions();

    shell.write("password", "secret");
    shell.write("key", &shell.ok("secret init").out);
    shell.write("disk.raw", &"\0x".repeat(1 << 19));
    for line in [
        "image create tiny --raw disk.raw",
        &format!(
            "provider create cloud --kind simulator --endpoint={account} --region sim-1 --credentials password \
             --vcpus-max 32 --price-max 1.00/h"
        ),
        "provider update cloud --trust-hosts",
        &format!("store create offsite {} --password-file password", shell.path("store").display()),
        "cluster backup --store offsite",
        "network create shop",
        "vm create db --image tiny --memory 64 --nic shop --pool shared --failover restart",
        "volume create data --size 16M --pool shared",
        "vm attach db data",
    ] {
        shell.ok(line);
    }
    until("prices", async || shell.run("provider offers cloud").out.contains("small-1")).await;

    for number in 1..vms {
        shell.ok(&format!(
            "vm create web{number} --image tiny --memory 64 --nic shop --failover-after db"
        ));
    }
    shell.ok("backup-policy set nightly --store offsite");
    until("the backups", async || {
        shell.ok("backup status -o csv --no-headers --columns state").out == "recent\n".repeat(vms)
    })
    .await;
    (lab, shell)
}

/// Runs a command, and the nodes in the simulated machines meanwhile.
async fn with_machines(
    lab: &Lab,
    shell: &Shell,
    nodes: &mut RentedNodes,
    line: &str,
) -> CommandOutput {
    let mut child = shell.command(line).spawn().unwrap();
    until(line, async || {
        nodes.reconcile(&lab.cluster).await.unwrap();
        child.try_wait().unwrap().is_some()
    })
    .await;
    captured(child.wait_with_output().unwrap())
}

fn identities(shell: &Shell) -> Vec<[Value; 4]> {
    let identity = |vm: &Value| ["id", "name", "phase", "addresses"].map(|field| vm[field].clone());
    json(shell, "vm list -p default").as_array().unwrap().iter().map(identity).collect()
}

#[tokio::test(flavor = "multi_thread")]
async fn rehearsal_changes_no_vm_and_leaves_nothing_rented() {
    if !crate::harness::link_backup_program() {
        return;
    }
    let (lab, shell) = site("cloud-of-a-rehearsal", 2).await;
    let cloud = Simulated::shared("cloud-of-a-rehearsal", "sim-1");
    let rehearse = format!("recovery rehearse --store offsite {TO}");
    let before = identities(&shell);

    shell.check(&[
        (&format!("{rehearse} --dry-run"), 0, "It rents 1 host at cloud/sim-1: small-1"),
        (&format!("{rehearse} --check bd=tcp:22"), 4, "VM bd"),
        (&format!("{rehearse} --machine none"), 1, "name another --machine"),
        ("recovery start offsite", 0, "No VM is left"),
        ("recovery report", 4, "has had no recovery"),
    ]);
    assert_eq!(cloud.billed_machines(), []);

    let mut nodes = RentedNodes::default();
    let output =
        with_machines(&lab, &shell, &mut nodes, &format!("{rehearse} --check tcp:22")).await;
    assert!(
        output.code == Some(0) && output.out.contains("2 of 2"),
        "{}{}",
        output.out,
        output.err
    );

    assert_eq!((identities(&shell), cloud.billed_machines()), (before, Vec::new()));
    assert_eq!(shell.ok("project list -o name").out, "default\nrented-hosts\n");
    nodes.stop().await;
    lab.cluster.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "long: it waits for the cluster's backup, and restores and migrates 30 VMs"]
async fn thirty_vms_come_back_in_a_cloud_and_go_home() {
    if !crate::harness::link_backup_program() {
        return;
    }
    let (old, site) = site("cloud-of-a-recovery", 30).await;
    let cloud = Simulated::shared("cloud-of-a-recovery", "sim-1");
    let before = identities(&site);

    // Nobody asks for this backup of the cluster, which has the network.
    until("the cluster's backup after the round", async || {
        json(&site, "store get offsite")["backupsOfClusters"].as_array().unwrap().iter().any(
            |backup| {
                let newest = json(&site, "backup list")
                    .as_array()
                    .unwrap()
                    .iter()
                    .map(|it| it["takenAt"].to_string())
                    .max();
                Some(backup["takenAt"].to_string()) >= newest
            },
        )
    })
    .await;
    old.cluster.stop().await;
    site.ok(&format!(
        "node fetch-backup {} --password-file password --out fetched",
        site.path("store").display()
    ));

    let lab = Lab::restore(&site.path("fetched")).await;
    let shell = Shell::new(&lab);
    let start = format!(
        "recovery start offsite --site-is-off --recovery-key {} {TO}",
        site.path("key").display()
    );
    shell.check(&[
        (&format!("{start} --dry-run"), 0, "It confirms these hosts dead: host-0001, host-0002"),
        ("recovery start offsite --to cloud --image tiny", 2, "--site-is-off"),
        (&format!("{start} --timeout 10s"), 7, "goes on in the cluster"),
    ]);

    let mut nodes = RentedNodes::default();
    let output = with_machines(&lab, &shell, &mut nodes, &start).await;
    assert!(
        output.code == Some(0) && output.out.contains("not in pool shared"),
        "{}{}",
        output.out,
        output.err
    );
    assert_eq!(identities(&shell), before);
    assert_eq!(
        cloud.billed_machines().len(),
        json(&shell, "recovery report")["hosts"].as_array().unwrap().len()
    );

    // The way back: an own host joins, and the rented ones are returned.
    let token = shell.ok("token create").out;
    let home =
        Box::pin(lab.cluster.add_node(token.split_whitespace().last().unwrap(), 9)).await.unwrap();
    for host in shell.ok("host rentals -o name").out.lines() {
        shell.ok(&format!("host return {host} --timeout 5m"));
    }

    assert_eq!((identities(&shell), cloud.billed_machines()), (before, Vec::new()));
    home.stop().await;
    nodes.stop().await;
    lab.cluster.stop().await;
}
