//! What may be asked of hosts.

use std::collections::{BTreeMap, BTreeSet};

use serde::{Deserialize, Serialize};

use super::{Capability, Capacity, Fencing, Schedule, Space, decide};
use crate::{
    Draft, Feature, Fence,
    id::{BootId, HostId, OperationId, PoolId, VmId},
    label::{self, LabelKey},
    name::Name,
    rejected::Rejected,
    resource::{Facts, ResourceCommand},
    vm::Cpus,
};

/// What may be asked of hosts.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub enum HostCommand {
    /// A node took up driving a host, after the host's boot or its own start: grants the lease.
    Grant(Box<Grant>),
    /// A node still drives these hosts; the fences show that it is still the one.
    Renew(Vec<(HostId, Fence)>),
    /// The node that drives these hosts is about to stop and will be back. Until then their silence means nothing.
    Away {
        /// The hosts, with the fences of their leases.
        hosts: Vec<(HostId, Fence)>,
        /// For how long at most, milliseconds. The leases last so long, and no guard was told of more.
        for_ms: u64,
        /// Whether their machine goes down, and their guests with it.
        #[serde(default)]
        with_guests: bool,
    },
    /// Whether instances may come to a host, and whether those on it are to leave.
    Schedule {
        /// The host.
        host: HostId,
        /// What is wanted.
        schedule: Schedule,
        /// The operation's id, when guests are to leave.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        operation: Option<OperationId>,
    },
    /// Let instances come to a host again, and have VMs come back that left it when it was drained.
    Restore {
        /// The host.
        host: HostId,
        /// The operation's id.
        operation: OperationId,
        /// The VMs that may be asked to, each with the id of its migration.
        moves: Vec<(VmId, OperationId)>,
    },
    /// Give it labels, and take some away.
    Label {
        /// The host.
        host: HostId,
        /// The labels, each with its value; none takes it away.
        labels: BTreeMap<LabelKey, Option<String>>,
    },
    /// The pools that a host sees, told by who holds the lease that has this fence.
    Pools {
        /// The host.
        host: HostId,
        /// The lease's fence.
        fence: Fence,
        /// The pools, by name.
        pools: BTreeMap<Name, PoolId>,
    },
    /// How full the file systems are on which disks lie, told by who holds the lease that has this fence.
    Space {
        /// The host.
        host: HostId,
        /// The lease's fence.
        fence: Fence,
        /// What is news.
        space: Space,
    },
    /// The CPUs that a host can give its guests, told by who holds the lease that has this fence.
    Cpus {
        /// The host.
        host: HostId,
        /// The lease's fence.
        fence: Fence,
        /// The CPUs.
        cpus: Cpus,
    },
    /// What the driver of a host cannot do, told by who holds the lease that has this fence.
    Capabilities {
        /// The host.
        host: HostId,
        /// The lease's fence.
        fence: Fence,
        /// What it cannot do.
        lacks: BTreeSet<Capability>,
    },
    /// What ends a host's guests when it cannot renew the lease that has this fence. Its node says `Guard` or `Watchdog`
    /// after the guard has its deadline, and takes it back before it lets the guard go. Since protocol 6 it also ends an
    /// absence that was announced under an earlier lease.
    Fencing {
        /// The host.
        host: HostId,
        /// The lease's fence.
        fence: Fence,
        /// What it is.
        fencing: Fencing,
    },
    /// A fencing agent has cut a host's power and read it back as off.
    PoweredOff {
        /// The host.
        host: HostId,
        /// The boot that ended.
        boot: BootId,
        /// The fence of the lease that the host held when the agent was sent.
        fence: Fence,
    },
    /// A person has seen that a lost host is off: its instances ended. `boot` names which life of the
    /// host that is; if it renews later, it is refused.
    ConfirmDead {
        /// The host.
        host: HostId,
        /// The boot that ended.
        boot: BootId,
    },
    /// Forget a lost host that has no instances.
    Remove {
        /// The host.
        host: HostId,
    },
}

impl ResourceCommand for HostCommand {
    fn facts(&self) -> Facts {
        match self {
            HostCommand::Grant(_)
            | HostCommand::Renew(_)
            | HostCommand::Pools { .. }
            | HostCommand::Fencing { .. }
            | HostCommand::PoweredOff { .. } => Facts::NODE,
            HostCommand::Away { .. } => Facts::NODE.needs(Feature::Absences),
            HostCommand::Space { .. } => Facts::NODE.needs(Feature::DiskSpace),
            HostCommand::Cpus { .. } | HostCommand::Capabilities { .. } => {
                Facts::NODE.needs(Feature::Capabilities)
            }
            HostCommand::Label { labels, .. } => Facts::ADMIN.needs(label::feature(labels.keys())),
            HostCommand::Schedule { .. }
            | HostCommand::Restore { .. }
            | HostCommand::ConfirmDead { .. }
            | HostCommand::Remove { .. } => Facts::ADMIN,
        }
    }

    fn decide(self, draft: &mut Draft) -> Result<(), Rejected> {
        decide::decide(draft, self)
    }
}

/// What a node says of a host that it takes up.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Grant {
    /// The host's identity, kept on the host.
    pub host: HostId,
    /// Its name.
    pub name: Name,
    /// The driver's kind.
    pub driver: Name,
    /// What the machine has.
    pub capacity: Capacity,
    /// What is kept back for the machine itself.
    pub reserved: Capacity,
    /// The present boot.
    pub boot: BootId,
    /// Domains that are not ours.
    #[serde(default)]
    pub foreign: u32,
}
