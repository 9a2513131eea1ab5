//! The node's support for the dashboard: static pages, session cookies, compression, unbuffered streams, search and
//! counts.
//!
//! `Lab::start(nodes, hosts, 0)` runs a cluster in this process, with simulated hosts and no driver failures. `fetch`
//! takes a node's index and raw header lines, and adds no credential; `rest` calls as an admin. A browser gets its
//! session cookie for a credential or a single-use code.

use client::v1;
use http::{HeaderMap, HeaderName, HeaderValue, Method};
use serde_json::{Value, json};
use tokio::{
    io::{AsyncBufReadExt, AsyncReadExt, AsyncWriteExt, BufReader},
    net::TcpStream,
};

use crate::{
    harness::{Lab, create_vm, get_vm, spec, wait_done},
    transports::{rest, send_with},
};

pub(crate) struct HttpResponse {
    pub(crate) status: u16,
    headers: HeaderMap,
    pub(crate) body: Vec<u8>,
}

impl HttpResponse {
    pub(crate) fn header(&self, name: &str) -> &str {
        self.headers.get(name).map_or("", |value| value.to_str().unwrap())
    }

    pub(crate) fn json(&self) -> Value {
        serde_json::from_slice(&self.body).unwrap()
    }
}

/// Sends a request with these headers. Reads until the response ends or `is_enough` accepts the bytes read so far.
async fn send_until(
    lab: &Lab,
    node: usize,
    (method, path): (Method, &str),
    headers: &str,
    body: Option<Value>,
    is_enough: impl Fn(&[u8]) -> bool,
) -> HttpResponse {
    let mut tls = send_with(lab, node, headers, method, path, body).await;
    let mut read = Vec::new();
    while !is_enough(&read) && matches!(tls.read_buf(&mut read).await, Ok(1..)) {}
    let end = read.windows(4).position(|end| end == b"\r\n\r\n").unwrap();
    let head = std::str::from_utf8(&read[..end]).unwrap();
    let fields = head.lines().skip(1).map(|line| line.split_once(": ").unwrap());
    let fields = fields.map(|(name, value)| {
        (name.parse::<HeaderName>().unwrap(), value.parse::<HeaderValue>().unwrap())
    });
    HttpResponse {
        status: head.split(' ').nth(1).unwrap().parse().unwrap(),
        headers: fields.collect(),
        body: read[end + 4..].to_vec(),
    }
}

pub(crate) async fn fetch(
    lab: &Lab,
    node: usize,
    call: (Method, &str),
    headers: &str,
    body: Option<Value>,
) -> HttpResponse {
    send_until(lab, node, call, headers, body, |_| false).await
}

#[tokio::test(flavor = "multi_thread")]
async fn a_browser_gets_pages_and_a_session() {
    let lab = Lab::start(2, 2, 0).await;
    lab.await_voters(2).await;
    pages_need_no_credential(&lab).await;
    responses_are_compressed_or_streamed(&lab).await;
    session_works_on_every_node(&lab).await;
    lists_are_searched_and_counted(&lab).await;
    all_invalid_fields_are_listed(&lab).await;
    lab.cluster.stop().await;
}

async fn pages_need_no_credential(lab: &Lab) {
    // The path, the status and the content type. The second path is a route of the single-page app.
    for (path, status, kind) in [
        ("/", 200, "text/html; charset=utf-8"),
        ("/vms/default/web?filter=x", 200, "text/html; charset=utf-8"),
        ("/missing.js", 404, "application/json"),
        ("/v1/nowhere", 401, "application/json"),
    ] {
        let response = fetch(lab, 0, (Method::GET, path), "", None).await;
        assert_eq!((response.status, response.header("content-type")), (status, kind), "{path}");
        if status == 200 {
            assert!(response.body.starts_with(b"<!doctype html>"), "{path}");
            assert!(response.header("content-security-policy").starts_with("default-src 'none'"));
            assert_eq!(response.header("x-content-type-options"), "nosniff");
            let again = format!("if-none-match: {}\r\n", response.header("etag"));
            let again = fetch(lab, 0, (Method::GET, path), &again, None).await;
            assert_eq!((again.status, again.body.len()), (304, 0), "{path}");
        }
    }
    let compressed = fetch(lab, 0, (Method::GET, "/"), "accept-encoding: gzip, br\r\n", None).await;
    // 1f 8b is gzip's magic number.
    assert_eq!(
        (compressed.header("content-encoding"), &compressed.body[..2]),
        ("gzip", &[0x1f, 0x8b][..])
    );
}

