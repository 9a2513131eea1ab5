//! Files that nodes fetch from each other, by their SHA-256: images are too large for the log.

use std::{io::SeekFrom, pin::Pin, sync::Arc, time::Duration};

use bytes::Bytes;
use domain::id::{Digest, NodeId};
use futures_util::Stream;
use proto::peer::Frame;
use tokio::{
    io::{AsyncReadExt, AsyncSeekExt},
    time::{Instant, timeout, timeout_at},
};
use tonic::{Response, Status, Streaming, metadata::MetadataMap};

use super::{PeerPool, pool::Traffic, wire};

/// Size of a chunk.
const CHUNK_BYTES: usize = 512 << 10;
/// Longest wait for the next chunk.
const IDLE_TIMEOUT: Duration = Duration::from_secs(30);
const RESUME_DELAY: Duration = Duration::from_secs(1);
/// The header with the first byte to send. The response repeats it.
const OFFSET: &str = "novacron-offset";

pub(super) type Chunks = Pin<Box<dyn Stream<Item = Result<Frame, Status>> + Send>>;

/// Streams a file in chunks, from the offset in the request's headers.
pub(super) async fn read(
    path: &std::path::Path,
    headers: &MetadataMap,
) -> Result<Response<Chunks>, Status> {
    let mut file = match tokio::fs::File::open(path).await {
        Ok(file) => file,
        Err(error) if error.kind() == std::io::ErrorKind::NotFound => {
            return Err(Status::not_found("the node has no such file"));
        }
        Err(error) => return Err(Status::internal(error.to_string())),
    };
    let offset = offset_in(headers);
    if offset > 0 {
        file.seek(SeekFrom::Start(offset))
            .await
            .map_err(|error| Status::internal(error.to_string()))?;
    }

    let chunks = futures_util::stream::try_unfold(file, async |mut file| {
        let mut chunk = Vec::with_capacity(CHUNK_BYTES);
        let mut limited = (&mut file).take(CHUNK_BYTES as u64);
        let read = limited.read_to_end(&mut chunk).await;
        let count = read.map_err(|error| Status::internal(error.to_string()))?;
        Ok((count > 0).then(|| (Frame { body: Bytes::from(chunk) }, file)))
    });

    let mut response = Response::<Chunks>::new(Box::pin(chunks));
    response.metadata_mut().insert(OFFSET, offset.into());
    Ok(response)
}

/// A download from a peer. It resumes after a broken connection.
pub struct Download {
    source: Source,
    chunks: Streaming<Frame>,
    received_bytes: u64,
}

struct Source {
    pool: Arc<PeerPool>,
    node: NodeId,
    file: Digest,
}

impl Source {
    /// Requests the file from an offset on. `None` if the peer lacks it, or cannot begin there.
    async fn open(&self, offset: u64) -> Result<Option<Streaming<Frame>>, String> {
        let Source { pool, node, file } = self;
        let address =
            pool.address(*node).ok_or_else(|| format!("the address of node {node} is unknown"))?;
        let mut client = pool.client_for(Traffic::Files, *node, &address);
        let mut request = pool.request(*node, wire::encode(file));
        request.metadata_mut().insert(OFFSET, offset.into());

        match client.fetch(request).await {
            Ok(response) if offset_in(response.metadata()) == offset => {
                Ok(Some(response.into_inner()))
            }
            Ok(_) => Ok(None),
            Err(status) if status.code() == tonic::Code::NotFound => Ok(None),
            Err(status) => Err(message_of(&status)),
        }
    }
}

impl Download {
    pub(crate) async fn begin(
        pool: &Arc<PeerPool>,
        from: NodeId,
        file: Digest,
    ) -> Result<Option<Download>, String> {
        let source = Source { pool: pool.clone(), node: from, file };
        let chunks = timeout(IDLE_TIMEOUT, source.open(0)).await.map_err(|_| timed_out())??;
        Ok(chunks.map(|chunks| Download { source, chunks, received_bytes: 0 }))
    }

    /// Returns the next chunk, or `None` at the end. The content is not verified.
    ///
    /// # Errors
    /// A message, if nothing arrives for 30 s, or if the stream fails and the peer cannot resume it.
    pub async fn next(&mut self) -> Result<Option<Bytes>, String> {
        let deadline = Instant::now() + IDLE_TIMEOUT;
        loop {
            let received = timeout_at(deadline, self.chunks.message()).await;
            let status = match received.map_err(|_| timed_out())? {
                Ok(Some(frame)) => {
                    self.received_bytes += frame.body.len() as u64;
                    return Ok(Some(frame.body));
                }
                Ok(None) => return Ok(None),
                Err(status) => status,
            };

            let resumed = timeout_at(deadline, reopen(&self.source, self.received_bytes)).await;
            self.chunks = resumed.ok().flatten().ok_or_else(|| message_of(&status))?;
        }
    }
}

/// Repeats the request until the peer responds. The caller limits the time.
async fn reopen(source: &Source, offset: u64) -> Option<Streaming<Frame>> {
    loop {
        tokio::time::sleep(RESUME_DELAY).await;
        if let Ok(chunks) = source.open(offset).await {
            return chunks;
        }
    }
}

fn offset_in(headers: &MetadataMap) -> u64 {
    headers.get(OFFSET).and_then(|value| value.to_str().ok()?.parse().ok()).unwrap_or(0)
}

fn message_of(status: &Status) -> String {
    status.message().to_owned()
}

fn timed_out() -> String {
    format!("the node sent nothing for {IDLE_TIMEOUT:?}")
}
