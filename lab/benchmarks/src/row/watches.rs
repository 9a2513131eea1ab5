//! Row 9: many watchers of all changes. Measures the delay of events, and checks that no watcher misses any.

use std::{
    sync::{
        Arc,
        atomic::{AtomicU64, Ordering},
    },
    time::{Duration, Instant},
};

use anyhow::{Context, Result, ensure};
use async_trait::async_trait;
use client::{Client, v1};
use tokio::task::JoinSet;
use tonic::{Streaming, transport::Channel};

use crate::{
    api::{self, WatchCreateRequest, watch_client::WatchClient, watch_request::RequestUnion},
    load::{LoadClient, LoadClients, histogram, run_fixed_rate},
    results::{Results, Target},
    row::writes::{EtcdPut, Writer, create, update_label},
    test_bed::TestBed,
};

/// Writes per second, and the number of rounds.
const RATES_AND_ROUNDS: [(u32, usize); 2] = [(100, 3), (OVERLOAD_RATE, 1)];
/// A rate that overloads the machine. Only NovaCron is measured at it: etcd then manages ten writes a second.
const OVERLOAD_RATE: u32 = 1_000;
/// Number of writing clients.
const WRITERS: usize = 32;
/// Events that have not arrived this long after the last write count as lost.
const TIMEOUT: Duration = Duration::from_secs(20);

pub(crate) async fn measure(bed: &TestBed, results: &mut Results) -> Result<()> {
    let begun = Instant::now();
    let watchers = bed.config.watchers;
    for (number, client) in bed.clients(WRITERS).await?.into_iter().enumerate() {
        create(&Writer::unary(client), &format!("{PREFIX}{number}"), true).await?;
    }
    bed.ours.wait_until_idle(TIMEOUT).await?;
    for (writes_per_s, rounds) in RATES_AND_ROUNDS {
        let (mut ours, mut etcd) = (Vec::new(), Vec::new());
        for round in 0..rounds.min(bed.config.rounds) {
            bed.etcd.pause()?;
            let revision = bed.ours.revision().await?;
            let clients = bed.clients(watchers).await?;
            // Create the event that confirms to each watcher that its watch has started.
            let writer = Writer::unary(clients[0].clone());
            create(&writer, &format!("first-{writes_per_s}-{round}"), true).await?;
            let mut watches: Vec<Box<dyn Watcher>> = Vec::new();
            for client in clients {
                watches.push(Box::new(VmWatch::begin(&client, revision).await?));
            }
            let mut workers: LoadClients = Vec::new();
            for (number, client) in bed.clients(WRITERS).await?.into_iter().enumerate() {
                let vm = format!("{PREFIX}{number}");
                workers.push(Box::new(LabelTimeWriter {
                    writer: Writer::unary(client),
                    vm,
                    begun,
                }));
            }
            ours.push(run_round(watches, workers, writes_per_s, bed, begun).await?);
            if writes_per_s == OVERLOAD_RATE {
                bed.etcd.resume(bed.config.settle_time).await?;
                continue;
            }
            bed.ours.pause()?;
            bed.etcd.resume(bed.config.settle_time).await?;
            let mut watches: Vec<Box<dyn Watcher>> = Vec::new();
            for channel in bed.channels(watchers).await? {
                watches.push(Box::new(EtcdWatch::begin(channel).await?));
            }
            let channels = bed.channels(WRITERS).await?.into_iter();
            let put = |channel| Box::new(EtcdTimeWriter { put: EtcdPut::new(channel), begun }) as _;
            match run_round(watches, channels.map(put).collect(), writes_per_s, bed, begun).await {
                Ok(seen) => etcd.push(seen),
                // etcd sometimes fails a write under this load. NovaCron's result is still valid.
                Err(error) => eprintln!("etcd has no result for this round: {error:#}"),
            }
            bed.ours.resume(bed.config.settle_time).await?;
        }
        let all = |figure: fn(&WatchStats) -> f64| {
            (ours.iter().map(figure).collect(), etcd.iter().map(figure).collect())
        };
        let peer = if etcd.is_empty() { "" } else { "etcd" };
        let case = format!("{watchers} watchers, {writes_per_s} changes a second");
        for (unit, values, target) in [
            ("ms, p50", all(|it| it.p50_ms), Target::None),
            ("ms, p99", all(|it| it.p99_ms), Target::AtMost(100.0)),
            ("changes made, per s", all(|it| it.per_s), Target::None),
            ("news that did not come", all(|it| it.lost as f64), Target::AtMost(0.0)),
        ] {
            results.add_with_baseline(9, &case, unit, values, peer, target);
        }
    }
    Ok(())
}

/// The statistics of one round.
struct WatchStats {
    p50_ms: f64,
    p99_ms: f64,
    /// Completed writes per second.
    per_s: f64,
    /// Missed events, summed over all watchers.
    lost: u64,
}

/// An open watch on NovaCron or etcd.
#[async_trait]
trait Watcher: Send {
    /// Waits for events, and returns the request times of their writes, µs since the row began. Skips other events.
    async fn next(&mut self) -> Result<Vec<u64>>;
}

