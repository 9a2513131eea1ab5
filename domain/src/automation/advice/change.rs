//! The changes that the planner can propose.

use serde::{Deserialize, Serialize};

use crate::{
    State,
    id::{HostId, VmId},
    vm::Vm,
};

/// A change with its expected result. Amounts are millionths of the cluster's currency.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Proposal {
    /// The VM or host, and what happens to it.
    pub change: AdviceChange,
    /// The expected saving in a month of 730 hours.
    pub saves_micros_per_month: u64,
    /// The expected one-time cost.
    pub cost_micros: u64,
    /// For example "at most 1.4 of 4 CPUs used in 30 days". The members of a VM's project can read it.
    pub reason: String,
    /// The second best choice. Empty if there is none.
    pub runner_up: String,
}

/// A VM's place and size.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Shape {
    /// An own host, or a provider's zone.
    pub host: HostId,
    /// The vCPUs in the VM's spec. A rented machine can have more.
    pub vcpus: u32,
    /// The memory in the VM's spec, MiB.
    pub memory_mib: u32,
    /// `None` on an own host.
    pub machine_type: Option<String>,
}

/// A change to a VM or a host.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub enum AdviceChange {
    /// The VM restarts with another size or machine type. If the hosts differ, it is recreated with new disks.
    Vm {
        /// The VM to change.
        vm: VmId,
        /// The advice is out of date once the VM differs from this.
        from: Shape,
        /// The VM after the change.
        to: Shape,
    },
    /// VMs leave an own host by live migration.
    Host {
        /// The host that they leave.
        host: HostId,
        /// The purpose of the migrations.
        goal: HostGoal,
        /// Each VM with its target.
        moves: Vec<(VmId, HostId)>,
    },
    /// A rented VM takes its disk to another region or an own host. Only a user begins that, since it needs a script in
    /// the guest.
    Migrate {
        /// The VM to migrate.
        vm: VmId,
        /// The advice is out of date once the VM differs from this.
        from: Shape,
        /// The VM after the migration.
        to: Shape,
    },
}

/// The reason why VMs leave a host.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum HostGoal {
    /// The host is emptied and powered off.
    Sleep,
    /// A large VM fits on the host afterwards.
    MakeRoom,
    /// The host is short of CPU, memory or disk.
    Relieve,
    /// The host is short, and no migration helps. Only an admin can add a host.
    AddHost,
}

/// The object of advice or of a saving.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum AdviceSubject {
    /// A VM.
    Vm(VmId),
    /// An own host.
    Host(HostId),
}

/// The effect of a change on guests.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Disruption {
    /// The guest restarts with its disks.
    Restart,
    /// The guest starts with new disks from its image.
    NewDisks,
    /// This number of guests migrates live.
    Moves(usize),
}

impl Shape {
    pub(super) fn is_size_of(&self, vm: &Vm) -> bool {
        (self.vcpus, self.memory_mib) == (vm.spec.vcpus, vm.spec.memory_mib)
    }

    /// Whether the two are equal, apart from a live migration between own hosts.
    pub(super) fn matches(&self, other: &Shape) -> bool {
        (self.vcpus, self.memory_mib, &self.machine_type)
            == (other.vcpus, other.memory_mib, &other.machine_type)
            && (self.machine_type.is_none() || self.host == other.host)
    }

    fn describe_size(&self) -> String {
        let cpus = if self.vcpus == 1 { "CPU" } else { "CPUs" };
        match self.memory_mib {
            mib if mib % 1024 == 0 => format!("{} {cpus}, {} GiB", self.vcpus, mib / 1024),
            mib => format!("{} {cpus}, {mib} MiB", self.vcpus),
        }
    }
}

impl AdviceChange {
    /// The VM or host that changes.
    #[must_use]
    pub const fn subject(&self) -> AdviceSubject {
        match self {
            AdviceChange::Vm { vm, .. } | AdviceChange::Migrate { vm, .. } => {
                AdviceSubject::Vm(*vm)
            }
            AdviceChange::Host { host, .. } => AdviceSubject::Host(*host),
        }
    }

