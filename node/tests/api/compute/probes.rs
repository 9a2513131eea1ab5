//! Injects faults into probes of hosts' drivers. Each probe ends with a response or reports that there is none, and a
//! late response does not change a cancelled probe.
//!
//! A probe has a child operation for each host, which calls the driver's `inventory`. `FaultEnv` is a cluster of 3
//! nodes with simulated hosts. Its `script` injects a `Fault` into the n-th driver call; `Holds` blocks that call until
//! `release()`. Its `tally` counts the faults that were survived.

use std::sync::Arc;

use client::{Client, v1};
use eventually::{LIMIT, until};
use v1::operations_client::OperationsClient;

use crate::{
    compute::{
        failover::await_host,
        migration::{cancel, host},
    },
    fault_env::{FAULTS, FaultEnv, NODES, host_name, run_concurrently},
    scripted::Fault,
    tally::FaultTally,
};

/// The number of failed calls after which a probe is stuck.
const TRIES: usize = 3;
/// One host for each trial of the largest round, plus the healthy one.
const HOSTS: usize = 18;
/// The healthy host, which is probed together with each of the others.
const HEALTHY: usize = 0;

/// A probe of `host` and the healthy host. On `host`, one driver call gets the fault and all earlier calls fail.
struct Trial {
    host: String,
    call_index: usize,
    fault: Fault,
    operation: String,
}

/// A trial for each call and fault: host number (counting from `first`), call index and fault.
fn trials(first: usize, faults: &[Fault]) -> Vec<(usize, usize, Fault)> {
    let rows =
        (0..TRIES).flat_map(|call_index| faults.iter().map(move |fault| (call_index, *fault)));
    rows.enumerate().map(|(n, (call_index, fault))| (first + n, call_index, fault)).collect()
}

async fn probe(client: &Client, hosts: Vec<String>) -> v1::Outcome {
    let mutation = client.new_mutation().await.unwrap();
    let request = v1::ProbeHostsRequest { mutation, hosts, class: "monitoring-alerts".to_owned() };
    let call = client.call(request, async |channel, request| {
        OperationsClient::new(channel).probe_hosts(request).await
    });
    let outcome = call.await.unwrap();
    client.record_revision(outcome.revision);
    outcome
}

async fn retry(client: &Client, operation: &str) -> v1::Outcome {
    let mutation = client.new_mutation().await.unwrap();
    let request = v1::RetryOperationRequest { mutation, operation: operation.to_owned() };
    let call = client.call(request, async |channel, request| {
        OperationsClient::new(channel).retry_operation(request).await
    });
    call.await.unwrap()
}

/// The probe's child operation for this host.
async fn child_of(client: &Client, operation: &str, host: &str) -> v1::Operation {
    let filter = format!("parent={operation} AND host={host}");
    let page = Some(v1::Page { filter, ..Default::default() });
    let request = v1::ListOperationsRequest { page, ..Default::default() };
    let call = client.call(request, async |channel, request| {
        OperationsClient::new(channel).list_operations(request).await
    });
    let mut children = call.await.unwrap().operations;
    assert_eq!(children.len(), 1, "of {operation} on {host}");
    children.remove(0)
}

pub async fn inject_faults(tally: &Arc<FaultTally>) {
    let mut env = FaultEnv::start(HOSTS, tally).await;
    for number in 0..HOSTS {
        await_host(&env.client, &host_name(number), |host| host.fencing == "watchdog").await;
    }
    // Injects each fault, including a hang, into each call.
    env.script.hold();
    let mut faults = FAULTS.to_vec();
    faults.push(Fault::Holds);
    run_concurrently(trials(1, &faults), async |(number, call_index, fault)| {
        let trial = start_trial(&env, number, call_index, fault).await;
        check(&env, &trial).await;
    })
    .await;
    env.script.release();

    // Cancels during a call, whose response then arrives late.
    env.script.hold();
    let started =
        run_concurrently(trials(1, &[Fault::Holds]), async |(number, call_index, fault)| {
            let trial = start_trial(&env, number, call_index, fault).await;
            await_injected(&env, &trial).await;
            cancel(&env.client, &trial.operation).await.unwrap();
            trial
        })
        .await;
    env.script.release();
    run_concurrently(started, async |trial| check_cancelled(&env, &trial).await).await;

    // Loses the leader while another node's hosts are probed. Then loses the probed hosts: briefly, and for longer than
    // their lease.
    let leader = env.lab.leader().await;
    lose_node(&mut env, leader, (leader + 1) % NODES, "leader lost").await;
    lose_node(&mut env, (leader + 1) % NODES, (leader + 1) % NODES, "host lost (on)").await;
    lose_node(&mut env, (leader + 2) % NODES, (leader + 2) % NODES, "host lost, lapsed (on)").await;
    env.lab.cluster.stop().await;
}

