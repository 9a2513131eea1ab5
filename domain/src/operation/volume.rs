//! Operations that move disks. They need no worker: each host limits its own concurrent copies.

use super::{Kind, Operation, Status, StepName, Subject, lifecycle, open};
use crate::{
    Draft,
    disk::{self, Copied},
    id::OperationId,
    limit,
    rejected::Rejected,
    setting::Key,
    vm::Vm,
    volume::Volume,
};

/// Builds the operation `id` that moves a volume.
pub(crate) fn open_move(
    draft: &Draft,
    id: OperationId,
    volume: &Volume,
) -> Result<Operation, Rejected> {
    let (project, name) = (volume.project.clone(), volume.name.clone());
    let subject = Subject::Volume { id: volume.id, project, name };
    let (kind, class) = (Kind::Move, Kind::Move.definition().class);
    Ok(begun(draft, open::open_of(draft, id, kind, class, subject, None)?))
}

/// Builds the operation `id` that moves disks of a VM and keeps that VM busy.
pub(crate) fn open_move_for(
    draft: &Draft,
    id: OperationId,
    vm: &Vm,
) -> Result<Operation, Rejected> {
    Ok(begun(draft, open::open(draft, id, Kind::Move, vm)?))
}

fn begun(draft: &Draft, opened: Operation) -> Operation {
    let opened = opened.at(StepName::Copy, draft.wall_ms());
    Operation { status: Status::Running, ready: true, ..opened }
}

/// Records the progress of a copy, and ends the operation when the copy ends.
pub(crate) fn copied(draft: &mut Draft, id: OperationId, copied: Copied) {
    let Some(old) = draft.state().operations.get(&id).cloned() else { return };
    // Another operation may have superseded it during the copy.
    if old.status.is_final() {
        return;
    }
    match copied {
        Copied::Partly(progress) => {
            let progress = Some(progress);
            draft.put(Operation { progress, message: String::new(), ..Operation::clone(&old) });
        }
        Copied::Whole => match old.vm().and_then(|vm| draft.state().vms.get(&vm)) {
            None => lifecycle::end(draft, id, Status::Done, String::new()),
            // The VM's host must still apply the disks' new location.
            Some(vm) => {
                let changes = vm.changes;
                draft.put(Operation { changes, message: String::new(), ..Operation::clone(&old) });
            }
        },
        Copied::Failed(why) => {
            let (failures, message) = (old.failures + 1, limit::clip(&why));
            let failed = Operation { failures, message: message.clone(), ..Operation::clone(&old) };
            draft.put(failed);
            let retries = draft.state().setting(Key::OperationRetries);
            if u64::from(failures) > retries && !disk::is_irreversible(draft.state(), &old) {
                lifecycle::end(draft, id, Status::RolledBack, message);
            }
        }
    }
}
