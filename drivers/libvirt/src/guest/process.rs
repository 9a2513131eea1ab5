//! The process of a guest: that it is gone is seen here and not believed.

use std::{
    fs::DirEntry,
    os::unix::fs::MetadataExt,
    path::Path,
    time::{Duration, Instant},
};

use domain::id::VmId;
use rustix::process::{Pid, PidfdFlags, Signal, pidfd_open, pidfd_send_signal};
use serde::{Deserialize, Serialize};

/// A process of this boot, told from a later one of the same number by when it began.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct Process {
    pid: i32,
    /// Clock ticks from the boot to its beginning.
    began: u64,
}

impl Process {
    /// The process that executes a VM's guest, if there is one: libvirt starts each with the VM's id
    /// among its arguments. One in another network is another host's: a guest that moves has two.
    pub(crate) fn of(vm: VmId) -> Option<Process> {
        let (wanted, processes) = (vm.to_string(), std::fs::read_dir("/proc").ok()?);
        let pids = processes.flatten().filter_map(|entry| entry.file_name().to_str()?.parse().ok());
        let network = |process: &str| std::fs::read_link(format!("/proc/{process}/ns/net")).ok();
        let here = network("self");
        let executes = |pid: &i32| {
            let arguments = std::fs::read(format!("/proc/{pid}/cmdline")).unwrap_or_default();
            let arguments: Vec<&[u8]> = arguments.split(|byte| *byte == 0).collect();
            arguments.windows(2).any(|pair| pair[0] == b"-uuid" && pair[1] == wanted.as_bytes())
                && network(&pid.to_string()) == here
        };
        let pid = pids.into_iter().find(executes)?;
        Some(Process { pid, began: began(pid)? })
    }

    /// Whether any of it is there. One that has ended and was not buried yet is not.
    pub(crate) fn is_alive(self) -> bool {
        began(self.pid) == Some(self.began)
    }

    /// Whether it has a file open, or nobody may know.
    pub(crate) fn has_open(self, file: &Path) -> bool {
        let Ok(wanted) = file.metadata() else { return false };
        let files = std::fs::read_dir(format!("/proc/{}/fd", self.pid));
        let is_it = |open: std::io::Result<DirEntry>| {
            let about = open.and_then(|open| std::fs::metadata(open.path()));
            about.is_ok_and(|it| (it.dev(), it.ino()) == (wanted.dev(), wanted.ino()))
        };
        match files {
            Ok(mut files) => files.any(is_it),
            Err(_) => self.is_alive(),
        }
    }

    /// Ends it: first as it is asked to, which closes its disks in order, then by force. The answer is
    /// whether it has ended; one that waits for a disk may not.
    pub(crate) fn end(self) -> bool {
        const STEPS: [(Signal, Duration); 2] =
            [(Signal::TERM, Duration::from_secs(10)), (Signal::KILL, Duration::from_secs(5))];
        STEPS.into_iter().any(|(signal, patience)| {
            self.send(signal);
            self.ends_within(patience)
        })
    }

    /// Ends it by force, and does not wait for that.
    pub(crate) fn kill(self) {
        self.send(Signal::KILL);
    }

    /// Waits until it has ended, but not for longer than that; whether it has.
    pub(crate) fn ends_within(self, patience: Duration) -> bool {
        const LOOK: Duration = Duration::from_millis(5);
        let begun = Instant::now();
        while self.is_alive() {
            if begun.elapsed() > patience {
                return false;
            }
            std::thread::sleep(LOOK);
        }
        true
    }

    fn send(self, signal: Signal) {
        let process = Pid::from_raw(self.pid).map(|pid| pidfd_open(pid, PidfdFlags::empty()));
        // It is pinned before it is looked at, so that no other takes its number in between.
        if let Some(Ok(process)) = process
            && self.is_alive()
            && let Err(error) = pidfd_send_signal(&process, signal)
        {
            tracing::debug!(pid = self.pid, %error, "a guest's process cannot be ended from here");
        }
    }
}

/// When a process began; none for one that has ended.
fn began(pid: i32) -> Option<u64> {
    const STATE: usize = 0;
    const BEGAN: usize = 19;
    let text = std::fs::read_to_string(format!("/proc/{pid}/stat")).ok()?;
    // The name is in parentheses and may contain anything.
    let fields: Vec<&str> = text.rsplit_once(')')?.1.split_whitespace().collect();
    // The state is that of its first thread. Others may still wait for a disk, and write to it.
    let others = || std::fs::read_dir(format!("/proc/{pid}/task")).is_ok_and(|all| all.count() > 1);
    let ended = matches!(*fields.get(STATE)?, "Z" | "X") && !others();
    fields.get(BEGAN)?.parse().ok().filter(|_| !ended)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn child(script: &str) -> (std::process::Child, Process) {
        let child = std::process::Command::new("sh").args(["-c", script]).spawn().unwrap();
        let pid = i32::try_from(child.id()).unwrap();
        (child, Process { pid, began: began(pid).unwrap() })
    }

    #[test]
    fn a_process_is_itself_until_it_ends() {
        let (mut child, process) = child("exec sleep 60");
        assert!(process.is_alive());
        assert!(!Process { began: process.began + 1, ..process }.is_alive());
        assert!(!process.ends_within(Duration::from_millis(20)));
        child.kill().unwrap();
        // It is not buried before `wait`.
        assert!(process.ends_within(Duration::from_secs(60)));
        child.wait().unwrap();
        assert!(!process.is_alive());
    }

    #[test]
    fn a_process_has_files_open() {
        let directory = tempfile::tempdir().unwrap();
        let [open, other] = ["a", "b"].map(|name| directory.path().join(name));
        std::fs::write(&other, "").unwrap();
        let (mut child, process) =
            child(&format!("exec 5>{}; echo; exec sleep 60", open.display()));
        let begun = Instant::now();
        while !process.has_open(&open) {
            assert!(begun.elapsed() < Duration::from_secs(60));
        }
        assert!(!process.has_open(&other));
        child.kill().unwrap();
        child.wait().unwrap();
        assert!(!process.has_open(&open));
    }

    #[test]
    fn a_process_is_ended() {
        let (mut child, process) = child("exec sleep 60");
        // Another process of this number is not touched.
        Process { began: process.began + 1, ..process }.kill();
        assert!(!process.ends_within(Duration::from_millis(20)));
        assert!(process.end());
        assert!(process.end(), "it may be asked again");
        child.wait().unwrap();
    }
}
