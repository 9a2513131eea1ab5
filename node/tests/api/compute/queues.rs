//! A thousand operations of all classes, while actors are killed and leaders restart.
//!
//! Each class of operations has its own queue and workers. Actors are a node's background tasks. `Lab::start(3, 9, 10)`
//! is an in-process cluster of 3 nodes and 9 simulated hosts, on which 10 of 1,000 driver calls fail.

use std::{
    collections::BTreeMap,
    sync::{
        Arc,
        atomic::{AtomicBool, Ordering},
    },
    time::{Duration, Instant},
};

use client::{Client, Error, v1};
use domain::{
    Revision, State,
    event::Change,
    id::OperationId,
    limit,
    operation::{Class, Kind, Operation, Status},
    table::Row,
};
use eventually::Wait;
use tokio::sync::Mutex;
use v1::operations_client::OperationsClient;

use crate::{
    compute::{kinds::request_vm_action, migration::set},
    fault_env::run_concurrently,
    harness::{Lab, create_vm, spec, wait_done},
};

async fn probe(client: &Client, class: &str) -> Result<v1::Outcome, Error> {
    let request = v1::ProbeHostsRequest {
        mutation: client.new_mutation().await?,
        hosts: Vec::new(),
        class: class.to_owned(),
    };
    let call = client.call(request, async |channel, request| {
        OperationsClient::new(channel).probe_hosts(request).await
    });
    call.await
}

/// Retries the request while the VM is busy. Returns the operation, or `None` if the VM's state does not allow it.
async fn act_when_free(client: &Client, kind: Kind, vm: &str) -> Option<String> {
    let wait = Wait::start();
    loop {
        match request_vm_action(client, kind, vm, "").await {
            Ok(outcome) => return Some(outcome.operation),
            Err(error) if error.reason() == "VM_BUSY" => wait.pause(error).await,
            // For example, a guest that is restarting cannot be rebooted.
            Err(error) if error.reason() == "VM_STATE" => return None,
            Err(error) => panic!("{kind:?} of {vm}: {error}"),
        }
    }
}

/// An operation's position in the queue of its class.
fn queue_position(operation: &Operation) -> (u64, Revision, OperationId) {
    // Each point below the highest priority counts as a later arrival. The lowest position runs first.
    let priority_gap = u64::from(limit::PRIORITY_MAX - operation.priority);
    (
        operation.accepted_ms + priority_gap * limit::PRIORITY_POINT_MS,
        operation.accepted_revision,
        operation.id,
    )
}

/// Checks over all events that every operation that got a worker was ahead of all that kept waiting. Returns how many
/// got one after waiting, and the longest wait in ms on the cluster's clock.
fn check_order(state: &State, class: Class) -> (usize, u64) {
    let mut waiting: BTreeMap<OperationId, (Arc<Operation>, u64)> = BTreeMap::new();
    let (mut count, mut longest_ms) = (0, 0);
    for event in state.events.iter() {
        let mut admitted = Vec::new();
        for change in &event.changes {
            let Change::Operation(Row::Put(row)) = change else { continue };
            if row.class != class {
                continue;
            }
            let before = waiting.remove(&row.id);
            if row.status == Status::Queued && row.ready {
                let since = before.map_or(event.at_ms, |(_, since)| since);
                waiting.insert(row.id, (row.clone(), since));
            } else if row.status == Status::Running
                && let Some((_, since)) = before
            {
                longest_ms = longest_ms.max(event.at_ms - since);
                admitted.push(row.clone());
            }
        }
        count += admitted.len();
        // Urgent operations, such as a kill, skip the queue.
        admitted.retain(|row| !row.kind.definition().is_urgent);
        let last = admitted.iter().map(|row| queue_position(row)).max();
        let next = waiting.values().map(|(row, _)| queue_position(row)).min();
        if let (Some(last), Some(next)) = (last, next) {
            assert!(last < next, "{class:?}: {last:?} before {next:?} at {}", event.revision);
        }
    }
    (count, longest_ms)
}

