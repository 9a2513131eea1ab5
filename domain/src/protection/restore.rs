//! Restores of backups. There is one mechanism: while no guest has a disk open, the VM's host makes its top layer equal
//! to the backup. The host may repeat that after any interruption.
//!
//! | [`Mode`] | before | afterwards | if it is cancelled or fails |
//! |---|---|---|---|
//! | `NewVm` | the VM is prepared, but not started | its volumes are attached, and it starts | a failure can be retried; a cancellation deletes the VM |
//! | `InPlace` | the guest is killed, and a snapshot keeps its disks | the guest starts again | the disks are rolled back to that snapshot |
//! | `Attach` | new volumes are created | they are attached read-only | they are deleted |

mod begin;
mod command;
mod lifecycle;
mod new_vm;
mod own_id;

pub(crate) use begin::{begin_with, create_volume};
pub use command::{RestoreCommand, RestoreRequest, RestoreTarget};
pub(crate) use lifecycle::{ensure_not_stuck, failed, hold_all, host_refusal, reconcile};
pub(crate) use new_vm::fits_disks;
pub(crate) use own_id::begin_under_own_id;

use std::{collections::BTreeMap, sync::Arc};

use serde::{Deserialize, Serialize};

use crate::{
    Fence, State,
    disk::DiskId,
    id::{BackupId, HostId, OperationId, VmId},
    instance::{Action, Instance, Phase},
    limit,
    name::Name,
    operation::Status,
    vm::Vm,
};

/// The way in which a restore changes its VM.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Mode {
    /// The VM was created for the restore, and has never run.
    NewVm,
    /// The VM's disks are overwritten. This snapshot keeps their previous content.
    InPlace(Name),
    /// The VM gets the backup's disks as new volumes, and keeps running.
    Attach,
}

/// A restore that has not been finished or undone.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Restore {
    /// The operation. The host writes only while it is running.
    pub operation: OperationId,
    /// The backup.
    pub backup: BackupId,
    /// The store to read.
    pub store: Name,
    /// The way in which the VM changes.
    pub mode: Mode,
    /// For each of the VM's disks that is written, the disk in the backup.
    pub disks: BTreeMap<DiskId, DiskId>,
    /// Whether it is from before a recovery or restore of the cluster, and has not been retried since. Such a restore
    /// may have finished in the lost part of the log, so the disks may hold newer data and are not rolled back.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub on_hold: bool,
}

/// A task for a host: restore a backup.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct RestoreTask {
    /// The VM whose disks are written.
    pub vm: VmId,
    /// The fence of the VM's instance, for [`RestoreCommand::Done`].
    pub fence: Fence,
    /// The restore.
    pub restore: Restore,
    /// Whether the node must first get the files of the VM's image from the backup, and report that it holds them.
    pub needs_image: bool,
}

impl State {
    /// The VMs that have a restore, with it.
    pub fn restores(&self) -> impl Iterator<Item = (&Arc<Vm>, &Restore)> {
        let vms = self.indexes.restoring_vms.iter().filter_map(|id| self.vms.get(id));
        vms.filter_map(|vm| Some((vm, vm.restore.as_deref()?)))
    }

    /// Returns the restores that `host` is to run now, oldest first.
    #[must_use]
    pub fn restore_tasks(&self, host: HostId) -> Vec<RestoreTask> {
        let task = |(vm, restore): (&Arc<Vm>, &Restore)| {
            let instance = self.instance_of(vm.id).filter(|instance| instance.host == host)?;
            let needs_image = self.awaits_image(vm, instance);
            let can_run = self.is_restoring(restore)
                && self.is_reachable(instance)
                && (needs_image || is_writable(self, vm, instance, restore));
            let (fence, restore) = (instance.fence, restore.clone());
            can_run.then_some(RestoreTask { vm: vm.id, fence, restore, needs_image })
        };
        let mut tasks: Vec<_> = self.restores().filter_map(task).collect();
        tasks.sort_by_key(|task| task.restore.operation);
        tasks.truncate(limit::RESTORES_PER_HOST_MAX);
        tasks
    }

    fn is_restoring(&self, restore: &Restore) -> bool {
        self.operations.get(&restore.operation).is_some_and(|it| it.status == Status::Running)
    }

    /// Whether the instance cannot be prepared, because its node lacks the image. No other node may have it either.
    fn awaits_image(&self, vm: &Vm, instance: &Instance) -> bool {
        let (image, host) = (self.images.get(&vm.image), self.hosts.get(&instance.host));
        let is_missing = image.zip(host).is_some_and(|(image, host)| {
            !image.files.is_empty() && !image.holders.contains(&host.node)
        });
        instance.phase == Phase::Reserved && is_missing
    }

    /// Returns the action that a restore requires of the VM's active instance, if it overrides the usual one.
    pub(crate) fn next_for_restoring(&self, instance: &Instance, vm: &Vm) -> Option<Action> {
        let restore = vm.restore.as_deref().filter(|restore| restore.mode != Mode::Attach)?;
        match instance.phase {
            Phase::Reserved if self.awaits_image(vm, instance) => Some(Action::Idle),
            Phase::Running | Phase::Paused if self.is_restoring(restore) => Some(Action::Kill),
            Phase::Ready | Phase::Stopped if instance.changes < vm.changes => {
                Some(Action::Reconfigure)
            }
            Phase::Ready | Phase::Stopped => Some(Action::Idle),
            Phase::Reserved
            | Phase::Running
            | Phase::Paused
            | Phase::Failed
            | Phase::Arrived
            | Phase::Yielded => None,
        }
    }
}

/// Whether the disks that a restore writes exist, or have a place, and no guest uses them.
fn is_writable(state: &State, vm: &Vm, instance: &Instance, restore: &Restore) -> bool {
    let is_unused = match restore.mode {
        Mode::NewVm | Mode::InPlace(_) => instance.phase.is_powered_off(),
        Mode::Attach => instance.phase.has_disks(),
    };
    is_unused
        && instance.changes >= vm.changes
        && !state.may_write_elsewhere(vm.id)
        && state.volumes_of(vm.id).all(|volume| volume.place.is_some())
}
