//! A node's handle to the cluster's state: proposals, reads and Raft membership.

pub(crate) mod confirm;
mod core;
mod log_size;
mod membership;
mod options;
mod propose;
mod read;
mod share_acks;

pub(crate) use core::{Core, Directories};
pub use membership::{Follower, Status};
pub use options::{Founder, Options, Timing};
pub use propose::ProposeError;
pub use read::{Consistency, ReadError};

use std::{collections::BTreeMap, net::SocketAddr, sync::Arc, time::Duration};

use domain::{
    audit::Origin,
    cluster::{ClusterCommand, ClusterInit},
    envelope::{Command, Outcome, Request},
    id::{Digest, NodeId},
    principal::Principal,
    proposal,
};
use futures_util::future::BoxFuture;
use tokio::{
    io::DuplexStream,
    net::TcpListener,
    sync::{mpsc, watch},
    task::JoinHandle,
};

use crate::{
    ack_tracker::AckTracker,
    audit::Trail,
    copy::{self, Copier},
    directory::Directory,
    environment::{BlockingWork, Clocks, Environment, TlsDialer},
    error::DataDirError,
    identity::{Identity, IdentityError},
    log::Log,
    recovery::{self, RecoveredState},
    state_machine::StateMachine,
    transport::{self, Download, LocalNode, Network, PeerPool},
    types::Peer,
    view::View,
    wal::{Journal, Wal},
};

