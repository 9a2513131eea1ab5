//! The fault tests for budgets, bills, advice and VM groups. They use simulated clouds on loopback and need no root.

mod advice;
mod api;
mod budget_race;
mod months;
mod week;

use std::{
    convert::Infallible,
    os::unix::process::CommandExt,
    path::{Path, PathBuf},
    process::{Command, ExitCode},
    time::Duration,
};

use anyhow::{Context, Result};
use clap::{Args, Subcommand};
use eventually::Wait;
use futures_util::future::LocalBoxFuture;
use lab::{Cluster, ClusterOptions, SimulatedCloud, WallClock};

use crate::workload::rentals::IMAGE;

const NODES: usize = 3;
/// The part of a VM's message that says that it waits for money.
const OVER_BUDGET: &str = "over the budget";

/// A fault test for budgets, bills, advice or VM groups.
#[derive(Subcommand)]
pub enum CostTest {
    /// Run three projects for two months on a moved clock, and compare the bills with the clouds'. Needs libfaketime.
    Months {
        /// How many days, around the end of January 2027.
        #[arg(long, default_value_t = 59, value_parser = clap::value_parser!(u8).range(2..=59))]
        days: u8,
        /// Marks the process that has the moved clock, and gives that clock's offset in seconds.
        #[arg(long, hide = true)]
        clock_offset_s: Option<i64>,
        /// The options of all tests.
        #[command(flatten)]
        options: CostOptions,
    },
    /// Scale three VM groups for a week of real loads on a moved clock, under faults. Needs libfaketime.
    Week {
        /// How many days. Every run has all faults, but only a whole week limits the time that groups are short.
        #[arg(long, default_value_t = 7, value_parser = clap::value_parser!(u8).range(1..=7))]
        days: u8,
        /// Marks the process that has the moved clock, and gives that clock's offset in seconds.
        #[arg(long, hide = true)]
        clock_offset_s: Option<i64>,
        /// The options of all tests.
        #[command(flatten)]
        options: CostOptions,
    },
    /// Apply advice to a fleet for a week on a moved clock, under faults, and check its savings. Needs libfaketime.
    Advice {
        /// How many days. Every run has five more hours, and all faults.
        #[arg(long, default_value_t = 7, value_parser = clap::value_parser!(u8).range(0..=7))]
        days: u8,
        /// How many VMs to draw. Four more have the faults.
        #[arg(long, default_value_t = 100, value_parser = clap::value_parser!(u8).range(0..=138))]
        vms: u8,
        /// Marks the process that has the moved clock, and gives that clock's offset in seconds.
        #[arg(long, hide = true)]
        clock_offset_s: Option<i64>,
        /// The options of all tests.
        #[command(flatten)]
        options: CostOptions,
    },
    /// Create VMs from 64 clients when the budget covers only one more, and kill the leader meanwhile.
    BudgetRace {
        /// How often. In every fourth round the budget is lowered meanwhile.
        #[arg(long, default_value_t = 100, value_parser = clap::value_parser!(u16).range(1..=1_000))]
        rounds: u16,
        /// The options of all tests.
        #[command(flatten)]
        options: CostOptions,
    },
}

#[derive(Args)]
pub struct CostOptions {
    /// The seed of all random choices; random by default.
    #[arg(long)]
    seed: Option<u64>,
    /// Where to keep the exports, and the nodes' logs after a failure.
    #[arg(long, default_value = "target/chaos")]
    out: PathBuf,
}

/// The parameters that all tests have.
struct Plan<'a> {
    seed: u64,
    /// The directory with the programs.
    programs: PathBuf,
    /// The run's own output directory, as an absolute path.
    out: PathBuf,
    /// Receives progress messages and results.
    report: &'a dyn Fn(&str),
}

impl CostTest {
    /// Runs the test with the binaries in `programs`. It succeeds only without a violation. All but `budget-race`
    /// replace this process with one that has a moved clock.
    ///
    /// # Errors
    /// If the run was aborted: the cluster did not start, refused a valid request, or did not converge.
    pub fn run(
        self,
        programs: PathBuf,
        report: &dyn Fn(&str),
    ) -> LocalBoxFuture<'_, Result<ExitCode>> {
        // Boxed, so that only this crate compiles it.
        Box::pin(self.run_test(programs, report))
    }

    async fn run_test(self, programs: PathBuf, report: &dyn Fn(&str)) -> Result<ExitCode> {
        let (name, options) = match &self {
            CostTest::Months { options, .. } => ("months", options),
            CostTest::Week { options, .. } => ("week", options),
            CostTest::Advice { options, .. } => ("advice", options),
            CostTest::BudgetRace { options, .. } => ("budget-race", options),
        };
        let seed = options.seed.unwrap_or_else(|| fastrand::u64(..));
        let out = options.out.join(format!("{name}-{seed}"));
        std::fs::create_dir_all(&out)?;
        let plan = Plan { seed, programs, out: out.canonicalize()?, report };
        let violations = match self {
            CostTest::Months { days, clock_offset_s: None, .. } => {
                match plan.restart_at(months::start_ms(days), options)? {}
            }
            CostTest::Week { clock_offset_s: None, .. } => {
                match plan.restart_at(week::SETUP_MS, options)? {}
            }
            CostTest::Week { days, clock_offset_s: Some(offset_s), .. } => {
                Box::pin(week::run(&plan, days, offset_s)).await?
            }
            CostTest::Months { days, clock_offset_s: Some(offset_s), .. } => {
                Box::pin(months::run(&plan, days, offset_s)).await?
            }
            CostTest::Advice { clock_offset_s: None, .. } => {
                match plan.restart_at(advice::SETUP_MS, options)? {}
            }
            CostTest::Advice { days, vms, clock_offset_s: Some(offset_s), .. } => {
                Box::pin(advice::run(&plan, (days, vms), offset_s)).await?
            }
            CostTest::BudgetRace { rounds, .. } => {
                Box::pin(budget_race::run(&plan, rounds)).await?
            }
        };
        violations.iter().for_each(|violation| report(&format!("VIOLATION {violation}")));
        report(&format!("seed {seed}: violations {}", violations.len()));
        Ok(if violations.is_empty() { ExitCode::SUCCESS } else { ExitCode::FAILURE })
    }
}

