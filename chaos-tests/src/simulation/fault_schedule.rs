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
    Partitioned(Vec<(Machine, Machine)>),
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
        let now = sim.elapsed();
        while let Some(at) = self.active.iter().position(|(until, _)| *until <= now) {
            let (_, fault) = self.active.swap_remove(at);
            self.heal(fault, sim, nodes, trace);
        }
        if now < self.next {
            return;
        }
        self.next = now + Duration::from_millis(fastrand::u64(100..2_500));
        if self.active.len() < ACTIVE_MAX {
            let kind = KINDS[fastrand::usize(..KINDS.len())];
            if let Some(fault) = self.inject(kind, sim, nodes, trace) {
                let mut duration = Duration::from_millis(fastrand::u64(200..5_000));
                // Some nodes restart at once, before their peers notice.
                if matches!(fault, Some(ActiveFault::Down(_))) && fastrand::bool() {
                    duration = Duration::from_millis(fastrand::u64(1..150));
                }
                self.active.extend(fault.map(|fault| (now + duration, fault)));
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
        let victim = leader.or_else(|| fastrand::choice(&running).copied())?;
        let others: Vec<Machine> = (1..=self.machines).filter(|other| *other != victim).collect();
        let (inbound, outbound) = (
            others.iter().map(|other| (*other, victim)).collect::<Vec<_>>(),
            others.iter().map(|other| (victim, *other)).collect::<Vec<_>>(),
        );
        let mut target = host(victim);
        let fault = match kind {
            "alone" => self.cut(sim, [inbound, outbound].concat()),
            "deaf" => self.cut(sim, inbound),
            "mute" => self.cut(sim, outbound),
            "halves" => {
                let mut all: Vec<Machine> = (1..=self.machines).collect();
                fastrand::shuffle(&mut all);
                let (minority, majority) = all.split_at(all.len() / 2);
                target = format!("{minority:?} and {majority:?}");
                let pairs = minority
                    .iter()
                    .flat_map(|a| majority.iter().flat_map(|b| [(*a, *b), (*b, *a)]));
                self.cut(sim, pairs.collect())
            }
            "held" => {
                let free: Vec<_> = outbound
                    .into_iter()
                    .filter(|(a, b)| {
                        self.is_link_healthy((*a, *b)) && self.is_link_healthy((*b, *a))
                    })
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
                    sim.set_link_max_message_latency(host(victim), host(*other), max);
                }
                ActiveFault::Slow(victim)
            }
            "kill" | "power-cut" => {
                let lost = nodes.crash(sim, victim, kind == "power-cut");
                target = format!("{target}, {lost} records");
                ActiveFault::Down(vec![victim])
            }
            "power-cut-of-all" => {
                let lost: usize =
                    running.iter().map(|victim| nodes.crash(sim, *victim, true)).sum();
                target = format!("{running:?}, {lost} records");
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
                nodes.request_action(victim, NodeAction::Snapshot);
                trace.record(&format!("{:?} snapshot {target}", sim.elapsed()));
                return Some(None);
            }
            "voters" => {
                let mut all: Vec<Machine> = (1..=self.machines).collect();
                fastrand::shuffle(&mut all);
                all.truncate(fastrand::usize(3..=all.len()));
                nodes.set_voters(&all);
                target = format!("{all:?}");
                ActiveFault::FewerVoters
            }
            _ => {
                let to = nodes.id(*fastrand::choice(&others)?);
                nodes.request_action(victim, NodeAction::TransferLeader(to));
                trace.record(&format!("{:?} hand-over {target} to {to}", sim.elapsed()));
                return Some(None);
            }
        };
        if matches!(&fault, ActiveFault::Partitioned(pairs) | ActiveFault::Held(pairs) if pairs.is_empty())
        {
            return None;
        }
        trace.record(&format!("{:?} {kind} {target}", sim.elapsed()));
        Some(Some(fault))
    }

    fn cut(&self, sim: &Sim<'static>, pairs: Vec<(Machine, Machine)>) -> ActiveFault {
        let free: Vec<_> = pairs.into_iter().filter(|pair| self.is_link_healthy(*pair)).collect();
        free.iter().for_each(|(from, to)| sim.partition_oneway(host(*from), host(*to)));
        ActiveFault::Partitioned(free)
    }

    /// Whether no fault affects a link in this direction. Faults must not share a link, or healing one would heal both.
    fn is_link_healthy(&self, (from, to): (Machine, Machine)) -> bool {
        !self.active.iter().any(|(_, fault)| match fault {
            ActiveFault::Partitioned(pairs) => pairs.contains(&(from, to)),
            // A link is held in both directions.
            ActiveFault::Held(pairs) => pairs.contains(&(from, to)) || pairs.contains(&(to, from)),
            ActiveFault::Slow(_) | ActiveFault::Down(_) | ActiveFault::FewerVoters => false,
        })
    }

    fn heal(&self, fault: ActiveFault, sim: &mut Sim<'static>, nodes: &Nodes, trace: &Trace) {
        let at = sim.elapsed();
        match fault {
            ActiveFault::Partitioned(pairs) => {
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
