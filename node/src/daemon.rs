//! A running node: its store, its actors, its API.

use std::{net::SocketAddr, path::PathBuf, sync::Arc, time::Duration};

use actors::{
    ActorSystem, AlertReceiver, FencingAgent, GroupLoads, ImageFiles, LocalHost, Monitor,
    NodeContext, Problems, Receivers, StopReason, Zones,
};
use anyhow::{Context, Result};
use domain::limit;
use futures_util::future;
use raft_store::{
    Options, Store, Timing, WalOptions,
    listener::{self, Limits},
};
use tokio::{
    net::TcpListener,
    sync::{Semaphore, watch},
    task::JoinHandle,
};
use tower::ServiceExt;

use crate::{
    api::{self, Api, CallerStore, PermitPool, Recorder},
    backup_program,
    clouds::Clouds,
    config::ApiSection,
    files::{self, IdentityFiles},
    links::PeerLinks,
    metrics,
    sealing::Sealer,
    upkeep::{ApiCertificates, Upkeep, UpkeepOptions},
};

/// The configuration of a running node.
pub struct DaemonOptions {
    /// The data directory.
    pub directory: PathBuf,
    /// Where it listens for other nodes.
    pub peer_listen: SocketAddr,
    /// Where other nodes reach it.
    pub peer_address: String,
    /// Where it listens for clients.
    pub api_listen: SocketAddr,
    /// Where clients reach it.
    pub api_address: String,
    /// Raft's timeouts and snapshot thresholds.
    pub timing: Timing,
    /// Options of the write-ahead log.
    pub wal: WalOptions,
    /// Limits of the API.
    pub api: ApiSection,
    /// The hosts it drives.
    pub hosts: Vec<Arc<LocalHost>>,
    /// Connects its simulated hosts to those of other nodes.
    pub links: Arc<PeerLinks>,
    /// Whether it drives cloud zones, in which machines are rented.
    pub drives_zones: bool,
    /// The fencing agents, which power hosts off.
    pub fencing_agents: Arc<[FencingAgent]>,
    /// The programs that let hosts sleep and wake them.
    pub power_programs: Arc<[actors::PowerPrograms]>,
    /// The program that follows a failover to this cluster, and its timeout.
    pub standby_program: Option<(actors::ProgramCall, Duration)>,
    /// The receivers of alerts in its configuration.
    pub receivers: Arc<[AlertReceiver]>,
    /// Its maintenance programs, and the receivers of the audit trail.
    pub upkeep: UpkeepOptions,
}

/// Most instances of one host that are reconciled concurrently.
const RECONCILE_CONCURRENCY: usize = 32;

/// A running node.
pub struct Daemon {
    /// Its replica of the cluster's state.
    pub store: Store,
    /// The failures of its background work.
    pub problems: Arc<Problems>,
    actors: ActorSystem,
    pub(crate) hosts: Vec<Arc<LocalHost>>,
    pub(crate) monitor: Arc<Monitor>,
    links: Arc<PeerLinks>,
    stop: watch::Sender<bool>,
    api_task: JoinHandle<()>,
    recorder: Arc<Recorder>,
}

