//! The fields of a host that is one of the cluster's own machines. Providers' zones, which are stored as hosts too,
//! have none of them.

use std::collections::{BTreeMap, BTreeSet};

use super::{Capacity, DiskUsage, Evidence, Fencing, Grant, Host, HostCommand, Kind, Power};
use crate::{
    State,
    device::Stock,
    id::{BootId, PoolId},
    limit,
    name::Name,
    orphan::Comparison,
    vm::{BridgeName, Cpus},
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
    /// The setting `cpu-overcommit-percent`; `None` for 100.
    pub cpu_overcommit_percent: Option<u64>,
    /// The bridges that exist on it. `None` if its driver does not report them.
    pub bridges: Option<BTreeSet<BridgeName>>,
    /// Whether it sleeps, or could.
    pub power: Power,
    /// The devices that it offers to guests, by kind.
    pub devices: BTreeMap<Name, Stock>,
    /// The comparison of its disks with the state, after a restore or recovery.
    pub comparison: Comparison,
    /// Whether its node was far when a restore or recovery removed it. Its guests may have outlived the site.
    pub was_far: bool,
}

impl Machine {
    /// Builds the machine for a new lease. `before` is its previous state.
    pub(super) fn from_grant(state: &State, grant: &Grant, before: Option<&Machine>) -> Machine {
        let mut machine = Machine {
            capacity: grant.capacity,
            reserved: grant.reserved,
            boot: grant.boot,
            foreign_vms: grant.foreign,
            pools: before.map(|before| before.pools.clone()).unwrap_or_default(),
            space: before.map(|before| before.space.clone()).unwrap_or_default(),
            cpus: before.map(|before| before.cpus.clone()).unwrap_or_default(),
            overcommitted: false,
            // The node reports the guard once it has verified it under the new lease.
            fencing: Fencing::None,
            fencing_evidence: None,
            cpu_overcommit_percent: state.cpu_overcommit_percent(),
            bridges: before.and_then(|before| before.bridges.clone()),
            devices: before.map(|before| before.devices.clone()).unwrap_or_default(),
            comparison: before.map(|before| before.comparison.clone()).unwrap_or_default(),
            was_far: false,
            power: before.map(|it| it.power.after_sleep(state.now_ms)).unwrap_or_default(),
        };
        machine.check_allocation(state.allocated_on(grant.host));
        machine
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

    /// The devices that it offers to guests, by kind.
    #[must_use]
    pub fn devices(&self) -> &BTreeMap<Name, Stock> {
        static NONE: BTreeMap<Name, Stock> = BTreeMap::new();
        self.machine().map_or(&NONE, |machine| &machine.devices)
    }

    /// Its bridges, if its driver reports them.
    #[must_use]
    pub fn bridges(&self) -> Option<&BTreeSet<BridgeName>> {
        self.machine()?.bridges.as_ref()
    }

    /// Returns the report that brings this row in line with the bridges that its driver has `found`. More than the limit
    /// count as unknown, so that none of them excludes the host.
    #[must_use]
    pub fn bridge_report(&self, found: Option<BTreeSet<BridgeName>>) -> Option<HostCommand> {
        let bridges = found.filter(|found| found.len() <= limit::HOST_BRIDGES_MAX);
        let is_due = self.machine()?.bridges != bridges;
        is_due.then_some(HostCommand::Bridges { host: self.id, fence: self.fence, bridges })
    }

    /// The CPU models that it offers to guests.
    #[must_use]
    pub fn cpus(&self) -> &Cpus {
        static UNKNOWN: Cpus = Cpus::UNKNOWN;
        self.machine().map_or(&UNKNOWN, |machine| &machine.cpus)
    }

    /// Returns the report that brings this row in line with the CPUs that its driver has found. More features than the
    /// limit count as unknown.
    #[must_use]
    pub fn cpu_report(&self, mut cpus: Cpus) -> Option<HostCommand> {
        if cpus.features.len() > limit::HOST_CPU_FEATURES_MAX {
            cpus.features.clear();
        }

        let is_due = cpus != *self.cpus();
        is_due.then_some(HostCommand::Cpus { host: self.id, fence: self.fence, cpus })
    }
}
