//! Sends many mutating requests (changes) over one gRPC stream.

use std::{
    collections::HashMap,
    sync::{
        Arc,
        atomic::{AtomicU64, Ordering},
    },
};

use futures_util::stream;
use parking_lot::Mutex;
use prost::Message;
use proto::v1::{
    self, changes_client::ChangesClient, make_changes_request::Change,
    make_changes_response::Answer,
};
use tokio::{
    sync::{mpsc, oneshot},
    time::Instant,
};
use tonic::{Code, Status, Streaming};

use crate::{Client, Error, error::is_retryable, retry_delays};

/// Most changes queued for sending; equal to the number that a node processes concurrently.
const WINDOW: usize = 256;
/// Largest message that a node accepts, bytes.
const MESSAGE_BYTES_MAX: usize = 1 << 20;

/// A stream that carries the changes of many concurrent callers. It opens on first use, and reopens on another node if
/// it breaks. Changes are then sent again, which their request ids make safe.
#[derive(Clone)]
pub struct ChangeStream {
    client: Client,
    open: Arc<Mutex<Option<OpenStream>>>,
}

/// A stream that is not known to have ended.
#[derive(Clone)]
struct OpenStream {
    /// Index of the node that the stream goes to.
    node_index: usize,
    next_id: Arc<AtomicU64>,
    sender: mpsc::Sender<v1::MakeChangesRequest>,
    pending: PendingReplies,
}

/// Callers waiting for a response, by message id. `None` once the stream has ended.
type PendingReplies = Arc<Mutex<Option<HashMap<u64, oneshot::Sender<Result<Answer, Status>>>>>>;

impl Client {
    /// Creates a stream for changes. It connects on first use.
    #[must_use]
    pub fn changes(&self) -> ChangeStream {
        ChangeStream { client: self.clone(), open: Arc::default() }
    }
}

impl ChangeStream {
    /// Sends a change and waits until the cluster has accepted or refused it. The change must carry a request id from
    /// [`Client::mutation`].
    ///
    /// # Errors
    /// As [`Client::call`].
    pub async fn make(&self, change: Change) -> Result<Answer, Error> {
        let deadline = Instant::now() + self.client.deadline;
        let mut delays = retry_delays();
        loop {
            let open = self.open();
            let attempt = tokio::time::timeout_at(deadline, open.send(change.clone())).await;
            let timed_out = || Status::deadline_exceeded("the request timed out");
            let status = match attempt.unwrap_or_else(|_| Err(timed_out())) {
                Ok(Answer::Refusal(refusal)) => {
                    let v1::Refusal { code, message, details } = refusal;
                    Status::with_details(Code::from(code), message, details.into())
                }
                Ok(answer) => return Ok(answer),
                Err(broken) => broken,
            };
            if !is_retryable(&status) {
                return Err(Error::Refused(Box::new(status)));
            }
            self.switch_node(open.node_index);
            let next = Instant::now() + delays.next().unwrap_or_default();
            if next >= deadline {
                return Err(Error::Unreachable(Box::new(status)));
            }
            tokio::time::sleep_until(next).await;
        }
    }

    fn open(&self) -> OpenStream {
        let mut open = self.open.lock();
        if let Some(open) = open.as_ref().filter(|open| !open.sender.is_closed()) {
            return open.clone();
        }
        let (sender, receiver) = mpsc::channel(WINDOW);
        let pending: PendingReplies = Arc::new(Mutex::new(Some(HashMap::new())));
        let node_index = self.client.nodes.current();
        let opened =
            OpenStream { node_index, next_id: Arc::default(), sender, pending: pending.clone() };
        let requests = stream::unfold(receiver, async |mut receiver| {
            let next = receiver.recv().await?;
            Some((next, receiver))
        });
        let (channel, request) =
            (self.client.nodes.get(node_index).channel, self.client.stream_request(requests));
        tokio::spawn(async move {
            let ended = match ChangesClient::new(channel).make_changes(request).await {
                Ok(responses) => receive_responses(responses.into_inner(), &pending).await,
                Err(refused) => refused,
            };
            for (_, reply) in pending.lock().take().into_iter().flatten() {
                let _ = reply.send(Err(ended.clone()));
            }
        });
        open.insert(opened).clone()
    }

    /// Switches to the next node, unless another caller already has.
    fn switch_node(&self, node_index: usize) {
        let mut open = self.open.lock();
        if open.as_ref().is_some_and(|open| open.node_index == node_index) {
            *open = None;
            self.client.nodes.switch_to_next(node_index);
        }
    }
}

impl OpenStream {
    async fn send(&self, change: Change) -> Result<Answer, Status> {
        let broken = || Status::unavailable("the stream of changes broke");
        let id = self.next_id.fetch_add(1, Ordering::Relaxed);
        let request = v1::MakeChangesRequest { id, change: Some(change) };
        let bytes = request.encoded_len();
        if bytes > MESSAGE_BYTES_MAX {
            let message = format!("the change has {bytes} bytes; the limit is {MESSAGE_BYTES_MAX}");
            return Err(Status::invalid_argument(message));
        }
        let permit = self.sender.reserve().await.map_err(|_| broken())?;
        let (reply, answer) = oneshot::channel();
        self.pending.lock().as_mut().ok_or_else(broken)?.insert(id, reply);
        permit.send(request);
        answer.await.unwrap_or_else(|_| Err(broken()))
    }
}

/// Delivers responses to the waiting callers, and returns the status that ended the stream.
async fn receive_responses(
    mut responses: Streaming<v1::MakeChangesResponse>,
    pending: &PendingReplies,
) -> Status {
    loop {
        let v1::MakeChangesResponse { id, answer } = match responses.message().await {
            Ok(Some(answer)) => answer,
            Ok(None) => return Status::unavailable("the stream of changes ended"),
            // After any stream error, the outcome of pending changes is unknown.
            Err(status) => return Status::unavailable(status.message().to_owned()),
        };
        let reply = pending.lock().as_mut().and_then(|pending| pending.remove(&id));
        if let (Some(reply), Some(answer)) = (reply, answer) {
            // The caller may have stopped waiting.
            let _ = reply.send(Ok(answer));
        }
    }
}
