//! Writes the results as a Markdown page and a JSON file.

use std::{
    fmt::Write,
    hash::{DefaultHasher, Hasher},
    io::ErrorKind,
    path::Path,
    process::Command,
    time::{Duration, Instant},
};

use anyhow::{Context, Result};
use serde::{Deserialize, Serialize};

use crate::results::{Measurement, Results, format_values};

/// The fixed parts of a results page.
pub(crate) struct Layout {
    /// The text before the tables.
    pub(crate) head: &'static str,
    /// The rows' numbers and titles.
    pub(crate) rows: &'static [(u8, &'static str)],
    /// By row: the bottlenecks that profiles showed where a target is missed.
    pub(crate) bottlenecks: &'static [(u8, &'static str)],
    /// Whether the tables have columns for baselines.
    pub(crate) has_baselines: bool,
}

/// The page that compares NovaCron with baselines.
pub(crate) const COMPARISON: Layout = Layout {
    head: "\
# Benchmarks

`make bench` writes this page and `benchmarks.json`; `make bench ROWS=1,2` takes these rows anew and leaves the others as they are. Clusters of three nodes and three etcd members run on one machine
beside the clients that load them: figures of one and the other are taken in turn, while the processes of the one that is
not loaded stand still, and what counts is their ratio. Both speak TLS among themselves and with their clients, both sync before they answer, both are asked at the
node that leads, over the same number of connections, with their default timing; etcd's clients show certificates, ours
show a credential and carry a request id. What etcd puts has as many bytes as our log takes for the same change, with all
that follows from it (rows 1 and 2), and 256 otherwise. “µs of processors” is what both processors worked in all, clients
and all nodes, for each answer. A figure is the median of the rounds, with the lowest and the highest. “Per s” is better
when higher, times are better when lower.

What is to be reached as a time or a rate by itself depends on the machine, and machines that others share are slower on some days: hence the rate at which one processor hashed. When a plain
file took 2.2 million entries a second (row 12; on 2026-11-30, of 9bf4e588b715), 10,000 requests a second were held with a p95 of 4.7 ms and a p99 of 13 ms (row 4), a node answered 0.73 s
after its start (row 8), who watched 100 changes a second heard within 45 ms (row 9), and an idle node used 1.23 % of a core (row 13).

",
    rows: &[
    (1, "Acknowledged changes, synced on a majority's disks before the answer"),
    (2, "The same over eight streams, beside calls to etcd"),
    (3, "Reads"),
    (4, "Reads and changes at a fixed rate"),
    (5, "Lists"),
    (6, "Many VMs that are wanted at once, on 102 simulated hosts"),
    (7, "Placement decisions of the planner by itself"),
    (8, "Memory, a restart, and snapshots"),
    (9, "Who watches everything: how late it hears of a change, from when that was asked for"),
    (10, "A leader is killed: time to the next acknowledged change"),
    (11, "A real guest: asked for, and moved, beside what `virsh` does with the same guest on the same hosts"),
    (12, "The log by itself"),
    (13, "Nobody asks for anything"),
    (14, "Traces are told to a collector, beside the same without"),
    (15, "The control plane by itself, over REST and without guests, beside Incus"),
    (16, "Rented machines: one provider is ill, beside the same while it is well; and all machines of a zone are looked at"),
    (17, "Disks of a real guest, beside `virsh` with a plain qcow2 file"),
],
    bottlenecks: &[
    (
        1,
        "Both processors are busy, with clients and all three nodes. Where 64 clients create VMs (perf) the leader had 41 % of them, each follower 20 %, the clients \
         12 %, and 5 % was idle. Applying entries took 28 %, on the three nodes together, HTTP/2, TLS and what admits and counts requests 29 %, actors 13 %, the log 5 % and \
         Raft 5 %: no large piece is left. A create is several entries of the log (it is asked for, placed and reported), and each is applied three times. What was tried, and what it \
         gave, is in [ADR 0016](adr/0016-optimisations-found-by-profiling-must-stay.md).",
    ),
    (
        2,
        "The processors again. Where 256 locks at a time come over streams (perf) the leader had 47 % of them, each follower 18 %, the clients 9 %, and 7 % was \
         idle. Applying entries took 20 %, the copies in sled 9 %, the log and Raft 5 % each, snapshots 4 %. VMs have more to be told than locks: a label is nearly twice as many \
         bytes of the log, and a create several entries of it. What was tried, and what it gave, is in [ADR 0016](adr/0016-optimisations-found-by-profiling-must-stay.md).",
    ),
    (
        4,
        "Both processors are busy: the leader has 46 % of them, the 256 who ask 31 %, each follower 7 % (perf). Of the leader's time making answers is 15 % and applying \
         changes 4 %; the rest is HTTP/2, TLS, the network and the log.",
    ),
    (
        5,
        "The whole list is ten pages, each asked for when the one before has been read: what makes, encrypts and reads them is one processor at a time. \
         100,000 VMs are on [the page of growth](growth.md).",
    ),
    (
        8,
        "Of memory: the log (up to 62,500 entries), 262,144 remembered requests, 100,000 events, and what the allocator keeps for later. 100,000 VMs are on [the page of growth](growth.md). \
         Snapshots are written by all three nodes at a time, one after the other without a pause; a cluster under load writes one after 50,000 entries.",
    ),
    (
        9,
        "With 100 changes a second 100,000 events are to be told each second, with 1,000 a million, by a node that shares two processors with those who read \
         them: they take 59 % of what is used, and the nodes 41 % (perf). An event is encoded once for all who see the same of it; what is left is HTTP/2, TLS and the network.",
    ),
    (
        11,
        "Here all three nodes and hypervisors run beside each other, and nodes have the timing that tests have: QEMU emulates. Ours, copy to switch, \
         is what the migration's steps in the log say; virsh's is the whole command.",
    ),
    (
        12,
        "An entry by itself wakes two threads, the one that writes and the one that asked. Many together cost processor time, for checksums and copies.",
    ),
    (
        15,
        "Incus makes empty containers with a directory each, ours are stopped VMs on simulated hosts. So this says how fast requests are decided, stored and answered, and \
         nothing of guests. Both are asked at the member that leads; Incus hands a request on to the member that has the instance. Incus is not stopped while ours is loaded.",
    ),
],
    has_baselines: true,
};

