//! A cluster grows, shrinks, restarts, and catches up.
//!
//! `Cluster` runs real Raft nodes in this process, numbered from 1; `open` starts one from its directory.
//! `create_project(store, name, n)` is a sample write with the request id `n`. A new cluster has the project `default`
//! and the admin's credential `id(1)`. `await_agreement` waits until all running nodes have the same state.

use std::{
    assert_matches,
    sync::atomic::{AtomicBool, Ordering},
    time::{Duration, Instant},
};

use domain::{envelope::Command, lock::LockCommand, principal::Principal, rejected::Reason};
use eventually::{LIMIT, Wait};
use novacron_raft_store::{Consistency, ProposeError, ReadError, Timing};

use crate::harness::{Cluster, create_project, id, name};

#[tokio::test(flavor = "multi_thread")]
async fn every_node_proposes_and_reads() {
    let cluster = Cluster::with_voters(3, Timing::relaxed()).await;
    let stores: Vec<_> = cluster.running.values().cloned().collect();
    for (n, store) in stores.iter().enumerate() {
        let text = format!("through-{n}");
        let outcome = create_project(store, &text, n as u128).await.unwrap();
        for reader in &stores {
            let view = reader.read(Consistency::Linearizable).await.unwrap();
            assert!(view.state.projects.contains_key(&name(&text)));
            let view = reader.read(Consistency::AtLeast(outcome.revision)).await.unwrap();
            assert!(view.state.projects.contains_key(&name(&text)));
            // Retry: if the machine stalls, the node cannot prove the view's age and rightly refuses.
            let wait = Wait::start();
            while let Err(error) = reader.read(Consistency::MaxAge(Duration::from_secs(2))).await {
                wait.pause(error).await;
            }
        }
    }
    // A refusal keeps its reason, also when the proposal was forwarded.
    for store in &stores {
        match create_project(store, "through-0", 77).await {
            Err(ProposeError::Rejected(rejected)) => {
                assert_eq!(rejected.reason, Reason::NameTaken);
            }
            other => panic!("{other:?}"),
        }
    }
    // Index 1 of epoch 9, which is not this cluster's epoch.
    let foreign = domain::Revision::new(9, 1);
    let refused = stores[0].read(Consistency::AtLeast(foreign)).await;
    assert_matches!(refused, Err(ReadError::OtherEpoch(_)));
    cluster.await_agreement().await;
}

/// Raft publishes its metrics after every entry. Reading the status at the same time must not block it.
#[tokio::test(flavor = "multi_thread")]
async fn reading_the_status_does_not_block_raft() {
    let cluster = Cluster::with_voters(1, Timing::relaxed()).await;
    let store = cluster.running[&1].clone();
    let (polled, stop) = (store.clone(), std::sync::Arc::new(AtomicBool::new(false)));
    let stopped = stop.clone();
    let looks = std::thread::spawn(move || {
        let mut looks = 0;
        while !stopped.load(Ordering::Relaxed) {
            looks += u64::from(polled.status().is_leader);
        }
        looks
    });
    let proposals = async {
        for n in 0..500 {
            create_project(&store, &format!("p{n}"), n).await.unwrap();
        }
    };
    let done = tokio::time::timeout(LIMIT, proposals).await;
    stop.store(true, Ordering::Relaxed);
    done.expect("the node is blocked");
    assert!(looks.join().unwrap() > 0);
}

/// The same request, sent many times to all nodes at once, has one effect and gets equal responses.
#[tokio::test(flavor = "multi_thread")]
async fn retried_request_is_applied_once() {
    let cluster = Cluster::with_voters(3, Timing::relaxed()).await;
    let mut calls = tokio::task::JoinSet::new();
    for _ in 0..10 {
        for store in cluster.running.values() {
            let store = store.clone();
            calls.spawn(async move { create_project(&store, "once", 5).await.unwrap() });
        }
    }
    let responses = calls.join_all().await;
    assert!(responses.windows(2).all(|pair| pair[0] == pair[1]), "{responses:?}");
    cluster.await_agreement().await;
    // `default` and `once`.
    assert_eq!(cluster.leader().await.view().state.projects.len(), 2);
}

#[tokio::test(flavor = "multi_thread")]
async fn restarted_nodes_keep_all_data() {
    let mut cluster = Cluster::with_voters(3, Timing::relaxed()).await;
    for n in 0..50 {
        create_project(&cluster.leader().await, &format!("p{n}"), n).await.unwrap();
    }
    let nodes: Vec<_> = cluster.running.keys().copied().collect();
    for node in &nodes {
        cluster.stop(*node).await;
        create_project(
            &cluster.leader().await,
            &format!("while-{node}-was-away"),
            100 + u128::from(*node),
        )
        .await
        .unwrap();
        cluster.open(*node).await;
        cluster.await_agreement().await;
    }
    // Restart all nodes at once, so that only the disks hold the state.
    for node in &nodes {
        cluster.stop(*node).await;
    }
    for node in &nodes {
        cluster.open(*node).await;
    }
    let view = cluster.leader().await.read(Consistency::Linearizable).await.unwrap();
    // `default`, the first 50, and one for each absent node.
    assert_eq!(view.state.projects.len(), 1 + 50 + 3);
    cluster.await_agreement().await;
}