async fn responses_are_compressed_or_streamed(lab: &Lab) {
    let headers = format!(
        "authorization: Bearer {}\r\naccept-encoding: gzip\r\naccept: text/event-stream\r\n",
        lab.cluster.access.bearer
    );
    // The call, and its content encoding.
    for (call, compressed) in [
        ((Method::GET, "/v1/settings"), "gzip"),
        ((Method::GET, "/openapi.json"), "gzip"),
        ((Method::GET, "/v1/session"), ""),
        // A response with a secret is never compressed.
        ((Method::POST, "/v1/tokens"), ""),
    ] {
        let path = call.1;
        let response = fetch(lab, 0, call, &headers, Some(json!({}))).await;
        assert_eq!(
            (response.status, response.header("content-encoding")),
            (200, compressed),
            "{path}"
        );
    }
    // Watches from an old revision, so that an event arrives at once.
    // The number is 2^48 + 1: epoch 1, log index 1.
    let call = (Method::GET, "/v1/events:watch?sinceRevision=281474976710657");
    let has_event = |read: &[u8]| read.windows(5).any(|text| text == b"data:");
    let response = send_until(lab, 0, call, &headers, None, has_event).await;
    assert_eq!(response.header("content-encoding"), "");
    assert_eq!(response.header("x-accel-buffering"), "no");
    assert_eq!(response.header("cache-control"), "no-cache");
}

async fn session_works_on_every_node(lab: &Lab) {
    let bearer = &lab.cluster.access.bearer;
    let session = (Method::GET, "/v1/session");
    let credential = format!("authorization: Bearer {bearer}\r\n");
    let code = fetch(lab, 0, (Method::POST, "/v1/session:code"), &credential, Some(json!({})));
    let code = code.await.json()["code"].clone();
    let mut cookies = Vec::new();
    // The secret and the status: a credential with a stray newline, a code, the same code again, and nonsense.
    for (secret, status) in
        [(json!(format!("{bearer}\n")), 200), (code.clone(), 200), (code, 401), (json!("x"), 401)]
    {
        let body = Some(json!({"secret": secret}));
        let response = fetch(lab, 0, (Method::POST, "/v1/session"), "", body).await;
        assert_eq!(response.status, status, "{secret}");
        let cookie = response.header("set-cookie");
        assert_eq!(cookie.ends_with("; Path=/; Secure; HttpOnly; SameSite=Strict"), status == 200);
        cookies.push(cookie.split(';').next().unwrap_or_default().to_owned());
    }
    for node in [0, 1] {
        let own_cookie = format!("cookie: {}\r\n", cookies[0]);
        let response = fetch(lab, node, session.clone(), &own_cookie, None).await;
        let shown = response.json();
        assert_eq!((&shown["credential"], &shown["role"]), (&json!("admin"), &json!("admin")));
        // The browser also sends the cookie for pages of other origins.
        let other = format!("{own_cookie}origin: https://elsewhere\r\n");
        assert_eq!(fetch(lab, node, session.clone(), &other, None).await.status, 401);
    }
    // A request that is forwarded to the leader keeps the session's identity.
    let own_cookie = format!("cookie: {}\r\n", cookies[1]);
    for node in [0, 1] {
        let cluster =
            fetch(lab, node, (Method::GET, "/v1/cluster"), &own_cookie, None).await.json();
        assert_eq!(cluster["fromLeader"], true, "{cluster}");
    }
    let ended = fetch(lab, 0, (Method::DELETE, "/v1/session"), &own_cookie, None).await;
    assert!(ended.header("set-cookie").contains("Max-Age=0"), "{}", ended.status);
    assert_eq!(fetch(lab, 1, session, &own_cookie, None).await.status, 401);
    // The event log shows that sessions were opened.
    let (_, events) = rest(lab, Method::GET, "/v1/events?kinds=session", None).await;
    let changes = events["events"].as_array().unwrap().iter().map(|event| &event["changes"][0]);
    let verbs: Vec<&str> = changes.map(|change| change["verb"].as_str().unwrap()).collect();
    assert!(verbs.contains(&"opened"), "{events}");
}

