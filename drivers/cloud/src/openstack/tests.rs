//! Validates every OpenStack request against OpenStack's schemas: see `drivers/cloud/tools/openstack-model`.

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
    id::{ClusterId, Digest, VmId},
    image::{File, FileKind},
};
use drivers::ErrorKind;
use newtype_uuid::GenericUuid;
use serde_json::{Value, json};
use tokio::net::TcpListener;
use uuid::Uuid;

use super::{login, open};
use crate::{
    Cloud, Credentials, ImageFilter, Key, MachineRequest, Options, Secret,
    api_model::{self, ApiModel},
};

const MODEL: &str = include_str!("model.txt");

/// A mock API that gives minimal responses and records requests.
struct MockApi {
    url: String,
    /// The images that glance lists.
    images: Value,
    requests: Mutex<Vec<(Method, Uri, Bytes)>>,
}

impl MockApi {
    async fn start(images: Value) -> Arc<MockApi> {
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let url = format!("http://{}", listener.local_addr().unwrap());
        let mock = Arc::new(MockApi { url, images, requests: Mutex::default() });
        let app = Router::new().fallback(reply).with_state(mock.clone());
        tokio::spawn(async move { axum::serve(listener, app).await });
        mock
    }

    fn open(&self, fields: &str) -> Arc<dyn Cloud> {
        open(&credentials(fields), &self.url, "north", &Options::default()).unwrap()
    }

    fn token(&self) -> Value {
        let endpoints = json!([{ "interface": "public", "region_id": "north", "url": self.url }]);
        let services = ["compute", "network", "image"];
        let services = services.map(|kind| json!({ "type": kind, "endpoints": endpoints }));
        let (begin, end) = ("2026-12-21T05:45:35Z", "2026-12-21T06:45:35Z");
        let project = json!({ "id": "7" });
        json!({ "token": { "issued_at": begin, "expires_at": end, "project": project, "catalog": services } })
    }
}

async fn reply(
    State(mock): State<Arc<MockApi>>,
    method: Method,
    uri: Uri,
    body: Bytes,
) -> (StatusCode, String) {
    let metadata: BTreeMap<_, _> = key().tags().into();
    let (name, label) = (format!("web{}", key().suffix()), format!("novacron-{}", key()));
    let server = json!({ "id": "1", "name": name, "status": "ACTIVE", "metadata": metadata });
    let was_posted = |path: &str| {
        let requests = mock.requests.lock().unwrap();
        usize::from(requests.iter().any(|(method, uri, _)| method == "POST" && uri.path() == path))
    };
    let (port, address) =
        (json!({ "id": "1", "name": label }), json!({ "id": "1", "description": label }));
    let newer = json!({ "id": "2", "status": "BUILD" });
    let flavor = |name: &str, disk: u8| json!({ "id": name, "name": name, "vcpus": 1, "ram": 512, "disk": disk });
    let (status, reply) = match (method.as_str(), uri.path()) {
        ("POST", "/v3/auth/tokens") => (StatusCode::CREATED, mock.token()),
        ("GET", "/v2.1/os-availability-zone") => {
            (StatusCode::OK, json!({ "availabilityZoneInfo": [] }))
        }
        ("GET", "/v2.1/flavors/detail") => {
            (StatusCode::OK, json!({ "flavors": [flavor("small", 20), flavor("diskless", 0)] }))
        }
        ("GET", "/v2.1/servers/detail") => {
            (StatusCode::OK, json!({ "servers": [newer, newer, server] }))
        }
        ("GET" | "POST", "/v2.1/servers/1" | "/v2.1/servers") => {
            (StatusCode::OK, json!({ "server": server }))
        }
        ("GET", "/v2.1/servers/2") => (StatusCode::OK, json!({ "server": newer })),
        ("POST", "/v2.1/servers/2/metadata") => (StatusCode::OK, json!({ "metadata": metadata })),
        // Simulates a pending resize, so that the driver confirms it.
        ("POST", "/v2.1/servers/1/action") if body.starts_with(b"{\"resize\"") => {
            (StatusCode::CONFLICT, json!({}))
        }
        ("POST", "/v2.1/servers/1/action") => (StatusCode::OK, json!({ "output": "" })),
        // The driver reads the three lists alike.
        ("GET", "/v2.0/networks" | "/v2.0/subnets" | "/v2.0/security-groups") => {
            let front = json!({ "id": "1", "name": "front", "network_id": "1" });
            (StatusCode::OK, json!({ "networks": [front] }))
        }
        (_, path @ "/v2.0/ports") => {
            (StatusCode::OK, json!({ "port": port, "ports": vec![&port; was_posted(path)] }))
        }
        (_, path @ "/v2.0/floatingips") => {
            (StatusCode::OK, json!({ "floatingips": vec![&address; was_posted(path)] }))
        }
        ("GET", "/v2/images") => (StatusCode::OK, json!({ "images": mock.images })),
        ("GET", "/v2/images/1") => {
            (StatusCode::OK, mock.images.get(0).cloned().unwrap_or(json!({})))
        }
        ("POST", "/v2/images") => (StatusCode::CREATED, json!({ "id": "new", "status": "queued" })),
        ("DELETE" | "PUT", _) => (StatusCode::OK, json!({})),
        _ => (StatusCode::NOT_FOUND, json!({})),
    };
    mock.requests.lock().unwrap().push((method, uri, body));
    (status, reply.to_string())
}

