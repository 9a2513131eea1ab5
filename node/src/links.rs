//! Migration of simulated guests between nodes, over the nodes' peer connections.

use std::{fmt, io};

use domain::id::BootId;
use drivers::simulator::{ByteStream, PeerConnector, receive_guest};
use parking_lot::Mutex;
use raft_store::Store;

/// Connects to the simulated hosts of other nodes, while this node runs.
#[derive(Default)]
pub struct PeerLinks(Mutex<Option<Store>>);

impl fmt::Debug for PeerLinks {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("PeerLinks")
    }
}

impl PeerLinks {
    /// Starts sending and accepting guests.
    pub(crate) fn open(&self, store: &Store) {
        let mut connections = store.driver_connections();
        self.set(Some(store.clone()));
        tokio::spawn(async move {
            // The channel closes when the store stops.
            while let Some(wire) = connections.recv().await {
                tokio::spawn(async move {
                    if let Err(error) = receive_guest(Box::new(wire)).await {
                        tracing::debug!(%error, "cannot receive a simulated guest");
                    }
                });
            }
        });
    }

    /// Stops sending guests. A driver may outlive its node, and must not keep the node's store alive.
    pub(crate) fn close(&self) {
        self.set(None);
    }

    fn set(&self, store: Option<Store>) {
        *self.0.lock() = store;
    }
}

#[tonic::async_trait]
impl PeerConnector for PeerLinks {
    async fn connect(&self, boot: BootId) -> io::Result<Option<Box<dyn ByteStream>>> {
        let store = self.0.lock().clone();
        let store = store.ok_or_else(|| io::Error::other("this node is not running"))?;
        let view = store.view();
        let host = view.state.hosts.values().find(|host| host.boot() == Some(boot));
        let node = host.map(|host| host.node);
        let node = node.ok_or_else(|| io::Error::other("the host has rebooted or was removed"))?;
        if node == store.node() {
            return Ok(None);
        }
        let wire = store.connect(node).await.map_err(io::Error::other)?;
        Ok(Some(Box::new(wire)))
    }
}
