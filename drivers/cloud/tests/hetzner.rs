//! Tests the Hetzner Cloud driver against cloudalone, an emulator of its API: `make long NAME=clouds`, or
//! `drivers/cloud/tools/clouds --hetzner scripts/cargo-all test --test hetzner`.
//!
//! The script sets `CLOUDS_HETZNER` to cloudalone's URL and `CLOUDS_PYTHON` to a Python with hcloud, Hetzner's client.
//! The tests use it to read back what the driver has created.
#![allow(clippy::unwrap_used, clippy::panic, reason = "a panic fails the test")]
#![allow(clippy::print_stdout, reason = "a skipped test prints the reason")]

#[path = "hetzner/project.rs"]
mod project;

use std::{collections::BTreeMap, sync::Arc, time::Duration};

use cloud::{
    Cloud, Key, Kind, Machine, MachineRequest, State,
    conformance::{self, Params},
};
use domain::{
    Revision,
    id::{ClusterId, VmId},
};
use drivers::ErrorKind;
use eventually::Wait;
use newtype_uuid::GenericUuid;
use project::ProjectProxy;
use tokio::process::Command;
use uuid::Uuid;

/// cloudalone's region has one zone.
const REGION: &str = "eu-central";
const ZONE: &str = "abilian";
const IMAGE: &str = "debian-13";

/// An hcloud script that prints a machine.
const READ_BACK_SCRIPT: &str = r#"
import sys, hcloud
url, name = sys.argv[1:]
server = hcloud.Client(token="any", api_endpoint=url).servers.get_by_name(name)
print(server.id, server.status, server.server_type.name, server.image.name)
print(*sorted(key + "=" + value for key, value in server.labels.items()))
"#;

/// Serializes the tests, which share one project.
/// The lock is a file, since each test may have its own process.
fn lock_account() -> std::fs::File {
    let file =
        std::fs::File::create(concat!(env!("CARGO_TARGET_TMPDIR"), "/hetzner.lock")).unwrap();
    file.lock().unwrap();
    file
}

struct Fixture {
    _serial_guard: std::fs::File,
    project: Arc<ProjectProxy>,
    cloud: Arc<dyn Cloud>,
}

/// Opens the project, if cloudalone is running.
async fn start() -> Option<Fixture> {
    let Ok(cloudalone) = std::env::var("CLOUDS_HETZNER") else {
        println!("SKIPPED: the driver for Hetzner Cloud: run `make long NAME=clouds`");
        return None;
    };
    let guard = lock_account();
    let project = ProjectProxy::start_proxy(&cloudalone).await;
    let credentials = cloud::read(Kind::Hetzner, b"any", "").unwrap();
    let cloud =
        cloud::open(Kind::Hetzner, &credentials, &project.url, REGION, &cloud::Options::default())
            .unwrap();
    Some(Fixture { _serial_guard: guard, project, cloud })
}

fn wanted(since: u64) -> MachineRequest {
    let key = Key {
        cluster: ClusterId::from_untyped_uuid(Uuid::new_v4()),
        vm: VmId::from_untyped_uuid(Uuid::new_v4()),
        since: Revision::from_u64(since),
    };
    MachineRequest {
        key,
        name: "web".to_owned(),
        zone: ZONE.to_owned(),
        machine_type: "small".to_owned(),
        image: IMAGE.to_owned(),
        disk_mib: 10 << 10,
        user_data: b"#cloud-config".to_vec(),
        labels: BTreeMap::from([("team".to_owned(), "a".to_owned())]),
        spot_max_micros: None,
        nested: false,
        startup_script: String::new(),
    }
}

impl Fixture {
    async fn wait_for(&self, id: &str, state: State) -> Machine {
        let wait = Wait::start();
        loop {
            let machine = self.cloud.machine(id).await.unwrap();
            if machine.state == state {
                return machine;
            }
            wait.pause(format!("not {state:?}: {machine:?}")).await;
        }
    }

