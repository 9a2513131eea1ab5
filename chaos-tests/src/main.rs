//! The command line for fault tests, simulations and soak tests.
#![allow(
    clippy::print_stdout,
    clippy::print_stderr,
    reason = "a run reports to the terminal"
)]

use std::{
    os::unix::process::{CommandExt, ExitStatusExt},
    path::PathBuf,
    process::ExitCode,
    sync::atomic::{AtomicU64, Ordering},
    time::{Duration, Instant},
};

use anyhow::{Context, Result, bail};
use clap::{Args, Parser, Subcommand};
use lab::InjectedBug;
use novacron_chaos_tests::{
    Plan, RentingPlan, SimulationPlan, Soak, Summary, is_possible, judge_file, notices, rent, run,
    simulate,
};

/// Runs clusters of real processes under faults, and checks their invariants.
#[derive(Parser)]
#[command(version)]
struct Cli {
    #[command(subcommand)]
    command: Command,
}

#[derive(Subcommand)]
enum Command {
    /// Run one test with random faults of every kind, several at a time.
    Run(Run),
    /// Repeat a run with the same random choices. The leaders may differ.
    Replay {
        /// The seed that the run printed.
        seed: u64,
        #[command(flatten)]
        options: Options,
    },
    /// Inject each known bug in turn, and run until it is detected.
    Planted(Planted),
    /// Rent machines from five simulated providers, under every cloud fault and node kills. Needs no root.
    Rent(Renting),
    /// Simulate clusters deterministically, one for each seed.
    Simulate(Simulate),
    /// Repeat runs up to a total time under faults. Resumes an interrupted series.
    Soak(Soaking),
    /// Check a saved history.
    Judge {
        /// A `history.jsonl`.
        history: PathBuf,
    },
}

#[derive(Args)]
struct Soaking {
    /// The total time under faults, hours.
    #[arg(long)]
    hours: f64,
    /// How long each run is, minutes.
    #[arg(long, default_value_t = 30)]
    segment_minutes: u64,
    /// How many nodes.
    #[arg(long, default_value_t = 5, value_parser = clap::value_parser!(u8).range(5..=9))]
    nodes: u8,
    /// The binary of an earlier version that the nodes of each run start with; they are upgraded one by one.
    #[arg(long, value_name = "NOVACRON")]
    previous: Option<PathBuf>,
    /// The output directory, which also has the results so far.
    #[arg(long, default_value = "target/soak")]
    out: PathBuf,
}

#[derive(Args)]
struct Renting {
    /// The seed of all random choices; random by default.
    #[arg(long)]
    seed: Option<u64>,
    /// How many VMs to create.
    #[arg(long, default_value_t = 1_000)]
    vms: usize,
    /// The bug to inject. The run ends when it is detected, and fails if it is not.
    #[arg(long = "break", value_name = "WHAT", value_parser = bug, default_value = "nothing")]
    bug: InjectedBug,
    /// Where to keep the history.
    #[arg(long, default_value = "target/chaos")]
    out: PathBuf,
}

#[derive(Args)]
struct Simulate {
    /// The first seed; random by default.
    #[arg(long)]
    seed: Option<u64>,
    /// How many seeds, one after the other.
    #[arg(long, default_value_t = 1)]
    count: u64,
    /// Stop at the first seed that fails.
    #[arg(long)]
    stop_at_first: bool,
    /// How many nodes.
    #[arg(long, default_value_t = 5, value_parser = clap::value_parser!(u8).range(3..=9))]
    nodes: u8,
    /// How long to inject faults, seconds of simulated time.
    #[arg(long, default_value_t = 60)]
    seconds: u64,
    /// The bug to inject. Some seed must then detect it.
    #[arg(long = "break", value_name = "WHAT", value_parser = bug, default_value = "nothing")]
    bug: InjectedBug,
    /// The file for the trace, one event per line. Only for one seed.
    #[arg(long)]
    trace: Option<PathBuf>,
    /// Marks the child process that runs the simulation.
    #[arg(long, hide = true)]
    inside: bool,
}

#[derive(Args)]
struct Planted {
    /// How long each bug may stay undetected, seconds under faults.
    #[arg(long, default_value_t = 600)]
    seconds: u64,
    /// The output directory.
    #[arg(long, default_value = "target/chaos")]
    out: PathBuf,
}

#[derive(Args)]
struct Run {
    /// The seed of all random choices; random by default.
    #[arg(long)]
    seed: Option<u64>,
    #[command(flatten)]
    options: Options,
}

#[derive(Args)]
struct Options {
    /// How many nodes.
    #[arg(long, default_value_t = 5, value_parser = clap::value_parser!(u8).range(5..=9))]
    nodes: u8,
    /// How long to inject faults, seconds.
    #[arg(long, default_value_t = 300)]
    seconds: u64,
    /// The binary of an earlier version that all nodes start with; they are upgraded one by one.
    #[arg(long, value_name = "NOVACRON")]
    previous: Option<PathBuf>,
    /// The bug to inject. The run ends when it is detected, and fails if it is not.
    #[arg(long = "break", value_name = "WHAT", value_parser = bug, default_value = "nothing")]
    bug: InjectedBug,
    /// Where to keep the history, the summary and the page.
    #[arg(long, default_value = "target/chaos")]
    out: PathBuf,
}

