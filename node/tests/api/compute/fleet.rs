//! Many VMs, with failing drivers, killed actors and restarting nodes.
//!
//! `Lab::start(nodes, hosts, n)` runs a cluster in this process, with simulated hosts on which n of 1,000 driver calls
//! fail. Actors are a node's background tasks; a killed one is restarted. `spec()` is a VM with 1 vCPU, 64 MiB and the
//! image `tiny`.

use std::{
    collections::HashSet,
    time::{Duration, Instant},
};

use client::{Client, v1};
use eventually::{LIMIT, Wait, eventually};
use v1::vms_client::VmsClient;

use crate::harness::{Lab, create_vm, get_vm, spec, wait_done};

/// Lists the VMs that match the filter. Also returns a revision from which a watch misses no later change.
async fn list(client: &Client, filter: &str) -> (Vec<v1::Vm>, u64) {
    let (mut vms, mut revision) = (Vec::new(), u64::MAX);
    let mut page_token = String::new();
    loop {
        let page = v1::Page {
            page_size: 500,
            page_token,
            filter: filter.to_owned(),
            ..Default::default()
        };
        let request = v1::ListVmsRequest { page: Some(page), ..Default::default() };
        let response = client
            .call(request, async |channel, request| VmsClient::new(channel).list_vms(request).await)
            .await
            .unwrap();
        vms.extend(response.vms);
        revision = revision.min(response.revision);
        page_token = response.next_page_token;
        if page_token.is_empty() {
            return (vms, revision);
        }
    }
}

#[derive(Debug, Default)]
struct WatchStats {
    events: usize,
    relists: usize,
}

/// Watches from before the first VM until all were seen running. If its events are compacted, it lists the VMs and
/// resumes from there.
async fn watch_until_running(client: Client, count: usize) -> WatchStats {
    let (_, since_revision) = list(&client, "").await;
    let mut seen = WatchStats::default();
    let mut running = HashSet::new();
    let request =
        v1::WatchRequest { since_revision, kinds: vec!["vm".to_owned()], ..Default::default() };
    let mut watch = client.watch(request.clone());
    let mut last = since_revision;
    while running.len() < count {
        match watch.next().await {
            Ok(event) => {
                assert!(event.revision > last, "{} after {last}", event.revision);
                last = event.revision;
                seen.events += 1;
                let vms = event.changes.into_iter().filter_map(|change| change.vm);
                running.extend(vms.filter(|vm| vm.phase == "running").map(|vm| vm.name));
            }
            Err(error) => {
                assert_eq!(error.code(), Some(tonic::Code::OutOfRange), "{error}");
                seen.relists += 1;
                let (rows, revision) = list(&client, "phase=running").await;
                running.extend(rows.into_iter().map(|vm| vm.name));
                last = revision;
                watch = client.watch(v1::WatchRequest { since_revision: last, ..request.clone() });
            }
        }
    }
    seen
}

/// Resident memory of this process, MiB. It includes all nodes, hosts and clients of the test.
fn memory_mib() -> u64 {
    let status = std::fs::read_to_string("/proc/self/status").unwrap();
    let line = status.lines().find(|line| line.starts_with("VmRSS:")).unwrap();
    line.split_whitespace().nth(1).unwrap().parse::<u64>().unwrap() >> 10
}

/// Waits until all VMs run, and returns how long that took.
async fn await_running(lab: &Lab, count: usize, timeout: Duration) -> Duration {
    let started = Instant::now();
    let wait = Wait::start().within(timeout);
    loop {
        // Reads the state directly: listing thousands of VMs repeatedly would dominate the measurement.
        let view = lab.cluster.daemons.iter().flatten().next().unwrap().store.view();
        let state = &view.state;
        let running = state
            .vms
            .values()
            .filter(|vm| state.phase(vm).as_str() == "running" && vm.operation.is_none())
            .count();
        if running == count {
            return started.elapsed();
        }
        wait.pause(format!("{running} of {count} run")).await;
    }
}

/// Waits until all nodes have applied the same entry, and checks that their hashes and states are equal.
async fn assert_same_state(lab: &Lab) {
    eventually(async || {
        let views: Vec<_> =
            lab.cluster.daemons.iter().flatten().map(|daemon| daemon.store.view()).collect();
        if views.windows(2).all(|pair| pair[0].last_applied == pair[1].last_applied) {
            for pair in views.windows(2) {
                assert_eq!(pair[0].history_hash(), pair[1].history_hash());
                assert!(pair[0].state == pair[1].state, "equal chains, different states");
            }
            return Ok(());
        }
        Err("the nodes do not agree")
    })
    .await;
}

