//! Limits a process's resources with cgroups, v1 or v2.

use std::{
    fs,
    io::Write as _,
    path::{Path, PathBuf},
    time::{Duration, Instant},
};

use anyhow::{Context, Result, ensure};

const ROOT: &str = "/sys/fs/cgroup";

/// The prefix of the names of a lab's cgroups. It has the lab's path, since pids repeat in other PID namespaces.
fn prefix(lab: &Path) -> String {
    format!("novacron-lab{}-", lab.display()).replace('/', "-")
}

/// A limit of a process.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Limit {
    /// A percentage of one CPU.
    Cpu(u32),
    /// Bytes of memory beyond its current use. A process that needs more is killed.
    Memory(u64),
    /// No CPU time at all.
    Frozen,
}

impl Limit {
    fn controller(self) -> &'static str {
        match self {
            Limit::Cpu(_) => "cpu",
            Limit::Memory(_) => "memory",
            Limit::Frozen => "freezer",
        }
    }
}

/// Checks that this machine has the necessary cgroup controllers.
///
/// # Errors
/// If it does not, with the reason.
pub fn is_possible() -> Result<(), String> {
    for limit in [Limit::Cpu(0), Limit::Memory(0), Limit::Frozen] {
        let controller = limit.controller();
        let v1 = Path::new(ROOT).join(controller).join("cgroup.procs").exists();
        let v2 = fs::read_to_string(Path::new(ROOT).join("cgroup.controllers"));
        // In cgroups v2, every group has a freezer.
        let v2 = v2.is_ok_and(|all| {
            limit == Limit::Frozen || all.split_whitespace().any(|one| one == controller)
        });
        if !v1 && !v2 {
            return Err(format!("there is no control group for {controller}"));
        }
    }
    Ok(())
}

/// A process that is limited until this is ended or dropped.
pub struct LimitedProcess {
    limit: Limit,
    group: PathBuf,
    /// The process's original cgroup.
    original: PathBuf,
    is_v1: bool,
    pid: u32,
}

/// The timeout for freezing, and for removing the cgroup.
const TIMEOUT: Duration = Duration::from_secs(5);
/// The period of the CPU quota, microseconds.
const PERIOD_US: u64 = 100_000;

impl LimitedProcess {
    pub(crate) fn begin(lab: &Path, pid: u32, limit: Limit) -> Result<LimitedProcess> {
        let v1 = Path::new(ROOT).join(limit.controller());
        let is_v1 = v1.join("cgroup.procs").exists();
        let root = if is_v1 { v1 } else { PathBuf::from(ROOT) };
        if !is_v1 && limit != Limit::Frozen {
            let enable = format!("+{}", limit.controller());
            fs::write(root.join("cgroup.subtree_control"), enable)?;
        }
        let original = root.join(cgroup_of(pid, is_v1.then(|| limit.controller()))?);
        let group = root.join(format!("{}{pid}-{}", prefix(lab), limit.controller()));
        fs::create_dir(&group).with_context(|| format!("cannot create {}", group.display()))?;
        let limited = LimitedProcess { limit, group, original, is_v1, pid };
        limited.move_into(&limited.group)?;
        limited.apply()?;
        Ok(limited)
    }

    fn apply(&self) -> Result<()> {
        match (self.limit, self.is_v1) {
            (Limit::Cpu(percent), true) => {
                self.write("cpu.cfs_period_us", PERIOD_US)?;
                self.write("cpu.cfs_quota_us", PERIOD_US * u64::from(percent) / 100)
            }
            (Limit::Cpu(percent), false) => {
                let quota_us = PERIOD_US * u64::from(percent) / 100;
                self.write("cpu.max", format!("{quota_us} {PERIOD_US}"))
            }
            // Memory that the process already uses is not charged to this cgroup.
            (Limit::Memory(bytes), true) => self.write("memory.limit_in_bytes", bytes),
            (Limit::Memory(bytes), false) => self.write("memory.max", bytes),
            (Limit::Frozen, true) => {
                self.write("freezer.state", "FROZEN")?;
                self.await_line("freezer.state", "FROZEN")
            }
            (Limit::Frozen, false) => {
                self.write("cgroup.freeze", 1)?;
                self.await_line("cgroup.events", "frozen 1")
            }
        }
    }

