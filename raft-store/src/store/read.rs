//! Reads and their consistency levels.

use std::{sync::Arc, time::Duration};

use domain::Revision;
use futures_util::future::BoxFuture;
use openraft::ReadPolicy;
use parking_lot::Mutex;
use tokio::time::Instant;

use super::{Store, core::Core, propose::retry_delays};
use crate::{
    InjectedBug,
    transport::wire::{self, ReadIndexResponse},
    types::{Ballot, Position},
    view::View,
};

/// How fresh a view must be.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Consistency {
    /// The view includes every write that any node acknowledged before the read began.
    #[default]
    Linearizable,
    /// The view includes this revision. Any node can serve it, without a leader.
    AtLeast(Revision),
    /// The view is at most this old. A node that cannot prove that refuses.
    MaxAge(Duration),
}

/// Why there is no view that is fresh enough.
#[derive(Clone, Debug, thiserror::Error)]
pub enum ReadError {
    /// The leader did not provide a read index, or this node did not catch up in time.
    #[error("this node cannot serve the read: {0}; try another node")]
    Unavailable(String),
    /// The revision is from another epoch, whose history a recovery discarded.
    #[error("revision {0} is from before a recovery or restore; list again")]
    OtherEpoch(Revision),
}

/// The cached read index, with the boot time at which it was requested.
#[derive(Default)]
pub(crate) struct CachedReadIndex(Mutex<Option<(Duration, Option<Position>)>>);

impl Store {
    /// Returns a view with the given consistency.
    ///
    /// # Errors
    /// [`ReadError`] if the deadline passes first, or the revision is from another epoch.
    pub fn read(&self, consistency: Consistency) -> BoxFuture<'_, Result<Arc<View>, ReadError>> {
        Box::pin(async move {
            let deadline = Instant::now() + self.core.timing.request_timeout;
            match consistency {
                Consistency::Linearizable => self.core.read_newest(deadline).await,
                Consistency::AtLeast(revision) => {
                    self.core.await_revision(revision, deadline).await
                }
                Consistency::MaxAge(age) => self.core.read_max_age(age, deadline).await,
            }
        })
    }
}

impl Core {
    async fn read_newest(&self, deadline: Instant) -> Result<Arc<View>, ReadError> {
        let at = self.read_index(deadline).await?;
        self.await_entry(at, deadline).await
    }

    /// Gets a read index from the leader, retrying until the deadline.
    async fn read_index(&self, deadline: Instant) -> Result<Option<Position>, ReadError> {
        if InjectedBug::ReadsLocally.is_active() {
            return Ok(None);
        }
        let mut delays = retry_delays();
        loop {
            let response = tokio::time::timeout_at(deadline, self.read_index_once()).await;
            let reason = match response {
                Ok(ReadIndexResponse::Entry(at)) => return Ok(at),
                Ok(ReadIndexResponse::NotLeader(_)) => "there is no leader".to_owned(),
                Ok(ReadIndexResponse::Unavailable(reason)) => reason,
                Err(_) => "the leader did not respond in time".to_owned(),
            };
            let next = Instant::now() + delays.next().unwrap_or_default();
            if next >= deadline {
                return Err(ReadError::Unavailable(reason));
            }
            tokio::time::sleep_until(next).await;
        }
    }

    async fn read_index_once(&self) -> ReadIndexResponse {
        match self.leader() {
            Some(leader) if leader == self.me.node => self.read_index_as_leader().await,
            Some(leader) => {
                let Some(address) = self.pool.address(leader) else {
                    return ReadIndexResponse::NotLeader(None);
                };
                let unavailable = |status: tonic::Status| {
                    self.pool.inspect_refusal(&status);
                    ReadIndexResponse::Unavailable(format!("node {leader}: {}", status.message()))
                };
                let mut request = self.pool.request(leader, wire::encode(&()));
                request.set_timeout(Duration::from_secs(2));
                match self.pool.client(leader, &address).read_index(request).await {
                    Ok(response) => wire::decode(response.get_ref()).unwrap_or_else(unavailable),
                    Err(status) => unavailable(status),
                }
            }
            None => ReadIndexResponse::NotLeader(None),
        }
    }

