//! Tests the Azure driver against a mock: `make long NAME=clouds`, or
//! `drivers/cloud/tools/clouds --azure scripts/cargo-all test --test azure`.
//!
//! The script sets `CLOUDS_AZURE` to the mock's URL and `CLOUDS_PYTHON` to a Python with Microsoft's clients. These
//! first validate the mock, then read back what the driver has created.
#![allow(clippy::unwrap_used, reason = "a panic fails the test")]
#![allow(clippy::print_stdout, reason = "a skipped test prints the reason")]

use std::{collections::BTreeMap, io::Cursor, process::Command, sync::Arc, time::Duration};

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
use eventually::eventually;
use newtype_uuid::GenericUuid;
use uuid::Uuid;

const IMAGE: &str = "Debian:debian-12:12-gen2:latest";
const MACHINE_TYPE: &str = "Standard_D2as_v5";

/// Runs Microsoft's clients: to validate the mock, or to print the machine or resource group `id`.
fn run_clients(url: &str, id: Option<&str>) -> String {
    let python = std::env::var("CLOUDS_PYTHON").unwrap_or_else(|_| "python3".to_owned());
    let script = concat!(env!("CARGO_MANIFEST_DIR"), "/tests/azure/client.py");
    let actual = Command::new(python).args([script, url]).args(id).output().unwrap();
    let error = String::from_utf8_lossy(&actual.stderr);
    assert!(actual.status.success(), "Microsoft's clients say: {error}");
    String::from_utf8(actual.stdout).unwrap()
}

fn open(url: &str, region: &str, password: &str) -> Arc<dyn Cloud> {
    let file = format!(
        r#"{{"appId": "a", "displayName": "novacron", "password": "{password}", "tenant": "t", "activeDirectoryEndpointUrl": "{url}"}}"#
    );
    let credentials = cloud::read(Kind::Azure, file.as_bytes(), "").unwrap();
    cloud::open(Kind::Azure, &credentials, url, region, &cloud::Options::default()).unwrap()
}

/// Waits until a machine is in a state, or with `None` until it is deleted.
async fn wait_for(cloud: &dyn Cloud, id: &str, state: Option<State>) -> Option<Machine> {
    eventually(async || {
        let found = match cloud.machine(id).await {
            Err(error) if error.kind == ErrorKind::NotFound => None,
            found => Some(found.unwrap()),
        };
        if found.as_ref().map(|it| it.state) == state {
            return Ok(found);
        }
        Err(format!("{found:?} is not {state:?}"))
    })
    .await
}

async fn machines_with_key(cloud: &dyn Cloud, key: &Key) -> Vec<Machine> {
    let machines = cloud.machines().await.unwrap().into_iter();
    machines.filter(|of| of.key.as_ref() == Some(key)).collect()
}

fn wanted(machine: &str) -> MachineRequest {
    let cluster = ClusterId::from_untyped_uuid(Uuid::new_v4());
    let vm = VmId::from_untyped_uuid(Uuid::new_v4());
    MachineRequest {
        key: Key { cluster, vm, since: Revision::from_u64(8) },
        name: "web".to_owned(),
        zone: "northeurope-2".to_owned(),
        machine_type: machine.to_owned(),
        image: IMAGE.to_owned(),
        disk_mib: 40 << 10,
        user_data: b"#cloud-config".to_vec(),
        labels: BTreeMap::from([("example.org/team".to_owned(), "a & b".to_owned())]),
        spot_max_micros: None,
        nested: false,
        startup_script: String::new(),
    }
}

/// The cases run in sequence, since Microsoft's clients count all resources.
#[tokio::test]
async fn the_driver_and_microsofts_clients_agree() {
    let Ok(url) = std::env::var("CLOUDS_AZURE") else {
        println!("SKIPPED: the driver for Azure: run `make long NAME=clouds`");
        return;
    };
    run_clients(&url, None);
    let refused = open(&url, "northeurope", "wrong").account().await.unwrap_err();
    assert!(refused.kind == ErrorKind::Auth && refused.message.contains("AADSTS"), "{refused}");
    check_machine_lifecycle(&url).await;
    check_uploaded_image_boots(&url).await;

    let params = Params {
        zone: "westeurope-1",
        bootable: (MACHINE_TYPE, IMAGE),
        // The mock has no capacity for this type, and leaves resources behind.
        unbootable: ("Standard_D96as_v5", IMAGE),
        foreign_name: Some("legacy"),
        timeout: Duration::from_secs(30),
    };
    conformance::run(open(&url, "westeurope", "secret"), params).await.unwrap();
    // The driver keeps those resources of the adopted machine that Azure does not delete with it.
    assert_eq!(run_clients(&url, Some("shop")), "legacy-card legacy-data legacy-ip\n");
    conformance::run_spot(open(&url, "westeurope", "secret"), params).await.unwrap();
}

