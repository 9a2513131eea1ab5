//! Uploads of files for new images: as one stream or, from browsers, in chunks with one request each.

use std::{
    collections::BTreeMap,
    sync::{Arc, Mutex, PoisonError},
    time::Duration,
};

use actors::Incoming;
use domain::{
    id::Digest,
    principal::Principal,
    rejected::{Reason, Rejected},
    setting::Key,
};
use drivers::{DriverError, ErrorKind};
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
    relay::{NODE_TIMEOUT, is_passed_on, pass_on},
};

/// Timeout for the next chunk.
const SILENCE_MAX: Duration = Duration::from_secs(30);
/// Lowest accepted upload rate, bytes per second. A slower upload would hold its permit too long.
const RATE_MIN: u64 = 32 << 10;
/// Largest file, bytes (1 TiB).
const FILE_BYTES_MAX: u64 = 1 << 40;

#[tonic::async_trait]
impl Uploads for Api {
    async fn upload_image_file(
        &self,
        request: Request<Streaming<v1::UploadImageFileRequest>>,
    ) -> Reply<v1::UploadImageFileResponse> {
        let caller = auth::caller()?;
        let mut pieces = request.into_inner();
        let first = next(&mut pieces).await?;
        let first = first.ok_or_else(|| Status::invalid_argument("the stream has no first message"))?;
        let file = Digest::from_hex(&first.sha256)
            .ok_or_else(|| errors::rejected(invalid("sha256", "must be 64 hexadecimal digits")))?;
        expect_size(first.size_bytes)?;
        let _place = self.uploads.take(&caller)?;
        let seen = self.gate.latest()?;
        let name = seen.node(self.gate.node()).map(|node| node.name.to_string());
        let answer = v1::UploadImageFileResponse {
            node: name.ok_or_else(|| Status::unavailable("the node is not yet a member"))?,
        };
        let receipt = seen.receipt(file);
        let is_theirs = receipt.is_none_or(|receipt| self.images.hold(receipt).is_some());
        if is_theirs && self.images.hold(file).is_some() {
            return Ok(Response::new(answer));
        }
        let full_percent = seen.setting(Key::DiskFullPercent);
        let incoming = self.images.receive(full_percent, Some(file), first.size_bytes).await;
        let mut incoming = incoming.map_err(refused)?;
        let late = latest(first.size_bytes);
        while let Some(piece) = next(&mut pieces).await? {
            self.gate.expect_valid(&caller)?;
            if Instant::now() > late {
                return Err(Status::deadline_exceeded("the upload is too slow"));
            }
            incoming.write(&piece.data).await.map_err(refused)?;
        }
        incoming.finish().await.map_err(refused)?;
        if let Some(receipt) = receipt {
            self.images.note(receipt).map_err(refused)?;
        }
        Ok(Response::new(answer))
    }
}

fn expect_size(size_bytes: u64) -> Result<(), Status> {
    let message = format!("at most {FILE_BYTES_MAX} bytes are allowed");
    let refused = || errors::rejected(invalid("size_bytes", message));
    (size_bytes <= FILE_BYTES_MAX).then_some(()).ok_or_else(refused)
}

/// Returns the deadline for an upload of this size that starts now.
fn latest(size_bytes: u64) -> Instant {
    Instant::now() + SILENCE_MAX + Duration::from_secs(size_bytes / RATE_MIN)
}

/// Chunked uploads in progress, by caller and upload name.
pub(crate) type Pieces = Arc<Mutex<BTreeMap<(Principal, String), mpsc::Sender<Piece>>>>;

/// One chunk of a file.
pub(crate) struct Piece {
    /// Position in the file, bytes.
    offset: u64,
    data: Vec<u8>,
    /// Receives the result, which has the file's digest after the last chunk.
    told: oneshot::Sender<Result<Option<Digest>, Status>>,
}

impl Api {
    pub(super) async fn upload_piece(
        &self,
        request: Request<v1::UploadImagePieceRequest>,
    ) -> Reply<v1::UploadImagePieceResponse> {
        let seen = self.gate.latest()?;
        let own = seen.node(self.gate.node());
        let own = own.ok_or_else(|| Status::unavailable("the node is not yet a member"))?;
        let holder = &request.get_ref().holder;
        if !holder.is_empty() && *holder != own.name.as_str() && !is_passed_on(request.metadata()) {
            let holder = seen.nodes().find(|node| node.name.as_str() == holder);
            let holder = holder.ok_or_else(|| errors::rejected(invalid("holder", "is not a node")))?;
            let node = self.neighbour(holder, request.metadata(), NODE_TIMEOUT)?;
            return pass_on!(node, ImagesClient<_>, upload_image_piece, request);
        }
        let v1::UploadImagePieceRequest { upload, size_bytes, offset, data, .. } =
            request.into_inner();
        if !(1..=64).contains(&upload.len()) {
            return Err(errors::rejected(invalid("upload", "must have 1 to 64 bytes")));
        }
        let caller = auth::caller()?;
        let key = (caller.principal.clone(), upload);
        if offset == 0 {
            self.begin(&caller, key.clone(), size_bytes, seen.setting(Key::DiskFullPercent))
                .await?;
        }
        let begun = self.pieces.lock().unwrap_or_else(PoisonError::into_inner).get(&key).cloned();
        let gone = || {
            let message = "no such upload is in progress on this node; send the file again from its start";
            errors::rejected(Rejected::new(Reason::NotFound, message))
        };
        let (told, answer) = oneshot::channel();
        let sent = begun.ok_or_else(gone)?.send(Piece { offset, data, told }).await;
        sent.map_err(|_| gone())?;
        let found = answer.await.map_err(|_| gone())??;
        if let Some(receipt) = found.and_then(|found| seen.receipt(found)) {
            self.images.note(receipt).map_err(refused)?;
        }
        Ok(Response::new(v1::UploadImagePieceResponse {
            holder: own.name.to_string(),
            sha256: found.map(|found| found.to_string()).unwrap_or_default(),
        }))
    }

