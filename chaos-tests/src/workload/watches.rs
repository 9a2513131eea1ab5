//! The watch workload: one watcher on each node records the events that it receives.

use std::{
    sync::{
        Arc,
        atomic::{AtomicU64, Ordering},
    },
    time::Duration,
};

use client::{
    Client, Error,
    v1::{self, events_client::EventsClient},
};
use serde_json::{Value, json};
use tokio::{sync::mpsc, task::JoinSet, time::Instant};

use super::Load;

pub(crate) const MODEL: &str = "watch";

/// Events within this time are recorded as one line of the history.
const BATCH_INTERVAL: Duration = Duration::from_secs(1);
/// The delay before a retry.
const RETRY_DELAY: Duration = Duration::from_millis(100);
/// How long a watcher may take to catch up at the end.
const CATCH_UP_TIMEOUT: Duration = Duration::from_secs(60);

/// The watchers, and the revision at which they stop; 0 until that is set.
pub(crate) struct Watchers {
    tasks: JoinSet<Option<String>>,
    until: Arc<AtomicU64>,
}

impl Watchers {
    /// Starts a watcher on each node, after the revision `since`.
    pub(crate) fn start(load: &Load, since: u64) -> Watchers {
        let until = Arc::new(AtomicU64::new(0));
        let mut tasks = JoinSet::new();
        for node in 0..load.nodes() {
            tasks.spawn(watch(load.clone(), node, since, until.clone()));
        }
        Watchers { tasks, until }
    }

    /// Waits until all watchers have reached this revision. Returns a message for each that does not.
    pub(crate) async fn stop_at(mut self, at: u64) -> Vec<String> {
        self.until.store(at, Ordering::Relaxed);
        let mut lagging = Vec::new();
        while let Some(ended) = self.tasks.join_next().await {
            lagging.extend(ended.unwrap_or_else(|error| Some(format!("a watcher: {error}"))));
        }
        lagging
    }
}

async fn watch(load: Load, node: usize, since: u64, until: Arc<AtomicU64>) -> Option<String> {
    let (key, client) = (format!("n{}", node + 1), load.node(node));
    let mut process = load.history.process(MODEL);
    process.invoke("begin", &key, Value::Null).ok(json!({ "since": since }));
    let (mut last, mut batch, mut last_flush) = (since, Vec::<Value>::new(), Instant::now());
    let mut sent = follow(client.clone(), since);
    let mut deadline = None;
    loop {
        let mut gap = None;
        match tokio::time::timeout(BATCH_INTERVAL, sent.recv()).await {
            Ok(Some(event)) => {
                last = event.revision;
                let objects: Vec<String> =
                    event.changes.into_iter().map(|change| change.object).collect();
                batch.push(json!([event.revision, objects]));
            }
            // The next events have been compacted.
            Ok(None) => match newest_revision(client).await {
                Ok(now) => gap = Some(now),
                Err(_) => tokio::time::sleep(RETRY_DELAY).await,
            },
            Err(_) => {}
        }
        let until = until.load(Ordering::Relaxed);
        let caught_up = until > 0 && last >= until;
        if (last_flush.elapsed() > BATCH_INTERVAL || caught_up || gap.is_some())
            && !batch.is_empty()
        {
            let sent = Value::Array(std::mem::take(&mut batch));
            process.invoke("events", &key, Value::Null).ok(sent);
            last_flush = Instant::now();
        }
        if let Some(now) = gap {
            let range = json!({ "after": last, "to": now });
            process.invoke("gap", &key, Value::Null).ok(range);
            last = now;
            sent = follow(client.clone(), now);
        }
        if caught_up {
            return None;
        }
        if until > 0 && Instant::now() > *deadline.get_or_insert(Instant::now() + CATCH_UP_TIMEOUT)
        {
            return Some(format!(
                "{key} reached {last}, but not {until}, within {CATCH_UP_TIMEOUT:?}"
            ));
        }
    }
}

/// Forwards a watch's events until they are compacted or the receiver is dropped.
fn follow(client: Client, since: u64) -> mpsc::Receiver<v1::Event> {
    let (send, sent) = mpsc::channel(256);
    tokio::spawn(async move {
        let mut watch = client.watch(request(since));
        loop {
            match watch.next().await {
                Ok(event) => {
                    if send.send(event).await.is_err() {
                        return;
                    }
                }
                Err(error) if error.code() == Some(client::Code::OutOfRange) => return,
                Err(_) if send.is_closed() => return,
                Err(_) => tokio::time::sleep(RETRY_DELAY).await,
            }
        }
    });
    sent
}

fn request(since: u64) -> v1::WatchRequest {
    v1::WatchRequest {
        since_revision: since,
        kinds: vec!["vm".to_owned(), "lock".to_owned()],
        ..Default::default()
    }
}

async fn newest_revision(client: &Client) -> Result<u64, Error> {
    let request = v1::ListEventsRequest { limit: 1, ..Default::default() };
    let listed = client.call(request, async |channel, request| {
        EventsClient::new(channel).list_events(request).await
    });
    Ok(listed.await?.revision)
}
