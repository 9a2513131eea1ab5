//! Simulates a host's power cut: kills all its processes, and verifies that they have exited.

use std::{
    path::{Path, PathBuf},
    time::Duration,
};

use anyhow::Result;
use eventually::Wait;
use rustix::process::{Pid, Signal, kill_process};

/// The process names to kill, truncated to 15 characters. libvirtd is spared: it starts nothing by itself, and a real
/// one would be back after the boot.
const PROGRAMS: &[&str] = &[
    "novacron",
    "novacron-driver",
    "novacron-guard",
    "novacron-net",
    "qemu-system-x86",
    "wireguard-go",
];

/// Cuts the power of the host in `directory`. Returns the number of killed processes.
///
/// # Errors
/// If some have not exited in time.
pub fn cut(directory: &Path) -> Result<usize> {
    let mut killed = 0;
    let wait = Wait::start().every(Duration::from_millis(10));
    loop {
        let host_processes = host_processes(directory);
        if host_processes.is_empty() {
            return Ok(killed);
        }
        killed = killed.max(host_processes.len());
        for &pid in &host_processes {
            let _ = kill_process(pid, Signal::KILL);
        }
        wait.try_block(format!("{host_processes:?} have not ended"))?;
    }
}

fn host_processes(directory: &Path) -> Vec<Pid> {
    let entries = std::fs::read_dir("/proc").into_iter().flatten().flatten();
    let pids = entries.filter_map(|entry| entry.file_name().to_str()?.parse::<i32>().ok());
    pids.filter(|pid| belongs_to_host(*pid, directory)).filter_map(Pid::from_raw).collect()
}

fn belongs_to_host(pid: i32, directory: &Path) -> bool {
    let process = PathBuf::from(format!("/proc/{pid}"));
    let program = std::fs::read_to_string(process.join("comm")).unwrap_or_default();
    if !PROGRAMS.contains(&program.trim_end()) {
        return false;
    }
    // A zombie has no arguments and no working directory, so it does not count.
    let inside =
        std::fs::read_link(process.join("cwd")).is_ok_and(|cwd| cwd.starts_with(directory));
    let arguments = std::fs::read(process.join("cmdline")).unwrap_or_default();
    let wanted = format!("{}/", directory.display());
    inside || arguments.windows(wanted.len()).any(|part| part == wanted.as_bytes())
}
