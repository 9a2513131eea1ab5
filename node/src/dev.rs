//! `novacron dev`: a whole cluster in one process on loopback, for trials and tests. Only the hypervisors are
//! simulated.

mod power;
mod rented_hosts;
mod sample;
mod seed;

use std::{
    net::{Ipv4Addr, SocketAddr, TcpListener},
    path::{Path, PathBuf},
    sync::{
        Arc, LazyLock,
        atomic::{AtomicU16, Ordering},
    },
    time::{Duration, Instant},
};

use actors::{LocalHost, LocalNetwork};
use anyhow::{Context, Result};
use domain::{
    State,
    host::{Capability, Capacity},
    id::HostId,
    name::Name,
    proposal,
};
use drivers::simulator::Options as SimulatorOptions;
use newtype_uuid::GenericUuid;
use raft_store::{DataDirError, StoreError, Timing, WalOptions};

pub use self::{power::PowerSwitches, rented_hosts::RentedNodes, sample::Sample, seed::seed};
use crate::{
    config::ApiSection,
    daemon::{Daemon, DaemonOptions},
    files::{self, IdentityFiles},
    hosts,
    links::PeerLinks,
    node_setup::{self, NodeSetup},
    upkeep::UpkeepOptions,
};

/// The size and behaviour of a development cluster.
#[derive(Clone)]
pub struct DevOptions {
    /// The name of a new cluster.
    pub name: &'static str,
    /// How many nodes, 1 to 9.
    pub nodes: usize,
    /// How many simulated hosts in all, spread over the nodes.
    pub hosts: usize,
    /// The directory for all data. A cluster that exists there is reused.
    pub directory: PathBuf,
    /// The size and behaviour of each host.
    pub simulator: SimulatorOptions,
    /// Whether the hosts have networks that span hosts.
    pub has_networks: bool,
    /// Raft's timeouts and snapshot thresholds.
    pub timing: Timing,
    /// A hook that modifies each host before its node starts.
    pub host_hook: Option<HostHook>,
    /// The receivers of alert notifications.
    pub receivers: Arc<[actors::AlertReceiver]>,
    /// The fencing agents, which power hosts off.
    pub fencing_agents: Arc<[actors::FencingAgent]>,
    /// The programs that let hosts sleep and wake them.
    pub power_programs: Arc<[actors::PowerPrograms]>,
    /// The program that follows a failover to this cluster, and its timeout.
    pub standby_program: Option<(actors::ProgramCall, Duration)>,
    /// The maintenance programs of all nodes, and the receivers of the audit trail.
    pub upkeep: UpkeepOptions,
    /// The limits and the certificate of all nodes' API.
    pub api: ApiSection,
}

/// Modifies a simulated host, for example to wrap its driver.
pub type HostHook = Arc<dyn Fn(&mut LocalHost) + Send + Sync>;

/// A running cluster.
pub struct DevCluster {
    /// Its nodes; `None` for one that was stopped.
    pub daemons: Vec<Option<Daemon>>,
    /// Endpoints and credential for clients.
    pub access: Access,
    options: DevOptions,
    members: Vec<DevNode>,
}

/// Endpoints and credential for a client.
#[derive(Clone, Debug, serde::Serialize, serde::Deserialize)]
pub struct Access {
    /// `host:port` of the nodes' API.
    pub endpoints: Vec<String>,
    /// The cluster's CA certificate, PEM.
    pub authority: String,
    /// The TLS server name in the nodes' certificates.
    pub server_name: String,
    /// The admin credential.
    pub bearer: String,
}

impl Access {
    fn client(&self) -> Result<client::Client> {
        Ok(client::Client::new(client::Options {
            endpoints: self.endpoints.clone(),
            ca_pem: self.authority.clone(),
            server_name: self.server_name.clone(),
            bearer: self.bearer.clone(),
            deadline: Duration::from_secs(60),
            traceparent: None,
        })?)
    }
}

/// A node's directory and addresses.
#[derive(Clone, Debug, serde::Serialize, serde::Deserialize)]
struct DevNode {
    directory: PathBuf,
    peer: SocketAddr,
    api: SocketAddr,
}

