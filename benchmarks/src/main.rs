//! Benchmarks against etcd, `virsh` and a plain file. Each baseline is measured in the same run on the same machine.
#![allow(
    clippy::print_stdout,
    clippy::print_stderr,
    reason = "results are printed to the terminal"
)]

mod book;
mod compare;
mod etcd;
mod field;
mod growth;
mod incus;
mod load;
mod ours;
mod page;
mod rest;
mod row;
mod twin;

#[allow(missing_docs, clippy::all, reason = "generated from etcd's .proto file")]
mod api {
    tonic::include_proto!("etcdserverpb");
}

use std::{path::PathBuf, process::ExitCode};

use anyhow::{Context, Result, anyhow, ensure};
use clap::Parser;
use tokio::signal::unix::{SignalKind, signal};

use crate::{
    book::Book,
    field::{Extent, Field},
    incus::Incus,
    page::Circumstances,
    row::{
        append, control, disks, failover, guests, idle, lists, many, mixed, placement, reads,
        snapshots, traces, watches, writes,
    },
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
    fn extent(&self) -> Extent {
        if self.short { Extent::short() } else { Extent::whole(self.clients.clone()) }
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
        Err(error) => return failed(&error.into()),
    };
    // A signal drops the measurement, which stops the processes that it started.
    let measured = tokio::select! {
        measured = measure(&cli) => measured,
        _ = tokio::signal::ctrl_c() => Err(anyhow!("interrupted")),
        _ = terminate.recv() => Err(anyhow!("terminated")),
    };
    measured.map_or_else(|error| failed(&error), |()| ExitCode::SUCCESS)
}

fn failed(error: &anyhow::Error) -> ExitCode {
    eprintln!("benchmarks: {error:#}");
    ExitCode::FAILURE
}

/// Measures and writes the results, even if a row has failed.
async fn measure(cli: &Cli) -> Result<()> {
    if !cli.compare.is_empty() {
        let extent = Extent { rounds: cli.rounds, ..cli.extent() };
        return compare::compare(&cli.compare, &extent, !cli.no_idle).await;
    }
    let around = Circumstances::look()?;
    let in_memory = around.disk == "tmpfs" && !cli.short;
    ensure!(!in_memory, "/tmp is a tmpfs, where a sync costs nothing; mount a disk there");
    let mut book = Book::default();
    let me = std::env::current_exe()?;
    let programs = me.parent().context("the executable has no parent directory")?;
    let layout = if cli.growth { growth::PAGE } else { page::BESIDE_PEERS };
    let last = layout.rows.len();
    let known = cli.rows.iter().all(|row| (1..=last).contains(&usize::from(*row)));
    ensure!(known, "--row: there are rows 1 to {last}");
    let measured = if cli.page_only {
        Ok(())
    } else if cli.growth {
        let extent = if cli.short { growth::Extent::short() } else { growth::Extent::whole() };
        growth::measure(&extent, |rows| cli.wants(rows), programs, &mut book).await
    } else {
        rows(cli, programs.to_owned(), &mut book).await
    };
    // Measuring one row may yield partial results for another. They must not replace its complete older results.
    book.figures.retain(|figure| cli.wants(&[figure.row]));
    page::write(&layout, &book, &around, &cli.page, &cli.json)?;
    println!("{}", cli.page.display());
    measured
}

async fn rows(cli: &Cli, programs: PathBuf, book: &mut Book) -> Result<()> {
    let extent = cli.extent();
    let wanted = |rows: &[u8]| cli.wants(rows);
    if wanted(&[7]) {
        placement::measure(&extent, book)?;
    }
    if wanted(&[12]) {
        append::measure(&extent, book)?;
    }
    if wanted(&[6, 8, 13]) {
        many::measure(&extent, programs.clone(), book).await?;
    }
    if wanted(&[14]) {
        traces::measure(&extent, programs.clone(), book).await?;
    }
    if wanted(&[16]) {
        row::rented::measure(&extent, programs.clone(), book).await?;
    }
    if wanted(&[8]) {
        snapshots::measure(&extent, &programs, book).await?;
    }
    if wanted(&[3, 4, 5, 8, 9, 10, 13]) {
        let mut field = Field::start(programs.clone(), extent.clone()).await?;
        if wanted(&[10]) {
            failover::measure(&mut field, book).await?;
        }
        if wanted(&[3]) {
            reads::measure(&field, book).await?;
        }
        if wanted(&[4, 5, 8, 13]) {
            lists::measure(&field, book).await?;
        }
        if wanted(&[8, 13]) {
            idle::measure(&mut field, book).await?;
        }
        if wanted(&[4]) {
            mixed::measure(&field, book).await?;
        }
        if wanted(&[9]) {
            watches::measure(&field, book).await?;
        }
    }
    if wanted(&[1]) {
        writes::measure(&programs, &extent, book).await?;
    }
    if wanted(&[2]) {
        // Use a new cluster: the create loads fill one almost to its limit of VMs.
        let mut field = Field::start(programs.clone(), extent.clone()).await?;
        writes::measure_streams(&mut field, book).await?;
    }
    if wanted(&[15]) {
        match Incus::missing() {
            Some(why) => eprintln!("skipping row 15: {why}"),
            None => control::measure(&programs, &extent, book).await?,
        }
    }
    // Last, because the requirements of real guests may be missing.
    if wanted(&[11]) {
        guests::measure(&extent, &programs, book).await?;
    }
    if wanted(&[17]) {
        disks::measure(&extent, &programs, book).await?;
    }
    Ok(())
}
