//! Ownership of a host's disks, and orphaned disks. The cluster never deletes disks or kills guests that a user may
//! still need.
//!
//! A host's disks are marked with the cluster and host that own them. A node refuses a host with other disks, so the
//! host becomes `lost`. Orphans are disks on a host that belong to no VM there. The fixture has one simulated host per
//! node, which keeps its guests and disks in a directory across restarts.

use std::{
    path::{Path, PathBuf},
    sync::{Arc, Mutex},
    time::Duration,
};

use actors::LocalHost;
use client::{Client, Error, v1};
use domain::{
    id::{HostId, VmId},
    name::Name,
};
use drivers::{
    Driver, Owner, Ownership,
    simulator::{self, Options, Simulator, StateDirectories},
};
use eventually::until;
use newtype_uuid::GenericUuid;
use uuid::Uuid;
use v1::hosts_client::HostsClient;

use crate::{
    compute::{
        failover::await_host,
        migration::{host, schedule_host, set},
    },
    harness::{Lab, create_vm, get_vm, spec, wait_done},
};

/// A machine whose disks outlive its node.
#[derive(Clone)]
struct Machine {
    /// The directory of the disks, with a subdirectory for each host.
    directory: PathBuf,
    /// Overrides the host's id and name, as an edited configuration would.
    identity: Option<(HostId, &'static str)>,
    driver: Option<Arc<Simulator>>,
}

/// Shared, so that a test can change the machine between two starts of a node.
type SharedMachine = Arc<Mutex<Machine>>;

fn machines(directory: &Path) -> SharedMachine {
    Arc::new(Mutex::new(Machine { directory: directory.to_owned(), identity: None, driver: None }))
}

/// Starts a cluster whose hosts store their state in the directory of `machines`. Leases expire after 10 s.
async fn lab(machines: &SharedMachine, nodes: usize) -> Lab {
    let machines = machines.clone();
    let hook = move |host: &mut LocalHost| {
        let mut machine = machines.lock().unwrap();
        let directory = machine.directory.join(host.name.as_str());
        if let Some((id, name)) = machine.identity {
            (host.id, host.name) = (id, Name::new(name).unwrap());
        }
        let directories =
            StateDirectories { volatile: directory.join("v"), durable: directory.join("d") };
        let driver = Arc::new(Simulator::open(Options::default(), host.boot, directories).unwrap());
        host.driver = driver.clone();
        host.guard = Some(driver.clone());
        machine.driver = Some(driver);
    };
    let lab = Lab::start_with_hook(nodes, nodes, Arc::new(hook)).await;
    lab.await_voters(nodes).await;
    lab.create_image("tiny").await;
    set(&lab.client(), "host-lease-ttl-ms", 10_000).await;
    lab
}

/// Creates a running VM and returns its id.
async fn start_vm(client: &Client, name: &str, spec: v1::VmSpec) -> VmId {
    let outcome = create_vm(client, name, spec).await.unwrap();
    assert_eq!(wait_done(client, &outcome).await.status, "done");
    get_vm(client, name).await.unwrap().id.parse().unwrap()
}

/// Restarts the first node, and changes its machine in between.
async fn restart(lab: &mut Lab, machines: &SharedMachine, change: impl FnOnce(&mut Machine)) {
    lab.cluster.stop_node(0).await;
    change(&mut machines.lock().unwrap());
    lab.cluster.start_node(0).await.unwrap();
}

/// How often the guest was started or resumed on the first host, and whether it runs now.
fn execution_state(directory: &Path, vm: VmId) -> (usize, bool) {
    let records = simulator::records(&directory.join("host-0001/v")).unwrap();
    let all = records.get(&vm).map(|record| record.executions.clone()).unwrap_or_default();
    (all.len(), all.last().is_some_and(|last| last.ended_ns.is_none()))
}

async fn orphans(client: &Client, host: &str) -> Vec<v1::Orphan> {
    let request = v1::ListOrphansRequest { host: host.to_owned() };
    let call = client.call(request, async |channel, request| {
        HostsClient::new(channel).list_orphans(request).await
    });
    call.await.unwrap().orphans
}

async fn delete_orphan(client: &Client, orphan: &v1::Orphan, end_guest: bool) -> Result<(), Error> {
    let (host, orphan) = ("host-0001".to_owned(), orphan.orphan.clone());
    let request = v1::DeleteOrphanRequest { host, orphan, end_guest };
    let call = client.call(request, async |channel, request| {
        HostsClient::new(channel).delete_orphan(request).await
    });
    call.await.map(drop)
}

/// A new cluster is created on the disks of an old one, or a machine comes from another cluster.
#[tokio::test(flavor = "multi_thread")]
async fn disks_and_guests_of_another_cluster_are_kept() {
    let (old, new) = (tempfile::tempdir().unwrap(), tempfile::tempdir().unwrap());
    let lab_before = lab(&machines(old.path()), 1).await;
    let vm = start_vm(&lab_before.client(), "web", spec()).await;
    lab_before.cluster.stop().await;

    let machines = machines(new.path());
    let mut lab = lab(&machines, 1).await;
    let client = lab.client();
    restart(&mut lab, &machines, |machine| machine.directory = old.path().to_owned()).await;
    await_host(&client, "host-0001", |host| host.status == "lost").await;
    assert_eq!(execution_state(old.path(), vm), (1, true), "the guest was stopped or restarted");

    // An admin assigns the disks to this cluster.
    let driver = machines.lock().unwrap().driver.clone().unwrap();
    let Ownership::Marked(owner) = driver.inventory().await.unwrap().ownership else {
        panic!("the disks have no owner")
    };
    // The TLS server name contains the cluster's id.
    let cluster = lab.cluster.access.server_name.clone();
    assert!(!cluster.contains(&owner.cluster.to_string()), "{cluster}");
    let cluster = cluster.split('.').find_map(|part| part.parse().ok()).unwrap();
    driver.set_owner(&Owner { cluster, ..owner }).await.unwrap();
    await_host(&client, "host-0001", |host| host.status == "ready").await;
    until("the orphan is found", async || !orphans(&client, "host-0001").await.is_empty()).await;
    // Longer than it takes the node to check all instances on the host.
    tokio::time::sleep(Duration::from_secs(2)).await;
    assert_eq!(execution_state(old.path(), vm), (1, true), "the guest was stopped or restarted");
    let found = orphans(&client, "host-0001").await;
    let [orphan] = found.as_slice() else { panic!("{found:?}") };
    assert_eq!((&*orphan.vm, &*orphan.name, orphan.running), (&*vm.to_string(), "web", true));
    let refused = delete_orphan(&client, orphan, false).await.unwrap_err();
    assert_eq!(refused.reason(), "ORPHAN_RUNS", "{refused}");
    delete_orphan(&client, orphan, true).await.unwrap();
    assert_eq!(execution_state(old.path(), vm), (1, false));
    assert_eq!(orphans(&client, "host-0001").await, []);
    lab.cluster.stop().await;
}

/// Covers an unmounted file system, a renamed host and a replaced machine.
#[tokio::test(flavor = "multi_thread")]
async fn host_is_refused_unless_it_has_its_own_disks() {
    let (disks, empty) = (tempfile::tempdir().unwrap(), tempfile::tempdir().unwrap());
    let machines = machines(disks.path());
    let mut lab = lab(&machines, 1).await;
    let client = lab.client();
    let vm = start_vm(&client, "web", spec()).await;
    let known: HostId = host(&client, "host-0001").await.id.parse().unwrap();

    restart(&mut lab, &machines, |machine| machine.directory = empty.path().to_owned()).await;
    await_host(&client, "host-0001", |host| host.status == "lost").await;
    assert_eq!(get_vm(&client, "web").await.unwrap().phase, "unknown");
    assert_eq!(execution_state(empty.path(), vm), (0, false), "the VM was recreated");
    restart(&mut lab, &machines, |machine| machine.directory = disks.path().to_owned()).await;
    await_host(&client, "host-0001", |host| host.status == "ready").await;
    assert_eq!(execution_state(disks.path(), vm), (1, true));

    // A host with a new id must not take over the disks: its VMs belong to the old id.
    let other = HostId::from_untyped_uuid(Uuid::now_v7());
    restart(&mut lab, &machines, |machine| machine.identity = Some((other, "renamed"))).await;
    await_host(&client, "host-0001", |host| host.status == "lost").await;
    assert_eq!(execution_state(disks.path(), vm), (1, true));
    // With its old id under the new name, as after `novacron node adopt-host`, the host is accepted.
    restart(&mut lab, &machines, |machine| machine.identity = Some((known, "renamed"))).await;
    await_host(&client, &known.to_string(), |host| host.name == "renamed").await;
    let web = get_vm(&client, "web").await.unwrap();
    assert_eq!((&*web.host, &*web.phase), ("renamed", "running"));
    assert_eq!(execution_state(disks.path(), vm), (1, true));
    lab.cluster.stop().await;
}

/// When a VM is rebuilt on another host, its old disks are kept as orphans.
#[tokio::test(flavor = "multi_thread")]
async fn failover_keeps_the_old_disks_as_orphans() {
    let disks = tempfile::tempdir().unwrap();
    let mut lab = lab(&machines(disks.path()), 3).await;
    let client = lab.client();
    for name in ["host-0002", "host-0003"] {
        schedule_host(&client, name, "cordon").await;
    }
    await_host(&client, "host-0001", |host| host.fencing == "watchdog").await;
    let vm =
        start_vm(&client, "web", v1::VmSpec { failover: "rebuild".to_owned(), ..spec() }).await;
    for name in ["host-0002", "host-0003"] {
        schedule_host(&client, name, "uncordon").await;
    }
    lab.cluster.stop_node(0).await;
    await_host(&client, "host-0001", |host| host.status == "lost").await;
    until("web runs", async || get_vm(&client, "web").await.unwrap().phase == "running").await;
    lab.cluster.start_node(0).await.unwrap();
    await_host(&client, "host-0001", |host| host.status == "ready" && host.vms == 0).await;
    let found = orphans(&client, "host-0001").await;
    let [orphan] = found.as_slice() else { panic!("{found:?}") };
    assert_eq!(
        (&*orphan.vm, &*orphan.project, &*orphan.name),
        (&*vm.to_string(), "default", "web")
    );
    assert!(orphan.reason.contains("started elsewhere"), "{orphan:?}");
    assert!(!orphan.running && !orphan.since.is_empty(), "{orphan:?}");
    delete_orphan(&client, orphan, false).await.unwrap();
    assert_eq!(orphans(&client, "host-0001").await, []);
    assert_eq!(get_vm(&client, "web").await.unwrap().phase, "running");
    lab.cluster.stop().await;
}
