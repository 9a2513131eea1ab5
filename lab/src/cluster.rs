//! A cluster of real processes: set up as on real machines, with `novacron init` and `join`.

pub(crate) mod clients;
mod config;
mod extra_node;
mod inspect;
mod listeners;
pub(crate) mod options;

use std::{
    net::{Ipv4Addr, SocketAddr, TcpListener},
    ops::Range,
    path::{Path, PathBuf},
    process::Command,
    sync::{
        LazyLock,
        atomic::{AtomicU16, Ordering},
    },
    time::Duration,
};

use crate::{
    ceph::Ceph,
    disk::Disk,
    fault::wall_clock::WallClock,
    guard::{self, BootId},
    host_process::HostProcess,
    hypervisor::{self, Hypervisor, LIBVIRT_DRIVER},
    network::{BRIDGE, Network},
    node::Node,
    programs,
    root::Root,
    watchdog::Watchdog,
};
use anyhow::{Context, Result, bail, ensure};
use cli::Access;
use client::Client;
use config::{Config, RealHost};
use options::{ClusterOptions, Fencing, Hosts, Storage};

/// A running cluster.
pub struct Cluster {
    pub(crate) options: ClusterOptions,
    // Dropped before the network, in which they run.
    pub(crate) nodes: Vec<Node>,
    /// Its Ceph, if the options ask for one.
    pub ceph: Option<Ceph>,
    pub(crate) network: Option<Network>,
    /// The endpoints and credential for clients on this machine.
    pub access: Access,
    // Dropped last: the files are needed to find and stop the processes.
    pub(crate) root: Root,
}

/// The address at which all hosts on a lab's network reach a trace collector.
pub const COLLECTOR: SocketAddr = SocketAddr::new(std::net::IpAddr::V4(BRIDGE), 4317);

/// Ports of nodes that have an address of their own.
const PEER_PORT: u16 = 7201;
const API_PORT: u16 = 7200;

/// The access files for commands on the cluster's hosts, and on this machine.
const HOST_ACCESS: &str = "inside.json";
/// The loss that a lab accepts: without KVM, the QEMU of Debian 12 could migrate no running guest otherwise.
pub(crate) const LAB_LOSS: &str = "lost_writes";
const ACCESS: &str = "access.json";

/// How long a node may take to be ready.
pub(crate) const READY_TIMEOUT: Duration = Duration::from_secs(60);

impl Cluster {
    /// Sets up and starts a cluster. `report` receives progress messages.
    ///
    /// # Errors
    /// If a step fails. The processes started so far are stopped.
    pub async fn start(options: ClusterOptions, mut report: impl FnMut(&str)) -> Result<Cluster> {
        ensure!(
            !options.with_hypervisors || options.hosts == Hosts::Processes,
            "hosts must be processes"
        );
        if options.with_hypervisors || options.hosts == Hosts::Real {
            let driver = options.programs.join(LIBVIRT_DRIVER);
            let path = driver.display();
            ensure!(driver.exists(), "{path} is not built: `scripts/cargo-all build`");
        }
        let mut root = Root::create(&options.programs)?;
        if options.with_hypervisors {
            // The hypervisors must see the nodes' disks, which have the images.
            root.make_shared_mount()?;
        }
        let access = Access::default();
        let network = match options.hosts {
            Hosts::Simulated => None,
            Hosts::Bridged | Hosts::Processes | Hosts::Real => {
                Some(Network::create(options.nodes + usize::from(options.extra_node), API_PORT)?)
            }
        };
        let ceph = network.as_ref().filter(|_| options.ceph);
        let ceph = ceph.map(|it| Ceph::start(root.path(), it, &options.programs)).transpose()?;
        let mut cluster = Cluster { options, nodes: Vec::new(), ceph, network, access, root };
        let mut inside = Vec::new();
        for number in 0..cluster.options.nodes {
            if cluster.options.hosts == Hosts::Real || cluster.options.with_hypervisors {
                report(&format!("hypervisor {}", number + 1));
            }
            inside.push(cluster.prepare_node(number)?);
        }
        std::fs::create_dir(cluster.pool())?;
        cluster.novacron(0, &["node", "make-pool", &cluster.pool().to_string_lossy()])?;
        report("creating the cluster");
        let stdout = cluster.novacron(0, &["init", "--access-out", "access.json"])?;
        let access = std::fs::read_to_string(cluster.nodes[0].directory.join("access.json"))?;
        cluster.access = serde_json::from_str(&access)?;
        cluster.access.endpoints = inside.iter().map(ToString::to_string).collect();
        cluster.write(HOST_ACCESS, &cluster.access)?;
        if let Some(network) = &cluster.network {
            let forwarded =
                (0..inside.len()).map(|node| network.forwarded_address(node).to_string());
            cluster.access.endpoints = forwarded.collect();
            // Outside of the lab's network, the nodes' own addresses would lead to other machines.
            cluster.access.fixed_endpoints = true;
        }
        cluster.write(ACCESS, &cluster.access)?;
        cluster.start_node(0)?;
        cluster.await_ready(0).await?;
        if cluster.options.hosts == Hosts::Real
            && matches!(cluster.options.fencing, Fencing::Guards | Fencing::GuardsAndAgents)
        {
            cluster.novacron(0, &["setting", "set", "failover-by-guard", "1"])?;
        }
        for (setting, value) in &cluster.options.settings {
            cluster.novacron(0, &["setting", "set", setting, &value.to_string()])?;
        }
        let tokens = stdout.lines().filter_map(|line| line.trim().strip_prefix("novacron join "));
        let tokens: Vec<String> = tokens.map(str::to_owned).collect();
        for (number, token) in (1..cluster.options.nodes).zip(tokens) {
            report(&format!("node {} joins", number + 1));
            let is_far = number + cluster.options.far_nodes >= cluster.options.nodes;
            let far: &[&str] = if is_far { &["--far", "--for", "default"] } else { &[] };
            cluster.novacron(number, &[&["join", &token], far].concat())?;
            cluster.start_node(number)?;
            cluster.await_ready(number).await?;
        }
        if cluster.options.extra_node {
            cluster.prepare_node(cluster.options.nodes)?;
        }
        Ok(cluster)
    }

