//! Asynchronous operations: Azure responds with a URL to poll for the result.

use std::time::Duration;

use drivers::{DriverError, ErrorKind};
use http::HeaderMap;
use serde::Deserialize;
use tokio::time::{Instant, sleep};

use super::{
    answer::{self, Fault},
    session::{Call, Session, path_of},
};
use crate::http::Answer;

/// Default timeout for an operation. After it, the caller polls the machine instead.
const PATIENCE: Duration = Duration::from_secs(30);
/// Polling interval without `Retry-After`, and the bounds for that header.
const PAUSE: Duration = Duration::from_secs(1);
const PAUSES: (Duration, Duration) = (Duration::from_millis(100), Duration::from_secs(10));

#[derive(Deserialize)]
struct Operation {
    /// Missing in responses from a `Location` URL, which may have any shape.
    #[serde(default)]
    status: String,
    #[serde(default)]
    error: Fault,
}

fn header<'a>(headers: &'a HeaderMap, name: &str) -> Option<&'a str> {
    headers.get(name)?.to_str().ok()
}

fn pause(headers: &HeaderMap) -> Duration {
    let seconds = header(headers, "retry-after").and_then(|text| text.parse().ok());
    seconds.map_or(PAUSE, Duration::from_secs).clamp(PAUSES.0, PAUSES.1)
}

impl Session {
    /// Waits for the operation that a response began, and fails if that does. Returns false if it is still running
    /// after `PATIENCE`.
    pub(super) async fn follow(&self, answer: Answer) -> Result<bool, DriverError> {
        Ok(self.last(answer, PATIENCE).await?.is_some())
    }

    /// Waits for the operation that a response began. A timeout is an error.
    pub(super) async fn finish(
        &self,
        answer: Answer,
        patience: Duration,
    ) -> Result<Answer, DriverError> {
        self.last(answer, patience).await?.ok_or_else(|| {
            let message = format!("Azure's operation has not finished after {patience:?}; try again later");
            DriverError::new(ErrorKind::Transient, message)
        })
    }

    /// Like `finish`, but returns the operation's result, which is at another URL than its status.
    pub(super) async fn result(
        &self,
        answer: Answer,
        patience: Duration,
    ) -> Result<Answer, DriverError> {
        let is_operation = header(&answer.headers, "azure-asyncoperation").is_some();
        let place = header(&answer.headers, "location").filter(|_| is_operation);
        let place = place.map(path_of).transpose()?;
        let last = self.finish(answer, patience).await?;
        match place {
            Some(path) => self.ask(&Call::get("get-operation", path)).await,
            None => Ok(last),
        }
    }

    /// Polls an operation and returns the final response; none on timeout.
    async fn last(
        &self,
        answer: Answer,
        patience: Duration,
    ) -> Result<Option<Answer>, DriverError> {
        let until = Instant::now() + patience;
        let link = header(&answer.headers, "azure-asyncoperation");
        let is_operation = link.is_some();
        let Some(link) = link.or_else(|| header(&answer.headers, "location")) else {
            return Ok(Some(answer));
        };
        let call = Call::get("get-operation", path_of(link)?);
        let mut last = answer;
        loop {
            let pause = pause(&last.headers);
            if Instant::now() + pause > until {
                return Ok(None);
            }
            sleep(pause).await;
            last = self.ask(&call).await?;
            if !is_operation {
                if last.status == 202 {
                    continue;
                }
                return Ok(Some(last));
            }
            let operation: Operation = answer::parse(&last)?;
            match operation.status.as_str() {
                "Succeeded" => return Ok(Some(last)),
                "Failed" | "Canceled" => return Err(operation.error.error()),
                _ => {}
            }
        }
    }
}
