//! Cleans up after a lab that was killed. It touches only what belongs to a lab's directory, and only if the owning
//! process has exited.

use std::{
    ffi::OsStr,
    os::unix::ffi::OsStrExt,
    path::{Path, PathBuf},
    process::Command,
};

use rustix::process::{Pid, Signal, kill_process};

use crate::fault::cgroup;

/// The file in a lab's directory with the pid of its owner.
pub(crate) const PID_FILE: &str = "lab.pid";

/// Kills the processes of abandoned labs and removes their directories. Returns the number of processes.
#[must_use]
pub fn sweep() -> usize {
    let labs = std::fs::read_dir("/tmp").into_iter().flatten().flatten();
    let labs = labs.map(|entry| entry.path()).filter(|path| is_abandoned(path));
    labs.map(|lab| {
        let processes = processes_of(&lab);
        for pid in &processes {
            cgroup::lift_leftovers(pid.as_raw_nonzero().get());
            let _ = kill_process(*pid, Signal::KILL);
        }
        for mount in mounts_of(&lab) {
            // A process that is blocked on a frozen disk cannot exit.
            let _ = Command::new("fsfreeze").arg("-u").arg(&mount).status();
            // Unmount lazily: the processes may not have exited yet.
            let _ = Command::new("umount").arg("--lazy").arg(mount).status();
        }
        let _ = std::fs::remove_dir_all(&lab);
        processes.len()
    })
    .sum()
}

fn is_abandoned(path: &Path) -> bool {
    let Ok(owner) = std::fs::read_to_string(path.join(PID_FILE)) else { return false };
    !Path::new("/proc").join(owner.trim()).exists()
}

/// Returns the processes whose arguments, working directory or mounts refer to the lab.
fn processes_of(lab: &Path) -> Vec<Pid> {
    let entries = std::fs::read_dir("/proc").into_iter().flatten().flatten();
    let pids = entries.filter_map(|entry| entry.file_name().to_str()?.parse::<i32>().ok());
    let ours = pids.filter(|pid| {
        let process = PathBuf::from(format!("/proc/{pid}"));
        let arguments = std::fs::read(process.join("cmdline")).unwrap_or_default();
        let in_arguments = arguments
            .split(|byte| *byte == 0)
            .any(|argument| mentions(OsStr::from_bytes(argument), lab));
        let in_cwd = std::fs::read_link(process.join("cwd")).is_ok_and(|cwd| cwd.starts_with(lab));
        let mounts = std::fs::read_to_string(process.join("mountinfo")).unwrap_or_default();
        in_arguments || in_cwd || mounts.lines().any(|mount| is_hypervisor_of(mount, lab))
    });
    ours.filter_map(Pid::from_raw).collect()
}

/// Whether a line of a process's mountinfo shows that it is in the namespace of one of the lab's hypervisors. Mounts of
/// the lab's disks do not count, since every process sees them.
fn is_hypervisor_of(mount: &str, lab: &Path) -> bool {
    let mut fields = mount.split(' ').skip(3);
    let (source, target) = (fields.next().unwrap_or_default(), fields.next().unwrap_or_default());
    target == "/run/libvirt" && lab.file_name().is_some_and(|name| has_component(source, name))
}

fn has_component(path: &str, part: &OsStr) -> bool {
    Path::new(path).components().any(|component| component.as_os_str() == part)
}

fn mounts_of(lab: &Path) -> Vec<PathBuf> {
    let mounts = std::fs::read_to_string("/proc/self/mounts").unwrap_or_default();
    let points = mounts.lines().filter_map(|line| line.split(' ').nth(1)).map(PathBuf::from);
    let mut ours: Vec<PathBuf> = points.filter(|point| point.starts_with(lab)).collect();
    // Unmount nested mounts first.
    ours.reverse();
    ours
}

fn mentions(argument: &OsStr, lab: &Path) -> bool {
    let lab = lab.as_os_str().as_bytes();
    argument
        .as_bytes()
        .windows(lab.len() + 1)
        .any(|part| part.starts_with(lab) && part.ends_with(b"/"))
}
