//! Operations: long-running tasks that a client can wait for, with their progress and result.
//!
//! ```text
//!  Queued ◀──▶ Running ──▶ Done
//!    │ ▲         │  └────▶ Stuck      needs a user: the deadline passed, or the retries are used up
//!    │ └─────────│─────────┘ │        retried or resumed by a user
//!    │           ▼           ▼
//!    └─────▶ Unwinding ──▶ RolledBack abandoned by a user
//! ```
//!
//! An operation returns to the queue and frees its worker when its host becomes unreachable. A migration that is being
//! rolled back continues if its guest has already left the source: Unwinding ──▶ Running. Cancelling is a request, not
//! a status: it restores the VM's previous desired state.

mod class;
mod command;
mod decide;
mod kind;
mod lifecycle;
mod migration;
mod open;
mod parent;
mod probe;
mod queue;
mod step;
mod stuck;
mod volume;

pub use class::Class;
pub use command::OperationCommand;
pub use kind::{Definition, Kind};
pub(crate) use lifecycle::{
    end, expire, failed, guest_ended, notified, reconcile, release_subject, vm_deleted,
};
pub use migration::{
    CopyOverrides, CopyPolicy, Migration, MigrationOptions, OnNoResponse, Progress, Step,
};
pub(crate) use open::{accept, add, occupy, open, open_notification};
pub(crate) use parent::{
    cancel_drain, finish_drain_if_empty, finish_parent, open_batch, open_drain, open_restore,
    record_refused_child, return_drained_vms,
};
pub(crate) use probe::{host_removed, reachability_changed};
pub use queue::ScaledWorkers;
pub(crate) use queue::{Queue, assign_workers, scale_down, update_readiness};
pub use step::StepName;
pub(crate) use volume::{copy_progress, open_move, open_move_for};

use std::sync::Arc;

use serde::{Deserialize, Serialize};

use crate::{
    Revision, State,
    id::{HostId, OperationId, VmId, VolumeId},
    name::Name,
    principal::Principal,
    project,
    reconcile::{Recheck, RecheckQueue},
    table::{Resource, shift},
    trace::Trace,
    variants::variants,
    vm::Desired,
};

/// The status of an operation.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
#[derive(strum::IntoStaticStr, strum::VariantArray)]
#[strum(serialize_all = "snake_case")]
pub enum Status {
    /// Accepted; it waits for a worker, or for its host.
    Queued,
    /// A host works on it.
    Running,
    /// It was cancelled or superseded and is being rolled back.
    #[strum(serialize = "unwinding")]
    #[serde(rename = "unwinding")]
    RollingBack,
    /// It succeeded.
    Done,
    /// The operation's changes were rolled back.
    RolledBack,
    /// It cannot continue until a user acts.
    Stuck,
}

variants!(Status: as_str, ALL);

impl Status {
    /// Whether the operation has ended. A stuck one counts as ended, but can be retried.
    #[must_use]
    pub const fn is_final(self) -> bool {
        match self {
            Status::Queued | Status::Running | Status::RollingBack => false,
            Status::Done | Status::RolledBack | Status::Stuck => true,
        }
    }

    /// Whether the transition to `next` is allowed; see the module's diagram.
    #[must_use]
    pub const fn may_become(self, next: Status) -> bool {
        match (self, next) {
            (Status::Queued, Status::Queued) => false,
            (Status::Queued, _)
            | (
                Status::Running,
                Status::Queued | Status::RollingBack | Status::Done | Status::Stuck,
            )
            | (Status::Running | Status::RollingBack | Status::Stuck, Status::RolledBack)
            // A user retries or resumes it.
            | (Status::Stuck, Status::Queued | Status::Running)
            // Its goal was reached later.
            | (Status::Stuck, Status::Done)
            // A migration's guest had already left the source when the rollback began.
            | (Status::RollingBack, Status::Running | Status::Stuck) => true,
            _ => false,
        }
    }
}

