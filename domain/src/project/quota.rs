//! The most that a project may use. What would use more is refused in its own entry; what a project has already is
//! never taken from it, whatever the quota.

use serde::{Deserialize, Serialize};

use super::Usage;
use crate::{
    State,
    name::Name,
    operation::Kind,
    rejected::{Reason, Rejected},
    table::Amount,
    vm::Vm,
    volume::Volume,
};

/// The most that a project may use of each resource; none is as much as there is.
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
}

impl Quota {
    /// Whether it limits nothing.
    #[must_use]
    pub fn is_unlimited(&self) -> bool {
        *self == Quota::default()
    }

    /// Each limit that is exceeded once `project` uses `then` instead of `now`, and was not by as much before.
    fn check(self, project: &Name, now: Usage, then: Usage) -> Result<(), Rejected> {
        let amounts = [
            ("VMs", self.vms, now.vms, then.vms),
            ("virtual CPUs", self.vcpus, now.vcpus, then.vcpus),
            ("MiB of memory", self.memory_mib, now.memory_mib, then.memory_mib),
            ("MiB of disks", self.disk_mib, now.disk_mib, then.disk_mib),
            ("unfinished operations", self.operations, now.operations, then.operations),
        ];
        let exceeded = amounts.into_iter().filter_map(|(what, most, now, then)| {
            let most = most.filter(|most| then > now && then > *most)?;
            Some(format!("{then} {what} ({now} now, {most} allowed)"))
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

/// Refuses a VM that is to be like this if its project would use too much.
pub(crate) fn room_for_vm(state: &State, vm: &Vm) -> Result<(), Rejected> {
    let Some(quota) = limited(state, &vm.project) else { return Ok(()) };
    let (now, booked) = (state.usage_of(&vm.project), state.booked(vm.id));
    let old = state.vms.get(&vm.id).map(|old| Usage::of(old, booked)).unwrap_or_default();
    quota.check(&vm.project, now, now.minus(old).plus(Usage::of(vm, booked)))
}

/// Refuses a volume that is to be like this if its project would use too much.
pub(crate) fn room_for_volume(state: &State, volume: &Volume) -> Result<(), Rejected> {
    let Some(quota) = limited(state, &volume.project) else { return Ok(()) };
    let now = state.usage_of(&volume.project);
    let old = state.volumes.get(&volume.id).map(|old| Usage::of_volume(old)).unwrap_or_default();
    quota.check(&volume.project, now, now.minus(old).plus(Usage::of_volume(volume)))
}

/// Refuses one more operation if its project has too many that are unfinished.
pub(crate) fn room_for_operation(
    state: &State,
    kind: Kind,
    project: &Name,
) -> Result<(), Rejected> {
    let grows = match kind {
        Kind::Create
        | Kind::Start
        | Kind::Stop
        | Kind::Reboot
        | Kind::Pause
        | Kind::Resume
        | Kind::Snapshot
        | Kind::Rollback
        | Kind::Attach
        | Kind::Detach => true,
        // What frees resources, and what keeps VMs running.
        Kind::Kill | Kind::Delete | Kind::Migrate | Kind::Move | Kind::Failover => false,
        // They are of no project.
        Kind::Drain | Kind::Restore | Kind::Probe | Kind::Notify => false,
        // Its parts count.
        Kind::Batch => false,
    };
    let Some(quota) = limited(state, project).filter(|_| grows) else { return Ok(()) };
    let now = state.usage_of(project);
    quota.check(project, now, Usage { operations: now.operations + 1, ..now })
}

fn limited(state: &State, project: &Name) -> Option<Quota> {
    let quota = state.projects.get(project)?.quota;
    (!quota.is_unlimited()).then_some(quota)
}
