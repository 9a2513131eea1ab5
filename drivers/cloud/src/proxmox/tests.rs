//! Validates every Proxmox VE request against its schema (see `drivers/cloud/tools/proxmox-model`), and tests unusual responses.

mod abandoned;
mod managed;
mod templates;

use std::{
    collections::{BTreeMap, BTreeSet},
    sync::{Arc, Mutex},
};

use axum::{
    Router,
    extract::State as Extract,
    http::{Method, StatusCode, Uri},
};
use domain::{
    Revision,
    id::{ClusterId, Digest, VmId},
    image::{File, FileKind},
};
use drivers::{DriverError, ErrorKind};
use newtype_uuid::GenericUuid;
use percent_encoding::percent_decode_str;
use serde_json::{Value, json};
use tokio::net::TcpListener;
use uuid::Uuid;

use super::{
    REQUIRED_PRIVILEGES,
    guest::{tags, vmid_of},
    open,
};
use crate::{Cloud, Credentials, Key, MachineRequest, State};

const MODEL: &str = include_str!("model.txt");

/// A mock cluster with one template. It records requests.
struct MockApi {
    url: String,
    /// Response overrides, by path. A number is a status without a body.
    overrides: BTreeMap<String, Value>,
    requests: Mutex<Vec<(Method, String, String)>>,
}

impl MockApi {
    async fn start(overrides: &[(&str, Value)]) -> Arc<MockApi> {
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let url = format!("http://{}", listener.local_addr().unwrap());
        let overrides =
            overrides.iter().map(|(path, value)| ((*path).to_owned(), value.clone())).collect();
        let mock = Arc::new(MockApi { url, overrides, requests: Mutex::default() });
        let app = Router::new().fallback(handle).with_state(mock.clone());
        tokio::spawn(async move { axum::serve(listener, app).await });
        mock
    }

    fn open(&self) -> Arc<dyn Cloud> {
        open(&Credentials::default(), &self.url, "prod", &crate::Options::default()).unwrap()
    }

    /// Whether it has received a request whose path ends with `end`.
    fn received(&self, method: &Method, end: &str) -> bool {
        let requests = self.requests.lock().unwrap();
        requests.iter().any(|(of, path, _)| of == method && path.ends_with(end))
    }

    /// As under HA, the VM still runs when the task that stops it has ended, and stops after the next request for its
    /// status.
    fn has_stopped(&self) -> bool {
        let requests = self.requests.lock().unwrap();
        let mut since_stop = requests.iter().skip_while(|(_, path, _)| !path.ends_with("/stop"));
        since_stop.any(|(_, path, _)| path.ends_with("/current"))
    }

    fn default_data(&self, method: &Method, path: &str, form: &str) -> Value {
        let (vmid, key) = (vmid_of(&key(7)), tags(&key(7)));
        let (_, last) = path.rsplit_once('/').unwrap();
        let template = json!({ "type": "qemu", "vmid": 9000, "name": "debian-12", "node": "pve2", "template": 1 });
        let node = |name: &str| json!({ "type": "node", "node": name, "status": "online", "maxcpu": 4, "maxmem": 16u64 << 30 });
        let nodes = [node("pve1"), node("pve2")];
        let machine = json!({
            "type": "qemu", "vmid": vmid, "node": "pve1", "status": "stopped", "tags": key,
        });
        let uploading = ["VM.Config.HWType", "VM.Config.Network", "VM.Migrate"];
        let rights: BTreeMap<&str, u8> =
            REQUIRED_PRIVILEGES.into_iter().chain(uploading).map(|right| (right, 1)).collect();
        let fingerprint = ["AB"; 32].join(":");
        match (method.as_str(), last) {
            ("GET", "permissions") if form.ends_with("local") => {
                json!({ "/storage/local": { "Datastore.AllocateTemplate": 1 } })
            }
            ("GET", "permissions") => json!({ "/vms": rights }),
            ("GET", "resources") if self.received(&Method::POST, "/clone") => {
                json!([template, nodes[0], nodes[1], machine])
            }
            ("GET", "resources") => json!([template, nodes[0], nodes[1]]),
            ("GET", "storage") => json!([
                { "storage": "local", "type": "dir", "content": "iso,import", "active": 1 },
                { "storage": "lvm", "type": "lvmthin", "content": "images", "active": 1 },
            ]),
            ("GET", "content") => json!([]),
            ("GET", "status") if path.contains("/tasks/") => {
                json!({ "status": "stopped", "exitstatus": "OK" })
            }
            ("GET", "status") => json!([
                { "type": "cluster", "name": "prod" },
                { "type": "node", "name": "pve2", "local": 0 },
                { "type": "node", "name": "pve1", "local": 1 },
            ]),
            ("GET", "info") => {
                json!([{ "filename": "pve-root-ca.pem", "fingerprint": fingerprint }])
            }
            ("GET", "qemu") => json!([{ "vmid": vmid, "status": "running", "tags": key }]),
            ("GET", "current") if self.has_stopped() => machine,
            ("GET", "current") => json!({ "vmid": vmid, "status": "running", "tags": key }),
            ("GET", "config") => {
                json!({ "description": key, "scsi0": "a:b,size=3G", "ide2": "a:cloudinit,media=cdrom" })
            }
            ("POST", "clone") if !form.contains("full=1") => Value::Null,
            ("PUT", "config") => Value::Null,
            _ => json!("UPID:pve1:000003E8:00001B58:6B28F895:any:100:root@pam!a:"),
        }
    }
}

