//! Benchmarks against etcd, `virsh` and a plain file. Each baseline is measured in the same run on the same machine. A
//! "row" is one numbered benchmark of docs/testing/benchmarks.md.
#![allow(
    clippy::print_stdout,
    clippy::print_stderr,
    reason = "results are printed to the terminal"
)]

mod baseline_guest;
mod compare;
mod etcd;
mod growth;
mod guest_shell;
mod incus;
mod load;
mod novacron;
mod page;
mod rest;
mod results;
mod row;
mod test_bed;

#[allow(missing_docs, clippy::all, reason = "generated from etcd's .proto file")]
mod api {
    tonic::include_proto!("etcdserverpb");
}

use std::{
    path::{Path, PathBuf},
    process::ExitCode,
};

use anyhow::{Context, Result, anyhow, ensure};
use clap::Parser;
use tokio::signal::unix::{SignalKind, signal};

use crate::{
    incus::Incus,
    page::Environment,
    results::Results,
    row::{
        append, control, disks, failover, guests, idle, lists, many, mixed, placement, reads,
        snapshots, traces, watches, writes,
    },
    test_bed::{RunConfig, TestBed},
};

/// The clients share the CPUs with the servers, so a faster allocator distorts the results less.
#[global_allocator]
static ALLOCATOR: mimalloc::MiMalloc = mimalloc::MiMalloc;

/// Benchmarks NovaCron against comparable systems and writes a report.
#[derive(Parser)]
#[command(version)]
struct Cli {
    /// Run only the rows with these numbers.
    #[arg(long = "row", value_name = "N", value_delimiter = ',')]
    rows: Vec<u8>,
    /// The numbers of concurrent clients.
    #[arg(long, value_name = "N", value_delimiter = ',', default_values_t = [1, 16, 64, 256])]
    clients: Vec<usize>,
    /// Measure how NovaCron alone scales with nodes, VMs and network latency.
    #[arg(long, conflicts_with = "clients")]
    growth: bool,
    /// Regenerate the report from existing results, without measuring.
    #[arg(long, conflicts_with_all = ["rows", "clients", "short"])]
    page_only: bool,
    /// Compare builds in alternating runs and print a table. Each directory holds the programs of one build.
    #[arg(long, value_name = "DIRECTORY", value_delimiter = ',', conflicts_with_all = ["rows", "growth"])]
    compare: Vec<PathBuf>,
    /// How often each build is measured.
    #[arg(long, value_name = "N", default_value_t = 5, requires = "compare")]
    rounds: usize,
    /// Skip the idle clusters in the comparison.
    #[arg(long, requires = "compare")]
    no_idle: bool,
    /// Run a quick smoke test; its results are not meaningful.
    #[arg(long)]
    short: bool,
    /// Where to write the report.
    #[arg(long, value_name = "FILE", default_value = "target/benchmarks.md")]
    page: PathBuf,
    /// Where to write the results as JSON.
    #[arg(long, value_name = "FILE", default_value = "target/benchmarks.json")]
    json: PathBuf,
}

impl Cli {
    fn config(&self) -> RunConfig {
        if self.short { RunConfig::short() } else { RunConfig::full(self.clients.clone()) }
    }

    /// Whether any of these rows is selected.
    fn wants(&self, rows: &[u8]) -> bool {
        self.rows.is_empty() || rows.iter().any(|row| self.rows.contains(row))
    }
}

#[tokio::main]
async fn main() -> ExitCode {
    let cli = Cli::parse();
    let mut terminate = match signal(SignalKind::terminate()) {
        Ok(terminate) => terminate,
        Err(error) => return print_failure(&error.into()),
    };
    // A signal drops the measuring future, which stops the processes that it started.
    let measured = tokio::select! {
        measured = measure(&cli) => measured,
        _ = tokio::signal::ctrl_c() => Err(anyhow!("interrupted")),
        _ = terminate.recv() => Err(anyhow!("terminated")),
    };
    measured.map_or_else(|error| print_failure(&error), |()| ExitCode::SUCCESS)
}

fn print_failure(error: &anyhow::Error) -> ExitCode {
    eprintln!("benchmarks: {error:#}");
    ExitCode::FAILURE
}

