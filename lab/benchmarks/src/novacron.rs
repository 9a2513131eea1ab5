//! A production-like NovaCron cluster: three nodes with the default timing, TLS between them and to clients, and bearer
//! credentials.

use std::{
    net::SocketAddr,
    path::PathBuf,
    time::{Duration, Instant},
};

use anyhow::{Context, Result, ensure};
use client::{
    Client,
    v1::{self, images_client::ImagesClient},
};
use lab::{Cluster, ClusterOptions, Hosts, Profile, Traces};

/// Number of nodes, equal to the number of etcd members.
pub(crate) const NODES: usize = 3;
/// Name of the empty image that the VMs use.
pub(crate) const IMAGE: &str = "none";
/// Timeout of a call.
const TIMEOUT: Duration = Duration::from_secs(30);

/// Clients that share one connection.
pub(crate) const CLIENTS_PER_CONNECTION: usize = 8;

/// A running cluster.
pub(crate) struct NovaCron {
    pub(crate) cluster: Cluster,
    pub(crate) nodes: usize,
}

impl NovaCron {
    /// Starts a cluster with the executables in `programs`.
    ///
    /// # Errors
    /// If it does not start.
    pub(crate) async fn start(programs: PathBuf) -> Result<NovaCron> {
        NovaCron::start_with_hosts(programs, 1).await
    }

    /// Like `start`, with tracing at the default sampling rate.
    ///
    /// # Errors
    /// If it does not start.
    pub(crate) async fn start_traced(programs: PathBuf, collector: SocketAddr) -> Result<NovaCron> {
        NovaCron::start_with(programs, 1, Some(Traces { collector, percent: None })).await
    }

    /// Like `start`, with `hosts_per_node` simulated hosts per node.
    ///
    /// # Errors
    /// If it does not start.
    pub(crate) async fn start_with_hosts(
        programs: PathBuf,
        hosts_per_node: usize,
    ) -> Result<NovaCron> {
        NovaCron::start_with(programs, hosts_per_node, None).await
    }

    async fn start_with(
        programs: PathBuf,
        hosts_per_node: usize,
        traces: Option<Traces>,
    ) -> Result<NovaCron> {
        let more_hosts = hosts_per_node.saturating_sub(1);
        let options = NovaCron::options(NODES, Hosts::Simulated, programs);
        NovaCron::start_with_options(ClusterOptions { more_hosts, traces, ..options }).await
    }

    /// Returns cluster options with the production timing.
    pub(crate) fn options(nodes: usize, hosts: Hosts, programs: PathBuf) -> ClusterOptions {
        ClusterOptions { profile: Profile::Normal, ..ClusterOptions::new(nodes, hosts, programs) }
    }

    /// Starts a cluster with these options.
    ///
    /// # Errors
    /// If it does not start.
    pub(crate) async fn start_with_options(options: ClusterOptions) -> Result<NovaCron> {
        let nodes = options.nodes;
        let cluster = Cluster::start(options, |_| ()).await?;
        cluster.await_voters(nodes).await?;
        let ours = NovaCron { cluster, nodes };
        ours.create_image().await?;
        Ok(ours)
    }

    /// Creates the empty image that the VMs use.
    async fn create_image(&self) -> Result<()> {
        let client = self.cluster.client()?;
        let request = v1::CreateImageRequest {
            mutation: client.new_mutation().await?,
            name: IMAGE.to_owned(),
            ..Default::default()
        };
        let call = async |channel, request| ImagesClient::new(channel).create_image(request).await;
        client.call(request, call).await?;
        Ok(())
    }

    /// Stops the nodes gracefully, and waits until they have exited.
    ///
    /// # Errors
    /// If a node is not running, or does not stop in time.
    pub(crate) async fn shut_down(mut self) -> Result<()> {
        for node in 0..self.nodes {
            self.cluster.terminate(node)?;
        }
        for node in 0..self.nodes {
            self.cluster.await_exit(node).await?;
        }
        Ok(())
    }