async fn handle(
    Extract(mock): Extract<Arc<MockApi>>,
    method: Method,
    uri: Uri,
    body: String,
) -> Result<String, StatusCode> {
    let path = uri.path().strip_prefix("/api2/extjs").unwrap().to_owned();
    let form = if body.is_empty() { uri.query().unwrap_or_default().to_owned() } else { body };
    let default_data = mock.default_data(&method, &path, &form);
    let data = mock.overrides.get(&path).cloned().unwrap_or(default_data);
    let is_refused = path.ends_with("/clone") && data.is_null();
    mock.requests.lock().unwrap().push((method, path, form));
    if let Some(status) = data.as_u64() {
        return Err(StatusCode::from_u16(status.try_into().unwrap()).unwrap());
    }
    if is_refused {
        let message = "Linked clone feature is not supported for drive 'scsi0'\n";
        return Ok(
            json!({ "success": 0, "status": 500, "message": message, "data": null }).to_string()
        );
    }
    Ok(json!({ "success": 1, "data": data }).to_string())
}

fn key(since: u64) -> Key {
    Key {
        cluster: ClusterId::from_untyped_uuid(Uuid::from_u128(1)),
        vm: VmId::from_untyped_uuid(Uuid::from_u128(2)),
        since: Revision::from_u64(since),
    }
}

fn wanted() -> MachineRequest {
    MachineRequest {
        key: key(7),
        name: "web".to_owned(),
        zone: "pve1".to_owned(),
        machine_type: "2x4096".to_owned(),
        image: "debian-12".to_owned(),
        disk_mib: 20 << 10,
        user_data: b"#cloud-config\nuser: ann\nssh_authorized_keys: [a b]\n".to_vec(),
        labels: BTreeMap::new(),
        spot_max_micros: None,
        nested: false,
        startup_script: String::new(),
    }
}

/// Finds a call in the schema: its first line, and a row for each parameter.
fn find_in_schema(method: &Method, path: &str) -> (&'static str, Vec<Vec<&'static str>>) {
    let request = format!("{method} {path}");
    let is_same = |call: &str| {
        let (known, request) = (call.split('/'), request.split('/'));
        known.clone().count() == request.clone().count()
            && known.zip(request).all(|(known, part)| known == part || known.starts_with('{'))
    };
    let mut calls = MODEL.split("\n\n").skip(1).map(str::lines);
    let found = calls.find_map(|mut lines| Some((lines.next().filter(|it| is_same(it))?, lines)));
    let (call, rows) = found.unwrap_or_else(|| panic!("there is no {request}"));
    (call, rows.map(|row| row.split(' ').collect()).collect())
}

