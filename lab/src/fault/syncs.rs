//! Makes a process's fsync calls fail or take longer, with strace's fault injection.

use std::{
    path::{Path, PathBuf},
    process::{Child, Command, Stdio},
    time::{Duration, Instant},
};

use anyhow::{Context, Result};
use eventually::Wait;
use rustix::process::{Pid, Signal, kill_process};

use crate::programs;

/// A fault of `fsync` and `fdatasync`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum SyncFault {
    /// They fail with EIO.
    Fail,
    /// Each is delayed by this time.
    Delay(Duration),
}

impl SyncFault {
    fn strace_option(self) -> String {
        match self {
            SyncFault::Fail => "error=EIO".to_owned(),
            SyncFault::Delay(by) => format!("delay_exit={}", by.as_micros()),
        }
    }
}

/// Checks that strace is installed.
///
/// # Errors
/// If it is not, with the reason.
pub fn is_possible() -> Result<(), String> {
    programs::require(&["strace"])
}

/// Injects faults into syncs until it is ended or dropped.
pub struct SyncFaultInjector {
    tracer: Child,
    trace_file: PathBuf,
}

/// The timeout for strace to detach cleanly.
const DETACH_TIMEOUT: Duration = Duration::from_secs(2);

impl SyncFaultInjector {
    pub(crate) fn begin(pid: u32, fault: SyncFault, directory: &Path) -> Result<SyncFaultInjector> {
        let trace_file = directory.join("tampered-syncs");
        let _ = std::fs::remove_file(&trace_file);
        let tracer = Command::new("strace")
            .env("PATH", programs::path())
            .args(["-f", "-qq", "-p", &pid.to_string(), "-e", "trace=fsync,fdatasync"])
            .args(["-e", &format!("inject=fsync,fdatasync:{}", fault.strace_option()), "-o"])
            .arg(&trace_file)
            .stdin(Stdio::null())
            .stdout(Stdio::null())
            .stderr(Stdio::null())
            .spawn()
            .context("cannot run strace")?;
        let syncs = SyncFaultInjector { tracer, trace_file };
        let wait = Wait::start();
        while !is_traced(pid) {
            wait.try_block(format!("strace did not attach to process {pid}"))?;
        }
        Ok(syncs)
    }

    /// Ends the fault. Returns how many syncs it affected.
    ///
    /// # Errors
    /// If strace's output cannot be read.
    pub fn end(mut self) -> Result<usize> {
        self.detach();
        let trace_file = std::fs::read_to_string(&self.trace_file)?;
        Ok(trace_file
            .lines()
            .filter(|line| line.contains("(INJECTED)") || line.contains("(DELAYED)"))
            .count())
    }

    fn detach(&mut self) {
        let begun = Instant::now();
        let mut interrupted = false;
        while let Ok(None) = self.tracer.try_wait() {
            // strace detaches cleanly on SIGINT.
            if !interrupted {
                let _ = kill_process(Pid::from_child(&self.tracer), Signal::INT);
                interrupted = true;
            }
            // It can hang forever on a process that is exiting.
            if begun.elapsed() > DETACH_TIMEOUT {
                let _ = self.tracer.kill();
            }
            std::thread::sleep(Duration::from_millis(5));
        }
    }
}

impl Drop for SyncFaultInjector {
    fn drop(&mut self) {
        self.detach();
    }
}

/// Whether a process has a tracer, or has exited.
fn is_traced(pid: u32) -> bool {
    let status = std::fs::read_to_string(format!("/proc/{pid}/status")).unwrap_or_default();
    let tracer = status.lines().find_map(|line| line.strip_prefix("TracerPid:"));
    tracer.is_none_or(|tracer| tracer.trim() != "0")
}
