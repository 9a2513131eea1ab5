//! The nemesis: injects faults of every kind, one at a time in each lane, with all lanes in parallel.

use std::{collections::BTreeSet, time::Duration};

use anyhow::{Context, Result};
use serde::Serialize;
use tokio::time::Instant;

use crate::{
    fault::{Fault, KINDS, Kind, Lane, Site},
    history::History,
};

/// The durations of a fault, of a long fault, and of the pause after one, ms.
const FAULT_MS: std::ops::Range<u64> = 2_000..7_000;
const LONG_MS: std::ops::Range<u64> = 12_000..20_000;
const QUIET_MS: std::ops::Range<u64> = 1_000..5_000;
/// How many times a favoured kind occurs in a round.
const OFTEN: usize = 4;
/// The interval for polling the leader.
const LOOK: Duration = Duration::from_millis(500);

/// Biases the choice of faults.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Leaning {
    /// The favoured kinds.
    pub often: &'static [&'static str],
    /// One fault in this many outlasts a host's lease; half as often for a kind that has no evidence yet.
    pub long_one_in: u8,
}

impl Leaning {
    /// No bias.
    pub(crate) const NONE: Leaning = Leaning { often: &[], long_one_in: 5 };
}

/// An injected fault. Times are nanoseconds since the run began.
#[derive(Clone, Debug, Serialize)]
pub struct Strike {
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
    pub proof: Option<String>,
    /// Why there is no evidence.
    pub doubt: Option<String>,
}

/// A period with one leader and term, as the nodes reported it.
#[derive(Clone, Copy, Debug, Serialize)]
pub struct Reign {
    /// Its start, nanoseconds since the run began.
    pub since_ns: u64,
    /// The leader, numbered from 0; `None` if it was unknown.
    pub leader: Option<usize>,
    /// The Raft term.
    pub term: u64,
}

/// The nemesis' log of faults and leaders.
#[derive(Debug, Default)]
pub(crate) struct Storm {
    pub strikes: Vec<Strike>,
    pub reigns: Vec<Reign>,
    /// Nodes that exited by themselves or misbehaved, each with a description.
    pub ended: BTreeSet<(usize, String)>,
}

impl Storm {
    /// Returns the kinds that have not yet provably affected the leader.
    pub(crate) fn missing(&self) -> Vec<&'static str> {
        let hit = |kind: &str| {
            let mut strikes = self.strikes.iter().filter(|strike| strike.kind == kind);
            strikes.any(|strike| strike.leader && strike.proof.is_some())
        };
        KINDS.iter().map(|kind| kind.name).filter(|kind| !hit(kind)).collect()
    }
}

/// The schedule of one lane.
struct Course {
    /// The kinds that are left in this round.
    round: Vec<&'static Kind>,
    lane: Lane,
    leaning: Leaning,
    random: fastrand::Rng,
    next: Instant,
    /// The next fault, if it could not be injected yet.
    drawn: Option<Turn>,
    under_way: Option<(Box<dyn Fault>, Strike)>,
}

/// A lane's next fault. It is drawn once, however long it waits for a target.
struct Turn {
    kind: &'static Kind,
    at_leader: bool,
    /// The random numbers for the fault itself.
    random: fastrand::Rng,
    lasts: Duration,
}

impl Course {
    fn new(lane: Lane, seed: u64, leaning: Leaning) -> Course {
        // Each lane has its own generator, so that its draws do not depend on the other lanes.
        let random = fastrand::Rng::with_seed(seed ^ (lane as u64 + 1));
        let (next, drawn, under_way) = (Instant::now(), None, None);
        let mut course =
            Course { round: Vec::new(), lane, leaning, random, next, drawn, under_way };
        course.next = Instant::now() + course.duration(QUIET_MS);
        course
    }

    fn duration(&mut self, ms: std::ops::Range<u64>) -> Duration {
        Duration::from_millis(self.random.u64(ms))
    }

    /// Draws the next fault. The kinds in `missing` come first in a round.
    fn draw(&mut self, missing: &[&str]) -> Turn {
        if let Some(drawn) = self.drawn.take() {
            return drawn;
        }
        if self.round.is_empty() {
            let often = |kind: &Kind| self.leaning.often.contains(&kind.name);
            let times = |kind: &Kind| if often(kind) { OFTEN } else { 1 };
            let ours = KINDS.iter().filter(|kind| kind.lane == self.lane);
            self.round = ours.flat_map(|kind| std::iter::repeat_n(kind, times(kind))).collect();
            self.random.shuffle(&mut self.round);
            // Kinds are popped from the end.
            self.round.sort_by_key(|kind| missing.contains(&kind.name) || often(kind));
        }
        let kind = self.round.pop().expect("every lane has kinds");
        let at_leader = self.random.bool() || missing.contains(&kind.name);
        // Kinds without evidence are less often long, so that they are retried sooner.
        let one_in = self.leaning.long_one_in * if missing.contains(&kind.name) { 2 } else { 1 };
        let is_long = self.random.u8(..one_in) == 0 || kind.is_slow;
        let lasts = self.duration(if is_long { LONG_MS } else { FAULT_MS });
        let random = self.random.fork();
        Turn { kind, at_leader, random, lasts }
    }
}

