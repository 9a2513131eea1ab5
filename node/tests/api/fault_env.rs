//! A cluster of simulated hosts whose drivers inject faults according to a `Script`.
//!
//! A test arms `script` with a fault for a VM's n-th driver call, requests an operation, checks the result with
//! `await_vm`, and records it in `tally`. An instance is a VM's presence on one host.

use std::sync::Arc;

use client::Client;
use domain::instance::ObservedState;
use eventually::eventually;
use futures_util::{StreamExt, stream};

use crate::{
    compute::migration::{schedule_host, set},
    harness::{Lab, get_vm},
    scripted::{Fault, Script},
    tally::FaultTally,
};

/// A VM's expected phase and number of instances.
pub type ExpectedState = (&'static str, usize);

pub const DELETED: ExpectedState = ("gone", 0);
pub const RUNNING: ExpectedState = ("running", 1);
pub const STOPPED: ExpectedState = ("stopped", 1);
pub const PAUSED: ExpectedState = ("paused", 1);

pub const FAULTS: [Fault; 4] = [Fault::Fails, Fault::ResponseLost, Fault::Twice, Fault::Panics];
/// The number of nodes. Host `n` is driven by node `n % NODES`.
pub const NODES: usize = 3;

pub struct FaultEnv {
    pub lab: Lab,
    pub client: Client,
    pub script: Arc<Script>,
    pub tally: Arc<FaultTally>,
}

/// The name of the host with this index: 0 is `host-0001`.
pub fn host_name(number: usize) -> String {
    format!("host-{:04}", number + 1)
}

impl FaultEnv {
    pub async fn start(hosts: usize, tally: &Arc<FaultTally>) -> FaultEnv {
        let script = Script::new();
        let hook = script.clone();
        let lab = Lab::start_with_hook(NODES, hosts, Arc::new(move |host| hook.wrap(host))).await;
        lab.await_voters(NODES).await;
        lab.create_image("tiny").await;
        let client = lab.client();
        // High limits, so that blocked migrations do not make others queue; short times, so that the tests end sooner.
        for (setting, value) in [
            ("migrations-workers", 200),
            ("migrations-per-host", 100),
            ("host-lease-ttl-ms", 10_000),
            ("stop-grace-ms", 3_000),
        ] {
            set(&client, setting, value).await;
        }
        FaultEnv { lab, client, script, tally: tally.clone() }
    }

    /// Uncordons the hosts that `is_open` accepts, and cordons the rest.
    pub async fn set_schedulable(&self, hosts: &[String], is_open: impl Fn(&str) -> bool) {
        let verbs = hosts.iter().map(|host| (host, is_open(host))).collect();
        run_concurrently(verbs, async |(host, is_open)| {
            let verb = if is_open { "uncordon" } else { "cordon" };
            schedule_host(&self.client, host, verb).await
        })
        .await;
    }

    /// Waits until the cluster's state and the hosts both match `expected`, on a host that `may_be_on` accepts.
    pub async fn await_vm(
        &self,
        vm: &str,
        expected: ExpectedState,
        may_be_on: impl Fn(&str) -> bool,
        what: &str,
    ) {
        eventually(async || {
            let row = get_vm(&self.client, vm).await;
            let phase = row.as_ref().map_or("gone", |row| row.phase.as_str()).to_owned();
            let instances = self.script.instances(vm).await;
            let is_in_state = instances.values().all(|observed| match expected.0 {
                "running" => *observed == ObservedState::Running,
                "paused" => matches!(observed, ObservedState::Paused | ObservedState::Arrived),
                _ => matches!(observed, ObservedState::Ready | ObservedState::Stopped(_)),
            });
            let host = row.map(|row| row.host).unwrap_or_default();
            let is_on_host = instances.keys().all(|at| *at == host && may_be_on(at));
            if phase == expected.0 && instances.len() == expected.1 && is_in_state && is_on_host {
                return Ok(());
            }
            Err(format!("{what}: {vm} is {phase} on {host}, {instances:?}"))
        })
        .await;
    }
}

/// Runs `make` for all items, 64 at a time, and returns the results in order.
pub async fn run_concurrently<T, F: Future>(
    items: Vec<T>,
    make: impl Fn(T) -> F,
) -> Vec<F::Output> {
    stream::iter(items).map(make).buffered(64).collect().await
}
