//! gRPC and REST give the same responses.
//!
//! `Lab::start(nodes, hosts, 0)` runs a cluster in this process, with simulated hosts and no driver failures. This file
//! also has the other tests' minimal HTTPS client. It calls as an admin unless it is given another credential; `node`
//! is an index from 0.

use std::{collections::BTreeMap, sync::Arc, time::Duration};

use client::v1;
use eventually::LIMIT;
use http::{Method, StatusCode};
use serde_json::{Value, json};
use tokio::{
    io::{AsyncReadExt, AsyncWriteExt},
    net::TcpStream,
    time::Instant,
};
use tokio_rustls::{
    TlsConnector,
    client::TlsStream,
    rustls::{
        ClientConfig, RootCertStore,
        pki_types::{CertificateDer, ServerName, pem::PemObject},
    },
};

use crate::harness::{Lab, create_vm, get_vm, spec, wait_done};

/// One request over HTTP/1.1 to the second node, as curl would send it.
pub(crate) async fn rest(
    lab: &Lab,
    method: Method,
    path: &str,
    body: Option<Value>,
) -> (StatusCode, Value) {
    rest_at(lab, 1, method, path, body).await
}

pub(crate) async fn rest_at(
    lab: &Lab,
    node: usize,
    method: Method,
    path: &str,
    body: Option<Value>,
) -> (StatusCode, Value) {
    read_response(send(lab, node, method, path, body).await).await
}

/// Like `rest`, without a credential.
async fn rest_anonymous(lab: &Lab, method: Method, path: &str, body: Value) -> (StatusCode, Value) {
    read_response(send_with(lab, 1, "", method, path, Some(body)).await).await
}

/// Like `rest`, with another credential.
pub(crate) async fn rest_as(
    lab: &Lab,
    bearer: &str,
    method: Method,
    path: &str,
    body: Option<Value>,
) -> (StatusCode, Value) {
    let credential = format!("authorization: Bearer {bearer}\r\n");
    read_response(send_with(lab, 1, &credential, method, path, body).await).await
}

/// Like `rest`, with a further header.
pub(crate) async fn rest_with(
    lab: &Lab,
    (method, path): (Method, &str),
    (name, value): (&str, &str),
    body: Option<Value>,
) -> (StatusCode, Value) {
    let headers =
        format!("authorization: Bearer {}\r\n{name}: {value}\r\n", lab.cluster.access.bearer);
    read_response(send_with(lab, 1, &headers, method, path, body).await).await
}

async fn read_response(mut tls: TlsStream<TcpStream>) -> (StatusCode, Value) {
    let mut response = Vec::new();
    // The server may close the connection without a TLS `close_notify`.
    let _ = tokio::time::timeout(LIMIT, tls.read_to_end(&mut response)).await;
    parse_response(&response)
}

/// Reads a watch on the second node for at least 3 s, and until this many messages have arrived.
pub(crate) async fn watch(lab: &Lab, path: &str, messages: usize) -> (StatusCode, Value) {
    const MIN_DURATION: Duration = Duration::from_secs(3);
    let mut tls = send(lab, 1, Method::GET, path, None).await;
    let (started, mut response) = (Instant::now(), Vec::new());
    loop {
        let timeout = if has_messages(&response, messages) { MIN_DURATION } else { LIMIT };
        let read = tokio::time::timeout_at(started + timeout, tls.read_buf(&mut response)).await;
        if !matches!(read, Ok(Ok(1..))) {
            return parse_response(&response);
        }
    }
}

/// Whether the response has its headers and at least this many messages of an unterminated JSON array.
fn has_messages(response: &[u8], messages: usize) -> bool {
    let response = std::str::from_utf8(response).unwrap_or_default();
    let Some((_, body)) = split_response(response) else { return false };
    let list = serde_json::from_str::<Vec<Value>>(&format!("{body}]")).unwrap_or_default();
    list.len() >= messages
}

async fn send(
    lab: &Lab,
    node: usize,
    method: Method,
    path: &str,
    body: Option<Value>,
) -> TlsStream<TcpStream> {
    let credential = format!("authorization: Bearer {}\r\n", lab.cluster.access.bearer);
    send_with(lab, node, &credential, method, path, body).await
}

pub(crate) async fn send_with(
    lab: &Lab,
    node: usize,
    credential: &str,
    method: Method,
    path: &str,
    body: Option<Value>,
) -> TlsStream<TcpStream> {
    let mut tls = connect(lab, node).await;
    let body = body.map(|body| body.to_string()).unwrap_or_default();
    let request = format!(
        "{method} {path} HTTP/1.1\r\nhost: novacron\r\n{credential}x-novacron-ui: 1\r\n\
         content-type: application/json\r\ncontent-length: {}\r\nconnection: close\r\n\r\n{body}",
        body.len()
    );
    tls.write_all(request.as_bytes()).await.unwrap();
    // TLS may buffer the request until it is flushed.
    tls.flush().await.unwrap();
    tls
}

