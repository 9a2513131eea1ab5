//! The fault test for rented machines. VMs are created and deleted at five simulated providers, each of which behaves
//! like a real vendor. Each provider gets every fault of the simulated cloud, and the nodes that rent there are killed.
//! At the end, the billed machines must match the VMs.
//!
//! The nodes share this machine's network, because a cloud API without TLS is allowed only on loopback.

mod node_kills;

use std::{
    fmt,
    path::{Path, PathBuf},
    sync::atomic::{AtomicBool, AtomicUsize, Ordering},
    time::{Duration, Instant},
};

use anyhow::{Context, Result, ensure};
use futures_util::future::LocalBoxFuture;
use lab::{Cluster, ClusterOptions, Hosts, InjectedBug, SimulatedCloud, VENDORS};

use self::node_kills::NodeKills;
use crate::{
    checker::{CheckResult, Violation, check_history, rentals::existing_vms},
    history::{Completion, History, Operation, operations},
    workload::{
        Load,
        rentals::{self, IMAGE, MODEL},
    },
};

/// The parameters of a renting run.
#[derive(Clone, Debug)]
pub struct RentingPlan {
    /// The seed of all random choices.
    pub seed: u64,
    /// How many VMs to create.
    pub vms: usize,
    /// The bug to inject on purpose.
    pub bug: InjectedBug,
    /// The directory with the programs.
    pub programs: PathBuf,
    /// The output directory: `history.jsonl`, and the nodes' logs if there is a violation.
    pub out: PathBuf,
}

/// The result of a renting run.
#[derive(Clone, Debug)]
pub struct RentingResult {
    plan: RentingPlan,
    /// The number of VMs created.
    created: usize,
    /// How often a node that manages rented machines was killed.
    kills: usize,
    /// Planned faults that never occurred.
    not_injected: Vec<String>,
    /// The violations; empty if the history is valid.
    pub violations: Vec<Violation>,
    /// VMs whose creation or deletion is indeterminate.
    undecided: Vec<String>,
}

const NODES: usize = 3;
/// A node sends at most ten requests a second to a region, so many VMs need several regions.
const VMS_PER_REGION: usize = 20;
const REGION_LIMITS: (usize, usize) = (1, 2);
/// A run with fewer VMs need not inject every fault at every provider.
const VMS_FOR_ALL_FAULTS: usize = 100;
/// With an injected bug, each region drops this many responses at the start.
const LOST_RESPONSES: usize = 8;
/// The period over which VMs are created, ms: a fixed part, and a part for each VM.
const TIME_MS: (u64, u64) = (20_000, 250);
/// The setting for the number of workers. With enough of them, only the cloud limits how fast VMs are created.
const WORKERS_SETTING: &str = "vm-operations-workers";
const WORKERS_MAX: u64 = 1_000;
/// A machine type that each region has.
const MACHINE_TYPE: &str = "small-1";
/// How long the cluster may take to converge. Drivers wait a minute for a machine that may still appear, and in tests
/// delete an unwanted machine after another minute.
const CONVERGE_TIMEOUT: Duration = Duration::from_secs(300);
/// The timeout for learning the cloud's prices.
const PRICES_TIMEOUT: Duration = Duration::from_secs(90);
/// The interval between preemptions of spot machines.
const PREEMPT_INTERVAL: Duration = Duration::from_secs(4);
/// The polling interval.
const POLL_INTERVAL: Duration = Duration::from_millis(500);
/// The interval between progress messages.
const PROGRESS_INTERVAL: Duration = Duration::from_secs(15);

/// Runs the test. `report` receives progress messages.
///
/// # Errors
/// If the run was aborted: the cluster did not start, or a node did not restart.
pub fn rent<'a>(
    plan: &'a RentingPlan,
    report: &'a (dyn Fn(&str) + Sync),
) -> LocalBoxFuture<'a, Result<RentingResult>> {
    // Boxed, so that only this crate compiles it.
    Box::pin(rent_plan(plan, report))
}

