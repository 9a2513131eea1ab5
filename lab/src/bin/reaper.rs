//! `novacron-lab-reaper FILE ENDS COMMAND…`: a subreaper. It restarts a killed command, as an init system does, until
//! FILE exists. It reaps all descendants, and at once appends a line for each to ENDS: `PID MICROSECONDS`, the Unix
//! time by which it had certainly exited.
//!
//! QEMU daemonizes. Without this its zombies would wait for PID 1, which in a container may take seconds, and libvirt
//! would wait too. Once FILE exists, the reaper kills all remaining processes and then exits.

use std::{
    ffi::OsString,
    fs::File,
    io::Write,
    path::PathBuf,
    process::{Command, ExitCode},
    time::{Duration, SystemTime, UNIX_EPOCH},
};

use rustix::process::{Pid, Signal, WaitOptions};

/// The delay before a restart.
const RESTART_DELAY: Duration = Duration::from_millis(300);

fn main() -> ExitCode {
    let mut arguments = std::env::args_os().skip(1);
    let mut path = || arguments.next().map(PathBuf::from);
    let (Some(stop_file), Some(exits), Some(program)) = (path(), path(), path()) else {
        return ExitCode::FAILURE;
    };
    let exits = File::options().create(true).append(true).open(exits);
    let Ok(mut exits) = exits else { return ExitCode::FAILURE };
    let arguments: Vec<OsString> = arguments.collect();
    let me = rustix::process::getpid();
    let subreaper = rustix::process::set_child_subreaper(Some(me));
    // If the lab is killed, its hypervisors die too.
    let death_signal = rustix::process::set_parent_process_death_signal(Some(Signal::KILL));
    if subreaper.is_err() || death_signal.is_err() {
        return ExitCode::FAILURE;
    }
    let start = || Command::new(&program).args(&arguments).spawn().ok();
    let Some(mut main) = start().map(|child| Pid::from_child(&child)) else {
        return ExitCode::FAILURE;
    };
    let mut code = ExitCode::SUCCESS;
    while let Ok(ended) = rustix::process::wait(WaitOptions::empty()) {
        let Some((pid, status)) = ended else { continue };
        // If the exit cannot be recorded, the guest counts as still running, which cannot hide an overlap.
        let _ = record_exit(&mut exits, pid);
        if stop_file.exists() {
            // The lab is shutting down.
            kill_children();
        }
        if pid != main {
            continue;
        }
        if status.exit_status() == Some(0) {
            continue;
        }
        code = ExitCode::FAILURE;
        // Restart only after a signal. A command that cannot start exits with a code.
        if status.signaled() && !stop_file.exists() {
            std::thread::sleep(RESTART_DELAY);
            match start() {
                Some(child) if !stop_file.exists() => main = Pid::from_child(&child),
                Some(mut child) => drop(child.kill()),
                None => {}
            }
        }
    }
    code
}

/// Kills the remaining children: guests, and the QEMUs with which libvirt probes capabilities.
fn kill_children() {
    let children = std::fs::read_to_string("/proc/thread-self/children").unwrap_or_default();
    for child in children.split_whitespace().filter_map(|pid| Pid::from_raw(pid.parse().ok()?)) {
        let _ = rustix::process::kill_process(child, Signal::KILL);
    }
}

fn record_exit(exits: &mut File, pid: Pid) -> std::io::Result<()> {
    let now = SystemTime::now().duration_since(UNIX_EPOCH).map_err(std::io::Error::other)?;
    // A single write, so that readers see only whole lines.
    exits.write_all(format!("{pid} {}\n", now.as_micros()).as_bytes())
}
