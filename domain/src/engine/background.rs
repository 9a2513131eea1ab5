//! Recognises the cluster's own work on snapshots and backups. A refusal that it causes is marked, and the API waits
//! (docs/adr/0078-requests-wait-for-background-work.md). No decision may depend on this module.

use crate::{
    Draft, State,
    backup::Backup,
    id::{OperationId, VmId},
    operation::{self, Kind, Operation, Status},
    principal::Principal,
    vm::{BatchAction, Vm, VmCommand},
};

impl State {
    /// Whether the operation is unfinished, and no user has requested it.
    pub(crate) fn runs_in_background(&self, operation: OperationId) -> bool {
        self.operations
            .get(&operation)
            .is_some_and(|row| !row.status.is_final() && matches!(row.author, Principal::Node(_)))
    }

    /// Whether the VM is busy with a snapshot that no user has requested, on a host that can finish it.
    pub(crate) fn is_taking_automatic_snapshot(&self, vm: &Vm) -> bool {
        let Some(operation) = vm.operation.and_then(|id| self.operations.get(&id)) else {
            return false;
        };

        operation.kind == Kind::Snapshot
            && self.runs_in_background(operation.id)
            && self.instance_of(vm.id).is_some_and(|instance| self.is_reachable(instance))
    }

    /// Whether the VM's host is applying a change of its disks that no operation tracks, and that needs nothing from a
    /// user or the guest. Usually the host begins a checkpoint, or drops an expired snapshot.
    pub(crate) fn is_changing_disks_in_background(&self, vm: &Vm) -> bool {
        let Some(instance) = self.instance_of(vm.id) else { return false };

        instance.changes < vm.changes
            && instance.failure.is_none()
            && instance.phase.has_disks()
            && self.is_reachable(instance)
            && vm.operation.is_none()
            && vm.rollback.is_none()
            && !self.is_detaching(vm.id)
    }

    /// Whether a policy has begun this upload, and the VM's host can finish it.
    pub(crate) fn is_uploading_in_background(&self, backup: &Backup) -> bool {
        let instance = self.instance_of(backup.manifest.vm);
        backup.manifest.policy.is_some()
            && instance.is_some_and(|instance| self.is_reachable(instance))
    }

    /// Whether the command would be accepted now, but do less than after the background work: a batch would leave out
    /// a VM, or new NICs would wait for the next start.
    #[must_use]
    pub fn should_delay(&self, command: &VmCommand) -> bool {
        if let VmCommand::Batch { action, vms, .. } = command {
            let mut rows = vms.iter().filter_map(|(id, _)| self.vms.get(id));
            return rows.any(|vm| self.is_blocked_by_background(vm, *action));
        }

        let VmCommand::Update { vm, patch, .. } = command else { return false };
        self.vms.get(vm).is_some_and(|vm| {
            self.is_taking_automatic_snapshot(vm)
                && patch.clone().apply(&vm.spec).nics != vm.spec.nics
        })
    }

    fn is_blocked_by_background(&self, vm: &Vm, action: BatchAction) -> bool {
        match action {
            // These supersede the VM's operation.
            BatchAction::Kill
            | BatchAction::Reset
            | BatchAction::Delete
            | BatchAction::DeleteNow => false,
            BatchAction::Start
            | BatchAction::Stop
            | BatchAction::Reboot
            | BatchAction::Pause
            | BatchAction::Resume => self.is_taking_automatic_snapshot(vm),
            BatchAction::Migrate => {
                self.is_taking_automatic_snapshot(vm) || self.delays_migration(vm)
            }
        }
    }

    /// Whether a change of the VM's disks in the background keeps it on its host. That of a replica's checkpoint does not.
    pub(crate) fn delays_migration(&self, vm: &Vm) -> bool {
        self.is_changing_disks_in_background(vm) && !self.is_beginning_checkpoint(vm)
    }

    /// Returns a copy in which the VM is no longer busy with its automatic snapshot, if it is taking one. Only for
    /// plans: the real change waits for that snapshot.
    #[must_use]
    pub fn after_automatic_snapshot(&self, vm: VmId) -> Option<State> {
        let vm = self.vms.get(&vm).filter(|vm| self.is_taking_automatic_snapshot(vm))?;
        let running = self.operations.get(&vm.operation?)?;
        let ended = Operation { status: Status::Done, ..Operation::clone(running) };

        let mut draft = Draft::new(self.clone(), ended.author.clone(), self.last_wall_ms);
        operation::release_vm(&mut draft, &ended);
        draft.put(ended);
        Some(draft.state().clone())
    }
}
