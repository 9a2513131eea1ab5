//! Makes a real guest write to its disk, and observes how fast it does.

use std::{
    io::Write,
    os::unix::net::UnixStream,
    path::PathBuf,
    sync::atomic::{AtomicBool, Ordering},
    time::{Duration, Instant},
};

use anyhow::{Context, Result, ensure};
use lab::Cluster;

use crate::baseline_guest::{POLL_INTERVAL, TIMEOUT};

/// Amount written to measure the speed.
const WRITTEN_MIB: usize = 64;
/// Polling interval for the guest's write counter.
const SAMPLE_INTERVAL: Duration = Duration::from_micros(200);
/// How long the guest writes before and after a snapshot.
const MARGIN: Duration = Duration::from_millis(200);

/// Runs shell commands in a guest through its console.
pub(crate) struct GuestShell {
    socket: PathBuf,
    log: PathBuf,
    /// The QEMU process.
    pid: i32,
}

impl GuestShell {
    pub(crate) fn of(
        cluster: &Cluster,
        id: &str,
        file: impl Fn(&str) -> PathBuf,
    ) -> Result<GuestShell> {
        let pid = *cluster.guest_pids_of(0, id).first().context("its QEMU does not run")?;
        Ok(GuestShell { socket: file("console.sock"), log: file("console.log"), pid })
    }

    /// Waits until the shell responds. Input that arrives while it starts is lost.
    pub(crate) fn await_prompt(&self) -> Result<()> {
        let (begun, mut console) = (Instant::now(), UnixStream::connect(&self.socket)?);
        while !String::from_utf8_lossy(&std::fs::read(&self.log)?).contains("shell is ready") {
            ensure!(begun.elapsed() < TIMEOUT, "the guest's shell does not respond");
            writeln!(console, "\necho shell is r''eady")?;
            std::thread::sleep(Duration::from_secs(1));
        }
        Ok(())
    }

    /// Writes the range number `range` of the disk. Returns the speed, MiB/s.
    pub(crate) fn write(&self, range: usize) -> Result<f64> {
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
    pub(crate) fn longest_write_stall(
        &self,
        action: impl FnOnce() -> Result<String>,
    ) -> Result<f64> {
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
