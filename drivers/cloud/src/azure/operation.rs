//! Asynchronous operations: Azure responds with a URL to poll for the result.

use std::time::Duration;

use drivers::{DriverError, ErrorKind};
use http::HeaderMap;
use serde::Deserialize;
use tokio::time::{Instant, sleep};

use super::{
    response::{self, ApiError},
    session::{Call, Session, path_of},
};
use crate::http::Response;

/// Default timeout for an operation. After it, the caller polls the machine instead.
const TIMEOUT: Duration = Duration::from_secs(30);
/// Polling interval without `Retry-After`, and the bounds for that header.
const POLL_INTERVAL: Duration = Duration::from_secs(1);
const POLL_BOUNDS: (Duration, Duration) = (Duration::from_millis(100), Duration::from_secs(10));

#[derive(Deserialize)]
struct Operation {
    /// Missing in responses from a `Location` URL, which may have any shape.
    #[serde(default)]
    status: String,
    #[serde(default)]
    error: ApiError,
}

fn header<'a>(headers: &'a HeaderMap, name: &str) -> Option<&'a str> {
    headers.get(name)?.to_str().ok()
}

fn interval(headers: &HeaderMap) -> Duration {
    let seconds = header(headers, "retry-after").and_then(|text| text.parse().ok());
    seconds.map_or(POLL_INTERVAL, Duration::from_secs).clamp(POLL_BOUNDS.0, POLL_BOUNDS.1)
}

impl Session {
    /// Waits for the operation that a response began, and fails if that does. Returns false if it is still running
    /// after `TIMEOUT`.
    pub(super) async fn wait(&self, response: Response) -> Result<bool, DriverError> {
        Ok(self.last(response, TIMEOUT).await?.is_some())
    }

    /// Waits for the operation that a response began. A timeout is an error.
    pub(super) async fn finish(
        &self,
        response: Response,
        timeout: Duration,
    ) -> Result<Response, DriverError> {
        self.last(response, timeout).await?.ok_or_else(|| {
            let message =
                format!("Azure's operation has not finished after {timeout:?}; try again later");
            DriverError::new(ErrorKind::Transient, message)
        })
    }

    /// Like `finish`, but returns the operation's result, which is at another URL than its status.
    pub(super) async fn fetch_result(
        &self,
        response: Response,
        timeout: Duration,
    ) -> Result<Response, DriverError> {
        let is_operation = header(&response.headers, "azure-asyncoperation").is_some();
        let result_url = header(&response.headers, "location").filter(|_| is_operation);
        let result_url = result_url.map(path_of).transpose()?;
        let last = self.finish(response, timeout).await?;
        match result_url {
            Some(path) => self.send(&Call::get("get-operation", path)).await,
            None => Ok(last),
        }
    }

    /// Polls an operation and returns the final response; none on timeout.
    async fn last(
        &self,
        response: Response,
        timeout: Duration,
    ) -> Result<Option<Response>, DriverError> {
        let until = Instant::now() + timeout;
        let link = header(&response.headers, "azure-asyncoperation");
        let is_operation = link.is_some();
        let Some(link) = link.or_else(|| header(&response.headers, "location")) else {
            return Ok(Some(response));
        };
        let call = Call::get("get-operation", path_of(link)?);
        let mut last = response;
        loop {
            let interval = interval(&last.headers);
            if Instant::now() + interval > until {
                return Ok(None);
            }
            sleep(interval).await;
            last = self.send(&call).await?;
            if !is_operation {
                if last.status == 202 {
                    continue;
                }
                return Ok(Some(last));
            }
            let operation: Operation = response::parse(&last)?;
            match operation.status.as_str() {
                "Succeeded" => return Ok(Some(last)),
                "Failed" | "Canceled" => return Err(operation.error.error()),
                _ => {}
            }
        }
    }
}