pub(crate) struct Nemesis<'a> {
    pub seed: u64,
    pub leaning: Leaning,
    pub site: &'a mut Site,
    pub history: &'a History,
    pub tell: &'a (dyn Fn(&str) + Sync),
}

impl Nemesis<'_> {
    /// Injects faults until `is_enough`, then heals all.
    ///
    /// # Errors
    /// If a fault cannot be injected or healed, which invalidates the run.
    pub(crate) async fn rage(
        &mut self,
        mut is_enough: impl FnMut(&Storm) -> bool,
    ) -> Result<Storm> {
        let mut storm = Storm::default();
        let mut courses = Lane::ALL.map(|lane| Course::new(lane, self.seed, self.leaning));
        while !is_enough(&storm) {
            self.site.tidy().await?;
            self.note_leader(&mut storm).await?;
            for course in &mut courses {
                if Instant::now() < course.next {
                    continue;
                }
                if course.under_way.is_some() {
                    self.mend(course, &mut storm).await?;
                } else {
                    self.inject(course, &mut storm).await?;
                }
            }
            tokio::time::sleep(LOOK).await;
        }
        for course in &mut courses {
            self.mend(course, &mut storm).await?;
        }
        storm.strikes.sort_by_key(|strike| strike.begun_ns);
        Ok(storm)
    }

    async fn note_leader(&mut self, storm: &mut Storm) -> Result<()> {
        storm.ended.extend(self.site.restart_ended()?);
        let Some(term) = self.site.find_leader().await else { return Ok(()) };
        let (since_ns, leader) = (self.history.now_ns(), self.site.leader);
        let last = storm.reigns.last();
        if last.is_none_or(|last| (last.leader, last.term) != (leader, term)) {
            storm.reigns.push(Reign { since_ns, leader, term });
        }
        Ok(())
    }

    async fn inject(&mut self, course: &mut Course, storm: &mut Storm) -> Result<()> {
        let turn = course.draw(&storm.missing());
        // The leader may have changed since the last poll.
        self.note_leader(storm).await?;
        let (kind, lasts) = (turn.kind, turn.lasts);
        self.site.at_leader = turn.at_leader;
        self.site.random = turn.random.clone();
        let (mut fault, begun_ns) = ((kind.make)(), self.history.now_ns());
        let lacks_leader = turn.at_leader && self.site.leader.is_none();
        let nodes = if lacks_leader {
            Vec::new()
        } else {
            fault.strike(self.site).await.with_context(|| format!("cannot inject {}", kind.name))?
        };
        if nodes.is_empty() {
            // Retry when a target is available.
            course.drawn = Some(turn);
            course.next = Instant::now() + LOOK;
            return Ok(());
        }
        let leader = self.site.leader.is_some_and(|leader| nodes.contains(&leader));
        let named: Vec<String> = nodes.iter().map(|node| format!("n{}", node + 1)).collect();
        let at_leader = if leader { ", including the leader" } else { "" };
        (self.tell)(&format!("{} at {}{at_leader}", kind.name, named.join(" ")));
        let strike = Strike {
            kind: kind.name,
            begun_ns,
            ended_ns: begun_ns,
            nodes,
            leader,
            proof: None,
            doubt: None,
        };
        course.under_way = Some((fault, strike));
        course.next = Instant::now() + lasts;
        Ok(())
    }

    async fn mend(&mut self, course: &mut Course, storm: &mut Storm) -> Result<()> {
        let Some((mut fault, mut strike)) = course.under_way.take() else { return Ok(()) };
        let proof = fault.mend(self.site).await;
        match proof.with_context(|| format!("cannot heal {}", strike.kind))? {
            Ok(proof) => strike.proof = Some(proof),
            Err(doubt) => strike.doubt = Some(doubt),
        }
        strike.ended_ns = self.history.now_ns();
        storm.strikes.push(strike);
        course.next = Instant::now() + course.duration(QUIET_MS);
        Ok(())
    }
}
