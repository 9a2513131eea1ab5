//! Restarts a node while its machine, its guests and the host's lease continue.
//!
//! `Lab::start_with_hook(nodes, hosts, hook)` runs a cluster in this process, and calls the hook for each simulated
//! host when its node starts. A host's size is its allocatable capacity minus what it reserves. An absence is a stop
//! that the node has announced.

use std::{
    sync::{Arc, Mutex, OnceLock},
    time::Duration,
};

use actors::{LocalHost, StopReason};
use domain::{host::Capacity, name::Name};
use eventually::Wait;

use crate::{
    compute::failover::await_host,
    harness::{Lab, create_vm, get_vm, spec, wait_done},
};

/// A change to the host's section in `cluster.toml`.
type Edit = fn(&mut LocalHost);

/// Starts one node whose host keeps its boot id, driver and guard (the process that kills guests when the lease
/// expires) across restarts, as a libvirt host does.
async fn start(edit: Arc<Mutex<Edit>>, has_guard: bool) -> Lab {
    let machine = OnceLock::new();
    let hook = move |host: &mut LocalHost| {
        let guard = host.guard.clone().filter(|_| has_guard);
        let first = machine.get_or_init(|| (host.boot, host.driver.clone(), guard));
        (host.boot, host.driver, host.guard) = first.clone();
        edit.lock().unwrap()(host);
    };
    let lab = Lab::start_with_hook(1, 1, Arc::new(hook)).await;
    lab.create_image("tiny").await;
    lab
}

fn unchanged() -> Arc<Mutex<Edit>> {
    Arc::new(Mutex::new(|_| {}))
}

#[tokio::test(flavor = "multi_thread")]
async fn restart_applies_the_name_and_size_of_a_host() {
    const SIZE: Capacity = Capacity { cpu_millicores: 7_000, memory_mib: 9_000, disk_mib: 5_000 };
    let edit = unchanged();
    let mut lab = start(edit.clone(), true).await;
    let client = lab.client();
    wait_done(&client, &create_vm(&client, "web", spec()).await.unwrap()).await;
    let instance = get_vm(&client, "web").await.unwrap().instance;
    // An edit, and the host's name and memory afterwards. The cluster refuses the last edit.
    let cases: [(Edit, &str, u64); 4] = [
        (|host| host.allocatable = Box::new(|_| SIZE), "host-0001", 9_000),
        (
            |host| {
                host.allocatable = Box::new(|_| SIZE);
                host.reserved.memory_mib = 1_000;
            },
            "host-0001",
            8_000,
        ),
        (
            |host| {
                host.allocatable = Box::new(|_| SIZE);
                host.reserved.memory_mib = 1_000;
                host.name = Name::new("rack1-h1").unwrap();
            },
            "rack1-h1",
            8_000,
        ),
        (|host| host.reserved.memory_mib = u64::MAX, "rack1-h1", 8_000),
    ];
    for (n, (change, name, memory_mib)) in cases.into_iter().enumerate() {
        *edit.lock().unwrap() = change;
        // The node stops without announcing an absence, so only the edit can cause a new lease grant.
        lab.cluster.stop_node(0).await;
        lab.cluster.start_node(0).await.unwrap();
        let created = create_vm(&client, &format!("vm{n}"), spec()).await.unwrap();
        assert_eq!(wait_done(&client, &created).await.status, "done", "edit {n}");
        let web = get_vm(&client, "web").await.unwrap();
        // The same instance still runs: the restart has not touched the guest.
        assert_eq!((&*web.phase, &*web.host, &web.instance), ("running", name, &instance));
        let host = await_host(&client, name, |host| host.fencing == "watchdog").await;
        assert_eq!(
            (host.cpu_millicores, host.memory_mib, host.disk_mib),
            // A new cluster counts four vCPUs for each CPU.
            (4 * 7_000, memory_mib, 5_000)
        );
    }
    lab.cluster.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn absence_ends_when_the_node_is_back() {
    for has_guard in [true, false] {
        let mut lab = start(unchanged(), has_guard).await;
        lab.cluster.stop_node_for_maintenance(0, StopReason::Node).await;
        lab.cluster.start_node(0).await.unwrap();
        let client = lab.client();
        // Once this change is done, the node has applied its own announcement of the absence.
        wait_done(&client, &create_vm(&client, "web", spec()).await.unwrap()).await;
        let store = &lab.cluster.daemons[0].as_ref().unwrap().store;
        let wait = Wait::start().within(Duration::from_secs(60));
        while store.view().state.leases.values().any(|lease| lease.absence.is_some()) {
            // If the node did not end the absence, it would last 135 s.
            wait.pause(format!("guard: {has_guard}")).await;
        }
        let fencing = if has_guard { "watchdog" } else { "none" };
        await_host(&client, "host-0001", |host| host.fencing == fencing).await;
        lab.cluster.stop().await;
    }
}