/// Parses the fields of a form. A file's value is its name.
fn fields(form: &str) -> BTreeMap<String, String> {
    let text = |of: &str| percent_decode_str(of).decode_utf8().unwrap().into_owned();
    if !form.starts_with("--") {
        let fields = form.split('&').filter_map(|field| field.split_once('='));
        return fields.map(|(name, of)| (name.to_owned(), text(of))).collect();
    }
    let field = |part: &str| {
        let (name, rest) = part.split_once("name=\"")?.1.split_once('"')?;
        let file = rest.strip_prefix("; filename=\"").and_then(|file| file.split_once('"'));
        let value = file.map_or_else(|| rest.trim(), |(file, _)| file);
        Some((name.to_owned(), value.to_owned()))
    };
    form.split("\r\n--").filter_map(field).collect()
}

/// Whether a text has one of the types, or equals one of the literals, in `kind`.
fn has_type(text: &str, kind: &str) -> bool {
    kind.split('|').any(|kind| match kind {
        "string" => true,
        "boolean" => matches!(text, "0" | "1"),
        "integer" => text.parse::<i64>().is_ok(),
        "number" => text.parse::<f64>().is_ok(),
        written => written == format!("{text:?}"),
    })
}

#[tokio::test]
async fn every_request_agrees_with_the_schema() {
    let mock = MockApi::start(&[]).await;
    let cloud = mock.open();
    let account = cloud.account().await.unwrap();
    assert_eq!((account.id.as_str(), account.zones.len()), ("prod-abababababababab", 2));
    let offers = cloud.offers().await.unwrap();
    assert!(offers.iter().all(|it| it.vcpus <= 4 && it.memory_mib <= 16 << 10), "{offers:?}");
    assert_eq!(offers.len(), 11);
    let id = cloud.create(&wanted()).await.unwrap().id;
    cloud.machines().await.unwrap();
    cloud.start(&id).await.unwrap();
    cloud.stop(&id, false).await.unwrap();
    cloud.reboot(&id).await.unwrap();
    cloud.resize(&id, "1x1024").await.unwrap();
    cloud.delete(&key(7), None).await.unwrap();
    assert_eq!(upload(&*cloud).await.unwrap(), "novacron-2cf24dba5fb0a30e");
    let mut called = BTreeSet::new();
    for (method, path, form) in mock.requests.lock().unwrap().iter() {
        let (call, rows) = find_in_schema(method, path);
        let fields = fields(form);
        for (name, value) in &fields {
            let indexed_name =
                format!("{}[n]", name.trim_end_matches(|c: char| c.is_ascii_digit()));
            let row = rows.iter().find(|row| row[0] == *name || row[0] == indexed_name);
            let row = row.unwrap_or_else(|| panic!("{call} has no {name}"));
            assert!(has_type(value, row[1]), "{call}: {name} is {value}, not {}", row[1]);
        }
        for row in rows.iter().filter(|row| row.get(2) == Some(&"required")) {
            assert!(fields.contains_key(row[0]), "{call} lacks {}", row[0]);
        }
        called.insert(call);
    }
    for call in MODEL.split("\n\n").skip(1).filter_map(|call| call.lines().next()) {
        assert!(called.contains(call), "the driver never calls {call}");
    }
}

/// Uploads a small disk as a template.
async fn upload(cloud: &dyn Cloud) -> Result<String, DriverError> {
    let disk = File { kind: FileKind::Raw, sha256: Digest::sha256(b"hello"), size_bytes: 5 };
    cloud.images().unwrap().upload("debian-12", &disk, Box::pin(&b"hello"[..])).await
}