/// Checks counts and queries in the VM list, and the search across all resources.
async fn lists_are_searched_and_counted(lab: &Lab) {
    let client = lab.client();
    lab.create_image("tiny").await;
    for (name, tier) in [("web-1", "Gold"), ("web-2", "iron"), ("db", "gold")] {
        let labels = [("tier".to_owned(), tier.to_owned())].into();
        let created = create_vm(&client, name, v1::VmSpec { labels, ..spec() }).await.unwrap();
        wait_done(&client, &created).await;
    }
    // The query, and the number of VMs that match all its words. Case is ignored.
    for (query, total) in
        [("", 3), ("WEB", 2), ("tier=gold", 2), ("web gold", 1), ("host-", 3), ("x", 0)]
    {
        let query = query.replace(' ', "%20").replace('=', "%3D");
        let path = format!("/v1/projects/-/vms?counts=true&page.pageSize=1&query={query}");
        let (_, list) = rest(lab, Method::GET, &path, None).await;
        let found = list["counts"]["total"].as_u64().unwrap_or(0);
        assert_eq!(found, total, "{query}: {list}");
        // The page has one VM at most, but the counts cover all matches.
        assert_eq!(list["vms"].as_array().map_or(0, Vec::len), usize::from(total > 0), "{query}");
        let running = list["counts"]["phases"]["running"].as_u64().unwrap_or(0);
        assert_eq!(running, total, "{query}: {list}");
    }
    let (_, list) =
        rest(lab, Method::GET, "/v1/projects/default/vms?counts=true&page.filter=name%3Ddb", None)
            .await;
    assert_eq!(list["counts"]["projects"], json!({"default": 1}), "{list}");
    let id = get_vm(&client, "db").await.unwrap().id;
    // The search text, and its hits as "kind name". The middle of a word does not match.
    for (q, expected) in [
        ("WEB", vec!["vm web-1", "vm web-2"]),
        ("web-2", vec!["vm web-2"]),
        ("tin", vec!["image tiny"]),
        ("defa", vec!["project default"]),
        ("host-0001", vec!["host host-0001"]),
        ("voters-m", vec!["setting voters-max"]),
        ("n2", vec!["node n2"]),
        (id.as_str(), vec!["vm db"]),
        ("eb", vec![]),
    ] {
        let (_, found) = rest(lab, Method::GET, &format!("/v1/search?q={q}"), None).await;
        let hits = found["hits"].as_array().cloned().unwrap_or_default();
        let text = |value: &Value| value.as_str().unwrap_or_default().to_owned();
        let hits = hits.iter().map(|hit| format!("{} {}", text(&hit["kind"]), text(&hit["name"])));
        assert_eq!(hits.collect::<Vec<_>>(), expected, "{q}");
    }
}

