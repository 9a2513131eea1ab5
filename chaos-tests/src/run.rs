//! One test run: starts a cluster, runs the workloads and the nemesis, and checks the history.

use std::{
    path::{Path, PathBuf},
    time::{Duration, Instant},
};

use anyhow::{Context, Result};
use lab::{Cluster, ClusterOptions, HostRecords, Hosts, InjectedBug, Storage};

use crate::{
    afterwards::{AFTERWARDS, Afterwards, VOTERS, note_instances, votes_max},
    checker::{Judgement, Violation, instances, instances::Instance, judge},
    fault::Site,
    history::History,
    nemesis::{Leaning, Nemesis, Storm},
    page,
    summary::Summary,
    users::Users,
    workload::{GUEST, HostKind, lists, lives, locks, queue, registers, rentals, watches},
};

/// The parameters of a run.
#[derive(Clone, Debug)]
pub struct Plan {
    /// The seed for the faults' order, targets and durations.
    pub seed: u64,
    /// The number of nodes.
    pub nodes: usize,
    /// How long to inject faults; up to ten times as long while some kind has no evidence.
    pub storm: Duration,
    /// The binary of an earlier version that all nodes start with, if any. They are upgraded one by one during the run.
    pub previous: Option<PathBuf>,
    /// The bug to inject on purpose. The run ends as soon as a checker detects it.
    pub bug: InjectedBug,
    /// The directory with the programs.
    pub programs: PathBuf,
    /// The output directory: `history.jsonl`, `summary.json`, `index.html`, and the nodes' logs if there is a
    /// violation.
    pub out: PathBuf,
}

/// The hosts' lease TTL is the shortest possible, so that hosts get lost.
const LEASE: &str = "host-lease-ttl-ms";
const LEASE_MS: u64 = 10_000;
/// Runs longer than this take fewer snapshots. Their state grows large, and frequent snapshots would keep two CPUs
/// busy.
const LONG: Duration = Duration::from_secs(600);
const SNAPSHOT_ENTRIES: u64 = 10_000;
/// The interval for running the checkers during a run with an injected bug.
const LOOK: Duration = Duration::from_secs(5);

/// Checks that this machine supports all faults.
///
/// # Errors
/// If it does not, with the reason.
pub fn is_possible() -> Result<(), String> {
    lab::is_possible()?;
    lab::disks_are_possible()?;
    lab::bridges_are_possible()?;
    lab::tampered_syncs_are_possible()?;
    lab::limits_are_possible()?;
    lab::late_packets_are_possible()?;
    lab::twice_is_possible()?;
    lab::wall_clocks_are_possible()
}

/// Returns the bias for a run. Some bugs show only under certain faults, which chance alone may bring too late.
fn leaning(plan: &Plan) -> Leaning {
    let often = |often| Leaning { often, ..Leaning::NONE };
    match plan.bug {
        InjectedBug::NeverSyncs => often(&["power-cut", "power-cut-of-all"]),
        InjectedBug::WallClockLeases => often(&["clock-jump"]),
        // A driver call must be in flight when its node loses the host.
        InjectedBug::IgnoresFence => Leaning { often: &["kill", "pause"], long_one_in: 2 },
        // All nodes must be upgraded.
        InjectedBug::Nothing if plan.previous.is_some() => often(&["restart"]),
        InjectedBug::Nothing
        | InjectedBug::NoPause
        | InjectedBug::TargetBeforeSource
        | InjectedBug::UnsyncedFence
        | InjectedBug::ReadsLocally
        | InjectedBug::ForgetsRequests
        | InjectedBug::DropsEvents
        | InjectedBug::AppliesOutOfOrder
        | InjectedBug::RestoresLeader
        | InjectedBug::RetryWithoutLooking => Leaning::NONE,
    }
}