/// Set `OPERATIONS` for a longer run.
#[tokio::test(flavor = "multi_thread")]
#[ignore = "long: runs many operations while actors and leaders die"]
async fn every_operation_ends_although_workers_and_leaders_die() {
    let total: usize = std::env::var("OPERATIONS").map_or(1_000, |text| text.parse().unwrap());
    let lab = Lab::start(3, 9, 10).await;
    lab.await_voters(3).await;
    lab.create_image("tiny").await;
    let client = lab.client();
    // Few workers, so that operations queue.
    for class in Class::ALL {
        set(&client, class.workers_key().definition().name, 3).await;
        set(&client, class.workers_max_key().definition().name, 6).await;
    }
    let lab = Arc::new(Mutex::new(lab));
    let is_finished = Arc::new(AtomicBool::new(false));
    let killer = tokio::spawn(kill_periodically(lab.clone(), is_finished.clone()));

    let started = Instant::now();
    // Each VM goes through about six operations. Each probe has a child for each of the nine hosts.
    let (vms, probes) = (total / 9, total / 40);
    let lifecycles = run_concurrently((0..vms).collect(), async |n: usize| {
        let vm = format!("vm{n:04}");
        let outcome = create_vm(&client, &vm, spec()).await.unwrap();
        let mut operations = vec![outcome.operation];
        let middle = [Kind::Stop, Kind::Kill, Kind::Reboot, Kind::Pause, Kind::Migrate];
        for step in 0..4 {
            let kind = middle[(n + step) % middle.len()];
            operations.extend(act_when_free(&client, kind, &vm).await);
            if matches!(kind, Kind::Stop | Kind::Kill | Kind::Pause) {
                operations.extend(act_when_free(&client, Kind::Start, &vm).await);
            }
        }
        operations.extend(act_when_free(&client, Kind::Delete, &vm).await);
        operations
    });
    let probes = run_concurrently((0..probes).collect(), async |n: usize| {
        let class = [Class::MonitoringAlerts, Class::CostAnalysis][n % 2];
        vec![probe(&client, class.as_str()).await.unwrap().operation]
    });
    let (lifecycles, probes) = tokio::join!(lifecycles, probes);
    let operations: Vec<String> = lifecycles.into_iter().chain(probes).flatten().collect();
    let ended = run_concurrently(operations, async |operation| {
        let outcome = v1::Outcome { operation, ..Default::default() };
        wait_done(&client, &outcome).await
    });
    let mut end_counts: BTreeMap<(String, String), u32> = BTreeMap::new();
    for row in ended.await {
        *end_counts.entry((row.class, row.status)).or_default() += 1;
    }
    let elapsed = started.elapsed();
    is_finished.store(true, Ordering::Relaxed);
    let (actors, leaders) = killer.await.unwrap();

    let lab = Arc::into_inner(lab).unwrap().into_inner();
    let view = lab.cluster.daemons[0].as_ref().unwrap().store.view();
    let state = &view.state;
    assert_eq!(state.unfinished_operation_count(), 0);
    let all = state.operations.values().count();
    println!(
        "{all} operations in {elapsed:.1?}; {actors} actors and {leaders} leaders died; {end_counts:?}"
    );
    for class in Class::ALL {
        // Migrations may run out of order, because one whose host is busy is skipped.
        let (count, longest_ms) = match class {
            Class::Migrations => continue,
            Class::VmOperations | Class::MonitoringAlerts | Class::CostAnalysis => {
                check_order(state, class)
            }
        };
        println!("{}: {count} waited, the longest {longest_ms} ms", class.as_str());
        assert!(count > 0, "no operation waited in {class:?}");
    }
    let stuck =
        end_counts.iter().filter(|((_, status), _)| status == "stuck").map(|(_, n)| n).sum::<u32>();
    assert_eq!(stuck, 0, "{end_counts:?}");
    // The test has reached its size and has injected both kinds of failure.
    assert!(all >= total && actors > 0 && leaders > 0);
    lab.cluster.stop().await;
}

/// Kills an actor every 400 ms and restarts the leader every 12th time. Returns both counts.
async fn kill_periodically(lab: Arc<Mutex<Lab>>, is_finished: Arc<AtomicBool>) -> (u32, u32) {
    let (mut actors, mut leaders) = (0, 0);
    let mut round = 0;
    while !is_finished.load(Ordering::Relaxed) {
        round += 1;
        let mut lab = lab.lock().await;
        if round % 12 == 0 {
            let leader = lab.leader().await;
            lab.cluster.stop_node(leader).await;
            lab.cluster.start_node(leader).await.unwrap();
            leaders += 1;
        }
        let daemon = lab.cluster.daemons[round % 3].as_ref().unwrap();
        let names = daemon.actors().names().await;
        if let Some(name) = names.get(round % names.len().max(1)) {
            daemon.actors().kill(name).await;
            actors += 1;
        }
        drop(lab);
        tokio::time::sleep(Duration::from_millis(400)).await;
    }
    (actors, leaders)
}
