//! Validates every Azure request against Azure's specifications: see `drivers/cloud/tools/azure-model`.

use std::{
    collections::{BTreeMap, BTreeSet, VecDeque},
    sync::{Arc, Mutex},
    time::Duration,
};

use axum::{
    Router,
    body::Bytes,
    extract::{DefaultBodyLimit, State as Shared},
    http::{HeaderMap, Method, StatusCode, Uri},
};
use domain::{
    Revision,
    id::{ClusterId, Digest, VmId},
    image::{File, FileKind},
};
use drivers::{DriverError, ErrorKind};
use newtype_uuid::GenericUuid;
use serde_json::{Value, json};
use tokio::net::TcpListener;
use uuid::Uuid;

use super::{credentials, open, vhd};
use crate::{Cloud, Key, MachineRequest, Options, State};

const MODEL: &str = include_str!("model.txt");
const GROUP: &str = "/subscriptions/s/resourcegroups/novacron/providers";
const DEBIAN: &str = "Debian:debian-12:12-gen2:latest";

type Requests = Vec<(Method, Uri, Bytes)>;
/// Status, code and message.
type Refusal = (u16, &'static str, &'static str);

/// A mock API that gives minimal responses and records requests.
#[derive(Default)]
struct MockApi {
    requests: Mutex<Requests>,
    /// The range and data of each write to a disk.
    written: Mutex<Vec<(String, Bytes)>>,
    /// Queued refusals for requests about the machine `web`.
    refusals: Mutex<VecDeque<Refusal>>,
}

fn refused((status, code, message): Refusal) -> (StatusCode, String) {
    let body = json!({ "error": { "code": code, "message": message } });
    (StatusCode::from_u16(status).unwrap(), body.to_string())
}

async fn handle(
    Shared(mock): Shared<Arc<MockApi>>,
    method: Method,
    uri: Uri,
    headers: HeaderMap,
    body: Bytes,
) -> (StatusCode, String) {
    let path = uri.path().to_lowercase();
    if path == "/blob" {
        let range = headers["x-ms-range"].to_str().unwrap().to_owned();
        mock.written.lock().unwrap().push((range, body));
        return (StatusCode::CREATED, String::new());
    }
    if method == Method::POST && !headers.contains_key("content-length") {
        return refused((411, "", "Length Required"));
    }
    if path.contains("/virtualmachines/web")
        && let Some(refusal) = mock.refusals.lock().unwrap().pop_front()
    {
        return refused(refusal);
    }
    let tags = |vm: u128| BTreeMap::from(key(vm).tags());
    let nic = json!({ "id": format!("{GROUP}/microsoft.network/networkinterfaces/a") });
    let resource = |of: &str, vm: u128| {
        let (id, name) =
            (format!("{GROUP}/{of}").to_uppercase(), format!("web{}", key(vm).suffix()));
        let properties = json!({
            "networkProfile": { "networkInterfaces": [&nic] }, "provisioningState": "Failed",
            "instanceView": { "statuses": [{ "code": "PowerState/running" }] },
        });
        json!({ "id": id, "name": name, "location": "westeurope", "tags": tags(vm), "properties": properties })
    };
    let end = path.rsplit('/').next().unwrap_or_default();
    if end == "versions" {
        mock.requests.lock().unwrap().push((method, uri, body));
        return (StatusCode::OK, json!([{ "name": "1.2.3" }]).to_string());
    }
    let value = match end {
        "token" => json!({ "access_token": "t", "expires_in": 3599 }),
        "subscriptions" => json!([{ "subscriptionId": "s", "displayName": "Test" }]),
        "locations" => {
            json!([{ "name": "westeurope", "availabilityZoneMappings": [{ "logicalZone": "1" }] }])
        }
        // In rare cases this list has no power state.
        "virtualmachines" => {
            let mut machine = resource("microsoft.compute/virtualmachines/1", 1);
            machine["properties"]["instanceView"] = json!({});
            json!([machine])
        }
        // One NIC belongs to the machine; the other is a leftover.
        "networkinterfaces" => {
            let nic =
                |name, vm| resource(&format!("microsoft.network/networkinterfaces/{name}"), vm);
            json!([nic("a", 1), nic("b", 2)])
        }
        "publicipaddresses" | "disks" | "skus" | "locks" => json!([]),
        "begingetaccess" => {
            let host = headers["host"].to_str().unwrap();
            json!({ "accessSAS": format!("http://{host}/blob?sig=s") })
        }
        // A machine without tags.
        "foreign" => json!({ "id": path, "name": "foreign", "etag": "\"1\"", "properties": {} }),
        "retrievebootdiagnosticsdata" => json!({}),
        "prices" => json!({ "Items": [], "NextPageLink": null }),
        // Missing, so that the driver creates them.
        _ if end.starts_with("novacron") && method == Method::GET => Value::Null,
        _ => resource("microsoft.compute/virtualmachines/1", 1),
    };
    mock.requests.lock().unwrap().push((method, uri, body));
    match value {
        Value::Null => refused((404, "ResourceNotFound", "None.")),
        Value::Array(value) => (StatusCode::OK, json!({ "value": value }).to_string()),
        one @ (Value::Object(_) | Value::Bool(_) | Value::Number(_) | Value::String(_)) => {
            (StatusCode::OK, one.to_string())
        }
    }
}

