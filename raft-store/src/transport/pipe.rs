//! Tunnels a byte stream between the drivers of two nodes.

use std::time::Duration;

use bytes::BytesMut;
use domain::id::NodeId;
use futures_util::{Stream, stream};
use proto::peer::Frame;
use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _, DuplexStream, WriteHalf};
use tonic::Streaming;

use super::{PeerPool, pool::Traffic};

/// Buffer size in each direction.
const BUFFER_BYTES: usize = 64 << 10;
/// Longest wait for the peer to accept the connection.
const TIMEOUT: Duration = Duration::from_secs(5);

/// Returns the local end, a writer for the data from the peer, and the frames to send to the peer. Dropping the local
/// end closes the other two.
pub(super) fn pipe() -> (DuplexStream, WriteHalf<DuplexStream>, impl Stream<Item = Frame>) {
    let (local_end, inner) = tokio::io::duplex(BUFFER_BYTES);
    let (reader, incoming) = tokio::io::split(inner);
    let frames = stream::unfold(reader, |mut reader| async move {
        let mut chunk = BytesMut::with_capacity(BUFFER_BYTES);
        let read = reader.read_buf(&mut chunk).await.unwrap_or_default();
        (read > 0).then(|| (Frame { body: chunk.freeze() }, reader))
    });
    (local_end, incoming, frames)
}

/// Copies data from the peer to the local end, until either side closes.
pub(super) async fn copy_from_peer(
    mut incoming: Streaming<Frame>,
    mut into: WriteHalf<DuplexStream>,
) {
    while let Ok(Some(frame)) = incoming.message().await {
        if into.write_all(&frame.body).await.is_err() {
            return;
        }
    }
    let _ = into.shutdown().await;
}

/// Opens a connection to a node.
pub(crate) async fn connect(pool: &PeerPool, to: NodeId) -> Result<DuplexStream, String> {
    let address = pool.address(to).ok_or_else(|| format!("the address of node {to} is unknown"))?;
    let (local_end, into, frames) = pipe();
    let mut client = pool.client_for(Traffic::Files, to, &address);
    let call = client.connect_to_driver(pool.request(to, frames));
    match tokio::time::timeout(TIMEOUT, call).await {
        Ok(Ok(response)) => {
            tokio::spawn(copy_from_peer(response.into_inner(), into));
            Ok(local_end)
        }
        Ok(Err(status)) => Err(format!("node {to}: {}", status.message())),
        Err(_) => Err(format!("node {to} did not respond within {TIMEOUT:?}")),
    }
}
