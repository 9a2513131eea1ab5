//! Tests the driver against released OpenStack services: `make long NAME=clouds`, or
//! `drivers/cloud/tools/clouds scripts/cargo-all test --test openstack`.
//!
//! The script sets `CLOUDS` to their directory. OpenStack's own client reads back what the driver has created.
#![allow(clippy::unwrap_used, clippy::panic, reason = "a panic fails the test")]
#![allow(clippy::print_stdout, reason = "a skipped test prints the reason")]

use std::{
    collections::BTreeMap,
    io::Cursor,
    path::{Path, PathBuf},
    process::Command,
    sync::Arc,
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
use drivers::{DriverError, ErrorKind};
use eventually::Wait;
use newtype_uuid::GenericUuid;
use serde_json::{Value, json};
use uuid::Uuid;

struct Fixture {
    _serial_guard: std::fs::File,
    directory: PathBuf,
    cloud: Arc<dyn Cloud>,
    image: String,
}

impl Fixture {
    /// Evaluates a Python expression with OpenStack's client.
    fn eval_with_client(&self, expression: &str) -> Value {
        let program = "import json, sys, openstack; cloud = openstack.connect(cloud='local'); \
                       print(json.dumps(eval(sys.argv[1])))";
        let python = self.directory.join("venv/bin/python");
        let output = Command::new(python)
            .args(["-W", "ignore", "-c", program, expression])
            .output()
            .unwrap();
        assert!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr));
        serde_json::from_slice(&output.stdout).unwrap()
    }

    fn wanted(&self, fence: u64, machine_type: &str) -> MachineRequest {
        let cluster = ClusterId::from_untyped_uuid(Uuid::now_v7());
        let vm = VmId::from_untyped_uuid(Uuid::now_v7());
        MachineRequest {
            key: Key { cluster, vm, since: Revision::from_u64(fence) },
            name: "web".to_owned(),
            zone: "nova".to_owned(),
            machine_type: machine_type.to_owned(),
            image: self.image.clone(),
            disk_mib: 1000,
            user_data: b"#cloud-config\n".to_vec(),
            labels: BTreeMap::from([("example.org/tier".to_owned(), "front".to_owned())]),
            spot_max_micros: None,
            nested: false,
            startup_script: String::new(),
        }
    }

    /// Polls until a machine is in a state.
    async fn wait_for(&self, id: &str, state: State) -> Machine {
        let wait = Wait::start();
        loop {
            let machine = self.cloud.machine(id).await.unwrap();
            // nova records the fault just after it sets the status.
            if machine.state == state && (state != State::Broken || machine.fault.is_some()) {
                return machine;
            }
            wait.pause(format!("not {state:?}: {machine:?}")).await;
        }
    }

    /// Polls until no machine has the key.
    async fn wait_until_deleted(&self, key: Key) {
        let wait = Wait::start();
        loop {
            if !self.cloud.machines().await.unwrap().iter().any(|machine| machine.key == Some(key))
            {
                return;
            }
            wait.pause(format!("there still are machines of {key:?}")).await;
        }
    }
}

/// Serializes the tests, which count the account's resources and change its quota.
/// The lock is a file, since each test may have its own process.
fn lock_account() -> std::fs::File {
    let file =
        std::fs::File::create(concat!(env!("CARGO_TARGET_TMPDIR"), "/openstack.lock")).unwrap();
    file.lock().unwrap();
    file
}

/// Opens the account, if the services are running.
async fn account() -> Option<Fixture> {
    let Some(directory) = std::env::var_os("CLOUDS").map(PathBuf::from) else {
        println!("SKIPPED: the driver for OpenStack: run `make long NAME=clouds`");
        return None;
    };
    let cloud = open(&directory, |text| text, "RegionOne");
    let mut account =
        Fixture { _serial_guard: lock_account(), directory, cloud, image: String::new() };
    let image = account.eval_with_client("cloud.image.find_image('empty').id");
    account.image = image.as_str().unwrap().to_owned();
    Some(account)
}

/// Rents a machine, with one retry: the uncached lookups of the first attempt may take longer than the driver lets a
/// create request wait.
async fn rent(cloud: &dyn Cloud, wanted: &MachineRequest) -> Result<Machine, DriverError> {
    match cloud.create(wanted).await {
        Err(error) if error.kind == ErrorKind::Transient => cloud.create(wanted).await,
        response => response,
    }
}