/// Set `FLEET=10000` for the full size.
#[tokio::test(flavor = "multi_thread")]
#[ignore = "long: runs a fleet of VMs under faults"]
async fn a_fleet_runs_although_drivers_fail() {
    let count: u32 = std::env::var("FLEET").ok().map_or(1_000, |text| text.parse().unwrap());
    // A simulated host fits more than a hundred VMs.
    let hosts = usize::try_from(count / 100).unwrap().max(30);
    let mut lab = Lab::start(3, hosts, 10).await;
    let size = usize::try_from(count).unwrap();
    let watcher = tokio::spawn(watch_until_running(lab.client(), size));
    let started = Instant::now();
    // Requests `count` VMs, with names such as seed-00007.
    novacron::dev::seed(&lab.cluster.access, count).await.unwrap();
    let accept_duration = started.elapsed();
    let after = await_running(&lab, size, Duration::from_secs(600)).await;
    println!("{count} VMs: accepted in {accept_duration:.1?}, all running {after:.1?} later");
    let seen = tokio::time::timeout(LIMIT, watcher).await.unwrap().unwrap();
    println!("a watch saw each running: {seen:?}");
    assert_same_state(&lab).await;
    let client = lab.client();
    let started = Instant::now();
    // A filter, and the number of VMs that match.
    for (filter, expected) in [("", size), ("phase=running", size), ("name=seed-00007", 1)] {
        assert_eq!(list(&client, filter).await.0.len(), expected, "{filter}");
    }
    println!("listed by page three times in {:.1?}", started.elapsed());
    println!("memory of three nodes, {hosts} hosts and the clients: {} MiB", memory_mib());

    // The whole cluster restarts. Its hosts lose their instances, as after a power cut, and recreate them.
    let started = Instant::now();
    for number in 0..3 {
        lab.cluster.stop_node(number).await;
    }
    for number in 0..3 {
        lab.cluster.start_node(number).await.unwrap();
    }
    let client = lab.client();
    assert_eq!(list(&client, "").await.0.len(), size);
    println!("restarted and serving after {:.1?}", started.elapsed());
    await_running(&lab, size, Duration::from_secs(600)).await;
    println!("all running again after {:.1?}", started.elapsed());
    assert_same_state(&lab).await;
    lab.cluster.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "long: runs a fleet of VMs under faults"]
async fn operations_complete_when_any_actor_is_killed() {
    let lab = Lab::start(3, 3, 0).await;
    lab.create_image("tiny").await;
    let client = lab.client();
    for round in 0..3 {
        for daemon in lab.cluster.daemons.iter().flatten() {
            for name in daemon.actors().names().await {
                let vm = format!("vm-{round}-{}-{name}", daemon.store.node()).replace('_', "-");
                let outcome = create_vm(&client, &vm, spec()).await.unwrap();
                daemon.actors().kill(&name).await;
                let ended = wait_done(&client, &outcome).await;
                assert_eq!(ended.status, "done", "after {name} was killed: {}", ended.message);
                assert_eq!(get_vm(&client, &vm).await.unwrap().phase, "running");
            }
        }
    }
    assert_same_state(&lab).await;
    lab.cluster.stop().await;
}

/// A leader that stops transfers its leadership, so clients do not wait for an election.
#[tokio::test(flavor = "multi_thread")]
#[ignore = "long: runs a fleet of VMs under faults"]
async fn operations_complete_while_nodes_restart() {
    let mut lab = Lab::start(3, 3, 0).await;
    lab.create_image("tiny").await;
    let client = lab.client();
    lab.await_voters(3).await;
    for number in 0..3 {
        lab.cluster.stop_node(number).await;
        let outcome = create_vm(&client, &format!("without-{number}"), spec()).await.unwrap();
        // Counts the running nodes: the request was accepted by two of three.
        let host = lab.cluster.daemons.iter().flatten().count();
        assert_eq!(host, 2);
        lab.cluster.start_node(number).await.unwrap();
        let ended = wait_done(&client, &outcome).await;
        assert_eq!(ended.status, "done", "{}", ended.message);
    }
    assert_same_state(&lab).await;
    lab.cluster.stop().await;
}
