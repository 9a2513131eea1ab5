//! Schedules the faults of a simulated cluster, up to 3 at a time.

use std::{collections::BTreeMap, time::Duration};

use turmoil::Sim;

use super::{
    node::{Machine, NodeAction, host, set_wall_clocks},
    nodes::Nodes,
    trace::Trace,
};

/// The kinds of faults.
const KINDS: [&str; 13] = [
    "alone",
    "halves",
    "deaf",
    "mute",
    "held",
    "slow",
    "kill",
    "power-cut",
    "power-cut-of-all",
    "snapshot",
    "hand-over",
    "voters",
    "clock-jump",
];

/// The most faults at a time.
const ACTIVE_MAX: usize = 3;

enum ActiveFault {
    /// One-way partitions, from the first machine of each pair to the second.
    Cut(Vec<(Machine, Machine)>),
    /// Links whose messages are held back.
    Held(Vec<(Machine, Machine)>),
    /// This machine's links have high latency.
    Slow(Machine),
    /// These machines are down.
    Down(Vec<Machine>),
    /// Only some nodes are voters.
    FewerVoters,
}

pub(super) struct FaultSchedule {
    machines: u64,
    active: Vec<(Duration, ActiveFault)>,
    next: Duration,
    injected: BTreeMap<&'static str, u64>,
}

impl FaultSchedule {
    pub(super) fn new(machines: u64) -> FaultSchedule {
        set_wall_clocks(0);
        FaultSchedule {
            machines,
            active: Vec::new(),
            next: Duration::ZERO,
            injected: BTreeMap::new(),
        }
    }

