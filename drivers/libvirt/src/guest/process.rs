//! A guest's QEMU process. The driver checks `/proc` for its end instead of trusting libvirt.

use std::{
    fs::DirEntry,
    os::{
        fd::OwnedFd,
        unix::fs::{FileTypeExt, MetadataExt},
    },
    path::Path,
    time::{Duration, Instant},
};

use domain::id::VmId;
use rustix::{
    io::Errno,
    process::{
        Pid, PidfdFlags, PidfdGetfdFlags, Signal, pidfd_getfd, pidfd_open, pidfd_send_signal,
    },
};
use serde::{Deserialize, Serialize};

/// A process of the current boot. Its start time distinguishes it from a later process with the same pid.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct Process {
    pid: i32,
    /// Start time, clock ticks since boot.
    #[serde(rename = "began")]
    start_ticks: u64,
}

impl Process {
    /// The process that has this pid now.
    pub(crate) fn with_pid(pid: i32) -> Option<Process> {
        Some(Process { pid, start_ticks: start_ticks(pid)? })
    }

    /// Finds a VM's QEMU by the `-uuid` argument that libvirt passes. Ignores other network namespaces, which are other
    /// hosts: a migrating guest has two processes.
    pub(crate) fn find_qemu(vm: VmId) -> Option<Process> {
        let wanted = vm.to_string();
        let network = |process: &str| std::fs::read_link(format!("/proc/{process}/ns/net")).ok();
        let own_namespace = network("self");
        let is_qemu = |pid: &i32| {
            let arguments = std::fs::read(format!("/proc/{pid}/cmdline")).unwrap_or_default();
            let arguments: Vec<&[u8]> = arguments.split(|byte| *byte == 0).collect();
            arguments.windows(2).any(|pair| pair[0] == b"-uuid" && pair[1] == wanted.as_bytes())
                && network(&pid.to_string()) == own_namespace
        };
        Process::with_pid(pids().find(is_qemu)?)
    }

    /// Finds the running disk tools of QEMU, through which backups and restores access disks.
    pub(crate) fn find_disk_tools() -> Vec<Process> {
        const NAMES: [&str; 3] = ["qemu-nbd", "qemu-img", "qemu-io"];
        let is_tool = |pid: &i32| {
            let name = std::fs::read_to_string(format!("/proc/{pid}/comm"));
            name.is_ok_and(|name| NAMES.contains(&name.trim_end()))
        };
        pids().filter(is_tool).filter_map(Process::with_pid).collect()
    }

    /// Whether any thread of the process is alive. A zombie is not.
    pub(crate) fn is_alive(self) -> bool {
        start_ticks(self.pid) == Some(self.start_ticks)
    }

    /// Whether the process has a file open. Also true if it is alive and its open files cannot be read.
    pub(crate) fn has_open(self, file: &Path) -> bool {
        let Ok(wanted) = file.metadata() else { return false };
        let files = std::fs::read_dir(format!("/proc/{}/fd", self.pid));
        let is_wanted = |open: std::io::Result<DirEntry>| {
            let metadata = open.and_then(|open| std::fs::metadata(open.path()));
            metadata.is_ok_and(|it| match wanted.file_type().is_block_device() {
                // libvirt gives QEMU its own nodes for devices.
                true => it.file_type().is_block_device() && it.rdev() == wanted.rdev(),
                false => (it.dev(), it.ino()) == (wanted.dev(), wanted.ino()),
            })
        };
        match files {
            Ok(mut files) => files.any(is_wanted),
            Err(_) => self.is_alive(),
        }
    }

    /// Duplicates the process's sockets.
    pub(crate) fn sockets(self) -> std::io::Result<Vec<OwnedFd>> {
        let process = pidfd_open(Pid::from_raw(self.pid).ok_or(Errno::SRCH)?, PidfdFlags::empty())?;
        if !self.is_alive() {
            return Err(Errno::SRCH.into());
        }
        std::fs::read_dir(format!("/proc/{}/fd", self.pid))?
            .flatten()
            .filter(|file| file.path().metadata().is_ok_and(|it| it.file_type().is_socket()))
            .filter_map(|file| file.file_name().to_str()?.parse().ok())
            .map(|number| pidfd_getfd(&process, number, PidfdGetfdFlags::empty()))
            // The process has closed this one meanwhile.
            .filter(|socket| !matches!(socket, Err(Errno::BADF)))
            .map(|socket| Ok(socket?))
            .collect()
    }

