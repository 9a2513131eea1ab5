//! The commands and rows that grants cover. Everything that is not listed here is closed to their holders.
#![expect(clippy::wildcard_enum_match_arm, reason = "a new command or row is closed by default")]

use crate::{
    State,
    alert::Subject as AlertSubject,
    authority::RotationCommand,
    backup::BackupCommand,
    conditional::Conditional,
    credential::CredentialCommand,
    envelope::Command,
    event::RowKey,
    grant::{Action, Grant},
    id::{BackupId, VmId},
    operation::Subject,
    rejected::Rejected,
    restore::{RestoreCommand, RestoreTarget},
    snapshot::SnapshotCommand,
    vm::{BatchAction, VmCommand},
};

/// Refuses a command that is not an action of the grant, or that concerns a VM without its labels.
pub(super) fn check(state: &State, grant: &Grant, command: &Command) -> Result<(), Rejected> {
    let (action, vms) = action_of(state, command).unzip();
    grant.check(action)?;
    let hidden = vms.into_iter().flatten().find(|vm| !state.grant_selects(grant, *vm));
    hidden.map_or(Ok(()), |vm| Err(Rejected::not_found("VM", vm)))
}

fn action_of(state: &State, command: &Command) -> Option<(Action, Vec<VmId>)> {
    Some(match command {
        Command::Conditional(
            Conditional::IfUnchanged(.., command) | Conditional::IfAbsent(_, command),
        ) => return action_of(state, command),
        Command::Session(_)
        | Command::Credential(CredentialCommand::SignOut { .. })
        | Command::Rotation(RotationCommand::Confirm(_)) => (Action::View, Vec::new()),
        Command::Vm(
            VmCommand::Start { vm, .. }
            | VmCommand::Stop { vm, .. }
            | VmCommand::Reboot { vm, .. }
            | VmCommand::Pause { vm, .. }
            | VmCommand::Resume { vm, .. },
        ) => (Action::Power, vec![*vm]),
        Command::Vm(VmCommand::Batch {
            action:
                BatchAction::Start
                | BatchAction::Stop
                | BatchAction::Kill
                | BatchAction::Reboot
                | BatchAction::Reset
                | BatchAction::Pause
                | BatchAction::Resume,
            vms,
            ..
        }) => (Action::Power, vms.iter().map(|(vm, _)| *vm).collect()),
        Command::Snapshot(
            SnapshotCommand::Create { vm, .. }
            | SnapshotCommand::CreateWithMemory { vm, .. }
            | SnapshotCommand::Delete { vm, .. },
        ) => (Action::Snapshot, vec![*vm]),
        Command::Snapshot(
            SnapshotCommand::RollBack { vm, .. } | SnapshotCommand::RollBackDisks { vm, .. },
        ) => (Action::Restore, vec![*vm]),
        Command::Snapshot(
            SnapshotCommand::Suspend { vm, .. } | SnapshotCommand::DiscardMemory { vm },
        ) => (Action::Power, vec![*vm]),
        Command::Backup(BackupCommand::Create { vm, .. }) => (Action::Backup, vec![*vm]),
        Command::Restore(RestoreCommand::Begin(request))
            if matches!(request.target, RestoreTarget::InPlace) =>
        {
            (Action::Restore, vec![state.vm_of_backup(request.backup)?])
        }
        _ => return None,
    })
}

impl State {
    /// Whether a grant applies to a VM. A deleted VM counts as long as it can be undeleted.
    #[must_use]
    pub fn grant_selects(&self, grant: &Grant, vm: VmId) -> bool {
        let spec = self.vms.get(&vm).map(|vm| &vm.spec);
        let spec = spec.or_else(|| self.deleted_vms.get(&vm).map(|row| &row.vm.spec));
        spec.is_some_and(|spec| grant.selects(&spec.labels))
    }

    /// The VM through which the holder of a grant may see a row.
    #[must_use]
    pub fn vm_of_row(&self, key: &RowKey) -> Option<VmId> {
        match key {
            RowKey::Vm(vm)
            | RowKey::Snapshot((vm, _))
            | RowKey::Alert((_, AlertSubject::Vm(vm))) => Some(*vm),
            RowKey::Instance(id) => Some(self.instances.get(id)?.vm),
            RowKey::Backup(id) => self.vm_of_backup(*id),
            RowKey::Operation(id) => match &self.operations.get(id)?.subject {
                Subject::Vm { id, .. } => Some(*id),
                Subject::Backup { id, .. } => self.vm_of_backup(*id),
                _ => None,
            },
            _ => None,
        }
    }

    fn vm_of_backup(&self, backup: BackupId) -> Option<VmId> {
        Some(self.backups.get(&backup)?.manifest.vm)
    }
}
