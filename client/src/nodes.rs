//! The nodes that a client knows, and the one that it currently uses.

use std::{
    sync::{
        Arc,
        atomic::{AtomicU32, AtomicUsize, Ordering},
    },
    time::Duration,
};

use parking_lot::RwLock;
use tonic::transport::{Certificate, Channel, ClientTlsConfig, Endpoint};

use crate::{Error, invalid_option};

/// Most addresses to learn; more than a cluster has nodes.
const NODES_MAX: usize = 200;

/// A node's API address and the channel to it.
#[derive(Clone)]
pub(crate) struct Node {
    /// `host:port`.
    pub(crate) address: Arc<str>,
    pub(crate) channel: Channel,
    /// A protocol that the node is known to support; 0 at first.
    pub(crate) protocol: Arc<AtomicU32>,
}

pub(crate) struct Nodes {
    pub(crate) ca_pem: String,
    tls: ClientTlsConfig,
    all: RwLock<Vec<Node>>,
    /// Index of the node that responded last, modulo the number of nodes.
    current: AtomicUsize,
}

impl Nodes {
    pub(crate) fn new(
        addresses: &[String],
        ca_pem: &str,
        server_name: &str,
    ) -> Result<Nodes, Error> {
        if addresses.is_empty() {
            return Err(Error::InvalidOption("no endpoint is configured".to_owned()));
        }

        plumbing::tls::install_provider();
        let tls = ClientTlsConfig::new()
            .ca_certificate(Certificate::from_pem(ca_pem))
            .domain_name(server_name)
            .timeout(Duration::from_secs(5));
        let all = addresses.iter().map(|address| node(address, &tls)).collect::<Result<_, _>>()?;
        let ca_pem = ca_pem.to_owned();
        Ok(Nodes { ca_pem, tls, all: RwLock::new(all), current: AtomicUsize::new(0) })
    }

    /// The same nodes, over new connections.
    pub(crate) fn with_own_connections(&self) -> Result<Nodes, Error> {
        let known = self.all.read();
        let all = known.iter().map(|known| node(&known.address, &self.tls));
        Ok(Nodes {
            ca_pem: self.ca_pem.clone(),
            tls: self.tls.clone(),
            all: RwLock::new(all.collect::<Result<_, _>>()?),
            current: AtomicUsize::new(self.current()),
        })
    }

    pub(crate) fn count(&self) -> usize {
        self.all.read().len()
    }

    /// Returns the node at this index, wrapping around.
    pub(crate) fn get(&self, index: usize) -> Node {
        let all = self.all.read();
        all[index % all.len()].clone()
    }

    pub(crate) fn current(&self) -> usize {
        self.current.load(Ordering::Relaxed)
    }

    /// Switches to the next node, unless another caller already has.
    pub(crate) fn switch_to_next(&self, from: usize) {
        let order = Ordering::Relaxed;
        let _ = self.current.compare_exchange(from, from + 1, order, order);
    }

    /// Makes this node the current one.
    pub(crate) fn set_current(&self, index: usize) {
        self.current.store(index, Ordering::Relaxed);
    }

    /// Records the cluster's protocol, which every node supports.
    pub(crate) fn record_protocol(&self, protocol: u32) {
        for node in self.all.read().iter() {
            node.protocol.fetch_max(protocol, Ordering::Relaxed);
        }
    }

    /// Adds unknown nodes. Invalid addresses are skipped: they come from the cluster, so the caller cannot fix them.
    pub(crate) fn learn(&self, addresses: &[String]) {
        let mut all = self.all.write();
        for address in addresses {
            if all.len() < NODES_MAX && all.iter().all(|node| *node.address != **address) {
                all.extend(node(address, &self.tls));
            }
        }
    }
}

fn node(address: &str, tls: &ClientTlsConfig) -> Result<Node, Error> {
    let endpoint = Endpoint::from_shared(format!("https://{address}"))
        .and_then(|endpoint| endpoint.tls_config(tls.clone()))
        .map_err(|error| invalid_option(address, &error))?
        .connect_timeout(Duration::from_secs(2))
        .http2_keep_alive_interval(Duration::from_secs(5))
        .keep_alive_timeout(Duration::from_secs(5))
        .keep_alive_while_idle(true)
        .tcp_nodelay(true);
    Ok(Node { address: address.into(), channel: endpoint.connect_lazy(), protocol: Arc::default() })
}