/// Runs a test. `tell` receives progress messages. Violations are in the summary, and are not errors.
///
/// # Errors
/// If the run was aborted: the cluster did not start, or the output cannot be written.
pub async fn run(plan: &Plan, tell: impl Fn(&str) + Sync) -> Result<Summary> {
    fastrand::seed(plan.seed);
    std::fs::create_dir_all(&plan.out)?;
    let options = ClusterOptions {
        storage: Storage::Disk,
        bug: plan.bug,
        movable_clocks: true,
        settings: vec![(LEASE, LEASE_MS), (VOTERS, votes_max(plan.nodes))],
        previous: plan.previous.clone(),
        extra_node: true,
        snapshot_entries: (plan.storm > LONG).then_some(SNAPSHOT_ENTRIES),
        real_too: true,
        ..ClusterOptions::new(plan.nodes, Hosts::Apart, plan.programs.clone())
    };
    let cluster = Cluster::start(options, |step| tell(step)).await?;
    cluster.await_voters(plan.nodes).await?;
    import_guest(&cluster, &plan.out)?;
    HostKind::label(&cluster, plan.nodes).await?;
    let history = History::begin(&plan.out.join("history.jsonl"))?;
    let mut users = Users::begin(&cluster, history.clone(), &plan.out, plan.seed).await?;

    let hosts = cluster.host_records();
    let mut site = Site::new(cluster)?;
    let begun = Instant::now();
    let mut looked = Instant::now();
    let (seed, leaning) = (plan.seed, leaning(plan));
    let mut nemesis = Nemesis { seed, leaning, site: &mut site, history: &history, tell: &tell };
    let mut noticed = None;
    let storm = nemesis.rage(|storm| {
        if plan.bug != InjectedBug::Nothing && looked.elapsed() > LOOK {
            looked = Instant::now();
            let wrong = wrong_so_far(&history, storm, &hosts);
            noticed = notices(plan.bug, &wrong).then(|| begun.elapsed());
        }
        let over = begun.elapsed() > plan.storm;
        // Continue until every kind of fault has evidence, but not forever.
        let proven = storm.missing().is_empty() || begun.elapsed() > plan.storm * 10;
        noticed.is_some() || (over && (proven || plan.bug != InjectedBug::Nothing))
    });
    let storm = storm.await?;
    let struck_ns = history.now_ns();

    let mut after = Afterwards::default();
    // Once the injected bug is detected, the cluster need not converge.
    if noticed.is_none() {
        tell("all faults are healed");
        users.rest().await;
        after.heal(&mut site, &mut users).await;
        after.read_logs(&site);
    }
    // Read the records before the restore, which loses nodes for good and makes guards end guests.
    if let Err(error) = note_instances(&hosts, &history) {
        after.complain("hosts", format!("cannot read their records: {error:#}"));
    }
    if plan.bug == InjectedBug::Nothing {
        tell("restoring the last backup");
        after.begin_again(&mut site, &users).await;
    }
    history.flush()?;
    let events = history.events();
    let mut judgement = judge(&events);
    judgement.violations.extend(ended(&storm));
    judgement.violations.append(&mut after.violations);
    let mut summary = Summary::of(plan, &events, &storm, struck_ns, judgement);
    if summary.violations.is_empty() {
        users.backups.remove();
    } else {
        summary.noticed_s = Some(noticed.unwrap_or_else(|| begun.elapsed()).as_secs());
        keep_logs(&site, &plan.out)?;
    }
    std::fs::write(plan.out.join("summary.json"), serde_json::to_string_pretty(&summary)?)?;
    std::fs::write(plan.out.join("index.html"), page::render(&summary, &storm, &events))?;
    Ok(summary)
}

