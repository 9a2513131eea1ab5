//! Commands that take, delete and roll back to snapshots.

use serde::{Deserialize, Serialize};

use super::{SnapshotKey, decide};
use crate::{
    Draft, State,
    id::{OperationId, VmId, VolumeId},
    name::Name,
    rejected::Rejected,
    resource::{Facts, ResourceCommand},
    scope::CommandScope,
    table::Resource,
};

/// A command about a snapshot.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub enum SnapshotCommand {
    /// Take a snapshot.
    Create {
        /// The VM.
        vm: VmId,
        /// The new snapshot's name.
        name: Name,
        /// Take it only with the guest's file systems frozen.
        must_freeze: bool,
        /// The operation's id.
        operation: OperationId,
    },
    /// Delete a snapshot.
    Delete {
        /// The VM.
        vm: VmId,
        /// The snapshot's name.
        name: Name,
    },
    /// Roll the VM's disks back to a snapshot. If that has memory, the guest continues from it.
    RollBack {
        /// The VM.
        vm: VmId,
        /// The snapshot's name.
        name: Name,
        /// The operation's id.
        operation: OperationId,
    },
    /// Take the snapshot that the VM's policy wants.
    CreateByPolicy {
        /// The VM.
        vm: VmId,
        /// The operation's id.
        operation: OperationId,
    },
    /// Delete snapshots that their policies no longer keep.
    Expire(Vec<SnapshotKey>),
    /// Take a snapshot with the guest's memory.
    CreateWithMemory {
        /// The VM.
        vm: VmId,
        /// The new snapshot's name.
        name: Name,
        /// The id of the new volume for the memory.
        volume: VolumeId,
        /// The operation's id.
        operation: OperationId,
    },
    /// Save the guest's memory and end the guest. The next start continues it.
    Suspend {
        /// The VM.
        vm: VmId,
        /// The id of the new volume for the memory.
        volume: VolumeId,
        /// The operation's id.
        operation: OperationId,
    },
    /// Like `RollBack`, but the guest boots even if the snapshot has memory.
    RollBackDisks {
        /// The VM.
        vm: VmId,
        /// The snapshot's name.
        name: Name,
        /// The operation's id.
        operation: OperationId,
    },
    /// Make the next start of a suspended VM a boot.
    DiscardMemory {
        /// The VM.
        vm: VmId,
    },
}

impl ResourceCommand for SnapshotCommand {
    fn facts(&self) -> Facts {
        match self {
            SnapshotCommand::Create { .. }
            | SnapshotCommand::CreateWithMemory { .. }
            | SnapshotCommand::Suspend { .. } => Facts::OPERATOR.grows(),
            SnapshotCommand::Delete { .. }
            | SnapshotCommand::RollBack { .. }
            | SnapshotCommand::RollBackDisks { .. }
            | SnapshotCommand::DiscardMemory { .. } => Facts::OPERATOR,
            SnapshotCommand::CreateByPolicy { .. } => Facts::NODE.grows(),
            SnapshotCommand::Expire(_) => Facts::NODE,
        }
    }

    fn scope(&self, state: &State) -> CommandScope {
        let (SnapshotCommand::Create { vm, .. }
        | SnapshotCommand::Delete { vm, .. }
        | SnapshotCommand::RollBack { vm, .. }
        | SnapshotCommand::CreateWithMemory { vm, .. }
        | SnapshotCommand::Suspend { vm, .. }
        | SnapshotCommand::RollBackDisks { vm, .. }
        | SnapshotCommand::DiscardMemory { vm }) = self
        else {
            return CommandScope::Cluster;
        };
        CommandScope::object("VM", vm, state.vms.get(vm).and_then(|row| row.project()))
    }

    fn decide(self, draft: &mut Draft) -> Result<(), Rejected> {
        decide::decide(draft, self)
    }
}
