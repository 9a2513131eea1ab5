//! Scaling with the number of nodes, the number of VMs, and network latency. No other system is the baseline: compare
//! each series with its first value.

mod features;

use std::{path::Path, time::Duration};

use anyhow::Result;
use lab::{ClusterOptions, Hosts};

use crate::{
    load::{LoadClient, LoadClients, LoadDuration, LoadStats, run_closed_loop},
    novacron::{NODES, NovaCron},
    page::Layout,
    results::{Results, Target},
    row::{
        failover::kill_leader,
        idle::{IdleUsage, SETTLE_TIME, restart_times},
        lists::{self, TIMEOUT, WRITERS, create_vms},
        reads::{GetLock, KEY},
        writes::{LabelUpdater, LockToggle, Writer, create},
    },
};

/// The sizes and durations of a run.
#[derive(Clone, Debug)]
pub(crate) struct GrowthConfig {
    nodes: Vec<usize>,
    vms: Vec<usize>,
    /// The hosts of the cluster that uses many features.
    hosts: usize,
    /// The maximum packet delays between nodes to measure.
    delays: Vec<Duration>,
    /// Measurements per result.
    rounds: usize,
    /// Duration of each load.
    duration: LoadDuration,
    clients: usize,
    /// Duration of the idle measurement.
    idle: Duration,
}

impl GrowthConfig {
    /// The full run, as published.
    pub(crate) fn full() -> GrowthConfig {
        let (warm_up, measured) = (Duration::from_secs(1), Duration::from_secs(4));
        GrowthConfig {
            nodes: vec![3, 5, 7],
            vms: vec![1_000, 10_000, 100_000],
            hosts: 100,
            // The average delay is half of the maximum.
            delays: [0, 20, 100].map(Duration::from_millis).to_vec(),
            rounds: 3,
            duration: LoadDuration { warm_up, measured },
            clients: 64,
            idle: Duration::from_secs(30),
        }
    }

    /// A smoke test.
    pub(crate) fn short() -> GrowthConfig {
        let (warm_up, measured) = (Duration::from_millis(200), Duration::from_millis(500));
        GrowthConfig {
            nodes: vec![3],
            vms: vec![20, 50],
            hosts: 4,
            delays: [0, 20].map(Duration::from_millis).to_vec(),
            rounds: 1,
            duration: LoadDuration { warm_up, measured },
            clients: 2,
            idle: Duration::from_millis(500),
        }
    }
}

const WITH_NODES: u8 = 1;
const WITH_VMS: u8 = 2;
const WITH_LATENCY: u8 = 3;
const WITH_FEATURES: u8 = 4;

pub(crate) const PAGE: Layout = Layout {
    head: "\
# Growth

This page shows how a cluster performs as it grows. `make bench NAME=growth` writes it and `growth.json`. All nodes and the
load generators run on one machine, so more nodes share the same processors. A figure that was measured in rounds is
their median, with the lowest and the highest value.

",
    rows: &[
        (WITH_NODES, "Number of nodes"),
        (WITH_VMS, "Number of VMs, on three nodes"),
        (WITH_LATENCY, "Network latency, on three nodes"),
        (WITH_FEATURES, "100,000 VMs with many features, compared with 10,000"),
    ],
    has_baselines: false,
};

/// Measures the selected series. `wanted` says whether any of the given row numbers is selected.
pub(crate) async fn measure(
    config: &GrowthConfig,
    wanted: impl Fn(&[u8]) -> bool,
    programs: &Path,
    results: &mut Results,
) -> Result<()> {
    if wanted(&[WITH_NODES]) {
        for nodes in &config.nodes {
            measure_node_count(*nodes, config, programs, results).await?;
        }
    }
    if wanted(&[WITH_VMS]) {
        measure_vm_counts(config, programs, results).await?;
    }
    if wanted(&[WITH_LATENCY]) {
        measure_latency(config, programs, results).await?;
    }
    if wanted(&[WITH_FEATURES]) {
        features::measure(config, programs, results).await?;
    }
    Ok(())
}

async fn measure_node_count(
    nodes: usize,
    config: &GrowthConfig,
    programs: &Path,
    results: &mut Results,
) -> Result<()> {
    let options = ClusterOptions {
        // Make all nodes voters.
        settings: vec![("voters-max", nodes as u64)],
        ..NovaCron::options(nodes, Hosts::Simulated, programs.to_owned())
    };
    let mut ours = NovaCron::start_with_options(options).await?;
    let case = |what: &str| format!("{nodes} nodes, {what}, {} clients", config.clients);
    let locks = async |round| locks(&ours, "nodes", config.clients, round).await;
    let stats = run_rounds(config, locks).await?;
    record(results, WITH_NODES, &case("locks"), &stats);
    let writer = Writer::unary(ours.clients(1).await?.remove(0));
    LockToggle::named(writer, KEY).request().await?;
    let reads = async |_| {
        let clients = ours.pooled_clients(config.clients).await?.into_iter();
        Ok(clients.map(|client| Box::new(GetLock::new(client, false)) as _).collect())
    };
    let stats = run_rounds(config, reads).await?;
    record(results, WITH_NODES, &case("linearizable reads"), &stats);
    let mut took = Vec::new();
    for kill in 0..config.rounds {
        took.push(kill_leader(&mut ours, kill).await?);
    }
    let case = format!("{nodes} nodes, a leader is killed");
    results.add(WITH_NODES, &case, "s to the next change", took, Target::None);
    Ok(())
}