async fn start() -> (Arc<MockApi>, Arc<dyn Cloud>) {
    start_with(&Options::default()).await
}

async fn start_with(options: &Options) -> (Arc<MockApi>, Arc<dyn Cloud>) {
    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let url = format!("http://{}", listener.local_addr().unwrap());
    let mock = Arc::new(MockApi::default());
    let app = Router::new().fallback(handle).with_state(mock.clone());
    // A disk part exceeds axum's default body limit.
    let app = app.layer(DefaultBodyLimit::disable());
    tokio::spawn(async move { axum::serve(listener, app).await });
    let file = json!({
        "clientId": "a", "clientSecret": "p", "tenantId": "t", "activeDirectoryEndpointUrl": url,
    });
    let credentials = credentials::read(&file.to_string(), "").unwrap();
    (mock, open(&credentials, &url, "westeurope", options).unwrap())
}

fn key(vm: u128) -> Key {
    Key {
        cluster: ClusterId::from_untyped_uuid(Uuid::from_u128(1)),
        vm: VmId::from_untyped_uuid(Uuid::from_u128(vm)),
        since: Revision::from_u64(7),
    }
}

pub(super) fn wanted(image: &str) -> MachineRequest {
    MachineRequest {
        key: key(1),
        name: "web".to_owned(),
        zone: "westeurope-1".to_owned(),
        machine_type: "Standard_D2as_v5".to_owned(),
        image: image.to_owned(),
        disk_mib: 1 << 20,
        user_data: b"#cloud-config".to_vec(),
        labels: BTreeMap::from([("example.org/tier".to_owned(), "front".to_owned())]),
        spot_max_micros: None,
        nested: false,
        startup_script: String::new(),
    }
}

/// Parses a row of the description: the field's name, its type, and whether it is required.
fn row(line: &str) -> (&str, &str, bool) {
    let (name, kind) = line.split_once(' ').unwrap();
    let required = kind.strip_suffix(" required");
    (name, required.unwrap_or(kind), required.is_some())
}

