//! Events, and watches that resume on any node.

use std::{collections::BTreeSet, time::Duration};

use domain::Revision;
use proto::{convert::event::read_kinds, v1, v1::events_server::Events};
use raft_store::Consistency;
use tokio::time::Instant;
use tonic::{Request, Response, Status};

use crate::{
    api::{Api, Reply, auth, caller_store::CallerViews, errors, permits::Permit},
    metrics,
};

/// Interval between bookmarks on an idle watch. A bookmark has no event, only the revision to resume from.
const BOOKMARK_INTERVAL: Duration = Duration::from_secs(5);

impl Events for Api {
    async fn list_events(
        &self,
        request: Request<v1::ListEventsRequest>,
    ) -> Reply<v1::ListEventsResponse> {
        let view = self.view(None).await?;
        let (mut events, revision) = (view.events(request.get_ref())?, view.revision());
        if request.get_ref().omit_secrets {
            events.iter_mut().for_each(omit_secrets);
            crate::api::call::note(|facts| facts.user_data_of.clear());
        }
        let kept_since = view.events_kept_since();
        Ok(Response::new(v1::ListEventsResponse { events, revision, kept_since }))
    }

    async fn watch(
        &self,
        request: Request<v1::WatchRequest>,
    ) -> Reply<proto::Messages<v1::WatchResponse>> {
        let mut message = request.into_inner();
        message.kinds = read_kinds(&message.kinds).map_err(errors::rejected)?;
        let permit = self.watch_permits.acquire(&auth::caller()?)?;
        let view = match message.since_revision {
            0 => self.store.read(Consistency::Linearizable).await?,
            since => self.store.read(Consistency::AtLeast(Revision::from_u64(since))).await?,
        };
        let cursor = match message.since_revision {
            0 => Revision::from_u64(view.revision()),
            since => Revision::from_u64(since),
        };
        // If the revision is compacted, fail the call itself instead of the stream's first message.
        view.ensure_not_compacted(cursor)?;
        if !message.omit_secrets {
            view.note_watch_of_user_data(&message.project);
        }
        let authors = (!message.by.is_empty()).then(|| view.author_names(&message.by));
        // A watch that starts now gets a bookmark at once, so that it can resume.
        let first_bookmark = v1::WatchResponse { event: None, bookmark: cursor.as_u64() };
        let outbox = if message.since_revision == 0 { vec![first_bookmark] } else { Vec::new() };
        let watcher = Watcher {
            api: self.clone(),
            views: self.store.views()?,
            request: message,
            authors,
            cursor,
            last_bookmark: Instant::now(),
            next_poll: Instant::now(),
            outbox,
            sent_events: metrics::WATCH_EVENTS.of::<&str>([]),
            _watcher_gauge: metrics::WATCHERS.enter::<&str>([]),
            _permit: permit,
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

/// One watch: a cursor into the state's ring buffer of events. It buffers one batch at most.
struct Watcher {
    api: Api,
    views: CallerViews,
    request: v1::WatchRequest,
    /// Sends only changes by these authors; `None` for all.
    authors: Option<BTreeSet<String>>,
    cursor: Revision,
    last_bookmark: Instant,
    next_poll: Instant,
    /// Messages to send, newest first, so that `pop` returns the oldest.
    outbox: Vec<v1::WatchResponse>,
    sent_events: telemetry::series::Counter,
    _watcher_gauge: telemetry::CountGuard,
    _permit: Permit,
}

impl Watcher {
    async fn next(&mut self) -> Result<v1::WatchResponse, Box<Status>> {
        loop {
            if let Some(message) = self.outbox.pop() {
                self.sent_events.increment(u64::from(message.event.is_some()));
                return Ok(message);
            }
            tokio::time::sleep_until(self.next_poll).await;
            // A stream must not outlive its credential.
            self.api.store.ensure_valid(self.views.caller())?;
            self.fetch_batch()?;
            if !self.outbox.is_empty() {
                continue;
            }
            let bookmark_at = self.last_bookmark + BOOKMARK_INTERVAL;
            if tokio::time::timeout_at(bookmark_at, self.views.changed()).await.is_err() {
                self.last_bookmark = Instant::now();
                return Ok(v1::WatchResponse { event: None, bookmark: self.cursor.as_u64() });
            }
        }
    }

    /// Fetches the next batch of events.
    fn fetch_batch(&mut self) -> Result<(), Box<Status>> {
        const EVENTS_MAX: usize = 256;
        /// Least interval between batches once the watcher has caught up, so that many events share a network write.
        const MIN_INTERVAL: Duration = Duration::from_millis(20);
        let view = self.views.newest();
        let is_wanted = |change: &v1::Change, by: &str| {
            matches_watch(&self.request, self.authors.as_ref(), change, by)
        };
        let events =
            view.events_after(self.cursor, EVENTS_MAX, &self.api.event_cache, is_wanted)?;
        let count = events.len();
        for (revision, mut event) in events {
            self.cursor = revision;
            if self.request.omit_secrets {
                let mut own = event.into_inner();
                omit_secrets(&mut own);
                event = own.into();
            }
            let dropped = event.revision.is_multiple_of(40)
                && raft_store::InjectedBug::DropsEvents.is_active();
            if !event.changes.is_empty() && !dropped {
                self.outbox.push(v1::WatchResponse { event: Some(event), bookmark: 0 });
            }
        }
        if count < EVENTS_MAX {
            self.cursor = self.cursor.max(Revision::from_u64(view.revision()));
            self.next_poll = Instant::now() + MIN_INTERVAL;
        } else {
            self.views.mark_changed();
        }
        self.outbox.reverse();
        Ok(())
    }
}

fn omit_secrets(event: &mut v1::Event) {
    let vms = event.changes.iter_mut().flat_map(|it| it.vm.iter_mut().chain(&mut it.vm_before));
    vms.for_each(|vm| proto::convert::vm::omit_secrets(vm));
}

/// Whether a change matches a watch's kinds, project and authors.
fn matches_watch(
    watch: &v1::WatchRequest,
    authors: Option<&BTreeSet<String>>,
    change: &v1::Change,
    by: &str,
) -> bool {
    let v1::WatchRequest { kinds, project, .. } = watch;
    let kind = kinds.is_empty() || kinds.contains(&change.kind);
    // A change to a VM that has since been deleted has no project. A watch on one project skips it, and gets the
    // deletion event later.
    let is_unknown = change.kind == "vm" && change.vm.is_none() && !change.deleted;
    let is_other_project = is_unknown || (!change.project.is_empty() && change.project != *project);
    let author = authors.is_none_or(|authors| authors.contains(by));
    kind && author && (project.is_empty() || !is_other_project)
}
