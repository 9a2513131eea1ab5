//! Backups of the cluster's state.

use std::{path::Path, time::Duration};

use proto::v1::{self, backups_client::BackupsClient};
use tokio::{fs::File, io::AsyncWriteExt};
use tonic::{Request, Status};

use crate::{Client, Error};

/// Timeout for each message of the stream.
const IDLE_TIMEOUT: Duration = Duration::from_secs(60);

/// A backup that was written to a file.
#[derive(Clone, Debug)]
pub struct Backup {
    /// The revision of the state that it contains.
    pub revision: u64,
    /// Its length, bytes.
    pub size_bytes: u64,
}

impl Client {
    /// Writes a backup of the cluster's state to a new file with mode 0600, and syncs it. The backup contains its own
    /// checksums. `progress` receives the bytes written and the total.
    ///
    /// # Errors
    /// [`Error::Refused`] if a node refuses, the file cannot be written or the stream is truncated.
    pub async fn back_up(
        &self,
        path: &Path,
        mut progress: impl FnMut(u64, u64),
    ) -> Result<Backup, Error> {
        let opened = self.call(v1::BackUpRequest {}, async |channel, mut request: Request<_>| {
            // The deadline covers the start of the response, not the whole stream.
            request.metadata_mut().remove("grpc-timeout");
            BackupsClient::new(channel).back_up(request).await
        });
        let mut chunks = opened.await?;
        let refused = |status: Status| Error::Refused(Box::new(status));
        let write_failed = |error: std::io::Error| {
            let message = format!("cannot write {}: {error}", path.display());
            refused(Status::failed_precondition(message))
        };
        let mut options = File::options();
        let mut file = options
            .write(true)
            .create_new(true)
            .mode(0o600)
            .open(path)
            .await
            .map_err(write_failed)?;
        let (mut backup, mut bytes) = (None, 0);
        loop {
            let chunk = tokio::time::timeout(IDLE_TIMEOUT, chunks.message()).await;
            let timed_out =
                |_| Status::unavailable(format!("no data arrived for {IDLE_TIMEOUT:?}"));
            let chunk = chunk.map_err(timed_out).and_then(|chunk| chunk).map_err(refused)?;
            let Some(chunk) = chunk else { break };
            let Some(expected) = &backup else {
                let v1::BackUpResponse { revision, size_bytes, .. } = chunk;
                backup = Some(Backup { revision, size_bytes });
                continue;
            };
            file.write_all(&chunk.data).await.map_err(write_failed)?;
            bytes += chunk.data.len() as u64;
            progress(bytes, expected.size_bytes);
        }
        file.sync_all().await.map_err(write_failed)?;
        backup
            .filter(|backup| backup.size_bytes == bytes)
            .ok_or_else(|| refused(Status::data_loss("the backup is truncated; try again")))
    }
}