    /// Adds a node and returns its number. Existing clients do not know it.
    ///
    /// # Errors
    /// If the hosts have their own network, or the node cannot join.
    pub async fn add_node(&mut self) -> Result<usize> {
        ensure!(self.network.is_none(), "cannot add a host to a bridged network");
        let number = self.nodes.len();
        let api = self.prepare_node(number)?;
        self.access.endpoints.push(api.to_string());
        let stdout =
            self.novacron(0, &["token", "create", "--node", &format!("n{}", number + 1)])?;
        let token = stdout.trim().strip_prefix("novacron join ").context("there is no token")?;
        self.novacron(number, &["join", token])?;
        self.start_node(number)?;
        self.await_ready(number).await?;
        Ok(number)
    }

    /// Prepares a node's directory, host and configuration. Returns its API address on the hosts' network.
    fn prepare_node(&mut self, number: usize) -> Result<SocketAddr> {
        let directory = self.root.path().join(format!("n{}", number + 1));
        std::fs::create_dir_all(&directory)?;
        let programs = self.options.programs.clone();
        let netns = self.network.as_ref().map(|network| network.netns(number));
        // The extra node has no host, but it has an address on the hosts' network.
        let extra_node = self.options.extra_node && number == self.options.nodes;
        let hosts = if extra_node { Hosts::Bridged } else { self.options.hosts };
        let real = hosts == Hosts::Real;
        let real_too = self.options.with_hypervisors && !extra_node;
        let hypervisor = match &self.network {
            Some(network) if real || real_too => {
                let (files, ledgers) = (directory.join("h"), self.ledgers());
                if self.options.debian_13_host == Some(number) {
                    hypervisor::use_debian_13(&files, &programs)?;
                }
                Some(Hypervisor::start(&files, number, network, &programs, &ledgers)?)
            }
            Some(_) | None => None,
        };
        let disk = match self.options.storage {
            Storage::Directory => None,
            Storage::Disk => Some(Disk::create(&directory.join("disk"), &directory.join("data"))?),
        };
        let (peer, api) = match netns {
            Some(_) => {
                let address = Network::address(number);
                ((address, PEER_PORT).into(), (address, API_PORT).into())
            }
            None => (free_address()?, free_address()?),
        };
        let has_watchdog = real && self.options.fencing == Fencing::Watchdogs;
        let host_process = (hosts == Hosts::Processes)
            .then(|| HostProcess::new(&directory, &programs, Network::address(number)));
        let can_reboot = real || (host_process.is_some() && self.options.fencing != Fencing::None);
        let mut node = Node {
            boot_id: can_reboot.then(|| BootId::create(&directory)).transpose()?,
            has_slow_clock: self.options.slow_clock_host == Some(number),
            has_guard: real && self.options.fencing != Fencing::None,
            watchdog: has_watchdog.then(|| Watchdog::create(&directory)).transpose()?,
            guard: None,
            net: None,
            wall_clock: self
                .options
                .movable_clocks
                .then(|| WallClock::create(&directory, self.options.clock_offset_s))
                .transpose()?,
            real_state: directory.join(if real { "d" } else { "r" }),
            directory,
            programs,
            extra_node,
            previous_binary: self.options.previous_binary.clone().filter(|_| !extra_node),
            netns,
            hypervisor,
            host_process,
            disk,
            process: None,
        };
        node.create_data()?;
        node.start_guard()?;
        node.start_net(self.options.networks && !extra_node)?;
        let driver =
            real_too.then(|| hypervisor::write_driver_wrapper(&node.directory, &node.programs));
        let driver = driver.transpose()?;
        let config = Config {
            number,
            nodes: self.options.nodes,
            data: &node.data(),
            peer,
            api,
            snapshot_entries: self.options.snapshot_entries.unwrap_or(match self.options.storage {
                Storage::Directory => 50_000,
                Storage::Disk => 1_000,
            }),
            has_host: !extra_node,
            host_process: node.host_process.as_ref(),
            real: node.hypervisor.as_ref().map(|hypervisor| RealHost {
                hypervisor,
                state: &node.real_state,
                program: driver.as_deref(),
                net: node.net.as_ref(),
            }),
            pool: &self.pool(),
            ceph: self.ceph.as_ref(),
            profile: self.options.profile,
            more_hosts: self.options.more_hosts,
            disk_mib: self.options.disk_mib,
            json_log: self.options.json_log,
            traces: self.options.traces,
            guard: node.has_guard.then(|| guard::socket(&node.directory)),
            agents: match self.options.fencing {
                Fencing::None | Fencing::Guards | Fencing::Watchdogs => None,
                Fencing::GuardsAndAgents => {
                    Some((node.programs.join("novacron-lab-power"), self.root.path().to_owned()))
                }
            },
        };
        std::fs::write(node.directory.join("cluster.toml"), config.text())?;
        self.nodes.push(node);
        Ok(api)
    }

