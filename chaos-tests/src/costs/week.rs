//! Three VM groups follow a week of real loads on own hosts and two providers, on a wall clock that the test moves.
//!
//! The nodes begin with the history of the week before. At the start of each step of ten minutes the groups choose
//! their counts, and the test counts their healthy VMs. Only then does it post the step's load. A group is short if
//! those VMs could not carry the step's peak.

mod checks;
mod clock;
mod faults;
mod loads;
mod setup;

use std::{collections::BTreeMap, time::Instant};

use anyhow::{Result, ensure};
use client::{Client, v1};
use futures_util::future::try_join_all;
use lab::{Cluster, ClusterOptions, Hosts, SimulatedCloud};

use self::{checks::Score, clock::Clock, faults::Faults, loads::Loads, setup::GROUPS};
use super::{
    NODES, Plan,
    api::{Api, call},
};

/// The start of the week, Monday 4 January 2027: Unix seconds.
const START_S: u64 = 1_799_020_800;
/// The time at which the cluster is created, Unix milliseconds.
pub(super) const SETUP_MS: i64 = (START_S - STEP_S).cast_signed() * 1_000;
const STEP_S: u64 = 600;
/// Steps in a day.
const DAY: usize = 144;
const WEEK: usize = 7 * DAY;

struct Run<'a> {
    plan: &'a Plan<'a>,
    cluster: Cluster,
    cloud: SimulatedCloud,
    api: Api,
    /// A client for each node.
    nodes: Vec<Client>,
    clock: Clock,
    random: fastrand::Rng,
    /// In the order of [`GROUPS`], as are all arrays of three.
    loads: [Loads; 3],
    scores: [Score; 3],
    /// By project, millionths of a dollar.
    budgets: BTreeMap<&'static str, u64>,
    faults: Faults,
    /// The number of steps.
    steps: usize,
    violations: Vec<String>,
}

/// Runs the test in a process whose clock has this offset. Returns the violations.
pub(super) async fn run(plan: &Plan<'_>, days: u8, clock_offset_s: i64) -> Result<Vec<String>> {
    let options = ClusterOptions {
        movable_clocks: true,
        clock_offset_s,
        ..ClusterOptions::new(NODES, Hosts::Simulated, plan.programs.clone())
    };
    let cluster = plan.start_cluster(options).await?;
    let clock = Clock::new(&cluster)?;
    let mut run = Run {
        plan,
        cloud: setup::start_cloud(&clock).await?,
        api: Api(cluster.client()?),
        nodes: (0..NODES).map(|node| cluster.long_wait_client_of(node)).collect::<Result<_>>()?,
        cluster,
        clock,
        random: fastrand::Rng::with_seed(plan.seed),
        loads: Loads::read()?,
        scores: Default::default(),
        budgets: BTreeMap::new(),
        faults: Faults::default(),
        steps: usize::from(days) * DAY,
        violations: Vec::new(),
    };
    let result = run.run().await.map(|()| std::mem::take(&mut run.violations));
    plan.finish(&run.cluster, result)
}