fn credentials(fields: &str) -> Credentials {
    let pairs = fields.split(' ').filter_map(|field| field.split_once('='));
    let fields = pairs.map(|(name, value)| (name.to_owned(), Secret::new(value))).collect();
    Credentials { fields, ..Credentials::default() }
}

fn disk() -> File {
    File { kind: FileKind::Qcow2, sha256: Digest::ZERO, size_bytes: 4 }
}

fn key() -> Key {
    Key {
        cluster: ClusterId::from_untyped_uuid(Uuid::from_u128(1)),
        vm: VmId::from_untyped_uuid(Uuid::from_u128(2)),
        since: Revision::from_u64(7),
    }
}

fn wanted(machine: &str, disk_mib: u32) -> MachineRequest {
    MachineRequest {
        key: key(),
        name: "web".to_owned(),
        zone: "nova".to_owned(),
        machine_type: machine.to_owned(),
        image: "1".to_owned(),
        disk_mib,
        user_data: b"#cloud-config".to_vec(),
        labels: BTreeMap::from([("example.org/tier".to_owned(), "front".to_owned())]),
        spot_max_micros: None,
        nested: false,
        startup_script: String::new(),
    }
}

/// The lookups of the first attempt may take longer than a create request waits.
async fn create(cloud: &dyn Cloud, wanted: &MachineRequest) {
    if cloud.create(wanted).await.is_err() {
        cloud.create(wanted).await.unwrap();
    }
}

/// Makes every request that the driver can make.
async fn make_all_requests(cloud: &dyn Cloud, wanted: MachineRequest) {
    cloud.account().await.unwrap();
    cloud.check_options().await.unwrap();
    cloud.offers().await.unwrap();
    cloud.machines().await.unwrap();
    cloud.machine("1").await.unwrap();
    let filter = ImageFilter::parse("newest:name=debian").unwrap().unwrap();
    assert_eq!(cloud.newest_image(&filter).await, Err(filter.no_match()));
    create(cloud, &wanted).await;
    let adopting = cloud.adoption().unwrap();
    assert!(adopting.inspect("2").await.unwrap().obstacles.is_empty());
    adopting.tag_machine("2", &wanted.key).await.unwrap();
    cloud.start("1").await.unwrap();
    cloud.stop("1", false).await.unwrap();
    cloud.reboot("1").await.unwrap();
    cloud.resize("1", "small").await.unwrap();
    cloud.console_log("1").await.unwrap();
    cloud.delete(&wanted.key, None).await.unwrap();
    let content = Box::pin(b"disk".as_slice());
    cloud.images().unwrap().upload("debian", &disk(), content).await.unwrap();
}

const APPLICATION: &str =
    "application_credential_name=ci application_credential_secret=pw username=ann";

