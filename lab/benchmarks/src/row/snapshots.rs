//! Row 8: write latency while every node builds Raft snapshots continuously, compared with a cluster that builds none.

use std::path::Path;

use anyhow::Result;
use lab::{ClusterOptions, Hosts};

use crate::{
    load::{LoadClients, run_fixed_rate},
    novacron::{NODES, NovaCron},
    results::{Results, Target},
    row::{
        lists::{TIMEOUT, WRITERS, create_vms},
        mixed::MixedClient,
    },
    test_bed::RunConfig,
};

/// Writes per second.
const PER_S: u32 = 1_000;
/// A snapshot threshold, in entries, so low that the next snapshot is always due.
const SNAPSHOT_ENTRIES: u64 = 100;

/// Multiple of the usual load duration, since the p99 of a short load is noisy.
const DURATION_FACTOR: u32 = 3;

pub(crate) async fn measure(
    config: &RunConfig,
    programs: &Path,
    results: &mut Results,
) -> Result<()> {
    let (snapshotting, default_cluster) = (
        start(config, programs, Some(SNAPSHOT_ENTRIES)).await?,
        start(config, programs, None).await?,
    );
    let (mut ours, mut baseline) = (Vec::new(), Vec::new());
    for _ in 0..config.rounds {
        for (cluster, times) in [(&snapshotting, &mut ours), (&default_cluster, &mut baseline)] {
            cluster.resume(config.settle_time).await?;
            let clients = cluster.pooled_clients(WRITERS).await?.into_iter();
            let change = |client| Box::new(MixedClient::new(client, config.vms, 0)) as _;
            let workers: LoadClients = clients.map(change).collect();
            times.push(
                run_fixed_rate(workers, PER_S, DURATION_FACTOR * config.duration.measured)
                    .await?
                    .p99_ms,
            );
            cluster.pause()?;
        }
    }
    let case =
        format!("{PER_S} changes a second, of {} VMs, while snapshots are written", config.vms);
    results.add_with_baseline(
        8,
        &case,
        "ms, p99",
        (ours, baseline),
        "while none is",
        Target::TimesAtMost(2.0),
    );
    Ok(())
}

/// Starts a cluster, creates its VMs, and suspends it.
async fn start(
    config: &RunConfig,
    programs: &Path,
    snapshot_entries: Option<u64>,
) -> Result<NovaCron> {
    let options = NovaCron::options(NODES, Hosts::Simulated, programs.to_owned());
    let ours = NovaCron::start_with_options(ClusterOptions { snapshot_entries, ..options }).await?;
    create_vms(&ours.pooled_clients(WRITERS).await?, 0..config.vms, true).await?;
    ours.wait_until_idle(TIMEOUT).await?;
    ours.pause()?;
    Ok(ours)
}