    /// Removes the limit. Returns how often the process reached its CPU or memory limit; 1 for a frozen one.
    ///
    /// # Errors
    /// If the cgroup's statistics cannot be read.
    pub fn end(self) -> Result<u64> {
        let count = |file: &str, key: &str| -> Result<u64> {
            let text = fs::read_to_string(self.group.join(file))?;
            let line = text.lines().find_map(|line| line.strip_prefix(key));
            Ok(line.with_context(|| format!("no {key} in {file}"))?.trim().parse()?)
        };
        match (self.limit, self.is_v1) {
            (Limit::Cpu(_), _) => count("cpu.stat", "nr_throttled "),
            (Limit::Memory(_), true) => count("memory.failcnt", ""),
            (Limit::Memory(_), false) => count("memory.events", "max "),
            (Limit::Frozen, true) => {
                self.await_line("freezer.state", "FROZEN")?;
                Ok(1)
            }
            (Limit::Frozen, false) => {
                self.await_line("cgroup.events", "frozen 1")?;
                Ok(1)
            }
        }
    }

    fn await_line(&self, file: &str, line: &str) -> Result<()> {
        let begun = Instant::now();
        while !fs::read_to_string(self.group.join(file))?.lines().any(|actual| actual == line) {
            ensure!(begun.elapsed() < TIMEOUT, "{file} does not become {line}");
            std::thread::sleep(Duration::from_millis(5));
        }
        Ok(())
    }

    fn move_into(&self, group: &Path) -> Result<()> {
        let file = group.join("cgroup.procs");
        fs::write(&file, self.pid.to_string())
            .with_context(|| format!("cannot write to {}", file.display()))
    }

    fn write(&self, file: &str, value: impl ToString) -> Result<()> {
        let file = self.group.join(file);
        fs::write(&file, value.to_string())
            .with_context(|| format!("cannot write to {}", file.display()))
    }
}

impl Drop for LimitedProcess {
    fn drop(&mut self) {
        release(&self.group, &self.original);
    }
}

/// Lifts a cgroup's limit, moves any remaining processes to another cgroup, and removes it.
fn release(group: &Path, other: &Path) {
    lift(group);
    let begun = Instant::now();
    loop {
        // Also move the children that it has started meanwhile.
        let members = fs::read_to_string(group.join("cgroup.procs")).unwrap_or_default();
        for member in members.lines() {
            let _ = fs::write(other.join("cgroup.procs"), member);
        }
        // An exiting process takes a moment to leave the cgroup.
        if fs::remove_dir(group).is_ok() || begun.elapsed() > TIMEOUT {
            return;
        }
        std::thread::sleep(Duration::from_millis(10));
    }
}

/// Removes all limits of a cgroup.
fn lift(group: &Path) {
    let unlimited = [
        ("freezer.state", "THAWED"),
        ("cgroup.freeze", "0"),
        ("cpu.cfs_quota_us", "-1"),
        ("memory.limit_in_bytes", "-1"),
        ("cpu.max", "max"),
        ("memory.max", "max"),
    ];
    for (file, value) in unlimited {
        // A cgroup has only its own controller's files. Do not create the others.
        if let Ok(mut file) = fs::OpenOptions::new().write(true).open(group.join(file)) {
            let _ = file.write_all(value.as_bytes());
        }
    }
}

/// Removes the cgroups that a killed lab has left. A frozen process cannot even be killed.
pub(crate) fn remove_leftovers(lab: &Path) {
    let prefix = prefix(lab);
    for parent in ["cpu", "memory", "freezer", ""].map(|name| Path::new(ROOT).join(name)) {
        let groups = fs::read_dir(&parent).into_iter().flatten().flatten();
        for group in groups.filter(|it| it.file_name().to_string_lossy().starts_with(&prefix)) {
            release(&group.path(), &parent);
        }
    }
}

/// Returns a process's cgroup, relative to the root of a v1 controller or, for `None`, of v2.
fn cgroup_of(pid: u32, controller: Option<&str>) -> Result<PathBuf> {
    let groups = fs::read_to_string(format!("/proc/{pid}/cgroup"))?;
    let has_controller = |controllers: &str| match controller {
        Some(controller) => controllers.split(',').any(|one| one == controller),
        None => controllers.is_empty(),
    };
    let path = groups.lines().find_map(|line| {
        let mut fields = line.splitn(3, ':').skip(1);
        fields.next().filter(|controllers| has_controller(controllers))?;
        fields.next()
    });
    let path = path.with_context(|| format!("process {pid} is in no such group"))?;
    Ok(PathBuf::from(path.trim_start_matches('/')))
}
