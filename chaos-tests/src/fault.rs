//! The faults that the nemesis injects. Each can be healed, and gives evidence that it took effect.

mod clock;
mod crash;
mod damage;
mod driver;
pub(crate) mod extra_node;
mod failing_disk;
mod full_disk;
mod hung_disk;
mod kill;
mod late;
mod libvirtd;
mod limits;
mod loss;
mod narrow;
mod panics;
mod partition;
mod pause;
mod power;
mod qemu;
mod restart;
mod slow_disk;
mod twice;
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
    async fn strike(&mut self, site: &mut Site) -> Result<Vec<usize>>;

    /// Heals the fault. Returns the evidence that it took effect, if there is any.
    ///
    /// # Errors
    /// If it cannot be healed.
    async fn mend(&mut self, site: &mut Site) -> Result<Proof>;
}

/// The evidence that a fault took effect, or why there is none.
pub(crate) type Proof = std::result::Result<String, String>;

/// A category of faults. Each lane has one fault at a time, concurrently with the other lanes.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Lane {
    /// The network between nodes.
    Network,
    /// A node's process or disk.
    Node,
    /// A node's resources, actors and guests.
    Means,
    /// Clocks, membership, voters and upgrades.
    Order,
}

impl Lane {
    pub(crate) const ALL: [Lane; 4] = [Lane::Network, Lane::Node, Lane::Means, Lane::Order];
}

/// A kind of fault.
pub(crate) struct Kind {
    pub name: &'static str,
    pub lane: Lane,
    /// Whether it always gets a long duration.
    pub is_slow: bool,
    pub make: fn() -> Box<dyn Fault>,
}

/// All kinds of faults.
pub(crate) const KINDS: [Kind; 32] = [
    kind("leader-alone", Lane::Network, || partition::make(Shape::LeaderAlone)),
    kind("leader-deaf", Lane::Network, || partition::make(Shape::LeaderDeaf)),
    kind("leader-mute", Lane::Network, || partition::make(Shape::LeaderMute)),
    kind("halves", Lane::Network, || partition::make(Shape::Halves)),
    kind("ring", Lane::Network, || partition::make(Shape::Ring)),
    kind("bridge", Lane::Network, || partition::make(Shape::Bridge)),
    kind("loss", Lane::Network, || Box::new(loss::Loss::default())),
    kind("narrow", Lane::Network, || Box::new(narrow::Narrow::default())),
    kind("late", Lane::Network, || Box::new(late::Late::default())),
    kind("twice", Lane::Network, || Box::new(twice::Twice::default())),
    kind("kill", Lane::Node, || Box::new(kill::Kill::default())),
    kind("pause", Lane::Node, || Box::new(pause::Pause::default())),
    kind("power-cut", Lane::Node, || Box::new(power::PowerCut::of_one())),
    kind("power-cut-of-all", Lane::Node, || Box::new(power::PowerCut::of_all())),
    kind("hung-disk", Lane::Node, || Box::new(hung_disk::HungDisk::default())),
    kind("full-disk", Lane::Node, || Box::new(full_disk::FullDisk::default())),
    kind("failing-disk", Lane::Node, || Box::new(failing_disk::FailingDisk::default())),
    kind("flipped-bit", Lane::Node, || Box::new(damage::FlippedBit::default())),
    kind("torn-tail", Lane::Node, || Box::new(damage::TornTail::default())),
    kind("driver-killed", Lane::Node, || Box::new(driver::DriverKilled::default())),
    kind("slow-disk", Lane::Means, || Box::new(slow_disk::SlowDisk::default())),
    kind("little-cpu", Lane::Means, || Box::new(limits::Limits::of(Limit::Cpu(5)))),
    kind("little-memory", Lane::Means, || Box::new(limits::Limits::of(Limit::Memory(256 << 10)))),
    kind("frozen", Lane::Means, || Box::new(limits::Limits::of(Limit::Frozen))),
    kind("guests-crash", Lane::Means, || Box::new(crash::Crash::default())),
    kind("libvirtd-killed", Lane::Means, || Box::new(libvirtd::LibvirtdKilled::default())),
    kind("qemus-killed", Lane::Means, || Box::new(qemu::QemusKilled::default())),
    kind("actors-panic", Lane::Means, || Box::new(panics::Panics::default())),
    kind("clock-jump", Lane::Order, || Box::<clock::ClockJump>::default()),
    kind("fewer-voters", Lane::Order, || Box::new(voters::Voters::default())),
    kind("restart", Lane::Order, || Box::new(restart::Restart::default())),
    Kind { is_slow: true, ..kind("one-more", Lane::Order, || Box::new(extra_node::ExtraNode)) },
];

const fn kind(name: &'static str, lane: Lane, make: fn() -> Box<dyn Fault>) -> Kind {
    Kind { name, lane, is_slow: false, make }
}

