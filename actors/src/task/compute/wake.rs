//! Wakes the sleeping hosts that the cluster needs, and tests wake programs. Requests and deadlines are in the state,
//! so the next leader continues.

use std::{
    collections::{BTreeMap, BTreeSet},
    time::Duration,
};

use domain::{
    State,
    host::{Host, PowerCommand, Wakeability},
    id::{HostId, NodeId},
    resting::Automation,
    setting::Key,
};
use raft_store::{Status, Store};
use tokio::{task::JoinHandle, time::Instant};

use crate::{
    context::{NodeContext, PowerPrograms},
    jitter::with_jitter,
    periodic::{PeriodicTask, RunsOn},
    power_program::{self, propose},
};

/// A wake program has failed once this many runs have, and none has succeeded.
const ATTEMPTS: u32 = 3;
const RETRY_DELAY: Duration = Duration::from_secs(1);
/// Interval between runs after a success. The machine may still have been shutting down, or have missed a packet.
const REPEAT_INTERVAL: Duration = Duration::from_secs(20);
/// Longest interval between two comparisons of all hosts with the configuration.
const REPORT_INTERVAL: Duration = Duration::from_secs(60);

#[derive(Default)]
pub(crate) struct Wake {
    runs: BTreeMap<(HostId, Request), Run>,
    /// The inputs of the last complete report of the hosts' wakeability, and its time.
    reported: Option<(ReportInputs, Instant)>,
    next_plan_at: Option<Instant>,
    /// Since when the cluster has lacked a voter, without a learner that could become one.
    lacks_voter_since: Option<Instant>,
}

/// The voters, the setting `voters-max` and the number of hosts.
type ReportInputs = (BTreeSet<NodeId>, u64, usize);

/// A request to run a wake program, identified by its time.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Request {
    Test(u64),
    Wake(u64),
}

impl Request {
    fn of(host: &Host) -> Option<Request> {
        let wake = host.is_waking().then_some(Request::Wake(host.power().since_ms));
        wake.or(host.power().test_ms.map(Request::Test))
    }
}

/// The task that serves a request. Dropping it kills the program.
struct Run(JoinHandle<()>);

impl Drop for Run {
    fn drop(&mut self) {
        self.0.abort();
    }
}

impl PeriodicTask for Wake {
    const NAME: &str = "wake";
    const EVERY: Duration = Duration::from_secs(1);
    const ON: RunsOn = RunsOn::Leader;
    const OWN_THREAD: bool = false;

    async fn run(&mut self, context: &NodeContext) {
        let store = &context.store;
        let (view, status) = (store.view(), store.status());
        self.report_wakeability(context, &view.state, &status).await;

        let voter = self.host_for_vote(&view.state, &status);
        let voter = voter.map(|host| (host, "the cluster needs another voter".to_owned()));
        if !view.state.rests(Automation::Waking) {
            for (host, reason) in self.plan(&view.state).await.into_iter().chain(voter) {
                propose(store, host, PowerCommand::WakeFor(reason)).await;
            }
        }

        self.start_runs(context, &store.view().state);
    }
}

impl Wake {
    async fn report_wakeability(&mut self, context: &NodeContext, state: &State, status: &Status) {
        let voters_max = state.setting(Key::VotersMax);
        let inputs = (status.voters.clone(), voters_max, state.hosts.len());
        let last = self.reported.as_ref();
        if last.is_some_and(|(old, at)| *old == inputs && at.elapsed() < REPORT_INTERVAL) {
            return;
        }
        let needs_voters = (status.voters.len() as u64) < voters_max;
        for host in state.hosts.values().filter(|host| host.machine().is_some()) {
            let wakeability = match context.power_programs_of(&host.name) {
                None => Wakeability::NoProgram,
                Some(_) if needs_voters || status.voters.contains(&host.node) => Wakeability::Voter,
                Some(_) => Wakeability::Wakeable,
            };
            if host.power().wakeability != wakeability
                && !propose(&context.store, host.id, PowerCommand::Wakeability(wakeability)).await
            {
                self.reported = None;
                return;
            }
        }
        self.reported = Some((inputs, Instant::now()));
    }

