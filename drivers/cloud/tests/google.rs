//! Tests the Google driver against a mock built from Google's API description: `make long NAME=clouds`, or
//! `drivers/cloud/tools/clouds --google scripts/cargo-all test --test google`.
//!
//! The script sets `CLOUDS_GOOGLE` to the mock's URL and `CLOUDS_PYTHON` to a Python with Google's client. That client
//! validates the mock, and reads back what the driver has created.
#![allow(clippy::unwrap_used, clippy::panic, reason = "a panic fails the test")]
#![allow(clippy::print_stdout, reason = "a skipped test prints the reason")]

use std::{collections::BTreeMap, process::Command, sync::Arc, time::Duration};

use cloud::{
    Cloud, Key, Kind, Machine, MachineRequest, State,
    conformance::{self, Params},
};
use domain::{
    Revision,
    id::{ClusterId, VmId},
};
use drivers::{DriverError, ErrorKind};
use eventually::Wait;
use newtype_uuid::GenericUuid;
use uuid::Uuid;

const REGION: &str = "europe-west3";
const DEBIAN: &str = "projects/debian-cloud/global/images/debian-12-bookworm-v20261201";

fn wanted(since: u64, machine_type: &str) -> MachineRequest {
    let (cluster, vm) = (Uuid::new_v4(), Uuid::new_v4());
    let (cluster, vm) = (ClusterId::from_untyped_uuid(cluster), VmId::from_untyped_uuid(vm));
    MachineRequest {
        key: Key { cluster, vm, since: Revision::from_u64(since) },
        name: "web".to_owned(),
        zone: format!("{REGION}-b"),
        machine_type: machine_type.to_owned(),
        image: DEBIAN.to_owned(),
        disk_mib: 20 << 10,
        user_data: b"#cloud-config".to_vec(),
        labels: BTreeMap::from([("example.org/tier".to_owned(), "Front".to_owned())]),
        spot_max_micros: None,
        nested: false,
        startup_script: String::new(),
    }
}

/// Runs Google's client and returns its output.
fn run_client(arguments: &[&str]) -> String {
    let variable = |name| std::env::var(name).unwrap();
    let program = concat!(env!("CARGO_MANIFEST_DIR"), "/tests/google/client.py");
    let actual = Command::new(variable("CLOUDS_PYTHON"))
        .args([program, &variable("CLOUDS_GOOGLE"), &variable("CLOUDS_GOOGLE_KEY")])
        .args(arguments)
        .output()
        .unwrap();
    assert!(actual.status.success(), "{}", String::from_utf8_lossy(&actual.stderr));
    String::from_utf8(actual.stdout).unwrap()
}

/// Opens a region, if the mock is running.
fn open(region: &str) -> Option<Arc<dyn Cloud>> {
    let Ok(url) = std::env::var("CLOUDS_GOOGLE") else {
        println!("SKIPPED: the driver for Google: run `make long NAME=clouds`");
        return None;
    };
    let key = std::fs::read(std::env::var("CLOUDS_GOOGLE_KEY").unwrap()).unwrap();
    let credentials = cloud::read(Kind::Google, &key, "").unwrap();
    Some(cloud::open(Kind::Google, &credentials, &url, region, &cloud::Options::default()).unwrap())
}

async fn wait_for(cloud: &dyn Cloud, id: &str, state: State) -> Machine {
    let wait = Wait::start();
    loop {
        let machine = cloud.machine(id).await.unwrap();
        if machine.state == state {
            return machine;
        }
        wait.pause(format!("not {state:?}: {machine:?}")).await;
    }
}

/// Deletes everything under a key, repeating until no machine of it is listed.
async fn delete_all(cloud: &dyn Cloud, key: &Key) {
    let wait = Wait::start();
    loop {
        cloud.delete(key, None).await.unwrap();
        let machines = cloud.machines().await.unwrap();
        if !machines.iter().any(|machine| machine.key.as_ref() == Some(key)) {
            return;
        }
        wait.pause(format!("there still are machines of {key:?}")).await;
    }
}

#[track_caller]
fn assert_refused<T: std::fmt::Debug>(
    response: Result<T, DriverError>,
    kind: ErrorKind,
    message: &str,
) {
    let error = response.unwrap_err();
    let is_expected = error.kind == kind && error.message.contains(message);
    assert!(is_expected, "{error}, not {kind:?}: {message}");
}

/// Otherwise the driver's tests against the mock would prove nothing.
#[test]
fn googles_own_client_accepts_the_mock() {
    if open("us-central1").is_some() {
        run_client(&["use", "us-central1-a"]);
    }
}

#[tokio::test]
async fn zone_passes_the_conformance_suite() {
    // Use a separate region, since the other tests rent machines concurrently.
    let Some(cloud) = open("europe-west4") else { return };
    run_client(&["copy", "europe-west4-a", "legacy"]);
    let params = Params {
        zone: "europe-west4-a",
        bootable: ("e2-small", DEBIAN),
        // The zone has no capacity for this type, which Google reports in the operation.
        unbootable: ("n2d-standard-48", DEBIAN),
        foreign_name: Some("legacy"),
        timeout: Duration::from_secs(60),
    };
    conformance::run(cloud.clone(), params).await.unwrap();
    conformance::run_spot(cloud, params).await.unwrap();
}

