//! A cluster grows from three nodes to five and shrinks again under load. Meanwhile its leader changes and is killed,
//! and one request is repeated through each of the first three nodes.
//!
//! `Fixture` is a cluster of three node processes (index 0 is `n1`), with 32 writers that each increment a counter.

use std::{sync::Arc, time::Duration};

use client::{
    Client,
    v1::{self, projects_client::ProjectsClient},
};
use eventually::Wait;
use lab::{Cluster, Storage, status};
use tokio::task::JoinSet;

use crate::fixture::{Fixture, NODES};

/// Repeats one request with the same id through several nodes.
struct Repeater {
    senders: JoinSet<Vec<v1::Outcome>>,
    stop: Arc<tokio::sync::Notify>,
}

impl Repeater {
    async fn begin(cluster: &Cluster) -> Repeater {
        let mutation = cluster.client().unwrap().new_mutation().await.unwrap();
        let request = v1::CreateProjectRequest { mutation, name: "once".to_owned() };
        let stop = Arc::new(tokio::sync::Notify::new());
        let mut senders = JoinSet::new();
        for node in 0..NODES {
            let (client, request) = (cluster.client_of(node).unwrap(), request.clone());
            let stop = stop.clone();
            senders.spawn(async move {
                let mut responses = Vec::new();
                loop {
                    let stopped = stop.notified();
                    tokio::select! {
                        response = send(&client, request.clone()) => responses.extend(response),
                        () = stopped => return responses,
                    }
                    tokio::time::sleep(Duration::from_millis(20)).await;
                }
            });
        }
        Repeater { senders, stop }
    }

    /// Stops, and returns all responses.
    async fn end(mut self) -> Vec<v1::Outcome> {
        let mut responses = Vec::new();
        while !self.senders.is_empty() {
            self.stop.notify_waiters();
            let next = self.senders.join_next();
            if let Ok(Some(some)) = tokio::time::timeout(Duration::from_millis(10), next).await {
                responses.extend(some.unwrap());
            }
        }
        responses
    }
}

/// Sends the request; `None` if no node responded in time.
async fn send(client: &Client, request: v1::CreateProjectRequest) -> Option<v1::Outcome> {
    let sent = client.call(request, async |channel, request| {
        ProjectsClient::new(channel).create_project(request).await
    });
    match sent.await {
        Ok(outcome) => Some(outcome),
        Err(client::Error::Unreachable(_)) => None,
        Err(error) => panic!("the request was refused: {error}"),
    }
}

/// Transfers the leadership to another node.
async fn transfer_leader(cluster: &Cluster) {
    let leader = cluster.leader().await.unwrap();
    let successor = (0..NODES).find(|node| Some(*node) != leader).unwrap();
    cluster
        .novacron(successor, &["cluster", "transfer-leader", &format!("n{}", successor + 1)])
        .unwrap();
}

/// Removes a node. Retries until the leader has reached enough others, which takes a new leader a moment.
async fn remove_node(cluster: &Cluster, node: usize) {
    let name = format!("n{}", node + 1);
    let wait = Wait::start();
    while let Err(error) = cluster.novacron(0, &["cluster", "remove", &name]) {
        assert!(error.to_string().contains("LAST_VOTER"), "{error:#}");
        wait.pause(error).await;
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn three_nodes_become_five_and_three_again_under_load() {
    if !lab::isolate_test() {
        return;
    }
    let mut fixture = Fixture::start(Storage::Directory).await.unwrap();
    let client = fixture.cluster.client().unwrap();
    let repeater = Repeater::begin(&fixture.cluster).await;
    let writers = fixture.counters.spawn_writers(&client);
    for voters in [4, 5] {
        let node = fixture.cluster.add_node().await.unwrap();
        fixture.cluster.await_voters(voters).await.unwrap();
        println!("n{} votes, after {} writes", node + 1, fixture.counters.acknowledged());
        transfer_leader(&fixture.cluster).await;
        fixture.await_progress(&[]).await.unwrap();
    }
    let leader = fixture.cluster.leader().await.unwrap().unwrap();
    fixture.cluster.kill(leader).unwrap();
    fixture.await_progress(&[leader]).await.unwrap();
    fixture.cluster.start_node(leader).unwrap();
    fixture.cluster.await_ready(leader).await.unwrap();
    println!("n{} led, was killed and came back", leader + 1);
    // Remove `n5`, then `n4`. The index is also the number of voters that remain.
    for removed in [4, 3] {
        remove_node(&fixture.cluster, removed).await;
        let code = fixture.cluster.await_exit(removed).await.unwrap();
        let log = fixture.cluster.log(removed);
        assert_eq!(code, Some(1), "{log}");
        assert!(log.contains("node reset"), "the removed node does not say what to do: {log}");
        fixture.cluster.await_voters(removed).await.unwrap();
        transfer_leader(&fixture.cluster).await;
        fixture.await_progress(&[]).await.unwrap();
    }
    drop(writers);
    let responses = repeater.end().await;
    let first = responses.first().unwrap();
    // The request took effect once: every repeat got the first response.
    assert!(responses.iter().all(|response| response == first), "{responses:?}");
    println!(
        "{} writes acknowledged; one request was answered {} times, alike, over {} terms",
        fixture.counters.acknowledged(),
        responses.len(),
        status(&client).await.unwrap().term,
    );
    assert!(responses.len() > 100, "the request was answered {} times only", responses.len());
    for node in 0..NODES {
        let client = fixture.cluster.long_wait_client_of(node).unwrap();
        let lost = fixture.counters.check(&client).await.unwrap();
        assert!(lost.is_ok(), "n{}: {lost:?}", node + 1);
    }
}
