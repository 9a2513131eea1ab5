//! Deterministic simulation. Nodes, network, clocks and the disks under the logs all run on one thread, and every
//! choice comes from one seed.
//!
//! The stores are real: proposals and reads, the state machine, snapshots, elections and the peer protocol. TLS, the
//! log's files and sled are left to tests with real processes. Nothing above the store is simulated.

mod clients;
mod fault_schedule;
mod node;
mod nodes;
mod trace;

use std::{
    cell::{Cell, RefCell},
    collections::BTreeMap,
    panic::{AssertUnwindSafe, catch_unwind},
    path::PathBuf,
    rc::Rc,
    sync::{
        Arc, Once,
        atomic::{AtomicU64, Ordering},
    },
    time::{Duration, UNIX_EPOCH},
};

use anyhow::{Context, Result, anyhow, ensure};
use domain::{id::Digest, limit::REQUEST_WINDOW_MS};
use serde::Serialize;
use turmoil::Sim;

use crate::{
    checker::{Violation, check_history},
    history::{EventKind, History},
};
use fault_schedule::FaultSchedule;
use node::set_suspended;
use nodes::Nodes;
use trace::Trace;

/// The parameters of a simulation.
#[derive(Clone, Debug)]
pub struct SimulationPlan {
    /// The seed of all random choices.
    pub seed: u64,
    /// The number of nodes.
    pub nodes: u64,
    /// How long to inject faults, in simulated time.
    pub fault_time: Duration,
    /// The file for the trace, one event per line.
    pub trace: Option<PathBuf>,
}

/// The result of a simulation.
#[derive(Clone, Debug, Serialize)]
pub struct SimulationResult {
    /// See [`SimulationPlan::seed`].
    pub seed: u64,
    /// The number of trace events: client operations, applied entries, leaders and faults.
    pub events: u64,
    /// The hash of the trace. Equal hashes mean identical runs.
    pub trace_sha256: String,
    /// The number of `ok` operations.
    pub done: u64,
    /// The number of `fail` operations.
    pub refused: u64,
    /// The number of indeterminate operations.
    pub unknown: u64,
    /// The number of requests that were repeated after their id had expired.
    #[serde(rename = "forgotten")]
    pub expired: usize,
    /// The number of leaders elected.
    pub elections: usize,
    /// The number of faults of each kind.
    pub faults: BTreeMap<&'static str, u64>,
    /// The violations; empty if the history is valid.
    pub violations: Vec<Violation>,
    /// Keys whose linearizability search was given up.
    pub undecided: Vec<String>,
}

impl SimulationResult {
    /// Whether there is no violation and no undecided key.
    #[must_use]
    pub fn is_good(&self) -> bool {
        self.violations.is_empty() && self.undecided.is_empty()
    }
}

/// A step of simulated time.
const TICK: Duration = Duration::from_millis(1);
/// How long the cluster may take to recover.
const RECOVERY_TIMEOUT: Duration = Duration::from_secs(60);
/// How long all machines are suspended at the end, so that all request ids expire. It is twice their lifetime, which
/// counts in lease time: the cluster's own clock, which stops while there is no leader.
const SUSPEND_TIME: Duration = Duration::from_millis(2 * REQUEST_WINDOW_MS);
/// The interval for checking the nodes' invariants, in simulated time.
const CHECK_INTERVAL: Duration = Duration::from_millis(10);

/// Simulates a cluster on this thread.
///
/// # Errors
/// If the temporary directory or the trace cannot be created. Violations are not errors.
pub fn simulate(plan: &SimulationPlan) -> Result<SimulationResult> {
    record_panics(plan.seed);
    let home = tempfile::Builder::new().prefix("simulated").tempdir_in(temp_root())?;
    // Seed only now: the directory's random name is not part of the simulation.
    fastrand::seed(plan.seed);
    let trace = Rc::new(Trace::begin(plan.trace.as_deref())?);
    let now_ns = Arc::new(AtomicU64::new(0));
    let clock = now_ns.clone();
    let history =
        History::with_clock(std::io::sink(), move || clock.fetch_add(1, Ordering::Relaxed));
    let mut sim = turmoil::Builder::new()
        .rng_seed(plan.seed)
        .epoch(UNIX_EPOCH + Duration::from_secs(1_800_000_000))
        .simulation_duration(Duration::MAX)
        .tick_duration(TICK)
        .min_message_latency(Duration::from_millis(0))
        .max_message_latency(Duration::from_millis(3))
        .tcp_capacity(4_096)
        .build();
    set_suspended(Duration::ZERO);
    let nodes = Nodes::new(plan.nodes, home.path(), history.clone());
    nodes.add_to(&mut sim);
    let (last_check, suspended) = (Duration::ZERO, Duration::ZERO);
    let mut run = Run { sim, now_ns, trace, history, nodes, last_check, suspended };
    let mut schedule = FaultSchedule::new(plan.nodes);
    let ended = run.run_phases(&mut schedule, plan.fault_time);
    let mut violations = run.nodes.violations();
    for panic in PANICS.take() {
        violations.push(Violation { model: "panic", key: String::new(), message: panic });
    }
    if let Err(reason) = ended {
        let (model, message) = ("course", reason.to_string());
        violations.push(Violation { model, key: String::new(), message });
    }
    Ok(run.report(plan.seed, schedule, violations))
}

