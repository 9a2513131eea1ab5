//! A node's disk fills up. The cluster refuses new objects before it is full. A full disk stops only its own node, and
//! no acknowledged write is lost.
//!
//! `Fixture` is a cluster of three node processes (index 0 is `n1`), with 32 writers that each increment a counter.
//! Each node has its own disk, which `fill_disk` fills to a percentage.

use client::v1::{self, projects_client::ProjectsClient};
use eventually::Wait;
use lab::Storage;

use crate::fixture::{Fixture, NODES, is_possible};

async fn create_project(client: &client::Client, name: &str) -> Result<(), client::Error> {
    let mutation = client.new_mutation().await.unwrap();
    let request = v1::CreateProjectRequest { mutation, name: name.to_owned() };
    let made = client.call(request, async |channel, request| {
        ProjectsClient::new(channel).create_project(request).await
    });
    made.await.map(drop)
}

async fn delete_project(client: &client::Client, name: &str) -> Result<(), client::Error> {
    let mutation = client.new_mutation().await.unwrap();
    let request = v1::DeleteProjectRequest { mutation, project: name.to_owned() };
    let gone = client.call(request, async |channel, request| {
        ProjectsClient::new(channel).delete_project(request).await
    });
    gone.await.map(drop)
}

/// Waits until creating objects is allowed or, for `false`, refused with `DISK_FULL`.
async fn await_creation_allowed(client: &client::Client, allowed: bool) {
    let wait = Wait::start();
    for n in 0.. {
        let name = format!("probe-{allowed}-{n}");
        match create_project(client, &name).await {
            Ok(()) if allowed => return,
            Ok(()) => {}
            Err(error) => {
                assert_eq!(error.reason(), "DISK_FULL", "{error}");
                if !allowed {
                    return;
                }
            }
        }
        wait.pause(format!("growth is still possible: {}", !allowed)).await;
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn filling_disk_first_blocks_creation_and_then_stops_its_node() {
    if !lab::isolate_test() {
        return;
    }
    if !is_possible() {
        return;
    }
    let mut fixture = Fixture::start(Storage::Disk).await.unwrap();
    let client = fixture.cluster.client().unwrap();
    create_project(&client, "before").await.unwrap();

    // Nearly full: creating is refused, and deleting works.
    let victim = fixture.cluster.leader().await.unwrap().unwrap();
    fixture.cluster.fill_disk(victim, 93).unwrap();
    await_creation_allowed(&client, false).await;
    delete_project(&client, "before").await.unwrap();
    fixture.cluster.free_disk(victim).unwrap();
    await_creation_allowed(&client, true).await;

    // Suddenly full, under load: the node cannot write its log and stops. The others continue.
    let writers = fixture.counters.spawn_writers(&client);
    fixture.await_progress(&[]).await.unwrap();
    fixture.cluster.fill_disk(victim, 100).unwrap();
    let code = fixture.cluster.await_exit(victim).await.unwrap();
    // Not exit code 3, which means corrupt data.
    assert_eq!(code, Some(1), "{}", fixture.cluster.log(victim));
    fixture.cluster.kill(victim).unwrap();
    fixture.await_progress(&[victim]).await.unwrap();
    let log = fixture.cluster.log(victim);
    assert!(log.contains("space"), "the log gives no reason:\n{log}");
    assert!(!log.contains("panicked"), "{log}");
    drop(writers);

    // With free space it restarts and has all writes.
    fixture.cluster.free_disk(victim).unwrap();
    fixture.recover(&[victim]).await.unwrap();
    // The check is not vacuous: some writes were acknowledged.
    assert!(fixture.counters.acknowledged() > NODES as u64);
}