async fn rent_plan(plan: &RentingPlan, report: &(dyn Fn(&str) + Sync)) -> Result<RentingResult> {
    std::fs::create_dir_all(&plan.out)?;
    let each = plan.vms / VMS_PER_REGION / VENDORS.len();
    let each = each.clamp(REGION_LIMITS.0, REGION_LIMITS.1);
    let regions: Vec<_> = VENDORS.iter().flat_map(|vendor| vendor.regions(each)).collect();
    let cloud = SimulatedCloud::start(each).await?;
    let options = ClusterOptions {
        bug: plan.bug,
        settings: vec![(WORKERS_SETTING, WORKERS_MAX)],
        ..ClusterOptions::new(NODES, Hosts::Simulated, plan.programs.clone())
    };
    let mut cluster = Cluster::start(options, |step| report(step)).await?;
    cluster.await_voters(NODES).await?;
    add_providers(&cluster, &cloud, each, &plan.out).await?;

    let history = History::begin(&plan.out.join("history.jsonl"))?;
    let load = Load::new(&cluster, history.clone())?;
    let mut used = regions.clone();
    if plan.bug != InjectedBug::Nothing {
        // A blind retry rents a second machine only in regions without idempotency keys.
        used.retain(|region| !region.idempotent);
        cloud.lose_responses(LOST_RESPONSES);
    }
    cloud.schedule_faults(plan.seed);
    let time = Duration::from_millis(TIME_MS.0 + TIME_MS.1 * plan.vms as u64);
    report(&format!("creating {} VMs within {time:.0?}", plan.vms));
    let mut clients = rentals::spawn_clients(&load, plan.vms, &used, time, plan.seed);
    let is_complete = plan.vms >= VMS_FOR_ALL_FAULTS;
    let mut kills = NodeKills::new(plan.seed, is_complete);
    let (is_over, preempted) = (AtomicBool::new(false), AtomicUsize::new(0));
    let lifecycles = async {
        while clients.join_next().await.is_some() {}
        is_over.store(true, Ordering::Relaxed);
        Ok::<(), anyhow::Error>(())
    };
    // A kill could leave the only region in which the injected bug shows without a node, until the run is over.
    let killing = async {
        match plan.bug == InjectedBug::Nothing {
            true => kills.run(&mut cluster, &regions, &is_over, &report).await,
            false => Ok(()),
        }
    };
    tokio::select! {
        ended = async { tokio::try_join!(lifecycles, killing) } => drop(ended?),
        () = await_duplicate(&cloud) => report("a machine was rented twice"),
        () = preempt_periodically(&cloud, plan.seed, &preempted) => {}
        () = report_progress(&load, &cloud, &report) => {}
        () = tokio::time::sleep(time + CONVERGE_TIMEOUT) => report("some requests timed out"),
    }
    clients.shutdown().await;
    let mut not_injected = if is_complete { cloud.pending_faults() } else { Vec::new() };
    not_injected.extend(kills.pending().map(|vendor| format!("{vendor} [a node kill]")));
    if is_complete && preempted.load(Ordering::Relaxed) == 0 {
        not_injected.push("all providers [a preemption]".to_owned());
    }
    cloud.stop_faults();
    // A run that has failed already need not converge.
    if cloud.duplicates() == 0 {
        report("all faults are stopped");
        for node in 0..NODES {
            if cluster.process_state(node).is_none() {
                cluster.start_node(node)?;
            }
            cluster.await_ready(node).await?;
        }
        await_billing(&load, &cloud, &report).await;
        report("deleting all VMs");
        rentals::delete_all(
            &load,
            existing_vms(&operations(&history.events(), MODEL)).into_values(),
        )
        .await;
        await_billing(&load, &cloud, &report).await;
    }
    rentals::record_duplicates(&load, &cloud);
    history.flush()?;

    let events = history.events();
    let CheckResult { violations, undecided, .. } = check_history(&events);
    if !violations.is_empty() {
        for node in 0..NODES {
            std::fs::write(plan.out.join(format!("n{}.log", node + 1)), cluster.log(node))?;
        }
    }
    let (created, kills) = (count(&operations(&events, MODEL), "create"), kills.count);
    Ok(RentingResult { plan: plan.clone(), created, kills, not_injected, violations, undecided })
}