struct Run {
    sim: Sim<'static>,
    now_ns: Arc<AtomicU64>,
    trace: Rc<Trace>,
    history: Arc<History>,
    nodes: Nodes,
    last_check: Duration,
    /// The total time for which all machines were suspended.
    suspended: Duration,
}

impl Run {
    /// Runs all phases. Fails if a node crashes or the cluster does not converge.
    fn run_phases(&mut self, schedule: &mut FaultSchedule, fault_time: Duration) -> Result<()> {
        self.run_until(RECOVERY_TIMEOUT, "form", |nodes| nodes.all_are_up())?;
        let end = self.sim.elapsed() + fault_time;
        while self.sim.elapsed() < end {
            schedule.step(&mut self.sim, &self.nodes, &self.trace);
            self.step()?;
        }
        schedule.heal_all(&mut self.sim, &self.nodes, &self.trace);
        self.run_until(RECOVERY_TIMEOUT, "recover", |nodes| nodes.all_are_up())?;
        self.suspend();
        // Before they stop, clients repeat their earliest requests.
        self.nodes.stop_clients();
        self.run_until(RECOVERY_TIMEOUT, "agree", |nodes| nodes.have_converged())
    }

    fn suspend(&mut self) {
        self.trace
            .record(&format!("{:?} all machines sleep for {SUSPEND_TIME:?}", self.sim.elapsed()));
        self.suspended += SUSPEND_TIME;
        set_suspended(self.suspended);
    }

    fn step(&mut self) -> Result<()> {
        let now = self.sim.elapsed();
        let clock_time = now + self.suspended;
        let now_ns = u64::try_from(clock_time.as_nanos()).context("the simulation is too long")?;
        self.now_ns.fetch_max(now_ns, Ordering::Relaxed);
        // A panicking task takes down its node's runtime.
        let step = catch_unwind(AssertUnwindSafe(|| self.sim.step()));
        let step = step.map_err(|_| anyhow!("a node panicked"))?;
        step.map_err(|error| anyhow!("a node exited: {error}"))?;
        if now >= self.last_check + CHECK_INTERVAL {
            self.last_check = now;
            self.nodes.check_invariants(&self.trace);
        }
        Ok(())
    }

    fn run_until(
        &mut self,
        timeout: Duration,
        what: &str,
        condition: impl Fn(&Nodes) -> bool,
    ) -> Result<()> {
        let begun = self.sim.elapsed();
        while !condition(&self.nodes) {
            ensure!(
                self.sim.elapsed() < begun + timeout,
                "cluster does not {what}: {}",
                self.nodes
            );
            self.step()?;
        }
        Ok(())
    }

    fn report(
        self,
        seed: u64,
        schedule: FaultSchedule,
        mut violations: Vec<Violation>,
    ) -> SimulationResult {
        let events = self.history.events();
        for event in &events {
            self.trace.record(&serde_json::to_string(event).unwrap_or_default());
        }
        let count =
            |kind: EventKind| events.iter().filter(|event| event.kind == kind).count() as u64;
        let result = check_history(&events);
        violations.extend(result.violations);
        let (event_count, digest) = self.trace.end();
        SimulationResult {
            seed,
            events: event_count,
            trace_sha256: digest.to_string(),
            done: count(EventKind::Ok),
            refused: count(EventKind::Fail),
            unknown: count(EventKind::Info),
            expired: result.counts.expired_repeats,
            elections: self.nodes.elections(),
            faults: schedule.injected(),
            violations,
            undecided: result.undecided,
        }
    }
}

thread_local! {
    /// The seed of this thread's simulation.
    static SEED: Cell<u64> = const { Cell::new(0) };
    /// Its panics, which would otherwise end a task unnoticed.
    static PANICS: RefCell<Vec<String>> = RefCell::default();
}

#[allow(clippy::print_stderr, reason = "panics are reported on stderr")]
fn record_panics(seed: u64) {
    static INSTALL_HOOK: Once = Once::new();
    SEED.set(seed);
    PANICS.take();
    INSTALL_HOOK.call_once(|| {
        let before = std::panic::take_hook();
        std::panic::set_hook(Box::new(move |panic| {
            PANICS.with_borrow_mut(|panics| panics.push(panic.to_string()));
            // The process may abort before it reports the seed.
            eprintln!("in the simulation of seed {}:", SEED.get());
            before(panic);
        }));
    });
}

/// Returns a directory for temporary files, in memory if possible.
fn temp_root() -> PathBuf {
    let shared = PathBuf::from("/dev/shm");
    if shared.is_dir() { shared } else { std::env::temp_dir() }
}

/// Extends a hash chain with a line.
fn extend_chain(before: Digest, line: &str) -> Digest {
    Digest::of(&[before.as_bytes(), line.as_bytes()])
}
