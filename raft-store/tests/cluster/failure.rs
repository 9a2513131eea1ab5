//! Failures: lost leaders, removed nodes and damaged data directories.
//!
//! `Cluster` runs real Raft nodes in this process, numbered from 1; `open` starts one from its directory.
//! `create_project(store, name, n)` is a sample write with the request id `n`. A node's directory has the Raft `log/`,
//! `snapshot/` files, and a copy of the state in the sled database `state/`. `id(1)` is the admin's credential.

use std::{assert_matches, fs::File, path::Path};

use domain::{envelope::Command, node::NodeCommand, principal::Principal};
use eventually::{LIMIT, until};
use novacron_raft_store::{Consistency, ProposeError, StoreError, Timing};

use crate::harness::{Cluster, create_project, id, name};

const GARBAGE: [u8; 10_000] = [0x5a; 10_000];

#[tokio::test(flavor = "multi_thread")]
async fn a_lost_leader_is_replaced() {
    let mut cluster = Cluster::with_voters(3, Timing::relaxed()).await;
    create_project(&cluster.leader().await, "before", 1).await.unwrap();
    let leader = cluster.leader().await.node();
    cluster.stop(leader).await;
    // Propose at once: the survivor retries until there is a new leader.
    let survivor = cluster.running.values().next().unwrap().clone();
    let (after, taken) =
        tokio::join!(create_project(&survivor, "after", 2), create_project(&survivor, "before", 3));
    after.unwrap();
    // An attempt pinned to the lost leader cannot be executed later, so the new leader's refusal is final.
    assert_matches!(taken, Err(ProposeError::Rejected(_)));
    cluster.open(leader).await;
    cluster.await_agreement().await;
    let view = cluster.running[&leader].view();
    assert!(view.state.projects.contains_key(&name("after")));
}

#[tokio::test(flavor = "multi_thread")]
async fn removed_node_learns_of_its_removal() {
    let mut cluster = Cluster::with_voters(3, Timing::relaxed()).await;
    let leader = cluster.leader().await;
    let node = *cluster.running.keys().find(|node| **node != leader.node()).unwrap();
    cluster.stop(node).await;
    let remove = Command::Node(NodeCommand::Remove { node });
    leader.propose(Principal::Credential(id(1)), None, remove).await.unwrap();
    let mut voters = leader.status().voters;
    voters.remove(&node);
    leader.set_voters(voters).await.unwrap();
    leader.remove_peer(node).await.unwrap();
    // The node does not know of its removal until peers refuse its vote requests.
    let store = cluster.open(node).await;
    let mut removed = store.removed();
    tokio::time::timeout(LIMIT, removed.wait_for(|removed| *removed)).await.unwrap().unwrap();
    let refused = create_project(&store, "by-a-ghost", 9).await;
    assert!(refused.is_err());
    drop(store);
    cluster.stop(node).await;
    cluster.await_agreement().await;
}

/// A directory cannot be opened twice, and a missing log is not mistaken for a new one.
#[tokio::test(flavor = "multi_thread")]
async fn directory_in_use_or_without_its_log_is_refused() {
    let mut cluster = Cluster::init(Timing::relaxed()).await;
    create_project(&cluster.leader().await, "something", 1).await.unwrap();
    let error = cluster.try_open(1).await.err().unwrap().to_string();
    assert!(error.contains("in use by another process"), "{error}");
    cluster.stop(1).await;
    let directory = cluster.nodes[&1].directory.clone();
    for file in std::fs::read_dir(directory.join("log")).unwrap() {
        std::fs::remove_file(file.unwrap().path()).unwrap();
    }
    match cluster.try_open(1).await {
        Err(StoreError::Damage(error)) => {
            let error = error.to_string();
            assert!(
                error.contains("the log is missing") && error.contains("node reset"),
                "{error}"
            );
        }
        Err(other) => panic!("{other}"),
        Ok(_) => panic!("it started empty"),
    }
}

