//! The Rust SDK of NovaCron.
//!
//! A [`Client`] knows several nodes, and tries the next one if a node does not respond. That is safe for changes too:
//! each carries a request id, and the cluster executes an id once.

mod attempts;
mod backup;
mod changes;
mod discovery;
mod error;
mod forward;
mod nodes;
mod protocol;
mod upload;
mod watch;

pub use backup::Backup;
pub use changes::ChangeStream;
pub use discovery::Discovery;
pub use error::Error;
pub use proto::{ApiRequest, v1};
pub use tonic::Code;
pub use upload::Upload;
pub use watch::Watch;

use std::{collections::BTreeSet, sync::Arc, time::Duration};

use backon::{BackoffBuilder, ExponentialBuilder};
use parking_lot::Mutex;
use tokio::time::Instant;
use tonic::{
    Request, Response, Status,
    metadata::{Ascii, MetadataValue},
    transport::Channel,
};

use attempts::Attempts;
use nodes::Nodes;
use protocol::Requirement;

/// The endpoints, credential and timeout of a client.
#[derive(Clone, Debug)]
pub struct Options {
    /// `host:port` of some nodes' API.
    pub endpoints: Vec<String>,
    /// The cluster's certificate authority, PEM.
    pub ca_pem: String,
    /// The name that nodes' certificates carry: `CLUSTER-ID.novacron`.
    pub server_name: String,
    /// The bearer credential; empty for the few calls that need none.
    pub bearer: String,
    /// Timeout of a call, retries included.
    pub deadline: Duration,
    /// The W3C `traceparent` that calls carry, if they belong to a trace.
    pub traceparent: Option<String>,
}

/// A connection to a cluster.
#[derive(Clone)]
pub struct Client {
    nodes: Arc<Nodes>,
    bearer: Option<MetadataValue<Ascii>>,
    traceparent: Option<MetadataValue<Ascii>>,
    seen: Arc<Mutex<SeenRevision>>,
    /// See [`Client::accept_losses`].
    accepted_losses: Arc<Mutex<BTreeSet<String>>>,
    deadline: Duration,
    /// Whether [`Client::discover`] adds the addresses that the nodes advertise.
    learns_nodes: bool,
    /// See [`Client::with_background_timeout`].
    background_timeout: Duration,
    on_background_wait: fn(),
}

/// The newest revision seen in a response, and when it was seen.
#[derive(Clone, Copy, Default)]
struct SeenRevision {
    revision: u64,
    at: Option<Instant>,
}

/// How long a seen revision counts as recent. Much shorter than the time for which the cluster remembers request ids.
const SEEN_AGE_MAX: Duration = Duration::from_secs(120);

/// The longest time for which a call is repeated because of background work. Its request id must stay valid.
const BACKGROUND_TIMEOUT_MAX: Duration = Duration::from_secs(300);

pub use proto::ALL_LOSSES;

/// Largest response, bytes. Set it as the decoding limit of methods with large responses.
pub const MESSAGE_BYTES_MAX: usize = 64 << 20;

/// Endless exponential backoff; the caller's deadline ends the retries.
fn retry_delays() -> impl Iterator<Item = Duration> {
    ExponentialBuilder::default()
        .with_min_delay(Duration::from_millis(20))
        .with_max_delay(Duration::from_secs(1))
        .without_max_times()
        .with_jitter()
        .build()
}

fn invalid_option(what: &str, error: &dyn std::fmt::Display) -> Error {
    Error::InvalidOption(format!("{what}: {error}"))
}

impl Client {
    /// Prepares connections; they are made when they are used.
    ///
    /// # Errors
    /// [`Error::Options`] when an option cannot be used.
    pub fn new(options: Options) -> Result<Client, Error> {
        let nodes = Nodes::new(&options.endpoints, &options.ca_pem, &options.server_name)?;
        Client {
            nodes: Arc::new(nodes),
            bearer: None,
            traceparent: None,
            seen: Arc::default(),
            accepted_losses: Arc::default(),
            deadline: options.deadline,
            learns_nodes: true,
            background_timeout: Duration::ZERO,
            on_background_wait: || (),
        }
        .on_behalf_of(&options.bearer, options.traceparent)
    }

    /// Returns a client that shares these connections, with another credential and trace context.
    ///
    /// # Errors
    /// [`Error::Options`] if either is not a valid header value.
    pub fn on_behalf_of(&self, bearer: &str, traceparent: Option<String>) -> Result<Client, Error> {
        let bearer = (!bearer.is_empty()).then(|| format!("Bearer {bearer}").parse()).transpose();
        let traceparent = traceparent.map(|text| text.parse()).transpose();
        Ok(Client {
            bearer: bearer.map_err(|error| invalid_option("the credential", &error))?,
            traceparent: traceparent.map_err(|error| invalid_option("the traceparent", &error))?,
            seen: Arc::default(),
            accepted_losses: Arc::default(),
            ..self.clone()
        })
    }