async fn start_trial(env: &FaultEnv, number: usize, call_index: usize, fault: Fault) -> Trial {
    let host = host_name(number);
    env.script.arm_after(&host, call_index, fault, Fault::Fails);
    let hosts = vec![host.clone(), host_name(HEALTHY)];
    let operation = probe(&env.client, hosts).await.operation;
    Trial { host, call_index, fault, operation }
}

async fn await_injected(env: &FaultEnv, trial: &Trial) {
    until("the call with the fault", async || env.script.injected_call(&trial.host).is_some())
        .await;
}

fn record(env: &FaultEnv, trial: &Trial, label: &str) {
    let call = env.script.injected_call(&trial.host).expect("the call with the fault was made");
    env.tally.record("probe", format!("{call}-{}", trial.call_index + 1), label);
}

/// Checks that the probe is done, or that it is stuck with a reason and succeeds when retried.
async fn check(env: &FaultEnv, trial: &Trial) {
    let Trial { host, call_index, fault, operation } = trial;
    let what = format!("probe of {host} at call {call_index} {fault:?}");
    let parent = env.client.wait(operation, LIMIT, |_| ()).await.unwrap();
    let child = child_of(&env.client, operation, host).await;
    let is_failure = matches!(fault, Fault::Fails | Fault::ResponseLost | Fault::Holds);
    // All calls before the faulty one fail too.
    let failures = call_index + usize::from(is_failure);
    assert_eq!(child.failures as usize, failures, "{what}: {child:?}");
    if failures == TRIES {
        assert_eq!((&*child.status, &*parent.status), ("stuck", "stuck"), "{what}: {child:?}");
        let expected_text = match fault {
            Fault::Holds => "no answer in",
            Fault::ResponseLost => "lost",
            Fault::None | Fault::Fails | Fault::Twice | Fault::Panics => "fails",
        };
        assert!(child.message.contains(expected_text), "{what}: {}", child.message);
        retry(&env.client, &child.id).await;
        let again = env.client.wait(&child.id, LIMIT, |_| ()).await.unwrap();
        assert_eq!(again.status, "done", "{what}: {again:?}");
    } else {
        assert_eq!((&*child.status, &*parent.status), ("done", "done"), "{what}: {child:?}");
        assert!(child.message.starts_with("answered in"), "{what}: {}", child.message);
    }
    let healthy = child_of(&env.client, operation, &host_name(HEALTHY)).await;
    assert_eq!((&*healthy.status, healthy.failures), ("done", 0), "{what}: {healthy:?}");
    // A call that panics is repeated. A host that gets a new lease also makes this call, so there may be more.
    let extra_calls = usize::from(is_failure || *fault == Fault::Panics);
    assert!(env.script.calls(host).len() > call_index + extra_calls, "{what}");
    record(env, trial, &format!("{fault:?}"));
}

/// Checks that the probe stays cancelled after the late response, and that the next probe succeeds.
async fn check_cancelled(env: &FaultEnv, trial: &Trial) {
    let Trial { host, call_index, operation, .. } = trial;
    let next = probe(&env.client, vec![host.clone()]).await.operation;
    let next = env.client.wait(&next, LIMIT, |_| ()).await.unwrap();
    assert_eq!(next.status, "done", "{host}: {next:?}");
    let parent = env.client.wait(operation, LIMIT, |_| ()).await.unwrap();
    let child = child_of(&env.client, operation, host).await;
    for row in [&parent, &child] {
        assert_eq!((&*row.status, &*row.message), ("rolled_back", "cancelled"), "{row:?}");
    }
    assert!(env.script.calls(host).len() > call_index + 1, "{host}: the second probe made no call");
    record(env, trial, "cancelled, None");
}

/// Loses node `lost` while hosts of node `probed_node` are probed.
async fn lose_node(env: &mut FaultEnv, lost: usize, probed_node: usize, label: &str) {
    env.lab.await_voters(NODES).await;
    env.script.hold();
    let numbers: Vec<usize> =
        (1..HOSTS).filter(|number| number % NODES == probed_node).take(TRIES).collect();
    let trials = run_concurrently(
        numbers.into_iter().enumerate().collect(),
        async |(call_index, number)| {
            let trial = start_trial(env, number, call_index, Fault::Holds).await;
            await_injected(env, &trial).await;
            trial
        },
    )
    .await;
    env.lab.cluster.stop_node(lost).await;
    env.script.release();
    if label.contains("lapsed") {
        let client = &env.client;
        until("the host is lost", async || host(client, &trials[0].host).await.status == "lost")
            .await;
    }
    env.lab.cluster.start_node(lost).await.unwrap();
    let env = &*env;
    run_concurrently(trials, async |trial| {
        let parent = env.client.wait(&trial.operation, LIMIT, |_| ()).await.unwrap();
        let child = child_of(&env.client, &trial.operation, &trial.host).await;
        assert_eq!(parent.status, "done", "{label}: {child:?}");
        assert!(child.message.starts_with("answered in"), "{label}: {child:?}");
        assert_eq!(child.failures as usize, trial.call_index, "{label}: {child:?}");
        record(env, &trial, label);
    })
    .await;
}
