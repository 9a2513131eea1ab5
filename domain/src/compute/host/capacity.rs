//! Capacity: the CPU, memory and disk that a host has or an instance needs.

use serde::{Deserialize, Serialize};

use crate::{table::Amount, vm::VmSpec};

/// Amounts of CPU, memory and disk space.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct Capacity {
    /// CPU time, thousandths of a CPU. A host has its number of CPUs times its overcommit factor.
    pub cpu_millicores: u64,
    /// Memory, MiB.
    pub memory_mib: u64,
    /// Disk space, MiB.
    pub disk_mib: u64,
}

impl Capacity {
    /// The maximum of every amount.
    pub const UNLIMITED: Capacity =
        Capacity { cpu_millicores: u64::MAX, memory_mib: u64::MAX, disk_mib: u64::MAX };

    /// The capacity that an instance of `spec` needs. This omits a root disk whose size comes from the image;
    /// [`Vm::needs`](crate::vm::Vm::needs) includes it.
    #[must_use]
    pub fn for_spec(spec: &VmSpec) -> Capacity {
        Capacity {
            cpu_millicores: u64::from(spec.vcpus) * 1000,
            memory_mib: u64::from(spec.memory_mib),
            disk_mib: spec.disk_mib(),
        }
    }

    /// Whether `self` plus `used` fits into `total`.
    #[must_use]
    pub fn fits(self, total: Capacity, used: Capacity) -> bool {
        self.shortage(total, used).is_none()
    }

    /// Names the first amount in which `self` plus `used` exceeds `total`.
    #[must_use]
    pub fn shortage(self, total: Capacity, used: Capacity) -> Option<&'static str> {
        let needed = self.plus(used);
        if needed.cpu_millicores > total.cpu_millicores {
            Some("cpu")
        } else if needed.memory_mib > total.memory_mib {
            Some("memory")
        } else if needed.disk_mib > total.disk_mib {
            Some("disk")
        } else {
            None
        }
    }

    /// The sum of each amount, saturating.
    #[must_use]
    pub fn plus(self, other: Capacity) -> Capacity {
        Capacity {
            cpu_millicores: self.cpu_millicores.saturating_add(other.cpu_millicores),
            memory_mib: self.memory_mib.saturating_add(other.memory_mib),
            disk_mib: self.disk_mib.saturating_add(other.disk_mib),
        }
    }

    /// The greater of each amount.
    #[must_use]
    pub fn max_each(self, other: Capacity) -> Capacity {
        Capacity {
            cpu_millicores: self.cpu_millicores.max(other.cpu_millicores),
            memory_mib: self.memory_mib.max(other.memory_mib),
            disk_mib: self.disk_mib.max(other.disk_mib),
        }
    }

    /// The difference of each amount, saturating at 0.
    #[must_use]
    pub fn minus(self, other: Capacity) -> Capacity {
        Capacity {
            cpu_millicores: self.cpu_millicores.saturating_sub(other.cpu_millicores),
            memory_mib: self.memory_mib.saturating_sub(other.memory_mib),
            disk_mib: self.disk_mib.saturating_sub(other.disk_mib),
        }
    }
}

impl Amount for Capacity {
    fn plus(self, other: Capacity) -> Capacity {
        Capacity::plus(self, other)
    }
    fn minus(self, other: Capacity) -> Capacity {
        Capacity::minus(self, other)
    }
}