impl Daemon {
    /// Starts a node that is set up.
    ///
    /// # Errors
    /// If its data is damaged or in use, or it cannot listen on an address.
    pub async fn start(options: DaemonOptions, files: IdentityFiles) -> Result<Daemon> {
        raise_file_limit();
        disable_huge_pages();
        // Must run before any metric is used.
        let _ = metrics::start();
        let files = Arc::new(files);
        let images_directory = files::images_directory(&options.directory);
        let store = Store::open(
            Options {
                directory: options.directory.clone(),
                store: files.node.store,
                cluster: files.node.cluster,
                node: files.node.node,
                peer_address: options.peer_listen,
                shared_files_dir: images_directory.clone(),
                timing: options.timing,
                wal: options.wal,
            },
            &files.peer_identity,
        )
        .await?;
        // Only now that the store holds the directory's lock, so that another process's files are not touched.
        let images = ImageFiles::open(&images_directory)
            .with_context(|| format!("cannot use {}", images_directory.display()))?;
        let images = Arc::new(images);
        let monitor = Monitor::open(&options.directory);
        let monitor = monitor.context("cannot store usage samples in the data directory")?;
        let monitor = Arc::new(monitor);
        let group_loads = GroupLoads::serve(&store, monitor.clone());
        let listener = TcpListener::bind(options.api_listen)
            .await
            .with_context(|| format!("cannot listen for clients on {}", options.api_listen))?;
        let (stop, stopped) = watch::channel(false);
        let limits = Limits { connections: options.api.connections, ..Limits::default() };
        let zones = Zones::default();
        let backup_program = Arc::new(backup_program::open(&options.directory.join("jobs")));
        let disk_agents = Arc::new(crate::clouds::disk_agents(&files));
        let recorder = Arc::new(Recorder::new(store.clone()));
        let secrets = Arc::new(Sealer::new(&files.authority));
        let receivers = Arc::new(Receivers::new(options.receivers, secrets.clone()));
        let api = Api {
            recorder: recorder.clone(),
            disk_agents: disk_agents.clone(),
            store: CallerStore::new(store.clone()),
            files: files.clone(),
            hosts: options.hosts.clone(),
            zones: zones.clone(),
            images: images.clone(),
            guest_connections: Default::default(),
            tickets: Default::default(),
            stopped: stopped.clone(),
            loss_checks: Default::default(),
            cursors: Default::default(),
            event_cache: Default::default(),
            rate_limits: api::rate_limits(options.api.requests_per_second),
            peer_client_cache: Default::default(),
            sign_ins: Default::default(),
            upload_permits: PermitPool::new("uploads", limit::UPLOADS_MAX),
            chunked_uploads: Default::default(),
            change_stream_permits: PermitPool::new("streams of changes", limit::CHANGE_STREAMS_MAX),
            watch_permits: PermitPool::new("watches", limit::WATCHES_MAX),
            backup_permits: Arc::new(Semaphore::new(1)),
            usage_permits: Arc::new(Semaphore::new(2)),
            receivers: receivers.clone(),
            backup_program: backup_program.clone(),
            file_sessions: Arc::new(actors::FileSessions::new(
                backup_program.clone(),
                secrets.clone(),
            )),
            capture_permits: Arc::new(Semaphore::new(2)),
            monitor: monitor.clone(),
            group_loads: group_loads.clone(),
            directory: options.directory.clone(),
            config_file: options.upkeep.config_file.clone(),
        };
        let service = api::service(api, store.clone()).map_request(
            |request: http::Request<hyper::body::Incoming>| request.map(axum::body::Body::new),
        );
        let certificates = Arc::new(ApiCertificates::new(
            files.clone(),
            &options.api,
            &options.upkeep.audit_receivers,
        ));
        let mut tls = files.identity.server_config(false)?;
        tls.cert_resolver = certificates.clone();
        let (_, tls) = watch::channel(Arc::new(tls));
        let clouds = options.drives_zones.then(|| {
            let clouds = Clouds::new(Sealer::new(&files.authority), files.node.cluster);
            Arc::new(clouds) as Arc<dyn actors::Clouds>
        });
        for host in &options.hosts {
            let (views, secrets) = (store.views(), secrets.clone());
            host.driver
                .set_key_source(Arc::new(move |id| secrets.disk_key(&views.borrow().state, id)));
        }
        let problems = Arc::new(Problems::default());
        let upkeep = Upkeep {
            store: store.clone(),
            files,
            options: options.upkeep,
            directory: options.directory.clone(),
            addresses: vec![options.peer_address.clone(), options.api_address.clone()],
            hosts: options.hosts.clone(),
            certificates: certificates.clone(),
            recorder: recorder.clone(),
            problems: problems.clone(),
        };
        let certificate_until_wall_ms = Arc::new(move || certificates.until_wall_ms());
        let hosts = options.hosts.clone();
        let context = NodeContext {
            store: store.clone(),
            hosts: options.hosts,
            clouds,
            zones,
            fencing_agents: options.fencing_agents,
            power_programs: options.power_programs,
            standby_program: options.standby_program,
            receivers,
            certificate_until_wall_ms,
            problems: problems.clone(),
            monitor: monitor.clone(),
            group_loads,
            images,
            backup_program,
            secrets,
            disk_agents,
            directory: options.directory,
            peer_address: options.peer_address,
            api_address: options.api_address,
            max_parallel_actions: RECONCILE_CONCURRENCY,
        };
        let actors =
            ActorSystem::start(context, upkeep.tasks()).await.map_err(anyhow::Error::msg)?;
        options.links.open(&store);

        await_own_upgrade(&store).await;
        let api_task = tokio::spawn(listener::serve(listener, tls, service, limits, stopped));
        let links = options.links;
        Ok(Daemon { store, actors, hosts, monitor, problems, links, stop, api_task, recorder })
    }

