//! The attempts of one call. This code is not generic, so that it is not compiled again for each call.

use std::{collections::BTreeMap, time::Duration};

use tokio::time::{Instant, Sleep, sleep_until, timeout_at};
use tonic::{Request, Status, transport::Channel};

use crate::{Client, Error, error, protocol::Requirement, retry_delays};

pub(crate) struct Attempts<'a> {
    client: &'a Client,
    pub(crate) deadline: Instant,
    requirement: Requirement,
    started: Instant,
    has_waited_for_background: bool,
    /// The index of the node that the current attempt uses.
    node: usize,
    delays: Box<dyn Iterator<Item = Duration> + Send>,
    /// The last error of each address.
    errors: BTreeMap<String, Status>,
}

impl Attempts<'_> {
    pub(crate) fn new(client: &Client, requirement: Requirement) -> Attempts<'_> {
        let started = Instant::now();
        Attempts {
            client,
            deadline: started + client.deadline,
            requirement,
            started,
            has_waited_for_background: false,
            node: 0,
            delays: Box::new(retry_delays()),
            errors: BTreeMap::new(),
        }
    }

    /// Returns the channel and the headers for the next attempt, at a node that understands the request.
    pub(crate) async fn begin(&mut self) -> Result<(Channel, Request<()>), Error> {
        loop {
            self.node = self.client.nodes.current();
            let node = self.client.nodes.get(self.node);
            match timeout_at(self.deadline, self.requirement.check(&node)).await {
                Ok(Ok(())) => return Ok((node.channel, self.headers())),
                Ok(Err(status)) => self.failed(status)?.await,
                Err(_) => self.timed_out()?.await,
            }
        }
    }

    fn headers(&self) -> Request<()> {
        let left = self.deadline.saturating_duration_since(Instant::now());
        // In whole milliseconds, most calls have the same header, which HTTP/2 then sends as one byte.
        let left =
            left + Duration::from_nanos((1_000_000 - left.subsec_nanos() % 1_000_000).into());
        self.client.request((), left)
    }

    /// Returns the delay before the next attempt, or the error that ends the call.
    pub(crate) fn failed(&mut self, status: Status) -> Result<Sleep, Error> {
        if error::is_background(&status) && self.started.elapsed() < self.client.background_timeout
        {
            return Ok(self.wait_for_background());
        }

        match error::is_retryable(&status) {
            true => self.switch_node(status),
            false => Err(Error::Refused(Box::new(status))),
        }
    }

    /// Like [`Attempts::failed`], for a node that has not responded.
    pub(crate) fn timed_out(&mut self) -> Result<Sleep, Error> {
        self.switch_node(Status::deadline_exceeded("the request timed out"))
    }

    /// Gives the next attempt a full timeout, since the node has responded.
    fn wait_for_background(&mut self) -> Sleep {
        if !self.has_waited_for_background {
            self.has_waited_for_background = true;
            (self.client.on_background_wait)();
        }

        let next = Instant::now() + self.delays.next().unwrap_or_default();
        self.deadline = next + self.client.deadline;
        sleep_until(next)
    }

    fn switch_node(&mut self, status: Status) -> Result<Sleep, Error> {
        let nodes = &self.client.nodes;
        self.errors.insert(nodes.get(self.node).address.to_string(), status);
        nodes.switch_to_next(self.node);
        let next = Instant::now() + self.delays.next().unwrap_or_default();
        if next >= self.deadline {
            return Err(error::all_unreachable(std::mem::take(&mut self.errors)));
        }
        Ok(sleep_until(next))
    }
}