/// Opens a region with an edited clouds.yaml.
fn open(directory: &Path, edit: impl Fn(String) -> String, region: &str) -> Arc<dyn Cloud> {
    let file = edit(std::fs::read_to_string(directory.join("clouds.yaml")).unwrap());
    let credentials = cloud::read(Kind::OpenStack, file.as_bytes(), "").unwrap();
    cloud::open(Kind::OpenStack, &credentials, "", region, &cloud::Options::default()).unwrap()
}

fn assert_refused<T: std::fmt::Debug>(
    response: Result<T, DriverError>,
    kind: ErrorKind,
    message: &str,
) {
    let error = response.unwrap_err();
    assert!(
        error.kind == kind && error.message.contains(message),
        "{error}, not {kind:?}: {message}"
    );
}

#[tokio::test]
async fn machine_is_rented_changed_and_deleted() {
    let Some(account) = account().await else { return };
    let cloud = &account.cloud;
    let known = cloud.account().await.unwrap();
    assert_eq!(json!(known.id), account.eval_with_client("cloud.current_project_id"));
    assert_eq!(known.zones, ["nova"]);
    let mut offers = cloud.offers().await.unwrap();
    offers.sort();
    let names: Vec<_> = offers.iter().map(|offer| offer.machine_type.as_str()).collect();
    assert_eq!(names, ["small", "large", "enormous"]);

    // A second request rents a second machine. Both are listed at once, and deleting by key removes both.
    let wanted = account.wanted(7, "small");
    let created = rent(&**cloud, &wanted).await.unwrap();
    let second = cloud.create(&wanted).await.unwrap();
    assert_ne!(created.id, second.id);
    let listed = cloud.machines().await.unwrap();
    assert_eq!(listed.iter().filter(|machine| machine.key == Some(wanted.key)).count(), 2);

    let mut machine = account.wait_for(&created.id, State::Running).await;
    assert_eq!((&machine.name, &machine.zone), (&wanted.machine_name(), &wanted.zone));
    assert_eq!(machine.addresses.len(), 1, "{machine:?}");
    let seen = account.eval_with_client(&format!(
        "[(s.name, s.flavor.name, s.metadata, s.user_data, s.image.id) \
         for s in [cloud.compute.get_server('{}')]][0]",
        created.id
    ));
    let mut metadata = json!({ "example.org:tier": "front" });
    for (name, value) in wanted.key.tags() {
        metadata[name] = value.into();
    }
    assert_eq!(
        seen,
        json!([wanted.machine_name(), "small", metadata, "I2Nsb3VkLWNvbmZpZwo=", account.image])
    );

    assert!(!cloud.console_log(&created.id).await.unwrap().is_empty());
    cloud.reboot(&created.id).await.unwrap();
    account.wait_for(&created.id, State::Running).await;
    cloud.stop(&created.id, false).await.unwrap();
    account.wait_for(&created.id, State::Stopped).await;
    assert_refused(
        cloud.stop(&created.id, true).await,
        ErrorKind::Conflict,
        "while it is in vm_state stopped",
    );

    // The first request changes the type, the second confirms it. nova returns a conflict while it is still resizing.
    let mut accepted_requests = 0;
    while accepted_requests < 2 {
        match cloud.resize(&created.id, "large").await {
            Ok(()) => accepted_requests += 1,
            Err(error) => {
                let is_busy = matches!(error.kind, ErrorKind::Conflict | ErrorKind::Transient);
                assert!(is_busy, "{error}");
            }
        }
        machine = account.wait_for(&created.id, State::Stopped).await;
    }
    let wait = Wait::start();
    while machine.machine_type != "large" {
        wait.pause("two requests were not enough").await;
        machine = account.wait_for(&created.id, State::Stopped).await;
    }
    cloud.resize(&created.id, "large").await.expect("it has this type already");
    cloud.start(&created.id).await.unwrap();
    account.wait_for(&created.id, State::Running).await;

    cloud.delete(&wanted.key, None).await.unwrap();
    account.wait_until_deleted(wanted.key).await;
    cloud.delete(&wanted.key, None).await.unwrap();
    cloud.delete(&wanted.key, Some(&created.id)).await.unwrap();
    assert_refused(cloud.machine(&created.id).await, ErrorKind::NotFound, "could not be found");
    assert_eq!(account.eval_with_client("len(list(cloud.network.ports()))"), 0);
}

