//! Operations that move disks. They need no worker: each host limits its own concurrent copies.

use super::{Kind, Operation, Status, StepName, Subject, lifecycle, open};
use crate::{
    Draft,
    disk::{self, CopyReport},
    id::OperationId,
    limit,
    rejected::Rejected,
    setting::Key,
    vm::Vm,
    volume::Volume,
};

/// Builds the operation `id` that moves a volume.
pub(crate) fn open_volume_move(
    draft: &Draft,
    id: OperationId,
    volume: &Volume,
) -> Result<Operation, Rejected> {
    let (project, name) = (volume.project.clone(), volume.name.clone());
    let subject = Subject::Volume { id: volume.id, project, name };
    let (kind, class) = (Kind::Move, Kind::Move.definition().class);
    Ok(as_running(draft, open::open_for_subject(draft, id, kind, class, subject, None)?))
}

/// Builds the operation `id` that moves disks of a VM and keeps that VM busy.
pub(crate) fn open_vm_disk_move(
    draft: &Draft,
    id: OperationId,
    vm: &Vm,
) -> Result<Operation, Rejected> {
    Ok(as_running(draft, open::open(draft, id, Kind::Move, vm)?))
}

fn as_running(draft: &Draft, opened: Operation) -> Operation {
    let opened = opened.at_step(StepName::Copy, draft.wall_ms());
    Operation { status: Status::Running, ready: true, ..opened }
}

/// Records the progress of a copy, and ends the operation when the copy ends.
pub(crate) fn copy_progress(draft: &mut Draft, id: OperationId, copy_progress: CopyReport) {
    let Some(old) = draft.state().operations.get(&id).cloned() else { return };
    // Another operation may have superseded it during the copy.
    if old.status.is_final() {
        return;
    }
    match copy_progress {
        CopyReport::InProgress(progress) => {
            let progress = Some(progress);
            draft.put(Operation { progress, message: String::new(), ..Operation::clone(&old) });
        }
        CopyReport::Complete => match old.vm().and_then(|vm| draft.state().vms.get(&vm)) {
            None => lifecycle::end(draft, id, Status::Done, String::new()),
            // The VM's host must still apply the disks' new location.
            Some(vm) => {
                let changes = vm.changes;
                draft.put(Operation { changes, message: String::new(), ..Operation::clone(&old) });
            }
        },
        CopyReport::Failed(reason) => {
            let (failures, message) = (old.failures + 1, limit::truncate(&reason));
            let failed = Operation { failures, message: message.clone(), ..Operation::clone(&old) };
            draft.put(failed);
            let retries = draft.state().setting(Key::OperationRetries);
            if u64::from(failures) > retries && !disk::is_irreversible(draft.state(), &old) {
                lifecycle::end(draft, id, Status::RolledBack, message);
            }
        }
    }
}
