//! The fields of a host that is one of the cluster's own machines. Providers' zones, which are stored as hosts too,
//! have none of them.

use std::collections::{BTreeMap, BTreeSet};

use super::{Capacity, DiskUsage, Evidence, Fencing, Grant, Host, Kind};
use crate::{
    id::{BootId, PoolId},
    name::Name,
    vm::Cpus,
};

/// A machine that runs VMs.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Machine {
    /// The machine's total capacity, including the reserved part.
    pub capacity: Capacity,
    /// The part that is reserved for the machine itself.
    pub reserved: Capacity,
    /// The boot the lease was granted to.
    pub boot: BootId,
    /// The number of foreign VMs that its driver found. The cluster never touches them.
    pub foreign_vms: u32,
    /// The pools that it can access, by their names on this host.
    pub pools: BTreeMap<Name, PoolId>,
    /// The usage of its file systems, as last reported.
    pub space: DiskUsage,
    /// The CPU models that it offers to guests.
    pub cpus: Cpus,
    /// Set if its allocations exceeded its capacity, for example because it returned with less.
    /// Each grant recomputes it.
    pub overcommitted: bool,
    /// The mechanism that ends its guests when its lease is not renewed.
    pub fencing: Fencing,
    /// The proof that its guests have ended, if it is lost and there is any.
    pub fencing_evidence: Option<Evidence>,
}

impl Machine {
    /// Builds the machine for a new lease. `used` is the capacity allocated on it, and `before` its previous state.
    pub(super) fn from_grant(grant: &Grant, used: Capacity, before: Option<&Machine>) -> Machine {
        let allocatable = grant.capacity.minus(grant.reserved);
        Machine {
            capacity: grant.capacity,
            reserved: grant.reserved,
            boot: grant.boot,
            foreign_vms: grant.foreign,
            pools: before.map(|before| before.pools.clone()).unwrap_or_default(),
            space: before.map(|before| before.space.clone()).unwrap_or_default(),
            cpus: before.map(|before| before.cpus.clone()).unwrap_or_default(),
            overcommitted: !used.fits(allocatable, Capacity::default()),
            // The node reports the guard once it has verified it under the new lease.
            fencing: Fencing::None,
            fencing_evidence: None,
        }
    }
}

impl Host {
    /// The host's machine. `None` for a zone.
    #[must_use]
    pub const fn machine(&self) -> Option<&Machine> {
        match &self.kind {
            Kind::Machine(machine) => Some(machine),
            Kind::Zone(_) => None,
        }
    }

    /// Returns a copy with `change` applied to its machine. A zone is returned unchanged.
    pub(crate) fn with_machine(&self, change: impl FnOnce(&mut Machine)) -> Host {
        let mut host = self.clone();
        match &mut host.kind {
            Kind::Machine(machine) => change(machine),
            Kind::Zone(_) => {}
        }
        host
    }

    /// The boot the lease was granted to.
    #[must_use]
    pub fn boot(&self) -> Option<BootId> {
        self.machine().map(|machine| machine.boot)
    }

    /// The mechanism that ends its guests when its lease is not renewed.
    #[must_use]
    pub fn fencing(&self) -> Fencing {
        self.machine().map(|machine| machine.fencing).unwrap_or_default()
    }

    /// The proof that its guests have ended, if it is lost and there is any.
    #[must_use]
    pub fn fencing_evidence(&self) -> Option<Evidence> {
        self.machine().and_then(|machine| machine.fencing_evidence)
    }

    /// Whether it is marked as overcommitted; see [`Machine::overcommitted`].
    #[must_use]
    pub fn is_overcommitted(&self) -> bool {
        self.machine().is_some_and(|machine| machine.overcommitted)
    }

    /// The pools that it can access, by their names on this host.
    #[must_use]
    pub fn pools(&self) -> &BTreeMap<Name, PoolId> {
        static NONE: BTreeMap<Name, PoolId> = BTreeMap::new();
        self.machine().map_or(&NONE, |machine| &machine.pools)
    }

    /// The CPU models that it offers to guests.
    #[must_use]
    pub fn cpus(&self) -> &Cpus {
        static UNKNOWN: Cpus = Cpus { own: String::new(), models: BTreeSet::new() };
        self.machine().map_or(&UNKNOWN, |machine| &machine.cpus)
    }
}
