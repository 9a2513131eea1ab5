//! Tunnels a byte stream between the drivers of two nodes.

use std::time::Duration;

use bytes::BytesMut;
use domain::id::NodeId;
use futures_util::{Stream, stream};
use proto::peer::Frame;
use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _, DuplexStream, WriteHalf};
use tonic::{Code, Streaming};

use super::{Pool, pool::Traffic};

/// Buffer size in each direction.
const WAITING_BYTES_MAX: usize = 64 << 10;
/// Longest wait for the peer to accept the connection.
const PATIENCE: Duration = Duration::from_secs(5);

/// Returns the local end, a writer for the data from the peer, and the frames to send to the peer. Dropping the local
/// end closes the other two.
pub(super) fn pipe() -> (DuplexStream, WriteHalf<DuplexStream>, impl Stream<Item = Frame>) {
    let (end, inner) = tokio::io::duplex(WAITING_BYTES_MAX);
    let (said, coming) = tokio::io::split(inner);
    let frames = stream::unfold(said, |mut said| async move {
        let mut piece = BytesMut::with_capacity(WAITING_BYTES_MAX);
        let read = said.read_buf(&mut piece).await.unwrap_or_default();
        (read > 0).then(|| (Frame { body: piece.freeze() }, said))
    });
    (end, coming, frames)
}

/// Copies data from the peer to the local end, until either side closes.
pub(super) async fn pour(mut coming: Streaming<Frame>, mut into: WriteHalf<DuplexStream>) {
    while let Ok(Some(frame)) = coming.message().await {
        if into.write_all(&frame.body).await.is_err() {
            return;
        }
    }
    let _ = into.shutdown().await;
}

/// Opens a connection to a node.
pub(crate) async fn connect(pool: &Pool, to: NodeId) -> Result<DuplexStream, String> {
    let address = pool.address(to).ok_or_else(|| format!("the address of node {to} is unknown"))?;
    let (end, into, frames) = pipe();
    let mut client = pool.client_for(Traffic::Files, to, &address);
    let asked = client.connect_to_driver(pool.request(to, frames));
    match tokio::time::timeout(PATIENCE, asked).await {
        Ok(Ok(answer)) => {
            tokio::spawn(pour(answer.into_inner(), into));
            Ok(end)
        }
        Ok(Err(status)) if status.code() == Code::Unimplemented => {
            Err(format!("node {to} runs an older version that cannot receive guests; upgrade it"))
        }
        Ok(Err(status)) => Err(format!("node {to}: {}", status.message())),
        Err(_) => Err(format!("node {to} did not respond within {PATIENCE:?}")),
    }
}