    /// Returns the node's actors, for tests.
    #[must_use]
    pub fn actors(&self) -> &ActorSystem {
        &self.actors
    }

    /// Stops for an upgrade or a reboot. Announces the absence first, so that the cluster does not declare this node's
    /// hosts lost meanwhile.
    pub async fn stop_for_maintenance(self, reason: StopReason) {
        self.transfer_leadership().await;
        self.stop_actors().await;
        actors::announce_absence(&self.store, &self.hosts, reason).await;
        self.stop_api_and_store().await;
    }

    /// Stops gracefully: transfers leadership if possible, lets requests finish, and leaves all acknowledged data on
    /// disk. The leases of its hosts then expire.
    pub async fn stop(self) {
        self.transfer_leadership().await;
        self.stop_actors().await;
        self.stop_api_and_store().await;
    }

    async fn transfer_leadership(&self) {
        let status = self.store.status();
        if status.is_leader {
            for peer in status.voters.iter().filter(|voter| **voter != status.node) {
                if self.store.transfer_leader(*peer).await.is_ok() {
                    tracing::info!(to = peer, "leadership was transferred before the node stops");
                    break;
                }
            }
        }
    }

    /// Stops all nodes of a cluster. All actors stop before any store does, so that their last proposals have a quorum.
    pub async fn stop_all(daemons: Vec<Daemon>) {
        future::join_all(daemons.iter().map(Daemon::stop_actors)).await;
        future::join_all(daemons.into_iter().map(Daemon::stop_api_and_store)).await;
    }

    /// Stops the actors and the tasks of the upkeep.
    async fn stop_actors(&self) {
        self.actors.stop().await;
    }

    /// Stops the API and the store. The actors must have stopped.
    async fn stop_api_and_store(self) {
        const TIMEOUT: Duration = Duration::from_secs(5);
        let flushed = tokio::task::spawn_blocking(move || self.monitor.flush());
        let _ = tokio::time::timeout(TIMEOUT, flushed).await;
        self.stop.send_replace(true);
        self.links.close();
        let _ = tokio::time::timeout(TIMEOUT, self.api_task).await;
        let _ = self.recorder.record_repeats().await;
        self.store.shutdown().await;
    }
}

/// Waits for the protocol to be raised if that needs no other node, as after the restore of an old backup. The first
/// request then finds a cluster that serves. With other members the API must open at once, so that an admin can see and
/// remove those that are missing.
async fn await_own_upgrade(store: &Store) {
    const TIMEOUT: Duration = Duration::from_secs(20);

    let is_only_member = store.view().state.nodes.keys().eq([&store.node()]);
    if is_only_member {
        let _ = tokio::time::timeout(TIMEOUT, store.await_upgrade()).await;
    }
}

/// Raises the soft limit on open files to the hard limit: each connection needs one.
fn raise_file_limit() {
    use rustix::process::{Resource, getrlimit, setrlimit};
    let mut limit = getrlimit(Resource::Nofile);
    limit.current = limit.maximum;
    if let Err(error) = setrlimit(Resource::Nofile, limit) {
        tracing::debug!(%error, "cannot raise the limit on open files");
    }
}

/// Disables transparent huge pages. A node touches its heap sparsely, and the kernel would zero 2 MiB for each page.
/// Child processes inherit this; drivers enable them again, because guests benefit from them.
pub(crate) fn disable_huge_pages() {
    if let Err(error) = rustix::thread::disable_transparent_huge_pages(true) {
        tracing::debug!(%error, "cannot disable transparent huge pages");
    }
}