    /// Starts a chunked upload, discarding an earlier one with the same key.
    async fn begin(
        &self,
        caller: &auth::Caller,
        key: (Principal, String),
        size_bytes: u64,
        full_percent: u64,
    ) -> Result<(), Status> {
        if size_bytes == 0 {
            return Err(errors::rejected(invalid("size_bytes", "must be the size of the file")));
        }
        expect_size(size_bytes)?;
        let all = self.pieces.clone();
        all.lock().unwrap_or_else(PoisonError::into_inner).remove(&key);
        let place = self.uploads.take(caller)?;
        let incoming =
            self.images.receive(full_percent, None, size_bytes).await.map_err(refused)?;
        let (sender, pieces) = mpsc::channel(1);
        all.lock().unwrap_or_else(PoisonError::into_inner).insert(key, sender);
        tokio::spawn(async move {
            join(incoming, size_bytes, pieces).await;
            drop(place);
            let mut all = all.lock().unwrap_or_else(PoisonError::into_inner);
            all.retain(|_, sender| !sender.is_closed());
        });
        Ok(())
    }
}

/// Writes chunks in order until the file is complete. A write error or a timeout discards the partial file.
async fn join(mut incoming: Incoming, size_bytes: u64, mut pieces: mpsc::Receiver<Piece>) {
    let late = latest(size_bytes);
    while let Ok(Some(Piece { offset, data, told })) =
        timeout_at(late.min(Instant::now() + SILENCE_MAX), pieces.recv()).await
    {
        let written = size_bytes - incoming.left();
        // A retry of the last chunk, whose response was lost.
        let is_known = offset.checked_add(data.len() as u64) == Some(written);
        let taken = if !is_known && offset != written {
            let message = format!("{written} bytes were received; continue at that offset");
            Err(errors::rejected(invalid("offset", message)))
        } else if !is_known && let Err(error) = incoming.write(&data).await {
            let _ = told.send(Err(refused(error)));
            return;
        } else {
            Ok(None)
        };
        if incoming.left() == 0 {
            let _ = told.send(incoming.finish().await.map(Some).map_err(refused));
            return;
        }
        // The client may have disconnected; it can retry.
        let _ = told.send(taken);
    }
}

async fn next(
    pieces: &mut Streaming<v1::UploadImageFileRequest>,
) -> Result<Option<v1::UploadImageFileRequest>, Status> {
    let piece = tokio::time::timeout(SILENCE_MAX, pieces.message()).await;
    piece.map_err(|_| Status::deadline_exceeded(format!("no data for {SILENCE_MAX:?}")))?
}

fn refused(error: DriverError) -> Status {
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
        let whole = Digest::sha256(b"abcdef").to_string();
        let whole = whole.as_str();
        for (pieces, expected, files) in [
            (vec![(0, "abc"), (3, "def")], whole, 1),
            (vec![(0, "abc"), (0, "abc"), (3, "def")], whole, 1),
            (vec![(0, "abc"), (4, "ef"), (3, "def")], whole, 1),
            (vec![(0, "abc"), (4, "ef")], "offset: 3 bytes were received; continue at that offset", 0),
            (vec![(0, "abc"), (3, "defg")], "the file is longer than announced", 0),
            (vec![(0, "abc")], "", 0),
        ] {
            let directory = tempfile::tempdir().unwrap();
            let images = ImageFiles::open(directory.path()).unwrap();
            let incoming = images.receive(100, None, 6).await.unwrap();
            let (sender, receiver) = mpsc::channel(1);
            let joined = tokio::spawn(join(incoming, 6, receiver));
            let mut last = String::new();
            for (offset, data) in pieces {
                let (told, answer) = oneshot::channel();
                let piece = Piece { offset, data: data.as_bytes().to_vec(), told };
                assert!(sender.send(piece).await.is_ok());
                last = match answer.await.unwrap() {
                    Ok(found) => found.map(|found| found.to_string()).unwrap_or_default(),
                    Err(status) => status.message().to_owned(),
                };
            }
            assert_eq!(last, expected);
            // The client stays connected but sends nothing more.
            joined.await.unwrap();
            drop(sender);
            assert_eq!(std::fs::read_dir(directory.path()).unwrap().count(), files, "{expected}");
        }
    }
}