/// Finds a request's description: its first line, and its fields. A path segment in braces matches anything.
fn find_in_schema(
    method: &Method,
    path: &str,
) -> (&'static str, Vec<(&'static str, &'static str, bool)>) {
    let is_same = |call: &str| {
        let (of, known) = call.split_once(' ').unwrap();
        let (known, requests) = (known.split('/'), path.split('/'));
        of == method.as_str()
            && known.clone().count() == requests.clone().count()
            && known
                .zip(requests)
                .all(|(known, part)| known.starts_with('{') || known.eq_ignore_ascii_case(part))
    };
    let mut calls = MODEL.split("\n\n").skip(1).map(str::lines);
    let found = calls.find_map(|mut lines| Some((lines.next().filter(|it| is_same(it))?, lines)));
    let (call, rows) = found.unwrap_or_else(|| panic!("there is no {method} {path}"));
    (call, rows.map(row).collect())
}

fn check(call: &str, rows: &[(&str, &str, bool)], prefix: &str, value: &Value) {
    let fields: Vec<(&str, &Value)> = match value {
        Value::Object(fields) => fields.iter().map(|(name, of)| (name.as_str(), of)).collect(),
        Value::Array(items) => items.iter().map(|item| ("N", item)).collect(),
        Value::Null | Value::Bool(_) | Value::Number(_) | Value::String(_) => return,
    };
    for (name, value) in &fields {
        let find = |name: &str| rows.iter().find(|row| row.0 == format!("{prefix}{name}"));
        let found = find(name).or_else(|| find("*"));
        let (known, kind, _) = found.unwrap_or_else(|| panic!("{call} has no {prefix}{name}"));
        let fits = match *kind {
            "array" => value.is_array(),
            "boolean" => value.is_boolean(),
            "integer" => value.is_u64(),
            "object" => value.is_object(),
            "string" => value.is_string(),
            "number" => value.is_number(),
            values => {
                values.split('|').any(|one| serde_json::from_str(one).ok().as_ref() == Some(*value))
            }
        };
        assert!(fits, "{call}: {prefix}{name} is {value}, not {kind}");
        check(call, rows, &format!("{known}."), value);
    }
    for (name, ..) in rows.iter().filter(|row| row.2) {
        let field = name.strip_prefix(prefix).filter(|field| !field.contains('.'));
        let is_present = |field: &str| fields.iter().any(|(name, _)| *name == field);
        assert!(value.is_array() || field.is_none_or(is_present), "{call} lacks {name}");
    }
}

