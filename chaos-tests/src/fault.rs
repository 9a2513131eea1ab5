//! The faults that the nemesis injects. Each can be healed, and gives evidence that it took effect.

mod bandwidth;
mod clock;
mod crash;
mod damage;
mod driver;
mod duplication;
pub(crate) mod extra_node;
mod failing_disk;
mod full_disk;
mod hung_disk;
mod kill;
mod libvirtd;
mod limits;
mod packet_delay;
mod packet_loss;
mod panics;
mod partition;
mod pause;
mod power;
mod qemu;
mod restart;
mod slow_disk;
mod voters;

use std::{
    collections::BTreeSet,
    process::ExitStatus,
    time::{Duration, Instant},
};

use anyhow::Result;
use async_trait::async_trait;
use client::{
    Client,
    v1::{self, clusters_client::ClustersClient},
};
use lab::{Cluster, Limit};
use partition::Shape;

/// A fault that can be injected and healed.
#[async_trait]
pub(crate) trait Fault: Send {
    /// Injects the fault. Returns the affected nodes; none if no target is available now.
    ///
    /// # Errors
    /// If the fault cannot be injected on this machine, which aborts the run.
    async fn inject(&mut self, ctx: &mut FaultContext) -> Result<Vec<usize>>;

    /// Heals the fault. Returns the evidence that it took effect, if there is any.
    ///
    /// # Errors
    /// If it cannot be healed.
    async fn heal(&mut self, ctx: &mut FaultContext) -> Result<Evidence>;
}

/// The evidence that a fault took effect, or why there is none.
pub(crate) type Evidence = std::result::Result<String, String>;

/// A category of faults. Each lane has one fault at a time, concurrently with the other lanes.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Lane {
    /// The network between nodes.
    Network,
    /// A node's process or disk.
    Node,
    /// A node's resources, actors and guests.
    Resources,
    /// Clocks, membership, voters and upgrades.
    Control,
}

impl Lane {
    pub(crate) const ALL: [Lane; 4] = [Lane::Network, Lane::Node, Lane::Resources, Lane::Control];
}

/// A kind of fault.
pub(crate) struct FaultKind {
    pub name: &'static str,
    pub lane: Lane,
    /// Whether it always gets a long duration.
    pub is_long: bool,
    pub make: fn() -> Box<dyn Fault>,
}

/// All kinds of faults.
pub(crate) const KINDS: [FaultKind; 32] = [
    kind("leader-alone", Lane::Network, || partition::make(Shape::LeaderIsolated)),
    kind("leader-deaf", Lane::Network, || partition::make(Shape::LeaderCannotReceive)),
    kind("leader-mute", Lane::Network, || partition::make(Shape::LeaderCannotSend)),
    kind("halves", Lane::Network, || partition::make(Shape::Halves)),
    kind("ring", Lane::Network, || partition::make(Shape::Ring)),
    kind("bridge", Lane::Network, || partition::make(Shape::Bridge)),
    kind("loss", Lane::Network, || Box::new(packet_loss::PacketLoss::default())),
    kind("narrow", Lane::Network, || Box::new(bandwidth::LowBandwidth::default())),
    kind("late", Lane::Network, || Box::new(packet_delay::Delay::default())),
    kind("twice", Lane::Network, || Box::new(duplication::PacketDuplication::default())),
    kind("kill", Lane::Node, || Box::new(kill::Kill::default())),
    kind("pause", Lane::Node, || Box::new(pause::Pause::default())),
    kind("power-cut", Lane::Node, || Box::new(power::PowerCut::one_node())),
    kind("power-cut-of-all", Lane::Node, || Box::new(power::PowerCut::all_nodes())),
    kind("hung-disk", Lane::Node, || Box::new(hung_disk::HungDisk::default())),
    kind("full-disk", Lane::Node, || Box::new(full_disk::FullDisk::default())),
    kind("failing-disk", Lane::Node, || Box::new(failing_disk::FailingDisk::default())),
    kind("flipped-bit", Lane::Node, || Box::new(damage::FlippedBit::default())),
    kind("torn-tail", Lane::Node, || Box::new(damage::TornTail::default())),
    kind("driver-killed", Lane::Node, || Box::new(driver::DriverKilled::default())),
    kind("slow-disk", Lane::Resources, || Box::new(slow_disk::SlowDisk::default())),
    kind("little-cpu", Lane::Resources, || Box::new(limits::Limits::new(Limit::Cpu(5)))),
    kind("little-memory", Lane::Resources, || {
        Box::new(limits::Limits::new(Limit::Memory(256 << 10)))
    }),
    kind("frozen", Lane::Resources, || Box::new(limits::Limits::new(Limit::Frozen))),
    kind("guests-crash", Lane::Resources, || Box::new(crash::GuestCrash::default())),
    kind("libvirtd-killed", Lane::Resources, || Box::new(libvirtd::LibvirtdKilled::default())),
    kind("qemus-killed", Lane::Resources, || Box::new(qemu::QemusKilled::default())),
    kind("actors-panic", Lane::Resources, || Box::new(panics::Panics::default())),
    kind("clock-jump", Lane::Control, || Box::<clock::ClockJump>::default()),
    kind("fewer-voters", Lane::Control, || Box::new(voters::FewerVoters::default())),
    kind("restart", Lane::Control, || Box::new(restart::Restart::default())),
    FaultKind {
        is_long: true,
        ..kind("one-more", Lane::Control, || Box::new(extra_node::ExtraNode))
    },
];