async fn run_round(
    watches: Vec<Box<dyn Watcher>>,
    workers: LoadClients,
    writes_per_s: u32,
    bed: &TestBed,
    begun: Instant,
) -> Result<WatchStats> {
    let expected = Arc::new(AtomicU64::new(u64::MAX));
    let watchers = watches.len() as u64;
    let mut watching = JoinSet::new();
    for mut watcher in watches {
        let expected = expected.clone();
        watching.spawn(async move {
            let (mut times, mut seen) = (histogram()?, 0);
            let mut end = None;
            loop {
                if seen >= expected.load(Ordering::Relaxed) {
                    return anyhow::Ok((times, seen));
                }
                // Nothing signals the last write, so wake up periodically to check.
                let received =
                    tokio::time::timeout(Duration::from_millis(500), watcher.next()).await;
                for sent_us in received.unwrap_or_else(|_| Ok(Vec::new()))? {
                    let delay_us = elapsed_us(begun).saturating_sub(sent_us);
                    times.saturating_record(delay_us.max(1));
                    seen += 1;
                }
                if expected.load(Ordering::Relaxed) < u64::MAX {
                    let end = end.get_or_insert_with(|| Instant::now() + TIMEOUT);
                    if Instant::now() > *end {
                        return Ok((times, seen));
                    }
                }
            }
        });
    }
    let write_stats = run_fixed_rate(workers, writes_per_s, bed.config.duration.measured).await?;
    let write_count = write_stats.measured;
    expected.store(write_count, Ordering::Relaxed);
    let (mut times, mut seen) = (histogram()?, 0);
    while let Some(watcher) = watching.join_next().await {
        let (watcher_times, count) = watcher.context("a watcher panicked")??;
        times.add(watcher_times)?;
        seen += count;
        ensure!(
            count <= write_count,
            "a watcher received {count} changes, but only {write_count} were made"
        );
    }
    let millis = |quantile| times.value_at_quantile(quantile) as f64 / 1_000.0;
    let (p50_ms, p99_ms) = (millis(0.5), millis(0.99));
    Ok(WatchStats { p50_ms, p99_ms, per_s: write_stats.per_s, lost: write_count * watchers - seen })
}

fn elapsed_us(begun: Instant) -> u64 {
    u64::try_from(begun.elapsed().as_micros()).unwrap_or(u64::MAX)
}

/// Writes the current time into a VM's label.
struct LabelTimeWriter {
    writer: Writer,
    vm: String,
    begun: Instant,
}

#[async_trait]
impl LoadClient for LabelTimeWriter {
    async fn request(&mut self) -> Result<()> {
        update_label(&self.writer, &self.vm, elapsed_us(self.begun)).await
    }
}

/// Writes the current time to an etcd key.
struct EtcdTimeWriter {
    put: EtcdPut,
    begun: Instant,
}

/// Prefix of the watched keys and VMs.
const PREFIX: &str = "watched-";
/// End of etcd's key range for that prefix.
const PREFIX_END: &str = "watched.";

#[async_trait]
impl LoadClient for EtcdTimeWriter {
    async fn request(&mut self) -> Result<()> {
        let key = format!("{PREFIX}{}", fastrand::usize(..WRITERS));
        self.put.put_stamped(key, elapsed_us(self.begun)).await
    }
}

struct VmWatch(client::Watch);

impl VmWatch {
    /// Starts a watch from a revision that has a later event. Receiving that event confirms that the watch is running.
    async fn begin(client: &Client, since_revision: u64) -> Result<VmWatch> {
        let kinds = vec!["vm".to_owned()];
        let request = v1::WatchRequest { since_revision, kinds, ..Default::default() };
        let mut watch = client.watch(request);
        let first = tokio::time::timeout(TIMEOUT, watch.next()).await;
        first.context("a watch did not deliver an earlier change")??;
        Ok(VmWatch(watch))
    }
}

#[async_trait]
impl Watcher for VmWatch {
    async fn next(&mut self) -> Result<Vec<u64>> {
        let event = self.0.next().await?;
        let labels = event.changes.iter().filter_map(|change| {
            let vm = change.vm.as_ref().filter(|vm| vm.name.starts_with(PREFIX))?;
            vm.spec.as_ref()?.labels.get("turn")?.parse().ok()
        });
        // The label is 0 when a VM is created.
        Ok(labels.filter(|sent_us| *sent_us > 0).collect())
    }
}

struct EtcdWatch(Streaming<api::WatchResponse>);

impl EtcdWatch {
    async fn begin(channel: Channel) -> Result<EtcdWatch> {
        let create = WatchCreateRequest { key: PREFIX.into(), range_end: PREFIX_END.into() };
        let request =
            api::WatchRequest { request_union: Some(RequestUnion::CreateRequest(create)) };
        // Keep the request stream open, or the watch ends.
        let requests = futures_util::StreamExt::chain(
            futures_util::stream::iter([request]),
            futures_util::stream::pending(),
        );
        let stream = WatchClient::new(channel).max_decoding_message_size(64 << 20);
        let mut stream = { stream }.watch(requests).await?.into_inner();
        let created = stream.message().await?.is_some_and(|it| it.created);
        ensure!(created, "etcd did not start the watch");
        Ok(EtcdWatch(stream))
    }
}

#[async_trait]
impl Watcher for EtcdWatch {
    async fn next(&mut self) -> Result<Vec<u64>> {
        let response = self.0.message().await?.context("etcd ended a watch")?;
        let values = response.events.into_iter().filter_map(|event| {
            let value = event.kv?.value;
            Some(u64::from_le_bytes(*value.first_chunk()?))
        });
        Ok(values.collect())
    }
}
