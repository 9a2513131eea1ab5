//! Node discovery: the first request to a cluster, whose response lists all nodes. It only reads, so if a node does not
//! respond within 500 ms, the next one is asked too.

use std::{collections::BTreeMap, time::Duration};

use futures_util::{StreamExt as _, future::join_all, stream::FuturesUnordered};
use proto::v1::{self, clusters_client::ClustersClient};
use tokio::time::{Instant, sleep_until, timeout};
use tonic::Status;

use crate::{Client, Error, error};

/// The cluster as the responding node sees it.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Discovery {
    /// `host:port` of every node's API; empty if the caller is not authorized.
    pub nodes: Vec<String>,
    /// Whether that node knows a leader. Changes and linearizable reads need one.
    pub has_leader: bool,
    /// The CA certificates that a client should trust, PEM, the oldest first. Empty for an older release.
    pub authorities: Vec<String>,
}

/// Time to wait for a node before the next one is asked too.
const HEDGE_DELAY: Duration = Duration::from_millis(500);
/// Delay between two rounds if no node accepts a connection.
const RETRY_DELAY: Duration = Duration::from_millis(200);

/// A node's index and its response.
type ProbeResult = (usize, Result<Discovery, Status>);

impl Client {
    /// Finds a reachable node, preferably one that knows a leader. The client asks it first from then on, and learns
    /// the addresses of all nodes from it, unless its endpoints are fixed.
    ///
    /// # Errors
    /// [`Error::Unreachable`] with each node's error, if none responds before the timeout.
    pub async fn discover(&self, time_limit: Duration) -> Result<Discovery, Error> {
        let count = self.nodes.count();
        let mut deadline = Instant::now() + time_limit;
        let (mut probes_started, mut next_at) = (0, Instant::now());
        let mut in_flight = FuturesUnordered::new();
        let mut failed = BTreeMap::new();
        let mut found = None;
        loop {
            tokio::select! {
                Some(result) = in_flight.next(), if !in_flight.is_empty() => {
                    let (index, result): ProbeResult = result;
                    next_at = Instant::now();
                    match result {
                        Ok(discovery) => {
                            let is_best = discovery.has_leader;
                            if is_best || found.is_none() {
                                found = Some((index, discovery));
                            }
                            if is_best {
                                break;
                            }
                            // Another node may know a leader, but wait for it only briefly.
                            deadline = deadline.min(Instant::now() + 2 * HEDGE_DELAY);
                        }
                        Err(status) => drop(failed.insert(index, status)),
                    }
                }
                () = sleep_until(next_at), if probes_started < count => {
                    in_flight.push(self.probe(probes_started, time_limit));
                    probes_started += 1;
                    next_at = Instant::now() + HEDGE_DELAY;
                }
                () = sleep_until(deadline) => break,
            }
            if in_flight.is_empty() && probes_started == count {
                if found.is_some() {
                    break;
                }
                (probes_started, next_at) = (0, Instant::now() + RETRY_DELAY);
            }
        }
        let Some((index, discovery)) = found else {
            let timed_out = || Status::deadline_exceeded(format!("no answer in {time_limit:?}"));
            let errors = (0..count).map(|index| {
                (
                    self.nodes.get(index).address.to_string(),
                    failed.remove(&index).unwrap_or_else(timed_out),
                )
            });
            return Err(error::all_unreachable(errors.collect()));
        };
        if self.learns_nodes {
            self.nodes.learn(&discovery.nodes);
        }
        self.nodes.set_current(index);
        Ok(discovery)
    }

    /// Probes every known node. Returns each address with its error, or `None` if the node responded.
    pub async fn probe_all(&self, time_limit: Duration) -> BTreeMap<String, Option<String>> {
        let probes = (0..self.nodes.count()).map(|index| self.probe(index, time_limit));
        let result = join_all(probes).await.into_iter();
        result
            .map(|(index, result)| {
                let reason = result.err().map(|status| error::message(&status));
                (self.nodes.get(index).address.to_string(), reason)
            })
            .collect()
    }

    /// Reads the cluster from one node, accepting a stale state.
    async fn probe(&self, index: usize, time_limit: Duration) -> ProbeResult {
        let freshness = Some(v1::Freshness { stale: true, ..Default::default() });
        let request = self.request(v1::GetClusterRequest { freshness }, time_limit);
        let mut node = ClustersClient::new(self.nodes.get(index).channel);
        let result = match timeout(time_limit, node.get_cluster(request)).await {
            Ok(Ok(response)) => {
                let cluster = response.into_inner();
                let nodes = cluster.nodes.into_iter().map(|node| node.api_address).collect();
                Ok(Discovery {
                    nodes,
                    has_leader: !cluster.leader.is_empty(),
                    authorities: cluster.authorities,
                })
            }
            Ok(Err(status)) if error::is_retryable(&status) => Err(status),
            // The node is reachable. The caller's own request will report why it refuses.
            Ok(Err(_)) => Ok(Discovery { has_leader: true, ..Discovery::default() }),
            Err(_) => Err(Status::deadline_exceeded(format!("no answer in {time_limit:?}"))),
        };
        (index, result)
    }
}
