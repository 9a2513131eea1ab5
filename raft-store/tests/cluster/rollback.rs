//! A node's directory is replaced by an older copy. The node has lost acknowledged data, and must not take part in
//! Raft.
//!
//! Peers remember how much of the log each node has acknowledged, and tell a node that returns with less. `Cluster`
//! runs real Raft nodes in this process; `open` starts one from its directory. The `late` writes are committed by only
//! the leader and the node that is rolled back, so an election without that leader would lose them.

use std::{path::Path, process::Command, time::Duration};

use domain::id::NodeId;
use eventually::{LIMIT, until};
use novacron_raft_store::{Store, StoreError, Timing};

use crate::harness::{Cluster, create_project, name};

/// Longer than an election. Only a period without a leader shows that none can be elected.
const ELECTION_TIME: Duration = Duration::from_secs(4);

fn run(program: &str, arguments: &[&Path]) {
    assert!(Command::new(program).args(arguments).status().unwrap().success());
}

/// Creates a cluster of three. Returns the node to roll back, and the other two with the leader first.
async fn three_node_cluster() -> (Cluster, NodeId, [NodeId; 2]) {
    let cluster = Cluster::with_voters(3, Timing::relaxed()).await;
    cluster.await_agreement().await;
    let leader = cluster.leader().await.node();
    let mut others = cluster.nodes.keys().copied().filter(|node| *node != leader);
    let (node, second) = (others.next().unwrap(), others.next().unwrap());
    (cluster, node, [leader, second])
}

/// Creates the projects `TEXT-0` to `TEXT-4`. Each request id is derived from the name.
async fn write(cluster: &Cluster, text: &str) {
    for n in 0..5 {
        let text = format!("{text}-{n}");
        let request = text.bytes().fold(0, |sum, byte| sum * 256 + u128::from(byte));
        create_project(&cluster.leader().await, &text, request).await.unwrap();
    }
}

/// Waits until its running peers know that `node` has acknowledged all writes so far.
async fn await_shared_acks(cluster: &Cluster, node: NodeId) {
    let written = cluster.leader().await.view().last_applied.unwrap().index;

    for peer in cluster.running.values().filter(|store| store.node() != node) {
        let knows = async || peer.acknowledged_index(node) >= Some(written);
        until("the peer knows the node's acknowledgements", knows).await;
    }
}

/// Asserts that the node stops and refuses to restart.
async fn assert_refused(cluster: &Cluster, node: NodeId, store: Store) {
    let error = tokio::time::timeout(LIMIT, store.stopped()).await.expect("the node did not stop");
    assert!(matches!(error, StoreError::Damage(_)), "{error}");
    store.shutdown().await;
    drop(store);
    cluster.await_unlocked(node).await;
    let error = cluster.try_open(node).await.err().expect("the node restarted");
    assert!(matches!(error, StoreError::Damage(_)), "{error}");
    let error = error.to_string();
    assert!(error.contains("older copy") && error.contains("novacron node reset"), "{error}");
}

/// Asserts that the running nodes accept writes and have all acknowledged data.
async fn assert_nothing_lost(cluster: &Cluster) {
    write(cluster, "after").await;
    cluster.await_agreement().await;
    let view = cluster.leader().await.view();
    for text in ["before", "late", "after"].iter().flat_map(|text| (0..5).map(move |n| (text, n))) {
        let text = format!("{}-{}", text.0, text.1);
        assert!(view.state.projects.contains_key(&name(&text)), "{text} is lost");
    }
}

/// Rolls a node's disk back, so that the directory itself shows no sign of it. Only one peer is up, after a restart:
/// the leader that saw the acknowledgements (0), or the follower that it shared them with (1).
async fn roll_back_disk(survivor: usize) {
    let (mut cluster, node, others) = three_node_cluster().await;
    let directory = cluster.nodes[&node].directory.clone();
    let old_copy = directory.with_extension("aside");
    cluster.stop(node).await;
    // The original is kept aside and the node runs on a copy, so the files that return later are not copies.
    run("mv", &[&directory, &old_copy]);
    run("cp", &["-a".as_ref(), &old_copy, &directory]);
    cluster.open(node).await;
    write(&cluster, "before").await;
    await_shared_acks(&cluster, node).await;
    cluster.stop(others[1]).await;
    write(&cluster, "late").await;
    cluster.stop(node).await;
    cluster.stop(others[0]).await;
    run("rm", &["-r".as_ref(), &directory]);
    run("mv", &[&old_copy, &directory]);

    let left = cluster.open(others[survivor]).await;
    let store = cluster.try_open(node).await.unwrap();
    assert_refused(&cluster, node, store).await;
    tokio::time::sleep(ELECTION_TIME).await;
    // The peer has not won an election with the rolled-back node's vote.
    assert!(!left.status().is_leader);
    drop(left);
    cluster.open(others[1 - survivor]).await;
    assert_nothing_lost(&cluster).await;
}

#[tokio::test(flavor = "multi_thread")]
async fn former_leader_detects_a_rolled_back_disk() {
    roll_back_disk(0).await;
}

#[tokio::test(flavor = "multi_thread")]
async fn follower_detects_a_rolled_back_disk() {
    roll_back_disk(1).await;
}

/// A backup of the directory is restored. The only running peer was down throughout, so it cannot detect the loss.
#[tokio::test(flavor = "multi_thread")]
async fn copied_directory_waits_for_confirmation_by_peers() {
    let (mut cluster, node, [leader, away]) = three_node_cluster().await;
    let directory = cluster.nodes[&node].directory.clone();
    let backup = directory.with_extension("backup");
    write(&cluster, "before").await;
    cluster.stop(away).await;
    cluster.stop(node).await;
    run("cp", &["-a".as_ref(), &directory, &backup]);
    cluster.open(node).await;
    write(&cluster, "late").await;
    await_shared_acks(&cluster, node).await;
    cluster.stop(node).await;
    cluster.stop(leader).await;
    run("rm", &["-r".as_ref(), &directory]);
    run("mv", &[&backup, &directory]);

    let other = cluster.open(away).await;
    let store = cluster.try_open(node).await.unwrap();
    tokio::time::sleep(ELECTION_TIME).await;
    // The two are a majority, but must elect no leader: both lack the `late` writes.
    assert!(!other.status().is_leader && !store.status().is_leader);
    drop(other);
    cluster.open(leader).await;
    assert_refused(&cluster, node, store).await;
    assert_nothing_lost(&cluster).await;
}

/// A directory that was moved to another disk while its node was stopped is complete.
#[tokio::test(flavor = "multi_thread")]
async fn moved_directory_is_accepted() {
    let (mut cluster, node, _) = three_node_cluster().await;
    let directory = cluster.nodes[&node].directory.clone();
    let elsewhere = directory.with_extension("elsewhere");
    write(&cluster, "before").await;
    cluster.stop(node).await;
    run("cp", &["-a".as_ref(), &directory, &elsewhere]);
    run("rm", &["-r".as_ref(), &directory]);
    run("mv", &[&elsewhere, &directory]);
    cluster.open(node).await;
    write(&cluster, "late").await;
    assert_nothing_lost(&cluster).await;
}
