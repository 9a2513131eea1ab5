//! Many changes over one stream.

use std::{
    collections::HashMap,
    sync::{
        Arc, Mutex, PoisonError,
        atomic::{AtomicU64, Ordering},
    },
};

use futures_util::stream;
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

use crate::{Client, Error, error::is_worth_another_try, pauses};

/// Most changes queued for sending; equal to the number that a node decides concurrently.
const WINDOW: usize = 256;
/// Largest message that a node accepts, bytes.
const MESSAGE_BYTES_MAX: usize = 1 << 20;

/// A stream that carries the changes of many concurrent callers. It opens on first use, and reopens on another node if
/// it breaks. Changes are then sent again, which their request ids make safe.
#[derive(Clone)]
pub struct Changes {
    client: Client,
    open: Arc<Mutex<Option<Open>>>,
}

/// A stream that is not known to have ended.
#[derive(Clone)]
struct Open {
    /// Index of the node that the stream goes to.
    number: usize,
    ids: Arc<AtomicU64>,
    sender: mpsc::Sender<v1::MakeChangesRequest>,
    waiting: Waiting,
}

/// Callers waiting for a response, by message id. `None` once the stream has ended.
type Waiting = Arc<Mutex<Option<HashMap<u64, oneshot::Sender<Result<Answer, Status>>>>>>;

impl Client {
    /// Creates a stream for changes. It connects on first use.
    #[must_use]
    pub fn changes(&self) -> Changes {
        Changes { client: self.clone(), open: Arc::default() }
    }
}

impl Changes {
    /// Sends a change and waits until it is decided. The change must carry a mutation from [`Client::mutation`].
    ///
    /// # Errors
    /// As [`Client::call`].
    pub async fn make(&self, change: Change) -> Result<Answer, Error> {
        let deadline = Instant::now() + self.client.deadline;
        let mut pauses = pauses();
        loop {
            let open = self.open();
            let attempt = tokio::time::timeout_at(deadline, open.ask(change.clone())).await;
            let late = || Status::deadline_exceeded("the request timed out");
            let status = match attempt.unwrap_or_else(|_| Err(late())) {
                Ok(Answer::Refusal(refusal)) => {
                    let v1::Refusal { code, message, details } = refusal;
                    Status::with_details(Code::from(code), message, details.into())
                }
                Ok(answer) => return Ok(answer),
                Err(broken) => broken,
            };
            if !is_worth_another_try(&status) {
                return Err(Error::Refused(Box::new(status)));
            }
            self.give_up(open.number);
            let next = Instant::now() + pauses.next().unwrap_or_default();
            if next >= deadline {
                return Err(Error::Unreachable(Box::new(status)));
            }
            tokio::time::sleep_until(next).await;
        }
    }

    fn open(&self) -> Open {
        let mut open = lock(&self.open);
        if let Some(open) = open.as_ref().filter(|open| !open.sender.is_closed()) {
            return open.clone();
        }
        let (sender, receiver) = mpsc::channel(WINDOW);
        let waiting: Waiting = Arc::new(Mutex::new(Some(HashMap::new())));
        let number = self.client.nodes.current();
        let opened = Open { number, ids: Arc::default(), sender, waiting: waiting.clone() };
        let asked = stream::unfold(receiver, async |mut receiver| {
            let next = receiver.recv().await?;
            Some((next, receiver))
        });
        let (channel, request) =
            (self.client.nodes.get(number).channel, self.client.stream_request(asked));
        tokio::spawn(async move {
            let ended = match ChangesClient::new(channel).make_changes(request).await {
                Ok(answers) => hear(answers.into_inner(), &waiting).await,
                Err(refused) => refused,
            };
            for (_, tell) in lock(&waiting).take().into_iter().flatten() {
                let _ = tell.send(Err(ended.clone()));
            }
        });
        open.insert(opened).clone()
    }

    /// Switches to the next node, unless another caller already has.
    fn give_up(&self, number: usize) {
        let mut open = lock(&self.open);
        if open.as_ref().is_some_and(|open| open.number == number) {
            *open = None;
            self.client.nodes.move_on(number);
        }
    }
}

impl Open {
    async fn ask(&self, change: Change) -> Result<Answer, Status> {
        let broken = || Status::unavailable("the stream of changes broke");
        let id = self.ids.fetch_add(1, Ordering::Relaxed);
        let asked = v1::MakeChangesRequest { id, change: Some(change) };
        let bytes = asked.encoded_len();
        if bytes > MESSAGE_BYTES_MAX {
            let message =
                format!("the change has {bytes} bytes; the limit is {MESSAGE_BYTES_MAX}");
            return Err(Status::invalid_argument(message));
        }
        let place = self.sender.reserve().await.map_err(|_| broken())?;
        let (tell, answer) = oneshot::channel();
        lock(&self.waiting).as_mut().ok_or_else(broken)?.insert(id, tell);
        place.send(asked);
        answer.await.unwrap_or_else(|_| Err(broken()))
    }
}

/// Delivers responses to the waiting callers, and returns the status that ended the stream.
async fn hear(mut answers: Streaming<v1::MakeChangesResponse>, waiting: &Waiting) -> Status {
    loop {
        let v1::MakeChangesResponse { id, answer } = match answers.message().await {
            Ok(Some(answer)) => answer,
            Ok(None) => return Status::unavailable("the stream of changes ended"),
            // Whatever broke the stream, the outcome of pending changes is unknown.
            Err(status) => return Status::unavailable(status.message().to_owned()),
        };
        let tell = lock(waiting).as_mut().and_then(|waiting| waiting.remove(&id));
        if let (Some(tell), Some(answer)) = (tell, answer) {
            // The caller may have stopped waiting.
            let _ = tell.send(Ok(answer));
        }
    }
}

fn lock<T>(mutex: &Mutex<T>) -> std::sync::MutexGuard<'_, T> {
    mutex.lock().unwrap_or_else(PoisonError::into_inner)
}
