//! Tests how the zone driver handles the responses that nova documents.
//!
//! Nova is OpenStack's compute API. It calls a machine a server and a machine type a flavor; a cell is a group of hosts
//! with its own database. The real driver calls a scripted server on loopback. `launch_spec(1, 2, 3)` orders a
//! `small-1` machine for VM 1, placed at log index 2, by a node whose lease on the zone dates from index 3.

use std::collections::BTreeMap;

use cloud::Kind;
use domain::instance::ObservedState;
use drivers::{Driver, ErrorKind, LaunchSpec, Market};
use serde_json::{Value, json};

use super::{
    mock_api::{MockApi, key},
    node::{ZONE, launch_spec, resized},
};

/// Starts a mock nova whose responses about servers come from `respond`.
async fn nova(
    respond: impl Fn(&str, &[String]) -> Value + Clone + Send + Sync + 'static,
) -> MockApi {
    MockApi::start(Kind::OpenStack, move |request, before| {
        let endpoints = json!([{ "interface": "public", "region_id": "us-east-1", "url": "URL" }]);
        let catalog = ["compute", "network"].map(|kind| json!({ "type": kind, "endpoints": endpoints }));
        let flavor = |name: &str| json!({ "id": name, "name": name, "vcpus": 1, "ram": 512, "disk": 10 });
        let (begin, end) = ("2026-12-21T05:45:35Z", "2026-12-21T06:45:35Z");
        let token = json!({ "issued_at": begin, "expires_at": end, "project": { "id": "7" }, "catalog": catalog });
        let was_deleted = before.iter().any(|it| it.starts_with("DELETE"));
        let (status, response) = match request.split([' ', '?']).nth(1).unwrap() {
            "/v3/auth/tokens" => (201, json!({ "token": token })),
            "/v2.0/networks" => (200, json!({ "networks": [{ "id": "1", "name": "front" }] })),
            "/v2.1/flavors/detail" => (200, json!({ "flavors": [flavor("small-1"), flavor("tiny")] })),
            "/v2.0/ports" => (200, json!({ "ports": [] })),
            _ if was_deleted => (404, json!({ "itemNotFound": { "message": "not found" } })),
            _ => (200, respond(request, before)),
        };
        (status, response.to_string())
    })
    .await
}

/// Builds a response with the test VM's server, both alone and as a list.
fn server(status: &str, fault: &str) -> Value {
    let key = key(&launch_spec(1, 2, 1));
    let metadata: BTreeMap<_, _> = key.tags().into();
    let name = format!("web-{}", &key.to_string()[..16]);
    let server = json!({
        "id": "1", "name": name, "status": status, "metadata": metadata, "OS-EXT-AZ:availability_zone": ZONE,
        "flavor": { "original_name": "small-1", "disk": 20 }, "image": { "id": "9" },
        "fault": { "message": fault },
    });
    json!({ "server": server, "servers": [server] })
}

#[tokio::test]
async fn a_listing_fails_while_a_cell_is_down() {
    // Columns: pages, the number of listing requests after which the cell is down (9: never), whether the listing
    // succeeds.
    for (pages, down_after, is_complete) in
        [(1, 0, false), (2, 1, false), (1, 9, true), (2, 9, true)]
    {
        let nova = nova(move |request, before| {
            let is_down = before.iter().filter(|it| it.contains("/servers")).count() >= down_after;
            let active = |id: &str| json!([{ "id": id, "status": "ACTIVE" }]);
            // With a query, nova silently omits the servers of a cell that is down. Without one it shows `UNKNOWN`.
            match (request.contains('?'), is_down) {
                (true, true) => json!({ "servers": [] }),
                (true, false) => json!({ "servers": active("1") }),
                (false, true) => json!({ "servers": [{ "id": "2", "status": "UNKNOWN" }] }),
                (false, false) => {
                    json!({ "servers": active("2"), "servers_links": vec![0; pages - 1] })
                }
            }
        })
        .await;
        let listed = nova.cloud.machines().await.map(|all| all.len()).map_err(|error| error.kind);
        let expected = if is_complete { Ok(pages) } else { Err(ErrorKind::Transient) };
        assert_eq!(listed, expected, "{pages} pages, down after {down_after}");
    }
}

