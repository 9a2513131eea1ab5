//! The summary of a run.

use std::{collections::BTreeMap, fmt};

use domain::limit::REQUEST_WINDOW_MS;
use serde::Serialize;

use crate::{
    checker::{CheckCounts, CheckResult, Violation},
    fault::KINDS,
    history::{Completion, Event, operations},
    nemesis::{FaultLog, InjectedFault, LeaderTerm},
    run::{Plan, active_faults},
    workload::{backups, lifecycles, lists, locks, queue, registers, watches},
};

/// Numbers of operations by their completion.
#[derive(Clone, Copy, Debug, Default, Serialize)]
pub struct OperationCounts {
    /// Operations that took effect.
    pub ok: usize,
    /// Operations that definitely failed.
    pub fail: usize,
    /// Indeterminate operations.
    pub unknown: usize,
}

impl OperationCounts {
    fn add(&mut self, end: &Completion) {
        match end {
            Completion::Ok(..) => self.ok += 1,
            Completion::Fail(..) => self.fail += 1,
            Completion::Unknown => self.unknown += 1,
        }
    }

    fn total(self) -> usize {
        self.ok + self.fail + self.unknown
    }
}

/// Statistics for one kind of fault.
#[derive(Clone, Debug, Default, Serialize)]
pub struct FaultStats {
    /// How often it was injected.
    pub times: usize,
    /// How often there was evidence that it took effect.
    pub proven: usize,
    /// How many injections with evidence affected the leader.
    pub leader: usize,
    /// An example of the evidence.
    pub proof: String,
    /// The median recovery time, ms: from the injection until a write invoked after it is acknowledged.
    pub recovery_p50_ms: u64,
    /// The longest recovery time, ms.
    pub recovery_max_ms: u64,
}

/// The results and statistics of a run.
#[derive(Clone, Debug, Serialize)]
pub struct Summary {
    /// The seed, for a replay.
    pub seed: u64,
    /// The number of nodes.
    pub nodes: usize,
    /// The time under faults, seconds.
    #[serde(rename = "storm_s")]
    pub fault_time_s: u64,
    /// The violations; empty if the history is valid.
    pub violations: Vec<Violation>,
    /// The seconds from the start of the faults until a violation was detected.
    #[serde(rename = "noticed_s")]
    pub detected_s: Option<u64>,
    /// Registers whose linearizability search was given up.
    pub undecided: Vec<String>,
    /// How much was checked.
    #[serde(flatten)]
    pub checked: CheckCounts,
    /// Operations during faults.
    pub in_faults: OperationCounts,
    /// Operations at other times.
    #[serde(rename = "outside")]
    pub outside_faults: OperationCounts,
    /// Statistics by kind of fault.
    pub faults: BTreeMap<&'static str, FaultStats>,
    /// Successful operations during faults, by workload and then by kind of fault.
    pub coverage: BTreeMap<&'static str, BTreeMap<&'static str, usize>>,
    /// The percentage of seconds under faults in which a linearizable register operation succeeded.
    pub availability_percent: f64,
    /// The median recovery time, ms: from an injection until a write invoked after it is acknowledged.
    pub recovery_p50_ms: u64,
    /// The 99th percentile of the recovery time, ms.
    pub recovery_p99_ms: u64,
    /// The longest recovery time, ms.
    pub recovery_max_ms: u64,
    /// How far the Raft term advanced.
    pub elections: u64,
    /// The leaders over time.
    #[serde(rename = "reigns")]
    pub leader_terms: Vec<LeaderTerm>,
    /// Every injected fault.
    #[serde(rename = "strikes")]
    pub injections: Vec<InjectedFault>,
    /// The reasons why the run is inconclusive and must be repeated, if any.
    #[serde(rename = "invalid")]
    pub inconclusive: Vec<String>,
}

/// The highest share of indeterminate operations in a conclusive run.
const UNKNOWN_PERCENT_MAX: usize = 10;
/// The lowest rate of successful operations during faults in a conclusive run.
const OK_PER_SECOND_MIN: u64 = 2;

