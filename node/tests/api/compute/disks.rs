//! Volumes and snapshots, as clients use them.
//!
//! A volume is a disk that exists apart from VMs. It is on one host (pool "") or in a pool; all hosts have the pool
//! `shared`. A snapshot saves a VM's disks, for a rollback or a clone. `Lab::start(nodes, hosts, 0)` runs a cluster in
//! this process, with simulated hosts and no driver failures. `spec()` is a VM with 1 vCPU, 64 MiB and the image
//! `tiny`.

use std::sync::{Arc, OnceLock};

use actors::LocalHost;
use client::{Client, Error, v1};
use drivers::simulator::{Options, Simulator};
use eventually::until;
use v1::{
    pools_client::PoolsClient, snapshots_client::SnapshotsClient, vms_client::VmsClient,
    volumes_client::VolumesClient,
};

use crate::harness::{Lab, create_vm, get_vm, spec, wait_done};

macro_rules! call {
    ($client:expr, $service:path, $method:ident, $request:expr) => {
        $client
            .call($request, async |channel, request| {
                <$service>::new(channel).$method(request).await
            })
            .await
    };
}

/// The name of the snapshot that the tests take and roll back to.
const SNAPSHOT: &str = "moment";

pub async fn snapshot(client: &Client, vm: &str) -> Result<v1::Outcome, Error> {
    let request = v1::CreateSnapshotRequest {
        mutation: client.new_mutation().await?,
        vm: vm.to_owned(),
        name: SNAPSHOT.to_owned(),
        ..Default::default()
    };
    call!(client, SnapshotsClient, create_snapshot, request)
}

pub async fn roll_back(client: &Client, vm: &str) -> Result<v1::Outcome, Error> {
    let request = v1::SnapshotRequest {
        mutation: client.new_mutation().await?,
        vm: vm.to_owned(),
        snapshot: SNAPSHOT.to_owned(),
        ..Default::default()
    };
    call!(client, SnapshotsClient, roll_back_vm, request)
}

/// Attaches a new volume, which has the VM's name.
pub async fn attach(client: &Client, vm: &str) -> Result<v1::Outcome, Error> {
    let request = v1::CreateVolumeRequest {
        mutation: client.new_mutation().await?,
        name: vm.to_owned(),
        size_mib: 1,
        ..Default::default()
    };
    let outcome = call!(client, VolumesClient, create_volume, request)?;
    client.record_revision(outcome.revision);
    let request = v1::AttachVolumeRequest {
        mutation: client.new_mutation().await?,
        volume: vm.to_owned(),
        vm: vm.to_owned(),
        ..Default::default()
    };
    call!(client, VolumesClient, attach_volume, request)
}

pub async fn detach(client: &Client, vm: &str) -> Result<v1::Outcome, Error> {
    let mutation = client.new_mutation().await?;
    let request = v1::DetachVolumeRequest { mutation, volume: vm.to_owned(), ..Default::default() };
    call!(client, VolumesClient, detach_volume, request)
}

async fn move_volume(client: &Client, name: &str, pool: &str) -> Result<v1::Outcome, Error> {
    let request = v1::MoveVolumeRequest {
        mutation: client.new_mutation().await?,
        volume: name.to_owned(),
        pool: pool.to_owned(),
        ..Default::default()
    };
    call!(client, VolumesClient, move_volume, request)
}

async fn volume(client: &Client, name: &str) -> Result<v1::Volume, Error> {
    let request = v1::GetVolumeRequest { volume: name.to_owned(), ..Default::default() };
    call!(client, VolumesClient, get_volume, request)
}

async fn assert_done(client: &Client, outcome: Result<v1::Outcome, Error>) {
    let ended = wait_done(client, &outcome.unwrap()).await;
    assert_eq!(ended.status, "done", "{}", ended.message);
}