/// Runs the checkers on the history so far.
fn wrong_so_far(history: &History, storm: &Storm, hosts: &HostRecords) -> Vec<Violation> {
    let mut wrong = judge(&history.events());
    wrong.violations.extend(ended(storm));
    // A record that is being written is read next time. A guest that migrates between the reads of two hosts seems to
    // run on both, so a violation must appear in two reads.
    let mut looks = [(); 2].map(|()| {
        let told = hosts.read().unwrap_or_default();
        let instances: Vec<_> = told.into_iter().map(Instance::of).collect();
        let mut judgement = Judgement::default();
        instances::judge_instances(&instances, &mut judgement);
        judgement.violations
    });
    let [first, second] = &mut looks;
    first.retain(|it| second.iter().any(|again| (&again.key, &again.what) == (&it.key, &it.what)));
    wrong.violations.append(first);
    wrong.violations
}

/// Creates the image that real guests boot from.
fn import_guest(cluster: &Cluster, out: &Path) -> Result<()> {
    let kernel = out.canonicalize()?.join("idle-kernel");
    std::fs::write(&kernel, lab::idle_kernel())?;
    let kernel = kernel.to_str().context("the path is not UTF-8")?;
    cluster.novacron(0, &["image", "create", GUEST, "--kernel", kernel]).map(drop)
}

/// Checks a saved history.
///
/// # Errors
/// If it cannot be read.
pub fn judge_file(history: &Path) -> Result<Judgement> {
    Ok(judge(&History::read(history)?))
}

/// The model name for violations by a node's process, such as an unexpected exit.
const PROCESS: &str = "process";

/// Returns a violation for each node that exited or misbehaved.
fn ended(storm: &Storm) -> impl Iterator<Item = Violation> {
    storm.ended.iter().map(|(node, how)| Violation {
        model: PROCESS,
        key: format!("n{}", node + 1),
        what: how.clone(),
    })
}

fn keep_logs(site: &Site, out: &Path) -> Result<()> {
    for node in 0..=site.cluster.extra_node().0 {
        std::fs::write(out.join(format!("n{}.log", node + 1)), site.cluster.log(node))?;
        std::fs::write(out.join(format!("h{}.log", node + 1)), site.cluster.driver_log(node))?;
        std::fs::write(out.join(format!("r{}.log", node + 1)), site.cluster.real_driver_log(node))?;
    }
    Ok(())
}

/// Whether an injected bug was detected by a checker that is responsible for it.
#[must_use]
pub fn notices(bug: InjectedBug, violations: &[Violation]) -> bool {
    let models: &[&str] = match bug {
        // After a power cut, a log that was never synced can have holes. Its node then refuses to start.
        InjectedBug::NeverSyncs => &[registers::MODEL, lists::MODEL, watches::MODEL, PROCESS],
        InjectedBug::ReadsLocally => &[registers::MODEL, lists::MODEL],
        InjectedBug::ForgetsRequests => &[registers::MODEL, lives::MODEL, queue::MODEL],
        InjectedBug::DropsEvents => &[watches::MODEL],
        InjectedBug::WallClockLeases => &[locks::MODEL],
        InjectedBug::AppliesOutOfOrder => {
            &[registers::MODEL, watches::MODEL, locks::MODEL, AFTERWARDS, PROCESS]
        }
        InjectedBug::RestoresLeader => &[registers::MODEL, watches::MODEL],
        InjectedBug::RetryWithoutLooking => &[rentals::MODEL],
        InjectedBug::IgnoresFence
        | InjectedBug::NoPause
        | InjectedBug::TargetBeforeSource
        | InjectedBug::UnsyncedFence => &[instances::MODEL],
        InjectedBug::Nothing => &[],
    };
    // A node that was killed by a signal has detected nothing.
    let counts = |it: &Violation| it.model != PROCESS || it.what.contains("exit status");
    violations.iter().any(|violation| models.contains(&violation.model) && counts(violation))
}

/// Returns the kinds of faults that were active at a time.
pub(crate) fn window(storm: &Storm, at_ns: u64) -> impl Iterator<Item = &'static str> {
    let there = storm
        .strikes
        .iter()
        .filter(move |strike| (strike.begun_ns..=strike.ended_ns).contains(&at_ns));
    there.map(|strike| strike.kind)
}
