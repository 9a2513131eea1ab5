//! Drivers' reports about instances, usage and the host.

use std::{collections::BTreeMap, path::PathBuf};

use domain::{
    Fence,
    disk::Layer,
    host::Capacity,
    id::{BootId, ClusterId, VmId},
    instance::ObservedState,
    name::Name,
};

use crate::{DriverError, DriverProblem, Ownership};

/// The observed state of an instance.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Observation {
    /// The instance's VM.
    pub vm: VmId,
    /// The highest fence seen for it.
    pub fence: Fence,
    /// Whether the instance exists, and its guest's state.
    pub observed: ObservedState,
    /// The generation of the spec it was started with, while that is known.
    pub generation: Option<u32>,
    /// The number of requested reboots.
    pub reboots: u32,
    /// The number of starts.
    pub starts: u32,
    /// The number of completed changes to disks and NICs.
    pub applied_changes: u32,
    /// The newest snapshot layer that was created with the guest's file systems frozen, or with its memory saved.
    pub frozen_layer: Layer,
    /// Why the guest is paused, if no call paused it.
    pub halt_reason: Option<HaltReason>,
}

/// Why the hypervisor paused a guest on its own. Resuming helps only after the cause is fixed.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum HaltReason {
    /// A disk's file system is full.
    NoSpace,
    /// A disk cannot be read or written.
    DiskError,
    /// The guest's watchdog fired.
    Watchdog,
    /// The guest crashed and was kept in memory.
    Crashed,
    /// The hypervisor cannot execute the guest any further. Resuming ends the guest as crashed.
    InternalError,
}

impl HaltReason {
    /// All variants.
    pub const ALL: [HaltReason; 5] = [
        HaltReason::NoSpace,
        HaltReason::DiskError,
        HaltReason::Watchdog,
        HaltReason::Crashed,
        HaltReason::InternalError,
    ];

    /// The name in the driver protocol.
    #[must_use]
    pub const fn as_str(self) -> &'static str {
        match self {
            HaltReason::NoSpace => "no_space",
            HaltReason::DiskError => "disk_error",
            HaltReason::Watchdog => "watchdog",
            HaltReason::Crashed => "crashed",
            HaltReason::InternalError => "internal_error",
        }
    }
}

impl std::fmt::Display for HaltReason {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str(match self {
            HaltReason::NoSpace => "no space is left for its disks",
            HaltReason::DiskError => "a disk cannot be read or written",
            HaltReason::Watchdog => "its watchdog has paused it",
            HaltReason::Crashed => "it has crashed",
            HaltReason::InternalError => "its hypervisor has had an internal error",
        })
    }
}

impl Observation {
    /// A message for users if the hypervisor paused the guest on its own.
    #[must_use]
    pub fn halt_message(&self) -> Option<String> {
        self.halt_reason.map(|halt| format!("the guest is paused: {halt}"))
    }
}

/// Observations of all instances on a host.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct HostObservation {
    /// The instances that could be observed.
    pub instances: Vec<Observation>,
    /// The instances that could not be observed, with the error. Their guests may be running.
    pub errors: BTreeMap<VmId, DriverError>,
    /// The driver's background steps that keep failing.
    pub problems: Vec<DriverProblem>,
}

/// A guest's resource usage since its start.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Usage {
    /// Time of all CPUs, nanoseconds.
    pub cpu_ns: u64,
    /// Time in which its vCPUs were ready to run, but waited for a CPU of the host, nanoseconds. 0: unknown.
    pub cpu_wait_ns: u64,
    /// Memory that the host holds for it, MiB.
    pub memory_mib: u64,
    /// Its memory, less what it reports that it could spare without swapping, MiB. 0: unknown.
    pub memory_needed_mib: u64,
    /// Read from its disks, bytes.
    pub disk_read_bytes: u64,
    /// Written to its disks, bytes.
    pub disk_written_bytes: u64,
    /// Received on all NICs, bytes.
    pub network_received_bytes: u64,
    /// Sent on all NICs, bytes.
    pub network_sent_bytes: u64,
    /// Use of its fullest file system, percent, rounded up. 0: unknown.
    pub file_system_percent: u32,
}

/// A domain that the cluster did not create.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct ForeignVm {
    /// Its name on the hypervisor.
    pub name: String,
    /// Its id on the hypervisor.
    pub uuid: String,
    /// Whether it runs.
    pub running: bool,
    /// The machine type, if it is a provider's machine.
    pub machine_type: String,
    /// The other cluster that owns it, if its tags name one.
    pub cluster: Option<ClusterId>,
}

/// Most foreign domains that a driver lists.
pub const FOREIGN_MAX: usize = 1_000;

/// A host's kind, capacity and identity.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Inventory {
    /// The driver's kind: `libvirt`, `simulator`.
    pub kind: Name,
    /// The machine's capacity. CPUs are multiplied by the overcommit ratio.
    pub capacity: Capacity,
    /// The host's current boot. A newer boot proves that the guests of earlier ones have ended.
    pub boot_id: BootId,
    /// The number of foreign domains.
    pub foreign_count: u32,
    /// The socket of the guard that the driver asks before a guest runs, if the guard is a separate process.
    pub guard_socket: Option<PathBuf>,
    /// The owner of the host's disks.
    pub ownership: Ownership,
}