/// The date, commit and environment of a run.
#[derive(Clone, Debug, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct Environment {
    pub(crate) date: String,
    pub(crate) commit: String,
    pub(crate) machine: String,
    pub(crate) disk: String,
    pub(crate) etcd: String,
}

impl Environment {
    pub(crate) fn detect() -> Result<Environment> {
        let output_of = |program: &str, arguments: &[&str]| -> Result<String> {
            let output = Command::new(program).args(arguments).output();
            let output = output.with_context(|| format!("cannot run {program}"))?;
            Ok(String::from_utf8_lossy(&output.stdout).trim().to_owned())
        };
        let cpus = std::fs::read_to_string("/proc/cpuinfo")?;
        let model = cpus.lines().find_map(|line| line.strip_prefix("model name"));
        let model = model.map_or("unknown", |model| model.trim_start_matches([':', '\t', ' ']));
        let cores = std::thread::available_parallelism()?;
        let kernel = output_of("uname", &["-sr"])?;
        let etcd = output_of("etcd", &["--version"]).unwrap_or_default();
        let commit = output_of("git", &["describe", "--always", "--dirty", "--abbrev=12"])?;
        let disk = output_of("stat", &["--file-system", "--format", "%T", "/tmp"])?;
        Ok(Environment {
            date: jiff::Timestamp::now().strftime("%Y-%m-%d").to_string(),
            commit,
            machine: format!(
                "{cores} processors ({model}; one hashed {:.0} MiB/s by SipHash), {kernel}",
                hashed_mib_per_s()
            ),
            disk,
            etcd: etcd.lines().next().unwrap_or_default().replace(": ", " "),
        })
    }
}

/// Measures the current speed of one CPU. On a shared machine, absolute times mean little without it.
fn hashed_mib_per_s() -> f64 {
    const DURATION: Duration = Duration::from_millis(300);
    let block = vec![0x5a; 1 << 20];
    let (begun, mut hasher, mut blocks) = (Instant::now(), DefaultHasher::new(), 0_u32);
    while begun.elapsed() < DURATION {
        hasher.write(std::hint::black_box(&block));
        blocks += 1;
    }
    std::hint::black_box(hasher.finish());
    f64::from(blocks) / begun.elapsed().as_secs_f64()
}