    /// Returns a read index as the leader, after confirming its leadership.
    pub(crate) async fn read_index_as_leader(&self) -> ReadIndexResponse {
        if let Some(at) = self.confirmed_read_index().await {
            self.check_metrics.by_promises.increment(1);
            return ReadIndexResponse::Entry(Some(at));
        }
        self.check_metrics.by_heartbeats.increment(1);
        match self.raft.get_read_linearizer(ReadPolicy::ReadIndex).await {
            Ok(linearizer) => {
                let at = *linearizer.read_log_id().log_id();
                ReadIndexResponse::Entry(Some(at.into()))
            }
            Err(error) => match error.forward_to_leader() {
                Some(forward) => ReadIndexResponse::NotLeader(forward.leader_id),
                None => ReadIndexResponse::Unavailable(error.to_string()),
            },
        }
    }

    /// Returns a read index: the newest entry that any client can have read or written. Requires that this node is the
    /// leader and has applied an entry of its own, and that no later leader can have been elected. `None` proves
    /// nothing.
    async fn confirmed_read_index(&self) -> Option<Position> {
        let term = self.leading_term()?;
        let view = self.views.borrow().clone();
        let at = view.last_applied.filter(|at| (at.term, at.node) == (term, self.me.node))?;
        // A follower may have applied and served a committed entry before this node applied it.
        let at = Position { index: at.index.max(self.pool.sent_commit()), ..at };
        let ballot = Ballot { term, node: self.me.node, committed: true };
        self.leadership_check.holds(ballot, self.voter_sets()).await.then_some(at)
    }

    async fn await_entry(
        &self,
        at: Option<Position>,
        deadline: Instant,
    ) -> Result<Arc<View>, ReadError> {
        let index = at.map(|at| at.index);
        let mut views = self.views.clone();
        let reached = views.wait_for(|view| view.last_applied.map(|at| at.index) >= index);
        match tokio::time::timeout_at(deadline, reached).await {
            Ok(Ok(view)) => Ok(view.clone()),
            Ok(Err(_)) => Err(ReadError::Unavailable("the node is stopping".to_owned())),
            Err(_) => {
                Err(ReadError::Unavailable("it is lagging and did not catch up in time".to_owned()))
            }
        }
    }

    async fn await_revision(
        &self,
        revision: Revision,
        deadline: Instant,
    ) -> Result<Arc<View>, ReadError> {
        /// A node that needs longer to catch up fails the read, so that the client tries another.
        const TIMEOUT: Duration = Duration::from_secs(2);
        let deadline = deadline.min(Instant::now() + TIMEOUT);
        let mut views = self.views.clone();
        let epoch = views.borrow().state.epoch;
        if revision != Revision::ZERO && revision.epoch() != epoch {
            return Err(ReadError::OtherEpoch(revision));
        }
        let reached = views.wait_for(|view| view.revision() >= revision);
        match tokio::time::timeout_at(deadline, reached).await {
            Ok(Ok(view)) => Ok(view.clone()),
            Ok(Err(_)) => Err(ReadError::Unavailable("the node is stopping".to_owned())),
            Err(_) => {
                Err(ReadError::Unavailable("it is lagging and did not catch up in time".to_owned()))
            }
        }
    }

    /// Serves a read with bounded staleness from a recent read index. Its age counts from before it was requested.
    /// Receiving a heartbeat proves nothing about age.
    async fn read_max_age(&self, age: Duration, deadline: Instant) -> Result<Arc<View>, ReadError> {
        let known = *self.cached_read_index.0.lock();
        if let Some((requested_at, at)) = known
            && (self.environment.clocks.since_boot)().saturating_sub(requested_at) <= age
        {
            let view = self.views.borrow().clone();
            if view.last_applied.map(|at| at.index) >= at.map(|at| at.index) {
                return Ok(view);
            }
        }
        let requested_at = (self.environment.clocks.since_boot)();
        let at =
            self.read_index(deadline.min(Instant::now() + age.max(READ_INDEX_TIMEOUT_MIN))).await?;
        *self.cached_read_index.0.lock() = Some((requested_at, at));
        let view = self.await_entry(at, deadline).await?;
        if (self.environment.clocks.since_boot)().saturating_sub(requested_at) <= age {
            return Ok(view);
        }
        Err(ReadError::Unavailable(format!(
            "it cannot prove that its state is at most {age:?} old"
        )))
    }
}

/// Shortest timeout for getting a read index.
const READ_INDEX_TIMEOUT_MIN: Duration = Duration::from_millis(100);
