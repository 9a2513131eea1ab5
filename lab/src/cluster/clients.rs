//! API clients for a lab's cluster.

use std::time::Duration;

use anyhow::{Result, bail};
use client::{
    Client, Options,
    v1::{self, clusters_client::ClustersClient},
};
use eventually::Wait;

use super::{Cluster, READY_TIMEOUT};

impl Cluster {
    /// Returns a client for a single node that may be down. Its deadline is 2 s.
    ///
    /// # Errors
    /// Never, with an access file from `novacron init`.
    pub fn client_of(&self, node: usize) -> Result<Client> {
        self.client_with(vec![self.access.endpoints[node].clone()], Duration::from_secs(2))
    }

    /// Returns a client for a single node, with a deadline long enough for a slow machine.
    ///
    /// # Errors
    /// As [`Cluster::client_of`].
    pub fn long_wait_client_of(&self, node: usize) -> Result<Client> {
        self.client_with(vec![self.access.endpoints[node].clone()], READY_TIMEOUT)
    }

    /// A client of all nodes.
    ///
    /// # Errors
    /// As [`Cluster::client_of`].
    pub fn client(&self) -> Result<Client> {
        self.client_with(self.access.endpoints.clone(), Duration::from_secs(60))
    }

    /// A client of all nodes but one.
    ///
    /// # Errors
    /// As [`Cluster::client_of`].
    pub fn client_without(&self, node: usize) -> Result<Client> {
        let mut endpoints = self.access.endpoints.clone();
        endpoints.remove(node);
        self.client_with(endpoints, Duration::from_secs(60))
    }

    /// Returns a client with these endpoints and this deadline.
    ///
    /// # Errors
    /// As [`Cluster::client_of`].
    pub fn client_with(&self, endpoints: Vec<String>, deadline: Duration) -> Result<Client> {
        let access = self.access.clone();
        let client = Client::new(Options {
            endpoints,
            ca_pem: access.authority,
            server_name: access.server_name,
            bearer: access.bearer,
            deadline,
            traceparent: None,
        })?;

        client.accept_losses([super::LAB_LOSS.to_owned()]);
        Ok(client)
    }

    /// Waits until a node serves a linearizable read.
    ///
    /// # Errors
    /// If the node exits or the timeout expires.
    pub async fn await_ready(&mut self, node: usize) -> Result<()> {
        let client = self.client_of(node)?;
        let wait = Wait::start();
        loop {
            if status(&client).await.is_ok() {
                return Ok(());
            }
            if let Some(status) = self.nodes[node].exit_status() {
                bail!("node {} exited with {status}:\n{}", node + 1, self.log(node));
            }
            wait.try_pause(format!("node {} was not ready", node + 1)).await?;
        }
    }

    /// Returns the leader's number, if there is a leader.
    ///
    /// # Errors
    /// If no node responds.
    pub async fn leader(&self) -> Result<Option<usize>> {
        let leader = status(&self.client()?).await?.leader;
        Ok(leader.strip_prefix('n').and_then(|n| n.parse::<usize>().ok()).map(|n| n - 1))
    }

    /// Waits until there are `count` voters, any majority of which is a quorum.
    ///
    /// # Errors
    /// If no node responds or the timeout expires.
    pub async fn await_voters(&self, count: usize) -> Result<()> {
        let client = self.client()?;
        let wait = Wait::start();
        loop {
            let nodes = status(&client).await?.nodes;
            let votes = |node: &&v1::Node| matches!(node.role.as_str(), "leader" | "voter");
            if nodes.iter().filter(votes).count() == count {
                return Ok(());
            }
            wait.try_pause(format!("not {count} voters: {nodes:?}")).await?;
        }
    }
}

/// Returns the cluster's status.
///
/// # Errors
/// If no node responds.
pub async fn status(client: &Client) -> Result<v1::Cluster, client::Error> {
    let call = client.call(v1::GetClusterRequest::default(), async |channel, request| {
        ClustersClient::new(channel).get_cluster(request).await
    });
    call.await
}

/// Returns when a step of an operation began, microseconds since 1970; `None` if it has not.
#[must_use]
pub fn step_start_us(operation: &v1::Operation, step: &str) -> Option<u64> {
    let begun = operation.steps.iter().find(|begun| begun.name == step)?;
    begun.begun_at.parse::<jiff::Timestamp>().ok()?.as_microsecond().try_into().ok()
}