/// An operation.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Operation {
    /// Minted by the proposer.
    pub id: OperationId,
    /// The requested action.
    pub kind: Kind,
    /// The object that it acts on.
    pub subject: Subject,
    /// The class whose workers it uses.
    pub class: Class,
    /// The trace of the request that started it, or of its parent; see [`Operation::span_context`].
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub trace: Option<Trace>,
    /// Its parent operation, if any.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub parent: Option<OperationId>,
    /// Changes only as [`Status::may_become`] allows.
    pub status: Status,
    /// The VM's previous desired state, which a cancel restores.
    pub before: Option<Desired>,
    /// The reboot count that the instance must reach to complete a reboot.
    #[serde(default)]
    pub reboots: u32,
    /// The change count that the instance must reach to complete a disk change.
    #[serde(default, skip_serializing_if = "crate::state::is_zero")]
    pub changes: u32,
    /// The principal that requested it.
    pub author: Principal,
    /// Its result, or what is blocking it.
    #[serde(default)]
    pub message: String,
    /// Wall time of acceptance, Unix milliseconds.
    pub created_wall_ms: u64,
    /// Wall time of the end, Unix milliseconds; 0 before.
    #[serde(default)]
    pub ended_wall_ms: u64,
    /// Lease time at which it becomes stuck, or is undone, milliseconds.
    pub deadline_ms: u64,
    /// Lease time at which it began to wait, milliseconds.
    #[serde(default)]
    pub accepted_ms: u64,
    /// Whether it needs only a worker to run: the instance is on a reachable host.
    #[serde(default)]
    pub ready: bool,
    /// Whether the VM's machine is rented: then it needs no worker.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub rented: bool,
    /// Failures so far. It becomes stuck when its retries are used up.
    #[serde(default)]
    pub failures: u32,
    /// The steps it has begun, and when, Unix milliseconds.
    #[serde(default)]
    pub steps: Vec<(StepName, u64)>,
    /// The entry that accepted it.
    #[serde(default)]
    pub accepted: Revision,
    /// Within a queue, higher priorities go first.
    #[serde(default)]
    pub priority: u8,
    /// Set only for migrations.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub migration: Option<Box<Migration>>,
    /// The progress of a disk move.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub progress: Option<Progress>,
    /// The entry that changed it last.
    pub revision: Revision,
}

/// The object of an operation. It includes the name, since the operation may outlive the object.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Subject {
    /// A VM.
    Vm {
        /// The VM's id.
        id: VmId,
        /// The VM's project.
        project: Name,
        /// The VM's name, unique in the project.
        name: Name,
    },
    /// A host.
    Host {
        /// The host's id.
        id: HostId,
        /// The host's name.
        name: Name,
    },
    /// The hosts of the cluster.
    Cluster,
    /// Alerts.
    Alerts {
        /// How many.
        count: u32,
    },
    /// Several VMs, of one project or of any.
    Vms {
        /// The VMs' project. `None`: any project.
        project: Option<Name>,
    },
    /// A volume.
    Volume {
        /// The volume's id.
        id: VolumeId,
        /// The volume's project.
        project: Name,
        /// The volume's name, unique in the project.
        name: Name,
    },
}

impl Subject {
    fn project(&self) -> Option<&Name> {
        match self {
            Subject::Vm { project, .. } | Subject::Volume { project, .. } => Some(project),
            Subject::Vms { project } => project.as_ref(),
            Subject::Host { .. } | Subject::Cluster | Subject::Alerts { .. } => None,
        }
    }
}

impl Resource for Operation {
    type Key = OperationId;
    const KIND: &'static str = "operation";
    // Operations are history, and outlive their project.
    const BLOCKS_PROJECT_DELETION: bool = false;

    fn key(&self) -> OperationId {
        self.id
    }
    fn name(&self) -> &str {
        match &self.subject {
            Subject::Vm { name, .. }
            | Subject::Host { name, .. }
            | Subject::Volume { name, .. } => name.as_str(),
            Subject::Cluster | Subject::Alerts { .. } | Subject::Vms { .. } => "",
        }
    }
    fn project(&self) -> Option<&Name> {
        self.subject.project()
    }
    fn text_bytes(&self) -> usize {
        self.message.len()
    }

    fn rechecks(old: Option<&Operation>, new: Option<&Operation>, queue: &mut RecheckQueue) {
        let Some(vm) = new.or(old).and_then(Operation::vm) else { return };
        queue.insert(Recheck::Vm(vm));
        if old.is_none_or(|old| old.status.is_final()) {
            queue.insert(Recheck::Place(vm));
        }
    }

