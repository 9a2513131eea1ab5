//! A cluster that has lost its quorum for good is recovered with one node. A cluster that is lost entirely is restored
//! from a backup.
//!
//! Three nodes have simulated hosts. Node index 0 is `n1`, with host `h1`. The VM `saved` is created before the backup,
//! and `later` after it. A revision's bits from 48 up are its epoch, which each recovery or restore increments.

use client::{
    Client, Options,
    v1::{self, projects_client::ProjectsClient},
};
use eventually::{LIMIT, eventually};
use novacron_lab::{Cluster, Hosts, status};

use crate::harness::{await_phase, cluster, create, get, spec};

async fn create_running_vm(client: &Client, name: &str) {
    create(client, name, spec("none")).await.unwrap();
    await_phase(client, name, "running").await;
}

/// Runs a command that must fail, and returns its error.
fn expect_error(cluster: &Cluster, node: usize, arguments: &[&str]) -> String {
    cluster.novacron(node, arguments).unwrap_err().to_string()
}

async fn await_hosts(client: &Client, ready: u32) {
    eventually(async || {
        let status = status(client).await.unwrap();
        if status.hosts_ready == ready {
            return Ok(());
        }
        Err(format!("{status:?}"))
    })
    .await;
}

#[tokio::test(flavor = "multi_thread")]
async fn cluster_is_recovered_with_one_node_and_restored_from_a_backup() {
    if !novacron_lab::isolate_test() {
        return;
    }
    let mut cluster = cluster(Hosts::Simulated).await;
    cluster.await_voters(3).await.unwrap();
    cluster.novacron(0, &["image", "create", "none"]).unwrap();
    let client = cluster.client().unwrap();
    create_running_vm(&client, "saved").await;
    cluster.novacron(0, &["cluster", "backup", "--out", "saved.backup"]).unwrap();
    let again = expect_error(&cluster, 0, &["cluster", "backup", "--out", "saved.backup"]);
    assert!(again.contains("exists already"), "{again}");
    create_running_vm(&client, "later").await;
    let before = status(&client).await.unwrap();

    // Lose two of three nodes. A write that two nodes commit is on both their disks, with all earlier ones.
    let survivor = 2;
    let running =
        expect_error(&cluster, survivor, &["node", "recover", "--lost", "n1", "--lost", "n2"]);
    assert!(running.contains("in use"), "{running}");
    cluster.kill(0).unwrap();
    let mutation = client.new_mutation().await.unwrap();
    let request = v1::CreateProjectRequest { mutation, name: "decided".to_owned() };
    let made = client.call(request, async |channel, request| {
        ProjectsClient::new(channel).create_project(request).await
    });
    made.await.unwrap();
    cluster.kill(1).unwrap();
    // The remaining node reports the missing quorum as soon as it knows.
    let output = expect_error(&cluster, survivor, &["cluster", "status"]);
    assert!(output.contains("has no quorum"), "{output}");
    cluster.kill(survivor).unwrap();
    // Columns: flags with which `node recover` is refused, a part of its error.
    for (flags, expected) in [
        (&["--lost", "n1"][..], "novacron node recover --lost n1 --lost n2"),
        (&["--lost", "n1", "--lost", "n9"], "n9 is not another node"),
        (&["--lost", "n1", "--lost", "n2"], "Add --yes"),
    ] {
        let output = expect_error(&cluster, survivor, &[&["node", "recover"], flags].concat());
        assert!(output.contains(expected), "{output}");
    }
    let yes = ["node", "recover", "--lost", "n1", "--lost", "n2", "--yes"];
    cluster.novacron(survivor, &yes).unwrap();
    cluster.start_node(survivor).unwrap();
    cluster.await_ready(survivor).await.unwrap();
    let alone = cluster.long_wait_client_of(survivor).unwrap();
    let after = status(&alone).await.unwrap();
    assert!(after.revision >> 48 == (before.revision >> 48) + 1, "the epoch is the next one");
    assert_eq!((after.nodes.len(), &*after.leader), (1, "n3"));
    for name in ["saved", "later"] {
        get(&alone, name).await.unwrap();
    }
    create_running_vm(&alone, "alone").await;

    // The lost nodes are a majority of the old group. When they return, they learn that they were removed.
    for node in 0..2 {
        cluster.start_node(node).unwrap();
    }
    for node in 0..2 {
        assert_eq!(cluster.await_exit(node).await.unwrap(), Some(1), "{}", cluster.log(node));
        assert!(cluster.log(node).contains("was removed"), "{}", cluster.log(node));
    }
    // They join again, with their old hosts.
    let hosts = status(&alone).await.unwrap().hosts;
    for node in 0..2 {
        cluster.novacron(node, &["node", "reset", "--yes"]).unwrap();
        let name = format!("n{}", node + 1);
        let access = cluster.novacron(survivor, &["token", "create", "--node", &name]).unwrap();
        let token = access.trim().strip_prefix("novacron join ").unwrap().to_owned();
        cluster.novacron(node, &["join", &token]).unwrap();
        cluster.start_node(node).unwrap();
        cluster.await_ready(node).await.unwrap();
    }
    cluster.await_voters(3).await.unwrap();
    await_hosts(&alone, 3).await;
    // A node that has joined since then keeps the new membership across a restart.
    cluster.kill(0).unwrap();
    cluster.start_node(0).unwrap();
    cluster.await_ready(0).await.unwrap();
    assert_eq!(status(&cluster.long_wait_client_of(0).unwrap()).await.unwrap().nodes.len(), 3);
    assert_eq!(status(&alone).await.unwrap().hosts, hosts, "a host came back as another");
    for name in ["saved", "later", "alone"] {
        await_phase(&alone, name, "running").await;
    }

    // Only the backup is left.
    for node in 0..3 {
        cluster.kill(node).unwrap();
        cluster.wipe_data(node).unwrap();
    }
    let corrupt = cluster.corrupt_copy(0, "saved.backup").unwrap();
    let output =
        expect_error(&cluster, 0, &["init", "--restore", &corrupt, "--access-out", "new.json"]);
    assert!(output.contains("damaged"), "{output}");
    let restore = ["init", "--restore", "saved.backup", "--access-out", "new.json"];
    let output = cluster.novacron(0, &restore).unwrap();
    assert!(output.contains("novacron join"), "{output}");
    cluster.start_node(0).unwrap();
    let access = cluster.access_of(0, "new.json").unwrap();
    let client = Client::new(Options {
        endpoints: access.endpoints.clone(),
        ca_pem: access.authority.clone(),
        server_name: access.server_name.clone(),
        bearer: access.bearer.clone(),
        deadline: LIMIT,
        traceparent: None,
    })
    .unwrap();
    let restored = status(&client).await.unwrap();
    assert_eq!((&*restored.name, &*restored.id), (&*before.name, &*before.id));
    assert!(restored.revision >> 48 == (before.revision >> 48) + 1, "{restored:?}");
    get(&client, "saved").await.unwrap();
    get(&client, "later").await.unwrap_err();
    // The machines are new too: the old hosts will not return.
    cluster.write_access(&access).unwrap();
    for host in ["h1", "h2", "h3"] {
        cluster.novacron(0, &["host", "confirm-dead", host]).unwrap();
    }
    cluster.novacron(0, &["vm", "delete", "saved"]).unwrap();
    // The new machine takes the name `h1`.
    await_hosts(&client, 1).await;
    cluster.novacron(0, &["host", "remove", "h1-old"]).unwrap();
    create_running_vm(&client, "new").await;
}
