//! Rows 8 and 13: the resource usage of an idle node with many VMs, and its restart time.

use std::time::{Duration, Instant};

use anyhow::{Context, Result, ensure};

use crate::{
    load::TICKS_PER_S,
    novacron::{NODES, NovaCron},
    results::{Results, Target},
    row::writes::EtcdPut,
    test_bed::{RunConfig, TestBed},
};

/// Time for background work to end after a load. A node waits a minute before it writes its copy of the state to sled,
/// its embedded database.
pub(crate) const SETTLE_TIME: Duration = Duration::from_secs(90);

/// Initial timeout of a read attempt after a restart.
const ATTEMPT_TIMEOUT: Duration = Duration::from_millis(50);
const RESTART_TIMEOUT: Duration = Duration::from_secs(90);

pub(crate) async fn measure(bed: &mut TestBed, results: &mut Results) -> Result<()> {
    let case = format!("{} VMs or values", bed.config.vms);
    let mut put = EtcdPut::new(bed.channels(1).await?.remove(0));
    for value in 0..bed.config.vms {
        put.put(format!("vm-{value}")).await?;
    }
    tokio::time::sleep(SETTLE_TIME.min(bed.config.idle_duration * 2)).await;
    let pids = bed.ours.pids()?;
    bed.etcd.pause()?;
    let revision = bed.ours.revision().await?;
    let ours = IdleUsage::measure(&pids, bed.config.idle_duration).await?;
    let entries = bed.ours.revision().await? - revision;
    bed.etcd.resume(bed.config.settle_time).await?;
    bed.ours.pause()?;
    let etcd = IdleUsage::measure(&bed.etcd.pids(), bed.config.idle_duration).await?;
    bed.ours.resume(bed.config.settle_time).await?;
    let cpu = (ours.busiest_percent(), etcd.busiest_percent());
    results.add_with_baseline(
        13,
        &case,
        "% of a core, the busiest node",
        cpu,
        "etcd",
        Target::AtMost(2.0),
    );
    let entries = vec![entries as f64 / ours.seconds];
    results.add(13, &case, "log entries per s", entries, Target::AtMost(5.0));
    let written = |idle: &IdleUsage| idle.written_kib.map(|kib| kib / idle.seconds / NODES as f64);
    let written = (written(&ours).into_iter().collect(), written(&etcd).into_iter().collect());
    results.add_with_baseline(
        13,
        &case,
        "KiB per s to the disk, a node",
        written,
        "etcd",
        Target::None,
    );
    let memory = (ours.memory_mib(), etcd.memory_mib());
    results.add_with_baseline(
        8,
        &case,
        "MiB of memory, the largest node",
        memory,
        "etcd",
        Target::AtMost(256.0),
    );
    measure_restart(bed, results, &case).await
}

/// Measures idle usage with running VMs, whose usage their nodes sample every 10 s.
pub(crate) async fn measure_running(
    ours: &NovaCron,
    config: &RunConfig,
    results: &mut Results,
) -> Result<()> {
    let case = format!("{} VMs that run and are measured", config.vms);
    tokio::time::sleep(SETTLE_TIME.min(config.idle_duration * 2)).await;
    let revision = ours.revision().await?;
    let idle = IdleUsage::measure(&ours.pids()?, config.idle_duration).await?;
    let entries = ours.revision().await? - revision;
    let cpu = idle.busiest_percent();
    results.add(13, &case, "% of a core, the busiest node", cpu, Target::AtMost(0.5));
    let entries = vec![entries as f64 / idle.seconds];
    results.add(13, &case, "log entries per s", entries, Target::None);
    let written = idle.written_kib.map(|kib| kib / idle.seconds / NODES as f64);
    let written = written.into_iter().collect();
    results.add(13, &case, "KiB per s to the disk, a node", written, Target::None);
    let memory = idle.memory_mib();
    results.add(8, &case, "MiB of memory, the largest node", memory, Target::AtMost(150.0));
    Ok(())
}

/// Keeps only the maximum: if that meets a target, all nodes do.
fn keep_max(figures: Vec<f64>) -> Vec<f64> {
    figures.into_iter().max_by(f64::total_cmp).into_iter().collect()
}

/// Measures and records the restart time of a follower.
async fn measure_restart(bed: &mut TestBed, results: &mut Results, case: &str) -> Result<()> {
    let took = restart_times(&mut bed.ours, bed.config.rounds).await?;
    results.add(8, case, "s from a start to an answered read", took, Target::AtMost(1.0));
    Ok(())
}

