//! The kinds that use a backup store: `backup`, `restore_backup` and `store_job`.
//!
//! | step | goal | undo | done when |
//! |---|---|---|---|
//! | place, prepare | a new VM has a host and disks | delete the VM | the instance is ready |
//! | copy | a node's backup program has run | see [`crate::restore`]; nothing for the other kinds | the node reports success, and a restored VM is in its desired state |
//!
//! They have no deadline while a node works on them.

use super::{DEFAULTS, KindDefinition, StepName, matches_desired};

const JOB: KindDefinition =
    KindDefinition { is_urgent: true, steps: &[StepName::Copy], ..DEFAULTS };

pub(super) const BACKUP: KindDefinition = KindDefinition { name: "backup", ..JOB };
pub(super) const STORE_JOB: KindDefinition = KindDefinition { name: "store_job", ..JOB };
pub(super) const RESTORE: KindDefinition = KindDefinition {
    name: "restore_backup",
    steps: &[StepName::Place, StepName::Prepare, StepName::Copy],
    is_goal_reached: |_, vm, instance| {
        vm.restore.is_none()
            && instance.changes >= vm.changes
            && matches_desired(vm.desired, instance.phase)
    },
    ..JOB
};
