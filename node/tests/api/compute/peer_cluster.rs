//! Another NovaCron cluster as a cloud provider: each rented machine is one VM there.
//!
//! The `Lab` (in-process; `start` takes nodes, simulated hosts and a failure rate) is the provider, and the test calls
//! the cloud driver directly. The project `red` serves as region and zone. The machine type `1x1024` is 1 vCPU with
//! 1,024 MiB.

use std::{collections::BTreeMap, io::Cursor, sync::Arc, time::Duration};

use client::{Client, v1};
use cloud::{
    Cloud, Key, Kind, MachineRequest, State,
    conformance::{self, Params},
};
use domain::{
    Revision,
    id::{ClusterId, Digest, VmId},
    image::{File, FileKind},
};
use drivers::ErrorKind;
use eventually::until;
use newtype_uuid::GenericUuid;
use serde_json::json;
use uuid::Uuid;
use v1::projects_client::ProjectsClient;

use crate::harness::{Lab, create_vm, spec};

const PROJECT: &str = "red";

/// Opens the cluster as a cloud, with this credential.
fn open_as_cloud(lab: &Lab, bearer: &str, region: &str) -> Arc<dyn Cloud> {
    let access = &lab.cluster.access;
    let file = json!({
        "endpoints": access.endpoints,
        "authority": access.authority,
        "server_name": access.server_name,
        "bearer": bearer,
        "project": region,
    });
    let credentials = cloud::read(Kind::NovaCron, file.to_string().as_bytes(), "").unwrap();
    assert_eq!(credentials.region.as_deref(), Some(region));
    cloud::open(Kind::NovaCron, &credentials, "", region, &cloud::Options::default()).unwrap()
}

/// A request for the VM with this number, from a fictitious renting cluster with the id 1. The revision is arbitrary.
fn machine_request(vm: u128) -> MachineRequest {
    MachineRequest {
        key: Key {
            cluster: ClusterId::from_untyped_uuid(Uuid::from_u128(1)),
            vm: VmId::from_untyped_uuid(Uuid::from_u128(vm)),
            since: Revision::from_u64(7),
        },
        name: "web".to_owned(),
        zone: PROJECT.to_owned(),
        machine_type: "1x1024".to_owned(),
        image: "tiny".to_owned(),
        disk_mib: 0,
        user_data: b"#cloud-config".to_vec(),
        labels: BTreeMap::from([("tier".to_owned(), "gold".to_owned())]),
        spot_max_micros: None,
        nested: false,
        startup_script: String::new(),
    }
}

async fn await_state(cloud: &dyn Cloud, id: &str, state: State) {
    until("a machine's state", async || cloud.machine(id).await.unwrap().state == state).await;
}

async fn create_project(client: &Client) {
    let mutation = client.new_mutation().await.unwrap();
    let request = v1::CreateProjectRequest { mutation, name: PROJECT.to_owned() };
    let created = client.call(request, async |channel, request| {
        ProjectsClient::new(channel).create_project(request).await
    });
    client.record_revision(created.await.unwrap().revision);
}

async fn set_vm_quota(client: &Client, vms: u64) {
    let request = v1::UpdateProjectRequest {
        mutation: client.new_mutation().await.unwrap(),
        project: PROJECT.to_owned(),
        quota: Some(v1::Quota { vms: Some(vms), ..Default::default() }),
        ..Default::default()
    };
    let updated = client.call(request, async |channel, request| {
        ProjectsClient::new(channel).update_project(request).await
    });
    client.record_revision(updated.await.unwrap().revision);
}