#[tokio::test]
async fn every_request_agrees_with_the_vendors_description() {
    let (mock, cloud) = start().await;
    assert_eq!(cloud.account().await.unwrap().zones, ["westeurope-1"]);
    cloud.offers().await.unwrap();
    assert_eq!(cloud.tariff().await.unwrap().address_micros_per_hour, 5_000);
    let machine = cloud.create(&wanted(DEBIAN)).await.unwrap().id;
    for image in ["/subscriptions/s/images/a", "/CommunityGalleries/a", "/SharedGalleries/a"] {
        assert_eq!(cloud.create(&wanted(image)).await.unwrap().id, machine);
    }
    let gallery = format!("{GROUP}/microsoft.compute/galleries/a/images/b/versions/1.2.3");
    for image in [DEBIAN, &gallery, "/CommunityGalleries/a/Images/b", "/SharedGalleries/a/Images/b"]
    {
        cloud.boots_by_uefi(image, "").await.unwrap();
    }
    let spot = MachineRequest { spot_max_micros: Some(100_000), ..wanted(DEBIAN) };
    assert_eq!(cloud.create(&spot).await.unwrap().id, machine);
    cloud.start(&machine).await.unwrap();
    cloud.stop(&machine, true).await.unwrap();
    cloud.reboot(&machine).await.unwrap();
    cloud.resize(&machine, "Standard_E2as_v5").await.unwrap();
    cloud.console_log(&machine).await.unwrap();
    let others = ["compute/disks", "network/networkinterfaces", "network/publicipaddresses"];
    let others = others.map(|kind| format!("{GROUP}/microsoft.{kind}/a"));
    for id in others.iter().chain([&machine]) {
        cloud.machine(id).await.unwrap();
        cloud.delete(&key(1), Some(id)).await.unwrap();
    }
    cloud.machines().await.unwrap();
    let adopting = cloud.adoption().unwrap();
    adopting.inspect(&machine).await.unwrap();
    let foreign = format!("{GROUP}/microsoft.compute/virtualmachines/foreign");
    adopting.tag_machine(&foreign, &key(2)).await.unwrap();
    upload(&*cloud, FileKind::Raw, &[1; 600]).await.unwrap();

    let id = |kind: &str| vec![format!("{GROUP}/microsoft.network/{kind}/a")];
    let (subnets, security_groups) = (id("virtualnetworks/a/subnets"), id("networksecuritygroups"));
    let (own, cloud) =
        start_with(&Options { subnets, security_groups, ..Options::default() }).await;
    cloud.check_options().await.unwrap();
    cloud.create(&wanted(DEBIAN)).await.unwrap();

    let requests = [mock, own].map(|it| it.requests.lock().unwrap().clone()).concat();
    let mut called = Vec::new();
    // Neither the login nor the list of prices is part of the Resource Manager.
    let is_other = |uri: &Uri| uri.path().ends_with("/token") || uri.path() == "/api/retail/prices";
    for (method, uri, body) in requests.iter().filter(|(_, uri, _)| !is_other(uri)) {
        let (call, rows) = find_in_schema(method, uri.path());
        let (query, fields): (Vec<_>, Vec<_>) =
            rows.into_iter().partition(|row| row.0.starts_with('?'));
        let pairs = uri.query().unwrap_or_default().split('&').filter_map(|it| it.split_once('='));
        let requests: BTreeMap<&str, &str> = pairs.collect();
        for (name, kind, required) in &query {
            let value = requests.get(&name[1..]);
            assert!(value.is_some() || !required, "{call} lacks {name}");
            let matches_kind =
                |value: &&str| !kind.starts_with('"') || *kind == format!("\"{value}\"");
            assert!(value.is_none_or(matches_kind), "{call}: {name} is {value:?}, not {kind}");
        }
        for name in requests.keys() {
            assert!(query.iter().any(|row| &row.0[1..] == *name), "{call} has no ?{name}");
        }
        check(call, &fields, "", &serde_json::from_slice(body).unwrap_or(json!({})));
        called.push(call);
    }
    for call in MODEL.split("\n\n").skip(1).filter_map(|call| call.lines().next()) {
        assert!(called.contains(&call), "the driver never calls {call}");
    }
}

async fn upload(cloud: &dyn Cloud, kind: FileKind, bytes: &[u8]) -> Result<String, DriverError> {
    let disk = File { kind, sha256: Digest::sha256(bytes), size_bytes: bytes.len() as u64 };
    let content = Box::pin(std::io::Cursor::new(bytes.to_vec()));
    cloud.images().unwrap().upload("debian", &disk, content).await
}

#[tokio::test]
async fn upload_skips_parts_that_are_all_zeros() {
    let (mock, cloud) = start().await;
    let mut bytes = vec![0; (9 << 20) + 100];
    (bytes[7], bytes[8 << 20]) = (1, 2);
    let image = upload(&*cloud, FileKind::Raw, &bytes).await.unwrap();
    assert!(image.contains("/images/novacron-westeurope-"), "{image}");
    bytes.resize((9 << 20) + 512, 0);
    let written = std::mem::take(&mut *mock.written.lock().unwrap());
    let id = *Digest::sha256(&bytes[..(9 << 20) + 100]).as_bytes().first_chunk().unwrap();
    let expected: [(&str, &[u8]); 3] = [
        ("bytes=0-4194303", &bytes[..4 << 20]),
        ("bytes=8388608-9437695", &bytes[8 << 20..]),
        ("bytes=20971520-20972031", &vhd::footer(20 << 20, id)),
    ];
    assert_eq!(written.len(), expected.len());
    for ((range, found), (place, part)) in written.iter().zip(expected) {
        assert!(range == place && found == part, "{range}, not {place}");
    }
    let refused = upload(&*cloud, FileKind::Qcow2, b"QFI").await.unwrap_err();
    assert!(refused.message.contains("raw format"), "{refused}");
    assert_eq!(
        upload(&*cloud, FileKind::Raw, b"short").await.unwrap_err().kind,
        ErrorKind::Transient
    );
}