#[tokio::test(flavor = "multi_thread")]
async fn volumes_and_clones_survive_the_deletion_of_their_vm() {
    let lab = Lab::start(1, 2, 0).await;
    let client = &lab.client();
    lab.create_image("tiny").await;
    assert_done(client, create_vm(client, "web", spec()).await).await;
    assert_done(client, attach(client, "web").await).await;
    let found = volume(client, "web").await.unwrap();
    let host = get_vm(client, "web").await.unwrap().host;
    assert_eq!((&*found.state, &*found.vm, &found.host), ("attached", "web", &host));
    assert_done(client, snapshot(client, "web").await).await;

    // The volume and the VM's own disks move to a pool and back while the guest runs.
    for pool in ["shared", ""] {
        let moved = move_volume(client, "web", pool).await;
        assert_done(client, moved).await;
        let request = v1::MoveVmDisksRequest {
            mutation: client.new_mutation().await.unwrap(),
            vm: "web".to_owned(),
            pool: pool.to_owned(),
            ..Default::default()
        };
        assert_done(client, call!(client, VmsClient, move_vm_disks, request)).await;
        let (disk, vm) =
            (volume(client, "web").await.unwrap(), get_vm(client, "web").await.unwrap());
        assert_eq!((&*disk.state, &*disk.pool, &*vm.phase), ("attached", pool, "running"));
        assert_eq!(vm.spec.unwrap().pool, pool);
    }

    // The volume on the host and the snapshot migrate with their VM.
    let mutation = client.new_mutation().await.unwrap();
    let migrate = v1::MigrateVmRequest { mutation, vm: "web".to_owned(), ..Default::default() };
    assert_done(client, call!(client, VmsClient, migrate_vm, migrate)).await;
    let (source, host) = (host, get_vm(client, "web").await.unwrap().host);
    assert_ne!(host, source);
    assert_eq!(volume(client, "web").await.unwrap().host, host);

    let clone = v1::CreateVmRequest {
        mutation: client.new_mutation().await.unwrap(),
        name: "copy".to_owned(),
        from: Some(v1::SnapshotOfVm { vm: "web".to_owned(), snapshot: SNAPSHOT.to_owned() }),
        ..Default::default()
    };
    assert_done(client, call!(client, VmsClient, create_vm, clone)).await;
    let copy = get_vm(client, "copy").await.unwrap();
    // The clone is on its origin's host and inherits its spec.
    assert_eq!((copy.host, copy.spec.unwrap().memory_mib), (host, spec().memory_mib));

    assert_done(client, roll_back(client, "web").await).await;
    assert_eq!(get_vm(client, "web").await.unwrap().phase, "running");
    let list = v1::ListSnapshotsRequest { vm: "-".to_owned(), ..Default::default() };
    let list = call!(client, SnapshotsClient, list_snapshots, list).unwrap().snapshots;
    let names: Vec<_> = list.iter().map(|row| (&*row.name, row.expires_in_seconds > 0)).collect();
    // Name, and whether it expires. The rollback has kept the replaced disks as a temporary snapshot.
    assert_eq!(names, [(SNAPSHOT, false), ("replaced-1", true)]);

    let mutation = client.new_mutation().await.unwrap();
    let delete = v1::DeleteVmRequest { mutation, vm: "web".to_owned(), ..Default::default() };
    assert_done(client, call!(client, VmsClient, delete_vm, delete)).await;
    assert_eq!(volume(client, "web").await.unwrap().state, "available");

    assert_done(client, move_volume(client, "web", "shared").await).await;
    let found = volume(client, "web").await.unwrap();
    assert_eq!((&*found.state, &*found.host, &*found.pool), ("available", "", "shared"));
    until("hosts report the pool's free space", async || {
        let pool = v1::GetPoolRequest { pool: "shared".to_owned(), freshness: None };
        let pool = call!(client, PoolsClient, get_pool, pool).unwrap();
        // Both hosts have the pool, the volume takes 1 MiB of it, and no other pool has its name.
        assert_eq!((pool.hosts.len(), pool.booked_mib, pool.namesakes.len()), (2, 1, 0));
        pool.free_mib.is_some_and(|free_mib| Some(free_mib) == pool.size_mib)
    })
    .await;
    let mutation = client.new_mutation().await.unwrap();
    let delete =
        v1::DeleteVolumeRequest { mutation, volume: "web".to_owned(), ..Default::default() };
    call!(client, VolumesClient, delete_volume, delete).unwrap();
    until("the volume is removed", async || {
        let list = v1::ListVolumesRequest::default();
        call!(client, VolumesClient, list_volumes, list).unwrap().volumes.is_empty()
    })
    .await;
    lab.cluster.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn guest_pauses_on_a_full_disk_and_resumes_when_space_is_free() {
    let simulator_cell = Arc::new(OnceLock::new());
    let simulator = simulator_cell.clone();
    let lab = Lab::start_with_hook(
        1,
        1,
        Arc::new(move |host: &mut LocalHost| {
            let simulator: &Arc<Simulator> =
                simulator.get_or_init(|| Arc::new(Simulator::new(Options::default(), host.boot)));
            host.driver = simulator.clone();
            host.guard = Some(simulator.clone());
        }),
    )
    .await;
    let (client, simulator) = (&lab.client(), simulator_cell.get().unwrap());
    lab.create_image("tiny").await;
    assert_done(client, create_vm(client, "web", spec()).await).await;
    simulator.set_disk_full(true);
    until("the guest is paused, and the VM says why", async || {
        let vm = get_vm(client, "web").await.unwrap();
        vm.phase == "paused" && vm.message.contains("no space is left for its disks")
    })
    .await;
    simulator.set_disk_full(false);
    until("the guest resumes", async || get_vm(client, "web").await.unwrap().phase == "running")
        .await;
    lab.cluster.stop().await;
}