    /// Replaces the access file for commands that run on the cluster's hosts.
    ///
    /// # Errors
    /// If the file cannot be written.
    pub fn write_access(&self, access: &Access) -> Result<()> {
        self.write(HOST_ACCESS, access)
    }

    fn write(&self, file: &str, access: &Access) -> Result<()> {
        let text = serde_json::to_string_pretty(access)?;
        Ok(std::fs::write(self.root.path().join(file), text)?)
    }

    /// Runs `novacron` on a node's host and in its directory. Returns its standard output.
    ///
    /// # Errors
    /// If the command fails. The error has its standard error.
    pub fn novacron(&self, node: usize, arguments: &[&str]) -> Result<String> {
        self.novacron_traced(None, node, arguments)
    }

    /// Like [`Cluster::novacron`], with a `traceparent`.
    ///
    /// # Errors
    /// As [`Cluster::novacron`].
    pub fn novacron_traced(
        &self,
        trace: Option<&str>,
        node: usize,
        arguments: &[&str],
    ) -> Result<String> {
        let mut command = self.nodes[node].novacron();
        let access = self.root.path().join(HOST_ACCESS);
        command.args(arguments).env("NOVACRON_ACCESS", access);
        // `vm create` would otherwise give guests the SSH keys of the user who runs the lab.
        command.env("HOME", self.root.path()).env_remove("SSH_AUTH_SOCK");
        let output = command.envs(trace.map(|trace| ("TRACEPARENT", trace))).output()?;
        if !output.status.success() {
            let stderr = String::from_utf8_lossy(&output.stderr).into_owned();
            bail!("novacron {}: {}: {stderr}", arguments.join(" "), output.status);
        }
        Ok(String::from_utf8_lossy(&output.stdout).into_owned())
    }