    /// The live migrations; empty for a change to a VM.
    #[must_use]
    pub fn moves(&self) -> &[(VmId, HostId)] {
        match self {
            AdviceChange::Vm { .. } | AdviceChange::Migrate { .. } => &[],
            AdviceChange::Host { moves, .. } => moves,
        }
    }

    /// The purpose of a change to a host.
    #[must_use]
    pub const fn goal(&self) -> Option<HostGoal> {
        match self {
            AdviceChange::Vm { .. } | AdviceChange::Migrate { .. } => None,
            AdviceChange::Host { goal, .. } => Some(*goal),
        }
    }

    /// Whether rebalancing proposes it, instead of the hourly plan.
    #[must_use]
    pub const fn is_relief(&self) -> bool {
        matches!(self.goal(), Some(HostGoal::Relieve | HostGoal::AddHost))
    }

    /// The effect on guests.
    #[must_use]
    pub fn disruption(&self) -> Disruption {
        match self {
            AdviceChange::Vm { from, to, .. } if from.host == to.host => Disruption::Restart,
            AdviceChange::Vm { .. } => Disruption::NewDisks,
            AdviceChange::Migrate { .. } => Disruption::Restart,
            AdviceChange::Host { moves, .. } => Disruption::Moves(moves.len()),
        }
    }

    /// Whether a VM gets fewer vCPUs or less memory.
    #[must_use]
    pub const fn shrinks(&self) -> bool {
        matches!(self, AdviceChange::Vm { from, to, .. } if to.vcpus < from.vcpus || to.memory_mib < from.memory_mib)
    }

    /// The subject, and the VMs that migrate.
    pub(crate) fn affected(&self) -> impl Iterator<Item = AdviceSubject> {
        self.moves().iter().map(|(vm, _)| AdviceSubject::Vm(*vm)).chain([self.subject()])
    }

    /// Whether users would call both the same change. The migrations of a host may differ.
    pub(super) fn is_same_as(&self, other: &AdviceChange) -> bool {
        self.subject() == other.subject()
            && match (self, other) {
                (AdviceChange::Vm { from, to, .. }, AdviceChange::Vm { from: a, to: b, .. })
                | (
                    AdviceChange::Migrate { from, to, .. },
                    AdviceChange::Migrate { from: a, to: b, .. },
                ) => from.matches(a) && to.matches(b),
                _ => self.goal().is_some() && self.goal() == other.goal(),
            }
    }

    /// Describes the change: `m5.xlarge → r6a.large`. It names no own host, so the members of a project may read it.
    #[must_use]
    pub fn describe(&self, state: &State) -> String {
        match self {
            AdviceChange::Vm { from, to, .. } | AdviceChange::Migrate { from, to, .. } => {
                describe_shapes(state, from, to)
            }
            AdviceChange::Host { goal: HostGoal::Sleep, .. } => "switched off".to_owned(),
            AdviceChange::Host { goal: HostGoal::MakeRoom, .. } => "room for a large VM".to_owned(),
            AdviceChange::Host { goal: HostGoal::Relieve, .. } => "less load".to_owned(),
            AdviceChange::Host { goal: HostGoal::AddHost, .. } => "another host".to_owned(),
        }
    }
}

pub(super) fn describe_shapes(state: &State, from: &Shape, to: &Shape) -> String {
    let region = |shape: &Shape| {
        let zone = state.hosts.get(&shape.host)?.zone()?;
        Some(format!("{}/{} ", state.providers.get(&zone.provider)?.name, zone.region))
    };
    let [before, after] = [from, to].map(|shape| match &shape.machine_type {
        Some(name) if from.host != to.host => region(shape).unwrap_or_default() + name,
        _ if from.machine_type == to.machine_type => shape.describe_size(),
        Some(name) => name.clone(),
        None => "own hosts".to_owned(),
    });
    format!("{before} → {after}")
}

impl State {
    /// The place and size of a VM at its next start. `None` if it has no host.
    #[must_use]
    pub fn shape_of(&self, vm: &Vm) -> Option<Shape> {
        let instance = self.instance_of(vm.id)?;
        Some(Shape {
            host: instance.host,
            vcpus: vm.spec.vcpus,
            memory_mib: vm.spec.memory_mib,
            machine_type: instance.rental.as_ref().map(|rental| rental.machine_type.clone()),
        })
    }
}
