//! API errors: their reasons and messages.
//!
//! `Lab::start(nodes, hosts, 0)` runs a cluster in this process, with simulated hosts and no driver failures. `spec()`
//! is a VM with 1 vCPU, 64 MiB and the image `tiny`. `client_as(role, name)` creates a credential. A `mutation` carries
//! the request id that makes a retry safe. A revision is a position in the log, with the epoch in its top 16 bits.

use std::{assert_matches, collections::BTreeSet, time::Duration};

use client::v1;
use eventually::{LIMIT, Wait};
use novacron::dev::Access;
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use v1::{
    clusters_client::ClustersClient, credentials_client::CredentialsClient,
    events_client::EventsClient, operations_client::OperationsClient, vms_client::VmsClient,
};

use crate::harness::{Lab, client, create_vm, get_vm, spec, wait_done};

/// The reason and message of an error.
fn reason_and_message<T: std::fmt::Debug>(result: Result<T, client::Error>) -> (String, String) {
    let error = result.unwrap_err();
    (error.reason(), error.to_string())
}

#[tokio::test(flavor = "multi_thread")]
async fn invalid_requests_get_specific_errors() {
    let lab = Lab::start(3, 3, 0).await;
    lab.create_image("tiny").await;
    let admin = lab.client();
    let (viewer, _) = lab.client_as("viewer", "looker").await;

    // Credentials that are wrong, revoked or lack the role.
    let wrong = Access { bearer: "nct.AAAA.bbbb".to_owned(), ..lab.cluster.access.clone() };
    assert_eq!(reason_and_message(get_vm(&client(&wrong), "web").await).0, "UNAUTHENTICATED");
    let forged = format!("{}x", lab.cluster.access.bearer);
    let forged = Access { bearer: forged, ..lab.cluster.access.clone() };
    let (code, message) = reason_and_message(get_vm(&client(&forged), "web").await);
    assert_eq!(
        (code.as_str(), message.as_str()),
        ("UNAUTHENTICATED", "the credential is unknown here")
    );
    let none = Access { bearer: String::new(), ..lab.cluster.access.clone() };
    assert_eq!(reason_and_message(get_vm(&client(&none), "web").await).0, "UNAUTHENTICATED");
    let (code, message) = reason_and_message(create_vm(&viewer, "web", spec()).await);
    assert_eq!(code, "PERMISSION_DENIED");
    assert!(message.contains("needs the role operator; the credential has viewer"), "{message}");
    let (revoked, _) = lab.client_as("operator", "short-lived").await;
    let revoke = v1::RevokeCredentialRequest {
        mutation: admin.new_mutation().await.unwrap(),
        credential: "short-lived".to_owned(),
        ..Default::default()
    };
    admin
        .call(revoke, async |channel, request| {
            CredentialsClient::new(channel).revoke_credential(request).await
        })
        .await
        .unwrap();
    let mut last = String::new();
    // Other nodes learn of the revocation a moment later, but a change is checked when it is applied, so none succeeds.
    for _ in 0..50 {
        match create_vm(&revoked, "web", spec()).await {
            Ok(_) => panic!("a revoked credential was accepted"),
            Err(error) => last = error.to_string(),
        }
    }
    assert!(last.contains("revoked"), "{last}");

    // One error lists all invalid fields.
    let bad = v1::VmSpec {
        vcpus: 0,
        memory_mib: 1,
        image: "../etc".to_owned(),
        run_policy: "sometimes".to_owned(),
        ..Default::default()
    };
    let error = create_vm(&admin, "web", bad).await.unwrap_err();
    let fields: Vec<String> = error.violations().into_iter().map(|(field, _)| field).collect();
    // Fields that cannot be parsed are reported first. Ranges are checked only once all can be parsed.
    assert_eq!(fields, ["spec.image", "spec.run_policy"]);
    let bad = v1::VmSpec { vcpus: 0, memory_mib: 1, ..spec() };
    let error = create_vm(&admin, "web", bad).await.unwrap_err();
    let fields: Vec<String> = error.violations().into_iter().map(|(field, _)| field).collect();
    assert_eq!(fields, ["spec.vcpus", "spec.memory_mib"]);
    let (code, message) = reason_and_message(create_vm(&admin, "../web", spec()).await);
    assert_eq!(code, "INVALID");
    assert!(message.contains("use 1 to 63 of a-z, 0-9 and '-'"), "{message}");
    let long = v1::VmSpec { user_data: "x".repeat(20_000), ..spec() };
    assert_eq!(reason_and_message(create_vm(&admin, "web", long).await).0, "INVALID");

    // The same request twice has one effect; the same id for another request is refused.
    let request = v1::CreateVmRequest {
        mutation: admin.new_mutation().await.unwrap(),
        name: "web".to_owned(),
        spec: Some(spec()),
        ..Default::default()
    };
    let send = async |request: v1::CreateVmRequest| {
        admin
            .call(request, async |channel, request| {
                VmsClient::new(channel).create_vm(request).await
            })
            .await
    };
    let first = send(request.clone()).await.unwrap();
    assert_eq!(send(request.clone()).await.unwrap(), first);
    let other = v1::CreateVmRequest { name: "other".to_owned(), ..request };
    assert_eq!(reason_and_message(send(other).await).0, "REQUEST_ID_REUSED");
    assert_eq!(reason_and_message(create_vm(&admin, "web", spec()).await).0, "NAME_TAKEN");
    wait_done(&admin, &first).await;

    // The same id and fields for another method are a different request.
    // 4 TiB fit on no host, so the operation waits and can be cancelled.
    let huge = v1::VmSpec { memory_mib: 4 << 20, ..spec() };
    let operation = create_vm(&admin, "huge", huge).await.unwrap().operation;
    let mutation = admin.new_mutation().await.unwrap();
    let cancel =
        v1::CancelOperationRequest { mutation: mutation.clone(), operation: operation.clone() };
    let cancelled = admin.call(cancel, async |channel, request| {
        OperationsClient::new(channel).cancel_operation(request).await
    });
    cancelled.await.unwrap();
    let abandon = v1::AbandonOperationRequest { mutation, operation };
    let abandoned = admin.call(abandon, async |channel, request| {
        OperationsClient::new(channel).abandon_operation(request).await
    });
    assert_eq!(reason_and_message(abandoned.await).0, "REQUEST_ID_REUSED");

    // A dry run changes nothing.
    let mut mutation = admin.new_mutation().await.unwrap().unwrap();
    mutation.validate_only = true;
    let dry = v1::CreateVmRequest {
        mutation: Some(mutation),
        name: "dry".to_owned(),
        spec: Some(spec()),
        ..Default::default()
    };
    send(dry).await.unwrap();
    assert_eq!(reason_and_message(get_vm(&admin, "dry").await).0, "NOT_FOUND");

    // A new client first fetches a revision, because a request id without one is refused once any request id has
    // expired.
    let first = lab.client().new_mutation().await.unwrap().unwrap();
    assert!(first.since_revision > 0);

    // Etags and immutable fields.
    let update = async |etag: u64, spec: v1::VmSpec| v1::UpdateVmRequest {
        mutation: admin.new_mutation().await.unwrap(),
        vm: "web".to_owned(),
        spec: Some(spec),
        etag,
        ..Default::default()
    };
    let send = async |request: v1::UpdateVmRequest| {
        admin
            .call(request, async |channel, request| {
                VmsClient::new(channel).update_vm(request).await
            })
            .await
    };
    // Etag 1 is out of date. Etag 0, below, skips the comparison.
    assert_eq!(reason_and_message(send(update(1, spec()).await).await).0, "ETAG_MISMATCH");
    let seeded = v1::VmSpec { user_data: "#!/bin/sh\n".to_owned(), ..spec() };
    assert_eq!(reason_and_message(send(update(0, seeded).await).await).0, "FIELD_IMMUTABLE");

    // Page tokens belong to their list.
    for n in 0..5 {
        create_vm(&admin, &format!("page-{n}"), spec()).await.unwrap();
    }
    let list = async |filter: &str, page_token: String| {
        let page =
            v1::Page { page_size: 2, page_token, filter: filter.to_owned(), ..Default::default() };
        let request = v1::ListVmsRequest { page: Some(page), ..Default::default() };
        admin
            .call(request, async |channel, request| VmsClient::new(channel).list_vms(request).await)
            .await
    };
    let first = list("name:page", String::new()).await.unwrap();
    assert_eq!(first.vms.len(), 2);
    let second = list("name:page", first.next_page_token.clone()).await.unwrap();
    assert_eq!(second.vms[0].name, "page-2");
    let (code, message) = reason_and_message(list("name:web", first.next_page_token).await);
    assert_eq!(code, "INVALID");
    assert!(message.contains("belongs to another list"), "{message}");
    assert_eq!(reason_and_message(list("colour=red", String::new()).await).0, "INVALID");

    // A watch from a revision of another epoch (cluster generation) is refused.
    let watch = v1::WatchRequest { since_revision: 9 << 48, ..Default::default() };
    let refused = admin
        .call(watch, async |channel, request| EventsClient::new(channel).watch(request).await)
        .await;
    assert_eq!(refused.err().unwrap().reason(), "OTHER_HISTORY");

    // A client without TLS gets an error that suggests HTTPS.
    let endpoint = &lab.cluster.access.endpoints[0];
    let mut plain = tokio::net::TcpStream::connect(endpoint).await.unwrap();
    plain.write_all(b"GET /healthz HTTP/1.1\r\nhost: x\r\n\r\n").await.unwrap();
    let mut response = String::new();
    plain.read_to_string(&mut response).await.unwrap();
    assert!(response.contains("400") && response.contains("https://"), "{response:?}");
    lab.cluster.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn queued_operation_explains_why_it_waits() {
    let lab = Lab::start(1, 2, 0).await;
    lab.create_image("tiny").await;
    let client = lab.client();
    // A simulated host has 256 CPUs.
    let big = v1::VmSpec { vcpus: 512, ..spec() };
    let outcome = create_vm(&client, "big", big).await.unwrap();
    let mut message = v1::Operation::default();
    let wait = Wait::start();
    // At first the message may be that there is no host yet.
    while message.message != "no host of 2 can run it: 2 too small for 512 vCPUs in one VM" {
        let waited = client.wait(&outcome.operation, Duration::from_millis(500), |seen| {
            message = seen.clone();
        });
        assert_matches!(waited.await, Err(client::Error::Timeout(_)));
        wait.pause(format!("{message:?}")).await;
    }
    assert_eq!((message.status.as_str(), message.done), ("queued", false));
    lab.cluster.stop().await;
}

/// Collects VM events after a revision until a VM is deleted.
async fn watch_until_deleted(client: client::Client, since: u64) -> Vec<(u64, Vec<String>)> {
    let mut watch = client.watch(v1::WatchRequest {
        since_revision: since,
        kinds: vec!["vm".to_owned()],
        ..Default::default()
    });
    let mut sent = Vec::new();
    loop {
        let event = watch.next().await.unwrap();
        let is_deleted = event.changes.iter().any(|change| change.deleted);
        let objects = event.changes.into_iter().map(|change| change.object).collect();
        sent.push((event.revision, objects));
        if is_deleted {
            return sent;
        }
    }
}

/// Two watches from the same revision get the same events, even if the VM is deleted before the second starts.
#[tokio::test(flavor = "multi_thread")]
async fn late_watch_gets_the_same_events() {
    let lab = Lab::start(1, 1, 0).await;
    lab.create_image("tiny").await;
    let client = lab.client();
    let created = create_vm(&client, "brief", spec()).await.unwrap();
    let live = tokio::spawn(watch_until_deleted(lab.client(), created.revision));
    wait_done(&client, &created).await;
    let delete = v1::DeleteVmRequest {
        mutation: client.new_mutation().await.unwrap(),
        vm: "brief".to_owned(),
        ..Default::default()
    };
    let delete = client
        .call(delete, async |channel, request| VmsClient::new(channel).delete_vm(request).await);
    wait_done(&client, &delete.await.unwrap()).await;
    let live = tokio::time::timeout(LIMIT, live).await.unwrap().unwrap();
    let late = tokio::time::timeout(LIMIT, watch_until_deleted(lab.client(), created.revision));
    assert_eq!(late.await.unwrap(), live);
    assert!(live.len() > 2, "too few events: {live:?}");
    lab.cluster.stop().await;
}

/// A watch ends soon after its credential is revoked, and resumes on another node without a gap.
#[tokio::test(flavor = "multi_thread")]
async fn watch_resumes_without_a_gap_and_ends_on_revocation() {
    let mut lab = Lab::start(3, 3, 0).await;
    lab.create_image("tiny").await;
    let admin = lab.client();
    let (watcher, _) = lab.client_as("viewer", "watcher").await;
    let started = create_vm(&admin, "vm-0", spec()).await.unwrap();
    wait_done(&admin, &started).await;
    let mut watch = watcher.watch(v1::WatchRequest {
        since_revision: started.revision,
        kinds: vec!["vm".to_owned()],
        ..Default::default()
    });
    let (sender, mut receiver) = tokio::sync::mpsc::unbounded_channel();
    let watching = tokio::spawn(async move {
        let mut last = 0;
        loop {
            match watch.next().await {
                Ok(event) => {
                    assert!(event.revision > last, "out of order: {} after {last}", event.revision);
                    last = event.revision;
                    for vm in event.changes.into_iter().filter_map(|change| change.vm) {
                        sender.send((vm.name, vm.phase)).unwrap();
                    }
                }
                Err(error) => return error,
            }
        }
    });
    for n in 1..10 {
        let outcome = create_vm(&admin, &format!("vm-{n}"), spec()).await.unwrap();
        wait_done(&admin, &outcome).await;
        if n == 5 {
            lab.cluster.stop_node(0).await;
            lab.cluster.start_node(0).await.unwrap();
        }
    }
    // Every VM is seen running, including those created while the watch reconnected.
    let mut missing: BTreeSet<String> = (1..10).map(|n| format!("vm-{n}")).collect();
    while !missing.is_empty() {
        let seen = tokio::time::timeout(LIMIT, receiver.recv()).await;
        let (name, phase) =
            seen.unwrap_or_else(|_| panic!("never seen running: {missing:?}")).unwrap();
        if phase == "running" {
            missing.remove(&name);
        }
    }
    let revoke = v1::RevokeCredentialRequest {
        mutation: admin.new_mutation().await.unwrap(),
        credential: "watcher".to_owned(),
        ..Default::default()
    };
    admin
        .call(revoke, async |channel, request| {
            CredentialsClient::new(channel).revoke_credential(request).await
        })
        .await
        .unwrap();
    let ended = tokio::time::timeout(LIMIT, watching).await;
    let error = ended.expect("the watch outlives its credential").unwrap();
    assert_eq!(error.reason(), "UNAUTHENTICATED");
    lab.cluster.stop().await;
}

/// Joining needs no credential, so guessed tokens must not add entries to the log.
#[tokio::test(flavor = "multi_thread")]
async fn guessed_tokens_are_not_proposed() {
    /// More entries than a cluster without VMs writes by itself in 15 s.
    const GUESSES: u64 = 100;
    let lab = Lab::start(1, 1, 0).await;
    let log_index = || {
        let daemon = lab.cluster.daemons[0].as_ref().unwrap();
        daemon.store.view().last_applied.unwrap().index
    };
    let (signing_request, _) = raft_store::identity::signing_request().unwrap();
    let client = client(&Access { bearer: String::new(), ..lab.cluster.access.clone() });
    let before = log_index();
    for guess in 0..GUESSES {
        let request = v1::JoinRequest {
            secret: format!("guess-{guess}"),
            name: "stranger".to_owned(),
            peer_address: "127.0.0.1:1".to_owned(),
            api_address: "127.0.0.1:2".to_owned(),
            store_id: uuid::Uuid::new_v4().to_string(),
            signing_request: signing_request.clone(),
            protocol_max: 1,
            ..Default::default()
        };
        let joined = client.call(request, async |channel, request| {
            ClustersClient::new(channel).join(request).await
        });
        assert_eq!(reason_and_message(joined.await).0, "TOKEN_UNKNOWN");
    }
    let new_entries = log_index() - before;
    assert!(new_entries < GUESSES, "{GUESSES} guesses wrote {new_entries} log entries");
    lab.cluster.stop().await;
}