impl DevNode {
    async fn join(&self, name: Name, token: &str) -> Result<()> {
        if files::is_set_up(&self.directory) {
            return Ok(());
        }
        let peer_address = self.peer.to_string();
        let api_address = self.api.to_string();
        let setup = NodeSetup {
            directory: &self.directory,
            name,
            peer_address: &peer_address,
            api_address: &api_address,
            hosts: Vec::new(),
        };
        node_setup::join(&setup, token, None).await.map(drop)
    }
}

const SAVED_FILE: &str = "dev.json";

/// The content of `dev.json`, from which the cluster is restarted.
#[derive(serde::Serialize, serde::Deserialize)]
struct SavedCluster {
    access: Access,
    members: Vec<DevNode>,
}

impl DevCluster {
    /// Whether a directory has a cluster.
    #[must_use]
    pub fn exists_in(directory: &Path) -> bool {
        directory.join(SAVED_FILE).exists()
    }

    /// Starts the cluster in the directory, creating it if needed.
    ///
    /// # Errors
    /// If a node cannot be set up or started.
    pub async fn start(options: DevOptions) -> Result<DevCluster> {
        // Setting up a node allocates much of its memory, before its daemon starts.
        crate::daemon::disable_huge_pages();
        let saved_file = options.directory.join(SAVED_FILE);
        if let Ok(text) = std::fs::read_to_string(&saved_file) {
            let SavedCluster { mut access, members } =
                serde_json::from_str(&text).with_context(|| format!("{}", saved_file.display()))?;
            if let Some(first) = members.first() {
                // The CA may have been rotated.
                access.authority = IdentityFiles::load(&first.directory)?.authority.client_pem();
            }
            let mut cluster = DevCluster { daemons: Vec::new(), access, options, members };
            for number in 0..cluster.members.len() {
                let daemon = cluster.start_daemon(number).await?;
                cluster.daemons.push(Some(daemon));
            }
            cluster.wait_for_hosts().await?;
            return Ok(cluster);
        }
        let cluster = DevCluster::create(options, &saved_file, None).await?;
        cluster.wait_for_hosts().await?;
        Ok(cluster)
    }

    /// Restores a cluster from a backup, into a directory that has none.
    ///
    /// # Errors
    /// If the backup is damaged, or a node cannot be set up or started.
    pub async fn restore(options: DevOptions, backup: &Path) -> Result<DevCluster> {
        let saved_file = options.directory.join(SAVED_FILE);
        DevCluster::create(options, &saved_file, Some(backup)).await
    }

    async fn create(
        options: DevOptions,
        saved_file: &Path,
        backup: Option<&Path>,
    ) -> Result<DevCluster> {
        let members: Vec<DevNode> = (1..=options.nodes)
            .map(|number| {
                let directory = options.directory.join(format!("n{number}"));
                Ok(DevNode { directory, peer: free_address()?, api: free_address()? })
            })
            .collect::<Result<_>>()?;
        let expected_nodes = (2..=options.nodes).map(name).map(Some).collect::<Vec<_>>();
        let first = members.first().context("a cluster has at least one node")?;
        let addresses = (first.peer.to_string(), first.api.to_string());
        let setup = NodeSetup {
            directory: &first.directory,
            name: name(1),
            peer_address: &addresses.0,
            api_address: &addresses.1,
            hosts: Vec::new(),
        };
        let cluster_name = Name::new(options.name)?;
        let created = match backup {
            Some(backup) => node_setup::restore(&setup, backup, None, &expected_nodes).await?,
            None => node_setup::init(&setup, cluster_name, &expected_nodes).await?,
        };
        let access = Access {
            endpoints: members.iter().map(|member| member.api.to_string()).collect(),
            authority: created.authority,
            server_name: raft_store::identity::cluster_name(created.cluster),
            bearer: created.bearer,
        };
        let mut cluster = DevCluster { daemons: Vec::new(), access, options, members };
        let daemon = cluster.start_daemon(0).await?;
        cluster.daemons.push(Some(daemon));
        for (number, (_, token)) in created.tokens.into_iter().enumerate() {
            let number = number + 1;
            cluster.members[number].join(name(number + 1), &token).await?;
            let daemon = cluster.start_daemon(number).await?;
            cluster.daemons.push(Some(daemon));
        }
        let written =
            SavedCluster { access: cluster.access.clone(), members: cluster.members.clone() };
        files::write(saved_file, &serde_json::to_string_pretty(&written)?)?;
        cluster.members.iter().try_for_each(|member| node_setup::finish(&member.directory))?;
        Ok(cluster)
    }

