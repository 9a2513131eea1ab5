//! Planned stops of a node, as for an upgrade or a reboot of its machine.
//!
//! A node announces its absence, so that its hosts are not fenced (powered off by an agent) meanwhile.
//! `StopReason::Node` leaves the guests running; `Machine` shuts them down. `Lab` is an in-process cluster; its `start`
//! functions take the numbers of nodes and simulated hosts first. Node index 2 drives `host-0003`.

use std::{
    path::Path,
    sync::{Arc, Mutex},
    time::Duration,
};

use actors::{FencingAgent, StopReason};
use client::{Client, v1};
use domain::{
    instance::{EndReason, ObservedState},
    name::Name,
};
use drivers::Driver;
use eventually::Wait;
use v1::{clusters_client::ClustersClient, vms_client::VmsClient};

use crate::{
    compute::{
        failover::await_host,
        migration::{host, set},
    },
    harness::{Lab, create_vm, get_vm, spec, wait_done},
    scripted::{Fault, Script},
};

/// Shorter than an announced absence, whose end would satisfy the waits too.
const BEFORE_ABSENCE_ENDS: Duration = Duration::from_secs(60);

/// A fencing agent that only creates this file and reports success.
fn agent(host: &str, marker_file: &Path) -> FencingAgent {
    FencingAgent {
        host: Name::new(host).unwrap(),
        program: "touch".into(),
        arguments: vec![marker_file.display().to_string()],
        timeout: Duration::from_secs(10),
    }
}