    /// Returns the nodes' process ids.
    ///
    /// # Errors
    /// If a node is not running.
    pub(crate) fn pids(&self) -> Result<Vec<u32>> {
        (0..self.nodes).map(|node| self.cluster.pid(node)).collect()
    }

    /// Suspends the nodes' processes.
    ///
    /// # Errors
    /// If a node is not running.
    pub(crate) fn pause(&self) -> Result<()> {
        (0..self.nodes).try_for_each(|node| self.cluster.pause(node))
    }

    /// Resumes the nodes, then waits for `delay` and for a leader.
    ///
    /// # Errors
    /// If a node is not running, or there is no leader in time.
    pub(crate) async fn resume(&self, delay: Duration) -> Result<()> {
        (0..self.nodes).try_for_each(|node| self.cluster.resume(node))?;
        tokio::time::sleep(delay).await;
        self.cluster.await_voters(self.nodes).await
    }

    /// Returns the bytes written to the log, averaged over the nodes, which all write the same.
    ///
    /// # Errors
    /// If a node's metrics cannot be read.
    pub(crate) async fn logged_bytes(&self) -> Result<u64> {
        const COUNTER: &str = "novacron_log_written_bytes_total ";
        let access = &self.cluster.access;
        plumbing::tls::install_provider();
        let authority = reqwest::Certificate::from_pem(access.authority.as_bytes())?;
        let client = reqwest::Client::builder().tls_certs_only([authority]).timeout(TIMEOUT);
        let client = client.no_proxy().build()?;
        let mut written = 0;
        for endpoint in &access.endpoints[..self.nodes] {
            let request = client.get(format!("https://{endpoint}/metrics"));
            let response = request.bearer_auth(&access.bearer).send().await?.error_for_status()?;
            let text = response.text().await?;
            let count = text.lines().find_map(|line| line.strip_prefix(COUNTER));
            written +=
                count.context("a node's metrics lack the log's byte counter")?.parse::<u64>()?;
        }
        Ok(written / u64::try_from(self.nodes)?)
    }

    /// Returns the newest revision.
    ///
    /// # Errors
    /// If no node responds.
    pub(crate) async fn revision(&self) -> Result<u64> {
        Ok(lab::status(&self.cluster.client()?).await?.revision)
    }

    /// Waits until every operation has ended.
    ///
    /// # Errors
    /// If the timeout passes, or no node responds.
    pub(crate) async fn wait_until_idle(&self, timeout: Duration) -> Result<()> {
        let client = self.cluster.client()?;
        let begun = Instant::now();
        loop {
            let open = lab::status(&client).await?.open_operations;
            if open == 0 {
                return Ok(());
            }
            ensure!(begun.elapsed() < timeout, "{open} operations have not ended in {timeout:?}");
            tokio::time::sleep(Duration::from_millis(20)).await;
        }
    }

    /// Returns `count` clients, which share connections to the leader.
    ///
    /// # Errors
    /// If there is no leader.
    pub(crate) async fn pooled_clients(&self, count: usize) -> Result<Vec<Client>> {
        let connections = self.clients(count.div_ceil(CLIENTS_PER_CONNECTION)).await?;
        Ok(connections.into_iter().cycle().take(count).collect())
    }

    /// Returns the leader's API endpoint.
    ///
    /// # Errors
    /// If there is no leader.
    pub(crate) async fn leader_endpoint(&self) -> Result<String> {
        let leader = self.cluster.leader().await?.context("there is no leader")?;
        Ok(self.cluster.access.endpoints[leader].clone())
    }

    /// Returns `count` clients, each with its own connection to the leader.
    ///
    /// # Errors
    /// If there is no leader.
    pub(crate) async fn clients(&self, count: usize) -> Result<Vec<Client>> {
        let endpoint = self.leader_endpoint().await?;
        (0..count).map(|_| self.cluster.client_with(vec![endpoint.clone()], TIMEOUT)).collect()
    }
}
