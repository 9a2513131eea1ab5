//! The operation queue workload: starts operations that probe hosts, in two queue classes. Some acknowledged requests
//! are repeated. At the end, all operations are read.

use std::{
    sync::{
        Arc,
        atomic::{AtomicU64, Ordering},
    },
    time::{Duration, Instant},
};

use client::{
    Client, Error,
    v1::{self, operations_client::OperationsClient},
};
use serde_json::{Value, json};
use tokio::task::JoinSet;

use super::{Load, think};
use crate::history::Process;

pub(crate) const MODEL: &str = "queue";

const CLASSES: [&str; 2] = ["monitoring-alerts", "cost-analysis"];
/// The page size for lists.
const PAGE_SIZE: u32 = 500;
/// How long operations may take to end after all faults are healed.
const CONVERGE_TIMEOUT: Duration = Duration::from_secs(90);
/// The polling interval.
const POLL_INTERVAL: Duration = Duration::from_secs(1);

/// Counts the probes, to name them.
#[derive(Default)]
pub(crate) struct Queue {
    probe_count: AtomicU64,
}

impl Queue {
    /// Starts clients that probe hosts until the load stops.
    pub(crate) fn spawn_clients(
        self: &Arc<Queue>,
        load: &Load,
        clients: u64,
        seed: u64,
    ) -> JoinSet<()> {
        let mut all = JoinSet::new();
        for number in 0..clients {
            let (queue, load) = (self.clone(), load.clone());
            let mut random = fastrand::Rng::with_seed(seed ^ (number << 32));
            all.spawn(async move {
                let mut process = load.history.process(MODEL);
                while !load.is_stopped() {
                    think(&mut random, 500..4_000).await;
                    let name = format!("q{}", queue.probe_count.fetch_add(1, Ordering::Relaxed));
                    probe(&load, &mut process, &name, &mut random).await;
                }
            });
        }
        all
    }
}

async fn probe(load: &Load, process: &mut Process, name: &str, random: &mut fastrand::Rng) {
    let client = load.write_client(random);
    // A request that is never sent is not recorded.
    let Ok(Some(mutation)) = client.new_mutation().await else { return };
    let class = CLASSES[random.usize(..CLASSES.len())].to_owned();
    let call = process.invoke("probe", name, json!({ "class": class }));
    let request = v1::ProbeHostsRequest { mutation: Some(mutation), hosts: Vec::new(), class };
    let response = send(client, request.clone()).await;
    let to_json =
        |done: &v1::Outcome| json!({ "operation": done.operation, "etag": done.revision });
    call.record_write(&response, to_json);
    if let Ok(done) = response
        && random.u8(..100) < 20
    {
        let call = process.invoke("again", name, json!({ "etag": done.revision }));
        call.record_write(&send(load.write_client(random), request).await, to_json);
    }
}

async fn send(client: &Client, request: v1::ProbeHostsRequest) -> Result<v1::Outcome, Error> {
    let sent = client.call(request, async |channel, request| {
        OperationsClient::new(channel).probe_hosts(request).await
    });
    sent.await
}

/// Waits until the operations of every kind have ended, and records their final states in the history.
///
/// # Errors
/// If they cannot be listed.
pub(crate) async fn record_final_states(load: &Load) -> Result<(), Error> {
    let begun = Instant::now();
    let all = loop {
        let all = list(&load.long_wait_client).await?;
        let has_ended = |it: &v1::Operation| it.done || it.status == "stuck";
        if all.iter().all(has_ended) || begun.elapsed() > CONVERGE_TIMEOUT {
            break all;
        }
        tokio::time::sleep(POLL_INTERVAL).await;
    };
    let mut process = load.history.process(MODEL);
    for operation in all {
        let call = process.invoke("found", &operation.id, Value::Null);
        call.ok(json!({
            "kind": operation.kind,
            "is_part": !operation.parent.is_empty(),
            "status": operation.status,
            "done": operation.done,
            "message": operation.message,
        }));
    }
    Ok(())
}

async fn list(client: &Client) -> Result<Vec<v1::Operation>, Error> {
    let (mut all, mut page) = (Vec::new(), v1::Page { page_size: PAGE_SIZE, ..Default::default() });
    loop {
        let request = v1::ListOperationsRequest { page: Some(page.clone()), freshness: None };
        let listed = client
            .call(request, async |channel, request| {
                OperationsClient::new(channel).list_operations(request).await
            })
            .await?;
        all.extend(listed.operations);
        if listed.next_page_token.is_empty() {
            return Ok(all);
        }
        page.page_token = listed.next_page_token;
    }
}
