//! Validates every Hetzner request against Hetzner's API description (see `drivers/cloud/tools/hetzner-model`), and tests the
//! handling of responses.

use std::{
    collections::BTreeMap,
    sync::{Arc, Mutex},
};

use axum::{
    Router,
    body::Bytes,
    extract::State,
    http::{Method, StatusCode, Uri},
};
use domain::{
    Revision,
    id::{ClusterId, VmId},
};
use drivers::ErrorKind;
use newtype_uuid::GenericUuid;
use serde_json::{Value, json};
use tokio::net::TcpListener;
use uuid::Uuid;

use super::{open, read};
use crate::{
    AdoptionInfo, Cloud, ImageFilter, Key, MachineRequest, Options, adoption::new_adopted_id,
};

const MODEL: &str = include_str!("model.txt");

/// A mock API that records requests and refuses selected calls.
struct MockApi {
    /// Error code and status, by method and path.
    refused: BTreeMap<&'static str, (&'static str, u16)>,
    /// Its servers: the id, and the fence in the key.
    servers: Vec<(u64, u64)>,
    requests: Mutex<Vec<(Method, Uri, Bytes)>>,
}

impl MockApi {
    async fn start(
        refused: &[(&'static str, &'static str, u16)],
        servers: &[(u64, u64)],
    ) -> (Arc<MockApi>, Arc<dyn Cloud>) {
        MockApi::start_with(refused, servers, &Options::default()).await
    }

    async fn start_with(
        refused: &[(&'static str, &'static str, u16)],
        servers: &[(u64, u64)],
        options: &Options,
    ) -> (Arc<MockApi>, Arc<dyn Cloud>) {
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let url = format!("http://{}/v1", listener.local_addr().unwrap());
        let refused = refused.iter().map(|(call, code, status)| (*call, (*code, *status)));
        let mock = MockApi {
            refused: refused.collect(),
            servers: servers.to_vec(),
            requests: Mutex::default(),
        };
        let mock = Arc::new(mock);
        let app = Router::new().fallback(reply).with_state(mock.clone());
        tokio::spawn(async move { axum::serve(listener, app).await });
        (mock, open(&read("t", "").unwrap(), &url, "eu-central", options).unwrap())
    }

    /// Returns the method and path of each change received.
    fn changes(&self) -> Vec<String> {
        let requests = self.requests.lock().unwrap();
        let changes = requests.iter().filter(|(method, ..)| *method != Method::GET);
        changes.map(|(method, uri, _)| format!("{method} {}", uri.path())).collect()
    }
}

fn key(fence: u64) -> Key {
    Key {
        cluster: ClusterId::from_untyped_uuid(Uuid::from_u128(1)),
        vm: VmId::from_untyped_uuid(Uuid::from_u128(2)),
        since: Revision::from_u64(fence),
    }
}

/// Builds a server. Fence 0 makes it foreign.
fn server((id, fence): (u64, u64)) -> Value {
    let labels: BTreeMap<_, _> = key(fence).tags().into();
    let labels = if fence == 0 { json!({ "tier": "front" }) } else { json!(labels) };
    json!({
        "id": id, "name": format!("web{}", key(fence).suffix()), "status": "off", "locked": false, "labels": labels,
        "server_type": { "name": "ccx13" }, "private_net": [],
        "location": { "name": "fsn1", "network_zone": "eu-central" },
        "public_net": { "ipv4": { "id": 10 * id, "ip": "192.0.2.1" }, "ipv6": null },
    })
}

/// Each serves as a network, a firewall and an image.
fn users_resources() -> [Value; 3] {
    [(4, "near", "eu-central", 6), (5, "far", "us-east", 5), (6, "other", "", 7)].map(
        |(id, name, zone, month)| {
            json!({
                "id": id, "name": name, "subnets": [{ "network_zone": zone }], "description": "",
                "created": format!("2026-0{month}-01T00:00:00+00:00"), "labels": { "zone": zone },
            })
        },
    )
}

fn options(network: Option<&str>, firewall: Option<&str>, public_address: bool) -> Options {
    let (network, security_groups) =
        (network.map(str::to_owned), firewall.map(str::to_owned).into_iter().collect());
    Options { network, security_groups, public_address, ..Options::default() }
}

