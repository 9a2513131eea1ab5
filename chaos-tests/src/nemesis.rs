//! The nemesis, Jepsen's term for the fault injector. Faults are grouped in lanes, such as network or node. Each lane
//! has one fault at a time, and all lanes run in parallel.

use std::{collections::BTreeSet, time::Duration};

use anyhow::{Context, Result};
use serde::Serialize;
use tokio::time::Instant;

use crate::{
    fault::{Fault, FaultContext, FaultKind, KINDS, Lane},
    history::History,
};

/// The durations of a fault, of a long fault, and of the pause after one, ms.
const FAULT_MS: std::ops::Range<u64> = 2_000..7_000;
const LONG_MS: std::ops::Range<u64> = 12_000..20_000;
const PAUSE_MS: std::ops::Range<u64> = 1_000..5_000;
/// How many times a favoured kind occurs in a round, a shuffled pass over a lane's kinds.
const FAVOURED_WEIGHT: usize = 4;
/// The interval for polling the leader.
const POLL_INTERVAL: Duration = Duration::from_millis(500);

/// Biases the choice of faults.
#[derive(Clone, Copy, Debug)]
pub(crate) struct FaultBias {
    /// The favoured kinds.
    pub favoured: &'static [&'static str],
    /// One fault in this many outlasts a host's lease; half as often for a kind that has no evidence yet.
    pub long_one_in: u8,
}

impl FaultBias {
    /// No bias.
    pub(crate) const NONE: FaultBias = FaultBias { favoured: &[], long_one_in: 5 };
}

/// An injected fault. Times are nanoseconds since the run began.
#[derive(Clone, Debug, Serialize)]
pub struct InjectedFault {
    /// The name of its kind.
    pub kind: &'static str,
    /// When it was injected.
    pub begun_ns: u64,
    /// When it was healed.
    pub ended_ns: u64,
    /// The affected nodes, numbered from 0.
    pub nodes: Vec<usize>,
    /// Whether the leader was among them.
    pub leader: bool,
    /// The evidence that it took effect, if any.
    #[serde(rename = "proof")]
    pub evidence: Option<String>,
    /// Why there is no evidence.
    #[serde(rename = "doubt")]
    pub no_evidence: Option<String>,
}

/// A period with one leader and term, as the nodes reported it.
#[derive(Clone, Copy, Debug, Serialize)]
pub struct LeaderTerm {
    /// Its start, nanoseconds since the run began.
    pub since_ns: u64,
    /// The leader, numbered from 0; `None` if it was unknown.
    pub leader: Option<usize>,
    /// The Raft term.
    pub term: u64,
}

/// The nemesis' log of faults and leaders.
#[derive(Debug, Default)]
pub(crate) struct FaultLog {
    pub injections: Vec<InjectedFault>,
    pub leader_terms: Vec<LeaderTerm>,
    /// Nodes that exited by themselves or misbehaved, each with a description.
    pub violations: BTreeSet<(usize, String)>,
}

impl FaultLog {
    /// Returns the kinds that have not yet provably affected the leader.
    pub(crate) fn unproven_kinds(&self) -> Vec<&'static str> {
        let hit = |kind: &str| {
            let mut injections = self.injections.iter().filter(|injection| injection.kind == kind);
            injections.any(|injection| injection.leader && injection.evidence.is_some())
        };
        KINDS.iter().map(|kind| kind.name).filter(|kind| !hit(kind)).collect()
    }
}

/// The schedule of one lane.
struct Schedule {
    /// The kinds that are left in this round.
    round: Vec<&'static FaultKind>,
    lane: Lane,
    bias: FaultBias,
    random: fastrand::Rng,
    next: Instant,
    /// The next fault, if it could not be injected yet.
    deferred: Option<NextFault>,
    active: Option<(Box<dyn Fault>, InjectedFault)>,
}

/// A lane's next fault. It is drawn once, however long it waits for a target.
struct NextFault {
    kind: &'static FaultKind,
    at_leader: bool,
    /// The random numbers for the fault itself.
    random: fastrand::Rng,
    duration: Duration,
}

impl Schedule {
    fn new(lane: Lane, seed: u64, bias: FaultBias) -> Schedule {
        // Each lane has its own generator, so that its draws do not depend on the other lanes.
        let random = fastrand::Rng::with_seed(seed ^ (lane as u64 + 1));
        let (next, deferred, active) = (Instant::now(), None, None);
        let mut schedule =
            Schedule { round: Vec::new(), lane, bias, random, next, deferred, active };
        schedule.next = Instant::now() + schedule.duration(PAUSE_MS);
        schedule
    }

    fn duration(&mut self, ms: std::ops::Range<u64>) -> Duration {
        Duration::from_millis(self.random.u64(ms))
    }