/// Kills and restarts a follower `rounds` times. Returns each time from the start to the first successful read,
/// seconds.
pub(crate) async fn restart_times(ours: &mut NovaCron, rounds: usize) -> Result<Vec<f64>> {
    let mut took = Vec::new();
    for _ in 0..rounds {
        let (nodes, cluster) = (ours.nodes, &mut ours.cluster);
        let leader = cluster.leader().await?.context("there is no leader")?;
        let follower = (leader + 1) % nodes;
        cluster.kill(follower)?;
        let begun = Instant::now();
        cluster.start_node(follower)?;
        let endpoint = vec![cluster.access.endpoints[follower].clone()];
        // Use a new client for each attempt, to avoid its backoff. The timeout grows, so that a slow machine succeeds
        // too.
        let timeout = || ATTEMPT_TIMEOUT + begun.elapsed() / 20;
        while lab::status(&cluster.client_with(endpoint.clone(), timeout())?).await.is_err() {
            ensure!(
                begun.elapsed() < RESTART_TIMEOUT,
                "the node is not ready after {RESTART_TIMEOUT:?}"
            );
        }
        took.push(begun.elapsed().as_secs_f64());
    }
    Ok(took)
}

/// The resource usage of idle nodes.
pub(crate) struct IdleUsage {
    before: Vec<ProcessUsage>,
    after: Vec<ProcessUsage>,
    /// Data written to the disk by all processes. `None` if the kernel has no statistics for it.
    written_kib: Option<f64>,
    seconds: f64,
}

impl IdleUsage {
    pub(crate) async fn measure(pids: &[u32], duration: Duration) -> Result<IdleUsage> {
        let (before, kib, begun) = (ProcessUsage::of(pids)?, disk_written_kib(), Instant::now());
        tokio::time::sleep(duration).await;
        let written_kib = disk_written_kib().zip(kib).map(|(after, before)| after - before);
        let seconds = begun.elapsed().as_secs_f64();
        Ok(IdleUsage { before, after: ProcessUsage::of(pids)?, written_kib, seconds })
    }

    /// Returns the resident memory of the largest node.
    pub(crate) fn memory_mib(&self) -> Vec<f64> {
        keep_max(self.after.iter().map(|used| used.memory_mib).collect())
    }

    /// Returns the CPU usage of the busiest node, percent of one core.
    pub(crate) fn busiest_percent(&self) -> Vec<f64> {
        keep_max(self.cpu_percent())
    }

    fn cpu_percent(&self) -> Vec<f64> {
        let pairs = self.before.iter().zip(&self.after);
        pairs.map(|(before, after)| (after.cpu_s - before.cpu_s) / self.seconds * 100.0).collect()
    }
}

/// Returns the data written to the disk under /tmp since boot. Per-process counters can be a thousand times too high,
/// since one dirty page counts as its whole large folio.
fn disk_written_kib() -> Option<f64> {
    const SECTORS_PER_KIB: f64 = 2.0;
    let device = rustix::fs::stat("/tmp").ok()?.st_dev;
    let (major, minor) = (rustix::fs::major(device), rustix::fs::minor(device));
    let stat = std::fs::read_to_string(format!("/sys/dev/block/{major}:{minor}/stat")).ok()?;
    Some(stat.split_whitespace().nth(6)?.parse::<f64>().ok()? / SECTORS_PER_KIB)
}

/// Returns a process's CPU time so far, seconds.
pub(crate) fn cpu_seconds(pid: u32) -> Result<f64> {
    Ok(ProcessUsage::of_one(pid)?.cpu_s)
}

/// A process's CPU time so far, and its resident memory.
struct ProcessUsage {
    cpu_s: f64,
    memory_mib: f64,
}

impl ProcessUsage {
    fn of(pids: &[u32]) -> Result<Vec<ProcessUsage>> {
        pids.iter().map(|pid| ProcessUsage::of_one(*pid)).collect()
    }

    fn of_one(pid: u32) -> Result<ProcessUsage> {
        let read = |file: &str| std::fs::read_to_string(format!("/proc/{pid}/{file}"));
        let stat = read("stat")?;
        let after_name = stat.rsplit_once(')').context("a stat without a name")?.1;
        let ticks: Vec<f64> = after_name.split_whitespace().flat_map(str::parse).collect();
        // `utime` and `stime` are fields 14 and 15. The pid, name and state are not in `ticks`.
        let cpu_s = (ticks[10] + ticks[11]) / TICKS_PER_S;
        let parse_field = |text: &str, name: &str| -> Option<u64> {
            let line = text.lines().find_map(|line| line.strip_prefix(name))?;
            line.split_whitespace().next()?.parse().ok()
        };
        let memory_kib = parse_field(&read("status")?, "VmRSS:").context("no VmRSS")?;
        Ok(ProcessUsage { cpu_s, memory_mib: memory_kib as f64 / 1024.0 })
    }
}