/// One response lists every invalid field, so that a form can mark them all.
async fn all_invalid_fields_are_listed(lab: &Lab) {
    let vms = "/v1/projects/default/vms";
    let bad = json!({"vcpus": 9999, "memoryMib": 64, "image": "tiny"});
    let text = json!({"vcpus": "two", "memoryMib": "64", "image": "tiny"});
    // The path, the body, and the fields that the error must name.
    for (path, body, expected) in [
        (vms, json!({"name": "Bad", "spec": bad}), vec!["name", "spec.vcpus"]),
        (vms, json!({"name": 1, "spec": text}), vec!["name", "spec.vcpus"]),
        (vms, json!({"name": "Bad", "spec": {}}), vec!["name", "spec.image"]),
    ] {
        let (status, refused) = rest(lab, Method::POST, path, Some(body)).await;
        let fields = refused["details"][1]["fieldViolations"].as_array().unwrap();
        let fields: Vec<&str> = fields.iter().map(|it| it["field"].as_str().unwrap()).collect();
        assert_eq!((status.as_u16(), fields), (400, expected), "{refused}");
    }
    let plan = json!({"vms": [{"name": "Bad", "spec": bad}]});
    let (_, planned) = rest(lab, Method::POST, "/v1/vms:plan", Some(plan)).await;
    let violations = &planned["vms"][0]["violations"];
    assert_eq!(
        (&violations[0]["field"], &violations[1]["field"]),
        (&json!("name"), &json!("spec.vcpus"))
    );
}

/// `novacron dashboard` uses another node if the first is unreachable.
#[tokio::test(flavor = "multi_thread")]
async fn dashboard_command_proxies_the_cluster_on_localhost() {
    let lab = Lab::start(1, 1, 0).await;
    let directory = tempfile::tempdir().unwrap();
    let access = directory.path().join("access.json");
    let mut cluster_access = lab.cluster.access.clone();
    // A closed port.
    cluster_access.endpoints.insert(0, "127.0.0.1:1".to_owned());
    std::fs::write(&access, serde_json::to_vec(&cluster_access).unwrap()).unwrap();
    let mut command = tokio::process::Command::new(env!("CARGO_BIN_EXE_novacron"));
    let command = command.args(["dashboard", "--print"]).env("NOVACRON_ACCESS", &access);
    let command = command.env("XDG_CONFIG_HOME", directory.path()).kill_on_drop(true);
    let mut dashboard = command.stdout(std::process::Stdio::piped()).spawn().unwrap();
    let mut stdout = BufReader::new(dashboard.stdout.take().unwrap()).lines();
    let address = stdout.next_line().await.unwrap().unwrap();
    let (host, code) = address.strip_prefix("http://").unwrap().split_once("/#code=").unwrap();

    let body = json!({"secret": code}).to_string();
    let sign_in = format!("POST /v1/session HTTP/1.1\r\ncontent-length: {}\r\n", body.len());
    // The start of a request, its `host` header, and the status. The proxy refuses other hosts and origins, and adds no
    // credential of its own.
    for (request, as_host, status) in [
        ("GET / HTTP/1.1\r\n", host, "200"),
        (sign_in.as_str(), "elsewhere", "403"),
        (format!("{sign_in}origin: http://elsewhere\r\n").as_str(), host, "403"),
        (format!("{sign_in}origin: http://{host}\r\n").as_str(), host, "200"),
        ("GET /v1/cluster HTTP/1.1\r\n", host, "401"),
    ] {
        let mut tcp = TcpStream::connect(host).await.unwrap();
        let head =
            format!("{request}host: {as_host}\r\nx-novacron-ui: 1\r\nconnection: close\r\n\r\n");
        let body = if request.starts_with("POST") { body.as_str() } else { "" };
        tcp.write_all(format!("{head}{body}").as_bytes()).await.unwrap();
        let mut response = String::new();
        tcp.read_to_string(&mut response).await.unwrap();
        assert_eq!(response.split(' ').nth(1), Some(status), "{head}{response}");
        // Only a successful sign-in sets the session cookie, whose name gets this cluster's suffix.
        assert_eq!(response.contains("__Host-novacron."), status == "200" && !body.is_empty());
    }
    lab.cluster.stop().await;
}