/// The results of one run.
#[derive(Clone, Debug, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
struct Run {
    circumstances: Environment,
    figures: Vec<Measurement>,
}

/// Reads the earlier runs from a JSON file. Empty if the file does not exist.
fn earlier_runs(json: &Path) -> Result<Vec<Run>> {
    let bytes = match std::fs::read(json) {
        Err(error) if error.kind() == ErrorKind::NotFound => return Ok(Vec::new()),
        read => read.with_context(|| format!("cannot read {}", json.display()))?,
    };
    serde_json::from_slice(&bytes).with_context(|| {
        format!(
            "{} has no figures of an earlier run; remove it, or name another file",
            json.display()
        )
    })
}

/// Writes the page and the JSON file. Rows that this run did not measure keep their earlier results.
pub(crate) fn write(
    layout: &Layout,
    results: &Results,
    environment: &Environment,
    page: &Path,
    json: &Path,
) -> Result<()> {
    let mut runs = earlier_runs(json)?;
    for run in &mut runs {
        run.figures.retain(|old| results.figures.iter().all(|new| new.row != old.row));
    }
    runs.insert(0, Run { circumstances: environment.clone(), figures: results.figures.clone() });
    runs.retain(|run| !run.figures.is_empty());
    std::fs::write(json, serde_json::to_string_pretty(&runs)? + "\n")?;
    Ok(std::fs::write(page, text(layout, &runs)?)?)
}

fn text(layout: &Layout, runs: &[Run]) -> Result<String> {
    let mut text = layout.head.to_owned();
    for Run { circumstances, figures } in runs {
        let mut rows: Vec<u8> = figures.iter().map(|figure| figure.row).collect();
        rows.sort_unstable();
        rows.dedup();
        let rows: Vec<String> = rows.iter().map(u8::to_string).collect();
        let Environment { date, commit, machine, disk, etcd } = circumstances;
        let (s, rows) = (if rows.len() == 1 { "" } else { "s" }, rows.join(", "));
        write!(text, "- Row{s} {rows}: taken on {date} of {commit}, on {machine}, {disk}")?;
        let baseline =
            if layout.has_baselines { format!(", beside {etcd}") } else { String::new() };
        writeln!(text, "{baseline}.")?;
    }
    for (row, title) in layout.rows {
        let figures = runs.iter().flat_map(|run| &run.figures);
        let figures: Vec<&Measurement> = figures.filter(|figure| figure.row == *row).collect();
        if figures.is_empty() {
            continue;
        }
        writeln!(text, "\n## {row}. {title}\n")?;
        text.push_str(if layout.has_baselines { BASELINE_HEADER } else { HEADER });
        for figure in figures {
            let Measurement { case, unit, ours, .. } = figure;
            write!(text, "| {case} | {unit} | {} |", format_values(ours))?;
            if layout.has_baselines {
                write_baseline(&mut text, figure)?;
            }
            text.push('\n');
        }
        if let Some((_, bottlenecks)) = layout.bottlenecks.iter().find(|(of, _)| of == row) {
            writeln!(text, "\n{bottlenecks}")?;
        }
    }
    Ok(text)
}

/// Table headers, without and with a baseline.
const HEADER: &str = "| what | unit | |\n|---|---|---:|\n";
const BASELINE_HEADER: &str =
    "| what | unit | ours | beside | ratio | to reach | |\n|---|---|---:|---:|---:|---:|---|\n";

/// Appends the cells for baseline, ratio and target.
fn write_baseline(text: &mut String, figure: &Measurement) -> Result<()> {
    let baseline = match figure.baseline_name.as_str() {
        "" => "–".to_owned(),
        peer => format!("{peer} {}", format_values(&figure.baseline)),
    };
    let ratio = figure.ratio().map_or("–".to_owned(), |ratio| format!("{ratio:.2}"));
    let reached = match figure.is_met() {
        Some(true) => "reached",
        Some(false) => "**not reached**",
        None => "",
    };
    Ok(write!(text, " {baseline} | {ratio} | {} | {reached} |", figure.target)?)
}
