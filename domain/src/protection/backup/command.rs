//! Commands that make, protect and delete backups, and nodes' reports about them.

use serde::{Deserialize, Serialize};

use super::{Backup, Manifest, boot_test, catalogue, upload};
use crate::{
    Draft, Revision, State,
    id::{BackupId, OperationId, VmId},
    name::Name,
    operation::Progress,
    reconcile::Effect,
    rejected::Rejected,
    resource::{Facts, ResourceCommand},
    scope::CommandScope,
    table::Resource,
};

/// A command about backups.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub enum BackupCommand {
    /// Backs up all disks of a VM. The backup stays until a user deletes it.
    Create {
        /// The new backup's id.
        backup: BackupId,
        /// The VM.
        vm: VmId,
        /// The store. `None`: that of the VM's policy, or else the only one.
        store: Option<Name>,
        /// Fail if the guest's file systems cannot be frozen.
        must_freeze: bool,
        /// The ids of the backup's operation, and of the one that takes its snapshot.
        operations: [OperationId; 2],
    },
    /// Backs up a VM as its policy says.
    CreateByPolicy {
        /// The new backup's id.
        backup: BackupId,
        /// The VM.
        vm: VmId,
        /// The ids of the backup's operation, and of the one that takes its snapshot.
        operations: [OperationId; 2],
    },
    /// Sets [`Backup::protected`].
    Protect {
        /// The backup.
        backup: BackupId,
        /// The new value.
        protected: bool,
    },
    /// Deletes a backup from all stores that are not append-only.
    Delete {
        /// The backup.
        backup: BackupId,
    },
    /// Deletes backups that their policies no longer keep, and failed ones. Skips those that must stay.
    Expire(Vec<BackupId>),
    /// Reports the progress of an upload, a restore or a store's job.
    Progress {
        /// The job's operation.
        operation: OperationId,
        /// The total and the remaining bytes.
        progress: Progress,
        /// The error of the last attempt, if the node is retrying. Otherwise empty.
        message: String,
    },
    /// Reports that a node has given up an upload, a restore or a store's job.
    Failed {
        /// The job's operation.
        operation: OperationId,
        /// The reason.
        message: String,
    },
    /// Reports that an upload is complete and durable.
    Uploaded {
        /// The backup.
        backup: BackupId,
        /// See [`Backup::added_bytes`].
        added_bytes: u64,
        /// See [`Backup::read_bytes`].
        read_bytes: u64,
    },
    /// Reports that a backup was copied to a second store.
    Copied {
        /// The backup.
        backup: BackupId,
        /// The second store.
        store: Name,
    },
    /// Reports that a store does not have these backups: they were removed, or a scan did not find them.
    Absent {
        /// The store.
        store: Name,
        /// The revision before the store was read. Rows that have changed since are skipped.
        seen: Revision,
        /// The backups.
        backups: Vec<BackupId>,
    },
    /// Reports backups that a scan found in a store, each with its [`Backup::added_bytes`].
    Found {
        /// The store.
        store: Name,
        /// The backups that the catalogue lacks for this store.
        backups: Vec<(Manifest, u64)>,
    },
    /// Reports the result of a check for these backups.
    Checked {
        /// The store.
        store: Name,
        /// The backups.
        backups: Vec<BackupId>,
        /// Whether they are damaged. Otherwise they were marked as damaged, and have been repaired.
        damaged: bool,
    },
    /// Reports that the guest of a boot test has responded.
    TestPassed {
        /// The backup.
        backup: BackupId,
        /// The VM of the test.
        vm: VmId,
    },
    /// Forgets up to a batch of the backups that are missing from a store.
    AcceptLoss {
        /// The store.
        store: Name,
    },
    /// Gives up to a batch of a store's foreign backups to the project whose name they have.
    Assign {
        /// The store.
        store: Name,
        /// The project.
        project: Name,
    },
}

impl ResourceCommand for BackupCommand {
    fn facts(&self) -> Facts {
        match self {
            BackupCommand::Create { .. } => Facts::OPERATOR.grows(),
            BackupCommand::Protect { .. } | BackupCommand::Delete { .. } => Facts::OPERATOR,
            BackupCommand::AcceptLoss { .. } | BackupCommand::Assign { .. } => Facts::ADMIN,
            BackupCommand::CreateByPolicy { .. } | BackupCommand::Found { .. } => {
                Facts::NODE.grows()
            }
            BackupCommand::Expire(_)
            | BackupCommand::Progress { .. }
            | BackupCommand::Failed { .. }
            | BackupCommand::Uploaded { .. }
            | BackupCommand::Copied { .. }
            | BackupCommand::Absent { .. }
            | BackupCommand::Checked { .. }
            | BackupCommand::TestPassed { .. } => Facts::NODE,
        }
    }

    fn scope(&self, state: &State) -> CommandScope {
        match self {
            BackupCommand::Create { vm, .. } => {
                CommandScope::object("VM", vm, state.vms.get(vm).and_then(|row| row.project()))
            }
            BackupCommand::Protect { backup, .. } | BackupCommand::Delete { backup } => {
                let project = state.backups.get(backup).and_then(|row| row.project());
                CommandScope::object(Backup::KIND, backup, project)
            }
            BackupCommand::CreateByPolicy { .. }
            | BackupCommand::Expire(_)
            | BackupCommand::Progress { .. }
            | BackupCommand::Failed { .. }
            | BackupCommand::Uploaded { .. }
            | BackupCommand::Copied { .. }
            | BackupCommand::Absent { .. }
            | BackupCommand::Found { .. }
            | BackupCommand::Checked { .. }
            | BackupCommand::AcceptLoss { .. }
            | BackupCommand::Assign { .. }
            | BackupCommand::TestPassed { .. } => CommandScope::Cluster,
        }
    }

    fn decide(self, draft: &mut Draft) -> Result<(), Rejected> {
        match self {
            BackupCommand::Create { backup, vm, store, must_freeze, operations } => {
                upload::create(draft, backup, vm, store, must_freeze, operations)
            }
            BackupCommand::CreateByPolicy { backup, vm, operations } => {
                upload::create_by_policy(draft, backup, vm, operations)
            }
            BackupCommand::Protect { backup, protected } => {
                catalogue::protect(draft, backup, protected)
            }
            BackupCommand::Delete { backup } => catalogue::delete(draft, backup),
            BackupCommand::Expire(backups) => catalogue::expire(draft, &backups),
            BackupCommand::Progress { operation, progress, message } => {
                draft.add_effect(Effect::JobProgress(operation, progress, message));
                Ok(())
            }
            BackupCommand::Failed { operation, message } => {
                draft.add_effect(Effect::JobFailed(operation, message));
                Ok(())
            }
            BackupCommand::Uploaded { backup, added_bytes, read_bytes } => {
                upload::complete(draft, backup, added_bytes, read_bytes)
            }
            BackupCommand::Copied { backup, store } => catalogue::copied(draft, backup, store),
            BackupCommand::Absent { store, seen, backups } => {
                catalogue::absent(draft, &store, seen, &backups)
            }
            BackupCommand::Found { store, backups } => catalogue::found(draft, &store, backups),
            BackupCommand::Checked { store, backups, damaged } => {
                catalogue::checked(draft, &store, &backups, damaged)
            }
            BackupCommand::TestPassed { backup, vm } => boot_test::passed(draft, backup, vm),
            BackupCommand::AcceptLoss { store } => catalogue::accept_loss(draft, &store),
            BackupCommand::Assign { store, project } => catalogue::assign(draft, &store, &project),
        }
    }
}
