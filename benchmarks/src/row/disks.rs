//! Row 17: disks of real guests. Measures the write stall during a snapshot, the write speed with many layers, and the
//! time to clone. The baseline is the same guest under `virsh`, on a plain qcow2 file.

use std::{
    io::Write,
    os::unix::net::UnixStream,
    path::{Path, PathBuf},
    process::Command,
    sync::atomic::{AtomicBool, Ordering},
    time::{Duration, Instant},
};

use anyhow::{Context, Result, ensure};
use lab::{Cluster, ClusterOptions, Guest, Hosts};

use crate::{
    baseline_guest::{BaselineGuest, DOMAIN_NAME, POLL_INTERVAL, TIMEOUT, await_up},
    results::{Results, Target},
    test_bed::RunConfig,
};

/// Size of the guest's disk. Little of it is written.
const DISK_MIB: u32 = 10 * 1024;
/// Amount written to measure the speed.
const WRITTEN_MIB: usize = 64;
/// The numbers of layers to measure.
const LAYERS: [usize; 3] = [1, 8, 31];
/// Polling interval for the guest's write counter.
const SAMPLE_INTERVAL: Duration = Duration::from_micros(200);
/// How long the guest writes before and after a snapshot.
const MARGIN: Duration = Duration::from_millis(200);

/// Measures the row, if this machine can run guests.
pub(crate) async fn measure(
    config: &RunConfig,
    programs: &Path,
    results: &mut Results,
) -> Result<()> {
    if let Err(reason) = lab::is_possible() {
        println!("17  is not measured: {reason}");
        return Ok(());
    }
    let guest = Guest::build(programs)?;
    let cluster = Cluster::start(ClusterOptions::new(1, Hosts::Real, programs.to_owned()), |_| ());
    let cluster = cluster.await?;
    guest.import(&cluster, "tiny")?;
    let disk = format!("{DISK_MIB}M");
    let vm = ["vm", "create", "db", "--image", "tiny", "--memory", "96M", "--disk", &disk];
    cluster.novacron(0, &[&vm[..], &["--cmdline", "g.tick=0"]].concat())?;
    let shown = cluster.novacron(0, &["vm", "get", "db", "-o", "json"])?;
    let shown: serde_json::Value = serde_json::from_str(&shown)?;
    let id = shown["id"].as_str().context("the VM has no id")?;
    let directory = cluster.instance_directory(0, id);
    await_up(&directory.join("console.log"), Instant::now()).await?;
    let baseline = BaselineGuest::from_model(&cluster, 0, id)?;
    create_plain_disk(&baseline.file("disk-0.qcow2"))?;
    baseline.boot(&cluster, 0).await?;
    let ours = GuestShell::of(&cluster, id, |name| directory.join(name))?;
    let theirs = GuestShell::of(&cluster, &baseline.id, |name| PathBuf::from(baseline.file(name)))?;

    let (mut stalls, mut baseline_values) = (Vec::new(), Vec::new());
    for round in 0..config.guest_rounds {
        let name = format!("s{round}");
        let snapshot = || cluster.novacron(0, &["snapshot", "create", "db", &name]);
        stalls.push(ours.longest_write_stall(snapshot)?);
        cluster.novacron(0, &["snapshot", "delete", "db", &name])?;
        let arguments = ["snapshot-create-as", DOMAIN_NAME, &name, "--disk-only", "--no-metadata"];
        baseline_values.push(theirs.longest_write_stall(|| cluster.virsh(0, &arguments))?);
    }
    let case = "a snapshot while the guest writes";
    let (values, target) = ((stalls, baseline_values), Target::TimesAtMost(1.0));
    results.add_with_baseline(17, case, "ms without a write", values, "virsh", target);

    let (mut layers, mut range) = (1, 0);
    for wanted in LAYERS {
        while layers < wanted {
            ours.write(0)?;
            cluster.novacron(0, &["snapshot", "create", "db", &format!("l{layers}")])?;
            layers += 1;
        }
        let (mut rates, mut baseline_values) = (Vec::new(), Vec::new());
        for _ in 0..config.rounds {
            // Always write to a range that is unallocated in the file or the top layer.
            range += 1;
            rates.push(ours.write(range)?);
            baseline_values.push(theirs.write(range)?);
        }
        let case = format!("writes with {wanted} layers");
        let (values, target) = ((rates, baseline_values), Target::TimesAtLeast(0.9));
        results.add_with_baseline(17, &case, "MiB/s", values, "plain qcow2", target);
    }

    let mut took = Vec::new();
    for round in 0..config.guest_rounds {
        let name = format!("clone-{round}");
        let begun = Instant::now();
        cluster.novacron(0, &["vm", "create", &name, "--from", "db/l1"])?;
        took.push(begun.elapsed().as_secs_f64());
        cluster.novacron(0, &["vm", "delete", &name])?;
    }
    results.add(17, "a clone of 10 GiB, until its guest starts", "s", took, Target::AtMost(1.0));
    baseline.delete(&cluster, 0)
}

