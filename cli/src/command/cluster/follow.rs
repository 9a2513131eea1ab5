//! Follows an operation on the whole cluster.

use std::time::{Duration, Instant};

use anyhow::{Result, ensure};
use client::Error;

use crate::{Exit, Session, progress::still_running_text};

impl Session {
    /// Polls an operation until `poll` returns a result. Retries while the cluster is unreachable.
    pub(super) async fn follow<T>(
        &self,
        what: &str,
        operation: &str,
        mut poll: impl AsyncFnMut() -> Result<Option<T>, Error>,
    ) -> Result<T> {
        let (deadline, text) = (
            Instant::now().checked_add(self.timeout),
            still_running_text(what, "running", operation),
        );
        self.pending.add(operation, text.clone());
        loop {
            match poll().await {
                Ok(Some(result)) => {
                    self.pending.remove(operation);
                    return Ok(result);
                }
                Ok(None) | Err(Error::Unreachable(_) | Error::Timeout(_)) => {}
                Err(error) => return Err(error.into()),
            }
            ensure!(deadline.is_none_or(|it| Instant::now() < it), Exit::Timeout(text.clone()));
            tokio::time::sleep(Duration::from_millis(500)).await;
        }
    }
}