    /// Returns how often each kind was injected.
    pub(super) fn injected(self) -> BTreeMap<&'static str, u64> {
        self.injected
    }

    /// Heals the faults that have expired, and may inject a new one.
    pub(super) fn step(&mut self, sim: &mut Sim<'static>, nodes: &Nodes, trace: &Trace) {
        let active = sim.elapsed();
        while let Some(at) = self.active.iter().position(|(until, _)| *until <= active) {
            let (_, fault) = self.active.swap_remove(at);
            self.heal(fault, sim, nodes, trace);
        }
        if active < self.next {
            return;
        }
        self.next = active + Duration::from_millis(fastrand::u64(100..2_500));
        if self.active.len() < ACTIVE_MAX {
            let kind = KINDS[fastrand::usize(..KINDS.len())];
            if let Some(fault) = self.inject(kind, sim, nodes, trace) {
                let mut duration = Duration::from_millis(fastrand::u64(200..5_000));
                // Some nodes restart at once, before their peers notice.
                if matches!(fault, Some(ActiveFault::Down(_))) && fastrand::bool() {
                    duration = Duration::from_millis(fastrand::u64(1..150));
                }
                self.active.extend(fault.map(|fault| (active + duration, fault)));
                *self.injected.entry(kind).or_default() += 1;
            }
        }
    }

    /// Heals all faults.
    pub(super) fn heal_all(&mut self, sim: &mut Sim<'static>, nodes: &Nodes, trace: &Trace) {
        for (_, fault) in std::mem::take(&mut self.active) {
            self.heal(fault, sim, nodes, trace);
        }
    }

    /// Injects a fault. Returns `None` if that is not possible now, and `Some(None)` if it needs no healing.
    fn inject(
        &self,
        kind: &'static str,
        sim: &mut Sim<'static>,
        nodes: &Nodes,
        trace: &Trace,
    ) -> Option<Option<ActiveFault>> {
        let running = nodes.running();
        // Target the leader half of the time.
        let leader = nodes.leader().filter(|_| fastrand::bool());
        let one = leader.or_else(|| fastrand::choice(&running).copied())?;
        let others: Vec<Machine> = (1..=self.machines).filter(|other| *other != one).collect();
        let (inbound, outbound) = (
            others.iter().map(|other| (*other, one)).collect::<Vec<_>>(),
            others.iter().map(|other| (one, *other)).collect::<Vec<_>>(),
        );
        let mut what = host(one);
        let fault = match kind {
            "alone" => self.cut(sim, [inbound, outbound].concat()),
            "deaf" => self.cut(sim, inbound),
            "mute" => self.cut(sim, outbound),
            "halves" => {
                let mut all: Vec<Machine> = (1..=self.machines).collect();
                fastrand::shuffle(&mut all);
                let (few, many) = all.split_at(all.len() / 2);
                what = format!("{few:?} and {many:?}");
                let pairs = few.iter().flat_map(|a| many.iter().flat_map(|b| [(*a, *b), (*b, *a)]));
                self.cut(sim, pairs.collect())
            }
            "held" => {
                let free: Vec<_> = outbound
                    .into_iter()
                    .filter(|(a, b)| self.is_free((*a, *b)) && self.is_free((*b, *a)))
                    .collect();
                free.iter().for_each(|(a, b)| sim.hold(host(*a), host(*b)));
                ActiveFault::Held(free)
            }
            "slow" if self.active.iter().any(|(_, it)| matches!(it, ActiveFault::Slow(_))) => {
                return None;
            }
            "voters"
                if self.active.iter().any(|(_, it)| matches!(it, ActiveFault::FewerVoters)) =>
            {
                return None;
            }
            "slow" => {
                for other in &others {
                    let max = Duration::from_millis(fastrand::u64(50..400));
                    sim.set_link_max_message_latency(host(one), host(*other), max);
                }
                ActiveFault::Slow(one)
            }
            "kill" | "power-cut" => {
                let lost = nodes.crash(sim, one, kind == "power-cut");
                what = format!("{what}, {lost} records");
                ActiveFault::Down(vec![one])
            }
            "power-cut-of-all" => {
                let lost: usize = running.iter().map(|one| nodes.crash(sim, *one, true)).sum();
                what = format!("{running:?}, {lost} records");
                ActiveFault::Down(running)
            }
            "clock-jump" => {
                let offset_ms = fastrand::i64(-300_000..300_000);
                set_wall_clocks(offset_ms);
                trace
                    .record(&format!("{:?} the wall clocks are {offset_ms} ms off", sim.elapsed()));
                return Some(None);
            }
            "snapshot" => {
                nodes.request(one, NodeAction::Snapshot);
                trace.record(&format!("{:?} snapshot {what}", sim.elapsed()));
                return Some(None);
            }
            "voters" => {
                let mut all: Vec<Machine> = (1..=self.machines).collect();
                fastrand::shuffle(&mut all);
                all.truncate(fastrand::usize(3..=all.len()));
                nodes.set_voters(&all);
                what = format!("{all:?}");
                ActiveFault::FewerVoters
            }
            _ => {
                let to = nodes.id(*fastrand::choice(&others)?);
                nodes.request(one, NodeAction::TransferLeader(to));
                trace.record(&format!("{:?} hand-over {what} to {to}", sim.elapsed()));
                return Some(None);
            }
        };
        if matches!(&fault, ActiveFault::Cut(pairs) | ActiveFault::Held(pairs) if pairs.is_empty())
        {
            return None;
        }
        trace.record(&format!("{:?} {kind} {what}", sim.elapsed()));
        Some(Some(fault))
    }

    fn cut(&self, sim: &Sim<'static>, pairs: Vec<(Machine, Machine)>) -> ActiveFault {
        let free: Vec<_> = pairs.into_iter().filter(|pair| self.is_free(*pair)).collect();
        free.iter().for_each(|(from, to)| sim.partition_oneway(host(*from), host(*to)));
        ActiveFault::Cut(free)
    }

    /// Whether no fault affects a link in this direction. Faults must not share a link, or healing one would heal both.
    fn is_free(&self, (from, to): (Machine, Machine)) -> bool {
        !self.active.iter().any(|(_, fault)| match fault {
            ActiveFault::Cut(pairs) => pairs.contains(&(from, to)),
            // A link is held in both directions.
            ActiveFault::Held(pairs) => pairs.contains(&(from, to)) || pairs.contains(&(to, from)),
            ActiveFault::Slow(_) | ActiveFault::Down(_) | ActiveFault::FewerVoters => false,
        })
    }

    fn heal(&self, fault: ActiveFault, sim: &mut Sim<'static>, nodes: &Nodes, trace: &Trace) {
        let at = sim.elapsed();
        match fault {
            ActiveFault::Cut(pairs) => {
                trace.record(&format!("{at:?} {} links are healed", pairs.len()));
                pairs.iter().for_each(|(from, to)| sim.repair_oneway(host(*from), host(*to)));
            }
            ActiveFault::Held(pairs) => {
                trace.record(&format!("{at:?} {} links are released", pairs.len()));
                pairs.iter().for_each(|(a, b)| sim.release(host(*a), host(*b)));
            }
            ActiveFault::Slow(one) => {
                trace.record(&format!("{at:?} n{one} is fast again"));
                for other in (1..=self.machines).filter(|other| *other != one) {
                    let max = Duration::from_millis(3);
                    sim.set_link_max_message_latency(host(one), host(other), max);
                }
            }
            ActiveFault::FewerVoters => {
                trace.record(&format!("{at:?} all vote again"));
                nodes.set_voters(&[]);
            }
            ActiveFault::Down(machines) => {
                for machine in machines.iter().filter(|one| nodes.store(**one).is_none()) {
                    trace.record(&format!("{at:?} n{machine} starts"));
                    nodes.start(sim, *machine);
                }
            }
        }
    }
}
