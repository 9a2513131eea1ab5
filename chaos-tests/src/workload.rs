//! The workloads: clients that use a cluster during faults, and record their operations in the history.

pub(crate) mod backups;
pub(crate) mod lifecycles;
pub(crate) mod lists;
pub(crate) mod locks;
pub(crate) mod queue;
pub(crate) mod registers;
pub(crate) mod rentals;
mod vms;
pub(crate) mod watches;

use std::{
    sync::{
        Arc,
        atomic::{AtomicBool, Ordering},
    },
    time::{Duration, Instant},
};

use anyhow::{Result, ensure};
use client::{ChangeStream, Client, v1};
use lab::Cluster;

use crate::history::History;

/// The image for real guests.
pub(crate) const GUEST_IMAGE: &str = "idle";
/// The host label for the kind of host.
const KIND_LABEL: &str = "kind";

#[derive(Clone, Copy, Debug)]
pub(crate) enum HostKind {
    /// Simulated: `h1`, `h2` ….
    Simulated,
    /// Hypervisors: `r1`, `r2` ….
    Real,
}

impl HostKind {
    fn name(self) -> &'static str {
        match self {
            HostKind::Simulated => "simulated",
            HostKind::Real => "real",
        }
    }

    /// Returns placement rules that allow only this kind of host.
    pub(crate) fn placement(self) -> v1::PlacementRules {
        let host_labels = [(KIND_LABEL.to_owned(), self.name().to_owned())].into();
        v1::PlacementRules { host_labels, ..Default::default() }
    }

    /// Labels each host with its kind, waiting until it has registered.
    pub(crate) async fn label(cluster: &Cluster, nodes: usize) -> Result<()> {
        let begun = Instant::now();
        for (letter, kind) in [('h', HostKind::Simulated), ('r', HostKind::Real)] {
            for number in 1..=nodes {
                let (host, label) =
                    (format!("{letter}{number}"), format!("{KIND_LABEL}={}", kind.name()));
                while let Err(reason) = cluster.novacron(0, &["host", "label", &host, &label]) {
                    ensure!(begun.elapsed() < LONG_DEADLINE, "{reason:#}");
                    tokio::time::sleep(Duration::from_millis(200)).await;
                }
            }
        }
        Ok(())
    }
}

/// The deadline for a client of a single node.
const ONE_NODE_DEADLINE: Duration = Duration::from_secs(3);
/// The deadline for a client that fails over to other nodes.
const ANY_NODE_DEADLINE: Duration = Duration::from_secs(15);
/// The deadline for requests that must succeed.
const LONG_DEADLINE: Duration = Duration::from_secs(30);

/// The clients and the history that workloads share.
#[derive(Clone)]
pub(crate) struct Load {
    pub history: Arc<History>,
    nodes: Arc<Vec<Client>>,
    failover_clients: Arc<Vec<Client>>,
    /// Shared change streams, each with its client.
    streams: Arc<Vec<(Client, ChangeStream)>>,
    pub long_wait_client: Client,
    stopped: Arc<AtomicBool>,
}

impl Load {
    pub(crate) fn new(cluster: &Cluster, history: Arc<History>) -> Result<Load> {
        let endpoints = &cluster.access.endpoints;
        let rotated = |by: usize| {
            let mut endpoints = endpoints.clone();
            endpoints.rotate_left(by);
            endpoints
        };
        let all = 0..endpoints.len();
        let one = all
            .clone()
            .map(|node| cluster.client_with(vec![endpoints[node].clone()], ONE_NODE_DEADLINE));
        let pick = all.map(|node| cluster.client_with(rotated(node), ANY_NODE_DEADLINE));
        let failover_clients: Vec<Client> = pick.collect::<Result<_>>()?;
        let streams = failover_clients.iter().map(|client| (client.clone(), client.changes()));
        Ok(Load {
            history,
            nodes: Arc::new(one.collect::<Result<_>>()?),
            streams: Arc::new(streams.collect()),
            failover_clients: Arc::new(failover_clients),
            long_wait_client: cluster.client_with(endpoints.clone(), LONG_DEADLINE)?,
            stopped: Arc::default(),
        })
    }

    /// Returns a client that uses only this node.
    pub(crate) fn node(&self, node: usize) -> &Client {
        &self.nodes[node]
    }

    pub(crate) fn nodes(&self) -> usize {
        self.nodes.len()
    }

    /// Picks a client for a read: of one node or of all.
    pub(crate) fn read_client(&self, random: &mut fastrand::Rng) -> &Client {
        self.pick(random, 30)
    }

    /// Picks a client for a write. Most use all nodes, since a write to a single unreachable node is indeterminate.
    pub(crate) fn write_client(&self, random: &mut fastrand::Rng) -> &Client {
        self.pick(random, 8)
    }

    /// Picks a way to update a VM. Half of the updates use a shared stream.
    pub(crate) fn transport(&self, random: &mut fastrand::Rng) -> Transport<'_> {
        if random.bool() {
            return Transport::Call(self.write_client(random));
        }
        let (client, changes) = &self.streams[random.usize(..self.streams.len())];
        Transport::Stream(client, changes)
    }

    fn pick(&self, random: &mut fastrand::Rng, one_node_percent: u8) -> &Client {
        let single_node = random.u8(..100) < one_node_percent;
        let from = if single_node { &self.nodes } else { &self.failover_clients };
        &from[random.usize(..from.len())]
    }

    pub(crate) fn stop(&self) {
        self.stopped.store(true, Ordering::Relaxed);
    }

    pub(crate) fn is_stopped(&self) -> bool {
        self.stopped.load(Ordering::Relaxed)
    }
}

/// How an update is sent.
#[derive(Clone, Copy)]
pub(crate) enum Transport<'a> {
    /// As a unary call.
    Call(&'a Client),
    /// On a shared change stream.
    Stream(&'a Client, &'a ChangeStream),
}

impl<'a> Transport<'a> {
    pub(crate) fn client(self) -> &'a Client {
        match self {
            Transport::Call(client) | Transport::Stream(client, _) => client,
        }
    }
}

/// Sleeps for a random think time.
pub(crate) async fn think(random: &mut fastrand::Rng, ms: std::ops::Range<u64>) {
    tokio::time::sleep(Duration::from_millis(random.u64(ms))).await;
}
