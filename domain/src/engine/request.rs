//! Request deduplication. A retry gets the first response. A request that is too old to check is refused, never
//! executed.

use std::sync::Arc;

use imbl::OrdMap;
use serde::{Deserialize, Serialize};

use crate::{
    Revision, State,
    envelope::{Outcome, Request},
    id::{Digest, RequestId},
    limit,
    principal::Principal,
    rejected::{Reason, Rejected},
};

/// An accepted request and its response. Refusals are not recorded: they changed nothing, so a retry is evaluated
/// again.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct CompletedRequest {
    /// The caller. Request ids are unique per principal.
    pub principal: Principal,
    /// The caller's idempotency key.
    pub id: RequestId,
    /// The digest of the client's message.
    pub digest: Digest,
    /// The log entry.
    pub index: u64,
    /// Lease time (the cluster's clock) of the entry, milliseconds.
    pub at_ms: u64,
    /// The response, which a retry gets too.
    pub outcome: Outcome,
}

type RequestKey = (Principal, RequestId);

fn key_of(request: &CompletedRequest) -> RequestKey {
    (request.principal.clone(), request.id)
}

/// The window of remembered requests.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Requests {
    /// Keyed by log index, so an insert copies only the newest nodes of this persistent map. Inserts into `by_key` land
    /// anywhere, so that map holds only plain data, which is cheap to copy.
    by_index: OrdMap<u64, Arc<CompletedRequest>>,
    by_key: OrdMap<RequestKey, u64>,
    floor: u64,
}

impl Requests {
    /// The index of the newest entry whose request was evicted.
    #[must_use]
    pub fn floor(&self) -> u64 {
        self.floor
    }

    /// How many are remembered.
    #[must_use]
    pub fn len(&self) -> usize {
        self.by_key.len()
    }

    /// Whether no request is remembered.
    #[must_use]
    pub fn is_empty(&self) -> bool {
        self.by_key.is_empty()
    }

    fn get(&self, key: &RequestKey) -> Option<&CompletedRequest> {
        self.by_index.get(self.by_key.get(key)?).map(Arc::as_ref)
    }

    /// The requests of entries after `index`, oldest first.
    pub fn since(&self, index: u64) -> impl Iterator<Item = CompletedRequest> + Send + '_ {
        self.by_index.range(index + 1..).map(|(_, request)| CompletedRequest::clone(request))
    }

    pub(crate) fn set_floor(&mut self, floor: u64) {
        self.floor = floor;
    }

    pub(crate) fn insert(&mut self, request: CompletedRequest) {
        self.by_key.insert(key_of(&request), request.index);
        self.by_index.insert(request.index, Arc::new(request));
    }

    /// Evicts requests that are outside the window, a few at a time, since each entry adds at most one.
    pub(crate) fn evict(&mut self, now_ms: u64) {
        for _ in 0..8 {
            let Some((_, oldest)) = self.by_index.get_min() else { return };
            let is_expired = now_ms > oldest.at_ms + limit::REQUEST_WINDOW_MS;
            if !is_expired && self.by_key.len() <= limit::REQUESTS_MAX {
                return;
            }
            let (index, key) = (oldest.index, key_of(oldest));
            self.by_index.remove(&index);
            self.by_key.remove(&key);
            self.floor = index;
        }
    }
}

impl State {
    /// The earlier response to this request, if any.
    ///
    /// # Errors
    /// [`Reason::RequestIdReused`] if the id was used for another message, and [`Reason::RequestTooOld`] if the request
    /// may have been executed and evicted.
    pub fn earlier_response(
        &self,
        principal: &Principal,
        request: &Request,
    ) -> Result<Option<Outcome>, Rejected> {
        if let Some(completed) = self.requests.get(&(principal.clone(), request.id)) {
            if completed.digest == request.digest {
                return Ok(Some(completed.outcome.clone()));
            }
            let message = format!(
                "request_id {} was already used for another request; use a new one",
                request.id
            );
            return Err(Rejected::new(Reason::RequestIdReused, message));
        }
        let since = request.since.unwrap_or(Revision::ZERO);
        let floor = self.requests.floor;
        let is_within_window =
            floor == 0 || (since.epoch() == self.epoch && since.index() >= floor);
        if is_within_window {
            return Ok(None);
        }
        let message = "the cluster no longer remembers whether it has executed this request; check whether the \
                       change was made, and if not, repeat it with a new request_id and since_revision";
        Err(Rejected::new(Reason::RequestTooOld, message))
    }
}
