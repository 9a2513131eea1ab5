//! Maintenance: one operation that patches and reboots the cluster's machines.
//!
//! A machine is a node with its hosts, and has one turn. The planner chooses each turn's next step, the leader proposes
//! it, and the node itself ends the steps that happen on its machine. The first failure stops all turns.

mod decide;
mod steer;

pub(crate) use steer::{ensure_not_in_turn, hold, keep_stopped, steer};

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

use crate::{
    Draft, Revision, State,
    host::{Host, Schedule},
    id::{HostId, NodeId, OperationId, VmId},
    label::LabelKey,
    name::Name,
    operation::Status,
    rejected::Rejected,
    resource::{Facts, ResourceCommand},
    resting::Automation,
    table::{Resource, identify},
    variants::variants,
    weekly,
};

/// The steps of a turn, in order.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename = "TurnStep", rename_all = "snake_case")]
#[derive(strum::IntoStaticStr, strum::VariantArray)]
#[strum(serialize_all = "snake_case")]
pub enum Step {
    /// The turn has not begun.
    Pending,
    /// A sleeping host is woken.
    Waking,
    /// The node checks its machine and its Ceph pools.
    Inspecting,
    /// The VMs leave.
    Draining,
    /// The node runs its program, or waits for a reboot.
    Running,
    /// The node checks its machine again.
    Checking,
    /// The cluster becomes as healthy as it was.
    Recovering,
    /// A canary runs on each host.
    Testing,
    /// The VMs come back.
    Returning,
    /// The turn has ended.
    Done,
}

variants!(Step: as_str, ALL);

/// An admin's choices for a maintenance.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename = "MaintenanceOptions", deny_unknown_fields)]
pub struct Options {
    /// Whether an admin reboots each machine, instead of its program.
    pub manual: bool,
    /// Whether VMs that cannot leave are stopped for the turn.
    pub stop_pinned: bool,
    /// The most turns at a time. A voter's turn is always the only one.
    pub at_once: u32,
    /// The label in which the hosts of concurrent turns must agree.
    pub failure_domain: Option<LabelKey>,
    /// The times at which a turn may begin.
    pub hours: Option<weekly::Schedule>,
    /// The time after which a step fails, ms. A drain has its own deadline.
    pub step_timeout_ms: u64,
}

/// The number of each kind of problem in the cluster.
pub type Problems = BTreeMap<String, u32>;

/// One machine's part of a maintenance.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename = "MaintenanceTurn", deny_unknown_fields)]
pub struct Turn {
    /// The machine's node.
    pub node: NodeId,
    /// The node's name.
    pub name: Name,
    /// The current step.
    pub step: Step,
    /// The entry that began the step. A command about an earlier step is refused.
    pub fence: Revision,
    /// The entry that began this attempt. A node runs its program once for each.
    pub attempt: Revision,
    /// When the step began, or when a pending turn began to wait: lease time, ms.
    pub since_ms: u64,
    /// The reason for its wait or its failure.
    pub message: String,
    /// Whether it has stopped the maintenance.
    pub has_failed: bool,
    /// The cluster's problems before it.
    pub problems: Problems,
    /// The schedules of its hosts before it.
    pub schedules: BTreeMap<HostId, Schedule>,
    /// The VMs that it has stopped, and not started yet.
    pub stopped: Vec<VmId>,
    /// The operations that bring its VMs back. `None` before they are requested.
    pub returns: Option<Vec<OperationId>>,
}

/// The current or the last maintenance.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Maintenance {
    /// The operation that shows it.
    pub operation: OperationId,
    /// The operation's status.
    pub status: Status,
    /// The admin's choices.
    pub options: Options,
    /// In the order in which they begin.
    pub turns: Vec<Turn>,
    /// The entry that changed it last.
    pub revision: Revision,
}

/// A change of a turn.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename = "TurnChange", rename_all = "snake_case")]
pub enum Next {
    /// The turn begins. The value counts the cluster's problems at that time.
    Begin(Problems),
    /// The turn's step has ended.
    Continue,
    /// The turn waits, for this reason.
    Wait(String),
    /// It fails for this reason.
    Fail(String),
    /// These VMs cannot leave, and are stopped.
    Stop(Vec<VmId>),
    /// These VMs migrate back, and the stopped ones start.
    Return(Vec<VmId>),
}

/// A command about maintenance.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub enum MaintenanceCommand {
    /// Begins a maintenance.
    Begin {
        /// The operation's id.
        operation: OperationId,
        /// The admin's choices.
        options: Box<Options>,
        /// The nodes, in order.
        nodes: Vec<NodeId>,
    },
    /// Changes a turn.
    Advance {
        /// The turn's node.
        node: NodeId,
        /// See [`Turn::fence`].
        fence: Revision,
        /// The change.
        next: Next,
    },
    /// Whether the proposing node has a maintenance program.
    HasProgram(bool),
}

impl ResourceCommand for MaintenanceCommand {
    fn facts(&self) -> Facts {
        match self {
            MaintenanceCommand::Begin { .. } => Facts::ADMIN,
            MaintenanceCommand::Advance { .. } | MaintenanceCommand::HasProgram(_) => Facts::NODE,
        }
    }

    fn decide(self, draft: &mut Draft) -> Result<(), Rejected> {
        decide::decide(draft, self)
    }
}

impl Resource for Maintenance {
    identify! { "maintenance", |row| key: u32 = 0, name: "", project: None }

    fn text_bytes(&self) -> usize {
        const TURN_BYTES: usize = 256;
        self.turns.iter().map(|turn| TURN_BYTES + turn.message.len()).sum()
    }
}

impl Turn {
    /// Whether it has begun, and not ended.
    #[must_use]
    pub const fn is_active(&self) -> bool {
        !matches!(self.step, Step::Pending | Step::Done)
    }

    /// Returns the command for a change of it.
    #[must_use]
    pub const fn command(&self, next: Next) -> MaintenanceCommand {
        MaintenanceCommand::Advance { node: self.node, fence: self.fence, next }
    }
}

impl State {
    /// The current or the last maintenance.
    #[must_use]
    pub fn last_maintenance(&self) -> Option<&Maintenance> {
        self.maintenances.get(&0).map(|row| &**row)
    }

    /// The maintenance that may take steps now. A shutdown comes first.
    #[must_use]
    pub fn running_maintenance(&self) -> Option<&Maintenance> {
        self.last_maintenance()
            .filter(|row| row.status == Status::Running && !self.rests(Automation::Maintenance))
    }

    /// The maintenance that is running or stuck.
    fn unfinished_maintenance(&self) -> Option<&Maintenance> {
        self.last_maintenance().filter(|row| matches!(row.status, Status::Running | Status::Stuck))
    }

    /// Whether a maintenance has not finished with a node.
    pub(crate) fn awaits_maintenance(&self, node: NodeId) -> bool {
        let mut turns = self.unfinished_maintenance().into_iter().flat_map(|row| &row.turns);
        turns.any(|turn| turn.node == node && turn.step != Step::Done)
    }

    /// Whether a VM is stopped only until its machine's turn ends.
    pub(crate) fn is_stopped_for_turn(&self, vm: VmId) -> bool {
        let mut turns = self.unfinished_maintenance().into_iter().flat_map(|row| &row.turns);
        turns.any(|turn| turn.stopped.contains(&vm))
    }

    /// The hosts of a node, without the zones of providers.
    pub fn machines_of(&self, node: NodeId) -> impl Iterator<Item = &Host> {
        let hosts = self.hosts.values().map(|host| &**host);
        hosts.filter(move |host| host.node == node && host.machine().is_some())
    }
}
