//! The test bed: a NovaCron cluster and an etcd cluster on the same machine.

use std::{path::PathBuf, time::Duration};

use anyhow::{Result, ensure};
use client::Client;
use tonic::transport::Channel;

use crate::{
    book::{Aim, Book},
    etcd::Etcd,
    load::{Askers, Lasting, Seen, drive},
    ours::{CLIENTS_OF_CONNECTION, Ours},
};

/// The sizes and durations of a run.
#[derive(Clone, Debug)]
pub(crate) struct Extent {
    /// Measurements per result, alternating between NovaCron and the baseline.
    pub(crate) rounds: usize,
    /// Duration of each load.
    pub(crate) lasting: Lasting,
    /// The numbers of concurrent clients to measure.
    pub(crate) clients: Vec<usize>,
    /// Number of VMs for the list and idle benchmarks.
    pub(crate) vms: usize,
    /// Divisor for the numbers of hosts and VMs in the placement benchmarks.
    pub(crate) fewer: u64,
    /// Number of times that the leader is killed.
    pub(crate) kills: usize,
    /// Duration of the idle measurement.
    pub(crate) idle: Duration,
    /// Duration of the fixed-rate load of reads and writes.
    pub(crate) mixed: Duration,
    /// Number of watchers.
    pub(crate) watchers: usize,
    /// Repetitions with real guests, such as boots and migrations.
    pub(crate) guests: usize,
    /// Delay before a measurement, so that earlier activity ends: an election after a pause, or a guest's shutdown.
    pub(crate) settle: Duration,
}

impl Extent {
    /// The full run, as published.
    pub(crate) fn whole(clients: Vec<usize>) -> Extent {
        let (warm_up, counted) = (Duration::from_secs(1), Duration::from_secs(4));
        Extent {
            rounds: 3,
            lasting: Lasting { warm_up, counted },
            clients,
            vms: 10_000,
            fewer: 1,
            kills: 20,
            idle: Duration::from_secs(60),
            mixed: Duration::from_secs(300),
            watchers: 1_000,
            guests: 12,
            settle: Duration::from_secs(2),
        }
    }

    /// A smoke test.
    pub(crate) fn short() -> Extent {
        let (warm_up, counted) = (Duration::from_millis(200), Duration::from_millis(500));
        Extent {
            rounds: 1,
            lasting: Lasting { warm_up, counted },
            clients: vec![2],
            vms: 50,
            fewer: 100,
            kills: 1,
            idle: Duration::from_secs(1),
            mixed: Duration::from_secs(1),
            watchers: 10,
            guests: 1,
            settle: Duration::from_millis(300),
        }
    }
}

/// The two clusters.
pub(crate) struct Field {
    pub(crate) extent: Extent,
    pub(crate) ours: Ours,
    pub(crate) etcd: Etcd,
}

/// The results of one load on both clusters, by round.
pub(crate) struct Both {
    ours: Vec<Seen>,
    etcd: Vec<Seen>,
    /// Bytes of NovaCron's log per request, including the entries that follow from it.
    logged: Vec<u64>,
}

impl Field {
    pub(crate) async fn start(programs: PathBuf, extent: Extent) -> Result<Field> {
        let (etcd, ours) = (Etcd::start().await?, Ours::start(programs).await?);
        Ok(Field { extent, ours, etcd })
    }

    /// Returns `count` NovaCron clients, which share connections.
    pub(crate) async fn clients(&self, count: usize) -> Result<Vec<Client>> {
        self.ours.many_clients(count).await
    }

    /// Returns `count` etcd channels, which share connections.
    pub(crate) async fn channels(&self, count: usize) -> Result<Vec<Channel>> {
        let few = self.etcd.channels(count.div_ceil(CLIENTS_OF_CONNECTION)).await?;
        Ok(few.into_iter().cycle().take(count).collect())
    }

    /// Loads both clusters alternately in each round. The other cluster is suspended, so that its background work does
    /// not interfere. `ours` gets the round's number; `etcd` gets NovaCron's log bytes per request.
    pub(crate) async fn drive_both(
        &self,
        ours: impl AsyncFn(usize) -> Result<Askers>,
        etcd: impl AsyncFn(usize) -> Result<Askers>,
    ) -> Result<Both> {
        let mut both = Both { ours: Vec::new(), etcd: Vec::new(), logged: Vec::new() };
        for round in 0..self.extent.rounds {
            self.etcd.pause()?;
            let askers = ours(round).await?;
            let before = self.ours.logged_bytes().await?;
            let seen = drive(askers, self.extent.lasting).await?;
            let logged = (self.ours.logged_bytes().await? - before) / seen.made;
            both.ours.push(seen);
            both.logged.push(logged);
            self.ours.pause()?;
            self.etcd.resume(self.extent.settle).await?;
            let askers = etcd(usize::try_from(logged)?).await?;
            both.etcd.push(drive(askers, self.extent.lasting).await?);
            self.ours.resume(self.extent.settle).await?;
        }
        Ok(both)
    }
}

impl Both {
    /// Records throughput, latency and CPU time. The target throughput is `times` that of etcd.
    pub(crate) fn write(&self, book: &mut Book, row: u8, case: &str, times: f64) -> Result<()> {
        ensure!(self.ours.len() == self.etcd.len(), "a round is missing");
        let all = |figure: fn(&Seen) -> f64| {
            (self.ours.iter().map(figure).collect(), self.etcd.iter().map(figure).collect())
        };
        book.beside(row, case, "per s", all(|seen| seen.per_s), "etcd", Aim::TimesAtLeast(times));
        book.beside(row, case, "ms, p50", all(|seen| seen.p50_ms), "etcd", Aim::Told);
        book.beside(row, case, "ms, p99", all(|seen| seen.p99_ms), "etcd", Aim::TimesAtMost(1.0));
        let processors = all(|seen| seen.processors_us);
        book.beside(row, case, "µs of processors for each", processors, "etcd", Aim::Told);
        Ok(())
    }

    /// Like `write`, and records the log bytes per write, which is also the size of etcd's values.
    pub(crate) fn write_changes(
        &self,
        book: &mut Book,
        row: u8,
        case: &str,
        times: f64,
    ) -> Result<()> {
        self.write(book, row, case, times)?;
        let logged = self.logged.iter().map(|bytes| *bytes as f64).collect();
        book.alone(row, case, "bytes of the log for each", logged, Aim::Told);
        Ok(())
    }
}