/// The workloads.
const MODELS: [&str; 7] = [
    registers::MODEL,
    lists::MODEL,
    locks::MODEL,
    lifecycles::MODEL,
    queue::MODEL,
    backups::MODEL,
    watches::MODEL,
];

impl Summary {
    pub(crate) fn new(
        plan: &Plan,
        events: &[Event],
        log: &FaultLog,
        healed_ns: u64,
        result: CheckResult,
    ) -> Summary {
        let (mut in_faults, mut outside_faults) =
            (OperationCounts::default(), OperationCounts::default());
        let mut coverage: BTreeMap<&str, BTreeMap<&str, usize>> = BTreeMap::new();
        let mut changes = Vec::new();
        let first_ns = log.injections.first().map_or(healed_ns, |fault| fault.begun_ns);
        let seconds = usize::try_from(healed_ns.saturating_sub(first_ns) / SECOND_NS).unwrap_or(0);
        let mut available = vec![false; seconds];
        for model in MODELS {
            for row in operations(events, model) {
                let at_ns = match &row.end {
                    Completion::Ok(at, _) | Completion::Fail(at, _) => *at,
                    Completion::Unknown => row.invoked_ns,
                };
                let kinds: Vec<&str> = active_faults(log, at_ns).collect();
                let counts = if kinds.is_empty() { &mut outside_faults } else { &mut in_faults };
                if model != watches::MODEL {
                    counts.add(&row.end);
                }
                if !matches!(row.end, Completion::Ok(..)) {
                    continue;
                }
                for kind in kinds {
                    *coverage.entry(model).or_default().entry(kind).or_default() += 1;
                }
                let second = at_ns.saturating_sub(first_ns) / SECOND_NS;
                let second = usize::try_from(second).ok().filter(|_| at_ns >= first_ns);
                if model == registers::MODEL
                    && matches!(row.f.as_str(), "read" | "write" | "swap")
                    && let Some(served) = second.and_then(|second| available.get_mut(second))
                {
                    *served = true;
                }
                if matches!(row.f.as_str(), "write" | "swap" | "acquire") {
                    changes.push((row.invoked_ns, at_ns));
                }
            }
        }
        let mut faults: BTreeMap<&str, FaultStats> = BTreeMap::new();
        let mut recoveries: BTreeMap<&str, Vec<u64>> = BTreeMap::new();
        for fault in &log.injections {
            let stats = faults.entry(fault.kind).or_default();
            stats.times += 1;
            if let Some(proof) = &fault.evidence {
                stats.proven += 1;
                stats.leader += usize::from(fault.leader);
                stats.proof.clone_from(proof);
            }
            let after = changes.iter().filter(|(invoked_ns, _)| *invoked_ns >= fault.begun_ns);
            let first = after.map(|(_, done_ns)| done_ns - fault.begun_ns).min();
            recoveries.entry(fault.kind).or_default().extend(first.map(|ns| ns / 1_000_000));
        }
        for (kind, times) in &mut recoveries {
            times.sort_unstable();
            let stats = faults.entry(kind).or_default();
            stats.recovery_p50_ms = percentile(times, 50);
            stats.recovery_max_ms = percentile(times, 100);
        }
        let mut all: Vec<u64> = recoveries.into_values().flatten().collect();
        all.sort_unstable();
        let terms = (log.leader_terms.first(), log.leader_terms.last());
        let elections = match terms {
            (Some(first), Some(last)) => last.term.saturating_sub(first.term),
            _ => 0,
        };
        let served = available.iter().filter(|served| **served).count();
        let mut summary = Summary {
            seed: plan.seed,
            nodes: plan.nodes,
            fault_time_s: healed_ns.saturating_sub(first_ns) / SECOND_NS,
            violations: result.violations,
            detected_s: None,
            undecided: result.undecided,
            checked: result.counts,
            in_faults,
            outside_faults,
            faults,
            coverage,
            availability_percent: served as f64 * 100.0 / seconds.max(1) as f64,
            recovery_p50_ms: percentile(&all, 50),
            recovery_p99_ms: percentile(&all, 99),
            recovery_max_ms: percentile(&all, 100),
            elections,
            leader_terms: log.leader_terms.clone(),
            injections: log.injections.clone(),
            inconclusive: Vec::new(),
        };
        summary.inconclusive = summary.inconclusive_reasons();
        summary
    }

