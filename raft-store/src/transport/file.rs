//! Files that nodes fetch from each other, by their SHA-256: images are too large for the log.

use std::{pin::Pin, time::Duration};

use bytes::Bytes;
use domain::id::{Digest, NodeId};
use futures_util::Stream;
use proto::peer::Frame;
use tokio::io::AsyncReadExt;
use tonic::Status;

use super::{PeerPool, pool::Traffic, wire};

/// Size of a chunk.
const CHUNK_BYTES: usize = 512 << 10;
/// Longest wait for the next chunk.
const IDLE_TIMEOUT: Duration = Duration::from_secs(30);

pub(super) type Chunks = Pin<Box<dyn Stream<Item = Result<Frame, Status>> + Send>>;

/// Streams a file in chunks.
pub(super) async fn read(path: &std::path::Path) -> Result<Chunks, Status> {
    let file = match tokio::fs::File::open(path).await {
        Ok(file) => file,
        Err(error) if error.kind() == std::io::ErrorKind::NotFound => {
            return Err(Status::not_found("the node has no such file"));
        }
        Err(error) => return Err(Status::internal(error.to_string())),
    };
    let chunks = futures_util::stream::try_unfold(file, async |mut file| {
        let mut chunk = Vec::with_capacity(CHUNK_BYTES);
        let mut limited = (&mut file).take(CHUNK_BYTES as u64);
        let read = limited.read_to_end(&mut chunk).await;
        let count = read.map_err(|error| Status::internal(error.to_string()))?;
        Ok((count > 0).then(|| (Frame { body: Bytes::from(chunk) }, file)))
    });
    Ok(Box::pin(chunks))
}

/// A download from a peer.
pub struct Download(tonic::Streaming<Frame>);

impl Download {
    pub(crate) async fn begin(
        pool: &PeerPool,
        from: NodeId,
        file: Digest,
    ) -> Result<Option<Download>, String> {
        let address =
            pool.address(from).ok_or_else(|| format!("the address of node {from} is unknown"))?;
        let mut client = pool.client_for(Traffic::Files, from, &address);
        let call = client.fetch(pool.request(from, wire::encode(&file)));
        match tokio::time::timeout(IDLE_TIMEOUT, call).await {
            Ok(Ok(response)) => Ok(Some(Download(response.into_inner()))),
            Ok(Err(status)) if status.code() == tonic::Code::NotFound => Ok(None),
            Ok(Err(status)) => Err(message_of(&status)),
            Err(_) => Err(timed_out()),
        }
    }

    /// Returns the next chunk, or `None` at the end. The content is not verified.
    ///
    /// # Errors
    /// A message, if the stream fails or stalls for 30 s.
    pub async fn next(&mut self) -> Result<Option<Bytes>, String> {
        match tokio::time::timeout(IDLE_TIMEOUT, self.0.message()).await {
            Ok(Ok(chunk)) => Ok(chunk.map(|frame| frame.body)),
            Ok(Err(status)) => Err(message_of(&status)),
            Err(_) => Err(timed_out()),
        }
    }
}

fn message_of(status: &Status) -> String {
    status.message().to_owned()
}

fn timed_out() -> String {
    format!("the node sent nothing for {IDLE_TIMEOUT:?}")
}