    /// Draws the next fault. Kinds that have not yet provably affected the leader come first in a round.
    fn draw(&mut self, unproven_kinds: &[&str]) -> NextFault {
        if let Some(deferred) = self.deferred.take() {
            return deferred;
        }
        if self.round.is_empty() {
            let favoured = |kind: &FaultKind| self.bias.favoured.contains(&kind.name);
            let times = |kind: &FaultKind| if favoured(kind) { FAVOURED_WEIGHT } else { 1 };
            let in_lane = KINDS.iter().filter(|kind| kind.lane == self.lane);
            self.round = in_lane.flat_map(|kind| std::iter::repeat_n(kind, times(kind))).collect();
            self.random.shuffle(&mut self.round);
            // Kinds are popped from the end.
            self.round.sort_by_key(|kind| unproven_kinds.contains(&kind.name) || favoured(kind));
        }
        let kind = self.round.pop().expect("every lane has kinds");
        let at_leader = self.random.bool() || unproven_kinds.contains(&kind.name);
        // Kinds without evidence are less often long, so that they are retried sooner.
        let one_in =
            self.bias.long_one_in * if unproven_kinds.contains(&kind.name) { 2 } else { 1 };
        let is_long = self.random.u8(..one_in) == 0 || kind.is_long;
        let duration = self.duration(if is_long { LONG_MS } else { FAULT_MS });
        let random = self.random.fork();
        NextFault { kind, at_leader, random, duration }
    }
}

pub(crate) struct Nemesis<'a> {
    pub seed: u64,
    pub bias: FaultBias,
    pub ctx: &'a mut FaultContext,
    pub history: &'a History,
    pub report: &'a (dyn Fn(&str) + Sync),
}

impl Nemesis<'_> {
    /// Injects faults until `should_stop`, then heals all.
    ///
    /// # Errors
    /// If a fault cannot be injected or healed, which invalidates the run.
    pub(crate) async fn run(
        &mut self,
        mut should_stop: impl FnMut(&FaultLog) -> bool,
    ) -> Result<FaultLog> {
        let mut log = FaultLog::default();
        let mut schedules = Lane::ALL.map(|lane| Schedule::new(lane, self.seed, self.bias));
        while !should_stop(&log) {
            self.ctx.clean_up().await?;
            self.record_leader(&mut log).await?;
            for schedule in &mut schedules {
                if Instant::now() < schedule.next {
                    continue;
                }
                if schedule.active.is_some() {
                    self.heal(schedule, &mut log).await?;
                } else {
                    self.inject(schedule, &mut log).await?;
                }
            }
            tokio::time::sleep(POLL_INTERVAL).await;
        }
        for schedule in &mut schedules {
            self.heal(schedule, &mut log).await?;
        }
        log.injections.sort_by_key(|injection| injection.begun_ns);
        Ok(log)
    }

    async fn record_leader(&mut self, log: &mut FaultLog) -> Result<()> {
        log.violations.extend(self.ctx.restart_exited()?);
        let Some(term) = self.ctx.find_leader().await else { return Ok(()) };
        let (since_ns, leader) = (self.history.now_ns(), self.ctx.leader);
        let last = log.leader_terms.last();
        if last.is_none_or(|last| (last.leader, last.term) != (leader, term)) {
            log.leader_terms.push(LeaderTerm { since_ns, leader, term });
        }
        Ok(())
    }

    async fn inject(&mut self, schedule: &mut Schedule, log: &mut FaultLog) -> Result<()> {
        let next = schedule.draw(&log.unproven_kinds());
        // The leader may have changed since the last poll.
        self.record_leader(log).await?;
        let (kind, duration) = (next.kind, next.duration);
        self.ctx.targets_leader = next.at_leader;
        self.ctx.random = next.random.clone();
        let (mut fault, begun_ns) = ((kind.make)(), self.history.now_ns());
        let lacks_leader = next.at_leader && self.ctx.leader.is_none();
        let nodes = if lacks_leader {
            Vec::new()
        } else {
            fault.inject(self.ctx).await.with_context(|| format!("cannot inject {}", kind.name))?
        };
        if nodes.is_empty() {
            // Retry when a target is available.
            schedule.deferred = Some(next);
            schedule.next = Instant::now() + POLL_INTERVAL;
            return Ok(());
        }
        let leader = self.ctx.leader.is_some_and(|leader| nodes.contains(&leader));
        let names: Vec<String> = nodes.iter().map(|node| format!("n{}", node + 1)).collect();
        let at_leader = if leader { ", including the leader" } else { "" };
        (self.report)(&format!("{} at {}{at_leader}", kind.name, names.join(" ")));
        let injection = InjectedFault {
            kind: kind.name,
            begun_ns,
            ended_ns: begun_ns,
            nodes,
            leader,
            evidence: None,
            no_evidence: None,
        };
        schedule.active = Some((fault, injection));
        schedule.next = Instant::now() + duration;
        Ok(())
    }

    async fn heal(&mut self, schedule: &mut Schedule, log: &mut FaultLog) -> Result<()> {
        let Some((mut fault, mut injection)) = schedule.active.take() else { return Ok(()) };
        let evidence = fault.heal(self.ctx).await;
        match evidence.with_context(|| format!("cannot heal {}", injection.kind))? {
            Ok(evidence) => injection.evidence = Some(evidence),
            Err(no_evidence) => injection.no_evidence = Some(no_evidence),
        }
        injection.ended_ns = self.history.now_ns();
        log.injections.push(injection);
        schedule.next = Instant::now() + schedule.duration(PAUSE_MS);
        Ok(())
    }
}
