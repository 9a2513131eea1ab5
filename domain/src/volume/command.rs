//! Commands about volumes, and hosts' reports about disk files.

use serde::{Deserialize, Serialize};

use super::decide;
use crate::{
    Draft, Feature, Fence, Revision, State,
    disk::{CopyReport, DiskOwner, Files},
    id::{HostId, OperationId, VmId, VolumeId},
    name::Name,
    rejected::Rejected,
    resource::{Facts, ResourceCommand},
    scope::CommandScope,
    table::Resource,
};

/// A command about a volume, or a host's report about disk files. Since protocol 5.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub enum VolumeCommand {
    /// Create a volume.
    Create {
        /// The new volume's id, minted by the proposer.
        volume: VolumeId,
        /// The project that owns the new volume.
        project: Name,
        /// Its name, unique in the project.
        name: Name,
        /// Its size, MiB.
        size_mib: u32,
        /// The pool that will hold it.
        pool: Option<Name>,
        /// Whether it is deleted with the VM that has it.
        #[serde(rename = "goes_with_vm")]
        delete_with_vm: bool,
    },
    /// Change a volume. Fields that are `None` stay unchanged.
    Update {
        /// The volume.
        volume: VolumeId,
        /// A larger size, MiB.
        size_mib: Option<u32>,
        /// See [`Volume::delete_with_vm`](super::Volume::delete_with_vm).
        #[serde(rename = "goes_with_vm")]
        delete_with_vm: Option<bool>,
        /// The revision that the change is based on.
        etag: Option<Revision>,
    },
    /// Delete a volume with its data.
    Delete {
        /// The volume.
        volume: VolumeId,
        /// The revision that the decision is based on.
        etag: Option<Revision>,
    },
    /// Attach it to a VM.
    Attach {
        /// The volume.
        volume: VolumeId,
        /// The VM.
        vm: VmId,
        /// The operation's id.
        operation: OperationId,
    },
    /// Detach it from its VM.
    Detach {
        /// The volume.
        volume: VolumeId,
        /// The operation's id.
        operation: OperationId,
    },
    /// Move it to another pool, or to the host of the VM that has it.
    Move {
        /// The volume.
        volume: VolumeId,
        /// The target pool; `None` for the host.
        pool: Option<Name>,
        /// The operation's id.
        operation: OperationId,
    },
    /// A host's progress report for a copy.
    Copied {
        /// The owner of the files.
        #[serde(rename = "of")]
        owner: DiskOwner,
        /// The number of the copy.
        copy: u64,
        /// The copy's progress or result.
        copied: CopyReport,
    },
    /// Hosts have removed these copies. [`VolumeCommand::FilesRemoved`] replaces it from protocol 6 on.
    Removed(Vec<(DiskOwner, u64)>),
    /// A host has removed these files. Since protocol 6.
    FilesRemoved {
        /// The host.
        host: HostId,
        /// The host's fence: a report under an older one is refused.
        fence: Fence,
        /// The files: on that host, or in the pools that they name.
        files: Vec<Files>,
    },
    /// A host has failed to remove the disks of a deleted VM. Since protocol 6.
    RemovalFailed {
        /// The VM. The failure counts against its operation.
        vm: VmId,
        /// The driver's message.
        message: String,
    },
}

impl ResourceCommand for VolumeCommand {
    fn facts(&self) -> Facts {
        match self {
            VolumeCommand::Create { .. } => Facts::OPERATOR.grows(),
            VolumeCommand::Update { .. }
            | VolumeCommand::Delete { .. }
            | VolumeCommand::Attach { .. }
            | VolumeCommand::Detach { .. }
            | VolumeCommand::Move { .. } => Facts::OPERATOR,
            VolumeCommand::Copied { .. } | VolumeCommand::Removed(_) => Facts::NODE,
            VolumeCommand::FilesRemoved { .. } => Facts::NODE.needs(Feature::FencedRemovals),
            VolumeCommand::RemovalFailed { .. } => Facts::NODE.needs(Feature::UnifiedRemoval),
        }
    }

    fn scope(&self, state: &State) -> CommandScope {
        match self {
            VolumeCommand::Create { project, .. } => CommandScope::project(project),
            VolumeCommand::Update { volume, .. }
            | VolumeCommand::Delete { volume, .. }
            | VolumeCommand::Attach { volume, .. }
            | VolumeCommand::Detach { volume, .. }
            | VolumeCommand::Move { volume, .. } => {
                let row = state.volumes.get(volume);
                CommandScope::object("volume", volume, row.and_then(|row| row.project()))
            }
            VolumeCommand::Copied { .. }
            | VolumeCommand::Removed(_)
            | VolumeCommand::RemovalFailed { .. }
            | VolumeCommand::FilesRemoved { .. } => CommandScope::Cluster,
        }
    }

    fn decide(self, draft: &mut Draft) -> Result<(), Rejected> {
        decide::decide(draft, self)
    }
}