    /// Returns a command that runs a system program in a host's network namespace.
    #[must_use]
    pub fn host_command(&self, node: usize, program: &str) -> Command {
        let mut command = self.nodes[node].command(program);
        command.env("PATH", programs::path());
        command
    }

    /// Returns the path of the access file for this machine.
    #[must_use]
    pub fn access_file(&self) -> PathBuf {
        self.root.path().join(ACCESS)
    }

    /// Reads an access file that `novacron init` wrote in a node's directory.
    ///
    /// # Errors
    /// If it is missing or invalid.
    pub fn access_of(&self, node: usize, file: &str) -> Result<Access> {
        let text = std::fs::read_to_string(self.nodes[node].directory.join(file))?;
        Ok(serde_json::from_str(&text)?)
    }

    /// Copies a node's file with one bit flipped. Returns the copy's name.
    ///
    /// # Errors
    /// If the file cannot be read or written.
    pub fn corrupt_copy(&self, node: usize, file: &str) -> Result<String> {
        let directory = &self.nodes[node].directory;
        let mut bytes = std::fs::read(directory.join(file))?;
        let middle = bytes.len() / 2;
        *bytes.get_mut(middle).context("the file is empty")? ^= 1;
        let copy = format!("{file}.bent");
        std::fs::write(directory.join(&copy), bytes)?;
        Ok(copy)
    }

    /// Starts a node's process.
    ///
    /// # Errors
    /// If it cannot be started.
    pub fn start_node(&mut self, node: usize) -> Result<()> {
        let environment = self.options.bug.environment();
        self.nodes[node].start_host_process(environment)?;
        self.nodes[node].start(environment)
    }

    /// Starts a node whose runtime has one worker, so that any call that blocks a worker stops the node. It logs to
    /// its own disk.
    ///
    /// # Errors
    /// If it cannot be started.
    pub fn start_fragile_node(&mut self, node: usize) -> Result<()> {
        let log = self.nodes[node].log_file();
        std::fs::remove_file(&log)?;
        std::os::unix::fs::symlink(self.nodes[node].data().with_file_name("node.log"), log)?;

        self.nodes[node].start([("TOKIO_WORKER_THREADS", "1")])
    }

    /// Kills all nodes and restores a backup on one, as if all machines were lost. Returns a client for the new
    /// cluster.
    ///
    /// # Errors
    /// If the restore fails, or the node is not ready in time.
    pub async fn restore_backup(&mut self, node: usize, backup: &Path) -> Result<Client> {
        const FILE: &str = "again.json";
        for node in 0..self.nodes.len() {
            self.kill(node)?;
        }
        self.wipe_data(node)?;
        let backup = backup.canonicalize()?;
        let backup = backup.to_str().context("the path is not UTF-8")?;
        self.novacron(node, &["init", "--restore", backup, "--access-out", FILE])?;
        let access = self.access_of(node, FILE)?;
        let Access { endpoints, fixed_endpoints, .. } = self.access.clone();
        self.access = Access { endpoints, fixed_endpoints, ..access };
        self.start_node(node)?;
        self.await_ready(node).await?;
        self.client_with(vec![self.access.endpoints[node].clone()], READY_TIMEOUT)
    }

    /// Empties a node's data directory, as if its disk were replaced.
    ///
    /// # Errors
    /// If it cannot be emptied.
    pub fn wipe_data(&self, node: usize) -> Result<()> {
        std::fs::remove_dir_all(self.nodes[node].data())?;
        self.nodes[node].create_data()
    }
}

/// Returns a free loopback address that this process has not returned before, so that a stopped node keeps its own. The
/// port is below the ephemeral range, where another socket could take it before the node listens.
///
/// # Errors
/// If no free port is found.
pub fn free_address() -> Result<SocketAddr> {
    const TRIES: usize = 64;
    const PORTS: Range<u16> = 10_240..32_768;
    static NEXT: LazyLock<AtomicU16> = LazyLock::new(|| AtomicU16::new(fastrand::u16(..)));
    for _ in 0..TRIES {
        let step = NEXT.fetch_add(1, Ordering::Relaxed) % (PORTS.end - PORTS.start);
        if let Ok(listener) = TcpListener::bind((Ipv4Addr::LOCALHOST, PORTS.start + step)) {
            return Ok(listener.local_addr()?);
        }
    }
    bail!("no free port after {TRIES} tries")
}
