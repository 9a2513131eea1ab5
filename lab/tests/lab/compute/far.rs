//! A far node beside one or three near ones, on real hosts with guards. The far host is the last one.

use std::time::Duration;

use eventually::blocking;
use novacron_lab::{Cluster, ClusterOptions, Fencing, Hosts, status};

use crate::{
    compute::failover::await_hosts,
    harness::{await_phase, get, guest, options, start},
    ticking_guest::{TickingGuest, can_run},
};

/// Three times the lease, after which a near host's guard has ended its guests.
const OUTAGE: Duration = Duration::from_secs(60);

fn run(cluster: &Cluster, line: &str) {
    cluster.novacron(0, &line.split(' ').collect::<Vec<_>>()).unwrap();
}

/// Checks that the guests have run in one process since their first boot, and that the far node has no vote.
async fn check_undisturbed(cluster: &Cluster, guests: &mut [TickingGuest], near: usize) {
    for guest in guests {
        assert!(guest.keeps_ticking(cluster, 5).await, "{}", guest.name);
        assert_eq!(cluster.ledger(&guest.id).unwrap().boots(), 1, "{}", guest.name);
    }

    let nodes = status(&cluster.client_of(0).unwrap()).await.unwrap().nodes;
    assert_eq!(nodes[near].role, "learner");
}

async fn check(near: usize) {
    let options = ClusterOptions {
        nodes: near + 1,
        far_nodes: 1,
        fencing: Fencing::Guards,
        ..options(Hosts::Real)
    };
    let mut cluster = start(options).await;
    guest().import(&cluster, "tiny").unwrap();
    cluster.await_voters(near).await.unwrap();
    let client = cluster.client_without(near).unwrap();
    let far_host = format!("h{}", near + 1);
    await_hosts(&client, "fenced", |host| host.fencing == if host.far { "none" } else { "guard" })
        .await;

    let mut guests = Vec::new();
    for name in ["home", "away"] {
        guests.push(TickingGuest::create_with_failover(&client, name).await);
    }
    run(&cluster, &format!("vm migrate away --to {far_host}"));
    assert!(guests[0].host(&client).await < near);

    cluster.isolate(&[near]).unwrap();
    tokio::time::sleep(OUTAGE).await;
    assert!(cluster.dropped_packets().unwrap() > 0, "the line was not cut");
    let away = get(&client, "away").await.unwrap();
    assert!(away.host == far_host && away.message.contains("it is far"), "{away:?}");
    check_undisturbed(&cluster, &mut guests, near).await;
    cluster.heal_partitions().unwrap();
    await_phase(&client, "away", "running").await;

    // Each packet waits up to this long: 300 ms on average.
    let delay = cluster.delay_packets(near, Duration::from_millis(600)).unwrap();
    tokio::time::sleep(OUTAGE / 2).await;
    check_undisturbed(&cluster, &mut guests, near).await;
    assert!(delay.end().unwrap().packets > 0, "nothing was delayed");

    cluster.power_off_host(near).unwrap();
    await_phase(&client, "away", "unknown").await;
    run(&cluster, &format!("host confirm-dead {far_host} --yes"));
    await_phase(&client, "away", "running").await;
    assert!(guests[1].host(&client).await < near);
}

#[tokio::test(flavor = "multi_thread")]
async fn bad_line_ends_no_guest_beside_one_near_node() {
    if can_run("far nodes") {
        check(1).await;
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn bad_line_ends_no_guest_beside_three_near_nodes() {
    if can_run("far nodes") {
        check(3).await;
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn far_host_refuses_a_vm_whose_store_it_cannot_open() {
    if !novacron_lab::isolate_test() {
        return;
    }
    let cluster = start(ClusterOptions { nodes: 2, ..options(Hosts::Simulated) }).await;
    let directory = tempfile::tempdir().unwrap();
    let [password, store, hidden] =
        ["password", "store", "hidden"].map(|it| directory.path().join(it));
    std::fs::write(&password, "only-for-this-test").unwrap();
    let access = format!("{} --password-file {}", store.display(), password.display());
    for line in [
        "secret init",
        &format!("store create nas {access} --no-cluster-backups"),
        "image create none",
        "vm create db --image none --memory 64 --host h1",
        "vm update db --no-host",
        "backup-policy set all --store nas",
        "backup create db",
    ] {
        run(&cluster, line);
    }
    let migrate =
        || cluster.novacron(0, &["vm", "migrate", "db", "--to", "h2"]).map_err(|it| it.to_string());

    std::fs::rename(&store, &hidden).unwrap();
    run(&cluster, "cluster mark-far n2 --for default");
    blocking::until("the node does not try the store", || {
        cluster.log(1).contains("cannot open a store")
    });
    assert!(migrate().unwrap_err().contains("far, and unable to open store nas"));

    std::fs::rename(&hidden, &store).unwrap();
    blocking::eventually(migrate);
}