    fn reindex(state: &mut State, old: Option<&Operation>, new: Option<&Operation>) {
        let ended = |row: &Operation| row.status.is_final().then_some((row.revision, row.id));
        let (was, is) = (old.and_then(ended), new.and_then(ended));
        shift(&mut state.indexes.operations_ended, was, is);
        let stuck = |row: &Operation| (row.status == Status::Stuck).then(|| (row.vm(), row.id));
        let (was, is) = (old.and_then(stuck), new.and_then(stuck));
        shift(&mut state.indexes.operations_stuck, was, is);

        let open = |row: &&Operation| !row.status.is_final();
        let (was, is) = (old.filter(open), new.filter(open));
        let due = |row: &Operation| (row.deadline_ms, row.id);
        shift(&mut state.indexes.operations_open, was.map(due), is.map(due));
        let parent = |row: &Operation| row.parent.map(|parent| (parent, row.id));
        shift(&mut state.indexes.operations_by_parent, was.and_then(parent), is.and_then(parent));
        let host = |row: &Operation| row.host().map(|host| (host, row.id));
        shift(&mut state.indexes.operations_by_host, was.and_then(host), is.and_then(host));

        queue::reindex(state, old, new);
        project::operation_changed(state, old, new);
    }
}

impl Operation {
    /// Its subject, if that is a VM.
    #[must_use]
    pub const fn vm(&self) -> Option<VmId> {
        match &self.subject {
            Subject::Vm { id, .. } => Some(*id),
            Subject::Host { .. }
            | Subject::Cluster
            | Subject::Alerts { .. }
            | Subject::Volume { .. }
            | Subject::Vms { .. } => None,
        }
    }

    /// Its subject, if that is a host.
    #[must_use]
    pub const fn host(&self) -> Option<HostId> {
        match &self.subject {
            Subject::Host { id, .. } => Some(*id),
            Subject::Vm { .. }
            | Subject::Cluster
            | Subject::Alerts { .. }
            | Subject::Volume { .. }
            | Subject::Vms { .. } => None,
        }
    }

    /// Whether it only waits for its children, and so needs no worker.
    #[must_use]
    pub const fn is_parent(&self) -> bool {
        self.kind.definition().is_parent || matches!(self.subject, Subject::Cluster)
    }
}

impl State {
    /// The operations that have not ended, by their deadlines.
    pub fn unfinished_operations(&self) -> impl Iterator<Item = &Arc<Operation>> {
        self.indexes.operations_open.iter().filter_map(|(_, id)| self.operations.get(id))
    }

    /// The unfinished children of an operation.
    pub fn unfinished_children(
        &self,
        parent: OperationId,
    ) -> impl Iterator<Item = &Arc<Operation>> {
        use newtype_uuid::GenericUuid;
        let from = (parent, OperationId::from_untyped_uuid(uuid::Uuid::nil()));
        let upto = (parent, OperationId::from_untyped_uuid(uuid::Uuid::max()));
        self.indexes
            .operations_by_parent
            .range(from..=upto)
            .filter_map(|(_, id)| self.operations.get(id))
    }

    /// The children of an operation that ended recently without success, newest first.
    pub fn failed_children(&self, parent: OperationId) -> impl Iterator<Item = &Arc<Operation>> {
        /// Bounds the search, which only serves to explain a failure.
        const SCAN_MAX: usize = 1_000;
        let ended = self.indexes.operations_ended.iter().rev().take(SCAN_MAX);
        let ended = ended.filter_map(|(_, id)| self.operations.get(id));
        ended.filter(move |row| row.parent == Some(parent) && row.status != Status::Done)
    }

    /// The operations of a host that have not ended.
    pub fn unfinished_on_host(&self, host: HostId) -> impl Iterator<Item = &Arc<Operation>> {
        use newtype_uuid::GenericUuid;
        let from = (host, OperationId::from_untyped_uuid(uuid::Uuid::nil()));
        let upto = (host, OperationId::from_untyped_uuid(uuid::Uuid::max()));
        self.indexes
            .operations_by_host
            .range(from..=upto)
            .filter_map(|(_, id)| self.operations.get(id))
    }

    /// The probes that are waiting for a response from a host's driver.
    pub fn running_probes(&self, host: HostId) -> impl Iterator<Item = OperationId> {
        let is_running_probe =
            |row: &&Arc<Operation>| row.kind == Kind::Probe && row.status == Status::Running;
        self.unfinished_on_host(host).filter(is_running_probe).map(|row| row.id)
    }

    /// The unfinished migration of `vm`: the operation and its migration data.
    #[must_use]
    pub fn migration_of(&self, vm: VmId) -> Option<(&Arc<Operation>, &Migration)> {
        let operation = self.operations.get(&self.vms.get(&vm)?.operation?)?;
        Some((operation, operation.migration.as_deref()?))
    }
}