impl Run<'_> {
    async fn run(&mut self) -> Result<()> {
        let begun = Instant::now();
        self.set_up().await?;
        for step in 0..self.steps {
            self.step(step).await?;
            if (step + 1) % (DAY / 2) == 0 {
                let counts = self.scores.each_ref().map(|score| score.desired);
                self.report(&format!("{counts:?} VMs, after {} s", begun.elapsed().as_secs()));
            }
        }
        self.check_faults().await?;
        self.check_scores();
        self.use_up_budget().await?;
        self.delete_groups().await?;
        self.check_clouds();
        Ok(())
    }

    async fn step(&mut self, step: usize) -> Result<()> {
        self.begin_step(step).await?;
        let previous = self.loads.each_ref().map(|loads| loads.mean(WEEK + step - 1));
        let mut groups = self.post(None, previous).await?;
        let lost = self.inject_faults(step, &groups).await?;
        if lost.is_some() || !groups.iter().all(is_complete) {
            groups = self.await_groups("healthy VMs", is_complete).await?;
        }
        self.score(step, &groups, lost.unwrap_or_default());
        let peaks = self.loads.each_ref().map(|loads| loads.peak(WEEK + step));
        let means = self.loads.each_ref().map(|loads| loads.mean(WEEK + step));
        self.post(Some(peaks), means).await.map(drop)
    }

    /// Moves the clock to the start of a step, and waits until the cluster's time has followed.
    async fn begin_step(&self, step: usize) -> Result<()> {
        let start_s = START_S + step as u64 * STEP_S;
        self.clock.move_to(start_s)?;
        let followed = async || {
            let time: jiff::Timestamp = self.api.costs("", "project").await?.as_of.parse()?;
            ensure!(time.as_second() >= start_s.cast_signed(), "it is {time}");
            Ok(())
        };
        self.clock.wait_for("the cluster's time", followed).await
    }

    /// Posts peaks and then loads to a random node, and waits until the leader has collected them. Without peaks it
    /// also waits until the groups have the counts that `why` gives. Returns the groups.
    async fn post(&mut self, peaks: Option<[f32; 3]>, loads: [f32; 3]) -> Result<Vec<v1::VmGroup>> {
        let alive: Vec<_> = (0..NODES).filter(|node| !self.faults.is_dead(*node)).collect();
        let node = &self.nodes[alive[self.random.usize(..alive.len())]];
        // The last bit distinguishes this post from the previous one, which may have the same loads.
        let loads =
            loads.map(|load| f32::from_bits(load.to_bits() & !1 | u32::from(peaks.is_some())));
        for values in peaks.into_iter().chain([loads]) {
            let posts = GROUPS.iter().zip(values).map(|(group, load)| group.post(node, load));
            try_join_all(posts).await?;
        }
        self.clock.next_interval()?;
        let collected = async || {
            let groups = self.groups().await?;
            for (group, load) in groups.iter().zip(loads) {
                ensure!(
                    group.load == load.to_string().parse().ok(),
                    "{} has {:?}, not {load}",
                    group.name,
                    group.load
                );
            }
            let checks =
                groups.iter().filter(|_| peaks.is_none()).map(|it| self.check_explained(it));
            try_join_all(checks).await?;
            Ok(groups)
        };
        self.clock.wait_for("the posted loads", collected).await
    }

    async fn check_explained(&self, group: &v1::VmGroup) -> Result<()> {
        let why = self.explain(&group.name).await?;
        ensure!(why.desired == group.desired, "{}, but {}", describe(group), why.summary);
        Ok(())
    }

    async fn explain(&self, name: &str) -> Result<v1::VmGroupExplanation> {
        let (project, vm_group) = (name.to_owned(), name.to_owned());
        let request = v1::GetVmGroupRequest {
            project,
            vm_group,
            freshness: local_read(),
            omit_secrets: false,
        };
        Ok(call!(self.api.0, vm_groups_client::VmGroupsClient, explain_vm_group, request)?)
    }

    async fn groups(&self) -> Result<Vec<v1::VmGroup>> {
        let request = v1::ListVmGroupsRequest { project: "-".to_owned(), ..Default::default() };
        Ok(call!(self.api.0, vm_groups_client::VmGroupsClient, list_vm_groups, request)?.vm_groups)
    }

    async fn await_groups(
        &self,
        what: &str,
        holds: impl Fn(&v1::VmGroup) -> bool,
    ) -> Result<Vec<v1::VmGroup>> {
        let check = async || {
            let groups = self.groups().await?;
            for group in &groups {
                ensure!(holds(group), "{}", describe(group));
            }
            Ok(groups)
        };
        self.clock.wait_for(what, check).await
    }

    fn report(&self, message: &str) {
        (self.plan.report)(&format!("{}: {message}", self.clock.text()));
    }
}

fn local_read() -> Option<v1::Freshness> {
    Some(v1::Freshness { stale: true, ..Default::default() })
}

fn is_complete(group: &v1::VmGroup) -> bool {
    group.counts.unwrap_or_default().healthy >= group.desired
}

fn describe(group: &v1::VmGroup) -> String {
    let v1::VmGroup { name, desired, counts, summary, message, .. } = group;
    format!("{name} wants {desired} VMs and has {counts:?}: {summary} {message}")
}