    /// Returns the hosts that VMs need. Plans take a tenth of the time at most, since thousands may be unplaceable.
    async fn plan(&mut self, state: &State) -> Vec<(HostId, String)> {
        let begun = Instant::now();
        if !state.hosts_not_awake().any(Host::is_on_standby) || self.next_plan_at > Some(begun) {
            return Vec::new();
        }
        let state = state.clone();
        let plan = tokio::task::spawn_blocking(move || planner::place::hosts_to_wake(&state)).await;
        self.next_plan_at = Some(begun + begun.elapsed() * 10);
        plan.unwrap_or_default()
    }

    /// Returns a host to wake if a voter has been missing for the grace period, and no learner is there to replace it.
    fn host_for_vote(&mut self, state: &State, status: &Status) -> Option<HostId> {
        const UNREACHABLE_AFTER_MS: u64 = 2_000;
        let responds = |node: &&NodeId| {
            let contact_ms = status.followers.get(*node).and_then(|it| it.last_contact_ms);
            **node == status.node || contact_ms.is_some_and(|ms| ms <= UNREACHABLE_AFTER_MS)
        };
        let since = self.lacks_voter_since.take();
        let host = state.hosts_not_awake().find(|host| host.is_on_standby())?;
        let nodes =
            status.voters.union(&status.learners).filter(|node| state.is_dependable(**node));
        if nodes.filter(responds).count() as u64 >= state.setting(Key::VotersMax)
            || state.hosts_changing_power().any(Host::is_waking)
        {
            return None;
        }
        let since = *self.lacks_voter_since.insert(since.unwrap_or_else(Instant::now));
        (since.elapsed() >= Duration::from_millis(state.setting(Key::VoterGraceMs)))
            .then_some(host.id)
    }

    /// Keeps one run for each request in the state. A run whose result was not recorded is started again.
    fn start_runs(&mut self, context: &NodeContext, state: &State) {
        let mut old = std::mem::take(&mut self.runs);
        for host in state.hosts_changing_power() {
            let Some(request) = Request::of(host) else { continue };
            let running = old.remove(&(host.id, request)).filter(|run| !run.0.is_finished());
            let run = running.unwrap_or_else(|| {
                let programs = context.power_programs_of(&host.name).cloned();
                Run(tokio::spawn(serve(context.store.clone(), host.clone(), programs, request)))
            });
            self.runs.insert((host.id, request), run);
        }
    }
}

async fn serve(store: Store, host: Host, programs: Option<PowerPrograms>, request: Request) {
    let node = store.view().state.nodes.get(&store.node()).map(|node| node.name.to_string());
    let describe = |why: String| {
        tracing::error!(host = %host.name, why, "the host's wake program failed");
        format!("its wake program failed on node {}: {why}", node.unwrap_or_default())
    };
    let command = match request {
        Request::Test(requested_ms) => {
            let failure = run_with_retries(programs.as_ref()).await.err().map(describe);
            PowerCommand::Tested { requested_ms, failure }
        }
        Request::Wake(requested_ms) => {
            tracing::info!(host = %host.name, why = host.power().reason, "waking the host");
            match run_with_retries(programs.as_ref()).await {
                Err(why) => PowerCommand::WakeFailed { requested_ms, failure: describe(why) },
                // This ends with the request: when the host is back, or after `host-wake-ms`.
                Ok(()) => loop {
                    tokio::time::sleep(with_jitter(REPEAT_INTERVAL)).await;
                    // The machine may be booting, so an error no longer counts.
                    let _ = run_with_retries(programs.as_ref()).await;
                },
            }
        }
    };
    propose(&store, host.id, command).await;
}

async fn run_with_retries(programs: Option<&PowerPrograms>) -> Result<(), String> {
    let PowerPrograms { host, wake, timeout, .. } =
        programs.ok_or("its cluster.toml has no section [[power]] for this host; add one")?;
    let run = || power_program::run(host, &wake.program, &wake.arguments, *timeout);
    for _ in 1..ATTEMPTS {
        if run().await.is_ok() {
            return Ok(());
        }
        tokio::time::sleep(with_jitter(RETRY_DELAY)).await;
    }
    run().await
}
