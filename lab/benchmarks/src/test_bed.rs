//! The test bed: a NovaCron cluster and an etcd cluster on the same machine.

use std::{path::PathBuf, time::Duration};

use anyhow::{Result, ensure};
use client::Client;
use tonic::transport::Channel;

use crate::{
    etcd::Etcd,
    load::{LoadClients, LoadDuration, LoadStats, run_closed_loop},
    novacron::{CLIENTS_PER_CONNECTION, NovaCron},
    results::{Results, Target},
};

/// The sizes and durations of a run.
#[derive(Clone, Debug)]
pub(crate) struct RunConfig {
    /// Measurements per result, alternating between NovaCron and the baseline.
    pub(crate) rounds: usize,
    /// Duration of each load.
    pub(crate) duration: LoadDuration,
    /// The numbers of concurrent clients to measure.
    pub(crate) clients: Vec<usize>,
    /// Number of VMs for the list and idle benchmarks.
    pub(crate) vms: usize,
    /// Divisor for the numbers of hosts and VMs in the placement benchmarks.
    pub(crate) scale_divisor: u64,
    /// Number of times that the leader is killed.
    pub(crate) leader_kills: usize,
    /// Duration of the idle measurement.
    pub(crate) idle_duration: Duration,
    /// Duration of the fixed-rate load of reads and writes.
    pub(crate) mixed_duration: Duration,
    /// Number of watchers.
    pub(crate) watchers: usize,
    /// Repetitions with real guests, such as boots and migrations.
    pub(crate) guest_rounds: usize,
    /// Delay before a measurement, so that earlier activity ends: an election after a pause, or a guest's shutdown.
    pub(crate) settle_time: Duration,
}

impl RunConfig {
    /// The full run, as published.
    pub(crate) fn full(clients: Vec<usize>) -> RunConfig {
        let (warm_up, measured) = (Duration::from_secs(1), Duration::from_secs(4));
        RunConfig {
            rounds: 3,
            duration: LoadDuration { warm_up, measured },
            clients,
            vms: 10_000,
            scale_divisor: 1,
            leader_kills: 20,
            idle_duration: Duration::from_secs(60),
            mixed_duration: Duration::from_secs(300),
            watchers: 1_000,
            guest_rounds: 12,
            settle_time: Duration::from_secs(2),
        }
    }

    /// A smoke test.
    pub(crate) fn short() -> RunConfig {
        let (warm_up, measured) = (Duration::from_millis(200), Duration::from_millis(500));
        RunConfig {
            rounds: 1,
            duration: LoadDuration { warm_up, measured },
            clients: vec![2],
            vms: 50,
            scale_divisor: 100,
            leader_kills: 1,
            idle_duration: Duration::from_secs(1),
            mixed_duration: Duration::from_secs(1),
            watchers: 10,
            guest_rounds: 1,
            settle_time: Duration::from_millis(300),
        }
    }
}

/// The two clusters.
pub(crate) struct TestBed {
    pub(crate) config: RunConfig,
    pub(crate) ours: NovaCron,
    pub(crate) etcd: Etcd,
}

/// The results of one load on both clusters, by round.
pub(crate) struct PairedStats {
    ours: Vec<LoadStats>,
    etcd: Vec<LoadStats>,
    /// Bytes of NovaCron's log per request, including the entries that follow from it.
    log_bytes_per_request: Vec<u64>,
}

impl TestBed {
    pub(crate) async fn start(programs: PathBuf, config: RunConfig) -> Result<TestBed> {
        let (etcd, ours) = (Etcd::start().await?, NovaCron::start(programs).await?);
        Ok(TestBed { config, ours, etcd })
    }

    /// Returns `count` NovaCron clients, which share connections.
    pub(crate) async fn clients(&self, count: usize) -> Result<Vec<Client>> {
        self.ours.pooled_clients(count).await
    }

    /// Returns `count` etcd channels, which share connections.
    pub(crate) async fn channels(&self, count: usize) -> Result<Vec<Channel>> {
        let connections = self.etcd.channels(count.div_ceil(CLIENTS_PER_CONNECTION)).await?;
        Ok(connections.into_iter().cycle().take(count).collect())
    }

    /// Loads both clusters alternately in each round. The other cluster is suspended, so that its background work does
    /// not interfere. `ours` gets the round's number; `etcd` gets NovaCron's log bytes per request.
    pub(crate) async fn run_on_both(
        &self,
        ours: impl AsyncFn(usize) -> Result<LoadClients>,
        etcd: impl AsyncFn(usize) -> Result<LoadClients>,
    ) -> Result<PairedStats> {
        let mut both =
            PairedStats { ours: Vec::new(), etcd: Vec::new(), log_bytes_per_request: Vec::new() };
        for round in 0..self.config.rounds {
            self.etcd.pause()?;
            let workers = ours(round).await?;
            let before = self.ours.logged_bytes().await?;
            let stats = run_closed_loop(workers, self.config.duration).await?;
            let logged = (self.ours.logged_bytes().await? - before) / stats.total;
            both.ours.push(stats);
            both.log_bytes_per_request.push(logged);
            self.ours.pause()?;
            self.etcd.resume(self.config.settle_time).await?;
            let workers = etcd(usize::try_from(logged)?).await?;
            both.etcd.push(run_closed_loop(workers, self.config.duration).await?);
            self.ours.resume(self.config.settle_time).await?;
        }
        Ok(both)
    }
}

impl PairedStats {
    /// Records throughput, latency and CPU time. The target throughput is `target_ratio` that of etcd.
    pub(crate) fn record(
        &self,
        results: &mut Results,
        row: u8,
        case: &str,
        target_ratio: f64,
    ) -> Result<()> {
        ensure!(self.ours.len() == self.etcd.len(), "a round is missing");
        let all = |figure: fn(&LoadStats) -> f64| {
            (self.ours.iter().map(figure).collect(), self.etcd.iter().map(figure).collect())
        };
        results.add_with_baseline(
            row,
            case,
            "per s",
            all(|stats| stats.per_s),
            "etcd",
            Target::TimesAtLeast(target_ratio),
        );
        results.add_with_baseline(
            row,
            case,
            "ms, p50",
            all(|stats| stats.p50_ms),
            "etcd",
            Target::None,
        );
        results.add_with_baseline(
            row,
            case,
            "ms, p99",
            all(|stats| stats.p99_ms),
            "etcd",
            Target::TimesAtMost(1.0),
        );
        let cpu_us = all(|stats| stats.cpu_us);
        results.add_with_baseline(
            row,
            case,
            "µs of processors for each",
            cpu_us,
            "etcd",
            Target::None,
        );
        Ok(())
    }

    /// Like `record`, and records the log bytes per write, which is also the size of etcd's values.
    pub(crate) fn record_with_log_bytes(
        &self,
        results: &mut Results,
        row: u8,
        case: &str,
        target_ratio: f64,
    ) -> Result<()> {
        self.record(results, row, case, target_ratio)?;
        let log_bytes_per_request =
            self.log_bytes_per_request.iter().map(|bytes| *bytes as f64).collect();
        results.add(row, case, "bytes of the log for each", log_bytes_per_request, Target::None);
        Ok(())
    }
}
