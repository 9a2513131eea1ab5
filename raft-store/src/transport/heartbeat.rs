//! A long-lived stream of heartbeats to one peer. A new stream per heartbeat would cost both nodes several times as
//! much: there are seven a second, and the receiver authenticates each new stream.

use proto::peer::{Frame, peer_client::PeerClient};
use tokio::sync::mpsc;
use tokio_stream::wrappers::ReceiverStream;
use tonic::{Request, Status, Streaming, transport::Channel};

use super::run_of;

/// An open heartbeat stream.
pub(super) struct HeartbeatStream {
    heartbeats: mpsc::Sender<Frame>,
    answers: Streaming<Frame>,
    /// The id of the peer's process.
    pub(super) run: Option<u64>,
}

impl HeartbeatStream {
    /// Opens a stream with the request that `greets` builds, and waits for the response to the `first` heartbeat. That
    /// heartbeat is sent with the request, so a distant follower receives it even if the response comes too late.
    pub(super) async fn begin(
        mut client: PeerClient<Channel>,
        greets: impl FnOnce(ReceiverStream<Frame>) -> Result<Request<ReceiverStream<Frame>>, Status>,
        first: Frame,
    ) -> Result<(HeartbeatStream, Frame), Status> {
        let (heartbeats, sent) = mpsc::channel(1);
        heartbeats.send(first).await.map_err(|_| gone())?;
        let answers = client.append(greets(ReceiverStream::new(sent))?).await?;
        let run = run_of(answers.metadata());
        let mut begun = HeartbeatStream { heartbeats, answers: answers.into_inner(), run };
        let answer = begun.answer().await?;
        Ok((begun, answer))
    }

    /// Sends a heartbeat and waits for its response. If this is cancelled, the stream must not be reused: the next call
    /// would get this call's response.
    pub(super) async fn ask(&mut self, heartbeat: Frame) -> Result<Frame, Status> {
        self.heartbeats.send(heartbeat).await.map_err(|_| gone())?;
        self.answer().await
    }

    async fn answer(&mut self) -> Result<Frame, Status> {
        self.answers.message().await?.ok_or_else(gone)
    }
}

fn gone() -> Status {
    Status::unavailable("the node has ended the stream of heartbeats")
}

#[cfg(test)]
mod tests {
    use futures_util::{FutureExt as _, StreamExt as _};
    use tonic::transport::Endpoint;

    use super::*;

    #[tokio::test]
    async fn first_heartbeat_is_sent_with_the_request() {
        // Nothing is sent: the closure inspects the request and cancels it.
        let client = PeerClient::new(Endpoint::from_static("http://peer").connect_lazy());
        let first = Frame { body: "first".into() };
        let mut sent = None;
        let looks = |mut frames: ReceiverStream<Frame>| {
            sent = frames.next().now_or_never().flatten();
            Err(Status::cancelled("cancelled by the test"))
        };
        assert!(HeartbeatStream::begin(client, looks, first.clone()).await.is_err());
        assert_eq!(sent, Some(first));
    }
}