/// Measures and writes the results, even if a row has failed.
async fn measure(cli: &Cli) -> Result<()> {
    if !cli.compare.is_empty() {
        let config = RunConfig { rounds: cli.rounds, ..cli.config() };
        return compare::compare(&cli.compare, &config, !cli.no_idle).await;
    }
    let environment = Environment::detect()?;
    let in_memory = environment.disk == "tmpfs" && !cli.short;
    ensure!(!in_memory, "/tmp is a tmpfs, where a sync costs nothing; mount a disk there");
    let mut results = Results::default();
    let executable = std::env::current_exe()?;
    let programs = executable.parent().context("the executable has no parent directory")?;
    let layout = if cli.growth { growth::PAGE } else { page::COMPARISON };
    let last = layout.rows.len();
    let known = cli.rows.iter().all(|row| (1..=last).contains(&usize::from(*row)));
    ensure!(known, "--row: there are rows 1 to {last}");
    let measured = if cli.page_only {
        Ok(())
    } else if cli.growth {
        let config =
            if cli.short { growth::GrowthConfig::short() } else { growth::GrowthConfig::full() };
        growth::measure(&config, |rows| cli.wants(rows), programs, &mut results).await
    } else {
        rows(cli, programs.to_owned(), &mut results).await
    };
    // Measuring one row may yield partial results for another. They must not replace its complete older results.
    results.figures.retain(|figure| cli.wants(&[figure.row]));
    page::write(&layout, &results, &environment, &cli.page, &cli.json)?;
    println!("{}", cli.page.display());
    measured
}

async fn rows(cli: &Cli, programs: PathBuf, results: &mut Results) -> Result<()> {
    let config = cli.config();
    let wanted = |rows: &[u8]| cli.wants(rows);
    if wanted(&[7]) {
        placement::measure(&config, results)?;
    }
    if wanted(&[12]) {
        append::measure(&config, results)?;
    }
    if wanted(&[6, 8, 13]) {
        many::measure(&config, programs.clone(), results).await?;
    }
    if wanted(&[14]) {
        traces::measure(&config, programs.clone(), results).await?;
    }
    if wanted(&[16]) {
        row::rented::measure(&config, programs.clone(), results).await?;
    }
    if wanted(&[20]) {
        row::advice::measure(&config, programs.clone(), results).await?;
    }
    if wanted(&[18]) {
        row::costs::measure(&config, &programs, results).await?;
    }
    if wanted(&[8]) {
        snapshots::measure(&config, &programs, results).await?;
    }
    if wanted(&[3, 4, 5, 8, 9, 10, 13]) {
        let mut bed = TestBed::start(programs.clone(), config.clone()).await?;
        if wanted(&[10]) {
            failover::measure(&mut bed, results).await?;
        }
        if wanted(&[3]) {
            reads::measure(&bed, results).await?;
        }
        if wanted(&[4, 5, 8, 13]) {
            lists::measure(&bed, results).await?;
        }
        if wanted(&[8, 13]) {
            idle::measure(&mut bed, results).await?;
        }
        if wanted(&[4]) {
            mixed::measure(&bed, results).await?;
        }
        if wanted(&[9]) {
            watches::measure(&bed, results).await?;
        }
    }
    if wanted(&[1]) {
        writes::measure(&programs, &config, results).await?;
    }
    if wanted(&[2]) {
        // Use a new cluster: the create loads fill one almost to its limit of VMs.
        let mut bed = TestBed::start(programs.clone(), config.clone()).await?;
        writes::measure_streams(&mut bed, results).await?;
    }
    if wanted(&[15]) {
        match Incus::unavailable_reason() {
            Some(reason) => eprintln!("skipping row 15: {reason}"),
            None => control::measure(&programs, &config, results).await?,
        }
    }
    // Last, because the requirements of real guests may be missing.
    guest_rows(cli, &programs, results).await
}

async fn guest_rows(cli: &Cli, programs: &Path, results: &mut Results) -> Result<()> {
    let config = cli.config();
    if cli.wants(&[11]) {
        guests::measure(&config, programs, results).await?;
    }
    if cli.wants(&[17]) {
        disks::measure(&config, programs, results).await?;
    }
    if cli.wants(&[19]) {
        row::backups::measure(&config, programs, results).await?;
    }
    Ok(())
}
