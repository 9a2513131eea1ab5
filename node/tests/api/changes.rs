//! Change streams: each change behaves like the unary call of the same name, and none is lost or repeated when the
//! stream breaks.
//!
//! `Lab::start(nodes, hosts, 0)` runs a cluster in this process, with simulated hosts and no driver failures. A lock's
//! fence is a number that grows with each grant; a release must name the current one.

use std::collections::BTreeSet;

use client::{ChangeStream, Client, Error, v1};
use futures_util::future::join_all;
use v1::{make_changes_request::Change, make_changes_response::Answer};

use crate::harness::{Lab, get_vm, spec, wait_done};

async fn create(client: &Client, name: &str, vcpus: u32) -> Change {
    Change::CreateVm(v1::CreateVmRequest {
        mutation: client.new_mutation().await.unwrap(),
        name: name.to_owned(),
        spec: Some(v1::VmSpec { vcpus, ..spec() }),
        stopped: true,
        ..Default::default()
    })
}

async fn acquire(client: &Client, lock: &str) -> Change {
    Change::AcquireLock(v1::AcquireLockRequest {
        mutation: client.new_mutation().await.unwrap(),
        lock: lock.to_owned(),
        owner: "somebody".to_owned(),
        ttl_ms: 60_000,
        ..Default::default()
    })
}

async fn release(client: &Client, lock: &str, fence: u64) -> Change {
    Change::ReleaseLock(v1::HeldLockRequest {
        mutation: client.new_mutation().await.unwrap(),
        lock: lock.to_owned(),
        fence,
        ..Default::default()
    })
}

async fn outcome(changes: &ChangeStream, change: Change) -> v1::Outcome {
    let response = changes.make(change).await.unwrap();
    let Answer::Outcome(outcome) = response else { panic!("{response:?} is not an outcome") };
    outcome
}

async fn lock(changes: &ChangeStream, change: Change) -> v1::AcquireLockResponse {
    let response = changes.make(change).await.unwrap();
    let Answer::Lock(granted) = response else { panic!("{response:?} is not a lock") };
    granted
}

async fn fence(changes: &ChangeStream, change: Change) -> u64 {
    lock(changes, change).await.fence
}

/// The error's reason and its invalid fields.
fn error_details(response: Result<Answer, Error>) -> (String, Vec<String>) {
    let error = response.unwrap_err();
    (error.reason(), error.violations().into_iter().map(|(field, _)| field).collect())
}

#[tokio::test(flavor = "multi_thread")]
async fn streamed_change_behaves_like_its_unary_call() {
    let lab = Lab::start(1, 1, 0).await;
    lab.create_image("tiny").await;
    let client = lab.client();
    let changes = client.changes();

    let request = create(&client, "web", 1).await;
    let created = outcome(&changes, request.clone()).await;
    assert_eq!(outcome(&changes, request.clone()).await, created, "a retry gets the same response");
    wait_done(&client, &created).await;
    assert_eq!(get_vm(&client, "web").await.unwrap().id, created.object);
    // The same request id with other content.
    let mut other = request;
    if let Change::CreateVm(other) = &mut other {
        other.name = "other".to_owned();
    }
    assert_eq!(error_details(changes.make(other).await).0, "REQUEST_ID_REUSED");
    let taken = create(&client, "web", 1).await;
    assert_eq!(error_details(changes.make(taken).await).0, "NAME_TAKEN");
    // A VM with 0 vCPUs.
    let invalid = create(&client, "bent", 0).await;
    let (reason, fields) = error_details(changes.make(invalid).await);
    assert_eq!((reason.as_str(), &fields[..]), ("INVALID", &["spec.vcpus".to_owned()][..]));

    let held = fence(&changes, acquire(&client, "one").await).await;
    let stale_release = release(&client, "one", held - 1).await;
    assert_eq!(error_details(changes.make(stale_release).await).0, "FENCED");
    // A waiter gets an immediate response without the lock, and has to ask again.
    let mut waiting_request = acquire(&client, "one").await;
    if let Change::AcquireLock(request) = &mut waiting_request {
        request.wait_ms = 60_000;
    }
    assert!(!lock(&changes, waiting_request.clone()).await.held);
    outcome(&changes, release(&client, "one", held).await).await;
    let granted = lock(&changes, waiting_request).await;
    assert!(granted.held && granted.fence > held, "{granted:?}");

    // A caller without permission gets that error, not a connection error.
    let (viewer, _) = lab.client_as("viewer", "looker").await;
    let request = create(&client, "next", 1).await;
    assert_eq!(error_details(viewer.changes().make(request).await).0, "PERMISSION_DENIED");
    lab.cluster.stop().await;
}

/// The node stops during 200 concurrent sequences of changes. Each change is applied exactly once.
#[tokio::test(flavor = "multi_thread")]
async fn broken_stream_applies_each_change_exactly_once() {
    const LOCKS: usize = 200;
    let mut lab = Lab::start(3, 0, 0).await;
    lab.await_voters(3).await;
    let client = lab.client();
    let changes = client.changes();
    let taken: Vec<_> = (0..LOCKS)
        .map(|number| {
            let (client, changes) = (client.clone(), changes.clone());
            tokio::spawn(async move {
                let mut fences = Vec::new();
                for _ in 0..5 {
                    let lock = format!("lock-{number}");
                    let fence = fence(&changes, acquire(&client, &lock).await).await;
                    outcome(&changes, release(&client, &lock, fence).await).await;
                    fences.push(fence);
                }
                fences
            })
        })
        .collect();
    // The client starts with the first node.
    lab.cluster.stop_node(0).await;
    let mut all = BTreeSet::new();
    for fences in join_all(taken).await {
        let fences = fences.unwrap();
        assert!(fences.is_sorted(), "{fences:?}");
        all.extend(fences);
    }
    // Fences are unique across locks, so there is one for each of the 5 rounds of each lock.
    assert_eq!(all.len(), LOCKS * 5, "each was granted once");
    lab.cluster.stop().await;
}