fn bug(text: &str) -> Result<InjectedBug, String> {
    let all = || {
        [InjectedBug::Nothing]
            .into_iter()
            .chain(InjectedBug::NODE)
            .chain([InjectedBug::RestoresLeader, InjectedBug::RetryWithoutLooking])
    };
    let known: Vec<String> = all().map(|bug| bug.to_string()).collect();
    let found = all().find(|bug| bug.to_string() == text);
    found.ok_or_else(|| format!("it must be one of {}", known.join(", ")))
}

#[tokio::main]
async fn main() -> ExitCode {
    match execute(Cli::parse().command).await {
        Ok(code) => code,
        Err(error) => {
            println!("the run was aborted: {error:#}");
            ExitCode::from(2)
        }
    }
}

/// Returns exit code 0 only if the run is conclusive and has no violation, else 1.
async fn execute(command: Command) -> Result<ExitCode> {
    match command {
        Command::Run(Run { seed, options }) => {
            make(seed.unwrap_or_else(|| fastrand::u64(..)), options).await
        }
        Command::Replay { seed, options } => make(seed, options).await,
        Command::Planted(Planted { seconds, out }) => {
            let mut code = ExitCode::SUCCESS;
            for bug in InjectedBug::NODE {
                println!("{bug}");
                let options = Options { nodes: 5, seconds, previous: None, bug, out: out.clone() };
                if make(fastrand::u64(..), options).await? != ExitCode::SUCCESS {
                    println!("{bug} was not detected");
                    code = ExitCode::FAILURE;
                }
            }
            if !simulation_notices(InjectedBug::RestoresLeader)? {
                code = ExitCode::FAILURE;
            }
            // Only a renting run can detect this bug.
            let bug = InjectedBug::RetryWithoutLooking;
            println!("{bug}");
            if make_rented(Renting { seed: None, vms: 20, bug, out }).await? != ExitCode::SUCCESS {
                println!("{bug} was not detected");
                code = ExitCode::FAILURE;
            }
            Ok(code)
        }
        Command::Rent(renting) => make_rented(renting).await,
        Command::Simulate(asked) if asked.inside => simulate_all(&asked),
        Command::Simulate(asked) => simulate_apart(&asked),
        Command::Soak(soaking) => soak(soaking).await,
        Command::Judge { history } => {
            let judgement = judge_file(&history)
                .with_context(|| format!("cannot read {}", history.display()))?;
            println!("{}", serde_json::to_string_pretty(&judgement)?);
            let good = judgement.violations.is_empty() && judgement.undecided.is_empty();
            Ok(if good { ExitCode::SUCCESS } else { ExitCode::FAILURE })
        }
    }
}

const SIGABRT: i32 = 6;

/// Simulates in a child process, since injected bugs and stopped clocks apply to a whole process. Real time must not
/// pass there: the HTTP/2 library expires streams by it, which changes the order in which the waiters on a broken
/// connection are woken.
fn simulate_apart(asked: &Simulate) -> Result<ExitCode> {
    if asked.trace.is_some() && asked.count > 1 {
        bail!("--trace is for one seed");
    }
    let mut apart = std::process::Command::new(std::env::current_exe()?);
    apart.args(std::env::args_os().skip(1)).arg("--inside").envs(asked.bug.environment());
    if asked.seed.is_none() {
        // With stopped clocks, the child would always draw the same seed.
        apart.args(["--seed", &fastrand::u64(..1 << 48).to_string()]);
    }
    match lab::stopped_clocks() {
        Ok(stopped) => drop(apart.envs(stopped)),
        Err(why) => eprintln!("a seed may not repeat exactly: {why}"),
    }
    if asked.bug == InjectedBug::Nothing {
        return Err(apart.exec().into());
    }
    let ended = apart.status()?;
    // A leader panics if it finds a log shorter than before, and a second panic during unwinding aborts the process.
    let aborted = ended.signal() == Some(SIGABRT) && asked.bug == InjectedBug::NeverSyncs;
    let noticed = ended.code() == Some(1) || aborted;
    println!("{} was {}detected", asked.bug, if noticed { "" } else { "not " });
    Ok(if noticed { ExitCode::SUCCESS } else { ExitCode::FAILURE })
}

/// Whether any of many simulated seeds detects a bug. Real processes cannot trigger it: a restart takes longer than an
/// election.
fn simulation_notices(bug: InjectedBug) -> Result<bool> {
    const SEEDS: &str = "100";
    let begun = Instant::now();
    println!("{bug}, simulated");
    let mut simulate = std::process::Command::new(std::env::current_exe()?);
    simulate.args(["simulate", "--count", SEEDS, "--break", &bug.to_string()]);
    let noticed = simulate.status()?.success();
    println!("after {:.0?}", begun.elapsed());
    Ok(noticed)
}