    async fn wait_until_empty(&self) {
        let wait = Wait::start();
        loop {
            if self.cloud.machines().await.unwrap().is_empty() {
                return;
            }
            wait.pause("machines are left").await;
        }
    }

    async fn read_back(&self, name: &str) -> String {
        let python = std::env::var("CLOUDS_PYTHON").unwrap_or_else(|_| "python3".to_owned());
        let actual =
            Command::new(python).args(["-c", READ_BACK_SCRIPT, &self.project.url, name]).output();
        let actual = actual.await.unwrap();
        let error = String::from_utf8_lossy(&actual.stderr);
        assert!(actual.status.success(), "CLOUDS_PYTHON must be a Python with hcloud: {error}");
        String::from_utf8(actual.stdout).unwrap()
    }
}

#[tokio::test]
async fn zone_passes_the_conformance_suite() {
    let Some(test) = start().await else { return };
    let params = Params {
        zone: ZONE,
        bootable: ("small", IMAGE),
        unbootable: ("small", "none"),
        foreign_name: None,
        timeout: Duration::from_secs(30),
    };
    conformance::run(test.cloud.clone(), params).await.unwrap();
    assert_eq!(test.project.addresses(), 0, "addresses are left that cost money");
}

#[tokio::test]
async fn machine_is_rented_once_and_deleted() {
    let Some(test) = start().await else { return };
    let cloud = &test.cloud;
    for _ in 0..2 {
        let account = cloud.account().await.unwrap();
        assert_eq!((account.id.as_str(), account.zones), ("70", vec![ZONE.to_owned()]));
    }
    let offers = cloud.offers().await.unwrap();
    let offer = offers.iter().find(|offer| offer.machine_type == "small").unwrap();
    assert_eq!(
        (offer.vcpus, offer.memory_mib, offer.shared_cpu, offer.arm),
        (1, 2048, true, false)
    );
    assert_eq!(offer.price_micros_per_hour, 11_133);
    assert_eq!(cloud.tariff().await.unwrap().address_micros_per_hour, 1_113);

    // Create more machines than fit on one page.
    let others: Vec<MachineRequest> = (1..8).map(wanted).collect();
    for other in &others {
        cloud.create(other).await.unwrap();
    }
    let wanted = wanted(8);
    let created = cloud.create(&wanted).await.unwrap();
    // A retry, as after a lost response.
    assert_eq!(cloud.create(&wanted).await.unwrap().id, created.id);
    let machines = cloud.machines().await.unwrap();
    let ours = machines.iter().filter(|machine| machine.key == Some(wanted.key));
    assert_eq!((machines.len(), ours.count()), (8, 1), "{machines:?}");

    let id = created.id.as_str();
    let running = test.wait_for(id, State::Running).await;
    assert_eq!((running.addresses.len(), running.zone.as_str()), (2, ZONE));
    let key = wanted.key;
    let actual = format!(
        "{id} running small {IMAGE}\nnovacron-cluster={} novacron-fence=8 novacron-vm={} team=a\n",
        key.cluster, key.vm
    );
    assert_eq!(test.read_back(&wanted.machine_name()).await, actual);

    cloud.reboot(id).await.unwrap();
    cloud.stop(id, false).await.unwrap();
    test.wait_for(id, State::Stopped).await;
    cloud.resize(id, "medium").await.unwrap();
    cloud.start(id).await.unwrap();
    assert_eq!(test.wait_for(id, State::Running).await.machine_type, "medium");

    cloud.delete(&key, Some(id)).await.unwrap();
    for other in &others {
        cloud.delete(&other.key, None).await.unwrap();
    }
    test.wait_until_empty().await;
    assert_eq!(cloud.machine(id).await.unwrap_err().kind, ErrorKind::NotFound);
    assert_eq!(test.project.addresses(), 0, "addresses are left that cost money");
}
