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
    book::{Aim, Book},
    field::Field,
    load::{Asker, Askers, histogram, pace},
    row::writes::{Maker, Put, create, update},
};

/// Writes per second, and the number of rounds.
const CHANGES: [(u32, usize); 2] = [(100, 3), (MORE, 1)];
/// A rate that overloads the machine. Only NovaCron is measured at it: etcd then manages ten writes a second.
const MORE: u32 = 1_000;
/// Number of writing clients.
const CHANGERS: usize = 32;
/// Events that have not arrived this long after the last write count as lost.
const PATIENCE: Duration = Duration::from_secs(20);

pub(crate) async fn measure(field: &Field, book: &mut Book) -> Result<()> {
    let begun = Instant::now();
    let watchers = field.extent.watchers;
    for (number, client) in field.clients(CHANGERS).await?.into_iter().enumerate() {
        create(&Maker::calls(client), &format!("{PREFIX}{number}"), true).await?;
    }
    field.ours.settled(PATIENCE).await?;
    for (changes, rounds) in CHANGES {
        let (mut ours, mut etcd) = (Vec::new(), Vec::new());
        for round in 0..rounds.min(field.extent.rounds) {
            field.etcd.pause()?;
            let revision = field.ours.revision().await?;
            let clients = field.clients(watchers).await?;
            // Create the event that confirms to each watcher that its watch has started.
            let maker = Maker::calls(clients[0].clone());
            create(&maker, &format!("first-{changes}-{round}"), true).await?;
            let mut follow: Vec<Box<dyn Follow>> = Vec::new();
            for client in clients {
                follow.push(Box::new(Ours::begin(&client, revision).await?));
            }
            let mut askers: Askers = Vec::new();
            for (number, client) in field.clients(CHANGERS).await?.into_iter().enumerate() {
                let vm = format!("{PREFIX}{number}");
                askers.push(Box::new(Change { maker: Maker::calls(client), vm, begun }));
            }
            ours.push(watched(follow, askers, changes, field, begun).await?);
            if changes == MORE {
                field.etcd.resume(field.extent.settle).await?;
                continue;
            }
            field.ours.pause()?;
            field.etcd.resume(field.extent.settle).await?;
            let mut follow: Vec<Box<dyn Follow>> = Vec::new();
            for channel in field.channels(watchers).await? {
                follow.push(Box::new(Etcd::begin(channel).await?));
            }
            let channels = field.channels(CHANGERS).await?.into_iter();
            let put = |channel| Box::new(Stamp { put: Put::new(channel), begun }) as _;
            match watched(follow, channels.map(put).collect(), changes, field, begun).await {
                Ok(seen) => etcd.push(seen),
                // etcd sometimes fails a write under this load. That does not invalidate NovaCron's result.
                Err(error) => eprintln!("etcd has no result for this round: {error:#}"),
            }
            field.ours.resume(field.extent.settle).await?;
        }
        let all = |figure: fn(&Watched) -> f64| {
            (ours.iter().map(figure).collect(), etcd.iter().map(figure).collect())
        };
        let peer = if etcd.is_empty() { "" } else { "etcd" };
        let case = format!("{watchers} watchers, {changes} changes a second");
        book.beside(9, &case, "ms, p50", all(|it| it.p50_ms), peer, Aim::Told);
        let p99 = all(|it| it.p99_ms);
        book.beside(9, &case, "ms, p99", p99, peer, Aim::AtMost(100.0));
        book.beside(9, &case, "changes made, per s", all(|it| it.per_s), peer, Aim::Told);
        let lost = all(|it| it.lost as f64);
        book.beside(9, &case, "news that did not come", lost, peer, Aim::AtMost(0.0));
    }
    Ok(())
}

/// The statistics of one round.
struct Watched {
    p50_ms: f64,
    p99_ms: f64,
    /// Completed writes per second.
    per_s: f64,
    /// Missed events, summed over all watchers.
    lost: u64,
}

/// A watcher.
#[async_trait]
trait Follow: Send {
    /// Waits for events, and returns the request times of their writes, µs since the row began. Skips other events.
    async fn next(&mut self) -> Result<Vec<u64>>;
}