/// Simulates every seed, on as many threads as there are processors.
fn simulate_all(asked: &Simulate) -> Result<ExitCode> {
    let stops = asked.stop_at_first || asked.bug != InjectedBug::Nothing;
    let first = asked.seed.unwrap_or_else(|| fastrand::u64(..1 << 48));
    let next = AtomicU64::new(first);
    let bad = AtomicU64::new(0);
    let threads = std::thread::available_parallelism()?.get();
    let work = || -> Result<()> {
        loop {
            let seed = next.fetch_add(1, Ordering::Relaxed);
            let found = stops && bad.load(Ordering::Relaxed) > 0;
            if seed >= first + asked.count || found {
                return Ok(());
            }
            let plan = SimulationPlan {
                seed,
                nodes: asked.nodes.into(),
                storm: Duration::from_secs(asked.seconds),
                trace: asked.trace.clone(),
            };
            let simulated = simulate(&plan)?;
            println!("{}", serde_json::to_string(&simulated)?);
            let well = if asked.bug == InjectedBug::Nothing {
                simulated.is_good()
            } else {
                !notices(asked.bug, &simulated.violations)
            };
            if !well {
                bad.fetch_add(1, Ordering::Relaxed);
            }
        }
    };
    std::thread::scope(|scope| {
        let workers: Vec<_> = (0..threads).map(|_| scope.spawn(work)).collect();
        workers.into_iter().try_for_each(|worker| {
            worker.join().map_err(|_| anyhow::anyhow!("a simulation panicked"))?
        })
    })?;
    let bad = bad.into_inner();
    println!("{bad} of {} seeds failed", next.into_inner().min(first + asked.count) - first);
    Ok(if bad == 0 { ExitCode::SUCCESS } else { ExitCode::FAILURE })
}

/// Runs a soak test. Stops at the first run that fails.
async fn soak(
    Soaking { hours, segment_minutes, nodes, previous, out }: Soaking,
) -> Result<ExitCode> {
    let mut soak = Soak::load(&out)?;
    while (soak.storm_s() as f64) < hours * 3_600.0 {
        let options = Options {
            nodes,
            seconds: segment_minutes * 60,
            previous: previous.clone(),
            bug: InjectedBug::Nothing,
            out: out.clone(),
        };
        let summary = summarize(fastrand::u64(..), options).await?;
        soak.add(&summary, &out)?;
        if !summary.is_good() {
            println!("{soak}");
            return Ok(ExitCode::FAILURE);
        }
    }
    println!("{soak}");
    Ok(ExitCode::SUCCESS)
}

async fn make(seed: u64, options: Options) -> Result<ExitCode> {
    let bug = options.bug;
    let summary = summarize(seed, options).await?;
    let good = if bug == InjectedBug::Nothing {
        summary.is_good()
    } else {
        notices(bug, &summary.violations)
    };
    Ok(if good { ExitCode::SUCCESS } else { ExitCode::FAILURE })
}

/// Runs the renting test. With an injected bug, it succeeds only if the bug is detected.
async fn make_rented(Renting { seed, vms, bug, out }: Renting) -> Result<ExitCode> {
    let seed = seed.unwrap_or_else(|| fastrand::u64(..));
    let out = out.join(format!("rent-{seed}"));
    let plan = RentingPlan { seed, vms, bug, programs: programs()?, out };
    println!("seed {seed}");
    let rented = rent(&plan, |step| println!("{step}")).await?;
    println!("{rented}");
    let good = if bug == InjectedBug::Nothing {
        rented.is_good()
    } else {
        notices(bug, &rented.violations)
    };
    Ok(if good { ExitCode::SUCCESS } else { ExitCode::FAILURE })
}

/// Returns this binary's directory, which has all the others.
fn programs() -> Result<PathBuf> {
    let me = std::env::current_exe()?;
    Ok(me.parent().context("this program has no directory")?.to_owned())
}

async fn summarize(seed: u64, options: Options) -> Result<Summary> {
    if let Err(why) = is_possible() {
        bail!("{why}");
    }
    // Nodes have their own working directories, so the path must be absolute.
    let whole = |file: PathBuf| {
        file.canonicalize().with_context(|| format!("cannot find {}", file.display()))
    };
    let previous = options.previous.map(whole);
    let plan = Plan {
        seed,
        nodes: usize::from(options.nodes),
        storm: Duration::from_secs(options.seconds),
        previous: previous.transpose()?,
        bug: options.bug,
        programs: programs()?,
        out: options.out.join(format!("{seed}-{}", options.bug).trim_end_matches("-nothing")),
    };
    println!("seed {seed}");
    let summary = run(&plan, |step| println!("{step}")).await?;
    println!("{summary}\n{}", plan.out.join("index.html").display());
    Ok(summary)
}