    /// Waits until all hosts are registered, with their networks and pools. Nodes register them after starting, and a
    /// client must find them at once.
    async fn wait_for_hosts(&self) -> Result<()> {
        const REGISTER_TIMEOUT: Duration = Duration::from_secs(120);
        let first = self.daemons.first().and_then(Option::as_ref).context("no node runs")?;
        // A reused cluster keeps its original nodes, whatever the options say now.
        let (hosts, nodes, existing) = (self.options.hosts, self.options.nodes, self.members.len());
        let expected_hosts = (0..hosts).filter(|host| host % nodes < existing).count();
        let local = self.hosts();
        let is_connected = |state: &State, host: &LocalHost| {
            host.network.is_none()
                || state.host_links.contains_key(&host.id)
                    && state.hosts.get(&host.id).is_some_and(|it| {
                        it.supports(Capability::Networks) && !it.pools().is_empty()
                    })
        };
        let mut views = first.store.views();
        let known = views.wait_for(|view| {
            !proposal::awaits_upgrade(&view.state)
                && view.state.hosts.len() >= expected_hosts
                && local.iter().all(|host| is_connected(&view.state, host))
        });
        tokio::time::timeout(REGISTER_TIMEOUT, known).await.with_context(|| {
            format!("not all hosts registered within {REGISTER_TIMEOUT:?}; try fewer")
        })??;
        Ok(())
    }

    async fn start_daemon(&self, number: usize) -> Result<Daemon> {
        let links = Arc::<PeerLinks>::default();
        self.start_member(&self.members[number], self.hosts_of(number, &links), links).await
    }

    async fn start_member(
        &self,
        member: &DevNode,
        hosts: Vec<Arc<LocalHost>>,
        links: Arc<PeerLinks>,
    ) -> Result<Daemon> {
        let files = IdentityFiles::load(&member.directory)?;
        let options = DaemonOptions {
            directory: member.directory.clone(),
            peer_listen: member.peer,
            peer_address: member.peer.to_string(),
            api_listen: member.api,
            api_address: member.api.to_string(),
            timing: self.options.timing,
            wal: WalOptions::default(),
            api: self.options.api.clone(),
            upkeep: self.options.upkeep.clone(),
            hosts,
            links,
            drives_zones: true,
            fencing_agents: self.options.fencing_agents.clone(),
            power_programs: self.options.power_programs.clone(),
            standby_program: self.options.standby_program.clone(),
            receivers: self.options.receivers.clone(),
        };
        Daemon::start(options, files).await
    }

    /// Creates a node's simulated hosts, which are assigned round-robin.
    fn hosts_of(&self, node: usize, links: &Arc<PeerLinks>) -> Vec<Arc<LocalHost>> {
        let numbers = (0..self.options.hosts).filter(|host| host % self.options.nodes == node);
        numbers.map(|number| self.host(number, links)).collect()
    }

    /// A host's name and id derive from its number, so they survive restarts.
    fn host(&self, number: usize, links: &Arc<PeerLinks>) -> Arc<LocalHost> {
        let shared = Name::new("shared").expect("the literal is a name");
        let id = HostId::from_untyped_uuid(uuid::Uuid::from_u128(number as u128 + 1));
        let name = Name::new(&format!("host-{:04}", number + 1)).expect("digits make a name");
        let options = SimulatorOptions {
            seed: number as u64,
            pools: [hosts::simulated_pool(&shared)].into(),
            connector: Some(links.clone()),
            // The first host has foreign VMs, for trying `host foreign` and `vm adopt`.
            has_foreign_guest: number == 0,
            ..self.options.simulator.clone()
        };

        let link = u16::try_from(number + 1).ok().filter(|_| self.options.has_networks);
        let network = link.map(|number| LocalNetwork::Simulated(hosts::simulated_link(number)));
        let mut host = hosts::simulated_host(id, name, Capacity::default(), options, network);
        if let (Some(host_hook), Some(host)) = (&self.options.host_hook, Arc::get_mut(&mut host)) {
            host_hook(host);
        }
        host
    }

