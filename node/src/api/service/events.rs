//! Events, and watches that resume on any node.

use std::{collections::BTreeSet, pin::Pin, time::Duration};

use domain::Revision;
use futures_util::Stream;
use proto::{v1, v1::events_server::Events};
use raft_store::Consistency;
use tokio::time::Instant;
use tonic::{Request, Response, Status};

use crate::{
    api::{Api, Reply, auth, gate::Views, places::Place},
    metrics,
};

/// Interval between bookmarks on an idle watch.
const BOOKMARK_INTERVAL: Duration = Duration::from_secs(5);

#[tonic::async_trait]
impl Events for Api {
    async fn list_events(
        &self,
        request: Request<v1::ListEventsRequest>,
    ) -> Reply<v1::ListEventsResponse> {
        let view = self.view(None).await?;
        let (events, revision) = (view.events(request.get_ref())?, view.revision());
        Ok(Response::new(v1::ListEventsResponse { events, revision }))
    }

    type WatchStream = Pin<Box<dyn Stream<Item = Result<v1::WatchResponse, Status>> + Send>>;

    async fn watch(&self, request: Request<v1::WatchRequest>) -> Reply<Self::WatchStream> {
        let message = request.into_inner();
        let place = self.watches.take(&auth::caller()?)?;
        let view = match message.since_revision {
            0 => self.gate.read(Consistency::Linearizable).await?,
            since => self.gate.read(Consistency::AtLeast(Revision::from_u64(since))).await?,
        };
        let cursor = match message.since_revision {
            0 => Revision::from_u64(view.revision()),
            since => Revision::from_u64(since),
        };
        // Fail the call itself, not the stream.
        view.expect_events(cursor)?;
        let authors = (!message.by.is_empty()).then(|| view.names_of(&message.by));
        // A watch that starts now gets a bookmark at once, so that it can resume.
        let begin = v1::WatchResponse { event: None, bookmark: cursor.as_u64() };
        let ready = if message.since_revision == 0 { vec![begin] } else { Vec::new() };
        let watcher = Watcher {
            api: self.clone(),
            views: self.gate.views()?,
            request: message,
            authors,
            cursor,
            bookmarked: Instant::now(),
            next_look: Instant::now(),
            ready,
            given: metrics::WATCHED.of::<&str>([]),
            _present: metrics::WATCHERS.enter::<&str>([]),
            _place: place,
        };
        let stream = futures_util::stream::unfold(Some(watcher), |watcher| async move {
            let mut watcher = watcher?;
            match watcher.next().await {
                Ok(message) => Some((Ok(message), Some(watcher))),
                Err(status) => Some((Err(*status), None)),
            }
        });
        Ok(Response::new(Box::pin(stream)))
    }
}

/// A cursor into the event ring. It buffers one batch at most.
struct Watcher {
    api: Api,
    views: Views,
    request: v1::WatchRequest,
    /// Sends only changes by these authors; `None` for all.
    authors: Option<BTreeSet<String>>,
    cursor: Revision,
    bookmarked: Instant,
    next_look: Instant,
    /// Messages to send, newest first.
    ready: Vec<v1::WatchResponse>,
    given: telemetry::series::Counter,
    _present: telemetry::Present,
    _place: Place,
}

impl Watcher {
    async fn next(&mut self) -> Result<v1::WatchResponse, Box<Status>> {
        loop {
            if let Some(message) = self.ready.pop() {
                self.given.increment(u64::from(message.event.is_some()));
                return Ok(message);
            }
            tokio::time::sleep_until(self.next_look).await;
            // A stream must not outlive its credential.
            self.api.gate.expect_valid(self.views.caller())?;
            self.take_new()?;
            if !self.ready.is_empty() {
                continue;
            }
            let bookmark_at = self.bookmarked + BOOKMARK_INTERVAL;
            if tokio::time::timeout_at(bookmark_at, self.views.changed()).await.is_err() {
                self.bookmarked = Instant::now();
                return Ok(v1::WatchResponse { event: None, bookmark: self.cursor.as_u64() });
            }
        }
    }

    /// Fetches the next batch of events.
    fn take_new(&mut self) -> Result<(), Box<Status>> {
        const EVENTS_MAX: usize = 256;
        /// Least interval between batches once the watcher has caught up, so that many events share a network write.
        const PAUSE: Duration = Duration::from_millis(20);
        let view = self.views.newest();
        let wanted =
            |change: &v1::Change, by: &str| wants(&self.request, self.authors.as_ref(), change, by);
        let events = view.events_after(self.cursor, EVENTS_MAX, &self.api.shown, wanted)?;
        let taken = events.len();
        for (revision, event) in events {
            self.cursor = revision;
            let dropped = event.revision.is_multiple_of(40)
                && raft_store::InjectedBug::DropsEvents.is_active();
            if !event.changes.is_empty() && !dropped {
                self.ready.push(v1::WatchResponse { event: Some(event), bookmark: 0 });
            }
        }
        if taken < EVENTS_MAX {
            self.cursor = self.cursor.max(Revision::from_u64(view.revision()));
            self.next_look = Instant::now() + PAUSE;
        } else {
            self.views.mark_changed();
        }
        self.ready.reverse();
        Ok(())
    }
}

/// Whether a change matches a watch's kinds, project and authors.
fn wants(
    watch: &v1::WatchRequest,
    authors: Option<&BTreeSet<String>>,
    change: &v1::Change,
    by: &str,
) -> bool {
    let v1::WatchRequest { kinds, project, .. } = watch;
    let kind = kinds.is_empty() || kinds.contains(&change.kind);
    // The project of a VM that was deleted since is unknown; its deletion event follows.
    let lost = change.kind == "vm" && change.vm.is_none() && !change.deleted;
    let elsewhere = lost || (!change.project.is_empty() && change.project != *project);
    let author = authors.is_none_or(|authors| authors.contains(by));
    kind && author && (project.is_empty() || !elsewhere)
}