    /// Returns a copy with its own connections. A stream that is not being read blocks the other streams on its
    /// connection.
    ///
    /// # Errors
    /// [`Error::Options`] if an address is invalid.
    pub fn with_own_connections(&self) -> Result<Client, Error> {
        Ok(Client { nodes: Arc::new(self.nodes.with_own_connections()?), ..self.clone() })
    }

    /// Returns a copy with another trace context, which shares the last seen revision. An invalid `traceparent` is
    /// omitted.
    #[must_use]
    pub fn with_traceparent(&self, traceparent: &str) -> Client {
        Client { traceparent: traceparent.parse().ok(), ..self.clone() }
    }

    /// The certificate authority against which it verifies the nodes, PEM.
    #[must_use]
    pub fn ca_pem(&self) -> &str {
        &self.nodes.ca_pem
    }

    /// Keeps the client to the endpoints of its options. Behind a tunnel, the addresses that the nodes advertise may
    /// belong to other machines.
    #[must_use]
    pub fn with_fixed_endpoints(self) -> Client {
        Client { learns_nodes: false, ..self }
    }

    /// Sets the timeout of each call.
    #[must_use]
    pub fn with_timeout(self, deadline: Duration) -> Client {
        Client { deadline, ..self }
    }

    /// Sets how long each call waits for the cluster's own snapshots and backups: `timeout`, at most 5 minutes. Without
    /// this, only the node waits, for some seconds. `on_wait` runs once for each call that outlasts the node's wait.
    #[must_use]
    pub fn with_background_timeout(self, timeout: Duration, on_wait: fn()) -> Client {
        Client {
            background_timeout: timeout.min(BACKGROUND_TIMEOUT_MAX),
            on_background_wait: on_wait,
            ..self
        }
    }

    /// Returns the metadata for a change: a new request id and the last revision seen. The cluster refuses an id that
    /// may be older than the ids it remembers, so a client without a recent revision fetches one first.
    ///
    /// # Errors
    /// As [`Client::call`].
    pub async fn new_mutation(&self) -> Result<Option<v1::Mutation>, Error> {
        let since_revision = match self.recent_revision() {
            Some(revision) => revision,
            None => self.fetch_revision().await?,
        };
        let request_id = uuid::Uuid::now_v7().to_string();
        let accept_losses = self.accepted_losses.lock().iter().cloned().collect();
        Ok(Some(v1::Mutation { request_id, since_revision, accept_losses, ..Default::default() }))
    }

    /// Adds these kinds of losses to `Mutation.accept_losses` of all later changes.
    pub fn accept_losses(&self, kinds: impl IntoIterator<Item = String>) {
        self.accepted_losses.lock().extend(kinds);
    }

    /// Whether the cluster would refuse a change for this loss.
    #[must_use]
    pub fn is_refused_for(&self, loss: &v1::Loss) -> bool {
        let accepted = self.accepted_losses.lock();
        loss.needs_acceptance && !accepted.contains(&loss.what) && !accepted.contains(ALL_LOSSES)
    }

    /// Records a revision from a response.
    pub fn record_revision(&self, revision: u64) {
        let mut seen = self.seen.lock();
        if revision >= seen.revision {
            *seen = SeenRevision { revision, at: Some(Instant::now()) };
        }
    }

    fn recent_revision(&self) -> Option<u64> {
        let seen = *self.seen.lock();
        seen.at.is_some_and(|at| at.elapsed() < SEEN_AGE_MAX).then_some(seen.revision)
    }

    async fn fetch_revision(&self) -> Result<u64, Error> {
        // Any node with recent contact to the leader may respond.
        const AGE_MS_MAX: u32 = 30_000;
        let freshness = Some(v1::Freshness { max_age_ms: AGE_MS_MAX, ..Default::default() });
        let message = v1::GetClusterRequest { freshness };
        let cluster = self.call(message, async |channel, request| {
            v1::clusters_client::ClustersClient::new(channel).get_cluster(request).await
        });
        let cluster = cluster.await?;

        self.record_revision(cluster.revision);
        self.nodes.record_protocol(cluster.protocol_version);
        Ok(cluster.revision)
    }