    /// Starts one more node, with the host of this number. The caller stops it.
    ///
    /// # Errors
    /// If it cannot join or start.
    pub async fn add_node(&self, token: &str, host: usize) -> Result<Daemon> {
        let name = Name::new(&format!("added-{host}"))?;
        let directory = self.options.directory.join(name.as_str());
        let member = DevNode { directory, peer: free_address()?, api: free_address()? };
        member.join(name, token).await?;

        let links = Arc::<PeerLinks>::default();
        self.start_member(&member, vec![self.host(host, &links)], links).await
    }

    /// The hosts of the nodes that run.
    #[must_use]
    pub fn hosts(&self) -> Vec<Arc<LocalHost>> {
        self.daemons.iter().flatten().flat_map(|daemon| daemon.hosts.clone()).collect()
    }

    /// Stops one node without announcing it, so the leases of its hosts expire.
    pub async fn stop_node(&mut self, number: usize) {
        if let Some(daemon) = self.daemons[number].take() {
            daemon.stop().await;
        }
    }

    /// Stops one node after announcing its absence, as for an upgrade.
    pub async fn stop_node_for_maintenance(&mut self, number: usize, reason: actors::StopReason) {
        if let Some(daemon) = self.daemons[number].take() {
            daemon.stop_for_maintenance(reason).await;
        }
    }

    /// Starts a node that was stopped.
    ///
    /// # Errors
    /// When it cannot be started.
    pub async fn start_node(&mut self, number: usize) -> Result<()> {
        let begun_at = Instant::now();
        loop {
            match self.start_daemon(number).await {
                // Raft's tasks may outlive its shutdown for a moment, and hold the directory's lock until then.
                Err(error) if is_in_use(&error) && begun_at.elapsed() < UNLOCK_TIMEOUT => {
                    tokio::time::sleep(Duration::from_millis(100)).await;
                }
                started => {
                    self.daemons[number] = Some(started?);
                    return Ok(());
                }
            }
        }
    }

    /// Stops all nodes.
    pub async fn stop(mut self) {
        Daemon::stop_all(self.daemons.iter_mut().filter_map(Option::take).collect()).await;
    }
}

fn name(number: usize) -> Name {
    Name::new(&format!("n{number}")).expect("digits make a name")
}

/// Longest wait for a stopped node to release its directory.
const UNLOCK_TIMEOUT: Duration = Duration::from_secs(30);

fn is_in_use(error: &anyhow::Error) -> bool {
    let error = error.downcast_ref();
    matches!(error, Some(StoreError::Damage(DataDirError::InUse { .. })))
}

/// Returns a free loopback address that this process has not handed out before, so that a stopped or not yet started
/// node keeps its port. The port is below the ephemeral range, which another socket could take before the node listens.
fn free_address() -> Result<SocketAddr> {
    const TRIES: usize = 64;
    const PORTS: std::ops::Range<u16> = 10_240..32_768;
    static NEXT: LazyLock<AtomicU16> = LazyLock::new(|| {
        let [a, b, ..] = uuid::Uuid::new_v4().into_bytes();
        AtomicU16::new(u16::from_be_bytes([a, b]))
    });
    for _ in 0..TRIES {
        let step = NEXT.fetch_add(1, Ordering::Relaxed) % (PORTS.end - PORTS.start);
        if let Ok(listener) = TcpListener::bind((Ipv4Addr::LOCALHOST, PORTS.start + step)) {
            return Ok(listener.local_addr()?);
        }
    }
    anyhow::bail!("no free port after {TRIES} tries")
}
