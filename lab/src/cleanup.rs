//! Cleans up after a lab that was killed. It touches only what belongs to a lab's directory, and only if the owning
//! process has exited.

use std::{
    ffi::OsStr,
    fs::File,
    io,
    os::unix::ffi::OsStrExt,
    path::{Path, PathBuf},
    process::Command,
    time::{Duration, Instant},
};

use rustix::process::{Pid, Signal, kill_process};

use crate::fault::cgroup;

/// The directory that has the labs.
pub(crate) const PARENT: &str = "/tmp";
/// The file in a lab's directory that its owner keeps locked.
const LOCK_FILE: &str = "lab.lock";

/// Marks a directory as a lab, which lives until the returned file is closed.
pub(crate) fn lock(lab: &Path) -> io::Result<File> {
    // The file gets its name once it is locked, so that a new lab never looks abandoned.
    let file = tempfile::NamedTempFile::new_in(lab)?;
    file.as_file().lock()?;
    Ok(file.persist(lab.join(LOCK_FILE))?)
}

fn is_abandoned(lab: &Path) -> bool {
    File::open(lab.join(LOCK_FILE)).is_ok_and(|file| file.try_lock().is_ok())
}

/// Cleans up all abandoned labs. Returns the number of processes that it has killed.
#[must_use]
pub fn sweep() -> usize {
    let labs = std::fs::read_dir(PARENT).into_iter().flatten().flatten();
    labs.map(|entry| entry.path()).filter(|lab| is_abandoned(lab)).map(|lab| remove(&lab)).sum()
}

/// Cleans up one lab whose owner is exiting. Returns the number of processes that it has killed.
#[must_use]
pub fn clean_up(lab: &Path) -> usize {
    // The kernel closes a process's files one by one, so the lock may outlast the cleaner's pipe.
    const TIMEOUT: Duration = Duration::from_secs(5);
    let begun = Instant::now();
    while !is_abandoned(lab) {
        if !lab.join(LOCK_FILE).exists() || begun.elapsed() > TIMEOUT {
            return 0;
        }
        std::thread::sleep(Duration::from_millis(20));
    }
    remove(lab)
}

/// Kills a lab's processes, and removes its cgroups, mounts and files.
fn remove(lab: &Path) -> usize {
    const TIMEOUT: Duration = Duration::from_secs(5);
    let processes = processes_of(lab);
    for pid in &processes {
        // A process that is blocked on a frozen disk cannot exit. The disk may be mounted only in its namespace.
        let process = PathBuf::from(format!("/proc/{pid}"));
        for mount in mounts_of(lab, &process) {
            let mount = process.join("root").join(mount.strip_prefix("/").unwrap_or(&mount));
            let _ = Command::new("fsfreeze").arg("-u").arg(mount).output();
        }
        let _ = kill_process(*pid, Signal::KILL);
    }
    cgroup::remove_leftovers(lab);
    for mount in mounts_of(lab, Path::new("/proc/self")) {
        let _ = Command::new("fsfreeze").arg("-u").arg(&mount).output();
        // Unmount lazily: the processes may not have exited yet.
        let _ = Command::new("umount").arg("--lazy").arg(mount).status();
    }
    // Processes create files until they have exited.
    let begun = Instant::now();
    while std::fs::remove_dir_all(lab).is_err() && lab.exists() && begun.elapsed() < TIMEOUT {
        std::thread::sleep(Duration::from_millis(50));
    }
    processes.len()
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

/// Returns the lab's mounts that a process sees. `process` is its directory in /proc.
fn mounts_of(lab: &Path, process: &Path) -> Vec<PathBuf> {
    let mounts = std::fs::read_to_string(process.join("mounts")).unwrap_or_default();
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
