//! Forwards a browser's requests unchanged.

use std::{collections::BTreeMap, sync::Arc};

use tokio::time::Instant;
use tonic::{
    Status,
    body::Body,
    codegen::{
        Service as _,
        http::{Request, Response, StatusCode},
    },
};

use crate::{Client, Error, error::all_unreachable, nodes, retry_delays};

impl Client {
    /// The node that answered last, `host:port`.
    #[must_use]
    pub fn address(&self) -> Arc<str> {
        self.nodes.get(self.nodes.current()).address
    }

    /// Forwards an HTTP request, with its own credentials, to the current node. Tries the next node if that one is
    /// unreachable or responds with 503. A request that is not `repeatable` is sent once.
    ///
    /// # Errors
    /// [`Error::Unreachable`] if no node responds in time.
    pub async fn forward(
        &self,
        repeatable: bool,
        request: impl Fn() -> Request<Body>,
    ) -> Result<Response<Body>, Error> {
        let deadline = Instant::now() + self.deadline;
        let mut delays = retry_delays();
        let mut errors = BTreeMap::new();
        loop {
            let current = self.nodes.current();
            let nodes::Node { address, mut channel, .. } = self.nodes.get(current);
            let attempt = async {
                std::future::poll_fn(|context| channel.poll_ready(context)).await?;
                channel.call(request()).await
            };
            let next = Instant::now() + delays.next().unwrap_or_default();
            let is_last = !repeatable || next >= deadline;
            let status = match tokio::time::timeout_at(deadline, attempt).await {
                Ok(Ok(response))
                    if is_last || response.status() != StatusCode::SERVICE_UNAVAILABLE =>
                {
                    return Ok(response);
                }
                Ok(Ok(_)) => Status::unavailable("the node is unavailable"),
                Ok(Err(error)) => Status::from_error(Box::new(error)),
                Err(_) => Status::deadline_exceeded("the request timed out"),
            };
            errors.insert(address.to_string(), status);
            self.nodes.switch_to_next(current);
            if is_last {
                return Err(all_unreachable(errors));
            }
            tokio::time::sleep_until(next).await;
        }
    }
}