#[tokio::test]
async fn leftovers_are_listed_until_they_are_deleted() {
    let (mock, cloud) = start().await;
    let found = cloud.machines().await.unwrap();
    let found: Vec<_> = found.iter().map(|it| (it.id.as_str(), it.key, it.state)).collect();
    let left = format!("{GROUP}/microsoft.network/networkinterfaces/b");
    let machine = format!("{GROUP}/microsoft.compute/virtualmachines/1");
    let expected =
        [(&*machine, Some(key(1)), State::Running), (&*left, Some(key(2)), State::Broken)];
    assert_eq!(found, expected);
    cloud.delete(&key(2), None).await.unwrap();
    let requests = mock.requests.lock().unwrap();
    let deleted = requests.iter().filter(|(method, ..)| *method == Method::DELETE);
    assert_eq!(deleted.map(|(_, uri, _)| uri.path()).collect::<BTreeSet<_>>(), [&*left].into());
}

/// If the refusal suggests that the network is missing, the next request recreates it.
#[tokio::test]
async fn refused_creation_reports_its_reason() {
    let busy = (409, "OperationNotAllowed", "It is busy.");
    let small = "40 GB is smaller than the size of the corresponding disk in the VM image: 64 GB.";
    let none = (404, "ResourceNotFound", "None.");
    for (refusals, kind, networks) in [
        (vec![busy, none], ErrorKind::Transient, 1),
        (vec![(409, "OperationNotAllowed", small)], ErrorKind::Permanent, 2),
        (vec![(404, "ResourceGroupNotFound", "No group.")], ErrorKind::NotFound, 2),
    ] {
        let (mock, cloud) = start().await;
        let reason = refusals[0].2;
        *mock.refusals.lock().unwrap() = refusals.into();
        let error = cloud.create(&wanted(DEBIAN)).await.unwrap_err();
        assert!(error.kind == kind && error.message.contains(reason), "{error:?}");
        cloud.create(&wanted(DEBIAN)).await.unwrap();
        let requests = mock.requests.lock().unwrap();
        let is_network = |uri: &Uri| uri.path().ends_with("/virtualNetworks/novacron-westeurope");
        let made =
            requests.iter().filter(|(method, uri, _)| *method == Method::PUT && is_network(uri));
        assert_eq!(made.count(), networks, "{reason}");
    }
}

#[tokio::test]
async fn lasting_conflict_becomes_permanent() {
    let (mock, cloud) = start().await;
    for (minutes, expected) in
        [(0, ErrorKind::Transient), (3, ErrorKind::Transient), (2, ErrorKind::Permanent)]
    {
        tokio::time::pause();
        tokio::time::advance(Duration::from_secs(60 * minutes)).await;
        tokio::time::resume();
        let odd = (409, "SomethingNew", "Not here.");
        *mock.refusals.lock().unwrap() = [odd, (404, "ResourceNotFound", "None.")].into();
        let error = cloud.create(&wanted(DEBIAN)).await.unwrap_err();
        assert!(error.kind == expected && error.message.contains("Not here"), "{error:?}");
    }
}

#[test]
fn malformed_region_is_refused() {
    let credentials = crate::Credentials::default();
    for region in ["", "West Europe", "eu-central-1"] {
        let error = open(&credentials, "", region, &Options::default()).err().unwrap();
        assert!(
            error.kind == ErrorKind::Permanent && error.message.contains("region: "),
            "{error}"
        );
    }
}