#[tokio::test]
async fn failed_build_is_permanent_unless_capacity_or_quota_was_lacking() {
    // Columns: nova's message for the failed build, expected error kind.
    for (fault, kind) in [
        ("No valid host was found. There are not enough hosts available.", ErrorKind::Capacity),
        ("Build of instance 1 aborted: VolumeSizeExceedsAvailableQuota", ErrorKind::Quota),
        ("Image 9 is unacceptable: Invalid image format", ErrorKind::Permanent),
        ("Build of instance 1 aborted: Failed to allocate the network(s)", ErrorKind::Permanent),
    ] {
        let nova = nova(move |_, _| server("ERROR", fault)).await;
        let error = nova.driver().prepare(&launch_spec(1, 2, 1)).await.unwrap_err();
        assert_eq!(error.kind, kind, "{error}");
        assert!(error.message.contains(fault), "{error}");
        assert_eq!(nova.requests("DELETE").len(), 1, "{fault}");
    }
}

#[tokio::test]
async fn a_server_starts_with_its_old_flavor_if_nova_undoes_the_resize() {
    let nova = nova(|_, before| {
        let is_started = before.iter().any(|it| it.contains("os-start"));
        server(if is_started { "ACTIVE" } else { "SHUTOFF" }, "")
    })
    .await;
    let (node, order) = (nova.driver(), launch_spec(1, 2, 3));
    node.start(&resized(&order, "tiny")).await.unwrap();
    assert_eq!(node.observe(order.vm).await.unwrap().observed, ObservedState::Running);
    assert!(node.status_message(order.vm).unwrap().contains("undid it"));
    // The flavor's disk is smaller than the server's. From these sizes the state machine knows to avoid it.
    assert_eq!(node.machine(order.vm).unwrap().disk_mib, 20 << 10);
    assert_eq!(nova.cloud.offers().await.unwrap()[0].disk_mib, 10 << 10);
}

/// Azure reports `AllocationFailed` in the same way: as a broken machine, whose fault is a lack of capacity.
#[tokio::test]
async fn start_that_finds_no_capacity_keeps_a_machine_with_data_and_replaces_one_without() {
    // Columns: whether a guest has run, the errors of two attempts, the number of deletions.
    for (disks_created, expected, deletions) in [
        (true, [ErrorKind::Capacity, ErrorKind::Transient], 0),
        (false, [ErrorKind::Capacity, ErrorKind::Capacity], 1),
    ] {
        let nova = nova(|_, before| {
            let is_started = before.iter().any(|it| it.contains("os-start"));
            server(if is_started { "ERROR" } else { "SHUTOFF" }, "No valid host was found.")
        })
        .await;
        let (node, order) = (nova.driver(), LaunchSpec { disks_created, ..launch_spec(1, 2, 3) });
        for kind in expected {
            let error = node.start(&order).await.unwrap_err();
            assert!(error.kind == kind && error.message.contains("No valid host"), "{error}");
        }
        assert_eq!(nova.requests("DELETE").len(), deletions);
    }
}

#[tokio::test]
async fn only_a_forced_reboot_is_hard() {
    let nova = nova(|_, _| server("ACTIVE", "")).await;
    let (node, order) = (nova.driver(), launch_spec(1, 2, 1));
    node.reboot(order.vm, order.fence).await.unwrap();
    node.reboot_gracefully(order.vm, order.fence).await.unwrap();
    let sent = nova.requests("reboot");
    assert!(sent[0].contains("HARD") && sent[1].contains("SOFT"), "{sent:?}");
}
