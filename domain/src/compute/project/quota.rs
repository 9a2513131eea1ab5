//! Project quotas. A command that would exceed one is refused when it is applied. Lowering a quota never takes away
//! what a project already has.

use serde::{Deserialize, Serialize};

use super::Usage;
use crate::{
    State, device,
    name::Name,
    operation::Kind,
    rejected::{Reason, Rejected},
    table::Amount,
    vm::Vm,
    volume::Volume,
};

/// A project's limit for each resource. `None`: unlimited.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct Quota {
    /// VMs, whether they run or not.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub vms: Option<u64>,
    /// Virtual CPUs of all of them.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub vcpus: Option<u64>,
    /// Memory of all of them, MiB.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub memory_mib: Option<u64>,
    /// Disks of all of them, MiB.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub disk_mib: Option<u64>,
    /// Unfinished operations.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub operations: Option<u64>,
    /// Snapshots that users have taken.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub snapshots: Option<u64>,
}

impl Quota {
    /// Whether it limits nothing.
    #[must_use]
    pub fn is_unlimited(&self) -> bool {
        *self == Quota::default()
    }

    /// Refuses a change in usage from `before` to `after` if any amount grows and ends up above its limit.
    fn check(self, project: &Name, before: Usage, after: Usage) -> Result<(), Rejected> {
        let amounts = [
            ("VMs", self.vms, before.vms, after.vms),
            ("virtual CPUs", self.vcpus, before.vcpus, after.vcpus),
            ("MiB of memory", self.memory_mib, before.memory_mib, after.memory_mib),
            ("MiB of disks", self.disk_mib, before.disk_mib, after.disk_mib),
            ("unfinished operations", self.operations, before.operations, after.operations),
            ("snapshots", self.snapshots, before.snapshots, after.snapshots),
        ];
        let exceeded = amounts.into_iter().filter_map(|(what, max, before, after)| {
            let max = max.filter(|max| after > before && after > *max)?;
            Some(format!("{after} {what} ({before} now, {max} allowed)"))
        });
        let exceeded: Vec<String> = exceeded.collect();
        if exceeded.is_empty() {
            return Ok(());
        }
        let message = format!(
            "project {project} would exceed its quota with {}; free some, or ask an admin of the cluster for more",
            exceeded.join(", ")
        );
        Err(Rejected::new(Reason::QuotaExceeded, message))
    }
}

/// Refuses a new or changed VM that would exceed its project's quota.
pub(crate) fn check_vm_quota(state: &State, vm: &Vm) -> Result<(), Rejected> {
    device::check_quota(state, vm)?;
    let Some(quota) = quota_of(state, &vm.project) else { return Ok(()) };
    let (before, allocated) = (state.usage_of(&vm.project), state.allocated(vm.id));
    let old = state.vms.get(&vm.id).filter(|old| old.project == vm.project);
    let old = old.map(|old| Usage::of_vm(old, allocated)).unwrap_or_default();
    quota.check(&vm.project, before, before.minus(old).plus(Usage::of_vm(vm, allocated)))
}

/// Refuses a new or changed volume that would exceed its project's quota.
pub(crate) fn check_volume_quota(state: &State, volume: &Volume) -> Result<(), Rejected> {
    let Some(quota) = quota_of(state, &volume.project) else { return Ok(()) };
    let before = state.usage_of(&volume.project);
    let old = state.volumes.get(&volume.id).filter(|old| old.project == volume.project);
    let old = old.map(|old| Usage::of_volume(old)).unwrap_or_default();
    quota.check(&volume.project, before, before.minus(old).plus(Usage::of_volume(volume)))
}

/// Refuses one more snapshot by a user that would exceed the project's quota.
pub(crate) fn check_snapshot_quota(state: &State, project: &Name) -> Result<(), Rejected> {
    let Some(quota) = quota_of(state, project) else { return Ok(()) };
    let before = state.usage_of(project);
    quota.check(project, before, Usage { snapshots: before.snapshots + 1, ..before })
}

/// Refuses one more operation if its project has too many that are unfinished.
pub(crate) fn check_operation_quota(
    state: &State,
    kind: Kind,
    project: &Name,
) -> Result<(), Rejected> {
    let is_counted = match kind {
        Kind::Create
        | Kind::Start
        | Kind::Stop
        | Kind::Reboot
        | Kind::Pause
        | Kind::Resume
        | Kind::Snapshot
        | Kind::Rollback
        | Kind::Rebuild
        | Kind::Attach
        | Kind::RestoreBackup
        | Kind::RemoteMigrate
        | Kind::Detach => true,
        // These free resources or keep VMs running.
        Kind::Kill | Kind::Delete | Kind::Migrate | Kind::Move | Kind::Failover => false,
        // These belong to no project.
        Kind::Drain | Kind::Restore | Kind::Probe | Kind::Notify | Kind::StoreJob => false,
        Kind::Maintain | Kind::RotateCa | Kind::ShutDown => false,
        // The operation that takes its snapshot is counted instead.
        Kind::Backup => false,
        // Its children are counted instead.
        Kind::Batch => false,
    };
    let Some(quota) = quota_of(state, project).filter(|_| is_counted) else { return Ok(()) };
    let before = state.usage_of(project);
    quota.check(project, before, Usage { operations: before.operations + 1, ..before })
}

fn quota_of(state: &State, project: &Name) -> Option<Quota> {
    let quota = state.projects.get(project)?.quota;
    (!quota.is_unlimited()).then_some(quota)
}
