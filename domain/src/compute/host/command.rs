//! Commands for hosts, from their nodes and from admins.

use std::collections::{BTreeMap, BTreeSet};

use serde::{Deserialize, Serialize};

use super::{Capability, Capacity, DiskUsage, Fencing, PowerCommand, Schedule, decide};
use crate::{
    Draft, Fence,
    device::Stock,
    id::{BootId, HostId, OperationId, PoolId, VmId},
    label::LabelKey,
    name::Name,
    rejected::Rejected,
    resource::{Facts, ResourceCommand},
    vm::{BridgeName, Cpus},
};

/// A command for hosts.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub enum HostCommand {
    /// Grants a host's lease to a node, after the host has booted or the node has started.
    Grant(Box<Grant>),
    /// Renews the leases of these hosts. The fences prove that the node still holds them.
    Renew(Vec<(HostId, Fence)>),
    /// Announces an absence: the node of these hosts is about to stop and will return. Until then, missing renewals do
    /// not make the hosts lost.
    Away {
        /// The hosts, with the fences of their leases.
        hosts: Vec<(HostId, Fence)>,
        /// The longest absence, milliseconds. The leases are extended by this much. No guard (the process that ends
        /// guests when a lease expires) was given a later deadline.
        for_ms: u64,
        /// Whether their machine is shutting down, and their guests with it.
        #[serde(default)]
        with_guests: bool,
    },
    /// Opens, cordons or drains a host.
    Schedule {
        /// The host.
        host: HostId,
        /// The new schedule.
        schedule: Schedule,
        /// The id for the drain operation, if the command starts a drain.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        operation: Option<OperationId>,
    },
    /// Opens a host again, and migrates back the VMs that left when it was drained.
    Restore {
        /// The host.
        host: HostId,
        /// The operation's id.
        operation: OperationId,
        /// The candidate VMs, each with the id for its migration.
        moves: Vec<(VmId, OperationId)>,
    },
    /// Sets and removes labels of a host.
    Label {
        /// The host.
        host: HostId,
        /// The labels to change. `None` removes a label.
        labels: BTreeMap<LabelKey, Option<String>>,
    },
    /// The lease holder's report of the pools that a host can access.
    Pools {
        /// The host.
        host: HostId,
        /// The lease's fence.
        fence: Fence,
        /// The pools, by name.
        pools: BTreeMap<Name, PoolId>,
    },
    /// The lease holder's report of the free space in a host's file systems for disks.
    Space {
        /// The host.
        host: HostId,
        /// The lease's fence.
        fence: Fence,
        /// Only the file systems whose size has changed, or whose free space has changed by at least 2 % of it.
        space: DiskUsage,
    },
    /// The lease holder's report of the CPU models that a host offers to guests.
    Cpus {
        /// The host.
        host: HostId,
        /// The lease's fence.
        fence: Fence,
        /// The host's own CPU and the models that it offers.
        cpus: Cpus,
    },
    /// The lease holder's report of the capabilities that a host's driver lacks.
    Capabilities {
        /// The host.
        host: HostId,
        /// The lease's fence.
        fence: Fence,
        /// The missing capabilities. Opt-in capabilities are ignored here.
        lacks: BTreeSet<Capability>,
    },
    /// Reports the mechanism that ends a host's guests if the lease with this fence is not renewed. The node reports
    /// `Guard` or `Watchdog` only after the guard has its deadline, and withdraws that before it releases the guard.
    /// Since protocol 6 this also ends an absence that was announced under an earlier lease.
    Fencing {
        /// The host.
        host: HostId,
        /// The lease's fence.
        fence: Fence,
        /// The mechanism that is in effect.
        fencing: Fencing,
    },
    /// A fencing agent has cut a host's power and verified that it is off.
    PoweredOff {
        /// The host.
        host: HostId,
        /// The boot that ended.
        boot: BootId,
        /// The fence of the host's lease at the time the agent was started.
        fence: Fence,
    },
    /// An admin confirms that a lost host is off, so its guests have ended. This applies to one boot of the host: if
    /// the host later requests a lease in that boot, it is refused.
    ConfirmDead {
        /// The host.
        host: HostId,
        /// The boot that ended.
        boot: BootId,
    },
    /// Removes a lost host that has no instances.
    Remove {
        /// The host.
        host: HostId,
    },
    /// Sets the label `country` of those of these zones that lack it.
    ZoneCountries(Vec<(HostId, String)>),
    /// The lease holder's report of the opt-in capabilities that a host's driver has.
    OptIns {
        /// The host.
        host: HostId,
        /// The lease's fence.
        fence: Fence,
        /// Capabilities that are not opt-in are ignored.
        has: BTreeSet<Capability>,
    },
    /// The lease holder's report of a host's bridges.
    Bridges {
        /// The host.
        host: HostId,
        /// The lease's fence.
        fence: Fence,
        /// `None` if its driver does not know them.
        bridges: Option<BTreeSet<BridgeName>>,
    },
    /// Replaces the description of a host.
    Describe {
        /// The host.
        host: HostId,
        /// Empty for none.
        description: String,
    },
    /// Lets a host sleep, or wakes it.
    Power(HostId, PowerCommand),
    /// The lease holder's report of the devices that a host offers to guests.
    Devices {
        /// The host.
        host: HostId,
        /// The lease's fence.
        fence: Fence,
        /// The devices, by kind.
        devices: BTreeMap<Name, Stock>,
    },
}

impl ResourceCommand for HostCommand {
    fn facts(&self) -> Facts {
        match self {
            HostCommand::Grant(_)
            | HostCommand::Renew(_)
            | HostCommand::Pools { .. }
            | HostCommand::Fencing { .. }
            | HostCommand::PoweredOff { .. }
            | HostCommand::Away { .. }
            | HostCommand::Space { .. }
            | HostCommand::Capabilities { .. }
            | HostCommand::OptIns { .. }
            | HostCommand::Devices { .. }
            | HostCommand::Cpus { .. }
            | HostCommand::Bridges { .. }
            | HostCommand::ZoneCountries(_) => Facts::NODE,
            HostCommand::Describe { .. }
            | HostCommand::Label { .. }
            | HostCommand::Schedule { .. }
            | HostCommand::Restore { .. }
            | HostCommand::ConfirmDead { .. }
            | HostCommand::Remove { .. } => Facts::ADMIN,
            HostCommand::Power(_, command) => command.facts(),
        }
    }

    fn decide(self, draft: &mut Draft) -> Result<(), Rejected> {
        decide::decide(draft, self)
    }
}

/// A node's description of a host whose lease it requests.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Grant {
    /// The host's id, which is stored on the host.
    pub host: HostId,
    /// The host's name.
    pub name: Name,
    /// The driver's kind.
    pub driver: Name,
    /// The machine's total capacity.
    pub capacity: Capacity,
    /// The part that is reserved for the machine itself.
    pub reserved: Capacity,
    /// The id of the current boot.
    pub boot: BootId,
    /// The number of foreign VMs on the host.
    #[serde(default)]
    pub foreign: u32,
}