/// Stops node 1 when no snapshot is due, since the writer of one would outlive the node.
async fn stop_between_snapshots(cluster: &mut Cluster, timing: &Timing) {
    let directory = cluster.nodes[&1].directory.join("snapshot");
    let applied = cluster.leader().await.view().state.index;
    let index_of = |path: &Path| {
        let name = path.file_name()?.to_str()?.strip_suffix(".snapshot")?;
        name.split('-').next()?.parse::<u64>().ok()
    };

    until("a recent snapshot", async || {
        let files = std::fs::read_dir(&directory).unwrap();
        let newest = files.filter_map(|file| index_of(&file.unwrap().path())).max();
        newest.is_some_and(|index| index + timing.snapshot_entries > applied)
    })
    .await;

    // A stop waits neither for the rebuild of a damaged copy nor for its last writes, and their thread has a low priority.
    let copy = cluster.nodes[&1].directory.join("state/db");
    until("a sound copy", async || std::fs::read(&copy).is_ok_and(|bytes| bytes != GARBAGE)).await;
    cluster.stop(1).await;
    until("a closed copy", async || File::open(&copy).unwrap().try_lock().is_ok()).await;
}

/// The node starts with a damaged sled copy or with a damaged newest snapshot, using the other.
#[tokio::test(flavor = "multi_thread")]
async fn damaged_copy_or_snapshot_is_recovered_from_the_other() {
    // A snapshot every 50 entries, with only 10 entries kept before it.
    let timing = Timing { snapshot_entries: 50, kept_entries: 10, ..Timing::relaxed() };
    let mut cluster = Cluster::init(timing).await;
    for n in 0..200 {
        create_project(&cluster.leader().await, &format!("p{n}"), n).await.unwrap();
    }
    let directory = cluster.nodes[&1].directory.clone();
    stop_between_snapshots(&mut cluster, &timing).await;
    std::fs::write(directory.join("state/db"), GARBAGE).unwrap();
    let store = cluster.open(1).await;
    // The 200 projects and `default`.
    assert_eq!(
        cluster.leader().await.read(Consistency::Linearizable).await.unwrap().state.projects.len(),
        201
    );
    drop(store);
    stop_between_snapshots(&mut cluster, &timing).await;

    let mut snapshots: Vec<_> = std::fs::read_dir(directory.join("snapshot"))
        .unwrap()
        .map(|file| file.unwrap().path())
        .collect();
    snapshots.sort();
    let newest = snapshots.last().unwrap();
    let mut bytes = std::fs::read(newest).unwrap();
    let middle = bytes.len() / 2;
    bytes[middle] ^= 1;
    std::fs::write(newest, bytes).unwrap();
    // The log before the snapshot is purged, so only the sled copy covers it.
    cluster.open(1).await;
    assert_eq!(
        cluster.leader().await.read(Consistency::Linearizable).await.unwrap().state.projects.len(),
        201
    );
    stop_between_snapshots(&mut cluster, &timing).await;

    // With neither, the node reports the damage and does not serve.
    let snapshots = std::fs::read_dir(directory.join("snapshot")).unwrap();
    for path in snapshots.map(|file| file.unwrap().path()) {
        let mut bytes = std::fs::read(&path).unwrap();
        let middle = bytes.len() / 2;
        bytes[middle] ^= 1;
        std::fs::write(path, bytes).unwrap();
    }
    std::fs::remove_dir_all(directory.join("state")).unwrap();
    match cluster.try_open(1).await {
        Err(StoreError::Damage(error)) => {
            assert!(error.to_string().contains("is damaged at byte"), "{error}");
        }
        Err(other) => panic!("{other}"),
        Ok(_) => panic!("it served from a damaged snapshot"),
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn node_stopped_before_its_first_vote_restarts() {
    let mut cluster = Cluster::with_voters(1, Timing::relaxed()).await;
    let node = cluster.admit().await;
    for _ in 0..2 {
        cluster.open(node).await;
        cluster.stop(node).await;
    }
}