/// Adds the providers, with `regions_each` regions each, and waits until all regions have prices.
async fn add_providers(
    cluster: &Cluster,
    cloud: &SimulatedCloud,
    regions_each: usize,
    out: &Path,
) -> Result<()> {
    let credentials = out.canonicalize()?.join("credentials");
    std::fs::write(&credentials, "any text will do")?;
    let credentials = credentials.to_str().context("the path is not UTF-8")?;
    cluster.novacron(0, &["secret", "init"])?;
    cluster.novacron(0, &["image", "create", IMAGE])?;
    for vendor in &VENDORS {
        let (endpoint, regions) = (cloud.endpoint(vendor), vendor.regions(regions_each));
        let regions: Vec<String> = regions.map(|region| region.name).collect();
        let mut create = vec!["provider", "create", vendor.name, "--kind", "simulator"];
        create.extend(["--endpoint", &endpoint, "--credentials", credentials]);
        create.extend(["--vcpus-max", "1000000", "--price-max", "100000.00/h"]);
        create.extend(regions.iter().flat_map(|region| ["--region", region.as_str()]));
        cluster.novacron(0, &create)?;
    }
    let offers = VENDORS.map(|vendor| format!("{}=1.00/h,100000.00/h", vendor.name));
    let mut update = vec!["project", "update", "default"];
    update.extend(offers.iter().flat_map(|offer| ["--rent", offer.as_str()]));
    cluster.novacron(0, &update)?;
    let begun = Instant::now();
    for vendor in &VENDORS {
        while cluster
            .novacron(0, &["provider", "offers", vendor.name])?
            .matches(MACHINE_TYPE)
            .count()
            < regions_each
        {
            ensure!(
                begun.elapsed() < PRICES_TIMEOUT,
                "not all prices of {} are known after {PRICES_TIMEOUT:?}",
                vendor.name
            );
            tokio::time::sleep(POLL_INTERVAL).await;
        }
    }
    Ok(())
}

/// Returns once a second machine has been rented for the same order.
async fn await_duplicate(cloud: &SimulatedCloud) {
    while cloud.duplicates() == 0 {
        tokio::time::sleep(POLL_INTERVAL).await;
    }
}

/// Preempts a spot machine at intervals, forever.
async fn preempt_periodically(cloud: &SimulatedCloud, seed: u64, count: &AtomicUsize) {
    let mut random = fastrand::Rng::with_seed(seed);
    loop {
        tokio::time::sleep(PREEMPT_INTERVAL).await;
        count.fetch_add(usize::from(cloud.preempt(&mut random)), Ordering::Relaxed);
    }
}

/// Counts the successful operations with the function `f`.
fn count(rows: &[Operation], f: &str) -> usize {
    rows.iter().filter(|row| row.f == f && matches!(row.end, Completion::Ok(..))).count()
}

/// Reports progress at intervals, forever.
async fn report_progress(load: &Load, cloud: &SimulatedCloud, report: &(dyn Fn(&str) + Sync)) {
    let begun = Instant::now();
    loop {
        tokio::time::sleep(PROGRESS_INTERVAL).await;
        let rows = operations(&load.history.events(), MODEL);
        let (created, deleted) = (count(&rows, "create"), count(&rows, "delete"));
        let (elapsed, billed) = (begun.elapsed(), cloud.billed_vms().len());
        report(&format!(
            "{elapsed:.0?}: {created} VMs created, {deleted} deleted, {billed} machines billed"
        ));
    }
}

/// Waits until the billed machines match the VMs, then records them in the history.
async fn await_billing(load: &Load, cloud: &SimulatedCloud, report: &(dyn Fn(&str) + Sync)) {
    let vms = existing_vms(&operations(&load.history.events(), MODEL));
    let (wanted, begun): (Vec<String>, _) = (vms.into_keys().collect(), Instant::now());
    let converged = async {
        while cloud.billed_vms() != wanted {
            tokio::time::sleep(POLL_INTERVAL).await;
        }
    };
    tokio::select! {
        () = converged => report(&format!("billing matches the VMs after {:.0?}", begun.elapsed())),
        () = tokio::time::sleep(CONVERGE_TIMEOUT) => report(&format!("billing differs after {CONVERGE_TIMEOUT:?}")),
        () = report_progress(load, cloud, report) => {}
    }
    rentals::record_billed(load, cloud);
}

impl RentingResult {
    /// Whether the run is conclusive and has no violation.
    #[must_use]
    pub fn is_good(&self) -> bool {
        let is_complete = self.created == self.plan.vms && self.kills > 0;
        is_complete
            && self.not_injected.is_empty()
            && self.violations.is_empty()
            && self.undecided.is_empty()
    }
}

impl fmt::Display for RentingResult {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let RentingResult { plan, created, kills, not_injected, violations, undecided } = self;
        for Violation { model, key, message } in violations {
            writeln!(f, "VIOLATION {model} {key}: {message}")?;
        }
        for message in not_injected {
            writeln!(f, "did not occur: {message}")?;
        }
        let (seed, vms, undecided) = (plan.seed, plan.vms, undecided.len());
        writeln!(
            f,
            "seed {seed}: {created} of {vms} VMs created, {kills} kills of nodes that rent"
        )?;
        write!(f, "violations {}, undecided {undecided}", violations.len())
    }
}