/// A node gets a snapshot if it joins after the log was purged, or was down for too long.
#[tokio::test(flavor = "multi_thread")]
async fn node_that_joins_late_gets_a_snapshot() {
    // A snapshot every 100 entries, with only 20 entries kept before it.
    let timing = Timing { snapshot_entries: 100, kept_entries: 20, ..Timing::relaxed() };
    let mut cluster = Cluster::with_voters(3, timing).await;
    let away = *cluster.running.keys().last().unwrap();
    cluster.stop(away).await;
    for n in 0..400 {
        create_project(&cluster.leader().await, &format!("p{n}"), n).await.unwrap();
    }
    // Wait until all nodes have purged, so that no leader can send these entries.
    let purged = await_purged(&cluster, 100).await;
    let joined = cluster.join().await;
    cluster.open(away).await;
    cluster.await_agreement().await;
    for node in [joined, away] {
        let snapshot = cluster.running[&node].status().snapshot_index;
        assert!(snapshot >= purged, "node {node}: {snapshot:?}, purged {purged:?}");
    }
    // The installed snapshot survives a restart.
    cluster.stop(joined).await;
    cluster.open(joined).await;
    cluster.await_agreement().await;
}

/// Refused commands are in the log too, and may be large. Their size triggers a snapshot long before their number
/// would.
#[tokio::test(flavor = "multi_thread")]
async fn large_entries_do_not_fill_the_memory() {
    let timing = Timing { log_bytes_max: 2 << 20, ..Timing::relaxed() };
    let cluster = Cluster::with_voters(3, timing).await;
    let leader = cluster.leader().await;
    // 40 entries of 100 kB, about twice the log's limit of 2 MiB. Each is refused because its owner is too long.
    for n in 0..40 {
        let acquire = LockCommand::Acquire {
            lock: (name("default"), name("large")),
            ticket: id(n),
            owner: "x".repeat(100_000),
            ttl_ms: 1_000,
            wait_ms: 0,
        };
        let command = Command::Lock(acquire);
        let refused = leader.propose(Principal::Credential(id(1)), None, command).await;
        assert_matches!(refused, Err(ProposeError::Rejected(_)));
    }
    await_purged(&cluster, 20).await;
    cluster.await_agreement().await;
}

/// Waits until every running node has purged its log past `beyond`, and returns the lowest purged index. Snapshots are
/// built in the background.
async fn await_purged(cluster: &Cluster, beyond: u64) -> Option<u64> {
    // Request ids and names from 1,000 on do not collide with the caller's.
    let mut n = 1_000;
    let wait = Wait::start();
    loop {
        let purged = cluster.running.values().map(|store| store.status().purged_index).min();
        let purged = purged.flatten();
        if purged > Some(beyond) {
            return purged;
        }
        // A due snapshot starts only with the next entry.
        create_project(&cluster.leader().await, &format!("p{n}"), n).await.unwrap();
        n += 1;
        wait.pause(format!("the log was not purged: {purged:?}")).await;
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn cluster_grows_to_five_and_shrinks_to_three_under_load() {
    let mut cluster = Cluster::with_voters(3, Timing::relaxed()).await;
    let (stop, mut stopped) = tokio::sync::watch::channel(false);
    let (count, mut counted) = tokio::sync::watch::channel(0);
    let store = cluster.leader().await;
    let load = tokio::spawn(async move {
        let mut acknowledged = Vec::new();
        for n in 0_u128.. {
            if *stopped.borrow_and_update() {
                break;
            }
            let text = format!("load-{n}");
            create_project(&store, &text, 1_000 + n).await.unwrap();
            acknowledged.push(text);
            count.send_replace(acknowledged.len());
        }
        acknowledged
    });
    // Each set of voters must commit some writes, however quickly the next change follows.
    let mut await_writes = async || {
        let target = *counted.borrow() + 6;
        counted.wait_for(|count| *count >= target).await.unwrap();
    };

    let mut joined = Vec::new();
    for _ in 0..2 {
        let node = cluster.join().await;
        let leader = cluster.leader().await;
        let mut voters = leader.status().voters;
        voters.insert(node);
        leader.set_voters(voters).await.unwrap();
        joined.push(node);
        await_writes().await;
    }
    assert_eq!(cluster.leader().await.status().voters.len(), 5);
    for node in joined {
        let leader = cluster.leader().await;
        let mut voters = leader.status().voters;
        voters.remove(&node);
        leader.set_voters(voters).await.unwrap();
        leader.remove_peer(node).await.unwrap();
        drop(leader);
        cluster.stop(node).await;
        await_writes().await;
    }
    assert_eq!(cluster.leader().await.status().voters.len(), 3);
    stop.send_replace(true);
    let acknowledged = load.await.unwrap();
    assert!(acknowledged.len() > 20, "{} writes under load", acknowledged.len());
    cluster.await_agreement().await;
    let view = cluster.leader().await.view();
    for text in acknowledged {
        assert!(view.state.projects.contains_key(&name(&text)), "{text} is lost");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn leadership_is_handed_over() {
    let cluster = Cluster::with_voters(3, Timing::relaxed()).await;
    let leader = cluster.leader().await;
    let to = *cluster.running.keys().find(|node| **node != leader.node()).unwrap();
    leader.transfer_leader(to).await.unwrap();
    assert_eq!(cluster.leader().await.node(), to);
    // Lease time continues under the new leader.
    let started = Instant::now();
    cluster.tick().await;
    let before = cluster.leader().await.view().state.now_ms;
    tokio::time::sleep(Duration::from_millis(50)).await;
    cluster.tick().await;
    let after = cluster.leader().await.view().state.now_ms;
    // It has advanced by the 50 ms of sleep, and has not jumped.
    let passed_ms = u64::try_from(started.elapsed().as_millis()).unwrap();
    assert!((before + 50..before + passed_ms + 1_000).contains(&after), "{before} then {after}");
}
