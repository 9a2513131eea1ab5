//! Batches: one parent operation with a child for each VM, handled like a single request for that VM.

use serde::{Deserialize, Serialize};

use super::{Vm, VmCommand, decide, evacuate::set_parent};
use crate::{
    Draft,
    id::{OperationId, VmId},
    limit::BATCH_MAX,
    name::Name,
    operation::{self, CopyOverrides, Kind, Operation},
    reconcile::Effect,
    rejected::{Rejected, Violation},
    table::Resource,
};

/// The action of a batch.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum BatchAction {
    /// See [`VmCommand::Start`].
    Start,
    /// See [`VmCommand::Stop`].
    Stop,
    /// A forced [`VmCommand::Stop`].
    Kill,
    /// See [`VmCommand::Reboot`].
    Reboot,
    /// A forced [`VmCommand::Reboot`].
    Reset,
    /// See [`VmCommand::Pause`].
    Pause,
    /// See [`VmCommand::Resume`].
    Resume,
    /// To any host: see [`VmCommand::Migrate`].
    Migrate,
    /// See [`VmCommand::Delete`].
    Delete,
    /// A [`VmCommand::Delete`] that cannot be undone.
    DeleteNow,
}

impl BatchAction {
    /// The operation kind and command for one VM.
    fn command_for(self, vm: VmId, operation: OperationId) -> (Kind, VmCommand) {
        match self {
            BatchAction::Start => (Kind::Start, VmCommand::Start { vm, operation }),
            BatchAction::Stop => (Kind::Stop, VmCommand::Stop { vm, force: false, operation }),
            BatchAction::Kill => (Kind::Kill, VmCommand::Stop { vm, force: true, operation }),
            BatchAction::Reboot => {
                (Kind::Reboot, VmCommand::Reboot { vm, force: false, operation })
            }
            BatchAction::Reset => (Kind::Reboot, VmCommand::Reboot { vm, force: true, operation }),
            BatchAction::Pause => (Kind::Pause, VmCommand::Pause { vm, operation }),
            BatchAction::Resume => (Kind::Resume, VmCommand::Resume { vm, operation }),
            BatchAction::Migrate => {
                let (to, overrides, priority) = (None, CopyOverrides::default(), 0);
                (Kind::Migrate, VmCommand::Migrate { vm, to, overrides, priority, operation })
            }
            BatchAction::Delete | BatchAction::DeleteNow => {
                let now = self == BatchAction::DeleteNow;
                (Kind::Delete, VmCommand::Delete { vm, etag: None, operation, now })
            }
        }
    }
}

/// Opens the parent operation. An effect then opens its children.
pub(super) fn begin(
    draft: &mut Draft,
    id: OperationId,
    project: Option<Name>,
    action: BatchAction,
    vms: Vec<(VmId, OperationId)>,
) -> Result<(), Rejected> {
    if vms.is_empty() || vms.len() > BATCH_MAX {
        let message = format!("must be 1 to {BATCH_MAX} VMs, but has {}", vms.len());
        return Rejected::check_violations(vec![Violation::new("vms", message)]);
    }
    let parent = operation::open_batch(draft, id, project)?;
    draft.add_effect(Effect::RunBatch(Box::new(parent), action, vms));
    Ok(())
}

/// Applies the action to each VM. A VM that refuses does not block the others.
pub(crate) fn run_batch(
    draft: &mut Draft,
    parent: Operation,
    action: BatchAction,
    vms: Vec<(VmId, OperationId)>,
) {
    let id = parent.id;
    operation::add(draft, parent.clone());
    for (vm, child) in vms {
        let row = draft.state().vms.get(&vm).cloned();
        // Treat another project's VM as missing.
        let in_project = |vm: &Vm| parent.project().is_none_or(|project| vm.project == *project);
        let Some(row) = row.filter(|row| in_project(row)) else { continue };
        let (kind, command) = action.command_for(vm, child);
        match decide::decide(draft, command) {
            Ok(()) => set_parent(draft, child, id),
            Err(error) => {
                operation::record_refused_child(draft, &parent, (child, kind), &row, &error)
            }
        }
    }
    operation::finish_parent(draft, id);
    draft.reply_object(Operation::KIND, id);
    draft.reply_operation(id);
}