const fn kind(name: &'static str, lane: Lane, make: fn() -> Box<dyn Fault>) -> FaultKind {
    FaultKind { name, lane, is_long: false, make }
}

/// The cluster, and the state that faults share.
pub(crate) struct FaultContext {
    pub cluster: Cluster,
    /// The random numbers for the fault being injected.
    pub random: fastrand::Rng,
    /// The last known leader; `None` if it is unknown or is the extra node.
    pub leader: Option<usize>,
    /// Whether the next fault should target the leader.
    pub targets_leader: bool,
    clients: Vec<Client>,
    /// The nodes that are victims of an active fault. Other faults leave them alone, and they may exit.
    reserved: BTreeSet<usize>,
    /// Whether the extra node still has to be removed.
    extra_node_remains: bool,
    /// Violations by nodes that a fault had reserved, each with the node's number.
    violations: Vec<(usize, String)>,
}

/// How long a node may take to exit when it cannot continue.
const EXIT_TIMEOUT: Duration = Duration::from_secs(8);
/// The timeout for asking a node who leads.
const POLL_TIMEOUT: Duration = Duration::from_millis(500);

impl FaultContext {
    pub(crate) fn new(cluster: Cluster) -> Result<FaultContext> {
        let endpoints = cluster.access.endpoints.clone();
        let clients =
            endpoints.into_iter().map(|endpoint| cluster.client_with(vec![endpoint], POLL_TIMEOUT));
        let clients = clients.collect::<Result<_>>()?;
        let reserved = BTreeSet::new();
        let random = fastrand::Rng::new();
        Ok(FaultContext {
            cluster,
            random,
            leader: None,
            targets_leader: false,
            clients,
            reserved,
            extra_node_remains: false,
            violations: Vec::new(),
        })
    }

    pub(crate) fn nodes(&self) -> usize {
        self.clients.len()
    }

    /// Returns each node's own, possibly stale view of the cluster; `None` for a node that does not respond quickly.
    pub(crate) async fn views(&self) -> Vec<Option<v1::Cluster>> {
        let freshness = Some(v1::Freshness { stale: true, ..Default::default() });
        let mut requests = tokio::task::JoinSet::new();
        for (node, client) in self.clients.iter().cloned().enumerate() {
            let request = v1::GetClusterRequest { freshness };
            requests.spawn(async move {
                let response = client.call(request, async |channel, request| {
                    ClustersClient::new(channel).get_cluster(request).await
                });
                (node, response.await.ok())
            });
        }
        let mut views = vec![None; self.nodes()];
        for (node, view) in requests.join_all().await {
            views[node] = view;
        }
        views
    }

