//! State of a simulated host that survives its driver's process: the instances, and the fences, which also survive a
//! power loss. For the fault tests' checkers, it also records when each guest ran and under which fences calls
//! ran.

use std::{
    collections::BTreeMap,
    io,
    path::{Path, PathBuf},
    time::Duration,
};

use ::guard::{InjectedBug, since_boot};
use domain::{
    Fence,
    disk::Layer,
    id::VmId,
    instance::{EndReason, ObservedState},
};
use plumbing::{Durability, Replacement};
use serde::{Deserialize, Serialize, de::DeserializeOwned};

use super::{guard::GuardLease, transfer::StoredReplicas, world::Domain};
use crate::Orphan;

/// The directories of a simulated host.
#[derive(Clone, Debug)]
pub struct StateDirectories {
    /// State that a power loss destroys.
    pub volatile: PathBuf,
    /// State that survives a power loss.
    pub durable: PathBuf,
}

/// An interval in which a host ran a guest, in nanoseconds since the machine booted.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Execution {
    /// When it began.
    pub begun_ns: u64,
    /// When it ended; `None` while the guest runs.
    pub ended_ns: Option<u64>,
    /// The fence of the call that started it; `None` if no call did.
    pub fence: Option<u64>,
}

/// The history of a VM's instance on one host.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub struct Record {
    pub(super) domain: Option<Domain>,
    /// In the order in which they began.
    pub executions: Vec<Execution>,
    /// The fences of executed calls and those found after each driver start, in order, without consecutive repeats.
    pub fences: Vec<u64>,
}

impl Record {
    fn record_fence(&mut self, fence: Fence) {
        if self.fences.last() != Some(&fence.as_u64()) {
            self.fences.push(fence.as_u64());
        }
    }

    fn record_execution(&mut self, is_running: bool, at: Duration, fence: Option<Fence>) {
        let at_ns = nanoseconds(at);
        let open = self.executions.last_mut().filter(|last| last.ended_ns.is_none());
        match (open, is_running) {
            (Some(open), false) => open.ended_ns = Some(at_ns.max(open.begun_ns)),
            (None, true) => {
                let fence = fence.map(Fence::as_u64);
                self.executions.push(Execution { begun_ns: at_ns, ended_ns: None, fence });
            }
            (Some(_), true) | (None, false) => {}
        }
    }
}

fn nanoseconds(time: Duration) -> u64 {
    u64::try_from(time.as_nanos()).unwrap_or(u64::MAX)
}

/// Reads a host's records from its volatile directory. A guest's execution ends at the guard's deadline, even if the
/// driver has not noticed yet.
///
/// # Errors
/// If the records cannot be read.
pub fn records(volatile: &Path) -> io::Result<BTreeMap<VmId, Record>> {
    let mut all = read_instances(volatile)?;
    // Read the deadline after the instances: a later deadline can only lengthen executions.
    if let Some(guard_lease) =
        read_guard_lease(volatile)?.filter(|guard_lease| since_boot() >= guard_lease.expires_at)
    {
        for record in all.values_mut() {
            let ends = record.domain.as_ref().is_some_and(|it| it.failover.is_enabled());
            if ends {
                record.record_execution(false, guard_lease.expires_at, None);
            }
        }
    }
    Ok(all)
}

/// Disks with data of one VM on a host.
#[derive(Clone, Debug)]
pub struct StoredDisks {
    /// The VM's id.
    pub vm: String,
    /// The VM's name. Empty for a replica.
    pub name: String,
    /// The reason why the host has them.
    pub role: DiskRole,
    /// The layers of their snapshots and checkpoints. Empty for an orphan.
    pub layers: Vec<Layer>,
}

/// The reason why a host has a VM's disks.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum DiskRole {
    /// They belong to an instance.
    Instance,
    /// They are a replica.
    Replica,
    /// Their VM was deleted, and can be undeleted.
    Retained,
    /// They are the orphan with this id.
    Orphan(String),
}