async fn measure_vm_counts(
    config: &GrowthConfig,
    programs: &Path,
    results: &mut Results,
) -> Result<()> {
    let options = NovaCron::options(NODES, Hosts::Simulated, programs.to_owned());
    let mut ours = NovaCron::start_with_options(options).await?;
    // The VMs whose labels are changed count towards the total.
    let label = |number: usize| format!("label-{number}");
    for (number, client) in ours.pooled_clients(config.clients).await?.into_iter().enumerate() {
        create(&Writer::unary(client), &label(number), true).await?;
    }
    let mut created = 0;
    for vms in config.vms.iter().copied() {
        let list_vm_count = vms - config.clients;
        create_vms(&ours.pooled_clients(WRITERS).await?, created..list_vm_count, true).await?;
        created = list_vm_count;
        ours.wait_until_idle(TIMEOUT).await?;
        let labels = async |_| {
            let writers = ours.pooled_clients(config.clients).await?.into_iter().map(Writer::unary);
            let worker = |(number, writer)| {
                Box::new(LabelUpdater::for_existing_vm(writer, label(number))) as _
            };
            Ok(writers.enumerate().map(worker).collect())
        };
        let stats = run_rounds(config, labels).await?;
        record(
            results,
            WITH_VMS,
            &format!("{vms} VMs, labels, {} clients", config.clients),
            &stats,
        );
        let case = format!("{vms} VMs");
        let (p95, full_list_ms) = lists::list_times(&ours, list_vm_count, config.rounds).await?;
        results.add(WITH_VMS, &case, "ms, p95 of the first page", vec![p95], Target::None);
        results.add(WITH_VMS, &case, "ms for the whole list", full_list_ms, Target::None);
        tokio::time::sleep(SETTLE_TIME.min(config.idle * 3)).await;
        let idle = IdleUsage::measure(&ours.pids()?, config.idle).await?;
        let (cpu, memory) = (idle.busiest_percent(), idle.memory_mib());
        results.add(WITH_VMS, &case, "% of a core, nothing is asked", cpu, Target::None);
        results.add(WITH_VMS, &case, "MiB of memory, the largest node", memory, Target::None);
        let took = restart_times(&mut ours, config.rounds).await?;
        results.add(WITH_VMS, &case, "s from a start to an answered read", took, Target::None);
    }
    Ok(())
}

async fn measure_latency(
    config: &GrowthConfig,
    programs: &Path,
    results: &mut Results,
) -> Result<()> {
    if let Err(why) = lab::bridges_are_possible().and_then(|()| lab::late_packets_are_possible()) {
        println!("SKIPPED: network latency: {why}");
        return Ok(());
    }
    let options = NovaCron::options(NODES, Hosts::Bridged, programs.to_owned());
    let ours = NovaCron::start_with_options(options).await?;
    for max_delay in &config.delays {
        let delayed = (0..NODES).filter(|_| !max_delay.is_zero());
        let delayed = delayed.map(|node| ours.cluster.delay_packets(node, *max_delay));
        let delayed = delayed.collect::<Result<Vec<_>>>()?;
        let before = raft_term(&ours).await?;
        for clients in [1, config.clients] {
            let max_ms = max_delay.as_millis();
            let prefix = format!("late-{max_ms}");
            let locks = async |round| locks(&ours, &prefix, clients, round).await;
            let case = format!("up to {max_ms} ms late, locks, {clients} clients");
            record(results, WITH_LATENCY, &case, &run_rounds(config, locks).await?);
        }
        let elections = (raft_term(&ours).await? - before) as f64;
        let case = format!("up to {} ms late", max_delay.as_millis());
        results.add(WITH_LATENCY, &case, "terms meanwhile", vec![elections], Target::None);
        delayed.into_iter().try_for_each(|delayed| delayed.end().map(drop))?;
        ours.cluster.await_voters(NODES).await?;
    }
    Ok(())
}

async fn raft_term(ours: &NovaCron) -> Result<u64> {
    Ok(lab::status(&ours.cluster.client()?).await?.term)
}

/// Returns clients that each acquire and release their own lock.
async fn locks(ours: &NovaCron, prefix: &str, clients: usize, round: usize) -> Result<LoadClients> {
    let writers = ours.pooled_clients(clients).await?.into_iter().map(Writer::unary);
    let lock = |(number, writer)| {
        LockToggle::named(writer, &format!("{prefix}-{clients}-{round}-{number}"))
    };
    Ok(writers.enumerate().map(|numbered| Box::new(lock(numbered)) as _).collect())
}

/// Runs the same load in each round.
async fn run_rounds(
    config: &GrowthConfig,
    workers: impl AsyncFn(usize) -> Result<LoadClients>,
) -> Result<Vec<LoadStats>> {
    let mut stats = Vec::new();
    for round in 0..config.rounds {
        stats.push(run_closed_loop(workers(round).await?, config.duration).await?);
    }
    Ok(stats)
}

fn record(results: &mut Results, row: u8, case: &str, stats: &[LoadStats]) {
    let all = |figure: fn(&LoadStats) -> f64| stats.iter().map(figure).collect();
    results.add(row, case, "per s", all(|stats| stats.per_s), Target::None);
    results.add(row, case, "ms, p50", all(|stats| stats.p50_ms), Target::None);
    results.add(row, case, "ms, p99", all(|stats| stats.p99_ms), Target::None);
}