    /// Calls `method`. After a retryable error it tries the next node, until the deadline.
    ///
    /// # Errors
    /// [`Error::Refused`] if the cluster refuses; [`Error::Unreachable`], with each node's error, if none responds.
    pub async fn call<Q: ApiRequest, A>(
        &self,
        message: Q,
        method: impl AsyncFn(Channel, Request<Q>) -> Result<Response<A>, Status>,
    ) -> Result<A, Error> {
        let mut attempts = Attempts::new(self, Requirement::of(&message));
        loop {
            let (channel, request) = attempts.begin().await?;
            let (metadata, extensions, ()) = request.into_parts();
            let call = method(channel, Request::from_parts(metadata, extensions, message.clone()));
            match tokio::time::timeout_at(attempts.deadline, call).await {
                Ok(Ok(response)) => return Ok(response.into_inner()),
                Ok(Err(status)) => attempts.failed(status)?.await,
                Err(_) => attempts.timed_out()?.await,
            }
        }
    }

    /// Like [`Client::call`]. While the VM is busy, it waits for that operation and calls again, for up to `timeout`.
    ///
    /// # Errors
    /// As [`Client::call`].
    pub async fn call_when_idle<Q: ApiRequest, A>(
        &self,
        message: Q,
        timeout: Duration,
        method: impl AsyncFn(Channel, Request<Q>) -> Result<Response<A>, Status>,
    ) -> Result<A, Error> {
        let deadline = Instant::now() + timeout;
        loop {
            let result = self.call(message.clone(), &method).await;
            let left = deadline.saturating_duration_since(Instant::now());
            let blocking = result.as_ref().err().and_then(Error::blocking_operation);
            match blocking.filter(|_| !left.is_zero()) {
                Some(operation) if self.wait(&operation, left, |_| ()).await.is_ok() => {}
                Some(_) | None => return result,
            }
            // Other callers wait for the same operation.
            tokio::time::sleep(Duration::from_millis(fastrand::u64(20..100))).await;
        }
    }

    fn request<Q>(&self, message: Q, timeout: Duration) -> Request<Q> {
        let mut request = Request::new(message);
        request.set_timeout(timeout);
        if let Some(bearer) = &self.bearer {
            request.metadata_mut().insert("authorization", bearer.clone());
        }
        if let Some(traceparent) = &self.traceparent {
            request.metadata_mut().insert("traceparent", traceparent.clone());
        }
        request
    }

    /// Waits until an operation has ended. Calls `progress` after each poll.
    ///
    /// # Errors
    /// As [`Client::call`]; [`Error::Timeout`] after `timeout`.
    pub async fn wait(
        &self,
        operation: &str,
        timeout: Duration,
        mut progress: impl FnMut(&v1::Operation),
    ) -> Result<v1::Operation, Error> {
        let deadline = Instant::now() + timeout;
        loop {
            let left = deadline.saturating_duration_since(Instant::now());
            let timeout_ms = u32::try_from(left.as_millis().min(1_000)).unwrap_or(1_000).max(1);
            let wait = v1::WaitOperationRequest { operation: operation.to_owned(), timeout_ms };
            let seen = self
                .call(wait, async |channel, request| {
                    v1::operations_client::OperationsClient::new(channel)
                        .wait_operation(request)
                        .await
                })
                .await?;
            self.record_revision(seen.etag);
            progress(&seen);
            if seen.done {
                return Ok(seen);
            }
            if left.is_zero() {
                return Err(Error::Timeout(operation.to_owned()));
            }
        }
    }

    /// Watches events after `since_revision`. The watch reconnects when needed, to any node.
    #[must_use]
    pub fn watch(&self, watch: v1::WatchRequest) -> Watch {
        Watch::new(self.clone(), watch)
    }

    /// Returns the channel and request for a streaming call. It is not retried: only the caller knows what was already
    /// sent.
    pub fn stream<Q>(&self, messages: Q) -> (Channel, Request<Q>) {
        (self.nodes.get(self.nodes.current()).channel, self.stream_request(messages))
    }

    fn stream_request<Q>(&self, messages: Q) -> Request<Q> {
        let mut request = self.request(messages, self.deadline);
        // Streams have no deadline.
        request.metadata_mut().remove("grpc-timeout");
        request
    }

    async fn open_watch(
        &self,
        watch: v1::WatchRequest,
    ) -> Result<tonic::Streaming<v1::WatchResponse>, Error> {
        self.call(watch, async |channel, mut request: Request<v1::WatchRequest>| {
            // The deadline covers the start of the response, not the whole stream.
            request.metadata_mut().remove("grpc-timeout");
            v1::events_client::EventsClient::new(channel)
                .max_decoding_message_size(MESSAGE_BYTES_MAX)
                .watch(request)
                .await
        })
        .await
    }
}