async fn reply(
    State(mock): State<Arc<MockApi>>,
    method: Method,
    uri: Uri,
    body: Bytes,
) -> (StatusCode, String) {
    let call = format!("{method} {}", uri.path().trim_start_matches("/v1"));
    mock.requests.lock().unwrap().push((method, uri, body));
    if let Some((code, status)) = mock.refused.get(call.as_str()) {
        let error = json!({ "error": { "code": code, "message": "why" } });
        return (StatusCode::from_u16(*status).unwrap(), error.to_string());
    }
    let known = |id: &str| mock.servers.iter().find(|(known, _)| known.to_string() == id);
    let action = json!({ "id": 5, "status": "running", "error": null });
    let done = json!({ "id": 5, "status": "success", "error": null });
    let failed = json!({ "id": 5, "status": "error", "error": { "code": "placement_error", "message": "" } });
    let locations = ["nbg1", "fsn1"].map(|it| json!({ "name": it, "network_zone": "eu-central" }));
    let price = json!({ "location": "fsn1", "price_hourly": { "net": "0.01" } });
    let server_type = json!({
        "name": "ccx13", "cores": 2, "memory": 8, "disk": 80, "cpu_type": "dedicated",
        "architecture": "x86", "prices": [price], "locations": [{ "name": "fsn1", "deprecation": null }],
    });
    let mut reply = match call.split(' ').next_back().unwrap().split('/').collect::<Vec<_>>()[1..] {
        ["locations"] => json!({ "locations": locations }),
        ["pricing"] => json!({ "pricing": {
            "currency": "EUR",
            "primary_ips": [{ "type": "ipv4", "prices": [price] }],
            "server_types": [{ "prices": [{ "location": "fsn1", "price_per_tb_traffic": { "net": "1" } }] }],
        } }),
        ["server_types"] => json!({ "server_types": [server_type] }),
        [list @ ("networks" | "firewalls" | "images")] => json!({ list: users_resources() }),
        ["placement_groups"] => {
            json!({ "placement_group": { "id": 7 }, "placement_groups": [{ "id": 8 }] })
        }
        ["servers"] => {
            let servers: Vec<Value> = mock.servers.iter().copied().map(server).collect();
            json!({ "server": server((3, 7)), "servers": servers })
        }
        ["servers", id] => match known(id) {
            Some(it) => json!({ "server": server(*it), "action": action }),
            None => {
                let error = json!({ "error": { "code": "not_found", "message": "" } });
                return (StatusCode::NOT_FOUND, error.to_string());
            }
        },
        // Only this one is deleted with its server.
        ["primary_ips", id] => {
            json!({ "primary_ip": { "ip": "192.0.2.1", "auto_delete": id == "10" } })
        }
        ["servers", _, "actions", "change_type"] => json!({ "action": failed }),
        ["servers", _, "actions", "poweron"] => json!({ "action": action }),
        ["servers", _, "actions", _] | ["actions", _] => json!({ "action": done }),
        _ => json!({}),
    };
    reply["meta"] = json!({ "pagination": { "next_page": null } });
    (StatusCode::OK, reply.to_string())
}

fn wanted(disk_mib: u32) -> MachineRequest {
    MachineRequest {
        key: key(7),
        name: "web".to_owned(),
        zone: "fsn1".to_owned(),
        machine_type: "ccx13".to_owned(),
        image: "debian-13".to_owned(),
        disk_mib,
        user_data: b"#cloud-config".to_vec(),
        labels: BTreeMap::from([("tier".to_owned(), "front".to_owned())]),
        spot_max_micros: None,
        nested: false,
        startup_script: String::new(),
    }
}

/// Finds a request's description: its first line, and a row for each field. A path segment in braces matches anything.
fn find_in_schema(asked: &str) -> (&'static str, Vec<Vec<&'static str>>) {
    let is_same = |call: &str| {
        let (known, asked) = (call.split('/'), asked.split('/'));
        known.clone().count() == asked.clone().count()
            && known.zip(asked).all(|(known, part)| known == part || known.starts_with('{'))
    };
    let mut calls = MODEL.split("\n\n").skip(1).map(str::lines);
    let found = calls.find_map(|mut lines| Some((lines.next().filter(|it| is_same(it))?, lines)));
    let (call, rows) = found.unwrap_or_else(|| panic!("there is no {asked}"));
    (call, rows.map(|row| row.split(' ').collect()).collect())
}

