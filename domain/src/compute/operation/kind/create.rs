//! The kind `create`: creates a VM, and starts it if requested.
//!
//! | step | goal | undo | done when | why in this order |
//! |---|---|---|---|---|
//! | place | a host with capacity | delete the VM | it is placed | nothing is created before capacity is allocated |
//! | prepare | disks and a definition | remove them | the instance is ready | an incomplete instance must not start |
//! | start | a running guest | stop it, remove the instance | it runs, or should stay stopped | |
//!
//! There is no point of no return: until the end a cancel removes the VM.

use super::{DEFAULTS, KindDefinition, StepName, matches_desired};

pub(super) const DEFINITION: KindDefinition = KindDefinition {
    name: "create",
    is_undoable: true,
    steps: &[StepName::Place, StepName::Prepare, StepName::Start],
    is_goal_reached: |_, vm, instance| matches_desired(vm.desired, instance.phase),
    ..DEFAULTS
};
