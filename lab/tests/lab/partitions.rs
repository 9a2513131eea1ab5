//! Network partitions: the majority continues, and the minority gives no stale response.
//!
//! Three node processes with simulated hosts talk over a bridge whose links can be cut. For each fault of the leader,
//! the other two create a VM named after the fault. The old leader must never say that it does not exist.

use std::time::{Duration, Instant};

use client::{Client, Code};
use eventually::{Wait, eventually};
use novacron_lab::{Cluster, Hosts, bridges_are_possible, status};

use crate::harness::{cluster, create, create_simulated_image, get, spec};

/// A fault of the leader.
#[derive(Clone, Copy, Debug)]
enum Fault {
    /// It is isolated in both directions.
    Alone,
    /// It can send, but not receive.
    Deaf,
    /// It can receive, but not send.
    Mute,
    /// The node's process is paused.
    Paused,
}

impl Fault {
    fn inject(self, cluster: &Cluster, leader: usize) {
        let others = (0..3).filter(|node| *node != leader);
        let links: Vec<(usize, usize)> = match self {
            Fault::Alone => return cluster.isolate(&[leader]).unwrap(),
            Fault::Paused => return cluster.pause(leader).unwrap(),
            Fault::Deaf => others.map(|node| (node, leader)).collect(),
            Fault::Mute => others.map(|node| (leader, node)).collect(),
        };
        cluster.cut_links(&links).unwrap();
    }

    fn heal(self, cluster: &Cluster, leader: usize) {
        match self {
            Fault::Paused => cluster.resume(leader).unwrap(),
            Fault::Alone | Fault::Deaf | Fault::Mute => cluster.heal_partitions().unwrap(),
        }
    }
}

/// Creates a VM, retrying until these nodes accept it. Returns how long that took.
async fn create_vm_retrying(client: &Client, name: &str) -> Duration {
    let begun = Instant::now();
    let wait = Wait::start();
    while let Err(error) = create(client, name, spec("none")).await {
        if error.code() == Some(Code::AlreadyExists) {
            // An indeterminate attempt had succeeded.
            break;
        }
        wait.pause(format!("{name}: {error}")).await;
    }
    begun.elapsed()
}

/// Reads a VM that the majority has acknowledged. The read may fail, but never with NOT_FOUND. Returns whether it
/// succeeded.
async fn assert_not_stale(cut_off: &Client, name: &str) -> bool {
    let response = get(cut_off, name).await;
    let code = response.as_ref().err().and_then(client::Error::code);
    assert_ne!(code, Some(Code::NotFound), "{name}: a stale answer");
    response.is_ok()
}

/// Waits until all nodes have the same revision and history hash.
async fn await_same_history(cluster: &Cluster) {
    eventually(async || {
        let mut seen = Vec::new();
        for node in 0..3 {
            let response = status(&cluster.client_of(node).unwrap()).await;
            seen.push(response.map(|cluster| (cluster.revision, cluster.chain)).ok());
        }
        if seen[0].is_some() && seen.iter().all(|one| *one == seen[0]) {
            return Ok(());
        }
        Err(format!("the nodes do not agree: {seen:?}"))
    })
    .await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_leader_that_is_cut_off_is_replaced_and_serves_nothing_stale() {
    if !novacron_lab::isolate_test() {
        return;
    }
    if let Err(reason) = bridges_are_possible() {
        assert!(std::env::var_os("REQUIRE_REAL_VMS").is_none(), "{reason}");
        println!("SKIPPED partitions: {reason}");
        return;
    }
    let cluster = cluster(Hosts::Bridged).await;
    create_simulated_image(&cluster.client().unwrap()).await;
    cluster.await_voters(3).await.unwrap();
    for fault in [Fault::Alone, Fault::Deaf, Fault::Mute, Fault::Paused] {
        let leader = cluster.leader().await.unwrap().unwrap();
        let others = cluster.client_without(leader).unwrap();
        let cut_off = cluster.client_of(leader).unwrap();
        let dropped = cluster.dropped_packets().unwrap();
        fault.inject(&cluster, leader);
        let name = format!("{fault:?}").to_lowercase();
        let after = create_vm_retrying(&others, &name).await;
        println!("{fault:?}: n{} was replaced, and a write took {after:.1?}", leader + 1);
        if !matches!(fault, Fault::Paused) {
            assert!(cluster.dropped_packets().unwrap() > dropped, "{fault:?} did not happen");
            assert_not_stale(&cut_off, &name).await;
        }
        fault.heal(&cluster, leader);
        // Its first response after healing must include the write that it missed.
        let wait = Wait::start();
        while !assert_not_stale(&cut_off, &name).await {
            wait.pause(format!("{fault:?}: it does not answer any more")).await;
        }
        await_same_history(&cluster).await;
    }
    for node in 0..3 {
        assert!(!cluster.log(node).contains("panicked"), "{}", cluster.log(node));
    }
}