/// Creates an empty qcow2 disk without a backing file.
fn create_plain_disk(file: &str) -> Result<()> {
    let mut image = Command::new("qemu-img");
    let command = image.args(["create", "-q", "-f", "qcow2", file, &format!("{DISK_MIB}M")]);
    ensure!(command.status()?.success(), "qemu-img cannot create a disk");
    Ok(())
}

/// Runs shell commands in a guest through its console.
struct GuestShell {
    socket: PathBuf,
    log: PathBuf,
    /// The QEMU process.
    pid: i32,
}

impl GuestShell {
    fn of(cluster: &Cluster, id: &str, file: impl Fn(&str) -> PathBuf) -> Result<GuestShell> {
        let pid = *cluster.guest_pids_of(0, id).first().context("its QEMU does not run")?;
        Ok(GuestShell { socket: file("console.sock"), log: file("console.log"), pid })
    }

    /// Writes the range number `range` of the disk. Returns the speed, MiB/s.
    fn write(&self, range: usize) -> Result<f64> {
        let seek = range * WRITTEN_MIB;
        let begun = Instant::now();
        self.run(&format!(
            "dd if=/dev/zero of=/dev/vda bs=1M count={WRITTEN_MIB} seek={seek} oflag=direct"
        ))?;
        Ok(WRITTEN_MIB as f64 / begun.elapsed().as_secs_f64())
    }

    /// Runs a command in the guest and waits for it.
    fn run(&self, command: &str) -> Result<()> {
        let marker_count = || -> Result<usize> {
            let text = std::fs::read(&self.log)?;
            Ok(String::from_utf8_lossy(&text).matches("it has ended").count())
        };
        let (before, begun) = (marker_count()?, Instant::now());
        // Keep the socket open, or unread input is lost. The quotes keep the echoed input from matching the marker.
        let mut console = UnixStream::connect(&self.socket)?;
        writeln!(console, "{command}\necho it has e''nded")?;
        while marker_count()? == before {
            ensure!(begun.elapsed() < TIMEOUT, "timed out in the guest: {command}");
            std::thread::sleep(POLL_INTERVAL);
        }
        Ok(())
    }

    /// Returns the guest's longest write stall while `action` runs, ms.
    fn longest_write_stall(&self, action: impl FnOnce() -> Result<String>) -> Result<f64> {
        self.run("while [ ! -e /stop ]; do dd if=/dev/zero of=/dev/vda bs=4k count=1000 oflag=direct; done 2>/dev/null &")?;
        let finished = AtomicBool::new(false);
        let longest = std::thread::scope(|scope| {
            let watch = scope.spawn(|| -> Result<Duration> {
                let (mut written, mut since) = (self.written()?, Instant::now());
                let mut longest = Duration::ZERO;
                while !finished.load(Ordering::Relaxed) {
                    std::thread::sleep(SAMPLE_INTERVAL);
                    let now = self.written()?;
                    if now != written {
                        longest = longest.max(since.elapsed());
                        (written, since) = (now, Instant::now());
                    }
                }
                Ok(longest)
            });
            std::thread::sleep(MARGIN);
            let done = action();
            std::thread::sleep(MARGIN);
            finished.store(true, Ordering::Relaxed);
            done.and(watch.join().expect("it does not panic"))
        });
        self.run("touch /stop; wait; rm /stop")?;
        Ok(longest?.as_secs_f64() * 1_000.0)
    }

    /// Returns the bytes that QEMU has written.
    fn written(&self) -> Result<u64> {
        let counts = std::fs::read_to_string(format!("/proc/{}/io", self.pid))?;
        let written = counts.lines().find_map(|line| line.strip_prefix("write_bytes: "));
        Ok(written.context("the kernel does not count writes")?.parse()?)
    }
}
