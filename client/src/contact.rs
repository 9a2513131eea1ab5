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
pub struct Contact {
    /// `host:port` of every node's API; empty if the caller is not authorized.
    pub nodes: Vec<String>,
    /// Whether that node knows a leader. Changes and linearizable reads need one.
    pub has_leader: bool,
}

/// Time to wait for a node before the next one is asked too.
const HEAD_START: Duration = Duration::from_millis(500);
/// Delay between two rounds if no node accepts a connection.
const PAUSE: Duration = Duration::from_millis(200);

/// A node's index and its response.
type Heard = (usize, Result<Contact, Status>);

impl Client {
    /// Finds a reachable node, preferably one that knows a leader. The client asks it first from then on, and learns
    /// the addresses of all nodes from it.
    ///
    /// # Errors
    /// [`Error::Unreachable`] with each node's error, if none responds before the timeout.
    pub async fn find(&self, patience: Duration) -> Result<Contact, Error> {
        let count = self.nodes.count();
        let mut deadline = Instant::now() + patience;
        let (mut asked, mut next_at) = (0, Instant::now());
        let mut open = FuturesUnordered::new();
        let mut failed = BTreeMap::new();
        let mut found = None;
        loop {
            tokio::select! {
                Some(heard) = open.next(), if !open.is_empty() => {
                    let (number, heard): Heard = heard;
                    next_at = Instant::now();
                    match heard {
                        Ok(contact) => {
                            let is_best = contact.has_leader;
                            if is_best || found.is_none() {
                                found = Some((number, contact));
                            }
                            if is_best {
                                break;
                            }
                            // Another node may know a leader, but wait for it only briefly.
                            deadline = deadline.min(Instant::now() + 2 * HEAD_START);
                        }
                        Err(status) => drop(failed.insert(number, status)),
                    }
                }
                () = sleep_until(next_at), if asked < count => {
                    open.push(self.introduce(asked, patience));
                    asked += 1;
                    next_at = Instant::now() + HEAD_START;
                }
                () = sleep_until(deadline) => break,
            }
            if open.is_empty() && asked == count {
                if found.is_some() {
                    break;
                }
                (asked, next_at) = (0, Instant::now() + PAUSE);
            }
        }
        let Some((number, contact)) = found else {
            let silent = || Status::deadline_exceeded(format!("no answer in {patience:?}"));
            let said = (0..count).map(|number| {
                (
                    self.nodes.get(number).address.to_string(),
                    failed.remove(&number).unwrap_or_else(silent),
                )
            });
            return Err(error::unanswered(said.collect()));
        };
        self.nodes.learn(&contact.nodes);
        self.nodes.choose(number);
        Ok(contact)
    }

    /// Probes every known node. Returns each address with its error, or `None` if the node responded.
    pub async fn roll_call(&self, patience: Duration) -> BTreeMap<String, Option<String>> {
        let asked = (0..self.nodes.count()).map(|number| self.introduce(number, patience));
        let heard = join_all(asked).await.into_iter();
        heard
            .map(|(number, heard)| {
                let why = heard.err().map(|status| error::words(&status));
                (self.nodes.get(number).address.to_string(), why)
            })
            .collect()
    }

    /// Reads the cluster from one node, accepting a stale state.
    async fn introduce(&self, number: usize, patience: Duration) -> Heard {
        let freshness = Some(v1::Freshness { stale: true, ..Default::default() });
        let request = self.request(v1::GetClusterRequest { freshness }, patience);
        let mut node = ClustersClient::new(self.nodes.get(number).channel);
        let heard = match timeout(patience, node.get_cluster(request)).await {
            Ok(Ok(answer)) => {
                let cluster = answer.into_inner();
                let nodes = cluster.nodes.into_iter().map(|node| node.api_address).collect();
                Ok(Contact { nodes, has_leader: !cluster.leader.is_empty() })
            }
            Ok(Err(status)) if error::is_worth_another_try(&status) => Err(status),
            // The node is reachable. The caller's own request will report why it refuses.
            Ok(Err(_)) => Ok(Contact { nodes: Vec::new(), has_leader: true }),
            Err(_) => Err(Status::deadline_exceeded(format!("no answer in {patience:?}"))),
        };
        (number, heard)
    }
}
