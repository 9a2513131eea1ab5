//! A provider's options, image filters and refusals through the CLI, against a mock of OpenStack on loopback that
//! refuses every server with 503.

use axum::{
    Router,
    http::{Method, StatusCode, Uri},
};
use eventually::until;
use serde_json::json;
use tokio::net::TcpListener;

use crate::{
    compute::{clouds::Shell, clouds_failing::spec_at},
    harness::{Lab, create_vm, get_vm},
};

const REFUSAL: &str = "compute is down for repairs";

/// Returns the mock's URL.
async fn openstack() -> String {
    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let url = format!("http://{}", listener.local_addr().unwrap());
    let endpoints = json!([{ "interface": "public", "region_id": "north", "url": url }]);
    let catalog =
        ["compute", "network", "image"].map(|kind| json!({ "type": kind, "endpoints": endpoints }));
    let (begin, end) = ("2026-12-21T05:00:00Z", "2026-12-21T06:00:00Z");
    let replies = json!({
        "POST /v3/auth/tokens": { "token": {
            "issued_at": begin, "expires_at": end, "project": { "id": "7" }, "catalog": catalog,
        } },
        "GET /v2.1/os-availability-zone": {
            "availabilityZoneInfo": [{ "zoneName": "nova", "zoneState": { "available": true } }],
        },
        "GET /v2.1/flavors/detail": {
            "flavors": [{ "id": "f", "name": "small", "vcpus": 2, "ram": 4096, "disk": 20 }],
        },
        "GET /v2.1/servers/detail": { "servers": [] },
        "GET /v2.0/networks": { "networks": [{ "id": "1", "name": "front" }, { "id": "2", "name": "back" }] },
        "GET /v2/images": { "images": [{ "id": "9", "name": "tiny-2", "visibility": "public" }] },
    });
    let handle = move |method: Method, uri: Uri| {
        let refusal = json!({ "computeFault": { "message": REFUSAL } });
        let reply = replies.get(format!("{method} {}", uri.path()));
        let status = if reply.is_some() { StatusCode::OK } else { StatusCode::SERVICE_UNAVAILABLE };
        std::future::ready((status, reply.unwrap_or(&refusal).to_string()))
    };
    tokio::spawn(async move { axum::serve(listener, Router::new().fallback(handle)).await });
    url
}

#[tokio::test(flavor = "multi_thread")]
async fn options_are_checked_and_shown_and_a_refusal_is_shown_during_retries() {
    let (lab, url) = (Lab::start(1, 1, 0).await, openstack().await);
    lab.create_image("tiny").await;
    let (shell, client) = (Shell::of(&lab), lab.client());
    let openrc = format!(
        "OS_AUTH_URL={url}\nOS_REGION_NAME=north\nOS_USERNAME=a\nOS_PASSWORD=b\nOS_PROJECT_NAME=c"
    );
    std::fs::write(shell.file("openrc"), openrc).unwrap();
    std::fs::write(shell.file("password"), "hunter2\n").unwrap();
    let create = "provider create lab --kind openstack --vcpus-max 8 --price-max 1/h";
    let (update, map) = ("provider update lab", "provider map-image lab tiny --region north --id");
    // The mock has no TLS, so no request goes to the proxy.
    let proxy = format!("proxy={}", url.replace("//", "//ann@"));
    let endpoint = format!("--option endpoint.network={url}");
    for (line, code, expected) in [
        ("secret init".to_owned(), 0, ""),
        (format!("{create} --node-role"), 2, "openstack gives machines no role"),
        (
            format!("{create} --credentials openrc --option vlan=5"),
            2,
            "option vlan: openstack does not",
        ),
        (
            format!("{create} --credentials openrc --option south/network=front"),
            2,
            "no region south",
        ),
        (format!("{create} --credentials openrc --option network=front"), 0, ""),
        (format!("{update} --option network=side"), 2, "0 networks named side"),
        (format!("{update} --proxy-password-file password"), 2, "needs the option proxy"),
        (format!("{update} --option {proxy} --proxy-password-file password"), 0, ""),
        (format!("{update} {endpoint}"), 2, "give --credentials"),
        (format!("{update} {endpoint} --credentials openrc"), 0, ""),
        (format!("{update} --option network= --option north/network=back"), 0, ""),
        (format!("{map} newest:name=large-*"), 2, "no image matches"),
        (format!("{map} newest:name=tiny-*"), 0, ""),
        ("project update default --rent lab=0.10/h,1/h".to_owned(), 0, ""),
    ] {
        shell.check(&line, code, expected).await;
    }
    let (_, shown) = shell.run("provider get lab").await;
    let options: Vec<_> = shown.lines().filter_map(|it| it.strip_prefix("option     ")).collect();
    assert_eq!(options, [&format!("endpoint.network={url}"), "north/network=back", &proxy]);
    assert!(!shown.contains("hunter2"), "{shown}");

    create_vm(&client, "web", spec_at("lab")).await.unwrap();
    let is_shown = async || get_vm(&client, "web").await.unwrap().message.contains(REFUSAL);
    until("the VM shows the refusal", is_shown).await;
    for line in ["vm get web", "vm why web", "vm list -o wide"] {
        shell.check(line, 0, REFUSAL).await;
    }
    lab.cluster.stop().await;
}