async fn await_phase(client: &Client, name: &str, phase: &str) {
    let wait = Wait::start().within(BEFORE_ABSENCE_ENDS);
    loop {
        let vm = get_vm(client, name).await.unwrap();
        if vm.phase == phase {
            return;
        }
        wait.pause(format!("not {phase}: {vm:?}")).await;
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_node_that_is_stopped_for_a_while_is_not_fenced() {
    const FENCED_AFTER: Duration = Duration::from_secs(3);
    let directory = tempfile::tempdir().unwrap();
    let marker_file = directory.path().join("sent");
    let absent_host = "host-0003";
    let mut lab = Lab::start_with_fencing(3, 3, vec![agent(absent_host, &marker_file)]).await;
    lab.await_voters(3).await;
    lab.create_image("tiny").await;
    let client = lab.client();
    set(&client, "fencing-after-ms", 3_000).await;
    // Placement picks the emptiest host, so each host gets one VM.
    let mut web = String::new();
    for name in ["a", "b", "c"] {
        let rebuild_spec = v1::VmSpec { failover: "rebuild".into(), ..spec() };
        let created = create_vm(&client, name, rebuild_spec).await.unwrap();
        assert_eq!(wait_done(&client, &created).await.status, "done");
        if get_vm(&client, name).await.unwrap().host == absent_host {
            web = name.to_owned();
        }
    }

    lab.cluster.stop_node_for_maintenance(2, StopReason::Node).await;
    tokio::time::sleep(3 * FENCED_AFTER).await;
    let row = host(&client, absent_host).await;
    assert!(!marker_file.exists(), "the host was fenced: {row:?}");
    assert_eq!(row.status, "ready");
    // `away_ms` is the rest of the announced absence, which began at a little over two minutes.
    assert!((60_000..140_000).contains(&row.away_ms), "{row:?}");
    assert_eq!(get_vm(&client, &web).await.unwrap().phase, "running");
    // While one voter is absent, neither of the others can be removed.
    let request = v1::RemoveNodeRequest {
        mutation: client.new_mutation().await.unwrap(),
        node: "n2".to_owned(),
    };
    let removed = client.call(request, async |channel, request| {
        ClustersClient::new(channel).remove_node(request).await
    });
    let refused = removed.await.unwrap_err();
    assert_eq!(refused.reason(), "LAST_VOTER", "{refused}");

    lab.cluster.start_node(2).await.unwrap();
    let back =
        await_host(&client, absent_host, |host| host.away_ms == 0 && host.fencing == "watchdog");
    tokio::time::timeout(BEFORE_ABSENCE_ENDS, back)
        .await
        .expect("the node does not end its absence");
    await_phase(&client, &web, "running").await;
    // A node that stops without an announcement is fenced.
    lab.cluster.stop_node(2).await;
    let wait = Wait::start().within(BEFORE_ABSENCE_ENDS);
    while !marker_file.exists() {
        wait.pause("the fencing agent did not run").await;
    }
    lab.cluster.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn reboot_of_a_machine_shuts_down_and_restarts_its_guests() {
    let drivers: Arc<Mutex<Vec<Arc<dyn Driver>>>> = Arc::default();
    let captured = drivers.clone();
    let hook = Arc::new(move |host: &mut actors::LocalHost| {
        captured.lock().unwrap().push(host.driver.clone());
    });
    let mut lab = Lab::start_with_hook(1, 1, hook).await;
    lab.create_image("tiny").await;
    let client = lab.client();
    for name in ["web", "db", "off", "still"] {
        let created = create_vm(&client, name, spec()).await.unwrap();
        assert_eq!(wait_done(&client, &created).await.status, "done");
    }
    let (mutation, vm) = (client.new_mutation().await.unwrap(), "still".to_owned());
    let request = v1::VmActionRequest { mutation, vm, ..Default::default() };
    let paused = client
        .call(request, async |channel, request| VmsClient::new(channel).pause_vm(request).await);
    wait_done(&client, &paused.await.unwrap()).await;
    let (mutation, vm) = (client.new_mutation().await.unwrap(), "off".to_owned());
    let request = v1::StopVmRequest { mutation, vm, force: true, ..Default::default() };
    let stopped = client
        .call(request, async |channel, request| VmsClient::new(channel).stop_vm(request).await);
    wait_done(&client, &stopped.await.unwrap()).await;

    lab.cluster.stop_node_for_maintenance(0, StopReason::Machine).await;
    let driver = drivers.lock().unwrap()[0].clone();
    let mut instances: Vec<ObservedState> = driver
        .observe_all()
        .await
        .unwrap()
        .instances
        .into_iter()
        .map(|seen| seen.observed)
        .collect();
    // Leaves out `off`, which was killed earlier. The other three, including the paused one, were shut down.
    instances.retain(|observed| *observed != ObservedState::Stopped(EndReason::Killed));
    assert_eq!(
        instances,
        [ObservedState::Stopped(EndReason::Shutdown); 3],
        "not all guests were shut down"
    );

    lab.cluster.start_node(0).await.unwrap();
    for (name, phase) in
        [("web", "running"), ("db", "running"), ("off", "stopped"), ("still", "paused")]
    {
        await_phase(&client, name, phase).await;
    }
    lab.cluster.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn absence_is_announced_when_the_quorum_returns_while_guests_shut_down() {
    let script = Script::new();
    let wrapper = script.clone();
    let hook = Arc::new(move |host: &mut actors::LocalHost| wrapper.wrap(host));
    let mut lab = Lab::start_with_hook(3, 1, hook).await;
    lab.await_voters(3).await;
    lab.create_image("tiny").await;
    let client = lab.client();
    set(&client, "stop-grace-ms", 600_000).await;
    let created = create_vm(&client, "slow", spec()).await.unwrap();
    assert_eq!(wait_done(&client, &created).await.status, "done");
    let local = lab.cluster.hosts()[0].clone();

    lab.cluster.stop_node(1).await;
    lab.cluster.stop_node(2).await;
    let daemon = lab.cluster.daemons[0].as_ref().unwrap();
    daemon.actors().stop().await;
    // The guest never gets the request to shut down.
    script.arm_after("slow", usize::MAX, Fault::None, Fault::Fails);
    let store = daemon.store.clone();
    let hosts = [local.clone()];
    let stopping = tokio::spawn(async move {
        actors::announce_absence(&store, &hosts, StopReason::Machine).await;
    });

    let wait = Wait::start();
    while script.calls("slow").is_empty() {
        wait.pause("the guests do not shut down without a quorum").await;
    }

    lab.cluster.start_node(1).await.unwrap();
    while local.guard_time_left() < Some(Duration::from_secs(300)) {
        wait.pause("the guard does not learn of the absence").await;
    }
    stopping.abort();
    lab.cluster.stop().await;
}