/// Reads from a host's volatile directory which disks it has. Disks that change their role meanwhile can be missing.
///
/// # Errors
/// If the records cannot be read.
pub fn stored_disks(volatile: &Path) -> io::Result<Vec<StoredDisks>> {
    let retained: BTreeMap<VmId, Domain> = read_or_default(&volatile.join(RETAINED_FILE))?;
    let instances = read_instances(volatile)?.into_iter();
    let domains = instances
        .filter_map(|(vm, record)| Some((vm, record.domain?, DiskRole::Instance)))
        .chain(retained.into_iter().map(|(vm, domain)| (vm, domain, DiskRole::Retained)));
    let mut all = Vec::new();
    for (vm, domain, role) in domains.filter(|(_, domain, _)| domain.has_data()) {
        let (vm, name) = (vm.to_string(), domain.name.to_string());
        all.push(StoredDisks { vm, name, role, layers: domain.layers });
    }
    let replicas: StoredReplicas = read_or_default(&volatile.join(REPLICAS_FILE))?;
    for (vm, replicas) in replicas {
        let layers = replicas.into_values().flat_map(|replica| replica.layers).collect();
        let (vm, name) = (vm.to_string(), String::new());
        all.push(StoredDisks { vm, name, role: DiskRole::Replica, layers });
    }
    let orphans: BTreeMap<String, Orphan> = read_or_default(&volatile.join(ORPHANS_FILE))?;
    for Orphan { id, vm, name, .. } in orphans.into_values() {
        all.push(StoredDisks { vm, name, role: DiskRole::Orphan(id), layers: Vec::new() });
    }
    Ok(all)
}

const INSTANCES_DIR: &str = "bodies";
const GUARD_LEASE_FILE: &str = "held.json";
const ORPHANS_FILE: &str = "orphans.json";
const REPLICAS_FILE: &str = "replicas.json";
const RETAINED_FILE: &str = "retained.json";
const VM_DEADLINES_FILE: &str = "deadlines.json";

fn read_instances(volatile: &Path) -> io::Result<BTreeMap<VmId, Record>> {
    let mut all = BTreeMap::new();
    for file in std::fs::read_dir(volatile.join(INSTANCES_DIR))? {
        let file = file?;
        if let Some(id) = file.file_name().to_str().and_then(|name| name.parse().ok()) {
            all.insert(id, serde_json::from_slice(&std::fs::read(file.path())?)?);
        }
    }
    Ok(all)
}

fn read_guard_lease(volatile: &Path) -> io::Result<Option<GuardLease>> {
    read_or_default(&volatile.join(GUARD_LEASE_FILE))
}

fn read_or_default<T: DeserializeOwned + Default>(path: &Path) -> io::Result<T> {
    match std::fs::read(path) {
        Ok(bytes) => Ok(serde_json::from_slice(&bytes)?),
        Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(T::default()),
        Err(error) => Err(error),
    }
}

/// The records of the host of this process.
#[derive(Debug)]
pub(super) struct Records {
    pub(super) directories: StateDirectories,
    all: BTreeMap<VmId, Record>,
}

/// The state that a driver loads at startup.
pub(super) struct LoadedState {
    pub(super) records: Records,
    pub(super) domains: BTreeMap<VmId, Domain>,
    pub(super) retained: BTreeMap<VmId, Domain>,
    pub(super) fences: BTreeMap<VmId, Fence>,
    pub(super) guard_lease: Option<GuardLease>,
    pub(super) orphans: BTreeMap<String, Orphan>,
}

impl Records {
    pub(super) fn open(directories: StateDirectories) -> io::Result<LoadedState> {
        std::fs::create_dir_all(directories.volatile.join(INSTANCES_DIR))?;
        std::fs::create_dir_all(&directories.durable)?;
        let mut fences = BTreeMap::new();
        for file in std::fs::read_dir(&directories.durable)? {
            let file = file?;
            if let Some(id) = file.file_name().to_str().and_then(|name| name.parse::<VmId>().ok()) {
                let text = std::fs::read_to_string(file.path())?;
                let fence = match text.trim().parse() {
                    Ok(fence) => fence,
                    Err(_) if InjectedBug::UnsyncedFence.is_active() => 0,
                    Err(error) => return Err(io::Error::other(error)),
                };
                fences.insert(id, Fence::from_u64(fence));
            }
        }
        let all = read_instances(&directories.volatile)?;
        let guard_lease = read_guard_lease(&directories.volatile)?;
        let mut records = Records { directories, all };
        let mut domains = BTreeMap::new();
        let known: Vec<VmId> = records.all.keys().copied().collect();
        for vm in known {
            let record = records.all.entry(vm).or_default();
            if !record.fences.is_empty() {
                record.record_fence(fences.get(&vm).copied().unwrap_or_default());
            }
            let mut domain = record.domain.clone();
            if let Some(domain) = &mut domain {
                domain.cancel_migration();
                domains.insert(vm, domain.clone());
            }
            // A guest that was being handed over resumes.
            records.write(vm, domain.as_ref(), fences.get(&vm).copied())?;
        }
        let orphans = read_or_default(&records.directories.volatile.join(ORPHANS_FILE))?;
        let retained = read_or_default(&records.directories.volatile.join(RETAINED_FILE))?;
        Ok(LoadedState { records, domains, retained, fences, guard_lease, orphans })
    }