/// The cluster-wide list lags by a few seconds, and has no state for nodes that are off.
#[tokio::test]
async fn machine_state_comes_from_its_node() {
    let node = |status: &str| json!({ "type": "node", "node": "pve1", "status": status });
    let machine = json!({ "type": "qemu", "vmid": vmid_of(&key(7)), "node": "pve1", "status": "stopped", "tags": tags(&key(7)) });
    let foreign =
        json!({ "type": "lxc", "vmid": 100, "node": "pve1", "status": "stopped", "maxcpu": 0.5 });
    let here = |status: &str| json!([{ "vmid": vmid_of(&key(7)), "status": status, "tags": tags(&key(7)) }]);
    for (online, listed, expected) in [
        ("online", here("running"), State::Running),
        ("online", here("stopped"), State::Stopped),
        ("online", json!([]), State::Changing),
        ("offline", json!([]), State::Changing),
    ] {
        let all = json!([node(online), machine, foreign]);
        let mock =
            MockApi::start(&[("/cluster/resources", all), ("/nodes/pve1/qemu", listed)]).await;
        let found = mock.open().machines().await.unwrap();
        let found: Vec<_> = found.iter().map(|it| (it.id.as_str(), it.key, it.state)).collect();
        let foreign = ("100", None, State::Stopped);
        let id = vmid_of(&key(7)).to_string();
        assert_eq!(found, [(&*id, Some(key(7)), expected), foreign], "{online}");
    }
}

#[tokio::test]
async fn token_without_vm_audit_fails_instead_of_listing_nothing() {
    for rights in [json!({}), json!({ "VM.Clone": 1 }), json!({ "VM.Clone": 1, "VM.Audit": "0" })] {
        let mock = MockApi::start(&[("/access/permissions", json!({ "/vms": rights }))]).await;
        let cloud = mock.open();
        for error in [cloud.machines().await.unwrap_err(), cloud.machine("100").await.unwrap_err()]
        {
            assert!(
                error.kind == ErrorKind::Auth && error.message.ends_with("VM.Audit"),
                "{error}"
            );
        }
    }
}

/// A VM is ours only if its tags or notes hold the key, and it never serves as two machines.
#[tokio::test]
async fn ownership_is_checked_before_create_and_delete() {
    let vmid = vmid_of(&key(7));
    let config = format!("/nodes/pve1/qemu/{vmid}/config");
    let template = "/nodes/pve2/qemu/9000/config".to_owned();
    for (path, overrides, expected, is_kept) in [
        (
            &config,
            json!({ "description": "somebody's" }),
            Some((ErrorKind::Capacity, "another VM")),
            true,
        ),
        (&config, json!({ "lock": "clone" }), Some((ErrorKind::Conflict, "still copying")), true),
        (&config, json!({ "tags": tags(&key(7)), "description": tags(&key(7)) }), None, false),
        (
            &template,
            json!({ "tags": tags(&key(1)) }),
            Some((ErrorKind::Permanent, "remove those")),
            true,
        ),
        (
            &template,
            json!({ "scsi0": "a:b" }),
            Some((ErrorKind::Permanent, "no drive for cloud-init")),
            true,
        ),
    ] {
        let mock = MockApi::start(&[(path.as_str(), overrides.clone())]).await;
        let cloud = mock.open();
        match (cloud.create(&wanted()).await, expected) {
            (Ok(_), None) => {}
            (Err(error), Some((kind, message))) => {
                assert!(error.kind == kind && error.message.contains(message), "{error}");
            }
            (made, expected) => panic!("{made:?}, not {expected:?}, for {overrides}"),
        }
        drop(cloud.delete(&key(7), None).await);
        assert_eq!(!mock.received(&Method::DELETE, &vmid.to_string()), is_kept, "{overrides}");
    }
}

#[tokio::test]
async fn a_node_that_is_off_gets_no_machines() {
    let off = json!([{ "type": "node", "node": "pve1", "status": "offline" }]);
    let mock = MockApi::start(&[("/cluster/resources", off)]).await;
    let error = mock.open().create(&wanted()).await.unwrap_err();
    assert!(error.kind == ErrorKind::Capacity && error.message.contains("pve1 is off"), "{error}");
}

#[tokio::test]
async fn the_region_is_the_clusters_name() {
    let alone = json!([{ "type": "node", "name": "pve1", "local": 1 }]);
    let mock = MockApi::start(&[("/cluster/status", alone)]).await;
    let error = mock.open().account().await.unwrap_err();
    assert!(error.message.contains("is called pve1"), "{error}");
}
