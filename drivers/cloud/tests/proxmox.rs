//! Tests the Proxmox VE driver against fakepve, a mock of its API: `make long NAME=clouds`, or
//! `drivers/cloud/tools/clouds --proxmox scripts/cargo-all test --test proxmox`.
//!
//! The script sets `CLOUDS_PROXMOX` to fakepve's URL, `CLOUDS_PROXMOX_CERTIFICATE` to its certificate file, and
//! `CLOUDS_PYTHON` to a Python with proxmoxer. The tests use proxmoxer to read back what the driver has created.
#![allow(clippy::unwrap_used, clippy::panic, reason = "a panic fails the test")]
#![allow(clippy::print_stdout, reason = "a skipped test prints the reason")]

#[path = "proxmox/pve.rs"]
mod pve;

use std::{
    collections::BTreeMap,
    process::Command,
    sync::{Arc, atomic::Ordering},
    time::Duration,
};

use cloud::{
    Cloud, Key, Kind, Machine, MachineRequest, State,
    conformance::{self, Params},
};
use domain::{
    Revision,
    id::{ClusterId, Digest, VmId},
    image::{File, FileKind},
};
use drivers::ErrorKind;
use eventually::Wait;
use newtype_uuid::GenericUuid;
use pve::{PveProxy, TOKEN};
use rustls::pki_types::{CertificateDer, pem::PemObject};
use serde_json::Value;
use uuid::Uuid;

const REGION: &str = "fakecluster";
const USER_DATA: &[u8] =
    b"#cloud-config\nuser: ann\nssh_authorized_keys: [ssh-ed25519 AAAA ann@home]\n";

const READ_BACK_SCRIPT: &str = r#"
import json, os, sys, urllib.parse, proxmoxer
url = urllib.parse.urlsplit(os.environ["CLOUDS_PROXMOX"])
pve = proxmoxer.ProxmoxAPI(url.hostname, port=url.port, user="root@pam", password="pw",
                           verify_ssl=os.environ["CLOUDS_PROXMOX_CERTIFICATE"])
print(json.dumps(pve.nodes("pve1").qemu(sys.argv[1]).config.get()))
"#;

/// A script that tags a VM as if a user had cloned it from a NovaCron machine.
const TAG_AS_CLONE_SCRIPT: &str = r#"
import os, sys, urllib.parse, uuid, proxmoxer
url = urllib.parse.urlsplit(os.environ["CLOUDS_PROXMOX"])
pve = proxmoxer.ProxmoxAPI(url.hostname, port=url.port, user="root@pam", password="pw",
                           verify_ssl=os.environ["CLOUDS_PROXMOX_CERTIFICATE"])
tags = f"production;novacron-cluster.{uuid.uuid4()};novacron-fence.7;novacron-vm.{uuid.uuid4()}"
pve.nodes("pve2").qemu(sys.argv[1]).config.put(tags=tags)
print("null")
"#;

fn certificate() -> Vec<u8> {
    std::fs::read(std::env::var("CLOUDS_PROXMOX_CERTIFICATE").unwrap()).unwrap()
}

fn open(url: &str, file: &str) -> Arc<dyn Cloud> {
    let credentials = cloud::read(Kind::Proxmox, file.as_bytes(), "").unwrap();
    cloud::open(Kind::Proxmox, &credentials, url, REGION, &cloud::Options::default()).unwrap()
}

/// Returns fakepve's URL, if it is running.
fn upstream() -> Option<String> {
    let url = std::env::var("CLOUDS_PROXMOX").ok();
    if url.is_none() {
        println!("SKIPPED: the driver for Proxmox VE: run `make long NAME=clouds`");
    }
    url
}

/// Runs a proxmoxer script on a VM, and parses its output.
fn run_client(program: &str, id: &str) -> Value {
    let python = std::env::var("CLOUDS_PYTHON").unwrap_or_else(|_| "python3".to_owned());
    let actual = Command::new(python).args(["-c", program, id]).output().unwrap();
    let error = String::from_utf8_lossy(&actual.stderr);
    assert!(actual.status.success(), "CLOUDS_PYTHON must be a Python with proxmoxer: {error}");
    serde_json::from_slice(&actual.stdout).unwrap()
}

fn wanted(since: u64) -> MachineRequest {
    let cluster = ClusterId::from_untyped_uuid(Uuid::new_v4());
    let vm = VmId::from_untyped_uuid(Uuid::new_v4());
    MachineRequest {
        key: Key { cluster, vm, since: Revision::from_u64(since) },
        name: "web".to_owned(),
        zone: "pve1".to_owned(),
        machine_type: "2x2048".to_owned(),
        image: "debian-12".to_owned(),
        disk_mib: 20 << 10,
        user_data: USER_DATA.to_vec(),
        labels: BTreeMap::new(),
        spot_max_micros: None,
        nested: false,
        startup_script: String::new(),
    }
}

async fn machines_with_key(cloud: &dyn Cloud, key: &Key) -> Vec<Machine> {
    let machines = cloud.machines().await.unwrap().into_iter();
    machines.filter(|machine| machine.key.as_ref() == Some(key)).collect()
}

/// Creates a machine, retrying while the template is being cloned.
async fn create_with_retry(cloud: &dyn Cloud, wanted: &MachineRequest) -> Machine {
    let wait = Wait::start();
    loop {
        match cloud.create(wanted).await {
            Err(error) if error.kind == ErrorKind::Conflict => {}
            created => return created.unwrap(),
        }
        wait.pause("the copy does not end").await;
    }
}