async fn watched(
    follow: Vec<Box<dyn Follow>>,
    askers: Askers,
    changes: u32,
    field: &Field,
    begun: Instant,
) -> Result<Watched> {
    let expected = Arc::new(AtomicU64::new(u64::MAX));
    let watchers = follow.len() as u64;
    let mut watching = JoinSet::new();
    for mut one in follow {
        let expected = expected.clone();
        watching.spawn(async move {
            let (mut times, mut seen) = (histogram()?, 0);
            let mut end = None;
            loop {
                if seen >= expected.load(Ordering::Relaxed) {
                    return anyhow::Ok((times, seen));
                }
                // Nothing signals the last write, so wake up periodically to check.
                let came = tokio::time::timeout(Duration::from_millis(500), one.next()).await;
                for asked_us in came.unwrap_or_else(|_| Ok(Vec::new()))? {
                    let late_us = micros(begun).saturating_sub(asked_us);
                    times.saturating_record(late_us.max(1));
                    seen += 1;
                }
                if expected.load(Ordering::Relaxed) < u64::MAX {
                    let end = end.get_or_insert_with(|| Instant::now() + PATIENCE);
                    if Instant::now() > *end {
                        return Ok((times, seen));
                    }
                }
            }
        });
    }
    let paced = pace(askers, changes, field.extent.lasting.counted).await?;
    let made = paced.asked;
    expected.store(made, Ordering::Relaxed);
    let (mut times, mut seen) = (histogram()?, 0);
    while let Some(one) = watching.join_next().await {
        let (of_one, count) = one.context("a watcher panicked")??;
        times.add(of_one)?;
        seen += count;
        ensure!(count <= made, "a watcher received {count} changes, but only {made} were made");
    }
    let millis = |quantile| times.value_at_quantile(quantile) as f64 / 1_000.0;
    let (p50_ms, p99_ms) = (millis(0.5), millis(0.99));
    Ok(Watched { p50_ms, p99_ms, per_s: paced.per_s, lost: made * watchers - seen })
}

fn micros(begun: Instant) -> u64 {
    u64::try_from(begun.elapsed().as_micros()).unwrap_or(u64::MAX)
}

/// Writes the current time into a VM's label.
struct Change {
    maker: Maker,
    vm: String,
    begun: Instant,
}

#[async_trait]
impl Asker for Change {
    async fn ask(&mut self) -> Result<()> {
        update(&self.maker, &self.vm, micros(self.begun)).await
    }
}

/// Writes the current time to an etcd key.
struct Stamp {
    put: Put,
    begun: Instant,
}

/// Prefix of the watched keys and VMs.
const PREFIX: &str = "watched-";
/// End of etcd's key range for that prefix.
const PREFIX_END: &str = "watched.";

#[async_trait]
impl Asker for Stamp {
    async fn ask(&mut self) -> Result<()> {
        let key = format!("{PREFIX}{}", fastrand::usize(..CHANGERS));
        self.put.put_stamped(key, micros(self.begun)).await
    }
}

struct Ours(client::Watch);

impl Ours {
    /// Starts a watch from a revision that has a later event. Receiving that event confirms that the watch is running.
    async fn begin(client: &Client, since_revision: u64) -> Result<Ours> {
        let kinds = vec!["vm".to_owned()];
        let request = v1::WatchRequest { since_revision, kinds, ..Default::default() };
        let mut watch = client.watch(request);
        let first = tokio::time::timeout(PATIENCE, watch.next()).await;
        first.context("a watch did not deliver an earlier change")??;
        Ok(Ours(watch))
    }
}

#[async_trait]
impl Follow for Ours {
    async fn next(&mut self) -> Result<Vec<u64>> {
        let event = self.0.next().await?;
        let labels = event.changes.iter().filter_map(|change| {
            let vm = change.vm.as_ref().filter(|vm| vm.name.starts_with(PREFIX))?;
            vm.spec.as_ref()?.labels.get("turn")?.parse().ok()
        });
        // The label is 0 when a VM is created.
        Ok(labels.filter(|asked_us| *asked_us > 0).collect())
    }
}

struct Etcd(Streaming<api::WatchResponse>);

impl Etcd {
    async fn begin(channel: Channel) -> Result<Etcd> {
        let create = WatchCreateRequest { key: PREFIX.into(), range_end: PREFIX_END.into() };
        let asked = api::WatchRequest { request_union: Some(RequestUnion::CreateRequest(create)) };
        // Keep the request stream open, or the watch ends.
        let requests = futures_util::StreamExt::chain(
            futures_util::stream::iter([asked]),
            futures_util::stream::pending(),
        );
        let stream = WatchClient::new(channel).max_decoding_message_size(64 << 20);
        let mut stream = { stream }.watch(requests).await?.into_inner();
        let created = stream.message().await?.is_some_and(|it| it.created);
        ensure!(created, "etcd did not start the watch");
        Ok(Etcd(stream))
    }
}

#[async_trait]
impl Follow for Etcd {
    async fn next(&mut self) -> Result<Vec<u64>> {
        let response = self.0.message().await?.context("etcd ended a watch")?;
        let values = response.events.into_iter().filter_map(|event| {
            let value = event.kv?.value;
            Some(u64::from_le_bytes(*value.first_chunk()?))
        });
        Ok(values.collect())
    }
}