    /// Returns the reasons why the run is inconclusive.
    fn inconclusive_reasons(&self) -> Vec<String> {
        let mut inconclusive_reasons = Vec::new();
        for kind in &KINDS {
            let stats = self.faults.get(kind.name).cloned().unwrap_or_default();
            if stats.proven == 0 {
                inconclusive_reasons.push(format!("{} has no evidence", kind.name));
            } else if stats.leader == 0 {
                inconclusive_reasons.push(format!("{} never affected the leader", kind.name));
            }
        }
        inconclusive_reasons
            .extend(self.checked.zero_counts().map(|what| format!("no {what} were checked")));
        // In a run this long, half of the requests saved for repeating are old enough to have expired.
        if self.fault_time_s > 2 * REQUEST_WINDOW_MS / 1_000 && self.checked.expired_repeats == 0 {
            inconclusive_reasons
                .push("no request was repeated after its id had expired".to_owned());
        }
        let all = self.in_faults.total() + self.outside_faults.total();
        let unknown = self.in_faults.unknown + self.outside_faults.unknown;
        if unknown * 100 > all * UNKNOWN_PERCENT_MAX {
            inconclusive_reasons.push(format!("{unknown} of {all} operations are indeterminate"));
        }
        if (self.in_faults.ok as u64) < self.fault_time_s * OK_PER_SECOND_MIN {
            inconclusive_reasons
                .push(format!("only {} operations succeeded under faults", self.in_faults.ok));
        }
        inconclusive_reasons
    }

    /// Whether the run is conclusive and has no violation.
    #[must_use]
    pub fn is_good(&self) -> bool {
        self.violations.is_empty() && self.undecided.is_empty() && self.inconclusive.is_empty()
    }
}

const SECOND_NS: u64 = 1_000_000_000;

/// Returns a percentile of sorted values; 0 if there are none.
fn percentile(sorted: &[u64], percent: usize) -> u64 {
    let at = (sorted.len() * percent).div_ceil(100).saturating_sub(1);
    sorted.get(at).copied().unwrap_or_default()
}

impl fmt::Display for Summary {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Summary { seed, nodes, fault_time_s, in_faults, outside_faults, checked, .. } = self;
        writeln!(f, "seed {seed}, {nodes} nodes, {fault_time_s} s")?;
        writeln!(
            f,
            "{:<18}{:>7}{:>8}{:>8}{:>10}{:>10}  proof",
            "fault", "times", "proven", "leader", "p50 ms", "max ms"
        )?;
        for (kind, FaultStats { times, proven, leader, proof, recovery_p50_ms, recovery_max_ms }) in
            &self.faults
        {
            writeln!(
                f,
                "{kind:<18}{times:>7}{proven:>8}{leader:>8}{recovery_p50_ms:>10}{recovery_max_ms:>10}  {proof}"
            )?;
        }
        let row = |name: &str, OperationCounts { ok, fail, unknown }: &OperationCounts| {
            format!("{name}: {ok} done, {fail} refused, {unknown} unknown")
        };
        writeln!(f, "{}; {}", row("in faults", in_faults), row("outside", outside_faults))?;
        writeln!(f, "{checked}")?;
        writeln!(
            f,
            "available in {:.1} % of seconds; from a fault to the next write \
             p50 {} ms, p99 {} ms, max {} ms; {} elections",
            self.availability_percent,
            self.recovery_p50_ms,
            self.recovery_p99_ms,
            self.recovery_max_ms,
            self.elections,
        )?;
        for reason in &self.inconclusive {
            writeln!(f, "inconclusive: {reason}")?;
        }
        for Violation { model, key, message } in &self.violations {
            writeln!(f, "VIOLATION {model} {key}: {message}")?;
        }
        if let Some(seconds) = self.detected_s {
            writeln!(f, "detected after {seconds} s")?;
        }
        write!(f, "violations {}, undecided {}", self.violations.len(), self.undecided.len())
    }
}