    /// Raises a fence durably. Must precede any action under that fence.
    pub(super) fn raise_fence(&mut self, vm: VmId, fence: Fence) -> io::Result<()> {
        let path = self.directories.durable.join(vm.to_string());
        let durability = if InjectedBug::UnsyncedFence.is_active() {
            Durability::Volatile
        } else {
            Durability::Full
        };
        Replacement::new(&path, durability)
            .temporary(path.with_extension("new"))
            .write(format!("{}\n", fence.as_u64()).as_bytes())
    }

    /// Records that a call is about to run under this fence.
    pub(super) fn record_fence(&mut self, vm: VmId, fence: Fence) {
        self.all.entry(vm).or_default().record_fence(fence);
    }

    /// Records an instance's current state. `fence` is that of the call that caused it, if any.
    pub(super) fn write(
        &mut self,
        vm: VmId,
        domain: Option<&Domain>,
        fence: Option<Fence>,
    ) -> io::Result<()> {
        self.write_at(vm, domain, fence, since_boot())
    }

    /// Like `write`, for a state that began at `at`.
    pub(super) fn write_at(
        &mut self,
        vm: VmId,
        domain: Option<&Domain>,
        fence: Option<Fence>,
        at: Duration,
    ) -> io::Result<()> {
        let record = self.all.entry(vm).or_default();
        record.record_execution(domain.is_some_and(Domain::is_executing), at, fence);
        record.domain = domain.cloned();
        let bytes = serde_json::to_vec(record)?;
        replace_file(&self.directories.volatile.join(INSTANCES_DIR).join(vm.to_string()), &bytes)
    }

    pub(super) fn write_orphans(&self, orphans: &BTreeMap<String, Orphan>) -> io::Result<()> {
        replace_file(&self.directories.volatile.join(ORPHANS_FILE), &serde_json::to_vec(orphans)?)
    }

    pub(super) fn read_replicas(&self) -> io::Result<StoredReplicas> {
        read_or_default(&self.directories.volatile.join(REPLICAS_FILE))
    }

    pub(super) fn write_replicas(&self, replicas: &StoredReplicas) -> io::Result<()> {
        replace_file(&self.directories.volatile.join(REPLICAS_FILE), &serde_json::to_vec(replicas)?)
    }

    pub(super) fn write_retained(&self, retained: &BTreeMap<VmId, Domain>) -> io::Result<()> {
        replace_file(&self.directories.volatile.join(RETAINED_FILE), &serde_json::to_vec(retained)?)
    }

    pub(super) fn read_vm_deadlines(&self) -> io::Result<BTreeMap<VmId, Duration>> {
        read_or_default(&self.directories.volatile.join(VM_DEADLINES_FILE))
    }

    pub(super) fn write_vm_deadlines(&self, all: &BTreeMap<VmId, Duration>) -> io::Result<()> {
        replace_file(&self.directories.volatile.join(VM_DEADLINES_FILE), &serde_json::to_vec(all)?)
    }

    pub(super) fn write_guard_lease(&self, guard_lease: Option<GuardLease>) -> io::Result<()> {
        replace_file(
            &self.directories.volatile.join(GUARD_LEASE_FILE),
            &serde_json::to_vec(&guard_lease)?,
        )
    }
}

/// Replaces a file atomically.
fn replace_file(path: &Path, bytes: &[u8]) -> io::Result<()> {
    Replacement::new(path, Durability::Volatile).temporary(path.with_extension("new")).write(bytes)
}

/// Simulates a power loss of a host whose driver is not running: its guests end, and its guard forgets all deadlines.
///
/// # Errors
/// If the records cannot be read or written.
pub fn lose_power(volatile: &Path) -> io::Result<()> {
    let directories = StateDirectories { volatile: volatile.to_owned(), durable: PathBuf::new() };
    let all = read_instances(volatile)?;
    let now = since_boot();
    // The guard's deadline may have ended guests earlier, without a record of it.
    let until =
        read_guard_lease(volatile)?.map_or(now, |guard_lease| guard_lease.expires_at.min(now));
    let mut records = Records { directories, all };
    let domains = records.all.iter().filter_map(|(vm, record)| Some((*vm, record.domain.clone()?)));
    for (vm, mut domain) in domains.collect::<Vec<_>>() {
        domain.state = match domain.state {
            ObservedState::Running | ObservedState::Paused | ObservedState::Arrived => {
                ObservedState::Stopped(EndReason::Crashed)
            }
            ObservedState::Incoming => ObservedState::Ready,
            state @ (ObservedState::Absent | ObservedState::Ready | ObservedState::Stopped(_)) => {
                state
            }
        };
        let at = if domain.failover.is_enabled() { until } else { now };
        records.write_at(vm, Some(&domain), None, at)?;
    }
    records.write_vm_deadlines(&BTreeMap::new())?;
    records.write_guard_lease(None)
}
