//! A watch that resumes on any node without missing or repeating events.

use std::time::Duration;

use proto::v1;
use tonic::Streaming;

use crate::{Client, Error};

/// Reconnect after this long without a message: a node sends a bookmark every few seconds.
const IDLE_TIMEOUT: Duration = Duration::from_secs(20);

/// A stream of events that reconnects when needed.
pub struct Watch {
    client: Client,
    request: v1::WatchRequest,
    stream: Option<Streaming<v1::WatchResponse>>,
}

impl Watch {
    pub(crate) fn new(client: Client, request: v1::WatchRequest) -> Watch {
        Watch { client, request, stream: None }
    }

    /// Waits for the next event.
    ///
    /// # Errors
    /// [`Error::Refused`] with `OUT_OF_RANGE` if the events were compacted: list again and watch from the list's
    /// revision.
    pub async fn next(&mut self) -> Result<v1::Event, Error> {
        loop {
            let stream = match &mut self.stream {
                Some(stream) => stream,
                None => {
                    let opened = self.client.open_watch(self.request.clone()).await?;
                    self.stream.insert(opened)
                }
            };
            let Ok(message) = tokio::time::timeout(IDLE_TIMEOUT, stream.message()).await else {
                self.stream = None;
                continue;
            };
            match message {
                Ok(Some(v1::WatchResponse { event: Some(event), .. })) => {
                    self.request.since_revision = event.revision;
                    self.client.record_revision(event.revision);
                    return Ok(event.into_inner());
                }
                Ok(Some(v1::WatchResponse { event: None, bookmark })) => {
                    self.request.since_revision = self.request.since_revision.max(bookmark);
                }
                Ok(None) => self.stream = None,
                Err(status)
                    if status.code() == tonic::Code::OutOfRange
                        || status.code() == tonic::Code::Unauthenticated =>
                {
                    return Err(Error::Refused(Box::new(status)));
                }
                Err(_) => self.stream = None,
            }
        }
    }
}