    /// Returns a client for all nodes.
    fn client(&self, deadline: Duration) -> Result<Client> {
        self.cluster.client_with(self.cluster.access.endpoints.clone(), deadline)
    }

    /// Stops a node as systemd does, and starts it with the newest binary. Returns its exit status.
    ///
    /// # Errors
    /// If it was not running, or cannot be started.
    pub(crate) async fn restart(&mut self, node: usize) -> Result<Option<ExitStatus>> {
        self.cluster.terminate(node)?;
        // Kill it if it does not stop in time.
        self.await_exit(node).await;
        let ended = self.cluster.kill(node)?;
        self.cluster.upgrade_binary(node);
        self.cluster.start_node(node)?;
        Ok(ended)
    }

    /// Retries cleanup that failed when a fault was healed: the removal of the extra node.
    ///
    /// # Errors
    /// If the cleanup cannot succeed.
    pub(crate) async fn clean_up(&mut self) -> Result<()> {
        extra_node::finish_removal(self).await
    }

    /// Updates `leader` from the node with the highest term. Returns that term.
    pub(crate) async fn find_leader(&mut self) -> Option<u64> {
        let views = self.views().await;
        self.leader = None;
        let newest =
            views.into_iter().flatten().max_by_key(|view| (view.term, !view.leader.is_empty()));
        let newest = newest?;
        let leader = newest.leader.strip_prefix('n').and_then(|n| n.parse::<usize>().ok());
        self.leader = leader.map(|number| number - 1).filter(|leader| *leader < self.nodes());
        Some(newest.term)
    }

    /// Picks a node that no fault has reserved. If the target is the leader, returns `None` while that is reserved.
    fn pick_victim(&mut self) -> Option<usize> {
        let free_nodes = self.free_nodes();
        match self.leader.filter(|_| self.targets_leader) {
            Some(leader) => Some(leader).filter(|leader| free_nodes.contains(leader)),
            None => self.random.choice(free_nodes),
        }
    }

    /// Picks a node and reserves it.
    fn reserve_victim(&mut self) -> Option<usize> {
        let victim = self.pick_victim()?;
        self.reserved.insert(victim);
        Some(victim)
    }

    /// Reserves a node. Unless the target is the leader, prefers one that runs the previous version.
    fn reserve_for_restart(&mut self) -> Option<usize> {
        let mut old = self.free_nodes();
        old.retain(|node| self.cluster.runs_old_version(*node));
        if self.targets_leader || old.is_empty() {
            return self.reserve_victim();
        }
        let victim = self.random.choice(old)?;
        self.reserved.insert(victim);
        Some(victim)
    }

    fn free_nodes(&self) -> Vec<usize> {
        (0..self.nodes()).filter(|node| !self.reserved.contains(node)).collect()
    }

    /// Waits briefly for a node to exit by itself. Returns whether it did.
    async fn await_exit(&mut self, node: usize) -> bool {
        let begun = Instant::now();
        while begun.elapsed() < EXIT_TIMEOUT {
            if self.cluster.exit_status(node).is_some() {
                return true;
            }
            tokio::time::sleep(Duration::from_millis(50)).await;
        }
        false
    }

    /// Restarts unreserved nodes that have exited, which is a violation. Returns these and the other recorded
    /// violations.
    pub(crate) fn restart_exited(&mut self) -> Result<Vec<(usize, String)>> {
        let mut all = std::mem::take(&mut self.violations);
        for node in (0..self.nodes()).filter(|node| !self.reserved.contains(node)) {
            if let Some(status) = self.cluster.exit_status(node) {
                all.push((node, format!("it exited by itself: {status}")));
                self.cluster.kill(node)?;
                self.cluster.start_node(node)?;
            }
        }
        Ok(all)
    }

    /// Records a violation that no fault excuses.
    fn add_violation(&mut self, node: usize, message: String) {
        self.violations.push((node, message));
    }

    fn release(&mut self, node: usize) {
        self.reserved.remove(&node);
    }
}