#[tokio::test(flavor = "multi_thread")]
async fn handshake_takes_one_round_trip() {
    let lab = Lab::start(1, 0, 0).await;
    let tls = connect(&lab, 0).await;

    assert_eq!(tls.get_ref().1.handshake_kind(), Some(rustls::HandshakeKind::Full));
}

/// Opens a TLS connection to a node, for HTTP/1.1.
pub(crate) async fn connect(lab: &Lab, node: usize) -> TlsStream<TcpStream> {
    let access = &lab.cluster.access;
    let mut roots = RootCertStore::empty();
    roots.add(CertificateDer::from_pem_slice(access.authority.as_bytes()).unwrap()).unwrap();
    let provider = plumbing::tls::provider();
    let config = ClientConfig::builder_with_provider(provider)
        .with_safe_default_protocol_versions()
        .unwrap()
        .with_root_certificates(roots)
        .with_no_client_auth();
    let tcp = TcpStream::connect(&access.endpoints[node]).await.unwrap();
    let name = ServerName::try_from(access.server_name.clone()).unwrap();
    TlsConnector::from(Arc::new(config)).connect(name, tcp).await.unwrap()
}

fn parse_response(response: &[u8]) -> (StatusCode, Value) {
    let (head, body) = split_response(std::str::from_utf8(response).unwrap()).unwrap();
    let status = head.split(' ').nth(1).unwrap().parse().unwrap();
    (status, serde_json::from_str(&body).unwrap_or(Value::String(body)))
}

/// Splits a response into headers and body; `None` until the headers are complete.
fn split_response(response: &str) -> Option<(&str, String)> {
    let (head, body) = response.split_once("\r\n\r\n")?;
    let body = if head.to_lowercase().contains("transfer-encoding: chunked") {
        unchunk(body)
    } else {
        body.to_owned()
    };
    Some((head, body))
}

fn unchunk(mut body: &str) -> String {
    let mut joined = String::new();
    while let Some((size, rest)) = body.split_once("\r\n") {
        let size = usize::from_str_radix(size, 16).unwrap();
        if size == 0 || rest.len() < size + 2 {
            break;
        }
        joined.push_str(&rest[..size]);
        body = &rest[size + 2..];
    }
    joined
}

