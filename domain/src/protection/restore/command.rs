//! Commands that restore backups.

use std::sync::Arc;

use newtype_uuid::GenericUuid;
use serde::{Deserialize, Serialize};
use uuid::Uuid;

use super::{begin, lifecycle};
use crate::{
    Draft, Fence, State,
    backup::{Backup, TestOptions},
    disk::DiskId,
    id::{BackupId, ImageId, OperationId, VmId, VolumeId},
    limit,
    name::Name,
    rejected::Rejected,
    resource::{Facts, ResourceCommand},
    scope::CommandScope,
    table::Resource,
    vm::VmSpec,
};

/// A command about a restore.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub enum RestoreCommand {
    /// Begins a restore for a user.
    Begin(Box<RestoreRequest>),
    /// Begins a boot test that a policy wants. If its VM is refused, the test is recorded as inconclusive.
    BeginDueTest(Box<RestoreRequest>),
    /// Reports that all disks are written and synced.
    Done {
        /// The VM.
        vm: VmId,
        /// The restore's operation.
        operation: OperationId,
        /// The fence of the instance whose disks were written.
        fence: Fence,
    },
}

/// A restore to begin.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct RestoreRequest {
    /// The backup.
    pub backup: BackupId,
    /// The store to read. `None`: any that has the backup intact.
    pub store: Option<Name>,
    /// The destination.
    pub target: RestoreTarget,
    /// The operation's id.
    pub operation: OperationId,
    /// The id to use if the restore creates a VM.
    pub new_vm: VmId,
    /// The id to use if the backup's image must be created again.
    pub new_image: ImageId,
    /// The ids for new volumes, ascending. The guest sees the volumes in this order.
    pub new_volumes: Vec<VolumeId>,
}

impl RestoreRequest {
    /// Creates a request with ids from `new_id`, since the state machine cannot generate any.
    #[must_use]
    pub fn new(
        backup: BackupId,
        store: Option<Name>,
        target: RestoreTarget,
        mut new_id: impl FnMut() -> Uuid,
    ) -> RestoreRequest {
        // A guest sees the first 10 bytes of an id as the serial number, and ids of one millisecond may share them.
        let mut bytes = new_id().into_bytes();
        let volume = |position| {
            bytes[9] = position;
            VolumeId::from_untyped_uuid(Uuid::from_bytes(bytes))
        };
        let new_volumes = (0..).take(limit::VOLUMES_PER_VM_MAX).map(volume).collect();
        RestoreRequest {
            backup,
            store,
            target,
            operation: OperationId::from_untyped_uuid(new_id()),
            new_vm: VmId::from_untyped_uuid(new_id()),
            new_image: ImageId::from_untyped_uuid(new_id()),
            new_volumes,
        }
    }
}

/// The destination of a restore.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case", deny_unknown_fields)]
pub enum RestoreTarget {
    /// A new VM, with new volumes.
    NewVm {
        /// The new VM's project. Only a caller with a role in the cluster can choose another than the backup's.
        project: Name,
        /// The new VM's name.
        name: Name,
        /// Its spec, usually [`Manifest::spec_for_restore`](crate::backup::Manifest::spec_for_restore). The image is
        /// always the backup's.
        spec: Arc<VmSpec>,
        /// Whether to start it afterwards.
        start: bool,
    },
    /// The disks of the VM that was backed up.
    InPlace,
    /// New volumes of a VM in the backup's project.
    Attach {
        /// The VM.
        vm: VmId,
        /// The disks of the backup to attach. Empty: all.
        disks: Vec<DiskId>,
        /// Whether they are ordinary volumes if the VM can take such, so that the guest can replay a journal. Otherwise
        /// they are read-only.
        #[serde(default, skip_serializing_if = "std::ops::Not::not")]
        writable: bool,
    },
    /// A temporary VM for a boot test.
    Test(TestOptions),
}

impl ResourceCommand for RestoreCommand {
    fn facts(&self) -> Facts {
        match self {
            RestoreCommand::Begin(_) => Facts::OPERATOR.grows(),
            RestoreCommand::BeginDueTest(_) => Facts::NODE.grows(),
            RestoreCommand::Done { .. } => Facts::NODE,
        }
    }

    fn scope(&self, state: &State) -> CommandScope {
        let RestoreCommand::Begin(request) = self else { return CommandScope::Cluster };
        let owner = state.backups.get(&request.backup).and_then(|row| row.project());
        let owner = match &request.target {
            RestoreTarget::NewVm { project, .. } => owner.filter(|owner| *owner == project),
            RestoreTarget::InPlace | RestoreTarget::Attach { .. } | RestoreTarget::Test(_) => owner,
        };
        CommandScope::object(Backup::KIND, request.backup, owner)
    }

    fn decide(self, draft: &mut Draft) -> Result<(), Rejected> {
        match self {
            RestoreCommand::Begin(request) => begin::begin(draft, &request),
            RestoreCommand::BeginDueTest(request) => begin::begin_due_test(draft, &request),
            RestoreCommand::Done { vm, operation, fence } => {
                lifecycle::done(draft, vm, operation, fence)
            }
        }
    }
}
