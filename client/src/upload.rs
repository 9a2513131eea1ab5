//! Uploads of image files.

use std::{collections::BTreeMap, path::PathBuf, time::Duration};

use futures_util::{Stream, stream};
use proto::v1::{self, uploads_client::UploadsClient};
use tokio::{io::AsyncReadExt, sync::watch};
use tonic::Status;

use crate::{Client, Error, error, nodes::Node};

/// Payload of one message, bytes.
const CHUNK_BYTES: usize = 256 << 10;
/// Timeout for an upload that makes no progress.
const IDLE_TIMEOUT: Duration = Duration::from_secs(60);

/// An image file to upload.
#[derive(Clone, Debug)]
pub struct Upload {
    /// Its path on this machine.
    pub path: PathBuf,
    /// SHA-256 of its bytes, hexadecimal.
    pub sha256: String,
    /// Its length, bytes.
    pub size_bytes: u64,
}

impl Client {
    /// Uploads all files to one node, the first that responds, and returns that node's name. `progress` receives the
    /// bytes sent since its last call.
    ///
    /// # Errors
    /// [`Error::Refused`] if a node refuses; [`Error::Unreachable`] if none responds.
    pub async fn upload(
        &self,
        files: &[Upload],
        mut progress: impl FnMut(u64),
    ) -> Result<String, Error> {
        if files.is_empty() {
            return Err(Error::InvalidOption("there is no file to upload".to_owned()));
        }
        let mut errors = BTreeMap::new();
        let first = self.nodes.current();
        for number in first..first + self.nodes.count() {
            let Node { address, channel, .. } = self.nodes.get(number);
            let mut holder = String::new();
            let mut failed = None;
            for file in files {
                match self.upload_to(channel.clone(), file, &mut progress).await {
                    Ok(node) => holder = node,
                    Err(status) => {
                        failed = Some(status);
                        break;
                    }
                }
            }
            match failed {
                None => return Ok(holder),
                Some(status) if error::is_retryable(&status) => {
                    errors.insert(address.to_string(), status);
                }
                Some(status) => return Err(Error::Refused(Box::new(status))),
            }
        }
        Err(error::all_unreachable(errors))
    }

    async fn upload_to(
        &self,
        channel: tonic::transport::Channel,
        file: &Upload,
        progress: &mut impl FnMut(u64),
    ) -> Result<String, Status> {
        let reader = tokio::fs::File::open(&file.path).await;
        let reader = reader.map_err(|error| unreadable(file, &error))?;
        let (sent, mut sent_bytes) = watch::channel(0);
        let request = self.stream_request(chunks(file, reader, sent));
        let mut client = UploadsClient::new(channel);
        let response = client.upload_image_file(request);
        tokio::pin!(response);
        let mut reported = 0;
        loop {
            tokio::select! {
                response = &mut response => return Ok(response?.into_inner().node),
                more = tokio::time::timeout(IDLE_TIMEOUT, sent_bytes.changed()) => match more {
                    Ok(Ok(())) => {
                        let now = *sent_bytes.borrow_and_update();
                        progress(now - reported);
                        reported = now;
                    }
                    // Everything is sent; the node now verifies and stores the file.
                    Ok(Err(_)) => {
                        let response = tokio::time::timeout(IDLE_TIMEOUT, &mut response).await;
                        return Ok(response.map_err(|_| stalled())??.into_inner().node);
                    }
                    Err(_) => return Err(stalled()),
                },
            }
        }
    }
}

fn stalled() -> Status {
    Status::unavailable(format!("the upload made no progress for {IDLE_TIMEOUT:?}"))
}

fn unreadable(file: &Upload, error: &std::io::Error) -> Status {
    Status::failed_precondition(format!("cannot read {}: {error}", file.path.display()))
}

/// Yields a header with digest and size, then the data. A read error ends the stream early, which the node detects.
fn chunks(
    file: &Upload,
    reader: tokio::fs::File,
    sent: watch::Sender<u64>,
) -> impl Stream<Item = v1::UploadImageFileRequest> + use<> {
    let first = v1::UploadImageFileRequest {
        sha256: file.sha256.clone(),
        size_bytes: file.size_bytes,
        data: Vec::new(),
    };
    stream::unfold((Some(first), reader, sent), async |(first, mut reader, sent)| {
        if let Some(first) = first {
            return Some((first, (None, reader, sent)));
        }
        let mut data = vec![0; CHUNK_BYTES];
        let count = reader.read(&mut data).await.ok().filter(|count| *count > 0)?;
        data.truncate(count);
        sent.send_modify(|sent| *sent += count as u64);
        let message = v1::UploadImageFileRequest { data, ..Default::default() };
        Some((message, (None, reader, sent)))
    })
}