#[tokio::test(flavor = "multi_thread")]
async fn grpc_and_rest_give_the_same_response() {
    let lab = Lab::start(3, 3, 0).await;
    lab.create_image("tiny").await;
    let client = lab.client();
    let vms = "/v1/projects/default/vms";

    // A VM created over REST looks identical over both transports.
    let body = json!({"name": "web", "spec": {"vcpus": 1, "memoryMib": 64, "image": "tiny",
        "labels": {"tier": "gold"}}});
    let (status, outcome) = rest(&lab, Method::POST, vms, Some(body)).await;
    assert_eq!(status, StatusCode::OK, "{outcome}");
    let outcome: v1::Outcome = serde_json::from_value(outcome).unwrap();
    wait_done(&client, &outcome).await;
    let (status, mut shown) = rest(&lab, Method::GET, &format!("{vms}/web"), None).await;
    assert_eq!(status, StatusCode::OK);
    assert_eq!(shown, serde_json::to_value(get_vm(&client, "web").await.unwrap()).unwrap());
    let (_, list) =
        rest(&lab, Method::GET, &format!("{vms}?page.filter=labels.tier%3Dgold"), None).await;
    // Only `GetVm` computes it.
    shown.as_object_mut().unwrap().remove("specEtag").unwrap();
    assert_eq!(list["vms"], json!([shown]));
    let (status, _) =
        rest(&lab, Method::POST, &format!("{vms}/web:stop"), Some(json!({"force": true}))).await;
    assert_eq!(status, StatusCode::OK);

    // Errors have the same reason, message and fields.
    let by_grpc = create_vm(&client, "bad", v1::VmSpec { vcpus: 0, ..spec() }).await.unwrap_err();
    let body = json!({"name": "bad", "spec": {"memoryMib": 64, "image": "tiny"}});
    let (status, failure) = rest(&lab, Method::POST, vms, Some(body)).await;
    assert_eq!(status, StatusCode::BAD_REQUEST);
    assert_eq!(failure["message"], by_grpc.to_string());
    assert_eq!(failure["details"][0]["reason"], by_grpc.reason());
    assert_eq!(failure["details"][1]["fieldViolations"][0]["field"], "spec.vcpus");
    // All 3,000 labels are invalid. The error lists only some, so that it stays small.
    let labels: BTreeMap<String, &str> = (0..3_000).map(|n| (format!("L{n}"), "x")).collect();
    let spec = v1::VmSpec {
        labels: labels.iter().map(|(key, value)| (key.clone(), (*value).to_owned())).collect(),
        ..spec()
    };
    let refused = create_vm(&client, "bad", spec).await.unwrap_err();
    assert_eq!(refused.reason(), "INVALID", "{refused}");
    let many_labels = json!({"name": "bad", "spec": {"vcpus": 1, "memoryMib": 64, "image": "tiny",
        "labels": labels}});
    // The method, path and body, then the expected status and error reason.
    let table = [
        (Method::GET, format!("{vms}/none"), None, 404, "NOT_FOUND"),
        (Method::GET, "/v1/nowhere".to_owned(), None, 404, "NO_SUCH_PATH"),
        (Method::PUT, vms.to_owned(), None, 404, "NO_SUCH_PATH"),
        (
            Method::POST,
            vms.to_owned(),
            Some(json!({"name": "x", "colour": "red"})),
            400,
            "MALFORMED",
        ),
        (Method::POST, vms.to_owned(), Some(json!([1])), 400, "MALFORMED"),
        // Just under and just over the size limit.
        (Method::POST, vms.to_owned(), Some(json!({"a".repeat(1_000_000): 1})), 400, "MALFORMED"),
        (Method::POST, vms.to_owned(), Some(json!({"a".repeat(1 << 20): 1})), 413, "TOO_LARGE"),
        (Method::POST, vms.to_owned(), Some(many_labels.clone()), 400, "INVALID"),
        (Method::GET, "/v1/events".to_owned(), None, 200, ""),
        // A revision of another epoch.
        (Method::GET, "/v1/events?sinceRevision=1".to_owned(), None, 410, "OTHER_HISTORY"),
        (
            Method::PUT,
            "/v1/settings/voters-max".to_owned(),
            Some(json!({"value": 99})),
            400,
            "INVALID",
        ),
        (Method::PUT, "/v1/settings/none".to_owned(), Some(json!({"value": 1})), 404, "NOT_FOUND"),
    ];
    for (method, path, body, expected, reason) in table {
        let (status, response) = rest(&lab, method.clone(), &path, body).await;
        assert_eq!(status.as_u16(), expected, "{method} {path}: {response}");
        if !reason.is_empty() {
            assert_eq!(response["details"][0]["reason"], reason, "{method} {path}: {response}");
        }
    }

    // Every path in the OpenAPI document is served.
    let document: Value = serde_json::from_str(proto::OPENAPI).unwrap();
    assert_eq!(document["openapi"], "3.1.0");
    let mut paths = 0;
    for (path, methods) in document["paths"].as_object().unwrap() {
        for method in methods.as_object().unwrap().keys().filter(|method| *method != "parameters") {
            if path.ends_with(":watch") {
                continue;
            }
            let filled = path
                .replace(['{', '}'], "")
                .replace("/v1/projects/project", "/v1/projects/default");
            let method: Method = method.to_uppercase().parse().unwrap();
            // A new CA ends the connections between the nodes, and with them the next calls.
            let body = match path.as_str() {
                "/v1/authority:rotate" => json!({ "mutation": { "validateOnly": true } }),
                _ => json!({}),
            };
            let (status, response) = rest(&lab, method.clone(), &filled, Some(body)).await;
            assert!(status.as_u16() < 500, "{method} {filled}: {status} {response}");
            paths += 1;
        }
    }
    assert!(paths > 30, "only {paths} paths");
    // Requests without a credential have a lower size limit.
    let join = json!({"token": "x".repeat(20 << 10)});
    let (status, response) = rest_anonymous(&lab, Method::POST, "/v1/cluster:join", join).await;
    assert_eq!(status, StatusCode::PAYLOAD_TOO_LARGE, "{response}");
    assert_eq!(response["details"][0]["reason"], "TOO_LARGE", "{response}");
    for (path, expected) in [("/healthz", "ok\n"), ("/readyz", "ready\n")] {
        assert_eq!(rest(&lab, Method::GET, path, None).await.1, expected);
    }
    let (_, metrics) = rest(&lab, Method::GET, "/metrics", None).await;
    assert!(metrics.as_str().unwrap().contains("novacron_raft_term"), "{metrics}");
    lab.cluster.stop().await;
}