/// The cluster, and the state that faults share.
pub(crate) struct Site {
    pub cluster: Cluster,
    /// The random numbers for the fault being injected.
    pub random: fastrand::Rng,
    /// The last known leader; `None` if it is unknown or is the extra node.
    pub leader: Option<usize>,
    /// Whether the next fault should target the leader.
    pub at_leader: bool,
    clients: Vec<Client>,
    /// The nodes that an active fault has reserved.
    taken: BTreeSet<usize>,
    /// Whether the extra node still has to be removed.
    lingers: bool,
    /// Violations that nodes committed while a fault had reserved them.
    wrong: Vec<(usize, String)>,
}

/// How long a node may take to exit when it cannot continue.
const STOPS_WITHIN: Duration = Duration::from_secs(8);
/// The timeout for asking a node who leads.
const ASK: Duration = Duration::from_millis(500);

impl Site {
    pub(crate) fn new(cluster: Cluster) -> Result<Site> {
        let endpoints = cluster.access.endpoints.clone();
        let clients =
            endpoints.into_iter().map(|endpoint| cluster.client_with(vec![endpoint], ASK));
        let clients = clients.collect::<Result<_>>()?;
        let taken = BTreeSet::new();
        let random = fastrand::Rng::new();
        Ok(Site {
            cluster,
            random,
            leader: None,
            at_leader: false,
            clients,
            taken,
            lingers: false,
            wrong: Vec::new(),
        })
    }

    pub(crate) fn nodes(&self) -> usize {
        self.clients.len()
    }

    /// Returns each node's own, possibly stale view of the cluster; `None` for a node that does not respond quickly.
    pub(crate) async fn views(&self) -> Vec<Option<v1::Cluster>> {
        let freshness = Some(v1::Freshness { stale: true, ..Default::default() });
        let mut asked = tokio::task::JoinSet::new();
        for (node, client) in self.clients.iter().cloned().enumerate() {
            let request = v1::GetClusterRequest { freshness };
            asked.spawn(async move {
                let answer = client.call(request, async |channel, request| {
                    ClustersClient::new(channel).get_cluster(request).await
                });
                (node, answer.await.ok())
            });
        }
        let mut views = vec![None; self.nodes()];
        for (node, view) in asked.join_all().await {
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
        self.has_stopped(node).await;
        let ended = self.cluster.kill(node)?;
        self.cluster.replace_program(node);
        self.cluster.run(node)?;
        Ok(ended)
    }

    /// Finishes the cleanup that a fault has left.
    ///
    /// # Errors
    /// If the cleanup cannot succeed.
    pub(crate) async fn tidy(&mut self) -> Result<()> {
        extra_node::see_out(self).await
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
    fn pick(&mut self) -> Option<usize> {
        let free = self.free();
        match self.leader.filter(|_| self.at_leader) {
            Some(leader) => Some(leader).filter(|leader| free.contains(leader)),
            None => self.random.choice(free),
        }
    }

    /// Picks a node and reserves it.
    fn take(&mut self) -> Option<usize> {
        let victim = self.pick()?;
        self.taken.insert(victim);
        Some(victim)
    }

    /// Reserves a node. Unless the target is the leader, prefers one that runs the previous version.
    fn take_to_restart(&mut self) -> Option<usize> {
        let mut old = self.free();
        old.retain(|node| self.cluster.is_previous(*node));
        if self.at_leader || old.is_empty() {
            return self.take();
        }
        let victim = self.random.choice(old)?;
        self.taken.insert(victim);
        Some(victim)
    }

    fn free(&self) -> Vec<usize> {
        (0..self.nodes()).filter(|node| !self.taken.contains(node)).collect()
    }

    /// Waits briefly for a node to exit by itself. Returns whether it did.
    async fn has_stopped(&mut self, node: usize) -> bool {
        let begun = Instant::now();
        while begun.elapsed() < STOPS_WITHIN {
            if self.cluster.ended(node).is_some() {
                return true;
            }
            tokio::time::sleep(Duration::from_millis(50)).await;
        }
        false
    }

    /// Restarts unreserved nodes that have exited, which is a violation. Returns these and the other recorded
    /// violations.
    pub(crate) fn restart_ended(&mut self) -> Result<Vec<(usize, String)>> {
        let mut all = std::mem::take(&mut self.wrong);
        for node in (0..self.nodes()).filter(|node| !self.taken.contains(node)) {
            if let Some(status) = self.cluster.ended(node) {
                all.push((node, format!("it exited by itself: {status}")));
                self.cluster.kill(node)?;
                self.cluster.run(node)?;
            }
        }
        Ok(all)
    }

    /// Records a violation that no fault excuses.
    fn complain(&mut self, node: usize, what: String) {
        self.wrong.push((node, what));
    }

    fn give_back(&mut self, node: usize) {
        self.taken.remove(&node);
    }
}