/// Validates the fields of `value` against the rows whose names begin with `prefix`.
fn check(call: &str, rows: &[Vec<&str>], prefix: &str, value: &Value) {
    let Value::Object(fields) = value else { return };
    for (name, value) in fields {
        let row = |name: &str| rows.iter().find(|row| row[0] == format!("{prefix}{name}"));
        let row = row(name).or_else(|| row("*"));
        let row = row.unwrap_or_else(|| panic!("{call} has no {prefix}{name}"));
        let fits = |kind: &str| match kind {
            "array" => value.is_array(),
            "boolean" => value.is_boolean(),
            "integer" => value.is_u64(),
            "object" => value.is_object(),
            "string" => value.is_string(),
            written => serde_json::from_str::<Value>(written).is_ok_and(|it| it == *value),
        };
        assert!(row[1].split('|').any(fits), "{call}: {prefix}{name} is {value}, not {}", row[1]);
        check(call, rows, &format!("{}.", row[0]), value);
    }
    for row in rows.iter().filter(|row| row.get(2) == Some(&"required")) {
        let field = row[0].strip_prefix(prefix).filter(|field| !field.contains('.'));
        assert!(field.is_none_or(|it| fields.contains_key(it)), "{call} lacks {}", row[0]);
    }
}

#[tokio::test]
async fn every_request_agrees_with_the_vendors_description() {
    let taken = ("POST /placement_groups", "uniqueness_error", 409);
    let options = options(Some("near"), Some("far"), true);
    let (mock, cloud) = MockApi::start_with(&[taken], &[(1, 7), (2, 0)], &options).await;
    for (terms, expected) in
        [("name=*ar", Some("4")), ("label.zone=us-*", Some("5")), ("name=x", None), ("os=*", None)]
    {
        let filter = ImageFilter::parse(&format!("newest:{terms}")).unwrap().unwrap();
        assert_eq!(cloud.newest_image(&filter).await.ok().as_deref(), expected, "{terms}");
    }
    let account = cloud.account().await.unwrap();
    assert_eq!((account.id.as_str(), account.zones), ("8", vec!["fsn1".into(), "nbg1".into()]));
    assert_eq!(cloud.offers().await.unwrap()[0].price_micros_per_hour, 11_133);
    let tariff = cloud.tariff().await.unwrap();
    assert_eq!((tariff.address_micros_per_hour, tariff.egress_micros_per_gib), (11_133, 1_088));
    cloud.machine("1").await.unwrap();
    cloud.create(&wanted(1 << 10)).await.unwrap();
    let adopting = cloud.adoption().unwrap();
    assert_eq!(adopting.inspect("1").await.unwrap(), AdoptionInfo::default());
    let lost = adopting.inspect("2").await.unwrap().lost_features;
    assert_eq!(lost, ["address 192.0.2.1: it stays after the VM is deleted"]);
    adopting.tag_machine("2", &key(8)).await.unwrap();
    assert!(adopting.tag_machine("1", &key(8)).await.is_err(), "it is another VM's");
    cloud.start("1").await.unwrap();
    cloud.stop("1", false).await.unwrap();
    cloud.stop("1", true).await.unwrap();
    cloud.reboot("1").await.unwrap();
    assert_eq!(cloud.resize("1", "ccx23").await.unwrap_err().kind, ErrorKind::Capacity);
    cloud.delete(&key(7), None).await.unwrap();

    let mut called = Vec::new();
    for (method, uri, body) in mock.requests.lock().unwrap().iter() {
        let path = uri.path().trim_start_matches("/v1");
        let (call, rows) = find_in_schema(&format!("{method} {path}"));
        let query = uri.query().unwrap_or_default().split('&');
        for (name, value) in query.filter_map(|pair| pair.split_once('=')) {
            let value = value.parse::<u64>().map_or_else(|_| value.into(), Value::from);
            check(call, &rows, "", &json!({ format!("?{name}"): value }));
        }
        let nothing = json!({});
        check(call, &rows, "", &serde_json::from_slice(body).unwrap_or(nothing));
        called.push(call);
    }
    for call in MODEL.split("\n\n").skip(1).filter_map(|call| call.lines().next()) {
        assert!(called.contains(&call), "the driver never calls {call}");
    }
}