/// A machine without its key would count as foreign, and its VM would get a second one.
#[tokio::test]
async fn a_machine_is_never_listed_without_its_key() {
    let Some(account) = account().await else { return };
    let cloud = &*account.cloud;
    let wanted: Vec<MachineRequest> = (1..9).map(|fence| account.wanted(fence, "small")).collect();
    let rent_all = async {
        for wanted in &wanted {
            rent(cloud, wanted).await.unwrap();
        }
    };
    let poll_listings = async {
        let wait = Wait::start().every(Duration::ZERO);
        loop {
            let machines = cloud.machines().await.unwrap();
            assert!(machines.iter().all(|machine| machine.key.is_some()), "{machines:?}");
            let running = machines.iter().filter(|machine| machine.state == State::Running);
            if running.count() == wanted.len() {
                return;
            }
            wait.pause("they do not all run").await;
        }
    };
    tokio::join!(rent_all, poll_listings);
    for wanted in wanted {
        cloud.delete(&wanted.key, None).await.unwrap();
        account.wait_until_deleted(wanted.key).await;
    }
}

#[tokio::test]
async fn zone_passes_the_conformance_suite() {
    let Some(account) = account().await else { return };
    let image = account.image.as_str();
    let timeout = Duration::from_secs(120);
    // Lift the quota, so that nova accepts the enormous machine and then fails to build it.
    account.eval_with_client("cloud.set_compute_quotas('admin', cores=-1, ram=-1)");
    let params = Params {
        zone: "nova",
        bootable: ("small", image),
        unbootable: ("enormous", image),
        foreign_name: None,
        timeout,
    };
    conformance::run(account.cloud.clone(), params).await.unwrap();
}

#[tokio::test]
async fn refusals_have_a_reason() {
    let Some(account) = account().await else { return };
    let cloud = &account.cloud;
    assert_refused(
        rent(&**cloud, &account.wanted(1, "tiny")).await,
        ErrorKind::Capacity,
        "no longer has flavor tiny",
    );
    let missing_image =
        MachineRequest { image: Uuid::nil().to_string(), ..account.wanted(1, "small") };
    assert_refused(rent(&**cloud, &missing_image).await, ErrorKind::Permanent, "image");

    // nova accepts the request, and later finds no host.
    account.eval_with_client("cloud.set_compute_quotas('admin', cores=-1, ram=-1)");
    let wanted = account.wanted(1, "enormous");
    let created = rent(&**cloud, &wanted).await.unwrap();
    let broken = account.wait_for(&created.id, State::Broken).await;
    assert_eq!(broken.fault.unwrap().cause, cloud::Cause::Capacity);
    assert_eq!((broken.key, broken.zone), (Some(wanted.key), wanted.zone));
    cloud.delete(&wanted.key, Some(&created.id)).await.unwrap();
    account.wait_until_deleted(wanted.key).await;

    account.eval_with_client("cloud.set_compute_quotas('admin', cores=0)");
    assert_refused(
        rent(&**cloud, &account.wanted(1, "small")).await,
        ErrorKind::Quota,
        "Quota exceeded for cores",
    );
    account.eval_with_client("cloud.set_compute_quotas('admin', cores=-1)");
}

#[tokio::test]
async fn a_disk_is_uploaded_once_and_boots() {
    let Some(mut account) = account().await else { return };
    let bytes = vec![7_u8; 3 << 20];
    let disk = File {
        kind: FileKind::Raw,
        sha256: Digest::sha256(&bytes),
        size_bytes: bytes.len() as u64,
    };
    let cloud = account.cloud.clone();
    let upload = async |bytes: &[u8]| {
        let content = Box::pin(Cursor::new(bytes.to_vec()));
        cloud.images().unwrap().upload("tiny", &disk, content).await
    };
    // The first upload is cut short, as by a crash. The next one reuses the image.
    assert_eq!(upload(&bytes[..1 << 20]).await.unwrap_err().kind, ErrorKind::Ambiguous);
    account.image = upload(&bytes).await.unwrap();
    assert_eq!(upload(&bytes).await.unwrap(), account.image);
    let seen = account.eval_with_client(
        "[(i.id, i.status, i.size, i.properties['owner_specified.openstack.sha256']) \
         for i in cloud.image.images(name='tiny')]",
    );
    let sha256 = disk.sha256.to_string();
    assert_eq!(seen, json!([[account.image, "active", bytes.len(), sha256]]));

    let wanted = account.wanted(1, "small");
    let created = rent(&*cloud, &wanted).await.unwrap();
    account.wait_for(&created.id, State::Running).await;
    cloud.delete(&wanted.key, Some(&created.id)).await.unwrap();
    account.wait_until_deleted(wanted.key).await;
}

