//! Uploads of files for new images: as one stream or, from browsers, in chunks with one request each.

use std::{collections::BTreeMap, sync::Arc, time::Duration};

use actors::IncomingFile;
use domain::{
    id::Digest,
    principal::Principal,
    rejected::{Reason, Rejected},
    setting::Key,
};
use drivers::{DriverError, ErrorKind};
use parking_lot::Mutex;
use proto::{
    convert::invalid,
    v1::{self, images_client::ImagesClient, uploads_server::Uploads},
};
use tokio::{
    sync::{mpsc, oneshot},
    time::{Instant, timeout_at},
};
use tonic::{Request, Response, Status, Streaming};

use crate::api::{
    Api, Reply, auth, errors,
    relay::{NODE_TIMEOUT, forward, is_forwarded},
};

/// Timeout for the next chunk.
const IDLE_TIMEOUT: Duration = Duration::from_secs(30);
/// Lowest accepted upload rate, bytes per second. A slower upload would hold its permit too long.
const RATE_MIN: u64 = 32 << 10;
/// Largest file, bytes (1 TiB).
const FILE_BYTES_MAX: u64 = 1 << 40;

impl Uploads for Api {
    async fn upload_image_file(
        &self,
        request: Request<Streaming<v1::UploadImageFileRequest>>,
    ) -> Reply<v1::UploadImageFileResponse> {
        let caller = auth::caller()?;
        let mut chunks = request.into_inner();
        let first = next_chunk(&mut chunks).await?;
        let first =
            first.ok_or_else(|| Status::invalid_argument("the stream has no first message"))?;
        let file = Digest::from_hex(&first.sha256)
            .ok_or_else(|| errors::rejected(invalid("sha256", "must be 64 hexadecimal digits")))?;
        check_size(first.size_bytes)?;
        let _permit = self.upload_permits.acquire(&caller)?;
        let view = self.store.latest()?;
        let name = view.node(self.store.node()).map(|node| node.name.to_string());
        let response = v1::UploadImageFileResponse {
            node: name.ok_or_else(|| Status::unavailable("the node is not yet a member"))?,
        };
        let receipt = view.upload_receipt(file);
        let has_access = receipt.is_none_or(|receipt| self.images.retain(receipt).is_some());
        if has_access && self.images.retain(file).is_some() {
            return Ok(Response::new(response));
        }
        let full_percent = view.setting(Key::DiskFullPercent);
        let incoming = self.images.receive(full_percent, Some(file), first.size_bytes).await;
        let mut incoming = incoming.map_err(to_status)?;
        let deadline = upload_deadline(first.size_bytes);
        while let Some(chunk) = next_chunk(&mut chunks).await? {
            self.store.ensure_valid(&caller)?;
            if Instant::now() > deadline {
                return Err(Status::deadline_exceeded("the upload is too slow"));
            }
            incoming.write(&chunk.data).await.map_err(to_status)?;
        }
        incoming.finish().await.map_err(to_status)?;
        if let Some(receipt) = receipt {
            self.images.create_marker(receipt).map_err(to_status)?;
        }
        Ok(Response::new(response))
    }
}

fn check_size(size_bytes: u64) -> Result<(), Status> {
    let message = format!("at most {FILE_BYTES_MAX} bytes are allowed");
    let to_status = || errors::rejected(invalid("size_bytes", message));
    (size_bytes <= FILE_BYTES_MAX).then_some(()).ok_or_else(to_status)
}

/// Returns the deadline for an upload of this size that starts now.
fn upload_deadline(size_bytes: u64) -> Instant {
    Instant::now() + IDLE_TIMEOUT + Duration::from_secs(size_bytes / RATE_MIN)
}

/// Chunked uploads in progress, by caller and upload name.
pub(crate) type ChunkedUploads = Arc<Mutex<BTreeMap<(Principal, String), mpsc::Sender<Chunk>>>>;

/// One chunk of a file.
pub(crate) struct Chunk {
    /// Position in the file, bytes.
    offset: u64,
    data: Vec<u8>,
    /// Receives the result, which has the file's digest after the last chunk.
    reply: oneshot::Sender<Result<Option<Digest>, Status>>,
}

impl Api {
    pub(super) async fn upload_chunk(
        &self,
        request: Request<v1::UploadImagePieceRequest>,
    ) -> Reply<v1::UploadImagePieceResponse> {
        let view = self.store.latest()?;
        let this_node = view.node(self.store.node());
        let this_node =
            this_node.ok_or_else(|| Status::unavailable("the node is not yet a member"))?;
        let holder = &request.get_ref().holder;
        if !holder.is_empty()
            && *holder != this_node.name.as_str()
            && !is_forwarded(request.metadata())
        {
            let holder = view.nodes().find(|node| node.name.as_str() == holder);
            let holder =
                holder.ok_or_else(|| errors::rejected(invalid("holder", "is not a node")))?;
            let node = self.peer_client(holder, request.metadata(), NODE_TIMEOUT)?;
            return forward!(node, ImagesClient, upload_image_piece, request);
        }
        let v1::UploadImagePieceRequest { upload, size_bytes, offset, data, .. } =
            request.into_inner();
        if !(1..=64).contains(&upload.len()) {
            return Err(errors::rejected(invalid("upload", "must have 1 to 64 bytes")));
        }
        let caller = auth::caller()?;
        let key = (caller.principal.clone(), upload);
        if offset == 0 {
            self.start_upload(&caller, key.clone(), size_bytes, view.setting(Key::DiskFullPercent))
                .await?;
        }
        let sender = self.chunked_uploads.lock().get(&key).cloned();
        let not_found = || {
            let message =
                "no such upload is in progress on this node; send the file again from its start";
            errors::rejected(Rejected::new(Reason::NotFound, message))
        };
        let (reply, response) = oneshot::channel();
        let sent = sender.ok_or_else(not_found)?.send(Chunk { offset, data, reply }).await;
        sent.map_err(|_| not_found())?;
        let digest = response.await.map_err(|_| not_found())??;
        if let Some(receipt) = digest.and_then(|digest| view.upload_receipt(digest)) {
            self.images.create_marker(receipt).map_err(to_status)?;
        }
        Ok(Response::new(v1::UploadImagePieceResponse {
            holder: this_node.name.to_string(),
            sha256: digest.map(|digest| digest.to_string()).unwrap_or_default(),
        }))
    }