impl Plan<'_> {
    /// Replaces this process with one whose clock is just after `time_ms`, Unix milliseconds.
    fn restart_at(&self, time_ms: i64, options: &CostOptions) -> Result<Infallible> {
        lab::wall_clocks_are_possible().map_err(anyhow::Error::msg)?;
        let offset_s = seconds_until(time_ms);
        let mut command = Command::new(std::env::current_exe()?);
        command.envs(WallClock::create(&self.out, offset_s)?.environment()).env("TZ", "UTC");
        command.args(std::env::args_os().skip(1)).arg(format!("--clock-offset-s={offset_s}"));
        command.args(options.seed.is_none().then(|| format!("--seed={}", self.seed)));
        Err(command.exec().into())
    }

    /// Starts a cluster that has an image, and can store the credentials of providers.
    async fn start_cluster(&self, mut options: ClusterOptions) -> Result<Cluster> {
        (self.report)(&format!("seed {}", self.seed));
        options.settings.push(("vm-operations-workers", 1_000));
        let cluster = Cluster::start(options, self.report).await?;
        cluster.await_voters(NODES).await?;
        cluster.novacron(0, &["secret", "init"])?;
        cluster.novacron(0, &["image", "create", IMAGE])?;
        Ok(cluster)
    }

    /// Keeps the nodes' logs unless the run has passed. Returns its result.
    fn finish(&self, cluster: &Cluster, result: Result<Vec<String>>) -> Result<Vec<String>> {
        if !result.as_ref().is_ok_and(Vec::is_empty) {
            for node in 0..NODES {
                std::fs::write(self.out.join(format!("n{}.log", node + 1)), cluster.log(node))?;
            }
            (self.report)(&format!("the nodes' logs are in {}", self.out.display()));
        }
        result
    }
}

/// Returns the whole seconds that move the clock to just after `time_ms`.
fn seconds_until(time_ms: i64) -> i64 {
    (time_ms - jiff::Timestamp::now().as_millisecond()).div_euclid(1_000) + 2
}

/// Adds a provider whose hourly limits are never reached.
fn add_provider(
    cluster: &Cluster,
    cloud: &SimulatedCloud,
    (name, regions): (&str, &[&str]),
    out: &Path,
) -> Result<()> {
    let (credentials, endpoint) = (out.join("credentials"), cloud.idempotent_endpoint());
    std::fs::write(&credentials, "any text will do")?;
    let credentials = credentials.to_str().context("the path is not UTF-8")?;
    let mut create = vec!["provider", "create", name, "--kind", "simulator"];
    create.extend(["--endpoint", &endpoint, "--credentials", credentials]);
    create.extend(["--vcpus-max", "1000000", "--price-max", "1000.00/h"]);
    create.extend(regions.iter().flat_map(|region| ["--region", *region]));
    cluster.novacron(0, &create).map(drop)
}

/// Polls until `check` succeeds. Its last error says what still differs when the timeout expires.
async fn wait_for<T>(what: &str, mut check: impl AsyncFnMut() -> Result<T>) -> Result<T> {
    let wait = Wait::start().every(Duration::from_millis(250));
    loop {
        match check().await {
            Ok(value) => return Ok(value),
            Err(error) => wait.try_pause(format!("{what}: {error:#}")).await?,
        }
    }
}

/// Returns the leader's number, waiting for an election if necessary.
async fn leader(cluster: &Cluster) -> Result<usize> {
    wait_for("a leader", async || cluster.leader().await?.context("there is none")).await
}

/// Starts killed nodes, and waits until they are ready.
async fn restart(cluster: &mut Cluster, nodes: &[usize]) -> Result<()> {
    nodes.iter().try_for_each(|node| cluster.start_node(*node))?;
    for node in nodes {
        cluster.await_ready(*node).await?;
    }
    Ok(())
}