async fn check_uploaded_image_boots(url: &str) {
    let cloud = open(url, "northeurope", "secret");
    let bytes = vec![7; 5 << 20];
    let disk = File { kind: FileKind::Raw, sha256: Digest::sha256(&bytes), size_bytes: 5 << 20 };
    let upload = async |bytes: &[u8]| {
        let content = Box::pin(Cursor::new(bytes.to_vec()));
        cloud.images().unwrap().upload("tiny", &disk, content).await.unwrap()
    };
    let image = upload(&bytes).await;
    // The image exists, so the content is not read.
    assert_eq!(upload(b"").await, image);
    assert_eq!(run_clients(url, Some("novacron")), "\n", "the disk of the upload is left");
    let wanted = MachineRequest { image, ..wanted(MACHINE_TYPE) };
    let id = cloud.create(&wanted).await.unwrap().id;
    wait_for(&*cloud, &id, Some(State::Running)).await;
    cloud.delete(&wanted.key, Some(&id)).await.unwrap();
    wait_for(&*cloud, &id, None).await;
}

async fn check_machine_lifecycle(url: &str) {
    let cloud = open(url, "northeurope", "secret");
    let account = cloud.account().await.unwrap();
    assert_eq!(account.zones, ["1", "2", "3"].map(|zone| format!("northeurope-{zone}")));
    let offers = cloud.offers().await.unwrap();
    let offer = offers.iter().find(|offer| offer.machine_type == MACHINE_TYPE).unwrap();
    assert_eq!(
        (offer.vcpus, offer.memory_mib, offer.shared_cpu, offer.arm),
        (2, 8192, false, false)
    );
    assert_eq!(offer.spot_price_micros_per_hour, 21_630);

    let wanted = wanted(MACHINE_TYPE);
    // The first request also creates the network, which may take longer than the driver lets a create request wait.
    let created = match cloud.create(&wanted).await {
        Err(error) if error.kind == ErrorKind::Transient => cloud.create(&wanted).await,
        created => created,
    };
    let id = created.unwrap().id;
    assert_eq!(cloud.create(&wanted).await.unwrap().id, id);
    wait_for(&*cloud, &id, Some(State::Running)).await;
    let found = machines_with_key(&*cloud, &wanted.key).await;
    assert_eq!(found.iter().map(|it| &it.id).collect::<Vec<_>>(), [&id]);
    assert_eq!((found[0].state, found[0].zone.as_str()), (State::Running, "northeurope-2"));
    assert!(found[0].addresses[0].to_string().starts_with("203.0.113."), "{found:?}");

    let key = wanted.key;
    let tags = format!(
        "example.org:team=a & b novacron-cluster={} novacron-fence=8 novacron-vm={} novacron-zone=northeurope-2\n",
        key.cluster, key.vm
    );
    let machine = format!("{MACHINE_TYPE} northeurope 2 40 Standard\nI2Nsb3VkLWNvbmZpZw== True\n");
    assert_eq!(run_clients(url, Some(&id)), machine + &tags.repeat(4));

    cloud.reboot(&id).await.unwrap();
    assert_eq!(cloud.console_log(&id).await.unwrap(), b"Linux version 6.1\n");
    cloud.stop(&id, false).await.unwrap();
    wait_for(&*cloud, &id, Some(State::Stopped)).await;
    // There is no capacity for this type. The machine can still be started with another one.
    cloud.resize(&id, "Standard_D96as_v5").await.unwrap();
    assert_eq!(cloud.start(&id).await.unwrap_err().kind, ErrorKind::Capacity);
    assert_eq!(cloud.machine(&id).await.unwrap().state, State::Stopped);
    cloud.resize(&id, "Standard_E2as_v5").await.unwrap();
    cloud.start(&id).await.unwrap();
    let machine = wait_for(&*cloud, &id, Some(State::Running)).await.unwrap();
    assert_eq!(machine.machine_type, "Standard_E2as_v5");
    // Delete by key alone, as after a lost create response.
    cloud.delete(&key, None).await.unwrap();
    wait_for(&*cloud, &id, None).await;
    assert_eq!(machines_with_key(&*cloud, &key).await, []);
}