#[tokio::test]
async fn machine_is_rented_once_and_deleted() {
    let Some(cloud) = open(REGION) else { return };
    let cloud = &*cloud;
    let account = cloud.account().await.unwrap();
    assert_eq!(account.id, "shop-1");
    assert_eq!(account.zones, ["a", "b", "c"].map(|zone| format!("{REGION}-{zone}")));
    let offers = cloud.offers().await.unwrap();
    let offer = offers.iter().find(|offer| offer.machine_type == "e2-small").unwrap();
    assert_eq!(
        (offer.vcpus, offer.memory_mib, offer.shared_cpu, offer.arm),
        (2, 2048, true, false)
    );
    assert_eq!((offer.price_micros_per_hour, offer.spot_price_micros_per_hour), (21_584, 6_000));
    assert!(offers.len() > 3, "not all pages of {offers:?}");

    // Create more machines than fit on one page. Their disks have the image's size.
    let plain = |since| MachineRequest { disk_mib: 0, ..wanted(since, "e2-small") };
    let others: Vec<MachineRequest> = (1..5).map(plain).collect();
    for other in &others {
        cloud.create(other).await.unwrap();
    }
    let wanted = wanted(8, "e2-small");
    let created = cloud.create(&wanted).await.unwrap();
    assert_eq!(cloud.create(&wanted).await.unwrap().id, created.id);
    let found = cloud.machines().await.unwrap();
    assert_eq!(found.iter().filter(|of| of.key == Some(wanted.key)).count(), 1);
    assert!(others.iter().all(|other| found.iter().any(|of| of.key == Some(other.key))));
    assert_eq!(
        (created.state, created.zone.as_str(), created.addresses.len()),
        (State::Running, "europe-west3-b", 2)
    );

    let Key { cluster, vm, .. } = wanted.key;
    let labels = format!(
        "example_org_tier=front novacron-cluster={cluster} novacron-fence=8 novacron-vm={vm}"
    );
    let actual = format!(
        "RUNNING e2-small user-data=#cloud-config\n20 pd-balanced True\n{labels}\n{labels}\n"
    );
    assert_eq!(run_client(&["read", &created.zone, &created.name]), actual);

    let id = created.id.as_str();
    cloud.reboot(id).await.unwrap();
    assert!(!cloud.console_log(id).await.unwrap().is_empty());
    assert_refused(
        cloud.resize(id, "e2-standard-2").await,
        ErrorKind::Permanent,
        "must be stopped",
    );
    cloud.stop(id, false).await.unwrap();
    cloud.stop(id, true).await.unwrap();
    wait_for(cloud, id, State::Stopped).await;
    cloud.resize(id, "e2-standard-2").await.unwrap();
    cloud.start(id).await.unwrap();
    assert_eq!(wait_for(cloud, id, State::Running).await.machine_type, "e2-standard-2");

    delete_all(cloud, &wanted.key).await;
    cloud.delete(&wanted.key, Some(id)).await.unwrap();
    assert_refused(cloud.machine(id).await, ErrorKind::NotFound, "was not found");
    assert_refused(cloud.create(&wanted).await, ErrorKind::Capacity, "has ended");
    for other in &others {
        delete_all(cloud, &other.key).await;
    }
}

#[tokio::test]
async fn preempted_spot_machine_is_distinguished_from_a_stopped_one() {
    let Some(cloud) = open("us-central1") else { return };
    for is_preempted in [true, false] {
        let zone = "us-central1-c".to_owned();
        let spot = MachineRequest { zone, spot_max_micros: Some(50_000), ..wanted(1, "e2-small") };
        let created = cloud.create(&spot).await.unwrap();
        assert!(!created.preempted, "{created:?}");
        match is_preempted {
            true => drop(run_client(&["preempt", &created.zone, &created.name])),
            false => cloud.stop(&created.id, false).await.unwrap(),
        }
        let machine = wait_for(&*cloud, &created.id, State::Stopped).await;
        assert_eq!(machine.preempted, is_preempted);
        assert!(cloud.machines().await.unwrap().contains(&machine));
        delete_all(&*cloud, &spot.key).await;
    }
}

#[tokio::test]
async fn refusals_have_a_reason_and_leave_no_resources() {
    let Some(cloud) = open("us-central1") else { return };
    let request_for =
        |machine: &str, zone: &str| MachineRequest { zone: zone.to_owned(), ..wanted(1, machine) };
    let missing_image =
        MachineRequest { image: "none".to_owned(), ..request_for("e2-small", "us-central1-a") };
    assert_refused(cloud.create(&missing_image).await, ErrorKind::Permanent, "map the image");
    let elsewhere = request_for("t2a-standard-1", "us-central1-b");
    assert_refused(cloud.create(&elsewhere).await, ErrorKind::Capacity, "does not exist in zone");
    let large = request_for("n2d-standard-224", "us-central1-b");
    assert_refused(cloud.create(&large).await, ErrorKind::Quota, "Quota 'CPUS' exceeded");

    // Google leaves the disk, which the driver deletes. The retry must fail afresh, although Google would replay the
    // first response.
    let sold_out = request_for("n2d-standard-48", "us-central1-b");
    for _ in 0..2 {
        assert_refused(cloud.create(&sold_out).await, ErrorKind::Capacity, "enough resources");
    }
    let MachineRequest { zone, .. } = &sold_out;
    run_client(&["gone", zone, &sold_out.machine_name()]);

    assert_refused(open("mars-1").unwrap().account().await, ErrorKind::Permanent, "region: ");
}
