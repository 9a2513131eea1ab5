//! The kinds that change a VM's disks: `snapshot`, `rollback`, `rebuild`, `attach` and `detach`.
//!
//! | step | goal | undo | done when |
//! |---|---|---|---|
//! | reconfigure | the VM's next disk change is applied | none: the guest may have written since | the instance's change count has caught up |
//!
//! A snapshot that suspends its guest is done when the guest has ended.
//! A rollback or rebuild stops the guest first, and starts it again if it was running.
//! Before that, a rebuild waits until the host has the image. Until then it can be cancelled, and a failure rolls it back.
//! A volume that the guest does not release stays attached: the operation becomes stuck, and the detach completes when
//! the guest stops. A snapshot that was not taken by the end of its operation is abandoned, and the operation is rolled back.

use super::{DEFAULTS, KindDefinition, StepName, matches_desired};

pub(super) const SNAPSHOT: KindDefinition = KindDefinition {
    name: "snapshot",
    is_goal_reached: |operation, vm, instance| {
        let is_suspending = vm.wake.is_some() && instance.phase.is_in_memory();
        instance.changes >= operation.changes && !is_suspending
    },
    ..CHANGE
};
pub(super) const ATTACH: KindDefinition = KindDefinition { name: "attach", ..CHANGE };
pub(super) const DETACH: KindDefinition = KindDefinition { name: "detach", ..CHANGE };
pub(super) const ROLLBACK: KindDefinition = KindDefinition {
    name: "rollback",
    is_goal_reached: |operation, vm, instance| {
        instance.changes >= operation.changes && matches_desired(vm.desired, instance.phase)
    },
    ..CHANGE
};
pub(super) const REBUILD: KindDefinition = KindDefinition {
    name: "rebuild",
    is_goal_reached: |operation, vm, instance| {
        vm.waiting_rebuild().is_none() && (ROLLBACK.is_goal_reached)(operation, vm, instance)
    },
    ..CHANGE
};

const CHANGE: KindDefinition = KindDefinition {
    steps: &[StepName::Reconfigure],
    is_goal_reached: |operation, _, instance| instance.changes >= operation.changes,
    ..DEFAULTS
};