#[tokio::test]
async fn every_request_agrees_with_the_vendors_description() {
    let mock = MockApi::start(json!([])).await;
    let with_password = "user_id=1 password=pw project_name=shop network=front";
    // A disk larger than the flavor's, the flavor's own disk, and a diskless flavor.
    make_all_requests(&*mock.open(with_password), wanted("small", 1 << 20)).await;
    make_all_requests(&*mock.open(APPLICATION), wanted("small", 0)).await;
    make_all_requests(&*mock.open(APPLICATION), wanted("diskless", 0)).await;
    let front = || vec!["front".to_owned()];
    let with_groups = Options { security_groups: front(), ..Options::default() };
    let with_port =
        Options { subnets: front(), floating_network: front().pop(), ..with_groups.clone() };
    for options in [with_groups, with_port] {
        let cloud = open(&credentials(APPLICATION), &mock.url, "north", &options).unwrap();
        create(&*cloud, &wanted("small", 0)).await;
        cloud.delete(&key(), Some("1")).await.unwrap();
    }
    let mut called = Vec::new();
    for (method, uri, body) in mock.requests.lock().unwrap().iter() {
        let (_version, path) = uri.path()[1..].split_once('/').unwrap();
        let described = ApiModel::find(MODEL, method.as_str(), &format!("/{path}"));
        described.check_query(uri.query().unwrap_or_default());
        if *method != Method::PUT {
            let nothing = json!({});
            described.check("", &serde_json::from_slice(body).unwrap_or(nothing));
        }
        called.push(described.call);
    }
    let unscoped = login::request(&credentials("username=ann password=pw"), false);
    ApiModel::find(MODEL, "POST", "/auth/tokens").check("", &unscoped);
    api_model::assert_all_called(MODEL, &called);
}

#[tokio::test]
async fn machine_boots_from_a_volume_if_the_flavors_disk_is_too_small() {
    let image = |min_disk: u32, virtual_size: Option<u64>| json!({ "min_disk": min_disk, "size": 5, "virtual_size": virtual_size });
    for (machine, disk_gib, image, expected) in [
        ("small", 0, image(0, None), None),
        ("small", 20, image(0, None), None),
        ("small", 21, image(0, None), Some(21)),
        ("diskless", 5, image(0, None), Some(5)),
        ("diskless", 0, image(0, None), Some(20)),
        ("diskless", 0, image(30, Some(25 << 30)), Some(30)),
        ("diskless", 0, image(0, Some((40 << 30) + 1)), Some(41)),
    ] {
        let mock = MockApi::start(json!([image])).await;
        mock.open(APPLICATION).create(&wanted(machine, disk_gib << 10)).await.unwrap();
        let requests = mock.requests.lock().unwrap();
        let made = requests.iter().find(|(_, uri, _)| uri.path() == "/v2.1/servers");
        let request: Value = serde_json::from_slice(&made.unwrap().2).unwrap();
        let volume = &request["server"]["block_device_mapping_v2"][0];
        assert_eq!(volume["volume_size"].as_u64(), expected, "{machine} {disk_gib} {image}");
    }
}

/// If two servers share a key, the VM uses the older. nova lists the newest first, and may list a server twice.
#[tokio::test]
async fn servers_are_listed_oldest_first_without_duplicates() {
    let mock = MockApi::start(json!([])).await;
    let machines = mock.open(APPLICATION).machines().await.unwrap();
    let found: Vec<_> = machines.iter().map(|of| (of.id.as_str(), of.key)).collect();
    assert_eq!(found, [("1", Some(key())), ("2", None)]);
}

/// Foreign servers stay.
#[tokio::test]
async fn delete_removes_only_the_keys_servers() {
    let mock = MockApi::start(json!([])).await;
    mock.open(APPLICATION).delete(&key(), None).await.unwrap();
    let requests = mock.requests.lock().unwrap();
    let ended = requests.iter().filter(|(method, ..)| *method == Method::DELETE);
    assert_eq!(ended.map(|(_, uri, _)| uri.path()).collect::<Vec<_>>(), ["/v2.1/servers/1"]);
}

#[tokio::test]
async fn a_disk_is_uploaded_once() {
    let image = |id: &str, status: &str| json!({ "id": id, "status": status });
    for (existing, expected, is_sent) in [
        (json!([]), Ok("new"), true),
        (json!([image("1", "queued"), image("2", "queued")]), Ok("1"), true),
        (json!([image("1", "queued"), image("2", "active")]), Ok("2"), false),
        (json!([image("1", "saving")]), Err(ErrorKind::Conflict), false),
        (json!([image("1", "deactivated")]), Err(ErrorKind::Permanent), false),
    ] {
        let mock = MockApi::start(existing.clone()).await;
        let cloud = mock.open(APPLICATION);
        let content = Box::pin(b"disk".as_slice());
        let made = cloud.images().unwrap().upload("debian", &disk(), content).await;
        assert_eq!(made.as_deref().map_err(|error| error.kind), expected, "{existing}");
        let requests = mock.requests.lock().unwrap();
        let sent = requests.iter().find(|(method, ..)| *method == Method::PUT);
        assert_eq!(sent.map(|(.., body)| &body[..]), is_sent.then_some(&b"disk"[..]), "{existing}");
    }
}
