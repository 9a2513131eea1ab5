//! A long-lived stream of heartbeats to one peer. A new stream per heartbeat would cost both nodes several times as
//! much: there are seven a second, and the receiver authenticates each new stream.

use proto::peer::{Frame, peer_client::PeerClient};
use tokio::sync::mpsc;
use tokio_stream::wrappers::ReceiverStream;
use tonic::{Request, Status, Streaming, transport::Channel};

use super::run_id_of;

/// An open heartbeat stream.
pub(super) struct HeartbeatStream {
    heartbeats: mpsc::Sender<Frame>,
    responses: Streaming<Frame>,
    /// The id of the peer's process.
    pub(super) run_id: Option<u64>,
}

impl HeartbeatStream {
    /// Opens a stream with the request that `build_request` builds, and waits for the response to the `first`
    /// heartbeat. That heartbeat is sent with the request, so a distant follower receives it even if the response comes
    /// too late.
    pub(super) async fn open(
        mut client: PeerClient<Channel>,
        build_request: impl FnOnce(
            ReceiverStream<Frame>,
        ) -> Result<Request<ReceiverStream<Frame>>, Status>,
        first: Frame,
    ) -> Result<(HeartbeatStream, Frame), Status> {
        let (heartbeats, sent) = mpsc::channel(1);
        heartbeats.send(first).await.map_err(|_| closed())?;
        let responses = client.append(build_request(ReceiverStream::new(sent))?).await?;
        let run_id = run_id_of(responses.metadata());
        let mut stream = HeartbeatStream { heartbeats, responses: responses.into_inner(), run_id };
        let response = stream.response().await?;
        Ok((stream, response))
    }

    /// Sends a heartbeat and waits for its response. If this is cancelled, the stream must not be reused: the next call
    /// would get this call's response.
    pub(super) async fn send(&mut self, heartbeat: Frame) -> Result<Frame, Status> {
        self.heartbeats.send(heartbeat).await.map_err(|_| closed())?;
        self.response().await
    }

    async fn response(&mut self) -> Result<Frame, Status> {
        self.responses.message().await?.ok_or_else(closed)
    }
}

fn closed() -> Status {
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
        let inspect = |mut frames: ReceiverStream<Frame>| {
            sent = frames.next().now_or_never().flatten();
            Err(Status::cancelled("cancelled by the test"))
        };
        assert!(HeartbeatStream::open(client, inspect, first.clone()).await.is_err());
        assert_eq!(sent, Some(first));
    }
}