#[tokio::test(flavor = "multi_thread")]
async fn vms_of_a_peer_cluster_behave_as_rented_machines() {
    let lab = Lab::start(1, 2, 0).await;
    lab.create_image("tiny").await;
    create_project(&lab.client()).await;
    let bearer = async |name: &str| lab.credential(PROJECT, "operator", name).await.bearer;
    let cloud = open_as_cloud(&lab, &bearer("one").await, PROJECT);
    let other = open_as_cloud(&lab, &bearer("two").await, PROJECT);

    let account = cloud.account().await.unwrap();
    assert_eq!(account.zones, [PROJECT]);
    let id = ClusterId::from_untyped_uuid(account.id.parse().unwrap());
    // A cluster may rent from another cluster, but not from itself.
    assert!(cloud::check_other_cluster(&account, id).is_err());
    let elsewhere = ClusterId::from_untyped_uuid(Uuid::from_u128(1));
    assert!(cloud::check_other_cluster(&account, elsewhere).is_ok());

    // A machine's key is an idempotency key: it gets only one machine, even if another credential repeats the request.
    let web = machine_request(1);
    let id = cloud.create(&web).await.unwrap().id;
    assert_eq!(cloud.create(&web).await.unwrap().id, id);
    assert_eq!(other.create(&web).await.unwrap().id, id);
    await_state(&*cloud, &id, State::Running).await;
    let machines = cloud.machines().await.unwrap();
    let [machine] = &machines[..] else { panic!("{machines:?}") };
    assert_eq!((machine.key, &*machine.zone), (Some(web.key), PROJECT));
    assert!(!cloud.console_log(&id).await.unwrap().is_empty());

    cloud.stop(&id, false).await.unwrap();
    await_state(&*cloud, &id, State::Stopped).await;
    cloud.resize(&id, "2x2048").await.unwrap();
    cloud.start(&id).await.unwrap();
    await_state(&*cloud, &id, State::Running).await;
    assert_eq!(cloud.machine(&id).await.unwrap().machine_type, "2x2048");

    // Deletes one machine by id and one by key, then repeats both deletions.
    let db = machine_request(2);
    let second = cloud.create(&db).await.unwrap().id;
    cloud.delete(&web.key, Some(&id)).await.unwrap();
    cloud.delete(&db.key, None).await.unwrap();
    for (key, id) in [(web.key, &id), (db.key, &second)] {
        assert_eq!(cloud.machine(id).await.unwrap_err().kind, ErrorKind::NotFound);
        cloud.delete(&key, Some(id)).await.unwrap();
        cloud.delete(&key, None).await.unwrap();
    }
    // A key whose machine was deleted gets no new one.
    let again = cloud.create(&web).await.unwrap().id;
    assert_eq!(cloud.machine(&again).await.unwrap_err().kind, ErrorKind::NotFound);
    assert_eq!(cloud.machines().await.unwrap(), []);
    lab.cluster.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn peer_cluster_passes_the_conformance_suite() {
    let lab = Lab::start(1, 1, 0).await;
    lab.create_image("tiny").await;
    create_project(&lab.client()).await;
    let (client, bearer) = lab.client_in(PROJECT, "operator", "operator").await;
    create_vm(&client, "legacy", spec()).await.unwrap();
    let params = Params {
        zone: PROJECT,
        bootable: ("1x1024", "tiny"),
        unbootable: ("1x1024", "none"),
        foreign_name: Some("legacy"),
        timeout: Duration::from_secs(60),
    };
    conformance::run(open_as_cloud(&lab, &bearer, PROJECT), params).await.unwrap();
    lab.cluster.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_disk_is_uploaded_once_for_a_project() {
    let lab = Lab::start(1, 1, 0).await;
    create_project(&lab.client()).await;
    let bearer = lab.credential(PROJECT, "operator", "operator").await.bearer;
    let cloud = open_as_cloud(&lab, &bearer, PROJECT);
    // A raw disk of just over 1 MiB, with a boot signature.
    let mut bytes = vec![0; (1 << 20) + 7];
    bytes[510..512].copy_from_slice(&[0x55, 0xaa]);
    let (sha256, size_bytes) = (Digest::sha256(&bytes), bytes.len() as u64);
    let disk = File { kind: FileKind::Raw, sha256, size_bytes };
    let upload = async |cloud: &dyn Cloud, bytes: &[u8]| {
        let content = Box::pin(Cursor::new(bytes.to_vec()));
        cloud.images().unwrap().upload("debian", &disk, content).await
    };
    let truncated = upload(&*cloud, &bytes[..600_000]).await.unwrap_err();
    assert_eq!(truncated.kind, ErrorKind::Transient, "{truncated}");
    let image = upload(&*cloud, &bytes).await.unwrap();
    assert_eq!(image, format!("debian-{}", &sha256.to_string()[..8]));
    // The image exists already, so the content is not read.
    assert_eq!(upload(&*cloud, b"").await.unwrap(), image);
    // Another project must upload its own copy, although an admin can see the first.
    let admin = open_as_cloud(&lab, &lab.cluster.access.bearer, "default");
    assert_eq!(upload(&*admin, b"").await.unwrap_err().kind, ErrorKind::Transient);
    assert_eq!(upload(&*admin, &bytes).await.unwrap(), image);

    let id = cloud.create(&MachineRequest { image, ..machine_request(1) }).await.unwrap().id;
    await_state(&*cloud, &id, State::Running).await;
    lab.cluster.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn peer_errors_have_the_right_kind_and_a_remedy() {
    let lab = Lab::start(1, 1, 0).await;
    lab.create_image("tiny").await;
    create_project(&lab.client()).await;
    let viewer = lab.credential(PROJECT, "viewer", "viewer").await.bearer;
    let operator = lab.credential(PROJECT, "operator", "operator").await.bearer;
    // The credential, the project to open, and a part of the error.
    for (bearer, region, expected_text) in [
        (&*viewer, PROJECT, "--role operator"),
        ("nct.unknown", PROJECT, "novacron credential create"),
        (&*operator, "default", "has no access to project default"),
    ] {
        let refused = open_as_cloud(&lab, bearer, region).account().await.unwrap_err();
        assert_eq!(refused.kind, ErrorKind::Auth, "{refused}");
        assert!(refused.message.contains(expected_text), "{refused}");
    }

    // Without access to the project, the error is `Auth` and never `NotFound`.
    let closed = open_as_cloud(&lab, &operator, "default");
    let unknown_id = Uuid::from_u128(1).to_string();
    assert_eq!(closed.machine(&unknown_id).await.unwrap_err().kind, ErrorKind::Auth);
    assert_eq!(closed.stop(&unknown_id, false).await.unwrap_err().kind, ErrorKind::Auth);

    let cloud = open_as_cloud(&lab, &operator, PROJECT);
    let image = MachineRequest { image: "none".to_owned(), ..machine_request(1) };
    let refused = cloud.create(&image).await.unwrap_err();
    assert_eq!(refused.kind, ErrorKind::Permanent, "{refused}");
    assert!(refused.message.contains("none"), "{refused}");
    set_vm_quota(&lab.client(), 0).await;
    let refused = cloud.create(&machine_request(1)).await.unwrap_err();
    assert_eq!(refused.kind, ErrorKind::Quota, "{refused}");
    lab.cluster.stop().await;
}