#[tokio::test]
async fn machines_are_rented_once_and_deleted() {
    let Some(upstream) = upstream() else { return };
    let pve = PveProxy::start_proxy(upstream, &certificate()).await;
    run_client(TAG_AS_CLONE_SCRIPT, "101");
    let params = Params {
        zone: "pve2",
        bootable: ("1x1024", "small"),
        unbootable: ("1x1024", "nothing"),
        foreign_name: Some("legacy"),
        timeout: Duration::from_secs(30),
    };
    conformance::run(open(&pve.url, TOKEN), params).await.unwrap();
    // These run after the conformance suite, not beside it, because it counts all machines.
    check_machine_lifecycle(&pve).await;
    check_uploaded_image_boots(&pve).await;
}

async fn check_uploaded_image_boots(pve: &PveProxy) {
    let cloud = open(&pve.url, TOKEN);
    let bytes = b"a disk";
    let disk =
        File { kind: FileKind::Raw, sha256: Digest::sha256(bytes), size_bytes: bytes.len() as u64 };
    let upload = async || {
        let uploaded = cloud.images().unwrap().upload("tiny", &disk, Box::pin(&bytes[..])).await;
        uploaded.unwrap()
    };
    let image = upload().await;
    assert_eq!(upload().await, image);
    // No user data: fakepve does not name its cloud-init drives as Proxmox VE does.
    let wanted = MachineRequest { image, user_data: Vec::new(), ..wanted(9) };
    let created = create_with_retry(&*cloud, &wanted).await;
    let found = machines_with_key(&*cloud, &wanted.key).await;
    assert_eq!(
        found.iter().map(|of| (&of.id, of.state)).collect::<Vec<_>>(),
        [(&created.id, State::Running)]
    );
    cloud.delete(&wanted.key, None).await.unwrap();
}

async fn check_machine_lifecycle(pve: &PveProxy) {
    let cloud = open(&pve.url, TOKEN);
    let account = cloud.account().await.unwrap();
    assert!(account.id.starts_with("fakecluster-"), "{account:?}");
    assert_eq!(account.zones, ["pve1", "pve2"]);

    let wanted = wanted(8);
    pve.lose_next_clone.store(true, Ordering::Relaxed);
    assert_eq!(cloud.create(&wanted).await.unwrap_err().kind, ErrorKind::Ambiguous);
    // The VM is cloned but not tagged yet, so it is not listed with its key.
    assert_eq!(machines_with_key(&*cloud, &wanted.key).await, []);
    let created = create_with_retry(&*cloud, &wanted).await;
    assert_eq!(cloud.create(&wanted).await.unwrap().id, created.id);
    let found = machines_with_key(&*cloud, &wanted.key).await;
    assert_eq!(found.iter().map(|of| &of.id).collect::<Vec<_>>(), [&created.id]);
    assert_eq!((found[0].state, found[0].zone.as_str()), (State::Running, "pve1"));

    let seen = run_client(READ_BACK_SCRIPT, &created.id);
    let assert_option = |name: &str, expected: &str| {
        let seen = seen[name].as_str().map_or_else(|| seen[name].to_string(), str::to_owned);
        assert_eq!(seen, expected, "{name}");
    };
    assert_option("name", &wanted.machine_name());
    assert_option("cores", "2");
    assert_option("memory", "2048");
    assert_option("ciuser", "ann");
    assert_option("sshkeys", "ssh-ed25519%20AAAA%20ann%40home");
    let key = wanted.key.tags().map(|(name, value)| format!("{name}.{value}"));
    assert_option("tags", &key.join(";"));
    assert!(seen["description"].as_str().unwrap().starts_with(&key.join(" ")), "{seen}");

    let id = created.id.as_str();
    cloud.stop(id, true).await.unwrap();
    cloud.resize(id, "4x4096").await.unwrap();
    cloud.start(id).await.unwrap();
    let machine = cloud.machine(id).await.unwrap();
    assert_eq!((machine.state, machine.machine_type.as_str()), (State::Running, "4x4096"));
    cloud.delete(&wanted.key, None).await.unwrap();
    cloud.delete(&wanted.key, Some(id)).await.unwrap();
    assert_eq!(cloud.machine(id).await.unwrap_err().kind, ErrorKind::NotFound);
    let foreign = cloud.machine("100").await.unwrap();
    assert_eq!((foreign.name.as_str(), foreign.key), ("theirs", None));
}

/// The token is sent only to a trusted certificate. fakepve knows no tokens, so `Auth` shows that it was sent.
#[tokio::test]
async fn token_is_sent_only_if_the_certificate_is_trusted() {
    let Some(url) = upstream() else { return };
    let pem = String::from_utf8(certificate()).unwrap();
    let der = CertificateDer::from_pem_slice(pem.as_bytes()).unwrap();
    let colons = |digest: Digest| {
        let digits = digest.to_string().to_uppercase();
        let pairs =
            digits.as_bytes().chunks(2).map(|pair| String::from_utf8(pair.to_vec()).unwrap());
        pairs.collect::<Vec<_>>().join(":")
    };
    for (trusted, kind, message) in [
        (pem.clone(), ErrorKind::Auth, "authentication failure"),
        (colons(Digest::sha256(&der)), ErrorKind::Auth, "authentication failure"),
        (colons(Digest::ZERO), ErrorKind::Transient, "pve-root-ca.pem"),
        (String::new(), ErrorKind::Transient, "pve-root-ca.pem"),
    ] {
        let error = open(&url, &format!("{TOKEN}\n{trusted}")).account().await.unwrap_err();
        assert!(error.kind == kind && error.message.contains(message), "{error}, for {trusted}");
    }
}