/// An error from opening a store or creating a cluster.
#[derive(Debug, thiserror::Error)]
pub enum StoreError {
    /// The data directory cannot be used.
    #[error(transparent)]
    Damage(#[from] DataDirError),
    /// A certificate cannot be used.
    #[error(transparent)]
    Identity(#[from] IdentityError),
    /// The peer address cannot be listened on.
    #[error("cannot listen for peers on {address}: {source}")]
    Listen {
        /// The address.
        address: SocketAddr,
        /// The operating system's error.
        source: std::io::Error,
    },
    /// Raft failed to start or initialise, or has stopped.
    #[error("raft: {0}")]
    Raft(String),
    /// The command that creates the cluster failed.
    #[error(transparent)]
    Propose(#[from] ProposeError),
}

/// The cluster's state on one node.
///
/// Its methods return boxed futures. With `async fn`, each crate that awaits them would compile openraft again.
#[derive(Clone)]
pub struct Store {
    pub(crate) core: Arc<Core>,
    resources: Arc<Resources>,
}

impl Store {
    /// For tests: makes the cluster older, if this node leads it. Leases end early, so guests could run twice.
    #[doc(hidden)]
    pub fn skip_lease_time(&self, ms: u64) {
        self.core.clock.skip(ms);
    }
}

/// The resources that are released at shutdown.
struct Resources {
    log: Arc<dyn Journal>,
    /// `None` in a simulation, because sled uses real threads and files.
    copier: Option<Copier>,
    stop: watch::Sender<bool>,
    serving: parking_lot::Mutex<Option<JoinHandle<()>>>,
    directory: Arc<Directory>,
}

impl Resources {
    fn serve(&self, serving: impl Future<Output = ()> + Send + 'static) {
        let mut slot = self.serving.lock();
        *slot = Some(tokio::spawn(serving));
    }
}

impl Store {
    /// Opens the data directory, reads the log, restores the state, starts Raft and listens for peers.
    ///
    /// # Errors
    /// [`StoreError::Damage`] if the directory is unusable. The node must not serve then.
    pub fn open<'a>(
        options: Options,
        identity: &'a Arc<Identity>,
    ) -> BoxFuture<'a, Result<Store, StoreError>> {
        Box::pin(async move {
            let (root, wal_options, store) =
                (options.directory.clone(), options.wal, options.store);
            let opened = tokio::task::spawn_blocking(move || {
                let directory = Directory::open(&root, store)?;
                let wal = Wal::open(&directory.log(), wal_options, directory.log_info())?;
                // The log now contains its first checkpoint.
                directory.mark_used()?;
                let base = recovery::recover(&directory, &wal.index(), true)?;

                // Read the log first: if the marker has lost its seal, a new one would make frames look torn.
                wal.seal(directory.ensure_seal()?);
                Ok::<_, DataDirError>((directory, wal, base))
            });
            let (directory, wal, base) =
                opened.await.map_err(|error| StoreError::Raft(error.to_string()))??;
            let environment = Environment {
                clocks: Clocks::REAL,
                blocking: BlockingWork::Thread,
                dial: Arc::new(TlsDialer { cluster: options.cluster, identity: identity.clone() }),
            };
            let (listener, tls) =
                (listen(options.peer_address).await?, identity.server_config(true)?);
            let copy = (directory.state_copy(), base.copy.clone());
            let mut store =
                Store::assemble(options, directory, Arc::new(wal), base, environment).await?;
            let source = (store.core.views.clone(), store.core.directories.trail.clone());
            let copier = Copier::start(copy.0.clone(), source, copy.1, copy::BATCH_WAIT);
            let (core, stopped) = (store.core.clone(), store.resources.stop.subscribe());
            let purging = log_size::purge_by_size(core.clone(), stopped.clone());
            let resources = Arc::get_mut(&mut store.resources).expect("it is not shared yet");
            resources.copier = Some(copier.map_err(DataDirError::io(&copy.0))?);
            let serving = transport::serve(listener, tls, identity.clone(), core, stopped);
            resources.serve(async {
                tokio::join!(serving, purging);
            });
            Ok(store)
        })
    }

    /// Starts Raft in `environment`, without listening for peers yet. Shared by real and simulated stores.
    pub(crate) async fn assemble(
        options: Options,
        directory: Directory,
        log: Arc<dyn Journal>,
        base: RecoveredState,
        environment: Environment,
    ) -> Result<Store, StoreError> {
        let config = options.timing.raft_config().map_err(StoreError::Raft)?;
        let is_copy = directory.is_copied()?;
        let marker = directory.marker();
        let me = LocalNode {
            cluster: options.cluster,
            node: options.node,
            store: marker.store,
            boots: marker.boots,
        };
        let (root, node) = (directory.root().to_owned(), options.node);
        let trail = environment.blocking.run(move || Trail::open(&root, node)).await;
        let trail = Arc::new(trail.and_then(|it| it).map_err(DataDirError::io(directory.root()))?);
        let (machine, views) = StateMachine::new(
            base.view,
            base.snapshot,
            trail.clone(),
            directory.snapshots(),
            environment.blocking,
        );
        let ack_tracker = Arc::new(AckTracker::new(log.clone(), views.clone(), is_copy));
        let pool = Arc::new(PeerPool::new(me.clone(), environment, views.clone(), ack_tracker));
        let network = Network(pool.clone());
        let raft = openraft::Raft::new(options.node, config, network, Log(log.clone()), machine)
            .await
            .map_err(|error| StoreError::Raft(error.to_string()))?;
        let directories = Directories {
            root: directory.root().to_owned(),
            snapshots: directory.snapshots(),
            shared: options.shared_files_dir,
            trail,
        };
        let core = Core::new(me, raft, views, pool, directories, options.timing, log.clone());
        let resources = Resources {
            log,
            copier: None,
            stop: watch::Sender::new(false),
            serving: parking_lot::Mutex::default(),
            directory: Arc::new(directory),
        };
        let core = Arc::new(core);
        let directory = Arc::downgrade(&resources.directory);
        tokio::spawn(share_acks::run(core.clone(), directory, resources.stop.subscribe()));
        Ok(Store { core, resources: Arc::new(resources) })
    }

    /// Creates a cluster with this node as the only member.
    ///
    /// # Errors
    /// If the directory already belongs to a cluster, or the log cannot be written.
    pub fn create_cluster<'a>(
        &'a self,
        peer_address: &'a str,
        init: ClusterInit,
    ) -> BoxFuture<'a, Result<(), StoreError>> {
        Box::pin(async move {
            let peers: BTreeMap<u64, Peer> =
                [(self.core.me.node, Peer { address: peer_address.to_owned() })].into();
            let begun = self.core.raft.initialize(peers).await;
            if let Err(error) = begun
                && !matches!(
                    error,
                    openraft::errors::RaftError::APIError(
                        openraft::errors::InitializeError::NotAllowed(_)
                    )
                )
            {
                return Err(StoreError::Raft(error.to_string()));
            }
            let create_cluster = Command::Cluster(ClusterCommand::Create(Box::new(init)));
            self.propose(Principal::Founder, None, create_cluster).await?;
            Ok(())
        })
    }

    /// Proposes a command, forwarding it to the leader if necessary, and waits until it is committed and applied there.
    ///
    /// # Errors
    /// [`ProposeError`]. A command with a `request` is retried until its outcome is known or the deadline passes.
    pub fn propose(
        &self,
        principal: Principal,
        request: Option<Request>,
        command: Command,
    ) -> BoxFuture<'_, Result<Outcome, ProposeError>> {
        self.propose_from(None, principal, request, command)
    }

    /// Like [`Store::propose`], with the call that the audit trail should name.
    ///
    /// # Errors
    /// As [`Store::propose`].
    pub fn propose_from(
        &self,
        origin: Option<Arc<Origin>>,
        principal: Principal,
        request: Option<Request>,
        command: Command,
    ) -> BoxFuture<'_, Result<Outcome, ProposeError>> {
        Box::pin(self.core.propose(origin, principal, request, command))
    }

    /// Proposes a command with this node as the principal.
    ///
    /// # Errors
    /// As [`Store::propose`].
    pub async fn propose_as_node(&self, command: Command) -> Result<Outcome, ProposeError> {
        self.propose(Principal::Node(self.core.me.node), None, command).await
    }

    /// Starts fetching a file from a peer's [`Options::shared`] directory. `None` if the peer does not have it.
    ///
    /// # Errors
    /// A message, if the peer is unknown, unreachable or refuses.
    pub fn fetch(
        &self,
        from: NodeId,
        file: Digest,
    ) -> BoxFuture<'_, Result<Option<Download>, String>> {
        Box::pin(Download::begin(&self.core.pool, from, file))
    }

    /// Opens a connection to a peer, which accepts it through [`Store::driver_connections`].
    ///
    /// # Errors
    /// A message, if the peer is unknown, unreachable or refuses.
    pub fn connect(&self, to: NodeId) -> BoxFuture<'_, Result<DuplexStream, String>> {
        Box::pin(transport::pipe::connect(&self.core.pool, to))
    }

    /// Returns the connections that peers' drivers open to this node's drivers. Only the first caller receives any.
    #[must_use]
    pub fn driver_connections(&self) -> mpsc::Receiver<DuplexStream> {
        /// Backlog of connections not yet accepted. Further ones are refused.
        const BACKLOG_MAX: usize = 64;
        let (sender, receiver) = mpsc::channel(BACKLOG_MAX);
        let _ = self.core.driver_connections.set(sender);
        receiver
    }

    /// Returns this node's newest view, which may be stale.
    #[must_use]
    pub fn view(&self) -> Arc<View> {
        self.core.views.borrow().clone()
    }

    /// Returns the duration of the slowest log sync since the last call, ms. One in progress counts with its age.
    #[must_use]
    pub fn slowest_sync_ms(&self) -> u32 {
        self.resources.log.slowest_sync_ms()
    }

    /// Subscribes to views. A slow reader skips some, but always gets the newest.
    #[must_use]
    pub fn views(&self) -> watch::Receiver<Arc<View>> {
        self.core.views.clone()
    }

    /// Waits until this node's state has a protocol at which the cluster serves. An empty state has none. The caller
    /// limits the time, or cancels the wait.
    pub fn await_upgrade(&self) -> BoxFuture<'static, ()> {
        let mut views = self.views();
        Box::pin(async move {
            let is_stopped =
                views.wait_for(|view| !proposal::awaits_upgrade(&view.state)).await.is_err();
            if is_stopped {
                std::future::pending().await
            }
        })
    }

    /// This node's id.
    #[must_use]
    pub fn node(&self) -> NodeId {
        self.core.me.node
    }

    /// The identity of the data directory.
    #[must_use]
    pub fn store_id(&self) -> domain::id::StoreId {
        self.core.me.store
    }

    /// Becomes true when a peer says that this node was removed from the cluster.
    #[must_use]
    pub fn removed(&self) -> watch::Receiver<bool> {
        self.core.pool.removed.subscribe()
    }

    /// Waits until Raft stops, and returns the reason: the log cannot be written, an entry cannot be applied, the node
    /// has lost acknowledged data, or it was shut down.
    pub fn stopped(&self) -> BoxFuture<'_, StoreError> {
        Box::pin(self.core.stopped())
    }

    /// Shuts down, with all acknowledged data on disk. Does not transfer leadership; see [`Store::transfer_leader`].
    pub fn shutdown(&self) -> BoxFuture<'_, ()> {
        Box::pin(async move {
            const TIMEOUT: Duration = Duration::from_secs(5);
            self.resources.stop.send_replace(true);
            let _ = tokio::time::timeout(TIMEOUT, self.core.raft.shutdown()).await;
            let serving = self.resources.serving.lock().take();
            if let Some(serving) = serving {
                let _ = tokio::time::timeout(TIMEOUT, serving).await;
            }
            self.core.flush_acks().await;
            let (resources, trail) = (self.resources.clone(), self.core.directories.trail.clone());
            let closed = tokio::task::spawn_blocking(move || {
                trail.sync();
                resources.log.close();
                if let Some(copier) = &resources.copier {
                    copier.stop();
                }
            });
            let _ = closed.await;
        })
    }
}

async fn listen(address: SocketAddr) -> Result<TcpListener, StoreError> {
    TcpListener::bind(address).await.map_err(|source| StoreError::Listen { address, source })
}