/// An earlier request may have created the server, and its response was lost.
#[tokio::test]
async fn name_conflict_returns_the_existing_machine() {
    for (code, status, servers, expected) in [
        ("uniqueness_error", 409, vec![(1, 7)], Ok("1")),
        ("uniqueness_error", 409, vec![(1, 6)], Err(ErrorKind::Permanent)),
        ("uniqueness_error", 409, vec![], Err(ErrorKind::Conflict)),
        ("not_found", 404, vec![(1, 7)], Err(ErrorKind::Permanent)),
        ("server_error", 500, vec![(1, 7)], Err(ErrorKind::Ambiguous)),
    ] {
        let (_, cloud) = MockApi::start(&[("POST /servers", code, status)], &servers).await;
        let made = cloud.create(&wanted(0)).await;
        let made = made.as_ref().map(|made| made.id.as_str()).map_err(|error| error.kind);
        assert_eq!(made, expected, "{code} {servers:?}");
    }
}

#[tokio::test]
async fn a_forced_reboot_resets_the_server() {
    let (mock, cloud) = MockApi::start(&[], &[]).await;
    cloud.reboot("3").await.unwrap();
    assert_eq!(mock.changes(), ["POST /v1/servers/3/actions/reset"]);
}

#[tokio::test]
async fn disk_larger_than_the_types_is_refused() {
    let (mock, cloud) = MockApi::start(&[], &[]).await;
    let error = cloud.create(&wanted(80 << 10)).await.unwrap_err();
    assert_eq!(error.kind, ErrorKind::Permanent);
    assert!(error.message.contains("76293 MiB, and the VM wants 81920"), "{error}");
    assert_eq!(mock.changes(), Vec::<String>::new());
}

/// Servers with another key stay, and so does a protected address.
#[tokio::test]
async fn delete_removes_only_the_keys_servers_and_their_addresses() {
    for refused in [vec![], vec![("PUT /primary_ips/10", "protected", 423)]] {
        let (mock, cloud) = MockApi::start(&refused, &[(1, 7), (2, 8)]).await;
        cloud.delete(&key(7), None).await.unwrap();
        assert_eq!(mock.changes(), ["PUT /v1/primary_ips/10", "DELETE /v1/servers/1"]);
    }
    // The server is already deleted, and its id may have been reused.
    for servers in [&[][..], &[(1, 8)]] {
        let (mock, cloud) = MockApi::start(&[], servers).await;
        cloud.delete(&key(7), Some("1")).await.unwrap();
        assert_eq!(mock.changes(), Vec::<String>::new());
    }
    // An adopted server's addresses keep their owner's setting.
    let (mock, cloud) = MockApi::start(&[], &[(1, 0)]).await;
    cloud.delete(&Key { vm: new_adopted_id("1"), ..key(7) }, Some("1")).await.unwrap();
    assert_eq!(mock.changes(), ["DELETE /v1/servers/1"]);
}

#[tokio::test]
async fn tariff_is_not_free_if_the_price_list_is_refused() {
    let (_mock, cloud) = MockApi::start(&[("GET /pricing", "unauthorized", 401)], &[]).await;
    assert_eq!(cloud.tariff().await.unwrap_err().kind, ErrorKind::Auth);
}

#[tokio::test]
async fn options_become_fields_of_the_request_or_are_refused() {
    let private = json!({ "enable_ipv4": false, "enable_ipv6": false });
    // The request's `networks`, `firewalls` and `public_net`, or a part of the refusal.
    for (options, expected) in [
        (options(Some("near"), Some("5"), true), Ok(json!([[4], [{ "firewall": 5 }], null]))),
        (options(Some("4"), None, false), Ok(json!([[4], null, private]))),
        (options(None, None, false), Err("needs the option network")),
        (options(Some("far"), None, true), Err("no subnet in eu-central")),
        (options(None, Some("web"), true), Err("has no firewall web")),
    ] {
        let (mock, cloud) = MockApi::start_with(&[], &[], &options).await;
        if let Err(part) = expected {
            cloud.account().await.unwrap();
            let error = cloud.check_options().await.unwrap_err();
            assert!(error.message.contains(part), "{error}");
            continue;
        }
        cloud.create(&wanted(0)).await.unwrap();
        let is_free = cloud.tariff().await.unwrap().address_micros_per_hour == 0;
        assert_eq!(is_free, !options.public_address);
        assert_eq!(mock.changes(), ["POST /v1/servers"]);
        let requests = mock.requests.lock().unwrap();
        let (.., body) = requests.iter().find(|(method, ..)| *method == Method::POST).unwrap();
        let body: Value = serde_json::from_slice(body).unwrap();
        assert_eq!(Ok(json!([body["networks"], body["firewalls"], body["public_net"]])), expected);
    }
}
