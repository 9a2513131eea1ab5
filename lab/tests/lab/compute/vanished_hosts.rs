//! A host vanishes during a copy: its link is cut before its power, so it closes no connection.

use eventually::blocking::{eventually, until};
use novacron_lab::{Cluster, Fencing, InjectedBug};

use crate::ticking_guest::{can_run, real_cluster};

fn try_run(cluster: &Cluster, line: &str) -> Result<String, String> {
    let output = cluster.novacron(2, &line.split(' ').collect::<Vec<_>>());
    output.map(|text| text.trim().to_owned()).map_err(|error| format!("{line}: {error:#}"))
}

/// Repeats a command, since the host that vanished may have been the leader.
#[track_caller]
fn run(cluster: &Cluster, line: &str) -> String {
    eventually(|| try_run(cluster, line))
}

#[track_caller]
fn await_operation(
    cluster: &Cluster,
    id: &str,
    is_wanted: impl Fn(&client::v1::Operation) -> bool,
) {
    eventually(|| {
        let operation =
            serde_json::from_str(&try_run(cluster, &format!("operation get {id} -o json"))?)
                .unwrap();
        is_wanted(&operation).then_some(()).ok_or(format!("{operation:?}"))
    });
}

fn is_copying(operation: &client::v1::Operation) -> bool {
    operation.progress.is_some_and(|it| it.remaining_bytes < it.total_bytes)
}

fn vanish(cluster: &mut Cluster, node: usize) {
    cluster.isolate(&[node]).unwrap();
    cluster.power_off_host(node).unwrap();
}

async fn bring_back(cluster: &mut Cluster, node: usize) {
    cluster.boot_host(node).unwrap();
    cluster.heal_partitions().unwrap();
    cluster.await_ready(node).await.unwrap();
    eventually(|| {
        let hosts = try_run(cluster, "host list -o csv --no-headers --columns status")?;
        (hosts == "ready\nready\nready").then_some(()).ok_or(hosts)
    });
}

/// Creates `db` on `h1`, with 24 MiB in the top layer of its disk.
fn create_db(cluster: &Cluster) -> String {
    for line in ["host cordon h2", "host cordon h3"] {
        run(cluster, line);
    }
    run(cluster, "vm create db --image tiny --memory 96 --nic none --disk 32M --stopped");
    run(cluster, "host uncordon h2");
    let id = run(cluster, "vm list -o csv --no-headers --columns id");
    let mut write = std::process::Command::new("qemu-io");
    write
        .args(["-c", "write -P 7 0 24M"])
        .arg(cluster.instance_directory(0, &id).join("disk-0.qcow2"));
    assert!(write.output().unwrap().status.success());
    run(cluster, "vm start db");
    id
}

#[tokio::test(flavor = "multi_thread")]
async fn no_migration_waits_for_a_host_that_has_vanished() {
    if !can_run("migrations with hosts that vanish") {
        return;
    }
    let mut cluster = real_cluster(Fencing::None, InjectedBug::Nothing).await;
    let id = create_db(&cluster);
    // The command before the migration, the step in which a host vanishes, and that host. `h2` is the target.
    for (before, step, node) in [
        ("vm get db", "prepare", 1),
        ("vm get db", "copy", 1),
        ("vm stop db --force", "copy", 1),
        ("snapshot create db frozen", "copy", 1),
        ("vm start db", "copy", 0),
    ] {
        println!("after `{before}`, h{} vanishes at {step}", node + 1);
        run(&cluster, before);
        let guests = cluster.guest_pids_of(0, &id);
        let operation = run(&cluster, "vm migrate db --to h2 --bandwidth 1 --async");
        await_operation(&cluster, &operation, |it| match step {
            "copy" => is_copying(it),
            _ => it.status == "running",
        });
        vanish(&mut cluster, node);
        if node == 0 {
            bring_back(&mut cluster, node).await;
        }
        await_operation(&cluster, &operation, |it| it.status == "rolled_back");
        if node == 1 {
            assert_eq!(cluster.guest_pids_of(0, &id), guests, "the guest was restarted");
            bring_back(&mut cluster, node).await;
        }
    }
    println!("only the link between the two hosts fails, so no host is lost");
    run(&cluster, "cluster transfer-leader n3");
    let guests = eventually(|| {
        Some(cluster.guest_pids_of(0, &id)).filter(|it| !it.is_empty()).ok_or(String::new())
    });
    let operation = run(&cluster, "vm migrate db --to h2 --bandwidth 1 --async");
    await_operation(&cluster, &operation, is_copying);
    cluster.cut_links(&[(0, 1), (1, 0)]).unwrap();
    await_operation(&cluster, &operation, |it| it.status != "running");
    cluster.heal_partitions().unwrap();
    await_operation(&cluster, &operation, |it| it.status == "rolled_back");
    assert_eq!(cluster.guest_pids_of(0, &id), guests, "the guest was restarted");
    run(&cluster, "vm migrate db --to h2");
    assert_eq!(cluster.execution_history(&id).unwrap().overlaps(), []);
}

#[tokio::test(flavor = "multi_thread")]
async fn replica_is_copied_elsewhere_when_its_host_vanishes() {
    if !can_run("a replica whose host vanishes") {
        return;
    }
    let mut cluster = real_cluster(Fencing::None, InjectedBug::Nothing).await;
    let id = create_db(&cluster);
    cluster.limit_bandwidth(1, 4_000).unwrap();
    run(&cluster, "backup-policy set mirror --replica --bandwidth 1");
    let replica = |cluster: &Cluster, wanted: &str| {
        let seen = try_run(cluster, "replica list -o csv --no-headers --columns state,host")?;
        seen.contains(wanted).then_some(()).ok_or(seen)
    };
    eventually(|| replica(&cluster, ",h2"));

    // The target creates the replica's directory when the transfer begins.
    let copies = cluster.instance_directory(1, &id).parent().unwrap().with_file_name("replicas");
    until("the copy begins", || copies.read_dir().is_ok_and(|mut found| found.next().is_some()));

    vanish(&mut cluster, 1);
    run(&cluster, "host uncordon h3");
    eventually(|| replica(&cluster, "ok,h3"));
}
