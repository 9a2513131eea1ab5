//! What drivers report: instances, usage, the host.

use std::{collections::BTreeMap, path::PathBuf};

use domain::{
    Fence,
    disk::Layer,
    host::Capacity,
    id::{BootId, ClusterId, VmId},
    instance::Observed,
    name::Name,
};

use crate::{DriverError, Ownership};

/// What is there of an instance.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Observation {
    /// The VM whose instance it is.
    pub vm: VmId,
    /// The highest fence seen for it.
    pub fence: Fence,
    /// What is there.
    pub observed: Observed,
    /// The generation of the spec it was started with, while that is known.
    pub generation: Option<u32>,
    /// Reboots it has had on request.
    pub reboots: u32,
    /// Starts it has had.
    pub starts: u32,
    /// How many of the changes of its disks and cards are done.
    pub changes: u32,
    /// The newest layer that began with the guest's file systems frozen.
    pub frozen: Layer,
    /// Why a paused guest stands still, if nobody has paused it.
    pub halted: Option<Halt>,
}

/// Why a guest stands still that nobody has paused. To resume it helps only when the cause is gone.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum Halt {
    /// There is no space left for what it writes to a disk.
    NoSpace,
    /// A disk of its cannot be read or written.
    DiskError,
    /// Its watchdog has halted it.
    Watchdog,
    /// It has crashed, and was kept in memory.
    Crashed,
}

impl Halt {
    /// Every one.
    pub const ALL: [Halt; 4] = [Halt::NoSpace, Halt::DiskError, Halt::Watchdog, Halt::Crashed];

    /// The name in messages between programs.
    #[must_use]
    pub const fn as_str(self) -> &'static str {
        match self {
            Halt::NoSpace => "no_space",
            Halt::DiskError => "disk_error",
            Halt::Watchdog => "watchdog",
            Halt::Crashed => "crashed",
        }
    }
}

impl std::fmt::Display for Halt {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str(match self {
            Halt::NoSpace => "no space is left for its disks",
            Halt::DiskError => "a disk cannot be read or written",
            Halt::Watchdog => "its watchdog has paused it",
            Halt::Crashed => "it has crashed",
        })
    }
}

impl Observation {
    /// Why the guest stands still though nobody has paused it, for people.
    #[must_use]
    pub fn standstill(&self) -> Option<String> {
        self.halted.map(|halt| format!("the guest is paused: {halt}"))
    }
}

/// What there is of all instances of a host.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Overview {
    /// Those that could be looked at.
    pub instances: Vec<Observation>,
    /// Those that could not, and why. Nothing is known of them: their guests may execute.
    pub unseen: BTreeMap<VmId, DriverError>,
}

/// What a guest has used since it was started.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Usage {
    /// Time of all CPUs, nanoseconds.
    pub cpu_ns: u64,
    /// Memory that the host holds for it, MiB.
    pub memory_mib: u64,
    /// Read from its disks, bytes.
    pub disk_read_bytes: u64,
    /// Written to its disks, bytes.
    pub disk_written_bytes: u64,
    /// Received over its network cards, bytes.
    pub network_received_bytes: u64,
    /// Sent over its network cards, bytes.
    pub network_sent_bytes: u64,
}

/// A domain that is not ours.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Foreign {
    /// Its name on the hypervisor.
    pub name: String,
    /// Its id there.
    pub uuid: String,
    /// Whether it runs.
    pub running: bool,
    /// The type of its machine, if that is a provider's.
    pub machine: String,
    /// The other cluster whose it is, if its tags name one.
    pub cluster: Option<ClusterId>,
}

/// Most domains that are not ours that a driver names.
pub const FOREIGN_MAX: usize = 1_000;

/// What a host is and has.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Inventory {
    /// The driver's kind: `libvirt`, `simulator`.
    pub kind: Name,
    /// What the machine has; CPUs times its overcommit.
    pub capacity: Capacity,
    /// The present boot of what runs instances. A newer one proves that older instances ended.
    pub boot: BootId,
    /// Domains that are not ours.
    pub foreign: u32,
    /// The socket of the guard that the driver asks before a guest executes, if that is a process of its
    /// own.
    pub guard: Option<PathBuf>,
    /// Whose the disks on it are.
    pub ownership: Ownership,
}