    /// Starts a chunked upload, discarding an earlier one with the same key.
    async fn start_upload(
        &self,
        caller: &auth::Caller,
        key: (Principal, String),
        size_bytes: u64,
        full_percent: u64,
    ) -> Result<(), Status> {
        if size_bytes == 0 {
            return Err(errors::rejected(invalid("size_bytes", "must be the size of the file")));
        }
        check_size(size_bytes)?;
        let all = self.chunked_uploads.clone();
        all.lock().remove(&key);
        let permit = self.upload_permits.acquire(caller)?;
        let incoming =
            self.images.receive(full_percent, None, size_bytes).await.map_err(to_status)?;
        let (sender, chunks) = mpsc::channel(1);
        all.lock().insert(key, sender);
        tokio::spawn(async move {
            write_chunks(incoming, size_bytes, chunks).await;
            drop(permit);
            let mut all = all.lock();
            all.retain(|_, sender| !sender.is_closed());
        });
        Ok(())
    }
}

/// Writes chunks in order until the file is complete. A write error or a timeout discards the partial file.
async fn write_chunks(
    mut incoming: IncomingFile,
    size_bytes: u64,
    mut chunks: mpsc::Receiver<Chunk>,
) {
    let deadline = upload_deadline(size_bytes);
    while let Ok(Some(Chunk { offset, data, reply })) =
        timeout_at(deadline.min(Instant::now() + IDLE_TIMEOUT), chunks.recv()).await
    {
        let written = size_bytes - incoming.remaining();
        // A retry of the last chunk, whose response was lost.
        let is_retry = offset.checked_add(data.len() as u64) == Some(written);
        let result = if !is_retry && offset != written {
            let message = format!("{written} bytes were received; continue at that offset");
            Err(errors::rejected(invalid("offset", message)))
        } else if !is_retry && let Err(error) = incoming.write(&data).await {
            let _ = reply.send(Err(to_status(error)));
            return;
        } else {
            Ok(None)
        };
        if incoming.remaining() == 0 {
            let _ = reply.send(incoming.finish().await.map(Some).map_err(to_status));
            return;
        }
        // The client may have disconnected; it can retry.
        let _ = reply.send(result);
    }
}

async fn next_chunk(
    chunks: &mut Streaming<v1::UploadImageFileRequest>,
) -> Result<Option<v1::UploadImageFileRequest>, Status> {
    let chunk = tokio::time::timeout(IDLE_TIMEOUT, chunks.message()).await;
    chunk.map_err(|_| Status::deadline_exceeded(format!("no data for {IDLE_TIMEOUT:?}")))?
}

fn to_status(error: DriverError) -> Status {
    match error.kind {
        ErrorKind::Capacity => Status::resource_exhausted(error.message),
        ErrorKind::Permanent => Status::invalid_argument(error.message),
        ErrorKind::Transient
        | ErrorKind::NotFound
        | ErrorKind::Conflict
        | ErrorKind::Quota
        | ErrorKind::Throttled
        | ErrorKind::Locked
        | ErrorKind::Auth
        | ErrorKind::Fenced
        | ErrorKind::Protocol
        | ErrorKind::Ambiguous => Status::unavailable(error.message),
    }
}

#[cfg(test)]
mod tests {
    use actors::ImageFiles;

    use super::*;

    /// Each row has the chunks with their offsets, the last response, and the number of files left.
    #[tokio::test(start_paused = true)]
    async fn chunks_complete_a_file_or_leave_nothing() {
        let digest = Digest::sha256(b"abcdef").to_string();
        let digest = digest.as_str();
        for (chunks, expected, files) in [
            (vec![(0, "abc"), (3, "def")], digest, 1),
            (vec![(0, "abc"), (0, "abc"), (3, "def")], digest, 1),
            (vec![(0, "abc"), (4, "ef"), (3, "def")], digest, 1),
            (
                vec![(0, "abc"), (4, "ef")],
                "offset: 3 bytes were received; continue at that offset",
                0,
            ),
            (vec![(0, "abc"), (3, "defg")], "the file is longer than announced", 0),
            (vec![(0, "abc")], "", 0),
        ] {
            let directory = tempfile::tempdir().unwrap();
            let images = ImageFiles::open(directory.path()).unwrap();
            let incoming = images.receive(100, None, 6).await.unwrap();
            let (sender, receiver) = mpsc::channel(1);
            let writer = tokio::spawn(write_chunks(incoming, 6, receiver));
            let mut last = String::new();
            for (offset, data) in chunks {
                let (reply, response) = oneshot::channel();
                let chunk = Chunk { offset, data: data.as_bytes().to_vec(), reply };
                assert!(sender.send(chunk).await.is_ok());
                last = match response.await.unwrap() {
                    Ok(found) => found.map(|found| found.to_string()).unwrap_or_default(),
                    Err(status) => status.message().to_owned(),
                };
            }
            assert_eq!(last, expected);
            // The client stays connected but sends nothing more.
            writer.await.unwrap();
            drop(sender);
            assert_eq!(std::fs::read_dir(directory.path()).unwrap().count(), files, "{expected}");
        }
    }
}