    /// Sends SIGTERM, on which QEMU closes its disks cleanly, then SIGKILL. Returns whether the process has ended: one
    /// that is blocked on disk I/O may not.
    pub(crate) fn terminate(self) -> bool {
        const STEPS: [(Signal, Duration); 2] =
            [(Signal::TERM, Duration::from_secs(10)), (Signal::KILL, Duration::from_secs(5))];
        STEPS.into_iter().any(|(signal, timeout)| {
            self.send_signal(signal);
            self.wait_for_exit(timeout)
        })
    }

    /// Sends SIGKILL without waiting.
    pub(crate) fn kill(self) {
        self.send_signal(Signal::KILL);
    }

    /// Waits for the process to end. Returns false on timeout.
    pub(crate) fn wait_for_exit(self, timeout: Duration) -> bool {
        const POLL_INTERVAL: Duration = Duration::from_millis(5);
        let started = Instant::now();
        while self.is_alive() {
            if started.elapsed() > timeout {
                return false;
            }
            std::thread::sleep(POLL_INTERVAL);
        }
        true
    }

    fn send_signal(self, signal: Signal) {
        let process = Pid::from_raw(self.pid).map(|pid| pidfd_open(pid, PidfdFlags::empty()));
        // Open the pidfd before checking the start time, so that the signal cannot reach a process that reuses the pid.
        if let Some(Ok(process)) = process
            && self.is_alive()
            && let Err(error) = pidfd_send_signal(&process, signal)
        {
            tracing::debug!(pid = self.pid, %error, "cannot signal the guest's process");
        }
    }
}

fn pids() -> impl Iterator<Item = i32> {
    let entries = std::fs::read_dir("/proc").into_iter().flatten().flatten();
    entries.filter_map(|entry| entry.file_name().to_str()?.parse().ok())
}

/// The start time of a process; `None` if it has ended.
fn start_ticks(pid: i32) -> Option<u64> {
    const STATE: usize = 0;
    const START_TIME: usize = 19;
    let text = std::fs::read_to_string(format!("/proc/{pid}/stat")).ok()?;
    // The name is in parentheses and may contain anything.
    let fields: Vec<&str> = text.rsplit_once(')')?.1.split_whitespace().collect();
    // The state is that of the main thread. Other threads may still be blocked on a disk, and write to it.
    let has_other_threads =
        || std::fs::read_dir(format!("/proc/{pid}/task")).is_ok_and(|all| all.count() > 1);
    let ended = matches!(*fields.get(STATE)?, "Z" | "X") && !has_other_threads();
    fields.get(START_TIME)?.parse().ok().filter(|_| !ended)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn child(script: &str) -> (std::process::Child, Process) {
        let child = std::process::Command::new("sh").args(["-c", script]).spawn().unwrap();
        let pid = i32::try_from(child.id()).unwrap();
        (child, Process { pid, start_ticks: start_ticks(pid).unwrap() })
    }

    #[test]
    fn process_is_identified_by_pid_and_start_time() {
        let (mut child, process) = child("exec sleep 60");
        assert!(process.is_alive());
        assert!(!Process { start_ticks: process.start_ticks + 1, ..process }.is_alive());
        assert!(!process.wait_for_exit(Duration::from_millis(20)));
        child.kill().unwrap();
        // Until `wait`, the child is a zombie.
        assert!(process.wait_for_exit(Duration::from_secs(60)));
        child.wait().unwrap();
        assert!(!process.is_alive());
    }

    #[test]
    fn open_files_of_a_process_are_detected() {
        let directory = tempfile::tempdir().unwrap();
        let [open, other] = ["a", "b"].map(|name| directory.path().join(name));
        std::fs::write(&other, "").unwrap();
        let (mut child, process) =
            child(&format!("exec 5>{}; echo; exec sleep 60", open.display()));
        eventually::blocking::until("the file is open", || process.has_open(&open));
        assert!(!process.has_open(&other));
        child.kill().unwrap();
        child.wait().unwrap();
        assert!(!process.has_open(&open));
    }

    #[test]
    fn terminate_ends_only_the_matching_process() {
        let (mut child, process) = child("exec sleep 60");
        // Another process with the same pid is not signalled.
        Process { start_ticks: process.start_ticks + 1, ..process }.kill();
        assert!(!process.wait_for_exit(Duration::from_millis(20)));
        assert!(process.terminate());
        assert!(process.terminate(), "the call is idempotent");
        child.wait().unwrap();
    }
}