#[tokio::test]
async fn project_with_several_networks_needs_a_default_one() {
    let Some(account) = account().await else { return };
    let network = "cloud.network.create_network(name='two').id";
    let subnet = format!(
        "cloud.network.create_subnet(network_id={network}, ip_version=4, cidr='10.8.0.0/24').id"
    );
    account.eval_with_client(&subnet);
    let wanted = account.wanted(1, "small");
    assert_refused(
        rent(&*account.cloud, &wanted).await,
        ErrorKind::Permanent,
        "--option network=NAME",
    );

    let mark = r#""networks": [{"name": "one"}, {"name": "two", "default_interface": true}], "region_name""#;
    let marked =
        open(&account.directory, |text| text.replace(r#""region_name""#, mark), "RegionOne");
    let created = rent(&*marked, &wanted).await.unwrap();
    let machine = account.wait_for(&created.id, State::Running).await;
    assert!(machine.addresses[0].to_string().starts_with("10.8.0."), "{machine:?}");
    marked.delete(&wanted.key, Some(&created.id)).await.unwrap();
    account.wait_until_deleted(wanted.key).await;
    account.eval_with_client("cloud.delete_network('two')");
}

#[tokio::test]
async fn machine_gets_the_users_subnet_and_group_and_a_floating_ip() {
    let Some(account) = account().await else { return };
    for step in [
        "create_network(name='back')",
        "create_subnet('back', '10.9.0.0/24')",
        "create_subnet('back', '10.9.1.0/24', subnet_name='second')",
        "create_network(name='outside', external=True)",
        "create_subnet('outside', '192.0.2.0/24')",
        "create_security_group('web', '')",
        "create_router('gate', ext_gateway_net_id=cloud.get_network('outside').id)",
        "add_router_interface(cloud.get_router('gate'), cloud.get_subnet('second').id)",
    ] {
        account.eval_with_client(&format!("bool(cloud.{step})"));
    }
    let options = cloud::Options {
        subnets: vec!["second".to_owned()],
        security_groups: vec!["web".to_owned()],
        floating_network: Some("outside".to_owned()),
        ..cloud::Options::default()
    };
    let file = std::fs::read(account.directory.join("clouds.yaml")).unwrap();
    let credentials = cloud::read(Kind::OpenStack, &file, "").unwrap();
    let cloud = cloud::open(Kind::OpenStack, &credentials, "", "RegionOne", &options).unwrap();
    let filter = cloud::ImageFilter::parse("newest:name=emp*").unwrap().unwrap();
    assert_eq!(cloud.newest_image(&filter).await.unwrap(), account.image);

    let wanted = account.wanted(1, "small");
    let created = rent(&*cloud, &wanted).await.unwrap();
    let addresses = format!("{:?}", account.wait_for(&created.id, State::Running).await.addresses);
    assert!(addresses.starts_with("[192.0.2.") && addresses.contains(" 10.9.1."), "{addresses}");
    let groups = format!("cloud.compute.get_server('{}').security_groups", created.id);
    assert_eq!(account.eval_with_client(&groups), json!([{ "name": "web" }]));
    cloud.delete(&wanted.key, Some(&created.id)).await.unwrap();
    account.wait_until_deleted(wanted.key).await;
    assert_eq!(account.eval_with_client("len(list(cloud.network.ips()))"), 0);
    // neutron refuses to delete a network or a group that still has a port.
    for step in [
        "remove_router_interface(cloud.get_router('gate'), cloud.get_subnet('second').id)",
        "delete_router('gate')",
        "delete_security_group('web')",
        "delete_network('back')",
        "delete_network('outside')",
    ] {
        account.eval_with_client(&format!("bool(cloud.{step})"));
    }
}

#[tokio::test]
async fn login_errors_name_the_wrong_setting() {
    let Some(account) = account().await else { return };
    let open = |edit: fn(String) -> String, region| open(&account.directory, edit, region);
    for (edit, region, kind, message) in [
        (
            with_wrong_password as fn(String) -> String,
            "RegionOne",
            ErrorKind::Auth,
            "correct username, user_domain_name or password",
        ),
        (with_wrong_project, "RegionOne", ErrorKind::Auth, "correct project_name"),
        (|text| text, "south", ErrorKind::Permanent, "it has one in: RegionOne"),
        (
            |text| text.replace("/v3", "/v3/users"),
            "RegionOne",
            // A proxy without a route responds with 404 too.
            ErrorKind::Transient,
            "version 3 of Keystone",
        ),
    ] {
        assert_refused(open(edit, region).account().await, kind, message);
    }
}

fn with_wrong_password(text: String) -> String {
    text.replace(r#""password": "admin""#, r#""password": "wrong""#)
}

fn with_wrong_project(text: String) -> String {
    text.replace(r#""project_name": "admin""#, r#""project_name": "wrong""#)
}
