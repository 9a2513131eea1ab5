//! Faults of the network between hosts.

use std::time::Duration;

use anyhow::{Context, Result};

use super::packet_delay::PacketDelay;
use crate::{cluster::Cluster, network::Network};

impl Cluster {
    /// Cuts exactly these links between hosts, each in the direction from → to.
    ///
    /// # Errors
    /// If the hosts have no network of their own.
    pub fn cut_links(&self, links: &[(usize, usize)]) -> Result<()> {
        self.network()?.cut_links(links)
    }

    /// Cuts every link between these nodes and the others, in both directions.
    ///
    /// # Errors
    /// As [`Cluster::cut_links`].
    pub fn isolate(&self, nodes: &[usize]) -> Result<()> {
        let all = 0..self.nodes.len();
        let pairs = all.clone().flat_map(|from| all.clone().map(move |to| (from, to)));
        let crosses = |(from, to): &(usize, usize)| nodes.contains(from) != nodes.contains(to);
        self.cut_links(&pairs.filter(crosses).collect::<Vec<_>>())
    }

    /// Heals all partitions.
    ///
    /// # Errors
    /// As [`Cluster::cut_links`].
    pub fn heal_partitions(&self) -> Result<()> {
        self.cut_links(&[])
    }

    /// How many packets were dropped on cut links so far: the proof that a cut happened.
    ///
    /// # Errors
    /// As [`Cluster::cut_links`].
    pub fn dropped_packets(&self) -> Result<u64> {
        self.network()?.dropped_packets()
    }

    /// Drops this percentage of the packets between hosts.
    ///
    /// # Errors
    /// As [`Cluster::cut_links`].
    pub fn start_packet_loss(&self, percent: u32) -> Result<()> {
        self.network()?.start_loss(percent)
    }

    /// Ends the packet loss. Returns how many packets were lost so far.
    ///
    /// # Errors
    /// As [`Cluster::cut_links`].
    pub fn stop_packet_loss(&self) -> Result<u64> {
        self.network()?.stop_loss()
    }

    /// Duplicates this percentage of the packets between hosts.
    ///
    /// # Errors
    /// As [`Cluster::cut_links`].
    pub fn start_duplication(&self, percent: u32) -> Result<()> {
        self.network()?.start_duplication(percent)
    }

    /// Ends the duplication. Returns how many packets were duplicated so far.
    ///
    /// # Errors
    /// As [`Cluster::cut_links`].
    pub fn stop_duplication(&self) -> Result<u64> {
        self.network()?.stop_duplication()
    }

    /// Delays each packet from other hosts to a node's host by up to `max`, which also reorders them.
    ///
    /// # Errors
    /// As [`Cluster::cut_links`], or if the kernel does not support NFQUEUE.
    pub fn delay_packets(&self, node: usize, max: Duration) -> Result<PacketDelay> {
        self.network()?.delay_packets(node, max)
    }

    /// Limits the outgoing bandwidth of a node's host, kbit/s.
    ///
    /// # Errors
    /// As [`Cluster::cut_links`].
    pub fn limit_bandwidth(&self, node: usize, rate_kbit: u32) -> Result<()> {
        self.network()?.limit_bandwidth(node, rate_kbit)
    }

    /// Removes the bandwidth limit. Returns how often a packet had to wait.
    ///
    /// # Errors
    /// If there was no limit.
    pub fn lift_bandwidth_limit(&self, node: usize) -> Result<u64> {
        self.network()?.lift_bandwidth_limit(node)
    }

    pub(super) fn network(&self) -> Result<&Network> {
        self.network.as_ref().context("the hosts have no network of their own")
    }
}
